/*
 * peers.h - the links between this node and others. Only core/node uses it.
 *
 * Each link has one use:
 *   USE_PEER     from a manager to every other manager
 *   USE_SESSION  from a worker to some manager
 *   USE_JOIN     from a joining node to a manager that it was given
 *   USE_REJOIN   the same, for a node whose managers have new addresses
 *   USE_CLAIM    a short call of a possible clone: core/node/member/claim.h
 *   USE_INBOUND  opened by another node; used for answers and for anything
 *                else sent to that node
 */
#ifndef CORE_NODE_LINK_PEERS_H
#define CORE_NODE_LINK_PEERS_H

#include "core/base/list.h"
#include "core/node/link/peers_link.h"
#include "core/node/link/peers_message.h"

struct node;

enum link_use {
	USE_PEER = 1,
	USE_SESSION,
	USE_JOIN,
	USE_INBOUND,
	USE_REJOIN,
	USE_CLAIM,
};

struct peer_link {
	/* Entry in the node's list of links to managers. */
	struct list managers;
	uint64_t id;
	enum link_use use;
	bool up, helloed; /* HELLO received */
	bool closing;	  /* LINK_CLOSE was sent */
	bool expired; /* this node's certificate had expired when it came up */
	char *addr;   /* that this node dialled; NULL: inbound */
	struct link_peer peer; /* valid when up; its root is the field below */
	char *root;
	bool is_manager; /* according to its certificate */
	bool is_apart;	 /* see peers_set_apart() */
	/* from its HELLO */
	uint64_t raft_id, gossip_port, forces;
	uint64_t token;	    /* of the peer's daemon; 0: unknown */
	char *manager_addr; /* or NULL */
	unsigned release;   /* enum swarm_release; 0: unknown */
	bool is_too_old;    /* for a snapshot, and that was logged */
};

void peers_init(struct node *n);
void peers_fini(struct node *n);
/* Closes all links, because this node changes or loses its identity. */
void peers_close_all(struct node *n);
/* Closes the other links to the manager that this link leads to. */
void peers_close_others(struct node *n, uint64_t link_id);

/* Closes links that were opened while this node's certificate had expired, and
 * those that are not up yet. */
void peers_close_expired(struct node *n);

/* Opens a link. The result arrives through peers_report(). pin: see
 * peers_link.h. */
struct peer_link *peers_dial(struct node *n, enum link_use use,
			     const char *addr, const char *pin);
void peers_hang_up(struct node *n, struct peer_link *l);
/* From now on the link only serves to find out which end is a clone. */
void peers_set_apart(struct peer_link *l);
struct peer_link *peers_find(struct node *n, uint64_t id); /* NULL: closed */
/* Returns an established link to that manager, or NULL. */
struct peer_link *peers_to(struct node *n, const char *node_id);
/* Returns a link to any manager, or NULL, for messages that every manager
 * relays. Successive calls return different managers, since any one of them may
 * itself be cut off. */
struct peer_link *peers_some_manager(struct node *n);

void peers_send(struct node *n, struct peer_link *l, const struct message *m);
void peers_send_packed(struct node *n, struct peer_link *l, const void *p,
		       size_t len);

void peers_report(struct node *n, const struct link_report *r);

#endif
