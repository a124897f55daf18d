/* outdated.c - see outdated.h. */
#include "exec/mount/outdated.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/str.h"
#include "exec/oci/rootfs.h"
#include "exec/os/fs.h"

#define NAMES_MAX 5000
#define READ_MAX (16 << 20) /* bytes; after these, only sizes are compared */

struct search {
	int image, volume;
	struct arena *a;
	struct strings paths; /* to look at, the shallow ones first */
	off_t read_bytes;
};

static void
add_entries(struct search *s, const char *path)
{
	own_fd int fd = rootfs_open(s->image, path, O_PATH | O_DIRECTORY);
	DIR *dir = fd >= 0 ? fs_open_dir(fd, ".") : NULL;
	const struct dirent *d;

	if (dir == NULL)
		return;
	while (s->paths.count < NAMES_MAX && (d = readdir(dir)) != NULL)
		if (!str_eq(d->d_name, ".") && !str_eq(d->d_name, ".."))
			*array_push(&s->paths, s->a) =
				arena_printf(s->a, "%s/%s", path, d->d_name);
	closedir(dir);
}

/* Opens the file through its descriptor, because a running task could have put
 * a device at its path. */
static bool
read_whole(int path_fd, off_t size, struct arena *a, struct buf *ret)
{
	own_fd int fd = open(arena_printf(a, "/proc/self/fd/%d", path_fd),
			     O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct err ignored;

	return fd >= 0 && fs_read_fd(fd, (size_t)size, ret, &ignored) == 0 &&
	       ret->len == (size_t)size;
}

static bool
have_other_bytes(struct search *s, int one, int other, off_t size)
{
	owned(buf_fini) struct buf x = { 0 }, y = { 0 };

	if (size > READ_MAX - s->read_bytes)
		return false;
	s->read_bytes += size;
	return read_whole(one, size, s->a, &x) &&
	       read_whole(other, size, s->a, &y) &&
	       memcmp(x.p, y.p, x.len) != 0;
}

/* Reproducible builds give all files one time. */
static bool
is_outdated(struct search *s, const char *path)
{
	own_fd int of_image = rootfs_open(s->image, path, O_PATH | O_NOFOLLOW);
	own_fd int of_volume =
		rootfs_open(s->volume, path, O_PATH | O_NOFOLLOW);
	struct stat fresh, kept;

	if (of_image < 0 || of_volume < 0 || fstat(of_image, &fresh) < 0 ||
	    fstat(of_volume, &kept) < 0)
		return false;
	if (S_ISDIR(fresh.st_mode) && S_ISDIR(kept.st_mode))
		add_entries(s, path);
	return S_ISREG(fresh.st_mode) && S_ISREG(kept.st_mode) &&
	       fresh.st_size > 0 && kept.st_mtime <= fresh.st_mtime &&
	       (kept.st_size != fresh.st_size ||
		have_other_bytes(s, of_image, of_volume, fresh.st_size));
}

const char *
outdated_find(int rootfs_fd, const char *target, const char *volume,
	      struct arena *a)
{
	own_fd int image = rootfs_open(rootfs_fd, target, O_PATH | O_DIRECTORY);
	own_fd int data = open(volume, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct search s = { image, data, .a = a };

	if (image >= 0 && data >= 0)
		add_entries(&s, ".");
	for (uint32_t i = 0; i < s.paths.count; i++)
		if (is_outdated(&s, s.paths.v[i]))
			return arena_printf(a, "%s%s", target,
					    s.paths.v[i] + 1);
	return NULL;
}
