/* node_impl.h - declarations shared by the files of core/node only. */
#ifndef CORE_NODE_NODE_IMPL_H
#define CORE_NODE_NODE_IMPL_H

#include "core/agent/agent.h"
#include "core/api/control.h"
#include "core/base/buf.h"
#include "core/base/id.h"
#include "core/base/list.h"
#include "core/manager/controllers.h"
#include "core/node/consensus.h"
#include "core/node/features.h"
#include "core/node/link/clocks.h"
#include "core/node/link/peers.h"
#include "core/node/link/peers_rpc.h"
#include "core/node/link/rivals.h"
#include "core/node/link/session.h"
#include "core/node/member/identity.h"
#include "core/node/node.h"
#include "core/node/parts.h"
#include "core/node/request/doctor.h"
#include "core/node/request/forward.h"
#include "core/node/request/logs.h"
#include "core/node/supply/supply.h"
#include "core/node/volumes/volumes.h"
#include "core/overlay/view.h"

#define WATCHERS_MAX 512   /* event streams and followed logs */
#define PROPOSALS_MAX 4096 /* changes of API requests not committed yet */
#define CHUNK_OPS_MAX 500  /* operations per log entry of the controllers */
#define LATER_MS 100	   /* delay for writing rows that the log can restore */

/* Rows of TABLE_IDENTITY. A feature may have one under its name. */
#define ROW_SHUT_DOWN "shut-down" /* see volumes/lease.h */
#define ROW_NODE "node"
#define ROW_CLUSTER "cluster"
#define ROW_RAFT "raft"		/* the raft ID, decimal */
#define ROW_MEMBERS "members"	/* raft_members_pack(), at the applied index */
#define ROW_MANAGERS "managers" /* struct known_managers */
#define ROW_CERTIFICATE "certificate" /* struct certificate, packed */
#define ROW_ADDRESSES "addresses"     /* struct addresses */
#define ROW_NETWORKS "networks"	      /* network_cache.c */
#define ROW_FORCES "forces"	      /* decimal; force_new_cluster.c */
#define ROW_GOSSIP "gossip"	      /* session_alive.c */
#define ROW_PATH_MTU "path-mtu"	      /* decimal; network.c */
#define ROW_PLACE "place"	      /* member/claim.h */
#define ROW_CLONE "clone"	      /* on a clone: the original's place */
#define ROW_LOCK "lock" /* the unlock key that encrypts the store */
/* The roles in a certificate's OU. */
#define ROLE_NAME_MANAGER "swarm-manager"
#define ROLE_NAME_WORKER "swarm-worker"

#define ROW_LEAVING "leaving" /* present while the node leaves its cluster */

/*
 * The node's state in the life cycle of a cluster member.
 *
 *   OUTSIDE  not in a cluster
 *   MANAGER  a manager, even before it may vote
 *   WORKER   in a cluster, but not a manager
 *   LEAVING  leaves its cluster
 *   JOINING  init or join is in progress, and nothing is on disk yet
 *   LOCKED   the store is encrypted, so the node's state is unknown
 */
enum node_phase {
	NODE_OUTSIDE = 1,
	NODE_MANAGER,
	NODE_WORKER,
	NODE_LEAVING,
	NODE_JOINING,
	NODE_LOCKED,
};

enum proposal_kind {
	PROPOSAL_REQUEST = 1,
	PROPOSAL_INTERNAL,
	PROPOSAL_PART,
	PROPOSAL_CALL, /* done is called with 0, or -errno and the reason */
};

/* A change in the raft log whose outcome is awaited. */
struct proposal {
	struct list link; /* by raft index */
	enum proposal_kind kind;
	uint64_t index, term;
	enum op op;	     /* REQUEST */
	uint64_t request_id; /* REQUEST; 0: the client disconnected */
	int status;
	struct buf body;
	char *key; /* of the receipt that it stores; or NULL */
	/* The request, for a retry if the outcome is unknown; or NULL. */
	struct waiter *again;
	/* CALL */
	void (*done)(struct node *n, void *ctx, int result, const char *why);
	void *ctx;
};

/* A stream of events, or a followed log. */
struct watcher {
	struct list link;
	uint64_t request_id;
	/* for events */
	struct api_event_filter *filter;
	bool has_objects;  /* core/api/object_events.h */
	bool of_cluster;   /* core/protocol/socket_scope.h */
	uint64_t until_ms; /* UINT64_MAX: none */
	/* for the logs of one service or one task */
	char *service_id, *task_id;
	struct log_options options;
	bool with_slots; /* lines have LOG_DETAIL_SLOT */
	/* The driver sends the log, and ends the request. */
	bool begun;
};

/* The messages about the managers that journal.c has written to the daemon's
 * log. */
struct journal {
	char leader[ID_LEN + 1]; /* "": none yet */
	uint64_t lost_ms;	 /* when the leader was lost; 0: there is one */
	bool logged; /* the loss was logged: it is no mere election */
};

/* An order to the runner that waits until its worker row is on disk. */
struct held_order {
	struct list link;
	uint64_t need_seq;
	struct arena arena;
	struct runner_order order;
};

struct node {
	enum node_phase phase;
	struct now now;
	uint32_t waited; /* events since the last parts_step() */
	uint64_t rand_state;
	char node_id[ID_LEN + 1];
	char cluster_id[ID_LEN + 1]; /* "": not in a cluster */
	uint64_t raft_id;
	struct identity *identity; /* NULL: none yet */

	/* Each of these is NULL unless the condition in its comment holds. */
	struct raft *raft;   /* on managers */
	struct state *state; /* on managers: the replicated tables */
	struct controllers *controllers; /* on the leader */
	struct dispatcher *dispatcher;	 /* on the leader */
	struct agent *agent;		 /* unless the store is locked */
	struct session *session;	 /* in a cluster; alive, too */
	struct alive *alive;
	uint64_t session_link; /* a worker's link to a manager; 0: none */
	/* The link to the leader that workers connected to this manager were
	 * last notified about; see notify_workers(). */
	uint64_t notified_leader_link;
	bool has_held_sessions; /* some began while the cluster was on hold */

	struct node_host host;
	struct node_reach reach;
	struct node_trust trust;
	struct node_entry entry;
	struct node_enrol enrol;
	struct node_leave leave;
	struct node_force force;
	struct node_member member;
	struct node_claim claim;
	struct node_rivals rivals;
	struct node_clocks clocks;
	struct node_roles roles;
	struct node_stop stop;
	struct node_step_state step;
	struct node_disk disk;
	struct node_space space;
	struct node_changes changes;
	struct node_receipts receipts;
	struct node_snapshots snapshots;
	struct node_swarm_updates swarm_updates;
	struct node_forward forward;
	struct list lists; /* lists.c */
	struct node_overviews overviews;
	struct node_logs logs;
	struct node_attach attach;
	struct node_containers containers;
	struct node_features features;
	struct node_doctor doctor;
	struct node_watch watch;
	struct journal journal;
	struct node_peers peers;
	struct node_rpc rpc;
	struct node_work work;
	struct node_supply supply;
	struct node_volumes volumes;
	struct node_network network;
	struct node_encryption encryption;
	struct node_network_cache network_cache;
};

/*
 * parts.c: the table of all parts. Each function calls those of the parts.
 *
 * The functions of a part follow a convention. PART_init() and PART_fini() are
 * called once, PART_step() or PART_tick() in every step. PART_deadline()
 * returns when the next step is needed, in monotonic ms, or UINT64_MAX.
 * PART_gone() is called when the client of a request disconnects.
 */
void parts_init(struct node *n);
void parts_step(struct node *n);
uint64_t parts_deadline(const struct node *n);
/* Returns the name of the part with the earliest deadline, for tests. */
const char *parts_soonest(const struct node *n);
void parts_fini(struct node *n);

/* effect.c */
void effect_init(struct node *n);
/* Appends an effect for the caller to fill in. The pointer is valid until the
 * next call. */
struct effect *effect_add(struct node *n, enum effect_type type);
/* Takes over the content of a long body and leaves it empty. */
void effect_reply(struct node *n, uint64_t request_id, int status,
		  struct buf *body);
/* Answers a request with an error message in JSON. */
void effect_error(struct node *n, uint64_t request_id, int status,
		  const char *fmt, ...) printf_like(4, 5);
void effect_disk_full(struct node *n, uint64_t request_id);
/* Responds that an accepted change is waiting for disk space. */
void effect_disk_waits(struct node *n, uint64_t request_id);
void effect_stream(struct node *n, uint64_t request_id, enum stream_kind kind,
		   const void *p, size_t len);
/* Sends a piece to a local client as it is. */
void effect_stream_local(struct node *n, uint64_t request_id,
			 enum stream_kind kind, const void *p, size_t len);
/* Sends a log frame that says why the stream is incomplete. */
void effect_stream_error(struct node *n, uint64_t request_id, const char *why);
void effect_stream_end(struct node *n, uint64_t request_id);
/* Queues an order for the runner until the worker rows before it are on disk.
 * effect_release_orders() sends those that are ready. */
void effect_order(struct node *n, const struct runner_order *o);
void effect_release_orders(struct node *n);
void effect_call(struct node *n, const struct call_order *o); /* copies o */
void effect_step_begin(struct node *n);
void effect_fini(struct node *n);

/* disk.c */
/* The current batch, to be written immediately. */
struct batch *disk_batch(struct node *n);
/* The current batch, for rows that may wait LATER_MS. */
struct batch *disk_batch_later(struct node *n);
uint64_t disk_deadline(const struct node *n);
void disk_init(struct node *n);
void disk_fini(struct node *n);
/* Sends the current batch to the driver if it is due, and if fewer than
 * BATCHES_MAX are being written. */
void disk_flush(struct node *n);
/* All batches up to seq are on disk. */
void disk_persisted(struct node *n, uint64_t seq);
/* The store is being wiped: drops the current batch. */
void disk_forget(struct node *n);
void disk_is_full(struct node *n);
/* Writes a row of TABLE_IDENTITY. */
void disk_identity(struct node *n, const char *key, const void *p, size_t len);

/* ---- space.c ------------------------------------------------------------ */

void space_measured(struct node *n, const struct disk_space *disk);
/* Returns DISK_FULL if the store is short of space, regardless of the measured
 * level. */
enum disk_level space_level(const struct node *n);
/* Returns "1.2MB of 48MB are free", in the step's arena. */
const char *space_text(struct node *n);
void space_refuse(struct node *n, uint64_t request_id); /* nothing is added */
/* Returns true, after an error reply, if the disk is too full for this
 * change. */
bool space_refuses(struct node *n, uint64_t request_id, const struct tx *tx);
void space_step(struct node *n);

/* change.c */
/* Proposes tx as a log entry, and takes ownership of p if that succeeds. Fails
 * with -EAGAIN if this node is not the leader, -EFBIG if tx is too large, and
 * -ENOBUFS if too many changes are pending. */
int change_propose(struct node *n, const struct tx *tx, struct proposal *p,
		   struct err *e);
/* The same if no caller awaits the result. Frees tx. */
int change_propose_own(struct node *n, struct tx *tx, struct err *e);
void change_init(struct node *n);
uint64_t change_deadline(const struct node *n);
/* Applies committed entries to the tables and passes the changes on. */
void change_apply_committed(struct node *n);
/* Proposes the next change of the dispatcher or the controllers. */
void change_internal(struct node *n);

/* migrate.c: proposes the next transaction of the migrations, unless one is
 * pending. Returns true once none is left. */
bool migrate_step(struct node *n);
/* Call while this node is not the leader. */
void migrate_reset(struct node *n);
/* The calls of the controllers, and their results. */
void change_send_calls(struct node *n);
void change_take_result(struct node *n, const struct call_result *r);
/* The client disconnected. Its change is made nevertheless. */
void change_forget(struct node *n, uint64_t request_id);
/* This node is no longer the leader: ends all pending changes. */
void change_lost(struct node *n);
/* The disk is full: answers waiting clients. */
void change_waits(struct node *n);
struct proposal *proposal_new(enum proposal_kind kind);
void proposal_free(struct node *n, struct proposal *p);

/* peers_dial.c */
void dial_tick(struct node *n);
uint64_t dial_deadline(const struct node *n);
void dial_init(struct node *n);
void dial_fini(struct node *n);
/* Called by link/peers.c and peers_rpc.c to notify the parts that use a link.
 */
void peers_link_up(struct node *n, struct peer_link *l);
void peers_link_down(struct node *n, struct peer_link *l,
		     const struct link_report *r);
void peers_hello(struct node *n, struct peer_link *l);
void peers_listens(struct node *n, const struct link_report *r);
void rpc_route_down(struct node *n, const struct route *r);

/* peers_rpc.c: completes the call that m answers. Returns false if there is no
 * such call. */
bool rpc_answer(struct node *n, const struct message *m);
/* Tells the leader that a link of this manager is down. */
void rpc_relay_gone(struct node *n, uint64_t link);
void rpc_init(struct node *n);

/* session_describe.c: the node's report about itself, sent with its session */
void describe_fill(struct node *n, struct session_body *ret);
struct strings describe_used_subnets(struct node *n); /* valid for this step */
/* The node's addresses changed: reports the consequences to the managers. */
void describe_addresses(struct node *n);

/* data_path.c */
/* Returns true while a host behind NAT has not tested its data path. */
bool data_path_is_untested(const struct node *n);
/* Returns why overlay networks do not reach other nodes, or NULL. */
const char *data_path_trouble(const struct node *n, struct arena *a);

/* network.c */
/* Returns the generation that includes all changes to the view so far. */
uint64_t network_generation(const struct node *n);
/* Returns true if the view is complete: a manager has sent it, or the cluster
 * removed this node, so that none ever will. */
bool network_is_known(const struct node *n);
void network_step(struct node *n);
uint64_t network_deadline(const struct node *n);
void network_load_mtu(struct node *n, const char *text);
void network_report(struct node *n, const struct network_progress *progress);
void network_end(struct node *n); /* before EFFECT_WIPE */

/* journal.c: the daemon's log */
void journal_say(struct node *n, bool warns, const char *fmt, ...)
	printf_like(3, 4);
void journal_changes(struct node *n, const struct changes *changes);
void journal_step(struct node *n);
uint64_t journal_deadline(const struct node *n);

/* network_cache.c */
void network_cache_init(struct node *n);
void network_cache_load(struct node *n, const void *row, size_t len);
void network_cache_later(struct node *n); /* the view changed */
void network_cache_step(struct node *n);
uint64_t network_cache_deadline(const struct node *n);
void network_cache_forget(struct node *n);

/* work.c */
void work_init(struct node *n);
void work_tick(struct node *n);
uint64_t work_deadline(const struct node *n);
/* Creates the network view, and the agent for the cluster. */
void work_start(struct node *n);
/* Creates the agent of a node that is in no cluster. It removes all containers
 * but those that are kept. */
void work_start_outside(struct node *n);
void work_end(struct node *n); /* the node has left its cluster */
bool work_is_in_cluster(const struct node *n);
/* Passes a report of the runner to the agent. */
void work_report(struct node *n, const struct runner_report *r);
/* Takes the agent's output: orders, rows, statuses and ports. */
void work_drain(struct node *n);
/* Sends the wanted host ports to the driver if they changed. */
void work_send_ports(struct node *n);
bool work_has_statuses(const struct node *n); /* some are in no message yet */
/* Returns up to max statuses that have not been sent yet, and marks them as
 * sent with batch. They are borrowed until work_statuses_done(). */
uint32_t work_statuses_take(struct node *n, uint64_t batch,
			    struct status_item *ret, size_t max);
/* Ends the message with that batch number. known: the managers have its
 * statuses, so they are dropped; otherwise they are sent again. */
void work_statuses_done(struct node *n, uint64_t batch, bool known);
/* The session ended: all statuses must be sent again. */
void work_statuses_unsent(struct node *n);
/* No manager is connected: drops statuses of tasks that are restarted
 * locally. */
void work_statuses_requeue(struct node *n);
void work_fini(struct node *n);

/* work_auth.c: the X-Registry-Auth for a task's image; NULL or "": none. */
void work_auth_put(struct node *n, const char *task_id, const char *auth);
const char *work_auth_of(const struct node *n, const char *task_id);
void work_auth_fini(struct node *n);

#endif
