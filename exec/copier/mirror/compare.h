/* compare.h - compares the content of a file with its pieces in a catalog.
 * Zeros equal holes: whether reserved space is a hole depends on the page
 * cache. */
#ifndef EXEC_COPIER_MIRROR_COMPARE_H
#define EXEC_COPIER_MIRROR_COMPARE_H

#include "exec/copier/mirror/catalog.h"
#include "exec/copier/origin.h"

struct comparison {
	struct catalog *catalog;
	struct origin origin;
	/* The file that is being compared: */
	const char *path;
	int fd;
	struct catalog_row row;

	struct catalog_row left; /* the pieces from the current block on */
	uint8_t buffer[PIECE_SPAN_MAX];
};

/* Advances *at to the first block that differs and returns 1, or to end and
 * returns 0. Both offsets are those of blocks, or the file's size. */
int compare_range(struct comparison *a, uint64_t *at, uint64_t end);

#endif
