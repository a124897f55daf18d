/* pool.c - creates, grows and removes the pool; see pool.h. */
#include <sys/mount.h> /* before glibc 2.36, it cannot follow linux/fs.h */

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <linux/btrfs.h>
#include <linux/fs.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/time_text.h"
#include "core/model/objects.h"
#include "exec/copier/room.h"
#include "exec/host/host.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "exec/os/subvolume.h"
#include "exec/pool/pool_impl.h"

#define GONE POOL_FILE ".gone" /* its file, when the volumes have left it */
#define PROTECTED (FS_IMMUTABLE_FL | FS_APPEND_FL)
#define OPEN_DIRS_MAX 32
#define SIZE_STEP (UINT64_C(1) << 20)

static int
open_pool(struct site *s, const char *root, struct err *e)
{
	const int r = site_open(s, root, e);

	if (r < 0 || s->file >= 0)
		return r;
	return err_set(
		e, -ENOENT,
		"this host has no pool: \"swarm pool create\" creates one");
}

static uint64_t
size_of(const struct site *s)
{
	struct stat st;

	return fstat(s->file, &st) < 0 ? 0 : (uint64_t)st.st_size;
}

static struct disk_space
space_of(struct site *s, int dir)
{
	struct disk_space space = { 0 };

	(void)host_disk_space(arena_printf(&s->arena, "/proc/self/fd/%d", dir),
			      &space); /* or it is unknown */
	return space;
}

int
pool_inspect(const char *root, struct arena *a, struct pool_facts *ret,
	     struct err *e)
{
	owned(site_close) struct site s;
	const int r = open_pool(&s, root, e);

	if (r == 0)
		*ret = (struct pool_facts){
			arena_strdup(a, s.dir),
			arena_strdup(a, s.loop.path),
			size_of(&s),
			space_of(&s, s.inside).used_bytes,
			space_of(&s, s.inside).free_bytes,
			space_of(&s, s.outside).free_bytes
		};
	return r;
}

/* ---- the file ------------------------------------------------------------ */

/* All its blocks are allocated, so a full disk does not affect the pool. */
static int
allocate(struct site *s, uint64_t size_bytes, struct err *e)
{
	const uint64_t bytes = size_bytes / SIZE_STEP * SIZE_STEP;
	char size[TIME_TEXT_MAX], left[TIME_TEXT_MAX];

	size_human(max_u64(size_of(s), POOL_BYTES_MIN), size);
	if (bytes < POOL_BYTES_MIN)
		return err_set(e, -EINVAL, "a pool must be at least 512MiB");
	if (bytes < size_of(s))
		return err_set(e, -EINVAL,
			       "the pool is %s, and cannot shrink: remove it, "
			       "and create a smaller one",
			       size);
	size_human(bytes - size_of(s), size);
	size_human(space_of(s, s->outside).free_bytes, left);
	if (bytes > size_of(s) &&
	    room_check(s->outside, bytes - size_of(s), 0, e) < 0)
		return err_set(e, -ENOSPC,
			       "the pool needs %s more, which would fill the "
			       "disk of %s (%s free): use a smaller --size",
			       size, s->dir, left);
	if (fallocate(s->file, 0, 0, (off_t)bytes) < 0 || fsync(s->file) < 0)
		return site_fail("allocate the pool's file in", s->dir, e);
	return 0;
}

/* It formats the device of a file that this process has just made. A second
 * copy of the metadata would be on the same disk, and slow each fsync(2) down.
 */
static int
format(struct site *s, struct err *e)
{
	const char *const argv[] = { "mkfs.btrfs", "--quiet",	 "--nodiscard",
				     "--metadata", "single",	 "--label",
				     "swarm-pool", s->loop.path, NULL };
	const pid_t pid =
		spawn(argv,
		      &(struct spawn){ .fds = { -1, -1, STDERR_FILENO },
				       .death_signal = SIGKILL },
		      e);

	if (pid == -ENOENT)
		return err_set(e, -ENOENT,
			       "a pool needs the program mkfs.btrfs: install "
			       "the package btrfs-progs");
	if (pid > 0 && spawn_wait(pid) != 0)
		return err_set(e, -EIO, "mkfs.btrfs failed for the pool");
	return pid < 0 ? pid : 0;
}

int
pool_grow(const char *root, uint64_t size_bytes, struct err *e)
{
	struct btrfs_ioctl_vol_args all = { .name = "max" };
	owned(site_close) struct site s;
	const int r = open_pool(&s, root, e)
			      ?: allocate(&s, size_bytes, e)
			      ?: loop_grow(&s.loop, e);

	if (r == 0 && (ioctl(s.inside, BTRFS_IOC_RESIZE, &all) < 0 ||
		       syncfs(s.inside) < 0))
		return site_fail("enlarge the file system on", s.dir, e);
	return r;
}

/* ---- litter -------------------------------------------------------------- */

/* Returns the name of an entry next to the pool's file, or NULL. */
static const char *
next_stranger(DIR *dir)
{
	const struct dirent *d;

	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (!move_is_fixed(d->d_name))
			return d->d_name;
	return NULL;
}

static int
mark_leftovers(struct site *s, struct err *e)
{
	const int r = fs_write_synced_at(s->outside, POOL_LEFTOVERS, "", 0, e);

	return r == 0 && fsync(s->outside) < 0 ? site_fail("sync", s->dir, e)
					       : r;
}

static int
unmark_leftovers(struct site *s, struct err *e)
{
	if (fs_remove_at(s->outside, POOL_LEFTOVERS, NULL) < 0 ||
	    fs_remove_at(s->outside, GONE, NULL) < 0 || fsync(s->outside) < 0)
		return site_fail("clean", s->dir, e);
	return 0;
}

static int
unprotect(const char *path, const struct stat *st, int kind, struct FTW *where)
{
	own_fd int fd = S_ISREG(st->st_mode) || S_ISDIR(st->st_mode)
				? open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
				: -1;
	int flags = 0;

	(void)kind, (void)where;
	if (ioctl(fd, FS_IOC_GETFLAGS, &flags) == 0 && (flags & PROTECTED) != 0)
		(void)ioctl(fd, FS_IOC_SETFLAGS, &(int){ flags & ~PROTECTED });
	return 0;
}

static int
remove_leftover(struct site *s, const char *name, struct err *e)
{
	int r = fs_remove_at(s->outside, name, NULL);

	if (r == -EPERM && nftw(arena_printf(&s->arena, "/proc/self/fd/%d/%s",
					     s->outside, name),
				unprotect, OPEN_DIRS_MAX, FTW_PHYS) == 0)
		r = fs_remove_at(s->outside, name, NULL);
	if (r < 0)
		return err_set(e, r,
			       "the volumes are in the pool, but the old copy "
			       "of %s underneath it cannot be removed: %s; "
			       "\"swarm pool create\" retries",
			       name, strerror(-r));
	return 0;
}

/* Only for a host with a pool. Files without the mark are from a time in which
 * the pool was not mounted, and may exist nowhere else. */
static int
sweep(struct site *s, struct err *e)
{
	const bool has_leftovers =
		faccessat(s->outside, POOL_LEFTOVERS, F_OK, 0) == 0;
	DIR *dir = fs_open_dir(s->outside, ".");
	const char *name;
	int r = dir == NULL ? site_fail("list", s->dir, e) : 0;

	while (r == 0 && (name = next_stranger(dir)) != NULL) {
		if (!has_leftovers)
			r = err_set(e, -EEXIST,
				    "the pool hides %s/%s: stop the daemon, "
				    "unmount %s, and move that away",
				    s->dir, name, s->dir);
		else
			r = remove_leftover(s, name, e);
	}
	if (dir != NULL)
		closedir(dir);
	return r ?: unmark_leftovers(s, e);
}

/* ---- create and remove --------------------------------------------------- */

/* The file has no name until it is complete, so a failure leaves nothing. */
static int
prepare(struct site *s, uint64_t size_bytes, struct err *e)
{
	if (s->file >= 0)
		return sweep(s, e)
			       ?: err_set(e, -EEXIST,
					  "this host already has a pool: "
					  "\"swarm pool grow\" enlarges it");
	if (subvolume_is_possible(s->outside))
		return err_set(e, -EEXIST,
			       "%s is on btrfs, so it does not need a pool",
			       s->dir);
	if (unmark_leftovers(s, e) < 0)
		return -EIO;
	s->file = openat(s->outside, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (s->file < 0)
		return site_fail("create the pool's file in", s->dir, e);
	return allocate(s, size_bytes, e)
		       ?: loop_open(s->file, &s->loop, e)
		       ?: format(s, e)
		       ?: site_mount_inside(s, e);
}

int
pool_create(const struct pool_move *m, uint64_t size_bytes, struct err *e)
{
	owned(site_close) struct site s;
	int r = site_open(&s, m->root, e) ?: prepare(&s, size_bytes, e);

	if (r == 0)
		r = move_all(&s, m, s.outside, s.inside, e)
			    ?: mark_leftovers(&s, e);
	if (r == 0 &&
	    (linkat(s.file, "", s.outside, POOL_FILE, AT_EMPTY_PATH) < 0 ||
	     fsync(s.file) < 0 || fsync(s.outside) < 0))
		r = site_fail("name the pool's file in", s.dir, e);
	return r ?: site_mount(s.dir, e) ?: sweep(&s, e);
}

/* After a failure between these steps, the next daemon mounts the pool again.
 */
static int
leave(struct site *s, struct err *e)
{
	if (umount2(s->dir, MNT_DETACH) < 0)
		return site_fail("unmount", s->dir, e);
	if (renameat(s->outside, POOL_FILE, s->outside, GONE) < 0 ||
	    fsync(s->outside) < 0)
		return site_fail("remove the pool's file from", s->dir, e);
	return 0;
}

int
pool_remove(const struct pool_move *m, struct err *e)
{
	owned(site_close) struct site s;
	struct err ignored; /* the next command sweeps */
	int r = open_pool(&s, m->root, e) ?: sweep(&s, e);

	if (r == 0)
		r = mark_leftovers(&s, e);
	if (r == -ENOENT && faccessat(s.outside, GONE, F_OK, 0) == 0)
		return unmark_leftovers(&s, e);
	if (r < 0)
		return r;
	r = move_all(&s, m, s.inside, s.outside, e);
	if (r < 0)
		(void)sweep(&s, &ignored);
	return r ?: leave(&s, e) ?: unmark_leftovers(&s, e);
}
