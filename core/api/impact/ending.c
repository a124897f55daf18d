/* ending.c - tells a migration from a server, for which a change would wait for
 * ever. In a Compose file, both may be plain services. */
#include "core/api/impact/impact_impl.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* A plain service that has run for longer is taken for no migration. */
#define RUN_MAX_NS (24 * 3600 * NS_PER_S)

/* What the tasks of a service show. */
struct past {
	bool has_completed; /* by itself, and without data */
	bool was_stopped;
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

		p.has_completed |= t->status.state == TASK_COMPLETE &&
				   !t->was_stopped && t->holds.count == 0;
		p.was_stopped |=
			t->was_stopped || t->status.state == TASK_SHUTDOWN;
		p.is_young |=
			impact_is_at_work(w, t) &&
			!str_eq(t->status.health, "healthy") &&
			w->v.now.wall_ns - t->head.created_at < RUN_MAX_NS;
	}
	return p;
}

/* The command is no sign, because many servers begin with a migration. */
static bool
is_named_so(const struct service *s)
{
	static const char *const ends[] = { "migrate",	  "migration",
					    "migrations", "migrator",
					    "alembic",	  "dbmate",
					    "flyway",	  "liquibase" };
	const char *name = s->spec.name;

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		if (str_ends(name, ends[i]) && strlen(name) > strlen(ends[i]) &&
		    strchr("_-", name[strlen(name) - strlen(ends[i]) - 1]) !=
			    NULL)
			return true;
	return strstr(name, "_migrate-") != NULL;
}

static bool
is_called(struct appraisal *w, const struct service *s)
{
	const char *stack = service_stack(s);

	state_each (struct service, caller, w->v.state, OBJECT_SERVICE)
		if (str_eq(service_stack(caller), stack) &&
		    name_is_among(s, caller, name_all_called(caller, w->a)))
			return true;
	return false;
}

/* A service that was stopped before and has never completed is a server. */
enum ending
impact_ending(struct appraisal *w, const struct service *s)
{
	const enum restart_condition restart =
		restart_condition_of(&s->spec.task);
	struct past p;

	if (s->job != NULL)
		return ENDING_YES;
	if (restart == RESTART_ANY || *service_stack(s) == '\0' ||
	    s->endpoint.ports.count + routes_of(s->spec.endpoint).count > 0)
		return ENDING_NO;
	p = past_of(w, s);
	if (p.has_completed && restart == RESTART_NONE)
		return ENDING_YES;
	if (!p.is_young || (p.was_stopped && !p.has_completed))
		return ENDING_NO;
	if (p.has_completed || is_named_so(s))
		return is_called(w, s) ? ENDING_NO : ENDING_YES;
	return restart == RESTART_NONE && !is_called(w, s) ? ENDING_PERHAPS
							   : ENDING_NO;
}
