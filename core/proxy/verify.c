/*
 * verify.c - judges an update after which a route that worked answers almost
 * only 5xx: see route_watch.h and core/manager/update/policy.h. It applies to
 * services with Compose's rules, and looks at all routes of their stack,
 * because a route often leads to the stack's own web server, which the update
 * does not change.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/update/startup.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/proxy/proxy.h"
#include "core/proxy/route_watch.h"
#include "core/state/tags.h"

/* For a route that is not ready, in a stack without data. */
#define ALLOWANCE_NS (60 * NS_PER_S)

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

/* The update of s, and the routes of one service of its stack. */
struct inquiry {
	const struct plan *p;
	const struct service *s, *routed;
	struct settling since;
	struct arena *a;
};

struct signs {
	bool is_silent;
	bool is_checked, is_unchecked; /* a task that listens is */
};

static void
add_signs(const struct state *state, const struct service *s, struct signs *to)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const bool has_passed = str_eq(t->status.health, "healthy");

		if (!task_is_wanted(t))
			continue;
		to->is_silent |= startup_is_silent(state, t);
		to->is_checked |= has_passed;
		to->is_unchecked |= !has_passed && t->status.listened_at != 0;
	}
}

/* own are the signs of the routed service, and all those of the updated ones.
 */
static bool
is_healthy(struct signs own, struct signs all)
{
	return own.is_checked ||
	       (all.is_checked && !all.is_unchecked && !all.is_silent);
}

/* The answers may come from any new container that listens. Only a service that
 * the policy applies to has a deployment that ends a long wait. */
static struct policy_facts
facts_of(const struct inquiry *q, const struct route_watch *w)
{
	const struct state *state = q->p->m->state;
	const char *stack = service_stack(q->s);
	struct signs all = { 0 }, own = { 0 };
	struct startup u;

	tags_each (struct service, x, state, SERVICES_OF_STACK, stack)
		if (is_verified(x))
			add_signs(state, x, &all);
	if (is_verified(q->routed))
		add_signs(state, q->routed, &own);
	return (struct policy_facts){
		route_watch_symptom(w),
		.has_listened = !all.is_silent,
		.is_healthy = is_healthy(own, all),
		.is_overdue = q->since.ms >=
			      max_u64(ALLOWANCE_NS,
				      (uint64_t)update_monitor_ns(q->s)) /
				      NS_PER_MS,
		.others_are_starting = all.is_silent,
		.has_data = startup_of(state, q->s, q->a, &u) &&
			    startup_has_data(state, stack, q->a),
	};
}

/* The rollback may spare the other services, so the blame must go to the one
 * that is nearest to the route. A service that is not healthy has it anyway. */
static bool
is_suspect(const struct inquiry *q)
{
	const struct state *state = q->p->m->state;
	const struct strings direct = depends_names(q->routed, q->a);

	if (q->since.is_starting || q->s == q->routed)
		return true;
	if (is_verified(q->routed))
		return false;
	if (strings_has(&direct, q->s->spec.name))
		return true;
	for (uint32_t i = 0; i < direct.count; i++) {
		const struct service *x =
			state_named(state, OBJECT_SERVICE, direct.v[i]);

		if (x != NULL && is_verified(x))
			return false;
	}
	return true;
}

static void
judge_broken(const struct inquiry *q, const struct route_traffic *t,
	     struct update_doubt *to)
{
	const struct policy_facts f = facts_of(q, t->watch);
	const enum policy_action action = policy_decide(f);
	const struct route_answers *x = &t->watch->window;

	to->is_pending |= action != POLICY_ACCEPT;
	if (action == POLICY_WAIT)
		to->waits = arena_printf(
			q->a, "%s answers %s", t->route,
			f.symptom == SYMPTOM_UNAVAILABLE
				? "503, so its application is not ready yet"
				: "with errors, and a new container is not "
				  "listening yet");
	else if (action != POLICY_ACCEPT && is_suspect(q))
		to->failure = arena_printf(
			q->a,
			"%s worked before, but has now returned a 5xx status "
			"for %llu of %llu requests",
			t->route, (unsigned long long)x->errors,
			(unsigned long long)(x->errors + x->good));
}

static void
judge_routes(const struct inquiry *q, struct update_doubt *to)
{
	const struct survey v =
		survey_of(q->p->m->state, q->p->m, q->p->now, q->a);
	const struct route_specs all = routes_of(q->routed->spec.endpoint);

	for (uint32_t i = 0; i < all.count && to->failure == NULL; i++) {
		const struct route_traffic t = survey_traffic(&v, &all.v[i]);
		const enum watch_verdict verdict =
			t.watch != NULL
				? route_watch_judge(t.watch, q->since.ms,
						    q->since.is_starting)
				: WATCH_FINE;

		to->is_watched = true;
		to->is_pending |= verdict == WATCH_PENDING;
		if (verdict == WATCH_BROKEN)
			judge_broken(q, &t, to);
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
			judge_routes(&(struct inquiry){ p, s, x, since, a },
				     &ret);
	return ret;
}

/* With a passing health check, the 503 is taken to be deliberate. */
struct objection
verify_available(const struct survey *v, const struct service *s,
		 const struct route_spec *r)
{
	const char *name = route_name(r, v->a);
	struct signs all = { 0 }, own = { 0 };
	bool is_unavailable = false;

	for (uint32_t i = 0; i < v->serving.count; i++)
		is_unavailable |=
			v->serving.v[i].news != NULL &&
			strings_has(&v->serving.v[i].news->unavailable, name);
	if (!is_unavailable)
		return (struct objection){ 0 };
	add_signs(v->state, s, &own);
	tags_each (struct service, x, v->state, SERVICES_OF_STACK,
		   service_stack(s))
		if (x->update_status != NULL &&
		    v->now.wall_ns - x->update_status->completed_at <
			    ALLOWANCE_NS)
			add_signs(v->state, x, &all);
	return (struct objection){
		OBJECTION_WARNS,
		arena_printf(v->a,
			     "%s answers 503: its application has not finished "
			     "starting, or is closed for maintenance",
			     route_url(r, v->a)),
		.max_wait_ns = is_healthy(own, all) ? NS_PER_S : ALLOWANCE_NS
	};
}

/* Counts the requests that were cut off by the latest update of s. */
static uint64_t
count_cuts(const struct survey *v, const struct proxy_news *news,
	   const struct service *s)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; news != NULL && i < news->cuts.count; i++) {
		const struct task *t =
			state_get(v->state, OBJECT_TASK,
				  str_or(news->cuts.v[i].task_id, ""));

		if (t != NULL && str_eq(t->service_id, s->head.id) &&
		    t->status.applied_at >= s->update_status->started_at)
			sum += min_u64(news->cuts.v[i].count, UINT32_MAX);
	}
	return sum;
}

struct objection
verify_cuts(const struct survey *v, const struct service *s)
{
	const struct update_status *u = s->update_status;
	uint64_t sum = 0;

	if (u == NULL || (u->completed_at != 0 &&
			  v->now.wall_ns - u->completed_at > ALLOWANCE_NS))
		return (struct objection){ 0 };
	for (uint32_t i = 0; i < v->serving.count; i++)
		sum += count_cuts(v, v->serving.v[i].news, s);
	if (sum == 0)
		return (struct objection){ 0 };
	return (struct objection){
		OBJECTION_WARNS,
		arena_printf(
			v->a,
			"%llu %s to %s failed when its old container "
			"stopped: let the application finish open requests "
			"on SIGTERM, and raise stop_grace_period",
			(unsigned long long)sum,
			sum == 1 ? "request" : "requests", s->spec.name),
		.max_wait_ns = 1
	};
}
