/* seeds_look.c - compares the host's files with a record and a seed. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "exec/mount/seeds_impl.h"
#include "exec/os/fs.h"

#define PIECE 32768

static int
open_folder(int dir, const char *path, uint64_t resolve)
{
	const struct open_how how = { O_RDONLY | O_DIRECTORY | O_CLOEXEC,
				      .resolve = resolve };
	const long fd = syscall(SYS_openat2, dir, path, &how, sizeof(how));

	return fd < 0 ? -errno : (int)fd;
}

struct walk
seeds_walk(const struct plot *p)
{
	return (struct walk){ open_folder(AT_FDCWD, p->above,
					  p->is_confined ? RESOLVE_NO_SYMLINKS
							 : 0),
			      .fd = -1 };
}

void
seeds_walk_end(struct walk *w)
{
	fs_closep(&w->fd);
	fs_closep(&w->root);
	*w = (struct walk){ -1, .fd = -1 };
}

int
seeds_walk_to(struct walk *w, const char *path, const char **ret_name)
{
	const char *slash = strrchr(path, '/');
	const size_t len = slash != NULL ? (size_t)(slash - path) : 0;
	char folder[2 * PARCEL_PATH_MAX];

	*ret_name = slash != NULL ? slash + 1 : path;
	if (slash == NULL || w->root < 0)
		return w->root;
	if (w->fd >= 0 && w->len == len && memcmp(w->path, path, len) == 0)
		return w->fd;
	if (len >= sizeof(folder))
		return -ENAMETOOLONG;
	memcpy(folder, path, len);
	folder[len] = '\0';
	fs_closep(&w->fd);
	w->fd = open_folder(w->root, folder,
			    RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
	w->path = path;
	w->len = len;
	return w->fd;
}

const char *
seeds_path(const struct plot *p, const struct merge_item *x)
{
	return arena_printf(p->a, "%s%s", p->name, x->path);
}

int
seeds_open_file(int dir, const char *name, int flags)
{
	own_fd int at = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	char path[32];
	struct stat st;
	int fd;

	if (at < 0 || fstat(at, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -EINVAL;
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", at);
	fd = open(path, flags | O_NONBLOCK | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/* Only the files of a large seed have a size. */
static bool
may_have_size(const struct parcel_file *f, uint64_t size)
{
	return f != NULL && f->kind == PARCEL_FILE &&
	       (f->size > 0 ? f->size == size : size < SECRET_BYTES_MAX);
}

/* Returns false if the file cannot be read, or grows. */
static bool
hash_file(int dir, const char *name, uint64_t size, uint8_t *ret)
{
	own_fd int fd = seeds_open_file(dir, name, O_RDONLY);
	uint8_t piece[PIECE];
	struct sha256 s;
	ssize_t n = -1;

	sha256_init(&s);
	while (fd >= 0 && (n = read(fd, piece, sizeof(piece))) > 0 &&
	       (uint64_t)n <= size) {
		sha256_put(&s, piece, (size_t)n);
		size -= (uint64_t)n;
	}
	sha256_get(&s, ret);
	return n == 0;
}

static unsigned
look_into(const struct plot *p, int above, const char *name, const char *path)
{
	own_fd int fd = open_folder(above, name, RESOLVE_NO_SYMLINKS);
	DIR *dir = fd >= 0 ? fs_open_dir(fd, ".") : NULL;
	unsigned ret = SEEN_EMPTY;

	if (dir == NULL)
		return SEEN_ADDITIONS;
	for (const struct dirent *d;
	     ret != SEEN_ADDITIONS && (d = readdir(dir)) != NULL;)
		if (!str_eq(d->d_name, ".") && !str_eq(d->d_name, "..") &&
		    !seed_is_own_name(d->d_name))
			ret = seed_find(&p->last, arena_printf(p->a, "%s/%s",
							       path, d->d_name))
				      ? 0
				      : SEEN_ADDITIONS;
	(void)closedir(dir);
	return ret;
}

static unsigned
match_flags(const struct merge_item *x, const struct parcel_file *found)
{
	return (seed_same(found, x->last) ? SEEN_AS_LAST : 0) |
	       (seed_same(found, x->next) ? SEEN_AS_NEXT : 0);
}

/* A file that cannot be examined counts as changed by the service. */
static unsigned
look_at(const struct plot *p, struct walk *w, const struct merge_item *x)
{
	struct parcel_file f = { x->path, .kind = PARCEL_FOLDER };
	uint8_t data[PARCEL_PATH_MAX];
	const char *name;
	const int dir = seeds_walk_to(w, seeds_path(p, x), &name);
	struct stat st;
	ssize_t len;

	if (dir < 0 || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0) {
		const int code = dir < 0 ? -dir : errno;

		return code == ENOENT || code == ENOTDIR || code == ELOOP ||
				       code == ENAMETOOLONG
			       ? match_flags(x, NULL)
			       : SEEN_EXISTS;
	}
	if (S_ISREG(st.st_mode)) {
		const uint64_t size = (uint64_t)st.st_size;
		const unsigned ret = SEEN_EXISTS | (size == 0 ? SEEN_EMPTY : 0);

		f.kind = PARCEL_FILE;
		f.data = (struct bytes){ data, SHA256_LEN };
		return (may_have_size(x->last, size) ||
			may_have_size(x->next, size)) &&
				       hash_file(dir, name, size, data)
			       ? ret | match_flags(x, &f)
			       : ret;
	}
	len = readlinkat(dir, name, (char *)data, sizeof(data));
	if (len > 0) {
		f.kind = PARCEL_LINK;
		f.data = (struct bytes){ data, (size_t)len };
	} else if (!S_ISDIR(st.st_mode)) {
		return SEEN_EXISTS;
	}
	f = seed_digest(&f, p->a);
	return SEEN_EXISTS | match_flags(x, &f) |
	       (len > 0 ? 0 : SEEN_FOLDER | look_into(p, dir, name, x->path));
}

void
seeds_look(const struct plot *p, struct merge *m)
{
	owned(seeds_walk_end) struct walk w = seeds_walk(p);

	for (uint32_t i = 0; i < m->items.count; i++) {
		struct merge_item *x = &m->items.v[i];
		const struct merge_item *up = x->parent;

		if (!x->is_asked)
			continue;
		if (up != NULL &&
		    ((up->seen & SEEN_EXISTS) == 0 || (up->seen & SEEN_EMPTY)))
			x->seen = (uint8_t)match_flags(x, NULL);
		else
			x->seen = (uint8_t)look_at(p, &w, x);
	}
}
