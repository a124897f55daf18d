/*
 * leaving.c - the leader's part when a proxy has to close while others go on
 * serving. The node first fails its health check (balancers.h), and the proxy
 * is stopped only once it reports that it has left.
 */
#include <string.h>

#include "core/base/hash.h"
#include "core/manager/controllers_impl.h"
#include "core/proxy/proxy.h"

static bool
should_leave(const struct state *s, const struct node_object *n,
	     const struct proxy_status *status)
{
	return status->serves && status->has_balancer &&
	       (proxy_is_closed(s, n->head.id) || !proxy_runs_on(s, n)) &&
	       proxy_has_relief(s, n);
}

uint64_t
leaving_limit_ms(const struct state *s, const struct node_object *n)
{
	const struct task *t = proxy_task_on(s, n->head.id);

	if (t == NULL || t->status.proxy == NULL ||
	    task_state_ended(t->status.state))
		return 0;
	/* A proxy that is stopping must not pass its health check again. */
	if (task_is_wanted(t) ? !should_leave(s, n, t->status.proxy)
			      : !t->status.proxy->has_left)
		return 0;
	return n->maintenance == NODE_SHUTS_DOWN ? PROXY_SHUTDOWN_LEAVE_MS
						 : PROXY_LEAVE_MS;
}

bool
leaving_is_awaited(const struct state *s, const struct node_object *n)
{
	return n->status.state == NODE_READY && leaving_limit_ms(s, n) != 0 &&
	       !proxy_task_on(s, n->head.id)->status.proxy->has_left;
}

/* A client that waits for a removal renews leaves_until. */
static void
expire(struct plan *p, const struct node_object *n)
{
	const int64_t left_ns = n->leaves_until - p->now.wall_ns;

	if (left_ns > 0 && left_ns <= PROXY_LEAVE_LEASE_NS &&
	    n->status.state == NODE_READY)
		plan_wake_at(p, n->leaves_until);
	else
		plan_node_edit(p, n)->leaves_until = 0;
}

void
leaving_step(struct controllers *m, struct plan *p)
{
	struct proxy_controller *c = feature_state(p->m, &proxy_feature);
	uint64_t hash = 0;

	state_each (struct node_object, n, p->m->state, OBJECT_NODE) {
		const uint64_t limit_ms = leaving_limit_ms(p->m->state, n);

		if (limit_ms != 0)
			hash = hash_add(hash + limit_ms, n->head.id,
					strlen(n->head.id));
		if (n->leaves_until != 0)
			expire(p, n);
	}
	m->has_new_orders |= hash != c->leaving_hash;
	c->leaving_hash = hash;
}
