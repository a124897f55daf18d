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

T(the_files_of_an_earlier_release_are_recognized)
{
	static const struct {
		uint64_t mode;
		const char *data;
		bool is_users, is_same;
	} rows[] = {
		{ 0664, "a", .is_same = true },
		{ 0664, "b", .is_same = false },
		{ 0775, "a", .is_same = false },
		{ 0600, "a", .is_same = false },
		{ 0664, "a", .is_users = true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct parcel_file was = { "",
					   PARCEL_FILE,
					   rows[i].mode,
					   1000,
					   1000,
					   { (const uint8_t *)rows[i].data, 1 },
					   .is_users = rows[i].is_users };
		struct parcel_file is = { "", PARCEL_FILE, 0644,
					  .data = { (const uint8_t *)"a", 1 },
					  .is_users = true };
		owned(buf_fini) struct buf x = { 0 }, y = { 0 };

		parcel_pack(&(struct parcel){ .files = { &was, 1 } }, &x);
		parcel_pack(&(struct parcel){ .files = { &is, 1 } }, &y);
		EQ(parcel_is_earlier_form(
			   (struct bytes){ (uint8_t *)x.p, x.len },
			   (struct bytes){ (uint8_t *)y.p, y.len }),
		   rows[i].is_same);
	}
}
