/*
 * control.h - decides API requests: returns either an answer, or a transaction
 * to propose and the answer to give once it is applied. Reads the tables and
 * changes nothing.
 */
#ifndef CORE_API_CONTROL_H
#define CORE_API_CONTROL_H

#include "core/base/base.h"
#include "core/base/buf.h"
#include "core/protocol/api_event.h"
#include "core/protocol/request.h"
#include "core/state/state.h"
#include "core/calendar/zone.h"

/* Additional input of a request that needed work with keys. */
struct control_secrets {
	uint8_t random[64];	    /* from a secure generator */
	const struct root_ca *root; /* NULL: the current root stays */
	const char *cross_signed;   /* root, signed by the current root */
	struct bytes pair;	    /* OP_CERT_ADD: a packed struct key_pair */
};

#define CONTROL_MANAGERS_MAX 7
/* Fails with -EPERM and a reason if the cluster cannot take another manager in
 * addition to the coming ones, which are still joining. */
int control_manager_room(const struct state *s, size_t coming, struct err *e);

/* A raft member, as the leader sees it. */
struct control_member {
	const char *node_id;
	bool leader;
	enum reachability reachability;
	/* Whether the other members keep a quorum without this one. For the
	 * error message: how many voters respond, and how many are needed. */
	bool may_go;
	uint32_t answer, voters, needed;
};

/* The node's knowledge that is not in the tables. */
struct control_env {
	const struct state *state;	       /* NULL: not in a cluster */
	const struct controllers *controllers; /* NULL: not the leader */
	struct now now;
	uint64_t *rand_state; /* for ids */
	const char *node_id;  /* NULL: not in a cluster */
	const char *version;
	unsigned needs; /* enum swarm_release that managers need; 0: any */
	const char *root_dir;
	const char *runtime;
	const struct node_description *description;
	/* Of this host; each may be NULL. */
	const char *kernel_version;
	const char *load_balancer; /* "ipvs", "nftables" */
	const struct registry_ways *registries;
	const struct registry_hosts *cluster_registries; /* may be NULL */
	const char *operating_system; /* PRETTY_NAME of os-release */
	const char *default_addr;     /* for swarm init without an address */
	/* Index of the last change of a node, service or task. */
	uint64_t changed;
	const char *egress_subnet; /* subnet of the network "bridge", CIDR; NULL
				      if the request came from another node */
	const struct control_member *members; /* for OP_NODE_* */
	size_t member_count;
	/* This manager has had no leader since leaderless_since (wall ns; 0:
	 * unknown). Members then count as reachable if it has a link to
	 * them. */
	bool leaderless;
	int64_t leaderless_since;
	/* Then, the advice for a host whose address has changed; or NULL. */
	const char *rejoin_advice;
	/* Then, the IDs of the nodes that it has no contact with. */
	struct strings out_of_reach;
	struct strings heard; /* nodes that are down, but answer gossip */
	LIST_OF(struct control_clone) clones; /* known to the leader */
	LIST_OF(struct control_clock) clocks; /* wrong, of nodes that are out */
	LIST_OF(struct control_refused) refused; /* recently, by this node */
	/* on this host; running: without the frozen ones */
	size_t containers, containers_running, containers_frozen;
	size_t images; /* 0: unknown */
	/* For a node that is not a manager, or is still joining (state is
	 * NULL). */
	const char *local_state; /* "pending", "locked", ...; NULL: inactive */
	const char *node_addr;
	/* Private addresses that the data path could use instead of a public
	 * one. */
	struct strings private_addrs;
	const char *trouble; /* one sentence, or NULL */
	bool path_untested;  /* it is behind NAT, and trouble may follow */
	const struct control_manager *managers;
	size_t manager_count;
	/* The request whose user will see the problems; NULL means an admin. */
	const struct request *asker;
	/* For a request by the leader itself: the pending revision that it
	 * runs, or the failed revision that it rolls back. Otherwise NULL. */
	const struct stack_entry *record;
	const struct control_secrets *secrets;
	struct control_page *page; /* NULL: lists are written in one piece */
};
struct control_manager {
	const char *node_id, *addr;
};

/* A node whose release does not work with this one. */
struct control_refused {
	const char *node_id, *why;
};
/* Two clocks that differ by more than this are a problem. */
#define CLOCK_SKEW_MAX_MS 60000
#define CLOCK_REMEDY "run a time service on each host: timedatectl set-ntp true"
struct control_clock {
	const char *node_id;
	int64_t lead_ms; /* how far it is ahead of this node's */
};
/* A clone: a host that has a node's identity and is denied access. */
struct control_clone {
	const char *node_id;
	const char *place; /* "HOSTNAME at ADDRESS" */
};

/* Splits a long list, so that the node can answer other requests in between.
 * control_request() writes one piece. While the page is open, call it again
 * with the same request and page, and append the bodies. All pieces show the
 * objects as they were at the first call. */
struct control_page {
	size_t piece;	  /* maximum number of objects per call */
	const void **all; /* the whole list; holds a reference to each */
	size_t count, next;
	bool comma;
};
bool control_page_is_open(const struct control_page *p);
void control_page_fini(struct control_page *p);

struct control_reply {
	bool propose;	 /* apply tx first, then send status and body */
	bool is_amended; /* by the features */
	bool later;	 /* refused for a moment only: decide it again */
	/* If not empty, process the request again once the host has loaded this
	 * time zone. */
	char zone[ZONE_NAME_MAX + 1];
	/* If not 0, nothing has changed yet. Process the request again after
	 * this delay, which is deducted from its "wait" parameter. */
	uint64_t again_ms;
	struct tx tx;
	/* The variables of a deployment or rollback while it is being
	 * processed; NULL leaves them unchanged. */
	const struct variables *variables;
	int status;
	struct buf body;
	char *why; /* of a refusal: its message, without the words of gRPC */
};
void control_reply_fini(struct control_reply *r);

/* Replies {"message":"..."} with this status, as every refused request does. */
void control_error(struct control_reply *r, int status, const char *fmt, ...)
	printf_like(3, 4);

/* Decides r, whose operation is at OP_AT_CONTROL or changes the swarm
 * (core/protocol/op.h). */
void control_request(const struct control_env *env, const struct request *r,
		     struct control_reply *ret);

/* Makes the reply for a proposal that could not be applied. code is the error
 * of state_apply(): 409 for a name in use; 500 and, as Docker, "rpc error: code
 * = Unknown desc = update out of sequence" for a stale version. */
void control_refused(int code, const char *why, struct control_reply *ret);

/* Replies as a new cluster of this release would to a deployment of the stack,
 * if it had the stack's external objects. Changes nothing. */
struct stack;
void control_stack_check(const struct stack *stack, const char *version,
			 struct control_reply *ret);

/* OP_SWARM_INIT has two steps. control_init_read() checks the body (400) and
 * returns what the node has to do. control_init() then creates the first
 * objects of the cluster in one transaction: the cluster, this node as manager
 * and leader, and the networks host, none, bridge and ingress. The reply is the
 * node ID as a JSON string. */
struct init_params {
	/* as in the request */
	const char *listen_addr, *advertise_addr, *data_path_addr;
	bool force_new_cluster;
	/* The SHA-256 of the uploaded backup, in hex; empty: a new cluster. */
	const char *restore;
	bool new_identity;
	/* Data newer than this is not restored: a time, RESTORE_TO_STATE, or 0
	 * for no limit. */
	int64_t restore_to;
	int64_t cert_expiry_ns;
	struct ca_config ca;
	const char *root; /* PEM root of the external CAs; NULL: generate one */
};
bool control_init_read(const struct control_env *env, const struct request *r,
		       struct arena *a, struct init_params *ret,
		       struct control_reply *reply);

#define CLUSTER_KEY_BYTES 32
struct cluster_start {
	const char *node_id, *cluster_id;
	const char *addr, *manager_addr; /* "10.0.0.1", "10.0.0.1:2377" */
	uint64_t raft_id, gossip_port;
	int64_t now_ns, cert_expiry;
	struct strings used_subnets; /* see struct node_object */
	struct root_ca root;
	/* random bytes from a secure generator */
	uint8_t secrets[2 * 16]; /* for the join tokens */
	uint8_t gossip_key[CLUSTER_KEY_BYTES], unlock_key[CLUSTER_KEY_BYTES];
};
void control_init(const struct control_env *env, const struct request *r,
		  const struct cluster_start *start, struct control_reply *ret);

/* OP_SWARM_JOIN: reads and checks the body (400). The strings are allocated in
 * a. */
struct join_params {
	const char *listen_addr, *advertise_addr, *data_path_addr;
	struct strings remote_addrs;
	const char *join_token;
	int availability;
	bool witness;
	bool rejoin; /* no token: the node is a member already, and its
			managers' addresses changed */
};
bool control_join_read(const struct control_env *env, const struct request *r,
		       struct arena *a, struct join_params *ret,
		       struct control_reply *reply);

/* OP_SWARM_UNLOCK: reads the key. Replies 400, or 401 if it is not an unlock
 * key. */
bool control_unlock_read(const struct control_env *env, const struct request *r,
			 uint8_t ret[CLUSTER_KEY_BYTES],
			 struct control_reply *reply);

/* Which root an OP_SWARM_UPDATE needs, in addition to random bytes, before it
 * can be decided. On failure the reply is set. */
enum control_root { ROOT_AS_IS = 1, ROOT_NEW, ROOT_GIVEN };
struct update_params {
	enum control_root root;
	const char *cert, *key; /* ROOT_GIVEN: PEM or NULL, allocated in a */
	/* External CAs that must first sign a test certificate, or NULL. */
	const struct ca_config *untried;
};
bool control_update_read(const struct control_env *env, const struct request *r,
			 struct arena *a, struct update_params *ret,
			 struct control_reply *reply);

/* OP_NETWORK_CONNECT and OP_NETWORK_DISCONNECT: reads and checks the body
 * (400). A manager replies with the ID of the task only. The node that
 * forwarded the request then waits for the task and replies to the client.
 * After CONTROL_ATTACH_LATER it has to retry: the process is still being
 * disconnected from this network. */
#define CONTROL_ATTACH_LATER 409
struct attach_params {
	const char *container; /* for the managers: a process ID */
	struct strings aliases;
	const char *address; /* empty: any */
};
bool control_attach_read(const struct control_env *env, const struct request *r,
			 struct arena *a, struct attach_params *ret,
			 struct control_reply *reply);

/* How many tasks a service has and should have, as "service ls" shows. */
void control_count_tasks(const struct state *state, const struct service *s,
			 struct service_status *ret);

/* Describes a change for GET /events, with data in a. Returns false if the
 * change is not an event. s must already include the change. If s is NULL,
 * replacements of tasks are not detected. */
bool control_event(const struct state *s, const struct change *c,
		   struct now now, struct arena *a, struct api_event *ret);

/* The services of a stack whose logs are read. */
struct log_stack {
	const char *name;	 /* NULL: the logs are not those of a stack */
	struct strings services; /* full names; empty: all services */
	bool is_system;		 /* name is a feature, with system tasks */
};
/* Returns whether a service with this name and these labels is among them. */
bool control_logs_include(const struct log_stack *s, const char *service,
			  const struct kvs *labels);
bool control_logs_include_task(const struct log_stack *s, const struct task *t);

/* For the logs of a stack, a service, a task or the proxies: selects the tasks,
 * ordered by slot and borrowed from the state. Fails by setting ret->status. */
struct log_selection {
	const struct task **tasks; /* allocated in a */
	size_t count;
	const char *service_id; /* NULL for the logs of a task or a stack */
	struct log_stack stack;
	/* With ?removed=1: the names of the services, whose removed tasks are
	 * wanted, too. The services themselves may be gone. */
	struct strings past;
	/* Unless ?earlier=1 is given, select only the tasks of the service with
	 * this ID, and not those of removed services with the same name. May be
	 * NULL. */
	const char *past_id;
	bool tty; /* the tasks write to a terminal: the log has no frames */
};
int control_logs(const struct control_env *env, const struct request *r,
		 struct arena *a, struct log_selection *ret_sel,
		 struct control_reply *ret);

#endif
