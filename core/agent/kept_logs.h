/*
 * kept_logs.h - the logs of removed tasks, which their node keeps for a while:
 * how their files are named, which of them a reader gets, and which have
 * expired. exec/log/kept.h does the I/O.
 *
 * Each is ROOT/logs/SERVICE/SERVICE_ID.SLOT.TASK_ID.FIRST.LAST.LINES.gz. The
 * name contains everything needed to select a log, so no index can be wrong,
 * and the files can be deleted at any time.
 */
#ifndef CORE_AGENT_KEPT_LOGS_H
#define CORE_AGENT_KEPT_LOGS_H

#include "core/base/id.h"
#include "core/model/objects.h"

#define KEPT_LOG_AGE_S (7 * 86400)
#define KEPT_LOG_BYTES_MAX (UINT64_C(64) << 20) /* per log, uncompressed */
#define KEPT_LOGS_PERCENT 5			/* of the disk, for all .. */
#define KEPT_LOGS_BYTES_MAX (UINT64_C(1) << 30) /* .. and at most this */
#define KEPT_LOGS_MAX 50000
#define KEPT_LOG_NAME_MAX 160

struct kept_log {
	char service_id[ID_LEN + 1], task_id[ID_LEN + 1];
	uint64_t slot;
	int64_t first_ns, last_ns; /* times of its oldest and newest line */
	uint64_t lines;
	uint64_t skip;	  /* lines; set by kept_logs_select() */
	uint32_t service; /* the same number for all of one directory */
	/* For kept_logs_expire(): */
	uint64_t bytes; /* on the disk */
	int64_t kept_s; /* wall clock: when the task was removed */
};

/* Returns whether a service's name is safe to use as a directory name. */
bool kept_logs_is_service(const char *name);
void kept_log_name(const struct kept_log *k, char ret[KEPT_LOG_NAME_MAX]);
/* Returns false unless kept_log_name() could have written name. */
bool kept_log_parse(const char *name, struct kept_log *ret);

struct kept_filter {
	int64_t since_ns, until_ns; /* 0: no limit */
	int64_t tail;		    /* lines of all logs together; -1: all */
};
/* Moves the logs that a reader gets to the front of v, ordered by their first
 * line. Returns their number. */
size_t kept_logs_select(const struct kept_filter *filter, struct kept_log *v,
			size_t count);
/* Orders the logs by their first line. */
void kept_logs_sort(struct kept_log *v, size_t count);

/*
 * Moves the logs that must be deleted to the front of v, and returns their
 * number: those that are too old, plus as many as the budget or a nearly full
 * disk requires. The service that uses the most space loses its oldest log
 * first, so that a noisy service does not displace the others.
 */
size_t kept_logs_expire(const struct disk_space *disk, int64_t now_s,
			struct kept_log *v, size_t count);

#endif
