/* slot.c - groups the tasks of a service by slot. */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"

/* Tasks created in this step are newer than all committed ones. */
static uint64_t
born(const struct task *t)
{
	return t->head.made == 0 ? UINT64_MAX : t->head.made;
}

static int
by_slot(const void *x, const void *y)
{
	const struct task *a = draft_task(*(struct draft *const *)x);
	const struct task *b = draft_task(*(struct draft *const *)y);

	if (a->slot != b->slot)
		return a->slot < b->slot ? -1 : 1;
	if (a->slot == 0 && !str_eq(a->node_id, b->node_id))
		return strcmp(str_or(a->node_id, ""), str_or(b->node_id, ""));
	if (born(a) != born(b))
		return born(a) < born(b) ? -1 : 1;
	/* In one step, the fallback's task is created before the update's. */
	if (a->spec_version != b->spec_version)
		return a->spec_version < b->spec_version ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

struct slot *
slots_add(struct slots *s, uint64_t number, const char *node_id)
{
	struct slot *slot = mem_new(sizeof(*slot));

	slot->number = number;
	slot->node_id = str_or(node_id, "");
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(struct slot *));
	s->v[s->count++] = slot;
	return slot;
}

void
slot_append(struct slot *s, struct draft *d)
{
	s->v = mem_grow(s->v, s->count, &s->cap, sizeof(struct draft *));
	s->v[s->count++] = d;
}

/* Returns the slot of t, which is the last one or a new one: the tasks are
 * sorted. */
static struct slot *
slot_for(struct slots *s, const struct task *t, enum mode mode)
{
	const char *node = mode_is_per_node(mode) ? str_or(t->node_id, "") : "";
	struct slot *last = s->count == 0 ? NULL : s->v[s->count - 1];

	if (last != NULL && last->number == t->slot &&
	    str_eq(last->node_id, node))
		return last;
	return slots_add(s, t->slot, node);
}

/* Returns whether t was to be removed and has stopped: such tasks are deleted
 * immediately. */
static bool
is_removed(const struct task *t)
{
	return t->desired_state == TASK_REMOVE &&
	       (t->status.state < TASK_ASSIGNED ||
		t->status.state > TASK_RUNNING);
}

/* The tables are sorted by slot already, and most slots have one task. */
static bool
is_sorted(struct draft *const *v, size_t count)
{
	for (size_t i = 1; i < count; i++)
		if (by_slot(&v[i - 1], &v[i]) > 0)
			return false;
	return true;
}

void
slots_build(struct slots *s, struct plan *p, struct task_span tasks,
	    const struct service *of)
{
	enum mode mode = mode_of(&of->spec);
	struct draft **v = mem_new_array(tasks.count + 1, sizeof(*v));
	size_t count = 0;

	*s = (struct slots){ 0 };
	for (size_t i = 0; i < tasks.count; i++) {
		struct draft *d;

		if (of->job != NULL && !task_is_current(of, tasks.v[i]))
			continue; /* job_begin() has the earlier runs */
		d = plan_track(p, tasks.v[i]);
		if (!d->deleted && is_removed(draft_task(d)))
			plan_delete(p, d);
		if (!d->deleted && draft_task(d)->desired_state < TASK_REMOVE)
			v[count++] = d;
	}
	if (!is_sorted(v, count))
		qsort(v, count, sizeof(*v), by_slot);
	for (size_t i = 0; i < count; i++)
		slot_append(slot_for(s, draft_task(v[i]), mode), v[i]);
	mem_free(v);
}

void
slots_fini(struct slots *s)
{
	for (size_t i = 0; i < s->count; i++) {
		mem_free(s->v[i]->v);
		mem_free(s->v[i]);
	}
	mem_free(s->v);
	*s = (struct slots){ 0 };
}

bool
slot_is_live(const struct slot *s)
{
	return slot_newest_wanted(s) != NULL;
}

const struct task *
slot_newest_wanted(const struct slot *s)
{
	for (size_t i = s->count; i > 0; i--)
		if (!s->v[i - 1]->deleted &&
		    task_is_wanted(draft_task(s->v[i - 1])))
			return draft_task(s->v[i - 1]);
	return NULL;
}

struct draft *
slot_newest(const struct slot *s)
{
	for (size_t i = s->count; i > 0; i--)
		if (!s->v[i - 1]->deleted)
			return s->v[i - 1];
	return NULL;
}

struct task_span
slot_tasks_with(const struct state *s, const struct task *t)
{
	return t->slot != 0 ? state_tasks_of_slot(s, t->service_id, t->slot)
			    : state_tasks_of_node(s, str_or(t->node_id, ""));
}
