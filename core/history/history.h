/*
 * history.h - the history of each stack (core/model/stack_entry.h).
 *
 *  1. Each request that changes a stack's specifications writes an entry in the
 *     same transaction, and changes the newest one. So two such requests never
 *     both succeed on the same tables (record.c).
 *  2. The leader alone decides how an entry ends (verdict.c). The exit status
 *     of a command, the audit and rollbacks all read that verdict.
 *  3. A rollback is a new entry. It takes specifications, images and secrets
 *     from the tables alone (rollback.c). After a failed deployment, the leader
 *     may start one automatically (recovery.c).
 *  4. A request that must wait is stored as a pending entry, and the leader
 *     runs it later (queue.c). A stack has at most one.
 *  5. An entry that leaves the version as it is, such as a restart, is an event
 *     and not a revision (events.c). It displaces no revision, and a rollback
 *     skips it.
 *
 * So no outcome depends on a client or on one leader. A client only follows the
 * entry (progress.c).
 */
#ifndef CORE_HISTORY_HISTORY_H
#define CORE_HISTORY_HISTORY_H

#include "core/api/feature_node.h"
#include "core/base/id.h"
#include "core/manager/update/policy.h"
#include "core/model/stack_entry.h"
#include "core/progress/progress_view.h"
#include "core/protocol/deployment.h"
#include "core/protocol/stack.h"

extern const struct feature history_feature;

struct entries {
	const struct stack_entry **v; /* the oldest first */
	uint32_t count;
	const struct state *state; /* the tables that they are from */
};
/* Returns the index of the entry with this number, or all.count. */
uint32_t history_index(struct entries all, uint64_t number);
/* Returns the index of the last entry that is not of the kind ENTRY_SCALE. all
 * must not be empty. */
uint32_t history_last_request(struct entries all);
/* Returns the entries that have a number. */
struct entries history_entries(const struct state *s, const char *stack,
			       struct arena *a);
/* Returns the entries without a number: the pending one, and those that ended
 * while pending. */
struct entries history_unnumbered(const struct state *s, const char *stack,
				  struct arena *a);
/* Returns 0 if the stack has no entry. */
uint64_t history_newest(const struct state *s, const char *stack);
/* Returns whether the transaction of c adds its changes to e. */
bool history_is_joined(const struct control *c, const struct stack_entry *e);
/* Writes an ID that two concurrent requests both choose, so that one of them is
 * processed again. */
void history_id(const char *stack, uint64_t x, uint64_t y,
		char ret[ID_LEN + 1]);
/* Returns "ann@manager1", in c->a. */
const char *history_author(const struct control *c);

/* ---- capture.c ----------------------------------------------------------- */

/* Returns the stack as it is now, with the secrets and configs that it uses
 * from outside. The result is in a, and points into the tables. */
struct stack_state capture_stack(const struct state *s, const char *stack,
				 struct arena *a);
/* Returns whether all services of the stack have been seen to work. */
bool capture_is_settled(const struct state *s, const struct stack_state *now);
/* Returns whether the saved state refers to data of o other than its current
 * data. */
bool capture_has_old_data(const struct stack_state *state,
			  const struct content_owner *o);
/* Replaces that old data with o's current data. The state must belong to an
 * object that is being modified. */
void capture_forget(struct stack_state *state, const struct content_owner *o,
		    struct arena *a);
/* Returns the secret or config whose old data the request c asks to discard, or
 * NULL. */
const struct content_owner *capture_forgotten(const struct control *c);

/* ---- events.c ------------------------------------------------------------ */

enum entry_event events_classify(struct entries all, uint32_t at);
/* Returns the index of the revision that the entry is, or follows as an event.
 * If that revision was deleted, its oldest event takes its place. */
uint32_t events_revision_of(struct entries all, uint32_t at);
/* Returns the number of the next revision, or UINT64_MAX. */
uint64_t events_end_of(struct entries all, uint32_t at);

/* ---- removal.c ----------------------------------------------------------- */

/* Stores the remains of a stack whose last object c removes, if it has data. */
void removal_keep(const struct control *c, struct edits *edits,
		  const char *stack);
/* Deletes the remains that the deployment c has taken over. */
void removal_hand_over(const struct control *c, struct edits *edits);
/* Deletes the parts of the remains e that no data needs any more. */
void removal_expire(const struct state *s, struct edits *edits,
		    const struct stack_entry *e);

/* ---- rollback.c ---------------------------------------------------------- */

/* Decides the request c as the return of the stack c->r->target to a state. */
void rollback_to_state(struct control *c, const struct stack_state *to);
/* Returns a copy of the state in which the named services are as they are now,
 * and have their networks. It is in a, and points into the tables. */
const struct stack_state *rollback_except(const struct state *s,
					  const struct stack_state *to,
					  const struct strings *kept,
					  struct arena *a);
/* If e has undone an automatic rollback, returns the deployment that it has
 * returned to. Otherwise returns NULL. */
const struct stack_entry *rollback_undone_for(struct entries all,
					      const struct stack_entry *e);
/* Returns the index of the last revision. all must not be empty. */
uint32_t rollback_last_change(struct entries all);
/* Returns the entry that a rollback without a number goes to: the last one that
 * worked before the last change, or else the oldest. NULL: there is none. */
const struct stack_entry *rollback_target(struct entries all);
void rollback_request(struct control *c);

/* ---- verdict.c ----------------------------------------------------------- */

/* The leader's in-memory record of when it observed each state. A new leader
 * starts observing the services again. */
struct judge {
	struct map clocks; /* by "ENTRY/MADE/SERVICE" */
	struct arena arena;
	uint64_t next_ms;
	uint64_t slow_ms; /* the next look at large entries that are starting */
	bool is_busy;	  /* an entry was running at the last look */
	bool has_requests; /* the leader may have to run one for an entry */
};

struct entry_verdict {
	int result; /* enum entry_result */
	const char *why;
	/* Set for a failure; each may be NULL. */
	const struct service *culprit;
	const struct task *task;
	struct policy_facts facts; /* about the culprit */
	/* While it is running: */
	bool is_verifying;
	uint64_t wake_ms; /* look again after this time; 0: after a change */
	struct deployment shown; /* its services, and why it waits */
};

/* Evaluates a numbered entry. Only verdict_reach() advances the timers in j, so
 * a watching client has no effect. The result is in a. */
struct entry_verdict verdict_reach(struct judge *j,
				   const struct control_env *env,
				   const struct stack_entry *e,
				   struct arena *a);
struct entry_verdict verdict_peek(const struct judge *j,
				  const struct control_env *env,
				  const struct stack_entry *e, struct arena *a);
/* Evaluates a single service on behalf of an object other than an entry that is
 * waiting for it. */
enum progress_state verdict_on_service(struct judge *j, struct plan *p,
				       const struct object *o,
				       const struct service *s);
/* Returns whether s has too few running tasks, or has failed. */
bool verdict_is_failing(const struct state *state, const struct service *s,
			struct arena *a);
/* Returns the weightiest objection of all features about these services. */
struct objection verdict_objection(const struct control_env *env,
				   struct object_span services,
				   struct arena *a);

/* ---- slow.c -------------------------------------------------------------- */

struct slow_start {
	const char *text;	 /* what the service is waiting for; or NULL */
	const struct task *task; /* whose log may say more; or NULL */
};
struct slow_start slow_explain(const struct control_env *env,
			       struct task_list tasks);
/* Returns one of these services that runs, but is not listening yet, or NULL.
 */
const char *slow_find_silent(const struct state *state,
			     const struct strings *services);
/* Warns if visitors need s, and its new container is not listening yet. */
struct objection slow_objection(const struct control_env *env,
				const struct service *s, struct arena *a);
/* Returns whether s has a route or a published port. */
bool slow_has_visitors(const struct service *s);

/* ---- recovery.c ---------------------------------------------------------- */

/* Stores the details of a failure in e, which is being changed, and decides
 * whether the stack should be rolled back. */
void recovery_plan(const struct control_env *env, struct stack_entry *e,
		   const struct entry_verdict *v, struct arena *a);
/* Runs the rollback of c->env->record. Proposes nothing if it must wait. */
void recovery_run(struct control *c);
/* Gives up instead. */
void recovery_give_up(struct control *c, const char *why);
/* An automatic rollback is reported as a problem until the next deployment or
 * rollback. This clears the problem for such a request if it changes nothing
 * and therefore creates no entry. */
void recovery_acknowledge(const struct control *c, struct edits *edits);
extern const struct finder recovery_problems[];

/* ---- queue.c ------------------------------------------------------------- */

/* The handlers of requests that may become pending, and of their cancellation.
 */
void queue_deploy(struct control *c);
void queue_rollback(struct control *c);
void queue_remove(struct control *c);
void queue_cancel(struct control *c);
/* Runs the request of c->env->record. Proposes nothing if it must still
 * wait. */
void queue_run(struct control *c);
/* Fails the entry c->env->record instead of running it. */
void queue_give_up(struct control *c, const char *why);
/* Cancels the stack's pending entry, if there is one, because c is newer. */
void queue_supersede(const struct control *c, struct edits *edits,
		     const char *stack, struct stack_answer *said);
/* Returns why the refused request must wait, or NULL if waiting would not
 * help. */
const char *queue_reason(const struct control_reply *reply, struct arena *a);

/* ---- for the row --------------------------------------------------------- */

void record_changes(struct control *c, struct stack_answer *said);
/* Lists the services of the request in e, which is being changed. */
void members_record(const struct control *c, const struct stack_answer *said,
		    struct stack_entry *e);
/* Returns NULL if e does not list the service. */
const struct entry_member *members_find(const struct stack_entry *e,
					const char *id);
/* Deletes the entries that exceed the retention limits once a new one is
 * added. */
void retention_apply(struct edits *e, struct entries all, struct arena *a);

void progress_request(struct control *c);
enum entry_phase progress_phase(const struct control *c,
				const struct stack_entry *e);

void judge_step(struct controllers *m, struct plan *p);
bool judge_changed(struct controllers *m, const struct change *c);
void judge_init(void *state);
void judge_fini(void *state);
extern const struct feature_part judge_part;

#endif
