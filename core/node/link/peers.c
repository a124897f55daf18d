/* peers.c - see peers.h. The links are an array sorted by ID. */
#include "core/node/link/peers.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/node/link/refused.h"
#include "core/node/member/member.h"

#define INBOUND_EACH_MAX 8 /* inbound links from one node */

void
peers_init(struct node *n)
{
	list_init(&n->peers.managers);
	n->peers.next = 1;
}

static void
link_free(struct peer_link *l)
{
	list_remove(&l->managers);
	mem_free(l->root);
	mem_free(l->addr);
	mem_free(l->manager_addr);
	mem_free(l);
}

void
peers_fini(struct node *n)
{
	for (size_t i = 0; i < n->peers.count; i++)
		link_free(n->peers.links[i]);
	mem_free(n->peers.links);
	n->peers.links = NULL;
	n->peers.count = n->peers.cap = 0;
	refused_fini(n);
}

/* Returns the index of the link with that ID, or where to insert it. */
static size_t
place(const struct node *n, uint64_t id)
{
	return sorted_place(n->peers.count, i, n->peers.links[i]->id < id);
}

struct peer_link *
peers_find(struct node *n, uint64_t id)
{
	size_t at = place(n, id);

	return at < n->peers.count && n->peers.links[at]->id == id
		       ? n->peers.links[at]
		       : NULL;
}

static struct peer_link *
link_new(struct node *n, uint64_t id, enum link_use use)
{
	size_t at = place(n, id);
	struct peer_link *l = mem_new(sizeof(*l));

	l->id = id;
	l->use = use;
	list_init(&l->managers);
	n->peers.links = mem_grow(n->peers.links, n->peers.count, &n->peers.cap,
				  sizeof(struct peer_link *));
	memmove(n->peers.links + at + 1, n->peers.links + at,
		(n->peers.count - at) * sizeof(struct peer_link *));
	n->peers.links[at] = l;
	n->peers.count++;
	return l;
}

static void
link_forget(struct node *n, struct peer_link *l)
{
	size_t at = place(n, l->id);

	check(n->peers.links[at] == l);
	n->peers.count--;
	memmove(n->peers.links + at, n->peers.links + at + 1,
		(n->peers.count - at) * sizeof(struct peer_link *));
	link_free(l);
}

static void
order(struct node *n, const struct link_order *o)
{
	effect_add(n, EFFECT_LINK)->link_order =
		arena_dup(&n->step.arena, o, sizeof(*o));
}

struct peer_link *
peers_dial(struct node *n, enum link_use use, const char *addr, const char *pin)
{
	struct peer_link *l = link_new(n, n->peers.next++, use);

	l->addr = mem_strdup(addr);
	order(n,
	      &(struct link_order){ .verb = LINK_OPEN,
				    .link = l->id,
				    .addr = arena_strdup(&n->step.arena, addr),
				    .pin = arena_strdup(&n->step.arena, pin) });
	return l;
}

void
peers_hang_up(struct node *n, struct peer_link *l)
{
	if (l->closing)
		return;
	l->closing = true;
	list_remove(&l->managers);
	order(n, &(struct link_order){ .verb = LINK_CLOSE, .link = l->id });
}

void
peers_set_apart(struct peer_link *l)
{
	l->is_apart = true;
	list_remove(&l->managers);
}

void
peers_close_all(struct node *n)
{
	for (size_t i = 0; i < n->peers.count; i++)
		peers_hang_up(n, n->peers.links[i]);
}

void
peers_close_others(struct node *n, uint64_t link_id)
{
	const struct peer_link *keep = peers_find(n, link_id);

	list_each_safe (it, tmp, &n->peers.managers) {
		struct peer_link *l =
			container_of(it, struct peer_link, managers);

		if (keep != NULL && l != keep &&
		    str_eq(l->peer.node_id, keep->peer.node_id))
			peers_hang_up(n, l);
	}
}

void
peers_close_expired(struct node *n)
{
	for (size_t i = 0; i < n->peers.count; i++)
		if (n->peers.links[i]->expired || !n->peers.links[i]->up)
			peers_hang_up(n, n->peers.links[i]);
}

struct peer_link *
peers_to(struct node *n, const char *node_id)
{
	list_each (it, &n->peers.managers) {
		struct peer_link *l =
			container_of(it, struct peer_link, managers);

		if (strcmp(l->peer.node_id, node_id) == 0)
			return l;
	}
	return NULL;
}

struct peer_link *
peers_some_manager(struct node *n)
{
	struct peer_link *l;

	if (list_empty(&n->peers.managers))
		return NULL;
	l = container_of(n->peers.managers.next, struct peer_link, managers);
	list_remove(&l->managers);
	list_append(&n->peers.managers, &l->managers);
	return l;
}

void
peers_send_packed(struct node *n, struct peer_link *l, const void *p,
		  size_t len)
{
	if (!l->up || l->closing)
		return;
	order(n, &(struct link_order){
			 .verb = LINK_SEND,
			 .link = l->id,
			 .message = arena_dup(&n->step.arena, p, len),
			 .len = len });
}

void
peers_send(struct node *n, struct peer_link *l, const struct message *m)
{
	struct buf packed = { 0 };

	message_pack(m, &packed);
	peers_send_packed(n, l, packed.p, packed.len);
	buf_fini(&packed);
}

/* ---- reports from the driver -------------------------------------------- */

static void
send_hello(struct node *n, struct peer_link *l)
{
	struct hello_body body = {
		.wire_version = WIRE_VERSION,
		.version = n->host.version,
		.raft_id = l->is_apart ? 0 : n->raft_id,
		.manager_addr = n->reach.manager_addr,
		.gossip_port = n->reach.gossip_port,
		.seen = l->peer.ip,
		.forces = force_new_cluster_known(n),
	};

	peers_send(n, l,
		   &(struct message){ .kind = MESSAGE_HELLO,
				      .hello = &body,
				      .claim = claim_own(n) });
}

/* Closes the oldest inbound link of a node that has too many. It needs one, and
 * a few more while it changes its path. */
static void
drop_oldest(struct node *n, const struct peer_link *than)
{
	struct peer_link *oldest = NULL;
	size_t count = 0;

	for (size_t i = 0; i < n->peers.count; i++) {
		struct peer_link *l = n->peers.links[i];

		if (l->use != USE_INBOUND || !l->up || l->closing ||
		    strcmp(l->peer.node_id, than->peer.node_id) != 0)
			continue;
		count++;
		if (oldest == NULL)
			oldest = l; /* sorted by ID, and so by age */
	}
	if (count > INBOUND_EACH_MAX)
		peers_hang_up(n, oldest);
}

static void
on_up(struct node *n, const struct link_report *r)
{
	struct peer_link *l = peers_find(n, r->link);

	if (l == NULL) {
		check((r->link & LINK_INBOUND) != 0);
		l = link_new(n, r->link, USE_INBOUND);
	}
	check(!l->up);
	l->up = true;
	l->expired = identity_is_expired(n);
	l->peer = *r->peer;
	l->root = mem_strdup(r->peer->root);
	l->peer.root = l->root;
	l->is_manager = strcmp(r->peer->role, ROLE_NAME_MANAGER) == 0;
	if (l->closing)
		return;
	if (claim_is_clone(n))
		peers_set_apart(l);
	if (l->use == USE_INBOUND && l->peer.trust != LINK_ANONYMOUS)
		drop_oldest(n, l);
	if (l->is_manager && l->peer.trust == LINK_VERIFIED &&
	    l->use != USE_JOIN && !l->is_apart)
		list_append(&n->peers.managers, &l->managers);
	/* With an expired certificate, a peer may only request a new one. */
	if (l->use != USE_JOIN && l->peer.trust == LINK_VERIFIED && !l->expired)
		send_hello(n, l);
	peers_link_up(n, l);
}

static void
on_down(struct node *n, const struct link_report *r)
{
	struct peer_link *l = peers_find(n, r->link);

	if (l == NULL)
		return; /* it never came up */
	list_remove(&l->managers);
	l->up = false;
	rpc_link_down(n, l->id, r->err);
	peers_link_down(n, l, r);
	link_forget(n, l);
}

void
peers_report(struct node *n, const struct link_report *r)
{
	struct peer_link *l;

	switch (r->event) {
	case LINK_UP:
		on_up(n, r);
		return;
	case LINK_MESSAGE:
		l = peers_find(n, r->link);
		if (l != NULL && !l->closing)
			rpc_take(n, l, r->message, r->len);
		return;
	case LINK_DOWN:
		on_down(n, r);
		return;
	case LINK_LISTENS:
	case LINK_LISTEN_FAILED:
		peers_listens(n, r);
		return;
	}
	unreachable();
}
