/* log_tail.h - the last lines of each replica. The nodes send those of each
 * task, and a replica that keeps crashing has many tasks. */
#ifndef NET_CLI_SERVICE_LOG_TAIL_H
#define NET_CLI_SERVICE_LOG_TAIL_H

#include "core/base/buf.h"
#include "core/base/map.h"
#include "core/codec/type.h"

#define LOG_TAIL_MAX 10000 /* a longer tail stays one of each task */

struct held_line {
	size_t speaker;
	uint64_t *left; /* lines of its replica, from this one on */
	struct buf text;
	bool is_error;
};

struct log_tail {
	uint64_t wanted;
	struct arena arena;
	struct map counts; /* replica -> uint64_t */
	LIST_OF(struct held_line) lines;
};

/* Takes over line.text. replica must outlive t. */
void log_tail_hold(struct log_tail *t, const char *replica,
		   struct held_line line);
/* Returns whether the line is among the last ones. Call it once for each, in
 * their order. */
bool log_tail_keeps(const struct log_tail *t, const struct held_line *line);
void log_tail_fini(struct log_tail *t);

#endif
