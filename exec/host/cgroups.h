/*
 * cgroups.h - the cgroups of tasks. The runtime creates them; these functions
 * select the parent, read the state and clean up.
 *
 * A task's cgroup is PARENT/ID, in every hierarchy (v1) or in the only one
 * (v2). PARENT is "/swarm", or, if the daemon is a systemd service on v2,
 * "/SLICE/swarm" with the slice of the daemon's unit, so that the slice's
 * limits apply to all tasks. The unit's own cgroup cannot be used: tasks
 * outlive the daemon, and systemd cannot start a unit whose cgroup has child
 * cgroups with processes (EBUSY).
 *
 * OpenRC puts a service into a cgroup with the name of the service. A cgroup of
 * v2 that has processes cannot limit its children, so if the daemon itself is
 * in "/swarm", PARENT is "/swarm.tasks".
 */
#ifndef EXEC_HOST_CGROUPS_H
#define EXEC_HOST_CGROUPS_H

#include "core/base/err.h"

/* Mount point of the cgroup file systems. */
#define CGROUP_TOP "/sys/fs/cgroup"
/* Mount point of v2 on a host whose controllers are in v1. */
#define CGROUP_HYBRID CGROUP_TOP "/unified"

/* Returns true if only the unified hierarchy of v2 is mounted. */
bool cgroup_is_v2(void);
/* name is the controller's v2 name, such as "memory" or "io". top is
 * CGROUP_TOP. */
bool cgroup_has_controller(const char *top, const char *name);
/* Returns the PARENT of new tasks. The caller frees it. */
char *cgroup_parent(void);
/* The same for a daemon whose /proc/self/cgroup is own. by_systemd: it is a
 * systemd service. */
char *cgroup_parent_of(const char *own, bool by_systemd);

/* Records the location of the task's future cgroup in the task's directory.
 * Only for v2. */
int cgroup_note(const char *task_dir, const char *parent, struct err *e);

/* Returns true if a cgroup's swap can be limited: the kernel has swap and
 * accounts for it (no swapaccount=0). top is CGROUP_TOP. */
bool cgroup_limits_swap(const char *top);
/* In the following, task_dir is RUN/tasks/ID. Earlier releases recorded nothing
 * there, so their tasks' cgroups are found by ID. */
/* Returns a descriptor of its directory in v2, also on a hybrid host. */
int cgroup_open_v2(const char *task_dir, struct err *e);
/* Returns true if the kernel has killed a process in it because of its memory
 * limit. */
bool cgroup_oom_killed(const char *task_dir);
/* Reports OOM kills while the container runs. */
struct oom_watch {
	int fd;	      /* -1: none */
	short events; /* to poll it for */
	unsigned kills;
};
struct oom_watch cgroup_oom_watch(const char *task_dir);
/* Call when poll() reports the events. Returns true if there was a kill. */
bool cgroup_oom_heard(struct oom_watch *w);
/* Starts freezing or thawing all processes in the cgroup. Use halt.h instead of
 * calling this directly. */
int cgroup_freeze(const char *task_dir, bool frozen, struct err *e);
/* Returns whether the kernel has frozen all processes. */
bool cgroup_is_frozen(const char *task_dir);
/* The same, but a thread that waits for the disk in fsync(2) counts as halted:
 * it changes no file, and cannot return to its program. */
bool cgroup_is_still(const char *task_dir);
/* Sends SIGKILL to all processes in it. Returns their number. */
unsigned cgroup_kill(const char *task_dir);
/* Removes the cgroup if it is empty. */
void cgroup_remove(const char *task_dir);
/* Removes PARENT and "/swarm" if no task is left in them. */
void cgroup_remove_parent(const char *parent);

#endif
