/* container_changes.c - see container_changes.h. */
#include "exec/session/container_changes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/fs.h"

#define DEPTH_MAX 256

enum kind { CHANGED, ADDED, REMOVED }; /* numbers of Docker's API */

struct level {
	DIR *dir;
	size_t path_len;
	bool reported; /* the directory itself is in the answer */
};

struct walk {
	int image;
	struct level levels[DEPTH_MAX];
	unsigned depth;
	char path[PATH_MAX]; /* without the first slash */
	struct json json;
};

/* The runtime creates these as mount points. */
static const char *const made[] = {
	"dev",		"proc",	     "sys",
	"etc/hostname", "etc/hosts", "etc/resolv.conf",
	"etc/mtab",
};

static bool
is_made(const char *path)
{
	for (size_t i = 0; i < ARRAY_LEN(made); i++)
		if (str_eq(path, made[i]))
			return true;
	return false;
}

static void
put(struct walk *w, size_t len, enum kind kind)
{
	char path[PATH_MAX + 1];

	path[0] = '/';
	memcpy(path + 1, w->path, len);
	path[len + 1] = '\0';
	json_open(&w->json, '{');
	json_put_str(&w->json, "Path", path);
	json_put_i64(&w->json, "Kind", kind);
	json_close(&w->json, '}');
}

/* A directory has changed if something in it has. */
static void
tell(struct walk *w, enum kind kind)
{
	for (unsigned i = 1; i < w->depth; i++) {
		if (!w->levels[i].reported)
			put(w, w->levels[i].path_len - 1, CHANGED);
		w->levels[i].reported = true;
	}
	put(w, strlen(w->path), kind);
}

static int
enter(struct walk *w, int dir, const char *name, bool reported, struct err *e)
{
	own_fd int fd = openat(dir, name,
			       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	struct level *l = &w->levels[w->depth];
	size_t len = strlen(w->path);

	if (w->depth == DEPTH_MAX)
		return err_set(e, -ELOOP, "%.300s: deeper than %d directories",
			       w->path, DEPTH_MAX);
	*l = (struct level){ fd >= 0 ? fdopendir(fd) : NULL,
			     len > 0 ? len + 1 : 0, reported };
	if (l->dir == NULL)
		return errno == ENOENT
			       ? 0
			       : err_set(e, -errno, "cannot read /%.300s: %s",
					 w->path, strerror(errno));
	(void)fs_take(&fd);
	w->depth++;
	return 0;
}

static bool
same_attributes(const struct stat *a, const struct stat *b)
{
	return a->st_mode == b->st_mode && a->st_uid == b->st_uid &&
	       a->st_gid == b->st_gid;
}

static int
look_at(struct walk *w, int dir, const char *name, struct err *e)
{
	struct stat is, was;
	bool reported;

	if (fstatat(dir, name, &is, AT_SYMLINK_NOFOLLOW) < 0 ||
	    is_made(w->path))
		return 0; /* it was removed meanwhile */
	if (S_ISCHR(is.st_mode) && is.st_rdev == makedev(0, 0)) {
		tell(w, REMOVED);
		return 0;
	}
	if (fstatat(w->image, w->path, &was, AT_SYMLINK_NOFOLLOW) < 0) {
		tell(w, ADDED);
		reported = true;
	} else {
		reported = !S_ISDIR(is.st_mode) || !same_attributes(&is, &was);
		if (reported)
			tell(w, CHANGED);
	}
	return S_ISDIR(is.st_mode) ? enter(w, dir, name, reported, e) : 0;
}

static int
advance(struct walk *w, struct err *e)
{
	struct level *l = &w->levels[w->depth - 1];
	const struct dirent *d = readdir(l->dir);

	if (d == NULL) {
		(void)closedir(l->dir);
		w->depth--;
		return 0;
	}
	if (str_eq(d->d_name, ".") || str_eq(d->d_name, ".."))
		return 0;
	if (l->path_len + strlen(d->d_name) + 2 > sizeof(w->path))
		return err_set(e, -ENAMETOOLONG, "%.200s: the path is too long",
			       d->d_name);
	if (l->path_len > 0)
		w->path[l->path_len - 1] = '/';
	memcpy(w->path + l->path_len, d->d_name, strlen(d->d_name) + 1);
	return look_at(w, dirfd(l->dir), d->d_name, e);
}

int
container_changes_put(int image, int layer, struct buf *out, struct err *e)
{
	struct walk *w = mem_new(sizeof(*w));
	int r;

	w->image = image;
	w->json.out = out;
	json_open(&w->json, '[');
	r = enter(w, layer, ".", true, e);
	while (r == 0 && w->depth > 0) {
		r = advance(w, e);
		if (r == 0 && out->len > CHANGES_BYTES_MAX)
			r = err_set(e, -E2BIG, "too many files have changed");
	}
	while (w->depth > 0)
		(void)closedir(w->levels[--w->depth].dir);
	json_close(&w->json, ']');
	buf_putc(out, '\n');
	mem_free(w);
	return r;
}
