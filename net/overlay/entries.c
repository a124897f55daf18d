/*
 * entries.c - the objects that a network's namespace has by the thousand: the
 * bridge's addresses, and the neighbour and FDB entries of the peers. Many of
 * them are changed in one batch.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "net/netlink/addr.h"
#include "net/netlink/batch.h"
#include "net/netlink/neigh.h"
#include "net/overlay/overlay_impl.h"

#define WHOLE 128 /* prefix length of a VIP */

/* ---- changes ------------------------------------------------------------- */

/* Maps the requests of a batch to their operations. */
struct sending {
	struct reconcile_op **of;
	size_t count, cap;
};

static void
note(struct sending *s, struct reconcile_op *op)
{
	s->of = mem_grow(s->of, s->count, &s->cap,
			 sizeof(struct reconcile_op *));
	s->of[s->count++] = op;
}

/* An object that exists already, or is gone already, is not a failure. */
static void
on_failure(void *ctx, size_t index, int code)
{
	struct sending *s = ctx;
	struct reconcile_op *op = s->of[index];
	bool gone = code == -ENOENT || code == -EADDRNOTAVAIL || code == -ESRCH;

	if (op == NULL)
		return; /* a request of put_ipv6(), which may fail */
	if (op->verb == RECONCILE_REMOVE ? gone : code == -EEXIST)
		return;
	op->code = code;
}

/* On the ingress network, also sets the IPv6 entry that belongs to a peer or to
 * the node's own address. */
static void
put_ipv6(struct nl_batch *b, struct sending *s, const struct space *x,
	 const struct reconcile_op *op)
{
	const struct ip *ip = &op->fact.key.ip;
	struct neigh n = ipv6_neigh(x->bridge, ip);
	struct addr a = { x->bridge, .net = ipv6_net(ip) };
	bool gone = op->verb == RECONCILE_REMOVE;

	if (!x->ingress || op->fact.value.bits == WHOLE)
		return;
	note(s, NULL);
	if (op->fact.key.kind == FACT_PEER)
		(gone ? neigh_delete_request
		      : neigh_set_request)(nl_batch_next(b), &n);
	else
		(gone ? addr_delete_request : addr_request)(nl_batch_next(b),
							    &a);
}

static void
put_peer(struct nl_batch *b, struct sending *s, const struct space *x,
	 struct reconcile_op *op)
{
	const struct fact *f = &op->fact;
	struct neigh n = { .link = x->vxlan, .ip = f->key.ip };
	struct fdb d = { .link = x->vxlan, .vtep = f->value.vtep };

	mac_of(&f->key.ip, n.mac);
	mac_of(&f->key.ip, d.mac);
	note(s, op);
	note(s, op);
	if (op->verb == RECONCILE_REMOVE) {
		neigh_delete_request(nl_batch_next(b), &n);
		fdb_delete_request(nl_batch_next(b), &d);
		return;
	}
	/* The FDB entry comes first: as soon as the neighbour entry exists, ARP
	 * requests are answered and frames are sent. */
	fdb_set_request(nl_batch_next(b), &d);
	neigh_set_request(nl_batch_next(b), &n);
}

static void
put_address(struct nl_batch *b, struct sending *s, struct space *x,
	    struct reconcile_op *op)
{
	const struct fact *f = &op->fact;
	struct addr a = { x->bridge, .net = { f->key.ip, f->value.bits } };
	struct link_change c = { .index = x->bridge, .what = LINK_SET_MAC };

	note(s, op);
	if (op->verb == RECONCILE_REMOVE) {
		addr_delete_request(nl_batch_next(b), &a);
		return;
	}
	addr_request(nl_batch_next(b), &a);
	if (f->value.bits == WHOLE)
		return;
	/* The node's own address: peers derive the bridge's MAC address from
	 * it. */
	mac_of(&f->key.ip, c.mac);
	memcpy(x->mac, c.mac, MAC_LEN);
	note(s, op);
	link_change_request(nl_batch_next(b), &c);
}

static void
fail_all(struct reconcile_op **ops, size_t count, int code)
{
	for (size_t i = 0; i < count; i++)
		ops[i]->code = code;
}

static bool
adds_gate(const struct space *x, struct reconcile_op **ops, size_t count)
{
	for (size_t i = 0; x->ingress && i < count; i++)
		if (ops[i]->verb != RECONCILE_REMOVE &&
		    ops[i]->fact.value.bits == WHOLE)
			return true;
	return false;
}

/* All operations are for the same network. */
void
entries_apply(struct spaces *s, struct reconcile_op **ops, size_t count)
{
	struct space *x = space_find(s, ops[0]->fact.key.vni);
	struct sending sending = { 0 };
	owned(nl_batch_freep) struct nl_batch *b = NULL;
	struct err e;
	size_t at = 0;

	if (x == NULL || x->bridge == 0 || x->vxlan == 0) {
		fail_all(ops, count, -ENODEV);
		return;
	}
	if (adds_gate(x, ops, count) && rules_guard_gates(x, &e) < 0) {
		fail_all(ops, count, -EIO);
		return;
	}
	b = nl_batch_new(x->nl);
	while (at < count) {
		size_t from = at;
		int r;

		for (; at < count && nl_batch_count(b) + 3 < BATCH_MAX; at++) {
			ops[at]->code = 0;
			if (ops[at]->fact.key.kind == FACT_PEER)
				put_peer(b, &sending, x, ops[at]);
			else
				put_address(b, &sending, x, ops[at]);
			put_ipv6(b, &sending, x, ops[at]);
		}
		r = nl_batch_send(b, on_failure, &sending, &e);
		if (r < 0)
			fail_all(ops + from, at - from, r);
		sending.count = 0;
	}
	mem_free(sending.of);
}

/* ---- reading ------------------------------------------------------------- */

struct reading {
	struct space *x;
	struct facts *ret;
	size_t fdb_from, neigh_from;
	bool has_ipv6;	   /* the bridge has its IPv6 address; see ipv6.c */
	struct facts ipv6; /* peers with an IPv6 neighbour entry */
};

static bool
read_addr(void *ctx, const struct addr *a)
{
	struct reading *r = ctx;
	uint8_t mac[MAC_LEN];
	struct fact f;

	if (a->link != r->x->bridge)
		return true;
	if (!ip_is_v4(&a->net.ip)) {
		r->has_ipv6 |= r->x->ingress && a->net.bits == FACT_IPV6_BITS;
		return true;
	}
	fact_init(&f, FACT_ADDRESS, r->x->vni);
	f.key.ip = a->net.ip;
	f.value.bits = (uint16_t)a->net.bits;
	mac_of(&f.key.ip, mac);
	/* Peers send to the node's own address with this MAC address. */
	if (f.value.bits != WHOLE && memcmp(mac, r->x->mac, MAC_LEN) != 0)
		f.value.flags = FACT_BROKEN;
	facts_add(r->ret, &f);
	return true;
}

/* Derives the IP address from one of our MAC addresses. */
bool
ip_of(const uint8_t mac[MAC_LEN], struct ip *ret)
{
	if (mac[0] != 0x02 || mac[1] != 0x42)
		return false;
	*ret = (struct ip){ .b = { [10] = 0xff, [11] = 0xff } };
	memcpy(ret->b + 12, mac + 2, 4);
	return true;
}

static bool
read_fdb(void *ctx, const struct fdb *d)
{
	struct reading *r = ctx;
	struct fact f;

	fact_init(&f, FACT_PEER, r->x->vni);
	if (!ip_of(d->mac, &f.key.ip))
		return true;
	f.value.vtep = d->vtep;
	/* cleared when the neighbour entry is found */
	f.value.flags = FACT_BROKEN;
	facts_add(r->ret, &f);
	return true;
}

static bool
read_neigh(void *ctx, const struct neigh *n)
{
	struct reading *r = ctx;
	struct fact f;
	struct ip ip;

	fact_init(&f, FACT_PEER, r->x->vni);
	f.key.ip = n->ip;
	f.value.flags = FACT_BROKEN;
	if (!ip_of(n->mac, &ip) || memcmp(&ip, &n->ip, sizeof(ip)) != 0)
		return true;
	facts_add(r->ret, &f);
	return true;
}

/* Merges FDB and neighbour entries. A peer is complete if it has both. */
static void
pair_up(struct facts *ret, size_t fdb_from, size_t neigh_from)
{
	struct fact *d = ret->v + fdb_from, *n = ret->v + neigh_from;
	size_t fdbs = facts_sort(d, neigh_from - fdb_from);
	size_t neighs = facts_sort(n, ret->count - neigh_from);
	size_t i = 0, out = fdb_from + fdbs;

	for (size_t k = 0; k < neighs; k++) {
		struct fact one = n[k];
		int order = 1;

		while (i < fdbs &&
		       (order = fact_compare_keys(&d[i].key, &one.key)) < 0)
			i++;
		if (i < fdbs && order == 0)
			d[i].value.flags = 0;
		else
			ret->v[out++] = one;
	}
	ret->count = out;
}

static bool
read_ipv6(void *ctx, const struct neigh *n)
{
	struct reading *r = ctx;
	struct fact f;

	fact_init(&f, FACT_PEER, r->x->vni);
	if (!ip_is_v4(&n->ip) && ip_of(n->mac, &f.key.ip))
		facts_add(&r->ipv6, &f);
	return true;
}

static int
by_key(const void *a, const void *b)
{
	const struct fact *x = a, *y = b;

	return fact_compare_keys(&x->key, &y->key);
}

/*
 * Marks peers without an IPv6 neighbour entry as broken. Those entries belong
 * to the bridge and are lost with it; the other entries belong to the VXLAN
 * device.
 */
static int
look_for_ipv6(struct reading *r, struct err *e)
{
	int code = neigh_each(r->x->nl, r->x->bridge, read_ipv6, r, e);
	size_t count = facts_sort(r->ipv6.v, r->ipv6.count);

	for (size_t i = r->fdb_from; i < r->ret->count; i++) {
		struct fact *f = &r->ret->v[i];

		if (count == 0 ||
		    bsearch(f, r->ipv6.v, count, sizeof(*f), by_key) == NULL)
			f->value.flags = FACT_BROKEN;
	}
	mem_free(r->ipv6.v);
	return code;
}

int
entries_read(struct space *x, struct facts *ret, struct err *e)
{
	struct reading r = { .x = x, .ret = ret };
	int code = addr_each(x->nl, read_addr, &r, e);

	r.fdb_from = ret->count;
	if (code == 0 && x->vxlan != 0)
		code = fdb_each(x->nl, x->vxlan, read_fdb, &r, e);
	r.neigh_from = ret->count;
	if (code == 0 && x->vxlan != 0)
		code = neigh_each(x->nl, x->vxlan, read_neigh, &r, e);
	if (code == 0)
		pair_up(ret, r.fdb_from, r.neigh_from);
	return code == 0 && r.has_ipv6 ? look_for_ipv6(&r, e) : code;
}
