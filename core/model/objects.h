/*
 * objects.h - the records of the cluster's state, with the names and units of
 * the Docker Engine API: durations and times in ns, memory in bytes, CPUs in
 * 1e-9. Their field tables are in objects.c.
 *
 * Top-level objects (cluster, node, service, task, network, receipt) begin with
 * struct object. They are immutable once committed, live in one arena each and
 * have a reference count; see object.h.
 */
#ifndef CORE_MODEL_OBJECTS_H
#define CORE_MODEL_OBJECTS_H

#include "core/codec/type.h"
#include "core/model/cluster_spec.h"
#include "core/model/host/policy.h"
#include "core/model/image/former.h"
#include "core/model/object.h"
#include "core/model/proxy/route_maintenance.h"
#include "core/model/proxy/route.h"
#include "core/model/task_spec.h"

/* ---- service ----------------------------------------------------------- */

enum failure_action { FAILURE_PAUSE = 1, FAILURE_CONTINUE, FAILURE_ROLLBACK };
enum update_order { ORDER_STOP_FIRST = 1, ORDER_START_FIRST };

struct update_config {
	uint64_t parallelism; /* 0: all at once */
	int64_t delay_ns;
	int failure_action; /* enum failure_action */
	int64_t monitor_ns; /* 0: the default of 5 s */
	double max_failure_ratio;
	int order; /* enum update_order */
};

enum endpoint_mode { ENDPOINT_VIP = 1, ENDPOINT_DNSRR };
enum port_protocol { PROTO_TCP = 1, PROTO_UDP, PROTO_SCTP };
enum publish_mode { PUBLISH_INGRESS = 1, PUBLISH_HOST };

struct port_config {
	const char *name;
	int protocol; /* enum port_protocol; absent is tcp */
	uint64_t target_port;
	uint64_t published_port; /* 0: any */
	int publish_mode;	 /* enum publish_mode; absent is ingress */
	/* The port's bind address and allow list; see port.h. Empty means all
	 * addresses and all clients. */
	const char *host_ip;
	struct strings allow;
	uint64_t mesh_port; /* only in an endpoint: see port_in_mesh() */
};
struct endpoint_spec {
	int mode; /* enum endpoint_mode */
	LIST_OF(struct port_config) ports;
	struct route_specs routes;
};

struct replicated_mode {
	struct opt_u64 replicas;
};
struct empty {
	char nothing;
};
struct replicated_job_mode {
	struct opt_u64 max_concurrent;
	struct opt_u64 total_completions;
};
/* How the tasks of a service are determined. */
enum mode {
	MODE_REPLICATED = 1, /* a number of tasks */
	MODE_GLOBAL,	     /* one task on each node */
	MODE_REPLICATED_JOB, /* as above, but tasks run until they complete */
	MODE_GLOBAL_JOB,
};
struct service_mode { /* exactly one is set: see mode_of() */
	struct replicated_mode *replicated;
	struct empty *global;
	struct replicated_job_mode *replicated_job;
	struct empty *global_job;
};

struct service_spec {
	const char *name;
	struct kvs labels;
	struct task_spec task;
	struct service_mode mode;
	struct update_config *update;
	struct update_config *rollback;
	struct endpoint_spec *endpoint;
	/* Only in requests: stored specs have them in the task template. */
	LIST_OF(struct network_attachment_config) networks;
};

enum update_state {
	UPDATE_UPDATING = 1,
	UPDATE_PAUSED,
	UPDATE_COMPLETED,
	UPDATE_ROLLBACK_STARTED,
	UPDATE_ROLLBACK_PAUSED,
	UPDATE_ROLLBACK_COMPLETED,
};
struct update_status {
	int state; /* enum update_state */
	int64_t started_at;
	int64_t completed_at;
	const char *message;
	/* The parts of the message; read them by core/model/status.h. */
	const char *reason, *awaited, *waits;
	const char *failed_task, *failure;
};
struct virtual_ip {
	const char *network_id;
	const char *addr; /* CIDR */
};
struct endpoint {
	struct endpoint_spec spec;
	LIST_OF(struct port_config) ports;
	LIST_OF(struct virtual_ip) virtual_ips;
};
struct service_status { /* computed for ?status=true, never stored */
	uint64_t running_tasks;
	uint64_t desired_tasks;
	uint64_t completed_tasks;
};

struct job_status {
	struct version iteration; /* increases with each update */
	int64_t last_execution;
	struct runs *runs; /* internal: run.h; NULL without a schedule */
};

/* The image that a tag resolved to when a spec without a digest was created. */
struct image_pin {
	const char *digest;
	const char *architecture; /* of a loaded image; empty: it is for any */
};

/* A version of a service, with everything needed to create its tasks. */
struct revision {
	struct service_spec spec;
	uint64_t spec_version;
	const char *registry_auth;
	struct image_pin *pin; /* or NULL */
	bool never_ran;	       /* for rollbacks: see homes_never_ran() */
};

struct service {
	struct object head;
	struct service_spec spec;
	struct service_spec *previous_spec;
	struct endpoint endpoint;
	struct update_status *update_status;
	struct service_status *status;
	/* internal: the version of the current spec; tasks record theirs */
	uint64_t spec_version;
	/* internal: sorted IDs of the tasks that a rebalance moves; the updater
	 * replaces them as if their spec were outdated */
	struct strings moving;
	bool moving_restarts; /* internal: they restart, and do not move */
	/* internal: X-Registry-Auth with which nodes pull the image of the
	 * spec, and of the previous one; "": none */
	const char *registry_auth, *previous_registry_auth;
	struct job_status *job; /* NULL: the service is no job */
	/* internal: the last version that worked, until the current one does;
	 * see core/manager/update/fallback.h */
	struct revision *fallback;
	/* internal: for the spec, and for the previous one; or NULL */
	struct image_pin *pin, *previous_pin;
	/* internal: tasks that failed before this time are replaced
	 * immediately */
	int64_t retry_at;
	struct volume_renewal *renewal; /* internal: the last one; or NULL */
	/* internal: the paths of its persistent anonymous volumes */
	struct strings unnamed;
	const char *unnamed_key; /* internal: core/manager/homes/heritage.h */
	/* internal, only with such paths: whether the previous spec never ran;
	 * and whether a rollback has returned to a spec that never ran */
	bool previous_never_ran, never_ran;
	/* If not 0, the time at which a user stopped the service. It gets no
	 * tasks until it is started. See core/manager/stop.c. */
	int64_t stopped_at;
	/* internal: a plain service whose tasks end like those of a job; see
	 * struct stack_service */
	bool is_step;
	bool has_implied_policy;	/* internal; see struct stack_service */
	struct strings ignored_depends; /* internal: until the spec changes */
	/* internal, until the spec changes: the contents of file bundles that
	 * a running task exchanges in place; see core/manager/update/refresh.c
	 */
	struct strings refreshable;
	const char *origin; /* as in struct stack, at its last change */
	/* internal: the grace period that a user gave the tasks which existed
	 * at that time */
	struct opt_i64 stop_timeout_ns;
	int64_t stop_timeout_at;
	/* internal: by slot, the host names that differ from the derived ones;
	 * see core/model/stack/hostname.h */
	struct kvs hostnames;
	struct unconfirmed_ports *unconfirmed; /* internal: access.h; or NULL */
};

/* ---- task -------------------------------------------------------------- */

/* A task's state never decreases. The names and their order are Docker's. */
enum task_state {
	TASK_NEW = 1,
	TASK_ALLOCATED,
	TASK_PENDING,
	TASK_ASSIGNED,
	TASK_ACCEPTED,
	TASK_PREPARING,
	TASK_READY,
	TASK_STARTING,
	TASK_RUNNING,
	TASK_COMPLETE,
	TASK_SHUTDOWN,
	TASK_FAILED,
	TASK_REJECTED,
	TASK_REMOVE, /* only as a desired state */
	TASK_ORPHANED,
};

struct container_status {
	const char *container_id;
	int64_t pid;
	int64_t exit_code;
};
struct port_status {
	LIST_OF(struct port_config) ports;
};
/* Files outside of volumes: see core/model/stack/layer.h. */
struct layer_dir {
	const char *path; /* in the container; it contains them all */
	uint64_t bytes, files;
};
struct layer_dirs {
	struct layer_dir *v;
	uint32_t count;
};
struct task_status {
	int64_t timestamp; /* by the worker's clock */
	int state;	   /* enum task_state */
	const char *message;
	const char *err;
	const char *reason, *awaited; /* see task_why() in status.h */
	struct container_status *container;
	struct port_status ports;
	/* The last log lines of a failed task. They may contain passwords, so
	 * they are never shown publicly. */
	struct strings last_lines;
	/* Computed for the API, never stored: it has not ended, but its node is
	 * down. */
	bool lost;
	/* Internal: */
	const char *applied_by; /* ID of the manager's node */
	int64_t applied_at;	/* by the manager's clock */
	const char *address;	/* of the task, on the egress network */
	const char *health;	/* "", starting, healthy, unhealthy */
	/* the image that the node chose for an unpinned task */
	struct image_pin *pin;
	/* Of a system task's image; may be unknown. */
	const char *image_id;
	int64_t image_built_at;
	struct proxy_status *proxy; /* proxy/proxy.h; or NULL */
	/* The paths of its unnamed volumes, and whether the node keeps them:
	 * see core/protocol/volume/unnamed.h. */
	struct strings unnamed;
	struct strings unnamed_by_mount;  /* those that are not in the image */
	struct strings unnamed_with_data; /* those that hold data at risk */
	bool keeps_unnamed;
	struct layer_dirs layer; /* of a protected task; largest first */
	const char *outdated;	 /* a file that is older in a volume than in the
				    image */
	/* A project file that was changed on both sides, so that the node has
	 * not updated its directory: see core/protocol/volume/seed.h. */
	const char *conflict;
	/* Set by the leader: the node reports the task as running, but it stays
	 * STARTING until a feature has confirmed that it works. */
	bool is_unproved;
	const char *hostname; /* the task's, if its node has applied it */
	int64_t listened_at;  /* 0: not seen yet; see core/agent/listen.c */
	/* When a process of the running task was last killed for memory. */
	int64_t oom_at;
	/* The task's refreshed_at that the node has last acted on, and why the
	 * files have not arrived. */
	int64_t refreshed_at;
	const char *refresh_err;
};

/* A task's attachment to a network. They have the order of the spec, with the
 * ingress network last. */
struct ipam_range { /* as Docker shows it for tasks */
	const char *subnet, *range, *gateway;
};
struct ipam_options {
	struct driver driver;
	LIST_OF(struct ipam_range) configs;
};
struct attached_spec {
	const char *name;
	struct kvs labels;
	struct driver driver;
	bool internal, attachable, ingress;
	struct ipam_options ipam;
	const char *scope;
};
struct attached_network { /* computed for the API, never stored */
	struct object head;
	struct attached_spec spec;
	struct driver driver_state;
	struct ipam_options ipam;
};
struct network_attachment {
	struct attached_network *network;
	struct strings addresses; /* CIDR: one */
	/* Internal: */
	const char *network_id;
	struct strings aliases; /* copied from the spec */
};

struct volume_attachment { /* of cluster volumes, which are not supported yet */
	const char *id;
	const char *source;
	const char *target;
};

/* A volume or folder of its node that a task uses; see volumes.h. */
struct hold {
	const char *name; /* of the volume, or the folder's path */
	const char *id;	  /* of a volume that the node checks; or empty */
	uint64_t epoch;
	bool sole;   /* start only after the previous writers have stopped */
	bool exists; /* a folder that must not be recreated */
};
struct holds {
	struct hold *v;
	uint32_t count;
};
extern const struct type layer_dir_type;
extern const struct type hold_type;

/* When a container without a service is started again. */
enum rerun {
	RERUN_NO = 1,
	RERUN_ON_FAILURE,
	RERUN_ALWAYS,
	RERUN_UNLESS_STOPPED
};

/* The additional fields of a standalone container, as created by "docker run".
 * The managers place and remove it; its node starts and stops it. */
struct standalone {
	int rerun;	     /* enum rerun; absent is no */
	uint64_t reruns_max; /* of ON_FAILURE; 0: no limit */
	bool auto_remove;    /* remove it after it exits */
	bool stdin_once;     /* close stdin when its first client does */
	/* Keep the task for a while after it exits, so that its client can read
	 * the exit status and then remove it. */
	bool lingers;
	bool lingers_if_rejected; /* the same, for the reason */
	/* The client starts the container immediately. If that does not happen,
	 * the client was interrupted, and the node ends the task. */
	bool for_run;
	const char *network; /* the value of its client's --network */
};

struct task {
	struct object head;
	const char *name; /* empty: SERVICE.SLOT.ID, see naming.h */
	struct kvs labels;
	struct task_spec spec;
	const char *service_id; /* empty for an attachment, and with single */
	uint64_t slot;		/* 0 for a global service */
	const char *node_id;
	struct task_status status;
	int desired_state; /* enum task_state */
	LIST_OF(struct network_attachment) networks;
	LIST_OF(struct volume_attachment) volumes;
	/* Internal: */
	uint64_t spec_version; /* the service's when the task was created */
	const char
		*service_name; /* also of a one-off task: task_is_one_off() */
	struct kvs service_labels;
	struct endpoint_spec *endpoint; /* the service's ports at that time */
	struct driver *log_driver; /* the service's, or else the cluster's */
	bool is_restart;	   /* the task that it replaced had exited */
	int64_t running_at;	   /* by the worker's clock; 0: it never ran */
	int64_t routed_at; /* when it last got new routes while it ran; or 0 */
	/* When its spec last got new file bundles while it ran; or 0. */
	int64_t refreshed_at;
	/* delay before it runs; 0: use the policy's */
	int64_t restart_delay_ns;
	/* An update stopped a running task for this one, which therefore counts
	 * towards the update's parallelism until it runs. */
	bool took_turn;
	/* This task, or one that it replaced, counts as a failure of the
	 * update. */
	bool update_failed;
	struct version *job_iteration; /* NULL: the task is not part of a job */
	/* Chosen by the scheduler from what the node has. */
	LIST_OF(struct generic_resource) generic;
	struct standalone *standalone; /* NULL: the task of a service */
	struct holds holds;
	/* The task is stopped because its data is moving. It is replaced
	 * regardless of the restart policy. */
	bool follows_data;
	/* The first task of its container, if it continues one; see
	 * core/model/stack/origin.h. */
	const char *origin;
	/* relieved: the version of the node's spec for which a replacement of
	 * this task was started. relieves: this task is such a replacement. See
	 * core/manager/drain.c. */
	uint64_t relieved;
	bool relieves;
	/* It is prepared while the task that it replaces still runs; see
	 * core/manager/update/standby.h. */
	bool stands_by;
	/* A version that is not known to work has used the data of this
	 * slot. */
	bool is_ahead;
	struct image_pin *pin; /* or NULL */
	/* The ID of the task whose network namespace it shares: see
	 * core/manager/homes/follow.h. */
	const char *owner_id;
	bool keeps_unnamed; /* its node must keep its anonymous volumes */
	/* The same from this time on, for a task that has started without: see
	 * core/manager/homes/rescue.h. 0: never. */
	int64_t rescued_at;
	const char *unnamed_key; /* its service's */
	bool has_implied_policy; /* its service's */
	bool follows_outage;	 /* see depends_wait_after_outage() */
	/* paths; the task fails if one is missing */
	struct strings needs_unnamed;
	/* The feature whose system task it is: core/manager/system. */
	const char *system;
	/* This was the last task of its slot when the service was stopped. It
	 * is replaced when the service is started, regardless of the restart
	 * policy. */
	bool was_stopped;
	struct opt_i64 stop_timeout_ns; /* see task_stop_grace_ns() */
	const char *hostname; /* of its slot; empty: its container's short ID */
};

/* ---- node -------------------------------------------------------------- */

enum node_role { ROLE_WORKER = 1, ROLE_MANAGER };
enum node_availability { NODE_ACTIVE = 1, NODE_PAUSE, NODE_DRAIN };
/* Planned work, after which the host is expected to return. */
enum node_maintenance {
	NODE_REBOOTS = 1, /* "swarm node reboot" has drained it */
	NODE_SHUTS_DOWN,  /* its daemon has announced a shutdown of the host */
};
enum node_state { NODE_UNKNOWN = 1, NODE_DOWN, NODE_READY, NODE_DISCONNECTED };
/* The level of the disk that holds ROOT; see disk_space.h. */
enum disk_level { DISK_FINE, DISK_NEARLY_FULL, DISK_FULL };
/* The level of ROOT/volumes, if that is a pool or another disk. */
enum volumes_level {
	VOLUMES_WITH_ROOT,
	VOLUMES_FINE,
	VOLUMES_NEARLY_FULL,
	VOLUMES_FULL,
};
enum reachability { REACH_UNKNOWN = 1, REACH_UNREACHABLE, REACH_REACHABLE };

struct node_spec {
	const char *name;
	struct kvs labels;
	int role;	  /* desired; enum node_role */
	int availability; /* enum node_availability */
};
struct node_resources {
	int64_t nano_cpus;
	int64_t memory_bytes;
	LIST_OF(struct generic_resource) generic;
};
struct plugin {
	const char *type;
	const char *name;
};
struct engine_description {
	const char *version;
	struct kvs labels;
	LIST_OF(struct plugin) plugins;
};
struct tls_info {
	const char *trust_root;
	struct bytes issuer_subject;
	struct bytes issuer_public_key;
};
struct node_description {
	const char *hostname;
	struct platform platform;
	struct node_resources resources;
	struct engine_description engine;
	struct tls_info tls;
	struct host_policy *policy; /* NULL: everything is allowed */
	struct strings cdi_names;   /* see host/gpus.h */
};
struct node_status {
	int state; /* enum node_state */
	const char *message;
	const char *addr;
	int64_t replaced_at; /* computed for the API, never stored: when the
				first of the waiting tasks is replaced */
	int disk;	     /* enum disk_level, as the node last reported it */
	int volumes_disk;    /* enum volumes_level, likewise */
	const char *reason;  /* the code of message */
};
struct manager_status { /* computed, not stored */
	bool leader;
	int reachability; /* enum reachability */
	const char *addr;
};
/* The address of a node's load balancer on a network that it is attached to. */
struct node_attachment {
	const char *network_id;
	const char *addr; /* CIDR */
};
/* The file system that holds ROOT. All 0: unknown. */
struct disk_space {
	uint64_t total_bytes, used_bytes;
	uint64_t free_bytes; /* without what is reserved for root */
	uint64_t total_inodes, free_inodes;
};
/* A node's current resource usage; for ?usage=true, never stored. */
struct node_usage {
	uint64_t cpu_permille; /* of all its processors */
	uint64_t memory_bytes; /* excluding reclaimable memory */
	uint64_t tasks; /* tasks that have not ended; set by the leader */
	struct disk_space disk;
	struct disk_space volumes; /* all 0: they are on that disk */
	int volumes_level;	   /* enum volumes_level */
	bool has_pool;		   /* a snapshot of a volume takes no room */
};

struct left_slot { /* ran on a node when it was drained */
	const char *service_id;
	uint64_t slot;
};
struct node_object {
	struct object head;
	struct node_spec spec;
	struct node_description description;
	struct node_status status;
	struct manager_status *manager;
	/* Internal: */
	int role;	  /* current role, for its certificates */
	uint64_t raft_id; /* of a manager; 0: not a member of the raft */
	/* "10.0.0.1:2377", where a manager listens. Also set for a manager that
	 * was dropped by force and has not reported since. */
	const char *manager_addr;
	uint64_t gossip_port; /* UDP */
	uint64_t renew;	      /* it renews its certificate when this grows */
	int64_t cert_expiry;  /* of the latest certificate that it got */
	int64_t down_since;   /* wall ns; 0: the node is not down */
	LIST_OF(struct node_attachment) attachments; /* sorted by network ID */
	const char *data_addr; /* for VXLAN; empty: status.addr */
	uint64_t data_mtu;     /* of the device with data_addr; 0: unknown */
	struct strings used_subnets; /* of its links and routes, not ours */
	const char *load_balancer;   /* "ipvs", "nftables"; empty: none */
	uint64_t esp_epoch;    /* of its IPsec associations (fact.h); 0: none */
	uint64_t spec_version; /* as for a service */
	struct node_usage *usage; /* NULL: unknown, or not asked for */
	bool keeps_volumes; /* during its drain: their tasks stop and wait */
	LIST_OF(struct left_slot) left;
	bool brings_back; /* those slots return to it */
	int maintenance;  /* enum node_maintenance, or 0 */
	/* Its proxy closes for a removal, or reopens at this time; or 0. */
	int64_t leaves_until;
	LIST_OF(struct check_verdict) failed_checks; /* see evidence.h */
	/* For a manager: its previous version, until the changes of the upgrade
	 * are accepted. */
	const char *upgraded_from;
	bool has_public_addr; /* on any device, as it last reported */
};

/* ---- cluster ----------------------------------------------------------- */

struct join_tokens {
	const char *worker;
	const char *manager;
};
struct grant {		    /* a limited join token: core/manager/grants.h */
	const char *hash;   /* SHA-256 of the token, in hex */
	int role;	    /* enum node_role */
	int64_t expires_at; /* wall ns; 0: never */
	uint64_t uses, uses_max; /* uses_max 0: no limit, and not counted */
};
struct root_ca { /* keys are DER, certificates PEM
		  * (core/node/member/identity_trust.h)
		  */
	const char *cert;
	struct bytes key;   /* empty: an external CA has it */
	const char *digest; /* as in join tokens */
	/* the issuer in the certificates that it signed, DER */
	struct bytes subject, public_key;
};
struct root_rotation {
	struct root_ca next;
	const char *cross_signed; /* next, signed by the previous root */
};
struct removed_node {
	const char *node_id;
	int64_t until; /* wall ns: when its certificates have expired */
};
struct gossip_key {
	struct bytes secret; /* 32 bytes */
	int64_t made_at;     /* wall ns */
};
struct esp_key {	     /* for encrypted networks */
	struct bytes secret; /* FACT_KEY_BYTES (core/overlay/fact.h) */
	uint64_t tag;	     /* 32 bits; part of the SPIs made from the key */
	int64_t made_at;     /* wall ns */
};
#define DATA_PATH_PORT 4789 /* for VXLAN, if data_path_port is unset */

struct cluster {
	struct object head;
	struct cluster_spec spec;
	struct tls_info tls;
	bool root_rotation_in_progress;
	struct strings default_addr_pool;
	uint64_t subnet_size;
	uint64_t data_path_port;
	struct join_tokens join_tokens;
	/* Internal: */
	struct root_ca root;
	struct root_rotation *rotation; /* NULL: no rotation */
	LIST_OF(struct removed_node) removed;
	struct bytes unlock_key; /* 32 bytes; empty: autolock is off */
	LIST_OF(struct gossip_key) gossip_keys; /* the first one encrypts */
	/* Newest first. The first key is accepted but not used until all nodes
	 * have it, the second one encrypts, and the third is still accepted. */
	LIST_OF(struct esp_key) esp_keys;
	uint64_t forces; /* increases when a manager continues without a quorum
			    by force: core/node/member/force_new_cluster.c */
	struct bytes recovery_key; /* seals backups; empty: none yet */
	/* If not 0, the cluster was restored at held_since from a backup taken
	 * at backup_at, and is on hold (core/api/state_backup.h). */
	int64_t held_since, backup_at;
	/* Set by a restore: the new cluster_incarnation(), and the backup's
	 * incarnation. */
	uint64_t incarnation, former_incarnation;
	int64_t restored_to; /* by --at: no later data is restored; or 0 */
	bool is_rehearsal;   /* it was restored with a new identity */
	struct backup_target *backup_target; /* backup_job.h; or NULL */
	struct kvs system_pins;	    /* of system tasks, by image_pin_write() */
	struct proxy_shared *proxy; /* proxy/proxy.h; or NULL */
	/* It was created by 0.7.0 or later; see proxy_uses_ingress(). */
	bool prefers_ingress;
	struct kept_access *kept_access; /* access.h; NULL before 0.8.0 */
	struct public_dns *public_dns;	 /* proxy/public_dns.h; or NULL */
	struct route_maintenances maintenances;
	struct kvs acknowledged;      /* key of a problem -> its since */
	LIST_OF(struct grant) grants; /* oldest first */
	LIST_OF(struct system_image) system_images; /* system_image.h */
	struct former_images former_images;	    /* oldest first */
	/* The switch from inherited plain text: core/node/encryption.h. */
	bool encryption_is_on_trial, encryption_was_undone;
	const char *encryption_obstacle; /* found by the last test; or empty */
};

/* The reply to an API request that changed something, kept for a while. A
 * client that retries the request with the same key gets this reply, and
 * nothing is done twice. The key is the receipt's ID. */
struct receipt {
	struct object head;
	uint64_t request; /* its hash: other requests cannot use the key */
	uint64_t status;
	struct bytes body;
};

/* ---- network ------------------------------------------------------------ */

struct ipam_config {	      /* as requested; empty: chosen by the allocator */
	const char *subnet;   /* CIDR */
	const char *ip_range; /* CIDR, within the subnet */
	const char *gateway;
	struct kvs auxiliary; /* name -> address that is never allocated */
};
struct network {
	struct object head;
	const char *name;
	struct kvs labels;
	const char *driver; /* overlay; predefined ones: host, null, bridge */
	bool internal;
	bool attachable;
	bool ingress;
	struct kvs options; /* "encrypted", "com.docker.network.driver.mtu" */
	struct ipam_config ipam;
	/* The allocator's choice. If it found none, why has the reason. */
	const char *subnet;  /* CIDR */
	const char *gateway; /* address; unused, as in Docker */
	uint64_t vni;
	const char *why;
	/* For an ingress network that was enlarged: subnets within its own
	 * that other networks had before. None of their addresses is
	 * allocated here. */
	struct strings excluded;
	/* Its stack was removed while tasks still used it: it is deleted when
	 * they have ended, unless a stack that names it is deployed again. */
	bool leaving;
	/* For a network of one host: that node. Each host may have one with the
	 * same name, so unique_name is NODE/NAME. */
	const char *node_id, *unique_name;
	/* The IDs of the networks that its stack last had under this name. */
	struct strings replaces;
};

/* The cluster's login for a registry, and its trust in it. */
struct registry_login {
	struct object head;
	const char *host;	   /* as registry_host() returns it */
	const char *username;	   /* "" for a token */
	const char *registry_auth; /* internal: X-Registry-Auth; "": none */
	bool insecure;		   /* accept any certificate, or none */
	bool mirror;		   /* of Docker Hub */
	const char *ca;		   /* PEM; trusted for this registry only */
};

/* ---- secrets and configs ------------------------------------------------- */

struct content_spec {
	const char *name;
	struct kvs labels;
	/* In requests, and in the API's configs; stored as a struct content. */
	struct bytes data;
	struct driver *driver;	   /* of an external store: refused */
	struct driver *templating; /* "golang": the data is a template */
};
/* A secret or a config. */
struct content_owner {
	struct object head;
	struct content_spec spec;
	const char *content; /* internal: the ID of its current content */
	/* internal: "secret update" has replaced the contents that were made up
	 * to this log index; see core/manager/rotation.h */
	uint64_t rotated_after;
};
/* The data of a secret or config. An update makes a new one; a content that
 * neither its owner nor a service nor a task names is deleted. */
struct content {
	struct object head;
	const char *owner; /* ID of the secret or config */
	bool is_template;
	struct bytes data;
};
#define SECRET_BYTES_MAX 512000	 /* the data is shorter than this */
#define CONFIG_BYTES_MAX 1024000 /* the same */

extern const struct type service_type, task_type, node_type, cluster_type,
	network_type, receipt_type, registry_login_type, secret_type,
	config_type, content_type;
extern const struct type tls_info_type, gossip_key_type, esp_key_type,
	driver_type, healthcheck_type, platform_type, root_ca_type,
	ca_config_type, ipam_config_type;
extern const struct type service_spec_type, task_spec_type, node_spec_type,
	cluster_spec_type, task_status_type, container_spec_type,
	update_config_type, endpoint_spec_type, node_description_type,
	update_status_type, port_config_type, secret_spec_type,
	config_spec_type, generic_resource_type, node_usage_type, mount_type,
	ulimit_type, image_pin_type, revision_type;

extern const struct enum_names task_state_names, mount_type_names, rerun_names,
	restart_condition_names, failure_action_names, update_order_names,
	endpoint_mode_names, port_protocol_names, publish_mode_names,
	update_state_names, node_role_names, node_availability_names,
	node_state_names, reachability_names, mode_names, disk_level_names,
	node_maintenance_names;

#endif
