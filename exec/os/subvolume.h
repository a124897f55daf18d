/*
 * subvolume.h - subvolumes of btrfs: directories of which the kernel takes a
 * snapshot in a time that does not depend on their content. The functions
 * return 0 or -errno. Paths are relative to dir, as for openat().
 */
#ifndef EXEC_OS_SUBVOLUME_H
#define EXEC_OS_SUBVOLUME_H

#include <sys/types.h>

#include "core/base/base.h"

struct subvolume {
	uint64_t id;
	uint8_t uuid[16], origin[16]; /* origin: of a snapshot, its source */
	/* A write counts as a change only once it has reached the disk. */
	int64_t created_ns, changed_ns;
};

bool subvolume_is_possible(int fd); /* on the file system of fd */
bool subvolume_is(int fd);
int subvolume_read(int fd, struct subvolume *ret);

/* Makes a subvolume, or on another file system a directory. */
int subvolume_mkdir(int dir, const char *path, mode_t mode);
/* Removes it with all its files, immediately. Fails if path is not a subvolume,
 * or contains another one. */
int subvolume_remove(int dir, const char *path);

/* Returns whether a snapshot in the directory "to" would contain all files of
 * "from". A snapshot omits mounts and nested subvolumes. Reads /proc. */
bool subvolume_can_snapshot(int from, int to);
/* Writes the changes of from to the disk first. */
int subvolume_snapshot(int from, int dir, const char *name, bool is_read_only);
int subvolume_set_read_only(int fd, bool is_read_only);
/* Writes a send stream without the files' contents to out: the steps that lead
 * from one read-only snapshot to another. */
int subvolume_send(uint64_t earlier_id, int later, int out);

#endif
