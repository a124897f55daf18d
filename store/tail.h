/*
 * tail.h - a log file of limited size (ROOT/state/tail). Each record is
 * appended with one write and one flush. When the file is full, its contents
 * are moved to LMDB, and writing starts again at the beginning.
 *
 * A record occupies whole blocks, so that a write never touches an earlier
 * record. Each sector of 512 bytes contains the number and salt of its record
 * and a checksum. Disks write sectors atomically. So a sector with an older
 * number means that a write was interrupted, and a wrong checksum means damage.
 * Only the last record can be incomplete, because the next one is written after
 * it is flushed. An incomplete record was never acknowledged and is ignored.
 */
#ifndef STORE_TAIL_H
#define STORE_TAIL_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define TAIL_SIZE_MIN ((size_t)64 << 10) /* initial size; a power of two */
#define TAIL_SIZE_MAX ((size_t)8 << 20)

struct tail;

/* Creates an empty file, replacing an existing one. */
int tail_make(const char *dir, struct err *e);

/*
 * Opens the file. after is the number of the last record that is already in
 * LMDB; later records start at the beginning of the file, if there are any.
 * Fails with -ENOENT if the file is missing and with -EIO if it is damaged.
 */
int tail_open(const char *dir, uint64_t after, struct tail **ret,
	      struct err *e);
void tail_close(struct tail *t); /* t may be NULL */

/* Returns the number of the last record, or after if there is none. */
uint64_t tail_last(const struct tail *t);
size_t tail_used(const struct tail *t); /* in bytes; 0 if t is NULL */
size_t tail_size(const struct tail *t);
bool tail_has_room(const struct tail *t, size_t len);

/* Appends record tail_last() + 1, which is on the disk when this returns 0.
 * salt must be random. On failure nothing was appended, and the call may be
 * repeated. */
int tail_append(struct tail *t, const struct buf *record, uint32_t salt,
		struct err *e);

/* Reads record seq at *at and advances *at past it. Start with *at = 0. */
int tail_read(struct tail *t, size_t *at, uint64_t seq, struct buf *ret,
	      struct err *e);

/* All records are in LMDB now: start again at the beginning. */
void tail_reset(struct tail *t);

/* Doubles the size, up to TAIL_SIZE_MAX. The file must have no records. A full
 * disk is not an error; the size is then unchanged. */
int tail_grow(struct tail *t, struct err *e);

/* Overwrites old records. The file must have no current ones. */
int tail_blank(struct tail *t, struct err *e);

#endif
