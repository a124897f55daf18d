/* spawn.h - starts child processes and waits for them. */
#ifndef EXEC_OS_SPAWN_H
#define EXEC_OS_SPAWN_H

#include <sys/types.h>

#include "core/base/err.h"

struct child_io {
	int fds[3];	 /* stdin, stdout, stderr; -1: /dev/null */
	bool dies_along; /* kill it when its parent ends */
};

/* Starts a process with default signal handling, a clean environment, and no
 * descriptors except those in io. */
pid_t child_start(const char *const argv[], const struct child_io *io,
		  struct err *e);
/* Waits for the process. Returns its exit code, or 128 + signal number. */
int child_wait(pid_t pid);
int child_code(int wait_status);

#endif
