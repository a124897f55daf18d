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

void
succession_link(const struct work *k, const struct slot *slot,
		const struct task *old, struct task *t)
{
	if (!origin_applies(t))
		return;
	if (old == NULL || !is_unchanged(old, t))
		old = last_before(slot, t);
	if (old == NULL || task_is_wanted(old) || !is_unchanged(old, t) ||
	    (strings_has(&k->s->moving, old->head.id) &&
	     !k->s->moving_restarts))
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
