/*
 * wire.h - the copier's records on a stream: the one reader of the other side's
 * bytes.
 *
 * A frame is its length in 32 bits, of which the highest means zstd, and whole
 * records. A record is two lengths of 32 bits, msgpack, and a payload. Numbers
 * are little-endian. Each turn of the receiver is one frame, which the sender
 * reads completely before it answers, so the two sides never write at the same
 * time.
 */
#ifndef EXEC_COPIER_WIRE_H
#define EXEC_COPIER_WIRE_H

#include "exec/copier/copier.h"
#include "exec/copier/record.h"

#define WIRE_FRAME_MAX (2U << 20)
/* A frame of this length should be sent; any one record still fits. */
#define WIRE_FRAME_FULL (256U << 10)

struct wire;

/* peer is "sender" or "receiver", for messages. */
struct wire *wire_new(const struct copier_stream *stream, const char *peer);
void wire_free(struct wire *w);

enum wire_packing { WIRE_PACK_IF_FASTER, WIRE_PACK_ALWAYS, WIRE_PACK_NEVER };
void wire_pack(struct wire *w, enum wire_packing packing);
/* Returns a stream that reads and writes the file *fd, which is borrowed. */
struct copier_stream wire_file(int *fd);

/* Adds a record to the frame, and returns the frame's length. */
size_t wire_put(struct wire *w, const struct copier_record *record);
/* Sends the frame, unless it is empty. */
int wire_flush(struct wire *w, struct err *e);
/* Adds a record, and sends the frame if it is full. */
int wire_send(struct wire *w, const struct copier_record *record,
	      struct err *e);
/* Sends all frames that were written to a file with WIRE_PACK_NEVER. The file's
 * offset must be 0. */
int wire_forward(struct wire *w, struct wire *file, struct err *e);

/* Reads a valid record, which lives until the next call. Flushes before it
 * waits. Fails with -EREMOTE if the record is FAILED. */
int wire_next(struct wire *w, struct copier_record *ret, struct err *e);
/* Reads the next record, and fails unless it is of this kind. */
int wire_expect(struct wire *w, enum copier_kind kind,
		struct copier_record *ret, struct err *e);
/* Returns whether the last record was the last of its frame. */
bool wire_is_drained(const struct wire *w);
/* Fails with -EPROTO, for a record that is valid but out of place. */
int wire_unexpected(struct wire *w, struct err *e);
/* Fails with -EPROTO unless hello is a HELLO of our version. */
int wire_check_hello(struct wire *w, const struct copier_record *hello,
		     struct err *e);

/* Sends FAILED, if the stream works. Call it only in this side's turn. */
void wire_fail(struct wire *w, const struct err *why);

uint64_t wire_bytes(const struct wire *w); /* read and written */

#endif
