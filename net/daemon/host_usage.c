/* host_usage.c - measures how busy this host is, for "swarm top". The node
 * reports it to the leader with its next heartbeat. */
#include "net/daemon/daemon.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

#define MEASURE_S 5.
#define FILE_MAX 1048576
#define BYTES_PER_KB 1024

/* The first line of /proc/stat: "cpu user nice system idle iowait irq softirq
 * steal". The other two numbers are parts of user and nice. */
static bool
read_ticks(struct load_ticks *ret)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err e;
	char *at;

	if (fs_read("/proc/stat", FILE_MAX, &text, &e) < 0)
		return false;
	at = (char *)(uintptr_t)buf_cstr(&text) + strcspn(buf_cstr(&text), " ");
	*ret = (struct load_ticks){ 0 };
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

static void
on_measure(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct daemon *d = container_of(w, struct daemon, load_timer);
	struct load_ticks now, last = d->load_ticks;
	struct node_usage usage = { .memory_bytes = memory_used() };

	(void)loop, (void)revents;
	if (!read_ticks(&now))
		return;
	d->load_ticks = now;
	if (last.all == 0 || now.all <= last.all)
		return; /* the first time, or the counters were reset */
	usage.cpu_permille =
		1000 -
		min_u64(1000,
			(now.idle > last.idle ? now.idle - last.idle : 0) *
				1000 / (now.all - last.all));
	inbox_add_usage(&d->inbox, &usage);
}

void
load_open(struct daemon *d)
{
	ev_timer_init(&d->load_timer, on_measure, 0, MEASURE_S);
	ev_timer_start(d->loop, &d->load_timer);
}
