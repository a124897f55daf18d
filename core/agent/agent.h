/*
 * agent.h - the worker part of a node. Takes the assignments of the managers,
 * gives orders to the container runner, and reports the states of the tasks. It
 * does not see the managers' tables, and keeps containers running while no
 * manager is reachable.
 *
 * Assignments arrive from the dispatcher as a full set, then as differences.
 * The calls are the same whether the manager is this process or a remote one.
 */
#ifndef CORE_AGENT_AGENT_H
#define CORE_AGENT_AGENT_H

#include "core/agent/runner.h"
#include "core/model/naming.h"
#include "core/base/base.h"
#include "core/protocol/api_event.h"
#include "core/protocol/request.h"
#include "core/overlay/view.h"
#include "core/protocol/volume/volume_report.h"

/* longest wait for peers to stop connecting before a task is stopped */
#define AGENT_DRAIN_MS 2000

struct access_orders;
struct agent;

/* Containers may use the live copy until the lease expires; see
 * core/node/volumes/lease.h. */
struct volume_lease {
	const char *name;
	uint64_t until_ms; /* 0: no lease since the daemon started */
	/* The standby can extend a short lease until then; otherwise 0. */
	uint64_t extension_ms;
	char standby_addr[NODE_ADDR_MAX];
	uint8_t ref[LEASE_REF_BYTES];
};

/* The copies and orders against which gate.c checks the volumes of a task. */
struct volume_gate {
	bool known; /* the disk was read */
	struct volume_report report;
	bool has_orders;    /* since the daemon started */
	bool awaits_orders; /* no orders yet, but they may arrive shortly */
	struct volume_orders orders;
	struct strings busy; /* volumes that are being changed */
	LIST_OF(struct volume_lease) leases; /* one for each guard */
};

struct agent_config {
	uint64_t *rand_state;
	const char *node_id;
	const struct node_description *description; /* for templates */
	/* IPv4 CIDR. The first host address is the gateway, the last one
	 * belongs to the ingress namespace (see view.h). */
	const char *egress_subnet;
	const char *root_dir; /* where the volumes are */
	/* Borrowed; outlives the agent. NULL: this node is in no cluster. */
	struct view *view;
	const struct volume_gate *gate; /* borrowed; NULL: nothing is checked */
	const struct access_orders *access; /* borrowed; NULL: no exceptions */
};

struct agent *agent_new(const struct agent_config *config, struct now now);
void agent_free(struct agent *a);
/* Call when the node joins or leaves a cluster. Takes over the containers of
 * the previous agent, whose output must have been read. */
void agent_take_over(struct agent *a, struct agent *from);

/* Loads one row of TABLE_WORKER. At start, before any other call. */
int agent_load(struct agent *a, const char *task_id, const void *row,
	       size_t len, struct err *e);

/* Replaces all assignments: tasks that are not in set are stopped and removed.
 * Containers without a service are kept, unless their user has removed them.
 * Tasks are borrowed for the call; the agent takes its own references. */
void agent_assign_all(struct agent *a, const struct task *const *set,
		      size_t count, struct now now);
void agent_assign(struct agent *a, const struct task *t, struct now now);
void agent_unassign(struct agent *a, const char *task_id, struct now now);

void agent_report(struct agent *a, const struct runner_report *r,
		  struct now now);
void agent_tick(struct agent *a, struct now now);
/*
 * Tells the agent whether this node has lost contact with all managers. While
 * it has, the agent restarts tasks itself, by their restart policy; the status
 * of a restarted task stays RUNNING. When a manager is back, a task that still
 * waits for its restart delay is reported as ended, and the managers restart
 * it; a restart that has already begun continues.
 */
void agent_alone(struct agent *a, bool alone, struct now now);
/*
 * Called without contact to a manager, for a task whose last status was never
 * delivered. If that status was the task's end and its policy restarts it, the
 * agent restarts it here and returns true: the status is obsolete.
 */
bool agent_restart_unreported(struct agent *a, const char *task_id,
			      struct now now);
/* Reports the status of every task again, for a new leader. */
void agent_report_all(struct agent *a, struct now now);
/* Returns the image that t runs on this node, with the digest of its pin. */
const char *agent_image_of(const struct agent *a, const struct task *t,
			   struct arena *arena);
/* Returns the task if it is waiting after a RUNNER_MISSING report, or NULL. */
const struct task *agent_awaiting_contents(const struct agent *a,
					   const char *task_id);
/* Prepares a task again after RUNNER_MISSING. pull_error is NULL if no pull was
 * tried, and "" if it succeeded. If the image is still missing after a pull,
 * the task is rejected. */
void agent_supplied(struct agent *a, const char *task_id,
		    const char *pull_error, struct now now);
/*
 * Call when the view's facts were passed to the kernel's thread for the first
 * time, and after each change: tasks that wait for a network may continue, and
 * the routing mesh may have other ports.
 */
void agent_networks(struct agent *a, struct now now);
/* Reports how far the kernel has applied the view's facts, as a generation (see
 * view_generation()). Tasks whose networks are complete may start. */
void agent_plugged(struct agent *a, const struct network_progress *progress,
		   struct now now);
/*
 * Starts or stops a container for a client. The container of a service can only
 * be stopped; the managers replace it by its restart policy. A container
 * without a service is started and stopped as often as clients ask.
 */
enum agent_command { AGENT_START = 1, AGENT_STOP, AGENT_RESTART };
void agent_command(struct agent *a, const char *task_id,
		   enum agent_command command, const char *signal,
		   int64_t grace_ns, struct now now);
/* Removes the container of a service's task, or one that is unknown to the
 * managers, once it has ended. The task stays. */
void agent_discard(struct agent *a, const char *task_id, struct now now);
/* Sends a signal to a running container. */
void agent_signal(struct agent *a, const char *task_id, const char *signal,
		  struct now now);
/* Freezes or thaws all processes of a running container. */
void agent_freeze(struct agent *a, const char *task_id, bool frozen,
		  struct now now);
/* The state that clients wait for. The texts are valid until the next call. */
struct container_look {
	bool standalone; /* it has no service */
	bool unknown;	 /* .. and the managers no longer know it */
	bool runs;	 /* or waits for a restart */
	bool is_up, frozen;
	int64_t started_at, finished_at, exit_code;
	const char *err; /* why it did not start; or "" */
	/* The number of completed agent_freeze() calls, and the last error or
	 * NULL. */
	uint64_t freezes;
	const char *freeze_err;
};
struct ended_container {
	const char *task_id, *id;
	int64_t created_at;
	struct kvs labels; /* until the agent's next step */
};
struct ended_containers {
	struct ended_container *v;
	uint32_t count;
};
/* Lists the containers that have ended, or never ran. In arena. */
struct ended_containers agent_ended(const struct agent *a, struct arena *arena);
/* Returns false if this node does not have the task. */
bool agent_look(const struct agent *a, const char *task_id,
		struct container_look *ret);

/* All nodes have stopped sending new connections to this task: it may be
 * stopped. */
void agent_drained(struct agent *a, const char *task_id, struct now now);
uint64_t agent_deadline(struct agent *a); /* mono_ms */

/*
 * The agent's orders. Call agent_next() until it returns false, after each call
 * above; a result is valid until the next such call. An AGENT_ORDER that starts
 * something follows the AGENT_ROW that records it: the node must pass the order
 * on only when that row is on the disk.
 */
enum agent_out_type {
	AGENT_ORDER = 1, /* for the container runner */
	/* write row as task_id's row of TABLE_WORKER; NULL: delete it */
	AGENT_ROW,
	AGENT_STATUS, /* report this status to the managers */
	AGENT_PORTS, /* the wanted host ports have changed, see agent_ports() */
	AGENT_API_EVENT, /* send this to clients that follow events */
	/* The managers no longer know the container with this name. The name is
	 * NULL if the container's record is damaged. */
	AGENT_KEPT,
};
struct agent_out {
	enum agent_out_type type;
	const struct runner_order *order;
	const char *task_id;
	const char *name;
	const void *row;
	size_t row_len;
	const struct task_status *status;
	const struct api_event *api_event;
};
bool agent_next(struct agent *a, struct agent_out *ret);

/* The host ports wanted now, by tasks and by the routing mesh. Fills in up to
 * max of them and returns how many there are. */
size_t agent_ports(const struct agent *a, struct host_port *ret, size_t max);
/* Call after a change of agent_config.access. */
void agent_access_changed(struct agent *a, struct now now);

/*
 * Answers OP_CONTAINER_LIST and OP_CONTAINER_INSPECT: writes the JSON that
 * docker ps and docker inspect read, and returns the HTTP status. A container
 * is found by its ID, a unique prefix of it, or its name; agent_container()
 * also accepts the ID of its task. Returns NULL if there is none.
 */
int agent_containers(const struct agent *a, const struct request *r,
		     struct now now, struct buf *body);
const struct task *agent_container(const struct agent *a, const char *ref,
				   const char **ret_container_id);
struct agent_tasks {
	const struct task **v;
	size_t count;
};
/* See core/protocol/socket_scope.h. The list also includes the containers of
 * the given tasks that run on other nodes. */
int agent_containers_with(const struct agent *a, const struct request *r,
			  struct agent_tasks tasks, struct now now,
			  struct buf *body);
/* Builds the event for a task on another node that has started or stopped
 * running. Returns false if there is no event. before and after may be NULL. */
bool agent_remote_event(const struct agent *a, const struct task *before,
			const struct task *after, struct arena *arena,
			struct api_event *ret);
/* Adds the attributes that Docker gives each event of this container to n,
 * which has an action. Returns false if there is no such container. */
bool agent_describe(const struct agent *a, const char *container_id,
		    struct arena *arena, struct api_event *n);
struct container_counts {
	size_t all, running, frozen; /* running: without the frozen ones */
};
struct container_counts agent_count(const struct agent *a);
/* Returns whether the container is on the network, which is given by name or
 * ID. */
bool agent_is_on(const struct agent *a, const char *task_id,
		 const char *network);
/* Returns whether one of the task's networks has not reached this node yet. */
bool agent_awaits_network(const struct agent *a, const char *task_id);
/* Returns NULL if this node does not have the task. */
const struct task_status *agent_status(const struct agent *a,
				       const char *task_id);
/* Returns true if nothing writes to the task's log any more. */
bool agent_has_ended(const struct agent *a, const char *task_id);

/* Lists the images of all tasks that have not ended: by the name in the task's
 * spec and, if known, also by ID; and the images that kept writable layers are
 * based on. The strings are in arena. */
void agent_images(const struct agent *a, struct arena *arena,
		  struct strings *ret);

/* Lists the contents (core/model/secret_data.h) of all tasks that have not
 * ended. */
void agent_contents(const struct agent *a, struct arena *arena,
		    struct strings *ret);

/* Lists the volumes of all containers of this host, ended ones too. Each key is
 * a volume, its value the names of the containers that use it. In arena. */
void agent_volumes(const struct agent *a, struct arena *arena, struct kvs *ret);
/* Returns whether the volume is used only by service tasks that have ended. */
bool agent_volume_is_history(const struct agent *a, const char *name);
/* The sources of a container's files, other than its writable layer. In arena.
 */
struct container_files {
	const char *image_id; /* or NULL */
	/* The bind mounts and whole volumes, each with a path as its source. */
	struct mount *binds;
	uint32_t bind_count;
	struct kvs anonymous; /* as the volumes of struct layer_task */
};
void agent_container_files(const struct agent *a, const char *task_id,
			   struct arena *arena, struct container_files *ret);
/* Returns whether a container may write to the volume, now or without a
 * further check of the gate. */
bool agent_uses_volume(const struct agent *a, const char *name);
/* Adds the IDs of the tasks that may be writing to the volume or folder.
 * Returns a number that changes whenever such a task starts. */
uint64_t agent_writers(const struct agent *a, const char *name,
		       struct arena *arena, struct strings *to);
/* Orders the given tasks to stop because the host is shutting down, without
 * changing their state. Returns the longest grace period in ms. */
uint64_t agent_stop_writers(struct agent *a, const struct strings *tasks,
			    struct now now);
/* Returns whether the supervisors of all the volume's writers have confirmed a
 * lease. */
bool agent_enforces_lease(const struct agent *a, const char *name);
/* Returns whether tasks with routes run here, and the leases of all have
 * expired. */
bool agent_routes_are_fenced(const struct agent *a, uint64_t now_ms);
/* Returns whether all of these supervisors can extend a short lease. */
bool agent_extends_lease(const struct agent *a, const char *name);
/* Retries the tasks that are waiting for their volumes, and forwards the leases
 * to the supervisors. */
void agent_gate_changed(struct agent *a, struct now now);
/* Sets whether the next removal of this container also removes its volumes
 * without a name, as "docker rm -v" does. */
void agent_drop_volumes(struct agent *a, const char *task_id, bool drop);

/* A container as "docker ps -a" shows it. All strings are in the caller's
 * arena. */
struct container_use {
	const char *id, *name, *image;
	const char *image_id;	       /* or NULL */
	const char *state;	       /* "running", "exited" ... */
	const char *task_id, *service; /* service: "" if it has none */
	int64_t pid;		       /* 0: it does not run */
	int64_t created_at;	       /* wall clock, ns */
	bool unknown;		       /* to the managers */
	bool is_system;
};
struct container_uses {
	struct container_use *v;
	uint32_t count;
};
void agent_container_uses(const struct agent *a, struct arena *arena,
			  struct container_uses *ret);

/* The tasks of the service with this name that have a container, but should no
 * longer run. The list is in arena; the tasks are borrowed. */
struct agent_tasks agent_unwanted(const struct agent *a, const char *service,
				  struct arena *arena);

/* The tasks of services that have a container, and the one-off tasks that run.
 */
struct agent_tasks agent_evictable(const struct agent *a, struct arena *arena);
/* Fails a task from agent_evictable() because it is filling the disk. If the
 * task belongs to a service, its container is also removed. */
void agent_evict(struct agent *a, const char *task_id, struct now now);

/* A task whose files are measured; see core/protect/layers.h. */
struct layer_task {
	const char *id;
	bool has_layer;	    /* measure its writable layer */
	struct kvs volumes; /* the number and path of each anonymous one */
	/* In a result, volumes has only those with data. */
	struct layer_dirs dirs;
};
struct layer_tasks {
	struct layer_task *v;
	uint32_t count;
};
/* Counts the containers of such tasks that were started or adopted. */
uint64_t agent_measured_starts(const struct agent *a);
/* Returns those that have not ended. */
struct layer_tasks agent_measured(const struct agent *a, struct arena *arena);
/* Puts the result for one of them into its status. */
void agent_layer(struct agent *a, const struct layer_task *found,
		 struct now now);

/* Stops and removes all tasks, for "swarm leave". agent_is_empty() returns true
 * when only kept containers remain. */
void agent_leave(struct agent *a, struct now now);
/* Undoes agent_leave() for tasks that are assigned from now on. */
void agent_stay(struct agent *a);
bool agent_is_empty(const struct agent *a);

/* Returns whether the task's container is running and should keep running. */
bool agent_task_runs(const struct agent *a, const char *task_id);

/* Adds the running tasks of services to o's programs. */
struct host_check_order;
void agent_list_programs(const struct agent *a, struct arena *arena,
			 struct host_check_order *o);

/* The container of this node's proxy. All zero unless it is running and should
 * keep running. A successor counts as the proxy as soon as it serves. */
struct agent_proxy {
	const char *task_id;
	int64_t pid;
	bool serves; /* as last reported, also to an earlier daemon */
};
struct agent_proxy agent_proxy(const struct agent *a);
/* Returns a successor that has yet to get the proxy's sockets. */
struct agent_proxy agent_proxy_next(const struct agent *a);
/* Returns the most recently replaced proxy, as long as it is still running. */
struct agent_proxy agent_proxy_former(const struct agent *a);
void agent_proxy_status(struct agent *a, const char *task_id,
			const struct proxy_status *s, struct now now);

#endif
