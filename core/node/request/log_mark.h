/*
 * log_mark.h - tracks how much of a task's log has been sent. When a log is
 * requested again, the new stream starts earlier, and the mark identifies the
 * new lines. A timestamp alone is not enough, because lines that a container
 * writes together have the same timestamp.
 */
#ifndef CORE_NODE_REQUEST_LOG_MARK_H
#define CORE_NODE_REQUEST_LOG_MARK_H

#include "core/base/base.h"

/* All zero before the first line. */
struct log_mark {
	int64_t time_ns; /* of the last line that was sent */
	uint64_t hash;	 /* of that line */
	uint64_t count;	 /* of the sent lines with that time */
	/* How many of these the new stream has yet to repeat. 0: it has reached
	 * the mark. */
	uint64_t left;
};

/* Returns false if the line was sent before; otherwise moves the mark. */
bool log_mark_advance(struct log_mark *m, int64_t time_ns, const char *line,
		      size_t len);
/* A new stream begins, at or before the mark. */
void log_mark_rewind(struct log_mark *m);

#endif
