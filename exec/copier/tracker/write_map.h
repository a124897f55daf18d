/*
 * write_map.h - the tracker's memory: for each chunk of each enrolled file, the
 * tick of its last write. Each question advances the tick, and a mark is a
 * session and a tick. No I/O.
 *
 * Its size is limited. When there are too many chunks, those of the largest
 * file are merged. When there are too many files, the smallest is forgotten.
 */
#ifndef EXEC_COPIER_TRACKER_WRITE_MAP_H
#define EXEC_COPIER_TRACKER_WRITE_MAP_H

#include "exec/copier/tracker/tracker.h"

#define WRITE_MAP_FILES_MAX 8192
#define WRITE_MAP_CHUNK_BYTES 8192U /* at least; a multiple of a piece */

enum write_kind {
	/* It has ended, or holds the file's lock until it has. */
	WRITE_LOCKED,
	/* It may be in flight without that lock, and needs a barrier. */
	WRITE_DIRECT,
	/* It may not have the lock yet, and is listed until a pause. */
	WRITE_ANNOUNCED,
	WRITE_FREED, /* the inode no longer exists */
};
struct write_event {
	enum write_kind kind;
	uint64_t inode, from, to;
};

struct write_map {
	uint32_t session, tick;	    /* start as any number but 0, and as 0 */
	struct written_file *files; /* sorted by inode */
	size_t count, cap;
	uint64_t chunk_count;
	/* A direct write may have gone unnoticed. The owner clears this. */
	bool was_blind;
};

void write_map_fini(struct write_map *m);
void write_map_note(struct write_map *m, struct write_event event);
/* Invalidates all marks, because events were lost. */
void write_map_lose(struct write_map *m);
bool write_map_is_enrolled(const struct write_map *m, uint64_t inode);
/* Answers a TRACKER_RANGES, and appends the bits. Returns whether the caller
 * must wait for direct writes to the file before it passes the answer on. */
bool write_map_answer(struct write_map *m, const struct tracker_question *q,
		      struct tracker_answer *ret, struct buf *ret_bits);

#endif
