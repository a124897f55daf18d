/*
 * candidate.c - this node as a candidate for floating addresses. It stores the
 * leader's list, so that it needs no manager after a start, runs the elections
 * over the socket of gossip, and reports to the leader.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/floating/floating.h"
#include "core/floating/link.h"
#include "core/overlay/view.h"
#include "core/proxy/proxy.h"

#define FIRST_BYTE 'A' /* of our packets; gossip's is its version */
/* The first route must not move an address to the node whose proxy starts
 * first: the connections to published ports would end after a while. */
#define FIRST_PROXY_MS 30000
#define FINISH_MS (FLOATING_FINISH_S * UINT64_C(1000))
#define ISOLATED_MS 8000 /* longer than an election of the managers */
#define LINGER_MAX_MS UINT64_C(3600000)

struct candidacy {
	const struct floating *of;
	struct election election;    /* idle if the address has a hook */
	struct floating_news device; /* kind 0: unknown so far */
	bool is_watched;
	uint64_t proxy_due_ms;
	uint64_t yields_ms;		   /* see watch_isolation(); 0: never */
	struct floating_handover handover; /* as last ordered */
	struct floating_status status; /* as reported, without its strings */
	char reason[FLOATING_TROUBLE_MAX];
};

struct node_floating {
	struct arena arena;
	struct floating_list list;
	struct candidacy *v; /* one for each address of list */
	bool has_news;	     /* for the leader */
};

static struct candidacy *
find(const struct node_floating *all, const char *id)
{
	for (uint32_t i = 0; i < all->list.all.count; i++)
		if (str_eq(all->list.all.v[i].head.id, id))
			return &all->v[i];
	return NULL;
}

/* ---- effects ------------------------------------------------------------- */

static struct floating_order *
order(struct feature_node *n, const struct candidacy *c, unsigned actions)
{
	struct arena *a = n->arena;
	struct floating_order *o = arena_alloc(a, sizeof(*o));
	struct floating_spec *spec = arena_alloc(a, sizeof(*spec));

	model_copy(&floating_spec_type, &c->of->spec, a, spec);
	*o = (struct floating_order){ arena_strdup(a, c->of->head.id), spec,
				      .actions = actions,
				      .handover = c->handover };
	n->order(n, o);
	return o;
}

static void
send_beat(struct feature_node *n, const struct candidacy *c)
{
	struct election_beat b = election_beat(&c->election);
	owned(buf_fini) struct buf out = { 0 };

	b.address_id = c->of->head.id;
	buf_putc(&out, FIRST_BYTE);
	model_pack(&election_beat_type, &b, &out);
	for (uint32_t i = 0; i < c->election.peer_count; i++)
		n->send(n->node, c->election.peers[i].id, &out);
}

static void
elect(struct feature_node *n, struct candidacy *c, enum fitness fitness)
{
	const struct floating_handover was = c->handover;
	unsigned actions;

	if (c->of->spec.hook != NULL)
		return;
	election_set_fitness(&c->election, fitness, n->now.mono_ms);
	actions = election_step(&c->election, n->now.mono_ms);
	c->handover = (struct floating_handover){
		c->election.lingers != 0,
		election_predecessor(&c->election, n->now.mono_ms)
	};
	if (c->handover.lingers && !was.lingers)
		proxy_dismiss_clients(n);
	if ((actions & ~(unsigned)ELECTION_BEAT) ||
	    memcmp(&was, &c->handover, sizeof(was)) != 0)
		(void)order(n, c, actions);
	if (actions & ELECTION_BEAT)
		send_beat(n, c);
}

/* ---- the list ------------------------------------------------------------ */

static void
withdraw(struct feature_node *n, struct candidacy *c)
{
	elect(n, c, FITNESS_UNABLE);
	election_end_lingering(&c->election);
	elect(n, c, FITNESS_UNABLE);
	order(n, c, ELECTION_RELEASE)->is_last = true;
}

static void
enter(struct feature_node *n, struct candidacy *c, const struct floating *f,
      const struct candidacy *had)
{
	if (had != NULL)
		*c = *had;
	else
		election_init(&c->election, n->node_id);
	c->of = f;
	election_set_peers(&c->election, &f->candidates);
	if (had != NULL && had->of->move_at != f->move_at)
		election_prefer(&c->election, f->move_to, n->now.mono_ms);
}

static void
replace(struct feature_node *n, const struct floating_list *list)
{
	struct node_floating *all = n->self, old = *all;

	*all = (struct node_floating){ .has_news = true };
	model_copy(&floating_list_type, list, &all->arena, &all->list);
	all->v = arena_array(&all->arena, list->all.count, sizeof(*all->v));
	for (uint32_t i = 0; i < list->all.count; i++)
		enter(n, &all->v[i], &all->list.all.v[i],
		      find(&old, list->all.v[i].head.id));
	for (uint32_t i = 0; i < old.list.all.count; i++)
		if (find(all, old.v[i].of->head.id) == NULL)
			withdraw(n, &old.v[i]);
	arena_fini(&old.arena);
}

static void
candidate_take_list(struct feature_node *n, const void *orders)
{
	struct node_floating *self = n->self;
	static const struct floating_list none;
	const struct floating_list *list = orders != NULL ? orders : &none;
	owned(buf_fini) struct buf row = { 0 };

	if (list->all.count > FLOATING_MAX ||
	    model_equal(&floating_list_type, list, &self->list))
		return;
	replace(n, list);
	model_pack(&floating_list_type, list, &row);
	n->store(n, &row);
}

/* Ignores a damaged row: a session provides the same information. */
static void
candidate_load(struct feature_node *n, const void *row, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	struct floating_list list;
	struct err e;

	if (model_unpack(&floating_list_type, row, len, &a, &list, &e) == 0)
		replace(n, &list);
}

/* ---- events -------------------------------------------------------------- */

static void
take_device(struct feature_node *n, struct candidacy *c,
	    const struct floating_news *d)
{
	if (c->of->spec.hook != NULL && d->trouble[0] == '\0')
		(void)order(n, c, ELECTION_KEEP);
	if (c->of->spec.hook == NULL && c->device.kind == 0 && d->has_address)
		election_resume(&c->election, n->now.mono_ms);
	election_set_link(&c->election, d->mac, &d->own, d->has_router);
	c->device = *d;
}

static void
candidate_take_news(struct feature_node *n, const void *event)
{
	const struct floating_news *news = event;
	struct candidacy *c = find(n->self, news->id);

	if (c == NULL)
		return;
	switch (news->kind) {
	case NEWS_DEVICE:
		take_device(n, c, news);
		break;
	case NEWS_CLAIM:
		election_on_claim(&c->election, news->mac, n->now.mono_ms);
		break;
	case NEWS_PROBE:
		election_on_probe(&c->election, news->mac, n->now.mono_ms);
		break;
	case NEWS_ROUTER:
		election_on_router(&c->election);
		break;
	case NEWS_FINISHED:
		election_end_lingering(&c->election);
		break;
	}
}

static bool
candidate_take_packet(struct feature_node *n, struct bytes packet)
{
	owned(arena_fini) struct arena a = { 0 };
	struct election_beat b;
	struct candidacy *c;
	struct err e;

	if (packet.len == 0 || packet.p[0] != FIRST_BYTE)
		return false;
	if (model_unpack(&election_beat_type, packet.p + 1, packet.len - 1, &a,
			 &b, &e) < 0)
		return true;
	c = find(n->self, b.address_id);
	if (c != NULL && !str_empty(b.from))
		election_on_beat(&c->election, &b, n->now.mono_ms);
	return true;
}

/* ---- steps --------------------------------------------------------------- */

static struct floating_status
judged(enum fitness fitness, const char *reason)
{
	return (struct floating_status){ .fitness = (int)fitness,
					 .reason = reason };
}

static struct floating_status
judge(const struct feature_node *n, const struct candidacy *c)
{
	const struct floating_candidate *self =
		floating_candidate(c->of, n->node_id);

	if (c->device.trouble[0] != '\0')
		return judged(FITNESS_UNABLE, c->device.trouble);
	if (n->host_stops)
		return judged(FITNESS_UNABLE, "is shutting down");
	if (n->stops)
		return judged(FITNESS_STARTING, "is stopping its daemon");
	if (n->is_quiet && !c->device.has_address)
		return judged(FITNESS_UNABLE, "is waiting for the managers");
	if (c->yields_ms != 0 && c->yields_ms <= n->now.mono_ms)
		return judged(FITNESS_UNABLE,
			      "is cut off from the other hosts");
	if (!n->has_networks)
		return judged(FITNESS_STARTING, "is setting up its networks");
	if (self == NULL || self->is_drained)
		return judged(FITNESS_LAST_RESORT, "is drained");
	if (self->gets_no_proxy)
		return judged(FITNESS_LAST_RESORT,
			      "does not match --proxy-constraint");
	if (proxy_is_missing(n) && n->now.mono_ms < c->proxy_due_ms &&
	    (c->status.holds || c->of->spec.hook != NULL))
		return judged(FITNESS_STARTING, "is starting its proxy");
	if (proxy_is_missing(n))
		return judged(FITNESS_LAST_RESORT, "has no running proxy");
	if (checks_why_unfit(n) != NULL)
		return judged(FITNESS_LAST_RESORT, checks_why_unfit(n));
	if (proxy_why_unfit(n) != NULL)
		return judged(FITNESS_LAST_RESORT, proxy_why_unfit(n));
	return judged(FITNESS_READY, "");
}

static void
note(struct feature_node *n, struct candidacy *c, struct floating_status s)
{
	struct node_floating *self = n->self;

	if (s.fitness >= FITNESS_LAST_RESORT && c->election.is_cut_off)
		s = judged(FITNESS_UNABLE,
			   "cannot reach another candidate or its router");
	s.holds = c->election.state == ELECTION_HOLDING;
	s.mac = c->device.mac;
	s.stranger = c->election.stranger;
	s.finishes = c->handover.lingers &&
		     n->now.mono_ms < c->election.handed_ms + FINISH_MS;
	if (s.holds != c->status.holds)
		n->say(n->node, false, "this node %s the address %s",
		       s.holds ? "has" : "has released", c->of->spec.name);
	else if (s.fitness == c->status.fitness && s.mac == c->status.mac &&
		 s.stranger == c->status.stranger &&
		 s.finishes == c->status.finishes &&
		 str_eq(s.reason, c->reason))
		return;
	snprintf(c->reason, sizeof(c->reason), "%s", s.reason);
	s.reason = NULL;
	c->status = s;
	self->has_news = true;
}

/* A host that lingers answers its own calls to the address, and so needs its
 * proxy. */
static bool
may_linger(const struct feature_node *n, const struct candidacy *c)
{
	const struct floating_candidate *self =
		floating_candidate(c->of, n->node_id);
	const bool is_missing_proxy =
		proxy_is_missing(n) || self == NULL || self->gets_no_proxy;

	return c->device.trouble[0] == '\0' &&
	       n->now.mono_ms <
		       c->election.handed_ms +
			       (is_missing_proxy ? FINISH_MS : LINGER_MAX_MS);
}

/* A holder that is cut off from the cluster and its tasks yields to a candidate
 * that it sees on the link. It then stops probing, so the next holder does not
 * yield in turn. */
static void
watch_isolation(const struct feature_node *n, struct candidacy *c)
{
	if (n->has_session || n->view == NULL ||
	    !election_is_isolated(&c->election, n->now.mono_ms))
		c->yields_ms = 0;
	else if (c->yields_ms == 0 && c->status.holds &&
		 view_needs_others(n->view))
		c->yields_ms = n->now.mono_ms + ISOLATED_MS;
}

static void
step(struct feature_node *n, struct candidacy *c)
{
	const struct floating_status s = judge(n, c);

	if (!c->is_watched)
		(void)order(n, c, 0);
	c->is_watched = true;
	if (c->device.kind == 0)
		return;
	if (s.fitness == FITNESS_READY)
		c->proxy_due_ms = proxy_is_wanted(n)
					  ? 0
					  : n->now.mono_ms + FIRST_PROXY_MS;
	if (!may_linger(n, c))
		election_end_lingering(&c->election);
	elect(n, c, (enum fitness)s.fitness);
	note(n, c, s);
	watch_isolation(n, c);
}

static void
candidate_leave_step(struct feature_node *n)
{
	const struct node_floating *self = n->self;

	if (self->list.all.count == 0)
		return;
	if (!n->is_member)
		replace(n, &(struct floating_list){ 0 });
	else if (n->is_removed)
		candidate_take_list(n, NULL);
}

/* Returns the argument for checks_hurry(). */
static const char *
held_address(const struct feature_node *n)
{
	const struct node_floating *self = n->self;
	const char *ret = NULL;

	for (uint32_t i = 0; i < self->list.all.count; i++) {
		const struct candidacy *c = &self->v[i];

		for (uint32_t k = 0;
		     c->status.holds && k < c->of->spec.ips.count; k++)
			if (strchr(c->of->spec.ips.v[k], ':') == NULL)
				return c->of->spec.ips.v[k];
		if (c->status.holds || c->of->spec.hook != NULL)
			ret = "";
	}
	return ret;
}

static void
candidate_step(struct feature_node *n)
{
	struct node_floating *self = n->self;

	candidate_leave_step(n);
	for (uint32_t i = 0; i < self->list.all.count; i++)
		step(n, &self->v[i]);
	checks_hurry(n, held_address(n));
	if (!self->has_news)
		return;
	self->has_news = false;
	n->report_changed(n);
}

static uint64_t
candidate_deadline(const struct feature_node *n)
{
	struct node_floating *self = n->self;
	uint64_t at = UINT64_MAX;

	for (uint32_t i = 0; i < self->list.all.count; i++) {
		const struct candidacy *c = &self->v[i];

		if (!c->is_watched)
			return 0;
		if (c->device.kind != 0 && c->of->spec.hook == NULL)
			at = min_u64(at, election_deadline(&c->election,
							   n->now.mono_ms));
	}
	return at;
}

static void *
candidate_report(struct feature_node *n)
{
	struct node_floating *self = n->self;
	struct arena *a = n->arena;
	struct floating_report r = { 0 };

	for (uint32_t i = 0; i < self->list.all.count; i++) {
		const struct candidacy *c = &self->v[i];
		struct floating_status s = c->status;

		s.address_id = arena_strdup(a, c->of->head.id);
		s.reason = arena_strdup(a, c->reason);
		if (s.fitness != 0)
			*array_push(&r.all, a) = s;
	}
	return r.all.count > 0 ? arena_dup(a, &r, sizeof(r)) : NULL;
}

static void
candidate_fini(void *self)
{
	arena_fini(&((struct node_floating *)self)->arena);
}

static void *
list_for(struct feature_node *n, const char *node_id)
{
	return floating_list_for(n->state, node_id, n->arena);
}

const struct feature_part candidate_part = {
	.size = sizeof(struct node_floating),
	.fini = candidate_fini,
	.step = candidate_step,
	.deadline = candidate_deadline,
	.leave = candidate_leave_step,
	.load = candidate_load,
	.take_event = candidate_take_news,
	.take_packet = candidate_take_packet,
	.orders_for = list_for,
	.take_orders = candidate_take_list,
	.report = candidate_report,
};
