/*
 * progress_view.h - determines a service's progress from the service and its
 * tasks, and whether waiting for it makes sense. Pure. The parts of a view
 * point into the service and the tasks, or are in the arena.
 */
#ifndef CORE_PROGRESS_PROGRESS_VIEW_H
#define CORE_PROGRESS_PROGRESS_VIEW_H

#include "core/model/objects.h"
#include "core/progress/outcome.h"

struct task_list {
	struct task *v;
	uint32_t count;
};

/* A slot, or a node of a global service. */
struct progress_bar {
	int state; /* enum task_state; 0: no task yet */
	bool running;
	const char *err, *awaited;
	uint64_t slot;
	const char *node_id;
	uint64_t version; /* of the task; the newest is shown */
};

struct progress_view {
	const char *name;
	bool is_per_node, is_job;
	bool has_schedule, is_stopped; /* if so, there is nothing to wait for */
	uint64_t wanted, running;      /* of a job: completions */
	struct progress_bar *bars;
	uint32_t bar_count;
	int update_state; /* enum update_state */
	const char *update_message;
	const char
		*awaited; /* the service that a task or the update waits for */
	int64_t monitor_ns;
	int64_t place_wait_ns;
	bool undone; /* the last update was rolled back automatically */
	struct outcome outcome;
	uint64_t version; /* a hash of the tasks' spec and of a job's run */
};

/* tasks are those of the current specification, including ended ones, as the
 * API's filter _up-to-date returns them. They are changed in place. */
void progress_look(const struct service *s, struct task_list *tasks,
		   struct arena *a, struct progress_view *v);

/* An update of a global service creates the new tasks one after the other.
 * Returns whether nodes may be missing in the view for that reason. Then
 * progress_add_outdated() counts them. tasks are all tasks of the service. */
bool progress_is_partial(const struct progress_view *v);
void progress_add_outdated(struct task_list *tasks, struct arena *a,
			   struct progress_view *v);

/* When each state was observed. Starts as { 0 }. */
struct progress_clock {
	int64_t stable_since;	  /* 0: not converged */
	int64_t stuck_since;	  /* 0: no task waits for a node */
	int64_t old_since;	  /* 0: there is no old failure */
	uint64_t running;	  /* number of running tasks at stuck_since */
	bool saw_failure;	  /* in the previous poll */
	uint64_t version, wanted; /* at the first look */
	int64_t attempt_at;	  /* the outcome's, at the first look */
};

enum progress_state {
	PROGRESS_WAITS = 1,
	PROGRESS_DONE,	 /* it converged and remained so for its monitor time */
	PROGRESS_FAILED, /* it will not converge */
};

/* Returns the state of the service now. *ret_text says what it waits for;
 * *ret_why is the reason if it failed, else NULL. */
enum progress_state progress_judge(struct progress_clock *c,
				   const struct progress_view *v, int64_t now,
				   struct arena *a, const char **ret_text,
				   const char **ret_why);

#endif
