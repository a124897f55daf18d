/* spawn.h - starts programs and waits for them. */
#ifndef EXEC_OS_SPAWN_H
#define EXEC_OS_SPAWN_H

#include <sys/resource.h>
#include <sys/types.h>

#include "core/base/err.h"

/* This program, also after an upgrade has replaced its file. */
#define SPAWN_SELF "/proc/self/exe"

struct spawn {
	int fds[3]; /* stdin, stdout, stderr; -1: /dev/null */
	/* sent to the child when this thread exits; 0: none */
	int death_signal;
	int fourth_fd;	     /* becomes descriptor 3; 0: none */
	const char *program; /* NULL: argv[0]; without a slash, in PATH */
	bool keeps_env;	     /* otherwise it gets only PATH and TZ */
	/* In a session of its own, without descriptors that this process has
	 * inherited. */
	bool detached;
	bool ignores_keys;	    /* SIGINT and SIGQUIT */
	const char *dir;	    /* NULL: the current one */
	const struct rlimit *files; /* NULL: the limit of this process */
};

/* Starts a program with default signal handling. Returns its PID, or the
 * -errno of exec. */
pid_t spawn(const char *const argv[], const struct spawn *how, struct err *e);
/* Replaces this process by the program, which is looked up in PATH if path has
 * no slash. Returns only after a failure. */
int spawn_replace(const char *path, const char *const argv[], struct err *e);
/* Call it in main(): a process from SPAWN_SELF would be shown as "exe". */
void spawn_name_self(void);
/* Returns self, this program's path, for use within a container. A dynamically
 * linked one (a debug build) cannot run there; SWARM_WHOAMI then names another.
 */
const char *spawn_static_self(const char *self);
/* Waits for the process. Returns its exit code, or 128 + signal number. */
int spawn_wait(pid_t pid);
/* Calls fn in a child process, and returns its result. */
int spawn_call(int (*fn)(void *ctx, struct err *e), void *ctx, struct err *e);
int spawn_code(int wait_status);
/* Returns a descriptor that is readable once the process has ended, or -1 and
 * errno. */
int spawn_pidfd(pid_t pid);
/* If any process with this PID has received SIGKILL, waits until it has ended,
 * at most limit_ms. Until then it keeps its locks and sockets. */
void spawn_wait_if_killed(pid_t pid, int limit_ms);

#endif
