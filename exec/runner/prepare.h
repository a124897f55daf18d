/* prepare.h - prepares a container for its start. Runs in a separate process,
 * so that the shim's memory stays small. */
#ifndef EXEC_RUNNER_PREPARE_H
#define EXEC_RUNNER_PREPARE_H

#include "exec/log/logs.h"
#include "exec/runner/runner.h"

/* So begin the names of the hooks' files in the task's directory. */
#define HOOKS_POST_START "post_start"
#define HOOKS_PRE_STOP "pre_stop"

#define PREPARE_PATH_MAX 1024 /* for the paths of ROOT, RUN and the runtime */

/* A container's resolv.conf, and the host's from which it was made. */
struct resolver_copy {
	bool is_followed; /* see shim_resolver.c */
	uint64_t host_hash, own_hash;
};

/* The result that is sent to the shim. */
struct prepared {
	/* In case of a failure err has the reason. PREPARE_FAILED is reported
	 * immediately, PREPARE_CANNOT_START when the task is started. */
	enum prepare_outcome {
		PREPARE_OK,
		PREPARE_FAILED,
		PREPARE_CANNOT_START,
	} outcome;
	int32_t pid;
	int32_t stop_signal;
	/* fds are the terminal, otherwise stdout, stderr and stdin */
	bool tty;
	bool limits_memory;
	bool keep_logs; /* false for the log driver "none" */
	struct log_limits limits;
	/* the last of fds is the API socket, see api_socket.h */
	bool has_api;
	/* the one before it, or the last one, is for struct log_copy */
	bool copies_logs;
	struct resolver_copy resolver;
	uint32_t fd_count;
	char root[PREPARE_PATH_MAX];
	char runtime[PREPARE_PATH_MAX];
	char err[ERR_MSG_MAX];
};
#define PREPARE_FDS_MAX 5

/* In the directory of a task whose network namespace another one uses. */
#define FOLLOWED_FILE "followed"
/* There, too: it has the result of outdated_find(). */
#define OUTDATED_FILE "outdated"
#define CONFLICT_FILE "conflict" /* the same for struct seeds_job */

struct prepare {
	const char *dir; /* RUN/tasks/ID */
	const char *id;	 /* the task ID */
	const char *run; /* RUN */
	/* held by all processes that must end before the cleanup */
	int lock_fd;
	const struct net_hooks *net;
};

/* Prepares the container and sends the result with its descriptors to fd, a
 * SOCK_SEQPACKET socket. */
void prepare_main(const struct prepare *p, int fd);

/* Receives the result. Fails with -EPIPE if the process died. The caller owns
 * the descriptors. */
int prepare_receive(int fd, struct prepared *ret, int fds[PREPARE_FDS_MAX]);

#endif
