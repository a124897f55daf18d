/*
 * der.h - writes DER front to back and reads it with bounds checks. Readers
 * take one element at a time from the remaining input. Nesting is done by the
 * caller's code, so its depth is fixed. Lengths must be definite, minimal and
 * at most DER_LEN_MAX.
 */
#ifndef NET_TLS_DER_H
#define NET_TLS_DER_H

#include "core/base/buf.h"
#include "core/codec/type.h"

#define DER_LEN_MAX 65535

enum der_tag {
	DER_BOOL = 0x01,
	DER_INT = 0x02,
	DER_BITS = 0x03,
	DER_OCTETS = 0x04,
	DER_OID = 0x06,
	DER_UTF8 = 0x0c,
	DER_PRINTABLE = 0x13,
	DER_UTC = 0x17,
	DER_TIME = 0x18,
	DER_SEQ = 0x30,
	DER_SET = 0x31,
	DER_CONTEXT = 0x80,    /* + n: primitive */
	DER_CONTEXT_IN = 0xa0, /* + n: constructed */
};

/* The contents of an OID, without tag and length: DER_ID("\x55\x04\x03"). */
#define DER_ID(s) ((struct bytes){ (const uint8_t *)(s), sizeof(s) - 1 })

/* ---- writing: elements written between open and close are nested ----- */
size_t der_open(struct buf *out, int tag);
void der_close(struct buf *out, size_t opened);
void der_put(struct buf *out, int tag, const void *p, size_t len);
void der_put_oid(struct buf *out, struct bytes id);
void der_put_uint(struct buf *out, const void *p, size_t len); /* big-endian */
void der_put_bits(struct buf *out, int unused, const void *p, size_t len);
/* Writes whole seconds, as UTCTime until 2049 and GeneralizedTime after. */
void der_put_time(struct buf *out, int64_t ns);

/* ---- reading: *from and *ret are unchanged if the result is false ---- */
bool der_any(struct bytes *from, int *ret_tag, struct bytes *ret,
	     struct bytes *ret_whole);
bool der_get(struct bytes *from, int tag, struct bytes *ret);
/* Also returns the whole encoding, including tag and length. */
bool der_get_whole(struct bytes *from, int tag, struct bytes *ret,
		   struct bytes *ret_whole);
/* Whether it is the next element. */
bool der_is(const struct bytes *from, int tag);
/* Reads a UTCTime or GeneralizedTime. Times beyond the range of int64_t become
 * INT64_MAX. */
bool der_get_time(struct bytes *from, int64_t *ret_ns);
/* An INTEGER from 0 to 2^31. */
bool der_get_small(struct bytes *from, int64_t *ret);
/* Reads a BIT STRING of whole bytes. */
bool der_get_bits(struct bytes *from, struct bytes *ret);

bool der_same(struct bytes a, struct bytes b);

#endif
