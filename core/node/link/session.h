/*
 * session.h - both sides of a node's session with the leader, and failure
 * detection by gossip. Only core/node uses it.
 *
 * Every node in a cluster has one session with the leader: a worker over a link
 * to any manager, a manager over its link to the leader, and the leader with
 * itself, without serialization and timeouts.
 */
#ifndef CORE_NODE_LINK_SESSION_H
#define CORE_NODE_LINK_SESSION_H

#include "core/gossip/gossip.h"
#include "core/dispatcher/dispatcher.h"
#include "core/node/link/peers_rpc.h"
#include "core/node/link/topics.h"

struct gossip_order;
struct gossip_packet;
struct session;
struct alive;

/* ---- session.c: the worker's side --------------------------------------- */

void session_step(struct node *n);
void session_report(struct node *n); /* sends pending task statuses */
uint64_t session_deadline(const struct node *n);
/* The description of this host changed. */
void session_describe(struct node *n);
void session_send_reports(struct node *n); /* see topics.h */
void session_disk_used(struct node *n);	   /* n->host.disk_used was measured */
/* On a worker without a session: tries that manager now. */
void session_try(struct node *n, const char *node_id);
void session_fini(struct node *n);
bool session_is_open(const struct node *n);
/* Returns the cluster's trust in registries; never NULL. */
const struct registry_hosts *session_registries(const struct node *n);
uint64_t session_id(const struct node *n); /* 0: no session is open */
/*
 * Returns true if the view has been complete at least once since the program
 * started: received from a manager, or restored from disk. Before that, the
 * kernel may have networks that the view does not know, so nothing is removed
 * from the kernel. A node that restarts without managers thus keeps its
 * networks. Later the view is the best available information even if no manager
 * is reachable.
 */
bool session_has_set(const struct node *n);
/* The view was restored from disk. It is used until a manager sends a new
 * one. */
void session_recalled(struct node *n);
/* The kernel has everything up to that generation (of network_want). */
void session_applied(struct node *n, uint64_t generation);

/* Applies an assignment from the leader. The tasks are borrowed. */
void session_assign(struct node *n, uint64_t session,
		    const struct dispatcher_assign *a);

void session_link_down(struct node *n, const struct peer_link *l);
/* Gossip declared that manager dead. The link to it may hang for a long time
 * without an error, so this sends a heartbeat. Gossip alone does not end a
 * session, because its packets may get lost while the link works, and any node
 * can lie. */
void session_manager_dead(struct node *n, const char *node_id);
/* Sends a heartbeat now. */
void session_probe(struct node *n);
/* Returns whether the leader has answered since then, or is this node. */
bool session_was_answered(const struct node *n, uint64_t since_ms);
void session_on_settings(struct node *n, const struct sender *from,
			 const struct message *m);
void session_on_assign(struct node *n, const struct sender *from,
		       const struct message *m);
void session_on_heard(struct node *n, const struct sender *from,
		      const struct message *m);
void session_on_lost(struct node *n, const struct sender *from,
		     const struct message *m);

/* ---- session_dispatch.c: the leader's side ------------------------------ */

/* Creates or frees the dispatcher when n->controllers is created or freed. */
void dispatch_update_leadership(struct node *n);
void dispatch_step(struct node *n);
void dispatch_changes(struct node *n, const struct changes *changes);
bool dispatch_has_tx(const struct node *n);
void dispatch_tx(struct node *n, struct tx *tx);
void dispatch_tx_done(struct node *n, bool applied);
uint64_t dispatch_deadline(const struct node *n);
void dispatch_fini(struct node *n);

void dispatch_link_down(struct node *n, const struct peer_link *l);
void dispatch_route_down(struct node *n, const struct route *r);
void dispatch_on_session(struct node *n, const struct sender *from,
			 const struct message *m);
void dispatch_on_heartbeat(struct node *n, const struct sender *from,
			   const struct message *m);
void dispatch_on_statuses(struct node *n, const struct sender *from,
			  const struct message *m);
void dispatch_on_applied(struct node *n, const struct sender *from,
			 const struct message *m);
/* Finds the route to a node. Returns false if the node has no session. */
bool dispatch_route(struct node *n, const char *node_id, struct route *ret);

/* ---- session_alive.c: gossip -------------------------------------------- */

void alive_step(struct node *n);
void alive_reset(struct node *n); /* the tables were replaced */
/* The view changed: drops doubts about nodes that it no longer contains. */
void alive_check_doubted(struct node *n);
void alive_changes(struct node *n, const struct changes *changes);
void alive_settings(struct node *n, const struct settings_body *s);
/* On a worker at start: loads the stored members and keys (ROW_GOSSIP). */
void alive_load(struct node *n, const void *row, size_t len);
void alive_packet(struct node *n, const struct gossip_packet *p);
/* The program exits while its containers keep running: asks the other nodes not
 * to declare this one dead. */
void alive_away(struct node *n);
/* Writes the host part of the address at which gossip last heard the node.
 * Returns false if unknown. */
bool alive_host(const struct node *n, const char *node_id,
		char ret[LINK_ADDR_MAX]);
/* Reports gossip's current verdicts to a new dispatcher. */
void alive_report(struct node *n);
/* For other packets on the gossip socket. The address is NULL for an unknown
 * node; in that case, nothing is sent. */
const char *alive_addr(const struct node *n, const char *node_id);
void alive_send(struct node *n, const char *addr, const void *p, size_t len);
/* Emits an order for the gossip socket, with copies of its data. */
void alive_order(struct node *n, const struct gossip_order *o);
/* Pings the node directly. alive_ping_unanswered() returns whether the answer
 * is still missing. It returns false if gossip is off or does not know the
 * node. */
void alive_ping(struct node *n, const char *node_id);
bool alive_ping_unanswered(const struct node *n, const char *node_id);
/* Returns node_grace_extra_ms(), also on a worker, which stores it. */
uint64_t alive_extra_ms(const struct node *n);
uint64_t alive_deadline(const struct node *n);
void alive_fini(struct node *n);

/* ---- network_esp.c: the IPsec keys and epochs of encrypted networks ----- */

/* Returns false if the packet is of another kind. */
bool esp_take_packet(struct node *n, const struct gossip_packet *p);
void esp_step(struct node *n);
uint64_t esp_deadline(const struct node *n);
void esp_fini(struct node *n);
/* Returns whether the node answers gossip, directly or through others. */
bool alive_is_heard(const struct node *n, const char *node_id);

#endif
