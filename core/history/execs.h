/* execs.h - tells the leader in which tasks of this node a user's command is
 * running; see core/manager/update/commands.h. */
#ifndef CORE_HISTORY_EXECS_H
#define CORE_HISTORY_EXECS_H

#include "core/base/list.h"
#include "core/history/asker.h"

/* The state of the feature's part on each node. */
struct history_part {
	struct asker asker; /* must be first */
	struct list busy_tasks;
};

/* These are members of struct feature_part. */
void execs_init(void *self);
void execs_fini(void *self);
void execs_take_event(struct feature_node *n, const void *from_driver);
void execs_step(struct feature_node *n);
uint64_t execs_deadline(const struct feature_node *n);
void *execs_report(struct feature_node *n);

#endif
