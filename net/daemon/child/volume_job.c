/*
 * volume_job.c - "swarm volume-job DIR RUN" does one job
 * (core/protocol/volume/volume_job.h) on ROOT/volumes.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/resource.h>
#include <unistd.h>

#include "core/protocol/volume/verbs.h"
#include "exec/copier/tracker/verdict.h"
#include "exec/mount/folders.h"
#include "exec/mount/foreign.h"
#include "exec/mount/paths.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_probe.h"
#include "exec/mount/volumes_writes.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "exec/runner/kept_layer.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"

static const char *
missed_write(const char *path, struct arena *a)
{
	own_fd int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	const struct tracker_verdict v = verdict_read(dir);

	return v.missed[0] != '\0' ? arena_strdup(a, v.missed) : NULL;
}

/* dir is ROOT/volumes. */
static void
add_discarded(const char *dir, struct arena *a, struct volume_report *to)
{
	const char *root = dirname(arena_strdup(a, dir));
	const struct discarded_layers found = kept_layers_discarded(
		root, (uint64_t)(clock_wall_ns() / NS_PER_S), a);

	to->discarded = found.services;
	to->discarded_at = (int64_t)found.last_s * NS_PER_S;
}

static int
change(const char *dir, const struct volume_job *job, struct arena *a,
       struct volume_result *ret, struct err *e)
{
	const int r = copies_change(dir, &job->orders, a, &ret->report, e);

	foreign_list_volumes(a, &ret->report);
	add_discarded(dir, a, &ret->report);
	ret->report.missed_write = missed_write(dir, a);
	ret->disk_failed = volumes_probe_read(dir, &ret->report, e) < 0;
	return ret->disk_failed ? -EIO : r;
}

static void
on_writes(void *ctx, const bool *is_written)
{
	const struct volume_job *job = ctx;
	struct volume_result r = { RESULT_PROGRESS, .job = job->id };
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < job->orders.all.count; i++)
		if (is_written[i])
			*array_push(&r.report.facts, &a) = (struct volume_fact){
				.id = job->orders.all.v[i].was_id
			};
	/* The watch ends when it finds the socket closed. */
	(void)message_send(MESSAGE_FD, &volume_result_type, &r);
}

static int
watch(const char *dir, struct volume_job job, struct arena *a, struct err *e)
{
	const uint32_t count = job.orders.all.count;
	const char **paths = arena_array(a, count, sizeof(*paths));

	for (uint32_t i = 0; i < count; i++) {
		if (!order_is_valid(&job.orders.all.v[i]))
			return err_set(e, -EINVAL,
				       "the leader's order is invalid");
		paths[i] = arena_printf(a, "%s/%s/_data", dir,
					job.orders.all.v[i].name);
	}
	return volumes_writes_watch(&(struct volumes_writes){ count, paths,
							      MESSAGE_FD,
							      on_writes, &job },
				    e);
}

static int
work(char **argv, const struct volume_job *job, struct arena *a,
     struct volume_result *ret, struct err *e)
{
	const char *dir = argv[1], *run = argv[2];

	switch (job->kind) {
	case JOB_CHANGE:
		return change(dir, job, a, ret, e);
	case JOB_PROBE:
		ret->disk_failed = volumes_probe_write(dir, e) < 0;
		return ret->disk_failed ? -EIO : 0;
	case JOB_PATHS:
		paths_look(&job->orders.paths, dir, a, &ret->report);
		folders_follow(dirname(arena_strdup(a, dir)), &job->orders, a,
			       &ret->report);
		return 0;
	case JOB_MEASURE:
		(void)setpriority(PRIO_PROCESS, 0, VOLUME_BACKGROUND_NICE);
		return copies_list(dir, true, a, &ret->report, e);
	case JOB_RECEIVE:
	case JOB_STANDBY:
	case JOB_STILL:
	case JOB_COMPARE:
		return volume_receive(dir, run, job, ret, e);
	case JOB_EXPORT:
		return volume_snapshot(dir, run, *job, ret, e);
	case JOB_FILL:
		return volume_fill(dir, job, a, e);
	case JOB_WATCH:
		return watch(dir, *job, a, e);
	default:
		return err_set(e, -EINVAL, "unknown job");
	}
}

int
child_volume_job(int argc, char **argv)
{
	struct volume_result result = { .kind = RESULT_DONE };
	struct volume_job job;
	struct arena a = { 0 };
	struct err e;

	if (argc != 3 ||
	    message_receive(MESSAGE_FD, &volume_job_type, &a, &job, &e) < 0)
		return 2;
	result.job = job.id;
	if (work(argv, &job, &a, &result, &e) < 0) {
		result.err = e.msg;
		result.reason = (uint64_t)e.reason;
	}
	/* Threads may hang, and the files of exit handlers be out of reach. */
	_exit(message_send(MESSAGE_FD, &volume_result_type, &result) < 0);
}
