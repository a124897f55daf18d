/*
 * change_list.h - the names and ranges that may differ between two snapshots of
 * a subvolume. btrfs finds them without looking at the other files.
 *
 * A name is listed as it was at some step on the way from one snapshot to the
 * other. It may therefore exist in neither snapshot, and nothing is known about
 * the names below a replaced name. The functions return -errno on failure.
 */
#ifndef EXEC_COPIER_MIRROR_CHANGE_LIST_H
#define EXEC_COPIER_MIRROR_CHANGE_LIST_H

#include "exec/copier/backlog.h"
#include "exec/copier/disk_map.h"

enum change_kind {
	CHANGE_NONE,
	CHANGE_WITHIN,	 /* the same file: its attributes, size and ranges */
	CHANGE_REPLACED, /* the name was made, removed or renamed */
};
struct change_range {
	uint64_t from, len;
};
struct change_row {
	uint64_t kind; /* enum change_kind */
	uint64_t ranges_at, ranges_count;
};

struct change_list {
	const struct piece_secret *secret; /* borrowed */
	struct backlog names;		   /* each once */
	struct backlog ranges;
	struct disk_map rows;
};

/* Set secret first. scratch is a directory for files without names. If btrfs
 * cannot tell, as for a path beyond PATH_MAX, the root counts as replaced. */
int change_list_find(struct change_list *c, uint64_t earlier_id, int later,
		     int scratch);
int change_list_get(struct change_list *c, const char *path, size_t len,
		    struct change_row *ret);
void change_list_fini(struct change_list *c); /* after change_list_find() */

#endif
