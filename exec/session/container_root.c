/* container_root.c - see container_root.h. */
#include "exec/session/container_root.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <jansson.h>
#include <linux/mount.h> /* before glibc 2.36, it must follow sys/mount.h */

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/confine.h"
#include "exec/oci/order.h"
#include "exec/oci/rootfs.h"
#include "exec/runner/shim_proto.h"

#define CONFIG_JSON_MAX (4U << 20)

/* ---- a container that runs ------------------------------------------- */

/* Its mounts can then be copied, and none of them be replaced by a file. */
static int
enter(const struct shim_state *s, int *ret_space, struct err *e)
{
	char path[64];
	int space;

	snprintf(path, sizeof(path), "/proc/%lld/ns/mnt", (long long)s->pid);
	*ret_space = space = open(path, O_RDONLY | O_CLOEXEC);
	/* The number may belong to another process by now. */
	if (space < 0 || process_born(s->pid) != s->pid_born)
		return err_set(e, -ESRCH, "the container has just exited");
	if (setns(space, CLONE_NEWNS) < 0)
		return err_set(e, -errno, "cannot enter the container: %s",
			       strerror(errno));
	return 0;
}

/* ---- a container that has ended -------------------------------------- */

static bool
has_option(const json_t *row, const char *name)
{
	const json_t *it;
	size_t i;

	json_array_foreach(json_object_get(row, "options"), i, it)
	{
		if (str_eq(json_string_value(it), name))
			return true;
	}
	return false;
}

static const char *
text_of(const json_t *row, const char *key, struct arena *a)
{
	return arena_strdup(a, json_string_value(json_object_get(row, key)));
}

/* Mounts that no longer exist, such as secrets and file systems of other hosts,
 * are skipped. */
static void
mount_again(int root, const struct mount *m)
{
	const char *source = m->source, *to = m->target;
	own_fd int at = -1;
	char path[64];

	at = rootfs_open(root, str_or(to, ""), O_PATH);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", at);
	if (at >= 0 && mount(source, path, NULL, MS_BIND | MS_REC, NULL) == 0 &&
	    m->read_only) {
		/* The path now leads to what is mounted there. */
		fs_closep(&at);
		at = rootfs_open(root, str_or(to, ""), O_PATH);
		snprintf(path, sizeof(path), "/proc/self/fd/%d", at);
		(void)mount(NULL, path, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY,
			    NULL);
	}
}

/* Reads the bind mounts that the container had, from runc's bundle. */
static int
read_binds(const char *dir, struct arena *a, struct files_left *ret,
	   struct err *e)
{
	owned(buf_fini) struct buf text = { .secret = true };
	char path[PATH_MAX];
	const json_t *it, *rows;
	json_t *config;
	size_t i;
	int r = fs_path(path, sizeof(path), e, "%s/config.json", dir);

	if (r == 0)
		r = fs_read(path, CONFIG_JSON_MAX, &text, e);
	if (r == -ENOENT)
		return 0; /* it was never started */
	if (r < 0)
		return r;
	config = json_loadb(text.p, text.len, 0, NULL);
	rows = json_object_get(config, "mounts");
	ret->binds.v = arena_array(a, json_array_size(rows) + 1,
				   sizeof(*ret->binds.v));
	json_array_foreach(rows, i, it)
	{
		if (has_option(it, "rbind") || has_option(it, "bind"))
			ret->binds.v[ret->binds.count++] = (struct mount){
				.source = text_of(it, "source", a),
				.target = text_of(it, "destination", a),
				.read_only = has_option(it, "ro"),
			};
	}
	json_decref(config);
	return 0;
}

static int
mount_all(const char *dir, const struct files_left *left, int *ret_space,
	  struct err *e)
{
	own_fd int root = -1;
	char path[PATH_MAX];
	int r = rootfs_unshare(dir, e);

	if (r == 0)
		r = rootfs_mount(dir, left->dir, &left->layers, NULL, e);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/rootfs", dir);
	if (r < 0)
		return r;
	*ret_space = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	root = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	for (uint32_t i = 0; i < left->binds.count; i++)
		mount_again(root, &left->binds.v[i]);
	if (left->read_only)
		(void)mount(NULL, path, NULL, MS_BIND | MS_REMOUNT | MS_RDONLY,
			    NULL);
	if (chdir(path) < 0 || chroot(".") < 0)
		r = err_set(e, -errno, "cannot enter %s: %s", path,
			    strerror(errno));
	return r;
}

/* ---- its layer -------------------------------------------------------- */

/* Mounts the image separately. Afterwards, only the descriptors refer to the
 * two mounts. */
static int
open_layer(const char *dir, const struct files_left *left,
	   struct container_root *ret, struct err *e)
{
	char at[PATH_MAX], path[PATH_MAX];
	struct err ignored;
	int r = fs_path(at, sizeof(at), e, "%s/files-XXXXXX", dir);

	if (r == 0 && mkdtemp(at) == NULL)
		return err_set(e, -errno, "cannot make %s: %s", at,
			       strerror(errno));
	if (r == 0)
		r = rootfs_unshare(dir, e);
	if (r == 0)
		r = rootfs_mount(at, at, &left->layers, NULL, e);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/rootfs", at);
	if (r == 0) {
		ret->image = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		(void)umount2(path, MNT_DETACH);
	}
	if (chdir("/") < 0 && r == 0)
		r = err_set(e, -errno, "cannot leave %s: %s", at,
			    strerror(errno));
	(void)fs_remove_tree(at, &ignored);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/upper", left->dir);
	if (r < 0)
		return r;
	ret->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return ret->fd >= 0 && ret->image >= 0
		       ? 0
		       : err_set(e, -errno, "cannot open %s: %s", path,
				 strerror(errno));
}

/* ---- all -------------------------------------------------------------- */

/* A directory that is deleted, so nothing can ever be in it. */
static int
open_nowhere(const char *dir, int *ret, struct err *e)
{
	char path[PATH_MAX];
	int r = fs_path(path, sizeof(path), e, "%s/files-XXXXXX", dir);

	if (r < 0)
		return r;
	if (mkdtemp(path) == NULL)
		return err_set(e, -errno, "cannot make %s: %s", path,
			       strerror(errno));
	*ret = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	(void)rmdir(path);
	return *ret >= 0 ? 0
			 : err_set(e, -errno, "cannot open %s: %s", path,
				   strerror(errno));
}

/* This process has the container's root by now. */
static int
open_root(enum container_view view, int *ret, struct err *e)
{
	own_fd int copy = -1;
	int fd;

	if (view == CONTAINER_ALONE) {
		copy = (int)syscall(SYS_open_tree, AT_FDCWD, "/",
				    OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
		if (copy < 0)
			return err_set(e, -errno,
				       "cannot copy the container's mount: %s",
				       strerror(errno));
	}
	fd = copy >= 0 ? openat(copy, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
		       : open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return err_set(e, -errno,
			       "cannot open the container's root: "
			       "%s",
			       strerror(errno));
	*ret = fd;
	return 0;
}

/* The container as the runner has it in RUN, or else as the daemon knows it. */
struct found {
	const char *dir; /* for mount points */
	struct files_left left;
	struct shim_state state;
};

static int
find_in_run(const struct files_order *order, struct arena *a, struct found *ret,
	    struct err *e)
{
	struct order o;
	int r;

	ret->dir = arena_printf(a, "%s/tasks/%s", order->run, order->task_id);
	r = order_read(arena_printf(a, "%s/order", ret->dir), a, &o, e);
	if (r == 0)
		r = shim_state_read(ret->dir, &ret->state, e);
	if (r < 0)
		return r;
	ret->left = (struct files_left){
		.dir = arena_printf(a, "%s/containers/%s", o.root,
				    order->task_id),
		.layers = o.image.layers,
		.user = str_or(o.spec.container->user, o.image.user),
		.read_only = o.spec.container->read_only,
	};
	return 0;
}

/* Its mount points are on a tmpfs that only this process sees. */
static int
find_left(const struct files_order *order, struct arena *a, struct found *ret,
	  struct err *e)
{
	int r;

	*ret = (struct found){ .dir = arena_printf(a, "%s/files", order->run),
			       .left = *order->left,
			       .state.phase = SHIM_EXITED };
	r = fs_mkdirs(ret->dir, 0700, e);
	if (r == 0)
		r = rootfs_unshare(ret->dir, e);
	if (r == 0 && mount("tmpfs", ret->dir, "tmpfs", 0, "mode=700") < 0)
		r = err_set(e, -errno, "cannot mount a tmpfs on %s: %s",
			    ret->dir, strerror(errno));
	return r;
}

static int
find(const struct files_order *order, struct arena *a, struct found *ret,
     struct err *e)
{
	int r = find_in_run(order, a, ret, e);

	if (r == 0)
		return ret->state.phase > SHIM_RUNNING
			       ? read_binds(ret->dir, a, &ret->left, e)
			       : 0;
	if (order->left != NULL &&
	    fs_exists(arena_printf(a, "%s/upper", order->left->dir)))
		return find_left(order, a, ret, e);
	return err_wrap(e, r, "the container's files are gone");
}

int
container_root_open(const struct files_order *order, enum container_view view,
		    struct arena *a, struct container_root *ret, struct err *e)
{
	own_fd int nowhere = -1;
	struct found f = { 0 };
	bool lives;
	int r = find(order, a, &f, e);

	if (r < 0)
		return r;
	/* A container that was only created already has a first process. */
	lives = f.state.phase == SHIM_RUNNING ||
		(f.state.phase == SHIM_CREATED && f.state.pid > 0);
	if (f.state.phase < SHIM_RUNNING && !lives)
		return err_set(e, -EAGAIN,
			       "the container is being started: try again in a "
			       "moment");
	r = open_nowhere(f.dir, &nowhere, e);
	if (r == 0 && view == CONTAINER_LAYER)
		r = open_layer(f.dir, &f.left, ret, e);
	else if (r == 0)
		r = lives ? enter(&f.state, &ret->space, e)
			  : mount_all(f.dir, &f.left, &ret->space, e);
	if (r == 0 && view != CONTAINER_LAYER)
		r = open_root(view, &ret->fd, e);
	if (r == 0)
		r = confine_to(nowhere, e);
	ret->user = str_or(f.left.user, "");
	return r;
}
