/* walk.h - visits all names of a volume, breadth first, in constant memory. The
 * functions describe their failures in origin.e. */
#ifndef EXEC_COPIER_MIRROR_WALK_H
#define EXEC_COPIER_MIRROR_WALK_H

#include "exec/copier/backlog.h"
#include "exec/copier/disk_map.h"
#include "exec/copier/origin.h"

struct walk_entry {
	const char *path;
	struct inode inode; /* as from inode_stat() */
	const char *first;  /* an earlier name of the same file; or NULL */
};

struct walk {
	struct origin origin;		   /* the caller's */
	const struct piece_secret *secret; /* NULL: first is not needed */
	/* In the directory of the entry. Returns 1, or 0 if the entry is to
	 * count as absent, or -errno. */
	int (*entry)(struct walk *w, const struct walk_entry *n);
	/* Called after the entries of a directory, with the directory's state
	 * from before they were read. May be NULL. */
	int (*listed)(struct walk *w, const char *path, struct inode *dir);
	bool is_strict; /* fail if a name vanishes */

	struct backlog dirs, firsts;
	struct disk_map inodes;
	uint64_t listed_until; /* in dirs */
};

/* scratch is a directory for files without names. */
int walk_run(struct walk *w, int scratch);
/* The individual steps of a walk, for walking only some directories. */
int walk_open(struct walk *w, int scratch);
int walk_add(struct walk *w, const char *dir);
int walk_drain(struct walk *w);
void walk_close(struct walk *w); /* also after walk_open() has failed */

/* Returns 1 and the inode of one name, 0 if it is absent, or -errno. */
int walk_look(struct walk *w, const char *path, struct inode *ret);
/* Returns 0 if code means that path has vanished, and that is allowed. */
int walk_fail(const struct walk *w, const char *path, int code);

#endif
