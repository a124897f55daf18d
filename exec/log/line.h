/* line.h - reads and writes lines of Docker's json-file logs, and formats
 * the details shown before a line. Pure. */
#ifndef EXEC_LOG_LINE_H
#define EXEC_LOG_LINE_H

#include "core/base/base.h"
#include "core/base/buf.h"
#include "core/codec/type.h"
#include "core/protocol/log_frame.h"

/* Limit for a line of the file: every byte escaped, plus the other members. */
#define LOG_JSON_MAX (LOG_PART_MAX * 6 + 4096)

struct log_line {
	const char *log; /* not NUL-terminated; ends with "\n" unless partial */
	size_t len;
	bool err; /* from stderr */
	int64_t time_ns;
};

/* Appends {"log":...,"stream":...,"time":...} and a newline. */
void log_line_write(const struct log_line *line, struct buf *out);

/*
 * Parses a line of the file, without its newline. Skips unknown members.
 * Replaces the content of scratch, which *ret points to. Returns false if the
 * line is invalid, for example truncated by a crash.
 */
bool log_line_read(const char *p, size_t len, struct buf *scratch,
		   struct log_line *ret);

/* Appends details as "k=v,k2=v2", sorted by key, with keys and values escaped
 * as in a URL query: Docker's format for --details. */
void log_details_write(const struct kvs *details, struct buf *out);

#endif
