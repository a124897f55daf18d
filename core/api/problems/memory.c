/* memory.c - tasks that keep running although the kernel kills their processes
 * for memory, as with the workers of a web server. */
#include <stdlib.h>

#include "core/api/problems/finders.h"
#include "core/model/naming.h"

/* The problem ends after this time without another kill. */
#define RECENT_NS (3600 * NS_PER_S)

bool
find_out_of_memory(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct service *service = object;
	const struct task_span all =
		state_tasks_of_service(s->env->state, service->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->status.oom_at == 0 || !task_is_wanted(t) ||
		    !state_task_runs(s->env->state, t) ||
		    llabs(s->env->now.wall_ns - t->status.oom_at) >= RECENT_NS)
			continue;
		ret->since = t->status.oom_at;
		ret->cause = arena_printf(
			s->a,
			"%s ran out of memory on %s, and the kernel killed one "
			"of its processes",
			problem_task_name(s, t),
			problem_host_name(s, t->node_id));
		ret->remedy = arena_printf(
			s->a,
			"give it more memory, with mem_limit in its compose "
			"file or: swarm service update --limit-memory SIZE %s",
			service->spec.name);
		return true;
	}
	return false;
}
