/* volumes.c - see volumes.h. */
#include "exec/mount/volumes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/protocol/volume/protection.h"
#include "exec/mount/allowed.h"
#include "exec/mount/copy.h"
#include "exec/os/fs.h"
#include "exec/oci/rootfs.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_copies.h"
#include "exec/os/subvolume.h"

#define LINKS "mounted"
#define ARRIVING ".swarm-arriving" /* in _data */

/* ---- volumes that are mounted while tasks use them ----------------------- */

/* Appends the path that a link points to. Returns false if it is not a link. */
static bool
read_link(const char *link, char ret[PATH_MAX])
{
	ssize_t len = readlink(link, ret, PATH_MAX - 1);

	if (len <= 0)
		return false;
	ret[len] = '\0';
	return true;
}

/* Calls visit for each link in DIR/mounted, until it returns true. Returns
 * whether it did. */
static bool
each_link(const char *task,
	  bool (*visit)(const char *link, const char *volume, const void *ctx),
	  const void *ctx)
{
	char path[PATH_MAX], link[PATH_MAX], volume[PATH_MAX];
	bool found = false;
	struct dirent *d;
	struct err e;
	DIR *dir = NULL;

	if (fs_path(path, sizeof(path), &e, "%s/" LINKS, task) == 0)
		dir = opendir(path);
	while (dir != NULL && !found && (d = readdir(dir)) != NULL)
		if (fs_path(link, sizeof(link), &e, "%s/%s", path, d->d_name) ==
			    0 &&
		    read_link(link, volume))
			found = visit(link, volume, ctx);
	if (dir != NULL)
		closedir(dir);
	return found;
}

static bool
is_same(const char *link, const char *volume, const void *ctx)
{
	(void)link;
	return strcmp(volume, ctx) == 0;
}

/* Returns whether a task has a link to the volume. */
static bool
has_users(const char *run, const char *volume)
{
	char path[PATH_MAX];
	bool found = false;
	struct dirent *d;
	struct err e;
	DIR *dir = NULL;

	if (fs_path(path, sizeof(path), &e, "%s/tasks", run) == 0)
		dir = opendir(path);
	while (dir != NULL && !found && (d = readdir(dir)) != NULL)
		found = id_valid(d->d_name) &&
			fs_path(path, sizeof(path), &e, "%s/tasks/%s", run,
				d->d_name) == 0 &&
			each_link(path, is_same, volume);
	if (dir != NULL)
		closedir(dir);
	return found;
}

/* If the volume cannot be locked, it was removed. */
static bool
release(const char *link, const char *volume, const void *ctx)
{
	struct err e;
	own_fd int lock = volume_dir_lock(volume, &e);

	(void)unlink(link);
	if (lock >= 0 && !has_users(ctx, volume))
		volume_unmount(volume);
	return false;
}

void
volumes_release(const char *run, const char *task)
{
	(void)each_link(task, release, run);
}

static int
hold(const struct volume_request *q, const char *volume, struct err *e)
{
	char path[PATH_MAX];
	int r = fs_path(path, sizeof(path), e, "%s/" LINKS, q->task);

	if (r == 0)
		r = fs_mkdirs(path, 0700, e);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/" LINKS "/%u", q->task,
			    q->number);
	if (r == 0 && symlink(volume, path) < 0)
		r = err_set(e, -errno, "cannot create %s: %s", path,
			    strerror(errno));
	return r;
}

/* ---- opening a volume ---------------------------------------------------- */

static const char *
dir_of(const struct volume_request *q, struct arena *a)
{
	if (str_empty(q->spec->source))
		return arena_printf(a, "%s/volumes/%u", q->container,
				    q->number);
	return arena_printf(a, "%s/volumes/%s", q->root, q->spec->source);
}

static int
check_spec(const struct mount *m, const struct kvs *options, struct err *e)
{
	const struct volume_options *o = m->volume;
	int r = str_empty(m->source) ? 0 : volume_check_name(m->source, e);

	if (r == 0 && o != NULL && o->driver != NULL)
		r = volume_check_driver(o->driver->name, e);
	return r < 0 ? r : volume_check_options(options, e);
}

/* The agent has checked this, but the disk may have changed since. */
static int
check_copy(const struct volume_request *q, struct arena *a, struct err *e)
{
	const char *all = arena_printf(a, "%s/volumes", q->root);
	struct volume_fact f;

	if (str_empty(q->spec->source))
		return 0;
	if (!copies_read(all, q->spec->source, a, &f))
		return err_set(e, -ENOENT, "it is missing");
	if (f.is_replaced && (q->hold != NULL || !str_empty(f.id)))
		return err_set(
			e, -ESTALE,
			"it is not the directory that contained the data: "
			"mount its disk, or see \"swarm problems\"");
	if (!str_empty(f.move))
		return err_set(e, -EBUSY, "it is moving to another node");
	if (q->hold != NULL && !str_empty(f.id) &&
	    !volume_fact_is(&f, q->hold->id, q->hold->epoch))
		return err_set(e, -ESTALE,
			       "it is not the copy that the service last used");
	return 0;
}

/* Returns a descriptor that holds its lock. A volume that the managers know is
 * never created here. */
static int
lock_dir(const struct volume_request *q, const char *dir,
	 const struct volume *v, struct arena *a, struct err *e)
{
	own_fd int lock = -1;
	int r = q->hold == NULL ? volume_dir_make(dir, v, e)
				: check_copy(q, a, e);

	if (r < 0)
		return r;
	lock = volume_dir_lock(dir, e);
	r = lock < 0 ? lock : check_copy(q, a, e);
	if (r == 0)
		r = fs_mkdirs(arena_printf(a, "%s/_data", dir), 0755, e);
	if (r == 0)
		r = volume_dir_describe(dir, v, e);
	return r < 0 ? r : fs_take(&lock);
}

/* The options of an existing volume stay. A task that wants others would work
 * on the wrong data. */
static int
open_dir(const struct volume_request *q, const char *dir, struct volume *v,
	 struct arena *a, struct err *e)
{
	own_fd int lock = lock_dir(q, dir, v, a, e);
	struct kvs wanted = v->options;
	own_fd int source = -1;
	int r;

	if (lock < 0)
		return lock;
	*v = volume_dir_read(dir, v->name, a);
	if (wanted.count > 0 && !volume_options_equal(&wanted, &v->options))
		return err_set(e, -EEXIST,
			       "it already exists with different options: use "
			       "another name, or remove it with \"swarm volume "
			       "rm\" on this node");
	if (kvs_get(&v->options, "device") == NULL)
		return 0;
	r = allowed_volume(q->policy, &v->options, a, &source, e);
	if (r == 0)
		r = hold(q, dir, e);
	return r < 0 ? r : volume_mount(dir, &v->options, q->net->resolve, e);
}

int
volume_open(const struct volume_request *q, struct err *e)
{
	const struct volume_options *o = q->spec->volume;
	struct volume v = { .name = str_or(q->spec->source, "") };
	struct arena a;
	int r;

	arena_init(&a);
	/* The file never changes, and would keep a setting that the service
	 * has dropped. */
	if (o != NULL)
		v.labels = protection_remove(&o->labels, &a);
	if (o != NULL && o->driver != NULL)
		v.options = o->driver->options;
	r = check_spec(q->spec, &v.options, e);
	if (r == 0)
		r = open_dir(q, dir_of(q, &a), &v, &a, e);
	arena_fini(&a);
	if (r < 0)
		return err_wrap(e, r, "volume %s",
				str_or(q->spec->source, q->spec->target));
	return 0;
}

/* A bind mount follows its source through a rename. */
void
volumes_keep(const char *root, const char *task_id, const struct kvs *all)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const char *from =
			arena_printf(&a, "%s/containers/%s/volumes/%s", root,
				     task_id, all->v[i].key);
		const char *to = arena_printf(&a, "%s/volumes/%s", root,
					      all->v[i].value);

		if (fs_exists(from) && rename(from, to) < 0)
			fprintf(stderr, "cannot rename %s to %s: %s\n", from,
				to, strerror(errno));
	}
}

/* ---- the image's files --------------------------------------------------- */

/*
 * The image's files are first copied next to the data directory and moved there
 * when the copy is complete. Other tasks may already write to the volume, and
 * their files must stay. The next task continues an interrupted copy.
 */
struct copy_paths {
	char data[PATH_MAX], copying[PATH_MAX], whole[PATH_MAX];
};

/* Moves all entries except those that exist in the target. Returns 0 or
 * -errno. */
static int
move_entries(int from, int to)
{
	DIR *dir = fs_open_dir(from, ".");
	int r = dir == NULL ? -errno : copy_attributes(from, to);
	struct dirent *d;

	while (dir != NULL && r == 0 && (d = readdir(dir)) != NULL)
		if (strcmp(d->d_name, ".") != 0 &&
		    strcmp(d->d_name, "..") != 0 &&
		    renameat2(from, d->d_name, to, d->d_name,
			      RENAME_NOREPLACE) < 0 &&
		    errno != EEXIST)
			r = -errno;
	if (dir != NULL)
		closedir(dir);
	return r;
}

/* No file can be renamed into a subvolume, so they are first cloned into it.
 * Returns 0 or -errno. */
static int
clone_entries(int from, int to)
{
	own_fd int inner = -1;
	int r = fs_remove_at(to, ARRIVING, NULL);

	if (r < 0 || mkdirat(to, ARRIVING, 0700) < 0)
		return r ?: -errno;
	inner = openat(to, ARRIVING,
		       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (inner < 0)
		return -errno;
	r = copy_tree_but(from, inner, NULL) ?: move_entries(inner, to);
	return fs_remove_at(to, ARRIVING, NULL) ?: r;
}

static int
move_in(const struct copy_paths *p, struct err *e)
{
	own_fd int from = open(p->whole, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int to = open(p->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r = from < 0 || to < 0 ? -errno : move_entries(from, to);

	if (r == -EXDEV && subvolume_is(to))
		r = clone_entries(from, to);
	/* The data directory may be a separate mount or on NFS. Existing files
	 * stay. */
	if (r == -EXDEV || r == -EINVAL)
		r = fs_is_empty(to, ".") ? copy_tree(from, to, e) : 0;
	if (r == 0 && fsync(to) < 0 && errno != EINVAL)
		r = -errno;
	if (r < 0)
		return err_set(e, r, "cannot move the image's files to %s: %s",
			       p->data, strerror(-r));
	r = fs_remove_tree(p->whole, e);
	if (r == 0 && subvolume_is(to)) /* or they would be cloned again */
		(void)syncfs(to);
	return r;
}

static int
copy_beside(int from, const struct copy_paths *p, struct err *e)
{
	int r = fs_mkdirs(p->copying, 0755, e);
	own_fd int to = open(p->copying, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct err ignored;

	if (r == 0 && to < 0)
		r = err_set(e, -errno, "cannot open %s: %s", p->copying,
			    strerror(errno));
	if (r == 0)
		r = copy_tree(from, to, e);
	if (r == 0 && rename(p->copying, p->whole) < 0)
		r = err_set(e, -errno, "cannot rename %s: %s", p->copying,
			    strerror(errno));
	if (r < 0) /* a partial copy may be what fills the disk */
		(void)fs_remove_tree(p->copying, &ignored);
	return r;
}

static int
fill(const struct volume_request *q, const struct copy_paths *p, struct err *e)
{
	own_fd int to = open(p->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int from = -1;
	int r;

	if (to < 0)
		return err_set(e, -errno, "cannot open %s: %s", p->data,
			       strerror(errno));
	if (!fs_is_empty(to, "."))
		return 0;
	from = rootfs_open(q->rootfs_fd, q->spec->target,
			   O_RDONLY | O_DIRECTORY);
	if (from < 0)
		return 0;
	r = copy_beside(from, p, e);
	return r == 0 ? move_in(p, e) : r;
}

static int
get_copy_paths(const char *dir, struct copy_paths *ret, struct err *e)
{
	int r = fs_path(ret->data, PATH_MAX, e, "%s/_data", dir);

	if (r == 0)
		r = fs_path(ret->copying, PATH_MAX, e, "%s/copying", dir);
	return r == 0 ? fs_path(ret->whole, PATH_MAX, e, "%s/copied", dir) : r;
}

/* Takes a lock, since two tasks may use a new volume at the same time. */
static int
fill_once(const struct volume_request *q, const char *dir, struct err *e)
{
	own_fd int lock = volume_dir_lock(dir, e);
	struct copy_paths p;
	int r = lock < 0 ? lock : get_copy_paths(dir, &p, e);

	if (r == 0)
		r = fs_remove_tree(p.copying, e);
	if (r == 0 && fs_exists(p.whole))
		r = move_in(&p, e);
	if (r == 0 && !(q->spec->volume && q->spec->volume->no_copy))
		r = fill(q, &p, e);
	return r;
}

/* ---- a part of a volume -------------------------------------------------- */

/* Other tasks see the files as they arrive, unlike those of a whole volume. */
static int
fill_part(const struct volume_request *q, const char *at, struct err *e)
{
	own_fd int lock = volume_dir_lock(at, e);
	own_fd int from = rootfs_open(q->rootfs_fd, q->spec->target,
				      O_RDONLY | O_DIRECTORY);

	if (lock < 0)
		return lock;
	if (from < 0 || q->spec->volume->no_copy || !fs_is_empty(lock, "."))
		return 0;
	return copy_tree(from, lock, e);
}

/*
 * Mounts the part on RUN/tasks/ID/part-N and returns that path. Tasks may
 * change the volume's links meanwhile, so the path is resolved only once, and
 * never leads out of the volume.
 */
static int
use_part(const struct volume_request *q, const char *data, struct arena *a,
	 const char **ret_path, struct err *e)
{
	const char *part = q->spec->volume->subpath;
	const char *at = arena_printf(a, "%s/part-%u", q->task, q->number);
	own_fd int base = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	own_fd int fd = base < 0 ? -errno : rootfs_open(base, part, O_PATH);
	struct stat st;
	char link[32];
	int r;

	if (fd < 0 || fstat(fd, &st) < 0)
		return err_set(e, fd, "cannot access its path %s: %s", part,
			       strerror(-fd));
	r = S_ISDIR(st.st_mode) ? fs_mkdirs(at, 0700, e)
				: fs_write(at, "", 0, 0600, e);
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	if (r == 0 && mount(link, at, NULL, MS_BIND | MS_REC, NULL) < 0)
		r = err_set(e, -errno, "cannot mount its path %s: %s", part,
			    strerror(errno));
	*ret_path = at;
	return r < 0 || !S_ISDIR(st.st_mode) ? r : fill_part(q, at, e);
}

int
volume_use(const struct volume_request *q, struct arena *a,
	   const char **ret_path, struct err *e)
{
	bool whole =
		q->spec->volume == NULL || str_empty(q->spec->volume->subpath);
	const char *dir = dir_of(q, a);
	const char *data = arena_printf(a, "%s/_data", dir);
	int r = whole ? fill_once(q, dir, e) : use_part(q, data, a, &data, e);

	if (r < 0)
		return err_wrap(e, r, "volume %s",
				str_or(q->spec->source, q->spec->target));
	*ret_path = data;
	return 0;
}
