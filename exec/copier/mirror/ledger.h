/*
 * ledger.h - what the sender knows about one copy: a row for each name, and the
 * pieces of each file. Each pass makes a new ledger in files without names. The
 * one on the disk is replaced when the receiver has committed.
 *
 * The functions return -errno on failure.
 */
#ifndef EXEC_COPIER_MIRROR_LEDGER_H
#define EXEC_COPIER_MIRROR_LEDGER_H

#include "exec/copier/backlog.h"
#include "exec/copier/disk_map.h"

enum ledger_kind {
	LEDGER_DIR = 1,
	LEDGER_FILE, /* the first name of a regular file */
	LEDGER_SPECIAL,
	LEDGER_LINK, /* a further name */
};
struct ledger_row {
	uint64_t kind;	/* enum ledger_kind; 0: there is no such name */
	uint64_t stamp; /* of the source that the copy equals; 0: unknown */
	uint64_t pieces_at, pieces_count;
};

struct ledger {
	int dir; /* borrowed */
	struct piece_secret secret;
	int64_t booted_ms;
	uint64_t surveyed_ms;
	struct disk_map rows;
	struct backlog names;
	/* A ledger appends to the pieces of the one before it, until most of
	 * them are out of use. */
	struct backlog pieces;
	uint64_t pieces_used;
	bool shares_pieces;
};

/* Returns 1 if dir has a ledger of the copy with that stamp. Otherwise it
 * begins an empty one, for a survey. That also happens once a week, so that all
 * contents are compared. */
int ledger_open(struct ledger *l, int dir, uint64_t stamp);
/* Begins the next one. With tidies, it may get a new file of pieces. */
int ledger_follow(struct ledger *l, struct ledger *old, bool tidies);
int ledger_commit(struct ledger *l, uint64_t stamp);
void ledger_fini(struct ledger *l); /* also after the first two have failed */

int ledger_get(struct ledger *l, const char *path, struct ledger_row *ret);
/* A row with pieces must not be replaced. */
int ledger_put(struct ledger *l, const char *path, struct ledger_row row);
/* The same for a row of old. */
int ledger_keep(struct ledger *l, struct ledger *old, const char *path,
		struct ledger_row row);

/* Returns 0, or code if that is negative, and describes it. */
int ledger_fail(int code, struct err *e);

#endif
