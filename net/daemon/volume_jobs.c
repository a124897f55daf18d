/* volume_jobs.c - see volume_jobs.h. */
#include "net/daemon/volume_jobs.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "net/daemon/daemon.h"
#include "net/daemon/image_share.h"

#define SENDERS_MAX 64 /* at once */
#define CHANGES                                                                \
	(IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

struct volume_jobs {
	struct daemon *d;
	const char *dir;
	ev_io changes; /* of inotify; without it, the node looks every minute */
	struct list running;
	unsigned senders;
};

struct job {
	struct list link;
	struct daemon *d;
	uint64_t id;
	bool drops, done;
	struct child *child;
};

/* ---- the directory ------------------------------------------------------- */

void
volume_jobs_rescan(struct daemon *d)
{
	inbox_add_volumes(&d->inbox,
			  &(struct volume_result){ .kind = RESULT_STALE });
}

/* A user may have replaced it, or mounted a disk on it. */
static void
watch(struct volume_jobs *v)
{
	struct err ignored;

	(void)fs_mkdirs(v->dir, 0755, &ignored);
	(void)inotify_add_watch(v->changes.fd, v->dir, CHANGES);
}

static void
on_changes(struct ev_loop *loop, ev_io *w, int revents)
{
	struct volume_jobs *v = container_of(w, struct volume_jobs, changes);
	char events[4096];

	(void)loop, (void)revents;
	while (read(w->fd, events, sizeof(events)) > 0)
		continue;
	volume_jobs_rescan(v->d);
}

/* ---- jobs ---------------------------------------------------------------- */

static void
job_free(struct job *j)
{
	list_remove(&j->link);
	mem_free(j);
}

static void
end(struct job *j, const char *why)
{
	if (!j->done)
		inbox_add_volumes(&j->d->inbox,
				  &(struct volume_result){ RESULT_DONE, j->id,
							   .err = why });
	if (j->drops)
		volumes_sweep(j->d->options.root);
	job_free(j);
}

/* The process of a transfer reads foreign bytes, so it speaks only for its own
 * job. */
static void
on_report(void *ctx, const void *report)
{
	struct volume_result r = *(const struct volume_result *)report;
	struct job *j = ctx;

	if (j->done || (r.kind != RESULT_DONE && r.kind != RESULT_PROGRESS))
		return;
	r.job = j->id;
	j->done = r.kind == RESULT_DONE;
	inbox_add_volumes(&j->d->inbox, &r);
}

static void
on_ended(void *ctx, int code)
{
	end(ctx, code == CHILD_KILLED ? "its process was killed"
				      : "its process failed");
}

static void
cancel(struct volume_jobs *v, uint64_t id)
{
	list_each_safe (it, tmp, &v->running) {
		struct job *j = container_of(it, struct job, link);

		if (j->id == id || id == 0) {
			child_kill(j->child);
			job_free(j);
		}
	}
}

static bool
has_work(const struct volume_jobs *v, const struct volume_job *job)
{
	return job->kind == JOB_PATHS || job->orders.all.count > 0 ||
	       !fs_is_empty(AT_FDCWD, v->dir);
}

static void
start(struct daemon *d, struct volume_job job)
{
	const struct share_identity *id = image_share_identity(d);
	struct job *j = mem_new(sizeof(*j));
	const struct child_config config = {
		.command = "volume-job",
		.argument = d->volume_jobs->dir,
		.order_type = &volume_job_type,
		.order = &job,
		.report_type = &volume_result_type,
		.report = on_report,
		.ended = on_ended,
		.ctx = j,
	};
	struct err e;

	*j = (struct job){ .d = d, .id = job.id };
	list_append(&d->volume_jobs->running, &j->link);
	for (uint32_t i = 0; i < job.orders.all.count; i++)
		j->drops |= job.orders.all.v[i].verb == VOLUME_DROP;
	if (job.kind == JOB_RECEIVE && id != NULL)
		job.identity = *id;
	if (!has_work(d->volume_jobs, &job))
		end(j, NULL);
	else if (child_start(&d->children, &config, &j->child, &e) < 0)
		end(j, e.msg);
}

void
volume_jobs_start(struct daemon *d, const struct volume_job *job)
{
	if (job->kind == JOB_CHANGE)
		watch(d->volume_jobs);
	if (job->kind == JOB_CANCEL)
		cancel(d->volume_jobs, job->id);
	else
		start(d, *job);
}

/* ---- other nodes --------------------------------------------------------- */

static void
on_sender_ended(void *ctx, int code)
{
	(void)code;
	((struct volume_jobs *)ctx)->senders--;
}

/* The sender reports nothing, but ends when its socket is closed. */
static void
on_sender_report(void *ctx, const void *report)
{
	(void)ctx, (void)report;
}

void
volume_jobs_send(struct daemon *d, int fd, const char *node_id)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_orders offers = node_volume_offers(d->node, node_id, &a);
	struct volume_jobs *v = d->volume_jobs;
	const struct child_config config = {
		.command = "volume-sender",
		.argument = v->dir,
		.order_type = &volume_orders_type,
		.order = &offers,
		.out_fd = fd,
		.report_type = &volume_result_type,
		.report = on_sender_report,
		.ended = on_sender_ended,
		.ctx = v,
	};
	struct err e;
	int r = v->senders < SENDERS_MAX
			? child_start(&d->children, &config, NULL, &e)
			: err_set(&e, -EBUSY, "%d are being sent already",
				  SENDERS_MAX);

	if (r < 0)
		log_print(LOG_WARN, "cannot send a volume: %s", e.msg);
	v->senders += r == 0;
	(void)close(fd);
}

/* ---- start and end ------------------------------------------------------- */

void
volume_jobs_open(struct daemon *d)
{
	struct volume_jobs *v = arena_alloc(&d->arena, sizeof(*v));
	int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	d->volume_jobs = v;
	v->d = d;
	v->dir = arena_printf(&d->arena, "%s/volumes", d->options.root);
	list_init(&v->running);
	ev_init(&v->changes, on_changes);
	v->changes.fd = -1;
	if (fd >= 0) {
		ev_io_set(&v->changes, fd, EV_READ);
		ev_io_start(d->loop, &v->changes);
	}
	volume_jobs_rescan(d);
}

void
volume_jobs_close(struct daemon *d)
{
	struct volume_jobs *v = d->volume_jobs;

	if (v == NULL)
		return;
	cancel(v, 0);
	ev_io_stop(d->loop, &v->changes);
	fs_closep(&v->changes.fd);
}
