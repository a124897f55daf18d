/*
 * life.c - the life cycle of one task on this node: compares what the managers
 * want with what the runner reports, and gives the next order.
 */
#include <stdio.h>
#include <errno.h>

#include "core/agent/agent_impl.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/base/mem.h"
#include "core/protocol/stack.h"

void
life_enter(struct agent *a, struct local_task *lt, enum local_phase phase)
{
	bool had_ports = local_task_is_live(lt) && lt->r.ports.count > 0;

	lt->r.phase = phase;
	lt->row_dirty = true;
	lt->drain_ms = UINT64_MAX;
	lt->is_missing_contents = lt->lets_go = false;
	lt->refreshing_at = 0;
	if (phase > PHASE_PREPARING) {
		mem_free(lt->pull_error);
		lt->pull_error = NULL;
	}
	if (!local_task_is_live(lt))
		plug_out(a, lt);
	if (had_ports && !local_task_is_live(lt))
		out_ports(a);
}

/* Keeps the last results: they are shown until the container is removed. */
static void
end_health(struct local_task *lt)
{
	lt->health = (struct health){
		.next_ms = UINT64_MAX,
		.streak = lt->health.streak,
	};
}

void
life_end(struct agent *a, struct local_task *lt)
{
	check(task_state_ended(lt->r.status.state));
	end_health(lt);
	life_enter(a, lt, PHASE_ENDED);
}

/* ---- orders ------------------------------------------------------------- */

bool
life_is_unwanted(const struct agent *a, const struct local_task *lt)
{
	return a->leaving || !lt->assigned || lt->abandoned ||
	       lt->task->desired_state >= TASK_SHUTDOWN;
}

void
life_order_stop(struct agent *a, struct local_task *lt)
{
	if (lt->r.phase == PHASE_RUNNING)
		event_emit_stop_signal(a, lt, NULL);
	life_enter(a, lt, PHASE_STOPPING);
	out_stop(a, lt, NULL, -1);
}

void
life_order_remove(struct agent *a, struct local_task *lt)
{
	struct runner_order *o;

	lt->spares_layer = layer_lasts(a, lt);
	lt->comes_back = (standalone_is(lt) || lt->spares_layer) &&
			 !life_is_unwanted(a, lt) &&
			 !task_state_ended(lt->r.status.state);
	/* Even a damaged record says that the files are a user's. */
	lt->keeps = lt->task == NULL ? lt->has_record
				     : !lt->comes_back && kept_is_due(lt);
	life_enter(a, lt, PHASE_REMOVING);
	lt->retry_ms = UINT64_MAX;
	o = out_order(a, lt, RUNNER_REMOVE, NULL);
	o->keep_files = lt->comes_back || lt->keeps || lt->spares_layer;
	o->keep_log = lt->task != NULL && !str_empty(lt->task->service_id) &&
		      !a->leaving && !o->keep_files;
	o->keep_layer = o->keep_log && layer_is_worth_keeping(lt);
	if (!o->keep_files)
		unnamed_order_keeping(lt, o, &a->out_arena);
	if (o->keep_log || o->kept.count > 0)
		o->names = prepare_names(a, lt, &a->out_arena);
}

static void fail_and_stop(struct agent *a, struct local_task *lt,
			  const char *why);

static void
order_start(struct agent *a, struct local_task *lt)
{
	const char *why =
		standalone_is(lt) ? addresses_taken_port(a, lt) : NULL;

	if (why != NULL) {
		fail_and_stop(a, lt, why);
		return;
	}
	if (standalone_is(lt) && lt->internal &&
	    !view_is_internal(a->view, lt->task)) {
		/* It was connected to another network since it was prepared. */
		life_order_remove(a, lt);
		return;
	}
	lt->r.frozen = lt->r.unclaimed = false;
	status_set(a, lt, TASK_STARTING, "starting", "");
	life_enter(a, lt, PHASE_STARTING);
	if (lt->task->stands_by && lt->r.ports.count > 0)
		out_ports(a);
	lt->lease_ms = lt->leased_ms = LEASE_ENDLESS;
	lt->extension_ms = 0;
	writers_pass_lease(a, lt);
	out_order(a, lt, RUNNER_START, NULL);
}

static void
order_prepare(struct agent *a, struct local_task *lt, struct task *expanded)
{
	status_set(a, lt, TASK_PREPARING, "preparing", "");
	life_enter(a, lt, PHASE_PREPARING);
	lt->status_dirty |= lt->task->refreshed_at != 0;
	lt->r.status.refreshed_at = lt->task->refreshed_at;
	lt->r.status.refresh_err = NULL;
	lt->r.ordered = true;
	lt->internal = view_is_internal(a->view, lt->task);
	if (lt->r.ports.count > 0)
		out_ports(a);
	prepare_fill(a, lt, expanded,
		     out_order(a, lt, RUNNER_PREPARE, expanded));
}

static void
prepare(struct agent *a, struct local_task *lt)
{
	struct task *expanded = object_clone(lt->task);
	struct err e;

	status_set(a, lt, TASK_ACCEPTED, "accepted", "");
	if (prepare_furnish(a, lt, expanded, &e) == 0) {
		order_prepare(a, lt, expanded);
		return;
	}
	object_unref(expanded);
	if (standalone_fails(a, lt, e.msg))
		return;
	status_fail(a, lt, e.msg);
	life_end(a, lt);
}

/* ---- towards the desired state ------------------------------------------ */

static void
forget(struct agent *a, struct local_task *lt)
{
	out_forgotten(a, lt->id);
	local_task_drop(a, lt);
}

/* The dispatcher sends a network with the first task that needs it. If the
 * manager dies in between, the task arrives without its network and waits. */
static void
wait_for(struct agent *a, struct local_task *lt, const char *network)
{
	char text[80];

	snprintf(text, sizeof(text), "waiting for network %s", network);
	if (lt->r.status.state == TASK_PREPARING &&
	    str_eq(lt->r.status.message, text))
		return;
	status_set(a, lt, TASK_PREPARING, arena_strdup(&lt->arena, text), "");
}

static void
step_new(struct agent *a, struct local_task *lt)
{
	const char *missing = plug_missing(a, lt);

	if (life_is_unwanted(a, lt)) {
		status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
		life_end(a, lt);
	} else if (missing != NULL) {
		wait_for(a, lt, missing);
	} else if (gate_lets_prepare(a, lt)) {
		prepare(a, lt);
	}
}

/* A task that peers still connect to keeps running until they stop, or for
 * plug_drain_ms(). */
static void
step_running(struct agent *a, struct local_task *lt)
{
	if (!life_is_unwanted(a, lt))
		return;
	if (!plug_drains(a, lt) || lt->drain_ms <= a->now.mono_ms) {
		if (!follow_delays_stop(a, lt))
			life_order_stop(a, lt);
	} else if (lt->drain_ms == UINT64_MAX) {
		lt->drain_ms = a->now.mono_ms + plug_drain_ms(lt);
	}
}

void
agent_discard(struct agent *a, const char *task_id, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt == NULL)
		return;
	lt->discarded = true;
	life_step(a, lt);
}

/* Returns true if lt was freed. */
static bool
step_ended(struct agent *a, struct local_task *lt)
{
	if ((lt->assigned && !a->leaving && !lt->discarded) ||
	    (lt->r.kept && kept_is_due(lt)))
		return false;
	if (lt->r.ordered) {
		life_order_remove(a, lt);
		return false;
	}
	if (lt->assigned && !a->leaving)
		return false;
	forget(a, lt);
	return true;
}

/* The task ended without a manager in reach. If one is back, it decides. */
static void
step_waiting(struct agent *a, struct local_task *lt)
{
	if (!life_is_unwanted(a, lt) && (a->alone || standalone_is(lt))) {
		if (lt->restart_ms > a->now.mono_ms)
			return;
		lt->r.unhealthy = false;
		life_order_remove(a, lt);
		return;
	}
	if (life_is_unwanted(a, lt))
		status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
	else if (!str_empty(lt->r.status.err))
		status_fail_again(a, lt);
	else
		status_end(a, lt);
	life_end(a, lt);
}

/* If lt's end may be undone (see agent_restart_unreported()), makes lt wait for
 * its restart and returns true. */
bool
life_revive(struct agent *a, struct local_task *lt)
{
	int state = lt->r.status.state;

	if (standalone_is(lt) || lt->r.phase != PHASE_ENDED ||
	    lt->r.started_at == 0 || lt->r.ended_unready ||
	    (state != TASK_COMPLETE && state != TASK_FAILED))
		return false;
	lt->r.status.state = TASK_RUNNING;
	if (!local_restart_is_due(a, lt)) {
		lt->r.status.state = state;
		return false;
	}
	lt->r.status.last_lines = (struct strings){ 0 };
	lt->status_dirty = false;
	out_flush(a, lt);
	return true;
}

void
life_step(struct agent *a, struct local_task *lt)
{
	if (!a->scanned || lt->task == NULL)
		return;
	standalone_await_start(a, lt);
	if (follow_is_orphan(a, lt))
		life_order_stop(a, lt);
	if (lt->r.phase == PHASE_NEW)
		step_new(a, lt);
	if (lt->r.phase == PHASE_WAITING)
		step_waiting(a, lt);
	switch ((enum local_phase)lt->r.phase) {
	case PHASE_READY:
		if (life_is_unwanted(a, lt))
			life_order_stop(a, lt);
		else if (lt->task->desired_state >= TASK_RUNNING &&
			 standalone_wanted(lt) && gate_lets_start(a, lt))
			order_start(a, lt);
		break;
	case PHASE_RUNNING:
		unnamed_rescue(a, lt);
		refresh_order(a, lt);
		step_running(a, lt);
		break;
	case PHASE_PREPARING:
	case PHASE_PLUGGING:
	case PHASE_STARTING:
		if (life_is_unwanted(a, lt))
			life_order_stop(a, lt);
		break;
	case PHASE_ENDED:
		if (step_ended(a, lt))
			return;
		break;
	case PHASE_NEW:
	case PHASE_STOPPING:
	case PHASE_REMOVING:
	case PHASE_WAITING:
		break;
	}
	out_flush(a, lt);
}

/* ---- reports of the runner ---------------------------------------------- */

static void
keep_image_check(struct local_task *lt, const struct healthcheck *check)
{
	if (check == NULL || lt->task == NULL)
		return;
	lt->r.image_check = arena_alloc(&lt->arena, sizeof(*lt->r.image_check));
	model_copy(&healthcheck_type, check, &lt->arena, lt->r.image_check);
}

static void
keep_image(struct local_task *lt, const struct runner_report *r)
{
	keep_image_check(lt, r->image_healthcheck);
	if (r->image == NULL || lt->task == NULL)
		return;
	lt->r.image = arena_alloc(&lt->arena, sizeof(*lt->r.image));
	model_copy(&runner_image_type, r->image, &lt->arena, lt->r.image);
}

static void
ready(struct agent *a, struct local_task *lt)
{
	status_set(a, lt, TASK_READY, "prepared", "");
	if (standalone_is(lt)) /* clients attach before it is started */
		status_container(lt);
	life_enter(a, lt, PHASE_READY);
}

/* The task has failed, but its container may exist or still appear. Stops it;
 * the task keeps its address until that is done. */
static void
fail_and_stop(struct agent *a, struct local_task *lt, const char *why)
{
	if (standalone_fails(a, lt, why))
		return;
	status_fail(a, lt, why);
	if (lt->r.ports.count > 0)
		out_ports(a);
	life_order_stop(a, lt);
}

static void
prepared(struct agent *a, struct local_task *lt, const struct runner_report *r)
{
	const char *refusal;

	if (lt->r.phase != PHASE_PREPARING)
		return;
	keep_image(lt, r);
	status_pin(a, lt);
	lt->r.status.outdated = arena_strdup(&lt->arena, r->outdated);
	lt->r.status.conflict = arena_strdup(&lt->arena, r->conflict);
	unnamed_report(lt);
	refusal = unnamed_refusal(lt, &a->out_arena);
	if (refusal != NULL) {
		lt->r.status.unnamed = (struct strings){ 0 }; /* unused */
		fail_and_stop(a, lt, refusal);
		lt->r.status.reason = reason_name(REASON_MISSING_DATA);
		return;
	}
	if (r->pid != 0 && !lt->comes_back)
		event_emit(a, lt, "create");
	lt->comes_back = false;
	life_plug(a, lt, r->pid, r->pid_born);
}

void
life_runs(struct agent *a, struct local_task *lt, int64_t pid,
	  int64_t started_at)
{
	const struct container_spec *c = lt->task->spec.container;
	struct healthcheck merged = health_merge(
		c != NULL ? c->healthcheck : NULL, lt->r.image_check);
	int64_t age = a->now.wall_ns - started_at;

	lt->r.container.pid = pid;
	lt->r.started_at = started_at;
	unnamed_report(lt); /* an earlier release may have prepared it */
	status_container(lt);
	lt->status_dirty = true;
	if (lt->r.phase == PHASE_STOPPING)
		return;
	life_enter(a, lt, PHASE_RUNNING);
	health_log_clear(&lt->health_log);
	/* A later assignment replaces lt->task while the container runs. */
	merged.test = strings_copy(&merged.test, &lt->arena);
	health_begin(&lt->health, &merged, a->now.mono_ms,
		     age > 0 ? (uint64_t)(age / NS_PER_MS) : 0);
	status_hurry_health(a, lt);
	if (lt->r.frozen)
		health_hold(&lt->health);
	status_health(a, lt);
	if (lt->health.state != HEALTH_NONE)
		return;
	if (lt->runs_hooks && !standalone_is(lt) &&
	    lt->r.status.state < TASK_RUNNING) {
		status_set(a, lt, TASK_STARTING, "starting",
			   "waiting for its post_start hooks");
		return;
	}
	status_set(a, lt, TASK_RUNNING, lt->r.frozen ? "paused" : "started",
		   "");
	if (lt->r.frozen && lt->r.status.state == TASK_RUNNING)
		lt->r.status.reason = reason_name(REASON_PAUSED);
	/* The container may be older than this daemon. */
	lt->r.status.timestamp = started_at;
}

/* If lt is to be restarted here, releases its ports and networks as
 * life_enter() does, and returns true. */
bool
life_waits_alone(struct agent *a, struct local_task *lt)
{
	bool had_ports = local_task_is_live(lt) && lt->r.ports.count > 0;

	if (standalone_is(lt) ? !standalone_rests(a, lt)
			      : !local_restart_is_due(a, lt))
		return false;
	plug_out(a, lt);
	end_health(lt);
	if (had_ports)
		out_ports(a);
	return true;
}

void
life_exited(struct agent *a, struct local_task *lt,
	    const struct runner_report *r)
{
	bool restart;

	if (!local_task_is_live(lt))
		return;
	if (task_state_ended(lt->r.status.state) && r->started_at == 0) {
		life_end(a, lt); /* it had failed before it ever ran */
		return;
	}
	lt->r.container.pid = 0;
	lt->r.container.exit_code = r->exit_code;
	lt->r.finished_at = r->finished_at;
	lt->r.oom_killed = r->oom_killed;
	if (lt->r.started_at == 0)
		lt->r.started_at = r->started_at;
	status_container(lt);
	event_emit_end(a, lt, lt->r.phase == PHASE_STOPPING || lt->stop_asked);
	restart = lt->restart_asked;
	lt->stop_asked = lt->restart_asked = false;
	if (lt->r.phase == PHASE_STOPPING && !lt->r.unhealthy) {
		if (follow_comes_back(a, lt))
			return;
		status_shutdown(a, lt, follow_reason(a, lt));
	} else if (life_waits_alone(a, lt)) {
		return;
	} else if (restart) {
		status_shutdown(a, lt, REASON_RESTARTED);
	} else {
		status_end(a, lt);
		status_last_lines(lt, &r->last_lines);
	}
	life_end(a, lt);
}

/*
 * Called when the task's network namespace exists. Until the managers have sent
 * the networks, the kernel is not configured: a task without networks does not
 * wait for its resolver then. pid 0 means that the container could not be
 * created: the START order will fail with the reason, which the supervisor
 * knows.
 */
void
life_plug(struct agent *a, struct local_task *lt, int64_t pid, uint64_t born)
{
	if (pid == 0)
		ready(a, lt);
	else if (!plug_in(a, lt, pid, born))
		fail_and_stop(
			a, lt,
			"the container runner reported an invalid process ID");
	else if (!plug_has_resolver(lt) ||
		 (!a->networked && lt->task->networks.count == 0))
		ready(a, lt);
	else
		life_enter(a, lt, PHASE_PLUGGING);
}

static void
failed(struct agent *a, struct local_task *lt, const char *why)
{
	if (lt->r.phase == PHASE_REMOVING) {
		lt->retry_ms = a->now.mono_ms + REMOVE_RETRY_MS;
		return;
	}
	if (!local_task_is_live(lt))
		return;
	if (lt->r.phase != PHASE_STOPPING) {
		fail_and_stop(a, lt, why);
		return;
	}
	if (!task_state_ended(lt->r.status.state) && lt->r.unhealthy)
		status_fail(a, lt, why);
	else
		status_set(a, lt, TASK_SHUTDOWN, "shutdown", why);
	life_end(a, lt);
}

static void
missing(struct agent *a, struct local_task *lt, const struct runner_report *r)
{
	const char *host = a->description->hostname;
	struct err e;

	if (lt->r.phase == PHASE_RUNNING)
		refresh_report(lt, r);
	if (lt->r.phase != PHASE_PREPARING)
		return;
	lt->is_missing_contents =
		r->contents.count > 0 || lt->pull_error == NULL;
	if (lt->is_missing_contents)
		return;
	(void)err_set(&e, -ENOENT, "No such image: %s%s%s%s%s",
		      str_or(lt->task->spec.container->image, ""),
		      str_empty(host) ? "" : " on ", str_or(host, ""),
		      *lt->pull_error != '\0' ? ": " : "", lt->pull_error);
	if (r->files.count > 0)
		(void)err_set(&e, -ENOENT,
			      "the project's files are not available on %s; if "
			      "no host has them, deploy again from the project "
			      "directory: %s",
			      str_or(host, "this host"),
			      str_or(lt->pull_error, r->files.v[0]));
	fail_and_stop(a, lt, e.msg);
}

const struct task *
agent_awaiting_contents(const struct agent *a, const char *task_id)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt != NULL && lt->is_missing_contents ? lt->task : NULL;
}

void
agent_supplied(struct agent *a, const char *task_id, const char *pull_error,
	       struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt == NULL || !lt->is_missing_contents)
		return;
	mem_free(lt->pull_error);
	lt->pull_error = mem_strdup(pull_error);
	lt->is_missing_contents = false;
	if (lt->r.phase == PHASE_PREPARING)
		life_enter(a, lt, PHASE_NEW);
	life_step(a, lt);
}

/* A health check waits for the hooks, and then decides. */
static void
hooks_ended(struct agent *a, struct local_task *lt)
{
	lt->runs_hooks = false;
	if (lt->r.phase == PHASE_RUNNING && lt->health.state == HEALTH_NONE &&
	    lt->r.status.state < TASK_RUNNING)
		status_set(a, lt, TASK_RUNNING, "started", "");
}

/* Returns true if lt was freed. */
static bool
removed(struct agent *a, struct local_task *lt)
{
	if (lt->r.phase != PHASE_REMOVING)
		return false;
	if ((lt->comes_back && life_is_unwanted(a, lt)) ||
	    (lt->spares_layer && !layer_lasts(a, lt))) {
		life_order_remove(a, lt); /* its files, too, unless kept */
		return false;
	}
	if (lt->keeps && lt->task != NULL) {
		kept_rest(a, lt);
		return false;
	}
	if (lt->task != NULL && !lt->comes_back && !lt->spares_layer) {
		event_emit(a, lt, "destroy");
		volumes_forget(a, lt);
	}
	lt->r.ordered = lt->comes_back || lt->spares_layer;
	lt->retry_ms = UINT64_MAX;
	if (!lt->assigned || a->leaving || lt->task == NULL) {
		forget(a, lt);
		return true;
	}
	local_task_tidy(lt);
	life_enter(a, lt,
		   task_state_ended(lt->r.status.state) ? PHASE_ENDED
							: PHASE_NEW);
	return false;
}

static void
found(struct local_task *lt, const struct runner_report *r)
{
	if (r->has_record)
		kept_found(lt, &r->record);
	keep_image(lt, r);
	lt->found = r->phase;
	lt->has_lease |= r->has_lease;
	lt->cannot_extend = r->cannot_extend;
	lt->runs_hooks = r->runs_hooks;
	lt->found_pid = r->pid;
	lt->found_born = r->pid_born;
	lt->found_started_at = r->started_at;
	lt->found_finished_at = r->finished_at;
	lt->found_code = r->exit_code;
	lt->found_oom = r->oom_killed;
	lt->found_lines = strings_copy(&r->last_lines, &lt->arena);
}

void
life_report(struct agent *a, struct local_task *lt,
	    const struct runner_report *r)
{
	switch (r->event) {
	case RUNNER_PREPARED:
		prepared(a, lt, r);
		break;
	case RUNNER_STARTED:
		if (!local_task_is_live(lt))
			break;
		event_emit(a, lt, "start");
		lt->oom_reported = lt->is_evicted = false;
		lt->runs_hooks = r->runs_hooks;
		life_runs(a, lt, r->pid, r->started_at);
		break;
	case RUNNER_HOOKS_ENDED:
		hooks_ended(a, lt);
		break;
	case RUNNER_EXITED:
		life_exited(a, lt, r);
		break;
	case RUNNER_FAILED:
		failed(a, lt, r->err);
		break;
	case RUNNER_PORT_LOST:
		if (local_task_is_live(lt) && lt->r.phase != PHASE_STOPPING)
			fail_and_stop(a, lt, r->err);
		break;
	case RUNNER_WAITS:
		if (lt->r.phase != PHASE_PREPARING)
			break;
		status_set(a, lt, TASK_PREPARING, "waiting", r->err);
		if (r->is_pull && lt->r.status.state == TASK_PREPARING)
			lt->r.status.reason = reason_name(REASON_PULLING);
		break;
	case RUNNER_MISSING:
		missing(a, lt, r);
		break;
	case RUNNER_PROBED:
		probe_report(a, lt, r);
		break;
	case RUNNER_OOM:
		event_emit(a, lt, "oom");
		lt->oom_reported = true;
		status_oom(a, lt);
		break;
	case RUNNER_LEASED:
		lt->leased_ms = r->lease_ms;
		break;
	case RUNNER_UNUSED:
		lt->drained = true;
		break;
	case RUNNER_LISTENS:
		listen_report(a, lt);
		break;
	case RUNNER_REFRESHED:
		refresh_report(lt, r);
		break;
	case RUNNER_FROZEN:
		freeze_report(a, lt, r);
		break;
	case RUNNER_REMOVED:
		if (removed(a, lt))
			return;
		break;
	case RUNNER_FOUND:
		found(lt, r);
		return; /* adopt_task() handles it, after SCANNED */
	case RUNNER_SCANNED:
		unreachable();
	}
	life_step(a, lt);
}

/* ---- networks ----------------------------------------------------------- */

void
life_plugged(struct agent *a, struct local_task *lt,
	     const struct network_progress *progress)
{
	if (lt->r.phase != PHASE_PLUGGING || !plug_is_done(a, lt, progress))
		return;
	ready(a, lt);
	life_step(a, lt);
}

/* ---- time --------------------------------------------------------------- */

static uint64_t
plug_end(const struct local_task *lt)
{
	return lt->plug_failed_ms == UINT64_MAX
		       ? UINT64_MAX
		       : lt->plug_failed_ms + PLUG_FAIL_MS;
}

/* A node that leaves the cluster does not retry: the daemon finds the remains
 * when it is started here again. */
static void
remove_again(struct agent *a, struct local_task *lt)
{
	if (!a->leaving) {
		life_order_remove(a, lt);
	} else if (kept_is_due(lt)) {
		kept_rest(a, lt);
		out_flush(a, lt);
	} else {
		forget(a, lt);
	}
}

void
life_tick(struct agent *a, struct local_task *lt)
{
	probe_order(a, lt);
	listen_tick(a, lt);
	if (lt->r.phase == PHASE_REMOVING && lt->retry_ms <= a->now.mono_ms) {
		remove_again(a, lt);
		return;
	}
	if (lt->r.phase == PHASE_PLUGGING && plug_end(lt) <= a->now.mono_ms) {
		fail_and_stop(a, lt, lt->plug_error);
		out_flush(a, lt);
	}
	if (lt->abandon_ms <= a->now.mono_ms ||
	    (lt->r.phase == PHASE_WAITING &&
	     lt->restart_ms <= a->now.mono_ms) ||
	    (lt->r.phase == PHASE_RUNNING && lt->drain_ms <= a->now.mono_ms))
		life_step(a, lt);
}

uint64_t
life_deadline(const struct local_task *lt)
{
	uint64_t at = min_u64(lt->retry_ms, lt->abandon_ms);

	if (lt->r.phase == PHASE_RUNNING && lt->drain_ms == UINT64_MAX)
		at = min_u64(at, lt->health.next_ms);
	at = min_u64(at, listen_deadline(lt));
	if (lt->r.phase == PHASE_WAITING)
		at = min_u64(at, lt->restart_ms);
	if (lt->r.phase == PHASE_PLUGGING)
		at = min_u64(at, plug_end(lt));
	return min_u64(at, lt->drain_ms);
}
