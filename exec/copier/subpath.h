/*
 * subpath.h - paths within a volume: "" is its root, "a/b" a file below. They
 * may be longer than PATH_MAX, and are resolved without following a link or
 * entering a mount. All paths that these functions get must be valid.
 */
#ifndef EXEC_COPIER_SUBPATH_H
#define EXEC_COPIER_SUBPATH_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* No part may be empty, "." or "..". A name is a path with one part. */
bool subpath_is_valid(const char *path);
bool subpath_is_name(const char *name);

/* Returns the last part, or "." for the root. */
const char *subpath_name(const char *path);
size_t subpath_parent_len(const char *path); /* of all but the last part */
/* Replaces the content of out by dir/name, and returns it. Returns NULL if it
 * is longer than COPIER_PATH_MAX. */
const char *subpath_join(const char *dir, const char *name, struct buf *out);

/* These return a descriptor or -errno. The first takes a name in dir. */
int subpath_open_name(int dir, const char *name, int flags);
int subpath_open_parent(int root, const char *path);

/* The working directory. The calls for extended attributes of links and devices
 * take no descriptor, so files are named relative to it. */
struct workdir {
	int root; /* borrowed */
	int fd;	  /* -1: none yet */
	struct buf path;
	bool is_entered;
};

/* Change to the directory path, or to the one that holds path. They return 0 or
 * -errno, and cost no system call if it stays the same. */
int workdir_enter(struct workdir *w, const char *path);
int workdir_enter_parent(struct workdir *w, const char *path);
/* The same, but they only set fd. */
int workdir_open(struct workdir *w, const char *path);
int workdir_open_parent(struct workdir *w, const char *path);
void workdir_fini(struct workdir *w);

/* Reads the names in the working directory, without "." and "..". */
struct workdir_names {
	int fd;
	size_t at, len;
	_Alignas(uint64_t) char buffer[32768];
};

int workdir_names_begin(const struct workdir *w, struct workdir_names *ret);
/* Returns 1 and a name that lives until the next call, 0 at the end, or
 * -errno. */
int workdir_names_next(struct workdir_names *names, const char **ret);

/* Sets e to: cannot VERB "PATH": REASON. Without a reason, it is the text of
 * code. Returns code. */
int subpath_fail(const char *verb, const char *path, int code,
		 const char *reason, struct err *e);
/* Appends the path for a message: in quotes, shortened, and as valid UTF-8. */
void subpath_show(const char *path, struct buf *out);

#endif
