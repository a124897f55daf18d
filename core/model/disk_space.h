/*
 * disk_space.h - when the disk that holds ROOT counts as nearly full, and when
 * as full. Each node judges its own disk; the tables have the result.
 */
#ifndef CORE_MODEL_DISK_SPACE_H
#define CORE_MODEL_DISK_SPACE_H

#include "core/model/objects.h"

/* Returns the level of a disk that had the level was. A level is left only well
 * above its limit, so that a log that rotates does not change it each time. */
enum disk_level disk_level_next(enum disk_level was,
				const struct disk_space *d);
/* Returns how many bytes must be freed until the disk is not nearly full. */
uint64_t disk_lacks_bytes(const struct disk_space *d);
uint64_t disk_lacks_inodes(const struct disk_space *d); /* the same */
bool disk_is_short(const struct disk_space *d);		/* it lacks either */
/* Returns the free bytes and inodes that one load of a deployer may take: half
 * of those beyond the limit of a nearly full disk, less the bytes that the user
 * holds already. So each leaves room for the next. */
struct disk_space disk_share(const struct disk_space *d, uint64_t held_bytes);
/* Returns the bytes that the image of a task may take, so that the disk stays
 * well short of full. */
uint64_t disk_room(const struct disk_space *d);
/* What the containers of a deployer's stack may hold outside of volumes: as
 * much as the limit of a nearly full disk, once half of that is left. Until
 * then, UINT64_MAX. */
struct disk_scratch {
	uint64_t bytes, inodes;
};
struct disk_scratch disk_scratch_max(const struct disk_space *d);

/* As df(1) calculates it: blocks that are reserved for root do not count. */
unsigned disk_percent_used(const struct disk_space *d);

/* The same as disk_level_next(); d is all 0 if the volumes are with ROOT. */
enum volumes_level volumes_level_next(enum volumes_level was,
				      const struct disk_space *d);
/* Of the disk that has a node's volumes, whichever that is. */
enum disk_level disk_level_of_volumes(const struct node_status *s);
const struct disk_space *disk_of_volumes(const struct node_usage *u);

#endif
