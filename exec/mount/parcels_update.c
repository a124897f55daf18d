/* parcels_update.c - see parcels.h. No container can write to these files. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/text.h"
#include "core/protocol/volume/seed.h"
#include "exec/mount/parcels.h"
#include "exec/os/fs.h"

#define BLOCK_BYTES 16384

static mode_t
type_of(const struct parcel_file *f)
{
	return f->kind == PARCEL_FOLDER ? S_IFDIR
	       : f->kind == PARCEL_LINK ? S_IFLNK
					: S_IFREG;
}

/* ---- comparisons --------------------------------------------------------- */

static bool
has_content(const char *path, const struct parcel_file *f)
{
	own_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
	own_fd int source =
		f->source != NULL ? open(f->source, O_RDONLY | O_CLOEXEC) : -1;
	const uint64_t size = f->source != NULL ? f->size : f->data.len;
	uint8_t is[BLOCK_BYTES], wanted[BLOCK_BYTES];

	for (uint64_t at = 0; at < size; at += BLOCK_BYTES) {
		const size_t len = min_u64(size - at, BLOCK_BYTES);

		if (read(fd, is, len) != (ssize_t)len ||
		    (f->source != NULL &&
		     read(source, wanted, len) != (ssize_t)len) ||
		    memcmp(is, f->source != NULL ? wanted : f->data.p + at,
			   len) != 0)
			return false;
	}
	return read(fd, is, 1) == 0;
}

static bool
has_target(const char *path, const struct parcel_file *f)
{
	char target[PATH_MAX];
	const ssize_t len = readlink(path, target, sizeof(target));

	return len > 0 && (size_t)len == f->data.len &&
	       memcmp(target, f->data.p, f->data.len) == 0;
}

/* A file of a large parcel may be a hard link into an image. So even another
 * mode or owner requires a new file. */
static bool
is_current(const char *path, const struct parcel_file *f, struct user_ids user)
{
	const struct user_ids owner = parcels_file_owner(f, user);
	struct stat st, source;

	if (lstat(path, &st) < 0 || st.st_uid != owner.uid ||
	    st.st_gid != owner.gid)
		return false;
	if (f->kind == PARCEL_LINK)
		return has_target(path, f);
	if ((st.st_mode & 0777) != (f->mode & 0777))
		return false;
	return (f->source != NULL && stat(f->source, &source) == 0 &&
		source.st_dev == st.st_dev && source.st_ino == st.st_ino) ||
	       has_content(path, f);
}

/* ---- a directory --------------------------------------------------------- */

static bool
is_covered(const struct parcels_update *u, const char *path)
{
	for (uint32_t i = 0; i < u->mount_points.count; i++)
		if (path_is_within(path, u->mount_points.v[i]))
			return true;
	return false;
}

static bool
leads_to_mount(const struct parcels_update *u, const char *path)
{
	for (uint32_t i = 0; i < u->mount_points.count; i++)
		if (path_is_within(u->mount_points.v[i], path))
			return true;
	return false;
}

/* Removes the entries of a folder that the parcel does not have in that form.
 */
static int
prune(const struct parcels_update *u, const struct parcel *sorted,
      const char *folder, struct arena *a)
{
	DIR *dir = fs_open_dir(AT_FDCWD, arena_printf(a, ".%s", folder));
	int r = 0;

	if (dir == NULL)
		return -errno;
	for (const struct dirent *it; r == 0 && (it = readdir(dir)) != NULL;) {
		const char *path = arena_printf(a, "%s/%s", folder, it->d_name);
		const struct parcel_file *f = seed_find(sorted, path);
		struct stat st;

		if (str_eq(it->d_name, ".") || str_eq(it->d_name, "..") ||
		    fstatat(dirfd(dir), it->d_name, &st, AT_SYMLINK_NOFOLLOW) <
			    0 ||
		    (f != NULL && (st.st_mode & S_IFMT) == type_of(f)))
			continue;
		if (!leads_to_mount(u, path))
			r = fs_remove_at(dirfd(dir), it->d_name, NULL);
		else if (f != NULL && !is_covered(u, path))
			r = -EBUSY;
	}
	closedir(dir);
	return r;
}

static int
replace(const char *path, const struct parcel_file *f, struct user_ids owner,
	struct arena *a)
{
	const char *draft = arena_printf(
		a, "%.*s/" SEED_DRAFT, (int)(strrchr(path, '/') - path), path);
	int r = parcels_make(draft, f, a)
			?: parcels_set_access(draft, f, owner);

	if (r == 0 && rename(draft, path) < 0)
		r = -errno;
	if (r < 0)
		(void)unlink(draft);
	return r;
}

/* The entry's folder is pruned, so the entry is missing or of the right type.
 */
static int
update_entry(const struct parcels_update *u, const struct parcel *sorted,
	     const struct parcel_file *f)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *path = arena_printf(&a, ".%s", f->path);

	/* A path that is listed twice could be both a link and a folder. */
	if (seed_find(sorted, f->path) != f)
		return -EEXIST;
	if (is_covered(u, f->path))
		return 0;
	if (f->kind != PARCEL_FOLDER)
		return is_current(path, f, u->owner)
			       ? 0
			       : replace(path, f, u->owner, &a);
	return (fs_exists(path) ? 0 : parcels_make(path, f, &a))
		       ?: parcels_set_access(path, f, u->owner)
		       ?: prune(u, sorted, f->path, &a);
}

/* ---- a single file ------------------------------------------------------- */

/* The file itself is mounted, so it cannot be replaced. */
static int
overwrite(const struct parcels_update *u, int top, struct arena *a)
{
	const struct parcel_file *f = &u->to->files.v[0];
	const struct user_ids owner = parcels_file_owner(f, u->owner);
	own_fd int fd = open(arena_printf(a, "/proc/self/fd/%d", top),
			     O_WRONLY | O_TRUNC | O_CLOEXEC);

	if (fd < 0 || fchown(fd, owner.uid, owner.gid) < 0 ||
	    fchmod(fd, (mode_t)f->mode & 0777) < 0)
		return -errno;
	return parcels_copy(f, fd);
}

int
parcels_update(const struct parcels_update *u, int top, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct parcel sorted = *u->to;
	const char *path = "";
	int r;

	if (sorted.files.v[0].kind != PARCEL_FOLDER) {
		r = overwrite(u, top, &a);
		return r < 0 ? err_set(e, r, "cannot write it: %s",
				       strerror(-r))
			     : 0;
	}
	seed_sort(&sorted, &a);
	r = fchdir(top) < 0 ? -errno : 0;
	for (uint32_t i = 0; r == 0 && i < u->to->files.count; i++) {
		path = u->to->files.v[i].path;
		r = update_entry(u, &sorted, &u->to->files.v[i]);
	}
	return r < 0 ? err_set(e, r, "cannot write .%.300s: %s", path,
			       strerror(-r))
		     : 0;
}
