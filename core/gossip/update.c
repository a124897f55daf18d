/*
 * update.c - chooses what goes with each packet: the accusation against the
 * receiver, if any; then updates, each sent a number of times that grows with
 * the logarithm of the members; then a few of the suspect and dead members in
 * turn, for nodes that started late or lost packets. New updates are also
 * pushed to a few members immediately, which pass them on.
 *
 * There is at most one update per member, made from its state when it is sent:
 * the queue cannot outgrow the members.
 */
#include "core/base/check.h"
#include "core/gossip/gossip_impl.h"

static bool
put_member(struct packet_writer *w, const struct member *m)
{
	struct packet_entry entry = { .ref = m->ref,
				      .incarnation = m->incarnation };

	if (m->state != GOSSIP_ALIVE) {
		check(m->accuser_count > 0);
		entry.accuser_count = m->accuser_count;
		entry.refused_by = m->refused_by;
		for (unsigned i = 0; i < m->accuser_count; i++)
			entry.accusers[i] = m->accusers[i];
	}
	return packet_put(w, &entry);
}

/* Updates that were sent move to the end, so the least sent ones come first. */
static void
put_updates(struct gossip *g, struct packet_writer *w)
{
	struct list *last = g->updates.prev;

	list_each_safe (it, tmp, &g->updates) {
		struct member *m = container_of(it, struct member, update);
		bool is_last = it == last;

		if (!put_member(w, m))
			return;
		list_remove(&m->update);
		if (--m->spread > 0)
			list_append(&g->updates, &m->update);
		if (is_last)
			return;
	}
}

static void
put_down(struct gossip *g, struct packet_writer *w)
{
	for (int i = 0; i < DOWN_SHOWN && !list_empty(&g->down); i++) {
		struct member *m =
			container_of(g->down.next, struct member, down);

		list_remove(&m->down);
		list_append(&g->down, &m->down);
		if (!put_member(w, m))
			return;
	}
}

void
update_send(struct gossip *g, const char *addr, const struct member *to,
	    struct packet_head head)
{
	struct packet_writer w;

	head.from = g->self.ref;
	head.incarnation = g->self.incarnation;
	packet_begin(&w, &head);
	if (to != NULL && to->state != GOSSIP_ALIVE)
		put_member(&w, to);
	put_updates(g, &w);
	put_down(g, &w);
	gossip_out_packet(g, addr, w.bytes, w.len);
}

void
update_add(struct gossip *g, struct member *m)
{
	m->spread = g->spread;
	list_remove(&m->update);
	list_append(g->updates.next, &m->update); /* becomes the first */
	if (g->count > 0)
		gossip_arm(g, max_u64(g->push_ms, g->now_ms));
}

void
update_push(struct gossip *g)
{
	uint64_t wait = PUSH_MS;

	if (g->count == 0 || list_empty(&g->updates) || g->now_ms < g->push_ms)
		return;
	for (int i = 0; i < FANOUT && !list_empty(&g->updates); i++) {
		struct member *m = member_pick(g, GOSSIP_DEAD, NULL);

		if (m == NULL)
			wait = GOSSIP_PERIOD_MS; /* no member is reachable */
		else
			update_send(
				g, m->addr, m,
				(struct packet_head){ .type = PACKET_UPDATES,
						      .subject = m->ref });
	}
	g->push_ms = g->now_ms + wait;
}
