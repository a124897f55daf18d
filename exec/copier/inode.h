/*
 * inode.h - everything about a file but its name and content: read from one
 * file system, and applied to another. Names are relative to the working
 * directory, and are never followed.
 */
#ifndef EXEC_COPIER_INODE_H
#define EXEC_COPIER_INODE_H

#include <string.h>

#include "core/codec/type.h"

#define INODE_SIZE_MAX ((uint64_t)INT64_MAX)

/* Names need not be UTF-8, so records have them as bytes, with their NUL. */
static inline struct bytes
bytes_of_string(const char *s)
{
	return (struct bytes){ (const uint8_t *)s, strlen(s) + 1 };
}

static inline const char *
bytes_string(struct bytes b)
{
	return (const char *)b.p;
}

static inline bool
bytes_are_string(struct bytes b)
{
	return b.len > 0 && memchr(b.p, '\0', b.len) == b.p + b.len - 1;
}

struct inode_xattr {
	struct bytes name, value;
};

struct inode {
	uint64_t mode, uid, gid, rdev;
	/* Nanoseconds in 64 bits would end in the year 2262. */
	int64_t atime_s, mtime_s;
	uint64_t atime_ns, mtime_ns;
	uint64_t size, allocated_bytes;
	uint64_t device, number, links;
	/* A hash of its identity, size, mtime and ctime; never 0. */
	uint64_t stamp;
	uint64_t identity; /* a hash of its number and its time of birth */
	/* The ctime is old enough that any further change will alter the
	 * stamp. */
	bool settled;
	struct bytes target; /* of a symbolic link */
	LIST_OF(struct inode_xattr) xattrs;
};

extern const struct type inode_type;

bool inode_is_valid(const struct inode *n);

/* Fills all but target and xattrs. name is in dir, or "" for dir itself.
 * Returns 0 or -errno: -EXDEV for a mount point. */
int inode_stat(int dir, const char *name, struct inode *ret);
/* Fills all fields, in a. A ctime before settled_ns counts as settled. Returns
 * 0 or -errno: -ENOENT if the file vanishes, -E2BIG for too many attributes. */
int inode_read(const char *name, int64_t settled_ns, struct arena *a,
	       struct inode *ret);

/* Returns whether type, owner, mode and times are equal. */
bool inode_looks_same(const struct inode *x, const struct inode *y);

/*
 * Gives name the owner, attributes, mode and times of want; path is for
 * messages. Returns 1 if it changed anything, else 0, and the new stamp. Fails
 * if the file system does not keep them.
 */
int inode_apply(const char *name, const char *path, const struct inode *want,
		uint64_t *ret_stamp, struct err *e);
/* Creates a link or a special file. Returns 0 or -errno. */
int inode_create(const char *name, const struct inode *n);
bool inode_has_name(const char *name, const struct inode *file);

#endif
