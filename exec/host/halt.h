/*
 * halt.h - a container's processes are frozen as long as there is a reason for
 * it. The daemon and the shim each have their own reasons, so each reason is a
 * file in task_dir, which is RUN/tasks/ID.
 */
#ifndef EXEC_HOST_HALT_H
#define EXEC_HOST_HALT_H

#include "core/base/err.h"

enum halt_reason {
	HALT_USER,  /* "swarm pause" */
	HALT_COPY,  /* its volumes are copied at one instant */
	HALT_LEASE, /* another node may be taking its volumes over */
	HALT_REASON_COUNT,
};

/* Does not wait for the kernel: see cgroup_is_frozen(). */
int halt_begin(const char *task_dir, enum halt_reason why, struct err *e);
int halt_end(const char *task_dir, enum halt_reason why, struct err *e);

/* The runtime cannot start a command in a frozen container, so starting a
 * command and HALT_COPY exclude each other. Both functions return a descriptor
 * that holds the lock, or -errno. Only the first waits. */
int halt_turn_of_command(const char *task_dir);
int halt_turn_of_copy(const char *task_dir);

#endif
