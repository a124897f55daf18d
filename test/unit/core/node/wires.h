/* wires.h - the hosts of hosts.h, their queue of events, and their links. */
#ifndef TEST_UNIT_CORE_NODE_WIRES_H
#define TEST_UNIT_CORE_NODE_WIRES_H

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/token.h"
#include "core/node/node.h"
#include "core/node/node_impl.h"
#include "core/notify/delivery.h"
#include "core/overlay/names.h"
#include "core/protocol/errand.h"
#include "test/fake_trust.h"
#include "test/t.h"
#include "test/unit/core/node/disk.h"

#define HOSTS_MAX 8
#define WIRES_MAX 512
#define ANSWERS_MAX 128

struct answer {
	int status; /* 0: none yet */
	bool ended; /* the stream has ended */
	struct buf body;
};

struct host {
	struct node *node; /* NULL: down */
	struct disk disk;
	struct arena arena; /* owns chain, roots and listen */
	const char *chain, *roots, *listen;
	bool port_taken, cut; /* cut: no packets are delivered to or from it */
	bool cuts;	 /* the next message is lost, and breaks its link */
	bool mute_trust; /* trust orders are not answered */
	bool disk_full;	 /* permanently: new writes are dropped */
	bool sealed;	 /* its store is encrypted with lock */
	uint8_t lock[32];
	int wipes, forgets, locks, unlocks;
	int64_t skew_ns; /* offset of its wall clock */
	char ip[16];
	uint64_t log_id; /* of the last log order to its driver */
	struct log_options log_options;
	int64_t log_credit;
	/* number of orders for its kernel since the daemon started */
	int network_orders, port_sets;
	bool network_holds; /* the kernel does not report that it is done */
	uint32_t path_mtu;  /* reported by the kernel */
	/* The latest generation, and the one at the last wipe. */
	uint64_t network_generation, network_wiped;
	struct fact *facts;
	size_t fact_count;
	int orders[RUNNER_RECORD + 1]; /* total by verb */
	size_t log_sources, log_slots, log_pasts, log_stops;
	bool log_last;
	/* the last doctor check that its driver received; 0: none */
	uint64_t doctor_number, doctor_index;
	size_t doctor_check_peers;
	unsigned disk_goal; /* of the latest order to remove images */
	/* Its runner is missing this content until one is kept, and images
	 * while is_missing_images is set. The test reports the ends of pulls.
	 */
	const char *is_missing_content;
	bool is_missing_images;
	uint64_t pulls[16]; /* their IDs */
	size_t pull_count, cancels;
	struct buf kept;
	const char *keep_error;
	struct buf said;	      /* the daemon's log */
	const char *delivery_failure; /* NULL: receivers take its messages */
	bool mute_delivery;	      /* they do, but it does not learn that */
};

struct wire {
	struct host *a, *b; /* a opened it */
	uint64_t a_link, b_link;
	bool up;
};

enum thing_type { THING_EVENT = 1 };
struct thing { /* an event to be delivered to a host */
	struct list link;
	struct arena arena;
	struct host *host;
	struct event ev;
	struct link_report link_report;
	struct link_peer peer, peer_unused;
	struct trust_report trust;
	struct runner_report runner;
	struct supply_report supply;
	struct network_progress network;
	struct gossip_packet gossip;
	struct call_result result;
	const struct batch *batch;
};

static struct host hosts[HOSTS_MAX];
static struct wire wires[WIRES_MAX];
static size_t wire_count;
static uint64_t inbound_next;
static struct list things;
static struct now hosts_now;
static struct fake_trust hosts_trust;
static struct answer answers[ANSWERS_MAX];
static uint64_t asked;
static size_t effects_seen;
static struct buf delivered; /* the bodies, or URLs, that receivers took */
static size_t delivered_count;
static void (*hosts_errand)(struct host *h, const struct errand *o);
static void (*hosts_upkeep)(struct host *h, const struct upkeep_order *o);
static bool hosts_gossip; /* deliver gossip packets; false: drop them all */

static struct node_description hosts_description = {
	.hostname = "host",
	.platform = { "x86_64", "linux" },
	.resources = { INT64_C(8000000000), INT64_C(8) << 30 },
	.engine.version = "0.7.0",
};

static struct thing *
thing_new(struct host *h, enum event_type type)
{
	struct thing *t = mem_new(sizeof(*t));

	arena_init(&t->arena);
	t->host = h;
	t->ev.type = type;
	list_append(&things, &t->link);
	return t;
}

static void
thing_free(struct thing *t)
{
	list_remove(&t->link);
	batch_free(t->batch);
	arena_fini(&t->arena);
	mem_free(t);
}

static void
give_result(struct host *h, struct call_result r)
{
	struct thing *t = thing_new(h, EVENT_RESULT);

	t->result = r;
	t->ev.result = &t->result;
}

static void
take_delivery(struct host *h, const struct call_order *o)
{
	const struct delivery *d = o->request;

	if (h->delivery_failure == NULL) {
		buf_printf(&delivered, "%s\n", str_or(d->body, d->url));
		delivered_count++;
	}
	if (!h->mute_delivery)
		give_result(h,
			    (struct call_result){ o->kind, o->id,
						  h->delivery_failure, NULL });
}

/* ---- links -------------------------------------------------------------- */

static struct thing *
link_event(struct host *h, uint64_t link, enum link_event event)
{
	struct thing *t = thing_new(h, EVENT_LINK);

	t->link_report.link = link;
	t->link_report.event = event;
	t->ev.link = &t->link_report;
	return t;
}

/* Returns true if chain ends in one of roots, directly or by cross-signing. */
static bool
chain_holds(const char *chain, const char *roots)
{
	const char *by = strstr(chain, " by root ");
	char root[32];

	while (by != NULL) {
		size_t len = strcspn(by + 4, "\n") + 1;

		snprintf(root, sizeof(root), "%.*s", (int)len, by + 4);
		if (strstr(roots, root) != NULL)
			return true;
		by = strstr(by + 1, " by root ");
	}
	return false;
}

static void
peer_of(const struct host *h, const struct host *seen_by, struct link_peer *p)
{
	char role[16] = "";
	long long until = 0;

	OK(sscanf(h->chain, "%15s %25s of %25s until %lld", role, p->node_id,
		  p->cluster_id, &until) == 4);
	snprintf(p->role, sizeof(p->role), "swarm-%s", role);
	p->not_after = until;
	snprintf(p->ip, sizeof(p->ip), "%s", h->ip);
	p->trust = until > hosts_now.wall_ns + seen_by->skew_ns ? LINK_VERIFIED
								: LINK_EXPIRED;
}

static struct host *
listener(const char *addr)
{
	char ip[64];

	snprintf(ip, sizeof(ip), "%s", addr);
	*strrchr(ip, ':') = '\0';
	for (size_t i = 0; i < HOSTS_MAX; i++)
		if (strcmp(hosts[i].ip, ip) == 0)
			return &hosts[i];
	return NULL;
}

static void
link_fails(struct host *h, uint64_t link, const char *why)
{
	struct thing *t = link_event(h, link, LINK_DOWN);

	t->link_report.err = why;
}

static void
link_ups(struct host *h, const struct link_order *o, struct host *to)
{
	struct wire *w = &wires[wire_count++];
	struct thing *at_a, *at_b;

	OK(wire_count < WIRES_MAX);
	*w = (struct wire){ h, to, o->link, LINK_INBOUND | ++inbound_next,
			    true };
	at_b = link_event(to, w->b_link, LINK_UP);
	at_b->peer.trust = LINK_ANONYMOUS;
	if (o->pin == NULL)
		peer_of(h, to, &at_b->peer);
	snprintf(at_b->peer.ip, sizeof(at_b->peer.ip), "%s", h->ip);
	at_b->link_report.peer = &at_b->peer;
	at_a = link_event(h, w->a_link, LINK_UP);
	peer_of(to, h, &at_a->peer);
	if (o->pin != NULL)
		at_a->peer.trust = LINK_VERIFIED;
	at_a->link_report.peer = &at_a->peer;
}

static void
link_open(struct host *h, const struct link_order *o)
{
	struct host *to = listener(o->addr);
	const char *root = NULL;
	struct arena a;

	arena_init(&a);
	if (to != NULL && to->chain != NULL && o->pin != NULL) {
		root = strstr(to->chain, "by root ");
		root = root != NULL ? root + 3 : "root 0";
	}
	if (to == NULL || to->node == NULL || to->cut || h->cut)
		link_fails(h, o->link, "no route to host");
	else if (to->listen == NULL)
		link_fails(h, o->link, "connection refused");
	else if (o->pin != NULL &&
		 strcmp(fake_digest(to->roots, &a), o->pin) != 0)
		link_fails(h, o->link, "its root is not the token's");
	else if (o->pin == NULL && (!chain_holds(to->chain, h->roots) ||
				    !chain_holds(h->chain, to->roots)))
		link_fails(h, o->link, "unknown authority");
	else
		link_ups(h, o, to);
	arena_fini(&a);
}

static struct wire *
wire_of(const struct host *h, uint64_t link, struct host **ret_other,
	uint64_t *ret_link)
{
	for (size_t i = 0; i < wire_count; i++) {
		struct wire *w = &wires[i];

		if (!w->up)
			continue;
		if (w->a == h && w->a_link == link) {
			*ret_other = w->b;
			*ret_link = w->b_link;
			return w;
		}
		if (w->b == h && w->b_link == link) {
			*ret_other = w->a;
			*ret_link = w->a_link;
			return w;
		}
	}
	return NULL;
}

static void
wire_cut(struct wire *w)
{
	w->up = false;
	link_fails(w->a, w->a_link, "the link was cut");
	link_fails(w->b, w->b_link, "the link was cut");
}

static void
link_send(struct host *h, const struct link_order *o)
{
	struct host *other;
	struct wire *w;
	uint64_t link;
	struct thing *t;

	OK(o->len > 0 && o->len <= LINK_MESSAGE_MAX);
	w = wire_of(h, o->link, &other, &link);
	if (w == NULL)
		return;
	if (h->cuts) {
		h->cuts = false;
		wire_cut(w);
		return;
	}
	t = link_event(other, link, LINK_MESSAGE);
	t->link_report.message = arena_dup(&t->arena, o->message, o->len);
	t->link_report.len = o->len;
}

static void
take_link(struct host *h, const struct link_order *o)
{
	struct host *other;
	struct thing *t;
	struct wire *w;
	uint64_t link;

	switch (o->verb) {
	case LINK_OPEN:
		link_open(h, o);
		return;
	case LINK_SEND:
		link_send(h, o);
		return;
	case LINK_CLOSE:
		w = wire_of(h, o->link, &other, &link);
		if (w != NULL)
			wire_cut(w);
		return;
	case LINK_LISTEN:
		h->listen = arena_strdup(&h->arena, o->addr);
		if (o->addr == NULL)
			return;
		t = link_event(h, 0,
			       h->port_taken ? LINK_LISTEN_FAILED
					     : LINK_LISTENS);
		t->link_report.err = "0.0.0.0:2377: the address is in use";
		if (h->port_taken)
			h->listen = NULL;
		return;
	}
}

#endif
