/*
 * inventory.h - what the receiver knows about its copy, in the files
 * copier.index and copier.pieces. It only saves reading: without it, a round
 * compares all contents.
 *
 * A round removes the old inventory from the disk before it changes the copy,
 * and commits a new one after it has synced the copy. So an inventory is
 * accurate after any crash. The functions return -errno on failure.
 */
#ifndef EXEC_COPIER_INVENTORY_H
#define EXEC_COPIER_INVENTORY_H

#include "exec/copier/backlog.h"
#include "exec/copier/disk_map.h"
#include "exec/copier/inode.h"

struct inventory_row {
	/* The stamp of the source that the file equals; 0: unknown. */
	uint64_t source_stamp;
	uint64_t pieces_at, pieces_count; /* 0 pieces: unknown */
};

struct inventory {
	int dir; /* borrowed */
	struct piece_secret secret;
	bool has_old, trusts_stamps;
	bool unfinished; /* the files are new, and not committed */
	int64_t booted_ms;
	struct disk_map old_rows, rows;
	struct backlog old_pieces, pieces;
};

/* Reads the old inventory, if there is a valid one. */
void inventory_init(struct inventory *v, int dir);
/* Call before inventory_init() to make the round compare all contents. */
void inventory_forget(int dir);
/* Replaces the inventory on disk with an empty one. booted_ms is the
 * sender's. */
int inventory_begin(struct inventory *v, int64_t booted_ms);
/* Call it after the copy was synced. */
int inventory_commit(struct inventory *v);
/* Removes the new files unless they were committed. May be called twice. */
void inventory_fini(struct inventory *v);

/* Returns the old row of path; an empty one if the copy's file had another
 * stamp then. */
int inventory_find(struct inventory *v, const char *path, uint64_t copy_stamp,
		   struct inventory_row *ret);
/* Returns 1 if this round has put path, else 0. */
int inventory_has(struct inventory *v, const char *path);
int inventory_put(struct inventory *v, const char *path, uint64_t copy_stamp,
		  const struct inventory_row *row);
/* Keeps the row, for a file whose content stays as it is. */
int inventory_restamp(struct inventory *v, const char *path,
		      uint64_t copy_stamp);

/* Copies the pieces of an old row to the new inventory, and adjusts the row. */
int inventory_keep_pieces(struct inventory *v, struct inventory_row *row);

enum inventory_side { INVENTORY_SOURCE = 1, INVENTORY_COPY };

/* For hard links. The first call of a round for an inode stores *value and
 * returns 0; later ones return 1 and that value. */
int inventory_claim(struct inventory *v, enum inventory_side side,
		    const struct inode *inode, uint64_t *value);

/* Creates a file without a name. Returns its descriptor. */
int inventory_scratch(struct inventory *v);

#endif
