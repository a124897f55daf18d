/* records.c - see records.h. */
#include "core/state/records.h"

#include <errno.h>

#include "core/base/str.h"

#define HEAD_LEN 5

void
records_put_head(struct buf *out, int kind, size_t len)
{
	buf_putc(out, (char)kind);
	for (int shift = 24; shift >= 0; shift -= 8)
		buf_putc(out, (char)(len >> shift));
}

void
records_put(struct buf *out, int kind, const struct type *t, const void *value)
{
	owned(buf_fini) struct buf packed = { .secret = out->secret };

	model_pack(t, value, &packed);
	records_put_head(out, kind, packed.len);
	buf_put(out, packed.p, packed.len);
}

void
records_put_object(struct buf *out, const void *object)
{
	enum object_type type = ((const struct object *)object)->type;

	records_put(out, (int)type, object_table(type), object);
}

int
records_next(struct bytes *rest, struct state_record *ret)
{
	const uint8_t *p = rest->p;
	size_t len;

	if (rest->len < HEAD_LEN)
		return 0;
	len = (size_t)p[1] << 24 | (size_t)p[2] << 16 | (size_t)p[3] << 8 |
	      p[4];
	if (len > RECORDS_BYTES_MAX)
		return -EFBIG;
	if (rest->len - HEAD_LEN < len)
		return 0;
	*ret = (struct state_record){ p[0], { p + HEAD_LEN, len } };
	rest->p += HEAD_LEN + len;
	rest->len -= HEAD_LEN + len;
	return 1;
}

bool
records_load(struct state *s, const struct state_record *r)
{
	enum object_type type = (enum object_type)r->kind;
	const struct object *head;
	void *object;
	struct err e;

	if (object_unpack(type, r->body.p, r->body.len, &object, &e) < 0)
		return false;
	head = object;
	if (str_empty(head->id) || state_get(s, type, head->id) != NULL) {
		object_unref(object);
		return false;
	}
	state_load(s, object);
	return true;
}
