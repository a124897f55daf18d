/*
 * series.h - the sender's snapshots of a volume that is a subvolume. They
 * replace the catalog: the copy equals snapshot.STAMP. Each pass takes a new
 * snapshot, and sends the differences. So a pause lasts only as long as a
 * snapshot takes.
 */
#ifndef EXEC_COPIER_MIRROR_SERIES_H
#define EXEC_COPIER_MIRROR_SERIES_H

#include "core/base/err.h"

#define SERIES_PREFIX "snapshot."
/* In the directory of a copy on this host: the snapshot that will become its
 * _data. */
#define SERIES_HANDED SERIES_PREFIX "handed"

struct series_member {
	int fd; /* -1: none */
	char name[32];
	bool is_committed;
};

struct series {
	int live, dir;		   /* borrowed */
	struct series_member sent; /* what the copy contains after this round */
	struct series_member taken;
	unsigned count;
};

/* Removes all snapshots in dir except the one with this stamp, and returns
 * whether that one exists. Stamp 0 keeps none. */
bool series_open(struct series *s, int live, int dir, uint64_t stamp);
/* A snapshot for handing over is writable. */
int series_take(struct series *s, bool is_handed, struct err *e);
/* Call this after a pass: taken replaces sent. */
void series_advance(struct series *s);
void series_commit(struct series *s, uint64_t stamp);
/* Removes the snapshots that are neither committed nor handed over. */
void series_fini(struct series *s);

#endif
