/*
 * node.h - one node of the cluster as a deterministic state machine.
 *
 * This is the only interface of core/. The driver (swarm.c, or the simulator)
 * passes in events together with the time, carries out the resulting effects in
 * order, and calls again at node_deadline() at the latest. A step never blocks,
 * never fails, and does no I/O.
 */
#ifndef CORE_NODE_NODE_H
#define CORE_NODE_NODE_H

#include "core/agent/runner.h"
#include "core/base/base.h"
#include "core/model/naming.h"
#include "core/model/objects.h"
#include "core/node/disk_batch.h"
#include "core/node/link/peers_link.h"
#include "core/node/member/identity_trust.h"
#include "core/node/supply/order.h"
#include "core/overlay/view.h"
#include "core/protocol/call.h"
#include "core/protocol/registry.h"
#include "core/protocol/request.h"
#include "core/protocol/volume/volume_job.h"

struct doctor_check_body;
struct findings_body;
struct floating_news;
struct floating_order;
struct api_event;
struct names;
struct proxy_parcel;
struct node;

/* The addresses of this host's interfaces, including loopback. */
struct host_addr {
	const char *name; /* "eth0" */
	const char *ip;	  /* "10.0.0.1"; no link-local IPv6 addresses */
	uint32_t mtu;	  /* of the interface */
};
struct host_addrs {
	struct host_addr *v;
	size_t count;
	/* CIDRs that the host's interfaces and routes use, except for the
	 * default route and swarm's own. Networks of the cluster must not
	 * overlap them. */
	const char **used;
	size_t used_count;
};

#define NODE_GOSSIP_PORT 7946 /* UDP, on every node */

/* The request ID under which node_config's first request is answered. */
#define REQUEST_FIRST (UINT64_C(1) << 62)

/* Set in the IDs of requests that the driver makes itself. */
#define REQUEST_SHARE (UINT64_C(1) << 60)

enum event_type {
	EVENT_TICK = 1,	    /* time has passed */
	EVENT_PERSISTED,    /* batch_seq and all earlier batches are on disk */
	EVENT_REQUEST,	    /* an API request; ends with REPLY or STREAM_END */
	EVENT_REQUEST_GONE, /* the client of a request disconnected */
	EVENT_RUNNER,	    /* report from the container runner */
	EVENT_SUPPLY,	    /* report on an EFFECT_SUPPLY */
	EVENT_DESCRIPTION,  /* the description of this host changed */
	EVENT_IMAGES,	    /* the set of local images changed */
	EVENT_VOLUMES,	    /* result of an EFFECT_VOLUMES, or other news */
	/* an event for GET /events; see struct api_event */
	EVENT_API_EVENT,
	EVENT_DISK_USED,  /* the disk that holds ROOT was measured */
	EVENT_USAGE,	  /* the host's processors and memory were measured */
	EVENT_DISK_FULL,  /* the disk is full; unwritten batches are kept */
	EVENT_DISK_SPACE, /* batches can be written again */
	EVENT_RESERVE_SHORT, /* the store cannot renew its reserve of space */
	EVENT_RESERVE_WHOLE, /* the reserve has been restored */
	EVENT_LINK,	     /* report about a link to another node */
	EVENT_TRUST,	     /* result of an EFFECT_TRUST */
	EVENT_GOSSIP,	   /* packet received, or refused by its destination */
	EVENT_LOG_PIECE,   /* part of a log that another node reads */
	EVENT_STREAM_FULL, /* the client of request_id reads too slowly */
	EVENT_STREAM_DRAINED, /* that client has caught up */
	EVENT_ADDRESSES,      /* the host's IP addresses changed */
	EVENT_FLOATING,	      /* news from the link of a floating address */
	EVENT_NETWORK,	      /* progress of the kernel's networks */
	EVENT_DOCTOR_CHECKED, /* exactly one per EFFECT_DOCTOR_CHECK */
	EVENT_PORT,	  /* a port that this node needs was lost or regained */
	EVENT_RESULT,	  /* exactly one per EFFECT_CALL */
	EVENT_PROXY,	  /* how far the proxy is */
	EVENT_HOST_CHECK, /* news of an EFFECT_HOST_CHECK */
	EVENT_UPKEEP,	  /* ends an EFFECT_UPKEEP, unless the program exits */
	EVENT_EXEC, /* a user's command in a container has started or ended */
	EVENT_STOP, /* the daemon should exit; answered by EFFECT_STOPPED */
	EVENT_HOST_DOWN, /* as EVENT_STOP, but the host shuts down, too */
};

/* A decrypted gossip packet. If p is NULL, addr refused a packet (ICMP), or its
 * kernel has answered a GOSSIP_KNOCK. */
struct gossip_packet {
	const char *addr;
	const void *p;
	size_t len;
	bool is_knock;
};

/* Whole frames of a log, multiplexed as in the Docker API. */
struct log_piece {
	uint64_t request_id; /* from EFFECT_LOGS; has REQUEST_REMOTE set */
	const void *p;
	size_t len;
	bool ended;
	bool caught_up; /* of a followed log: only new lines will follow */
};
/* Set in the request ID of an EFFECT_LOGS that serves another node. The log
 * comes back as EVENT_LOG_PIECE; EFFECT_LOGS_STOP ends it. */
#define REQUEST_REMOTE (UINT64_C(1) << 63)

/* Everything that an event points to is borrowed for the node_step() call. Each
 * pointer has a row in inbox.c. */
struct event {
	enum event_type type;
	/* Another event follows immediately, so work may be deferred to it. */
	bool more;
	uint64_t batch_seq;	       /* PERSISTED */
	const struct request *request; /* REQUEST */
	uint64_t request_id; /* REQUEST_GONE, STREAM_FULL, STREAM_DRAINED */
	const struct runner_report *report;	    /* RUNNER */
	const struct supply_report *supply;	    /* SUPPLY */
	const struct node_description *description; /* DESCRIPTION */
	const struct bytes *images; /* IMAGES; as in node_config */
	const struct bytes *given;  /* IMAGES; as in node_config */
	uint64_t image_count;	    /* IMAGES; as in node_config */
	/* VOLUMES. The driver gets no job before its first RESULT_STALE. */
	const struct volume_result *volumes;
	/* API_EVENT: the type, the action, the ID, and the attributes that
	 * belong to the action */
	const struct api_event *api_event;
	const struct node_usage *usage;		    /* USAGE */
	const struct disk_space *disk;		    /* DISK_USED */
	const struct link_report *link;		    /* LINK */
	const struct trust_report *trust;	    /* TRUST */
	const struct gossip_packet *gossip;	    /* GOSSIP */
	const struct log_piece *log_piece;	    /* LOG_PIECE */
	const struct host_addrs *addrs;		    /* ADDRESSES */
	const char *default_addr;		    /* ADDRESSES; NULL: none */
	const struct floating_news *floating;	    /* FLOATING */
	const struct network_progress *network;	    /* NETWORK */
	const struct findings_body *findings;	    /* DOCTOR_CHECKED */
	const struct proxy_report *proxy;	    /* PROXY */
	const struct host_check_result *host_check; /* HOST_CHECK */
	const struct call_result *result;	    /* RESULT */
	const struct upkeep_reports *upkeep;	    /* UPKEEP */
	const struct exec_news *exec;		    /* EXEC */
	const char *trouble; /* PORT: the error; NULL: the port is usable */
};

enum effect_type {
	EFFECT_PERSIST = 1, /* write batch; answered by EVENT_PERSISTED */
	EFFECT_REPLY,	    /* request_id: status and complete JSON body */
	EFFECT_STREAM,	    /* request_id: status 200 and a part of the body */
	EFFECT_STREAM_END,  /* request_id: the body is complete */
	/* request_id: send the logs of these tasks; see struct log_source. */
	EFFECT_LOGS,
	EFFECT_RUNNER, /* order for the container runner */
	EFFECT_PORTS,  /* all host ports that are wanted from now on */
	EFFECT_WIPE,   /* the node left its cluster: delete the store */
	EFFECT_LINK,   /* order for the links to other nodes */
	EFFECT_TRUST,  /* order for keys and certificates */
	EFFECT_GOSSIP, /* order for the gossip socket */
	/* request_id (with REQUEST_REMOTE): log_credit more bytes may be sent;
	 * without credit the log pauses. */
	EFFECT_LOGS_MORE,
	EFFECT_LOGS_STOP, /* request_id (with REQUEST_REMOTE): stop reading */
	/* Unlock the store with unlock_key. On success, replace this node by a
	 * new one and answer request_id with 200; otherwise answer 401 and the
	 * reason. */
	EFFECT_UNLOCK,
	EFFECT_NETWORK, /* all networks that are wanted from now on */
	/* The DNS names for this node's tasks from now on. The driver owns the
	 * reference; see names_unref(). */
	EFFECT_NAMES,
	EFFECT_FLOATING, /* order for a floating address */
	EFFECT_STOPPED,	 /* the program may exit */
	/* Check this host and the paths to other nodes. One check runs at a
	 * time; answered by EVENT_DOCTOR_CHECKED. */
	EFFECT_DOCTOR_CHECK,
	EFFECT_JOURNAL,	   /* write body to the daemon's log */
	EFFECT_SUPPLY,	   /* order for secrets, configs and images */
	EFFECT_VOLUMES,	   /* a job on volumes or paths */
	EFFECT_CALL,	   /* core/protocol/call.h */
	EFFECT_PROXY,	   /* the driver owns a reference to its base */
	EFFECT_HOST_CHECK, /* core/protocol/host_check.h; one run at a time */
	EFFECT_UPKEEP,	   /* a job of an upgrade or a reboot */
};

struct network_wanted {
	const struct fact *facts; /* sorted */
	size_t fact_count;
	/* The difference to the previous one; NULL: unknown. */
	const struct fact_changes *changes;
	/* increases; EVENT_NETWORK reports it once applied. */
	uint64_t generation;
};

/* How a stream's body is written. A client that does not read a JSON stream is
 * disconnected. The other two kinds are logs, whose sender is paused instead
 * (EVENT_STREAM_FULL, EVENT_STREAM_DRAINED). */
enum stream_kind { STREAM_JSON = 1, STREAM_FRAMES, STREAM_RAW };

enum gossip_verb {
	GOSSIP_OPEN = 1, /* listen at addr with keys; repeated to change keys */
	GOSSIP_CLOSE,
	GOSSIP_PACKET,	/* send p to addr */
	GOSSIP_RECEIPT, /* the same, unencrypted; see volumes/lease.h */
	GOSSIP_KNOCK,	/* probe the TCP port at addr */
};
struct gossip_order {
	enum gossip_verb verb;
	const char *addr;
	const void *p;
	size_t len;
	const uint8_t *keys; /* OPEN: key_count keys of 32 bytes */
	size_t key_count;
};

/*
 * A task whose log is to be sent, with the details that mark its lines.
 *
 * After the first EFFECT_LOGS of a request, the driver ends the request, not
 * the node. While a service's logs are followed, further EFFECT_LOGS for the
 * same request add tasks. If there is no task at first, an empty EFFECT_STREAM
 * precedes them. When the service is gone, a last EFFECT_LOGS without sources
 * and without log_endless tells the driver that no task will join, so that it
 * ends the stream after the current ones. If the driver ends a followed stream
 * on its own, it reports that with EVENT_REQUEST_GONE.
 */
struct log_source {
	const char *task_id;
	const char *container_id;
	struct kvs details; /* com.docker.swarm.{node,service,task}.id */
	bool ended;	    /* the log is complete */
};
#define LOG_SOURCES_MAX 1024 /* of one request on one node */
/* The first EFFECT_LOGS of a request may ask for the logs that this node has
 * kept of services (core/agent/kept_logs.h). It then needs no source. */
struct log_past {
	struct strings services; /* their names */
	const char *node_id;	 /* of this node, for the details */
	const char *service_id;	 /* the only one that counts; or empty */
};
struct log_options {
	bool out, err, follow, timestamps, details;
	bool raw;		    /* a terminal's output, without frames */
	int64_t since_ns, until_ns; /* 0: no limit */
	int64_t tail;		    /* number of lines; -1: all */
};

struct effect {
	enum effect_type type;
	const struct batch *batch; /* owned by the driver: batch_free() */
	uint64_t request_id;
	int status;		 /* REPLY: HTTP status */
	enum stream_kind stream; /* STREAM */
	const char *body;	 /* REPLY, STREAM, JOURNAL */
	bool warns;		 /* JOURNAL: log it as a warning */
	size_t body_len;
	const struct log_source *logs; /* LOGS */
	size_t log_count;
	const struct log_past *log_past; /* LOGS; or NULL */
	struct log_options log_options;
	bool log_endless; /* LOGS: more tasks may join (a followed service) */
	uint64_t log_credit; /* bytes; LOGS (REQUEST_REMOTE), LOGS_MORE */
	const struct runner_order *order; /* RUNNER */
	const struct host_port *ports;	  /* PORTS */
	size_t port_count;
	const struct link_order *link_order;	      /* LINK */
	const struct trust_order *trust_order;	      /* TRUST */
	const struct gossip_order *gossip_order;      /* GOSSIP */
	const uint8_t *unlock_key;		      /* UNLOCK: 32 bytes */
	const struct network_wanted *network;	      /* NETWORK */
	const struct floating_order *floating;	      /* FLOATING */
	const struct proxy_parcel *proxy;	      /* PROXY */
	struct names *names;			      /* NAMES */
	const struct doctor_check_body *doctor_check; /* DOCTOR_CHECK */
	const struct supply_order *supply;	      /* SUPPLY */
	const struct volume_job *volume_job;	      /* VOLUMES */
	const struct call_order *call;		      /* CALL */
	const struct host_check_order *host_check;    /* HOST_CHECK */
	const struct upkeep_order *upkeep;	      /* UPKEEP */
};

/* Configuration and stored state at start; see store/store.h. */
struct node_config {
	uint64_t seed;	      /* from getrandom(2), or the simulator's seed */
	const char *version;  /* of the program */
	const char *root_dir; /* shown by `info` */
	const char *runtime;  /* shown by `info`: "runc" */
	/* Properties of the host for `version`, `info` and `init`; may be
	 * NULL. */
	const char *kernel_version, *operating_system, *default_addr;
	const struct node_description *description;
	const char *egress_subnet; /* CIDR; its first address is the gateway */
	const char *load_balancer; /* "ipvs", "nftables"; NULL: none */
	/* Outlives the node; NULL: unknown. */
	const struct registry_ways *registries;
	uint32_t esp_epoch; /* see struct network_progress; 0: none yet */
	/* Raft timeouts for tests; 0: the defaults in raft.h. */
	uint64_t election_ms, heartbeat_ms;
	bool force_new_cluster; /* continue with this manager as the only one */
	uint16_t gossip_port;	/* 0: NODE_GOSSIP_PORT */
	const struct upkeep_reports *upkeep; /* may be NULL */
	const struct stored *stored;
	bool locked; /* the store is encrypted (autolock), stored is NULL */
	/* The keys of all local images (core/model/naming.h) as a sorted array
	 * of uint64_t; NULL: unknown. EVENT_IMAGES reports changes. */
	const struct bytes *images;
	/* The keys of the images and layers that other nodes can get from this
	 * one, in the same form; NULL: it does not share images. */
	const struct bytes *given;
	/* The number of images. An image has one key for each of its names, so
	 * there may be more keys. */
	uint64_t image_count;
	/* The host's addresses; NULL: unknown. EVENT_ADDRESSES reports
	 * changes. */
	const struct host_addrs *addrs;
	/*
	 * An OP_SWARM_INIT or OP_SWARM_JOIN to run at start, or NULL. It is
	 * ignored if the node is in a cluster already, and retried until it
	 * succeeds. Each attempt is answered under REQUEST_FIRST, so that the
	 * driver can log it.
	 */
	const struct request *first;
	bool can_check; /* the driver carries out EFFECT_HOST_CHECK */
};

/* Fails if the stored cluster has an unfinished upgrade from a release that
 * does not work with this one. Call it before anything is written, so that the
 * host can return to that release. */
int node_check_stored(const struct stored *stored, const char *hostname,
		      struct err *e);
/* Copies what it needs: config is borrowed for the call. */
struct node *node_new(const struct node_config *config, struct now now);
void node_free(struct node *n); /* n may be NULL */

void node_step(struct node *n, struct now now, const struct event *ev);
/*
 * Returns false if there is no further effect. The data that an effect points
 * to is valid until the next node_step(), except for the batch, the names and
 * the base of a proxy, which the driver owns.
 */
bool node_next(struct node *n, struct effect *ret);
/* Monotonic ms; UINT64_MAX: none. */
uint64_t node_deadline(const struct node *n);

/* The replicated tables, for reading; NULL if the node has none. Mostly for
 * tests. */
struct state;
const struct state *node_state(const struct node *n);
const char *node_id(const struct node *n); /* NULL: not in a cluster */
/* Returns true if the node leads and has applied all committed entries. */
bool node_is_leader(const struct node *n);

/* The swarm state that the API's _ping reports: "inactive", "pending",
 * "active/manager", "active/worker" or "locked". */
const char *node_swarm_state(const struct node *n);
/* Returns own, which is an X-Registry-Auth or NULL. On a manager, the cluster's
 * logins for the image are added. The result may be in a, which the caller must
 * wipe. */
const char *node_registry_auth(const struct node *n, const char *image,
			       const char *own, struct arena *a);
/* Returns the daemon's trust in registries, and the cluster's. Valid until the
 * next step. */
struct registry_hosts node_registry_hosts(const struct node *n,
					  struct arena *a);
/* The images that tasks on this host use, by name and by ID; allocated in a. */
void node_images_used(const struct node *n, struct arena *a,
		      struct strings *ret);
/* The volumes of the containers on this host, each with its containers;
 * allocated in a. */
void node_volumes_used(const struct node *n, struct arena *a, struct kvs *ret);
/* Returns whether r is a removal that can be undone, of a volume whose tasks
 * have ended, and whose services no longer mount it. */
bool node_volume_ignores_history(const struct node *n, const struct request *r);
/* Returns whether a service names the volume, or may: no manager is in reach.
 */
bool node_volume_is_needed(const struct node *n, const char *name);
/* Returns whether the volume has a standby or backups. Also true until a leader
 * has sent that information. */
bool node_volume_is_protected(const struct node *n, const char *name);
/* Returns whether a container that is running or ready to run mounts the
 * volume. */
bool node_volume_is_mounted(const struct node *n, const char *name);
/* Returns the tasks that must pause for at least needs_ms while the volumes in
 * names are copied. The result is in a. */
struct volume_pause node_volume_pause(const struct node *n,
				      const struct volume_report *names,
				      uint64_t needs_ms, struct arena *a);
/* Returns the order for a snapshot of a volume or path that a client exports,
 * without its source and ID. The leader knows nothing of it. */
struct volume_order node_export_order(const struct node *n, const char *name,
				      const struct kvs *labels);
/* Like node_volume_pause(), for such an order. */
struct volume_pause node_export_pause(const struct node *n,
				      const struct volume_order *o,
				      uint64_t needs_ms, struct arena *a);
/* The orders that let this peer read volumes; valid until the next step. */
struct volume_orders node_volume_offers(const struct node *n, const char *peer,
					struct arena *a);
/* Finds a container of this host by its ID or name. */
struct container_found {
	const char *id;
	const struct task *task;
	bool runs, frozen;
};
bool node_container(const struct node *n, const char *ref,
		    struct container_found *ret);
/* Lists the files of a container that node_container() has found. */
struct container_files;
void node_container_files(const struct node *n, const char *task_id,
			  struct arena *a, struct container_files *ret);
/* request/locate.c: the node that has the container of a request (op_about).
 * Returns false if this node answers itself. The strings are valid until the
 * next step. */
struct node_place {
	const char *node_id, *hostname;
	char addr[NODE_ADDR_MAX];
};
bool node_place_of(const struct node *n, const struct request *r,
		   struct node_place *ret);
/* request/admit.c: these return 0, or the HTTP status of a refusal. The first
 * sets the login and the role of a user's request. The second applies a limited
 * role (core/api/rights), and may change the target to an ID, in a. */
int node_identify(const struct node *n, struct now now, struct request *r,
		  struct arena *a, struct err *e);
int node_admit(const struct node *n, struct request *r, bool has_image,
	       struct arena *a, struct err *e);
/* Returns the name of the object whose ID is the target of r, or otherwise. */
const char *node_target_name(const struct node *n, const struct request *r,
			     const char *otherwise, struct arena *a);
/* The IDs of a node's commands in containers begin with this. */
#define EXEC_PREFIX_LEN 24
void node_exec_prefix(const char *node_id, char ret[EXEC_PREFIX_LEN + 1]);
struct container_uses; /* core/agent/agent.h */
void node_container_uses(const struct node *n, struct arena *a,
			 struct container_uses *ret);
/* Answers OP_CONTAINER_LIST, whose filters must be valid. */
void node_containers(const struct node *n, const struct request *r,
		     struct buf *body);

/* Returns whether r only starts a "stack run" that is already in the audit
 * log. */
bool node_is_step_of_run(const struct node *n, const struct request *r);

#endif
