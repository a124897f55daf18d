/* tree.c - file operations confined to a directory; see tree.h. */
#include "exec/archive/tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "exec/os/fs.h"

#define PATH_LINKS_MAX 40 /* as in the kernel */

static bool
is_name(const char *p, size_t len, const char *name)
{
	return len == strlen(name) && memcmp(p, name, len) == 0;
}

int
tree_clean(const char *name, char ret[PATH_MAX], struct err *e)
{
	size_t used = 0, depth = 0, len;

	if (*name == '/')
		return err_set(e, -EINVAL, "\"%.80s\" is an absolute name",
			       name);
	ret[0] = '\0';
	for (const char *p = name; *p != '\0'; p += len) {
		p += strspn(p, "/");
		len = strcspn(p, "/");
		if (len == 0 || is_name(p, len, "."))
			continue;
		if (is_name(p, len, ".."))
			return err_set(e, -EINVAL, "\"%.80s\" has a \"..\"",
				       name);
		if (len > NAME_MAX || used + len + 2 > PATH_MAX)
			return err_set(e, -EINVAL, "\"%.80s...\" is too long",
				       name);
		if (++depth > TREE_DEPTH_MAX)
			return err_set(e, -EINVAL, "\"%.80s...\" is too deep",
				       name);
		if (used > 0)
			ret[used++] = '/';
		memcpy(ret + used, p, len);
		used += len;
		ret[used] = '\0';
	}
	return 0;
}

static int
find_dir(int root, const char *path, uint64_t resolve, int *ret_fd)
{
	struct open_how how = {
		.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
		.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS | resolve,
	};
	long fd;

	do /* EAGAIN: a concurrent rename while resolving ".." */
		fd = syscall(SYS_openat2, root, *path ? path : ".", &how,
			     sizeof(how));
	while (fd < 0 && (errno == EINTR || errno == EAGAIN));
	if (fd < 0)
		return -errno;
	*ret_fd = (int)fd;
	return 0;
}

int
tree_find_dir(int root, const char *path, int *ret_fd)
{
	return find_dir(root, path, 0, ret_fd);
}

int
tree_find_real_dir(int root, const char *path, int *ret_fd)
{
	return find_dir(root, path, RESOLVE_NO_SYMLINKS, ret_fd);
}

static void
go_up(char *path)
{
	char *slash = strrchr(path, '/');

	*(slash != NULL ? slash : path) = '\0';
}

/*
 * Appends the component name of len bytes to ret, which has no links. If it is
 * a link, returns 1 and its target instead.
 */
static int
add_real(int root, char ret[PATH_MAX], const char *name, size_t len,
	 char target[PATH_MAX])
{
	size_t used = strlen(ret);
	ssize_t n;

	if (used + len + 2 > PATH_MAX)
		return -ENAMETOOLONG;
	snprintf(ret + used, PATH_MAX - used, "%s%.*s", used > 0 ? "/" : "",
		 (int)len, name);
	n = readlinkat(root, ret, target, PATH_MAX - 1);
	if (n < 0)
		return errno == EINVAL || errno == ENOENT ? 0 : -errno;
	target[n] = '\0';
	ret[*target == '/' ? 0 : used] = '\0';
	return 1;
}

int
tree_real_path(int root, const char *path, char ret[PATH_MAX])
{
	char todo[PATH_MAX], target[PATH_MAX], rest[PATH_MAX];
	int r = 0, links = 0;

	snprintf(todo, sizeof(todo), "%s", path);
	ret[0] = '\0';
	for (size_t at = 0, len; r >= 0 && todo[at] != '\0'; at += len) {
		at += strspn(todo + at, "/");
		len = strcspn(todo + at, "/");
		if (len == 0 || is_name(todo + at, len, "."))
			continue;
		if (is_name(todo + at, len, "..")) {
			go_up(ret);
			continue;
		}
		r = add_real(root, ret, todo + at, len, target);
		if (r != 1)
			continue;
		memcpy(rest, todo + at + len, strlen(todo + at + len) + 1);
		if (++links > PATH_LINKS_MAX)
			return -ELOOP;
		if (snprintf(todo, sizeof(todo), "%s%s", target, rest) >=
		    (int)sizeof(todo))
			return -ENAMETOOLONG;
		at = len = 0;
	}
	return r < 0 ? r : 0;
}

/*
 * path[from..to) is a link to a directory that does not exist yet. Replaces it
 * with its target and writes the resulting path.
 */
static int
follow_link(int up, const char *path, size_t from, size_t to,
	    char ret[PATH_MAX])
{
	char name[NAME_MAX + 1], target[PATH_MAX];
	ssize_t n;
	int len;

	if (to - from > NAME_MAX)
		return -ENAMETOOLONG;
	memcpy(name, path + from, to - from);
	name[to - from] = '\0';
	n = readlinkat(up, name, target, sizeof(target) - 1);
	if (n < 0)
		return errno == EINVAL ? -ENOTDIR : -errno;
	target[n] = '\0';
	len = snprintf(ret, PATH_MAX, "%.*s%s%s",
		       *target == '/' ? 0 : (int)from, path, target, path + to);
	return len < PATH_MAX ? 0 : -ENAMETOOLONG;
}

/*
 * Opens path and creates its missing directories. Resolves every prefix from
 * root again, because any component may be a link. Returns 1 if a component is
 * a link to a missing directory: the caller then creates ret_path instead.
 */
static int
make_dirs(int root, const char *path, int *ret_fd, char ret_path[PATH_MAX])
{
	char prefix[PATH_MAX];
	own_fd int up = -1;
	int r = tree_find_dir(root, "", &up);

	for (size_t from = 0, to; r == 0 && path[from] != '\0';
	     from = to + (path[to] == '/')) {
		int fd = -1;

		to = from + strcspn(path + from, "/");
		memcpy(prefix, path, to);
		prefix[to] = '\0';
		r = tree_find_dir(root, prefix, &fd);
		if (r == -ENOENT && mkdirat(up, prefix + from, 0755) == 0)
			r = tree_find_dir(root, prefix, &fd);
		else if (r == -ENOENT && errno == EEXIST)
			r = follow_link(up, path, from, to, ret_path) ?: 1;
		else if (r == -ENOENT)
			r = -errno;
		fs_closep(&up);
		up = fd;
	}
	if (r == 0)
		*ret_fd = fs_take(&up);
	return r;
}

int
tree_open_dir(int root, const char *path, int *ret_fd, struct err *e)
{
	char way[2][PATH_MAX];
	int r = tree_find_dir(root, path, ret_fd);

	if (r == -ENOENT) {
		r = make_dirs(root, path, ret_fd, way[0]);
		for (int i = 0; r == 1 && i < TREE_LINKS_MAX; i++)
			r = make_dirs(root, way[i % 2], ret_fd,
				      way[(i + 1) % 2]);
	}
	if (r == 1)
		r = -ELOOP;
	if (r < 0)
		return err_set(e, r, "cannot make the directory \"%.80s\": %s",
			       path, strerror(-r));
	return 0;
}
