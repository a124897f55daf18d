/* dispatcher_impl.h - shared by the dispatcher's files. */
#ifndef CORE_DISPATCHER_DISPATCHER_IMPL_H
#define CORE_DISPATCHER_DISPATCHER_IMPL_H

#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/list.h"
#include "core/base/map.h"
#include "core/dispatcher/dispatcher.h"
#include "core/model/net_item.h"

#define NEVER UINT64_MAX
#define PEER_ADDR_MAX 64

/* Pending changes of a node object; exists only while there are some. */
struct node_edit {
	struct arena arena; /* owns what description points to */
	int state;	    /* enum node_state; 0: unchanged */
	const char *message;
	uint64_t excused_ms;	/* NODE_DOWN: by how long that was postponed */
	char addr[IP_TEXT_MAX]; /* "": unchanged */
	bool described; /* the fields below are set; they are in arena */
	uint64_t gossip_port;
	struct node_description description;
	const char *data_addr, *load_balancer;
	uint64_t data_mtu, esp_epoch;
	struct strings used_subnets;
	char *manager_addr; /* NULL: unchanged */
	bool has_disk;
	int disk;	  /* enum disk_level */
	int volumes_disk; /* enum volumes_level */
	bool orphan;	  /* its tasks are orphaned permanently */
};

/* A task of a worker that may have changed since the last message. */
struct touched {
	const struct task *task; /* a reference */
	uint64_t before; /* assignment_hash() as last sent; 0: not sent */
	size_t order;
};

/* ---- networks: net.c ------------------------------------------ */

/* An item as it is sent. */
struct packed_item {
	char key[NET_ITEM_KEY_MAX];
	uint64_t hash;
	int state; /* enum net_task_state; 0: the item is not a task */
	size_t len;
	uint8_t p[];
};
/* An item as it was last sent to all, and as it is now; may be the same
 * pointer. */
struct net_slot {
	struct packed_item *was, *now;
};
/* A network: its items and the workers attached to it. Exists while it has
 * either. */
struct net {
	struct list link, dirty; /* dirty: an item has changed */
	char id[ID_LEN + 1];
	struct net_slot *slots; /* by key */
	size_t count, cap;
	struct assignment_sum was, now;
	struct worker **workers; /* attached to the network */
	size_t worker_count, worker_cap;
	/* While changes are being sent: indices of the changed slots. */
	size_t *changed;
	size_t changed_count;
	bool draining; /* a task among them started to drain */
};
/* A worker's attachment to a network. */
struct worker_net {
	struct net *net;
	size_t at; /* next index to send: of changed if sent, else of slots */
	bool sent; /* the worker has the items as of the last change */
	bool attached; /* false: the worker has to remove the items */
};

/* Tasks that drain until all asked workers have confirmed. */
struct drain {
	uint64_t mark; /* number in ASSIGN's ack; 0: unused entry */
	uint64_t until_ms;
	size_t waiting; /* workers that have not confirmed */
	char **tasks;
	size_t task_count, task_cap;
};
_Static_assert(DISPATCHER_DRAINS_MAX == 64, "a bit each, in one word");

/* See busy.c. It ends with a heartbeat, a new session, or the state down. */
struct doubt_record {
	uint64_t since_ms;
	uint64_t overdue_ms; /* since when it is excused, or 0 */
	uint64_t knocks_left;
};

/* A node. Most have a session and nothing else, so keep it small. */
struct worker {
	char id[ID_LEN + 1];
	struct route route;
	uint64_t session;   /* 0: none */
	uint64_t token;	    /* as in dispatcher_hello */
	uint64_t call;	    /* answered by the first SETTINGS; 0: it was */
	struct list busy;   /* linked while there is something to send */
	struct list edited; /* linked while edit is set */
	/* when it is declared down; if it is down, when its tasks are
	 * orphaned */
	uint64_t due_ms;
	size_t heap_at;
	uint64_t heard_ms; /* last heartbeat, or the session's start */
	uint64_t led_ms; /* as heard_ms, for the previous leader; otherwise 0 */
	uint64_t asked_ms; /* time of an unanswered heartbeat request, or 0 */
	struct doubt_record *doubt; /* or NULL */
	uint64_t begun_ms[DISPATCHER_RATE_MAX];
	struct topic_peer topics;
	uint64_t peers_sent_seq;
	uint64_t number; /* of the last ASSIGN */
	struct assignment_sum sum;
	size_t full_at;
	bool has_tables, down, doubted, dead;
	bool want_settings, want_begin, want_full, in_full;
	bool ack_due;	/* the next complete ASSIGN asks for a confirmation */
	uint64_t waits; /* one bit for each drain that waits for this worker */
	char **drained; /* IDs of drained tasks, to be sent */
	size_t drained_count, drained_cap;
	struct worker_net *nets;
	size_t net_count, net_cap;
	struct touched *touched;
	size_t touched_at, touched_count, touched_cap;
	struct node_edit *edit;
	uint32_t reports; /* its queued status messages */
};
_Static_assert(sizeof(struct worker) <= 512, "a session is small");

/* A node's gossip address. Kept after the node is gone, to report that. */
struct gossip_peer {
	char *id;
	char addr[PEER_ADDR_MAX]; /* "": gone */
	uint64_t seq;		  /* of the latest change */
};

/* A queued message with task statuses. */
struct report {
	struct list link;
	struct arena arena;
	const char *node_id;
	struct route route;
	uint64_t call;
	struct status_item *v;
	size_t count;
	bool in_tx;
};

struct dispatcher {
	const struct state *state;
	uint64_t *rand_state;
	char *node_id;
	uint64_t period_ms, began_ms;
	uint64_t extra_ms; /* node_grace_extra_ms() */
	uint64_t knock_ms; /* of the next knocks, or NEVER */
	struct map index;  /* node id -> worker */
	struct worker **heap;
	size_t count, cap, session_count;
	struct list busy, edited;
	struct list reports;
	size_t report_count;
	struct dispatcher_out *replies;
	size_t reply_at, reply_count, reply_cap;
	struct gossip_peer *peers; /* by id */
	size_t peer_count, peer_cap, peer_gone;
	uint64_t peers_seq, peers_due_ms, peers_sent_ms;
	struct arena managers_arena;
	struct peer_addr *managers;
	size_t manager_count;
	struct arena out_arena;
	struct map net_index; /* id -> net */
	struct list nets, dirty;
	uint64_t item_changes; /* total number of item changes */
	bool nets_due; /* the changes of networks may not wait any longer */
	bool sending;  /* changes of networks are being sent */
	struct drain drains[DISPATCHER_DRAINS_MAX];
	uint64_t drain_next; /* number of the latest drain */
	size_t drain_count;
};

/* dispatcher.c */
struct worker *dispatcher_worker(const struct dispatcher *d, const char *id);

/* busy.c */
void dispatcher_doubt(struct dispatcher *d, struct worker *w, struct now now);
void dispatcher_doubt_end(struct worker *w);
/* For a node that is due to be marked down: returns when to decide again. A
 * time that is not in the future means that the node has no excuse. */
uint64_t dispatcher_excused_until(struct dispatcher *d, struct worker *w,
				  struct now now);

/* out.c */
void dispatcher_out_init(struct dispatcher *d);
void dispatcher_out_fini(struct dispatcher *d);
void dispatcher_out_reply(struct dispatcher *d, const struct dispatcher_out *o);
void dispatcher_out_busy(struct dispatcher *d, struct worker *w);
void dispatcher_out_touch(struct dispatcher *d, struct worker *w,
			  const struct task *t, uint64_t before);
/* Returns whether the worker must be told that t has ended. It may have lost
 * its record of t since it reported that, and would then run t again. */
bool dispatcher_sends_end(const struct task *t);
void dispatcher_out_forget(struct worker *w); /* for a session that ended */
/* A node changed; before or after may be NULL. */
void dispatcher_out_peer_changed(struct dispatcher *d,
				 const struct node_object *before,
				 const struct node_object *after);
/* Plans the next messages about other nodes; see DISPATCHER_PEERS_MS. */
void dispatcher_out_later(struct dispatcher *d);
void dispatcher_out_tick(struct dispatcher *d, struct now now);

/* net.c */
void dispatcher_net_init(struct dispatcher *d);
void dispatcher_net_fini(struct dispatcher *d);
/* An object was created, changed or deleted: updates its items. */
void dispatcher_net_changed(struct dispatcher *d, enum object_type type,
			    const void *before, const void *after);
/* Attaches the worker to the networks of its node object. */
void dispatcher_net_attach(struct dispatcher *d, struct worker *w,
			   const struct node_object *o);
void dispatcher_net_detach(struct dispatcher *d,
			   struct worker *w); /* from all networks */
/* Call when a session begins. The worker has the items as last sent, or no
 * items for the "full" variant. */
void dispatcher_net_begin(struct dispatcher *d, struct worker *w);
void dispatcher_net_begin_full(struct dispatcher *d, struct worker *w);
void dispatcher_net_sum(const struct worker *w, struct assignment_sum *s);
/* Call these before and after sending the changes. Changes are only sent if
 * they are due. */
void dispatcher_net_send(struct dispatcher *d, struct now now);
void dispatcher_net_sent(struct dispatcher *d);
bool dispatcher_net_pending(const struct worker *w);
/* Appends the worker's next items until the message has DISPATCHER_PART_BYTES,
 * and updates its checksum. */
void dispatcher_net_out(struct dispatcher *d, struct worker *w,
			struct dispatcher_assign *a, size_t *bytes);

/* Returns whether a task that was UP accepts no new connections from now on. */
bool net_slot_drains(const struct net_slot *s);

/* drain.c */
void dispatcher_drain_fini(struct dispatcher *d);
void dispatcher_drain_begin(struct dispatcher *d, struct now now);
uint64_t dispatcher_drain_ack(struct dispatcher *d, struct worker *w);
void dispatcher_drain_applied(struct dispatcher *d, struct worker *w,
			      uint64_t ack);
/* Removes the worker from all drains that wait for it. */
void dispatcher_drain_forget(struct dispatcher *d, struct worker *w);
/* Call when a task has changed, in case it is a proxy. before or after may be
 * NULL. */
void dispatcher_proxy_changed(struct dispatcher *d, const struct task *before,
			      const struct task *after);
void dispatcher_drain_tick(struct dispatcher *d, struct now now);
uint64_t dispatcher_drain_deadline(const struct dispatcher *d);

/* tx.c */
struct node_edit *dispatcher_edit_of(struct dispatcher *d, struct worker *w);
void dispatcher_edit_describe(struct dispatcher *d, struct worker *w,
			      const struct node_object *o,
			      const struct dispatcher_hello *h);
void dispatcher_edit_drop(struct worker *w);
void dispatcher_reports_fini(struct dispatcher *d);

#endif
