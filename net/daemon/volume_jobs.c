/* volume_jobs.c - see volume_jobs.h. */
#include "net/daemon/volume_jobs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/mount/foreign.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/runner/runner.h"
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
	uint64_t id; /* 0: it is a sender, for another node */
	bool drops, done;
	int pause_fd; /* for the shims, until its one pause; or -1 */
	struct child *child;
};

/* ---- the directory ------------------------------------------------------- */

void
volume_jobs_rescan(struct daemon *d)
{
	inbox_add(&d->inbox, EVENT_VOLUMES,
		  .volumes = &(struct volume_result){ .kind = RESULT_STALE });
}

/* A user may have replaced it, or mounted a disk on it. */
static void
watch(struct volume_jobs *v)
{
	struct err ignored;

	if (!fs_exists(v->dir)) /* mkdir() would wait for a disk that hangs */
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

static struct job *
job_new(struct daemon *d, uint64_t id)
{
	struct job *j = mem_new(sizeof(*j));

	*j = (struct job){ .d = d, .id = id, .done = id == 0, .pause_fd = -1 };
	list_append(&d->volume_jobs->running, &j->link);
	d->volume_jobs->senders += id == 0;
	return j;
}

static void
job_free(struct job *j)
{
	j->d->volume_jobs->senders -= j->id == 0;
	list_remove(&j->link);
	fs_closep(&j->pause_fd);
	mem_free(j);
}

static void
end(struct job *j, const char *why)
{
	if (!j->done)
		inbox_add(&j->d->inbox, EVENT_VOLUMES,
			  .volumes = &(struct volume_result){
				  RESULT_DONE, j->id, .err = why });
	if (j->drops)
		volumes_sweep(j->d->options.root);
	job_free(j);
}

/* The second request only asks whether the writers are still the same. */
static void
pause_writers(struct job *j, const struct volume_result *q)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_pause p =
		node_volume_pause(j->d->node, &q->report, q->pause_ms, &a);

	for (uint32_t i = 0;
	     j->pause_fd >= 0 && p.err == NULL && i < p.tasks.count; i++) {
		int r = runner_hold(j->d->runner, p.tasks.v[i], j->pause_fd,
				    p.limit_ms);

		if (r == -ENOTSUP)
			p.err = arena_printf(
				&a,
				"task %s was started by an earlier release, "
				"and cannot be paused: replace it with \"swarm "
				"service update --force\"",
				p.tasks.v[i]);
		else if (r < 0)
			p.err = VOLUME_PAUSE_BROKEN;
	}
	fs_closep(&j->pause_fd);
	child_send(j->child, &volume_pause_type, &p);
}

/* The process of a transfer reads foreign bytes, so it speaks only for its own
 * job. */
static void
on_report(void *ctx, const void *report)
{
	struct volume_result r = *(const struct volume_result *)report;
	struct job *j = ctx;

	if (r.kind == RESULT_PAUSE)
		pause_writers(j, &r);
	if (j->done || (r.kind != RESULT_DONE && r.kind != RESULT_PROGRESS))
		return;
	r.job = j->id;
	j->done = r.kind == RESULT_DONE;
	inbox_add(&j->d->inbox, EVENT_VOLUMES, .volumes = &r);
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
	return job->kind == JOB_PATHS || job->kind == JOB_PROBE ||
	       job->orders.all.count > 0 || !fs_is_empty(AT_FDCWD, v->dir) ||
	       (job->kind == JOB_CHANGE && foreign_has_docker());
}

static int
start_child(struct job *j, struct child_config config, bool may_pause,
	    struct err *e)
{
	int ends[2] = { -1, -1 };
	own_fd int theirs = -1;

	if (may_pause &&
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "cannot make a socket: %s",
			       strerror(errno));
	j->pause_fd = ends[0];
	theirs = ends[1];
	config.extra_fd = may_pause ? theirs : 0;
	config.argument = j->d->volume_jobs->dir;
	config.report_type = &volume_result_type;
	config.report = on_report;
	config.ended = on_ended;
	config.ctx = j;
	return child_start(&j->d->children, &config, &j->child, e);
}

static void
start(struct daemon *d, struct volume_job job)
{
	const struct share_identity *id = image_share_identity(d);
	struct job *j = job_new(d, job.id);
	const struct child_config config = {
		.command = "volume-job",
		.order_type = &volume_job_type,
		.order = &job,
	};
	struct err e;

	for (uint32_t i = 0; i < job.orders.all.count; i++)
		j->drops |= job.orders.all.v[i].verb == VOLUME_DROP;
	if ((job.kind == JOB_RECEIVE || job.kind == JOB_STANDBY) && id != NULL)
		job.identity = *id;
	if (!has_work(d->volume_jobs, &job))
		end(j, NULL);
	else if (start_child(j, config, job.kind == JOB_STILL, &e) < 0)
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

void
volume_jobs_send(struct daemon *d, int fd, const char *node_id)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_orders offers = node_volume_offers(d->node, node_id, &a);
	struct job *j = job_new(d, 0);
	const struct child_config config = {
		.command = "volume-sender",
		.order_type = &volume_orders_type,
		.order = &offers,
		.out_fd = fd,
	};
	struct err e;
	int r = d->volume_jobs->senders <= SENDERS_MAX
			? start_child(j, config, true, &e)
			: err_set(&e, -EBUSY, "%d are being sent already",
				  SENDERS_MAX);

	if (r < 0) {
		log_print(LOG_WARN, "cannot send a volume: %s", e.msg);
		job_free(j);
	}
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
