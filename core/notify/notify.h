/*
 * notify.h - sends problems and heartbeats to the cluster's receivers. Normally
 * the leader sends them. A manager without a leader reports the missing leader
 * itself, using only its memory, and later reports the recovery. A message is
 * repeated until it arrives.
 */
#ifndef CORE_NOTIFY_NOTIFY_H
#define CORE_NOTIFY_NOTIFY_H

#include "core/api/feature_node.h"
#include "core/api/problems/checklist.h"

extern const struct feature notify_feature;
extern const struct control_handler notify_handlers[];
extern const struct finder notify_problems[];
extern const struct checklist_item notify_checklist[];

#endif
