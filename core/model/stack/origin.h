/*
 * origin.h - with Compose's rules, a container keeps its files through a crash,
 * a restart, a stop and a reboot. Each of these still creates a new task, so
 * that the history shows it.
 *
 * If its spec is unchanged, the new task names the container's first task as
 * its origin (core/manager/succession.c), and the scheduler prefers that node.
 * The node moves the writable layer from the earlier task to the new one
 * (core/agent/layer.c). On another node, the task loses its origin.
 *
 * A user's restart of a container that keeps crashing creates a new container.
 */
#ifndef CORE_MODEL_STACK_ORIGIN_H
#define CORE_MODEL_STACK_ORIGIN_H

#include "core/model/objects.h"

/* A container that has run for this long is not in a crash loop. */
#define ORIGIN_RAN_LONG_NS (10 * NS_PER_S)

/* Returns whether a later task may continue the container of t. */
bool origin_applies(const struct task *t);
/* Returns the ID of the first task of t's container. */
const char *origin_of(const struct task *t);
/* Returns whether other is another task of the container that t continues. */
bool origin_is_shared(const struct task *t, const struct task *other);

/* Returns whether t keeps running while it is unhealthy. Compose stops no
 * container for its health, so the cluster does that only if it is certain to
 * start the container again. */
bool origin_survives_bad_health(const struct task *t);

/* Returns whether t is restarted with Docker's delays for a container. */
bool origin_restarts_quickly(const struct task *t);
/* Returns Docker's delay before a restart. last_ns is the previous delay, or 0;
 * ran_ns is how long the container has run since. */
int64_t origin_restart_delay_ns(int64_t last_ns, int64_t ran_ns);

#endif
