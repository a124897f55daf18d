/* convert_host.c - a service's access to its host: devices, GPUs, and the
 * limits that Compose has outside of deploy. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/model/host/gpus.h"

/* ---- devices ------------------------------------------------------------- */

static int
read_device(const struct convert *c, const struct cursor *p, struct device *ret)
{
	struct err why;

	if (p->d->kind != DOC_MAP) {
		if (device_read(str_or(scalar_text(p->d), ""), c->a, ret,
				&why) < 0)
			return cursor_fail(p, c->e, "%s", why.msg);
		return 0;
	}
	if (fill_part(p, c->a, ret, &host_config_type, "Devices", c->e) < 0)
		return -EINVAL;
	ret->target = str_or(ret->target, ret->source);
	ret->permissions = str_or(ret->permissions, "rwm");
	return 0;
}

/* Of two devices with one target, as after an override, the later counts. */
static int
set_devices(const struct convert *c, const struct cursor *p,
	    struct host_config *h)
{
	struct cursor all;

	if (!fill_get(p, "devices", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		struct device d = { 0 };
		uint32_t at = 0;

		if (read_device(c, &one, &d) < 0)
			return -EINVAL;
		while (at < h->devices.count &&
		       !str_eq(h->devices.v[at].target, d.target))
			at++;
		if (at == HOST_DEVICES_MAX)
			return cursor_fail(
				&one, c->e,
				"a service can have at most %d devices",
				HOST_DEVICES_MAX);
		if (at == h->devices.count)
			(void)array_push(&h->devices, c->a);
		h->devices.v[at] = d;
	}
	return 0;
}

/* Without a driver, only the capability says which device is meant. The others
 * are NVIDIA's names for parts of its libraries. */
static int
check_capabilities(const struct convert *c, const struct cursor *p,
		   const struct device_request *q)
{
	struct value v = { 0 };
	struct cursor at;

	if (fill_value(p, "capabilities", c->a, &at, &v, c->e) < 0)
		return -EINVAL;
	if (!str_empty(q->driver) || !strings_has(&v.texts, "tpu"))
		return 0;
	return cursor_fail(&at, c->e,
			   "use the kind from its CDI file as the driver, such "
			   "as \"driver: vendor.com/tpu\"");
}

/* Without a count or IDs, it asks for all GPUs. */
static int
read_request(const struct convert *c, const struct cursor *p,
	     struct device_request *q)
{
	bool is_map = p->d->kind == DOC_MAP;
	const char *count = scalar_text(is_map ? doc_get(p->d, "count") : p->d);
	struct err why;

	if (is_map && (fill_part(p, c->a, q, &host_config_type,
				 "DeviceRequests", c->e) < 0 ||
		       check_capabilities(c, p, q) < 0))
		return -EINVAL;
	if (str_eq(count, "all") || (str_empty(count) && q->ids.count == 0))
		q->count = GPUS_ALL;
	else if (!str_empty(count) && !str_to_i64(count, &q->count))
		return cursor_fail(
			p, c->e,
			"\"%.60s\" is not a valid count: use all, or a number",
			count);
	if (gpus_check_request(q, &why) < 0)
		return cursor_fail(p, c->e, "%s", why.msg);
	return 0;
}

static int
add_requests(const struct convert *c, const struct cursor *p, const char *key,
	     struct host_config *h)
{
	struct cursor all;

	if (!fill_get(p, key, &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);

		if (read_request(c, &one, array_push(&h->requests, c->a)) < 0)
			return -EINVAL;
	}
	return 0;
}

static int
set_gpus(const struct convert *c, const struct cursor *p,
	 struct container_spec *s)
{
	struct cursor deploy, resources, reserved, at;
	struct err why;

	if (add_requests(c, p, "gpus", s->host) < 0)
		return -EINVAL;
	if (fill_get(p, "deploy", &deploy) &&
	    fill_get(&deploy, "resources", &resources) &&
	    fill_get(&resources, "reservations", &reserved) &&
	    add_requests(c, &reserved, "devices", s->host) < 0)
		return -EINVAL;
	if (fill_get(p, "runtime", &at) &&
	    gpus_of_runtime(scalar_text(at.d), s, c->a, &why) < 0)
		return cursor_fail(&at, c->e, "%s", why.msg);
	return 0;
}

static int
add_disks(const struct convert *c, const struct cursor *all,
	  enum disk_setting which, struct host_config *h)
{
	for (uint32_t i = 0; i < cursor_count(all); i++) {
		struct cursor one = cursor_at(all, i), at;
		struct value v = { 0 };

		if (fill_value(&one, which == DISK_WEIGHT ? "weight" : "rate",
			       c->a, &at, &v, c->e) < 0)
			return -EINVAL;
		*array_push(&h->disks[which], c->a) = (struct disk_limit){
			scalar_text(doc_get(one.d, "path")), (uint64_t)v.number
		};
	}
	return 0;
}

static int
set_disks(const struct convert *c, const struct cursor *p,
	  struct host_config *h)
{
	static const char *const keys[DISK_SETTING_COUNT] = {
		[DISK_WEIGHT] = "weight_device",
		[DISK_READ_BPS] = "device_read_bps",
		[DISK_WRITE_BPS] = "device_write_bps",
		[DISK_READ_IOPS] = "device_read_iops",
		[DISK_WRITE_IOPS] = "device_write_iops",
	};
	struct cursor config, all;

	if (!fill_get(p, "blkio_config", &config))
		return 0;
	for (int k = 0; k < DISK_SETTING_COUNT; k++)
		if (fill_get(&config, keys[k], &all) &&
		    add_disks(c, &all, (enum disk_setting)k, h) < 0)
			return -EINVAL;
	return 0;
}

/* ---- limits -------------------------------------------------------------- */

/* Sets *to, which has the value from deploy.resources or 0. */
static int
set_limit(const struct convert *c, const struct cursor *p, const char *key,
	  int64_t *to)
{
	struct value v = { 0 };
	struct cursor at;

	if (fill_value(p, key, c->a, &at, &v, c->e) < 0)
		return -EINVAL;
	if (v.number != 0 && *to != 0 && *to != v.number)
		return cursor_fail(&at, c->e,
				   "deploy.resources has a different value: "
				   "remove one of them");
	if (v.number != 0)
		*to = v.number;
	return 0;
}

static int
set_limits(const struct convert *c, const struct cursor *p,
	   struct resource_requirements *q, const struct host_config *h)
{
	struct resource_limits l = { 0 };

	if (q->limits != NULL)
		l = *q->limits;
	if (set_limit(c, p, "cpus", &l.nano_cpus) < 0 ||
	    set_limit(c, p, "mem_limit", &l.memory_bytes) < 0 ||
	    set_limit(c, p, "pids_limit", &l.pids) < 0)
		return -EINVAL;
	if (l.nano_cpus != 0 || l.memory_bytes != 0 || l.pids != 0)
		q->limits = arena_dup(c->a, &l, sizeof(l));
	if (h->soft_memory_bytes == 0)
		return 0;
	if (q->reservations == NULL)
		q->reservations = arena_alloc(c->a, sizeof(*q->reservations));
	return set_limit(c, p, "mem_reservation",
			 &q->reservations->memory_bytes);
}

/* memswap_limit is memory and swap together. */
static int
set_swap(const struct convert *c, const struct cursor *p,
	 struct resource_requirements *q)
{
	int64_t memory = q->limits != NULL ? q->limits->memory_bytes : 0;
	struct value v = { .number = -1 };
	struct cursor at;
	struct err why;

	if (!fill_get(p, "memswap_limit", &at))
		return 0;
	if (!str_eq(scalar_text(at.d), "-1") &&
	    value_read(KEY_BYTES, at.d, c->a, &v, &why) < 0)
		return cursor_fail(&at, c->e, "%s", why.msg);
	if (v.number == 0 || (v.number < 0 && memory == 0))
		return 0;
	if (v.number > 0 && (memory == 0 || v.number < memory))
		return cursor_fail(&at, c->e,
				   "it limits memory and swap together: set a "
				   "mem_limit that is not larger");
	q->swap_bytes =
		(struct opt_i64){ true, v.number < 0 ? -1 : v.number - memory };
	return 0;
}

int
convert_host(const struct convert *c, const struct cursor *p,
	     struct task_spec *t)
{
	struct host_config *h = host_config_edit(t->container, c->a);
	struct err why;

	if (set_devices(c, p, h) < 0 || set_gpus(c, p, t->container) < 0 ||
	    set_disks(c, p, h) < 0 || set_limits(c, p, t->resources, h) < 0 ||
	    set_swap(c, p, t->resources) < 0)
		return -EINVAL;
	if (host_config_check(h, &why) < 0)
		return cursor_fail(p, c->e, "%s", why.msg);
	host_config_tidy(t->container);
	return 0;
}
