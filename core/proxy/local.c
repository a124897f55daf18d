/* local.c - passes this node's items to its proxy, and the answers to the
 * agent. */
#include "core/agent/agent.h"
#include "core/manager/cert_find.h"
#include "core/manager/controllers_impl.h"
#include "core/overlay/view.h"
#include "core/proxy/proxy.h"
#include "core/proxy/table.h"

struct node_proxy {
	bool is_wanted;
	/* Of the last order; its hash is 0 if it was to end. */
	uint64_t generation, hash;
	int64_t pid;
	uint64_t dismissals;
	struct cert_period period; /* for which its certificates are chosen */
};

/* An empty order makes the driver forget the proxy. */
static void
send_order(struct feature_node *n, const struct proxy_order *o)
{
	struct node_proxy *self = n->self;
	owned(buf_fini) struct buf packed = { .secret = true };
	struct bytes order;
	uint64_t hash;

	model_pack(&proxy_order_type, o, &packed);
	hash = o->pid != 0 ? net_item_hash(packed.p, packed.len) : 0;
	if (hash == self->hash)
		return;
	self->hash = hash;
	order = (struct bytes){ arena_dup(n->arena, packed.p, packed.len),
				packed.len };
	n->order(n, &order);
}

static struct cert_period
period_of(struct net_items all, int64_t now_ns)
{
	struct cert_period p = CERT_ALWAYS;

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].type == OBJECT_CERT)
			cert_narrow(&p, all.v[i].cert, now_ns);
	return p;
}

static void
renew(struct feature_node *n)
{
	struct node_proxy *self = n->self;
	owned(arena_fini) struct arena a = { 0 };
	struct proxy_order o = { .first_gate = view_first_gate(n->view),
				 .dismissals = self->dismissals };
	struct agent_proxy container = { 0 };

	o.items = view_proxy_items(n->view, &a, &o.silent);
	self->is_wanted = o.items.count > 0;
	self->period = period_of(o.items, n->now.wall_ns);
	o.at_ns = self->period.from;
	if (self->is_wanted)
		container = agent_proxy(n->agent);
	o.task_id = container.task_id;
	o.pid = self->pid = container.pid;
	if (o.pid != 0 || self->hash != 0)
		send_order(n, o.pid != 0 ? &o : &(struct proxy_order){ 0 });
}

static void
proxy_step(struct feature_node *n)
{
	struct node_proxy *self = n->self;

	if (n->view == NULL || n->agent == NULL || !n->has_containers) {
		if (self->hash != 0)
			send_order(n, &(struct proxy_order){ 0 });
		*self = (struct node_proxy){ 0 };
		return;
	}
	if (view_changed(n->view))
		return; /* the kernel gets the change first, in the next step */
	if (n->view_generation != self->generation ||
	    n->now.wall_ns < self->period.from ||
	    n->now.wall_ns >= self->period.until ||
	    (self->is_wanted && agent_proxy(n->agent).pid != self->pid))
		renew(n);
	self->generation = n->view_generation;
}

static uint64_t
proxy_deadline(const struct feature_node *n)
{
	const struct node_proxy *self = n->self;

	if (!self->is_wanted || self->period.until == INT64_MAX)
		return UINT64_MAX;
	return n->now.mono_ms + plan_ms_until(n->now, self->period.until);
}

static void
proxy_take_report(struct feature_node *n, const void *report)
{
	const struct proxy_report *r = report;

	if (n->agent != NULL)
		agent_proxy_status(n->agent, r->task_id, &r->status, n->now);
}

const struct feature_part proxy_part = {
	.size = sizeof(struct node_proxy),
	.step = proxy_step,
	.deadline = proxy_deadline,
	.take_event = proxy_take_report,
};

void
proxy_dismiss_clients(struct feature_node *n)
{
	struct node_proxy *p = n->parts[feature_index(&proxy_feature)];

	p->dismissals++;
	p->generation = UINT64_MAX; /* the next step renews the order */
}

bool
proxy_is_wanted(const struct feature_node *n)
{
	const struct node_proxy *p = n->parts[feature_index(&proxy_feature)];

	return p->is_wanted;
}

bool
proxy_is_missing(const struct feature_node *n)
{
	return proxy_is_wanted(n) && n->agent != NULL &&
	       !agent_proxy(n->agent).serves;
}
