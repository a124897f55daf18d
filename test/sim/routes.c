/*
 * routes.c - a user whose services have routes, and the proxies' drivers. After
 * the faults, each host has one proxy, with the newest image and exactly the
 * routes and running tasks of the tables; without routes, no host has one.
 */
#include <stdio.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/proxy/route.h"
#include "core/proxy/config.h"
#include "core/proxy/proxy.h"
#include "core/proxy/rules.h"
#include "core/proxy/samples.h"
#include "core/proxy/table.h"
#include "test/sim/models.h"
#include "test/sim/record.h"

/* ---- the user ------------------------------------------------------------ */

const char *
routes_labels(struct world *w)
{
	if (w->plan.every_ms[FAULT_ROUTES] == 0 && !sim_has(w, WITH_PROBLEMS))
		return "";
	return dice(w, 2) == 0
		       ? "\"Labels\":{\"" LABEL_PROXY_IMAGE "\":\"img:0\"},"
		       : "\"Labels\":{\"" LABEL_PROXY_IMAGE "\":\"img:1\"},";
}

/* Both services choose from the same names, so some changes are refused. */
static const char *
some_spec(struct world *w, const char *name, struct arena *a)
{
	const int image = (int)dice(w, 2), replicas = (int)dice(w, 4);
	const int host = (int)dice(w, 5), port = 80 + (int)dice(w, 2);
	const char *order = dice(w, 2) == 0 ? "start-first" : "stop-first";

	return arena_printf(
		a,
		"{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{"
		"\"Image\":\"img:%d\"}},"
		"\"Mode\":{\"Replicated\":{\"Replicas\":%d}},\"UpdateConfig\":{"
		"\"Order\":\"%s\"},"
		"\"EndpointSpec\":{\"Routes\":[%s]}}",
		name, image, replicas, order,
		host == 0 ? ""
			  : arena_printf(a,
					 "{\"Host\":\"h%d.test\",\"Port\":%d,"
					 "\"TLS\":\"off\"}",
					 host, port));
}

static void
put(struct host *h, const char *name, const struct service *was)
{
	owned(arena_fini) struct arena a = { 0 };
	struct question q = { OP_SERVICE_CREATE,
			      .body = some_spec(h->w, name, &a) };

	if (was != NULL) {
		q.op = OP_SERVICE_UPDATE;
		q.target = name;
		q.query[q.query_count++] = (struct kv){
			"version",
			arena_printf(
				&a, "%llu",
				(unsigned long long)was->head.version.index)
		};
	}
	(void)ask(h, &q);
}

/* The tag has moved, or the registry names what the proxies have. */
static void
update_image(struct host *h, const struct state *s)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_pin pin = { arena_printf(&a, "sha256:%064d",
						    (int)dice(h->w, 3)),
				       .architecture = "" };
	struct question q = { OP_SYSTEM_IMAGE_UPDATE, .target = "proxy" };

	q.query[q.query_count++] =
		image_pin_write(&(struct kvs){ 0 },
				proxy_image_of(state_cluster(s)), &pin, &a)
			.v[0];
	(void)ask(h, &q);
}

void
routes_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->plan.managers)];
	const char *name = dice(w, 2) == 0 ? "front" : "back";
	const struct host *leader = admin_leader(w);
	const uint64_t at = dice(w, 11);

	if (!host_answers(h) || w->leaving || leader == NULL)
		return;
	if (at == 0)
		admin_token(w); /* which sets the labels again */
	else if (at == 10 && w->plan.every_ms[FAULT_ROUTES] != 0 &&
		 state_cluster(node_state(leader->node)) != NULL)
		update_image(h, node_state(leader->node));
	else if (at < 3)
		(void)ask(h, &(struct question){ OP_SERVICE_REMOVE,
						 .target = name });
	else
		put(h, name,
		    state_named(node_state(leader->node), OBJECT_SERVICE,
				name));
}

/* ---- the driver ---------------------------------------------------------- */

static void
hand_over(struct host *h, struct arena *a)
{
	struct proxy_report r = { arena_strdup(a, h->proxy->order.next_id),
				  .status.serves = true };

	if (chance(h->w, 4))
		r.status = (struct proxy_status){ .failure = "no sockets" };
	host_give(h, &(struct event){ EVENT_PROXY, .proxy = &r });
}

static void
on_applied(struct world *w, void *ctx, uint64_t arg)
{
	owned(arena_fini) struct arena a = { 0 };
	struct proxy_report r = { .status.serves = true };
	struct host *h = ctx;

	(void)w, (void)arg;
	if (h->proxy == NULL)
		return;
	r.task_id = arena_strdup(&a, h->proxy->order.task_id);
	for (uint32_t i = 0; i < h->proxy->draining.count; i++)
		*array_push(&r.status.released, &a) =
			arena_strdup(&a, h->proxy->draining.v[i].task_id);
	r.status.is_leaving = r.status.has_left = h->proxy->order.leave_ms != 0;
	r.status.cert_version = h->proxy->cert_version;
	if (h->proxy_fault == PROXY_FAILS)
		r.status.failure = "the configuration is refused";
	for (uint32_t i = 0; i < h->proxy->gates.count; i++)
		if (h->proxy_fault == PROXY_IS_REFUSED)
			*array_push(&r.status.closed, &a) =
				arena_strdup(&a, h->proxy->gates.v[i]->key);
	r.news.task_id = r.task_id;
	r.news.rules = h->proxy->rules;
	if (h->proxy_fault != PROXY_IS_REFUSED)
		r.news.reached = strings_copy(&h->proxy->unproved, &a);
	site_sample(h, &a, &r);
	host_give(h, &(struct event){ EVENT_PROXY, .proxy = &r });
	if (h->proxy != NULL && h->proxy->order.next_pid != 0)
		hand_over(h, &a);
}

/* The driver reports after each of its checks, too. */
static void
on_checked(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = ctx;

	if (h->proxy == NULL)
		return;
	world_at(w, h, w->us + EVIDENCE_REPORT_MS * US_PER_MS, on_checked, h,
		 0);
	on_applied(w, h, arg);
}

void
routes_report_soon(struct host *h)
{
	world_at(h->w, h, h->w->us, on_applied, h, 0);
}

void
routes_set_fault(struct host *h, enum proxy_fault fault)
{
	if (h->proxy_fault != fault)
		routes_report_soon(h);
	h->proxy_fault = fault;
}

void
routes_forget(struct host *h)
{
	proxy_table_free(h->proxy);
	h->proxy = NULL;
}

void
routes_take_order(struct host *h, const struct effect *e)
{
	struct proxy_table *t = proxy_table_new(*e->proxy, h->proxy);

	if (h->proxy == NULL)
		world_at(h->w, h, h->w->us + EVIDENCE_REPORT_MS * US_PER_MS,
			 on_checked, h, 0);
	if (t != NULL && h->proxy != NULL)
		proxy_inherit(t, h->proxy);
	if (t != NULL)
		samples_inherit(t, h->proxy);
	routes_forget(h);
	h->proxy = t;
	reach_check_health(h);
	world_at(h->w, h, h->w->us + dice(h->w, 300 * US_PER_MS), on_applied, h,
		 0);
}

/* ---- the rules ----------------------------------------------------------- */

bool
routes_lead_to(const struct host *h, const char *task_id)
{
	for (uint32_t i = 0; h->proxy != NULL && i < h->proxy->backends.count;
	     i++) {
		const struct proxy_backend *b = h->proxy->backends.v[i];

		for (uint32_t k = 0; k < b->gates.count; k++)
			if (str_eq(b->gates.v[k]->task_id, task_id))
				return true;
	}
	return false;
}

static const char *
route_rest(const struct proxy_table *t, const struct state *st,
	   const struct service *s, const struct route_spec *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct proxy_entry *e =
		map_get(&t->entry_index, arena_printf(&a, "%s/", r->host));
	const struct task_span all = state_tasks_of_service(st, s->head.id);
	uint32_t running = 0;

	if (kvs_get(&t->contested, r->host) != NULL &&
	    !str_eq(e->service, s->spec.name)) {
		const struct service *other =
			state_named(st, OBJECT_SERVICE, e->service);

		return other != NULL && other->head.made > s->head.made
			       ? NULL
			       : "prefers the older service";
	}
	if (e == NULL || e->backend == NULL ||
	    !str_starts(e->backend->name, s->spec.name))
		return "lacks a route, or has it for another service";
	for (size_t i = 0; i < all.count; i++)
		running += task_is_wanted(all.v[i]) &&
			   all.v[i]->status.state == TASK_RUNNING &&
			   routes_of(all.v[i]->endpoint).count > 0;
	return e->backend->gates.count != running
		       ? "has other tasks than those that run"
		       : NULL;
}

static const char *
proxy_rest(const struct host *h, const struct state *st)
{
	const struct task *t = proxy_task_on(st, node_id(h->node));
	const char *bad = NULL;
	uint32_t count = 0;

	for (size_t i = 0; i < state_count(st, OBJECT_SERVICE) && bad == NULL;
	     i++) {
		const struct service *s = state_at(st, OBJECT_SERVICE, i);
		const struct route_specs all = routes_of(s->spec.endpoint);

		count += all.count + (all.count > 0 && route_needs_cert(all.v));
		if (all.count > 0)
			bad = h->proxy == NULL
				      ? "is missing"
				      : route_rest(h->proxy, st, s, &all.v[0]);
	}
	if (bad != NULL || (t == NULL && h->proxy == NULL))
		return bad;
	if (proxy_status_of(t) == NULL || !t->status.proxy->serves ||
	    h->proxy == NULL)
		return "does not serve";
	if (proxy_is_outdated(st, t))
		return "has an old image";
	return h->proxy->entries.count + h->proxy->contested.count != count
		       ? "has a removed route"
		       : NULL;
}

/* A paused update may leave tasks with a route that their service has lost. */
static const char *
tasks_rest(const struct state *st)
{
	bool is_needed = false, twice = false, any = false;

	for (size_t i = 0; i < state_count(st, OBJECT_SERVICE); i++) {
		const struct service *s = state_at(st, OBJECT_SERVICE, i);

		is_needed |= routes_of(s->spec.endpoint).count > 0;
	}
	for (size_t i = 0; i < state_count(st, OBJECT_TASK); i++) {
		const struct task *t = state_at(st, OBJECT_TASK, i);

		if (!task_is_wanted(t) || !state_task_runs(st, t))
			continue;
		is_needed |= routes_of(t->endpoint).count > 0;
		any |= proxy_is_task(t);
		twice |= str_eq(t->system, PROXY_NEXT);
		twice |= proxy_is_task(t) && proxy_task_on(st, t->node_id) != t;
	}
	return twice || (any && !is_needed) ? "a needless proxy runs" : NULL;
}

const char *
routes_rest(struct world *w, const struct state *st, char *why, size_t size)
{
	for (int i = 0; i < w->host_count; i++) {
		const struct host *h = &w->hosts[i];
		const char *bad = h->node != NULL ? proxy_rest(h, st) : NULL;

		if (bad == NULL)
			continue;
		snprintf(why, size, "routes: the proxy of %s %s", h->name, bad);
		return why;
	}
	return tasks_rest(st);
}
