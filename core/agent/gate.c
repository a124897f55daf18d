/*
 * gate.c - the node's own check of a task's volumes: a task is prepared only on
 * the copy that the managers mean, and starts only when the writers before it
 * have ended. The managers cannot know that, since they may have given a task
 * up that still runs.
 */
#include "core/agent/agent_impl.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/protocol/volume/tracking.h"
#include "core/protocol/volume/verbs.h"

/* A wait counts as an error if only a user can resolve it. */
struct wait {
	const char *text;
	bool is_error;
};

static bool
mounts(const struct agent *a, const struct local_task *lt, const char *name,
       bool writable)
{
	owned(arena_fini) struct arena arena = { 0 };
	struct mounts all = volumes_mounts(a, lt, &arena);

	for (uint32_t i = 0; i < all.count; i++) {
		const char *source = str_or(all.v[i].source, "");

		if (!(writable && all.v[i].read_only) &&
		    str_eq(str_or(path_clean(source, &arena), source), name))
			return true;
	}
	for (uint32_t i = 0; lt->task != NULL && i < lt->task->holds.count; i++)
		if (lt->task->holds.v[i].sole &&
		    str_eq(lt->task->holds.v[i].name, name))
			return true;
	return false;
}

static bool
has_container(const struct local_task *lt)
{
	return local_task_is_live(lt) || lt->r.phase == PHASE_REMOVING;
}

bool
agent_uses_volume(const struct agent *a, const char *name)
{
	for (size_t i = 0; i < a->count; i++)
		if (has_container(a->tasks[i]) &&
		    mounts(a, a->tasks[i], name, false))
			return true;
	return false;
}

/* Returns false, for the callers. */
static bool
say(struct agent *a, struct local_task *lt, enum task_state state,
    struct wait w)
{
	const struct task_status *s = &lt->r.status;

	a->gated = true;
	if (s->state > (int)state ||
	    (s->state == (int)state && str_eq(s->message, w.text)))
		return false;
	status_set(a, lt, state, arena_strdup(&lt->arena, w.text),
		   w.is_error ? w.text : "");
	return false;
}

/* ---- the right copy ------------------------------------------------------ */

static const struct volume_order *
order_for(const struct volume_gate *g, const struct hold *h)
{
	for (uint32_t i = 0; i < g->orders.all.count; i++) {
		const struct volume_order *o = &g->orders.all.v[i];

		if (verb_of(o)->gives_mark && o->epoch == h->epoch &&
		    str_eq(o->id, h->id))
			return o;
	}
	return NULL;
}

static struct wait
wrong_copy(const struct agent *a, const struct hold *h,
	   const struct volume_fact *f, struct arena *arena)
{
	const char *host = str_or(a->description->hostname, a->node_id);

	if (f == NULL)
		return (struct wait){
			arena_printf(arena,
				     "volume %s is missing on %s: mount its "
				     "disk, restore it, or continue with an "
				     "empty volume by running \"swarm volume "
				     "abandon %s --on %s\"",
				     h->name, host,
				     shell_word_show(arena, h->name), host),
			true
		};
	return (struct wait){
		arena_printf(arena,
			     "volume %s on %s is not the copy that the service "
			     "last used: to use it anyway, run \"swarm volume "
			     "promote %s --on %s\"",
			     h->name, host, shell_word_show(arena, h->name),
			     host),
		true
	};
}

/* The managers have taken the live copy for another volume. */
static bool
gets_other_mark(const struct volume_gate *g, const struct hold *h)
{
	for (uint32_t i = 0; i < g->orders.all.count; i++) {
		const struct volume_order *o = &g->orders.all.v[i];

		if (o->verb == VOLUME_MARK && str_eq(o->name, h->name) &&
		    !str_eq(o->id, h->id))
			return true;
	}
	return false;
}

/* Returns whether the volume's data is in another copy that is about to replace
 * the live one. o is the order for h, or NULL. */
static bool
is_elsewhere(const struct volume_gate *g, const struct hold *h,
	     const struct volume_order *o)
{
	if (o != NULL)
		return o->verb == VOLUME_REVIVE || str_eq(o->was_id, h->id);
	return volume_report_copy(&g->report, COPY_FORMER, h->id, 0) != NULL ||
	       volume_report_copy(&g->report, COPY_INCOMING, h->id, 0) != NULL;
}

/* A new volume is used only once the leader knows that it exists, because the
 * leader could otherwise order it to be created again. A task's first container
 * therefore waits for the orders. */
static struct wait
check_hold(const struct agent *a, const struct local_task *lt,
	   const struct hold *h, struct arena *arena)
{
	const struct volume_gate *g = a->gate;
	const struct volume_fact *f = volume_report_live(&g->report, h->name);
	const struct volume_order *o = order_for(g, h);
	const struct volume_work *failure =
		volume_report_work(&g->report, NULL, h->id);
	bool right = volume_fact_is(f, h->id, h->epoch) ||
		     (f != NULL && str_empty(f->id) && !is_elsewhere(g, h, o) &&
		      !gets_other_mark(g, h));
	bool knows = g->has_orders || !str_empty(lt->r.container_id);

	if (knows && right && (o == NULL || o->verb != VOLUME_MAKE))
		return (struct wait){ 0 };
	if (o != NULL && failure != NULL)
		return (struct wait){ failure->err, true };
	if (o == NULL && g->known && knows)
		return wrong_copy(a, h, f, arena);
	return (struct wait){
		arena_printf(arena, "waiting for volume %s", h->name), false
	};
}

/* Returns whether the live copy f is sealed, is about to be renamed, or is so
 * new that the leader could order it made again. This also holds up tasks that
 * were placed before the tables had volumes. */
static bool
is_unsettled(const struct volume_gate *g, const struct volume_fact *f)
{
	for (uint32_t i = 0; i < g->orders.all.count; i++) {
		const struct volume_order *o = &g->orders.all.v[i];

		if (o->verb == VOLUME_RETIRE && o->role == COPY_LIVE &&
		    volume_fact_is(f, o->was_id, o->was_epoch))
			return true;
		if (o->verb == VOLUME_MAKE &&
		    volume_fact_is(f, o->id, o->epoch))
			return true;
	}
	return !str_empty(f->move);
}

/* A task from before the upgrade has no holds, and its restart would recreate a
 * missing volume. */
static struct wait
check_restart(const struct agent *a, const struct local_task *lt,
	      const char *name, struct arena *arena)
{
	if (lt->task->slot == 0 || lt->r.status.state < TASK_STARTING ||
	    volume_report_live(&a->gate->report, name) != NULL)
		return (struct wait){ 0 };
	if (a->gate->known)
		return wrong_copy(a, &(struct hold){ .name = name }, NULL,
				  arena);
	return (struct wait){
		arena_printf(arena, "waiting for volume %s", name), false
	};
}

/* The task of a global service would recreate a missing volume. */
static struct wait
check_global(const struct agent *a, const struct hold *h, struct arena *arena)
{
	const struct volume_gate *g = a->gate;

	for (uint32_t i = 0; i < g->orders.tracked.count; i++)
		if (str_eq(g->orders.tracked.v[i].name, h->name) &&
		    tracking_is_missing(&g->orders.tracked.v[i], &g->report))
			return wrong_copy(a, h, NULL, arena);
	return (struct wait){ 0 };
}

/* Only the managers can detect that this host was reverted to a snapshot. If
 * none answers in time, the tasks proceed as in any other outage. */
static struct wait
check_lineage(const struct agent *a, const struct hold *h, struct arena *arena)
{
	const struct volume_gate *g = a->gate;
	const char *name = str_or(h->name, "");
	const enum copy_standing s =
		tracking_standing(&g->orders, &g->report, name);

	if (s == STANDING_OPEN || g->awaits_orders ||
	    (!g->known && g->orders.tracked.count > 0))
		return (struct wait){ .text = arena_printf(
					      arena,
					      "waiting for the managers to "
					      "verify the data in %s",
					      name) };
	if (s == STANDING_GOOD)
		return (struct wait){ 0 };
	return (struct wait){ tracking_error(s, name,
					     str_or(a->description->hostname,
						    a->node_id),
					     arena),
			      true };
}

static struct wait
check_volumes(const struct agent *a, const struct local_task *lt,
	      struct arena *arena)
{
	struct mounts all = volumes_mounts(a, lt, arena);
	struct wait w = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = all.v[i].source;
		const struct volume_fact *f =
			volume_report_live(&a->gate->report, name);

		if (all.v[i].type == MOUNT_VOLUME && !str_empty(name) &&
		    (strings_has(&a->gate->busy, name) ||
		     (f != NULL && is_unsettled(a->gate, f))))
			return (struct wait){
				arena_printf(arena, "waiting for volume %s",
					     name),
				false
			};
	}
	for (uint32_t i = 0; i < lt->task->holds.count && w.text == NULL; i++) {
		const struct hold *h = &lt->task->holds.v[i];

		if (!str_empty(h->id) && !str_starts(str_or(h->name, "/"), "/"))
			w = check_hold(a, lt, h, arena);
		if (w.text == NULL)
			w = check_lineage(a, h, arena);
		if (w.text == NULL && str_empty(h->id))
			w = check_global(a, h, arena);
	}
	for (uint32_t i = 0; i < all.count && w.text == NULL; i++)
		if (all.v[i].type == MOUNT_VOLUME &&
		    !str_empty(all.v[i].source))
			w = check_restart(a, lt, all.v[i].source, arena);
	return w;
}

/* ---- one writer ---------------------------------------------------------- */

/* Returns whether x shows that the services of t and o are meant to share the
 * volume: x replaces o, or x came before t and has run concurrently with o. */
static bool
shows_sharing(const struct agent *a, const struct local_task *x,
	      const struct local_task *o, const struct task *t)
{
	if (x->task == NULL || x == o || x->task == t)
		return false;
	if (str_eq(x->task->service_name, o->task->service_name))
		return !life_is_unwanted(a, x) && x->task->standalone == NULL &&
		       !task_state_ended(x->r.status.state);
	return str_eq(x->task->service_name, t->service_name) &&
	       x->r.started_at != 0 &&
	       (has_container(x) || x->r.status.timestamp > o->r.started_at);
}

/* A worker may take long to finish its job, and the web server that shares its
 * uploads need not wait for that. But a service that takes over the volume of
 * another one, as after a renaming, must wait. */
static bool
is_shared_with(const struct agent *a, const struct local_task *other,
	       const struct task *t, const char *name)
{
	if (str_empty(other->task->service_name) ||
	    str_eq(other->task->service_name, t->service_name))
		return false;
	for (size_t i = 0; i < a->count; i++)
		if (shows_sharing(a, a->tasks[i], other, t) &&
		    mounts(a, a->tasks[i], name, true))
			return true;
	return false;
}

/* A service that was removed and created again has the same name. */
static bool
is_predecessor(const struct task *o, const struct task *t)
{
	return o->standalone == NULL && o->slot == t->slot &&
	       str_eq(o->service_name, t->service_name);
}

static bool
comes_before(const struct agent *a, const struct local_task *other,
	     const struct task *t, const char *name)
{
	const struct task *o = other->task;

	if (o == NULL || o == t || !has_container(other) ||
	    other->r.phase < PHASE_STARTING || !mounts(a, other, name, true))
		return false;
	return is_predecessor(o, t) || (life_is_unwanted(a, other) &&
					!is_shared_with(a, other, t, name));
}

enum writers { ALL_WRITERS, OTHER_SERVICES };

/* Returns the wait for a writer that must stop before t starts, or NULL. */
static const char *
writer_wait(const struct agent *a, const struct task *t, enum writers which,
	    struct arena *arena)
{
	for (uint32_t i = 0; i < t->holds.count; i++) {
		const struct hold *h = &t->holds.v[i];

		for (size_t k = 0; k < a->count && h->sole; k++) {
			const struct local_task *other = a->tasks[k];

			if (comes_before(a, other, t, h->name) &&
			    (which == ALL_WRITERS ||
			     !str_eq(other->task->service_name,
				     t->service_name)))
				return arena_printf(
					arena,
					"waiting for %s, which still uses %s",
					str_or(other->r.name, other->id),
					h->name);
		}
	}
	return NULL;
}

/* ---- the gates ----------------------------------------------------------- */

/* A task that this node restarts locally counts as running, so it must not wait
 * for a user. The leader stops a task as soon as its successor is prepared, so
 * the successor first waits for the other writers. */
bool
gate_lets_prepare(struct agent *a, struct local_task *lt)
{
	owned(arena_fini) struct arena arena = { 0 };
	struct wait w = { .text = follow_wait(a, lt, &arena)
					  ?: layer_wait(a, lt, &arena) };

	if (w.text == NULL && a->gate != NULL)
		w = check_volumes(a, lt, &arena);
	if (w.text == NULL && lt->task->stands_by)
		w.text = writer_wait(a, lt->task, OTHER_SERVICES, &arena);
	if (w.text == NULL)
		return true;
	if (!w.is_error || lt->r.status.state <= TASK_PREPARING)
		return say(a, lt, TASK_PREPARING, w);
	status_fail(a, lt, w.text);
	life_end(a, lt);
	return false;
}

/* Only the leader can say which volume a copy without a mark is. Without any
 * orders, the node proceeds as in check_lineage(). */
static bool
awaits_mark(const struct volume_gate *g, const struct hold *h)
{
	const struct volume_order *o = order_for(g, h);

	return g->has_orders &&
	       (o == NULL || o->verb != VOLUME_MARK || is_elsewhere(g, h, o));
}

/* A task may be prepared on a copy without a mark, before the managers have
 * taken that copy for another volume. */
static struct wait
check_marks(const struct agent *a, const struct task *t, struct arena *arena)
{
	for (uint32_t i = 0; a->gate != NULL && i < t->holds.count; i++) {
		const struct hold *h = &t->holds.v[i];
		const struct volume_fact *f = volume_report_live(
			&a->gate->report, str_or(h->name, ""));

		if (f == NULL || str_empty(h->id))
			continue;
		if (str_empty(f->id) ? gets_other_mark(a->gate, h)
				     : !str_eq(f->id, h->id))
			return wrong_copy(a, h, f, arena);
		if (str_empty(f->id) && awaits_mark(a->gate, h))
			return (struct wait){
				.text = arena_printf(
					arena, "waiting for volume %s", h->name)
			};
	}
	return (struct wait){ 0 };
}

bool
gate_lets_start(struct agent *a, struct local_task *lt)
{
	owned(arena_fini) struct arena arena = { 0 };
	const char *unleased = writers_missing_lease(a, lt);
	const char *unadopted = unnamed_awaited(a, lt, &arena);
	const struct task *t = lt->task;
	const struct wait wrong = check_marks(a, t, &arena);
	const char *writer = writer_wait(a, t, ALL_WRITERS, &arena);

	if (wrong.text != NULL)
		return say(a, lt, TASK_READY, wrong);
	if (unadopted != NULL)
		return say(a, lt, TASK_READY,
			   (struct wait){
				   .text = arena_printf(&arena,
							"waiting for volume %s",
							unadopted) });
	if (unleased != NULL)
		return say(a, lt, TASK_READY,
			   (struct wait){
				   .text = arena_printf(
					   &arena,
					   "waiting for the lease of volume %s",
					   unleased) });
	return writer == NULL ||
	       say(a, lt, TASK_READY, (struct wait){ .text = writer });
}

void
gate_retry(struct agent *a)
{
	follow_retry(a);
	if (!a->gated)
		return;
	a->gated = false;
	for (size_t i = a->count; i > 0; i--)
		if (a->tasks[i - 1]->r.phase == PHASE_NEW ||
		    a->tasks[i - 1]->r.phase == PHASE_READY)
			life_step(a, a->tasks[i - 1]);
}

void
agent_gate_changed(struct agent *a, struct now now)
{
	out_begin(a, now);
	for (size_t i = 0; i < a->count; i++) {
		unnamed_rescue(a, a->tasks[i]);
		writers_pass_lease(a, a->tasks[i]);
	}
	gate_retry(a);
}
