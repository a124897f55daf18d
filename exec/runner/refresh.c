/* refresh.c - see refresh.h. */
#include "exec/runner/refresh.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "core/model/text.h"
#include "exec/mount/parcels.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"
#include "exec/runner/prepare_impl.h"
#include "exec/runner/shim_proto.h"

struct refresh {
	struct work w;	   /* with the next order */
	struct order last; /* which the container has */
	int process;	   /* the container's directory in /proc */
};

/* ---- read-only copies ---------------------------------------------------- */

/* The container can rename the directories above a mount point. So its target
 * counts only if it leads to a tmpfs that was made for a copy. */
static bool
is_own_tmpfs(struct refresh *x, int fd)
{
	owned(buf_fini) struct buf inside = { 0 };
	struct arena *a = &x->w.arena;
	const char *outside = mounts_read(a);
	struct err ignored;
	struct stat st;

	return fstat(fd, &st) == 0 && *outside != '\0' &&
	       mounts_type(outside, st.st_dev, a) == NULL &&
	       fs_read_at(x->process, "mountinfo", MOUNTS_BYTES_MAX, &inside,
			  &ignored) == 0 &&
	       str_eq(mounts_type(buf_cstr(&inside), st.st_dev, a), "tmpfs") &&
	       strstr(buf_cstr(&inside),
		      arena_printf(a, " %u:%u /" SECRET_FILES_TOP " ",
				   major(st.st_dev), minor(st.st_dev))) != NULL;
}

/* Only the container has a mount of a small copy. This makes that mount
 * writable in a private clone of its namespace. Returns a descriptor. */
static int
open_small(struct refresh *x, const char *target, struct err *e)
{
	own_fd int host = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	own_fd int space = openat(x->process, "ns/mnt", O_RDONLY | O_CLOEXEC);
	own_fd int top = -1;

	if (host < 0 || space < 0 || setns(space, CLONE_NEWNS) < 0 ||
	    unshare(CLONE_NEWNS) < 0 ||
	    (top = open(target, O_PATH | O_CLOEXEC)) < 0 ||
	    mount(NULL, target, NULL,
		  MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV, NULL) < 0) {
		const int r = err_set(e, -errno, "cannot open %s: %s", target,
				      strerror(errno));

		(void)setns(host, CLONE_NEWNS); /* for the error's file */
		return r;
	}
	if (setns(host, CLONE_NEWNS) < 0)
		return err_set(e, -errno, "cannot leave the container: %s",
			       strerror(errno));
	return is_own_tmpfs(x, top)
		       ? fs_take(&top)
		       : err_set(e, -EXDEV, "the container has moved %s",
				 target);
}

static void
add_covered(const char *target, const char *top, struct arena *a,
	    struct strings *to)
{
	const char *path = path_clean(str_or(target, ""), a);

	if (path != NULL && !str_eq(path, top) && path_is_within(path, top))
		strings_add(to, a, path + strlen(top));
}

/* Returns the mount points below top, without that prefix. */
static struct strings
mount_points(struct work *w, const char *top)
{
	const struct container_spec *c = w->order.spec.container;
	const struct content_ref *ref;
	struct strings ret = { 0 };
	bool is_secret;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		add_covered(c->mounts.v[i].target, top, &w->arena, &ret);
	for (uint32_t i = 0; i < w->order.image.volumes.count; i++)
		add_covered(w->order.image.volumes.v[i], top, &w->arena, &ret);
	for (uint32_t i = 0; (ref = secret_data_at(c, i, &is_secret)); i++)
		add_covered(secret_files_target(ref, is_secret, &w->arena), top,
			    &w->arena, &ret);
	return ret;
}

static int
write_copy(struct refresh *x, const struct parcel *p, const char *target,
	   uint32_t number, struct err *e)
{
	struct work *w = &x->w;
	struct parcels_update u = { p,
				    .mount_points = mount_points(w, target) };
	own_fd int top = -1;
	int r = prepare_find_owner(w, &u.owner, e);

	if (r < 0)
		return r;
	u.owner = parcels_owner(&w->order, p, u.owner);
	top = p->is_large
		      ? open(secret_files_large(&w->order, number, &w->arena),
			     O_PATH | O_DIRECTORY | O_CLOEXEC)
		      : open_small(x, target, e);
	if (top < 0)
		return p->is_large ? err_set(e, -errno, "cannot open %s: %s",
					     target, strerror(errno))
				   : top;
	r = parcels_update(&u, top, e);
	return r < 0 ? err_wrap(e, r, "%s", target) : 0;
}

/* number counts the files that secret_files_place() has placed before. */
static int
update_copy(struct refresh *x, const struct content_ref *ref, uint32_t number,
	    struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *target = secret_files_target(ref, true, &a);
	struct content *c;
	struct parcel p;
	int r = secret_files_read(x->w.order.run, ref->content, &c, e);

	if (r < 0)
		return r;
	r = parcels_open(&x->w.order, c->data, &a, &p, e)
		    ?: write_copy(x, &p, str_or(target, ""), number, e);
	secret_files_free(c);
	return r;
}

/* ---- all bundles --------------------------------------------------------- */

static int
update_all(struct refresh *x, struct err *e)
{
	const struct container_spec *c = x->w.order.spec.container;
	const struct content_ref *ref;
	uint32_t placed = 0;
	bool is_secret;
	int r = 0;

	for (uint32_t i = 0; r == 0 && (ref = secret_data_at(c, i, &is_secret));
	     i++) {
		if (ref->is_parcel &&
		    !secret_data_is_used(x->last.spec.container, ref->content))
			r = ref->is_seed ? prepare_merge_seed(&x->w, ref, e)
					 : update_copy(x, ref, placed, e);
		placed += !ref->is_seed;
	}
	return r;
}

static int
open_container(struct refresh *x, struct err *e)
{
	struct shim_state s;
	const int r = shim_state_read(x->w.p->dir, &s, e);

	if (r < 0)
		return r;
	x->process =
		open(arena_printf(&x->w.arena, "/proc/%lld", (long long)s.pid),
		     O_PATH | O_DIRECTORY | O_CLOEXEC);
	x->w.root_fd = openat(x->process, "root", O_PATH | O_CLOEXEC);
	/* The number may belong to another process by now. */
	return x->w.root_fd >= 0 && process_born(s.pid) == s.pid_born
		       ? 0
		       : err_set(e, -ESRCH, "the container has exited");
}

static const char *
file_of(struct refresh *x, const char *name)
{
	return arena_printf(&x->w.arena, "%s/%s", x->w.p->dir, name);
}

static int
refresh(struct refresh *x, struct err *e)
{
	const char *last = file_of(x, "order");
	const char *next = file_of(x, REFRESH_ORDER_FILE);
	const int r = order_read(last, &x->w.arena, &x->last, e)
			      ?: order_read(next, &x->w.arena, &x->w.order, e)
			      ?: open_container(x, e)
			      ?: update_all(x, e);

	if (r == 0 && rename(next, last) < 0)
		return err_set(e, -errno, "cannot replace %s: %s", last,
			       strerror(errno));
	return r;
}

int
refresh_main(const char *dir)
{
	const struct prepare p = { .dir = dir };
	struct refresh x = { { &p, .root_fd = -1 }, .process = -1 };
	struct err e, ignored;
	int r;

	(void)syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0);
	/* The next daemon orders it again. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)unlink(file_of(&x, REFRESH_ERROR_FILE));
	(void)unlink(file_of(&x, CONFLICT_FILE));
	r = refresh(&x, &e);
	if (r < 0)
		(void)fs_write(file_of(&x, REFRESH_ERROR_FILE), e.msg,
			       strlen(e.msg), 0600, &ignored);
	fs_closep(&x.process);
	fs_closep(&x.w.root_fd);
	arena_fini(&x.w.arena);
	return r < 0 ? 1 : 0;
}
