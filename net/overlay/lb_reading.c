/* lb_reading.c - builds the nftables load balancer's table from the kernel's
 * dumps; see lb_table.h. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/overlay/lb_table.h"

/* Numbers of rules in the fixed chains, see lb_table_write(). */
#define HOOK_RULES 1
#define NEW_RULES 3

enum { ENTRY_SERVICE, ENTRY_SLOT };

/* An element of one of the maps. */
struct entry {
	struct lb_key key;
	int kind;
	uint32_t slot;
	struct lb_backend to; /* ENTRY_SLOT only */
	/* ENTRY_SERVICE only; count 0: the chain "none" */
	struct lb_chain chain;
};

struct lb_reading {
	struct entry *v;
	size_t count, cap;
	struct lb_chain *chains;
	size_t chain_count, chain_cap;
	size_t prerouting, output, new; /* numbers of rules in the chains */
	/* some element or rule differs from what we write */
	bool odd;
};

struct lb_reading *
lb_reading_new(void)
{
	return mem_new(sizeof(struct lb_reading));
}

void
lb_reading_free(struct lb_reading *r)
{
	if (r == NULL)
		return;
	mem_free(r->v);
	mem_free(r->chains);
	mem_free(r);
}

/* Parses two numbers, such as "5-17". Returns false if s has another form. */
static bool
read_numbers(const char *s, struct lb_chain *ret)
{
	const char *dash = strchr(s, '-');
	uint64_t count, lane;
	char first[16];
	size_t len;

	if (dash == NULL)
		return false;
	len = (size_t)(dash - s);
	if (len >= sizeof(first))
		return false;
	memcpy(first, s, len);
	first[len] = '\0';
	if (!str_to_u64(first, &count) || !str_to_u64(dash + 1, &lane) ||
	    count == 0 || count >= LB_IDLE || lane >= LB_LANES)
		return false;
	ret->count = (uint32_t)count;
	ret->lane = (uint32_t)lane;
	return true;
}

static bool
read_chain(const char *name, struct lb_chain *ret)
{
	struct lb_chain c = { 0 };

	if (str_starts(name, "vip-"))
		c.all = true;
	else if (str_starts(name, "hash-"))
		c.hashed = true;
	else if (!str_starts(name, "port-"))
		return false;
	if (!read_numbers(strchr(name, '-') + 1, &c))
		return false;
	*ret = c;
	return true;
}

/* Returns the number of key bytes used, or 0 if the key is not valid. */
static size_t
read_key(bool all, const struct nft_found *f, struct lb_key *ret)
{
	uint32_t words[3];
	uint16_t port;

	if (f->key_len < (all ? 1 : 3) * sizeof(words[0]))
		return 0;
	memcpy(words, f->key, sizeof(words));
	if (all) {
		*ret = (struct lb_key){ .address = ntohl(words[0]) };
		return sizeof(words[0]);
	}
	memcpy(&port, &words[2], sizeof(port));
	*ret = (struct lb_key){ .address = ntohl(words[1]),
				.port = ntohs(port),
				.protocol = f->key[0] };
	return ret->port == 0 || ret->protocol == 0 ? 0 : sizeof(words);
}

static bool
add(struct lb_reading *r, const struct entry *entry)
{
	if (r->count == LB_READ_MAX) {
		r->odd = true;
		return false;
	}
	r->v = mem_grow(r->v, r->count, &r->cap, sizeof(*r->v));
	r->v[r->count++] = *entry;
	return true;
}

bool
lb_reading_service(struct lb_reading *r, bool all, const struct nft_found *f)
{
	struct entry entry = { .kind = ENTRY_SERVICE };
	size_t len = read_key(all, f, &entry.key);

	if (len == 0 || f->key_len != len) {
		r->odd = true;
		return true;
	}
	/* A chain with the wrong number of backends is detected in
	 * build_service(). */
	if (f->chain == NULL || (strcmp(f->chain, "none") != 0 &&
				 !read_chain(f->chain, &entry.chain)))
		r->odd = true;
	if (entry.chain.count > 0 && entry.chain.all != all)
		r->odd = true;
	return add(r, &entry);
}

bool
lb_reading_slot(struct lb_reading *r, bool all, const struct nft_found *f)
{
	struct entry entry = { .kind = ENTRY_SLOT };
	size_t len = read_key(all, f, &entry.key);
	uint32_t address;
	uint16_t port = 0;

	if (len == 0 || f->key_len != len + sizeof(entry.slot) ||
	    f->data_len != (all ? 1 : 2) * sizeof(address)) {
		r->odd = true;
		return true;
	}
	memcpy(&entry.slot, f->key + len, sizeof(entry.slot));
	memcpy(&address, f->data, sizeof(address));
	if (!all)
		memcpy(&port, f->data + sizeof(address), sizeof(port));
	entry.to = (struct lb_backend){ .address = ntohl(address),
					.port = ntohs(port),
					.weight = entry.slot < LB_IDLE };
	return add(r, &entry);
}

bool
lb_reading_rule(struct lb_reading *r, const struct nft_found_rule *f)
{
	struct lb_chain c;

	if (strcmp(f->chain, "prerouting") == 0)
		r->prerouting++;
	else if (strcmp(f->chain, "output") == 0)
		r->output++;
	else if (strcmp(f->chain, "new") == 0)
		r->new ++;
	if (!read_chain(f->chain, &c))
		return true;
	if (r->chain_count == LB_READ_MAX)
		return false;
	r->odd = r->odd || f->modulus != c.count;
	r->chains = mem_grow(r->chains, r->chain_count, &r->chain_cap,
			     sizeof(*r->chains));
	r->chains[r->chain_count++] = c;
	return true;
}

/* ---- building ------------------------------------------------------------ */

static int
by_key(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	int c = lb_compare_keys(&x->key, &y->key);

	if (c == 0)
		c = (x->kind > y->kind) - (x->kind < y->kind);
	if (c == 0)
		c = (x->slot > y->slot) - (x->slot < y->slot);
	return c;
}

static void
put_slot(struct lb_service *s, const struct entry *entry)
{
	bool idle = entry->slot >= LB_IDLE;
	struct lb_slots *slots = &s->now[idle ? LB_IDLE_SLOTS : LB_LIVE_SLOTS];
	uint32_t expected = (uint32_t)slots->count + (idle ? LB_IDLE : 0);

	s->broken = s->broken || entry->slot != expected;
	slots->v = mem_grow(slots->v, slots->count, &slots->cap,
			    sizeof(*slots->v));
	slots->v[slots->count++] = entry->to;
}

static bool
is_bucket(const struct entry *entry)
{
	return entry->slot >= LB_BUCKET_FIRST &&
	       entry->slot < LB_BUCKET_FIRST + LB_BUCKETS;
}

/* The live slots sort before the buckets, so s has them all. */
static void
check_bucket(struct lb_service *s, const struct entry *entry)
{
	const struct lb_backend *b = lb_bucket(&s->now[LB_LIVE_SLOTS],
					       entry->slot - LB_BUCKET_FIRST);

	s->broken |= !s->hashed || b == NULL ||
		     b->address != entry->to.address ||
		     b->port != entry->to.port;
}

/* While the kernel resizes a set, a dump may contain an element twice. */
static bool
is_twin(const struct entry *a, const struct entry *b)
{
	return by_key(a, b) == 0 && a->to.address == b->to.address &&
	       a->to.port == b->to.port;
}

/* Makes a service out of all entries with the same key. Returns the index of
 * the next key's first entry. */
static size_t
build_service(const struct lb_reading *r, size_t i, struct lb_table *t)
{
	struct lb_service s = { .key = r->v[i].key, .wanted = true };
	struct lb_chain leads = { 0 };
	size_t first = i, buckets = 0;

	for (; i < r->count && lb_compare_keys(&r->v[i].key, &s.key) == 0;
	     i++) {
		if (i > first && is_twin(&r->v[i - 1], &r->v[i]))
			continue;
		if (r->v[i].kind == ENTRY_SERVICE) {
			s.there = true;
			leads = r->v[i].chain;
			s.hashed = leads.hashed && !lb_is_all(&s.key);
		} else if (is_bucket(&r->v[i])) {
			check_bucket(&s, &r->v[i]);
			buckets++;
		} else {
			put_slot(&s, &r->v[i]);
		}
	}
	if (s.hashed && s.now[LB_LIVE_SLOTS].count > 0)
		s.broken |= buckets != LB_BUCKETS;
	s.broken = s.broken || !s.there || !lb_table_leads(t, &s, &leads);
	t->v = mem_grow(t->v, t->count, &t->cap, sizeof(*t->v));
	t->v[t->count++] = s;
	return i;
}

bool
lb_reading_build(struct lb_reading *r, struct lb_table *t)
{
	bool whole = !r->odd && r->prerouting == HOOK_RULES &&
		     r->output == HOOK_RULES && r->new == NEW_RULES;

	if (r->count > 1)
		qsort(r->v, r->count, sizeof(*r->v), by_key);
	lb_table_take_chains(t, r->chains, r->chain_count);
	r->chains = NULL;
	r->chain_count = r->chain_cap = 0;
	for (size_t i = 0; i < r->count;)
		i = build_service(r, i, t);
	for (size_t i = 0; i < t->count; i++) {
		t->v[i].broken = t->v[i].broken || !whole;
	}
	t->whole = whole;
	for (size_t i = 0; i < t->count; i++)
		t->whole = t->whole && !t->v[i].broken;
	return t->whole;
}
