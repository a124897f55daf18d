/*
 * check_drain.c - checks that a task is not stopped while the kernel or the
 * proxy of a node still sends it new connections, if the leader waits for that
 * node. After AGENT_DRAIN_MS, the task is stopped in any case, so the check
 * applies before that.
 */
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/node/node_impl.h"
#include "core/node/link/session_impl.h"
#include "test/sim/sim.h"

/* Less than AGENT_DRAIN_MS even by the fastest clock. */
#define DRAIN_US (400 * US_PER_MS)
#define SETTLED_US US_PER_S

/* Called after each event: notes since when the node has its current
 * session. */
void
check_session(struct host *h)
{
	const struct session *s = h->node->session;
	uint64_t id = s != NULL && session_has_set(h->node) ? s->id : 0;

	if (h->session != id)
		h->session_us = h->w->us;
	h->session = id;
}

/* Called through the linker (planted.c): the leader has stopped waiting for
 * that node, or waits for it again. */
void
check_unasked(struct world *w, const char *id)
{
	for (int i = 0; i < w->host_count; i++) {
		struct host *h = &w->hosts[i];

		if (h->node != NULL && str_eq(node_id(h->node), id))
			h->unasked_us = w->us;
	}
}

/* Returns true if the leader has waited for the node since then. */
static bool
is_asked(const struct host *h, uint64_t since_us)
{
	const struct host *leader = admin_leader(h->w);
	const struct worker *w;

	if (!host_answers(h) || h->session == 0 || leader == NULL ||
	    leader->node->dispatcher == NULL)
		return false;
	w = dispatcher_worker(leader->node->dispatcher, node_id(h->node));
	return w != NULL && w->session == h->session && !w->doubted &&
	       !w->dead &&
	       max_u64(h->session_us, h->unasked_us) + SETTLED_US < since_us;
}

/* Returns the network on which the container has the address, or 0. Another
 * network may have the same addresses: that of a stack which was deployed
 * again. */
static uint32_t
network_of(const struct host *h, const struct container *c, const struct ip *ip)
{
	const struct kernel *k = &h->kernel;

	for (size_t i = 0; i < k->there_count; i++)
		if (k->there[i].key.kind == FACT_TASK &&
		    k->there[i].value.pid == c->pid &&
		    memcmp(&k->there[i].key.ip, ip, sizeof(*ip)) == 0)
			return k->there[i].key.vni;
	return 0;
}

static bool
connects(const struct host *h, const struct ip *to, uint32_t vni)
{
	const struct kernel *k = &h->kernel;

	for (size_t i = 0; i < k->there_count; i++)
		if (k->there[i].key.kind == FACT_BACKEND &&
		    k->there[i].key.vni == vni &&
		    k->there[i].value.weight > 0 &&
		    memcmp(&k->there[i].key.to, to, sizeof(*to)) == 0)
			return true;
	return false;
}

/* While managers are upgraded, a stack's network is deleted immediately, and
 * its tasks end without it. Returns NULL then. */
static const struct network *
find_network(struct world *w, uint32_t vni)
{
	const struct host *leader = admin_leader(w);
	const struct state *s =
		leader != NULL ? node_state(leader->node) : NULL;

	for (size_t i = 0; s != NULL && i < state_count(s, OBJECT_NETWORK);
	     i++) {
		const struct network *n = state_at(s, OBJECT_NETWORK, i);

		if (n->vni == vni)
			return n;
	}
	return NULL;
}

/* A task that has failed has left its networks, even while its container is
 * still being stopped. */
static bool
runs(const struct host *h, int64_t pid)
{
	const struct state *s = node_state(admin_leader(h->w)->node);

	for (size_t i = 0; i < h->container_count; i++) {
		const struct container *c = &h->containers[i];
		const struct task *t = state_get(s, OBJECT_TASK, c->task_id);

		if (c->pid == pid && c->phase == RUNNER_PHASE_RUNNING)
			return t == NULL || t->status.state <= TASK_RUNNING;
	}
	return false;
}

/* Returns true if anything on the host can use the network. The leader does not
 * wait for others. */
static bool
uses(const struct host *h, const struct network *n)
{
	const struct kernel *k = &h->kernel;

	for (size_t i = 0; i < k->there_count; i++)
		if (k->there[i].key.kind == FACT_TASK &&
		    k->there[i].key.vni == n->vni &&
		    runs(h, k->there[i].value.pid))
			return true;
	return n->ingress;
}

/* Returns when the leader decided to stop the task, or 0 if it has not, or if
 * the leader has changed since. */
static uint64_t
decided_us(struct world *w, const char *task_id)
{
	const struct host *leader = admin_leader(w);
	uint64_t at = check_unwanted_us(w, task_id);
	const struct task *t;

	if (leader == NULL)
		return 0;
	t = state_get(node_state(leader->node), OBJECT_TASK, task_id);
	if (at == 0 && t != NULL && t->desired_state > TASK_RUNNING)
		at = w->us;
	return w->leader_us + SETTLED_US < at ? at : 0;
}

/* Returns true if the task was running and is stopped by decision. */
static bool
was_up(const struct host *h, const char *task_id)
{
	const struct agent *a = h->node->agent;
	const struct local_task *lt =
		a != NULL ? local_task_find(a, task_id) : NULL;

	return lt != NULL && !a->leaving && lt->assigned && !lt->r.unhealthy &&
	       lt->r.status.state == TASK_RUNNING;
}

void
check_stop(struct host *h, const struct container *c)
{
	struct world *w = h->w;
	uint64_t since = decided_us(w, c->task_id);
	const struct network *n;
	struct ip_net on;

	/* A task that its node restarted alone stays RUNNING meanwhile. If it
	 * was to stop before it was up again, nothing waits for it. */
	if (c->phase != RUNNER_PHASE_RUNNING || since == 0 ||
	    c->up_us >= since || w->us - since > DRAIN_US ||
	    !was_up(h, c->task_id) || !ip_net_parse(c->overlay, &on))
		return;
	n = find_network(w, network_of(h, c, &on.ip));
	for (int i = 0; n != NULL && i < w->host_count; i++)
		if (is_asked(&w->hosts[i], since) && uses(&w->hosts[i], n) &&
		    (c->has_routes ? routes_lead_to(&w->hosts[i], c->task_id)
				   : connects(&w->hosts[i], &on.ip,
					      (uint32_t)n->vni)))
			world_fail(w,
				   "connection drain: %s stops %s, and %s "
				   "still connects to it",
				   h->name, c->task_id, w->hosts[i].name);
}
