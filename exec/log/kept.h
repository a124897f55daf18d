/*
 * kept.h - the files of the logs that outlive their tasks, below ROOT/logs; see
 * core/agent/kept_logs.h. Each holds the lines of one task as its log did,
 * compressed with gzip. It appears complete or not at all.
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
/* Appends the logs of a service, in no order. It opens none of them. */
void kept_list(const char *root, const char *service, struct kept_list *ret);
void kept_list_fini(struct kept_list *l);
int kept_open(const char *root, const char *service, const struct kept_log *k,
	      struct log_reader **ret, struct err *e);

bool kept_any(const char *root);
/* Deletes the logs that must go, and returns their bytes. It looks at each
 * file, so it is not for the loop. */
uint64_t kept_expire(const char *root, const struct disk_space *disk,
		     int64_t now_s);
int kept_remove_all(const char *root, struct err *e);

#endif
