/* task_spec.h - the template of a task, as a part of objects.h. */
#ifndef CORE_MODEL_TASK_SPEC_H
#define CORE_MODEL_TASK_SPEC_H

#include "core/codec/type.h"
#include "core/model/host/config.h"

struct driver {
	const char *name;
	struct kvs options;
};

enum mount_type {
	MOUNT_BIND = 1,
	MOUNT_VOLUME,
	MOUNT_TMPFS,
	MOUNT_NPIPE,
	MOUNT_CLUSTER,
	MOUNT_IMAGE,
};

struct bind_options {
	const char *propagation;
	bool non_recursive;
	bool create_mountpoint;
	bool read_only_non_recursive;
	bool read_only_force_recursive;
};
struct volume_options {
	bool no_copy;
	struct kvs labels;
	const char *subpath;
	struct driver *driver;
};
struct tmpfs_options {
	int64_t size_bytes;
	uint64_t mode;	      /* Go's os.FileMode bits, decimal in JSON */
	struct strings flags; /* further options: "exec", "uid=1000" */
};
struct mount {
	int type; /* enum mount_type */
	const char *source;
	const char *target;
	bool read_only;
	const char *consistency;
	struct bind_options *bind;
	struct volume_options *volume;
	struct tmpfs_options *tmpfs;
};

struct healthcheck {
	struct strings test; /* empty: the image's; or NONE, CMD, CMD-SHELL */
	int64_t interval_ns;
	int64_t timeout_ns;
	int64_t start_period_ns;
	int64_t start_interval_ns;
	int64_t retries;
};

struct dns_config {
	struct strings nameservers;
	struct strings search;
	struct strings options;
};

struct ulimit {
	const char *name;
	int64_t soft;
	int64_t hard;
};

/* A secret or config that a task uses, as a file in its container. */
struct content_file {
	const char *name;      /* a path; for secrets below /run/secrets */
	const char *uid, *gid; /* numbers */
	uint64_t mode;	       /* decimal in JSON */
};
struct content_ref {
	struct content_file *file;
	struct empty *runtime; /* of configs: not mounted */
	const char *id, *name; /* of the secret or config */
	/* Internal: the ID of the content (struct content) that the spec was
	 * made with. The secret may have a newer one. */
	const char *content;
	bool is_parcel; /* internal: that content is one; see parcel.h */
	bool is_seed;	/* internal: and it is not mounted; see seed.h */
};

struct credential_spec { /* for Windows: refused */
	const char *config, *file, *registry;
};
struct selinux_context {
	bool disable;
	const char *user, *role, *type, *level;
};
struct seccomp_opts {
	const char *mode;     /* "default", "unconfined", "custom" */
	struct bytes profile; /* JSON, of mode "custom" */
};
struct apparmor_opts {
	const char *mode; /* "default", "disabled" */
};
struct privileges {
	struct credential_spec *credential_spec;
	struct selinux_context *selinux;
	struct seccomp_opts *seccomp;
	struct apparmor_opts *apparmor;
	bool no_new_privileges;
};

/* A command that runs in the container after its start, or before its stop. */
struct container_hook {
	struct strings command;
	const char *user, *dir; /* empty: the container's */
	struct strings env;	/* "K=V"; added to the container's */
};
struct container_hooks {
	struct container_hook *v;
	uint32_t count;
};
#define CONTAINER_HOOKS_MAX 100 /* of each kind */

struct container_spec {
	const char *image;
	struct kvs labels;
	struct strings command; /* the entry point */
	struct strings args;
	const char *hostname;
	struct strings env; /* "K=V" */
	const char *dir;
	const char *user;
	struct strings groups;
	const char *stop_signal;
	bool tty;
	bool open_stdin;
	bool read_only;
	LIST_OF(struct mount) mounts;
	struct opt_i64 stop_grace_period_ns;
	struct healthcheck *healthcheck;
	struct strings hosts; /* "ip name ..." */
	struct dns_config *dns;
	int init; /* enum tristate */
	struct kvs sysctls;
	struct strings capability_add;
	struct strings capability_drop;
	LIST_OF(struct ulimit) ulimits;
	int64_t oom_score_adj;
	const char *isolation;
	struct privileges *privileges;
	LIST_OF(struct content_ref) secrets, configs;
	/* Internal: see core/cert/mounts.h. */
	LIST_OF(struct content_ref) certs;
	struct host_config *host; /* see host_config_of() */
	struct container_hooks post_start, pre_stop;
	bool is_isolated; /* internal: see core/api/isolation.h */
};

struct resource_limits {
	int64_t nano_cpus;
	int64_t memory_bytes;
	int64_t pids;
};
/* A generic resource of a node, such as a GPU: either a count or a name.
 * Exactly one is set. */
struct named_resource {
	const char *kind, *value;
};
struct discrete_resource {
	const char *kind;
	int64_t value;
};
struct generic_resource {
	struct named_resource *named;
	struct discrete_resource *discrete;
};
struct resource_reservations {
	int64_t nano_cpus;
	int64_t memory_bytes;
	LIST_OF(struct generic_resource) generic;
};
struct resource_requirements {
	struct resource_limits *limits;
	struct resource_reservations *reservations;
	struct opt_i64 swap_bytes, memory_swappiness;
};

enum restart_condition { RESTART_NONE = 1, RESTART_ON_FAILURE, RESTART_ANY };

struct restart_policy {
	int condition; /* enum restart_condition */
	struct opt_i64 delay_ns;
	struct opt_u64 max_attempts;
	struct opt_i64 window_ns;
};

struct spread {
	const char *descriptor;
};
struct preference {
	struct spread *spread;
};
struct platform {
	const char *architecture;
	const char *os;
};
struct placement {
	struct strings constraints;
	LIST_OF(struct preference) preferences;
	uint64_t max_replicas;
	LIST_OF(struct platform) platforms;
};

struct network_attachment_config {
	const char *target; /* a network's ID (the API also accepts names) */
	struct strings aliases;
	struct kvs driver_opts;
	const char *address; /* internal: address requested for an attachment;
				empty: any */
	/* A service's virtual address on this network; empty: any. */
	const char *virtual_ip;
	/* Names for this task alone: alias -> name on the network. */
	struct kvs links;
	/* With the network none: the name of the service whose network
	 * namespaces the tasks share. */
	const char *service;
};

/* Connects a process that belongs to no service to a network. */
struct attachment_spec {
	const char *container_id; /* its process ID on the node */
};

/* Has either a container or, with the runtime "attachment", an attachment. */
struct task_spec {
	struct container_spec *container;
	struct resource_requirements *resources;
	struct restart_policy *restart;
	struct placement *placement;
	LIST_OF(struct network_attachment_config) networks;
	struct driver *log_driver;
	uint64_t force_update;
	const char *runtime; /* "container" */
	struct attachment_spec *attachment;
};

#endif
