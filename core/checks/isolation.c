/*
 * isolation.c - decides when a host that cannot reach the tasks refuses its
 * visitors. A browser tries another address only if it cannot connect, and a
 * load balancer's TCP check notices nothing else.
 *
 * Refusing is harmful unless other hosts can serve. A host cannot know that, so
 * the leader tells it. Without a leader, it refuses only if it has no task that
 * could answer a visitor.
 */
#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/status.h"

/* clang-format off */
#define THIS struct checks_orders
TYPE(checks_orders, "ChecksOrders",
	BOOL(others_serve, "OthersServe", 1, 0),
	LIST(probes, "Probes", 2, OMIT, address_probe));
#undef THIS
/* clang-format on */

/* ---- on the leader ------------------------------------------------------- */

/* Returns the nodes to which a ready node has no working path. */
static struct strings
unreached_by(const struct controllers *m, const struct node_object *n)
{
	const struct check_verdict *v = checks_verdict_in(
		checks_report_of(m, n->head.id), PROBLEM_OVERLAY_BROKEN);

	return v != NULL && n->status.state == NODE_READY
		       ? v->peers
		       : (struct strings){ 0 };
}

/* Returns whether a majority of the ready nodes have also noticed that they do
 * not reach this one, and are not isolated themselves. */
static bool
is_confirmed(const struct controllers *m, const char *node_id, uint32_t ready)
{
	uint32_t witnesses = 0;

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct strings peers = unreached_by(m, n);

		witnesses +=
			peers.count + 1 < ready && strings_has(&peers, node_id);
	}
	return witnesses > ready / 2;
}

/* Returns whether the service runs, but only on these nodes. */
static bool
is_confined(const struct state *state, const struct service *s,
	    const struct strings *nodes)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	bool runs = false;

	for (size_t i = 0; s->job == NULL && i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_is_wanted(t) || !state_task_runs(state, t) ||
		    t->networks.count == 0)
			continue;
		if (!strings_has(nodes, t->node_id))
			return false;
		runs = true;
	}
	return runs;
}

struct strings
isolation_find(const struct controllers *m, struct arena *a)
{
	struct strings ret = { 0 };
	uint32_t ready = 0;

	state_each (struct node_object, n, m->state, OBJECT_NODE)
		ready += n->status.state == NODE_READY;
	state_each (struct node_object, n, m->state, OBJECT_NODE)
		if (ready > 2 && unreached_by(m, n).count + 1 >= ready &&
		    is_confirmed(m, n->head.id, ready))
			strings_add(&ret, a, n->head.id);
	if (ret.count == 0)
		return ret;
	state_each (struct service, s, m->state, OBJECT_SERVICE)
		if (is_confined(m->state, s, &ret))
			return (struct strings){ 0 };
	return ret;
}

/* ---- on each node -------------------------------------------------------- */

bool
isolation_refuses(struct feature_node *n, bool others_serve)
{
	if (n->view == NULL || checks_are_urgent(n))
		return false; /* a floating address has its own failover */
	return others_serve ? view_needs_others(n->view)
			    : !view_serves_visitors(n->view);
}
