/*
 * spread.h - spreads the replicas of a stateless service with Compose's rules
 * again if they all run on one host, and another host has returned or joined.
 *
 * Each new task runs before the old one is stopped, as in a drain. Each return
 * of a host gets one attempt, and the wait before it doubles with each recent
 * attempt. So a host that fails again and again moves few tasks.
 */
#ifndef CORE_MANAGER_SPREAD_H
#define CORE_MANAGER_SPREAD_H

#include "core/manager/controllers_impl.h"

#define SPREAD_WAIT_MS 15000 /* for which the host must have been ready */
#define SPREAD_DOUBLINGS_MAX 6
#define SPREAD_MEMORY_MS 3600000 /* for which an attempt is recent */
/* The value of task.relieved for such a move. A drain has a version there. */
#define SPREAD_RELIEVED UINT32_MAX

void spread_slots(struct work *k);

#endif
