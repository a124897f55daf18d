/*
 * peers_message.h - the messages between nodes: one record with a kind, and for
 * each kind the field that it needs. Encoded as msgpack by field tables; a link
 * carries one message after the other (peers_link.h).
 *
 * The table in peers_rpc.c says which peer may send what.
 */
#ifndef CORE_NODE_LINK_PEERS_MESSAGE_H
#define CORE_NODE_LINK_PEERS_MESSAGE_H

#include "core/model/assignment.h"
#include "core/model/objects.h"
#include "core/raft/raft.h"
#include "core/protocol/finding.h"
#include "core/protocol/volume/volume_report.h"

/* The protocol version. A node refuses peers with a newer one. */
#define WIRE_VERSION 1

enum message_kind {
	/* the first message in each direction on a verified link */
	MESSAGE_HELLO = 1,
	/* answers a call that has no specific answer */
	MESSAGE_DONE,

	/* Identity */
	MESSAGE_ENROLL, /* new node: asks to join; answered by ENROLLED, DONE */
	/* Known node: requests a new certificate; same answers. */
	MESSAGE_RENEW,
	MESSAGE_ENROLLED,

	/* Raft, between managers */
	MESSAGE_RAFT,
	MESSAGE_RAFT_JOIN, /* add this node as a member; answered by DONE */
	MESSAGE_RAFT_GONE, /* the receiver is no longer a member */
	MESSAGE_LEAVE,	   /* the sender leaves the cluster; answered by DONE */

	/* API requests forwarded to the leader */
	MESSAGE_REQUEST,
	MESSAGE_REPLY, /* the answer, or a part of a stream, or its end */
	MESSAGE_REQUEST_GONE,

	/* Worker and dispatcher */
	MESSAGE_SESSION,   /* worker: opens a session and describes the node */
	MESSAGE_HEARTBEAT, /* worker: answered by HEARD */
	MESSAGE_STATUSES,  /* worker: states of tasks; answered by DONE */
	MESSAGE_SETTINGS,  /* manager: period, managers, peers, keys, role */
	MESSAGE_ASSIGN, /* manager: assigned tasks, all or only the changes */
	MESSAGE_SESSION_LOST, /* manager: the session ended, start a new one */

	/* Logs */
	MESSAGE_LOGS,	   /* manager: read the logs of these tasks */
	MESSAGE_LOG_PIECE, /* worker: whole frames, or the end */
	MESSAGE_LOGS_STOP, /* manager: stop reading */

	/* A message for the leader that another manager passes on, or the
	 * leader's answer to it. */
	MESSAGE_RELAY,

	/* manager: answers HEARTBEAT, says when the next is due */
	MESSAGE_HEARD,

	/* The receiver has consumed some bytes, and more may be sent: of a
	 * REPLY in pieces (with call), or of LOG_PIECEs (with stream). */
	MESSAGE_MORE,

	/* worker: the kernel has the changes of an ASSIGN with ack */
	MESSAGE_APPLIED,

	/* swarm doctor: see core/node/request/doctor.h */
	/* manager: check the host and the paths to these peers */
	MESSAGE_DOCTOR_CHECK,
	MESSAGE_FINDINGS, /* node: first its clock, then its findings */

	/* Any node, for a process on it: a REQUEST to connect it to a network
	 * or disconnect it; answered by REPLY, DONE. */
	MESSAGE_ATTACH,

	/* Clones; only for peers that have sent a claim. See rivals.h. */
	MESSAGE_CHALLENGE, /* manager: asks for a CLAIM, or gives its verdict */
	MESSAGE_CLAIM,	   /* any node: the answer, or a clone's sign of life */

	MESSAGE_KIND_COUNT,
};

struct hello_body {
	uint64_t wire_version;
	const char *version; /* of the program, for log messages */
	uint64_t raft_id;    /* 0: not a manager, or not a member yet */
	/* Advertised as "ip:port". If the IP address is empty, the receiver
	 * uses the one that it sees. */
	const char *manager_addr;
	uint64_t gossip_port;
	const char *seen; /* the receiver's IP address, as the sender sees it */
	uint64_t forces;  /* the highest count known: see force_new_cluster.c */
};

/* See core/node/member/claim.h. A CHALLENGE has the receiver's token, and
 * either a contest, or is_clone and the place of the original. */
struct claim_body {
	uint64_t token;
	uint64_t contest; /* from the CHALLENGE that this answers */
	const char *place;
	uint64_t forces; /* as in hello_body */
	uint64_t age_ms; /* of the daemon */
	bool has_moved, is_admitted, is_clone;
};

struct done_body {
	int64_t code; /* 0, or -errno */
	const char *err;
};

struct enroll_body {
	const char *token; /* ENROLL */
	struct bytes csr;
	int availability; /* enum node_availability; 0: active */
	const char *hostname;
	/* ENROLL: the same in each retry, so that only one node is created. */
	const char *key;
	const char *version; /* ENROLL: as in raft_join_body */
	bool witness;
	/* ENROLL: the VXLAN address; empty: the one that the manager sees. */
	const char *data_addr;
	/* ENROLL: the host has passed the test that DONE asks for with
	 * -ENOKEY. */
	bool can_encrypt;
};
struct enrolled_body {
	const char *node_id, *cluster_id;
	bool manager;
	const char *chain, *roots; /* PEM */
	int64_t not_before, not_after;
	struct bytes issuer_subject, issuer_public_key;
	LIST_OF(struct peer_addr) managers;
	const char *namesake; /* the ID of another node with its hostname */
};

struct raft_entry_body {
	uint64_t index, term, kind;
	struct bytes data;
};
struct raft_body { /* all fields of struct raft_msg */
	uint64_t type, from, to, term;
	bool pre, ok, transfer, done;
	uint64_t index, index_term, commit, match, round, offset;
	LIST_OF(struct raft_entry_body) entries;
	struct bytes members; /* raft_members_pack() */
	struct bytes data;
};

struct gone_body { /* the count known to the sender: see force_new_cluster.c */
	uint64_t forces;
	/* If the sender is not a manager: a manager with that count. Otherwise
	 * NULL. */
	struct peer_addr *manager;
};

struct raft_join_body {
	uint64_t raft_id;
	const char *manager_addr;
	const char *version; /* of the program */
};

struct request_body {
	const char *key; /* identifies the request when it is retried */
	uint64_t op;	 /* enum op, whose values never change */
	const char *target;
	struct kvs query;
	struct bytes body;
	uint64_t api_minor;
	bool head;
	const char *registry_auth;
	bool resent; /* a link broke while it carried this change */
	const char *login, *source, *user_id; /* see struct request */
	uint64_t caller, role;
};
struct reply_body {
	uint64_t status; /* 0: part of a stream */
	struct bytes body;
	bool ended; /* the stream is complete */
	bool more;  /* a long body continues in the next REPLY */
	bool raw;   /* a stream of a terminal's output, without frames */
	bool json;  /* a stream of JSON lines */
};

struct topic_body { /* see topics.h */
	const char *name;
	uint64_t version;
	struct bytes record; /* packed; empty: there is none */
};
struct image_list { /* as in node_config */
	struct bytes images, given;
	bool shares; /* given is known */
};
/* Remove images until the disk is filled to disk_goal per cent, but none of
 * those in needed. */
struct image_orders {
	uint64_t disk_goal;
	struct bytes needed, elsewhere, expendable; /* see image_gc.h */
};
/* These topics have their own fields in a SESSION; see topics.h. */
struct session_reports {
	struct image_list images;
	struct volume_report *volumes;
	struct floating_report *floating;
	struct upkeep_reports *upkeep;
	bool has_images;
	bool takes_orders; /* always set; 0.7.0 ignores volumes without it */
};

struct session_body {
	struct node_description description;
	const char *addr; /* advertised IP address; empty: use the one seen */
	uint64_t gossip_port;
	/* The number of assigned tasks and network items that the worker has,
	 * and their checksum (core/model/assignment.h). If both match, the
	 * leader does not send the full set. */
	uint64_t assigned, checksum;
	/* See struct node_object; the leader drops entries beyond its
	 * limits. */
	const char *data_addr;
	uint64_t data_mtu;
	struct strings used_subnets;
	const char *load_balancer;
	uint64_t esp_epoch;
	struct node_usage *usage; /* as in a heartbeat */
	int disk;		  /* the same */
	struct session_reports reports;
};
struct heartbeat_body {
	uint64_t session; /* from SETTINGS */
	/* HEARD: the next heartbeat is due within this; 0: now. */
	int64_t period_ns;
	/* HEARTBEAT: how full the disk with the images is, in per cent; 0: not
	 * measured since the last one. */
	uint64_t disk_used;
	/* HEARTBEAT: the host's resource usage; NULL: not measured yet */
	struct node_usage *usage;
	int disk; /* HEARTBEAT: enum disk_level */
};
struct statuses_body {
	uint64_t session;
	LIST_OF(struct status_item) items;
};
struct settings_body {
	uint64_t session;
	int64_t heartbeat_ns;
	LIST_OF(struct peer_addr) managers;
	/* The gossip addresses of all nodes if gossip_full is set, otherwise
	 * only the changed ones. A node without an address was removed.
	 * Managers read their own tables instead. */
	LIST_OF(struct peer_addr) gossip;
	bool gossip_full;
	LIST_OF(struct gossip_key) keys;
	const char *roots;     /* PEM */
	bool manager;	       /* the role that this node should have */
	uint64_t renew;	       /* if it increased, request a new certificate */
	struct node_spec spec; /* of this node, for templates and `info` */
	uint64_t data_path_port;
	LIST_OF(struct esp_key) esp_keys;
	uint64_t encryption; /* enum encryption */
	uint64_t forces;     /* see force_new_cluster.c */
	bool on_hold;	   /* no assignments follow: the node runs on its own */
	uint64_t extra_ms; /* node_grace_extra_ms() */
};
struct packed_task {
	struct bytes object;	   /* object_pack() */
	const char *registry_auth; /* of its image; empty: none */
};
struct assign_body { /* see struct dispatcher_assign */
	uint64_t session;
	uint64_t number; /* 1, 2, 3, ... within the session, without gaps */
	bool full;	 /* the complete set; otherwise the changes */
	bool more;	 /* the next messages continue the full set */
	LIST_OF(struct packed_task) tasks;
	struct strings removed;	  /* task IDs */
	uint64_t count, checksum; /* of the resulting set */
	struct strings gone_networks;
	struct strings removed_items; /* net_item_key() */
	struct assigned_items items;
	struct strings drained; /* task IDs */
	uint64_t ack;		/* 0: do not answer with APPLIED */
};
struct applied_body {
	uint64_t session;
	uint64_t ack; /* from ASSIGN; covers all earlier ones, too */
};

struct log_request {
	const char *task_id, *container_id;
	struct kvs details;
	bool tty, ended;
};
struct logs_body {
	uint64_t stream; /* chosen by the manager that reads */
	LIST_OF(struct log_request) tasks;
	bool out, err, follow, timestamps, details, endless;
	int64_t since_ns, until_ns, tail;
	/* The first LOGS of a stream: add the removed tasks of the service with
	 * this name. Empty: do not. */
	const char *past;
	struct strings more_past; /* and those of these services */
	const char *past_id;	  /* see struct log_selection */
	/* LOG_PIECE */
	struct bytes piece;
	bool last;
	bool caught_up;	 /* see struct log_piece */
	const char *why; /* with last: why the log is incomplete; or NULL */
	uint64_t credit; /* LOGS, MORE: additional bytes that may be sent */
};

struct relay_body {
	uint64_t route; /* ID of the relaying manager's link to the sender */
	/* The sender, as authenticated by the relaying manager. */
	uint64_t trust; /* enum link_trust */
	const char *node_id;
	bool manager;
	const char *ip;
	struct bytes message;
	bool gone; /* the link is closed, so no answer can be delivered */
};

struct doctor_check_peer {
	const char *node_id;
	uint64_t index;		  /* its number among all nodes, not 0 */
	const char *manager_addr; /* "ip:port"; empty: not a manager */
	const char *data_addr;	  /* VXLAN address */
	/* The "ip:port" at which it serves images to other nodes; empty if it
	 * does not. */
	const char *image_addr;
};
struct doctor_check_body {
	uint64_t number; /* of this examination */
	uint64_t index;	 /* of the receiving node */
	const char *data_addr;
	uint64_t data_path_port;
	LIST_OF(struct doctor_check_peer) peers;
	bool is_encrypted;    /* send the probes through the cluster's IPsec */
	bool only_encryption; /* check only the paths and the kernel's ESP */
};

struct peer_finding { /* only for peers with a problem */
	const char *node_id;
	int64_t tcp;	/* -errno of a TCP connection to it; 0: it works */
	int64_t images; /* the same for its image_addr */
	bool silent;	/* does not answer gossip */
	/* The VXLAN probes received from the peer. Sizes are in bytes, of the
	 * largest probe that arrived. */
	bool no_vxlan; /* some probes were lost */
	/* Any received with, and without, an inner checksum. */
	bool sums, plain;
	uint64_t full;	   /* the largest size that it sent; 0: none received */
	uint64_t unbroken; /* sent with DF */
	uint64_t broken;   /* sent without DF, so it may arrive in fragments */
};
struct findings_body {
	uint64_t number; /* from DOCTOR_CHECK */
	int64_t wall_ns; /* the node's clock when it was asked */
	bool last;	 /* the findings are complete */
	LIST_OF(struct finding) findings;
	LIST_OF(struct peer_finding) peers;
};

struct message {
	int kind;      /* enum message_kind */
	uint64_t call; /* number of a call, repeated in its answer; 0: none */
	struct hello_body *hello;
	struct done_body *done;
	struct enroll_body *enroll; /* ENROLL, RENEW */
	struct enrolled_body *enrolled;
	struct raft_body *raft;
	struct raft_join_body *raft_join;
	struct request_body *request;
	struct reply_body *reply;
	struct session_body *session;
	struct heartbeat_body *heartbeat;
	struct statuses_body *statuses;
	struct settings_body *settings;
	struct assign_body *assign;
	struct logs_body *logs;
	struct relay_body *relay;
	struct applied_body *applied;
	struct doctor_check_body *doctor_check;
	struct findings_body *findings;
	struct gone_body *gone; /* or NULL */
	/* Also in HELLO, SESSION and LEAVE. */
	struct claim_body *claim;
	/* SESSION, SETTINGS: the sender's enum swarm_release. Without it, 0.7.0
	 * exchanges no topics. */
	uint64_t release;
	LIST_OF(struct topic_body) topics;
};

extern const struct type message_type, doctor_check_body_type,
	findings_body_type;
extern const struct enum_names message_kind_names;

/* message_unpack() allocates everything that ret points to in a. It fails with
 * -EINVAL if p is not a message, or is missing the field that its kind needs.
 */
void message_pack(const struct message *m, struct buf *out);
int message_unpack(const void *p, size_t len, struct arena *a,
		   struct message *ret, struct err *e);

#endif
