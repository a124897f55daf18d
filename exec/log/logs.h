/*
 * logs.h - container logs in Docker's json-file format, with rotation. The shim
 * writes ROOT/containers/TASK/TASK-json.log and rotates it to .1, .2 ...; the
 * daemon reads it. A line is {"log":"text\n","stream":"stdout",
 * "time":"2026-..."}; partial lines have no "\n" at the end of "log".
 */
#ifndef EXEC_LOG_LOGS_H
#define EXEC_LOG_LOGS_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/model/log_limits.h"

/* ---- writing, in the shim ------------------------------------------------ */

struct log_writer;

int log_writer_open(const char *path, const struct log_limits *limits,
		    struct log_writer **ret, struct err *e);
/* Writes output that came from stream ("stdout" or "stderr") at wall_ns. Splits
 * it into lines, and lines longer than 16 KiB into parts. */
int log_writer_put(struct log_writer *w, const char *stream, const void *p,
		   size_t len, int64_t wall_ns);
/* Writes the remaining partial lines. w may be NULL. */
void log_writer_close(struct log_writer *w);

/* ---- reading, in the daemon ---------------------------------------------- */

/*
 * Streams the logs of one or several tasks, merged by time: in Docker's
 * multiplexed frames (a byte for the stream, three zero bytes, a 32-bit
 * big-endian length, the text), or without frames if raw is set. With follow,
 * waits for further lines by inotify until all tasks have ended. The first
 * piece comes from the loop, never from within log_stream_open().
 */
struct ev_loop;
struct log_options;
struct log_past;
struct log_source;
struct log_stream;

struct log_stream_config {
	const char *root; /* directory ROOT */
	struct ev_loop *loop;
	bool raw; /* without frames, for a TTY */
	/*
	 * Tasks may be added later, so a followed stream does not end when all
	 * current ones have ended. Set for service logs, not for those of a
	 * container.
	 */
	bool endless;
	/*
	 * Receives a piece of the body. Returns false if the client's queue is
	 * full; the next piece then follows after log_stream_resume(). ended
	 * marks the last call, after which the stream frees itself.
	 */
	bool (*piece)(void *ctx, const void *p, size_t len, bool ended);
	/* Called once for a followed stream, when the lines that exist have
	 * been passed on. May be NULL. */
	void (*caught_up)(void *ctx);
	void *ctx;
	/* Adds the kept logs of a service (kept.h); may be NULL. */
	const struct log_past *past;
};

int log_stream_open(const struct log_stream_config *config,
		    const struct log_options *options,
		    const struct log_source *sources, size_t count,
		    struct log_stream **ret, struct err *e);
void log_stream_resume(struct log_stream *s);
/* Adds a task to a followed stream. */
void log_stream_add(struct log_stream *s, const struct log_source *source);
/* Reports that a task's container has ended, so its log is complete. */
void log_stream_task_ended(struct log_stream *s, const char *task_id);
/* No more tasks will be added: an endless stream ends with its current
 * tasks. */
void log_stream_no_more(struct log_stream *s);
void log_stream_close(struct log_stream *s); /* s may be NULL */

#endif
