/* logs.h - reads the logs of tasks, for clients and for other nodes. */
#ifndef NET_DAEMON_API_LOGS_H
#define NET_DAEMON_API_LOGS_H

#include "core/node/node.h"

struct daemon;

void logs_send(struct daemon *d, const struct effect *f); /* EFFECT_LOGS */
void logs_add_credit(struct daemon *d, const struct effect *f);
void logs_task_ended(struct daemon *d, const char *task_id);

#endif
