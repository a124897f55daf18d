/* pool_impl.h - the parts of pool.h. */
#ifndef EXEC_POOL_POOL_IMPL_H
#define EXEC_POOL_POOL_IMPL_H

#include "exec/pool/loop.h"
#include "exec/pool/pool.h"

#define POOL_FILE "~pool"
#define POOL_LEFTOVERS POOL_FILE ".litter"

/* ---- site.c: both sides of the mount point ------------------------------- */

struct site {
	const char *root, *dir; /* dir is ROOT/volumes */
	int busy, gate;		/* they hold locks */
	int mounts;		/* the namespace of the next two */
	int outside;		/* dir without the pool */
	int inside, file;	/* -1: the host has no pool */
	struct loop_device loop;
	struct arena arena;
};

/* Excludes other commands. Call site_close() also after a failure. */
int site_open(struct site *s, const char *root, struct err *e);
void site_close(struct site *s);
/* Mounts the file as s->inside, where no other process sees it. */
int site_mount_inside(struct site *s, struct err *e);
/* Keeps daemons from starting until site_close(). */
int site_shut_gate(struct site *s, struct err *e);
/* Mounts the pool on dir, unless it is there or has no file. */
int site_mount(const char *dir, struct err *e);
/* Sets e to: cannot VERB WHAT: the text of errno. */
int site_fail(const char *verb, const char *what, struct err *e);

/* ---- move.c -------------------------------------------------------------- */

/* Copies all that is in the directory from, stops the host in between, and
 * syncs. On success, the gate is shut and the old files are not in use. */
int move_all(struct site *s, const struct pool_move *m, int from, int to,
	     struct err *e);
/* Returns whether a name in ROOT/volumes belongs to the pool or the disk. */
bool move_is_fixed(const char *name);

#endif
