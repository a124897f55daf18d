/*
 * runtime.h - runs runc or crun as a child process.
 * Never wait for the end of a pipe that the runtime has as stdio: the
 * container inherits it. Errors are read from the runtime's log file.
 */
#ifndef EXEC_OCI_RUNTIME_H
#define EXEC_OCI_RUNTIME_H

#include <sys/types.h>

#include "core/base/err.h"
#include "exec/os/spawn.h"

/* A program that has changed its user must still be able to open /dev/stdout.
 * Only processes that may trace it can reach its pipes. */
#define OUTPUT_PIPE_MODE 0622

struct runtime {
	const char *program;
	const char *run; /* directory RUN; the runtime's state is in RUN/runc */
	/* RUN/tasks/ID; the runtime's log is DIR/runtime.log */
	const char *dir;
	const char *id; /* container ID, which is the task ID */
};

#define RUNTIME_ARGS_MAX 10

/* Waits some seconds for a program that is missing, as while a package replaces
 * it. Fails with -ENOENT. */
int runtime_await(const char *program, struct err *e);
/* Returns the length of the runtime's log, which grows with each error. */
int64_t runtime_log_len(const struct runtime *rt);

/* args ends with NULL and has at most RUNTIME_ARGS_MAX entries: "start", ID
 * ... */
pid_t runtime_start(const struct runtime *rt, const char *const args[],
		    const struct spawn *io, struct err *e);
/* Runs the command without stdio, waits for it, and returns its exit code. */
int runtime_run(const struct runtime *rt, const char *const args[]);

/* Sets e to the reason why the last command failed, out of the runtime's
 * log. */
int runtime_failed(const struct runtime *rt, const char *verb, struct err *e);
/* Returns the part of a runtime's message that names the cause; never empty. */
const char *runtime_cause(const char *message);

#endif
