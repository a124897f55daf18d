/*
 * yield.h - swarm's own copies give way to work that needs their disk space
 * (core/backup/demand.h), and to applications whose disk is filling.
 *
 *  1. Temporary copies go first: snapshots for backups, and restore tests.
 *  2. Then the automatic points that a newer one has superseded, oldest first.
 *  3. Then the last automatic points of the work's own stack, and the points
 *     that undo its restores. Such a point stays in the list, and says why its
 *     snapshots were deleted. In its first hour, a point that undoes a restore
 *     only gives way to another restore, or to a backup that is almost overdue.
 *  4. Nothing is deleted for work that would not fit anyway, and a point that a
 *     user created is never deleted.
 */
#ifndef CORE_POINT_YIELD_H
#define CORE_POINT_YIELD_H

#include "core/backup/demand.h"
#include "core/point/points.h"

/* Work that needs room on one node. */
struct room_need {
	const char *node_id;
	uint64_t bytes;
	const char *stack;     /* whose last points may go; NULL: none may */
	const char *purpose;   /* "a backup" */
	const char *source_id; /* of a point that it reads, or NULL */
	/* The stack's version has failed, so its new points stay. */
	bool is_failing;
	bool displaces_new_undo;
	bool is_urgent;	 /* it interrupts restore tests */
	bool is_lenient; /* it may leave the disk nearly full */
};

/* In order of severity. */
enum room { ROOM_IS_FREE, ROOM_IS_COMING, ROOM_COSTS_POINTS, ROOM_IS_MISSING };

/* Adds the points that would be deleted to ret_points, in that order. */
enum room yield_judge(struct homes_view *v, const struct room_need *n,
		      struct points *ret_points);
/* Returns the worst verdict for the nodes of the snapshots. like has all but
 * the node and the bytes, which are the sum of the snapshots' size_bytes. */
enum room yield_judge_all(struct homes_view *v, struct room_need like,
			  const struct snapshots *all,
			  struct points *ret_points);
/* Returns whether the stack's next copy would displace p. */
bool yield_threatens(struct homes_view *v, const struct point *p);
/* Returns advice if a new point that undoes a restore has room on the node that
 * other work may not take; otherwise "". */
const char *yield_undo_advice(struct homes_view *v, const char *node_id);
bool yield_is_failing(struct homes_view *v, const char *stack);
/* Returns whether applications may soon fill the disk of the node's volumes. */
bool yield_is_pressed(const struct homes_view *v, const char *node_id);

void yield_step(struct controllers *m, struct plan *p);

/* ---- freed.c: a node deletes a copy after it has stopped reporting it ---- */

void freed_step(struct controllers *m, struct plan *p);
/* Returns the bytes that the node's last measurement may still show as used. */
uint64_t freed_bytes(const struct homes_view *v, const char *node_id);
/* Returns whether a deletion may still free room, whatever its size was. */
bool freed_is_settling(const struct homes_view *v, const char *node_id);
/* Returns the size of a copy, or else of its volume. */
uint64_t freed_size(const struct homes_view *v, const struct volume_fact *f);
void freed_fini(void *state);

#endif
