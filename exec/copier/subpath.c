/* subpath.c - see subpath.h. */
#include "exec/copier/subpath.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/copier/copier.h"
#include "exec/os/fs.h"

#define SHOWN_MAX 160 /* bytes of a path in a message */

static bool
is_part(const char *p, size_t len)
{
	return len <= NAME_MAX && (len > 2 || memcmp(p, "..", len) != 0);
}

bool
subpath_is_valid(const char *path)
{
	if (*path == '\0')
		return true;
	if (strlen(path) > COPIER_PATH_MAX)
		return false;
	for (;;) {
		size_t len = strcspn(path, "/");

		if (!is_part(path, len))
			return false;
		if (path[len] == '\0')
			return true;
		path += len + 1;
	}
}

bool
subpath_is_name(const char *name)
{
	return strchr(name, '/') == NULL && is_part(name, strlen(name));
}

const char *
subpath_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : str_or(path, ".");
}

const char *
subpath_join(const char *dir, const char *name, struct buf *out)
{
	buf_clear(out);
	buf_puts(out, dir);
	if (*dir != '\0')
		buf_putc(out, '/');
	buf_puts(out, name);
	return out->len > COPIER_PATH_MAX ? NULL : buf_cstr(out);
}

size_t
subpath_parent_len(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? (size_t)(slash - path) : 0;
}

static int
open_below(int dir, const char *path, int flags)
{
	struct open_how how = {
		.flags = (uint64_t)flags | O_CLOEXEC,
		.mode = flags & O_CREAT ? 0600 : 0,
		.resolve =
			RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV,
	};
	long fd = syscall(SYS_openat2, dir, path, &how, sizeof(how));

	return fd < 0 ? -errno : (int)fd;
}

/* O_NOATIME needs CAP_FOWNER. A confined sender does not have it, but has a
 * read-only mount, on which no time changes. */
int
subpath_open_name(int dir, const char *name, int flags)
{
	int fd = open_below(dir, name, flags | O_NOATIME);

	return fd == -EPERM ? open_below(dir, name, flags) : fd;
}

/* Opens the first len bytes of path, in steps that the kernel accepts. */
static int
open_dir(int root, const char *path, size_t len)
{
	const int flags = O_RDONLY | O_DIRECTORY;
	own_fd int dir = -1;
	char step[PATH_MAX];

	if (len == 0)
		return subpath_open_name(root, ".", flags);
	for (size_t at = 0, n; at < len; at += n + 1) {
		int next;

		n = min_u64(len - at, sizeof(step) - 1);
		while (at + n < len && path[at + n] != '/')
			n--;
		memcpy(step, path + at, n);
		step[n] = '\0';
		next = subpath_open_name(dir < 0 ? root : dir, step, flags);
		if (next < 0)
			return next;
		fs_closep(&dir);
		dir = next;
	}
	return fs_take(&dir);
}

int
subpath_open_parent(int root, const char *path)
{
	return open_dir(root, path, subpath_parent_len(path));
}

static int
open_cached(struct workdir *w, const char *path, size_t len)
{
	own_fd int fd = -1;

	if (w->fd >= 0 && w->path.len == len &&
	    memcmp(buf_cstr(&w->path), path, len) == 0)
		return 0;
	fd = open_dir(w->root, path, len);
	if (fd < 0)
		return fd;
	fs_closep(&w->fd);
	w->fd = fs_take(&fd);
	w->is_entered = false;
	buf_clear(&w->path);
	buf_put(&w->path, path, len);
	return 0;
}

static int
enter(struct workdir *w)
{
	if (!w->is_entered && fchdir(w->fd) < 0)
		return -errno;
	w->is_entered = true;
	return 0;
}

int
workdir_open(struct workdir *w, const char *path)
{
	return open_cached(w, path, strlen(path));
}

int
workdir_open_parent(struct workdir *w, const char *path)
{
	return open_cached(w, path, subpath_parent_len(path));
}

int
workdir_enter(struct workdir *w, const char *path)
{
	return workdir_open(w, path) ?: enter(w);
}

int
workdir_enter_parent(struct workdir *w, const char *path)
{
	return workdir_open_parent(w, path) ?: enter(w);
}

void
workdir_fini(struct workdir *w)
{
	fs_closep(&w->fd);
	buf_fini(&w->path);
}

int
workdir_names_begin(const struct workdir *w, struct workdir_names *ret)
{
	ret->fd = w->fd;
	ret->at = ret->len = 0;
	return lseek(w->fd, 0, SEEK_SET) < 0 ? -errno : 0;
}

int
workdir_names_next(struct workdir_names *names, const char **ret)
{
	const struct dirent64 *d;

	do {
		if (names->at == names->len) {
			ssize_t n = getdents64(names->fd, names->buffer,
					       sizeof(names->buffer));

			if (n <= 0)
				return n == 0 ? 0 : -errno;
			names->at = 0;
			names->len = (size_t)n;
		}
		d = (const void *)(names->buffer + names->at);
		names->at += d->d_reclen;
	} while (str_eq(d->d_name, ".") || str_eq(d->d_name, ".."));
	*ret = d->d_name;
	return 1;
}

/* Of a long path, shows the beginning and the end. */
void
subpath_show(const char *path, struct buf *out)
{
	size_t len = strlen(path);

	buf_putc(out, '"');
	for (size_t i = 0, n; i < len; i += n) {
		if (i >= SHOWN_MAX / 2 && len - i > SHOWN_MAX / 2) {
			buf_puts(out, "...");
			i = len - SHOWN_MAX / 2;
		}
		n = str_utf8_len(path + i, len - i);
		if (n == 0 || (uint8_t)path[i] < ' ' || path[i] == 0x7f) {
			buf_putc(out, '?');
			n = 1;
		} else {
			buf_put(out, path + i, n);
		}
	}
	buf_putc(out, '"');
}

int
subpath_fail(const char *verb, const char *path, int code, const char *reason,
	     struct err *e)
{
	owned(buf_fini) struct buf shown = { 0 };

	if (*path == '\0')
		buf_puts(&shown, "the volume's top directory");
	else
		subpath_show(path, &shown);
	if (reason == NULL && code == -EXDEV)
		reason = "another file system is mounted there; unmount it";
	return err_set(e, code, "cannot %s %s: %s", verb, buf_cstr(&shown),
		       str_or(reason, strerror(-code)));
}
