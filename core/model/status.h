/* status.h - reads the status of a service or task, for the managers and for
 * the command line alike. */
#ifndef CORE_MODEL_STATUS_H
#define CORE_MODEL_STATUS_H

#include "core/base/arena.h"
#include "core/model/objects.h"
#include "core/model/reason/reason.h"

/* Returns whether the service's update, or its rollback, is paused. */
bool update_is_paused(const struct service *s);
/* Returns whether the managers have rolled back a failed update. */
bool update_was_undone(const struct service *s);

/* Returns why an update or rollback waits; REASON_NONE if it does not. */
struct why update_why(const struct service *s);
/* Returns only the text, or NULL. */
const char *update_wait(const struct service *s);
/* Returns whether an update or rollback is keeping the old tasks for a reason
 * that may never clear. That excludes waiting for a move, or for another
 * service, which reports its own failures. */
bool update_is_stranded(const struct service *s);
/* Records why an update waits; NULL if it does not. The caller writes the
 * message. */
void update_status_wait(struct update_status *u, const struct why *why,
			struct arena *a);

struct update_failure {
	const char *task_id;
	const char *text; /* "non-zero exit (1)" */
};
/* Returns false unless a task has paused the update or rolled it back. */
bool update_failure_of(const struct service *s, struct update_failure *ret);
/* Records that a task has failed the update. The caller writes the state and
 * the message. */
void update_status_fail(struct update_status *u, const char *task_id,
			const char *text, struct arena *a);

/* Returns the task's error with its code. */
struct why task_status_why(const struct task_status *s);
enum reason task_reason_code(const struct task *t);
/* Sets the error and its code, with copies in a. */
void task_status_explain(struct task_status *s, struct why why,
			 struct arena *a);
/* Returns a task's error without Docker's "task: " prefix. */
const char *task_reason(const char *err);
/* Returns whether t is pending until another service, which exists, is ready
 * (depends_on). */
bool task_waits_for_service(const struct task *t);
/* Returns whether t is waiting for work on its volumes that finishes
 * automatically: a move, a copy, or the comparison with a backup. */
bool task_waits_for_data(const struct task *t);
/* While a task is pulling, its error field shows the progress of the pull. */
bool task_is_pulling(const struct task *t);
/* Returns whether t is RUNNING, or would be if it were proved to work. */
bool task_node_runs_it(const struct task *t);
/* Returns whether the proxies have given up waiting for that proof. */
bool task_is_unreachable(const struct task *t);
/* Returns whether the task was stopped in order to be replaced, regardless of
 * its restart policy. */
bool task_status_is_restart(const struct task_status *s);
/* Returns whether t is kept no matter how long its node is down. A standalone
 * container is never replaced. */
bool task_survives_absence(const struct task *t);
/* Orders the tasks of a service by slot or, if it has none, by node. */
int task_cmp_place(const struct task *a, const struct task *b);

/* Returns whether t was made by "stack run" (core/protocol/one_off.h). It has
 * the name of a service, but does not belong to it. */
bool task_is_one_off(const struct task *t);

#endif
