/*
 * scout.h - hashes one stretch of a file on a second thread, while the caller
 * reads the stretch before it. That shortens a pause.
 */
#ifndef EXEC_COPIER_MIRROR_SCOUT_H
#define EXEC_COPIER_MIRROR_SCOUT_H

#include <pthread.h>

#include "exec/copier/piece.h"

#define SCOUT_PIECES 1024
#define SCOUT_BYTES ((uint64_t)SCOUT_PIECES * PIECE_LEN_MAX)

struct scout {
	const struct piece_secret *secret; /* borrowed */
	struct piece_reader reader;
	pthread_t thread;
	bool runs;
	/* Whole blocks, up to the first hole or error. */
	struct piece pieces[SCOUT_PIECES];
	size_t count;
	uint8_t buffer[PIECE_SPAN_MAX];
};

/* Takes the stretch that begins at the block "from", in the file of reader. */
void scout_start(struct scout *s, const struct piece_secret *secret,
		 const struct piece_reader *reader, uint64_t from);
void scout_wait(struct scout *s);

#endif
