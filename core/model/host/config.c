/* config.c - see config.h. */
#include "core/model/host/config.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/host/gpus.h"
#include "core/model/task_spec.h"

#define NUMBER_MAX 1048575 /* of a device, a processor or a memory node */

/* clang-format off */
#define THIS struct device
LOCAL_TYPE(device, "DeviceMapping",
	STRING(source, "PathOnHost", 1, 0),
	STRING(target, "PathInContainer", 2, 0),
	STRING(permissions, "CgroupPermissions", 3, 0));
#undef THIS

#define THIS struct device_request
LOCAL_TYPE(device_request, "DeviceRequest",
	STRING(driver, "Driver", 1, 0),
	I64(count, "Count", 2, 0),
	STRINGS(ids, "DeviceIDs", 3, OMIT));
#undef THIS

#define THIS struct disk_limit
LOCAL_TYPE(disk_weight, "WeightDevice",
	STRING(path, "Path", 1, 0),
	U64(value, "Weight", 2, 0));
LOCAL_TYPE(disk_rate, "ThrottleDevice",
	STRING(path, "Path", 1, 0),
	U64(value, "Rate", 2, 0));
#undef THIS

#define DISKS(which, name, tag, table) \
	LIST_AS(disks[which], name, tag, OMIT, disk_limit, table)

#define THIS struct host_config
TYPE(host_config, "HostConfig",
	BOOL(privileged, "Privileged", 1, 0),
	STRING(pid, "PidMode", 2, OMIT),
	STRING(ipc, "IpcMode", 3, OMIT),
	STRING(uts, "UTSMode", 4, OMIT),
	STRING(cgroupns, "CgroupnsMode", 5, OMIT),
	LIST(devices, "Devices", 6, OMIT, device),
	STRINGS(device_rules, "DeviceCgroupRules", 7, OMIT),
	LIST(requests, "DeviceRequests", 8, OMIT, device_request),
	I64(cpu_shares, "CpuShares", 9, OMIT),
	I64(cpu_period_us, "CpuPeriod", 10, OMIT),
	I64(cpu_quota_us, "CpuQuota", 11, OMIT),
	STRING(cpuset_cpus, "CpusetCpus", 12, OMIT),
	STRING(cpuset_mems, "CpusetMems", 13, OMIT),
	I64(soft_memory_bytes, "MemoryReservation", 14, OMIT),
	BOOL(oom_kill_disable, "OomKillDisable", 15, OMIT),
	U64(disk_weight, "BlkioWeight", 16, OMIT),
	DISKS(DISK_WEIGHT, "BlkioWeightDevice", 17, disk_weight_type),
	DISKS(DISK_READ_BPS, "BlkioDeviceReadBps", 18, disk_rate_type),
	DISKS(DISK_WRITE_BPS, "BlkioDeviceWriteBps", 19, disk_rate_type),
	DISKS(DISK_READ_IOPS, "BlkioDeviceReadIOps", 20, disk_rate_type),
	DISKS(DISK_WRITE_IOPS, "BlkioDeviceWriteIOps", 21, disk_rate_type));
#undef THIS
/* clang-format on */

static const struct host_config empty;

const struct host_config *
host_config_of(const struct container_spec *c)
{
	return c != NULL && c->host != NULL ? c->host : &empty;
}

struct host_config *
host_config_edit(struct container_spec *c, struct arena *a)
{
	if (c->host == NULL)
		c->host = arena_alloc(a, sizeof(*c->host));
	return c->host;
}

void
host_config_tidy(struct container_spec *c)
{
	struct host_config *h = c->host;

	if (h == NULL)
		return;
	const char **modes[] = { &h->pid, &h->ipc, &h->uts, &h->cgroupns };

	for (size_t i = 0; i < ARRAY_LEN(modes); i++)
		if (str_eq(*modes[i], "private"))
			*modes[i] = NULL;
	if (str_eq(h->ipc, "shareable"))
		h->ipc = NULL;
	if (h->cpu_quota_us == -1)
		h->cpu_quota_us = 0;
	if (model_equal(&host_config_type, h, &empty))
		c->host = NULL;
}

bool
host_config_names_devices(const struct host_config *h)
{
	for (int k = 0; k < DISK_SETTING_COUNT; k++)
		if (h->disks[k].count > 0)
			return true;
	return h->devices.count > 0;
}

bool
namespace_is_hosts(const char *mode)
{
	return str_eq(mode, "host");
}

/* ---- texts --------------------------------------------------------------- */

static bool
is_permissions(const char *s)
{
	size_t len = strlen(s);

	return len > 0 && len <= 3 && strspn(s, "rwm") == len;
}

static bool
is_path(const char *s)
{
	return s[0] == '/' && strstr(s, "/../") == NULL && !str_ends(s, "/..");
}

static int
check_device(const struct device *d, struct err *e)
{
	const char *source = str_or(d->source, "");

	if (cdi_is_name(source))
		return 0;
	if (!is_path(source))
		return err_set(e, -EINVAL,
			       "invalid device \"%.100s\": want an absolute "
			       "path such as /dev/ttyUSB0, or a CDI name such "
			       "as nvidia.com/gpu=0",
			       source);
	if (!str_empty(d->target) && !is_path(d->target))
		return err_set(
			e, -EINVAL,
			"invalid target \"%.100s\" of the device %.100s: "
			"want an absolute path",
			d->target, source);
	if (!str_empty(d->permissions) && !is_permissions(d->permissions))
		return err_set(e, -EINVAL,
			       "invalid permissions \"%.20s\" of the device "
			       "%.100s: want some of the letters r, w and m",
			       d->permissions, source);
	return 0;
}

/* The source may have colons, as those in /dev/serial/by-path do. So the target
 * begins at ":/". */
int
device_read(const char *text, struct arena *a, struct device *ret,
	    struct err *e)
{
	char *source = arena_strdup(a, text);
	struct device d = { source, source, "rwm" };
	char *target = strstr(source, ":/");
	char *last = strrchr(source, ':');

	if (!cdi_is_name(source) && last != NULL && last != target &&
	    (target != NULL || is_permissions(last + 1))) {
		*last = '\0';
		d.permissions = last + 1;
	}
	if (target != NULL) {
		*target = '\0';
		d.target = target + 1;
	}
	if (check_device(&d, e) < 0)
		return -EINVAL;
	*ret = d;
	return 0;
}

/* Moves *s past the number. */
static bool
take_number(const char **s, int64_t *ret)
{
	const char *begin = *s;

	for (*ret = 0; **s >= '0' && **s <= '9' && *ret <= NUMBER_MAX; ++*s)
		*ret = *ret * 10 + (**s - '0');
	return *s > begin && *ret <= NUMBER_MAX;
}

static bool
take(const char **s, char c)
{
	if (**s != c)
		return false;
	++*s;
	return true;
}

static bool
take_device_number(const char **s, int64_t *ret)
{
	*ret = DEVICE_ANY;
	return take(s, '*') || take_number(s, ret);
}

int
device_rule_read(const char *text, struct device_rule *ret, struct err *e)
{
	struct device_rule r = { .type = text[0] };
	const char *s = text;

	if (!((take(&s, 'a') || take(&s, 'b') || take(&s, 'c')) &&
	      take(&s, ' ') && take_device_number(&s, &r.major) &&
	      take(&s, ':') && take_device_number(&s, &r.minor) &&
	      take(&s, ' ') && is_permissions(s)))
		return err_set(e, -EINVAL,
			       "invalid device rule \"%.60s\": want \"TYPE "
			       "MAJOR:MINOR PERMISSIONS\", such as \"c 188:* "
			       "rmw\"",
			       text);
	r.permissions = s;
	*ret = r;
	return 0;
}

int
cpuset_read(const char *text, uint64_t *ret_highest, struct err *e)
{
	const char *s = str_or(text, "");
	uint64_t highest = 0;

	while (*s != '\0') {
		int64_t first, last;
		bool valid = take_number(&s, &first);

		last = first;
		if (valid && take(&s, '-'))
			valid = take_number(&s, &last) && last >= first;
		if (!valid || (*s != '\0' && (!take(&s, ',') || *s == '\0')))
			return err_set(e, -EINVAL,
				       "invalid cpuset \"%.60s\": want numbers "
				       "and ranges, such as 0-3,8",
				       text);
		highest = max_u64(highest, (uint64_t)last);
	}
	*ret_highest = highest;
	return 0;
}

/* ---- checks -------------------------------------------------------------- */

static int
check_namespaces(const struct host_config *h, struct err *e)
{
	const struct kv modes[] = { { "pid", h->pid },
				    { "ipc", h->ipc },
				    { "uts", h->uts },
				    { "cgroup", h->cgroupns } };

	for (size_t i = 0; i < ARRAY_LEN(modes); i++) {
		const char *mode = str_or(modes[i].value, "private");

		if (namespace_is_hosts(mode) || str_eq(mode, "private") ||
		    (str_eq(modes[i].key, "ipc") &&
		     (str_eq(mode, "shareable") || str_eq(mode, "none"))))
			continue;
		return err_set(e, -EINVAL,
			       "the %s namespace cannot be \"%.60s\": a "
			       "container has its own (\"private\"), or that "
			       "of its host (\"host\")",
			       modes[i].key, mode);
	}
	return 0;
}

static int
check_devices(const struct host_config *h, struct err *e)
{
	struct device_rule rule;
	int r = 0;

	if (h->devices.count > HOST_DEVICES_MAX ||
	    h->device_rules.count > HOST_DEVICES_MAX ||
	    h->requests.count > HOST_DEVICES_MAX)
		return err_set(e, -EINVAL,
			       "too many devices: a container can list at most "
			       "%d, or a directory that contains them",
			       HOST_DEVICES_MAX);
	for (uint32_t i = 0; r == 0 && i < h->devices.count; i++)
		r = check_device(&h->devices.v[i], e);
	for (uint32_t i = 0; r == 0 && i < h->device_rules.count; i++)
		r = device_rule_read(str_or(h->device_rules.v[i], ""), &rule,
				     e);
	for (uint32_t i = 0; r == 0 && i < h->requests.count; i++)
		r = gpus_check_request(&h->requests.v[i], e);
	return r;
}

/* 0 is the default of each value. */
static int
check_range(const char *what, int64_t value, int64_t least, int64_t most,
	    struct err *e)
{
	if (value == 0 || (value >= least && value <= most))
		return 0;
	return err_set(e, -EINVAL, "invalid %s %lld: want %lld to %lld", what,
		       (long long)value, (long long)least, (long long)most);
}

static int
check_weight(uint64_t weight, struct err *e)
{
	return check_range("disk weight", (int64_t)weight, 10, 1000, e);
}

static int
check_disks(const struct host_config *h, struct err *e)
{
	for (int k = 0; k < DISK_SETTING_COUNT; k++) {
		for (uint32_t i = 0; i < h->disks[k].count; i++) {
			const struct disk_limit *l = &h->disks[k].v[i];

			if (!is_path(str_or(l->path, "")))
				return err_set(e, -EINVAL,
					       "invalid disk \"%.100s\": want "
					       "a path such as /dev/sda",
					       str_or(l->path, ""));
			if (k == DISK_WEIGHT && check_weight(l->value, e) < 0)
				return -EINVAL;
		}
	}
	return check_weight(h->disk_weight, e);
}

/* The ranges are the kernel's: Documentation/scheduler/sched-bwc.rst. */
static int
check_shares(const struct host_config *h, struct err *e)
{
	uint64_t highest;

	if (check_range("CPU shares", h->cpu_shares, 2, 262144, e) < 0 ||
	    check_range("CPU period", h->cpu_period_us, 1000, 1000000, e) < 0 ||
	    cpuset_read(h->cpuset_cpus, &highest, e) < 0 ||
	    cpuset_read(h->cpuset_mems, &highest, e) < 0)
		return -EINVAL;
	if (h->soft_memory_bytes < 0)
		return err_set(e, -EINVAL,
			       "the memory reservation cannot be negative");
	return h->cpu_quota_us == -1 ? 0
				     : check_range("CPU quota", h->cpu_quota_us,
						   1000, INT32_MAX, e);
}

int
host_config_check(const struct host_config *h, struct err *e)
{
	if (check_namespaces(h, e) < 0 || check_devices(h, e) < 0 ||
	    check_shares(h, e) < 0)
		return -EINVAL;
	return check_disks(h, e);
}
