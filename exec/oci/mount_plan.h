/*
 * mount_plan.h - computes the mounts of a container for config.json: the
 * default ones, the service's, and the files of /etc. Sources are host paths
 * that the caller has created and checked; only a mount on /etc is inspected.
 */
#ifndef EXEC_OCI_MOUNT_PLAN_H
#define EXEC_OCI_MOUNT_PLAN_H

#include "exec/oci/cdi.h"
#include "exec/oci/order.h"

struct plan_mount {
	const char *destination;
	const char *type;
	const char *source;
	struct strings options;
};

/* An anonymous volume declared by the image, or a file of a secret or
 * config. */
struct plan_volume {
	const char *destination;
	const char *source;
};

struct plan_request {
	const struct container_spec *spec;
	const char *const *sources; /* host path for each of spec->mounts */
	const struct plan_volume *volumes;
	uint32_t volume_count;
	const struct plan_volume *files; /* mounted read-only */
	uint32_t file_count;
	const struct cdi_edits *cdi; /* its mounts are added; may be NULL */
	/* directory with resolv.conf, hostname and hosts */
	const char *etc_dir;
	/* program to mount as /sbin/docker-init, or NULL */
	const char *init;
	/* the kernel can make mounts recursively read-only */
	bool all_read_only;
};

struct plan {
	struct plan_mount *v;
	uint32_t count;
	const char *propagation; /* linux.rootfsPropagation, or NULL */
};

/* Returns the mounts, allocated in a, with parents before children. Fails with
 * -EINVAL if a mount is invalid. */
int mount_plan(const struct plan_request *q, struct arena *a, struct plan *ret,
	       struct err *e);

#endif
