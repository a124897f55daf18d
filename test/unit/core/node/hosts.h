/*
 * hosts.h - several nodes in one process. Each has a simulated disk without
 * delay, a runner that executes orders at once, fake keys and certificates
 * (test/fake_trust.h), and links that a test can break.
 */
#ifndef TEST_UNIT_CORE_NODE_HOSTS_H
#define TEST_UNIT_CORE_NODE_HOSTS_H

#include "core/api/notify/delivery.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/token.h"
#include "core/node/node.h"
#include "core/node/node_impl.h"
#include "core/overlay/names.h"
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
	size_t log_sources, log_pasts, log_stops;
	bool log_last;
	/* the last doctor check that its driver received; 0: none */
	uint64_t doctor_number, doctor_index;
	size_t doctor_check_peers;
	unsigned disk_goal; /* of the latest order to remove images */
	/* Its runner lacks this content until one is kept, and images while
	 * lacks_images is set. The test reports the ends of pulls. */
	const char *lacks_content;
	bool lacks_images;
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
	struct delivery_result delivery;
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
	.engine.version = "0.2.0",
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
take_delivery(struct host *h, const struct delivery *d)
{
	struct thing *t;

	if (h->delivery_failure == NULL) {
		buf_printf(&delivered, "%s\n", str_or(d->body, d->url));
		delivered_count++;
	}
	if (h->mute_delivery)
		return;
	t = thing_new(h, EVENT_DELIVERED);
	t->delivery = (struct delivery_result){ d->id, h->delivery_failure };
	t->ev.delivered = &t->delivery;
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

/* ---- other effects ------------------------------------------------------ */

static void
take_trust(struct host *h, const struct trust_order *o)
{
	struct thing *t;

	if (o->verb == TRUST_USE) {
		h->chain = arena_strdup(&h->arena, o->own_chain);
		h->roots = arena_strdup(&h->arena, o->roots);
		OK(chain_holds(h->chain, h->roots));
	} else if (o->verb == TRUST_FORGET) {
		h->chain = h->roots = NULL;
		h->forgets++;
	} else if (o->verb == TRUST_LOCK) {
		h->locks++;
		h->sealed = o->secret.len > 0;
		if (h->sealed)
			memcpy(h->lock, o->secret.p, sizeof(h->lock));
	}
	if (h->mute_trust || o->verb == TRUST_USE || o->verb == TRUST_FORGET)
		return;
	t = thing_new(h, EVENT_TRUST);
	hosts_trust.now_ns = hosts_now.wall_ns + h->skew_ns;
	fake_trust(&hosts_trust, o, &t->arena, &t->trust);
	t->trust.err = arena_strdup(&t->arena, t->trust.err);
	t->trust.cert = arena_strdup(&t->arena, t->trust.cert);
	if (o->verb == TRUST_INSPECT && o->key.len > 0)
		t->trust.key.p = arena_dup(&t->arena, o->key.p, o->key.len);
	t->ev.trust = &t->trust;
}

static void
take_order(struct host *h, const struct runner_order *o)
{
	static const enum runner_event events[] = {
		[RUNNER_PREPARE] = RUNNER_PREPARED,
		[RUNNER_START] = RUNNER_STARTED,
		[RUNNER_PROBE] = RUNNER_PROBED,
		[RUNNER_STOP] = RUNNER_EXITED,
		[RUNNER_REMOVE] = RUNNER_REMOVED,
		[RUNNER_FREEZE] = RUNNER_FROZEN,
	};
	struct thing *t;

	h->orders[o->verb]++;
	if (o->verb > RUNNER_FREEZE) /* they have no report */
		return;
	t = thing_new(h, EVENT_RUNNER);
	t->runner = (struct runner_report){
		.event = events[o->verb],
		.task_id = arena_strdup(&t->arena, o->task_id),
		.pid = 77,
		.started_at = 5,
	};
	t->ev.report = &t->runner;
	if (o->verb != RUNNER_PREPARE)
		return;
	if (h->lacks_content != NULL && h->kept.len == 0)
		t->runner.contents = (struct strings){ &h->lacks_content, 1 };
	if (t->runner.contents.count > 0 || h->lacks_images)
		t->runner.event = RUNNER_LACKS;
}

static void
take_supply(struct host *h, const struct supply_order *o)
{
	struct thing *t;

	h->cancels += o->verb == SUPPLY_CANCEL;
	if (o->verb == SUPPLY_COLLECT)
		h->disk_goal = o->disk_goal;
	if (o->verb == SUPPLY_PULL && h->pull_count < ARRAY_LEN(h->pulls))
		h->pulls[h->pull_count++] = o->id;
	if (o->verb == SUPPLY_TIDY && o->used.count == 0)
		buf_fini(&h->kept);
	if (o->verb != SUPPLY_KEEP)
		return;
	if (h->keep_error == NULL)
		buf_put(&h->kept, o->data.p, o->data.len);
	t = thing_new(h, EVENT_SUPPLY);
	t->supply =
		(struct supply_report){ h->keep_error == NULL ? SUPPLY_DONE
							      : SUPPLY_FAILED,
					o->id, h->keep_error };
	t->ev.supply = &t->supply;
}

static void
take_persist(struct host *h, const struct batch *b)
{
	struct thing *t =
		thing_new(h, h->disk_full ? EVENT_DISK_FULL : EVENT_PERSISTED);

	if (!h->disk_full)
		disk_write(&h->disk, b);
	t->ev.batch_seq = b->seq;
	t->batch = b;
}

static void
take_reply(const struct effect *e)
{
	struct answer *a = &answers[e->request_id % ANSWERS_MAX];

	a->status = e->status;
	buf_clear(&a->body);
	buf_put(&a->body, e->body, e->body_len);
}

/* Records the driver's orders to read logs. */
static void
take_logs(struct host *h, const struct effect *e)
{
	h->log_id = e->request_id;
	if (e->type == EFFECT_LOGS)
		h->log_options = e->log_options;
	h->log_credit += (int64_t)e->log_credit;
	h->log_sources += e->type == EFFECT_LOGS ? e->log_count : 0;
	h->log_stops += e->type == EFFECT_LOGS_STOP;
	h->log_last =
		e->type == EFFECT_LOGS && e->log_count == 0 && !e->log_endless;
	h->log_pasts += e->type == EFFECT_LOGS && e->log_past != NULL;
}

static void
take_doctor_check(struct host *h, const struct doctor_check_body *b)
{
	h->doctor_number = b->number;
	h->doctor_index = b->index;
	h->doctor_check_peers = b->peers.count;
}

static void
take_network(struct host *h, const struct network_wanted *w)
{
	struct thing *t;

	OK(h->network_orders == 0 || w->generation > h->network_generation);
	h->network_orders++;
	h->network_generation = w->generation;
	mem_free(h->facts);
	h->facts = mem_new_array(w->fact_count + 1, sizeof(*h->facts));
	if (w->fact_count > 0)
		memcpy(h->facts, w->facts, w->fact_count * sizeof(*w->facts));
	h->fact_count = w->fact_count;
	if (h->network_holds)
		return;
	t = thing_new(h, EVENT_NETWORK);
	t->network.generation = w->generation;
	t->network.path_mtu = h->path_mtu;
	t->ev.network = &t->network;
}

static void
take_gossip(struct host *h, const struct gossip_order *o)
{
	struct host *to = o->verb == GOSSIP_PACKET && hosts_gossip
				  ? listener(o->addr)
				  : NULL;
	struct thing *t;

	if (to == NULL || to->node == NULL || to->cut || h->cut)
		return;
	t = thing_new(to, EVENT_GOSSIP);
	t->gossip = (struct gossip_packet){
		.addr = arena_printf(&t->arena, "%s:7946", h->ip),
		.p = arena_dup(&t->arena, o->p, o->len),
		.len = o->len,
	};
	t->ev.gossip = &t->gossip;
}

static void
take_job(struct host *h, const struct effect *e)
{
	if (e->type == EFFECT_DELIVER)
		take_delivery(h, e->delivery);
	if (e->type == EFFECT_ERRAND && hosts_errand != NULL)
		hosts_errand(h, e->errand);
	if (e->type == EFFECT_UPKEEP && hosts_upkeep != NULL)
		hosts_upkeep(h, e->upkeep);
}

static void
take_effect(struct host *h, const struct effect *e)
{
	switch (e->type) {
	case EFFECT_PERSIST:
		take_persist(h, e->batch);
		return;
	case EFFECT_REPLY:
		take_reply(e);
		return;
	case EFFECT_RUNNER:
		take_order(h, e->order);
		return;
	case EFFECT_WIPE:
		disk_erase(&h->disk);
		h->wipes++;
		h->network_wiped = h->network_generation;
		return;
	case EFFECT_LINK:
		take_link(h, e->link_order);
		return;
	case EFFECT_TRUST:
		take_trust(h, e->trust_order);
		return;
	case EFFECT_UNLOCK:
		h->unlocks++;
		return;
	case EFFECT_STREAM:
		buf_put(&answers[e->request_id % ANSWERS_MAX].body, e->body,
			e->body_len);
		return;
	case EFFECT_STREAM_END:
		answers[e->request_id % ANSWERS_MAX].ended = true;
		return;
	case EFFECT_LOGS:
	case EFFECT_LOGS_MORE:
	case EFFECT_LOGS_STOP:
		take_logs(h, e);
		return;
	case EFFECT_NETWORK:
		take_network(h, e->network);
		return;
	case EFFECT_NAMES:
		names_unref(e->names);
		return;
	case EFFECT_PORTS:
		h->port_sets++;
		return;
	case EFFECT_DOCTOR_CHECK:
		take_doctor_check(h, e->doctor_check);
		return;
	case EFFECT_GOSSIP:
		take_gossip(h, e->gossip_order);
		return;
	case EFFECT_JOURNAL:
		buf_printf(&h->said, "%s\n", e->body);
		return;
	case EFFECT_SUPPLY:
		take_supply(h, e->supply);
		return;
	case EFFECT_ERRAND:
	case EFFECT_DELIVER:
	case EFFECT_UPKEEP:
		take_job(h, e);
		return;
	case EFFECT_VOLUMES:
	case EFFECT_FLOATING:
	case EFFECT_PROXY:
	case EFFECT_ZONE:
	case EFFECT_STOPPED:
		return;
	}
}

static void
give(struct host *h, const struct event *ev)
{
	struct now at = hosts_now;
	struct effect e;

	at.wall_ns += h->skew_ns;
	node_step(h->node, at, ev);
	while (node_next(h->node, &e)) {
		take_effect(h, &e);
		OK(++effects_seen < 4000000);
	}
}

/* ---- time --------------------------------------------------------------- */

static void
one_thing(void)
{
	struct thing *t = container_of(things.next, struct thing, link);

	list_remove(&t->link);
	if (t->host->node != NULL)
		give(t->host, &t->ev);
	thing_free(t);
}

/* Fails the test: the node has a deadline that no step clears. */
static void
stuck(const struct host *h)
{
	fprintf(stderr, "host %s: %s is due for ever\n", h->ip,
		parts_soonest(h->node));
	exit(1);
}

/* Steps all hosts until nothing is left to do at the current time. */
static void
settle(void)
{
	size_t ticks = 0;
	bool again = true;

	while (again) {
		again = !list_empty(&things);
		if (again) {
			one_thing();
			continue;
		}
		for (size_t i = 0; i < HOSTS_MAX; i++) {
			struct event tick = { .type = EVENT_TICK };

			if (hosts[i].node == NULL ||
			    node_deadline(hosts[i].node) > hosts_now.mono_ms)
				continue;
			if (++ticks > 100000)
				stuck(&hosts[i]);
			give(&hosts[i], &tick);
			again = true;
		}
	}
}

static void
pass(uint64_t ms)
{
	uint64_t end = hosts_now.mono_ms + ms, next;

	settle();
	while (hosts_now.mono_ms < end) {
		next = end;
		for (size_t i = 0; i < HOSTS_MAX; i++)
			if (hosts[i].node != NULL)
				next = min_u64(next,
					       node_deadline(hosts[i].node));
		if (next <= hosts_now.mono_ms)
			next = hosts_now.mono_ms + 1;
		hosts_now.wall_ns +=
			(int64_t)(next - hosts_now.mono_ms) * NS_PER_MS;
		hosts_now.mono_ms = next;
		settle();
	}
}

/* ---- hosts -------------------------------------------------------------- */

static struct node_config
config_of(struct host *h, struct stored *stored)
{
	disk_stored(&h->disk, stored);
	return (struct node_config){
		.seed = (uint64_t)(h - hosts) + 5 + hosts_now.mono_ms,
		.version = "1",
		.root_dir = "/r",
		.runtime = "runc",
		.description = &hosts_description,
		.egress_subnet = "172.30.0.0/16",
		.default_addr = h->ip,
		.stored = stored,
	};
}

static void
up_with(size_t i, const struct node_config *c)
{
	struct host *h = &hosts[i];
	struct runner_report scanned = { .event = RUNNER_SCANNED };
	struct now at = hosts_now;

	at.wall_ns += h->skew_ns;
	h->network_orders = h->port_sets = 0;
	h->node = node_new(c, at);
	give(h, &(struct event){ .type = EVENT_RUNNER, .report = &scanned });
	settle();
}

static void
up(size_t i)
{
	struct stored stored;
	struct node_config c = config_of(&hosts[i], &stored);

	up_with(i, &c);
}

/* Breaks all links of a host. */
static void
unplug(size_t i)
{
	for (size_t k = 0; k < wire_count; k++)
		if (wires[k].up &&
		    (wires[k].a == &hosts[i] || wires[k].b == &hosts[i]))
			wire_cut(&wires[k]);
}

static void
down(size_t i)
{
	struct host *h = &hosts[i];

	node_free(h->node);
	h->node = NULL;
	h->listen = h->chain = h->roots = NULL;
	unplug(i);
	list_each_safe (it, tmp, &things) {
		struct thing *t = container_of(it, struct thing, link);

		if (t->host == h)
			thing_free(t);
	}
}

static void
hosts_begin(size_t count)
{
	list_init(&things);
	hosts_now = (struct now){ 1000, INT64_C(1700000000) * NS_PER_S };
	for (size_t i = 0; i < count; i++) {
		arena_init(&hosts[i].arena);
		snprintf(hosts[i].ip, sizeof(hosts[i].ip), "10.0.0.%zu", i + 1);
		up(i);
	}
}

static void
hosts_end(void)
{
	buf_fini(&delivered);
	delivered_count = 0;
	for (size_t i = 0; i < HOSTS_MAX; i++) {
		if (hosts[i].node != NULL)
			down(i);
		disk_erase(&hosts[i].disk);
		mem_free(hosts[i].disk.entries);
		mem_free(hosts[i].disk.rows);
		mem_free(hosts[i].facts);
		buf_fini(&hosts[i].said);
		buf_fini(&hosts[i].kept);
		arena_fini(&hosts[i].arena);
	}
	list_each_safe (it, tmp, &things)
		thing_free(container_of(it, struct thing, link));
	for (size_t i = 0; i < ANSWERS_MAX; i++)
		buf_fini(&answers[i].body);
	/* A test with rows begins again. */
	memset(hosts, 0, sizeof(hosts));
	memset(answers, 0, sizeof(answers));
	wire_count = asked = 0;
}

#endif
