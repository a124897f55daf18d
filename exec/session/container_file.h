/* container_file.h - finds a file in a container by its path, as "docker cp"
 * does. Symbolic links cannot escape the container's root directory. */
#ifndef EXEC_SESSION_CONTAINER_FILE_H
#define EXEC_SESSION_CONTAINER_FILE_H

#include <limits.h>
#include <sys/stat.h>

#include "core/base/buf.h"
#include "core/base/err.h"

struct container_file {
	int dir;		 /* owned; the file is name in it */
	char name[NAME_MAX + 1]; /* "." if dir itself is meant */
	/* The last part of the path: "/" for the root, "." for "etc/.". */
	char base[NAME_MAX + 1];
	char path[PATH_MAX]; /* without links, but for the last part */
	struct stat st;
};

/*
 * A link is not followed, unless the path ends with "/" or "/.": which requires
 * a directory. Fails with -ENOENT, or -ENOTDIR.
 */
int container_file_find(int root, const char *path, struct container_file *ret,
			struct err *e);
void container_file_fini(struct container_file *f);

/* Writes Docker's ContainerPathStat as JSON. */
void container_file_put(int root, const struct container_file *f,
			struct buf *out);

#endif
