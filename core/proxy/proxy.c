/* proxy.c - see proxy.h. */
#include "core/proxy/proxy.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/system/images.h"
#include "core/manager/system/system.h"
#include "core/model/cert.h"
#include "core/model/floating.h"
#include "core/model/host/witness.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/rollout.h"
#include "core/proxy/rules.h"

#define RETRY_NS (10 * NS_PER_S) /* after a task that never served */

static bool
has_proxies(const struct state *s)
{
	return state_cluster(s) != NULL && state_cluster(s)->proxy != NULL;
}

static bool
suits(const struct state *s, const struct node_object *n)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings all = proxy_label_list(&state_cluster(s)->spec.labels,
					      LABEL_PROXY_CONSTRAINT, &a);
	const char *version = n->description.engine.version;

	/* A node without a version has not described itself yet. */
	return !str_empty(version) &&
	       proxy_obeys_routes(s, release_of_version(version)) &&
	       !witness_is(&n->spec) && constraints_match(&all, n);
}

bool
proxy_runs_on(const struct state *s, const struct node_object *n)
{
	return !has_proxies(s) || suits(s, n);
}

bool
proxy_is_closed(const struct state *s, const char *node_id)
{
	const struct node_object *n = state_get(s, OBJECT_NODE, node_id);

	for (size_t i = 0; i < state_count(s, OBJECT_ROLLOUT); i++)
		if (rollout_closes(state_at(s, OBJECT_ROLLOUT, i), node_id))
			return true;
	return n != NULL &&
	       (n->maintenance == NODE_SHUTS_DOWN || n->leaves_until != 0);
}

static bool
serves(const struct task *t)
{
	return proxy_status_of(t) != NULL && t->status.proxy->serves;
}

bool
proxy_all_have(const struct state *s, uint64_t version_index)
{
	bool any = false;

	state_each (struct node_object, n, s, OBJECT_NODE) {
		const struct task *t = proxy_task_on(s, n->head.id);

		if (t == NULL || n->status.state != NODE_READY)
			continue;
		if (!serves(t) || t->status.proxy->cert_version < version_index)
			return false;
		any = true;
	}
	return any;
}

/* ---- tasks --------------------------------------------------------------- */

bool
proxy_is_outdated(const struct state *s, const struct task *t)
{
	return system_is_outdated(s, SYSTEM_IMAGE_PROXY, t);
}

static void
start(struct plan *p, const char *node_id, const char *image,
      struct image_pin *pin)
{
	struct system_task s = proxy_describe(node_id, image, &p->arena);

	s.pin = pin;
	(void)system_start(p, &s);
}

/* A new image goes to one node at a time, and no further if it fails there. */
static bool
is_replacing(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE) {
		const struct task *t = proxy_task_on(s, n->head.id);

		if (t != NULL && n->status.state == NODE_READY &&
		    proxy_trial_on(s, n->head.id, PROXY_NEXT) != NULL)
			return true;
	}
	return false;
}

/* One transaction has both tasks, so the node keeps its items. An image that
 * has served here stays until the new one has passed. */
static void
replace_ended(struct plan *p, const struct node_object *n, const struct task *t)
{
	const struct state *s = p->m->state;
	int64_t at = t->status.applied_at + RETRY_NS;
	/* A reboot loses the proxy's own status. */
	bool has_served = t->status.proxy != NULL
				  ? t->status.proxy->serves
				  : restart_ran_ns(t) >= RETRY_NS;
	bool is_outdated = proxy_is_outdated(s, t);
	bool changes = is_outdated &&
		       (t->running_at == 0 ||
			(!has_served && proxy_trial_step(p, n->head.id)));

	if (!has_served && restart_ran_ns(t) < RETRY_NS && !changes &&
	    at > p->now.wall_ns && at <= p->now.wall_ns + RETRY_NS) {
		plan_wake_at(p, at);
		return;
	}
	if (!has_served || !proxy_keep_crashed(p, t))
		plan_delete(p, plan_track(p, t));
	if (changes)
		start(p, n->head.id, proxy_image_of(state_cluster(s)),
		      system_wanted_pin(s, SYSTEM_IMAGE_PROXY, &p->arena));
	else
		start(p, n->head.id, t->spec.container->image,
		      is_outdated ? image_pin_of(t) : NULL);
}

/* A proxy that does not serve has no sockets to hand over. */
static void
bring_up_to_date(struct plan *p, const struct node_object *n,
		 const struct task *t, bool *replacing)
{
	if (serves(t)) {
		proxy_successor_step(p, t, replacing);
	} else if (t->status.proxy != NULL && proxy_trial_step(p, n->head.id)) {
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
		*replacing = true;
	}
}

static void
keep_running(struct plan *p, const struct node_object *n, bool *replacing)
{
	const struct state *s = p->m->state;
	const struct task *t = proxy_task_on(s, n->head.id);

	if (t == NULL)
		start(p, n->head.id, proxy_image_of(state_cluster(s)), NULL);
	else if (t->desired_state == TASK_REMOVE)
		return;
	else if (task_state_ended(t->status.state))
		replace_ended(p, n, t);
	else if (proxy_is_outdated(s, t))
		bring_up_to_date(p, n, t, replacing);
	else if (serves(t))
		system_confirm(p, SYSTEM_IMAGE_PROXY, t,
			       t->status.proxy->version);
}

/* Returns whether the node holds an address that another node is ready for, or
 * still finishes its connections. */
static bool
has_address_to_pass(const struct state *s, const char *node_id)
{
	state_each (struct floating, f, s, OBJECT_ADDRESS) {
		const struct floating_candidate *c =
			floating_candidate(f, node_id);

		if (c != NULL && c->status.finishes)
			return true;
		if (!str_eq(f->holder, node_id))
			continue;
		for (uint32_t k = 0; k < f->candidates.count; k++)
			if (f->candidates.v[k].status.fitness == FITNESS_READY)
				return true;
	}
	return false;
}

/* t may be NULL. The task stays in the tables, so the node keeps its items. */
static void
keep_closed(struct plan *p, const struct task *t)
{
	if (t != NULL && task_is_wanted(t) &&
	    !has_address_to_pass(p->m->state, t->node_id))
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
}

/* Returns whether a node has a proxy's task. */
static bool
step_tasks(struct controllers *m, struct plan *p, bool wanted)
{
	bool replacing = is_replacing(m->state), any = false;

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct task *t = proxy_task_on(m->state, n->head.id);
		bool needs = wanted && suits(m->state, n);

		any |= t != NULL;
		if (plan_is_full(p) || leaving_is_awaited(p, n))
			continue;
		if (needs && proxy_is_closed(m->state, n->head.id))
			keep_closed(p, t);
		else if (needs && n->status.state == NODE_READY)
			keep_running(p, n, &replacing);
		else if (!needs && t != NULL)
			plan_desire(p, plan_track(p, t), TASK_REMOVE);
	}
	proxy_trials_sweep(p);
	return any;
}

/* ---- what they are needed for -------------------------------------------- */

static bool
has_challenge(const struct state *s)
{
	state_each (struct site_cert, c, s, OBJECT_CERT)
		if (!str_empty(c->http.token) && !str_empty(c->order.url))
			return true;
	return false;
}

/* The tasks of a removed route finish their requests through the proxies. */
static bool
has_routed_task(const struct state *s)
{
	for (size_t i = 0; has_proxies(s) && i < state_count(s, OBJECT_TASK);
	     i++) {
		const struct task *t = state_at(s, OBJECT_TASK, i);
		const struct node_object *n =
			state_get(s, OBJECT_NODE, str_or(t->node_id, ""));

		if (routes_of(t->endpoint).count > 0 && task_node_runs_it(t) &&
		    n != NULL && n->status.state == NODE_READY)
			return true;
	}
	return false;
}

static bool
are_wanted(const struct state *s)
{
	bool routed = false, taken = false;

	state_each (struct service, v, s, OBJECT_SERVICE) {
		routed |= routes_of(v->spec.endpoint).count > 0;
		taken |= proxy_port_taken(v->spec.endpoint) != 0;
	}
	return routed || (!taken && (has_challenge(s) || has_routed_task(s)));
}

static void
proxies_step(struct controllers *m, struct plan *p)
{
	const struct cluster *c = state_cluster(m->state);
	const struct proxy_shared shared = rules_shared(m->state, &p->arena);
	const bool wanted = are_wanted(m->state);
	struct cluster *to;

	readiness_step(p);
	changing_step(m, p);
	leaving_step(m, p);
	if (!wanted && c->proxy == NULL)
		return;
	if (!step_tasks(m, p, wanted) && !wanted) {
		to = edits_change(&p->edits, c);
		to->proxy = NULL;
	} else if (c->proxy == NULL ||
		   !model_equal(&proxy_shared_type, c->proxy, &shared)) {
		to = edits_change(&p->edits, c);
		if (c->proxy == NULL) /* see migrate_proxy_image() */
			(void)system_image_edit(to, SYSTEM_IMAGE_PROXY);
		to->proxy = arena_alloc(object_arena(to), sizeof(shared));
		model_copy(&proxy_shared_type, &shared, object_arena(to),
			   to->proxy);
	}
}

static bool
is_routed(const struct task *t)
{
	return t != NULL && routes_of(t->endpoint).count > 0 &&
	       task_node_runs_it(t);
}

static bool
proxies_changed(struct controllers *m, const struct change *c)
{
	const struct service *s = c->type == OBJECT_SERVICE ? c->after : NULL;

	if (c->type == OBJECT_TASK)
		return is_routed(c->before) != is_routed(c->after) ||
		       (has_proxies(m->state) &&
			changing_is_news(c->before, c->after)) ||
		       (c->after != NULL &&
			((const struct task *)c->after)->status.is_unproved);
	if (has_proxies(m->state))
		return TYPE_BIT(c->type) &
		       (ON(NODE) | ON(SERVICE) | ON(SECRET) | ON(CONFIG) |
			ON(ADDRESS) | ON(ROLLOUT));
	/* A service may have given up the port that a challenge needs. */
	return (s != NULL && routes_of(s->spec.endpoint).count > 0) ||
	       (c->type == OBJECT_SERVICE && has_challenge(m->state));
}

const struct feature proxy_feature = {
	.name = "proxy",
	.size = sizeof(struct proxy_controller),
	.fini = changing_fini,
	.handlers = proxy_handlers,
	.problems = proxy_problems,
	.check_deployed = proxy_check_deployed,
	.promises = proxy_promises,
	.report = &proxy_news_type,
	.orders = &proxy_watches_type,
	.doubts_update = verify_update,
	.wants_proof = readiness_wants_proof,
	.wakes = ON(CLUSTER) | ON(CERT) | ON_SYSTEM_TASKS,
	.changed = proxies_changed,
	.step = proxies_step,
	.part = &proxy_part,
	.check_settings = proxy_check_labels,
	.check_service = proxy_check_service,
	.check_content = proxy_check_content,
};
