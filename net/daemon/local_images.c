/* local_images.c - see local_images.h. */
#include "net/daemon/local_images.h"

#include "core/model/disk_space.h"
#include "exec/host/host.h"
#include "exec/os/log.h"
#include "exec/os/clock.h"
#include "core/agent/spare_images.h"
#include "net/daemon/daemon.h"
#include "exec/image/image.h"

void
local_images_report(struct daemon *d)
{
	struct buf keys = { 0 }, given = { 0 };

	images_keys(d->images, &keys);
	images_given(d->images, &given);
	inbox_add(&d->inbox, EVENT_IMAGES,
		  .images = &(struct bytes){ (uint8_t *)keys.p, keys.len },
		  .given = &(struct bytes){ (uint8_t *)given.p, given.len },
		  .image_count = images_count(d->images));
	buf_fini(&keys);
	buf_fini(&given);
}

void
local_images_collect(struct daemon *d, const struct supply_order *o)
{
	struct spare_rule rule = { .needed = o->data,
				   .elsewhere = o->elsewhere,
				   .expendable = o->expendable,
				   .now_s = clock_wall_ns() / NS_PER_S };
	struct disk_space disk;
	owned(arena_fini) struct arena a = { 0 };
	struct err e;
	int64_t bytes;
	size_t count;

	if (!host_disk_space(d->options.root, &disk))
		return;
	rule.headroom_bytes = disk_headroom(&disk);
	rule.in_use = images_ids(d->images, &o->used, &a);
	bytes = (int64_t)spare_images_excess(disk.used_bytes,
					     disk.used_bytes + disk.free_bytes,
					     o->disk_goal);
	if (images_collect(d->images, &rule, bytes, &bytes, &count, &e) < 0)
		log_print(LOG_WARN, "cannot remove unused images: %s", e.msg);
	else if (count > 0)
		log_print(
			LOG_INFO,
			"the disk is %u%% full: removed %zu unused image%s of "
			"%lld MB",
			disk_percent_used(&disk), count, count == 1 ? "" : "s",
			(long long)(bytes / 1000000));
	if (count > 0)
		local_images_report(d);
}

void
local_images_drop(struct daemon *d, const struct supply_order *o)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings in_use = images_ids(d->images, &o->used, &a);
	struct err e;
	const int changes = images_drop(d->images, o->loads, &in_use, &e);

	if (changes < 0)
		log_print(LOG_WARN, "cannot remove unused uploaded images: %s",
			  e.msg);
	if (changes > 0)
		local_images_report(d);
}
