/* netns.h - network namespaces: creates named ones, which are files that a
 * namespace is bound to, and runs code in other namespaces. */
#ifndef NET_NETLINK_NETNS_H
#define NET_NETLINK_NETNS_H

#include "core/base/err.h"

struct nl;

/* Opens the namespace at a path such as /proc/PID/ns/net. */
int netns_open(const char *path, struct err *e);

/*
 * Opens the namespace of a process. born is its start time in ticks, from
 * /proc/PID/stat, and guards against reused PIDs. Fails with -ESRCH if the
 * process is gone, -EINVAL if it is in the caller's namespace.
 */
int netns_of(int32_t pid, uint64_t born, struct err *e);

/*
 * Creates an empty namespace with loopback down and binds it to path. The
 * directory must exist, the path must not (-EEXIST). The caller's namespace
 * does not change. The new one exists until netns_remove() and until no process
 * is in it or has it open. Needs root.
 */
int netns_add(const char *path, struct err *e);
/* Removes a namespace or a plain file. Fails with -ENOENT if there is
 * neither. */
int netns_remove(const char *path, struct err *e);
/*
 * Returns 1 if path is a network namespace, 0 if it is something else or does
 * not exist, -errno if that is unknown, for example because no more files can
 * be opened.
 */
int netns_is(const char *path, struct err *e);
/* Calls each() with the name of every namespace in dir, in no particular order,
 * until it returns false. A missing directory counts as empty. */
int netns_each(const char *dir, bool (*each)(void *ctx, const char *name),
	       void *ctx, struct err *e);

/* Runs fn with the calling thread in the namespace and returns fn's result. For
 * interfaces without a socket, such as /proc/sys/net. */
int netns_do(int netns_fd, int (*fn)(void *ctx, struct err *e), void *ctx,
	     struct err *e);

/* Returns the number that nl's namespace (NETLINK_ROUTE) has for another one,
 * as in struct link's netnsid. Fails with -ENOENT if it has none yet. */
int netns_id(struct nl *nl, int netns_fd, struct err *e);
/* Opens the namespace that has this number in nl's namespace. Fails with
 * -ENOENT if no process is in it. */
int netns_of_id(struct nl *nl, int id, struct err *e);

/* Writes a value to /proc/sys/NAME unless it is set already. */
int sysctl_set(const char *name, const char *value, struct err *e);
/* Returns whether it is known to have this value. Never blocks. */
bool sysctl_is(const char *name, const char *value);
int sysctl_set_in(int netns_fd, const char *name, const char *value,
		  struct err *e);

#endif
