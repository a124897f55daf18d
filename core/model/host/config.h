/*
 * config.h - a container's access to its host: devices, namespaces, privileges,
 * and a share of the processors, the memory and the disks. Docker's services
 * have none of this, so the fields have the names of a container's HostConfig.
 */
#ifndef CORE_MODEL_HOST_CONFIG_H
#define CORE_MODEL_HOST_CONFIG_H

#include "core/codec/type.h"

#define HOST_DEVICES_MAX 256 /* of each list */
#define DEVICE_ANY (-1)	     /* as a major or minor number */
#define GPUS_ALL (-1)

struct device {
	/* A device, a link to one, a folder of devices, or a CDI name. */
	const char *source;
	const char *target;	 /* empty: the same path */
	const char *permissions; /* of "rwm"; empty: all */
};
/* Asks for GPUs: see gpus.h. It has either a count or IDs. */
struct device_request {
	const char *driver; /* "nvidia"; "cdi": the IDs are CDI names */
	int64_t count;
	struct strings ids;
};
struct disk_limit {
	const char *path; /* of a block device */
	uint64_t value;	  /* a weight, or a rate per second */
};
struct disk_limits {
	struct disk_limit *v;
	uint32_t count;
};
enum disk_setting {
	DISK_WEIGHT,
	DISK_READ_BPS,
	DISK_WRITE_BPS,
	DISK_READ_IOPS,
	DISK_WRITE_IOPS,
	DISK_SETTING_COUNT,
};

struct host_config {
	bool privileged;
	const char *pid, *ipc, *uts, *cgroupns; /* "host"; empty: its own */
	LIST_OF(struct device) devices;
	struct strings device_rules; /* "c 188:* rmw" */
	LIST_OF(struct device_request) requests;
	int64_t cpu_shares, cpu_period_us, cpu_quota_us;
	const char *cpuset_cpus, *cpuset_mems; /* "0-3,8" */
	/* The kernel reclaims memory above this first. */
	int64_t soft_memory_bytes;
	bool oom_kill_disable;
	uint64_t disk_weight;
	struct disk_limits disks[DISK_SETTING_COUNT];
};
extern const struct type host_config_type;

/* Allows access to devices by their numbers. */
struct device_rule {
	char type; /* 'c', 'b', or 'a' for both */
	int64_t major, minor;
	const char *permissions;
};

struct container_spec;
/* Returns an empty config if c is NULL or has none. */
const struct host_config *host_config_of(const struct container_spec *c);
/* Returns the config of c for modification. Creates it in a if necessary. */
struct host_config *host_config_edit(struct container_spec *c, struct arena *a);
/* Clears the values that mean the default, and removes an empty config. */
void host_config_tidy(struct container_spec *c);

/* The following functions fail with -EINVAL. */
int host_config_check(const struct host_config *h, struct err *e);
/* Reads "SOURCE[:TARGET][:PERMISSIONS]", or a CDI name. */
int device_read(const char *text, struct arena *a, struct device *ret,
		struct err *e);
/* ret->permissions points into text. */
int device_rule_read(const char *text, struct device_rule *ret, struct err *e);
/* Reads "0-3,8". The highest number of an empty list is 0. */
int cpuset_read(const char *text, uint64_t *ret_highest, struct err *e);

/* Returns whether h has a device, or a limit for a disk. */
bool host_config_names_devices(const struct host_config *h);
/* Returns whether a value of pid, ipc, uts or cgroupns names the host's. */
bool namespace_is_hosts(const char *mode);

#endif
