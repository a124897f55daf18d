/* host_usage.c - see host_usage.h. */
#include "net/daemon/host_usage.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/agent/agent.h"
#include "core/agent/usage_history.h"
#include "core/base/str.h"
#include "exec/host/cgroup_read.h"
#include "exec/host/host.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"
#include "net/daemon/cdi_watch.h"
#include "net/daemon/daemon.h"
#include "net/daemon/log_tidy.h"

#define MEASURE_S 5.
/* A disk with less free space could fill within MEASURE_S. */
#define TIGHT_BYTES (UINT64_C(2) << 30)
#define TIGHT_S 1.
#define SPARE_MEMORY_BYTES (UINT64_C(128) << 20)
#define FILE_MAX 1048576
#define BYTES_PER_KB 1024

/* Time of all processors since the host's start. */
struct ticks {
	uint64_t all, idle;
};

struct host_usage {
	struct daemon *d;
	ev_timer timer;
	ev_timer tight; /* runs while the disk has less than TIGHT_BYTES */
	struct ticks last;
	struct usage_history *history;
};

/* The first line of /proc/stat: "cpu user nice system idle iowait irq softirq
 * steal". The other two numbers are parts of user and nice. */
static bool
read_ticks(struct ticks *ret)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;
	char *at;

	if (fs_read("/proc/stat", FILE_MAX, &text, &e) < 0)
		return false;
	at = (char *)(uintptr_t)buf_cstr(&text) + strcspn(buf_cstr(&text), " ");
	*ret = (struct ticks){ 0 };
	for (int i = 0; i < 8; i++) {
		uint64_t v = strtoull(at, &at, 10);

		ret->all += v;
		ret->idle += i == 3 || i == 4 ? v : 0;
	}
	return true;
}

static uint64_t
memory_line(const char *text, const char *key)
{
	const char *at = strstr(text, key);

	return at == NULL ? 0
			  : strtoull(at + strlen(key), NULL, 10) * BYTES_PER_KB;
}

static uint64_t
memory_used(void)
{
	owned(buf_fini) struct buf text = { 0 };
	uint64_t all, left;
	struct err e;

	if (fs_read("/proc/meminfo", FILE_MAX, &text, &e) < 0)
		return 0;
	all = memory_line(buf_cstr(&text), "MemTotal:");
	left = memory_line(buf_cstr(&text), "MemAvailable:");
	return all > left ? all - left : 0;
}

bool
host_usage_memory_is_short(void)
{
	const uint64_t all =
		(uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)getpagesize();

	return memory_used() + SPARE_MEMORY_BYTES > all;
}

/* The volumes' disk space stays 0 if they are on the disk of ROOT. */
static void
measure_volumes(const char *root, struct node_usage *ret)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dir = arena_printf(&a, "%s/volumes", root);
	own_fd int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat own, above;

	ret->has_pool = fd >= 0 && subvolume_is_possible(fd);
	if (stat(dir, &own) == 0 && stat(root, &above) == 0 &&
	    own.st_dev != above.st_dev)
		(void)host_disk_space(dir, &ret->volumes);
}

/* The first time, it has the average since the host's start. */
static void
measure_load(struct host_usage *u)
{
	struct ticks now, last = u->last;
	struct node_usage usage = { .memory_bytes = memory_used() };

	if (!read_ticks(&now))
		return;
	u->last = now;
	if (now.all <= last.all)
		return; /* the counters were reset */
	usage.cpu_permille =
		1000 -
		min_u64(1000,
			(now.idle > last.idle ? now.idle - last.idle : 0) *
				1000 / (now.all - last.all));
	measure_volumes(u->d->options.root, &usage);
	inbox_add(&u->d->inbox, EVENT_USAGE, .usage = &usage);
}

static struct usage_sample
measure_task(const struct daemon *d, const struct container_use *c,
	     struct arena *a)
{
	struct usage_sum sum;

	usage_read(arena_printf(a, "%s/tasks/%s", d->options.run, c->task_id),
		   0, &sum);
	return (struct usage_sample){
		.service = c->service,
		.task_id = c->task_id,
		.age_ms = (clock_wall_ns() - c->created_at) / NS_PER_MS,
		.cpu_ns = sum.cpu_ns,
		.memory_bytes = sum.memory_bytes,
	};
}

static void
measure_services(struct host_usage *u)
{
	owned(arena_fini) struct arena a = { 0 };
	struct container_uses all;
	struct usage_sample *v;
	size_t count = 0;

	node_container_uses(u->d->node, &a, &all);
	v = arena_array(&a, all.count + 1, sizeof(*v));
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].pid != 0 && !str_empty(all.v[i].service))
			v[count++] = measure_task(u->d, &all.v[i], &a);
	usage_history_add(u->history, clock_mono_ms(), v, count);
}

void
host_usage_of_service(struct daemon *d, const char *name, struct buf *out)
{
	measure_services(d->host_usage);
	usage_history_put(d->host_usage->history, name,
			  &(struct json){ .out = out });
	buf_putc(out, '\n');
}

void
host_usage_disk(struct daemon *d)
{
	struct host_usage *u = d->host_usage;
	struct disk_space disk;

	if (!host_disk_space(d->options.root, &disk))
		return;
	inbox_add(&d->inbox, EVENT_DISK_USED, .disk = &disk);
	log_tidy_measured(d, &disk);
	if (disk.free_bytes < TIGHT_BYTES)
		ev_timer_again(d->loop, &u->tight);
	else
		ev_timer_stop(d->loop, &u->tight);
}

static void
on_tight(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	host_usage_disk(container_of(w, struct host_usage, tight)->d);
}

static void
on_measure(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct host_usage *u = container_of(w, struct host_usage, timer);

	(void)loop, (void)revents;
	measure_load(u);
	if (u->d->node != NULL &&
	    usage_history_is_due(u->history, clock_mono_ms()))
		measure_services(u);
	cdi_watch_check(u->d);
	host_usage_disk(u->d);
}

void
host_usage_open(struct daemon *d)
{
	struct host_usage *u = arena_alloc(&d->arena, sizeof(*u));

	u->d = d;
	u->history = usage_history_new(clock_mono_ms());
	d->host_usage = u;
	ev_timer_init(&u->tight, on_tight, 0, TIGHT_S);
	ev_timer_init(&u->timer, on_measure, MEASURE_S, MEASURE_S);
	ev_timer_start(d->loop, &u->timer);
	on_measure(d->loop, &u->timer, 0);
}

void
host_usage_close(struct daemon *d)
{
	if (d->host_usage != NULL)
		usage_history_free(d->host_usage->history);
}
