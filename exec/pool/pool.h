/*
 * pool.h - a btrfs in a file, for a host whose disk cannot take snapshots. It
 * is mounted on ROOT/volumes, and hides its own file there. The file is
 * therefore on the disk that held the volumes, and a single new name switches
 * between the old and new location.
 *
 *   ROOT/volumes/~pool        the file; while it exists, it has the volumes
 *   ROOT/volumes/~pool.litter the other files are left over from a copy
 *   ROOT/pool/                the commands' locks and private mount points
 *
 * root has no symbolic links. Only pool_mount() may be called by a process with
 * threads.
 */
#ifndef EXEC_POOL_POOL_H
#define EXEC_POOL_POOL_H

#include "core/base/arena.h"
#include "core/base/err.h"

#define POOL_BYTES_MIN (UINT64_C(512) << 20)

/* For the daemon, before it takes the store. Does nothing without a pool, and
 * waits while a command moves the volumes. */
int pool_mount(const char *root, struct err *e);

struct pool_facts {
	const char *mount_point, *device;
	uint64_t size_bytes, used_bytes, free_bytes;
	uint64_t room_bytes; /* free on the disk with the file */
};
/* Fails with -ENOENT if the host has no pool. */
int pool_inspect(const char *root, struct arena *a, struct pool_facts *ret,
		 struct err *e);
/* The same size completes a call that was interrupted. */
int pool_grow(const char *root, uint64_t size_bytes, struct err *e);

enum pool_step { POOL_COPYING, POOL_COMPARING, POOL_FINISHING };

struct pool_move {
	const char *root;
	/* Stops the daemon and all containers once most data is copied. If
	 * NULL, they must already be stopped. No daemon can start until the
	 * move is finished. */
	int (*stop_host)(void *ctx, struct err *e);
	/* Called in a child process, a few times a second. */
	void (*progress)(void *ctx, enum pool_step step, const char *name,
			 uint64_t done_bytes, uint64_t total_bytes);
	void *ctx;
};
/* After a failure or a power cut, all volumes are in the old place or all in
 * the new one. */
int pool_create(const struct pool_move *m, uint64_t size_bytes, struct err *e);
int pool_remove(const struct pool_move *m, struct err *e);

#endif
