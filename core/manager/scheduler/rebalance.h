/*
 * rebalance.h - computes which tasks of a service have to move to spread it as
 * if it were placed now, for example after nodes came back or were added. Only
 * on request. The updater moves the tasks within the update's limits: the
 * service lists them (moving), and they count as outdated.
 */
#ifndef CORE_MANAGER_SCHEDULER_REBALANCE_H
#define CORE_MANAGER_SCHEDULER_REBALANCE_H

#include "core/state/state.h"

struct rebalance_move {
	const struct task *task; /* borrowed from the state */
	const char *to; /* ID of the node that it would be placed on now */
};

struct controllers;
struct rebalance_question {
	const struct state *state;
	const struct service *service;
	const struct controllers *controllers; /* for the images; or NULL */
	struct now now;
	uint64_t hash_seed; /* for maps only */
};
/* Finds the smallest set of moves, ordered by slot, and returns their count.
 * *ret is allocated in a. Tasks with named volumes do not move, nor do tasks on
 * nodes that accept no new ones (paused). */
size_t rebalance_find(const struct rebalance_question *q, struct arena *a,
		      struct rebalance_move **ret);

/* Returns whether s moves t, and t was not ordered to stop yet. */
bool rebalance_moves(const struct service *s, const struct task *t);

#endif
