/*
 * export.c - exports a volume, or a part of one. If tasks are writing to the
 * files, the archive is made from a snapshot, which is taken like that of a
 * backup. Its directory is locked by the daemon, and then by the process that
 * sends the archive. That process deletes it; if either dies, a sweep does.
 */
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/model/text.h"
#include "core/protocol/exec.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"
#include "net/daemon/api/api.h"
#include "net/daemon/volume_jobs.h"

#define TRIES_MAX 5 /* a task that starts or stops breaks the pause */

struct volume_export {
	struct snapshot_job job;
	struct daemon *d;
	struct arena arena;
	struct files_order order;
	const char *part; /* the path that is exported, in the snapshot */
	int client, source, lock;
	unsigned tries;
};

static void
export_free(struct volume_export *x)
{
	fs_closep(&x->client);
	fs_closep(&x->source);
	fs_closep(&x->lock);
	arena_fini(&x->arena);
	mem_free(x);
}

static void
on_sent(void *ctx, int code)
{
	const struct daemon *d = ctx;

	(void)code;
	if (volumes_have_scratch(d->options.root))
		volumes_sweep(d->options.root);
}

/* Frees x. */
static void
hand_over(struct volume_export *x)
{
	api_hand_over(
		x->d,
		(struct child_config){ .command = "container-files",
				       .order_type = &files_order_type,
				       .order = &x->order,
				       .extra_fd = x->lock < 0 ? 0 : x->lock,
				       .ended = x->lock < 0 ? NULL : on_sent,
				       .ctx = x->d },
		fs_take(&x->client));
	export_free(x);
}

static void
refuse(struct volume_export *x, const char *why)
{
	x->order.refusal = arena_printf(
		&x->arena,
		"tasks are writing to these files, and no snapshot could be "
		"taken: %s. To export the files without a snapshot, stop those "
		"tasks first",
		why);
	hand_over(x);
}

static void
on_snapshot(struct snapshot_job *job, const struct volume_result *r)
{
	struct volume_export *x = container_of(job, struct volume_export, job);
	const struct volume_fact copy = { COPY_STILL, .id = job->order.id };

	if (r == NULL) {
		export_free(x);
	} else if (str_empty(r->err)) {
		x->order.snapshot =
			arena_printf(&x->arena, "%s/_data",
				     copies_path(job->dir, &copy, &x->arena));
		x->order.path = (struct bytes){ (const uint8_t *)x->part,
						strlen(x->part) };
		hand_over(x);
	} else if (r->again && ++x->tries < TRIES_MAX) {
		volume_jobs_snapshot(x->d, job);
	} else {
		refuse(x, r->err);
	}
}

/* Containers control the path, so no link in it is followed. */
static int
open_below(int top, const char *path, struct arena *a)
{
	const struct open_how how = { O_PATH | O_CLOEXEC,
				      .resolve = RESOLVE_BENEATH |
						 RESOLVE_NO_SYMLINKS };

	return (int)syscall(SYS_openat2, top, arena_printf(a, ".%s", path),
			    &how, sizeof(how));
}

/* Opens the directory at path, or the one that contains that file. Returns
 * false if there is neither; the export then reports what is there. */
static bool
open_source(struct volume_export *x, const char *data, const char *path)
{
	own_fd int top = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	x->source = open_below(top, path, &x->arena);
	x->part = *path != '\0' ? "/" : "";
	if (x->source < 0 || fstat(x->source, &st) < 0)
		return false;
	if (!S_ISREG(st.st_mode))
		return S_ISDIR(st.st_mode);
	x->part = strrchr(path, '/');
	fs_closep(&x->source);
	x->source = open_below(
		top, arena_strndup(&x->arena, path, (size_t)(x->part - path)),
		&x->arena);
	return x->source >= 0;
}

/* Fills in the job's order and source if it returns true. */
static bool
needs_snapshot(struct volume_export *x)
{
	const struct files_order *o = &x->order;
	const bool is_volume = !str_eq(o->container, VOLUME_NONE);
	struct arena *a = &x->arena;
	const char *path = "", *name = o->container;
	struct kvs labels = { 0 };

	if (o->path.len > 0)
		path = path_clean(
			arena_strndup(a, (const char *)o->path.p, o->path.len),
			a);
	if (path == NULL)
		return false;
	if (is_volume)
		labels = volume_dir_read(o->volume, name, a).labels;
	else
		name = path_clean(arena_printf(a, "%s%s", o->volume, path), a);
	x->job.order = node_export_order(x->d->node, name, &labels);
	return node_export_pause(x->d->node, &x->job.order, 0, a).tasks.count >
		       0 &&
	       open_source(x,
			   is_volume ? arena_printf(a, "%s/_data", o->volume)
				     : o->volume,
			   path);
}

static void
take_snapshot(struct volume_export *x)
{
	char *id = arena_alloc(&x->arena, ID_LEN + 1);
	uint64_t seed = random_u64();
	struct err e;

	x->lock = volumes_make_scratch(x->d->options.root, &x->arena,
				       &x->job.dir, &e);
	if (x->lock < 0) {
		refuse(x, e.msg);
		return;
	}
	id_make(&seed, id);
	x->order.scratch = x->job.dir;
	x->job.order.id = x->job.order.move = id;
	x->job.source = arena_printf(&x->arena, "/proc/%d/fd/%d", (int)getpid(),
				     x->source);
	x->job.ended = on_snapshot;
	volume_jobs_snapshot(x->d, &x->job);
}

void
api_export(struct daemon *d, const struct files_order *o, int client)
{
	struct volume_export *x = mem_new(sizeof(*x));

	*x = (struct volume_export){
		.d = d, .client = client, .source = -1, .lock = -1
	};
	model_copy(&files_order_type, o, &x->arena, &x->order);
	if (client >= 0 && needs_snapshot(x))
		take_snapshot(x);
	else
		hand_over(x);
}
