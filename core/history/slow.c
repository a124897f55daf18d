/* slow.c - describes a service that takes long to start. */
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/update/policy.h"
#include "core/manager/update/startup.h"
#include "core/model/naming.h"
#include "core/state/tags.h"

/* A shorter wait needs no explanation. */
#define NOTICEABLE_NS (5 * NS_PER_S)
#define SILENT_WAIT_NS (30 * NS_PER_S)

static bool
is_stopping(const struct state *state, const struct task *next)
{
	const struct task_span all = slot_tasks_with(state, next);

	for (size_t i = 0; i < all.count; i++)
		if (!task_is_wanted(all.v[i]) &&
		    str_eq(all.v[i]->service_id, next->service_id) &&
		    state_task_runs(state, all.v[i]))
			return true;
	return false;
}

static struct slow_start
explain_task(const struct state *state, const struct task *t)
{
	if (t->status.state == TASK_STARTING)
		return (struct slow_start){
			str_empty(t->status.health)
				? "starting"
				: "starting; its health check has not passed "
				  "yet",
			t
		};
	if (t->status.state == TASK_RUNNING && t->job_iteration != NULL)
		return (struct slow_start){ "running until it completes", t };
	if (startup_is_silent(state, t))
		return (struct slow_start){ "running, but not listening yet",
					    t };
	if (t->status.state < TASK_STARTING && is_stopping(state, t))
		return (struct slow_start){
			.text = "waiting for its old container to stop"
		};
	if (t->status.state == TASK_PREPARING ||
	    (t->status.state == TASK_READY && t->desired_state > TASK_READY))
		return (struct slow_start){ .text = t->status.message };
	return (struct slow_start){ 0 };
}

struct slow_start
slow_explain(const struct control_env *env, struct task_list tasks)
{
	struct slow_start ret = { 0 };

	for (uint32_t i = 0; i < tasks.count && ret.text == NULL; i++)
		if (task_is_wanted(&tasks.v[i]) &&
		    env->now.wall_ns - tasks.v[i].head.created_at >=
			    NOTICEABLE_NS)
			ret = explain_task(env->state, &tasks.v[i]);
	return ret;
}

bool
slow_has_visitors(const struct service *s)
{
	return routes_of(s->spec.endpoint).count > 0 ||
	       (s->spec.endpoint != NULL && s->spec.endpoint->ports.count > 0);
}

static bool
serves_visitors(const struct state *state, const struct service *s,
		struct arena *a)
{
	tags_each (struct service, x, state, SERVICES_OF_STACK,
		   service_stack(s))
		if (slow_has_visitors(x) &&
		    (x == s || startup_depends_on(state, x, s, a)))
			return true;
	return false;
}

/* The new version may no longer be meant to listen, so this only warns. */
struct objection
slow_objection(const struct control_env *env, const struct service *s,
	       struct arena *a)
{
	const struct task_span all =
		state_tasks_of_service(env->state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (task_is_wanted(t) && t->status.state == TASK_RUNNING &&
		    env->now.wall_ns - t->head.created_at <
			    POLICY_PATIENCE_NS &&
		    startup_is_silent(env->state, t) &&
		    serves_visitors(env->state, s, a))
			return (struct objection){
				OBJECTION_WARNS,
				arena_printf(
					a,
					"%s has not finished starting: "
					"unlike its previous container, it "
					"is not listening on a port yet",
					s->spec.name),
				.max_wait_ns = SILENT_WAIT_NS
			};
	}
	return (struct objection){ 0 };
}

static bool
is_unheard(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (task_is_wanted(t) && t->status.state == TASK_RUNNING &&
		    t->status.listened_at == 0 &&
		    !str_eq(t->status.health, "healthy"))
			return true;
	}
	return false;
}

const char *
slow_find_silent(const struct state *state, const struct strings *services)
{
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s =
			state_named(state, OBJECT_SERVICE, services->v[i]);

		if (s != NULL && is_unheard(state, s))
			return s->spec.name;
	}
	return NULL;
}
