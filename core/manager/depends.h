/*
 * depends.h - the order in which the services of a stack start: depends_on of
 * its compose file, from the label STACK_DEPENDS_LABEL (core/protocol/stack.h).
 *
 * A condition applies to the version of the dependency that is being deployed.
 * If that version replaces a working one, its update must have succeeded. An
 * optional dependency is waited for until it fails, and so is each indirect
 * one.
 *
 * A condition holds back only tasks that have not been placed yet. If a
 * dependency fails later, running tasks continue.
 */
#ifndef CORE_MANAGER_DEPENDS_H
#define CORE_MANAGER_DEPENDS_H

#include "core/base/err.h"
#include "core/model/reason/reason.h"
#include "core/protocol/stack.h"
#include "core/state/state.h"

#define DEPENDS_MAX 100 /* dependencies of one service */

/* Checks all services of a stack before it is deployed. Fails with -EINVAL and
 * names the service if its label is invalid, or if services wait for each other
 * in a cycle. Dependencies outside the stack are allowed: they may exist
 * already. */
int depends_check(const struct stack *stack, struct err *e);

/* Returns why tasks of s may not start yet, as in "waiting for service shop_db
 * to be healthy", or NULL. Once a task of the current spec has run, s waits for
 * nothing until it is stopped; nor does a rollback. */
const struct why *depends_wait(const struct state *state,
			       const struct service *s, struct arena *a);

/* Like depends_wait(), for the first tasks after a stop, including those of a
 * rollback or of the last working version. All dependencies count as
 * optional. */
const struct why *depends_wait_after_stop(const struct state *state,
					  const struct service *s,
					  struct arena *a);

/* Like depends_wait_after_stop(), but applies at any time. Used for one-off
 * tasks. */
const struct why *depends_wait_if_coming(const struct state *state,
					 const struct service *s,
					 struct arena *a);

/* Returns why t, which replaces a task after a reboot, a failover or a move of
 * its data (task.follows_outage), should not be placed yet, and sets how much
 * longer that may last. Otherwise returns NULL. It only waits for a dependency
 * that is on its way, and only for some minutes.
 */
const struct why *depends_wait_after_outage(const struct state *state,
					    const struct task *t,
					    int64_t now_ns, struct arena *a,
					    int64_t *ret_left_ns);

/* Returns the whole names of the services that s depends on, in a. */
struct strings depends_names(const struct service *s, struct arena *a);

/* Returns whether another service waits until s has completed. */
bool depends_is_awaited(const struct state *state, const struct service *s,
			struct arena *a);

#endif
