/* image_gc.c - measures the disk with the images, and removes images when the
 * leader says that it is too full. */
#include "net/daemon/daemon.h"

#include <sys/statvfs.h>

#include "exec/os/log.h"
#include "exec/os/clock.h"
#include "core/agent/spare_images.h"

#define MEASURE_S 60

static bool
measure(struct daemon *d, struct statvfs *ret)
{
	return statvfs(d->options.root, ret) == 0 && ret->f_blocks > 0;
}

/* Calculates as df(1) does: blocks that are reserved for root do not count. */
static unsigned
percent_used(const struct statvfs *v)
{
	uint64_t used = v->f_blocks - v->f_bfree, all = used + v->f_bavail;

	return all == 0 ? 100 : (unsigned)((used * 100 + all - 1) / all);
}

void
room_measure(struct daemon *d)
{
	struct statvfs v;

	if (measure(d, &v))
		inbox_add_disk_used(&d->inbox, percent_used(&v));
}

static void
on_measure(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	room_measure(container_of(w, struct daemon, room_timer));
}

void
room_open(struct daemon *d)
{
	ev_timer_init(&d->room_timer, on_measure, MEASURE_S, MEASURE_S);
	ev_timer_start(d->loop, &d->room_timer);
}

void
room_make(struct daemon *d, const struct supply_order *o)
{
	struct spare_rule rule = { .needed = o->data,
				   .now_s = clock_wall_ns() / NS_PER_S };
	uint64_t used;
	struct statvfs v;
	struct arena a;
	struct err e;
	int64_t bytes;
	size_t count;

	if (!measure(d, &v))
		return;
	arena_init(&a);
	rule.in_use = images_ids(d->images, &o->used, &a);
	used = (v.f_blocks - v.f_bfree) * v.f_frsize;
	bytes = (int64_t)spare_images_excess(
		used, used + v.f_bavail * v.f_frsize, o->disk_goal);
	if (images_collect(d->images, &rule, bytes, &bytes, &count, &e) < 0)
		log_print(LOG_WARN, "cannot remove unused images: %s", e.msg);
	else if (count > 0)
		log_print(
			LOG_INFO,
			"the disk is %u%% full: removed %zu unused image%s of "
			"%lld MB",
			percent_used(&v), count, count == 1 ? "" : "s",
			(long long)(bytes / 1000000));
	if (count > 0)
		tell_images(d);
	arena_fini(&a);
}
