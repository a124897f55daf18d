/* seeds_impl.h - shared by the files of seeds.h. Functions that return an int
 * and have no struct err return -errno if they fail. */
#ifndef EXEC_MOUNT_SEEDS_IMPL_H
#define EXEC_MOUNT_SEEDS_IMPL_H

#include "core/base/map.h"
#include "core/protocol/volume/merge.h"
#include "exec/mount/seeds.h"

/* The file or directory that a seed is merged into. */
struct plot {
	const char *above, *name; /* its folder, with a slash; its name there */
	/* The host restricts bind mounts, and a link in a parent directory
	 * could bypass that. */
	bool is_confined;
	int records;	    /* the directory with its record, or -1 */
	const char *record; /* the record's name there */
	struct parcel last; /* sorted; without files if there is no record */
	struct arena *a;
};

/* Remembers the last folder that was opened below a root. */
struct walk {
	int root, fd;
	const char *path;
	size_t len;
};

/* ---- seeds_look.c ---- */

/* The root is p->above. Its descriptor is negative if that cannot be opened. */
struct walk seeds_walk(const struct plot *p);
void seeds_walk_end(struct walk *w);
/* Returns the folder of a path below the root, which w owns, and its last name.
 * The path must outlive w. */
int seeds_walk_to(struct walk *w, const char *path, const char **ret_name);
/* Returns the path of an item below p->above. */
const char *seeds_path(const struct plot *p, const struct merge_item *x);
/* Opens a regular file. A device or a pipe in its place is never opened. */
int seeds_open_file(int dir, const char *name, int flags);
/* Fills in the host's state for the requested items. */
void seeds_look(const struct plot *p, struct merge *m);

/* ---- seeds_apply.c ---- */

struct applying {
	const struct plot *plot;
	const struct merge *merge;
	const struct seeds_job *job;
	struct parcel seed; /* sorted, with the contents */
	struct walk live, stage;
	const char *stage_name;
	const char **staged; /* for each item: its path below stage, or NULL */
	struct map inodes; /* number -> the first item with it that is staged */
	bool is_bulk;	   /* one sync of the file system replaces many */
};

/* Writes the new files aside. Call seeds_unstage() in any case. */
int seeds_stage(struct applying *w, struct err *e);
/* Fails with -EEXIST if another program has created a file meanwhile. */
int seeds_apply(struct applying *w, struct err *e);
void seeds_unstage(struct applying *w);

#endif
