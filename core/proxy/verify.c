/*
 * verify.c - judges an update after which a route that worked answers almost
 * only 5xx: see core/manager/verdict/regression.h and
 * core/manager/update/policy.h. It applies to services with Compose's rules,
 * and looks at all routes of their stack, because a route often leads to the
 * stack's own web server, which the update does not change.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/update/commands.h"
#include "core/manager/update/startup.h"
#include "core/manager/verdict/regression.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/proxy/proxy.h"
#include "core/state/tags.h"

/* For a route that is not ready, in a stack without data. */
#define ALLOWANCE_NS (60 * NS_PER_S)

static bool
has_rollback_rules(const struct service *s)
{
	return !str_empty(service_stack(s)) &&
	       behavior_has(&s->spec.labels, BEHAVIOR_VERIFIES_ROUTES) &&
	       update_config_or_usual(s->spec.update)->failure_action !=
		       FAILURE_CONTINUE;
}

bool
verify_applies(const struct service *s)
{
	return s->update_status != NULL &&
	       s->update_status->state == UPDATE_UPDATING &&
	       s->moving.count == 0 && s->stopped_at == 0 &&
	       has_rollback_rules(s);
}

/* ---- the verdict --------------------------------------------------------- */

static int64_t
start_period_ns(const struct task *t)
{
	const struct container_spec *c = t->spec.container;

	return c != NULL && c->healthcheck != NULL
		       ? c->healthcheck->start_period_ns
		       : 0;
}

/* Returns the failure of a new task of s that the proxies hold back, or NULL.
 */
static const struct route_sample *
held_failure(const struct survey *v, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct route_sample *x =
			task_is_wanted(t) && t->status.is_unproved &&
					controllers_is_current(v->state, s, t)
				? task_verdict(v, s, t).sample
				: NULL;

		if (x != NULL && x->is_held && x->is_failing)
			return x;
	}
	return NULL;
}

/* Lowers to->ms to the age of the newest task of s. Returns false if a task has
 * not started, is within its start period, or has still to be replaced. A held
 * task stops the update, and so stands for all. */
static bool
is_settled(const struct survey *v, const struct service *s, struct settling *to)
{
	const struct state *state = v->state;
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	const struct route_sample *held = held_failure(v, s);

	to->allowance_ms = max_u64(
		to->allowance_ms,
		(uint64_t)(update_config_of(s)->monitor_ns / NS_PER_MS));
	if (held != NULL) {
		to->ms = min_u64(to->ms, held->failing_ms);
		return true;
	}
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		int64_t age_ns = v->now.wall_ns - t->status.applied_at;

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
	const struct survey *v;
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
facts_of(const struct inquiry *q, enum symptom symptom)
{
	const struct state *state = q->v->state;
	const char *stack = service_stack(q->s);
	struct signs all = { 0 }, own = { 0 };
	struct startup u;

	tags_each (struct service, x, state, SERVICES_OF_STACK, stack)
		if (verify_applies(x))
			add_signs(state, x, &all);
	if (verify_applies(q->routed))
		add_signs(state, q->routed, &own);
	return (struct policy_facts){
		symptom,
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
	const struct state *state = q->v->state;
	const struct strings direct = depends_names(q->routed, q->a);

	if (q->since.is_starting || q->s == q->routed)
		return true;
	if (verify_applies(q->routed))
		return false;
	if (strings_has(&direct, q->s->spec.name))
		return true;
	for (uint32_t i = 0; i < direct.count; i++) {
		const struct service *x =
			state_named(state, OBJECT_SERVICE, direct.v[i]);

		if (x != NULL && verify_applies(x))
			return false;
	}
	return true;
}

/* The route may lead to a web server in front of the application. Unlike a
 * database, that application has dependencies of its own. */
static bool
is_application(const struct inquiry *q, const struct service *x)
{
	const struct strings direct = depends_names(q->routed, q->a);

	for (uint32_t i = 0; i < direct.count; i++) {
		const struct service *next =
			state_named(q->v->state, OBJECT_SERVICE, direct.v[i]);

		if (next != NULL && depends_names(next, q->a).count > 0 &&
		    startup_shares_image(x, next))
			return true;
	}
	return startup_shares_image(x, q->routed);
}

static bool
is_application_only(const struct inquiry *q)
{
	tags_each (struct service, x, q->v->state, SERVICES_OF_STACK,
		   service_stack(q->s))
		if (verify_applies(x) && !is_application(q, x))
			return false;
	return true;
}

static const char *
failure_text(const char *route, const struct regression *r, struct arena *a)
{
	return arena_printf(
		a, "%s worked before, but %s%s", route, r->evidence,
		r->symptom != SYMPTOM_ERRORS
			? ""
			: ". If it needs a migration, run that first: swarm "
			  "compose run --build SERVICE COMMAND. If it needs "
			  "time "
			  "to start, answer 503 meanwhile, or add a health "
			  "check "
			  "with a start_period. To deploy without this check, "
			  "set "
			  "deploy.update_config.failure_action to continue");
}

static void
judge_broken(const struct inquiry *q, const char *route,
	     const struct regression *r, struct update_doubt *to)
{
	const struct policy_facts f = facts_of(q, r->symptom);
	const enum policy_action action = policy_decide(f);
	const struct user_commands c = commands_in(
		q->v->m, service_stack(q->s), q->s->update_status->started_at);

	if (action == POLICY_ACCEPT)
		return;
	to->is_pending = true;
	if (c.service != NULL)
		to->waits =
			arena_printf(q->a,
				     "%s answers with errors, but a command "
				     "is still running in %s",
				     route, c.service);
	else if (action == POLICY_WAIT)
		to->waits = arena_printf(
			q->a, "%s answers %s", route,
			f.symptom == SYMPTOM_UNAVAILABLE
				? "503, so its application is not ready yet"
				: "with errors, and a new container is not "
				  "listening yet");
	else if (q->v->now.mono_ms >= c.unknown_until_ms && is_suspect(q))
		to->failure = failure_text(route, r, q->a);
}

static void
judge_routes(struct inquiry q, struct update_doubt *to)
{
	const struct route_specs all = routes_of(q.routed->spec.endpoint);

	q.since.is_application_only = is_application_only(&q);
	for (uint32_t i = 0; i < all.count && to->failure == NULL; i++) {
		const struct application_verdict x =
			application_verdict(q.v, q.routed, &all.v[i]);
		const struct regression r = regression_of(&x, q.since, q.a);

		to->is_watched = true;
		to->is_pending |= r.verdict == WATCH_PENDING;
		if (r.verdict == WATCH_BROKEN)
			judge_broken(&q, x.traffic.route, &r, to);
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
	struct survey v;
	bool is_starting;

	if (!verify_applies(s) || state_cluster(state)->proxy == NULL)
		return ret;
	v = survey_of(state, p->m, p->now, a);
	if (!is_settled(&v, s, &since)) {
		/* No change announces the end of a start period. */
		ret.is_watched = has_starting_task(state, s);
		return ret;
	}
	is_starting = since.is_starting;
	state_each (struct service, x, state, OBJECT_SERVICE)
		if (verify_applies(x) &&
		    str_eq(service_stack(x), service_stack(s)) &&
		    !is_settled(&v, x, &since))
			return ret;
	/* The service that is not healthy gets the blame. */
	if (since.is_starting && !is_starting)
		return ret;
	state_each (struct service, x, state, OBJECT_SERVICE)
		if (routes_of(x->spec.endpoint).count > 0 &&
		    str_eq(service_stack(x), service_stack(s)))
			judge_routes((struct inquiry){ &v, s, x, since, a },
				     &ret);
	return ret;
}

/* ---- the end of a deployment --------------------------------------------- */

static bool
is_recent(const struct survey *v, const struct service *s)
{
	return s->update_status != NULL &&
	       v->now.wall_ns - s->update_status->completed_at < ALLOWANCE_NS;
}

/* A passing health check shows that a 503 is deliberate, or that the route's
 * own path, if it has never worked, is not in use. The allowance covers the
 * first start of a database. */
static struct objection
object_to_failure(const struct survey *v, const struct service *s,
		  const struct route_sample *x, const char *text)
{
	struct signs all = { 0 }, own = { 0 };
	const char *busy =
		commands_in(v->m, service_stack(s), s->head.updated_at).service;
	bool is_excused;

	add_signs(v->state, s, &own);
	tags_each (struct service, other, v->state, SERVICES_OF_STACK,
		   service_stack(s))
		if (is_recent(v, other))
			add_signs(v->state, other, &all);
	is_excused = x->is_excused || is_healthy(own, all);
	if (x->status == 503)
		text = arena_printf(v->a,
				    "%s: its application has not finished "
				    "starting, or is closed for maintenance",
				    text);
	if (!sample_is_error(x->status))
		return (struct objection){
			OBJECTION_WARNS, text,
			.max_wait_ns = is_excused ? NS_PER_S : ALLOWANCE_NS
		};
	if (!has_rollback_rules(s) || x->is_excused ||
	    (is_excused && x->earlier_status == 0))
		return (struct objection){ OBJECTION_WARNS, text,
					   .max_wait_ns = NS_PER_S };
	return (struct objection){
		OBJECTION_FAILS, text,
		arena_printf(
			v->a,
			"the change was applied, but %s; see: swarm service "
			"logs %s. If it needs a migration, run that now: "
			"swarm compose exec SERVICE COMMAND",
			text, s->spec.name),
		busy != NULL ? POLICY_PATIENCE_NS : ALLOWANCE_NS
	};
}

struct objection
verify_answers(const struct survey *v, const struct service *s,
	       const struct route_spec *r)
{
	const struct application_verdict x = application_verdict(v, s, r);
	const char *url = route_url(r, v->a);
	const char *text;

	if (x.failure != NULL)
		return object_to_failure(
			v, s, x.failure,
			arena_printf(v->a, "%s %s", url,
				     sample_text(x.failure, v->a)));
	if (x.is_unsampled) {
		text = arena_printf(v->a, "%s has not answered yet", url);
		return (struct objection){ OBJECTION_WAITS, text, text,
					   POLICY_PATIENCE_NS };
	}
	if (x.refusal == NULL || !is_recent(v, s))
		return (struct objection){ 0 };
	return (struct objection){
		OBJECTION_WARNS,
		arena_printf(v->a, "%s %s, but answered %llu before", url,
			     sample_text(x.refusal, v->a),
			     (unsigned long long)x.refusal->earlier_status),
		.max_wait_ns = 1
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
