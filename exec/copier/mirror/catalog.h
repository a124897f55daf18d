/*
 * catalog.h - what the sender knows about one copy: a row for each name, and
 * the pieces of each file. Each pass writes a new catalog to unnamed files, or
 * only the changed rows, which are merged into the last catalog. The catalog on
 * disk is replaced when the receiver has committed.
 *
 * The functions return -errno on failure.
 */
#ifndef EXEC_COPIER_MIRROR_CATALOG_H
#define EXEC_COPIER_MIRROR_CATALOG_H

#include "exec/copier/backlog.h"
#include "exec/copier/disk_map.h"

enum catalog_kind {
	CATALOG_DIR = 1,
	CATALOG_FILE, /* the first name of a regular file */
	CATALOG_SPECIAL,
	CATALOG_LINK, /* a further name */
};
struct catalog_row {
	uint64_t kind;	/* enum catalog_kind; 0: there is no such name */
	uint64_t stamp; /* of the source that the copy equals; 0: unknown */
	uint64_t pieces_at, pieces_count;
	bool is_linked; /* the copy's file may have other names */
	bool has_file;	/* a struct catalog_file comes before its pieces */
};
/* The row of a name that this pass has removed already. */
#define CATALOG_REMOVED ((struct catalog_row){ .stamp = 1 })

/* More about a large file. */
struct catalog_file {
	uint64_t identity, size; /* as in struct inode */
	/* The tracker's mark from before the pieces were read; or 0. */
	uint64_t mark;
	uint64_t relied_ms; /* when marks last replaced reading it all; or 0 */
	uint64_t room;	    /* for more pieces after its own */
	uint64_t unused;
};

/* See core/protocol/volume/write_tracking.h. */
struct catalog_tracking {
	uint64_t needed_ms, audited_ms;
	uint64_t has_relied; /* on marks, for any file since the survey */
};

struct catalog {
	int dir; /* borrowed */
	struct piece_secret secret;
	int64_t booted_ms;
	uint64_t surveyed_ms;
	uint64_t walk_due_ms; /* of the next pass through all names */
	struct disk_map rows;
	struct backlog names; /* also of rows whose kind has become 0 */
	/* Rows that were taken in, until the commit. */
	struct disk_map newer;
	struct backlog newer_names;
	/* A catalog appends to the pieces of the one before it, until most of
	 * them are unused. */
	struct backlog pieces;
	uint64_t pieces_used;
	bool shares_pieces;
	/* Changes of pieces in place, until the commit. */
	struct disk_map edits;
	struct backlog edit_log;
	struct catalog_tracking tracking;
};

/* Returns 1 if dir has a catalog of the copy with that stamp. Otherwise it
 * begins an empty one, for a survey. That also happens after a week without a
 * scrub, so that all contents are compared. */
int catalog_open(struct catalog *l, int dir, uint64_t stamp);
/* Opens one of any age or boot, whose stamps must not be used. Returns false if
 * there is none. */
bool catalog_open_kept(struct catalog *l, int dir, uint64_t stamp);
/* Lets a committed catalog survive a power cut. */
int catalog_sync(const struct catalog *l);
/* The size of the catalog in dir. Both are UINT64_MAX if there is none. */
struct catalog_size {
	uint64_t rows, pieces;
};
struct catalog_size catalog_peek(int dir);
bool catalog_is_untidy(const struct catalog *l);

enum catalog_extent {
	CATALOG_SOME, /* for catalog_take_in() */
	CATALOG_ALL,
	CATALOG_TIDY, /* all, perhaps with a new file of pieces */
	CATALOG_LOOK, /* all, in memory; it cannot be committed */
};
/* Starts the next catalog. */
int catalog_follow(struct catalog *l, struct catalog *old,
		   enum catalog_extent extent);
int catalog_take_in(struct catalog *l, struct catalog *some);
/* Replaces l by the next one, which has all rows. */
void catalog_replace(struct catalog *l, struct catalog *all);
int catalog_commit(struct catalog *l, uint64_t stamp);
/* Makes the next round begin with a survey. */
void catalog_discard(const struct catalog *l);
void catalog_fini(struct catalog *l); /* also after the first two have failed */

int catalog_get(struct catalog *l, const char *path, struct catalog_row *ret);
/* Within a pass, a row with pieces must not be replaced. */
int catalog_put(struct catalog *l, const char *path, struct catalog_row row);
/* The same for a row of old. */
int catalog_keep(struct catalog *l, struct catalog *old, const char *path,
		 struct catalog_row row);

/* Returns 0, or code if it is negative. In that case, sets the error
 * message. */
int catalog_fail(int code, struct err *e);

/* ---- catalog_pieces.c ---------------------------------------------------- */

/* at is a position in l->pieces. */
int catalog_piece(struct catalog *l, uint64_t at, struct piece *ret);
/* *ret is zeroed for a row without has_file. */
int catalog_get_file(struct catalog *l, struct catalog_row row,
		     struct catalog_file *ret);
/* Drops the pieces before that offset from row. */
int catalog_seek(struct catalog *l, struct catalog_row *row, uint64_t offset);
/* Sets pieces_at. The pieces are appended next. */
int catalog_begin_pieces(struct catalog *l, struct catalog_row *row,
			 const struct catalog_file *file);
/* Returns what a row adds to pieces_used. */
uint64_t catalog_weight(struct catalog_row row);

/* Adds whole pieces, or a struct catalog_file, to the log of a pass. */
int catalog_log_edit(struct backlog *log, uint64_t at, const void *p,
		     size_t len);
/* Makes the edits of such a log visible. */
int catalog_take_edits(struct catalog *l, struct backlog *log);
/* Writes them to the file of pieces, which must be flushed. */
int catalog_apply_edits(struct catalog *l);

#endif
