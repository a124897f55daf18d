/*
 * controllers_impl.h - shared by the controllers: the plan of one step, the
 * slots of one service, and what is kept between steps (only what can be
 * rebuilt from the tables).
 *
 * A step works on drafts. Each task is tracked once, so that all controllers
 * see each other's changes and the transaction has one operation per task.
 */
#ifndef CORE_MANAGER_CONTROLLERS_IMPL_H
#define CORE_MANAGER_CONTROLLERS_IMPL_H

#include "core/base/err.h"
#include "core/base/list.h"
#include "core/base/map.h"
#include "core/manager/controllers.h"
#include "core/manager/allocator/ledger.h"
#include "core/manager/scheduler/node.h"
#include "core/manager/scheduler/sharing.h"
#include "core/model/objects.h"
#include "core/model/status.h"
#include "core/manager/homes/homes.h"
#include "core/manager/runs/zones.h"

/* Limits of one step, so that it takes a few ms; the next step does the rest.
 * They count operations, and tasks read (a step always reads at least one
 * service). */
#define PLAN_OPS_MAX 1000
#define PLAN_READS_MAX 5000
_Static_assert(PLAN_OPS_MAX < TX_OPS_MAX, "a plan fits a transaction");

/* How long a new task waits for the old one to stop, as in Docker. */
#define OLD_TASK_WAIT_MS UINT64_C(60000)
#define MONO_NEVER UINT64_MAX

/* ---- the plan of a step ----------------------------------------------- */

struct draft {
	const struct task *base; /* committed; NULL: created in this step */
	struct task *next;	 /* NULL: unchanged */
	bool deleted;
};

struct plan {
	const struct controllers *m;
	struct now now;
	struct arena arena;
	struct map index; /* task id -> draft */
	struct draft **v; /* in the order of plan_track() */
	size_t count, cap;
	size_t ops;	    /* drafts that become operations */
	struct edits edits; /* of other objects; they come first in the tx */
	uint64_t wake_ms;   /* wake-up time of the feature being stepped */
	struct sched_node *
		*promised; /* nodes that this step attaches to networks */
	size_t promised_count, promised_cap;
	struct homes_view homes;
};

void plan_init(struct plan *p, const struct controllers *m, struct now now);
void plan_finish(struct plan *p, struct tx *tx); /* frees the plan */
size_t plan_size(const struct plan *p);		 /* in operations */
bool plan_is_full(const struct plan *p);
bool plan_has_read_enough(const struct plan *p); /* or is full */

struct draft *plan_track(struct plan *p, const struct task *committed);
struct draft *plan_add(struct plan *p, struct task *t); /* takes t */
struct task *plan_edit(struct plan *p, struct draft *d);
void plan_delete(struct plan *p, struct draft *d);
void plan_desire(struct plan *p, struct draft *d, enum task_state desired);
void plan_status(struct plan *p, struct draft *d, enum task_state state,
		 const char *message, const char *err);
/* Return a copy of the committed object that may be changed; one per object and
 * step. */
struct service *plan_service_edit(struct plan *p, const struct service *s);
struct network *plan_network_edit(struct plan *p, const struct network *n);
struct node_object *plan_node_edit(struct plan *p, const struct node_object *n);
/* Return that copy if there is one, otherwise the committed object. */
const struct service *plan_service(struct plan *p, const struct service *s);
const struct node_object *plan_node(struct plan *p,
				    const struct node_object *n);

const char *plan_new_id(struct plan *p);
/* Schedule the feature's next step within ms, or by a wall clock time. */
void plan_wake_in(struct plan *p, uint64_t ms);
void plan_wake_at(struct plan *p, int64_t wall_ns);
/* Returns whether span_ns has passed since since_ns. If not, schedules a step
 * of the feature for when it has. */
bool plan_has_lasted(struct plan *p, int64_t since_ns, int64_t span_ns);
uint64_t plan_ms_until(struct now now, int64_t wall_ns); /* at most an hour */

static inline const struct task *
draft_task(const struct draft *d)
{
	return d->next != NULL ? d->next : d->base;
}

/* ---- slots of a service ----------------------------------------------- */

struct slot {
	uint64_t number;     /* replicated services: from 1 */
	const char *node_id; /* global services; otherwise "" */
	struct draft **v;    /* oldest first; excludes tasks to REMOVE */
	size_t count, cap;
};

struct slots {
	struct slot **v; /* by number, then by node */
	size_t count, cap;
};

/* Also deletes tasks that have stopped and whose desired state is REMOVE. */
void slots_build(struct slots *s, struct plan *p, struct task_span tasks,
		 const struct service *of);
void slots_fini(struct slots *s);
struct slot *slots_add(struct slots *s, uint64_t number, const char *node_id);
void slot_append(struct slot *s, struct draft *d);
bool slot_is_live(const struct slot *s);	 /* a task should run */
struct draft *slot_newest(const struct slot *s); /* NULL: the slot is empty */
const struct task *slot_newest_wanted(const struct slot *s); /* or NULL */
/* Returns the committed tasks of t's slot. For a global service it returns
 * those of t's node, of all services. */
struct task_span slot_tasks_with(const struct state *s, const struct task *t);

/* ---- kept between steps ----------------------------------------------- */

/* A task with the desired state READY that becomes RUNNING at due_ms. */
struct ready_timer {
	char *task_id;
	uint64_t due_ms;
};

/* A slot that an update is replacing. */
struct flight {
	uint64_t number;
	char *node_id;
	uint64_t until_ms; /* end of its delay; 0: its task does not run yet */
	bool continues;	   /* scratch for the updater: the flight continues */
};

/* The ID under which tasks without a service are watched. */
#define ATTACHMENTS ""

struct watched { /* a service, or the tasks left by a deleted one, or by none */
	char *id;
	struct list todo; /* linked while any flag here is set */
	bool dirty;
	bool in_flight;	  /* in the pending transaction */
	bool unplaced;	  /* has tasks without a node */
	bool to_place;	  /* try to place them again, .. */
	size_t cursor_at; /* .. starting with this one */
	bool placing;	  /* some are in the pending transaction */
	uint64_t wake_ms;
	struct ready_timer *timers;
	size_t timer_count, timer_cap;
	struct flight *flights; /* by number, then by node */
	size_t flight_count, flight_cap;
	bool endpoint_due; /* check its ports and addresses */
	bool endpoint_in_flight;
	char *endpoint_why; /* why allocation failed; NULL: all allocated */
	uint64_t watched_until_ms; /* end of the final monitoring; 0: not yet */
	uint64_t flights_of;	   /* spec version of flights; 0: unknown */
	uint64_t first_ran_ms;	   /* when its first task ran; 0: none did */
	uint64_t delete_ms; /* when to delete its stopped tasks; 0: none */
	bool held;	    /* waits for another service: depends.h */
	uint64_t restarts;  /* see controllers_restarts() */
	/* For spreading its replicas: */
	bool is_crowded;    /* all its replicas run on one node, and may move */
	bool is_spreading;  /* an attempt is in the pending transaction */
	uint64_t looked_ms; /* nodes that were ready by then have had theirs */
	uint64_t spread_ms, spreads; /* the last attempt; the recent ones */
};

struct controllers {
	const struct state *state;
	uint64_t *rand_state;
	char *node_id;
	struct map index; /* service id -> watched */
	struct watched **v;
	size_t count, cap;
	/* The services that need attention, longest waiting first, so that a
	 * step does not have to read thousands that do not. */
	struct list todo;
	uint64_t wake_ms;   /* no service's wake_ms is earlier */
	bool schedule;	    /* try to place all tasks without a node */
	bool schedule_more; /* some of them have not been tried yet */
	/* also due then: a task is waiting for its node */
	uint64_t schedule_ms;
	uint64_t now_ms;      /* of the latest event */
	bool services_may_go; /* some may have nothing left to watch */
	bool held;	      /* some wait for other services */
	bool tx_on_its_way;
	bool has_new_orders; /* of a feature, for the nodes */
	struct sched_nodes nodes;
	struct sharing sharing;
	struct ledger ledger;
	struct homes homes;
	struct zones zones;
	struct feature_controller *features; /* one for each row */
	/* The wall clock minus the monotonic one, while a schedule waits. */
	struct opt_i64 wall_lead_ms;
	int64_t timers_lead_ms; /* the same for volumes and features */
	bool networks_due;	/* some may need a subnet */
	bool networks_in_flight;
	bool ingress_is_stuck;	/* it cannot grow, or is growing */
	bool endpoints_due;	/* of at least one service */
	bool awaits_allocation; /* something waits for a free address or port */
	uint64_t contents_ms;	/* when to look for contents out of use */
};

/* Makes the next step handle the service. */
void controllers_mark(struct controllers *m, const char *service_id);
void watched_wake_at(struct watched *w, uint64_t at_ms);
/* Returns why the service has to wait for others, or NULL; see depends.h. It is
 * handled again when any service or its tasks make progress. */
const struct why *controllers_hold(struct controllers *m,
				   const char *service_id, struct arena *a);
/* Like controllers_hold(), but also applies to tasks of the service's last
 * working version. */
const struct why *controllers_stop(struct controllers *m,
				   const struct service *s, struct arena *a);

/* Unless why is NULL, tries the service again when others make progress.
 * Returns why. */
static inline const struct why *
controllers_note_held(struct controllers *m, const char *service_id,
		      const struct why *why)
{
	struct watched *w = map_get(&m->index, service_id);

	if (why != NULL && w != NULL)
		m->held = w->held = true;
	return why;
}

/* Call this after setting a flag of w: the next step handles it. */
static inline void
watched_queue(struct controllers *m, struct watched *w)
{
	if (list_empty(&w->todo))
		list_append(&m->todo, &w->todo);
}

/* w was handled: move it behind the others. */
static inline void
watched_requeue(struct controllers *m, struct watched *w)
{
	list_remove(&w->todo);
	list_append(&m->todo, &w->todo);
}

/* ---- the controllers -------------------------------------------------- */

/* One service in one step, shared by the controllers that reconcile it. */
struct work {
	struct controllers *m;
	struct plan *p;
	struct watched *w;
	const struct service *s;
	struct slots slots;
	uint64_t done; /* a job's first slots: completed, and not in slots */
	size_t busy;   /* slots that count towards the update's parallelism */
	const struct why *held; /* why the update waits, or NULL */
	bool on_trial; /* the update's first task runs, and is monitored before
		       more are replaced */
	bool is_doubted; /* see struct update_doubt: it must not complete yet */
	const struct why *doubt; /* why, or NULL */
	/* A new task has exited with an excuse, and its successor has not
	 * lasted yet. The update neither continues nor completes meanwhile. */
	bool is_retrying;
	struct revision current; /* for new tasks, .. */
	bool has_current;	 /* .. once there is one */
};

void orchestrator_replicated(struct work *k);
void orchestrator_global(struct work *k);
/* Creates tasks in that many free slots with the lowest numbers, including
 * slots without live tasks. */
void orchestrator_fill(struct work *k, uint64_t missing);
/* Removes the tasks of a deleted service. */
void orchestrator_remove(struct work *k, struct task_span tasks);
/* Sets the desired state to REMOVE. A task that never ran or has stopped is
 * deleted immediately. */
void orchestrator_remove_task(struct work *k, struct draft *d);
/* Returns the desired state of tasks that may run: for jobs, COMPLETE. */
enum task_state orchestrator_goal(const struct service *s);
struct draft *orchestrator_new_task(struct work *k, struct slot *slot,
				    enum task_state desired);
/* Creates a task to replace old, which may be NULL. It uses the last working
 * version if update/fallback.h requires that. */
struct draft *orchestrator_replace(struct work *k, struct slot *slot,
				   const struct task *old,
				   enum task_state desired);

/* Removes tasks of earlier runs. Returns false while some of them have not
 * stopped, so the current run cannot begin. */
bool job_begin(struct work *k, struct task_span tasks);
/* Stops any tasks that remain between the runs of a scheduled job. */
void job_rest(struct work *k, struct task_span tasks);
/* After the slots were handled: returns whether no task runs, or will. */
bool job_has_ended(const struct work *k);
/* Sets k->done and returns the tasks of the other slots, so that a step does
 * not take longer with each completion. */
struct task_span job_skip_done(struct work *k, struct task_span tasks);
void job_slots(struct work *k);		      /* of a replicated job */
bool job_has_completed(const struct task *t); /* false if t is of no job */
/* Returns false if t belongs to a job and its slot has completed. */
bool job_restarts(const struct slot *slot, const struct task *t);

/* stop.c: returns false if the slots should be handled as usual. */
bool stop_slots(struct work *k);

void restart_slots(struct work *k);
void restart_start_ready(struct work *k);
/* Returns whether t is replaced once it has ended. slot has its history. */
bool restart_is_wanted(const struct slot *slot, const struct task *t);
bool restart_slot_is_held(const struct slot *slot);
/* Returns whether the slot's node accepts new tasks; a paused node does not. */
bool restart_place_takes_more(const struct work *k, const struct slot *slot);
/* Returns whether the task's container can no longer conflict with a new
 * one. */
bool restart_has_stopped(const struct controllers *m, const struct task *t);
/* Returns whether t must move: its node is gone or no longer suitable. */
bool restart_is_displaced(const struct controllers *m, const struct task *t);
/* Returns whether t is complete, failed or rejected, not shut down or lost. */
bool restart_ended_on_its_own(const struct task *t);
/* Returns the task that t replaced: the newest of its slot that is older. */
const struct task *restart_predecessor(const struct state *s,
				       const struct task *t);
/* Returns whether t is the last task of its slot, and has failed or is in the
 * restart delay after a failure. A deployment replaces such a task
 * immediately. */
bool restart_needs_retry(const struct state *s, const struct task *t);
/* Returns how long t ran until its last status; 0 if it never ran. */
int64_t restart_ran_ns(const struct task *t);
void restart_task_changed(struct controllers *m, struct watched *w,
			  const struct task *before, const struct task *after,
			  struct now now);

/* Returns until when, in mono ms, the service's tasks wait for a silent node to
 * come back; 0 if the node is not silent, or has been for too long. See
 * node_grace.h. */
uint64_t node_grace_wait_ms(const struct controllers *m, const char *service_id,
			    const char *node_id);

/* Call the first before the step replaces any task, and the second
 * afterwards. */
void update_begin(struct work *k);
void update_slots(struct work *k);
/* next replaces old, and takes over its turn from an earlier update. */
void update_pass_turn(struct work *k, const struct slot *slot,
		      const struct task *old, struct task *next);
/* Returns whether t has run for the monitoring period. If that is still to
 * come, schedules a step of the service for that time. */
bool update_has_lasted(const struct work *k, const struct task *t);
/* Returns whether t has never been healthy, although it has had enough time. */
bool update_has_stalled(const struct work *k, const struct task *t);
void update_forget(struct watched *w);
/* Returns the settings of the current update, or of the rollback if that is
 * what is running. */
const struct update_config *update_config_of(const struct service *s);
/* Returns c, or the defaults if that is NULL. */
const struct update_config *
update_config_or_usual(const struct update_config *c);
int64_t update_monitor_ns(const struct service *s);
bool update_is_active(const struct service *s);
/* Returns whether t differs from the service's current spec. */
bool update_is_dirty(const struct work *k, const struct task *t);
/* Counts the update's tasks that have exited. If there are too many, pauses the
 * update or rolls it back. Returns true after a rollback: the service then has
 * another spec, which the next step uses. */
bool update_judge(struct work *k);
void update_pause(struct work *k, const struct task *t, const char *more);
/* Returns whether a task of the slot failed and counts against this update. */
bool update_failed_in(const struct work *k, const struct slot *slot);

/* Returns the cluster's limit for the tasks of a slot, and the runs of a job.
 */
uint64_t reaper_history_limit(const struct state *state);
void reaper_slots(struct work *k);
void reaper_attachments(struct work *k, struct task_span tasks);
/* Deletes removed networks that are no longer used. */
void reaper_networks(const struct controllers *m, struct tx *tx);

/* succession.c: see core/model/stack/origin.h. */

/* Sets the origin of t, which is new in the slot. old may be NULL. */
void succession_link(const struct work *k, const struct slot *slot,
		     const struct task *old, struct task *t);
/* Returns whether a user restarts old, which must then stop before the next
 * task is prepared. old may be NULL. */
bool succession_restarts(const struct work *k, const struct task *old);
/* Returns whether the last two runs of t's container have exited, and t has not
 * been running for long. */
bool succession_keeps_crashing(const struct state *s, const struct task *t,
			       int64_t now_ns);
/* Returns the last task of the container that t continues, or NULL. */
const struct task *succession_previous(const struct state *s,
				       const struct task *t);
/* Returns the ID of the previous task's node. Returns NULL if there is none, or
 * if the task could not start there. */
const char *succession_node(const struct state *s, const struct task *t);
void succession_place(const struct state *s, struct task *t); /* has a node */
/* Returns whether the task at this index may have the writable layer that the
 * slot's newest task will take over. */
bool succession_needs(const struct slot *slot, size_t at);

/* reaper_secret_data.c: the contents of secrets and configs. The deletions are
 * appended to tx. */
void content_changed(struct controllers *m, const struct change *c);
void content_sweep(struct controllers *m, struct tx *tx);

/* Checks nodes that changed, a limited number per step. */
void enforcer_nodes(struct controllers *m, struct plan *p);
/* Returns whether t has to leave a node that it no longer fits on. t keeps its
 * address and state until that node has stopped it. */
bool enforcer_refuses(const struct task *t);
/* After a transaction: if again, check the nodes in it again. */
void enforcer_remark(struct controllers *m, bool again);

/* Before a step: retries allocations that failed, if something became free. If
 * again, repeats the work of the last transaction. */
void allocator_begin(struct controllers *m, bool again);
void allocator_networks(struct controllers *m, struct plan *p);
#define INGRESS_BITS 16 /* default prefix length of the ingress subnet */
/* grow.c: returns whether the ingress network is nearly full and its
 * subnet may be enlarged. */
bool allocator_may_grow(const struct controllers *m);
void allocator_grow(struct controllers *m, struct plan *p);
void allocator_services(struct controllers *m, struct plan *p);
void allocator_endpoint(struct controllers *m, struct plan *p,
			struct watched *w);
/* Allocates addresses for new tasks, and records the reason in those that must
 * wait. Moves the others to the front of v and returns their count. */
size_t allocator_tasks(struct controllers *m, struct plan *p, struct draft **v,
		       size_t count);
/* For a task that runs already: returns whether the network has an address for
 * it, and allocates that. */
bool allocator_can_connect(const struct controllers *m,
			   const struct network_attachment_config *c);
void allocator_connect(struct controllers *m,
		       const struct network_attachment_config *c,
		       struct arena *a, struct network_attachment *ret);
/* allocator/standalone.c: connects containers without a service to the networks
 * that were added to their spec, and disconnects them from others. */
void allocator_standalones(struct work *k, struct task_span tasks);
/* update/dirty.c: returns whether the service differs from t only in new ports
 * of routes, which t can get while it runs. */
bool controllers_adds_routes(const struct state *state, const struct service *s,
			     const struct task *t);
/* allocator/routes.c: gives those ports to such tasks. */
void allocator_add_routes(struct work *k, struct task_span tasks);
/* update/refresh.c: the same for the new files of a project. */
bool refresh_is_due(const struct state *state, const struct service *s,
		    const struct task *t);
void refresh_tasks(struct work *k, struct task_span tasks);
/* Attaches the node to the networks of t. There must be a free
 * address. */
void allocator_attach(struct controllers *m, struct plan *p,
		      struct sched_node *n, const struct task *t);
/* Attaches nodes to the ingress network, and detaches them from networks on
 * which they have no task. */
void allocator_nodes(struct controllers *m, struct plan *p);
void allocator_end(struct controllers *m, struct plan *p); /* after a step */
bool allocator_is_due(const struct controllers *m);
/* Notifies the allocator of a change, after the ledger and the nodes. */
void allocator_changed(struct controllers *m, const struct change *c);
/* Returns whether t is only missing addresses in full networks, and old has an
 * address in each of them. */
bool allocator_needs_room_of(const struct controllers *m, const struct task *t,
			     const struct task *old);
/* Return reasons as sentences. */
const char *allocator_no_subnet(const struct controllers *m,
				const char *network_id, struct arena *a);
void allocator_is_full(const struct controllers *m, const struct pool *p,
		       struct err *ret);
const struct network *
allocator_ingress(const struct controllers *m); /* or NULL */

/* feature.c: the controllers of all features. */
void feature_start_all(struct controllers *m);
void feature_end_all(struct controllers *m);
void feature_wake_on(struct controllers *m, uint64_t causes);
/* Returns whether the change may release a service that a feature holds. */
bool feature_changed(struct controllers *m, const struct change *c);
void feature_step_all(struct controllers *m, struct plan *p);
void feature_expire_timers(struct controllers *m);
uint64_t feature_deadline(const struct controllers *m);

void scheduler_run(struct controllers *m, struct plan *p);
/* Tries to place the service's tasks that have no node; m->schedule does so for
 * all services. */
void scheduler_try(struct controllers *m, struct watched *w);
bool scheduler_is_due(const struct controllers *m);
/* For a task that was booked on the node. */
#define SCHEDULER_ASSIGNED "scheduler assigned task to node"
#define SCHEDULER_CONFIRMED                                                    \
	"scheduler confirmed task can run on preassigned node"
void scheduler_assign(struct controllers *m, struct plan *p, struct draft *d,
		      struct sched_node *node, const char *message);
/* Leaves the task pending with this reason. Writes nothing if the reason is
 * unchanged. */
void scheduler_wait(struct plan *p, struct draft *d, const char *why);
/* The same, for a reason on which decisions depend. */
void scheduler_wait_for(struct plan *p, struct draft *d, const struct why *why);
/* For a task that has its node already: books it there, or else lets it wait
 * and returns false. */
struct group;
bool scheduler_fits(struct controllers *m, struct plan *p, struct group *g,
		    struct draft *d);

#endif
