/*
 * fence.h - the kernel drops every IP packet that a container sends after a
 * deadline. No process has to run for that, so a container whose supervisor is
 * dead or blocked cannot confirm a write after its lease has expired.
 *
 * The fence is a BPF program on the egress hook of the container's cgroup. It
 * compares the clock with a map of one element. It therefore applies to all
 * sockets of the container, in any network namespace, and no firewall reload
 * affects it. The kernel removes it with the cgroup's last socket.
 *
 * In the following, task_dir is RUN/tasks/ID, and deadlines are times of
 * clock_mono_ms().
 */
#ifndef EXEC_HOST_FENCE_H
#define EXEC_HOST_FENCE_H

#include "core/base/err.h"

#define FENCE_NEVER UINT64_MAX

struct fence {
	int map;	   /* -1: there is no fence */
	int64_t offset_ns; /* of this process's time namespace */
};

/* Attaches a fence to the container, which may already be running. After a
 * failure, the container's traffic is unaffected. */
int fence_create(const char *task_dir, uint64_t until_ms, struct fence *ret,
		 struct err *e);
/* Opens the fence that another process has created and still has open. Fails
 * with -ENOENT if there is none. */
int fence_open(const char *task_dir, struct fence *ret, struct err *e);
/* Replaces the deadline. Does nothing if there is no fence. */
void fence_set(const struct fence *f, uint64_t until_ms);
/* The fence stays in force. */
void fence_close(struct fence *f);

/* Fails if this host cannot fence containers. */
int fence_probe(struct err *e);

#endif
