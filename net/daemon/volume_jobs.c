/* volume_jobs.c - see volume_jobs.h. */
#include "exec/runner/kept_layer.h"
#include "net/daemon/volume_jobs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/protocol/api_proxy.h"
#include "exec/mount/foreign.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/runner/runner.h"
#include "net/daemon/daemon.h"
#include "net/daemon/host_usage.h"
#include "net/daemon/image_share.h"
#include "net/socket/kept_connections.h"

#define SNAPSHOT_JOB UINT64_MAX /* the ID of all jobs for exports */
#define SNAPSHOTS_MAX 64	/* that are being taken, or wait for that */
#define SENDERS_MAX 64		/* concurrent senders */
/* How long a tunnel waits for its next look. The source waits longer. */
#define TUNNEL_MS UINT64_C(15000)
#define CHANGES                                                                \
	(IN_CREATE | IN_DELETE | IN_MOVE | IN_DELETE_SELF | IN_MOVE_SELF)

struct volume_jobs {
	struct daemon *d;
	const char *dir;
	ev_io changes; /* inotify; without it, the node scans every minute */
	struct list running;
	unsigned senders;
	/* By the other node's ID: the tunnels to it, and those from it. */
	struct kept_connections outgoing, incoming;
};

struct job {
	struct list link;
	struct daemon *d;
	uint64_t id; /* 0: it is a sender, for another node */
	bool drops, done;
	bool changes_disk; /* the leader needs the new free space with it */
	int pause_fd;	   /* for the shims, until its one pause; or -1 */
	int peer_fd;	   /* is kept if the job succeeds; or -1 */
	char *peer;
	struct child *child;	       /* NULL: a snapshot waits for its turn */
	struct snapshot_job *snapshot; /* or NULL */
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

	*j = (struct job){
		.d = d, .id = id, .done = id == 0, .pause_fd = -1, .peer_fd = -1
	};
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
	fs_closep(&j->peer_fd);
	mem_free(j->peer);
	mem_free(j);
}

static void
deliver(struct job *j, const struct volume_result *r)
{
	j->done = r->kind == RESULT_DONE;
	if (j->done && j->changes_disk && j->d->host_usage != NULL)
		host_usage_disk(j->d);
	if (j->id != SNAPSHOT_JOB) {
		inbox_add(&j->d->inbox, EVENT_VOLUMES, .volumes = r);
	} else if (j->done) {
		j->snapshot->ended(j->snapshot, r);
		j->snapshot = NULL;
	}
}

static void
end(struct job *j, const char *why)
{
	if (!j->done)
		deliver(j, &(struct volume_result){ RESULT_DONE, j->id,
						    .err = why });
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
		j->snapshot != NULL
			? node_export_pause(j->d->node, &j->snapshot->order,
					    q->pause_ms, &a)
			: node_volume_pause(j->d->node, &q->report, q->pause_ms,
					    &a);

	for (uint32_t i = 0;
	     j->pause_fd >= 0 && p.err == NULL && i < p.tasks.count; i++) {
		int r = runner_hold(j->d->runner, p.tasks.v[i], j->pause_fd,
				    p.limit_ms);

		if (r == -ENOTSUP) {
			p.err = arena_printf(
				&a,
				"task %s was started by an older version of "
				"swarm, and cannot be paused: replace it with "
				"\"swarm service update --force\"",
				p.tasks.v[i]);
		} else if (r < 0) {
			p.err = VOLUME_PAUSE_BROKEN;
			p.reason = REASON_PAUSE_BROKEN;
		}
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
	if (r.kind == RESULT_STALE)
		volume_jobs_rescan(j->d);
	if (j->done || (r.kind != RESULT_DONE && r.kind != RESULT_PROGRESS))
		return;
	r.job = j->id;
	if (!str_empty(r.err))
		fs_closep(&j->peer_fd);
	deliver(j, &r);
}

static void start_next_snapshot(struct volume_jobs *v);

static void
on_ended(void *ctx, int code)
{
	struct job *j = ctx;
	struct volume_jobs *v = j->d->volume_jobs;

	if (code == 0 && j->peer_fd >= 0)
		kept_connections_add(j->id == 0 ? &v->incoming : &v->outgoing,
				     fs_take(&j->peer_fd), j->peer);
	end(j, code == CHILD_KILLED ? "its process was killed"
				    : "its process failed");
	start_next_snapshot(v);
}

static void
cancel(struct volume_jobs *v, uint64_t id)
{
	list_each_safe (it, tmp, &v->running) {
		struct job *j = container_of(it, struct job, link);

		if (j->id == id || id == 0) {
			if (j->child != NULL)
				child_kill(j->child);
			if (j->snapshot != NULL)
				j->snapshot->ended(j->snapshot, NULL);
			job_free(j);
		}
	}
}

static bool
has_work(const struct volume_jobs *v, const struct volume_job *job)
{
	return job->kind == JOB_PATHS || job->kind == JOB_PROBE ||
	       job->orders.all.count > 0 || !fs_is_empty(AT_FDCWD, v->dir) ||
	       (job->kind == JOB_CHANGE &&
		(foreign_has_docker() ||
		 kept_layers_were_discarded(v->d->options.root)));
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
	config.out_fd = j->peer_fd >= 0 ? j->peer_fd : 0;
	config.argument =
		j->snapshot != NULL ? j->snapshot->dir : j->d->volume_jobs->dir;
	config.second_argument = j->d->options.run;
	config.report_type = &volume_result_type;
	config.report = on_report;
	config.ended = on_ended;
	config.ctx = j;
	return child_start(&j->d->children, &config, &j->child, e);
}

/* Returns its socket, or -1. */
static int
open_tunnel(struct daemon *d, const struct volume_order *o)
{
	const struct api_proxy_order order = { *image_share_identity(d),
					       o->peer, .addr = o->addr };
	struct child_config config = {
		.command = "volume-tunnel",
		.argument = d->options.run,
		.order_type = &api_proxy_order_type,
		.order = &order,
	};
	struct err ignored;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -1;
	config.out_fd = ends[1];
	if (child_start(&d->children, &config, NULL, &ignored) < 0)
		fs_closep(&ends[0]);
	(void)close(ends[1]);
	return ends[0];
}

static void
prepare_connection(struct job *j, struct volume_job *job)
{
	const struct volume_order *o = job->orders.all.v;

	if (job->only_looks && o->every_ms < TUNNEL_MS) {
		j->peer = mem_strdup(o->peer);
		j->peer_fd = kept_connections_take(&j->d->volume_jobs->outgoing,
						   o->peer);
		if (j->peer_fd < 0)
			j->peer_fd = open_tunnel(j->d, o);
	}
	job->has_tunnel = j->peer_fd >= 0;
	if (!job->has_tunnel)
		job->identity = *image_share_identity(j->d);
}

static void
start(struct daemon *d, struct volume_job job)
{
	struct job *j = job_new(d, job.id);
	const struct child_config config = {
		.command = "volume-job",
		.order_type = &volume_job_type,
		.order = &job,
	};
	struct err e;

	j->changes_disk = job.kind == JOB_STILL || job.kind == JOB_FILL ||
			  job.kind == JOB_CHANGE;
	for (uint32_t i = 0; i < job.orders.all.count; i++)
		j->drops |= job.orders.all.v[i].verb == VOLUME_DROP;
	if ((job.kind == JOB_RECEIVE || job.kind == JOB_STANDBY ||
	     job.kind == JOB_COMPARE) &&
	    image_share_identity(d) != NULL)
		prepare_connection(j, &job);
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

static int
start_snapshot(struct job *j, struct err *e)
{
	struct volume_order order = j->snapshot->order;
	const struct volume_job job = { JOB_EXPORT, SNAPSHOT_JOB,
					.orders.all = { &order, 1 } };
	const struct child_config config = {
		.command = "volume-job",
		.order_type = &volume_job_type,
		.order = &job,
	};

	order.name = j->snapshot->source;
	return start_child(j, config, true, e);
}

/* They are taken one at a time, so that each one's check for room sees the
 * earlier ones. */
static void
start_next_snapshot(struct volume_jobs *v)
{
	struct err e;

	list_each_safe (it, tmp, &v->running) {
		struct job *j = container_of(it, struct job, link);

		if (j->id != SNAPSHOT_JOB)
			continue;
		if (j->child != NULL || start_snapshot(j, &e) == 0)
			return;
		end(j, e.msg);
	}
}

void
volume_jobs_snapshot(struct daemon *d, struct snapshot_job *s)
{
	struct job *j = job_new(d, SNAPSHOT_JOB);
	unsigned count = 0;

	j->snapshot = s;
	list_each_of (struct job, other, &d->volume_jobs->running)
		count += other->id == SNAPSHOT_JOB;
	if (count > SNAPSHOTS_MAX)
		end(j, "too many exports are waiting for one");
	else
		start_next_snapshot(d->volume_jobs);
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
	};
	struct err e;
	int r;

	j->peer = mem_strdup(node_id);
	j->peer_fd = fd;
	r = d->volume_jobs->senders <= SENDERS_MAX
		    ? start_child(j, config, true, &e)
		    : err_set(&e, -EBUSY, "%d are being sent already",
			      SENDERS_MAX);
	if (r < 0) {
		log_print(LOG_WARN, "cannot send a volume: %s", e.msg);
		job_free(j);
	}
}

static void
on_next_round(void *ctx, int fd, const char *node_id)
{
	volume_jobs_send(ctx, fd, node_id);
}

void
volume_jobs_forget_peers(struct daemon *d)
{
	struct volume_jobs *v = d->volume_jobs;

	if (v == NULL)
		return;
	kept_connections_close_all(&v->outgoing);
	kept_connections_close_all(&v->incoming);
	list_each_of (struct job, j, &v->running)
		fs_closep(&j->peer_fd);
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
	kept_connections_init(&v->outgoing, d->loop, TUNNEL_MS, NULL, NULL);
	kept_connections_init(&v->incoming, d->loop, 2 * TUNNEL_MS,
			      on_next_round, d);
	ev_init(&v->changes, on_changes);
	v->changes.fd = -1;
	if (fd >= 0) {
		ev_io_set(&v->changes, fd, EV_READ);
		ev_io_start(d->loop, &v->changes);
	}
	volume_jobs_rescan(d);
	if (volumes_have_scratch(d->options.root))
		volumes_sweep(d->options.root);
}

void
volume_jobs_close(struct daemon *d)
{
	struct volume_jobs *v = d->volume_jobs;

	if (v == NULL)
		return;
	cancel(v, 0);
	volume_jobs_forget_peers(d);
	ev_io_stop(d->loop, &v->changes);
	fs_closep(&v->changes.fd);
}
