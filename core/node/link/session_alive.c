/*
 * session_alive.c - runs gossip on this node: determines its members, from the
 * tables on a manager and from the session on a worker, and passes on its
 * verdicts. The only node of a cluster opens no socket and has no timer.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/gossip_keys.h"
#include "core/manager/node_grace.h"
#include "core/node/member/member.h"

#define KEY_LEN GOSSIP_KEY_BYTES
#define KEYS_MAX 4
/* Beyond MANY members, changes are applied at most every MANY_MS. */
#define MANY 50
#define MANY_MS 1000
#define ROTATE_AGAIN_NS (60 * NS_PER_S)
/* Delay that combines changes; the first is stored immediately. */
#define KEEP_MS 5000
#define EXTRA_MAX_MS 600000 /* that a worker accepts */

struct alive {
	struct gossip *gossip; /* NULL: closed */
	uint64_t port;
	uint8_t keys[KEYS_MAX * KEY_LEN];
	size_t key_count;
	/* received with a worker's session, which has no tables; sorted by
	 * ID */
	struct gossip_member *known;
	size_t known_count, known_cap;
	uint8_t known_keys[KEYS_MAX * KEY_LEN];
	size_t known_key_count;
	/* When to store the members, and hash of the stored ones. */
	uint64_t keep_at_ms, kept;
	uint64_t key_order; /* order for a new key; 0: none */
	char (*doubted)[ID_LEN +
			1]; /* nodes that the view was known to doubt */
	size_t doubted_count, doubted_cap;
	bool dirty;
	bool is_quiet; /* claim_is_quiet() at the last update */
	uint64_t updated_ms;
	uint64_t extra_ms; /* see alive_extra_ms() */
};

static struct alive *
alive_of(struct node *n)
{
	if (n->alive == NULL) {
		n->alive = mem_new(sizeof(*n->alive));
		n->alive->dirty = true;
		n->alive->keep_at_ms = UINT64_MAX;
	}
	return n->alive;
}

void
alive_fini(struct node *n)
{
	if (n->alive == NULL)
		return;
	trust_forget(n, n->alive->key_order);
	gossip_free(n->alive->gossip);
	mem_free(n->alive->known);
	mem_free(n->alive->doubted);
	mem_wipe(n->alive, sizeof(*n->alive));
	mem_free(n->alive);
	n->alive = NULL;
}

/* ---- orders ------------------------------------------------------------- */

void
alive_order(struct node *n, const struct gossip_order *o)
{
	struct gossip_order *copy = arena_dup(&n->step.arena, o, sizeof(*o));

	copy->addr = arena_strdup(&n->step.arena, o->addr);
	if (o->len > 0)
		copy->p = arena_dup(&n->step.arena, o->p, o->len);
	if (o->key_count > 0) {
		copy->keys = arena_dup(&n->step.arena, o->keys,
				       o->key_count * KEY_LEN);
		n->step.secret = true;
	}
	effect_add(n, EFFECT_GOSSIP)->gossip_order = copy;
}

/* ---- nodes that load balancers avoid ------------------------------------ */

static void
doubt_no_more(struct node *n, size_t at)
{
	struct alive *a = n->alive;

	view_doubt(n->network.view, a->doubted[at], DOUBT_NONE);
	a->doubted_count--;
	memmove(a->doubted + at, a->doubted + at + 1,
		(a->doubted_count - at) * sizeof(*a->doubted));
}

static void
doubt(struct node *n, const char *id, enum doubt d)
{
	struct alive *a = n->alive;
	size_t at = 0;

	while (at < a->doubted_count && strcmp(a->doubted[at], id) != 0)
		at++;
	if (at < a->doubted_count && d == DOUBT_NONE)
		doubt_no_more(n, at);
	if (d == DOUBT_NONE || strlen(id) > ID_LEN)
		return;
	view_doubt(n->network.view, id, d);
	if (at < a->doubted_count)
		return;
	a->doubted = mem_grow(a->doubted, a->doubted_count, &a->doubted_cap,
			      sizeof(*a->doubted));
	memcpy(a->doubted[a->doubted_count++], id, strlen(id) + 1);
}

/*
 * Gossip gives no verdict when a forgotten node becomes a member again: it
 * counts as alive. It gives none for a removed node either, so such a node is
 * doubted until its last task has left the view. Without gossip no node is
 * doubted.
 */
static bool
is_still_doubted(const struct node *n, const char *id)
{
	const struct gossip *g = n->alive->gossip;

	if (g == NULL || gossip_state(g, id) == GOSSIP_ALIVE)
		return false;
	return gossip_member_addr(g, id) != NULL ||
	       view_has_node(n->network.view, id);
}

void
alive_check_doubted(struct node *n)
{
	struct alive *a = n->alive;

	for (size_t i = a != NULL ? a->doubted_count : 0; i > 0; i--)
		if (!is_still_doubted(n, a->doubted[i - 1]))
			doubt_no_more(n, i - 1);
}

static void
verdict(struct node *n, const char *id, enum gossip_state state)
{
	static const struct {
		enum liveness liveness;
		enum doubt doubt;
	} means[] = {
		[GOSSIP_ALIVE] = { LIVENESS_ALIVE, DOUBT_NONE },
		[GOSSIP_SUSPECT] = { LIVENESS_SUSPECT, DOUBT_SILENT },
		[GOSSIP_DEAD] = { LIVENESS_DEAD, DOUBT_DEAD },
	};

	if (n->dispatcher != NULL)
		dispatcher_liveness(n->dispatcher, id, means[state].liveness,
				    n->now);
	if (state == GOSSIP_DEAD)
		session_manager_dead(n, id);
	doubt(n, id, means[state].doubt);
}

static void
drain(struct node *n)
{
	struct gossip_out out;

	while (gossip_next(n->alive->gossip, &out)) {
		switch (out.type) {
		case GOSSIP_SEND:
			alive_send(n, out.addr, out.packet, out.len);
			break;
		case GOSSIP_VERDICT:
			verdict(n, out.id, out.state);
			break;
		}
	}
}

uint64_t
alive_extra_ms(const struct node *n)
{
	return n->alive != NULL ? n->alive->extra_ms : 0;
}

const char *
alive_addr(const struct node *n, const char *node_id)
{
	const struct gossip *g = n->alive != NULL ? n->alive->gossip : NULL;

	return g != NULL ? gossip_member_addr(g, node_id) : NULL;
}

void
alive_send(struct node *n, const char *addr, const void *p, size_t len)
{
	if (addr != NULL)
		alive_order(n, &(struct gossip_order){ .verb = GOSSIP_PACKET,
						       .addr = addr,
						       .p = p,
						       .len = len });
}

bool
alive_host(const struct node *n, const char *node_id, char ret[LINK_ADDR_MAX])
{
	const char *addr = alive_addr(n, node_id);
	const char *port = addr != NULL ? strrchr(addr, ':') : NULL;

	if (port == NULL)
		return false;
	snprintf(ret, LINK_ADDR_MAX, "%.*s", (int)(port - addr), addr);
	return true;
}

void
alive_ping(struct node *n, const char *node_id)
{
	if (n->alive == NULL || n->alive->gossip == NULL)
		return;
	gossip_ping(n->alive->gossip, node_id, n->now.mono_ms);
	drain(n);
}

bool
alive_ping_unanswered(const struct node *n, const char *node_id)
{
	const struct gossip *g = n->alive != NULL ? n->alive->gossip : NULL;

	return g != NULL && gossip_member_addr(g, node_id) != NULL &&
	       gossip_ping_unanswered(g, node_id);
}

/* ---- members and keys --------------------------------------------------- */

static bool
member_of(const char *id, const char *addr, struct gossip_member *ret)
{
	if (str_empty(addr) || strlen(addr) >= sizeof(ret->addr) ||
	    strlen(id) >= sizeof(ret->id))
		return false;
	memcpy(ret->addr, addr, strlen(addr) + 1);
	memcpy(ret->id, id, strlen(id) + 1);
	return true;
}

static bool
member_of_node(const struct node_object *o, struct gossip_member *ret)
{
	char addr[NODE_ADDR_MAX];

	return node_gossip_addr(o, addr) && member_of(o->head.id, addr, ret);
}

static struct gossip_member *
members_of_tables(struct node *n, size_t *ret_count)
{
	size_t count = state_count(n->state, OBJECT_NODE), found = 0;
	struct gossip_member *v =
		arena_array(&n->step.arena, count, sizeof(*v));

	for (size_t i = 0; i < count && found < GOSSIP_MEMBERS_MAX; i++)
		found += member_of_node(state_at(n->state, OBJECT_NODE, i),
					&v[found]);
	*ret_count = found;
	return v;
}

static size_t
copy_keys(const struct gossip_key *v, uint32_t count, uint8_t *ret)
{
	size_t kept = 0;

	for (uint32_t i = 0; i < count && kept < KEYS_MAX; i++) {
		if (v[i].secret.len != KEY_LEN)
			continue;
		memcpy(ret + KEY_LEN * kept++, v[i].secret.p, KEY_LEN);
	}
	return kept;
}

static size_t
keys_now(struct node *n, uint8_t *ret)
{
	const struct alive *a = n->alive;
	const struct cluster *c;

	if (n->phase == NODE_MANAGER) {
		c = state_cluster(n->state);
		return c != NULL ? copy_keys(c->gossip_keys.v,
					     c->gossip_keys.count, ret)
				 : 0;
	}
	memcpy(ret, a->known_keys, sizeof(a->known_keys));
	return a->known_key_count;
}

/* ---- the socket --------------------------------------------------------- */

static void
close_gossip(struct node *n)
{
	struct alive *a = n->alive;

	if (a->gossip == NULL)
		return;
	gossip_free(a->gossip);
	a->gossip = NULL;
	alive_order(n, &(struct gossip_order){ .verb = GOSSIP_CLOSE });
}

static void
open_gossip(struct node *n, const uint8_t *keys, size_t key_count)
{
	struct alive *a = n->alive;
	char addr[32];
	bool same = a->gossip != NULL && a->port == n->reach.gossip_port &&
		    a->key_count == key_count &&
		    memcmp(a->keys, keys, key_count * KEY_LEN) == 0;

	if (same)
		return;
	if (a->gossip == NULL)
		a->gossip = gossip_new(n->node_id, rand_next(&n->rand_state),
				       n->now.mono_ms);
	a->port = n->reach.gossip_port;
	a->key_count = key_count;
	memcpy(a->keys, keys, key_count * KEY_LEN);
	/* IPv6 and IPv4. Without IPv6 the driver uses IPv4 only. */
	snprintf(addr, sizeof(addr), "[::]:%u", (unsigned)a->port);
	alive_order(n, &(struct gossip_order){ .verb = GOSSIP_OPEN,
					       .addr = addr,
					       .keys = a->keys,
					       .key_count = key_count });
}

static void
update_members(struct node *n)
{
	struct alive *a = n->alive;
	uint8_t keys[KEYS_MAX * KEY_LEN];
	size_t key_count = keys_now(n, keys), count = a->known_count;
	struct gossip_member *v = a->known;

	a->dirty = false;
	a->is_quiet = claim_is_quiet(n);
	a->updated_ms = n->now.mono_ms;
	if (n->phase == NODE_MANAGER) {
		v = members_of_tables(n, &count);
		a->extra_ms = node_grace_extra_ms(n->state);
	}
	if (count < 2 || key_count == 0 || n->reach.gossip_port == 0 ||
	    a->is_quiet) {
		close_gossip(n);
	} else {
		open_gossip(n, keys, key_count);
		gossip_members(a->gossip, v, count, n->now.mono_ms);
		drain(n);
	}
	alive_check_doubted(n);
	mem_wipe(keys, sizeof(keys));
}

static uint64_t
update_at_ms(const struct node *n)
{
	const struct alive *a = n->alive;
	size_t count = n->phase == NODE_MANAGER
			       ? state_count(n->state, OBJECT_NODE)
			       : a->known_count;

	if (a->is_quiet != claim_is_quiet(n))
		return 0;
	if (!a->dirty)
		return UINT64_MAX;
	return count > MANY ? a->updated_ms + MANY_MS : 0;
}

/* ---- rotation of the key, on the leader --------------------------------- */

static void
on_random(struct node *n, void *ctx, const struct trust_report *r)
{
	const struct cluster *c =
		n->controllers != NULL ? state_cluster(n->state) : NULL;
	struct tx tx = { .wall_ns = n->now.wall_ns };
	struct cluster *to;
	struct err e;

	(void)ctx;
	n->alive->key_order = 0;
	if (c == NULL || r->err != NULL || c->gossip_keys.count == 0)
		return;
	to = object_clone(c);
	gossip_keys_rotate(to, r->random, n->now.wall_ns);
	tx_put(&tx, to, c->head.version.index);
	(void)change_propose_own(n, &tx, &e); /* it stays due */
}

/* When the next key is due, in wall ns; INT64_MAX: gossip is not in use. */
static int64_t
rotate_at_ns(const struct node *n)
{
	const struct cluster *c;

	if (n->controllers == NULL || n->alive->gossip == NULL ||
	    n->alive->key_order != 0)
		return INT64_MAX;
	c = state_cluster(n->state);
	return c != NULL ? gossip_keys_due_ns(c) : INT64_MAX;
}

static void
rotate(struct node *n)
{
	if (rotate_at_ns(n) > n->now.wall_ns || n->changes.open > 0)
		return;
	/* Every trust report has fresh random bytes; the key that it generates
	 * is not used. */
	n->alive->key_order =
		trust_ask(n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			  on_random, NULL);
}

static uint64_t
rotate_deadline(const struct node *n)
{
	int64_t at = rotate_at_ns(n), now = n->now.wall_ns;

	if (at == INT64_MAX)
		return UINT64_MAX;
	if (at <= now)
		at = now + ROTATE_AGAIN_NS; /* another change is in progress */
	return n->now.mono_ms + (uint64_t)((at - now) / NS_PER_MS) + 1;
}

/* ---- stored members ----------------------------------------------------- */

/*
 * Stores the members and keys as a SETTINGS message. When a worker starts, all
 * managers may have new addresses. They send gossip to the nodes that they
 * know, and the worker can only read it with the members and keys.
 */
static void
keep(struct node *n)
{
	struct alive *a = n->alive;
	struct gossip_key keys[KEYS_MAX] = { 0 };
	struct settings_body s = { .gossip_full = true,
				   .keys.v = keys,
				   .extra_ms = a->extra_ms };
	struct message m = { .kind = MESSAGE_SETTINGS, .settings = &s };
	struct buf b = { 0 };
	uint64_t hash;

	s.gossip.v = arena_array(&n->step.arena, a->known_count,
				 sizeof(*s.gossip.v));
	for (size_t i = 0; i < a->known_count; i++)
		s.gossip.v[s.gossip.count++] =
			(struct peer_addr){ a->known[i].id, a->known[i].addr };
	for (size_t i = 0; i < a->known_key_count; i++)
		keys[s.keys.count++].secret =
			(struct bytes){ a->known_keys + KEY_LEN * i, KEY_LEN };
	message_pack(&m, &b);
	hash = net_item_hash(b.p, b.len);
	if (hash != a->kept)
		batch_row_put(disk_batch_later(n), TABLE_IDENTITY, ROW_GOSSIP,
			      b.p, b.len);
	a->kept = hash;
	mem_wipe(b.p, b.len);
	buf_fini(&b);
}

/* Ignores a damaged row: a session provides the same information. */
void
alive_load(struct node *n, const void *row, size_t len)
{
	struct message m;
	struct arena a;
	struct err e;

	arena_init(&a);
	if (message_unpack(row, len, &a, &m, &e) == 0 &&
	    m.kind == MESSAGE_SETTINGS) {
		alive_settings(n, m.settings);
		n->alive->kept = net_item_hash(row, len);
	}
	arena_wipe(&a);
}

static void
keep_if_due(struct node *n)
{
	if (n->alive->keep_at_ms > n->now.mono_ms)
		return;
	n->alive->keep_at_ms = UINT64_MAX;
	if (n->phase == NODE_WORKER)
		keep(n);
}

static bool
is_in_cluster(const struct node *n)
{
	return n->phase == NODE_WORKER ||
	       (n->phase == NODE_MANAGER && n->state != NULL);
}

void
alive_step(struct node *n)
{
	struct alive *a;

	if (!is_in_cluster(n)) {
		if (n->alive != NULL)
			close_gossip(n);
		alive_fini(n);
		return;
	}
	a = alive_of(n);
	if (update_at_ms(n) <= n->now.mono_ms)
		update_members(n);
	rotate(n);
	keep_if_due(n);
	if (a->gossip == NULL || gossip_deadline(a->gossip) > n->now.mono_ms)
		return;
	gossip_tick(a->gossip, n->now.mono_ms);
	drain(n);
}

uint64_t
alive_deadline(const struct node *n)
{
	uint64_t at;

	if (n->alive == NULL || !is_in_cluster(n))
		return UINT64_MAX;
	at = min_u64(update_at_ms(n), rotate_deadline(n));
	at = min_u64(at, n->alive->keep_at_ms);
	if (n->alive->gossip != NULL)
		at = min_u64(at, gossip_deadline(n->alive->gossip));
	return at;
}

/* ---- input -------------------------------------------------------------- */

void
alive_packet(struct node *n, const struct gossip_packet *p)
{
	struct gossip *g = n->alive != NULL ? n->alive->gossip : NULL;

	if (p->is_knock && n->dispatcher != NULL)
		dispatcher_knocked(n->dispatcher, p->addr);
	if (g == NULL || p->is_knock || lease_take_packet(n, p) ||
	    last_sync_take_packet(n, p) || clocks_take_packet(n, p) ||
	    esp_take_packet(n, p) || features_take_packet(n, p) ||
	    write_hints_take_packet(n, p))
		return;
	if (p->p == NULL)
		gossip_refused(g, p->addr, n->now.mono_ms);
	else
		gossip_packet(g, p->addr, p->p, p->len, n->now.mono_ms);
	drain(n);
}

void
alive_away(struct node *n)
{
	if (n->alive == NULL || n->alive->gossip == NULL)
		return;
	gossip_away(n->alive->gossip, n->now.mono_ms);
	drain(n);
}

static bool
concerns_gossip(const struct change *c)
{
	const struct node_object *x = c->before, *y = c->after;

	if (c->type != OBJECT_NODE)
		return c->type == OBJECT_CLUSTER;
	return x == NULL || y == NULL || x->gossip_port != y->gossip_port ||
	       !str_eq(x->status.addr, y->status.addr);
}

void
alive_reset(struct node *n)
{
	if (n->alive != NULL)
		n->alive->dirty = true;
}

void
alive_changes(struct node *n, const struct changes *changes)
{
	if (n->alive == NULL)
		return;
	for (size_t i = 0; i < changes->count && !n->alive->dirty; i++)
		n->alive->dirty = concerns_gossip(&changes->v[i]);
}

/* Returns the index of the member with that ID, or where to insert it. */
static size_t
known_place(const struct alive *a, const char *id)
{
	return sorted_place(a->known_count, i, strcmp(a->known[i].id, id) < 0);
}

static void
take_member(struct alive *a, const char *id, const char *addr)
{
	size_t at = known_place(a, id);
	bool there = at < a->known_count && strcmp(a->known[at].id, id) == 0;
	struct gossip_member m;
	bool fine = member_of(id, addr, &m);

	if (there && fine) {
		a->known[at] = m;
	} else if (there) {
		a->known_count--;
		memmove(a->known + at, a->known + at + 1,
			(a->known_count - at) * sizeof(m));
	} else if (fine && a->known_count < GOSSIP_MEMBERS_MAX) {
		a->known = mem_grow(a->known, a->known_count, &a->known_cap,
				    sizeof(m));
		memmove(a->known + at + 1, a->known + at,
			(a->known_count - at) * sizeof(m));
		a->known_count++;
		a->known[at] = m;
	}
}

void
alive_settings(struct node *n, const struct settings_body *s)
{
	struct alive *a;

	if (n->phase != NODE_WORKER)
		return;
	a = alive_of(n);
	if (s->gossip_full)
		a->known_count = 0;
	for (uint32_t i = 0; i < s->gossip.count; i++)
		take_member(a, str_or(s->gossip.v[i].node_id, ""),
			    s->gossip.v[i].addr);
	a->extra_ms = min_u64(s->extra_ms, EXTRA_MAX_MS);
	a->known_key_count = copy_keys(s->keys.v, s->keys.count, a->known_keys);
	a->dirty = true;
	a->keep_at_ms = min_u64(a->keep_at_ms,
				n->now.mono_ms + (a->kept != 0 ? KEEP_MS : 0));
}

/* Returns false only if gossip considers the node dead. */
static bool
answers(const struct node *n, const char *node_id)
{
	const struct gossip *g = n->alive != NULL ? n->alive->gossip : NULL;
	struct gossip_member m;
	const struct node_object *o =
		n->state != NULL ? state_get(n->state, OBJECT_NODE, node_id)
				 : NULL;

	if (g == NULL || o == NULL || str_eq(node_id, n->node_id) ||
	    !member_of_node(o, &m))
		return true;
	return gossip_state(g, node_id) != GOSSIP_DEAD;
}

void
alive_report(struct node *n)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (!answers(n, o->head.id))
			verdict(n, o->head.id, GOSSIP_DEAD);
}

bool
alive_is_heard(const struct node *n, const char *node_id)
{
	return n->alive != NULL && n->alive->gossip != NULL &&
	       gossip_state(n->alive->gossip, node_id) == GOSSIP_ALIVE;
}
