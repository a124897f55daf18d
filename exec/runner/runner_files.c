/* runner_files.c - watches the daemon's limit of open files. Each task needs
 * some; when few are left, further tasks wait until others have ended. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/base.h"
#include "exec/runner/runner_impl.h"

#define RETRY_S 1.0
/* For the connection to the shim, the process, the network, and two for DNS.
 * Some are needed only during the start. */
#define FILES_PER_TASK 8
#define FILES_KEPT 96 /* reserved for other nodes, clients and the store */

/* The kernel returns the lowest free descriptor, so its number tells how many
 * are in use. */
static bool
has_files(const struct runner *r)
{
	rlim_t limit = r->files.rlim_cur;
	rlim_t wanted = min_u64(FILES_KEPT, limit / 4) +
			(r->preparing + 1) * FILES_PER_TASK;
	int next = fcntl(r->null_fd, F_DUPFD_CLOEXEC, 0);

	if (next < 0)
		return false;
	close(next);
	return (rlim_t)next + wanted <= limit;
}

static void
report_wait(struct runner *r, struct runner_task *t)
{
	char why[ERR_MSG_MAX];
	const struct runner_report report = {
		.event = RUNNER_WAITS,
		.task_id = t->id,
		.err = why,
	};

	if (t->reported_wait)
		return;
	t->reported_wait = true;
	snprintf(why, sizeof(why),
		 "waiting for other tasks to exit: the daemon may open only "
		 "%llu files; raise its hard limit (LimitNOFILE= of its unit)",
		 (unsigned long long)r->files.rlim_cur);
	report_later(r, &report);
}

bool
runner_has_files(struct runner *r)
{
	if (has_files(r))
		return true;
	list_each (it, &r->waiting)
		report_wait(r, container_of(it, struct runner_task, queue));
	if (!ev_is_active(&r->files_retry)) {
		ev_timer_set(&r->files_retry, RETRY_S, 0.);
		ev_timer_start(r->c.loop, &r->files_retry);
	}
	return false;
}
