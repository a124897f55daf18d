/* status.h - reads the status of a service or task, for the managers and for
 * the command line alike. */
#ifndef CORE_MODEL_STATUS_H
#define CORE_MODEL_STATUS_H

#include "core/base/arena.h"
#include "core/model/objects.h"

/* Returns whether the service's update, or its rollback, is paused. */
bool update_is_paused(const struct service *s);
/* Returns whether the managers have rolled back a failed update. */
bool update_was_undone(const struct service *s);

/* In the message of a rollback, between its cause and the reason of a wait. */
#define ROLLBACK_WAITS "; the rollback waits: "
/* Returns why an update or rollback waits, or NULL. */
const char *update_wait(const struct service *s);
/* Returns whether an update or rollback keeps the old tasks for a cause that
 * may never end, unlike another service, which reports its own failures, or a
 * move. */
bool update_is_stranded(const struct service *s);
/* The end of an update's message while it waits for such a service. */
#define UPDATE_DEPENDENCY_FAILED ", whose update has failed"

/* Docker's message for a failed update, which the service keeps, is no
 * sentence. Reads its parts; returns false for any other message. */
struct update_failure {
	const char *task_id; /* allocated in a */
	const char *reason;  /* a part of message */
};
bool update_failure_read(const char *message, struct arena *a,
			 struct update_failure *ret);

/* Returns a task's error without the "task: " that Docker's begin with. */
const char *task_reason(const char *err);
/* Returns whether t is pending until another service, which exists, is ready
 * (depends_on). */
bool task_waits_for_service(const struct task *t);
bool text_waits_for_service(const char *err); /* the same by its error */
/* The same for work on its volumes that ends by itself: a move, a copy, or the
 * comparison with a backup. */
bool task_waits_for_data(const struct task *t);
/* Its error is then the progress of the pull, and begins like this. */
#define TASK_PULLS "pulling "
bool task_is_pulling(const struct task *t);
/* Returns whether t is RUNNING, or would be if it were proved to work. */
bool task_node_runs_it(const struct task *t);
/* The error of such a task begins like this; at last like the second. */
#define TASK_AWAITS_PROXY "not reached yet: "
#define TASK_UNREACHABLE "unreachable: "
/* Begins the error of a task that waits while data of its stack is copied. */
#define TASK_AWAITS_COPY "waiting for a copy of data: "
/* Ends the error of a task whose volume is in doubt: core/backup/inquiry.c. */
#define TASK_AWAITS_INQUIRY " is compared with its latest backup"
bool task_is_unreachable(const struct task *t);
/* Returns whether t stays however long its node is down. Nothing replaces a
 * container without a service. */
bool task_outlasts_absence(const struct task *t);
/* Orders the tasks of a service by slot or, if it has none, by node. */
int task_cmp_place(const struct task *a, const struct task *b);

/* Ends the reason why a task or an update waits for a stopped service. */
#define DEPENDENCY_STOPPED ", which is stopped"

/* Returns whether t was made by "stack run" (core/protocol/one_off.h). It has
 * the name of a service, but does not belong to it. */
bool task_is_one_off(const struct task *t);

#endif
