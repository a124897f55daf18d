/*
 * verify.c - fails an update after which a route that worked answers almost
 * only 5xx: see route_watch.h. It applies to services with Compose's rules, and
 * looks at all routes of their stack, because a route often leads to the
 * stack's own web server, which the update does not change.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/proxy/proxy.h"
#include "core/proxy/survey.h"
#include "core/proxy/route_watch.h"

static bool
is_verified(const struct service *s)
{
	return s->update_status != NULL &&
	       s->update_status->state == UPDATE_UPDATING &&
	       s->moving.count == 0 && s->stopped_at == 0 &&
	       !str_empty(service_stack(s)) &&
	       behavior_has(&s->spec.labels, BEHAVIOR_VERIFIES_ROUTES) &&
	       update_config_of(s)->failure_action != FAILURE_CONTINUE;
}

/* ---- the stacks that are watched ----------------------------------------- */

void
verify_fini(void *controller)
{
	arena_fini(&((struct proxy_controller *)controller)->arena);
}

void
verify_step(struct controllers *m)
{
	struct proxy_controller *c = feature_state(m, &proxy_feature);
	owned(arena_fini) struct arena a = { 0 };
	struct strings stacks = { 0 };

	state_each (struct service, s, m->state, OBJECT_SERVICE)
		if (state_cluster(m->state)->proxy != NULL && is_verified(s) &&
		    !strings_has(&stacks, service_stack(s)))
			strings_add(&stacks, &a, service_stack(s));
	if (strings_equal(&stacks, &c->watches.stacks))
		return;
	arena_fini(&c->arena);
	c->watches.stacks = strings_copy(&stacks, &c->arena);
	m->has_new_orders = true;
}

struct proxy_watches *
verify_orders(const struct controllers *m, struct arena *a)
{
	const struct proxy_controller *c = feature_state(m, &proxy_feature);

	return c->watches.stacks.count > 0
		       ? model_dup(&proxy_watches_type, &c->watches, a)
		       : NULL;
}

/* ---- the verdict --------------------------------------------------------- */

struct settling {
	uint64_t ms;
	bool is_starting;
};

static int64_t
start_period_ns(const struct task *t)
{
	const struct container_spec *c = t->spec.container;

	return c != NULL && c->healthcheck != NULL
		       ? c->healthcheck->start_period_ns
		       : 0;
}

/* Lowers to->ms to the age of the newest task of s. Returns false if a task has
 * not started, is within its start period, or has still to be replaced. */
static bool
is_settled(const struct plan *p, const struct service *s, struct settling *to)
{
	const struct state *state = p->m->state;
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		int64_t age_ns = p->now.wall_ns - t->status.applied_at;

		if (!task_is_wanted(t))
			continue;
		if (t->status.state < TASK_STARTING ||
		    !controllers_is_current(state, s, t))
			return false;
		if (t->status.state == TASK_STARTING) {
			if (age_ns < start_period_ns(t))
				return false;
			age_ns -= start_period_ns(t);
			to->is_starting = true;
		}
		if (age_ns >= 0)
			to->ms =
				min_u64(to->ms, (uint64_t)(age_ns / NS_PER_MS));
	}
	return true;
}

static void
judge_routes(const struct plan *p, const struct service *s,
	     struct settling since, struct arena *a, struct update_doubt *to)
{
	const struct control_env env = { .state = p->m->state,
					 .controllers = p->m };
	const struct survey v = { &env, env.state, .a = a };
	const struct route_specs all = routes_of(s->spec.endpoint);

	for (uint32_t i = 0; i < all.count && to->failure == NULL; i++) {
		const struct route_traffic t = survey_traffic(&v, &all.v[i]);
		const enum watch_verdict verdict =
			t.watch != NULL ? route_watch_judge(t.watch, since.ms,
							    since.is_starting)
					: WATCH_FINE;

		to->is_watched = true;
		to->is_pending |= verdict == WATCH_PENDING;
		if (verdict == WATCH_BROKEN)
			to->failure = arena_printf(
				a,
				"%s worked before, but has now returned a 5xx "
				"status for %llu of %llu requests",
				t.route,
				(unsigned long long)t.watch->window.errors,
				(unsigned long long)(t.watch->window.errors +
						     t.watch->window.good));
	}
}

static bool
has_starting_task(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    all.v[i]->status.state == TASK_STARTING)
			return true;
	return false;
}

/* While another service of the stack is still being replaced, errors prove
 * nothing. The update that ends last has the verdict. */
struct update_doubt
verify_update(const struct plan *p, const struct service *s, struct arena *a)
{
	const struct state *state = p->m->state;
	struct update_doubt ret = { 0 };
	struct settling since = { .ms = UINT64_MAX };
	bool is_starting;

	if (!is_verified(s) || state_cluster(state)->proxy == NULL)
		return ret;
	if (!is_settled(p, s, &since)) {
		/* No change announces the end of a start period. */
		ret.is_watched = has_starting_task(state, s);
		return ret;
	}
	is_starting = since.is_starting;
	state_each (struct service, x, state, OBJECT_SERVICE)
		if (is_verified(x) &&
		    str_eq(service_stack(x), service_stack(s)) &&
		    !is_settled(p, x, &since))
			return ret;
	/* The service that is not healthy gets the blame. */
	if (since.is_starting && !is_starting)
		return ret;
	state_each (struct service, x, state, OBJECT_SERVICE)
		if (routes_of(x->spec.endpoint).count > 0 &&
		    str_eq(service_stack(x), service_stack(s)))
			judge_routes(p, x, since, a, &ret);
	return ret;
}
