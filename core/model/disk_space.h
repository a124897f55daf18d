/*
 * disk_space.h - when the disk that holds ROOT counts as nearly full, and when
 * as full. Each node judges its own disk; the tables have the result.
 */
#ifndef CORE_MODEL_DISK_SPACE_H
#define CORE_MODEL_DISK_SPACE_H

#include "core/model/objects.h"

/* Returns a disk's new level, given its previous level. A level is left only
 * well above its threshold, so that a rotating log does not make it flap. */
enum disk_level disk_level_next(enum disk_level was,
				const struct disk_space *d);
/* Returns how many bytes must be freed until the disk is not nearly full. */
uint64_t disk_bytes_to_free(const struct disk_space *d);
uint64_t disk_inodes_to_free(const struct disk_space *d); /* the same */
/* Returns the bytes that may be written before the disk counts as nearly full,
 * whatever its level was. The result is negative if they must be freed. */
int64_t disk_headroom(const struct disk_space *d);
bool disk_is_short(const struct disk_space *d); /* of bytes or of inodes */
/* Returns the free bytes and inodes that one upload by a deployer may use: half
 * of the space above the "nearly full" threshold, minus the bytes that the user
 * already holds. Each upload therefore leaves room for the next. */
struct disk_space disk_share(const struct disk_space *d, uint64_t held_bytes);
/* Returns the bytes that the image of a task may take, so that the disk stays
 * well short of full. */
uint64_t disk_room(const struct disk_space *d);
/* How much the containers of a deployer's stack may store outside of volumes.
 * The limit equals the "nearly full" threshold, and applies once the free space
 * has dropped to half of that threshold. Until then, it is UINT64_MAX. */
struct disk_scratch {
	uint64_t bytes, inodes;
};
struct disk_scratch disk_scratch_max(const struct disk_space *d);

/* As df(1) calculates it: blocks that are reserved for root do not count. */
unsigned disk_percent_used(const struct disk_space *d);

/* The same as disk_level_next(); d is all 0 if the volumes are with ROOT. */
enum volumes_level volumes_level_next(enum volumes_level was,
				      const struct disk_space *d);
/* These describe the disk that holds a node's volumes, which may or may not be
 * the disk of ROOT. */
enum disk_level disk_level_of_volumes(const struct node_status *s);
const struct disk_space *disk_of_volumes(const struct node_usage *u);

#endif
