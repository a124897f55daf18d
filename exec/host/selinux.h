/*
 * selinux.h - the SELinux labels of tasks.
 *
 * Tasks are labelled if SELinux is enforcing, container-selinux is installed,
 * and the daemon runs in the domain that its policy expects of a container
 * runtime (container_runtime_t). That requires the label
 * container_runtime_exec_t on the daemon's file. The file does not have that
 * label by default, so tasks get no label: labelled tasks could not access
 * existing bind mounts and volumes.
 */
#ifndef EXEC_HOST_SELINUX_H
#define EXEC_HOST_SELINUX_H

#include "core/base/arena.h"
#include "core/base/err.h"

struct selinux_labels {
	const char *process; /* NULL: tasks are not labelled */
	const char *file;    /* of the task's own files */
	const char *shared;  /* of files that several tasks use */
};

/*
 * Returns the labels of a task, allocated in a. Its pair of categories is
 * unique below RUN: RUN/selinux/NUMBER is a link to the ID of the task that has
 * it.
 */
int selinux_find(const char *run, const char *id, struct arena *a,
		 struct selinux_labels *ret, struct err *e);

/* Builds the labels out of container-selinux's file of contexts. pair is below
 * SELINUX_PAIRS. */
#define SELINUX_CATEGORIES 1024
#define SELINUX_PAIRS (SELINUX_CATEGORIES * (SELINUX_CATEGORIES - 1) / 2)
void selinux_read(const char *contexts, unsigned pair, struct arena *a,
		  struct selinux_labels *ret);
/* Returns the lowest free pair, or -errno. */
int selinux_take_pair(const char *run, const char *id, struct err *e);

/* Applies a service's own settings to the label of its processes, if it has
 * one. */
struct selinux_context;
void selinux_change(const struct selinux_context *c, struct arena *a,
		    struct selinux_labels *labels);

/* Labels a directory; files created in it later inherit the label. Does nothing
 * if label is NULL. */
int selinux_label_dir(const char *path, const char *label, struct err *e);

#endif
