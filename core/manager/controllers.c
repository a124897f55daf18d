/*
 * controllers.c - runs the controllers. Changes mark services as dirty; a step
 * reconciles dirty services with their specs, one transaction at a time.
 *
 * A transaction may be refused because something else changed meanwhile. So the
 * services in it stay marked until the next step has found nothing to do.
 */
#include "core/manager/controllers.h"

#include <stdlib.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/drain.h"
#include "core/manager/feature.h"
#include "core/manager/homes/rescue.h"
#include "core/manager/hostnames.h"
#include "core/manager/runs/runs.h"
#include "core/manager/spread.h"
#include "core/manager/update/standby.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"

#define CLOCK_SLACK_MS 1000

/* ---- watched services ------------------------------------------------- */

static struct watched *
watch(struct controllers *m, const char *service_id)
{
	struct watched *w = map_get(&m->index, service_id);

	if (w != NULL)
		return w;
	w = mem_new(sizeof(*w));
	w->id = mem_strdup(service_id);
	w->wake_ms = MONO_NEVER;
	list_init(&w->todo);
	m->v = mem_grow(m->v, m->count, &m->cap, sizeof(struct watched *));
	m->v[m->count++] = w;
	check(map_put(&m->index, w->id, w) == NULL);
	return w;
}

static void
watched_free(struct watched *w)
{
	list_remove(&w->todo);
	update_forget(w);
	for (size_t i = 0; i < w->timer_count; i++)
		mem_free(w->timers[i].task_id);
	mem_free(w->timers);
	mem_free(w->flights);
	mem_free(w->endpoint_why);
	mem_free(w->id);
	mem_free(w);
}

void
watched_wake_at(struct watched *w, uint64_t at_ms)
{
	w->wake_ms = min_u64(w->wake_ms, at_ms);
}

/* Removes deleted services that have no tasks left. */
static void
unwatch_gone(struct controllers *m)
{
	size_t kept = 0;

	if (!m->services_may_go)
		return;
	m->services_may_go = false;
	for (size_t i = 0; i < m->count; i++) {
		struct watched *w = m->v[i];

		if (state_get(m->state, OBJECT_SERVICE, w->id) != NULL ||
		    state_tasks_of_service(m->state, w->id).count > 0) {
			m->v[kept++] = w;
			continue;
		}
		check(map_del(&m->index, w->id) == w);
		sched_nodes_forget(&m->nodes, w->id);
		watched_free(w);
	}
	m->count = kept;
}

static void
mark(struct controllers *m, struct watched *w)
{
	w->dirty = true;
	watched_queue(m, w);
}

void
controllers_mark(struct controllers *m, const char *service_id)
{
	mark(m, watch(m, service_id));
}

static void
mark_all(struct controllers *m)
{
	for (size_t i = 0; i < m->count; i++)
		mark(m, m->v[i]);
	m->schedule = true;
}

uint64_t
controllers_restarts(const struct controllers *m, const char *service_id)
{
	const struct watched *w = map_get(&m->index, service_id);

	return w != NULL ? w->restarts : 0;
}

/* ---- changes ---------------------------------------------------------- */

const struct why *
controllers_stop(struct controllers *m, const struct service *s,
		 struct arena *a)
{
	const struct why *why = NULL;

	feature_each (f, stops_service)
		why = why ?: (*f)->stops_service(m->state, s, a);
	return controllers_note_held(
		m, s->head.id, why ?: depends_wait_after_stop(m->state, s, a));
}

const struct why *
controllers_hold(struct controllers *m, const char *service_id, struct arena *a)
{
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, service_id);
	const struct why *why =
		s != NULL ? controllers_stop(m, s, a)
				    ?: depends_wait(m->state, s, a)
			  : NULL;

	feature_each (f, holds_service)
		if (why == NULL && s != NULL)
			why = (*f)->holds_service(m->state, s, a);
	return controllers_note_held(m, service_id, why);
}

/* Tries the services again that wait for others. */
static void
release_held(struct controllers *m)
{
	for (size_t i = 0; i < m->count && m->held; i++) {
		if (!m->v[i]->held)
			continue;
		m->v[i]->held = false;
		mark(m, m->v[i]);
		scheduler_try(m, m->v[i]);
	}
	m->held = false;
}

/* No controller needs a worker's progress towards RUNNING, unless an update
 * waits for it. */
static bool
concerns_controllers(const struct task *before, const struct task *after)
{
	if (before == NULL || after == NULL ||
	    before->desired_state != after->desired_state ||
	    !str_eq(before->node_id, after->node_id) ||
	    before->spec.networks.count != after->spec.networks.count ||
	    enforcer_refuses(before) != enforcer_refuses(after))
		return true;
	if (after->status.keeps_unnamed && after->status.unnamed.count > 0 &&
	    (!before->status.keeps_unnamed ||
	     before->status.unnamed.count == 0))
		return true; /* for homes_learn_unnamed() */
	if (before->status.state == after->status.state)
		return after->status.state == TASK_STARTING &&
		       (!str_eq(before->status.err, after->status.err) ||
			before->status.is_unproved !=
				after->status.is_unproved);
	return before->status.state <= TASK_PENDING || standby_is(after) ||
	       (after->holds.count > 0 && after->status.state >= TASK_READY) ||
	       after->status.state >= TASK_RUNNING;
}

static void
task_changed(struct controllers *m, const struct task *before,
	     const struct task *after, struct now now)
{
	const struct task *t = after != NULL ? after : before;
	struct watched *w;

	sched_nodes_task(&m->nodes, before, after);
	m->services_may_go |= after == NULL;
	if (after != NULL &&
	    (after->status.state >= TASK_STARTING ||
	     (after->status.state <= TASK_PENDING &&
	      !str_empty(after->status.err) && !task_waits_for_service(after))))
		release_held(m);
	if (!concerns_controllers(before, after))
		return;
	w = watch(m, str_or(t->service_id, ATTACHMENTS));
	w->restarts += before == NULL && after->is_restart;
	mark(m, w);
	restart_task_changed(m, w, before, after, now);
	if ((after == NULL || task_state_ended(after->status.state)) &&
	    before != NULL && task_occupies_node(before))
		m->schedule = true; /* resources became free */
	if (after == NULL || after->status.state > TASK_PENDING) {
		if (after != NULL && before != NULL && after->slot != 0 &&
		    before->status.state < TASK_FAILED &&
		    (after->status.state == TASK_FAILED ||
		     after->status.state == TASK_REJECTED))
			sched_nodes_failed(&m->nodes, after, now);
		return;
	}
	w->unplaced = true;
	if (before == NULL)
		scheduler_try(m, w);
}

static bool
same_node(const struct node_object *a, const struct node_object *b)
{
	return a->status.state == b->status.state && a->role == b->role &&
	       a->status.disk == b->status.disk &&
	       a->status.volumes_disk == b->status.volumes_disk &&
	       a->keeps_volumes == b->keeps_volumes &&
	       a->maintenance == b->maintenance &&
	       str_eq(a->status.addr, b->status.addr) &&
	       model_equal(&node_spec_type, &a->spec, &b->spec) &&
	       model_equal(&node_description_type, &a->description,
			   &b->description);
}

/* A change of a node concerns the services with tasks on it, the global
 * services, and all tasks that found no node before. */
static void
node_changed(struct controllers *m, const struct node_object *before,
	     const struct node_object *after, struct now now)
{
	const struct node_object *o = after != NULL ? after : before;
	struct task_span tasks;
	const char *id;

	check(o != NULL);
	id = o->head.id;
	tasks = state_tasks_of_node(m->state, id);
	sched_nodes_node(&m->nodes, before, after, now);
	if (before != NULL && after != NULL && same_node(before, after))
		return;
	sched_nodes_mark(&m->nodes, sched_nodes_get(&m->nodes, id));
	if (before == NULL || before->status.state == NODE_DOWN ||
	    before->spec.availability > NODE_ACTIVE)
		sched_nodes_get(&m->nodes, id)->has_returned = true;
	m->schedule = true;
	for (size_t i = 0; i < tasks.count; i++)
		mark(m, watch(m, str_or(tasks.v[i]->service_id, ATTACHMENTS)));
	for (size_t i = 0; i < m->count; i++) {
		const struct service *s =
			state_get(m->state, OBJECT_SERVICE, m->v[i]->id);

		if (m->v[i]->is_crowded ||
		    (s != NULL && mode_is_per_node(mode_of(&s->spec))))
			mark(m, m->v[i]);
	}
}

static void
service_changed(struct controllers *m, const char *id)
{
	struct watched *w = watch(m, id);

	mark(m, w);
	w->endpoint_due = m->endpoints_due = true;
}

static void
one_changed(struct controllers *m, const struct change *c, struct now now)
{
	const struct object *head = c->after != NULL ? c->after : c->before;

	allocator_changed(m, c);
	content_changed(m, c);
	homes_changed(m, c);
	if (feature_changed(m, c))
		release_held(m);
	if (c->type == OBJECT_TASK) {
		task_changed(m, c->before, c->after, now);
	} else if (c->type == OBJECT_SERVICE) {
		service_changed(m, head->id);
		release_held(m);
		m->services_may_go |= c->after == NULL;
	} else if (c->type == OBJECT_NODE) {
		node_changed(m, c->before, c->after, now);
	}
	if (c->type == OBJECT_CLUSTER || upgrade_may_end(c))
		mark_all(m);
}

void
controllers_changed(struct controllers *m, const struct changes *changes,
		    struct now now)
{
	m->now_ms = now.mono_ms;
	for (size_t i = 0; i < changes->count; i++)
		one_changed(m, &changes->v[i], now);
	sched_nodes_sweep(&m->nodes);
}

/* ---- creation --------------------------------------------------------- */

struct controllers *
controllers_new(const struct state *state, uint64_t *rand_state,
		const char *node_id, struct now now)
{
	struct controllers *m = mem_new(sizeof(*m));
	size_t count = state_count(state, OBJECT_TASK);
	size_t nodes = state_count(state, OBJECT_NODE);

	m->state = state;
	m->rand_state = rand_state;
	m->node_id = mem_strdup(node_id);
	m->now_ms = now.mono_ms;
	m->schedule_ms = m->wake_ms = MONO_NEVER;
	list_init(&m->todo);
	map_init(&m->index, rand_next(rand_state));
	sched_nodes_init(&m->nodes, rand_next(rand_state));
	ledger_init(&m->ledger, state, m->nodes.index.seed);
	ledger_load(&m->ledger);
	m->nodes.ledger = &m->ledger;
	homes_init(m);
	feature_start_all(m);
	zones_init(&m->zones);
	for (size_t i = 0; i < nodes; i++) {
		const struct node_object *n = state_at(state, OBJECT_NODE, i);

		sched_nodes_node(&m->nodes, NULL, n, now);
		sched_nodes_mark(&m->nodes,
				 sched_nodes_get(&m->nodes, n->head.id));
	}
	state_each (struct service, s, state, OBJECT_SERVICE)
		service_changed(m, s->head.id);
	for (size_t i = 0; i < count; i++)
		task_changed(m, NULL, state_at(state, OBJECT_TASK, i), now);
	mark_all(m);
	m->networks_due = true;
	return m;
}

void
controllers_free(struct controllers *m)
{
	if (m == NULL)
		return;
	for (size_t i = 0; i < m->count; i++)
		watched_free(m->v[i]);
	mem_free(m->v);
	map_fini(&m->index);
	homes_fini(m);
	feature_end_all(m);
	zones_fini(&m->zones);
	sharing_fini(&m->sharing);
	sched_nodes_fini(&m->nodes);
	ledger_fini(&m->ledger);
	mem_free(m->node_id);
	mem_free(m);
}

/* ---- a step ----------------------------------------------------------- */

static void
slots_step(struct work *k, bool awaits_rescue)
{
	if (k->s->job == NULL)
		update_begin(k);
	homes_slots(k);
	if (awaits_rescue)
		return;
	restart_slots(k);
	switch (mode_of(&k->s->spec)) {
	case MODE_REPLICATED:
		orchestrator_replicated(k);
		drain_slots(k);
		spread_slots(k);
		break;
	case MODE_REPLICATED_JOB:
		job_slots(k);
		break;
	case MODE_GLOBAL:
	case MODE_GLOBAL_JOB:
		orchestrator_global(k);
		break;
	}
	if (k->s->job == NULL)
		update_slots(k);
	restart_start_ready(k);
	reaper_slots(k);
	if (k->s->job != NULL && job_has_ended(k))
		runs_finish(k);
}

/* Returns whether the job's slots should be handled. */
static bool
job_step(struct work *k, struct task_span tasks)
{
	enum runs_verdict verdict = runs_step(k);

	if (verdict == RUNS_REST)
		job_rest(k, tasks);
	return verdict == RUNS_CONTINUE && job_begin(k, tasks);
}

static void
service_step(struct controllers *m, struct plan *p, struct watched *w)
{
	struct task_span tasks = state_tasks_of_service(m->state, w->id);
	struct work k = {
		.m = m,
		.p = p,
		.w = w,
		.s = state_get(m->state, OBJECT_SERVICE, w->id),
	};
	bool awaits_rescue;

	w->wake_ms = MONO_NEVER;
	if (str_eq(w->id, ATTACHMENTS)) {
		reaper_attachments(&k, tasks);
		allocator_standalones(&k, tasks);
		return;
	}
	if (k.s == NULL) {
		orchestrator_remove(&k, tasks);
		return;
	}
	if (plan_service(p, k.s)->spec_version != k.s->spec_version)
		return; /* a feature has just changed its spec */
	if (k.s->job != NULL && !job_step(&k, tasks))
		return;
	if (k.s->job != NULL)
		tasks = job_skip_done(&k, tasks);
	allocator_add_routes(&k, tasks);
	refresh_tasks(&k, tasks);
	slots_build(&k.slots, p, tasks, k.s);
	hostnames_store(&k);
	awaits_rescue = rescue_slots(&k);
	if (!stop_slots(&k) && !update_judge(&k))
		slots_step(&k, awaits_rescue);
	slots_fini(&k.slots);
}

/* Marks services whose wake_ms has passed. */
static void
wake(struct controllers *m, uint64_t now_ms)
{
	if (m->wake_ms > now_ms)
		return;
	m->wake_ms = MONO_NEVER;
	for (size_t i = 0; i < m->count; i++) {
		if (m->v[i]->wake_ms <= now_ms)
			mark(m, m->v[i]);
		else
			m->wake_ms = min_u64(m->wake_ms, m->v[i]->wake_ms);
	}
}

/* A service that was handled moves to the end of the list, so one that changes
 * all the time does not delay the others. */
static void
services_step(struct controllers *m, struct plan *p, struct now now)
{
	wake(m, now.mono_ms);
	list_each_safe (it, tmp, &m->todo) {
		struct watched *w = container_of(it, struct watched, todo);

		if (!w->dirty)
			continue;
		if (plan_has_read_enough(p))
			return;
		service_step(m, p, w);
		m->wake_ms = min_u64(m->wake_ms, w->wake_ms);
		w->dirty = plan_is_full(p);
		w->in_flight = true;
		watched_requeue(m, w);
	}
}

static bool
is_marked(const struct watched *w)
{
	return w->dirty || w->in_flight || w->to_place || w->placing ||
	       w->endpoint_due || w->endpoint_in_flight;
}

/* Marks the services of the last transaction once more. */
static void
remark(struct controllers *m)
{
	list_each_safe (it, tmp, &m->todo) {
		struct watched *w = container_of(it, struct watched, todo);

		w->dirty |= m->tx_on_its_way && w->in_flight;
		w->in_flight = false;
		if (m->tx_on_its_way && w->placing)
			scheduler_try(m, w);
		w->placing = false;
		if (!is_marked(w))
			list_remove(&w->todo);
	}
	enforcer_remark(m, m->tx_on_its_way);
	m->tx_on_its_way = false;
}

void
controllers_step(struct controllers *m, struct now now, struct tx *tx)
{
	struct plan p;

	m->now_ms = now.mono_ms;
	if (m->schedule_ms <= now.mono_ms) {
		m->schedule = true;
		m->schedule_ms = MONO_NEVER;
	}
	if (runs_clock_was_set(m, now))
		runs_mark(m);
	if (llabs(now_lead_ms(now) - m->timers_lead_ms) > CLOCK_SLACK_MS) {
		m->timers_lead_ms = now_lead_ms(now);
		m->homes.at_ms = 0;
		feature_expire_timers(m);
	}
	allocator_begin(m, m->tx_on_its_way);
	remark(m);
	unwatch_gone(m);
	plan_init(&p, m, now);
	homes_step(m, &p);
	feature_step_all(m, &p);
	allocator_networks(m, &p);
	allocator_services(m, &p);
	enforcer_nodes(m, &p);
	services_step(m, &p, now);
	if (scheduler_is_due(m))
		scheduler_run(m, &p);
	allocator_nodes(m, &p);
	allocator_end(m, &p);
	m->tx_on_its_way = plan_size(&p) > 0;
	homes_finish(m, &p);
	plan_finish(&p, tx);
	content_sweep(m, tx);
	reaper_networks(m, tx);
}

void
controllers_images(struct controllers *m, const char *node_id,
		   const struct bytes *keys)
{
	sched_nodes_images(&m->nodes, node_id, keys);
	m->homes.focus.has_images = true;
	/* A standby's node is ordered to pull its missing images. */
	m->homes.orders_focus.is_wide = true;
	m->schedule = true;
}

void
controllers_given(struct controllers *m, const char *node_id,
		  const struct bytes *keys)
{
	const struct sched_node *n;

	sched_nodes_given(&m->nodes, node_id, keys);
	n = sched_nodes_get(&m->nodes, node_id);
	if (n != NULL)
		sharing_given(&m->sharing, n);
	m->homes.focus.has_images = true;
	feature_wake_on(m, ON_IMAGES);
	m->schedule = true;
}

void
controllers_usage(struct controllers *m, const char *node_id,
		  const struct node_usage *usage, struct now now)
{
	struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	if (n == NULL)
		return;
	n->usage = *usage;
	n->usage_ms = now.mono_ms;
}

uint64_t
controllers_usage_age_ms(const struct controllers *m, const char *node_id,
			 struct now now)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	return now.mono_ms - (n != NULL ? n->usage_ms : 0);
}

bool
controllers_usage_of(const struct controllers *m, const char *node_id,
		     struct node_usage *ret)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	if (n == NULL || n->usage.memory_bytes == 0)
		return false;
	*ret = n->usage;
	ret->tasks = n->held;
	return true;
}

void
controllers_share(struct controllers *m, const char *node_id,
		  const struct share_ask *ask, struct now now, struct arena *a,
		  struct share_answer *ret)
{
	sharing_ask(&m->sharing, &m->nodes, node_id, ask, now, a, ret);
}

const char *
controllers_image_addr(const struct controllers *m, const char *node_id,
		       struct arena *a)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);
	char addr[NODE_ADDR_MAX];

	return n != NULL && n->shares && sched_node_addr(n, addr)
		       ? arena_strdup(a, addr)
		       : "";
}

void
controllers_want_zone(struct controllers *m, const char *name)
{
	zones_want(&m->zones, name);
}

const char *
controllers_next_zone(struct controllers *m)
{
	return zones_next_wanted(&m->zones);
}

void
controllers_zone(struct controllers *m, const struct zone_file *f,
		 struct now now)
{
	zones_take(&m->zones, f, now);
	runs_mark(m);
}

bool
controllers_are_due_at(const struct controllers *m, struct now now)
{
	return controllers_deadline(m) <= now.mono_ms ||
	       runs_clock_was_set(m, now);
}

void
controllers_retry(struct controllers *m)
{
	m->schedule = true;
}

bool
controllers_has_encrypted(const struct controllers *m)
{
	return m->ledger.encrypted > 0;
}

uint64_t
controllers_deadline(const struct controllers *m)
{
	uint64_t at = min_u64(min_u64(m->nodes.orphan_at_ms, m->schedule_ms),
			      m->contents_ms);

	at = min_u64(at, min_u64(homes_deadline(m), feature_deadline(m)));
	if (scheduler_is_due(m) || m->nodes.marked > 0 || allocator_is_due(m))
		return 0;
	list_each (it, &m->todo)
		if (container_of(it, struct watched, todo)->dirty)
			return 0;
	for (size_t i = 0; i < m->count && m->wake_ms != MONO_NEVER; i++)
		at = min_u64(at, m->v[i]->wake_ms);
	return at;
}
