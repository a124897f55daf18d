/*
 * rescue.h - a service may begin to keep its anonymous volumes while its tasks
 * run: its stack becomes protected, changes its mode, or the cluster is
 * upgraded. None of this replaces a task, so the data is still in the
 * container's directory.
 *
 * The leader marks such a task. Its node then moves the directories among the
 * volumes, under the running container (unnamed_rescue() in core/agent), and
 * the leader adopts them like those of any new task.
 */
#ifndef CORE_MANAGER_HOMES_RESCUE_H
#define CORE_MANAGER_HOMES_RESCUE_H

#include "core/state/state.h"

#define RESCUE_WAIT_NS (30 * NS_PER_S)

struct work;

/* Marks the service's tasks. Returns true while no task may be replaced,
 * because its successor would not find the volumes yet: for at most
 * RESCUE_WAIT_NS. */
bool rescue_slots(struct work *k);

#endif
