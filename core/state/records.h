/*
 * records.h - the tables as a stream, for snapshots and backups. A record has
 * one byte of kind, four bytes of length (big-endian), and its body. The kind
 * of a packed object is its type.
 */
#ifndef CORE_STATE_RECORDS_H
#define CORE_STATE_RECORDS_H

#include "core/state/state.h"

#define RECORDS_BYTES_MAX 16777216 /* of one body */

/* The kinds of a stream's first record. */
#define RECORDS_BACKUP 254
#define RECORDS_ENTRY 255

struct state_record {
	int kind;
	struct bytes body;
};

void records_put_head(struct buf *out, int kind, size_t len);
/* Appends value, which is of type t. */
void records_put(struct buf *out, int kind, const struct type *t,
		 const void *value);
void records_put_object(struct buf *out, const void *object);

/* Takes the first record from rest and returns 1. Returns 0 if rest has no
 * complete record, or -EFBIG. */
int records_next(struct bytes *rest, struct state_record *ret);
/* Adds the object to s. Returns false if it is malformed, or already exists in
 * s. */
bool records_load(struct state *s, const struct state_record *r);

#endif
