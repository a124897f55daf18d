/* agent.c - the agent's public functions: assignments, runner reports, time. */
#include "core/agent/agent.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/agent/container_impl.h"
#include "core/base/check.h"
#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"

static void
set_subnet(struct agent *a, const char *cidr)
{
	struct ip_net n;

	check(ip_net_parse(cidr, &n) && ip_is_v4(&n.ip));
	check(n.bits >= 96 + 8 && n.bits <= 96 + 29);
	a->subnet_bits = n.bits - 96;
	a->subnet_size = UINT32_C(1) << (32 - a->subnet_bits);
	a->subnet = ip_v4(&n.ip) & ~(a->subnet_size - 1);
}

struct agent *
agent_new(const struct agent_config *config, struct now now)
{
	struct agent *a = mem_new(sizeof(*a));

	a->rand_state = config->rand_state;
	a->node_id = mem_strdup(config->node_id);
	a->root_dir = mem_strdup(str_or(config->root_dir, ""));
	a->description = config->description;
	a->view = config->view;
	if (a->view == NULL)
		a->view = a->own_view =
			view_new(config->node_id, config->egress_subnet);
	a->gate = config->gate;
	a->access = config->access;
	set_subnet(a, config->egress_subnet);
	arena_init(&a->out_arena);
	a->now = now;
	return a;
}

void
agent_free(struct agent *a)
{
	if (a == NULL)
		return;
	for (size_t i = 0; i < a->count; i++)
		local_task_free(a->tasks[i]);
	mem_free(a->tasks);
	out_fini(a);
	view_free(a->own_view);
	mem_free(a->node_id);
	mem_free(a->root_dir);
	mem_free(a);
}

void
agent_take_over(struct agent *a, struct agent *from)
{
	check(a->count == 0);
	check(from->out_at == from->out_count);
	mem_free(a->tasks);
	a->tasks = from->tasks;
	a->count = from->count;
	a->cap = from->cap;
	a->scanned = from->scanned;
	a->due_ms = from->due_ms = 0;
	from->tasks = NULL;
	from->count = from->cap = 0;
	for (size_t i = 0; i < a->count; i++)
		a->tasks[i]->assigned = false;
}

int
agent_load(struct agent *a, const char *task_id, const void *row, size_t len,
	   struct err *e)
{
	struct local_task *lt;
	int r;

	if (a->count >= LOCAL_TASKS_MAX)
		return err_set(e, -E2BIG, "more than %d tasks are stored",
			       LOCAL_TASKS_MAX);
	if (local_task_find(a, task_id) != NULL)
		return err_set(e, -EEXIST, "task %s is stored twice", task_id);
	lt = local_task_add(a, task_id);
	r = local_task_unpack(lt, row, len, e);
	if (r < 0) {
		local_task_drop(a, lt);
		return err_wrap(e, r, "the stored task %s cannot be read",
				task_id);
	}
	lt->r.status.container = &lt->r.container;
	lt->assigned = !lt->r.kept; /* until a manager sends the assignments */
	return 0;
}

/* ---- assignments -------------------------------------------------------- */

/* Adds a task that this node does not know. A task that has ended needs
 * nothing. */
static void
assign_new(struct agent *a, const struct task *t)
{
	struct local_task *lt;

	if (task_state_ended(t->status.state) || a->count >= LOCAL_TASKS_MAX)
		return;
	lt = local_task_add(a, t->head.id);
	local_task_set_task(lt, t);
	lt->assigned = true;
	lt->r.status.state = t->status.state;
	lt->r.unclaimed = t->standalone != NULL && t->standalone->for_run;
	if (t->status.state >= TASK_STARTING)
		adopt_lost(a, lt);
	life_step(a, lt);
}

static bool
has_new_routes(const struct local_task *lt, const struct task *t)
{
	return lt->task != NULL &&
	       !routes_same_ports(lt->task->endpoint, t->endpoint);
}

/* Without a service, the name and the networks of a task can change, and the
 * role of a system task. */
static bool
was_changed(const struct local_task *lt, const struct task *t)
{
	return (standalone_is(lt) || has_new_routes(lt, t) ||
		(lt->task != NULL && !str_empty(t->system))) &&
	       t->spec_version > lt->task->spec_version;
}

static void
rename_to(struct agent *a, struct local_task *lt, const char *name)
{
	const char *old = lt->r.name;

	if (str_empty(old) || str_eq(old, name))
		return;
	lt->r.name = arena_strdup(&lt->arena, name);
	event_emit_rename(a, lt, old);
}

static void
assign(struct agent *a, const struct task *t)
{
	struct local_task *lt = local_task_find(a, t->head.id);

	if (lt == NULL) {
		assign_new(a, t);
		return;
	}
	lt->assigned = true;
	kept_reclaim(a, lt, t);
	if (was_changed(lt, t)) {
		if (standalone_is(lt) || has_new_routes(lt, t))
			view_task_change(a->view, t);
		rename_to(a, lt, t->name);
	}
	if (lt->task == NULL || t->desired_state > lt->task->desired_state ||
	    ((t->rescued_at != lt->task->rescued_at ||
	      t->refreshed_at > lt->task->refreshed_at) &&
	     t->desired_state == lt->task->desired_state) ||
	    was_changed(lt, t)) {
		local_task_set_task(lt, t);
		lt->row_dirty = true;
	}
	if (t->status.state < lt->r.status.state)
		lt->status_dirty = true; /* the managers do not know it yet */
	/* It has already run here, but this node has lost the record. */
	lt->abandoned |= task_state_ended(t->status.state) &&
			 lt->r.status.state < TASK_STARTING &&
			 !standalone_is(lt);
	life_step(a, lt);
}

void
agent_assign(struct agent *a, const struct task *t, struct now now)
{
	out_begin(a, now);
	check(a->scanned);
	assign(a, t);
}

static void
unassign(struct agent *a, struct local_task *lt)
{
	lt->assigned = false;
	life_step(a, lt);
}

void
agent_unassign(struct agent *a, const char *task_id, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt != NULL)
		unassign(a, lt);
}

static int
by_id(const void *x, const void *y)
{
	const struct task *a = *(const struct task *const *)x;
	const struct task *b = *(const struct task *const *)y;

	return strcmp(a->head.id, b->head.id);
}

/* Both lists are sorted by task ID, so one pass finds the tasks that are no
 * longer assigned. */
static void
unassign_others(struct agent *a, const struct task *const *sorted, size_t count)
{
	size_t at = count;

	for (size_t i = a->count; i > 0; i--) {
		struct local_task *lt = a->tasks[i - 1];

		while (at > 0 && strcmp(sorted[at - 1]->head.id, lt->id) > 0)
			at--;
		if (at == 0 || !str_eq(sorted[at - 1]->head.id, lt->id))
			unassign(a, lt);
	}
}

void
agent_assign_all(struct agent *a, const struct task *const *set, size_t count,
		 struct now now)
{
	const struct task **sorted = mem_new_array(count + 1, sizeof(*sorted));

	out_begin(a, now);
	check(a->scanned);
	for (size_t i = 0; i < count; i++)
		sorted[i] = set[i];
	qsort(sorted, count, sizeof(*sorted), by_id);
	unassign_others(a, sorted, count);
	for (size_t i = 0; i < count; i++)
		assign(a, sorted[i]);
	mem_free(sorted);
}

/* Retries tasks that wait for a network, or for another task to detach the same
 * process from it. */
static void
step_new(struct agent *a)
{
	for (size_t i = a->count; i > 0; i--)
		if (a->tasks[i - 1]->r.phase == PHASE_NEW)
			life_step(a, a->tasks[i - 1]);
}

/* ---- reports ------------------------------------------------------------ */

static void
scanned(struct agent *a)
{
	bool ports = false;

	a->scanned = true;
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		ports |= local_task_is_live(lt) && lt->r.ports.count > 0;
		a->has_followers |=
			lt->task != NULL && !str_empty(lt->task->owner_id);
	}
	if (ports)
		out_ports(a);
	for (size_t i = a->count; i > 0; i--)
		adopt_task(a, a->tasks[i - 1]);
	gate_retry(a);
}

void
agent_report(struct agent *a, const struct runner_report *r, struct now now)
{
	bool attachment;
	struct local_task *lt;

	out_begin(a, now);
	if (r->event == RUNNER_SCANNED) {
		scanned(a);
		return;
	}
	if (r->task_id == NULL) {
		/* A port of the routing mesh: no task fails because of it, and
		 * the port's owner has logged the error. */
		check(r->event == RUNNER_PORT_LOST);
		return;
	}
	lt = local_task_find(a, r->task_id);
	if (lt == NULL) {
		if (r->event != RUNNER_FOUND || a->count >= LOCAL_TASKS_MAX)
			return;
		/* A container without a task: adopt_task() removes it. */
		lt = local_task_add(a, r->task_id);
	}
	attachment = lt->task != NULL && lt->task->spec.attachment != NULL;
	life_report(a, lt, r);
	if (attachment)
		step_new(a);
	gate_retry(a);
}

void
agent_tick(struct agent *a, struct now now)
{
	out_begin(a, now);
	for (size_t i = a->count; i > 0; i--)
		life_tick(a, a->tasks[i - 1]);
}

void
agent_alone(struct agent *a, bool alone, struct now now)
{
	out_begin(a, now);
	if (a->alone == alone)
		return;
	a->alone = alone;
	for (size_t i = a->count; i > 0; i--)
		life_step(a, a->tasks[i - 1]);
}

bool
agent_restart_unreported(struct agent *a, const char *task_id, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	return lt != NULL && a->alone &&
	       (follow_revive(a, lt) || life_revive(a, lt));
}

void
agent_report_all(struct agent *a, struct now now)
{
	out_begin(a, now);
	for (size_t i = 0; i < a->count; i++) {
		struct local_task *lt = a->tasks[i];

		if (!lt->assigned || lt->r.status.state < TASK_ACCEPTED)
			continue;
		lt->status_dirty = true;
		out_flush(a, lt);
	}
}

/* ---- networks ----------------------------------------------------------- */

void
agent_networks(struct agent *a, struct now now)
{
	struct view_mesh mesh = view_mesh(a->view);

	out_begin(a, now);
	a->networked = true;
	if (mesh.version != a->mesh_version) {
		a->mesh_version = mesh.version;
		out_ports(a);
	}
	step_new(a);
}

void
agent_plugged(struct agent *a, const struct network_progress *progress,
	      struct now now)
{
	out_begin(a, now);
	for (size_t i = a->count; i > 0; i--)
		life_plugged(a, a->tasks[i - 1], progress);
}

void
agent_drained(struct agent *a, const char *task_id, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);

	out_begin(a, now);
	if (lt == NULL)
		return;
	plug_drained(a, lt);
	life_step(a, lt);
}

uint64_t
agent_deadline(struct agent *a)
{
	uint64_t at = UINT64_MAX;

	if (a->due_ms != 0)
		return a->due_ms;
	/* No task takes a step before the runner has reported what it found. */
	for (size_t i = 0; i < a->count && a->scanned; i++)
		at = min_u64(at, life_deadline(a->tasks[i]));
	a->due_ms = at;
	return at;
}

void
agent_leave(struct agent *a, struct now now)
{
	out_begin(a, now);
	a->leaving = true;
	for (size_t i = a->count; i > 0; i--)
		life_step(a, a->tasks[i - 1]);
}

void
agent_stay(struct agent *a)
{
	a->leaving = false;
}

void
agent_images(const struct agent *a, struct arena *arena, struct strings *ret)
{
	*ret = (struct strings){ 0 };
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		bool ended = task_state_ended(lt->r.status.state);
		struct strings files;

		if (lt->task == NULL || lt->task->spec.container == NULL ||
		    (ended && !kept_is_due(lt)))
			continue;
		if (!ended)
			strings_add(ret, arena,
				    agent_image_of(a, lt->task, arena));
		files = secret_data_images(lt->task->spec.container, arena);
		for (uint32_t k = 0; k < files.count; k++)
			strings_add(ret, arena, files.v[k]);
		/* The image's name may have moved to a newer image since. */
		if (lt->r.image != NULL && !str_empty(lt->r.image->id))
			strings_add(ret, arena, lt->r.image->id);
	}
}

void
agent_contents(const struct agent *a, struct arena *arena, struct strings *ret)
{
	*ret = (struct strings){ 0 };
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task != NULL && !task_state_ended(lt->r.status.state))
			secret_data_list(lt->task->spec.container, arena, ret);
	}
}

struct agent_tasks
agent_unwanted(const struct agent *a, const char *service, struct arena *arena)
{
	struct agent_tasks ret = { arena_array(arena, a->count, sizeof(*ret.v)),
				   0 };

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task != NULL && lt->r.ordered &&
		    str_eq(lt->task->service_name, service) &&
		    life_is_unwanted(a, lt))
			ret.v[ret.count++] = lt->task;
	}
	return ret;
}

bool
agent_has_ended(const struct agent *a, const char *task_id)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt == NULL || lt->r.phase >= PHASE_ENDED;
}

const struct task_status *
agent_status(const struct agent *a, const char *task_id)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt != NULL ? &lt->r.status : NULL;
}

bool
agent_is_empty(const struct agent *a)
{
	for (size_t i = 0; i < a->count; i++)
		if (!a->tasks[i]->r.kept || a->tasks[i]->r.phase != PHASE_ENDED)
			return false;
	return true;
}

struct container_counts
agent_count(const struct agent *a)
{
	struct container_counts c = { 0 };

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task == NULL || lt->task->spec.attachment != NULL)
			continue;
		c.all += lt->r.ordered;
		if (!container_is_running(lt))
			continue;
		c.running += !lt->r.frozen;
		c.frozen += lt->r.frozen;
	}
	return c;
}
