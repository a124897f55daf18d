/* split.h - assembles the pieces of one output stream into lines. Pure. */
#ifndef EXEC_LOG_SPLIT_H
#define EXEC_LOG_SPLIT_H

#include "exec/log/line.h"

/* Output that was dropped; all zero if there is none. */
struct log_gap {
	uint32_t newlines;
	bool torn; /* it ended within a line */
};
void log_gap_add(struct log_gap *g, const char *p, size_t len);

struct log_split {
	size_t max; /* bytes; a longer line is cut into parts */
	struct buf text;
	size_t at,
		seen;	/* text from at on waits; up to seen, without newline */
	uint32_t parts; /* of the current line that were taken */
	bool skipping;	/* the rest of a line whose beginning was dropped */
};

/* A line without its newline, or a part of one. */
struct log_message {
	struct log_line line;
	uint32_t part; /* from 1 on; 0: the line is whole */
	bool last_part;
	const char *line_id; /* the same for all parts; set by the caller */
};

/* Drops the lines that g has damaged. Returns the number of lost lines. */
uint32_t log_split_gap(struct log_split *s, const struct log_gap *g);
void log_split_put(struct log_split *s, const char *p, size_t len);
/* Ends a last line that has no newline. */
void log_split_end(struct log_split *s);
/* Sets the text and the part of *ret, which is valid until the next put.
 * Returns false if more output is needed. */
bool log_split_next(struct log_split *s, struct log_message *ret);

#endif
