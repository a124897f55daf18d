/*
 * system.h - system tasks: containers in which the cluster runs a program for a
 * feature of its own, such as restic for backups.
 *
 * Such a task belongs to no service, and is not listed unless a client asks for
 * it. Unless it is a server, it runs once. It uses the network of the node that
 * its feature has chosen, even if that node is paused or drained. Its status
 * has the last lines of its log, also after a success. It stays until its
 * feature removes it.
 */
#ifndef CORE_MANAGER_SYSTEM_SYSTEM_H
#define CORE_MANAGER_SYSTEM_SYSTEM_H

#include "core/protocol/op.h"
#include "core/protocol/system_task.h"
#include "core/state/state.h"

#define SYSTEM_OWN_IMAGE "swarm/whoami" /* contains only this binary */

struct plan;

struct system_task {
	const char *feature; /* "backup" */
	const char *node_id;
	struct container_spec container;
	int64_t memory_bytes; /* 0: no limit */
	/* Becomes the file SYSTEM_ORDER, by the same way as a secret. */
	struct bytes order;
	/* The task is a server, which its node restarts while no manager is
	 * reachable. */
	bool lasts;
	struct image_pin *pin; /* NULL: the last pin that worked */
};

/* The result is valid until the next mount is added. */
struct mount *system_mount(struct system_task *s, const char *source,
			   const char *target, struct arena *a);
/* Adds SYSTEM_SOCKET. only is 0 for all operations. */
void system_mount_api(struct system_task *s, enum op only, struct arena *a);
/* Returns the new task's ID. */
const char *system_start(struct plan *p, const struct system_task *s);

/* Starts a system task that runs a shell command in the task in, and ends with
 * the command's status. Returns its ID. */
const char *system_exec(struct plan *p, const char *feature,
			const struct task *in, const char *command);

char *system_task_name(const char *feature, const char *id, struct arena *a);

/* Removes the tasks of the feature, except those with these IDs. */
void system_sweep(struct plan *p, const char *feature,
		  const struct strings *kept);

/* Returns the task of the node's proxy, which may have ended; or NULL. */
const struct task *proxy_task_on(const struct state *s, const char *node_id);
/* A node's last two proxies that have crashed, while they are kept; or NULL. */
struct proxy_crashes {
	const struct task *last, *previous;
};
struct proxy_crashes proxy_crashes_on(const struct state *s,
				      const char *node_id);
/* Returns whether the proxy of another node than n serves, and is staying. */
bool proxy_has_relief(const struct state *s, const struct node_object *n);
/* Returns whether n's proxy should leave before the node is removed. */
bool proxy_must_leave(const struct state *s, const struct node_object *n,
		      int64_t now_ns);

#endif
