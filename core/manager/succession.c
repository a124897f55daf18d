/* succession.c - which task continues the container of an earlier one; see
 * core/model/stack/origin.h. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/stack/origin.h"

static bool
has_started(const struct task *t)
{
	return t->running_at != 0 ||
	       (t->status.container != NULL &&
		!str_empty(t->status.container->container_id));
}

static bool
is_unchanged(const struct task *old, const struct task *t)
{
	return model_equal(&task_spec_type, &old->spec, &t->spec) &&
	       endpoint_spec_same(t->endpoint, old->endpoint) &&
	       image_pin_agrees(t->pin, image_pin_of(old));
}

/* Skips the tasks of an update that was cancelled before they started. */
static const struct task *
last_before(const struct slot *slot, const struct task *t)
{
	for (size_t i = slot->count; i > 0; i--) {
		const struct task *o = draft_task(slot->v[i - 1]);

		if (o != t && (has_started(o) || is_unchanged(o, t)))
			return o;
	}
	return NULL;
}

static bool
has_exited(const struct task *t)
{
	return t->status.state == TASK_FAILED ||
	       t->status.state == TASK_COMPLETE;
}

/* Some programs exit with 0 if they find a stale PID file. */
bool
succession_keeps_crashing(const struct state *s, const struct task *t,
			  int64_t now_ns)
{
	const struct task_span all = slot_tasks_with(s, t);
	const struct task *last[2] = { NULL, NULL };

	if (!origin_applies(t) ||
	    (t->status.state == TASK_RUNNING &&
	     now_ns - t->status.applied_at >= ORIGIN_RAN_LONG_NS))
		return false;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *o = all.v[i];

		if (!has_started(o) || !task_state_ended(o->status.state) ||
		    !str_eq(origin_of(o), origin_of(t)))
			continue;
		if (last[0] == NULL || o->head.made > last[0]->head.made) {
			last[1] = last[0];
			last[0] = o;
		} else if (last[1] == NULL ||
			   o->head.made > last[1]->head.made) {
			last[1] = o;
		}
	}
	return last[1] != NULL && has_exited(last[0]) && has_exited(last[1]);
}

/* A rebalance moves the task. A restart keeps its container, unless that keeps
 * crashing: its files may be the cause. */
static bool
is_renewed(const struct work *k, const struct task *old)
{
	return strings_has(&k->s->moving, old->head.id) &&
	       (!k->s->moving_restarts ||
		succession_keeps_crashing(k->m->state, old, k->s->retry_at));
}

void
succession_link(const struct work *k, const struct slot *slot,
		const struct task *old, struct task *t)
{
	if (!origin_applies(t))
		return;
	if (old == NULL || !is_unchanged(old, t))
		old = last_before(slot, t);
	if (old == NULL || task_is_wanted(old) || !is_unchanged(old, t) ||
	    is_renewed(k, old))
		return;
	if (has_started(old) || !str_empty(old->origin))
		t->origin = arena_strdup(object_arena(t), origin_of(old));
}

bool
succession_restarts(const struct work *k, const struct task *old)
{
	const struct update_config *u = k->s->spec.update;

	return old != NULL && origin_applies(old) && k->s->moving_restarts &&
	       strings_has(&k->s->moving, old->head.id) &&
	       (u == NULL || u->order != ORDER_START_FIRST);
}

const struct task *
succession_previous(const struct state *s, const struct task *t)
{
	const struct task *found = NULL;
	struct task_span all;

	if (str_empty(t->origin))
		return NULL;
	all = slot_tasks_with(s, t);
	for (size_t i = 0; i < all.count; i++)
		if (origin_is_shared(t, all.v[i]) &&
		    !str_empty(all.v[i]->node_id) &&
		    (found == NULL || all.v[i]->head.made > found->head.made))
			found = all.v[i];
	return found;
}

const char *
succession_node(const struct state *s, const struct task *t)
{
	const struct task *last = succession_previous(s, t);

	if (last == NULL || last->status.state == TASK_REJECTED ||
	    (last->status.state == TASK_FAILED && !has_started(last)))
		return NULL;
	return last->node_id;
}

void
succession_place(const struct state *s, struct task *t)
{
	const struct task *last = succession_previous(s, t);

	if (last == NULL || !str_eq(last->node_id, t->node_id))
		t->origin = NULL;
}

/* The layer is with the last task that has started, unless a later one has
 * taken it and failed. */
bool
succession_needs(const struct slot *slot, size_t at)
{
	const struct task *newest = draft_task(slot->v[slot->count - 1]);
	const struct task *t = draft_task(slot->v[at]);

	if (!origin_is_shared(newest, t) || has_started(newest))
		return false;
	for (size_t i = at + 1; i < slot->count; i++)
		if (has_started(draft_task(slot->v[i])) &&
		    origin_is_shared(newest, draft_task(slot->v[i])))
			return false;
	return has_started(t) || at + 2 == slot->count;
}
