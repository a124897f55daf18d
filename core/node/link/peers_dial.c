/* peers_dial.c - keeps a link from a manager to every other manager, and tells
 * the parts of the node when a link comes up or goes down. */
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/node/member/member.h"
#include "core/node/member/restore.h"

#define DIAL_FIRST_MS 50
#define DIAL_MAX_MS 2000

/* ---- dialling ----------------------------------------------------------- */

/* When to redial another manager. There is one such struct per manager. */
struct dial {
	struct list link;
	char node_id[ID_LEN + 1];
	/* The address from its last HELLO. The tables are missing a new address
	 * if the quorum was lost before this node applied the change. */
	char said[LINK_ADDR_MAX];
	uint64_t at_ms, wait_ms, tries, up_ms;
	uint64_t link_id; /* the current link; 0: none */
	bool wanted;	  /* still a manager, and not connected */
};

static struct dial *
dial_of(struct node *n, const char *node_id)
{
	struct dial *d;

	list_each (it, &n->peers.dials) {
		d = container_of(it, struct dial, link);
		if (strcmp(d->node_id, node_id) == 0)
			return d;
	}
	d = mem_new(sizeof(*d));
	snprintf(d->node_id, sizeof(d->node_id), "%s", node_id);
	list_append(&n->peers.dials, &d->link);
	return d;
}

static void
dial(struct node *n, const char *node_id, const char *addr)
{
	struct dial *d = dial_of(n, node_id);

	d->wanted = !str_empty(addr);
	if (d->link_id != 0 || d->at_ms > n->now.mono_ms || str_empty(addr))
		return;
	if (++d->tries % 2 == 0 && d->said[0] != '\0')
		addr = d->said;
	d->link_id = peers_dial(n, USE_PEER, addr, NULL)->id;
	d->wait_ms = d->wait_ms == 0 ? DIAL_FIRST_MS
				     : min_u64(2 * d->wait_ms, DIAL_MAX_MS);
	/* The random part prevents two nodes from dialling each other in step
	 * for ever. */
	d->at_ms = n->now.mono_ms + d->wait_ms +
		   rand_next(&n->rand_state) % d->wait_ms;
}

static bool
is_other_manager(const struct node *n, const struct node_object *o)
{
	return o->raft_id != 0 && strcmp(o->head.id, n->node_id) != 0;
}

/* Returns true if a forced new cluster dropped this manager. It may not know
 * that, and may not find this node if this one has a new address. */
static bool
is_lost_manager(const struct node *n, const struct node_object *o)
{
	return n->controllers != NULL && o->raft_id == 0 &&
	       o->status.state == NODE_DOWN && !str_empty(o->manager_addr);
}

/* Dials the managers that this node has learned of. A joining node has no
 * tables yet, and a manager without links may have been given new addresses. */
static void
dial_known(struct node *n)
{
	const struct known_managers *known = identity_managers(n);

	for (uint32_t i = 0; i < known->v.count; i++) {
		const struct peer_addr *m = &known->v.v[i];

		if (!str_empty(m->node_id) && strlen(m->node_id) <= ID_LEN &&
		    !str_eq(m->node_id, n->node_id) && !peers_to(n, m->node_id))
			dial(n, m->node_id, m->addr);
	}
}

/* Dials any node. After a long absence this node may know none of the current
 * managers, but each node may have become one. It probably listens on the same
 * port as this one. */
static void
dial_anybody(struct node *n, const struct node_object *o)
{
	const char *port = strrchr(n->reach.manager_addr, ':');
	char addr[LINK_ADDR_MAX];

	if (port == NULL || str_empty(o->status.addr) ||
	    str_eq(o->head.id, n->node_id))
		return;
	snprintf(addr, sizeof(addr),
		 strchr(o->status.addr, ':') != NULL ? "[%s]%s" : "%s%s",
		 o->status.addr, port);
	dial(n, o->head.id, addr);
}

static bool
hears_nobody(const struct node *n)
{
	return list_empty(&n->peers.managers) && consensus_leader(n) == NULL;
}

/* Each step looks at these nodes, and a cluster may have thousands of others.
 */
static void
list_dialable(struct node *n)
{
	struct node_peers *p = &n->peers;

	arena_fini(&p->dialable_arena);
	p->dialable = (struct strings){ 0 };
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (o->raft_id != 0 || !str_empty(o->manager_addr))
			strings_add(&p->dialable, &p->dialable_arena,
				    o->head.id);
	p->listed = true;
}

/* o may be NULL. */
static void
dial_node(struct node *n, const struct node_object *o)
{
	if (o == NULL)
		return;
	if ((is_other_manager(n, o) || is_lost_manager(n, o)) &&
	    !peers_to(n, o->head.id))
		dial(n, o->head.id, o->manager_addr);
	else if (hears_nobody(n))
		dial_anybody(n, o);
}

void
dial_tick(struct node *n)
{
	const struct strings *ids = &n->peers.dialable;

	list_each (it, &n->peers.dials)
		container_of(it, struct dial, link)->wanted = false;
	if (n->phase != NODE_MANAGER || n->state == NULL || claim_is_clone(n)) {
		n->peers.listed = false;
		return;
	}
	if (n->member.joining || hears_nobody(n))
		dial_known(n);
	if (hears_nobody(n)) {
		for (size_t i = 0; i < state_count(n->state, OBJECT_NODE); i++)
			dial_node(n, state_at(n->state, OBJECT_NODE, i));
		return;
	}
	if (!n->peers.listed)
		list_dialable(n);
	for (uint32_t i = 0; i < ids->count; i++)
		dial_node(n, state_get(n->state, OBJECT_NODE, ids->v[i]));
}

uint64_t
dial_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each_of (const struct dial, d, &n->peers.dials)
		if (d->wanted && d->link_id == 0)
			at = min_u64(at, d->at_ms);
	return at;
}

void
dial_init(struct node *n)
{
	list_init(&n->peers.dials);
}

void
dial_fini(struct node *n)
{
	arena_fini(&n->peers.dialable_arena);
	list_each_safe (it, tmp, &n->peers.dials) {
		list_remove(it);
		mem_free(container_of(it, struct dial, link));
	}
}

/* ---- users of links ----------------------------------------------------- */

/* The leader's host answers that nothing listens on its port. So an election
 * need not wait until the leader has been silent for long. */
static void
dial_refused(struct node *n, const struct dial *d)
{
	const char *leader = consensus_leader(n);

	if (n->raft != NULL && str_eq(leader, d->node_id))
		raft_leader_gone(n->raft);
}

static void
dial_ended(struct node *n, uint64_t link_id, bool up, bool refused)
{
	list_each_of (struct dial, d, &n->peers.dials) {
		if (d->link_id != link_id)
			continue;
		if (up) {
			d->tries = 0;
			d->up_ms = n->now.mono_ms;
			continue;
		}
		/* A peer that hangs up immediately is not dialled in a loop. */
		if (d->tries == 0 && n->now.mono_ms - d->up_ms >= DIAL_MAX_MS)
			d->wait_ms = 0;
		d->link_id = 0;
		if (refused)
			dial_refused(n, d);
	}
}

void
peers_link_up(struct node *n, struct peer_link *l)
{
	if (l->use == USE_PEER)
		dial_ended(n, l->id, true, false);
	if (l->use == USE_JOIN)
		join_link_up(n, l);
	restore_link_up(n, l);
	if (l->use == USE_REJOIN)
		rejoin_link_up(n, l);
}

void
peers_link_down(struct node *n, struct peer_link *l,
		const struct link_report *r)
{
	if (l->use == USE_PEER)
		dial_ended(n, l->id, false, r->refused);
	if (l->use == USE_JOIN)
		join_link_down(n, l, r);
	if (l->use == USE_REJOIN)
		rejoin_link_down(n, l, r);
	session_link_down(n, l);
	clocks_link_down(n, r);
	dispatch_link_down(n, l);
	forward_link_down(n, l->id);
	logs_route_down(n, &(struct route){ .link = l->id });
}

/* Tells a former manager that it is no longer one. It was not connected when it
 * was demoted, or when a new cluster was forced, and its certificate still says
 * manager. */
static void
notify_former_manager(struct node *n, struct peer_link *l)
{
	const struct node_object *o;

	if (n->controllers == NULL || !l->is_manager || l->raft_id == 0)
		return;
	o = state_get(n->state, OBJECT_NODE, l->peer.node_id);
	if (o != NULL && o->role == ROLE_WORKER && o->raft_id == 0)
		force_new_cluster_say_gone(n, &(struct route){ .link = l->id });
}

static void
note_address(struct node *n, const struct peer_link *l)
{
	const char *addr =
		roles_addr(l->manager_addr, l->peer.ip, &n->step.arena);

	if (n->phase == NODE_MANAGER && l->is_manager)
		snprintf(dial_of(n, l->peer.node_id)->said, LINK_ADDR_MAX, "%s",
			 str_or(addr, ""));
}

void
peers_hello(struct node *n, struct peer_link *l)
{
	if (n->phase == NODE_MANAGER && force_new_cluster_on_hello(n, l))
		return;
	if (n->raft != NULL && l->is_manager)
		raft_peer_returned(n->raft, l->raft_id);
	note_address(n, l);
	roles_seen(n, l);
	notify_former_manager(n, l);
}

void
peers_listens(struct node *n, const struct link_report *r)
{
	if (n->entry.begin != NULL)
		init_listens(n, r);
	else
		identity_listens(n, r);
}

void
rpc_route_down(struct node *n, const struct route *r)
{
	dispatch_route_down(n, r);
	logs_route_down(n, r);
}
