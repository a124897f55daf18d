/* cgroup_read.c - see cgroup_read.h. */
#include "exec/host/cgroup_read.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/host/cgroups.h"
#include "exec/os/fs.h"

#define FILE_BYTES_MAX (4U << 20)
#define NS_PER_TICK (NS_PER_S / sysconf(_SC_CLK_TCK))
#define NS_PER_US 1000

bool
cgroup_read(const char *task_dir, const struct cgroup_file *f, struct buf *ret)
{
	char path[PATH_MAX];
	struct err e;
	int r = f->v2 == NULL ? -1
			      : fs_path(path, sizeof(path), &e, "%s/cgroup/%s",
					task_dir, f->v2);

	buf_clear(ret);
	if (r == 0 && fs_read(path, FILE_BYTES_MAX, ret, &e) == 0)
		return true;
	r = fs_path(path, sizeof(path), &e, CGROUP_TOP "/%s/swarm%s/%s",
		    f->controller, strrchr(task_dir, '/'), f->v1);
	return r == 0 && fs_read(path, FILE_BYTES_MAX, ret, &e) == 0;
}

/* Returns the number after key, at the beginning of a line; "" is the first
 * one. "max" is 0. */
static uint64_t
number(struct buf *text, const char *key)
{
	const char *at = buf_cstr(text);

	while (at != NULL && !str_starts(at, key)) {
		at = strchr(at, '\n');
		at += at != NULL;
	}
	return at != NULL ? strtoull(at + strlen(key), NULL, 10) : 0;
}

static uint64_t
read_number(const char *task_dir, const struct cgroup_file *f, const char *key)
{
	owned(buf_fini) struct buf text = { 0 };

	return cgroup_read(task_dir, f, &text) ? number(&text, key) : 0;
}

/* ---- processors ------------------------------------------------------ */

static uint64_t
host_cpu_ns(void)
{
	owned(buf_fini) struct buf text = { 0 };
	uint64_t ticks = 0;
	struct err e;
	char *at;

	if (fs_read("/proc/stat", FILE_BYTES_MAX, &text, &e) < 0)
		return 0;
	at = (char *)(uintptr_t)buf_cstr(&text) + strlen("cpu ");
	for (int i = 0; i < 8; i++)
		ticks += strtoull(at, &at, 10);
	return ticks * (uint64_t)NS_PER_TICK;
}

static struct usage_cpu
read_cpu(const char *task_dir)
{
	static const struct cgroup_file v2 = { "cpu.stat", "none", "none" };
	static const struct cgroup_file v1 = { NULL, "cpuacct",
					       "cpuacct.usage" };
	static const struct cgroup_file v1_stat = { NULL, "cpuacct",
						    "cpuacct.stat" };
	owned(buf_fini) struct buf text = { 0 };
	struct usage_cpu c = { 0 };

	if (cgroup_read(task_dir, &v2, &text) &&
	    strstr(buf_cstr(&text), "usage_usec") != NULL) {
		c.total_ns = number(&text, "usage_usec ") * NS_PER_US;
		c.user_ns = number(&text, "user_usec ") * NS_PER_US;
		c.kernel_ns = number(&text, "system_usec ") * NS_PER_US;
		return c;
	}
	c.total_ns = read_number(task_dir, &v1, "");
	if (cgroup_read(task_dir, &v1_stat, &text)) {
		c.user_ns = number(&text, "user ") * (uint64_t)NS_PER_TICK;
		c.kernel_ns = number(&text, "system ") * (uint64_t)NS_PER_TICK;
	}
	return c;
}

static void
read_throttling(const char *task_dir, struct usage_cpu *c)
{
	static const struct cgroup_file stat = { "cpu.stat", "cpu",
						 "cpu.stat" };
	owned(buf_fini) struct buf text = { 0 };

	if (!cgroup_read(task_dir, &stat, &text))
		return;
	c->periods = number(&text, "nr_periods ");
	c->throttled_periods = number(&text, "nr_throttled ");
	/* v2 has the first, v1 the second. */
	c->throttled_ns = number(&text, "throttled_usec ") * NS_PER_US +
			  number(&text, "throttled_time ");
}

static void
put_cpu(struct json *w, const char *key, const struct usage_cpu *c)
{
	json_put_open(w, key, '{');
	json_put_open(w, "cpu_usage", '{');
	json_put_u64(w, "total_usage", c->total_ns);
	json_put_u64(w, "usage_in_kernelmode", c->kernel_ns);
	json_put_u64(w, "usage_in_usermode", c->user_ns);
	json_close(w, '}');
	if (c->host_ns > 0) {
		json_put_u64(w, "system_cpu_usage", c->host_ns);
		json_put_i64(w, "online_cpus", sysconf(_SC_NPROCESSORS_ONLN));
	}
	json_put_open(w, "throttling_data", '{');
	json_put_u64(w, "periods", c->periods);
	json_put_u64(w, "throttled_periods", c->throttled_periods);
	json_put_u64(w, "throttled_time", c->throttled_ns);
	json_close(w, '}');
	json_close(w, '}');
}

/* ---- memory, processes, disk ----------------------------------------- */

static uint64_t
host_memory(void)
{
	return (uint64_t)sysconf(_SC_PHYS_PAGES) *
	       (uint64_t)sysconf(_SC_PAGESIZE);
}

static const struct cgroup_file memory_stat = { "memory.stat", "memory",
						"memory.stat" };

struct memory {
	uint64_t used, cache, limit;
};

static struct memory
read_memory(const char *task_dir)
{
	static const struct cgroup_file usage = { "memory.current", "memory",
						  "memory.usage_in_bytes" };
	static const struct cgroup_file max = { "memory.max", "memory",
						"memory.limit_in_bytes" };
	struct memory m = {
		.used = read_number(task_dir, &usage, ""),
		.cache = read_number(task_dir, &memory_stat,
				     cgroup_is_v2() ? "inactive_file "
						    : "total_inactive_file "),
		.limit = read_number(task_dir, &max, ""),
	};

	if (m.limit == 0 || m.limit > host_memory())
		m.limit = host_memory();
	return m;
}

/* Each line is "key number". */
static void
put_memory_stat(struct json *w, const char *task_dir)
{
	owned(buf_fini) struct buf text = { 0 };
	char *rest = NULL, *line;

	json_put_open(w, "stats", '{');
	if (cgroup_read(task_dir, &memory_stat, &text)) {
		buf_putc(&text, '\0');
		rest = text.p;
	}
	while ((line = strsep(&rest, "\n")) != NULL) {
		const char *key = strsep(&line, " ");

		if (line != NULL)
			json_put_u64(w, key, strtoull(line, NULL, 10));
	}
	json_close(w, '}');
}

static void
put_memory(struct json *w, const char *task_dir)
{
	static const struct cgroup_file peak = { "memory.peak", "memory",
						 "memory.max_usage_in_bytes" };
	struct memory m = read_memory(task_dir);
	uint64_t most = read_number(task_dir, &peak, "");

	json_put_open(w, "memory_stats", '{');
	json_put_u64(w, "usage", m.used);
	if (most > 0)
		json_put_u64(w, "max_usage", most);
	put_memory_stat(w, task_dir);
	json_put_u64(w, "limit", m.limit);
	json_close(w, '}');
}

static void
put_pids(struct json *w, const char *task_dir)
{
	static const struct cgroup_file now = { "pids.current", "pids",
						"pids.current" };
	static const struct cgroup_file max = { "pids.max", "pids",
						"pids.max" };
	uint64_t limit = read_number(task_dir, &max, "");

	json_put_open(w, "pids_stats", '{');
	json_put_u64(w, "current", read_number(task_dir, &now, ""));
	if (limit > 0)
		json_put_u64(w, "limit", limit);
	json_close(w, '}');
}

static void
put_io(struct json *w, const char *op, uint64_t value)
{
	json_open(w, '{');
	json_put_u64(w, "major", 0);
	json_put_u64(w, "minor", 0);
	json_put_str(w, "op", op);
	json_put_u64(w, "value", value);
	json_close(w, '}');
}

/* Adds up all devices: "8:0 rbytes=1 wbytes=2 ..", or "8:0 Read 1". */
static uint64_t
sum_io(struct buf *text, const char *v2, const char *v1)
{
	uint64_t sum = 0;

	for (const char *at = buf_cstr(text); *at != '\0'; at++)
		if (str_starts(at, v2))
			sum += strtoull(at + strlen(v2), NULL, 10);
		else if (str_starts(at, v1))
			sum += strtoull(at + strlen(v1), NULL, 10);
	return sum;
}

static void
put_disk(struct json *w, const char *task_dir)
{
	static const struct cgroup_file io = {
		"io.stat", "blkio", "blkio.throttle.io_service_bytes_recursive"
	};
	owned(buf_fini) struct buf text = { 0 };

	json_put_open(w, "blkio_stats", '{');
	json_put_open(w, "io_service_bytes_recursive", '[');
	if (cgroup_read(task_dir, &io, &text)) {
		put_io(w, "read", sum_io(&text, " rbytes=", " Read "));
		put_io(w, "write", sum_io(&text, " wbytes=", " Write "));
	}
	json_close(w, ']');
	json_close(w, '}');
}

/* ---- network --------------------------------------------------------- */

/* A line of /proc/PID/net/dev: "eth0: 1 2 ..", eight numbers received, and
 * eight sent. */
struct device {
	char name[32];
	uint64_t v[16];
};
enum { RECEIVED_BYTES = 0, SENT_BYTES = 8 };

/* Returns false for the device lo, and for a line without a device. */
static bool
read_device(const char *line, struct device *ret)
{
	const char *colon = strchr(line, ':');
	char *at;

	line += strspn(line, " ");
	if (colon == NULL || str_starts(line, "lo:"))
		return false;
	(void)snprintf(ret->name, sizeof(ret->name), "%.*s",
		       (int)(colon - line), line);
	at = (char *)(uintptr_t)colon + 1;
	for (size_t i = 0; i < ARRAY_LEN(ret->v); i++)
		ret->v[i] = strtoull(at, &at, 10);
	return true;
}

/* Calls found for each device of the process. */
static void
each_device(int64_t pid, void (*found)(void *ctx, const struct device *d),
	    void *ctx)
{
	owned(buf_fini) struct buf text = { 0 };
	struct device d;
	const char *at;
	char path[64];
	struct err e;

	(void)snprintf(path, sizeof(path), "/proc/%lld/net/dev",
		       (long long)pid);
	if (fs_read(path, FILE_BYTES_MAX, &text, &e) < 0)
		return;
	at = buf_cstr(&text);
	for (int i = 0; at != NULL && *at != '\0'; i++) {
		if (i >= 2 && read_device(at, &d)) /* after the headings */
			found(ctx, &d);
		at = strchr(at, '\n');
		at += at != NULL;
	}
}

static void
put_device(void *ctx, const struct device *d)
{
	static const char *const keys[] = { "rx_bytes",	 "rx_packets",
					    "rx_errors", "rx_dropped",
					    "tx_bytes",	 "tx_packets",
					    "tx_errors", "tx_dropped" };
	struct json *w = ctx;

	json_key(w, d->name);
	json_open(w, '{');
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		json_put_u64(w, keys[i], d->v[i < 4 ? i : i + 4]);
	json_close(w, '}');
}

static void
add_device(void *ctx, const struct device *d)
{
	struct usage_sum *sum = ctx;

	sum->received_bytes += d->v[RECEIVED_BYTES];
	sum->sent_bytes += d->v[SENT_BYTES];
}

void
usage_read(const char *task_dir, int64_t pid, struct usage_sum *ret)
{
	struct memory m = read_memory(task_dir);

	*ret = (struct usage_sum){
		.cpu_ns = read_cpu(task_dir).total_ns,
		.memory_bytes = m.used > m.cache ? m.used - m.cache : 0,
		.memory_max_bytes = m.limit,
	};
	if (pid != 0)
		each_device(pid, add_device, ret);
}

void
usage_put(const char *task_dir, int64_t pid, struct usage_cpu *last,
	  struct json *w)
{
	struct usage_cpu cpu = read_cpu(task_dir);

	cpu.host_ns = host_cpu_ns();
	read_throttling(task_dir, &cpu);
	put_pids(w, task_dir);
	put_disk(w, task_dir);
	json_put_u64(w, "num_procs", 0);
	json_put_open(w, "storage_stats", '{');
	json_close(w, '}');
	put_cpu(w, "cpu_stats", &cpu);
	put_cpu(w, "precpu_stats", last);
	put_memory(w, task_dir);
	json_put_open(w, "networks", '{');
	each_device(pid, put_device, w);
	json_close(w, '}');
	*last = cpu;
}
