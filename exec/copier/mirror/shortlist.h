/*
 * shortlist.h - the names that a pass visits instead of the whole tree: the
 * watcher's names, the directories above them, and everything below a directory
 * that is new at its path. A directory comes before the names in it.
 */
#ifndef EXEC_COPIER_MIRROR_SHORTLIST_H
#define EXEC_COPIER_MIRROR_SHORTLIST_H

#include "exec/copier/mirror/catalog.h"
#include "exec/copier/mirror/walk.h"
#include "exec/copier/mirror/watch.h"

struct shortlist {
	struct catalog *catalog; /* borrowed */
	struct walk walk;
	struct backlog names; /* each once; the first is "" */
	struct disk_map marks;
	bool has_replaced;
};

/* Returns 1, or -errno, or 0 if the pass has to visit all names because a file
 * with several hard links may have changed. Call shortlist_fini() in any
 * case. */
int shortlist_make(struct shortlist *s, const struct watch *w, int data,
		   struct catalog *l, struct err *e);
void shortlist_fini(struct shortlist *s);

/* These two return -errno without a description. */

/* Notes that the catalog's names below this directory may be gone. */
int shortlist_replace(struct shortlist *s, const char *dir);
/* Returns 1 if path is below such a directory, or 0. */
int shortlist_is_replaced(struct shortlist *s, const char *path);

#endif
