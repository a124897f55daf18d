/* host.h - describes this host and finds its programs. */
#ifndef EXEC_HOST_HOST_H
#define EXEC_HOST_HOST_H

#include <limits.h>

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/model/objects.h"

/* If hostname is NULL or "", the kernel's is used. All strings are allocated in
 * a. */
void host_describe(const char *hostname, const char *version, struct arena *a,
		   struct node_description *ret);

/* Information for display only. */
struct host_facts {
	const char *kernel_version;   /* like uname -r */
	const char *operating_system; /* PRETTY_NAME of os-release, or NULL */
	const char *default_addr; /* address of the default route, or NULL */
};
/* All strings are allocated in a. */
void host_find_facts(struct arena *a, struct host_facts *ret);

/* Finds the OCI runtime. given is a path or a name to look up; if it is empty,
 * runc is tried, then crun. Fails with -ENOENT, and e says what to install. */
int host_find_runtime(const char *given, struct arena *a, const char **ret,
		      struct err *e);
/* Returns "runc" or "crun" if that has containers in the directory RUN, or
 * NULL. Neither can read the records of the other. */
const char *host_runtime_in_use(const char *run);
/* Returns path, or else the program of that name in another directory: Docker's
 * packages replace Debian's runc by one at another place. */
const char *host_runtime_now(const char *path, char room[PATH_MAX]);

/* Measures the file system that holds path. Returns false if it has no size. */
bool host_disk_space(const char *path, struct disk_space *ret);

/* Creates a single directory unless it exists. */
int host_make_dir(const char *path, unsigned mode, struct err *e);

/* Sends a state such as "READY=1" to systemd if it asked for that, see
 * sd_notify(3). */
int host_notify(const char *text, struct err *e);

#endif
