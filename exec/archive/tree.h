/*
 * tree.h - file operations that names from an archive cannot direct outside of
 * a directory: names are cleaned, directories are opened with openat2(2) and
 * RESOLVE_IN_ROOT, and the last component is never followed.
 */
#ifndef EXEC_ARCHIVE_TREE_H
#define EXEC_ARCHIVE_TREE_H

#include <limits.h>

#include "core/base/base.h"
#include "core/base/err.h"

#define TREE_DEPTH_MAX 256
#define TREE_LINKS_MAX 8 /* consecutive links to missing directories */

/*
 * Cleans a name: "./a//b/" becomes "a/b", and "." becomes "". Fails with
 * -EINVAL if the name is absolute, contains "..", or is too long or too deep; e
 * says which.
 */
int tree_clean(const char *name, char ret[PATH_MAX], struct err *e);

/*
 * Opens the directory path, which must be clean ("" is root itself), and
 * creates missing parts with mode 0755. Follows symbolic links like a process
 * whose root directory is root: "/run" is ROOT/run, and ".." does not leave
 * root.
 */
int tree_open_dir(int root, const char *path, int *ret_fd, struct err *e);
/* Opens an existing directory. Fails with -ENOENT, without a message, if it is
 * missing. */
int tree_find_dir(int root, const char *path, int *ret_fd);

/* Like tree_find_dir(), but fails with -ELOOP if path contains a link. */
int tree_find_real_dir(int root, const char *path, int *ret_fd);
/* Writes path without links. Parts that are missing stay as they are. */
int tree_real_path(int root, const char *path, char ret[PATH_MAX]);

#endif
