/*
 * order.h - the file RUN/tasks/ID/order: everything needed to create a task's
 * container. The daemon writes it, and the process that prepares the container
 * reads it. It is a record with a field table, so that daemon and shim can be
 * of different versions.
 */
#ifndef EXEC_OCI_ORDER_H
#define EXEC_OCI_ORDER_H

#include "core/model/expand.h"
#include "core/model/objects.h"

#define ORDER_BYTES_MAX (4U << 20)

/* The image's configuration when the task was prepared. */
struct order_image {
	const char *id;
	const char *reference, *repo_digest;
	struct strings layers; /* directories, lowest layer first */
	struct strings entrypoint, cmd, env;
	const char *user, *working_dir, *stop_signal;
	struct strings volumes; /* paths in the container */
	struct healthcheck *healthcheck;
	struct kvs labels;
	struct strings exposed_ports;
	int64_t created; /* wall ns */
};

struct order {
	const char *task_id;
	const char *container_id;
	const char *name;
	const char *hostname;
	const char *network; /* "host", "none", or "" for the egress bridge */
	const char *bridge;
	const char *address; /* CIDR notation */
	const char *gateway;
	const char *device; /* device name in the container; empty: eth0 */
	bool internal;	    /* has only its overlay networks */
	/* CIDR notation; its hostname resolves to this */
	const char *overlay_address;
	const char *nameserver; /* empty: use the host's servers */
	/* See struct runner_order. */
	const char *owner_id;
	int64_t owner_pid;
	uint64_t owner_born;
	const char *root;
	const char *run;
	const char *runtime;
	const char *self;
	const char *cgroup_parent; /* see cgroups.h */
	struct kvs labels;
	struct task_spec spec;
	struct driver *log_driver;
	struct order_image image;
	LIST_OF(struct order_image) files; /* of LABEL_FILES */
	struct expand_names names; /* for templates of secrets and configs */
	/* The volumes that the image declares stay when the container is
	 * removed: it belongs to no service. */
	bool keeps_volumes;
	bool keeps_unnamed;    /* as in struct task */
	bool is_socket_writer; /* see socket_rights_of() */
	const char *system;    /* as in struct task */
	struct holds holds;
	struct host_policy *policy; /* NULL: everything is allowed */
	struct strings cdi_folders;
};

extern const struct type order_type;

int order_write(const char *path, const struct order *o, struct err *e);
/* ret is allocated in a. */
int order_read(const char *path, struct arena *a, struct order *ret,
	       struct err *e);

/*
 * Computes the command line: the service's command replaces the image's entry
 * point and drops the image's cmd; the service's args replace the image's cmd.
 * Fails with -EINVAL if the result is empty.
 */
int order_argv(const struct order *o, struct arena *a, struct strings *ret,
	       struct err *e);

/* Returns "/swarm" if the order was written by a release without this field. */
const char *order_cgroup_parent(const struct order *o);

/* Returns the service's stop signal, or the image's, or SIGTERM. */
int order_stop_signal(const struct order *o);

#endif
