/*
 * gossip.c - see gossip.h: the public functions, the member list, packets in
 * and out. gossip_impl.h describes the parts.
 */
#include "core/gossip/gossip.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/gossip/gossip_impl.h"

static void
init_member(struct member *m, const char *id)
{
	check(strlen(id) <= ID_LEN);
	memcpy(m->id, id, strlen(id));
	m->ref = member_ref(id);
	m->incarnation = 1;
	m->state = GOSSIP_ALIVE;
	list_init(&m->active);
	list_init(&m->down);
	list_init(&m->update);
}

struct gossip *
gossip_new(const char *self_id, uint64_t seed, uint64_t now_ms)
{
	struct gossip *g = mem_new(sizeof(*g));

	init_member(&g->self, self_id);
	g->rand = seed;
	g->now_ms = now_ms;
	g->deadline_ms = UINT64_MAX;
	list_init(&g->active);
	list_init(&g->down);
	list_init(&g->updates);
	g->period_ms = now_ms + rand_next(&g->rand) % FIRST_PROBE_MS;
	return g;
}

void
gossip_free(struct gossip *g)
{
	if (g == NULL)
		return;
	for (size_t i = 0; i < g->count; i++)
		mem_free(g->ring[i]);
	mem_free(g->ring);
	mem_free(g->listed);
	mem_free(g->walk);
	mem_free(g->outs);
	buf_fini(&g->bytes);
	mem_free(g);
}

/* ---- time --------------------------------------------------------------- */

void
gossip_arm(struct gossip *g, uint64_t ms)
{
	g->deadline_ms = min_u64(g->deadline_ms, ms);
}

uint64_t
gossip_deadline(const struct gossip *g)
{
	return g->deadline_ms;
}

/* This node was stalled for late_ms. Answers may still wait to be read, so the
 * deadlines of all running probes move back by that time. */
static void
forgive(struct gossip *g, uint64_t late_ms)
{
	list_each (it, &g->active) {
		struct member *m = container_of(it, struct member, active);

		m->step_ms += late_ms;
		m->since_ms += late_ms;
	}
	probe_health(g, 1);
}

/* Starts each public call. */
static void
begin(struct gossip *g, uint64_t now_ms)
{
	check(g->out_at == g->out_count); /* the caller must have drained it */
	g->out_at = g->out_count = 0;
	buf_clear(&g->bytes);
	g->now_ms = max_u64(g->now_ms, now_ms);
	if (g->deadline_ms < UINT64_MAX - LATE_MS &&
	    g->now_ms > g->deadline_ms + LATE_MS) {
		forgive(g, g->now_ms - g->deadline_ms);
		g->deadline_ms = g->now_ms;
	}
}

static void
find_deadline(struct gossip *g)
{
	g->deadline_ms = UINT64_MAX;
	if (g->count > 0)
		gossip_arm(g, g->period_ms);
	if (g->count > 0 && !list_empty(&g->updates))
		gossip_arm(g, g->push_ms);
	list_each (it, &g->active) {
		struct member *m = container_of(it, struct member, active);

		gossip_arm(g, m->step_ms);
		if (m->state == GOSSIP_SUSPECT && m->asked != ASKED_NOT)
			gossip_arm(g, member_suspect_end(g, m));
	}
	for (size_t i = 0; g->help_count > 0 && i < HELPS_MAX; i++)
		if (g->helps[i].target != 0)
			gossip_arm(g, g->helps[i].due_ms);
}

void
gossip_tick(struct gossip *g, uint64_t now_ms)
{
	begin(g, now_ms);
	list_each_safe (it, tmp, &g->active)
		probe_step(g, container_of(it, struct member, active));
	help_tick(g);
	probe_period(g);
	update_push(g);
	find_deadline(g);
}

/* ---- the member list ---------------------------------------------------- */

static bool
is_same_list(const struct gossip *g, const struct gossip_member *v,
	     size_t count)
{
	if (count != g->listed_count)
		return false;
	for (size_t i = 0; i < count; i++)
		if (strcmp(v[i].id, g->listed[i]->id) != 0 ||
		    member_addr_hash(v[i].addr) != g->listed[i]->listed)
			return false;
	return true;
}

static struct member *
take_listed(struct gossip *g, const struct gossip_member *listed)
{
	uint64_t ref = member_ref(listed->id);
	struct member *m = ref == g->self.ref ? &g->self : member_find(g, ref);
	uint32_t hash = member_addr_hash(listed->addr);

	if (m == NULL) {
		m = mem_new(sizeof(*m));
		init_member(m, listed->id);
	}
	if (m->listed != hash) {
		check(strlen(listed->addr) < sizeof(m->addr));
		memcpy(m->addr, listed->addr, strlen(listed->addr) + 1);
		m->listed = hash;
	}
	return m;
}

static int
by_ref(const void *a, const void *b)
{
	uint64_t x = (*(struct member *const *)a)->ref;
	uint64_t y = (*(struct member *const *)b)->ref;

	return x < y ? -1 : x > y;
}

static void
forget(struct gossip *g, struct member *m)
{
	if (m->state == GOSSIP_ALIVE)
		g->alive--;
	list_remove(&m->active);
	list_remove(&m->down);
	list_remove(&m->update);
	mem_free(m);
}

/* Frees the members that are in the old ring and not in the new one. Both are
 * sorted. */
static void
forget_others(struct gossip *g, struct member **ring, size_t count)
{
	size_t at = 0;

	for (size_t i = 0; i < g->count; i++) {
		while (at < count && ring[at]->ref < g->ring[i]->ref)
			at++;
		if (at == count || ring[at] != g->ring[i])
			forget(g, g->ring[i]);
	}
	mem_free(g->ring);
}

/* Fills ret with the members, sorted, without this node. Returns how many. */
static size_t
make_ring(struct gossip *g, struct member **listed, size_t count,
	  struct member **ret)
{
	size_t n = 0;

	for (size_t i = 0; i < count; i++)
		if (listed[i] != &g->self)
			ret[n++] = listed[i];
	if (n > 0)
		qsort(ret, n, sizeof(struct member *), by_ref);
	/* IDs are unique, and 64-bit hashes of so few do not collide. */
	for (size_t i = 1; i < n; i++)
		check(ret[i - 1]->ref < ret[i]->ref);
	return n;
}

/* How often each update is sent: grows with the logarithm of the members. */
static uint8_t
spread_for(size_t count)
{
	uint8_t spread = 4;

	for (; count > 0; count /= 2)
		spread++;
	return spread;
}

void
gossip_members(struct gossip *g, const struct gossip_member *v, size_t count,
	       uint64_t now_ms)
{
	struct member **listed, **ring;
	size_t n;

	begin(g, now_ms);
	check(count <= GOSSIP_MEMBERS_MAX);
	if (is_same_list(g, v, count))
		return;
	listed = mem_new_array(count + 1, sizeof(struct member *));
	ring = mem_new_array(count + 1, sizeof(struct member *));
	for (size_t i = 0; i < count; i++)
		listed[i] = take_listed(g, &v[i]);
	n = make_ring(g, listed, count, ring);
	for (size_t i = 0; i < n; i++)
		g->alive += ring[i] != member_find(g, ring[i]->ref);
	forget_others(g, ring, n);
	mem_free(g->listed);
	mem_free(g->walk);
	g->listed = listed;
	g->listed_count = count;
	g->ring = ring;
	g->count = n;
	g->walk = mem_dup(ring, (n + 1) * sizeof(struct member *));
	g->walk_at = 0;
	g->watched_stale = true;
	g->spread = spread_for(n);
	/* All nodes get the list at the same time: spread their first
	 * probes. */
	if (g->period_ms < g->now_ms)
		g->period_ms = g->now_ms + rand_next(&g->rand) % FIRST_PROBE_MS;
	find_deadline(g);
}

const char *
gossip_member_addr(const struct gossip *g, const char *id)
{
	uint64_t ref = member_ref(id);
	const struct member *m = member_find(g, ref);

	return ref == g->self.ref || m == NULL ? NULL : m->addr;
}

void
gossip_ping(struct gossip *g, const char *id, uint64_t now_ms)
{
	struct member *m = member_find(g, member_ref(id));

	begin(g, now_ms);
	if (m != NULL)
		probe_ask(g, m);
}

bool
gossip_ping_unanswered(const struct gossip *g, const char *id)
{
	const struct member *m = member_find(g, member_ref(id));

	return m == NULL || m->unanswered;
}

enum gossip_state
gossip_state(const struct gossip *g, const char *id)
{
	uint64_t ref = member_ref(id);
	const struct member *m = member_find(g, ref);

	if (ref == g->self.ref)
		return GOSSIP_ALIVE;
	return m == NULL ? GOSSIP_DEAD : (enum gossip_state)m->state;
}

/* ---- packets in --------------------------------------------------------- */

/* A new incarnation number voids the accusation against this node. */
static void
refute(struct gossip *g, uint64_t incarnation)
{
	if (incarnation < g->self.incarnation)
		return;
	g->self.incarnation = min_u64(incarnation + 1, INCARNATION_END - 1);
	probe_health(g, 1);
	update_add(g, &g->self);
}

static bool
is_credible(const struct member *m, uint64_t incarnation)
{
	return incarnation <= m->incarnation + INCARNATION_WINDOW;
}

/* Our previous run used a higher incarnation. Continue from there, so that its
 * PACKET_AWAY is invalidated, and notify the other members. */
static void
supersede_previous_run(struct gossip *g, uint64_t incarnation)
{
	if (incarnation <= g->self.incarnation ||
	    !is_credible(&g->self, incarnation))
		return;
	g->self.incarnation = min_u64(incarnation + 1, INCARNATION_END - 1);
	update_add(g, &g->self);
}

static void
apply_to_self(struct gossip *g, const struct packet_entry *entry)
{
	if (entry->accuser_count > 0)
		refute(g, entry->incarnation);
	else
		supersede_previous_run(g, entry->incarnation);
}

static void
apply(struct gossip *g, const struct packet_entry *entry)
{
	struct member *m = entry->ref == g->self.ref
				   ? &g->self
				   : member_find(g, entry->ref);

	if (m == NULL || !is_credible(m, entry->incarnation))
		return;
	if (m == &g->self)
		apply_to_self(g, entry);
	else if (entry->accuser_count == 0 &&
		 entry->incarnation > m->incarnation)
		member_alive(g, m, entry->incarnation);
	for (unsigned i = 0; m != &g->self && i < entry->accuser_count; i++)
		member_accuse(g, m, entry->incarnation, entry->accusers[i],
			      entry->refused_by >> i & 1);
}

/* m sent a packet that is not an answer. It may be a replay, so it only
 * triggers a probe. */
static void
heard(struct gossip *g, struct member *m, const char *addr)
{
	if (strcmp(m->addr, addr) != 0)
		probe_moved(g, m, addr);
	else if (m->state != GOSSIP_ALIVE && m->phase == PHASE_IDLE)
		probe_start(g, m); /* the ping tells m that it is accused */
}

static void
on_ping(struct gossip *g, const char *addr, const struct packet_head *head,
	const struct member *from)
{
	if (head->subject != g->self.ref)
		return; /* meant for the previous user of this address */
	supersede_previous_run(g, head->subject_incarnation);
	update_send(g, addr, from,
		    (struct packet_head){ .type = PACKET_ACK,
					  .seq = head->seq,
					  .subject = g->self.ref,
					  .subject_incarnation =
						  g->self.incarnation });
}

static void
relay(struct gossip *g, struct help *h, const struct packet_head *head)
{
	update_send(g, h->addr, NULL,
		    (struct packet_head){ .type = PACKET_ACK,
					  .seq = h->seq_from,
					  .subject = head->subject,
					  .subject_incarnation =
						  head->subject_incarnation });
	help_end(g, h);
}

static void
on_ack(struct gossip *g, const char *addr, const struct packet_head *head)
{
	struct member *m = member_find(g, head->subject);
	struct help *h = help_find(g, head->subject, head->seq);

	if (h != NULL)
		relay(g, h, head);
	if (m != NULL && m->unanswered && head->seq == probe_ask_seq(g, m))
		m->unanswered = 0;
	if (m == NULL || m->seq == 0)
		return;
	if (head->seq == (m->seq ^ member_addr_hash(addr)) && m->moved &&
	    strlen(addr) < sizeof(m->addr))
		memcpy(m->addr, addr, strlen(addr) + 1);
	else if (head->seq != m->seq)
		return;
	probe_answered(g, m, head->subject_incarnation);
}

static void
on_nack(struct gossip *g, const struct packet_head *head)
{
	struct member *m = member_find(g, head->subject);

	if (m == NULL || m->seq != head->seq || m->phase != PHASE_INDIRECT ||
	    m->nacks == m->helpers)
		return;
	m->nacks++;
	if (head->flags & PACKET_REFUSED)
		m->refused_ms = g->now_ms;
}

/* Accepted once per incarnation, as protection against replays. */
static void
on_away(struct gossip *g, const struct packet_head *head, struct member *from)
{
	if (from == NULL || head->incarnation != from->incarnation ||
	    head->incarnation <= from->away_of)
		return;
	from->away_of = head->incarnation;
	from->away_ms = g->now_ms + GOSSIP_AWAY_MS;
}

static void
on_head(struct gossip *g, const char *addr, const struct packet_head *head,
	struct member *from)
{
	switch (head->type) {
	case PACKET_PING:
		on_ping(g, addr, head, from);
		break;
	case PACKET_ACK:
		on_ack(g, addr, head);
		return;
	case PACKET_PING_REQ:
		help_start(g, addr, head->subject, head->seq);
		break;
	case PACKET_NACK:
		on_nack(g, head);
		return;
	case PACKET_AWAY:
		on_away(g, head, from);
		break;
	case PACKET_UPDATES:
		break;
	}
	if (from != NULL)
		heard(g, from, addr);
}

void
gossip_packet(struct gossip *g, const char *addr, const void *p, size_t len,
	      uint64_t now_ms)
{
	struct packet packet;
	struct member *from;

	begin(g, now_ms);
	if (!packet_read(p, len, &packet) || packet.head.from == g->self.ref)
		return;
	for (unsigned i = 0; i < packet.count; i++)
		apply(g, &packet.entries[i]);
	from = member_find(g, packet.head.from);
	if (from != NULL && packet.head.incarnation > from->incarnation &&
	    is_credible(from, packet.head.incarnation))
		member_alive(g, from, packet.head.incarnation);
	on_head(g, addr, &packet.head, from);
	/* The last answer saves the wake-up for the probes' timeout. A deadline
	 * that is due stays, or the same stall would be forgiven twice. */
	if (list_empty(&g->active) && g->deadline_ms > g->now_ms)
		find_deadline(g);
}

void
gossip_refused(struct gossip *g, const char *addr, uint64_t now_ms)
{
	begin(g, now_ms);
	help_refused(g, addr);
	for (size_t i = 0; i < g->count; i++)
		if (strcmp(g->ring[i]->addr, addr) == 0)
			probe_refused(g, g->ring[i]);
}

void
gossip_away(struct gossip *g, uint64_t now_ms)
{
	begin(g, now_ms);
	g->self.incarnation =
		min_u64(g->self.incarnation + 1, INCARNATION_END - 1);
	for (size_t i = 0; i < g->count; i++)
		if (g->ring[i]->state != GOSSIP_DEAD)
			update_send(g, g->ring[i]->addr, g->ring[i],
				    (struct packet_head){
					    .type = PACKET_AWAY,
					    .subject = g->ring[i]->ref });
}

/* ---- packets out -------------------------------------------------------- */

static struct out *
new_out(struct gossip *g, enum gossip_out_type type)
{
	struct out *o;

	g->outs =
		mem_grow(g->outs, g->out_count, &g->out_cap, sizeof(*g->outs));
	o = &g->outs[g->out_count++];
	*o = (struct out){ .type = type };
	return o;
}

void
gossip_out_packet(struct gossip *g, const char *addr, const void *p, size_t len)
{
	struct out *o = new_out(g, GOSSIP_SEND);

	o->addr_at = g->bytes.len;
	buf_put(&g->bytes, addr, strlen(addr) + 1);
	o->packet_at = g->bytes.len;
	o->len = len;
	buf_put(&g->bytes, p, len);
}

void
gossip_out_verdict(struct gossip *g, const struct member *m)
{
	struct out *o = new_out(g, GOSSIP_VERDICT);

	o->id = m->id;
	o->state = (enum gossip_state)m->state;
}

bool
gossip_next(struct gossip *g, struct gossip_out *ret)
{
	const struct out *o;

	if (g->out_at == g->out_count)
		return false;
	o = &g->outs[g->out_at++];
	*ret = (struct gossip_out){ .type = o->type };
	if (o->type == GOSSIP_SEND) {
		ret->addr = g->bytes.p + o->addr_at;
		ret->packet = g->bytes.p + o->packet_at;
		ret->len = o->len;
	} else {
		ret->id = o->id;
		ret->state = o->state;
	}
	return true;
}
