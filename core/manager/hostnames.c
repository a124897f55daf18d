/* hostnames.c - see hostnames.h. */
#include "core/manager/hostnames.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/stack/hostname.h"

/* Each change copies the list. The changed service gets another step. */
#define STORED_PER_STEP_MAX 32

/* Returns the name under which the slot's program ran last, or NULL. A
 * container that an earlier release started may have its ID as its name. */
static const char *
last_used(const struct slot *slot, struct arena *a)
{
	for (size_t i = slot->count; i > 0; i--) {
		const struct task *t = draft_task(slot->v[i - 1]);

		if ((t->running_at != 0 || t->status.state == TASK_STARTING) &&
		    t->spec.container != NULL &&
		    str_empty(t->spec.container->hostname))
			return hostname_of_container(&t->status, a);
	}
	return NULL;
}

const char *
hostnames_for_task(struct work *k, const struct slot *slot)
{
	struct arena *a = &k->p->arena;

	return last_used(slot, a)
		       ?: hostname_of_slot(
				  k->s,
				  hostname_key(slot->number, slot->node_id, a),
				  a);
}

void
hostnames_store(struct work *k)
{
	owned(arena_fini) struct arena a = { 0 };
	size_t stored = 0;

	if (!hostname_is_stable(&k->s->spec))
		return;
	for (size_t i = 0; i < k->slots.count && stored < STORED_PER_STEP_MAX;
	     i++) {
		const struct slot *slot = k->slots.v[i];
		const char *key = hostname_key(slot->number, slot->node_id, &a);
		const char *used = last_used(slot, &a);
		struct service *to;

		if (used == NULL ||
		    str_eq(used, hostname_of_slot(k->s, key, &a)))
			continue;
		to = plan_service_edit(k->p, k->s);
		to->hostnames =
			kvs_with(&to->hostnames, object_arena(to), key, used);
		stored++;
	}
}
