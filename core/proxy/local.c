/* local.c - passes this node's items to its proxy, and the answers to the
 * agent. */
#include <string.h>

#include "core/agent/agent.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/manager/cert_find.h"
#include "core/manager/controllers_impl.h"
#include "core/overlay/view.h"
#include "core/proxy/health.h"
#include "core/proxy/proxy.h"
#include "core/proxy/table.h"

#define TRAFFIC_MS 9000 /* between reports that have counters */
#define LEAVE_LEASE_MS 10000

struct node_proxy {
	bool is_wanted;
	/* Of the last order; its hash is 0 if it was an order to stop. */
	uint64_t generation, hash;
	struct proxy_base *base; /* a reference, or NULL */
	uint64_t base_hash;
	int64_t pid, next_pid, former_pid;
	uint64_t dismissals;
	struct cert_period period; /* for which its certificates are chosen */
	bool is_urgent, refuses_visitors;
	struct arena arena;
	struct proxy_report last; /* of the driver, in arena */
	uint64_t reported_ms;
	struct arena watches_arena;
	struct proxy_watches watches; /* the leader's orders */
	uint64_t leaves_until_ms;     /* see proxy_prepare_leave(); or 0 */
	struct health health;
	bool is_outdated; /* these two: of the last order */
	uint64_t quorum_hash;
};

static void
proxy_fini(void *state)
{
	struct node_proxy *self = state;

	proxy_base_unref(self->base);
	arena_fini(&self->arena);
	arena_fini(&self->watches_arena);
}

/* An empty order makes the driver forget the proxy. */
static void
send_order(struct feature_node *n, const struct proxy_order *o)
{
	struct node_proxy *self = n->self;
	struct proxy_parcel p = { 0 };
	uint64_t hash = 0;

	p.order = model_packed(&proxy_order_type, o, n->arena);
	if (o->pid != 0)
		hash = net_item_hash(p.order.p, p.order.len) ^ self->base_hash;
	if (hash == self->hash)
		return;
	self->hash = hash;
	if (o->pid != 0)
		p.base = proxy_base_ref(self->base);
	n->order(n, arena_dup(n->arena, &p, sizeof(p)));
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

static uint64_t
quorum_hash(const struct feature_node *n)
{
	const char *text = health_quorum(n, n->arena);

	return net_item_hash(text, strlen(text));
}

static bool
owes_notices(const struct feature_node *n)
{
	const struct proxy_controller *c =
		n->controllers != NULL
			? feature_state(n->controllers, &proxy_feature)
			: NULL;

	return c != NULL && c->owes_notices;
}

static void
renew(struct feature_node *n)
{
	struct node_proxy *self = n->self;
	owned(arena_fini) struct arena a = { 0 };
	struct proxy_order o = { .first_gate = view_first_gate(n->view),
				 .dismissals = self->dismissals };
	struct agent_proxy container = { 0 };
	const struct view_proxy_items all = view_proxy_items(n->view, &a);

	o.is_urgent = self->is_urgent = checks_are_urgent(n);
	o.is_outdated = self->is_outdated =
		health_is_outdated(&self->health, n);
	o.quorum = health_quorum(n, &a);
	self->quorum_hash = quorum_hash(n);
	o.items = all.tasks;
	o.silent = all.silent;
	o.watched = self->watches.stacks;
	o.changing = self->watches.changing;
	o.leave_ms = self->leaves_until_ms != 0 ? PROXY_LEAVE_MS
						: self->watches.leave_ms;
	if (all.hash != self->base_hash) {
		proxy_base_unref(self->base);
		self->base = proxy_base_new(all.others);
		self->base_hash = all.hash;
	}
	o.containers = view_containers(n->view, &a);
	self->is_wanted = all.others.count > 0;
	self->period = period_of(all.others, n->now.wall_ns);
	o.at_ns = self->period.from;
	if (self->is_wanted)
		container = agent_proxy(n->agent);
	o.task_id = container.task_id;
	o.pid = self->pid = container.pid;
	o.next_id = agent_proxy_next(n->agent).task_id;
	o.next_pid = self->next_pid = agent_proxy_next(n->agent).pid;
	o.former_id = agent_proxy_former(n->agent).task_id;
	o.former_pid = self->former_pid = agent_proxy_former(n->agent).pid;
	if (o.pid != 0 || self->hash != 0)
		send_order(n, o.pid != 0 ? &o : &(struct proxy_order){ 0 });
}

static bool
has_other_containers(const struct feature_node *n)
{
	const struct node_proxy *self = n->self;

	return agent_proxy(n->agent).pid != self->pid ||
	       agent_proxy_next(n->agent).pid != self->next_pid ||
	       agent_proxy_former(n->agent).pid != self->former_pid;
}

static void
proxy_step(struct feature_node *n)
{
	struct node_proxy *self = n->self;

	if (n->view == NULL || n->agent == NULL || !n->has_containers) {
		if (self->hash != 0)
			send_order(n, &(struct proxy_order){ 0 });
		proxy_fini(self);
		*self = (struct node_proxy){ 0 };
		return;
	}
	if (self->leaves_until_ms != 0 &&
	    self->leaves_until_ms <= n->now.mono_ms) {
		self->leaves_until_ms = 0;
		self->generation = UINT64_MAX;
	}
	if (owes_notices(n))
		health_notify(&self->health, n);
	if (self->is_wanted &&
	    self->is_outdated != health_is_outdated(&self->health, n))
		self->generation = UINT64_MAX;
	if (checks_refuse_visitors(n) && !self->refuses_visitors)
		proxy_dismiss_clients(n);
	self->refuses_visitors = checks_refuse_visitors(n);
	if (view_changed(n->view))
		return; /* the kernel gets the change first */
	if (n->view_generation != self->generation ||
	    n->now.wall_ns < self->period.from ||
	    n->now.wall_ns >= self->period.until ||
	    self->is_urgent != checks_are_urgent(n) ||
	    (self->is_wanted && has_other_containers(n)))
		renew(n);
	self->generation = n->view_generation;
}

static uint64_t
order_deadline(const struct feature_node *n)
{
	const struct node_proxy *self = n->self;

	if (self->leaves_until_ms != 0)
		return self->leaves_until_ms;
	if (!self->is_wanted || self->period.until == INT64_MAX ||
	    (n->view != NULL && view_changed(n->view)))
		return UINT64_MAX;
	return n->now.mono_ms + plan_ms_until(n->now, self->period.until);
}

/* The driver's reports step the node often enough for health_is_outdated(). */
static uint64_t
proxy_deadline(const struct feature_node *n)
{
	const struct node_proxy *self = n->self;
	const bool notifies = n->view != NULL && n->agent != NULL &&
			      n->has_containers && owes_notices(n);

	return min_u64(order_deadline(n),
		       notifies ? self->health.notify_ms : UINT64_MAX);
}

static bool
proxy_take_packet(struct feature_node *n, struct bytes packet)
{
	struct node_proxy *self = n->self;

	return health_take_packet(&self->health, packet, n->now.mono_ms);
}

static void
proxy_take_orders(struct feature_node *n, const void *orders)
{
	struct node_proxy *self = n->self;

	arena_fini(&self->watches_arena);
	self->watches = (struct proxy_watches){ 0 };
	if (orders != NULL)
		model_copy(&proxy_watches_type, orders, &self->watches_arena,
			   &self->watches);
	self->generation = UINT64_MAX; /* the next step renews the order */
}

static void *
proxy_orders_for(struct feature_node *leader, const char *node_id)
{
	const struct proxy_controller *c =
		feature_state(leader->controllers, &proxy_feature);
	const struct node_object *n =
		state_get(leader->state, OBJECT_NODE, node_id);
	const struct proxy_watches orders = {
		c->watches.stacks,
		n != NULL ? leaving_limit_ms(leader->state, n) : 0,
		n != NULL && leaving_is_in_dns(leader->state, n,
					       leader->now.wall_ns),
		.changing = c->watches.changing
	};

	return orders.stacks.count > 0 || orders.changing.count > 0 ||
			       orders.leave_ms != 0 || orders.is_in_dns
		       ? model_dup(&proxy_watches_type, &orders, leader->arena)
		       : NULL;
}

static bool
has_watch(const struct proxy_news *news)
{
	for (uint32_t i = 0; i < news->traffic.count; i++)
		if (news->traffic.v[i].watch != NULL)
			return true;
	return false;
}

static size_t
count_failing(const struct proxy_news *news)
{
	size_t count = 0;

	for (uint32_t i = 0; i < news->traffic.count; i++)
		count += news->traffic.v[i].failing_percent > 0 ||
			 news->traffic.v[i].is_stalled;
	return count;
}

/* Times and counters can wait for the next regular report. */
static bool
is_urgent_news(const struct proxy_news *was, const struct proxy_news *is)
{
	struct proxy_news x = *was, y = *is;

	x.answer_ms = x.answer_ms != 0;
	y.answer_ms = y.answer_ms != 0;
	x.connection_ms = x.connection_ms != 0;
	y.connection_ms = y.connection_ms != 0;
	x.traffic.count = y.traffic.count = 0;
	return has_watch(was) || has_watch(is) ||
	       count_failing(was) != count_failing(is) ||
	       !model_equal(&proxy_news_type, &x, &y);
}

static void
proxy_take_report(struct feature_node *n, const void *report)
{
	const struct proxy_report *r = report;
	struct node_proxy *self = n->self;
	const bool is_urgent = is_urgent_news(&self->last.news, &r->news);
	const bool has_traffic = r->news.traffic.count > 0;

	if (n->agent == NULL)
		return;
	if (self->quorum_hash != quorum_hash(n))
		self->generation = UINT64_MAX;
	if (!str_empty(r->status.failure) &&
	    !str_eq(r->status.failure, self->last.status.failure))
		n->say(n->node, true, "the proxy: %s", r->status.failure);
	agent_proxy_status(n->agent, r->task_id, &r->status, n->now);
	arena_fini(&self->arena);
	model_copy(&proxy_report_type, r, &self->arena, &self->last);
	if (!is_urgent &&
	    n->now.mono_ms <
		    self->reported_ms +
			    (has_traffic ? TRAFFIC_MS : EVIDENCE_REPORT_MS))
		return;
	self->reported_ms = n->now.mono_ms;
	n->report_changed(n);
}

static void *
proxy_make_report(struct feature_node *n)
{
	const struct node_proxy *self = n->self;
	struct proxy_news news = self->last.news;

	news.answer_ms = evidence_age_ms(
		&(struct evidence){ .proved_ms = news.answer_ms },
		n->now.mono_ms);
	news.connection_ms = evidence_age_ms(
		&(struct evidence){ .proved_ms = news.connection_ms },
		n->now.mono_ms);
	return !str_empty(news.task_id)
		       ? model_dup(&proxy_news_type, &news, n->arena)
		       : NULL;
}

const struct feature_part proxy_part = {
	.size = sizeof(struct node_proxy),
	.step = proxy_step,
	.deadline = proxy_deadline,
	.take_event = proxy_take_report,
	.take_packet = proxy_take_packet,
	.orders_for = proxy_orders_for,
	.take_orders = proxy_take_orders,
	.report = proxy_make_report,
	.fini = proxy_fini,
};

void
proxy_dismiss_clients(struct feature_node *n)
{
	struct node_proxy *p = n->parts[feature_index(&proxy_feature)];

	p->dismissals++;
	p->generation = UINT64_MAX; /* the next step renews the order */
}

bool
proxy_prepare_leave(struct feature_node *n)
{
	struct node_proxy *p = n->parts[feature_index(&proxy_feature)];
	const struct proxy_status *status = &p->last.status;

	if (n->agent == NULL || !agent_proxy(n->agent).serves ||
	    ((!status->has_balancer || status->has_left) &&
	     (!p->watches.is_in_dns || !n->has_session)))
		return false;
	p->leaves_until_ms = n->now.mono_ms + LEAVE_LEASE_MS;
	p->generation = UINT64_MAX; /* the next step renews the order */
	return true;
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

const char *
proxy_why_unfit(const struct feature_node *n)
{
	const struct node_proxy *p = n->parts[feature_index(&proxy_feature)];

	if (p->is_outdated)
		return "has a proxy that is out of date";
	if (n->agent == NULL || str_empty(p->last.unfit) ||
	    !str_eq(p->last.task_id, agent_proxy(n->agent).task_id))
		return NULL;
	return p->last.unfit;
}
