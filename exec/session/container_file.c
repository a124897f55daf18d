/* container_file.c - see container_file.h. */
#include "exec/session/container_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "core/base/arena.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/text.h"
#include "exec/os/fs.h"
#include "exec/archive/tree.h"

/* ---- finding --------------------------------------------------------- */

static int
cannot_find(const char *path, int code, struct err *e)
{
	if (code == -ENOTDIR)
		return err_set(e, code, "%.300s: not a directory", path);
	return err_set(e, code, "cannot open %.300s: %s", path,
		       strerror(-code));
}

/* path is clean, and begins with a slash. */
static int
find_in(int root, const char *path, bool wants_dir, struct container_file *ret)
{
	const char *name = strrchr(path, '/') + 1;
	char up[PATH_MAX];
	int r;

	if (strlen(name) > NAME_MAX)
		return -ENAMETOOLONG;
	memcpy(ret->base, name, strlen(name) + 1);
	if (*name == '\0')
		memcpy(ret->base, "/", 2);
	if (wants_dir || *name == '\0') {
		memcpy(ret->name, ".", 2);
		r = tree_real_path(root, path + 1, ret->path);
		return r < 0 ? r : tree_find_dir(root, path + 1, &ret->dir);
	}
	memcpy(ret->name, name, strlen(name) + 1);
	memcpy(up, path + 1, strlen(path));
	up[name == path + 1 ? 0 : name - path - 2] = '\0';
	r = tree_real_path(root, up, ret->path);
	if (r == 0)
		r = tree_find_dir(root, up, &ret->dir);
	if (strlen(ret->path) + strlen(name) + 2 > sizeof(ret->path))
		return -ENAMETOOLONG;
	if (r == 0 && ret->path[0] != '\0')
		memcpy(ret->path + strlen(ret->path), "/", 2);
	if (r == 0)
		memcpy(ret->path + strlen(ret->path), name, strlen(name) + 1);
	return r;
}

int
container_file_find(int root, const char *path, struct container_file *ret,
		    struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *clean = path_clean(arena_printf(&a, "/%s", path), &a);
	bool dot = str_eq(path, ".") || str_ends(path, "/.");
	int r;

	*ret = (struct container_file){ .dir = -1 };
	if (str_empty(path))
		return err_set(e, -EINVAL,
			       "bad parameter: path cannot be empty");
	r = strlen(clean) >= PATH_MAX
		    ? -ENAMETOOLONG
		    : find_in(root, clean, dot || str_ends(path, "/"), ret);
	if (r == 0 &&
	    fstatat(ret->dir, ret->name, &ret->st, AT_SYMLINK_NOFOLLOW) < 0)
		r = -errno;
	if (dot)
		memcpy(ret->base, ".", 2);
	if (r == 0)
		return 0;
	container_file_fini(ret);
	return cannot_find(path, r, e);
}

void
container_file_fini(struct container_file *f)
{
	fs_closep(&f->dir);
	f->dir = -1;
}

/* ---- describing ------------------------------------------------------ */

/* The bits of Go's os.FileMode. */
static const struct {
	mode_t type;
	uint32_t bits;
} types[] = {
	{ S_IFDIR, 1U << 31 }, { S_IFLNK, 1U << 27 },
	{ S_IFBLK, 1U << 26 }, { S_IFCHR, 1U << 26 | 1U << 21 },
	{ S_IFIFO, 1U << 25 }, { S_IFSOCK, 1U << 24 },
};

static uint32_t
go_mode(mode_t mode)
{
	uint32_t v = mode & 0777;

	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if ((mode & S_IFMT) == types[i].type)
			v |= types[i].bits;
	v |= mode & S_ISUID ? 1U << 23 : 0;
	v |= mode & S_ISGID ? 1U << 22 : 0;
	return v | (mode & S_ISVTX ? 1U << 20 : 0);
}

void
container_file_put(int root, const struct container_file *f, struct buf *out)
{
	char target[PATH_MAX + 1] = "", time[TIME_TEXT_MAX];
	struct json w = { .out = out };

	if (S_ISLNK(f->st.st_mode)) {
		target[0] = '/';
		if (tree_real_path(root, f->path, target + 1) < 0)
			target[0] = '\0';
	}
	time_format(f->st.st_mtim.tv_sec * NS_PER_S + f->st.st_mtim.tv_nsec,
		    time);
	json_open(&w, '{');
	json_put_str(&w, "name", f->base);
	json_put_i64(&w, "size", f->st.st_size);
	json_put_u64(&w, "mode", go_mode(f->st.st_mode));
	json_put_str(&w, "mtime", time);
	json_put_str(&w, "linkTarget", target);
	json_close(&w, '}');
}
