/*
 * rootfs.h - a container's root file system: the image's layers below a
 * writable one. Also opens files in it safely: the container controls the
 * symbolic links there, so they are resolved as if its root were ours and never
 * lead outside.
 */
#ifndef EXEC_OCI_ROOTFS_H
#define EXEC_OCI_ROOTFS_H

#include "core/base/buf.h"
#include "core/codec/type.h"

/*
 * Creates a mount namespace in which mounts below dir are private. They
 * disappear with the last process in it, so none can be left behind. All other
 * mounts stay shared with the host.
 */
int rootfs_unshare(const char *dir, struct err *e);

/*
 * Mounts DIR/rootfs: layers (absolute paths, lowest first) below
 * CONTAINER/upper, with CONTAINER/work. container is ROOT/containers/ID.
 * Creates missing directories. label is the SELinux label of all files in it,
 * or NULL. Changes the working directory.
 */
int rootfs_mount(const char *dir, const char *container,
		 const struct strings *layers, const char *label,
		 struct err *e);

/* Opens a path inside the root directory root_fd. Returns a descriptor or
 * -errno. */
int rootfs_open(int root_fd, const char *path, int flags);

/* Creates the directory at an absolute, clean path with this mode, and its
 * parents with 0755. Returns 0 or -errno; -EEXIST if it exists. */
int rootfs_mkdirs(int root_fd, const char *path, unsigned mode);
/* Sets the mode of a directory. Returns 0 or -errno. */
int rootfs_chmod(int root_fd, const char *path, unsigned mode);
/* The same for a tmpfs. It follows no link, since a directory on the way may be
 * one that running containers change. Fails with -EINVAL for another file
 * system. */
int rootfs_chmod_tmpfs(int root_fd, const char *path, unsigned mode);

/* Appends the file's content to ret, or nothing if the file does not exist.
 * Fails if it has more than max bytes. */
int rootfs_read(int root_fd, const char *path, size_t max, struct buf *ret,
		struct err *e);

#endif
