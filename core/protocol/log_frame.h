/*
 * log_frame.h - one line of a task's log as the API sends it: the head of
 * http_text.h, and then "TIME DETAILS TEXT". The time and the details are there
 * only if the client asked for them.
 */
#ifndef CORE_PROTOCOL_LOG_FRAME_H
#define CORE_PROTOCOL_LOG_FRAME_H

#include "core/codec/type.h"
#include "core/protocol/http_text.h"

/* A longer line is split between two characters, into parts of this size or up
 * to three bytes less. */
#define LOG_PART_MAX 16384
#define LOG_PART_MIN (LOG_PART_MAX - 3)

/* "web.1"; among the details if the client asks for removed tasks, too. It then
 * need not know the task, which may be gone, or newer than its own tables. */
#define LOG_DETAIL_SLOT "swarm.slot"

struct log_origin {
	const char *node_id, *service_id, *task_id;
	const char *service; /* its name; NULL: leave LOG_DETAIL_SLOT out */
	uint64_t slot;
};
/* Returns the details of a task's lines, sorted by key; all is in a. */
struct kvs log_details(const struct log_origin *o, struct arena *a);

struct log_frame {
	enum output_stream stream;
	int64_t time_ns;
	size_t len;	 /* of the whole frame */
	size_t time_len; /* of the time and its blank, behind the head */
};
/* Reads the frame that p begins with, which must have a time. Returns false if
 * it is invalid or incomplete. */
bool log_frame_read(const void *p, size_t len, struct log_frame *ret);

#endif
