/* parcel_test.c - no file of a parcel lies outside of its folders. */
#include "core/protocol/volume/parcel.h"

#include <errno.h>

#include "test/t.h"

#define FOLDER(path)                                                           \
	{                                                                      \
		path, .kind = PARCEL_FOLDER                                    \
	}
#define LINK(path)                                                             \
	{                                                                      \
		path, .kind = PARCEL_LINK                                      \
	}
#define PLAIN(path)                                                            \
	{                                                                      \
		path, .kind = PARCEL_FILE                                      \
	}

T(only_a_tree_is_unpacked)
{
	static struct {
		const char *name;
		int want;
		struct parcel_file v[3];
	} rows[] = {
		{ "a file", 0, { PLAIN("") } },
		{ "a tree", 0, { FOLDER(""), FOLDER("/a"), LINK("/a/b") } },
		{ "nothing", -EINVAL, { { 0 } } },
		{ "a link at the top", -EINVAL, { LINK("") } },
		{ "in a file", -EINVAL, { PLAIN(""), PLAIN("/a") } },
		{ "in a link",
		  -EINVAL,
		  { FOLDER(""), LINK("/a"), PLAIN("/a/b") } },
		{ "above the top", -EINVAL, { FOLDER(""), FOLDER("/..") } },
		{ "beside the top", -EINVAL, { FOLDER(""), PLAIN("x") } },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		owned(buf_fini) struct buf b = { 0 };
		struct parcel p = { .files = { rows[i].v, 0 } };
		struct err e;

		T_ROW(rows[i].name);
		while (p.files.count < 3 && p.files.v[p.files.count].kind != 0)
			p.files.count++;
		parcel_pack(&p, &b);
		EQ(parcel_unpack((struct bytes){ (uint8_t *)b.p, b.len }, &a,
				 &p, &e),
		   rows[i].want);
	}
}
