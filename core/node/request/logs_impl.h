/* logs_impl.h - shared by logs.c and logs_merge.c. */
#ifndef CORE_NODE_REQUEST_LOGS_IMPL_H
#define CORE_NODE_REQUEST_LOGS_IMPL_H

#include "core/node/node_impl.h"
#include "core/protocol/log_frame.h"

/* One node's part of a read. */
struct log_part {
	struct list link;
	char node_id[ID_LEN + 1];
	uint64_t stream;    /* ID of the request to the node; 0: none is open */
	struct route route; /* by which the request was sent */
	uint64_t owed;	    /* bytes received but not confirmed */
	uint64_t room;	    /* bytes that may still arrive */
	bool finished;	    /* the node has sent everything */
	/* The node has no task in the tables, and is only asked for the logs of
	 * removed ones. They are not followed, and may be missing. */
	bool only_past;
	/* The node is sending old lines, so the other parts wait for its next
	 * line. heard_ms is the time since which it has had credit but sent
	 * nothing, or has had no session. */
	bool behind;
	uint64_t heard_ms;
	bool with_past; /* it has yet to send the logs of removed tasks */
	bool was_lost;	/* a stream has ended with its session */
	/* The timestamp of its newest line, and the number of lines with that
	 * timestamp. A new stream starts there, and repeats counts the
	 * duplicates that still have to be skipped. */
	int64_t mark_ns;
	uint64_t mark_count, repeats;
	struct buf queue; /* valid frames with times; those from at on wait */
	size_t at;
	struct log_frame next; /* the one at at, if any waits */
};

struct log_read {
	struct list link;
	uint64_t request_id;
	/* With follow: the service or task whose containers are added. */
	char *service_id, *task_id;
	struct log_stack stack; /* with follow: likewise */
	struct strings past;	/* see struct log_selection */
	const char *past_id;
	struct strings task_ids; /* without follow */
	struct arena arena;	 /* has these four */
	int64_t began_ns;
	struct log_options options;
	/* The client has lines from an earlier leader. The last lines in the
	 * statuses of tasks would repeat them with other times. */
	bool resumed;
	bool full; /* the client reads too slowly */
	bool last; /* with follow: all nodes know that no task will be added */
	/* Set while nodes are asked: this node may answer synchronously, which
	 * must not end the read yet. */
	bool busy;
	struct list parts;
	struct buf why; /* reasons why the log is incomplete */
};

/* Queues a piece. Returns false, and queues nothing, if it is not whole frames
 * with times. */
bool merge_put(struct log_part *p, struct bytes piece);
/* Queues the last lines that the statuses of the node's failed tasks have. */
void merge_put_last_lines(struct node *n, const struct log_read *r,
			  struct log_part *p, struct task_span tasks);
/* Appends the lines that no part can precede any more, in the client's format,
 * and adds their bytes to the parts' credit. Stops after MERGE_BYTES, so that
 * no line is spread over two messages to another manager: the reason for a
 * break can then follow any of them. */
#define MERGE_BYTES (FOREIGN_PIECE_MAX / 2)
void merge_take(struct log_read *r, struct buf *out);

#endif
