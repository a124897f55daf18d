/* bundle_resources.c - the devices of a container, and the settings of its
 * cgroup. */
#include "core/base/str.h"
#include "exec/oci/bundle_impl.h"

#define CPU_PERIOD_US 100000

/* zero, null, urandom, random, tty, console */
static const struct device_rule usual_rules[] = {
	{ 'c', 1, 5, "rwm" }, { 'c', 1, 3, "rwm" }, { 'c', 1, 9, "rwm" },
	{ 'c', 1, 8, "rwm" }, { 'c', 5, 0, "rwm" }, { 'c', 5, 1, "rwm" },
};

/* ---- devices ------------------------------------------------------------- */

static void
put_numbers(struct json *w, char type, int64_t major, int64_t minor)
{
	if (type != 'a')
		json_put_str(w, "type", (char[]){ type, '\0' });
	if (major != DEVICE_ANY)
		json_put_i64(w, "major", major);
	if (minor != DEVICE_ANY)
		json_put_i64(w, "minor", minor);
}

void
bundle_put_nodes(struct json *w, const struct bundle *b)
{
	if (b->devices.nodes.count == 0)
		return;
	json_put_open(w, "devices", '[');
	for (uint32_t i = 0; i < b->devices.nodes.count; i++) {
		const struct device_node *n = &b->devices.nodes.v[i];

		json_open(w, '{');
		json_put_str(w, "path", n->path);
		put_numbers(w, n->type, n->major, n->minor);
		json_put_u64(w, "fileMode", n->mode);
		json_put_u64(w, "uid", n->uid);
		json_put_u64(w, "gid", n->gid);
		json_close(w, '}');
	}
	json_close(w, ']');
}

enum verdict { DENY, ALLOW };

static void
put_rule(struct json *w, enum verdict verdict, struct device_rule r)
{
	json_open(w, '{');
	json_put_bool(w, "allow", verdict == ALLOW);
	put_numbers(w, r.type, r.major, r.minor);
	json_put_str(w, "access", r.permissions);
	json_close(w, '}');
}

/* For the kernel, a rule of type 'a' allows everything, whatever its numbers
 * and permissions are. So it becomes one rule for each type. */
static void
put_own_rule(struct json *w, struct device_rule r)
{
	if (r.type == 'a') {
		r.type = 'b';
		put_rule(w, ALLOW, r);
		r.type = 'c';
	}
	put_rule(w, ALLOW, r);
}

static void
put_rules(struct json *w, const struct bundle *b, const struct host_config *h)
{
	static const struct device_rule all = { 'a', DEVICE_ANY, DEVICE_ANY,
						"rwm" };
	static const struct device_rule fuse = { 'c', 10, 229, "rwm" };

	json_put_open(w, "devices", '[');
	put_rule(w, h->privileged ? ALLOW : DENY, all);
	if (!h->privileged) {
		for (size_t i = 0; i < ARRAY_LEN(usual_rules); i++)
			put_rule(w, ALLOW, usual_rules[i]);
		put_rule(w, DENY, fuse);
		for (uint32_t i = 0; i < b->devices.rules.count; i++)
			put_own_rule(w, b->devices.rules.v[i]);
	}
	json_close(w, ']');
}

/* ---- memory, processors, disks ------------------------------------------- */

/* The runtime wants the limit of memory and swap together. Docker's default is
 * as much swap as memory. */
static int64_t
swap_of(const struct resource_requirements *q, int64_t memory_bytes)
{
	int64_t swap = q->swap_bytes.set ? q->swap_bytes.v : memory_bytes;

	if (swap < 0)
		return -1;
	return memory_bytes <= INT64_MAX - swap ? memory_bytes + swap
						: INT64_MAX;
}

static void
put_memory(struct json *w, const struct bundle *b, const struct host_config *h)
{
	const struct resource_requirements *q = b->order->spec.resources;
	int64_t limit = q && q->limits ? q->limits->memory_bytes : 0;

	json_put_open(w, "memory", '{');
	if (limit > 0) {
		json_put_i64(w, "limit", limit);
		if (b->limits_swap)
			json_put_i64(w, "swap", swap_of(q, limit));
	}
	if (h->soft_memory_bytes > 0)
		json_put_i64(w, "reservation", h->soft_memory_bytes);
	/* Version 2 of cgroups has neither of these settings. */
	if (q && q->memory_swappiness.set && q->memory_swappiness.v >= 0 &&
	    !b->cgroup_v2)
		json_put_i64(w, "swappiness", q->memory_swappiness.v);
	json_put_bool(w, "disableOOMKiller",
		      h->oom_kill_disable && !b->cgroup_v2);
	json_close(w, '}');
}

static void
put_cpu(struct json *w, const struct bundle *b, int64_t nano_cpus,
	const struct host_config *h)
{
	int64_t quota_us = nano_cpus > 0
				   ? nano_cpus / (1000000000 / CPU_PERIOD_US)
				   : h->cpu_quota_us;

	json_put_open(w, "cpu", '{');
	if (quota_us > 0 && !b->missing.cpu) {
		json_put_i64(w, "quota", quota_us);
		json_put_i64(w, "period",
			     nano_cpus > 0 || h->cpu_period_us == 0
				     ? CPU_PERIOD_US
				     : h->cpu_period_us);
	}
	if (h->cpu_shares > 0 && !b->missing.cpu)
		json_put_i64(w, "shares", h->cpu_shares);
	if (!str_empty(h->cpuset_cpus) && !b->missing.cpuset)
		json_put_str(w, "cpus", h->cpuset_cpus);
	if (!str_empty(h->cpuset_mems) && !b->missing.cpuset)
		json_put_str(w, "mems", h->cpuset_mems);
	json_close(w, '}');
}

static void
put_disk_values(struct json *w, const struct bundle *b, enum disk_setting which)
{
	static const char *const keys[DISK_SETTING_COUNT] = {
		[DISK_WEIGHT] = "weightDevice",
		[DISK_READ_BPS] = "throttleReadBpsDevice",
		[DISK_WRITE_BPS] = "throttleWriteBpsDevice",
		[DISK_READ_IOPS] = "throttleReadIOPSDevice",
		[DISK_WRITE_IOPS] = "throttleWriteIOPSDevice",
	};

	json_key(w, keys[which]);
	json_open(w, '[');
	for (uint32_t i = 0; i < b->devices.disks[which].count; i++) {
		const struct disk_value *v = &b->devices.disks[which].v[i];

		json_open(w, '{');
		json_put_u64(w, "major", v->major);
		json_put_u64(w, "minor", v->minor);
		json_put_u64(w, which == DISK_WEIGHT ? "weight" : "rate",
			     v->value);
		json_close(w, '}');
	}
	json_close(w, ']');
}

static void
put_disks(struct json *w, const struct bundle *b, const struct host_config *h)
{
	bool any = h->disk_weight > 0;

	for (int k = 0; k < DISK_SETTING_COUNT; k++)
		any |= b->devices.disks[k].count > 0;
	if (!any)
		return;
	json_put_open(w, "blockIO", '{');
	if (h->disk_weight > 0 && !b->no_disk_weights)
		json_put_u64(w, "weight", h->disk_weight);
	for (int k = 0; k < DISK_SETTING_COUNT; k++)
		if (k != DISK_WEIGHT || !b->no_disk_weights)
			put_disk_values(w, b, (enum disk_setting)k);
	json_close(w, '}');
}

void
bundle_put_resources(struct json *w, const struct bundle *b)
{
	static const struct resource_limits none = { 0 };
	const struct task_spec *t = &b->order->spec;
	const struct host_config *h = host_config_of(t->container);
	const struct resource_limits *l = t->resources && t->resources->limits
						  ? t->resources->limits
						  : &none;

	json_put_open(w, "resources", '{');
	put_rules(w, b, h);
	if (!b->missing.memory)
		put_memory(w, b, h);
	put_cpu(w, b, l->nano_cpus, h);
	if (!b->missing.io)
		put_disks(w, b, h);
	if (l->pids > 0 && !b->missing.pids) {
		json_put_open(w, "pids", '{');
		json_put_i64(w, "limit", l->pids);
		json_close(w, '}');
	}
	json_close(w, '}');
}
