/*
 * devices.h - looks up the devices of a container on its host. This happens at
 * each start, because numbers and links change when a device is plugged in
 * again.
 */
#ifndef EXEC_OCI_DEVICES_H
#define EXEC_OCI_DEVICES_H

#include "exec/oci/cdi.h"

struct device_node {
	const char *path; /* in the container */
	char type;	  /* 'c', 'b' or 'p' */
	uint32_t major, minor, mode, uid, gid;
};
struct disk_value {
	uint32_t major, minor;
	uint64_t value;
};
struct devices {
	LIST_OF(struct device_node) nodes;
	LIST_OF(struct device_rule) rules;
	struct cdi_edits cdi; /* of all CDI devices; without their nodes */
	LIST_OF(struct disk_value) disks[DISK_SETTING_COUNT];
};

/* The result is in a. Fails if a device is missing. */
int devices_find(const struct host_config *h, const struct strings *cdi_folders,
		 struct arena *a, struct devices *ret, struct err *e);

#endif
