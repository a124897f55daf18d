/* problems.c - whether each route works, and why not: GET /routes, and the
 * problems of routes and proxies. */
#include <stdlib.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/cert_find.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/proxy/proxy.h"
#include "core/proxy/rules.h"

#define NEW_VERSION_NS (60 * NS_PER_S)
#define FIRST_CHECK_NS (5 * NS_PER_S) /* see TIMEOUT_MS in gates.c */

struct route_row {
	const char *url, *service;
	struct route_spec spec;
	uint64_t tasks, proxies; /* that are ready */
	const char *cert, *state, *reason;
	/* See ROUTE_WORKS: of the whole route, and of its rules alone. */
	const char *verdict, *rules;
	bool is_counted; /* else the next three are unknown */
	uint64_t requests, errors, latency_ms;
	struct route_maintenance *maintenance; /* or NULL */
	bool has_new_version; /* its errors may be those of the former one */
};

/* clang-format off */
#define THIS struct route_row
LOCAL_TYPE(route_row, "RouteRow",
	STRING(url, "URL", 1, 0),
	STRING(service, "Service", 2, 0),
	STRUCT(spec, "Spec", 3, 0, route_spec),
	U64(tasks, "Tasks", 4, 0),
	U64(proxies, "Proxies", 5, 0),
	STRING(cert, "Certificate", 6, 0),
	STRING(state, "State", 7, 0),
	STRING(reason, "Reason", 8, 0),
	STRING(verdict, "Verdict", 20, 0),
	STRING(rules, "Rules", 24, 0),
	BOOL(is_counted, "Counted", 25, 0),
	U64(requests, "Requests", 21, 0),
	U64(errors, "Errors", 22, 0),
	U64(latency_ms, "LatencyMs", 23, 0),
	PTR(maintenance, "Maintenance", 30, OMIT, route_maintenance));
#undef THIS
/* clang-format on */

static const char *
forward_fault(const struct survey *v, const struct service *of, const char *url)
{
	const char *stack = str_or(kvs_get(&of->spec.labels, STACK_LABEL), "");
	const struct service *s;
	struct route_forward f;
	struct err ignored;

	if (str_empty(url) || route_forward_read(url, v->a, &f, &ignored) < 0)
		return NULL;
	s = state_named(v->state, OBJECT_SERVICE,
			arena_printf(v->a, "%s_%s", stack, f.service));
	if (s == NULL || routes_of(s->spec.endpoint).count == 0)
		s = state_named(v->state, OBJECT_SERVICE, f.service);
	if (s != NULL && survey_reach(v, s, f.port).ready > 0)
		return NULL;
	return arena_printf(v->a,
			    "forward auth needs a running service %s with a "
			    "route to port %d",
			    f.service, (int)f.port);
}

/* Returns a fault that no other kind of problem names, or NULL. */
static const char *
own_fault(const struct survey *v, const struct service *s,
	  const struct route_spec *r)
{
	const struct application_verdict app = application_verdict(v, s, r);
	struct kvs users;
	struct err e;

	if (v->serving.count == 0 && v->trouble == NULL &&
	    state_cluster(v->state)->proxy != NULL)
		return "no ready node matches --proxy-constraint";
	if (!str_empty(r->users) &&
	    proxy_users(v->state, r->users, v->a, &users, &e) < 0)
		return arena_strdup(v->a, e.msg);
	if (app.fault == APPLICATION_REFUSES || app.fault == APPLICATION_HANGS)
		return app.why;
	for (uint32_t i = 0; i < v->serving.count; i++) {
		const char *why =
			kvs_get(&v->serving.v[i].status->refused, r->host);
		const struct kvs *contested =
			&v->serving.v[i].status->contested;
		const char *other =
			contested->count > 0
				? kvs_get(contested, route_name(r, v->a))
				: NULL;

		if (other != NULL && !str_eq(other, s->spec.name))
			return arena_printf(v->a,
					    "service %s has the same route, "
					    "and receives its requests",
					    other);
		if (why != NULL)
			return arena_printf(
				v->a, "HAProxy rejects the certificate: %s",
				why);
	}
	return forward_fault(v, s, r->forward);
}

static bool
restart_tasks(const struct search *s, const struct service *service,
	      struct problem *ret)
{
	ret->remedy = arena_printf(
		s->a,
		"see \"swarm service logs %s\" for the cause; to "
		"replace its tasks: swarm service update --force %s",
		service->spec.name, service->spec.name);
	return true;
}

static bool
find_route_broken(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct service *service = object;
	struct route_specs all = routes_of(service->spec.endpoint);
	struct survey v;

	if (all.count == 0)
		return false;
	v = survey_of(s->env->state, s->env->controllers, s->env->now, s->a);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *why = own_fault(&v, service, &all.v[i]);

		if (why == NULL)
			continue;
		ret->cause = arena_printf(s->a, "%s: %s",
					  route_name(&all.v[i], s->a), why);
		if (application_verdict(&v, service, &all.v[i]).fault ==
		    APPLICATION_HANGS)
			return restart_tasks(s, service, ret);
		ret->remedy = arena_printf(s->a,
					   "fix the cause, then check: swarm "
					   "route ls --filter service=%s",
					   service->spec.name);
		return true;
	}
	return false;
}

static bool
find_proxy_failing(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct node_object *n = object;
	const struct survey v = { s->env->state, s->env->controllers,
				  s->env->now, .a = s->a };
	const struct task *t;

	ret->cause = survey_failure(&v, n, &t);
	if (ret->cause == NULL || n->status.state != NODE_READY)
		return false;
	if (proxy_status_of(t) != NULL &&
	    failure_reason(t->status.proxy->reason, ret->cause) ==
		    REASON_PORT_TAKEN) {
		ret->remedy =
			"stop that program, and the proxy will start; or keep "
			"the "
			"proxy off this node: swarm update --proxy-constraint";
		return true;
	}
	ret->remedy =
		arena_printf(s->a,
			     "see: swarm logs %s; or change --proxy-image or "
			     "--proxy-constraint with: swarm update",
			     t->name);
	return true;
}

/* Returns NULL if all proxies can use all tasks. */
static const char *
reach_fault(const struct survey *v, const struct reach *r)
{
	const struct control_env env = { v->state, v->m, .now = v->now };
	const struct search s = { &env, .a = v->a };

	if (r->faulty == NULL)
		return NULL;
	return arena_printf(
		v->a, "%s on %s %s %s", problem_task_name(&s, r->faulty),
		problem_host_name(&s, r->faulty->node_id),
		r->hangs ? "does not respond to requests from the proxy on"
			 : "does not accept connections from the proxy on",
		name_list_text(&r->blind, v->a));
}

static bool
find_task_unreachable(const struct search *s, const void *object,
		      struct problem *ret)
{
	const struct service *service = object;
	const struct route_specs ports =
		routes_ports(service->spec.endpoint, s->a);
	struct survey v;

	if (ports.count == 0 || service->stopped_at != 0)
		return false;
	v = survey_of(s->env->state, s->env->controllers, s->env->now, s->a);
	for (uint32_t i = 0; i < ports.count; i++) {
		const struct reach r =
			survey_reach(&v, service, ports.v[i].port);

		ret->cause = r.ready > 0 ? reach_fault(&v, &r) : NULL;
		if (ret->cause == NULL)
			continue;
		if (r.hangs || r.blind.count == v.serving.count)
			return restart_tasks(s, service, ret);
		ret->remedy = "other proxies can reach it, so check the "
			      "network between those hosts: swarm doctor";
		return true;
	}
	return false;
}

/* Returns why requests that reach a task fail, or NULL. */
static const char *
traffic_fault(const struct application_verdict *app)
{
	return app->fault == APPLICATION_ERRS ||
			       app->fault == APPLICATION_STALLS
		       ? app->why
		       : NULL;
}

static bool
find_route_failing(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct service *service = object;
	const struct route_specs all = routes_of(service->spec.endpoint);
	struct survey v;

	if (all.count == 0)
		return false;
	v = survey_of(s->env->state, s->env->controllers, s->env->now, s->a);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct application_verdict app =
			application_verdict(&v, service, &all.v[i]);
		const char *why = traffic_fault(&app);

		if (why == NULL)
			continue;
		ret->cause = arena_printf(
			s->a, "%s%s: %s", app.traffic.route,
			i < PROXY_COUNTED_ROUTES ? "" : " and later routes",
			why);
		ret->remedy = arena_printf(s->a,
					   "see the other problems, and: swarm "
					   "service logs %s",
					   service->spec.name);
		return true;
	}
	return false;
}

#define OLD_RULES                                                              \
	"its daemon is down, but its proxy still accepts connections, using "  \
	"outdated rules"

static bool
find_proxy_outdated(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct node_object *n = object;
	bool is_old = false;

	if (n->status.state == NODE_READY)
		return false;
	state_each (struct service, x, s->env->state, OBJECT_SERVICE)
		is_old |= routes_of(x->spec.endpoint).count > 0 &&
			  rules_on(s->env, n,
				   rules_wanted(s->env->state, x, s->a)) ==
				  RULES_OLD;
	ret->node_id = n->head.id;
	ret->cause = OLD_RULES ": newer access rules are not enforced there";
	ret->remedy = "start its daemon, or shut the host down";
	return is_old;
}

/* ---- promises ------------------------------------------------------------ */

static bool
proxy_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct node_object *n = object;
	const struct proxy_news *news =
		proxy_news_of(s->env->controllers, n->head.id);

	if (news != NULL)
		*ret_at = promise_time(s, news, news->answer_ms);
	return proxy_task_on(s->env->state, n->head.id) != NULL;
}

/* The oldest evidence of any proxy counts. */
static bool
routes_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct service *service = object;
	const struct route_specs ports =
		routes_ports(service->spec.endpoint, s->a);
	struct survey v;
	bool is_whole;

	if (ports.count == 0)
		return false;
	v = survey_of(s->env->state, s->env->controllers, s->env->now, s->a);
	is_whole = v.trouble == NULL;
	for (uint32_t i = 0; i < ports.count; i++)
		is_whole &=
			survey_reach(&v, service, ports.v[i].port).ready > 0;
	for (uint32_t i = 0; is_whole && i < v.serving.count; i++) {
		const struct proxy_news *news = v.serving.v[i].news;
		const int64_t at =
			news == NULL
				? 0
				: promise_time(s, news, news->connection_ms);

		*ret_at = i == 0 || at < *ret_at ? at : *ret_at;
	}
	return true;
}

/* clang-format off */
const struct promise proxy_promises[] = {
	{ "proxy", OBJECT_NODE, "its proxy uses the current rules",
	  "a request, and a checksum of its rules", proxy_proved,
	  { "proxy-failing", "proxy-outdated", PROBLEM_HOST_DOWN } },
	{ "routes", OBJECT_SERVICE, "its routes respond",
	  "a connection from each proxy to each task", routes_proved,
	  { "route-broken", "route-failing", "task-unreachable",
	    "too-few-replicas", PROBLEM_RECORD_DEAD } },
	{ 0 },
};
/* clang-format on */

/* ---- the list ------------------------------------------------------------ */

static const char *
cert_fault(const struct survey *v, const struct site_cert *c, int64_t now_ns)
{
	if (c == NULL || str_empty(c->pair.chain))
		return arena_printf(v->a, "no certificate yet: %s",
				    str_or(c != NULL ? c->failure : NULL,
					   "it is being ordered"));
	return c->pair.not_after <= now_ns ? "the certificate has expired"
					   : NULL;
}

struct fault {
	const char *why; /* NULL: there is none */
	const char *verdict;
};

static struct fault
rules_fault(const struct survey *v, const struct service *s,
	    const struct proxy_shared *shared)
{
	const struct control_env env = { v->state, v->m, .now = v->now };
	const struct rules_digests want = rules_wanted(v->state, s, v->a);
	const struct proxy_shared *has = state_cluster(v->state)->proxy;
	struct fault ret = { 0 };

	if (has != NULL && !model_equal(&proxy_shared_type, has, shared))
		return (struct fault){
			"new users or pages are being distributed", ROUTE_WAITS
		};
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const enum rules_state state = rules_on(&env, n, want);
		const char *host = n->description.hostname;

		if (state == RULES_OLD)
			return (struct fault){
				arena_printf(v->a, "%s: " OLD_RULES, host),
				ROUTE_FAILS
			};
		if (state == RULES_AWAITED)
			ret = (struct fault){
				arena_printf(
					v->a,
					"the proxy on %s has not confirmed "
					"the rules yet",
					host),
				ROUTE_WAITS
			};
	}
	return ret;
}

static bool
may_still_listen(const struct survey *v, const struct service *s,
		 const struct route_spec *r)
{
	const struct reach reach = survey_reach(v, s, r->port);

	return reach.ready == 0 && reach.closed > 0 &&
	       readiness_is_open(v->state, s, v->now.wall_ns);
}

/* A new task has to prove its ports. One that has got a route while it ran is
 * trusted until a proxy reports that the port is closed. */
static bool
is_unchecked(const struct survey *v, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    (llabs(v->now.wall_ns - all.v[i]->routed_at) <
			     FIRST_CHECK_NS ||
		     controllers_adds_routes(v->state, s, all.v[i])))
			return true;
	return false;
}

/* Returns why no visitor is served. */
static struct fault
outage_of(const struct survey *v, const struct service *s,
	  const struct route_row *row)
{
	const char *own = own_fault(v, s, &row->spec);
	const bool is_stopped = proxy_service_of(s, v->a)->is_stopped;

	if (row->proxies == 0 && v->trouble != NULL)
		return (struct fault){ v->trouble, v->is_starting
							   ? ROUTE_WAITS
							   : ROUTE_FAILS };
	if (own != NULL)
		return (struct fault){ own, may_still_listen(v, s, &row->spec)
						    ? ROUTE_WAITS
						    : ROUTE_FAILS };
	if (row->proxies == 0)
		return (struct fault){ "the proxies are starting",
				       ROUTE_WAITS };
	if (row->tasks == 0 && row->spec.port != 0)
		return (struct fault){ "no task is ready",
				       is_stopped ? ROUTE_WORKS : ROUTE_WAITS };
	return (struct fault){ 0 };
}

/* Returns why some visitors are not served. A proxy that takes no connections
 * is a fault of its host, not of a change. */
static struct fault
lapse_of(const struct survey *v, const struct reach *reach, struct fault rules)
{
	if (v->fails_serving)
		return (struct fault){ v->trouble, ROUTE_FAILS };
	if (rules.why != NULL)
		return rules;
	if (v->trouble != NULL)
		return (struct fault){ v->trouble, v->is_starting
							   ? ROUTE_WAITS
							   : ROUTE_WARNS };
	return (struct fault){ reach_fault(v, reach), ROUTE_WARNS };
}

/* The reason of row is that of its certificate so far. A name may not point
 * here yet, so a missing certificate does not fail a deployment. */
static void
judge(const struct survey *v, const struct service *s, struct fault rules,
      struct route_row *row)
{
	const struct route_verdict site = route_verdict(v, s, &row->spec);
	const struct reach reach = site.application.reach;
	const struct route_traffic t = site.application.traffic;
	const bool counts = site.state != SITE_CLOSED && !row->has_new_version;
	const char *cert = row->reason;
	struct fault outage, lapse = lapse_of(v, &reach, rules);

	row->proxies = v->serving.count;
	row->tasks = reach.ready;
	if (row->is_counted && t.requests > 0) {
		row->requests = t.requests;
		row->errors = t.errors;
		row->latency_ms = t.latency_sum_ms / t.requests;
	}
	outage = outage_of(v, s, row);
	if (lapse.why == NULL && counts)
		lapse.why = site.why;
	row->state =
		outage.why != NULL || cert != NULL || site.state == SITE_DOWN
			? "down"
		: lapse.why != NULL ? "partial"
				    : "ready";
	if (outage.why == NULL && cert != NULL &&
	    (lapse.why == NULL || str_eq(lapse.verdict, ROUTE_WARNS)))
		outage = (struct fault){ cert, ROUTE_WARNS };
	if (outage.why == NULL)
		outage = lapse;
	row->rules = v->fails_serving ? ROUTE_FAILS
				      : str_or(rules.verdict, ROUTE_WORKS);
	row->reason = outage.why;
	row->verdict = outage.why != NULL ? outage.verdict : ROUTE_WORKS;
	if (outage.why == NULL && is_unchecked(v, s)) {
		row->reason = "the proxies are checking a new port";
		row->verdict = ROUTE_WAITS;
	}
	if (s->stopped_at == 0 || row->proxies == 0 || row->spec.port == 0)
		return;
	row->state = "maintenance";
	row->reason = "its service is stopped";
	row->verdict = row->rules;
}

/* Without a proxy, not even the maintenance page is served. */
static void
judge_maintenance(const struct survey *v, struct route_row *row)
{
	const struct route_maintenance *m = route_maintenance_of(
		state_cluster(v->state)->maintenances, &row->spec);

	if (m == NULL)
		return;
	row->maintenance = arena_dup(v->a, m, sizeof(*m));
	if (row->proxies == 0 && row->service != NULL)
		return;
	row->state = "maintenance";
	if (str_eq(row->verdict, ROUTE_WORKS))
		row->verdict = ROUTE_WARNS;
	row->reason = arena_printf(v->a,
				   "%s%sit is in maintenance mode; to turn "
				   "that off: swarm route maintenance off %s",
				   str_or(row->reason, ""),
				   row->reason != NULL ? "; " : "",
				   row->maintenance->name);
}

static bool
has_route(const struct state *state, const struct route_maintenance *m)
{
	state_each (struct service, s, state, OBJECT_SERVICE) {
		struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++)
			if (route_maintenance_covers(m, &all.v[i]))
				return true;
	}
	return false;
}

static void
put_row(struct control_list *l, const struct filters *f, const struct survey *v,
	struct route_row *row)
{
	judge_maintenance(v, row);
	if (control_filter_prefix(f, "host", row->spec.host) &&
	    control_filter_prefix(f, "service", str_or(row->service, "")) &&
	    control_filter_prefix(f, "state", row->state))
		control_list_put(l, &route_row_type, row);
}

/* A maintenance setting survives its routes, and would surprise their next
 * user. */
static void
put_orphans(struct control_list *l, const struct filters *f,
	    const struct survey *v)
{
	const struct route_maintenances all =
		state_cluster(v->state)->maintenances;
	struct err ignored;

	for (uint32_t i = 0; i < all.count; i++) {
		struct route_row row = { .reason =
						 "no service has this route" };

		if (has_route(v->state, &all.v[i]) ||
		    route_read(all.v[i].name, v->a, &row.spec, &ignored) < 0)
			continue;
		row.url = route_url(&row.spec, v->a);
		put_row(l, f, v, &row);
	}
}

static struct route_row
row_of(const struct control *c, const struct cert_finder *certs,
       const struct survey *v, const struct route_spec *r)
{
	const struct site_cert *cert =
		route_needs_cert(r) ? cert_of_route(certs, r) : NULL;

	return (struct route_row){
		.url = route_url(r, c->a),
		.spec = *r,
		.cert = cert != NULL ? cert->name : NULL,
		.reason = route_needs_cert(r)
				  ? cert_fault(v, cert, c->env->now.wall_ns)
				  : NULL,
	};
}

static void
control_route_list(struct control *c)
{
	static const char *const allowed[] = { "host", "service", "state",
					       NULL };
	static const char *const states[] = { "ready", "partial", "down",
					      "maintenance", NULL };
	struct cert_finder certs =
		cert_finder(c->env->state, c->env->now.wall_ns, c->a);
	struct survey v = survey_of(c->env->state, c->env->controllers,
				    c->env->now, c->a);
	const struct proxy_shared shared = rules_shared(v.state, c->a);
	const struct service *s;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "state", states))
		return;
	control_list_begin(c, state_all(v.state, OBJECT_SERVICE), &l);
	while ((s = control_list_each(&l)) != NULL) {
		struct route_specs all = routes_of(s->spec.endpoint);
		struct fault rules = { 0 };

		if (all.count == 0 ||
		    !control_filter_prefix(&f, "service", s->spec.name))
			continue;
		rules = rules_fault(&v, s, &shared);
		for (uint32_t i = 0; i < all.count; i++) {
			struct route_row row = row_of(c, &certs, &v, &all.v[i]);

			row.service = s->spec.name;
			row.is_counted = i < PROXY_COUNTED_ROUTES;
			judge(&v, s, rules, &row);
			put_row(&l, &f, &v, &row);
		}
	}
	if (l.end == l.objects.count)
		put_orphans(&l, &f, &v);
	control_list_end(&l);
}

/* The proxies' image may have to be pulled. Another fault, such as a
 * certificate that is still being ordered, gets a moment to pass. */
static struct objection
objection_of(const struct route_row *row, struct arena *a)
{
	struct objection o = { .max_wait_ns = 5 * NS_PER_S };

	if (str_eq(row->verdict, ROUTE_FAILS))
		o.weight = OBJECTION_FAILS;
	else if (str_eq(row->verdict, ROUTE_WARNS))
		o.weight = OBJECTION_WARNS;
	else if (str_eq(row->verdict, ROUTE_WAITS))
		o = (struct objection){ OBJECTION_WAITS,
					.max_wait_ns = 300 * NS_PER_S };
	else
		return (struct objection){ 0 };
	o.text = arena_printf(a, "%s: %s", row->url, str_or(row->reason, ""));
	o.failure = arena_printf(a,
				 "the change was applied, but a route does not "
				 "work: %s; see: swarm problems",
				 o.text);
	return o;
}

/* Requests to a new version are judged by verify.c. */
static bool
has_new_version(struct object_span services, int64_t now_ns)
{
	for (size_t i = 0; i < services.count; i++) {
		const struct update_status *u =
			((const struct service *)services.v[i])->update_status;

		if (u != NULL && (u->completed_at == 0 ||
				  now_ns - u->completed_at < NEW_VERSION_NS))
			return true;
	}
	return false;
}

struct objection
proxy_check_deployed(const struct control_env *env, struct object_span services,
		     struct arena *a)
{
	const struct control c = { env, .a = a };
	struct objection ret = { 0 };
	struct proxy_shared shared = { 0 };
	struct cert_finder certs = { 0 };
	struct survey v = { 0 };

	for (size_t i = 0; i < services.count; i++) {
		const struct service *s = services.v[i];
		const struct route_specs all = routes_of(s->spec.endpoint);

		if (all.count > 0 && v.state == NULL) {
			certs = cert_finder(env->state, env->now.wall_ns, a);
			v = survey_of(env->state, env->controllers, env->now,
				      a);
			shared = rules_shared(v.state, a);
		}
		for (uint32_t k = 0; k < all.count; k++) {
			struct route_row row =
				row_of(&c, &certs, &v, &all.v[k]);
			struct objection o, answers;

			row.service = s->spec.name;
			row.has_new_version =
				has_new_version(services, env->now.wall_ns);
			judge(&v, s, rules_fault(&v, s, &shared), &row);
			judge_maintenance(&v, &row);
			o = objection_of(&row, a);
			answers = verify_answers(&v, s, &all.v[k]);
			if (o.weight <= OBJECTION_WARNS && answers.weight != 0)
				o = answers;
			if (o.weight == 0)
				o = verify_cuts(&v, s);
			if (o.weight > ret.weight)
				ret = o;
		}
	}
	return ret;
}

const struct control_handler proxy_handlers[] = {
	{ OP_ROUTE_LIST, control_route_list },
	{ OP_ROUTE_MAINTENANCE_ON, proxy_maintenance_on },
	{ OP_ROUTE_MAINTENANCE_OFF, proxy_maintenance_off },
	{ 0 },
};

const struct finder proxy_problems[] = {
	{ 240, "proxy-failing", OBJECT_NODE, find_proxy_failing },
	{ 245, "proxy-outdated", OBJECT_NODE, find_proxy_outdated },
	{ 250, "route-broken", OBJECT_SERVICE, find_route_broken },
	{ 252, "task-unreachable", OBJECT_SERVICE, find_task_unreachable },
	{ 254, "route-failing", OBJECT_SERVICE, find_route_failing },
	{ 256, "proxy-crashed", OBJECT_NODE, find_proxy_crashed },
	{ 0 },
};
