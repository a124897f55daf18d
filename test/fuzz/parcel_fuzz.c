/*
 * parcel_fuzz.c - the files that travel with a stack. No path of a parcel that
 * is accepted leaves its top.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/text.h"
#include "core/protocol/volume/parcel.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf b = { 0 };
	struct parcel parcel = { 0 };
	struct err e;

	parcel_pack(&parcel, &b);
	b.len = strlen(b.p) + 1; /* the magic */
	buf_put(&b, p, len);
	if (parcel_unpack((struct bytes){ (uint8_t *)b.p, b.len }, &a, &parcel,
			  &e) < 0)
		return 0;
	for (uint32_t i = 0; i < parcel.files.count; i++) {
		const char *path =
			arena_printf(&a, "/top%s", parcel.files.v[i].path);

		check(str_eq(path_clean(path, &a), path));
	}
	return 0;
}
