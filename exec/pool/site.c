/* site.c - mounts the pool, and reaches the directory that it hides. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/os/subvolume.h"
#include "exec/pool/pool_impl.h"

#define OWN_MOUNTS "/proc/self/ns/mnt"
/* Without a share for metadata, data takes all space, and a pool that is not
 * full refuses new files. */
#define OPTIONS "nodiscard,metadata_ratio=8"

int
site_fail(const char *verb, const char *what, struct err *e)
{
	return err_set(e, -errno, "cannot %s %s: %s", verb, what,
		       strerror(errno));
}

static int
mount_device(const struct loop_device *l, const char *on, struct err *e)
{
	if (mount(l->path, on, "btrfs", MS_NOATIME, OPTIONS) == 0)
		return 0;
	if (errno == ENODEV)
		return err_set(e, -ENODEV,
			       "cannot mount the pool: this kernel does not "
			       "support btrfs; install or boot one that does");
	return err_set(
		e, -errno,
		"cannot mount the pool on %s: %s; see \"dmesg\" for the reason",
		on, strerror(errno));
}

int
site_mount(const char *dir, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(loop_close) struct loop_device l = { .fd = -1 };
	const char *path = arena_printf(&a, "%s/" POOL_FILE, dir);
	own_fd int file = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);

	if (file < 0)
		return fs_exists(path) ? site_fail("open", path, e) : 0;
	return loop_open(file, &l, e) ?: mount_device(&l, dir, e);
}

int
pool_mount(const char *root, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int gate = open(arena_printf(&a, "%s/pool/gate", root),
			       O_RDONLY | O_CLOEXEC);

	if (gate >= 0 && flock(gate, LOCK_EX | LOCK_NB) < 0) {
		log_print(LOG_INFO, "waiting for \"swarm pool\" to move the "
				    "volumes");
		if (flock(gate, LOCK_EX) < 0)
			return site_fail("wait for", "\"swarm pool\"", e);
	}
	return site_mount(arena_printf(&a, "%s/volumes", root), e);
}

/* ---- the commands' own mounts -------------------------------------------- */

static const char *
own_path(struct site *s, const char *name)
{
	return arena_printf(&s->arena, "%s/pool/%s", s->root, name);
}

static int
lock(struct site *s, const char *name, int how, int *ret, struct err *e)
{
	const char *path = own_path(s, name);

	*ret = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (*ret >= 0 && flock(*ret, how) == 0)
		return 0;
	if (errno == EWOULDBLOCK)
		return err_set(e, -EBUSY,
			       "another \"swarm pool\" is running on this "
			       "host: wait for it to finish");
	return site_fail("lock", path, e);
}

int
site_shut_gate(struct site *s, struct err *e)
{
	return lock(s, "gate", LOCK_EX, &s->gate, e);
}

static int
open_own(struct site *s, const char *name, int *ret, struct err *e)
{
	*ret = open(own_path(s, name), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return *ret < 0 ? site_fail("open", own_path(s, name), e) : 0;
}

/* Mounts below dir are left out. */
static int
bind_dir(struct site *s, const char *name, int *ret, struct err *e)
{
	if (mount(s->dir, own_path(s, name), NULL, MS_BIND, NULL) < 0)
		return site_fail("mount", s->dir, e);
	return open_own(s, name, ret, e);
}

static bool
may_be_pool(const char *dir)
{
	own_fd int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct statx st;

	return subvolume_is(fd) && statx(fd, "", AT_EMPTY_PATH, 0, &st) == 0 &&
	       (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

static int
take_apart(struct site *s, struct err *e)
{
	int r;

	if (unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    (s->mounts = open(OWN_MOUNTS, O_RDONLY | O_CLOEXEC)) < 0)
		return site_fail("make", "a mount namespace", e);
	if (!may_be_pool(s->dir))
		return bind_dir(s, "outside", &s->outside, e);
	r = bind_dir(s, "inside", &s->inside, e);
	if (r == 0 && umount2(s->dir, MNT_DETACH) < 0)
		r = site_fail("look below", s->dir, e);
	if (r < 0)
		return r;
	s->file = open(arena_printf(&s->arena, "%s/" POOL_FILE, s->dir),
		       O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (s->file >= 0)
		return bind_dir(s, "outside", &s->outside, e)
			       ?: loop_open(s->file, &s->loop, e);
	s->outside = fs_take(&s->inside); /* a disk with btrfs */
	return 0;
}

static int
mount_inside(struct site *s, struct err *e)
{
	if (setns(s->mounts, CLONE_NEWNS) < 0)
		return site_fail("enter", "a mount namespace", e);
	return mount_device(&s->loop, own_path(s, "inside"), e)
		       ?: open_own(s, "inside", &s->inside, e);
}

/* Calls fn, which changes the namespace, and returns to the present one. */
static int
apart(struct site *s, int (*fn)(struct site *s, struct err *e), struct err *e)
{
	own_fd int home = open(OWN_MOUNTS, O_RDONLY | O_CLOEXEC);
	const int r = home < 0 ? site_fail("open", OWN_MOUNTS, e) : fn(s, e);

	if (home >= 0 && setns(home, CLONE_NEWNS) < 0 && r == 0)
		return site_fail("leave", "a mount namespace", e);
	return r;
}

int
site_mount_inside(struct site *s, struct err *e)
{
	return apart(s, mount_inside, e);
}

int
site_open(struct site *s, const char *root, struct err *e)
{
	*s = (struct site){ root, NULL, -1, -1, -1, -1, -1, -1, .loop.fd = -1 };
	s->dir = arena_printf(&s->arena, "%s/volumes", root);
	if (fs_mkdirs(s->dir, 0711, e) < 0 ||
	    fs_mkdirs(own_path(s, "inside"), 0700, e) < 0 ||
	    fs_mkdirs(own_path(s, "outside"), 0700, e) < 0)
		return -EIO;
	return lock(s, "busy", LOCK_EX | LOCK_NB, &s->busy, e)
		       ?: site_mount(s->dir, e)
		       ?: apart(s, take_apart, e);
}

void
site_close(struct site *s)
{
	int *const fds[] = { &s->inside, &s->outside, &s->mounts,
			     &s->file,	 &s->gate,    &s->busy };
	struct stat st;
	const bool is_gone =
		s->loop.fd >= 0 && fstat(s->file, &st) == 0 && st.st_nlink == 0;

	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		fs_closep(fds[i]);
	if (is_gone)
		loop_give_up(&s->loop);
	loop_close(&s->loop);
	arena_fini(&s->arena);
}
