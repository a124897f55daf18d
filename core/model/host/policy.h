/*
 * policy.h - what the owner of a host allows its containers: the flags "swarm
 * daemon --allow-...". The scheduler and the node call the same function, so a
 * task waits with the same reason for which the node would reject it.
 */
#ifndef CORE_MODEL_HOST_POLICY_H
#define CORE_MODEL_HOST_POLICY_H

#include "core/codec/type.h"

#define ALLOW_NONE "none"

/* An empty list allows everything, and { ALLOW_NONE } nothing. */
struct host_policy {
	bool no_privileged;
	/* Patterns with * and ?: of paths, CDI names, and "c 188:*". */
	struct strings devices;
	struct strings binds;	     /* folders */
	struct strings capabilities; /* that may be added: "CAP_NET_ADMIN" */
	struct strings namespaces;   /* "pid", "ipc", "uts", "cgroup" */
};
extern const struct type host_policy_type;

struct node_description;
struct task_spec;

/* Returns whether some host could refuse the spec. */
bool policy_matters(const struct task_spec *spec);
/* Fails with -EPERM if the host forbids the task, and with -ENODEV if a GPU is
 * missing. The message reads well before " on 2 nodes". Paths are compared as
 * text: the node checks where their links lead. */
int policy_check(const struct task_spec *spec, const struct node_description *d,
		 struct err *e);

/* p may be NULL for these two. path is clean and absolute. */
bool policy_allows_device(const struct host_policy *p, const char *name);
bool policy_allows_bind(const struct host_policy *p, const char *path);

#endif
