/*
 * packets.c - gossip's datagrams: may be lost, delayed, duplicated or
 * reordered, refused by a host without a listener, and unreadable without the
 * key. Also the leader's knocks, and the shims' requests for extensions.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/gossip/gossip.h"
#include "test/sim/sim.h"

#define WAITING_MAX 400 /* for a host that is suspended */
#define SHIM_PORT 1U

struct packet {
	struct list link;
	struct host *from, *to;
	uint64_t from_daemon;
	char from_addr[GOSSIP_ADDR_MAX], to_addr[GOSSIP_ADDR_MAX];
	unsigned port;
	uint8_t key[32];
	uint64_t receipt; /* of an extension */
	size_t len;
	char bytes[];
};

static void
packet_free(struct packet *p)
{
	list_remove(&p->link);
	mem_free(p);
}

void
packets_fini(struct world *w)
{
	while (!list_empty(&w->packets))
		packet_free(container_of(w->packets.next, struct packet, link));
}

static void
give(struct host *h, const char *addr, const void *p, size_t len)
{
	struct gossip_packet g = { addr, p, .len = len };
	struct event ev = { .type = EVENT_GOSSIP, .gossip = &g };

	host_give(h, &ev);
}

static bool
opens(const struct host *h, const uint8_t key[32])
{
	for (size_t i = 0; i < h->gossip_key_count; i++)
		if (memcmp(h->gossip_keys[i], key, 32) == 0)
			return true;
	return false;
}

static void
on_refused(struct world *w, void *ctx, uint64_t arg)
{
	struct packet *p = ctx;
	struct host *h = p->from;

	(void)w, (void)arg;
	if (h->daemon == p->from_daemon && h->gossip_port != 0 &&
	    p->receipt == 0)
		give(h, p->to_addr, NULL, 0);
	packet_free(p);
}

static void
on_packet(struct world *w, void *ctx, uint64_t arg)
{
	struct packet *p = ctx;
	struct host *h = p->to;

	(void)arg;
	if (h->node != NULL && h->gossip_port == p->port) {
		if (opens(h, p->key))
			give(h, p->from_addr, p->bytes, p->len);
	} else if (net_path(w, h, p->from)) {
		world_at(w, p->from, w->us + net_latency_us(w), on_refused, p,
			 0);
		return;
	}
	packet_free(p);
}

static struct packet *
packet_new(struct host *h, const char *addr, const void *bytes, size_t len)
{
	struct packet *p = mem_new(sizeof(*p) + len + LEASE_RECEIPT_BYTES);

	p->from = h;
	p->from_daemon = h->daemon;
	snprintf(p->from_addr, sizeof(p->from_addr), "%s:%u", h->ip,
		 h->gossip_port);
	snprintf(p->to_addr, sizeof(p->to_addr), "%s", addr);
	memcpy(p->key, h->gossip_keys[0], sizeof(p->key));
	p->len = len;
	if (len > 0)
		memcpy(p->bytes, bytes, len);
	list_append(&h->w->packets, &p->link);
	return p;
}

/* Returns whether p finds its host, and is not lost. */
static bool
gets_through(struct world *w, struct packet *p)
{
	p->to = net_host_at(w, p->to_addr, &p->port);
	return p->to != NULL && net_path(w, p->from, p->to) &&
	       (w->calm || dice(w, 1000) >= w->plan.loss);
}

static uint64_t
arrival_us(struct world *w)
{
	uint64_t late = net_latency_us(w);

	if (chance(w, 50))
		late += dice(w, 200000); /* arrives out of order */
	return w->us + late;
}

static void
post(struct world *w, struct packet *p)
{
	if (gets_through(w, p) && p->to->deferred.count <= WAITING_MAX)
		world_at(w, p->to, arrival_us(w), on_packet, p, 0);
	else
		packet_free(p);
}

static void
send(struct host *h, const struct gossip_order *o)
{
	struct world *w = h->w;

	if (o->len > GOSSIP_PACKET_MAX)
		world_fail(w, "a packet of gossip has %d bytes", (int)o->len);
	if (h->gossip_port == 0 || h->gossip_key_count == 0)
		return;
	post(w, packet_new(h, o->addr, o->p, o->len));
	if (!w->calm && dice(w, 1000) < w->plan.repeat)
		post(w, packet_new(h, o->addr, o->p, o->len));
}

/* ---- knocks -------------------------------------------------------------- */

static void
on_knocked(struct world *w, void *ctx, uint64_t arg)
{
	struct packet *p = ctx;
	struct gossip_packet g = { p->to_addr, .is_knock = true };

	(void)w, (void)arg;
	if (p->from->daemon == p->from_daemon)
		host_give(p->from, &(struct event){ .type = EVENT_GOSSIP,
						    .gossip = &g });
	packet_free(p);
}

/* A kernel answers while its daemon is suspended. A firewall may answer in the
 * place of a host that is dead or cut off. */
static void
knock(struct host *h, const struct gossip_order *o)
{
	struct world *w = h->w;
	struct packet *p = packet_new(h, o->addr, NULL, 0);

	if (planted_bug != BUG_NO_EXCUSE &&
	    ((gets_through(w, p) && !p->to->off && net_path(w, p->to, h)) ||
	     chance(w, 100)))
		world_at(w, h, arrival_us(w), on_knocked, p, 0);
	else
		packet_free(p);
}

/* ---- extensions of leases: shims run while the daemon is suspended ------- */

static struct container *
awaits_receipt(struct host *h, uint64_t receipt)
{
	for (size_t i = 0; i < h->container_count && !h->off; i++)
		if (h->containers[i].receipt == receipt &&
		    h->containers[i].phase <= RUNNER_PHASE_RUNNING)
			return &h->containers[i];
	return NULL;
}

static void
on_receipt(struct world *w, void *ctx, uint64_t receipt)
{
	struct host *h = ctx;
	struct container *c = awaits_receipt(h, receipt);

	if (c == NULL)
		return;
	world_trace(w, "%s extends the lease of %.5s", h->name, c->task_id);
	c->lease_ms = c->extension_ms;
	c->receipt = 0;
}

static void
send_receipt(struct host *h, const struct gossip_order *o)
{
	struct packet *p = packet_new(h, o->addr, NULL, 0);
	uint64_t receipt;

	memcpy(&receipt, o->p, sizeof(receipt));
	if (gets_through(h->w, p))
		world_at(h->w, NULL, arrival_us(h->w), on_receipt, p->to,
			 receipt);
	packet_free(p);
}

static void
on_extension_due(struct world *w, void *ctx, uint64_t arg)
{
	struct packet *p = ctx, *copy;
	const struct container *c = awaits_receipt(p->from, p->receipt);

	(void)arg;
	if (c == NULL || host_now(p->from).mono_ms >= c->extension_ms) {
		packet_free(p);
		return;
	}
	if (planted_bug == BUG_ANY_RECEIPT)
		on_receipt(w, p->from, p->receipt);
	copy = mem_dup(p, sizeof(*p) + p->len);
	list_append(&w->packets, &copy->link);
	snprintf(copy->from_addr, sizeof(copy->from_addr), "%s:%u", p->from->ip,
		 SHIM_PORT);
	post(w, copy);
	world_at(w, NULL, w->us + LEASE_EXTEND_AGAIN_MS * US_PER_MS,
		 on_extension_due, p, 0);
}

void
packets_plan_extension(struct host *h, struct container *c,
		       const struct runner_order *o)
{
	const uint64_t ahead_ms = host_now(h).mono_ms + LEASE_EXTEND_AHEAD_MS;
	const uint64_t wait_ms = max_u64(o->lease_ms, ahead_ms) - ahead_ms;
	struct packet *p;

	c->receipt = 0;
	c->extension_ms = o->extension_ms;
	if (o->extension_ms == 0 || planted_bug == BUG_NO_EXTENSION)
		return;
	p = packet_new(h, o->extension_addr, o->extension.p, o->extension.len);
	c->receipt = p->receipt = ++h->w->tie;
	memcpy(p->bytes + p->len, &p->receipt, sizeof(p->receipt));
	p->len += LEASE_RECEIPT_BYTES;
	world_at(h->w, NULL, h->w->us + wait_ms * US_PER_MS, on_extension_due,
		 p, 0);
}

/* ---- orders -------------------------------------------------------------- */

static void
open_socket(struct host *h, const struct gossip_order *o)
{
	const char *colon = strrchr(o->addr, ':');
	uint64_t port = 0;

	check(colon != NULL && str_to_u64(colon + 1, &port));
	h->gossip_port = (unsigned)port;
	h->gossip_key_count = min_u64(o->key_count, ARRAY_LEN(h->gossip_keys));
	memcpy(h->gossip_keys, o->keys, 32 * h->gossip_key_count);
}

void
packets_order(struct host *h, const struct gossip_order *o)
{
	switch (o->verb) {
	case GOSSIP_OPEN:
		open_socket(h, o);
		return;
	case GOSSIP_CLOSE:
		h->gossip_port = 0;
		return;
	case GOSSIP_PACKET:
		send(h, o);
		return;
	case GOSSIP_RECEIPT:
		send_receipt(h, o);
		return;
	case GOSSIP_KNOCK:
		knock(h, o);
		return;
	}
}
