/*
 * runner_shim.c - the connection to a task's shim, and the handling of its
 * exit. A shim that exits normally has written its final state. If it was
 * killed, the state is missing: then the container is killed, too, and cleaned
 * up.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/runner_impl.h"

#define EVENTS_PER_TURN 16

/* ---- reporting a state --------------------------------------------------- */

static void
report_phase(struct runner_task *t, const struct shim_state *s)
{
	uint32_t reported = t->reported;

	if (s->phase <= reported)
		return;
	t->reported = s->phase;
	/* also report the phases in between, in order */
	if (reported < SHIM_CREATED && s->phase == SHIM_RUNNING)
		report_state(t, RUNNER_PREPARED, s);
	switch ((enum shim_phase)s->phase) {
	case SHIM_PREPARING:
		return;
	case SHIM_CREATED:
		report_state(t, RUNNER_PREPARED, s);
		return;
	case SHIM_RUNNING:
		report_state(t, RUNNER_STARTED, s);
		return;
	case SHIM_EXITED:
		if (reported < SHIM_RUNNING && s->started_at != 0)
			report_state(t, RUNNER_STARTED, s);
		report_state(t, RUNNER_EXITED, s);
		return;
	case SHIM_FAILED:
		report_state(t, RUNNER_FAILED, s);
		return;
	}
	unreachable();
}

static enum runner_phase
found_phase(const struct shim_state *s)
{
	switch ((enum shim_phase)s->phase) {
	case SHIM_CREATED:
		return RUNNER_PHASE_CREATED;
	case SHIM_RUNNING:
		return RUNNER_PHASE_RUNNING;
	case SHIM_EXITED:
		return RUNNER_PHASE_EXITED;
	case SHIM_PREPARING:
	case SHIM_FAILED:
		break;
	}
	return RUNNER_PHASE_GONE;
}

static void
found(struct runner_task *t)
{
	t->finding = false;
	t->r->finding--;
	ev_timer_start(t->r->c.loop, &t->r->later);
}

static void
on_state(struct runner_task *t, const struct shim_state *s)
{
	const bool ran_hooks = t->runs_hooks;

	t->can_halt = (s->flags & SHIM_CAN_HALT) != 0;
	t->runs_hooks = (s->flags & SHIM_RUNS_HOOKS) != 0;
	if (s->phase == SHIM_PREPARING)
		return;
	runner_turn_done(t);
	if (t->finding) {
		found(t);
		t->reported = s->phase;
		runner_found(t, s, found_phase(s));
		return;
	}
	report_phase(t, s);
	if (ran_hooks && !t->runs_hooks && s->phase == SHIM_RUNNING)
		report_state(t, RUNNER_HOOKS_ENDED, s);
}

static void
on_probed(struct runner_task *t, const struct shim_event *v)
{
	char text[SHIM_TEXT_MAX + 1];
	const struct runner_report report = {
		.event = RUNNER_PROBED,
		.task_id = t->id,
		.probe_id = v->probe_id,
		.exit_code = v->probe_code,
		.timed_out = v->probe_timed_out != 0,
		.frozen = v->type == SHIM_PROBE_VOID,
		.err = text,
	};

	memcpy(text, v->text, v->text_len);
	text[v->text_len] = '\0';
	t->r->c.report(t->r->c.ctx, &report);
}

static void
on_leased(struct runner_task *t, const struct shim_event *v)
{
	const struct runner_report report = {
		.event = RUNNER_LEASED,
		.task_id = t->id,
		.lease_ms = v->probe_code != 0
				    ? (uint64_t)(v->probe_code / NS_PER_MS)
				    : LEASE_ENDLESS,
	};

	t->r->c.report(t->r->c.ctx, &report);
}

/* ---- the connection ------------------------------------------------------ */

void
runner_disconnect(struct runner_task *t)
{
	if (t->fd < 0)
		return;
	ev_io_stop(t->r->c.loop, &t->io);
	fs_closep(&t->fd);
	fence_close(&t->fence);
	api_socket_close(&t->api);
}

static void
on_end(struct runner_task *t)
{
	struct err e;

	runner_disconnect(t);
	/* the shim may only have closed the connection because we read too
	 * slowly */
	if (runner_connect(t, &e) < 0)
		runner_settle(t);
	else
		runner_send_lease(t, NULL); /* the last one may be lost */
}

static void
on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct runner_task *t = container_of(io, struct runner_task, io);
	static struct shim_event v;

	(void)loop;
	(void)revents;
	/* the report may cause an order for this task, but never frees it */
	for (int i = 0; i < EVENTS_PER_TURN && t->fd >= 0; i++) {
		size_t count;
		int api;
		ssize_t n = fd_receive(t->fd, &v, sizeof(v), &api, 1, &count);

		if (n == -EAGAIN || n == -EINTR)
			return;
		if (count > 0)
			api_socket_open(&t->api, api);
		if (n <= 0) {
			on_end(t);
			return;
		}
		if (!shim_event_valid(&v, (size_t)n))
			continue;
		if (v.type == SHIM_STATE)
			on_state(t, &v.state);
		else if (v.type == SHIM_OOM)
			report_state(t, RUNNER_OOM, &v.state);
		else if (v.type == SHIM_LEASED)
			on_leased(t, &v);
		else
			on_probed(t, &v);
	}
}

int
runner_connect(struct runner_task *t, struct err *e)
{
	int fd = fd_connect_in(t->dir, e);

	if (fd < 0)
		return fd;
	t->fd = fd;
	ev_io_init(&t->io, on_readable, fd, EV_READ);
	ev_io_start(t->r->c.loop, &t->io);
	return 0;
}

void
runner_send(struct runner_task *t, const struct shim_request *q)
{
	size_t len = SHIM_REQUEST_HEAD + q->text_len;

	/* EPIPE: the shim is dead, which on_readable() will notice */
	if (send(t->fd, q, len, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 &&
	    errno != EPIPE)
		fprintf(stderr, "task %s: cannot send to its supervisor: %s\n",
			t->id, strerror(errno));
}

/* ---- without a shim ------------------------------------------------------ */

static bool
is_released(const struct runner_task *t)
{
	char path[PATH_MAX];
	struct err e;

	return fs_path(path, sizeof(path), &e, "%s/runc/%s", t->r->c.run,
		       t->id) == 0 &&
	       !fs_exists(path);
}

static void
settle_found(struct runner_task *t, struct shim_state *s, bool known)
{
	enum runner_phase phase = RUNNER_PHASE_GONE;

	found(t);
	if (known && s->phase == SHIM_EXITED)
		phase = RUNNER_PHASE_EXITED;
	t->reported = phase == RUNNER_PHASE_EXITED ? SHIM_EXITED : SHIM_FAILED;
	runner_found(t, s, phase);
	if (phase == RUNNER_PHASE_EXITED && !is_released(t) &&
	    !t->remove_wanted)
		runner_spawn_cleaner(t, CLEANER_KEEP);
}

void
runner_settle(struct runner_task *t)
{
	struct shim_state s = { 0 };
	struct err e;
	bool known = shim_state_read(t->dir, &s, &e) == 0;
	bool ended =
		known && (s.phase == SHIM_EXITED || s.phase == SHIM_FAILED);

	runner_turn_done(t);
	if (t->remove_wanted) {
		runner_spawn_cleaner(t, CLEANER_REMOVE);
		return;
	}
	if (t->finding) {
		settle_found(t, &s, known);
		return;
	}
	if (ended)
		report_phase(t, &s);
	/* the callback may have asked for the removal */
	if (!t->remove_wanted && (!ended || !is_released(t)))
		runner_spawn_cleaner(t, CLEANER_KEEP);
}

/*
 * The shim is running but does not answer, for example because it compresses a
 * large log or the disk is slow. Its last written state is used, and it may
 * continue. A shim that is still preparing its container is ended instead,
 * since nothing is lost.
 */
void
runner_find_silent(struct runner_task *t)
{
	struct shim_state s;
	struct err e;

	if (shim_state_read(t->dir, &s, &e) == 0)
		on_state(t, &s);
	if (!t->finding)
		return;
	runner_disconnect(t);
	runner_settle(t);
}

/* Reports a failure if the container was still being prepared, otherwise its
 * end. */
static void
report_killed(struct runner_task *t)
{
	struct shim_state s = { 0 };
	struct err e;

	if (shim_state_read(t->dir, &s, &e) < 0 ||
	    (s.phase != SHIM_EXITED && s.phase != SHIM_FAILED)) {
		s.magic = SHIM_MAGIC;
		s.phase = SHIM_EXITED;
		s.exit_code = 128 + SIGKILL;
		snprintf(s.err, sizeof(s.err), "supervisor was killed");
	}
	if (t->reported < SHIM_CREATED && s.phase == SHIM_EXITED &&
	    s.err[0] != '\0')
		s.phase = SHIM_FAILED;
	report_phase(t, &s);
}

/* After a failed removal the task is forgotten, as after a restart of the
 * daemon: a later order or the next daemon removes it. */
static void
removal_ended(struct runner_task *t, int code)
{
	const struct runner_report removed = {
		.event = RUNNER_REMOVED,
		.task_id = t->id,
	};

	if (code == 0) {
		report_later(t->r, &removed);
	} else {
		fprintf(stderr,
			"task %s was not cleaned up (code %d): see "
			"%s/shim.log\n",
			t->id, code, t->dir);
		report_failed(t->r, t->id, "it could not be cleaned up");
	}
	runner_task_free(t);
}

void
runner_cleaned(struct runner_task *t, enum cleaner_mode mode, int code)
{
	if (code == CHILD_KILLED) { /* how far it got is unknown */
		runner_settle_later(t);
		return;
	}
	if (mode == CLEANER_REMOVE) {
		removal_ended(t, code);
		return;
	}
	report_killed(t);
	if (t->remove_wanted)
		runner_spawn_cleaner(t, CLEANER_REMOVE);
}
