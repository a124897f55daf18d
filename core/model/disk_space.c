/* disk_space.c - see disk_space.h. */
#include "core/model/disk_space.h"

/* A level begins when less than this is free: a share of the disk, but on a
 * large disk no more than bytes_max or inodes_max. */
static const struct limit {
	uint64_t percent, bytes_max, inodes_max;
} limits[] = {
	[DISK_NEARLY_FULL] = { 10, UINT64_C(10) << 30, 100000 },
	[DISK_FULL] = { 2, UINT64_C(256) << 20, 1000 },
};

static uint64_t
limit_of(uint64_t total, uint64_t percent, uint64_t max)
{
	return min_u64(total / 100 * percent, max);
}

/* A file system that has no fixed number of inodes reports 0 for both. */
static bool
is_at(enum disk_level level, enum disk_level was, const struct disk_space *d)
{
	const struct limit *l = &limits[level];
	uint64_t bytes = limit_of(d->total_bytes, l->percent, l->bytes_max);
	uint64_t inodes = limit_of(d->total_inodes, l->percent, l->inodes_max);

	if (was >= level) {
		bytes += bytes / 4;
		inodes += inodes / 4;
	}
	return d->free_bytes < bytes || d->free_inodes < inodes;
}

enum disk_level
disk_level_next(enum disk_level was, const struct disk_space *d)
{
	if (is_at(DISK_FULL, was, d))
		return DISK_FULL;
	return is_at(DISK_NEARLY_FULL, was, d) ? DISK_NEARLY_FULL : DISK_FINE;
}

uint64_t
disk_bytes_to_free(const struct disk_space *d)
{
	const struct limit *l = &limits[DISK_NEARLY_FULL];
	uint64_t want = limit_of(d->total_bytes, l->percent, l->bytes_max);

	return want > d->free_bytes ? want - d->free_bytes : 0;
}

uint64_t
disk_inodes_to_free(const struct disk_space *d)
{
	const struct limit *l = &limits[DISK_NEARLY_FULL];
	uint64_t want = limit_of(d->total_inodes, l->percent, l->inodes_max);

	return want > d->free_inodes ? want - d->free_inodes : 0;
}

int64_t
disk_headroom(const struct disk_space *d)
{
	const struct limit *l = &limits[DISK_NEARLY_FULL];
	uint64_t want = limit_of(d->total_bytes, l->percent, l->bytes_max);

	return (int64_t)d->free_bytes - (int64_t)(want + want / 4);
}

bool
disk_is_short(const struct disk_space *d)
{
	return disk_level_next(DISK_FINE, d) != DISK_FINE;
}

unsigned
disk_percent_used(const struct disk_space *d)
{
	uint64_t all = d->used_bytes + d->free_bytes;

	return all == 0 ? 0 : (unsigned)((d->used_bytes * 100 + all - 1) / all);
}

enum volumes_level
volumes_level_next(enum volumes_level was, const struct disk_space *d)
{
	const enum disk_level level = disk_level_of_volumes(
		&(struct node_status){ .volumes_disk = was });

	return d->total_bytes == 0
		       ? VOLUMES_WITH_ROOT
		       : (enum volumes_level)(VOLUMES_FINE +
					      disk_level_next(level, d));
}

enum disk_level
disk_level_of_volumes(const struct node_status *s)
{
	return (enum disk_level)(s->volumes_disk == VOLUMES_WITH_ROOT
					 ? s->disk
					 : s->volumes_disk - VOLUMES_FINE);
}

const struct disk_space *
disk_of_volumes(const struct node_usage *u)
{
	return u->volumes.total_bytes > 0 ? &u->volumes : &u->disk;
}

static uint64_t
half_beyond(uint64_t free_count, uint64_t kept)
{
	return free_count > kept ? (free_count - kept) / 2 : 0;
}

uint64_t
disk_room(const struct disk_space *d)
{
	const struct limit *l = &limits[DISK_FULL];

	return d->free_bytes -
	       min_u64(d->free_bytes,
		       2 * limit_of(d->total_bytes, l->percent, l->bytes_max));
}

/* Each file takes a block. */
struct disk_space
disk_share(const struct disk_space *d, uint64_t held_bytes)
{
	const struct limit *l = &limits[DISK_NEARLY_FULL];
	struct disk_space ret = { 0 };

	ret.free_bytes = half_beyond(
		d->free_bytes, held_bytes + limit_of(d->total_bytes, l->percent,
						     l->bytes_max));
	ret.free_inodes = ret.free_bytes / 4096;
	if (d->total_inodes > 0)
		ret.free_inodes = min_u64(
			ret.free_inodes,
			half_beyond(d->free_inodes,
				    limit_of(d->total_inodes, l->percent,
					     l->inodes_max)));
	return ret;
}

struct disk_scratch
disk_scratch_max(const struct disk_space *d)
{
	const struct limit *l = &limits[DISK_NEARLY_FULL];
	const uint64_t bytes =
		limit_of(d->total_bytes, l->percent, l->bytes_max);
	const uint64_t inodes =
		limit_of(d->total_inodes, l->percent, l->inodes_max);

	return (struct disk_scratch){
		d->free_bytes < bytes / 2 ? bytes : UINT64_MAX,
		d->free_inodes < inodes / 2 ? inodes : UINT64_MAX
	};
}
