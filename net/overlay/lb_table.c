/* lb_table.c - see lb_table.h. */
#include "net/overlay/lb_table.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"

/* A kernel constant that is missing from the exported headers. */
#define PRIORITY_DNAT (-100)
#define CHAIN_NAME_MAX 40
/* Services with more backends keep them in the order of their arrival. */
#define ARRANGED_MAX 16

static const struct nft_set maps[] = {
	{ "protocols", { NFT_FIELD_PROTOCOL }, { 0 }, false },
	{ "vips", { NFT_FIELD_ADDRESS }, { 0 }, true },
	{ "ports",
	  { NFT_FIELD_PROTOCOL, NFT_FIELD_ADDRESS, NFT_FIELD_PORT },
	  { 0 },
	  true },
	{ "vip_backends",
	  { NFT_FIELD_ADDRESS, NFT_FIELD_NUMBER },
	  { NFT_FIELD_ADDRESS },
	  false },
	{ "port_backends",
	  { NFT_FIELD_PROTOCOL, NFT_FIELD_ADDRESS, NFT_FIELD_PORT,
	    NFT_FIELD_NUMBER },
	  { NFT_FIELD_ADDRESS, NFT_FIELD_PORT },
	  false },
};

struct lb_table *
lb_table_new(void)
{
	return mem_new(sizeof(struct lb_table));
}

static void
clear_slots(struct lb_slots slots[LB_SLOTS])
{
	for (int i = 0; i < LB_SLOTS; i++) {
		mem_free(slots[i].v);
		slots[i] = (struct lb_slots){ 0 };
	}
}

void
lb_table_clear(struct lb_table *t)
{
	for (size_t i = 0; i < t->count; i++) {
		clear_slots(t->v[i].now);
		clear_slots(t->v[i].was);
	}
	mem_free(t->v);
	mem_free(t->chains);
	*t = (struct lb_table){ .offset = t->offset };
}

void
lb_table_free(struct lb_table *t)
{
	if (t == NULL)
		return;
	lb_table_clear(t);
	mem_free(t);
}

const struct lb_backend *
lb_bucket(const struct lb_slots *live, uint32_t bucket)
{
	const struct lb_backend *best = NULL;
	uint64_t most = 0;

	for (size_t i = 0; i < live->count; i++) {
		uint64_t score = fact_score(bucket, live->v[i].address);

		if (score >= most) {
			most = score;
			best = &live->v[i];
		}
	}
	return best;
}

/* ---- chains -------------------------------------------------------------- */

static int
compare_chains(const void *a, const void *b)
{
	const struct lb_chain *x = a, *y = b;
	int c = (x->all > y->all) - (x->all < y->all);

	if (c == 0)
		c = (x->count > y->count) - (x->count < y->count);
	if (c == 0)
		c = (x->lane > y->lane) - (x->lane < y->lane);
	if (c == 0)
		c = x->hashed - y->hashed;
	return c;
}

void
lb_table_take_chains(struct lb_table *t, struct lb_chain *v, size_t count)
{
	check(t->chains == NULL);
	if (count > 1)
		qsort(v, count, sizeof(*v), compare_chains);
	t->chains = v;
	t->chain_count = t->chain_cap = count;
}

static bool
has_chain(const struct lb_table *t, const struct lb_chain *c)
{
	return t->chain_count > 0 &&
	       bsearch(c, t->chains, t->chain_count, sizeof(*c),
		       compare_chains) != NULL;
}

static void
add_chain(struct lb_table *t, const struct lb_chain *c)
{
	size_t i = t->chain_count;

	t->chains = mem_grow(t->chains, t->chain_count, &t->chain_cap,
			     sizeof(*t->chains));
	for (; i > 0 && compare_chains(&t->chains[i - 1], c) > 0; i--)
		t->chains[i] = t->chains[i - 1];
	t->chains[i] = *c;
	t->chain_count++;
}

static struct lb_chain
chain_of(const struct lb_service *s)
{
	if (s->hashed)
		return (struct lb_chain){ .count = LB_BUCKETS, .hashed = true };
	return (struct lb_chain){
		.all = lb_is_all(&s->key),
		.count = (uint32_t)s->now[LB_LIVE_SLOTS].count,
		.lane = (s->key.address + s->key.port) % LB_LANES,
	};
}

static const char *
chain_name(const struct lb_chain *c, char room[CHAIN_NAME_MAX])
{
	const char *kind = c->all ? "vip" : "port";

	if (c->count == 0)
		return "none";
	(void)snprintf(room, CHAIN_NAME_MAX, "%s-%u-%u",
		       c->hashed ? "hash" : kind, c->count, c->lane);
	return room;
}

bool
lb_table_leads(const struct lb_table *t, const struct lb_service *s,
	       const struct lb_chain *chain)
{
	struct lb_chain c = chain_of(s);

	if (c.count == 0)
		return chain->count == 0;
	return compare_chains(&c, chain) == 0 && has_chain(t, &c);
}

/* ---- changes ------------------------------------------------------------- */

/* Returns the index of the service, or the one to insert it at. */
static size_t
position(const struct lb_table *t, const struct lb_key *k)
{
	return sorted_place(t->count, i, lb_compare_keys(&t->v[i].key, k) < 0);
}

struct lb_service *
lb_table_find(struct lb_table *t, const struct lb_key *k)
{
	size_t i = position(t, k);

	if (i == t->count || lb_compare_keys(&t->v[i].key, k) != 0)
		return NULL;
	return &t->v[i];
}

/* Saves the kernel's version of a service. Call before changing s->now. */
static void
touch(struct lb_service *s)
{
	if (s->changed)
		return;
	s->changed = true;
	s->was_hashed = s->hashed;
	for (int i = 0; s->there && i < LB_SLOTS; i++) {
		const struct lb_slots *now = &s->now[i];

		s->was[i] = (struct lb_slots){ .count = now->count,
					       .cap = now->count };
		if (now->count > 0)
			s->was[i].v =
				mem_dup(now->v, now->count * sizeof(*now->v));
	}
}

static void
add_service(struct lb_table *t, const struct lb_key *k, uint32_t flags)
{
	const bool hashed = (flags & FACT_HASHED) && !lb_is_all(k);
	struct lb_service *s = lb_table_find(t, k);
	size_t i;

	if (s && s->wanted && s->hashed == hashed)
		return;
	if (s == NULL) {
		i = position(t, k);
		t->v = mem_grow(t->v, t->count, &t->cap, sizeof(*t->v));
		memmove(&t->v[i + 1], &t->v[i], (t->count - i) * sizeof(*t->v));
		t->count++;
		s = &t->v[i];
		*s = (struct lb_service){ .key = *k };
	}
	touch(s);
	s->wanted = true;
	s->hashed = hashed;
}

static void
remove_service(struct lb_table *t, const struct lb_key *k)
{
	struct lb_service *s = lb_table_find(t, k);

	if (s == NULL || !s->wanted)
		return;
	touch(s);
	s->wanted = false;
	clear_slots(s->now);
}

/* Returns the backend's index, or slots->count if it has none. */
static size_t
find_slot(const struct lb_slots *slots, uint32_t address, uint16_t port)
{
	size_t i = 0;

	while (i < slots->count &&
	       (slots->v[i].address != address || slots->v[i].port != port))
		i++;
	return i;
}

static bool
has_backend(const struct lb_slots slots[LB_SLOTS], uint32_t address,
	    uint16_t port)
{
	for (int i = 0; i < LB_SLOTS; i++)
		if (find_slot(&slots[i], address, port) < slots[i].count)
			return true;
	return false;
}

/* The last backend moves into the freed slot. */
static void
drop_backend(struct lb_service *s, int which, const struct lb_backend *b)
{
	struct lb_slots *slots = &s->now[which];
	size_t i = find_slot(slots, b->address, b->port);

	if (i == slots->count)
		return;
	touch(s);
	slots->v[i] = slots->v[--slots->count];
}

static int
by_address(const void *a, const void *b)
{
	const struct lb_backend *x = a, *y = b;

	if (x->address != y->address)
		return x->address < y->address ? -1 : 1;
	return (x->port > y->port) - (x->port < y->port);
}

/*
 * The first connection goes to slot 0. Each node has a different backend there.
 * Otherwise a client that connects to one node after the other would always
 * reach the same one.
 */
static void
arrange(const struct lb_table *t, struct lb_slots *slots)
{
	struct lb_backend sorted[ARRANGED_MAX];

	if (slots->count < 2 || slots->count > ARRANGED_MAX)
		return;
	memcpy(sorted, slots->v, slots->count * sizeof(*sorted));
	qsort(sorted, slots->count, sizeof(*sorted), by_address);
	for (size_t i = 0; i < slots->count; i++)
		slots->v[i] = sorted[(i + t->offset) % slots->count];
}

static void
put_backend(const struct lb_table *t, struct lb_service *s,
	    const struct lb_backend *b)
{
	int which = b->weight > 0 ? LB_LIVE_SLOTS : LB_IDLE_SLOTS;
	struct lb_slots *slots = &s->now[which];

	drop_backend(s, LB_SLOTS - 1 - which, b);
	if (find_slot(slots, b->address, b->port) < slots->count)
		return;
	touch(s);
	slots->v = mem_grow(slots->v, slots->count, &slots->cap,
			    sizeof(*slots->v));
	slots->v[slots->count++] = *b;
	arrange(t, slots);
}

static int
change_backend(struct lb_table *t, const struct reconcile_op *op,
	       const struct lb_key *k, const struct lb_backend *b)
{
	struct lb_service *s = lb_table_find(t, k);
	bool there = s != NULL && s->wanted;

	if (op->verb == RECONCILE_REMOVE) {
		for (int i = 0; there && i < LB_SLOTS; i++)
			drop_backend(s, i, b);
		return 0;
	}
	if (!there)
		return -ENOENT;
	put_backend(t, s, b);
	return 0;
}

int
lb_table_change(struct lb_table *t, const struct reconcile_op *op)
{
	struct lb_backend b;
	struct lb_key k;

	check(lb_from_fact(&op->fact, &k, &b) == 0);
	if (op->fact.key.kind == FACT_BACKEND)
		return change_backend(t, op, &k, &b);
	if (op->verb == RECONCILE_REMOVE)
		remove_service(t, &k);
	else
		add_service(t, &k, op->fact.value.flags);
	return 0;
}

/* ---- writing ------------------------------------------------------------- */

/* Returns the slots that the kernel has when the transaction starts. */
static const struct lb_slots *
before(const struct lb_table *t, const struct lb_service *s, int which)
{
	static const struct lb_slots none;

	if (!t->whole || !s->there)
		return &none;
	return s->changed ? &s->was[which] : &s->now[which];
}

static bool
is_there(const struct lb_table *t, const struct lb_service *s)
{
	return t->whole && s->there;
}

static bool
is_to_write(const struct lb_table *t, const struct lb_service *s)
{
	return t->whole ? s->changed && (s->there || s->wanted) : s->wanted;
}

size_t
lb_table_cost(const struct lb_table *t)
{
	size_t services = 0, elements = 0;

	for (size_t i = 0; i < t->count; i++) {
		if (!is_to_write(t, &t->v[i]))
			continue;
		services++;
		elements += (size_t)LB_BUCKETS *
			    (t->v[i].hashed + t->v[i].was_hashed);
		for (int j = 0; j < LB_SLOTS; j++)
			elements += before(t, &t->v[i], j)->count +
				    t->v[i].now[j].count;
	}
	if (t->whole && services == 0)
		return 0;
	return NFT_BASE_BYTES +
	       services * (NFT_CHAIN_BYTES + 2 * NFT_ELEMENT_BYTES) +
	       elements * NFT_ELEMENT_BYTES;
}

struct key_bytes {
	uint8_t p[NFT_VALUE_MAX];
	size_t len;
};

static void
put_bytes(struct key_bytes *k, const void *p, size_t len, size_t padded)
{
	check(k->len + padded <= sizeof(k->p));
	memcpy(k->p + k->len, p, len);
	k->len += padded;
}

static struct key_bytes
key_bytes(const struct lb_key *key)
{
	const uint32_t address = htonl(key->address);
	const uint16_t port = htons(key->port);
	const uint8_t protocol = (uint8_t)key->protocol;
	struct key_bytes k = { 0 };

	if (!lb_is_all(key))
		put_bytes(&k, &protocol, sizeof(protocol), sizeof(uint32_t));
	put_bytes(&k, &address, sizeof(address), sizeof(uint32_t));
	if (!lb_is_all(key))
		put_bytes(&k, &port, sizeof(port), sizeof(uint32_t));
	return k;
}

/* Writes the element that leads from the service to its chain. */
static void
write_service(struct lb_table *t, const struct lb_service *s,
	      enum nft_change change, struct nft *n)
{
	struct key_bytes k = key_bytes(&s->key);
	struct lb_chain c = chain_of(s);
	char room[CHAIN_NAME_MAX];
	size_t was = before(t, s, LB_LIVE_SLOTS)->count;
	bool moves = !s->wanted || !is_there(t, s) ||
		     s->hashed != s->was_hashed ||
		     (!s->hashed && was != c.count);

	if (!moves || (change == NFT_ADD ? !s->wanted : !is_there(t, s)))
		return;
	nft_element(n, &(struct nft_element){ .key = k.p,
					      .key_len = k.len,
					      .chain = chain_name(&c, room) });
}

static void
write_slot(const struct lb_service *s, uint32_t slot,
	   const struct lb_backend *b, struct nft *n)
{
	const struct {
		uint32_t address;
		uint16_t port, pad;
	} data = { htonl(b->address), htons(b->port), 0 };
	struct key_bytes k = key_bytes(&s->key);

	put_bytes(&k, &slot, sizeof(slot), sizeof(slot));
	nft_element(n, &(struct nft_element){
			       .key = k.p,
			       .key_len = k.len,
			       .data = &data,
			       .data_len = lb_is_all(&s->key)
						   ? sizeof(data.address)
						   : sizeof(data) });
}

static void
write_buckets(const struct lb_table *t, const struct lb_service *s,
	      enum nft_change change, struct nft *n)
{
	const struct lb_slots *had = before(t, s, LB_LIVE_SLOTS);

	for (uint32_t i = 0; i < LB_BUCKETS; i++) {
		const struct lb_backend *was =
			s->was_hashed ? lb_bucket(had, i) : NULL;
		const struct lb_backend *now =
			s->hashed ? lb_bucket(&s->now[LB_LIVE_SLOTS], i) : NULL;
		const struct lb_backend *b = change == NFT_ADD ? now : was;

		if (b != NULL &&
		    (was == NULL || now == NULL || by_address(was, now) != 0))
			write_slot(s, LB_BUCKET_FIRST + i, b, n);
	}
}

/* Writes the slots that have changed. */
static void
write_slots(struct lb_table *t, const struct lb_service *s,
	    enum nft_change change, struct nft *n)
{
	if (s->hashed || s->was_hashed)
		write_buckets(t, s, change, n);
	for (int j = 0; j < LB_SLOTS; j++) {
		const struct lb_slots *was = before(t, s, j), *now = &s->now[j];
		const struct lb_slots *from = change == NFT_ADD ? now : was;
		uint32_t base = j == LB_IDLE_SLOTS ? LB_IDLE : 0;

		for (size_t i = 0; i < from->count; i++) {
			if (i < was->count && i < now->count &&
			    was->v[i].address == now->v[i].address &&
			    was->v[i].port == now->v[i].port)
				continue;
			write_slot(s, base + (uint32_t)i, &from->v[i], n);
		}
	}
}

static void
write_map(struct lb_table *t, const char *map, bool all, enum nft_change change,
	  void (*write)(struct lb_table *t, const struct lb_service *s,
			enum nft_change change, struct nft *n),
	  struct nft *n)
{
	nft_elements(n, map, change);
	for (size_t i = 0; i < t->count; i++)
		if (lb_is_all(&t->v[i].key) == all && is_to_write(t, &t->v[i]))
			write(t, &t->v[i], change, n);
	nft_elements_end(n);
}

static void
write_hook(struct nft *n, const char *name, uint32_t hook)
{
	nft_chain(n, name, &(struct nft_hook){ "nat", hook, PRIORITY_DNAT });
	nft_rule(n, name);
	nft_jump(n, "new");
	nft_rule_end(n);
}

/*
 * Writes the parts that all services share. A TCP packet without a tracked
 * connection that does not open one is not translated. It is delivered in this
 * namespace, where no program listens, so the kernel resets the connection. The
 * same happens to connections to a service without backends.
 */
static void
write_frame(const struct lb_table *t, struct nft *n)
{
	static const uint8_t protocols[] = { IPPROTO_TCP, IPPROTO_UDP,
					     IPPROTO_SCTP };

	if (t->absent)
		nft_table_new(n);
	else
		nft_table_renew(n);
	for (size_t i = 0; i < ARRAY_LEN(maps); i++)
		nft_set(n, &maps[i]);
	nft_elements(n, "protocols", NFT_ADD);
	for (size_t i = 0; i < ARRAY_LEN(protocols); i++)
		nft_element(n, &(struct nft_element){ .key = &protocols[i],
						      .key_len = 1 });
	nft_elements_end(n);
	nft_chain(n, "none", NULL);
	nft_chain(n, "new", NULL);
	nft_rule(n, "new");
	nft_tcp_midway(n);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "new");
	nft_load_protocol(n, 0);
	nft_load_destination(n, 1);
	nft_load_port(n, 2);
	nft_go_by(n, "ports");
	nft_rule_end(n);
	nft_rule(n, "new");
	nft_load_protocol(n, 0);
	nft_in_set(n, "protocols");
	nft_load_destination(n, 0);
	nft_go_by(n, "vips");
	nft_rule_end(n);
	write_hook(n, "prerouting", NF_INET_PRE_ROUTING);
	write_hook(n, "output", NF_INET_LOCAL_OUT);
}

static void
write_chain(const struct lb_chain *c, struct nft *n)
{
	char name[CHAIN_NAME_MAX];

	nft_chain(n, chain_name(c, name), NULL);
	nft_chain_flush(n, name); /* removes unknown rules */
	nft_rule(n, name);
	if (c->all) {
		nft_load_destination(n, 0);
		nft_load_turn(n, 1, c->count);
		nft_load_by(n, "vip_backends");
		nft_dnat(n, NFT_PORT_KEPT);
	} else {
		nft_load_protocol(n, 0);
		nft_load_destination(n, 1);
		nft_load_port(n, 2);
		if (c->hashed)
			nft_load_source_hash(n, 3, c->count, LB_BUCKET_FIRST);
		else
			nft_load_turn(n, 3, c->count);
		nft_load_by(n, "port_backends");
		nft_dnat(n, NFT_PORT_TOO);
	}
	nft_rule_end(n);
}

/* Writes the chains before any element: the kernel checks all elements of a map
 * for each rule that starts to use it. */
static void
write_chains(struct lb_table *t, struct nft *n)
{
	for (size_t i = 0; i < t->count; i++) {
		struct lb_chain c = chain_of(&t->v[i]);

		if (!is_to_write(t, &t->v[i]) || c.count == 0 ||
		    has_chain(t, &c))
			continue;
		write_chain(&c, n);
		add_chain(t, &c);
	}
}

void
lb_table_write(struct lb_table *t, struct nft *n)
{
	if (!t->whole) {
		write_frame(t, n);
		t->chain_count = 0;
	}
	write_chains(t, n);
	for (int all = 0; all <= 1; all++) {
		const char *services = all ? "vips" : "ports";
		const char *backends = all ? "vip_backends" : "port_backends";

		write_map(t, services, all, NFT_REMOVE, write_service, n);
		write_map(t, backends, all, NFT_REMOVE, write_slots, n);
		write_map(t, backends, all, NFT_ADD, write_slots, n);
		write_map(t, services, all, NFT_ADD, write_service, n);
	}
}

void
lb_table_written(struct lb_table *t)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->count; i++) {
		struct lb_service *s = &t->v[i];

		clear_slots(s->was);
		s->there = s->wanted;
		s->changed = s->broken = false;
		if (s->wanted)
			t->v[kept++] = *s;
		else
			clear_slots(s->now);
	}
	t->count = kept;
	t->whole = true;
	t->absent = false;
}

/* ---- tracked connections ------------------------------------------------- */

bool
lb_table_lost(struct lb_table *t, const struct ct_flow *f)
{
	struct lb_key k = { f->at, f->port, f->protocol };
	const struct lb_service *s = lb_table_find(t, &k);

	if (s == NULL)
		s = lb_table_find(t, &(struct lb_key){ .address = f->at });
	if (s == NULL || !s->changed)
		return false;
	return !has_backend(s->now, f->to, lb_is_all(&s->key) ? 0 : f->to_port);
}

/* True also if the service had no backend before: connections may have been
 * answered by this namespace. */
static bool
loses(const struct lb_service *s)
{
	if (s->was[LB_LIVE_SLOTS].count == 0 && s->now[LB_LIVE_SLOTS].count > 0)
		return true;
	for (int j = 0; j < LB_SLOTS; j++)
		for (size_t i = 0; i < s->was[j].count; i++)
			if (!has_backend(s->now, s->was[j].v[i].address,
					 s->was[j].v[i].port))
				return true;
	return false;
}

bool
lb_table_loses(const struct lb_table *t)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->v[i].changed && loses(&t->v[i]))
			return true;
	return false;
}
