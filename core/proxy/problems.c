/* problems.c - whether each route works, and why not: GET /routes, and the
 * problems of routes and proxies. */
#include "core/api/control_impl.h"
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/cert_find.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"

struct route_row {
	const char *url, *service;
	struct route_spec spec;
	uint64_t tasks, proxies; /* that are ready */
	const char *cert, *state, *reason;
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
	STRING(reason, "Reason", 8, 0));
#undef THIS
/* clang-format on */

/* The proxies of the ready nodes. */
struct survey {
	const struct state *state;
	struct arena *a;
	LIST_OF(const struct proxy_status *) serving;
	const char *trouble; /* of one that does not serve all; or NULL */
};

/* Returns NULL if the proxy works, or is still starting. */
static const char *
failure_of(const struct task *t, struct arena *a)
{
	const struct strings *lines = &t->status.last_lines;

	if (proxy_status_of(t) != NULL)
		return str_or(t->status.proxy->failure, NULL);
	if (!task_is_wanted(t) || !task_state_ended(t->status.state))
		return NULL;
	return arena_printf(a, "%s%s%s%s",
			    proxy_is_task(t) ? ""
					     : "the new image does not work: ",
			    str_or(t->status.err, "it has ended"),
			    lines->count > 0 ? ": " : "",
			    lines->count > 0 ? lines->v[lines->count - 1] : "");
}

/* Returns the failed trial of a new image on the proxy's node, or else t. */
static const struct task *
or_failed_trial(const struct state *s, const struct task *t)
{
	const struct task *trial = t != NULL && proxy_is_outdated(s, t)
					   ? proxy_trial_on(s, t->node_id)
					   : NULL;

	return trial != NULL && trial->status.state > TASK_COMPLETE ? trial : t;
}

static struct survey
survey_of(const struct state *state, struct arena *a)
{
	struct survey v = { state, .a = a };
	struct task_span all = state_tasks_of_service(state, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct proxy_status *s = proxy_status_of(t);
		const struct node_object *n =
			state_get(state, OBJECT_NODE, str_or(t->node_id, ""));
		const char *why;

		if (!proxy_is_task(t) || t->desired_state == TASK_REMOVE ||
		    n == NULL || n->status.state != NODE_READY)
			continue;
		why = failure_of(or_failed_trial(state, t), a);
		if (s != NULL && s->serves)
			*array_push(&v.serving, a) = s;
		else if (why == NULL)
			why = str_or(t->status.err, "it is starting");
		if (why != NULL)
			v.trouble = arena_printf(a, "the proxy on %s: %s",
						 n->description.hostname, why);
	}
	return v;
}

/* Counts the running tasks to which a proxy can connect, and the others. */
static uint64_t
count_ready(const struct survey *v, const struct service *s, uint64_t port,
	    uint64_t *ret_closed)
{
	struct task_span all = state_tasks_of_service(v->state, s->head.id);
	uint64_t ready = 0;

	*ret_closed = 0;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		bool closed = v->serving.count > 0;
		const char *key;

		if (!task_is_wanted(t) || t->status.state != TASK_RUNNING ||
		    routes_find_port(routes_of(t->endpoint), port) < 0)
			continue;
		key = arena_printf(v->a, "%s:%d", t->head.id, (int)port);
		for (uint32_t k = 0; closed && k < v->serving.count; k++)
			closed = strings_has(&v->serving.v[k]->closed, key);
		*ret_closed += closed;
		ready += !closed;
	}
	return ready;
}

static const char *
forward_fault(const struct survey *v, const struct service *of, const char *url)
{
	const char *stack = str_or(kvs_get(&of->spec.labels, STACK_LABEL), "");
	const struct service *s;
	struct route_forward f;
	struct err ignored;
	uint64_t closed;

	if (str_empty(url) || route_forward_read(url, v->a, &f, &ignored) < 0)
		return NULL;
	s = state_named(v->state, OBJECT_SERVICE,
			arena_printf(v->a, "%s_%s", stack, f.service));
	if (s == NULL || routes_of(s->spec.endpoint).count == 0)
		s = state_named(v->state, OBJECT_SERVICE, f.service);
	if (s != NULL && count_ready(v, s, f.port, &closed) > 0)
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
	struct kvs users;
	uint64_t closed;
	struct err e;

	if (v->serving.count == 0 && v->trouble == NULL &&
	    state_cluster(v->state)->proxy != NULL)
		return "no ready node matches --proxy-constraint";
	if (!str_empty(r->users) &&
	    proxy_users(v->state, r->users, v->a, &users, &e) < 0)
		return arena_strdup(v->a, e.msg);
	if (count_ready(v, s, r->port, &closed) == 0 && closed > 0)
		return arena_printf(v->a,
				    "no task accepts connections at 0.0.0.0:%d",
				    (int)r->port);
	for (uint32_t i = 0; i < v->serving.count; i++) {
		const char *why = kvs_get(&v->serving.v[i]->refused, r->host);
		const struct kvs *contested = &v->serving.v[i]->contested;
		const char *other =
			contested->count > 0
				? kvs_get(contested, route_name(r, v->a))
				: NULL;

		if (other != NULL && !str_eq(other, s->spec.name))
			return arena_printf(
				v->a,
				"service %s has it too, and gets its requests",
				other);
		if (why != NULL)
			return arena_printf(
				v->a, "HAProxy refuses the certificate: %s",
				why);
	}
	return forward_fault(v, s, r->forward);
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
	v = survey_of(s->env->state, s->a);
	for (uint32_t i = 0; i < all.count; i++) {
		const char *why = own_fault(&v, service, &all.v[i]);

		if (why == NULL)
			continue;
		ret->cause = arena_printf(s->a, "%s: %s",
					  route_name(&all.v[i], s->a), why);
		ret->remedy = arena_printf(s->a,
					   "correct that, then: swarm route ls "
					   "--filter service=%s",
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
	const struct task *t = or_failed_trial(
		s->env->state, proxy_task_on(s->env->state, n->head.id));

	if (t == NULL || n->status.state != NODE_READY ||
	    failure_of(t, s->a) == NULL)
		return false;
	ret->cause = failure_of(t, s->a);
	ret->remedy =
		arena_printf(s->a,
			     "see: swarm logs %s; or change --proxy-image or "
			     "--proxy-constraint by: swarm update",
			     t->name);
	return true;
}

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

static void
judge(const struct survey *v, const struct service *s, struct route_row *row)
{
	uint64_t closed;

	row->proxies = v->serving.count;
	row->tasks = count_ready(v, s, row->spec.port, &closed);
	row->reason = str_or(own_fault(v, s, &row->spec), row->reason);
	if (row->proxies == 0)
		row->reason =
			str_or(v->trouble,
			       str_or(row->reason, "the proxies are starting"));
	if (row->reason == NULL && row->tasks == 0 && row->spec.port != 0)
		row->reason = "no task is ready";
	row->state = row->reason != NULL  ? "down"
		     : v->trouble != NULL ? "partial"
					  : "ready";
	row->reason = str_or(row->reason, v->trouble);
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
					      NULL };
	struct cert_finder certs =
		cert_finder(c->env->state, c->env->now.wall_ns, c->a);
	struct survey v = survey_of(c->env->state, c->a);
	const struct service *s;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "state", states))
		return;
	control_list_begin(c, state_all(v.state, OBJECT_SERVICE), &l);
	while ((s = control_list_each(&l)) != NULL) {
		struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++) {
			struct route_row row = row_of(c, &certs, &v, &all.v[i]);

			row.service = s->spec.name;
			judge(&v, s, &row);
			if (control_filter_prefix(&f, "host", row.spec.host) &&
			    control_filter_prefix(&f, "service", row.service) &&
			    control_filter_prefix(&f, "state", row.state))
				control_list_put(&l, &route_row_type, &row);
		}
	}
	control_list_end(&l);
}

const struct control_handler proxy_handlers[] = {
	{ OP_ROUTE_LIST, control_route_list },
	{ 0 },
};

const struct finder proxy_problems[] = {
	{ 240, "proxy-failing", OBJECT_NODE, find_proxy_failing },
	{ 250, "route-broken", OBJECT_SERVICE, find_route_broken },
	{ 0 },
};
