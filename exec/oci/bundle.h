/* bundle.h - writes a container's config.json as Docker would. Pure: the caller
 * has looked up everything in struct bundle. */
#ifndef EXEC_OCI_BUNDLE_H
#define EXEC_OCI_BUNDLE_H

#include "core/base/buf.h"
#include "exec/oci/devices.h"
#include "exec/oci/mount_plan.h"
#include "exec/oci/order.h"
#include "exec/oci/passwd.h"
#include "exec/host/selinux.h"

struct bundle {
	const struct order *order;
	struct strings argv;
	struct user_ids user;
	uint64_t caps;
	const char *rootfs;
	const char *hostname;
	const char *netns; /* path of the namespace; NULL: the host's */
	struct plan plan;
	struct devices devices;
	bool no_disk_weights; /* the kernel has refused them */
	bool cgroup_v2;
	const char *apparmor; /* name of the profile; NULL: none */
	struct selinux_labels selinux;
	bool limits_swap; /* the kernel can limit swap */
	/* The cgroup controllers that the host does not have. The runtime would
	 * refuse their settings, so they are left out, as in Docker. */
	struct {
		bool memory, cpu, cpuset, pids, io;
	} missing;
	/* The service's own profile, and the kernel's version for its rules;
	 * NULL: the default one. */
	const struct seccomp_profile *seccomp;
	const char *kernel;
	uint64_t files_max; /* the daemon's hard RLIMIT_NOFILE */
};

/* Returns PATH, HOSTNAME and TERM (for a terminal), the service's variables,
 * the image's, those of CDI devices, and HOME. */
struct strings bundle_env(const struct bundle *b, struct arena *a);

void bundle_write(const struct bundle *b, struct buf *out);

/*
 * Writes the process description of a health check for "runtime exec
 * --process", up to and including "args": - each probe appends the arguments
 * and a closing brace.
 */
void bundle_write_probe(const struct bundle *b, struct buf *out);

#endif
