/* receive_nodes.c - the jobs that need nothing from the sender: directories,
 * links, special files, and access times. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/receive_impl.h"
#include "exec/os/fs.h"

typedef int job_fn(struct receiver *r, const struct copier_job *job,
		   const char *path);

static int
each_job(struct receiver *r, struct backlog *jobs, job_fn *fn)
{
	int code = 0;

	for (uint64_t at = 0; code == 0 && at < backlog_len(jobs);) {
		owned(arena_fini) struct arena a = { 0 };
		struct copier_job job;

		code = receive_get_job(r, jobs, &at, &a, &job);
		if (code == 0)
			code = fn(r, &job, bytes_string(job.path));
		receive_report(r);
	}
	return code;
}

/* ---- directories --------------------------------------------------------- */

static int
make_dir(struct receiver *r, const struct copier_job *job, const char *path)
{
	int code;

	if (!job->absent)
		return 0;
	code = workdir_enter_parent(&r->workdir, path);
	if (code == 0 && mkdirat(r->workdir.fd, subpath_name(path), 0700) < 0)
		code = -errno;
	unsynced_add(&r->unsynced, r->workdir.fd);
	return receive_fail(r, "create", path, code);
}

int
receive_new_dirs(struct receiver *r)
{
	return each_job(r, &r->dirs, make_dir);
}

static int
finish_dir(struct receiver *r, const struct copier_job *job, const char *path)
{
	uint64_t stamp = 0;
	int code =
		receive_fail(r, "open", path, workdir_enter(&r->workdir, path));

	if (code == 0)
		code = inode_apply(".", path, &job->inode, &stamp, r->e);
	if (code < 0)
		return code;
	if (code > 0 || job->absent)
		unsynced_add(&r->unsynced, r->workdir.fd);
	r->progress.files_done++;
	return 0;
}

int
receive_dir_attributes(struct receiver *r)
{
	return each_job(r, &r->dirs, finish_dir);
}

/* ---- hard links ---------------------------------------------------------- */

static int
link_to(struct receiver *r, const char *first, const char *path)
{
	own_fd int dir = subpath_open_parent(r->root, first);
	const char *name = subpath_name(path);
	struct inode file;
	int code = dir < 0 ? dir : inode_stat(dir, subpath_name(first), &file);

	if (code < 0) /* ENOENT: it vanished before it was fetched */
		return code == -ENOENT
			       ? 0
			       : receive_fail(r, "look at", first, code);
	if (inode_has_name(name, &file))
		return 0;
	r->unsynced.all = true;
	code = receive_remove(r, path);
	if (code < 0)
		return code;
	code = linkat(dir, subpath_name(first), r->workdir.fd, name, 0) < 0
		       ? -errno
		       : inode_stat(r->workdir.fd, name, &file);
	if (code < 0)
		return receive_fail(r, "create the hard link", path, code);
	return receive_own(r,
			   inventory_restamp(&r->inventory, first, file.stamp));
}

static int
make_hard_link(struct receiver *r, const struct copier_job *job,
	       const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	uint64_t at = job->first_name - 1;
	struct copier_job first;
	int code = receive_get_job(r, &r->first_names, &at, &a, &first);

	return code < 0 ? code : link_to(r, bytes_string(first.path), path);
}

/* ---- other files --------------------------------------------------------- */

/* Compares what cannot be changed in place. The type is the same. */
static bool
can_stay(int dir, const char *name, const struct inode *want)
{
	char target[PATH_MAX];
	struct inode have;
	ssize_t len;

	if (!S_ISLNK(want->mode))
		return S_ISREG(want->mode) ||
		       (inode_stat(dir, name, &have) == 0 &&
			have.rdev == want->rdev);
	len = readlinkat(dir, name, target, sizeof(target));
	return len == (ssize_t)want->target.len - 1 &&
	       memcmp(target, want->target.p, (size_t)len) == 0;
}

static int
replace(struct receiver *r, const struct copier_job *job, const char *path)
{
	const struct inode *n = &job->inode;
	const char *name = subpath_name(path);
	int code = job->absent ? 0 : receive_remove(r, path);

	if (code < 0)
		return code;
	r->unsynced.all = true;
	return receive_fail(r, "create", path, inode_create(name, n));
}

/* A regular file is here only for its access time. */
static int
make_special(struct receiver *r, const struct copier_job *job, const char *path)
{
	const struct inode *n = &job->inode;
	const struct inventory_row row = { .source_stamp =
						   n->settled ? n->stamp : 0 };
	const char *name = subpath_name(path);
	uint64_t stamp = 0;
	int code = 0;

	if (job->absent || !can_stay(r->workdir.fd, name, n))
		code = replace(r, job, path);
	if (code == 0)
		code = inode_apply(name, path, n, &stamp, r->e);
	if (code < 0)
		return code;
	r->unsynced.all |= code > 0; /* fsync() needs an open file */
	return receive_own(
		r, S_ISREG(n->mode)
			   ? inventory_restamp(&r->inventory, path, stamp)
			   : inventory_put(&r->inventory, path, stamp, &row));
}

static int
make_node(struct receiver *r, const struct copier_job *job, const char *path)
{
	int code = workdir_enter_parent(&r->workdir, path);

	if (code < 0)
		return receive_fail(r, "create", path, code);
	r->progress.files_done++;
	return job->first_name != 0 ? make_hard_link(r, job, path)
				    : make_special(r, job, path);
}

int
receive_nodes(struct receiver *r)
{
	return each_job(r, &r->nodes, make_node);
}
