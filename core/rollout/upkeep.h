/*
 * upkeep.h - this node's part in upgrades and reboots: it compares the leader's
 * orders with the host's reports, and gives the driver one job at a time. The
 * driver keeps the reports on the disk, outside of the store, because another
 * process also has to write them.
 */
#ifndef CORE_ROLLOUT_UPKEEP_H
#define CORE_ROLLOUT_UPKEEP_H

#include "core/api/feature_node.h"
#include "core/model/rollout.h"
#include "core/rollout/shutdown.h"

struct node_upkeep {
	struct arena orders_arena, reports_arena;
	struct upkeep_orders orders;
	struct upkeep_reports reports;
	bool is_working;
	bool is_settling;    /* the next job waits for settled_ms */
	uint64_t settled_ms; /* a while after the last report; 0: not set */
	struct own_shutdown shutdown;
};

/* The arguments are borrowed, and may be NULL. New reports end the job. */
void upkeep_take_orders(struct feature_node *n, const void *orders);
void upkeep_take_reports(struct feature_node *n, const void *reports);
/* Returns NULL if there are none. */
void *upkeep_reports(struct feature_node *n);
void upkeep_step(struct feature_node *n);
void upkeep_fini(void *self);

#endif
