/*
 * cdi.h - reads the files of the Container Device Interface, in JSON or YAML.
 * A vendor's tool writes them; they say what a container needs to use a device
 * (github.com/cncf-tags/container-device-interface).
 */
#ifndef EXEC_OCI_CDI_H
#define EXEC_OCI_CDI_H

#include "core/model/objects.h"

#define CDI_FILE_MAX (4U << 20)

struct cdi_node {
	const char *path, *host_path, *type, *permissions;
	struct opt_i64 major, minor, mode, uid, gid;
};
struct cdi_mount {
	const char *host_path, *container_path, *type;
	struct strings options;
};
struct cdi_hook {
	const char *name, *path;
	struct strings args, env;
	struct opt_i64 timeout_s;
};
struct cdi_edits {
	struct strings env, gids;
	LIST_OF(struct cdi_node) nodes;
	LIST_OF(struct cdi_mount) mounts;
	LIST_OF(struct cdi_hook) hooks;
};
struct cdi_device {
	const char *name;
	struct cdi_edits edits;
};
struct cdi_file {
	const char *version, *kind;
	LIST_OF(struct cdi_device) devices;
	struct cdi_edits edits; /* for each of its devices */
};
struct cdi_files {
	struct cdi_file *v;
	uint32_t count;
};

/* The names of OCI's hooks, with NULL at the end. */
extern const char *const cdi_hook_names[];

/* Fails with -EINVAL and "FILE:LINE: ...", also for an edit that is unknown: a
 * device without it might not work, or not be safe. */
int cdi_read(const char *name, const struct bytes *text, struct arena *a,
	     struct cdi_file *ret, struct err *e);
/* Reads the files of the folders. Leaves out the invalid ones, and appends the
 * reasons to faults. */
struct cdi_files cdi_load(const struct strings *folders, struct arena *a,
			  struct strings *faults);
/* Returns a number that changes when a file of the folders does. */
uint64_t cdi_stamp(const struct strings *folders);

/* Returns NULL if no file has the name. A later file overrides an earlier
 * one. */
const struct cdi_device *cdi_find(struct cdi_files all, const char *name,
				  const struct cdi_file **ret_file);
/* Adds the names and the generic resources to d: core/model/host/gpus.h. */
void cdi_describe(struct cdi_files all, struct arena *a,
		  struct node_description *d);

#endif
