/* local_images.c - see local_images.h. */
#include "net/daemon/local_images.h"

#include <sys/statvfs.h>

#include "exec/os/log.h"
#include "exec/os/clock.h"
#include "core/agent/spare_images.h"
#include "net/daemon/daemon.h"
#include "exec/image/image.h"

#define MEASURE_S 60

void
local_images_report(struct daemon *d)
{
	struct buf keys = { 0 }, given = { 0 };

	images_keys(d->images, &keys);
	images_given(d->images, &given);
	inbox_add_images(&d->inbox,
			 &(struct bytes){ (uint8_t *)keys.p, keys.len },
			 &(struct bytes){ (uint8_t *)given.p, given.len },
			 images_count(d->images));
	buf_fini(&keys);
	buf_fini(&given);
}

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
local_images_measure(struct daemon *d)
{
	struct statvfs v;

	if (measure(d, &v))
		inbox_add_disk_used(&d->inbox, percent_used(&v));
}

static void
on_measure(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	local_images_measure(w->data);
}

void
local_images_open(struct daemon *d)
{
	ev_timer *timer = arena_alloc(&d->arena, sizeof(*timer));

	timer->data = d;
	ev_timer_init(timer, on_measure, MEASURE_S, MEASURE_S);
	ev_timer_start(d->loop, timer);
}

void
local_images_collect(struct daemon *d, const struct supply_order *o)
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
		local_images_report(d);
	arena_fini(&a);
}
