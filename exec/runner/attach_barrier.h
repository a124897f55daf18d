/*
 * attach_barrier.h - clients that attach to a container which has ended, in
 * order to start it again. There is no supervisor to connect to yet. Each such
 * client therefore holds a shared lock on ROOT/containers/ID until the next
 * supervisor has its request, and the next start waits for these locks. As a
 * result, a busy host loses no output, unless the client's process is more than
 * ten seconds late.
 */
#ifndef EXEC_RUNNER_ATTACH_BARRIER_H
#define EXEC_RUNNER_ATTACH_BARRIER_H

/* Returns a descriptor that delays the start until it is closed, or -1 if the
 * container has no files. */
int attach_barrier_enter(const char *root, const char *task_id);

/* Returns when no client delays the start, after ten seconds at the latest. */
void attach_barrier_wait(const char *root, const char *task_id);

#endif
