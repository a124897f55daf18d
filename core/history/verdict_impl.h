/* verdict_impl.h - one evaluation of an entry, for verdict.c and patience.c. */
#ifndef CORE_HISTORY_VERDICT_IMPL_H
#define CORE_HISTORY_VERDICT_IMPL_H

#include "core/history/history.h"
#include "core/manager/update/startup.h"

#define SLOW_LOOK_MS 1000

struct service_clock {
	struct progress_clock progress;
	int64_t slow_since;   /* 0: no task is starting */
	int64_t counted_from; /* by the wall clock; earlier crashes are excused
			       */
};

/* A service of the entry. */
struct subject {
	const struct service *s;
	struct entry_member member;
	bool is_awaited; /* the entry has changed it */
	struct task_list tasks;
	struct progress_view view;
	const struct task
		*crash; /* the latest since the entry began; or NULL */
	enum condition condition;
	const char *why;	/* it has failed */
	struct startup startup; /* all zeros if the policy does not apply */
	struct slow_start slow;
	/* It may be migrating data, so it must not be stopped. */
	bool is_protected, is_out_of_patience;
};

struct trial {
	const struct judge *judge;
	struct judge *keeper; /* the same; NULL: the clocks must not move */
	const struct control_env *env;
	const struct object *of;
	const struct stack_entry *e;
	struct arena *a;
	LIST_OF(struct subject) all;
	struct opt_u64 has_data;
	struct entry_verdict ret;
};

static inline int64_t
mono_ns(const struct trial *t)
{
	return (int64_t)(t->env->now.mono_ms + 1) * NS_PER_MS;
}

static inline void
wake_in(struct trial *t, uint64_t ms)
{
	t->ret.wake_ms = min_u64(t->ret.wake_ms ?: ms, ms);
}

/* Returns copies of the tasks that have the current specification. */
struct task_list verdict_tasks(const struct state *state,
			       const struct service *s, struct arena *a);

/* ---- patience.c ---------------------------------------------------------- */

/* These remove from x->view what the policy does not count as a failure. */
void patience_with_start(struct trial *t, struct subject *x,
			 struct service_clock *c);
void patience_with_exits(struct trial *t, struct subject *x);
/* Returns whether the exit of k, a task of x, proves nothing. */
bool patience_excuses(const struct subject *x, const struct task *k);
/* Returns the service whose start a rollback for failed would interrupt, if the
 * policy waits for it or has run out of patience with it; or NULL. */
const struct subject *patience_protected(struct trial *t,
					 const struct subject *failed);
bool patience_has_data(struct trial *t);

#endif
