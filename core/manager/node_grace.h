/*
 * node_grace.h - how long a silent node may take to come back before its tasks
 * are replaced. Load balancers skip its tasks immediately. Replacing them
 * waits, because a host that loses packets for a moment still runs the tasks
 * and still has their volumes.
 *
 * The grace period is a label, so that Docker's clients and stack files can set
 * it and keep it when they change something else: they drop fields that they do
 * not know.
 */
#ifndef CORE_MANAGER_NODE_GRACE_H
#define CORE_MANAGER_NODE_GRACE_H

#include "core/base/err.h"
#include "core/model/objects.h"
#include "core/state/state.h"

/* The status message of a node that is down because it fell silent. A node that
 * left the cluster has another message, and its tasks are replaced immediately.
 */
#define NODE_GRACE_SILENT "heartbeat failure"
/* Time from a node's last packet until its down_since. The periods in the
 * labels include it. */
#define NODE_GRACE_NOTICED_NS (2 * NS_PER_S)
/* The default for replicas with volumes; see node_grace_is_endless(). */
#define NODE_GRACE_VOLUMES_NS (60 * NS_PER_S)

/* Returns by how much the cluster's --answer-timeout exceeds its default. Every
 * timeout for a session or a leader is extended by that amount. */
uint64_t node_grace_extra_ms(const struct state *state);

bool node_grace_is_silent(const struct node_object *n);
/* Returns whether t belongs to a job and may still run on a silent node that no
 * user has abandoned. The job does not start a replacement. */
bool node_grace_holds_job(const struct state *state, const struct task *t);
/* Returns whether t's node is silent and t will not be replaced, either because
 * it blocks its job or because a replacement could only wait for its data. */
bool node_grace_is_endless(const struct state *state, const struct task *t);

/* Returns how long after its node was marked down a task of s is replaced. s is
 * NULL for a task without a service. */
int64_t node_grace_ns(const struct state *state, const struct service *s);

/* Returns how long after its down_since a node may be marked down, so that the
 * grace periods and leases that users have set for its tasks still hold. */
uint64_t node_grace_patience_ms(const struct state *state, const char *node_id);

/* Returns the wall time, in ns, at which t is replaced because its node is
 * silent, or 0 if t does not wait for its node. */
int64_t node_grace_end_ns(const struct state *state, const struct task *t,
			  struct now now);

/* For the API: write into *t or *n since when the host is silent and when its
 * tasks are replaced. The strings are allocated in a. */
void node_grace_show_task(const struct state *state, struct now now,
			  struct arena *a, struct task *t);
void node_grace_show_node(const struct state *state, struct now now,
			  struct arena *a, struct node_object *n);

#endif
