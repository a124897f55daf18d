/*
 * runner.h - the orders that the agent gives to the container runner, and the
 * runner's reports. The runner (exec/) carries out the orders of a task in
 * their sequence, and decides nothing.
 *
 *   PREPARE -> PREPARED | FAILED | MISSING
 *   START   -> STARTED | FAILED           then, at any time, EXITED
 *   PROBE   -> PROBED                     (health check, while it runs)
 *   FREEZE  -> FROZEN                     (halts its processes while it runs,
 *                                          or resumes them)
 *   LEASE   -> LEASED                     (its supervisor halts it at that
 *                                          time; an old one does not answer)
 *   LOOK    -> UNUSED                     (only if it has no TCP connection)
 *   LISTEN  -> LISTENS                    (only if it listens on a TCP port)
 *   REFRESH -> REFRESHED | MISSING        (updates its project files while it
 *                                          runs; no answer after REMOVE)
 *   STOP    -> EXITED                     (signal, grace, SIGKILL; immediately
 *                                          if the task is not running)
 *   REMOVE  -> REMOVED | FAILED           (stops it if necessary; frees mounts,
 *                                          namespaces, logs and cgroup)
 *   DROP                                  (deletes anonymous volumes)
 *   KEEP                                  (names volumes of the container)
 *   RECORD                                (stores a record among its files,
 *                                          which FOUND reports)
 *
 * A task with an attachment has no container: its process exists already.
 * PREPARE finds the process, START confirms that it is on its networks, STOP
 * takes it off them and leaves it running. There is no PROBE.
 *
 * PORT_LOST may arrive at any time, from the owner of the host ports: a port
 * that the task wants (task_id NULL: the routing mesh) is not available. The
 * container is not touched.
 *
 * MISSING means that the host does not have the task's secrets, configs or
 * image. The node gets them (core/node/supply/supply.h). If it answers PREPARE,
 * the runner has forgotten the task.
 *
 * WAITS arrives between PREPARE and PREPARED if the host is temporarily short
 * of a resource.
 *
 * When the daemon starts, the runner reports FOUND with a phase for each
 * container of the previous daemon, and then SCANNED. Phase GONE: there is a
 * directory, but the supervisor is dead; REMOVE cleans up. Phase FILES: the
 * host was restarted, and only the files on the disk are left; REMOVE them when
 * the logs are not needed any more.
 */
#ifndef CORE_AGENT_RUNNER_H
#define CORE_AGENT_RUNNER_H

#include "core/model/expand.h"
#include "core/model/objects.h"

enum runner_verb {
	RUNNER_PREPARE = 1,
	RUNNER_START,
	RUNNER_PROBE,
	RUNNER_STOP,
	RUNNER_REMOVE,
	RUNNER_FREEZE,
	RUNNER_DROP,
	RUNNER_RECORD,
	RUNNER_LEASE,
	RUNNER_KEEP,
	RUNNER_LOOK,
	RUNNER_LISTEN,
	RUNNER_REFRESH,
};

#define LEASE_ENDLESS UINT64_MAX
/*
 * The request for an extension is LEASE_EXTEND_BYTE and one reference for each
 * lease. The driver appends a random receipt, and encrypts all of it. The
 * supervisor sends that LEASE_EXTEND_AHEAD_MS before the lease expires, until
 * the receipt comes back.
 */
#define LEASE_EXTEND_BYTE 'X'
#define LEASE_REF_BYTES 8
#define LEASE_REFS_MAX 64
#define LEASE_RECEIPT_BYTES 16
#define LEASE_EXTEND_AHEAD_MS 3000
#define LEASE_EXTEND_AGAIN_MS 250

struct runner_order {
	/* PREPARE: the task with its templates expanded. REFRESH: the task. Not
	 * in the field table, so a copy of the order must take its own
	 * reference. */
	const struct task *task;
	/* in the field table */
	int verb; /* enum runner_verb */
	const char *task_id;
	/* PREPARE */
	const char *container_id; /* 64 hex digits */
	const char *name;	  /* of the container, see task_name() */
	const char *hostname;	  /* of the container */
	/* CIDR on the egress network. NULL for the networks "host" and
	 * "none". */
	const char *address;
	const char *gateway; /* of the egress network */
	/* "eth0", or "egress0" if eth0 and following are overlay networks.
	 * NULL: no address. */
	const char *egress_device;
	/* All of its networks are internal: no route out of the cluster. */
	bool internal;
	/* CIDR on its first network, which its own name resolves to. NULL:
	 * address is used. */
	const char *overlay_address;
	const char *nameserver; /* "127.0.0.11"; NULL: the host's */
	const char *network;	/* "host", "none"; NULL: by address */
	/* With the network "none": the task whose network namespace is joined
	 * instead, and that task's process. */
	const char *owner_id;
	int64_t owner_pid;
	uint64_t owner_born;
	const char *node_id, *node_hostname;
	struct kvs labels;	   /* of the container, Docker's own included */
	struct expand_names names; /* for templates of secrets and configs */
	/* The task takes over the writable layer from one of these tasks. A
	 * value is the ID of that task's image, or empty if it is unknown. */
	struct kvs earlier;
	bool is_socket_writer; /* see socket_rights_of() */
	/* PROBE */
	struct strings argv;
	int64_t timeout_ns;
	uint64_t probe_id;
	/* STOP */
	/* "SIGTERM", "TERM" or a number; NULL: the image's */
	const char *signal;
	int64_t grace_ns;
	/* REMOVE: the container's files and logs stay, because it will be
	 * prepared again or is kept */
	bool keep_files;
	/* REMOVE: keep the log under names.service_name (kept_logs.h) */
	bool keep_log;
	bool keep_layer; /* with keep_log: see exec/runner/kept_layer.h */
	uint64_t ran_s;	 /* REMOVE, with kept: how long the task ran */
	/* FREEZE: true to freeze, false to thaw */
	bool frozen;
	/* DROP: names */
	struct strings volumes;
	/* KEEP: the number of each volume in the container, and its name.
	 * REMOVE: the number and path of each that is kept if it has data. */
	struct kvs kept;
	/* RECORD */
	struct bytes record;
	/* LEASE: mono_ms, or LEASE_ENDLESS */
	uint64_t lease_ms;
	/* LEASE: until when the standby at that address can extend it, or 0 */
	uint64_t extension_ms;
	const char *extension_addr;
	struct bytes extension;
};
extern const struct type runner_order_type;
extern const struct enum_names runner_verb_names;

/* The parts of an image's configuration that docker inspect shows. */
struct runner_image {
	const char *id;		 /* sha256:... */
	const char *repo_digest; /* NAME@DIGEST; empty: of no registry */
	struct strings entrypoint, cmd, env;
	const char *user, *working_dir, *stop_signal;
	struct kvs labels;
	struct strings exposed_ports; /* "80/tcp" */
	struct strings volumes;	      /* paths in the container */
	struct healthcheck *healthcheck;
	int64_t created;
};
extern const struct type runner_image_type;

enum runner_event {
	RUNNER_PREPARED = 1,
	RUNNER_STARTED,
	RUNNER_EXITED,
	RUNNER_FAILED,
	RUNNER_PROBED,
	RUNNER_REMOVED,
	RUNNER_FOUND,
	RUNNER_SCANNED,
	RUNNER_PORT_LOST,
	RUNNER_WAITS,
	RUNNER_FROZEN,
	RUNNER_MISSING,
	RUNNER_OOM, /* a process of the container was killed for memory */
	RUNNER_LEASED,
	RUNNER_UNUSED,
	RUNNER_LISTENS,
	RUNNER_HOOKS_ENDED, /* those of post_start, successfully */
	RUNNER_REFRESHED, /* with err or conflict if the files are not there */
};

enum runner_phase {
	RUNNER_PHASE_CREATED = 1,
	RUNNER_PHASE_RUNNING,
	RUNNER_PHASE_EXITED,
	RUNNER_PHASE_GONE,
	RUNNER_PHASE_FILES,
};

struct runner_report {
	enum runner_event event;
	const char *task_id;
	/* PREPARED, FOUND: from the image, for what the spec leaves out */
	const struct healthcheck *image_healthcheck; /* or NULL */
	const char *outdated;		  /* as in struct task_status */
	const char *conflict;		  /* the same */
	const struct runner_image *image; /* NULL: not known */
	/*
	 * PREPARED, STARTED, EXITED, FOUND: the container's init process, whose
	 * namespaces are the container's. 0 in PREPARED: it could not be
	 * created, and START will fail with the reason.
	 */
	int64_t pid;
	uint64_t pid_born;  /* start time in /proc/PID/stat, in ticks */
	int64_t started_at; /* wall clock, ns */
	bool runs_hooks;    /* STARTED, FOUND: HOOKS_ENDED or EXITED follows */
	/* EXITED, and FOUND with RUNNER_PHASE_EXITED */
	int64_t exit_code; /* 128 + n after signal n */
	int64_t finished_at;
	bool oom_killed;
	/* The last lines of the log, if exit_code is not 0 or this is a system
	 * task. */
	struct strings last_lines;
	/* FROZEN: whether the processes are frozen now. PROBED: they were
	 * frozen, so the result is invalid. */
	bool frozen;
	uint64_t lease_ms; /* LEASED */
	/* FAILED, PORT_LOST, WAITS: one sentence. FROZEN: why nothing changed,
	 * or NULL. PROBED: the probe's output, truncated. */
	const char *err;
	bool is_pull; /* WAITS: err is the progress of a pull */
	/* PROBED */
	uint64_t probe_id;
	bool timed_out; /* if false, exit_code is the probe's */
	/* MISSING: the IDs of the missing contents. If none is missing: the
	 * images of large file bundles, and whether the task's own image is
	 * present. */
	struct strings contents, files;
	bool has_image;
	/* FOUND */
	enum runner_phase phase;
	bool has_lease, has_record;
	bool cannot_extend;  /* its supervisor is of an earlier release */
	struct bytes record; /* may be empty or damaged after a power failure */
};
void runner_report_copy(const struct runner_report *r, struct arena *a,
			struct runner_report *ret);

/* A host port and its destination: a task's own (mode=host) or the routing
 * mesh. */
struct host_port {
	const char *task_id;	  /* NULL: the routing mesh */
	const char *service_name; /* for messages */
	int protocol;		  /* enum port_protocol */
	uint16_t published;	  /* never 0: the agent has chosen one */
	uint16_t target;
	const char *address; /* without prefix length */
	const char *host_ip; /* these two: see core/model/port.h */
	struct strings allow;
	/* A public source reaches it even if the host's input rules would
	 * refuse that source. */
	bool bypasses_firewall;
	/* Public sources do not reach it at a public address of the host. They
	 * still do through NAT. */
	bool is_unconfirmed;
};

#endif
