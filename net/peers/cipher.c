/* cipher.c - see cipher.h. */
#include "net/peers/cipher.h"

#include <string.h>

#include "core/base/check.h"
#include "net/tls/half_close.h"

#define TYPE_ALERT 21
#define TYPE_DATA 23
#define ALERT_LEN 2
#define LEVEL_WARNING 1
#define CLOSE_NOTIFY 0

void
cipher_init(struct cipher *c, const br_ssl_engine_context *e)
{
	check(e->in.vtable == &br_sslrec_in_gcm_vtable.inner ||
	      e->in.vtable == &br_sslrec_in_chapol_vtable.inner);
	*c = (struct cipher){ 0 };
	memcpy(&c->in, &e->in, sizeof(c->in));
	memcpy(&c->out, &e->out, sizeof(c->out));
}

void
cipher_fini(struct cipher *c)
{
	buf_fini(&c->part);
	explicit_bzero(c, sizeof(*c));
}

/* ---- sending -------------------------------------------------------- */

size_t
cipher_data_at(const struct cipher *c)
{
	size_t begin = RECORD_HEAD, end = CIPHER_RECORD_MAX;

	c->out.vtable->max_plaintext(&c->out.vtable, &begin, &end);
	check(end - begin >= CIPHER_DATA_MAX);
	return begin;
}

static size_t
seal(struct cipher *c, int type, uint8_t *record, size_t len)
{
	const uint8_t *begin;

	check(len <= CIPHER_DATA_MAX);
	begin = c->out.vtable->encrypt(&c->out.vtable, type, BR_TLS12,
				       record + cipher_data_at(c), &len);
	check(begin == record);
	return len;
}

size_t
cipher_seal(struct cipher *c, uint8_t *record, size_t len)
{
	return seal(c, TYPE_DATA, record, len);
}

size_t
cipher_seal_end(struct cipher *c, uint8_t *record)
{
	uint8_t *alert = record + cipher_data_at(c);

	alert[0] = LEVEL_WARNING;
	alert[1] = CLOSE_NOTIFY;
	return seal(c, TYPE_ALERT, record, ALERT_LEN);
}

/* ---- receiving ------------------------------------------------------ */

/* Returns the length of the record that begins with these len bytes, or that of
 * a header if they are fewer. */
static size_t
length_of(const uint8_t *p, size_t len)
{
	return RECORD_HEAD + (len < RECORD_HEAD ? 0 : (size_t)p[3] << 8 | p[4]);
}

static int
check_head(const struct cipher *c, const uint8_t *head)
{
	size_t len = length_of(head, RECORD_HEAD);

	if (head[0] != TYPE_DATA && head[0] != TYPE_ALERT)
		return BR_ERR_UNEXPECTED;
	if ((head[1] << 8 | head[2]) != BR_TLS12)
		return BR_ERR_BAD_VERSION;
	if (len > CIPHER_RECORD_MAX)
		return BR_ERR_TOO_LARGE;
	return c->in.vtable->check_length(&c->in.vtable, len - RECORD_HEAD)
		       ? BR_ERR_OK
		       : BR_ERR_BAD_LENGTH;
}

/* The header was checked. Any alert ends the link. */
static void
open_record(struct cipher *c, uint8_t *record, struct cipher_read *r)
{
	size_t len = length_of(record, RECORD_HEAD) - RECORD_HEAD;
	uint8_t *data = c->in.vtable->decrypt(
		&c->in.vtable, record[0], BR_TLS12, record + RECORD_HEAD, &len);

	r->ended = data == NULL || record[0] == TYPE_ALERT;
	if (data == NULL) {
		r->error = BR_ERR_BAD_MAC;
	} else if (record[0] == TYPE_DATA) {
		r->data = data;
		r->len = len;
	} else if (len != ALERT_LEN) {
		r->error = BR_ERR_BAD_ALERT;
	} else if (data[1] != CLOSE_NOTIFY) {
		r->error = BR_ERR_RECV_FATAL_ALERT + data[1];
	}
}

static size_t
missing(const struct buf *part)
{
	return length_of((const uint8_t *)part->p, part->len) - part->len;
}

struct cipher_read
cipher_read(struct cipher *c, uint8_t *p, size_t len)
{
	struct cipher_read r = { 0 };
	size_t have;

	if (missing(&c->part) == 0)
		buf_fini(&c->part);
	if (len == 0)
		return r;
	if (c->part.len == 0 && length_of(p, len) <= len) {
		r.used = have = length_of(p, len);
	} else {
		r.used = min_u64(len, missing(&c->part));
		buf_put(&c->part, p, r.used);
		p = (uint8_t *)c->part.p;
		have = c->part.len;
	}
	if (have < RECORD_HEAD)
		return r;
	r.error = check_head(c, p);
	r.ended = r.error != BR_ERR_OK;
	if (!r.ended && have == length_of(p, have))
		open_record(c, p, &r);
	return r;
}
