/* capture_impl.h - the state of one pass, for the files capture*.c. */
#ifndef EXEC_COPIER_MIRROR_CAPTURE_IMPL_H
#define EXEC_COPIER_MIRROR_CAPTURE_IMPL_H

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scout.h"
#include "exec/copier/mirror/shadow.h"
#include "exec/copier/mirror/shortlist.h"

#define IDENTIFIED_BYTES_MIN (64U << 10) /* has a struct catalog_file */

/* A regular file that may differ. */
struct file {
	const char *path;
	int fd;
	struct inode inode;
	struct catalog_row old; /* its pieces are consumed */
	struct catalog_row row;
	struct catalog_file had, now; /* of these two rows */
	struct shadow shadow;
	uint64_t digest; /* of its pieces so far */
	/* If only its marked ranges are read: */
	bool is_marked;
	struct catalog_row whole; /* old, with all pieces */
	uint64_t fresh_at, splices_at, splices_end;
};

/* A file of the copy that has made way for another one; see capture_moved.c. */
struct parked_file {
	const char *path; /* NULL: it has got its new name */
	uint64_t identity;
	struct catalog_row row;
};

struct capture {
	struct capture_config c;
	struct walk walk;
	struct catalog next;
	bool has_next;
	struct shortlist list;
	bool has_list, is_short; /* only the names of the list are visited */
	struct wire *out, *spool;
	int spool_fd;
	struct backlog links, dirs; /* the end of the patch */
	struct backlog ranges;	    /* of shadows, or splices of marked files */
	struct backlog fresh;	    /* the pieces of marked ranges */
	struct backlog edits;	    /* of the catalog's pieces */
	/* From the identities of the catalog's files to their names. */
	struct disk_map moved;
	struct backlog moved_names;
	struct arena arena; /* has the deferred and parked files */
	LIST_OF(struct parked_file) parked;
	LIST_OF(struct file) deferred; /* until the pause is over */
	bool touched; /* the patch changes the directory that is being listed */
	bool is_linked; /* the name that is being visited */
	uint64_t changes, found_again;
	uint64_t busy_bytes, room_until;
	struct err *e;
	struct scout scout;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static inline bool
capture_is_large(const struct capture *c, uint64_t size, uint64_t least)
{
	return size >= (c->c.is_eager ? 1 : least);
}

/* Fails if the pause has expired, or its file has no room. */
int capture_check_pause(struct capture *c);
int capture_put(struct capture *c, struct copier_record record);
/* These two add a row to the next catalog. They return 1, as the walk
 * expects. */
int capture_note(struct capture *c, const char *path, struct catalog_row row);
int capture_keep(struct capture *c, const char *path, struct catalog_row old);

/* ---- capture_file.c ------------------------------------------------------ */

/* Returns as the entry() of a walk. */
int capture_regular(struct capture *c, struct file *f);
/* Does the work on files that the pause has left for later. */
int capture_finish_deferred(struct capture *c);
/* A file's part of the patch is a head and ascending ranges. */
int capture_put_head(struct capture *c, struct file *f);
int capture_put_until(struct capture *c, struct file *f,
		      struct piece_reader *reader, uint64_t to);

/* ---- capture_tracked.c --------------------------------------------------- */

/* Gets the file's next mark, if it is tracked. Returns whether reading the
 * marked ranges is enough. */
bool capture_ask_tracker(struct capture *c, struct file *f);
/* Call it in a pause if that is not enough. Fails if a large file has lost its
 * marks, because the next round can read it without a pause. */
int capture_check_marks(const struct capture *c, const struct file *f);
/* Sends the marked ranges. Call it before the next question to the tracker. */
int capture_put_marked(struct capture *c, struct file *f);
/* Then gives f->row its pieces. */
int capture_splice(struct capture *c, struct file *f);
/* Gets a mark for an unchanged file. */
int capture_enrol(struct capture *c, const struct walk_entry *n,
		  struct catalog_row row);

/* ---- capture_pieces.c ---------------------------------------------------- */

/* Returns 1 if the copy has the piece, 0, or -errno. */
int capture_find_piece(struct capture *c, struct catalog_row *old,
		       struct piece ours);
int capture_begin_pieces(struct capture *c, struct file *f);
int capture_add_piece(struct capture *c, struct file *f, struct piece piece);
/* Takes over the old pieces from one offset up to another. */
int capture_keep_pieces(struct capture *c, struct file *f, uint64_t from,
			uint64_t to);

/* ---- capture_moved.c ----------------------------------------------------- */

/* Has the copy rename its file if it has f under another name, whose row then
 * becomes f->old. */
int capture_find_moved(struct capture *c, struct file *f);
/* Removes the parked files that no name has claimed. */
int capture_remove_parked(struct capture *c);

#endif
