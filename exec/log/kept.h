/*
 * kept.h - the files of the logs that outlive their tasks, below ROOT/logs; see
 * core/agent/kept_logs.h. Each file holds one task's log lines, compressed with
 * gzip. Files are created atomically.
 */
#ifndef EXEC_LOG_KEPT_H
#define EXEC_LOG_KEPT_H

#include "core/agent/kept_logs.h"
#include "exec/log/reader.h"

/* Keeps the log of an ended task; task gives its IDs and its slot. Does nothing
 * if the log has no line, or was kept before. May take seconds. */
int kept_add(const char *root, const char *service, const struct kept_log *task,
	     struct err *e);

struct kept_list {
	struct kept_log *v;
	size_t count, cap;
};
/* Appends the logs of a service, in no particular order, without opening
 * them. */
void kept_list(const char *root, const char *service, struct kept_list *ret);
void kept_list_fini(struct kept_list *l);
int kept_open(const char *root, const char *service, const struct kept_log *k,
	      struct log_reader **ret, struct err *e);

bool kept_any(const char *root);
/* Deletes the expired logs, and returns the number of bytes freed. It examines
 * every file, so do not call it on the event loop. */
uint64_t kept_expire(const char *root, const struct disk_space *disk,
		     int64_t now_s);
int kept_remove_all(const char *root, struct err *e);

#endif
