/* session_choice.c - which manager a worker dials, and at which address. */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "core/node/link/session_impl.h"

#define WEIGHT_FIRST 10 /* of a manager that was not tried yet */

/* Updates a manager's weight: the average of the old weight and by, which is 10
 * for success and -10 for failure. */
static void
judge(struct session *s, const char *node_id, int by)
{
	for (size_t i = 0; i < s->peer_count; i++)
		if (strcmp(s->peers[i].node_id, node_id) == 0)
			s->peers[i].weight = (s->peers[i].weight + by) / 2;
}

static struct session_peer *
peer_of(struct session *s, const char *node_id)
{
	struct session_peer *p;

	for (size_t i = 0; i < s->peer_count; i++)
		if (strcmp(s->peers[i].node_id, node_id) == 0)
			return &s->peers[i];
	s->peers = mem_grow(s->peers, s->peer_count, &s->peer_cap,
			    sizeof(*s->peers));
	p = &s->peers[s->peer_count++];
	*p = (struct session_peer){ .weight = WEIGHT_FIRST };
	snprintf(p->node_id, sizeof(p->node_id), "%s", node_id);
	return p;
}

/* Drops weights of nodes that are no longer managers. */
static void
forget_peers(struct session *s, const struct known_managers *m)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->peer_count; i++) {
		bool there = false;

		for (uint32_t k = 0; k < m->v.count; k++)
			there |= str_eq(m->v.v[k].node_id, s->peers[i].node_id);
		if (there)
			s->peers[kept++] = s->peers[i];
	}
	s->peer_count = kept;
}

static uint64_t
chance(struct session *s, const struct peer_addr *m)
{
	int weight = peer_of(s, str_or(m->node_id, ""))->weight;

	return weight > 0 ? (uint64_t)weight : 0;
}

/* Returns the manager that was not tried for the longest time, or NULL. */
static const struct peer_addr *
next_in_turn(struct session *s, const struct known_managers *m)
{
	const struct peer_addr *found = NULL;
	uint64_t oldest = UINT64_MAX;

	for (uint32_t i = 0; i < m->v.count; i++) {
		uint64_t tried =
			peer_of(s, str_or(m->v.v[i].node_id, ""))->tried;

		if (tried < oldest) {
			oldest = tried;
			found = &m->v.v[i];
		}
	}
	return found;
}

/* If all managers have failed, they take turns: one may be the only one left.
 */
static const struct peer_addr *
choose(struct node *n, struct session *s)
{
	const struct known_managers *m = identity_managers(n);
	uint64_t all = 0, at;

	forget_peers(s, m);
	for (uint32_t i = 0; i < m->v.count; i++)
		all += chance(s, &m->v.v[i]);
	if (all == 0)
		return next_in_turn(s, m);
	at = rand_next(&n->rand_state) % all;
	for (uint32_t i = 0; i < m->v.count; i++) {
		uint64_t c = chance(s, &m->v.v[i]);

		if (at < c)
			return &m->v.v[i];
		at -= c;
	}
	unreachable();
}

/* Chooses the address of a manager. Until one answers, attempts alternate
 * between the address that the cluster knows and the one where gossip last
 * heard the manager. All managers may have moved at the same time, in which
 * case no node could report their new addresses. */
static void
place_of(const struct node *n, const struct session_peer *p,
	 const struct peer_addr *m, char ret[LINK_ADDR_MAX])
{
	const char *port = strrchr(m->addr, ':');
	size_t len;

	if (p->misses % 2 == 0 || port == NULL ||
	    !alive_host(n, str_or(m->node_id, ""), ret)) {
		snprintf(ret, LINK_ADDR_MAX, "%s", m->addr);
		return;
	}
	len = strlen(ret);
	snprintf(ret + len, LINK_ADDR_MAX - len, "%s", port);
}

bool
choice_next(struct node *n, struct session *s, char ret_addr[LINK_ADDR_MAX])
{
	const struct peer_addr *m = choose(n, s);
	struct session_peer *p;

	if (m == NULL)
		return false;
	p = peer_of(s, str_or(m->node_id, ""));
	p->tried = s->attempt + 1;
	if (str_empty(m->addr))
		return false;
	snprintf(s->manager, sizeof(s->manager), "%s", p->node_id);
	place_of(n, p, m, ret_addr);
	p->misses++;
	return true;
}

void
choice_reached(struct session *s)
{
	peer_of(s, s->manager)->misses--;
}

void
choice_worked(struct session *s)
{
	judge(s, s->manager, 10);
}

void
choice_failed(struct session *s)
{
	judge(s, s->manager, -10);
}

void
choice_prefer(struct session *s, const char *node_id)
{
	struct session_peer *p = peer_of(s, node_id);

	p->weight = WEIGHT_FIRST;
	p->misses = 0;
}
