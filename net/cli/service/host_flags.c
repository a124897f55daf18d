/* host_flags.c - see host_flags.h. */
#include "net/cli/service/host_flags.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/gpus.h"
#include "core/model/short_mount.h"
#include "net/cli/service/text.h"

#define SHM "/dev/shm"

/* ---- devices ------------------------------------------------------------- */

static const char *
target_of(const struct device *d)
{
	return str_or(d->target, d->source);
}

static int
add_devices(const struct strings *texts, struct host_config *h, struct arena *a,
	    struct err *e)
{
	for (uint32_t i = 0; i < texts->count; i++) {
		struct device d;
		uint32_t at = 0;

		if (device_read(texts->v[i], a, &d, e) < 0)
			return -EINVAL;
		while (at < h->devices.count &&
		       !str_eq(target_of(&h->devices.v[at]), target_of(&d)))
			at++;
		if (at == h->devices.count)
			(void)array_add(&h->devices, a);
		h->devices.v[at] = d;
	}
	return 0;
}

static int
remove_device(const char *path, struct host_config *h, struct err *e)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < h->devices.count; i++)
		if (!str_eq(h->devices.v[i].source, path) &&
		    !str_eq(h->devices.v[i].target, path))
			h->devices.v[kept++] = h->devices.v[i];
	if (kept == h->devices.count)
		return err_set(e, -EINVAL, "the service has no device %s",
			       path);
	h->devices.count = kept;
	return 0;
}

static void
add_rules(const struct strings *rules, struct host_config *h, struct arena *a)
{
	for (uint32_t i = 0; i < rules->count; i++)
		strings_add(&h->device_rules, a, rules->v[i]);
}

int
host_flags_new(const struct parsed *p, struct container_spec *c,
	       struct arena *a, struct err *e)
{
	struct host_config *h = host_config_edit(c, a);
	int r = add_devices(flag_list(p, "device"), h, a, e);

	add_rules(flag_list(p, "device-cgroup-rule"), h, a);
	host_config_tidy(c);
	return r;
}

int
host_flags_update(const struct parsed *p, struct container_spec *c,
		  struct arena *a, struct err *e)
{
	const struct strings *devices = flag_list(p, "device-rm");
	const struct strings *rules = flag_list(p, "device-cgroup-rule-rm");
	bool had = c->host != NULL;
	struct host_config *h = host_config_edit(c, a);

	for (uint32_t i = 0; i < devices->count; i++)
		if (remove_device(devices->v[i], h, e) < 0)
			return -EINVAL;
	for (uint32_t i = 0; i < rules->count; i++)
		if (!strings_remove(&h->device_rules, rules->v[i]))
			return err_set(e, -EINVAL,
				       "the service has no device rule \"%s\"",
				       rules->v[i]);
	add_rules(flag_list(p, "device-cgroup-rule-add"), h, a);
	if (add_devices(flag_list(p, "device-add"), h, a, e) < 0)
		return -EINVAL;
	if (!had)
		host_config_tidy(c);
	return 0;
}

/* The value replaces all requests. */
static int
edit_gpus(const struct parsed *p, struct host_config *h, struct arena *a,
	  struct err *e)
{
	struct device_request q;

	if (!flag_given(p, "gpus"))
		return 0;
	if (gpus_read(flag_str(p, "gpus"), a, &q, e) < 0)
		return -EINVAL;
	h->requests.count = 0;
	if (q.count != 0 || q.ids.count > 0)
		*array_add(&h->requests, a) = q;
	return 0;
}

/* ---- shares and limits --------------------------------------------------- */

/* "PATH:VALUE"; the value 0 removes the limit. */
static int
edit_disk(const char *text, const char *flag, struct disk_limits *all,
	  struct arena *a, struct err *e)
{
	const char *colon = strrchr(text, ':'), *path;
	uint32_t kept = 0;
	int64_t value = -1;

	if (colon != NULL && str_ends(flag, "-bps"))
		(void)text_to_bytes(colon + 1, &value, e);
	else if (colon != NULL)
		(void)str_to_i64(colon + 1, &value);
	if (colon == NULL || value < 0)
		return err_set(e, -EINVAL,
			       "invalid value \"%.100s\" for --%s: want "
			       "DISK:NUMBER, such as /dev/sda:100",
			       text, flag);
	path = arena_strndup(a, text, (size_t)(colon - text));
	for (uint32_t i = 0; i < all->count; i++)
		if (!str_eq(all->v[i].path, path))
			all->v[kept++] = all->v[i];
	all->count = kept;
	if (value > 0)
		*array_add(all, a) =
			(struct disk_limit){ path, (uint64_t)value };
	return 0;
}

static int
edit_disks(const struct parsed *p, struct host_config *h, struct arena *a,
	   struct err *e)
{
	static const char *const flags[DISK_SETTING_COUNT] = {
		[DISK_WEIGHT] = "blkio-weight-device",
		[DISK_READ_BPS] = "device-read-bps",
		[DISK_WRITE_BPS] = "device-write-bps",
		[DISK_READ_IOPS] = "device-read-iops",
		[DISK_WRITE_IOPS] = "device-write-iops",
	};

	for (int k = 0; k < DISK_SETTING_COUNT; k++) {
		const struct strings *texts = flag_list(p, flags[k]);

		for (uint32_t i = 0; i < texts->count; i++)
			if (edit_disk(texts->v[i], flags[k], &h->disks[k], a,
				      e) < 0)
				return -EINVAL;
	}
	return 0;
}

static void
edit_values(const struct parsed *p, struct host_config *h)
{
	const struct {
		const char *flag, **to;
	} texts[] = {
		{ "pid", &h->pid },
		{ "ipc", &h->ipc },
		{ "uts", &h->uts },
		{ "cgroupns", &h->cgroupns },
		{ "cpuset-cpus", &h->cpuset_cpus },
		{ "cpuset-mems", &h->cpuset_mems },
	};

	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		if (flag_given(p, texts[i].flag))
			*texts[i].to = flag_str(p, texts[i].flag);
	if (flag_given(p, "privileged"))
		h->privileged = flag_bool(p, "privileged");
	if (flag_given(p, "oom-kill-disable"))
		h->oom_kill_disable = flag_bool(p, "oom-kill-disable");
	if (flag_given(p, "cpu-shares"))
		h->cpu_shares = flag_i64(p, "cpu-shares");
	if (flag_given(p, "cpu-period"))
		h->cpu_period_us = flag_i64(p, "cpu-period");
	if (flag_given(p, "cpu-quota"))
		h->cpu_quota_us = flag_i64(p, "cpu-quota");
	if (flag_given(p, "memory-reservation"))
		h->soft_memory_bytes = flag_bytes(p, "memory-reservation");
	if (flag_given(p, "blkio-weight"))
		h->disk_weight = flag_u64(p, "blkio-weight");
}

/* The size is that of a mount, as in a compose file. */
static int
edit_shm(const struct parsed *p, struct container_spec *c, struct arena *a,
	 struct err *e)
{
	int64_t size = flag_bytes(p, "shm-size");
	uint32_t kept = 0;

	if (!flag_given(p, "shm-size"))
		return 0;
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].type != MOUNT_TMPFS ||
		    !str_eq(c->mounts.v[i].target, SHM))
			c->mounts.v[kept++] = c->mounts.v[i];
	c->mounts.count = kept;
	if (size == 0)
		return 0;
	return short_tmpfs_read(SHM,
				arena_printf(a, "size=%lld", (long long)size),
				a, array_add(&c->mounts, a), e);
}

/* A config that becomes empty is sent: without one, the service would keep its
 * old config (core/api/spec.c). */
int
host_flags_edit(const struct parsed *p, struct container_spec *c,
		struct arena *a, struct err *e)
{
	bool had = c->host != NULL;
	struct host_config *h = host_config_edit(c, a);

	edit_values(p, h);
	if (edit_gpus(p, h, a, e) < 0 || edit_disks(p, h, a, e) < 0 ||
	    edit_shm(p, c, a, e) < 0 || host_config_check(h, e) < 0)
		return -EINVAL;
	if (!had)
		host_config_tidy(c);
	return 0;
}
