/* protection.c - changes that end the protection of a service's data. */
#include "core/api/impact/impact_impl.h"
#include "core/manager/homes/homes.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"

/* Returns whether a folder of the project would leave its volume. */
static bool
leaves_path_volume(const struct container_spec *from,
		   const struct container_spec *to)
{
	for (uint32_t i = 0; i < from->mounts.count; i++) {
		const struct mount *was = &from->mounts.v[i];
		const struct mount *is = unnamed_mount_at(to, was->target);

		if (path_volume_mounted(was) != 0 && is != NULL &&
		    is->type == MOUNT_BIND)
			return true;
	}
	return false;
}

/* A client that does not know x-protect must not end a stack's protection.
 * The level itself is inherited (core/protect/protect.c). Unlike Docker's
 * client, ours sends its variables, and knows which bind mounts are volumes. */
void
impact_on_protection(struct assessment *w, const void *before,
		     const void *after)
{
	const struct service *from = before, *to = after;

	if (from != NULL && to != NULL &&
	    behavior_has(&to->spec.labels, BEHAVIOR_GUARDS_PATH_VOLUMES) &&
	    impact_is_from_file(w, from) && w->c->ret->variables == NULL &&
	    leaves_path_volume(from->spec.task.container,
			       to->spec.task.container))
		impact_add(w, IMPACT_FORBIDDEN, service_stack(from),
			   "stack %s is protected, but this client does not "
			   "support " PROTECT_KEY
			   ", and would move the stack's bind mounts out of "
			   "their volumes: use \"swarm compose up -d\"",
			   service_stack(from));
}

void
impact_of_rescheduling(struct assessment *w, const void *before,
		       const void *after)
{
	const struct service *from = before, *to = after;
	struct task_span all;

	if (from == NULL || to == NULL ||
	    kvs_get(&to->spec.labels, LABEL_RESCHEDULE_AFTER) == NULL)
		return;
	w->is_binding = impact_is_own_update(w);
	all = state_tasks_of_service(w->v.state, from->head.id);
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    homes_waits_for_host(from, all.v[i]))
			impact_add(
				w, IMPACT_REFUSED, to->spec.name,
				"with --reschedule-after, %s no longer waits "
				"for a failed host that has its data, and "
				"may start on another one with empty volumes",
				to->spec.name);
}
