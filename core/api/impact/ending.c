/* ending.c - tells a migration from a server, for which a change would wait for
 * ever. In a Compose file, both may be plain services. */
#include "core/api/impact/impact_impl.h"

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/state/tags.h"

/* A plain service that has run for longer is taken for no migration. */
#define RUN_MAX_NS (24 * 3600 * NS_PER_S)

/* What the tasks of a service show. */
struct past {
	/* When the last such task was made; or 0. */
	uint64_t completed; /* by itself, and without data */
	uint64_t stopped;
	bool is_young; /* a task is at work, and is not healthy */
};

static struct past
past_of(const struct appraisal *w, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, s->head.id);
	struct past p = { 0 };

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->was_stopped || (t->status.state == TASK_SHUTDOWN &&
				       t->status.container != NULL))
			p.stopped = max_u64(p.stopped, t->head.made);
		else if (t->status.state == TASK_COMPLETE &&
			 t->holds.count == 0)
			p.completed = max_u64(p.completed, t->head.made);
		p.is_young |=
			impact_is_at_work(w, t) &&
			!str_eq(t->status.health, "healthy") &&
			w->v.now.wall_ns - t->head.created_at < RUN_MAX_NS;
	}
	return p;
}

static bool
is_called(struct appraisal *w, const struct service *s)
{
	tags_each (struct service, caller, w->v.state, SERVICES_OF_STACK,
		   service_stack(s))
		if (name_is_among(s, caller, name_all_called(caller, w->a)))
			return true;
	return false;
}

/* One stop makes it a server, so that a user has to accept that only once. */
enum ending
impact_ending(struct appraisal *w, const struct service *s)
{
	const enum restart_condition restart =
		restart_condition_of(&s->spec.task);
	enum ending named;
	struct past p;

	if (s->job != NULL)
		return ENDING_YES;
	if (restart == RESTART_ANY || *service_stack(s) == '\0' ||
	    s->endpoint.ports.count + routes_of(s->spec.endpoint).count > 0)
		return ENDING_NO;
	p = past_of(w, s);
	named = step_by_name(s->spec.name);
	if (p.completed > p.stopped && restart == RESTART_NONE)
		return ENDING_YES;
	if (!p.is_young ||
	    (p.completed == 0 && named == ENDING_NO &&
	     restart != RESTART_NONE) ||
	    is_called(w, s))
		return ENDING_NO;
	if (p.completed > (named == ENDING_NO ? p.stopped : 0))
		return ENDING_YES;
	if (p.stopped != 0)
		return ENDING_NO;
	return named == ENDING_NO && restart == RESTART_NONE ? ENDING_PERHAPS
							     : named;
}
