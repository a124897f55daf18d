/*
 * leaving.c - the leader's part when a proxy has to close while others keep
 * serving. The node first fails its health check (balancers.h), and the proxy
 * is stopped only once it reports that it has left. DNS records that the
 * cluster keeps are withdrawn in the meantime, and must have expired from
 * caches too.
 */
#include <string.h>

#include "core/base/hash.h"
#include "core/manager/controllers_impl.h"
#include "core/model/proxy/public_dns.h"
#include "core/proxy/health.h"
#include "core/proxy/proxy.h"

static bool
should_close(const struct state *s, const struct node_object *n)
{
	return proxy_is_closed(s, n->head.id) || !proxy_runs_on(s, n);
}

/* has_balancer may be some seconds old. A shutdown comes without notice, so the
 * proxy looks again. */
static bool
should_leave(const struct state *s, const struct node_object *n,
	     const struct proxy_status *status)
{
	return status->serves && should_close(s, n) &&
	       (status->has_balancer || n->maintenance == NODE_SHUTS_DOWN) &&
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
leaving_is_in_dns(const struct state *s, const struct node_object *n,
		  int64_t now_ns)
{
	return dns_node_needed_until(state_cluster(s), n->head.id) > now_ns &&
	       proxy_has_relief(s, n);
}

/* A host that shuts down on its own cannot wait for a TTL. */
bool
leaving_is_awaited(const struct plan *p, const struct node_object *n)
{
	const struct state *s = p->m->state;
	const struct proxy_status *status =
		proxy_status_of(proxy_task_on(s, n->head.id));

	if (n->status.state != NODE_READY || status == NULL ||
	    !status->serves || !should_close(s, n))
		return false;
	return (leaving_limit_ms(s, n) != 0 && !status->has_left) ||
	       (n->maintenance != NODE_SHUTS_DOWN &&
		leaving_is_in_dns(s, n, p->now.wall_ns));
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

	c->owes_notices = false;
	state_each (struct node_object, n, p->m->state, OBJECT_NODE) {
		const uint64_t limit_ms = leaving_limit_ms(p->m->state, n);
		const bool is_in_dns =
			leaving_is_in_dns(m->state, n, p->now.wall_ns);
		const int64_t until = dns_node_needed_until(
			state_cluster(m->state), n->head.id);

		c->owes_notices |= health_needs_notice(m->state, n);
		if (limit_ms != 0 || is_in_dns)
			hash = hash_add(hash + limit_ms + is_in_dns, n->head.id,
					strlen(n->head.id));
		if (is_in_dns && until != INT64_MAX)
			plan_wake_at(p, until);
		if (n->leaves_until != 0)
			expire(p, n);
	}
	m->has_new_orders |= hash != c->leaving_hash;
	c->leaving_hash = hash;
}
