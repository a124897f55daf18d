/*
 * fs.h - files and descriptors. Only for our own paths below ROOT or RUN. For
 * paths inside a container, use rootfs.h.
 */
#ifndef EXEC_OS_FS_H
#define EXEC_OS_FS_H

#include <dirent.h>
#include <sys/types.h>

#include "core/base/buf.h"
#include "core/base/err.h"

#define FS_FILE_MAX (4U << 20)

/* For owned(): closes *fd unless it is negative. Keeps errno. */
void fs_closep(int *fd);
#define own_fd owned(fs_closep)
int fs_take(int *fd); /* returns *fd and sets it to -1 */

/* Formats a path. Fails with -ENAMETOOLONG if it does not fit into size
 * bytes. */
int fs_path(char *ret, size_t size, struct err *e, const char *fmt, ...)
	printf_like(4, 5);

/* Like mkdir -p. Missing parents get mode 0755. */
int fs_mkdirs(const char *path, mode_t mode, struct err *e);
/*
 * Tells the file system that the subdirectories of name are unrelated, like
 * chattr +T. ext4 then spreads them over its block groups. Without a journal,
 * it checks each recently deleted inode of a group for every new file there
 * (recently_deleted() in Linux). Does nothing on other file systems.
 */
void fs_spread_at(int dir, const char *name);

/* Appends the file's content to ret. Fails with -EFBIG if it has more than max
 * bytes. */
int fs_read(const char *path, size_t max, struct buf *ret, struct err *e);
int fs_read_fd(int fd, size_t max, struct buf *ret, struct err *e);

/* Replaces the file atomically: writes a temporary file next to it and renames
 * that. */
int fs_write(const char *path, const void *p, size_t len, mode_t mode,
	     struct err *e);

int fs_write_all(int fd, const void *p, size_t len); /* 0 or -errno */
int fs_write_all_at(int fd, const void *p, size_t len, uint64_t offset);

/* The same below a directory, without following a link. Writing creates the
 * file or overwrites it in place. An existing directory is fine. */
int fs_read_at(int dir, const char *name, size_t max, struct buf *ret,
	       struct err *e);
int fs_write_synced_at(int dir, const char *name, const void *p, size_t len,
		       struct err *e);
int fs_mkdir_at(int dir, const char *name, mode_t mode, struct err *e);

/* Returns whether a negative errno means that the disk or a quota is full. */
bool fs_is_full(int code);
/* Returns whether the error means that a disk or file system has failed or is
 * read-only. */
bool fs_is_broken(int code);
/* Makes the names in a directory survive a power cut. */
int fs_sync_dir(const char *path, struct err *e);

bool fs_exists(const char *path); /* true also for a dangling link */
/* Like opendir(3) for name in dir, but keeps the access time where that is
 * permitted: a periodic check must not write to the disk. */
DIR *fs_open_dir(int dir, const char *name);
/* Returns whether name, in dir, is a directory without entries. */
bool fs_is_empty(int dir, const char *name);

/*
 * Removes path with everything below it. Does not follow links or cross mounts.
 * Works for any depth, since containers can create deep trees. Succeeds if path
 * does not exist.
 */
int fs_remove_tree(const char *path, struct err *e);
/* The same below a directory. Stops with -ECANCELED when *stop becomes true;
 * stop may be NULL. */
int fs_remove_at(int dir, const char *name, const _Atomic bool *stop);

#endif
