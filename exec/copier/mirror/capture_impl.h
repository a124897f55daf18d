/* capture_impl.h - the state of one pass, for capture.c and capture_file.c. */
#ifndef EXEC_COPIER_MIRROR_CAPTURE_IMPL_H
#define EXEC_COPIER_MIRROR_CAPTURE_IMPL_H

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scout.h"
#include "exec/copier/mirror/shadow.h"
#include "exec/copier/mirror/shortlist.h"

/* A regular file that may differ. */
struct file {
	const char *path;
	int fd;
	struct inode inode;
	struct catalog_row old; /* its pieces are consumed */
	struct catalog_row row;
	struct shadow shadow;
	uint64_t digest; /* of its pieces so far */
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
	struct backlog ranges;	    /* of shadows */
	struct arena arena;	    /* has the clones */
	LIST_OF(struct file) clones;
	bool touched; /* the patch changes the directory that is being listed */
	bool is_linked; /* the name that is being visited */
	uint64_t changes, found_again;
	uint64_t busy_bytes, room_until;
	struct err *e;
	struct scout scout;
	uint8_t buffer[PIECE_SPAN_MAX];
};

/* Fails if the pause is over, or its file has no room. */
int capture_check_pause(struct capture *c);
int capture_put(struct capture *c, struct copier_record record);
/* These two give the next catalog a row. They return 1, for the walk. */
int capture_note(struct capture *c, const char *path, struct catalog_row row);
int capture_keep(struct capture *c, const char *path, struct catalog_row old);

/* ---- capture_file.c ------------------------------------------------------ */

/* Returns as the entry() of a walk. */
int capture_regular(struct capture *c, struct file *f);
/* Sends the files of which the pause has only updated the shadows. */
int capture_put_clones(struct capture *c);

#endif
