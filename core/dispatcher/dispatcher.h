/*
 * dispatcher.h - the leader's side of the workers' sessions: which nodes are
 * connected, what each was assigned, and what they report. Pure: takes events,
 * and returns messages by dispatcher_next() and changes of the tables by
 * dispatcher_tx().
 *
 * Sessions exist in memory only. A new leader starts with none, and each node
 * asks it for one. Nodes that were ready stay ready meanwhile, for twice the
 * usual grace period, so that a change of leaders moves no task.
 *
 * A session stores only the checksum of what was assigned. Differences are made
 * from the changes of the tables, a full set from the tables themselves. The
 * items of a network (core/model/net_item.h) are packed once for all nodes that
 * are attached to it.
 *
 * A draining task takes no new connections and is stopped only when no node
 * sends it any. The nodes that were asked to stop sending confirm once their
 * kernel has the change; when all have confirmed, the task's node is notified.
 */
#ifndef CORE_DISPATCHER_DISPATCHER_H
#define CORE_DISPATCHER_DISPATCHER_H

#include "core/manager/controllers.h"
#include "core/manager/feature.h"
#include "core/model/assignment.h"

#define DISPATCHER_PERIOD_MS 5000 /* heartbeat period by default */
#define DISPATCHER_GRACE 3	  /* missed periods until a node is down */
#define DISPATCHER_RATE_MAX 3	  /* sessions of a node per RATE_MS */
#define DISPATCHER_RATE_MS 8000
#define DISPATCHER_AGAIN_MS 300	  /* between two sessions over the same route */
#define DISPATCHER_ANSWER_MS 1000 /* after gossip reported a node dead */
#define DISPATCHER_COME_MS 3000	  /* for all nodes to find a new leader */
#define DISPATCHER_AWAIT_MS 10000 /* for the slowest of them */
/* A doubted node is down only if its kernel is silent for longer than this, or
 * after DISPATCHER_GRACE periods of doubt. */
#define DISPATCHER_SILENT_MS 3200
/* A node's tasks are orphaned after it has been down for this long. */
#define DISPATCHER_ORPHAN_MS UINT64_C(86400000)
#define DISPATCHER_REPORTS_MAX 8192 /* status messages that may be queued */
#define DISPATCHER_REPORTS_EACH 16  /* queued status messages per node */
/* Maximum packed size, in bytes, of a node's description and of a task's
 * status: larger ones do not fit in the log. */
#define DISPATCHER_DESCRIPTION_MAX 262144
#define DISPATCHER_STATUS_MAX 65536
#define DISPATCHER_PART_BYTES 1048576 /* of one message */
/* Limits of what a node reports about its host; the rest is dropped. */
#define DISPATCHER_SUBNETS_MAX 512
#define DISPATCHER_SUBNET_MAX 48 /* bytes */
#define DISPATCHER_WORD_MAX 16
#define DISPATCHER_DRAIN_MS 2000 /* a task drains no longer */
#define DISPATCHER_DRAINS_MAX 64 /* at the same time */
/*
 * All workers learn of a node that joins: as a gossip peer, and as an item of
 * the ingress network. With more than PEERS_FEW sessions, such changes are
 * collected for PEERS_MS, or for PEERS_EACH_MS per session if that is longer.
 * So the rate of these messages does not grow with the cluster.
 */
#define DISPATCHER_PEERS_MS 2000
#define DISPATCHER_PEERS_EACH_MS 5
#define DISPATCHER_PEERS_FEW 50

struct dispatcher;

/* Where to send an answer: over link; through the manager at the end of link,
 * which identifies the receiver by relay; or, if link is 0, to this node
 * itself. */
struct route {
	uint64_t link;
	bool relayed;
	uint64_t relay;
};

/* One end's record of a session, for core/node/link/topics.h. */
struct topic_peer {
	/* Versions of reports, or hashes of orders, by feature_index(). */
	uint64_t sent[FEATURES_MAX];
};

/* state, rand_state and node_id (the leader's) are as for controllers_new(). */
struct dispatcher *dispatcher_new(const struct state *state,
				  uint64_t *rand_state, const char *node_id,
				  struct now now);
void dispatcher_free(struct dispatcher *d); /* NULL is fine */

/* ---- events; all arguments are borrowed for the call ------------------- */

/* The sender, authenticated by its certificate, and the call to answer. */
struct dispatcher_from {
	const char *node_id;
	struct route route;
	uint64_t call;
};

struct dispatcher_hello {
	uint64_t token; /* of the node's daemon; 0: unknown */
	const struct node_description *description;
	const char *addr; /* advertised or observed; "" or NULL: unknown */
	uint64_t gossip_port;
	struct assignment_sum has; /* count ASSIGNMENT_NONE: nothing */
	const char *data_addr;	   /* for VXLAN; "" or NULL: same as addr */
	uint64_t data_mtu;	   /* 0: unknown */
	struct strings used_subnets;
	const char *load_balancer; /* "" or NULL: none */
	uint64_t esp_epoch;	   /* 0: none */
	bool has_tables; /* a manager, which knows its peers from the tables */
};
/* Returns false after it has refused the session. */
bool dispatcher_session(struct dispatcher *d, const struct dispatcher_from *f,
			const struct dispatcher_hello *h, struct now now);

void dispatcher_heartbeat(struct dispatcher *d, const struct dispatcher_from *f,
			  uint64_t session, struct now now);

/* Answered with DISPATCH_DONE once the statuses are in the tables. */
void dispatcher_statuses(struct dispatcher *d, const struct dispatcher_from *f,
			 uint64_t session, const struct status_item *v,
			 size_t count);

/* The node's kernel has everything up to the ASSIGN message with this ack. */
void dispatcher_applied(struct dispatcher *d, const struct dispatcher_from *f,
			uint64_t session, uint64_t ack);

/* A route was lost. If r is not relayed, so are all relayed routes over its
 * link. */
void dispatcher_route_down(struct dispatcher *d, const struct route *r,
			   struct now now);
/* A manager reports its listening address ("10.0.0.1:2377"). */
void dispatcher_manager_at(struct dispatcher *d, const char *node_id,
			   const char *addr);
/* A node reports how full its disks are. */
void dispatcher_disk(struct dispatcher *d, const char *node_id,
		     enum disk_level level, enum volumes_level volumes);

/* Names the previous leader and when it was last heard from. That node will not
 * be searching for the new leader, so once gossip reports it dead, it gets only
 * DISPATCHER_ANSWER_MS from heard_ms instead of DISPATCHER_COME_MS. */
void dispatcher_led(struct dispatcher *d, const char *node_id,
		    uint64_t heard_ms);

/* A node's state as gossip reports it. */
enum liveness { LIVENESS_ALIVE = 1, LIVENESS_SUSPECT, LIVENESS_DEAD };
void dispatcher_liveness(struct dispatcher *d, const char *node_id,
			 enum liveness l, struct now now);

/* Returns the addresses to knock at now, in a; see busy.c. Call it before
 * dispatcher_tick(). */
struct strings dispatcher_knocks(struct dispatcher *d, struct now now,
				 struct arena *a);
/* The kernel at addr has answered a knock. */
void dispatcher_knocked(struct dispatcher *d, const char *addr);

void dispatcher_changed(struct dispatcher *d, const struct changes *changes,
			struct now now);
void dispatcher_tick(struct dispatcher *d, struct now now);
uint64_t dispatcher_deadline(const struct dispatcher *d); /* mono_ms */

/* ---- messages ------------------------------------------------------------ */

enum dispatch {
	DISPATCH_SETTINGS = 1, /* the first one answers the session's call */
	DISPATCH_ASSIGN,
	DISPATCH_HEARTBEAT, /* answers a heartbeat, or asks for one */
	DISPATCH_DONE,	    /* answers a call with code and why */
	DISPATCH_LOST,	    /* there is no such session; start a new one */
};
struct dispatcher_settings {
	int64_t heartbeat_ns;
	/* an entry without addr has been removed */
	struct peer_addr *managers, *gossip;
	uint32_t manager_count, gossip_count;
	bool gossip_full;
	const struct cluster *cluster;	/* keys, roots, data path port */
	const struct node_object *node; /* the recipient */
};
struct dispatcher_assign {
	uint64_t number; /* 1, 2, 3, ... */
	bool full, more; /* see struct assign_body */
	/* To be applied in this order: */
	struct strings gone_networks; /* IDs: remove all their items */
	struct strings removed_items; /* net_item_key() */
	struct assigned_items items;
	struct strings removed; /* task ids */
	const struct task *const *tasks;
	size_t task_count;
	struct strings drained; /* IDs of drained tasks */
	/* If not 0, report it by dispatcher_applied() once this message and all
	 * earlier ones are in the kernel. It never decreases. */
	uint64_t ack;
	struct assignment_sum after;
};
struct dispatcher_out {
	enum dispatch what;
	struct route route;
	uint64_t call, session;
	int64_t period_ns; /* HEARD: until the next heartbeat; 0: immediately */
	int code;	   /* DONE */
	const char *why;
	struct dispatcher_settings settings;
	struct dispatcher_assign assign;
};
/* Call it until it returns false, after events and before the tables change
 * again (which is checked). The result is valid until the next call. */
bool dispatcher_next(struct dispatcher *d, struct now now,
		     struct dispatcher_out *ret);

/* ---- changes ------------------------------------------------------------- */

/* Appends the new states of nodes and tasks, about max operations at most. As
 * with controllers_step(), one transaction is pending at a time. After each,
 * even an empty one, call dispatcher_tx_done() with whether it was applied. */
bool dispatcher_has_tx(const struct dispatcher *d);
void dispatcher_tx(struct dispatcher *d, struct controllers *m, struct now now,
		   size_t max, struct tx *tx);
void dispatcher_tx_done(struct dispatcher *d, bool applied);

/* Returns the path to a node, or false if the node has no session. */
bool dispatcher_route(struct dispatcher *d, const char *node_id,
		      struct route *ret);
/* The node must have a session. */
struct topic_peer *dispatcher_topics(struct dispatcher *d, const char *node_id);
bool dispatcher_has_session(struct dispatcher *d, const char *node_id,
			    uint64_t session);
/* Returns the token with which the session was opened; 0: there is none. */
uint64_t dispatcher_token(const struct dispatcher *d, const char *node_id);
/* Returns true if the node is alive, and may still be looking for this new
 * leader. */
bool dispatcher_awaits(const struct dispatcher *d, const char *node_id,
		       struct now now);
/* For tests. */
size_t dispatcher_sessions(const struct dispatcher *d);

/* Sends the settings and the changed orders to all sessions. */
void dispatcher_want_all(struct dispatcher *d);

#endif
