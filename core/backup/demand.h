/*
 * demand.h - the disk space that restore points, backups, restore tests and
 * restores need on a node. If a copy does not fit yet, its work is marked as
 * waiting for room. core/point/yield.h then deletes other copies, and removes
 * the mark.
 */
#ifndef CORE_BACKUP_DEMAND_H
#define CORE_BACKUP_DEMAND_H

#include "core/manager/homes/view.h"
#include "core/model/backup_job.h"

/* Scheduled work leaves a new restore point alone for so long. */
#define DEMAND_GRACE_NS (3600 * NS_PER_S)
#define DEMAND_WAITS "disk space"

/* Returns the disk of the node's volumes; all 0 if it is unknown. */
struct disk_space demand_disk(const struct homes_view *v, const char *node_id);
/* Returns whether the disk would not be nearly full with freed_bytes less and
 * need_bytes more. An unknown disk has room. */
bool demand_fits(const struct homes_view *v, const char *node_id,
		 uint64_t need_bytes, uint64_t freed_bytes);
/* Returns false if a snapshot of this volume or path is in a pool, where it
 * shares its blocks with the volume. */
bool demand_takes_room(const struct homes_view *v, const char *node_id,
		       const char *name);

/* Returns the size of a volume; 0: unknown. Nodes do not measure bind mounts,
 * so their last backup or snapshot counts. */
uint64_t demand_of_volume(const struct homes_view *v, const char *volume_id);
/* These return what the work has to copy on the node. */
uint64_t demand_of_point(const struct homes_view *v, const struct point *p,
			 const char *node_id);
uint64_t demand_of_fill(const struct homes_view *v, const struct fill *f,
			const char *node_id);
/* Returns the full size of all copies that are being written on the node. */
uint64_t demand_pending(const struct homes_view *v, const char *node_id);

/* Returns whether a deployment or a restore waits for room on the node. */
bool demand_is_urgent(const struct homes_view *v, const char *node_id);
/* The same for any work. */
bool demand_is_unmet(const struct homes_view *v, const char *node_id);

/* Returns when scheduled work on the stack, which is due at due_ns, should
 * begin. That is later if it would displace a new restore point, but never so
 * late that the work is overdue. */
int64_t demand_defer(struct homes_view *v, const char *stack,
		     const char *schedule, int64_t due_ns);

#endif
