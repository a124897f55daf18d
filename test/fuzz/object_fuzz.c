/*
 * object_fuzz.c - an encoded object, whose type the first byte selects. It is
 * rejected with a message, or its encoding decodes to an equal object with the
 * same encoding. The input may differ from that: unknown tags are skipped, and
 * numbers may be longer than necessary.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/model/object.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

static void
pack_again(enum object_type type, const void *one)
{
	struct buf x = { 0 }, y = { 0 };
	struct err e;
	void *two;

	object_pack(one, &x);
	check(object_unpack(type, x.p, x.len, &two, &e) == 0);
	check(model_equal(object_table(type), one, two));
	object_pack(two, &y);
	check(x.len == y.len && memcmp(x.p, y.p, x.len) == 0);
	/* Any valid object can be written as JSON. */
	model_json_write(object_table(type), two, &y);
	object_unref(two);
	buf_fini(&x);
	buf_fini(&y);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct err e = { 0 };
	enum object_type type;
	void *one;

	if (len == 0)
		return 0;
	type = (enum object_type)(1 + data[0] % (OBJECT_TYPE_COUNT - 1));
	if (object_unpack(type, data + 1, len - 1, &one, &e) < 0) {
		check(e.msg[0] != '\0');
		return 0;
	}
	pack_again(type, one);
	object_unref(one);
	return 0;
}
