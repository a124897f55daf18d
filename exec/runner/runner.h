/*
 * runner.h - the containers of a daemon. Carries out orders
 * (core/agent/runner.h) through one "swarm shim" process per container, and
 * reports their results.
 *
 * Each task has the directory RUN/tasks/ID (mode 0700, on a tmpfs by default)
 * with its order, bundle, socket and state. Logs and the writable layer are in
 * ROOT/containers/ID. The shim does everything that may block (mounts,
 * namespaces, runc) and outlives the daemon; runner_scan() finds the existing
 * ones.
 */
#ifndef EXEC_RUNNER_RUNNER_H
#define EXEC_RUNNER_RUNNER_H

#include "core/agent/runner.h"
#include "core/base/err.h"
#include "exec/os/net_hooks.h"

struct ev_loop;
struct images;
struct runner;

struct shim_extension;

struct runner_config {
	const char *root;    /* directory ROOT */
	const char *run;     /* directory RUN */
	const char *runtime; /* path of runc or crun */
	const char *self;    /* path of this program */
	const char *bridge;  /* name of the egress bridge */
	/* These two are borrowed until the runner is closed. */
	struct host_policy *policy; /* NULL: everything is allowed */
	struct strings cdi_folders;
	struct ev_loop *loop;
	struct images *images;
	/* Called from the loop. The report is valid during the call only. */
	void (*report)(void *ctx, const struct runner_report *r);
	/* Gets a container's connection to the API, and owns it. */
	void (*client)(void *ctx, int fd);
	/* Encrypts the extension of a lease, or returns false. May be NULL. */
	bool (*seal)(void *ctx, const struct runner_order *o,
		     struct shim_extension *ret);
	/* Returns 1 if the process's network namespace accepts TCP connections,
	 * 0 if not, or -errno. May be NULL without RUNNER_LISTEN. */
	int (*listens)(int64_t pid, struct err *e);
	void *ctx;
};

int runner_open(const struct runner_config *config, struct runner **ret,
		struct err *e);
/* Reports RUNNER_FOUND for each existing container, then RUNNER_SCANNED. */
void runner_scan(struct runner *r);
/* order is borrowed for the call. Failures are reported later. */
void runner_order(struct runner *r, const struct runner_order *order);
/* Sets the size of a container's terminal: "HEIGHT WIDTH". */
void runner_resize(struct runner *r, const char *task_id, const char *size);
/* Sends SHIM_HOLD with fd, which is borrowed. Fails with -ENOTSUP if the shim
 * is too old, and with -EAGAIN if it is gone. */
int runner_hold(struct runner *r, const char *task_id, int fd,
		uint64_t limit_ms);
/* Frees r. Containers and shims continue. */
void runner_close(struct runner *r);

/* The supervisor, "swarm shim DIR"; argv[0] is "shim". */
int shim_main(int argc, char **argv, const struct net_hooks *net);

#endif
