/*
 * child.h - child processes on an event loop. Work that could block or endanger
 * the daemon runs as "swarm COMMAND", gets an order and sends reports
 * (message.h). Each child is watched through a pidfd, so that no other is
 * reaped by mistake.
 */
#ifndef EXEC_OS_CHILD_H
#define EXEC_OS_CHILD_H

#include <sys/types.h>

#include "core/base/list.h"
#include "core/codec/type.h"

/* A child's descriptors in addition to MESSAGE_FD: */
#define CHILD_OUT 1
#define CHILD_EXTRA 3

/* The code of a child that was killed, or still runs at children_fini(). */
#define CHILD_KILLED 255
#define CHILD_TEXT_MAX 64

struct ev_loop;
struct child;

struct children {
	struct ev_loop *loop;
	struct list all;
	size_t count;
};

void children_init(struct children *all, struct ev_loop *loop);
/* Closes the sockets of all children, and calls ended(). Does not wait for them
 * to exit. */
void children_fini(struct children *all);

/* All callbacks may be NULL. */
struct child_config {
	const char *command, *argument; /* argument may be NULL */
	const char *second_argument;	/* or NULL */
	const struct type *order_type;
	const void *order;
	int out_fd, extra_fd; /* borrowed; 0: none */
	bool detached;	      /* it keeps running while the daemon restarts */

	/* The child sends either reports or descriptors. */
	const struct type *report_type;
	void (*report)(void *ctx, const void *report);
	/* Owns fd. text came with it, and is cut to CHILD_TEXT_MAX. */
	void (*descriptor)(void *ctx, int fd, const char *text);
	/* Makes CHILD_OUT a pipe. false: pause until child_resume(). */
	bool (*output)(void *ctx, const void *p, size_t len);
	/* Makes CHILD_EXTRA a stream, for child_put(). */
	void (*has_room)(void *ctx);
	/* After all reports and output. Then the child is freed. */
	void (*ended)(void *ctx, int code);
	void *ctx;
};

/* ret may be NULL. */
int child_start(struct children *all, const struct child_config *config,
		struct child **ret, struct err *e);
/* The same for a process that was started with spawn(); only ended() applies.
 * pid may be an error of spawn(). If watching fails, the process is killed. */
int child_watch(struct children *all, pid_t pid,
		const struct child_config *config, struct child **ret,
		struct err *e);

/* The message is lost if the child has ended, or leaves hundreds unread. */
void child_send(struct child *c, const struct type *t, const void *record);
/* Writes to its input; p is NULL at the end. If it returns false, wait for
 * has_room(). */
bool child_put(struct child *c, const void *p, size_t len);
void child_resume(struct child *c);
/* Closes the socket and the streams. Only ended() is called from now on. */
void child_hang_up(struct child *c);
/* The same, and ended() is not called either. */
void child_forget(struct child *c);
void child_kill(struct child *c); /* also forgets the child */

#endif
