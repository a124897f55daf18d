/*
 * agent_impl.h - shared by the files of the agent: the tasks of this node and
 * the queue of the agent's orders. The phases of a task:
 *
 *          PREPARED    plugged       START        STARTED
 *   NEW -> PREPARING -> PLUGGING -> READY -> STARTING -> RUNNING
 *    |        |            |          |         |           |
 *    |        +------------+----------+------ STOPPING -----+
 *    |                                 | EXITED, FAILED     |
 *    +------------------------------> ENDED <---------------+
 *                                      | no longer assigned
 *                                    REMOVING -> forgotten
 *
 * A task stays NEW while one of its networks is not known on this node. It is
 * PLUGGING until the kernel has its interfaces, its return routes and its
 * resolver. An unwanted task that runs and is on a network enters STOPPING when
 * no node sends it new connections, or after AGENT_DRAIN_MS.
 *
 * Without contact to a manager, a task that exits goes from RUNNING to WAITING
 * for the delay of its restart policy, then to REMOVING, NEW and so on; its
 * reported status stays RUNNING. If a manager comes back during the delay, the
 * task goes to ENDED.
 *
 * A container without a service also goes from RUNNING to WAITING, and back to
 * NEW when a client or its restart policy starts it. It keeps its files. One
 * that is no longer assigned goes from REMOVING back to ENDED, and stays there
 * with its files until a client removes it (kept.c).
 */
#ifndef CORE_AGENT_AGENT_IMPL_H
#define CORE_AGENT_AGENT_IMPL_H

#include "core/agent/agent.h"
#include "core/agent/health.h"
#include "core/agent/health_log.h"
#include "core/base/arena.h"
#include "core/codec/type.h"
#include "core/model/status.h"

#define LOCAL_TASKS_MAX 65536
#define EXIT_LOST 255 /* as in Docker, after the host was restarted */
#define REMOVE_RETRY_MS UINT64_C(5000)
/* a network fact that fails for this long fails the task */
#define PLUG_FAIL_MS UINT64_C(5000)
/* Above the kernel's default range for outgoing connections (32768-60999). */
#define PORT_CHOICE_FIRST 61000
#define PORT_CHOICE_LAST 65535

enum local_phase {
	PHASE_NEW = 1, /* nothing was ordered, or all of it must be repeated */
	PHASE_PREPARING,
	PHASE_PLUGGING,
	PHASE_READY,
	PHASE_STARTING,
	PHASE_RUNNING,
	PHASE_STOPPING,
	PHASE_ENDED,
	PHASE_REMOVING,
	PHASE_WAITING,
};

/* The stored state of a task. Strings are in its arena, or constant. */
struct local_task_row {
	struct bytes task; /* object_pack() */
	uint64_t phase;	   /* enum local_phase */
	const char *container_id;
	const char *name;
	const char *address; /* CIDR, or NULL */
	LIST_OF(struct port_config) ports;
	int64_t started_at, finished_at;
	bool oom_killed;
	bool ended_unready; /* it ended before it was RUNNING */
	bool unhealthy; /* it is being stopped for failing its health check */
	/* the runner has had orders for it, so it needs a REMOVE */
	bool ordered;
	struct task_status status;
	struct container_status container;
	struct healthcheck *image_check;
	struct runner_image *image; /* NULL: not known */
	/* Restarts made here without a manager, in the window that began at
	 * restarts_since (wall clock, ns). */
	uint64_t restarts;
	int64_t restarts_since;
	const char *complaint; /* last output of the failed health check */
	/* For a standalone container: whether it should run, and whether it
	 * should be started again after it exits. */
	bool wanted, again;
	bool frozen; /* see freeze.c */
	bool kept;   /* see kept.c: only its files are left */
	/* Created for "swarm run", which has not started it yet. */
	bool unclaimed;
};

struct local_task {
	struct local_task_row r;
	struct arena arena;
	char *id; /* task ID */
	/* a reference; NULL: a container without a task */
	const struct task *task;
	bool assigned;
	bool row_dirty, status_dirty;
	struct health health;
	struct health_log health_log; /* kept until the task runs again */
	/* REMOVING: its files stay, and it is prepared again */
	bool comes_back;
	bool spares_layer; /* REMOVING: its files stay, see layer.c */
	bool keeps;	   /* REMOVING: its files stay, and it is kept */
	bool abandoned;	   /* unclaimed for too long, or it has already run */
	/* Whether the runner found a record of the task, and whether the task
	 * was read from that record because it had no row. */
	bool has_record, from_record;
	bool drops_volumes; /* remove anonymous volumes with the container */
	bool moved_unnamed; /* this daemon has given the order RUNNER_KEEP */
	bool stop_asked;    /* RUNNING: a client is stopping it */
	bool restart_asked; /* the same, and its service shall start another */
	bool oom_reported;  /* by an event, since the container's start */
	bool is_evicted;    /* it is being stopped by agent_evict() */
	/* a client wants the container removed after it exits */
	bool discarded;
	/* The runner's answers to FREEZE: their number, and the last error. */
	uint64_t freezes;
	const char *freeze_err;
	/* See writers.c: the last lease that was ordered, and confirmed; or 0.
	 */
	uint64_t lease_ms, leased_ms;
	uint64_t extension_ms;	  /* of the last order */
	bool cannot_extend;	  /* see struct runner_report */
	bool runs_hooks;	  /* see struct runner_report */
	bool has_lease;		  /* also true if it may have a lease */
	bool is_missing_contents; /* see agent_awaiting_contents() */
	/* RUNNING: the refreshed_at of an order without an answer yet; or 0 */
	int64_t refreshing_at;
	/* See agent_supplied(); until the runner has answered again. */
	char *pull_error;
	/* PREPARING to READY: the task gets no route out of the cluster */
	bool internal;
	/* REMOVING: when to repeat the order; UINT64_MAX: never */
	uint64_t retry_ms;
	uint64_t restart_ms;	  /* WAITING: when to restart it */
	int64_t restart_delay_ns; /* the last one of local_restart.c */
	/* when to give up if unclaimed; UINT64_MAX: never */
	uint64_t abandon_ms;
	/*
	 * PLUGGING: the generation of the view that has all of the task's
	 * facts; since when one of them has failed (UINT64_MAX: none has), and
	 * why.
	 */
	uint64_t generation, plug_failed_ms;
	const char *plug_error;
	int32_t ns_pid;	       /* a process in its network namespace, */
	uint64_t ns_born;      /* and that process's start time */
	bool lets_go;	       /* RUNNING: waiting for its sidecars to stop */
	bool drained;	       /* no node sends it new connections */
	uint8_t layer_changes; /* each has taken room in the arena */
	/* RUNNING: when to stop it; UINT64_MAX: not draining */
	uint64_t drain_ms;
	uint64_t listen_ms; /* when listen.c asks again */
	/* tasks that the runner found when the daemon started */
	enum runner_phase found;
	uint64_t found_born;
	int64_t found_pid, found_started_at, found_finished_at, found_code;
	bool found_oom;
	struct strings found_lines; /* in its arena, until it is adopted */
	struct arena proxy_arena;   /* for r.status.proxy */
};

struct out_item {
	struct agent_out out;
	const void *hold; /* reference to an object that out borrows, or NULL */
};

struct agent {
	uint64_t *rand_state;
	char *node_id;
	char *root_dir;
	const struct node_description *description;
	uint32_t subnet, subnet_size; /* IPv4, host byte order */
	unsigned subnet_bits;
	struct local_task **tasks; /* sorted by task ID */
	size_t count, cap;
	struct view *view;
	struct view *own_view; /* an empty one, outside of a cluster */
	const struct volume_gate *gate;
	const struct access_orders *access; /* or NULL */
	bool has_followers; /* also if it had sidecars earlier; see follow.c */
	bool gated;	    /* a task may be waiting for its volumes */
	uint64_t mesh_version; /* of the last mesh ports that were put out */
	bool scanned, leaving, alone;
	uint64_t measured_starts; /* see agent_measured_starts() */
	bool networked;		  /* agent_networks() was called */
	struct now now;		  /* time of the current call */
	uint64_t due_ms; /* agent_deadline(); 0: a call may have changed it */
	uint64_t last_probe;
	struct out_item *out;
	size_t out_at, out_count, out_cap;
	struct arena out_arena;
};

/* ---- access.c ------------------------------------------------------------ */

/* Sets who may connect to p, a port of t. t is NULL for the routing mesh. */
void access_apply(const struct agent *a, const struct task *t,
		  struct host_port *p);
bool access_is_socket_writer(const struct agent *a, const struct task *t);

/* ---- out.c -------------------------------------------------------------- */

void out_begin(struct agent *a, struct now now); /* first in each public call */
void out_fini(struct agent *a);
struct runner_order *out_order(struct agent *a, struct local_task *lt,
			       enum runner_verb verb, const void *hold);
/* Stops the container. signal NULL and grace_ns -1: those of its spec. */
void out_stop(struct agent *a, struct local_task *lt, const char *signal,
	      int64_t grace_ns);
void out_ports(struct agent *a);
/* puts out the row, then the status */
void out_flush(struct agent *a, struct local_task *lt);
void out_kept(struct agent *a, const struct local_task *lt);
void out_forgotten(struct agent *a, const char *task_id);
void out_api_event(struct agent *a, const struct api_event *n); /* copies n */

/* ---- event_emit.c: container events for GET /events ---------------------- */

void event_emit(struct agent *a, const struct local_task *lt,
		const char *action);
void event_emit_health(struct agent *a, const struct local_task *lt);
/* If signal is NULL, the container's stop signal is used. */
void event_emit_stop_signal(struct agent *a, const struct local_task *lt,
			    const char *signal);
/* stopped: the agent stopped it. */
void event_emit_end(struct agent *a, const struct local_task *lt, bool stopped);
void event_emit_rename(struct agent *a, const struct local_task *lt,
		       const char *old);

/* ---- freeze.c ----------------------------------------------------------- */

void freeze_report(struct agent *a, struct local_task *lt,
		   const struct runner_report *r);

/* ---- status.c: the reported status --------------------------------------- */

/* Never goes back to an earlier state. message NULL keeps the last message. */
void status_set(struct agent *a, struct local_task *lt, enum task_state state,
		const char *message, const char *err);
void status_shutdown(struct agent *a, struct local_task *lt, enum reason r);
void status_container(struct local_task *lt);
void status_health(struct agent *a, struct local_task *lt);
void status_oom(struct agent *a, struct local_task *lt);
/* Makes the first probes of a started task more frequent, if that is due. */
void status_hurry_health(struct agent *a, struct local_task *lt);
/* Reports which image an unpinned task resolved to; see
 * core/model/image/pin.h. */
void status_pin(struct agent *a, struct local_task *lt);
/* A failure before STARTING counts as a rejection. */
void status_fail(struct agent *a, struct local_task *lt, const char *why);
/* Fails lt with the error and the reason that it has already. */
void status_fail_again(struct agent *a, struct local_task *lt);
void status_end(struct agent *a, struct local_task *lt); /* by its exit code */
/* Saves the last log lines if the task has failed. */
void status_last_lines(struct local_task *lt, const struct strings *lines);

/* ---- local_task.c ------------------------------------------------------- */

struct local_task *local_task_find(const struct agent *a, const char *task_id);
struct local_task *local_task_add(struct agent *a, const char *task_id);
void local_task_drop(struct agent *a, struct local_task *lt);
void local_task_free(struct local_task *lt);
void local_task_set_task(struct local_task *lt, const struct task *t);
void local_task_pack(const struct local_task *lt, struct buf *out);
int local_task_unpack(struct local_task *lt, const void *row, size_t len,
		      struct err *e);
/* has an address and ports */
bool local_task_is_live(const struct local_task *lt);
/* Shrinks the task's arena to what its row needs. */
void local_task_tidy(struct local_task *lt);

/* ---- addresses.c: addresses, host ports and labels ----------------------- */

enum net_kind { NET_EGRESS, NET_HOST, NET_NONE };
enum net_kind addresses_net_kind(const struct task *t);
int addresses_choose(struct agent *a, struct local_task *lt, struct err *e);
int addresses_choose_ports(struct agent *a, struct local_task *lt,
			   struct err *e);
/* Returns why a container that is about to start cannot have its host ports, or
 * NULL. For services, the managers prevent such conflicts. */
const char *addresses_taken_port(struct agent *a, struct local_task *lt);
const char *addresses_gateway(const struct agent *a, struct arena *arena);
struct kvs addresses_labels(const struct agent *a, const struct local_task *lt,
			    struct arena *arena);

/* ---- prepare.c ---------------------------------------------------------- */

/* Gives lt its names, address and ports, and expands the templates of its spec
 * in expanded. */
int prepare_furnish(struct agent *a, struct local_task *lt,
		    struct task *expanded, struct err *e);
void prepare_fill(struct agent *a, const struct local_task *lt,
		  struct task *expanded, struct runner_order *o);

/* Returns the values for the templates in the task's spec. */
struct expand_names prepare_names(const struct agent *a,
				  const struct local_task *lt,
				  struct arena *arena);

/* ---- volumes.c ---------------------------------------------------------- */

struct mounts {
	struct mount *v;
	uint32_t count;
};
/* Returns the mounts of the container, also for the volumes that its image
 * declares, with the names that volumes have on this host. */
struct mounts volumes_mounts(const struct agent *a, const struct local_task *lt,
			     struct arena *arena);
/* Returns where on this host the source of m is. */
const char *volumes_path(const struct agent *a, const struct mount *m,
			 struct arena *arena);
/* Names the anonymous volumes of c, unless they are deleted with the task. */
void volumes_name(const struct agent *a, const struct local_task *lt,
		  struct container_spec *c, struct arena *arena);
/* A missing bind mount source is not recreated if it has held the task's data,
 * because its disk may not be mounted. */
void volumes_keep_folders(const struct local_task *lt, struct container_spec *c,
			  struct arena *arena);
/* Orders the removal of the volumes that are deleted with the container. */
void volumes_forget(struct agent *a, struct local_task *lt);

/* ---- unnamed.c ----------------------------------------------------------- */

/* Returns whether the leader wants the task's anonymous volumes to persist. */
bool unnamed_are_wanted(const struct local_task *lt);
/* Adds the anonymous volumes' paths to the status. The image must be known. */
void unnamed_report(struct local_task *lt);
/* Call after unnamed_report(). Returns why the task must not start, or NULL. */
const char *unnamed_refusal(const struct local_task *lt, struct arena *a);
/* Moves the anonymous volumes out of a container that was started before they
 * had to persist. */
void unnamed_rescue(struct agent *a, struct local_task *lt);
/* Returns the number and path of each anonymous volume of a service's task that
 * is not ephemeral. */
struct kvs unnamed_worth_keeping(const struct local_task *lt, struct arena *a);
/* Adds those volumes to the order that removes the task's files. */
void unnamed_order_keeping(const struct local_task *lt, struct runner_order *o,
			   struct arena *a);
/* Returns the name of an anonymous volume that the leader has not adopted yet,
 * or NULL. */
const char *unnamed_awaited(const struct agent *a, const struct local_task *lt,
			    struct arena *arena);

/* ---- gate.c -------------------------------------------------------------- */

/* Checked before a task is prepared and before it starts. Both return false and
 * set the task's status if it has to wait. The first may also fail the task. */
bool gate_lets_prepare(struct agent *a, struct local_task *lt);
bool gate_lets_start(struct agent *a, struct local_task *lt);
/* Lets the tasks that wait try again. */
void gate_retry(struct agent *a);

/* ---- layer.c ------------------------------------------------------------- */

/* Returns whether a restart or a later task may need lt's writable layer. */
bool layer_lasts(const struct agent *a, const struct local_task *lt);
/* Returns what the task must wait for before it is prepared, or NULL. */
const char *layer_wait(const struct agent *a, const struct local_task *lt,
		       struct arena *arena);
/* Adds to the order the tasks that may own lt's writable layer. */
void layer_order(struct agent *a, const struct local_task *lt,
		 struct runner_order *o);

/* ---- writers.c ----------------------------------------------------------- */

/* Returns the volume for which the task has no lease, or NULL. */
const char *writers_missing_lease(const struct agent *a,
				  const struct local_task *lt);
/* Notifies the supervisor of a started task if the task's lease has changed. */
void writers_pass_lease(struct agent *a, struct local_task *lt);

/* ---- follow.c: tasks in another task's network namespace ----------------- */

/* Returns what the task must wait for before it is prepared, or NULL. */
const char *follow_wait(const struct agent *a, const struct local_task *lt,
			struct arena *arena);
/* Adds the owner's network namespace to the order for a sidecar. */
void follow_order(struct agent *a, const struct local_task *lt,
		  struct runner_order *o);
/* Returns whether lt is a sidecar that must stop because its owner is
 * stopping. */
bool follow_is_orphan(struct agent *a, const struct local_task *lt);
/* Returns whether a running, unwanted task must wait for its owner or its
 * sidecars before it stops. */
bool follow_delays_stop(struct agent *a, struct local_task *lt);
/* For a sidecar that was stopped because its owner stopped. Returns true if lt
 * now waits to be restarted on this node. */
bool follow_comes_back(struct agent *a, struct local_task *lt);
/* Like follow_comes_back(), for a sidecar that has already ended that way, if
 * its end was not reported to a manager. */
bool follow_revive(struct agent *a, struct local_task *lt);
/* Returns the reason code for the status of a stopped task. */
enum reason follow_reason(const struct agent *a, const struct local_task *lt);
/* Steps the tasks that are waiting for an owner or a sidecar. */
void follow_retry(struct agent *a);

/* ---- plug.c: a task's networks ------------------------------------------ */

/* Returns the ID of a network that the task must wait for: it is not known here
 * yet, or its process is still attached to it as another task. Returns NULL if
 * the task can proceed. */
const char *plug_missing(const struct agent *a, const struct local_task *lt);
/* Fills in what the runner must know about the task's networks. */
void plug_order(const struct agent *a, const struct local_task *lt,
		struct runner_order *o);
/* Returns true if the task has its own network namespace with our DNS
 * server. */
bool plug_has_resolver(const struct local_task *lt);
/* Adds the task's process to the view. Returns false if pid is invalid. */
bool plug_in(struct agent *a, struct local_task *lt, int64_t pid,
	     uint64_t born);
void plug_out(struct agent *a, struct local_task *lt);
/* Returns true if the kernel has all that lt needs. Remembers the first
 * failure. */
bool plug_is_done(const struct agent *a, struct local_task *lt,
		  const struct network_progress *progress);
/* Returns true if peers must stop connecting to the task before it is
 * stopped. */
bool plug_drains(const struct agent *a, const struct local_task *lt);
uint64_t plug_drain_ms(const struct local_task *lt); /* at most */
void plug_drained(struct agent *a, struct local_task *lt);

/* ---- local_restart.c: restarts without a manager ------------------------- */

bool local_restart_is_due(struct agent *a, struct local_task *lt);

/* ---- standalone.c: containers without a service -------------------------- */

bool standalone_is(const struct local_task *lt);
/* Returns whether a client wants the standalone container to run. Always true
 * for other tasks. */
bool standalone_wanted(const struct local_task *lt);
/* Called when lt has ended. Returns true if lt now waits, either for its
 * restart delay or for a client to start it. */
bool standalone_rests(struct agent *a, struct local_task *lt);
/* Like standalone_rests(), for a container that failed to start. */
bool standalone_fails(struct agent *a, struct local_task *lt, const char *why);
/* Enters WAITING. */
void standalone_rest(struct agent *a, struct local_task *lt);
/* After a restart of the daemon. */
void standalone_adopt(struct agent *a, struct local_task *lt);
/* Abandons lt if the "swarm run" that created it does not start it in time. */
void standalone_await_start(struct agent *a, struct local_task *lt);

/* ---- kept.c: containers that the managers no longer know ----------------- */

/* Returns whether lt's files must be kept, because no user asked to delete
 * them. */
bool kept_is_due(const struct local_task *lt);
/* Returns whether lt is kept, is about to be kept, or is being removed. */
bool kept_is_unknown(const struct agent *a, const struct local_task *lt);
/* The runner has removed everything but lt's files. */
void kept_rest(struct agent *a, struct local_task *lt);
/* Makes a kept container startable again, because the managers know its task t
 * after all. */
void kept_reclaim(struct agent *a, struct local_task *lt, const struct task *t);
void kept_pack_record(const struct local_task *lt, struct buf *out);
/* Reads lt from its record if it has no row. Such a task must then be adopted
 * with kept_adopt(). */
void kept_found(struct local_task *lt, const struct bytes *record);
void kept_adopt(struct agent *a, struct local_task *lt,
		enum runner_phase found);

/* ---- listen.c ----------------------------------------------------------- */

uint64_t listen_deadline(const struct local_task *lt);
void listen_tick(struct agent *a, struct local_task *lt);
void listen_report(const struct agent *a, struct local_task *lt);

/* ---- refresh.c ---------------------------------------------------------- */

void refresh_order(struct agent *a, struct local_task *lt); /* if one is due */
/* Takes REFRESHED, and MISSING for a task that runs. */
void refresh_report(struct local_task *lt, const struct runner_report *r);

/* ---- probe.c ------------------------------------------------------------ */

void probe_order(struct agent *a, struct local_task *lt); /* if one is due */
void probe_report(struct agent *a, struct local_task *lt,
		  const struct runner_report *r);

/* ---- life.c ------------------------------------------------------------- */

void life_step(struct agent *a, struct local_task *lt);
void life_report(struct agent *a, struct local_task *lt,
		 const struct runner_report *r);
bool life_revive(struct agent *a, struct local_task *lt);
void life_plugged(struct agent *a, struct local_task *lt,
		  const struct network_progress *progress);
void life_tick(struct agent *a, struct local_task *lt);
uint64_t life_deadline(const struct local_task *lt);
/* For adopt.c. */
void life_enter(struct agent *a, struct local_task *lt, enum local_phase phase);
void life_end(struct agent *a, struct local_task *lt);
void life_order_stop(struct agent *a, struct local_task *lt);
void life_order_remove(struct agent *a, struct local_task *lt);
void life_plug(struct agent *a, struct local_task *lt, int64_t pid,
	       uint64_t born);
void life_runs(struct agent *a, struct local_task *lt, int64_t pid,
	       int64_t started_at);
void life_exited(struct agent *a, struct local_task *lt,
		 const struct runner_report *r);
bool life_waits_alone(struct agent *a, struct local_task *lt);
bool life_is_unwanted(const struct agent *a, const struct local_task *lt);

/* ---- adopt.c ------------------------------------------------------------ */

/* after RUNNER_SCANNED */
void adopt_task(struct agent *a, struct local_task *lt);
/* its container and row are gone */
void adopt_lost(struct agent *a, struct local_task *lt);

/* layers.c: for a task whose container is removed. */
bool layer_is_worth_keeping(const struct local_task *lt);
bool layers_are_measured(const struct local_task *lt);

#endif
