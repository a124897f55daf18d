/*
 * master.h - the files and the master process of the HAProxy in a container.
 * All calls block, for a limited time. Answers are only searched for words.
 */
#ifndef NET_PROXY_MASTER_H
#define NET_PROXY_MASTER_H

#include "core/proxy/config.h"

/* Returns a descriptor of PROXY_DIR in the task's container. */
int master_open(const char *task_id, int64_t pid, struct err *e);
/* Writes the files that serve t. Remove the keys when HAProxy has read them. */
int master_write_all(int dir, const struct proxy_table *t,
		     const struct proxy_host *h, struct err *e);
void master_remove_keys(int dir, const struct proxy_table *t);

/* Connects to a socket in that directory. Returns -1 if that fails. */
int master_dial(int dir, const char *name);

#define MASTER_SILENT "HAProxy is not responding"
/* Returns the answer, or else MASTER_SILENT. The current worker gets commands
 * that begin with "@1 ". */
const char *master_ask(int dir, struct arena *a, const char *fmt, ...)
	printf_like(3, 4);
/* Makes the master check its files and start a worker with them. Returns false
 * if no worker with this description is running afterwards; the old worker then
 * stays. */
bool master_reload(int dir, const char *mark);
/* Appends the open requests of all workers. Returns false if one is silent. */
bool master_requests(int dir, struct buf *ret);
/* Aborts the requests and tunnels that any worker has to this server. */
void master_cut(int dir, const char *server);
/* Returns whether a worker from before a reload still accepts connections. */
bool master_has_stray(int dir);
/* Kills the task's container. */
void master_kill(const char *task_id, int64_t pid);

#endif
