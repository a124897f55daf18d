/*
 * parts.h - the state of each part of struct node (node_impl.h). A part is one
 * source file, or several with a common prefix. Only that part writes its
 * struct, unless a comment says otherwise.
 */
#ifndef CORE_NODE_PARTS_H
#define CORE_NODE_PARTS_H

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/base/ip.h"
#include "core/base/list.h"
#include "core/node/node.h"
#include "core/node/link/peers_link.h"
#include "core/state/state.h"

#define BATCHES_MAX 2  /* that the store writes concurrently */
#define RECENT_MAX 256 /* past events kept for `events --since` */

/* The host's properties, as the driver reports them: node.c. */
struct node_host {
	struct arena config_arena; /* owns the strings below */
	const char *version, *root_dir, *runtime, *egress_subnet;
	const char *kernel_version, *operating_system;
	const char *load_balancer; /* "ipvs", "nftables"; NULL: none */
	const struct registry_ways *registries;
	uint32_t esp_epoch, path_mtu; /* see struct network_progress */
	struct node_description description;
	struct arena description_arena;
	struct buf images, given; /* see struct node_config */
	bool shares;		  /* given is known */
	bool can_check;
	uint64_t images_hash; /* hash of both; 0: not known yet */
	uint64_t image_count;
	/* How full the disk with the images is, in per cent; 0: reported. */
	uint64_t disk_used;
	struct node_usage usage; /* as last measured */
	struct host_addrs addrs; /* allocated in addrs_arena */
	const char *default_addr;
	struct arena addrs_arena;
};

/* How other nodes reach this one: member/identity.c, link/session.c. */
struct node_reach {
	char manager_addr[LINK_ADDR_MAX]; /* advertised; see hello_body */
	uint64_t gossip_port;
	char port_trouble[ERR_MSG_MAX]; /* from EVENT_PORT; "": none */
	/* The IP address that other managers see; or "". */
	char seen_ip[IP_TEXT_MAX];
	/* The VXLAN address if it differs from the advertised one; or "". */
	char data_addr[IP_TEXT_MAX];
};

/* Orders to the driver that wait for a report: identity_trust.c. */
struct node_trust {
	struct list asked;
	uint64_t next;
};

/* Ways to enter a cluster. Each pointer is NULL unless that is in progress. */
struct node_entry {
	struct begin *begin; /* swarm init: member/init.c */
	struct join *join;   /* swarm join: join.c */
	struct join_credentials
		*credentials;	 /* key and request of the last join */
	struct rejoin *rejoin;	 /* join --rejoin: rejoin.c */
	struct restore *restore; /* init --restore: restore.h */
	struct first *first;	 /* the daemon's --init or --join: first.c */
};

/* The leader's side of joining: enrol.c, wrong_tokens.c. */
struct node_enrol {
	struct list list;
	size_t count;
	struct wrong_tokens *wrong_tokens; /* NULL: none so far */
};

/* Updates of the cluster object that the leader prepares:
 * swarm_update.c. */
struct node_swarm_updates {
	struct list list;
	size_t count;
};

/* `swarm leave`: leave.c. */
struct node_leave {
	uint64_t request_id; /* of `swarm leave`; 0: none */
	bool removing;	     /* waits for its removal from the raft members */
	uint64_t until_ms, call;
	bool unnotified; /* no manager was notified, but one may be reachable */
	size_t dialled;	 /* number of known managers tried */
};

/* `init --force-new-cluster`: member/member.c, force_new_cluster.c. */
struct node_force {
	bool asked;	     /* starts once all pending writes are on disk */
	uint64_t request_id; /* of the client; 0: none */
	uint64_t seq;	/* the batch that stores the new cluster; 0: not yet */
	uint64_t count; /* the highest count of forced clusters seen */
	/* The tables still list the other managers of the lost cluster;
	 * roles.c demotes them. */
	bool demote_others;
};

/* This node as a raft member: member/member.c, roles.c. */
struct node_member {
	uint64_t election_ms, heartbeat_ms; /* 0: raft's defaults */
	bool joining; /* asks the leader to add it as a member */
	uint64_t join_at_ms, join_call;
	/* Other managers or the node's own log say that it is no longer a
	 * member. */
	bool gone;
	uint64_t gone_at_ms; /* when to check the log for that again */
	/* A manager reported that the cluster removed this node, or that this
	 * host is a clone (member/claim.c). */
	bool removed;
};

/* The desired state of the kernel's networks: network.c. */
struct node_network {
	struct view *view; /* exists as long as the agent */
	uint64_t base;	   /* sum of the generations of earlier views */
	/* Generation of this view that the kernel has. */
	uint64_t kernel_generation;
	bool paths_tested;  /* see struct network_progress */
	bool names_owed;    /* DNS names follow in the next step */
	bool is_resting;    /* the view has pending changes */
	uint64_t paid_ms;   /* see rested_ms() */
	uint64_t esp_order; /* pending order for IPsec keys; 0: none */
};

/* The leader's tests of encryption: encryption.c. */
struct node_encryption {
	bool is_testing;
	/* The last result, for joins. It holds for this number of nodes. */
	char obstacle[ERR_MSG_MAX]; /* "": the test has passed */
	uint64_t valid_until_ms;
	size_t node_count;
	/* The switch from inherited plain text. */
	bool test_is_for_switch;
	uint64_t look_ms, retry_ms;
	unsigned failed_trials;
};

/* The stored copy of the network view, used if no manager is reachable after a
 * start: network_cache.c. */
struct node_network_cache {
	struct buf row; /* as read at start */
	uint64_t at_ms, hash;
};

/* Effects of the current step and the data that they point to: effect.c. */
struct node_step_state {
	struct arena arena;
	bool secret;	    /* arena holds a key and must be wiped */
	struct buf *bodies; /* long answers */
	size_t body_count, body_cap;
	struct effect *effects;
	size_t next, count, cap;
	struct list spent_orders; /* sent in this step, freed in the next */
};

struct sent_batch {
	uint64_t seq;
	uint64_t raft_seq; /* 0: contains no raft write */
	uint64_t applied;
};

/* Batches on their way to the disk: disk.c. */
struct node_disk {
	struct batch *filling;
	uint64_t seq; /* of filling */
	/* Write filling immediately. If false, it holds only rows that the log
	 * can restore. */
	bool urgent;
	/* When to write a batch that is not urgent; 0: unset. */
	uint64_t due_ms;
	struct sent_batch sent[BATCHES_MAX];
	uint32_t sent_count;
	uint64_t durable_seq;
	bool full;
	uint64_t wiped_seq; /* batches up to this one precede a wipe */
	uint64_t applied, applied_sent, trimmed; /* raft indexes */
	unsigned needs; /* enum swarm_release: the mark of needs.h; 0: none */
};

/* How full the disk is: space.c. */
struct node_space {
	enum disk_level measured;
	enum disk_level logged;
	bool reserve_short;    /* see EVENT_RESERVE_SHORT */
	uint64_t collect_ms;   /* next question whether images must go */
	uint64_t hand_over_ms; /* next attempt to give up leadership */
};

/* A change by the controllers, or of reported task statuses. It may need
 * several log entries. */
struct own_change {
	struct tx tx; /* empty: there is none */
	size_t at;    /* operations before this one are proposed or applied */
	size_t most;  /* operations that fit into one entry */
	bool statuses;
};

/* How far a new leader is with the migrations: migrate.c. */
struct migration_progress {
	size_t at;			 /* the position in their list */
	const struct migration *pending; /* of the proposed transaction */
};

/* Changes that are proposed but not committed yet: change.c. */
struct node_changes {
	struct list list; /* by raft index */
	uint32_t count;
	uint32_t open;	 /* proposals by this node itself */
	uint32_t failed; /* consecutive failures */
	uint64_t retry_ms;
	struct own_change own;
	bool dirty;	     /* the controllers have work to do */
	uint64_t ca_next_ms; /* see ca_step() */
	struct migration_progress migration;
};

/* Receipts of answered writes, and when to delete old ones: change.c. */
struct node_receipts {
	uint64_t at_ms; /* when to look for old receipts */
	/* mark is the applied index at mark_ms. Receipts up to the index old
	 * have expired. */
	uint64_t mark, mark_ms, old;
};

/* Requests that managers forward to the leader: request/forward.c,
 * foreign.c. */
struct node_forward {
	struct list waiters, foreign;
	uint32_t waiter_count, foreign_count;
	size_t waiter_bytes;
	uint64_t foreign_next;
};

/* Logs that this node reads from others (request/logs.c) and sends to the
 * leader (logs_feed.c). */
struct node_logs {
	struct list reads, feeds, resumes;
	size_t read_count, feed_count;
	uint64_t feed_next, at_ms;
};

struct node_doctor {
	struct list runs; /* examinations for clients: request/doctor.c */
	struct doctor_check *check; /* check of this host; NULL: none */
};

struct node_attach {
	struct list list;
	size_t count;
};

/* Web console requests that wait for a change: request/overview.c. */
struct node_overviews {
	struct list list;
	size_t count;
	/* Index of the last change of a node, service or task since the
	 * start. */
	uint64_t changed;
};

/* Requests that wait for containers: request/container.c. */
struct node_containers {
	struct list list;
	size_t count;
};

/* A past event. Packed, it takes half the memory of a copy. */
struct recent {
	uint8_t *packed; /* owned */
	size_t len;
};

/* Event streams and followed logs: watch.c. */
struct node_watch {
	struct list list;
	uint32_t count;
	struct recent recent[RECENT_MAX];
	uint64_t recent_count; /* total since start */
};

/* Links to other nodes: link/peers.c, peers_dial.c. */
struct node_peers {
	struct peer_link **links; /* sorted by ID */
	size_t count, cap;
	uint64_t next;
	struct list managers; /* established links to managers */
	struct list dials;
	/* IDs of the nodes that are or were managers. A change of the table of
	 * nodes clears listed. */
	struct strings dialable;
	struct arena dialable_arena;
	bool listed;
	struct refused_peer *refused; /* see refused.h */
	size_t refused_count, refused_cap;
};

/* Calls that wait for an answer: peers_rpc.c. */
struct node_rpc {
	struct list list;
	size_t count;
	uint64_t next;
};

/* Snapshots that others fetch, and the one that this node receives:
 * consensus_snapshot.c. */
struct node_snapshots {
	struct list held_reads; /* written by consensus.c */
	struct list list;
	struct snapshot_sink *sink;
};

/* Set when a node object changes: roles.c, replace.c. */
struct node_roles {
	bool dirty, replace_dirty;
	uint64_t at_ms;
	uint64_t take_over_ms; /* the next attempt; 0: none is planned */
	unsigned take_overs;   /* attempts since this node last led */
};

/* Shutdown of the daemon: consensus.c. */
struct node_stop {
	bool asked, done;
	/* The host shuts down, too, so the node will not be back soon. */
	bool host_down;
	uint64_t host_down_ms; /* since when */
	bool is_handed_over;   /* the leader no longer moves its tasks away */
	uint64_t by_ms;
};

/* The latest status of a task that the managers have not confirmed. */
struct pending_status {
	char *task_id;
	struct task_status status;
	struct arena arena;
	uint64_t batch;	  /* the message that contains it; 0: none */
	uint64_t row_seq; /* the batch with the task's row, or a later one */
};

/* The worker's side: work.c. */
struct node_work {
	/* The runner has reported the containers found at start. */
	bool scanned;
	struct pending_status **statuses; /* sorted by task ID */
	size_t status_count, status_cap;
	bool ports_dirty; /* the driver must be sent the wanted ports */
	struct list held_orders;
	struct list auths; /* for images, see work_auth.c */
	uint64_t row_seq;  /* the batch with the latest worker row */
};

#endif
