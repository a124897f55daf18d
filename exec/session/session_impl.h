/* session_impl.h - shared by the files of an exec session. */
#ifndef EXEC_SESSION_SESSION_IMPL_H
#define EXEC_SESSION_SESSION_IMPL_H

#include <sys/types.h>

#include "core/base/arena.h"
#include "core/protocol/exec.h"

/* A command that has started. */
struct exec_session_command {
	pid_t pid;
	int in;	    /* its stdin or terminal; -1: none */
	int out[2]; /* its stdout or terminal, and its stderr; -1: none */
};

/* Starts the command. It becomes a child of this process, which must be a
 * subreaper. */
int exec_session_start(const struct exec_order *o,
		       struct exec_session_command *ret, struct err *e);

/* session_attach.c: like exec_session_start(), but attaches to the container's
 * main process. Its pid is 0. Fails with -ESRCH if the container has ended. */
int exec_session_attach(const struct exec_order *o,
			struct exec_session_command *ret, struct err *e);
/* Waits for the container's next start, while the client is there. Closes *hold
 * (see attach_barrier.h) when that start may proceed. */
int exec_session_attach_next(const struct exec_order *o, int client, int *hold,
			     struct exec_session_command *ret, struct err *e);
/* Closes the input of the container's main process. */
void exec_session_end_input(const struct exec_order *o);

/* Returns the exit code for a command that could not be started. */
int exec_session_code_of(const struct err *e);

struct exec_container {
	const char *probe;     /* describes the process of its health checks */
	int root_fd;	       /* users are looked up in the files below it */
	struct strings groups; /* that it adds to those of any user */
};
/* session_process.c: writes the description of the process for the runtime: the
 * one for the container's health checks, modified by c. */
int exec_session_process(const struct exec_container *in,
			 const struct exec_config *c, struct buf *ret,
			 struct err *e);

#endif
