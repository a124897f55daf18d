/*
 * order.h - the orders by which a node gets the secrets, configs and images of
 * its tasks, and removes them again; and the driver's reports.
 *
 *    PULL     -> PROGRESS, any number; then DONE | FAILED
 *    CANCEL                            (the pull still reports its end)
 *    KEEP     -> DONE | FAILED
 *    TIDY, COLLECT, DROP
 */
#ifndef CORE_NODE_SUPPLY_ORDER_H
#define CORE_NODE_SUPPLY_ORDER_H

#include "core/codec/type.h"
#include "core/model/image/load.h"

#define SUPPLY_PULLS_MAX 3 /* in parallel; others wait */

enum supply_verb {
	SUPPLY_PULL = 1,
	SUPPLY_CANCEL,
	SUPPLY_KEEP,	/* a content, in memory only */
	SUPPLY_TIDY,	/* remove all contents but the used ones */
	SUPPLY_COLLECT, /* remove images; see core/agent/spare_images.h */
	SUPPLY_DROP,	/* remove uploaded images that nothing needs */
};
struct supply_order {
	enum supply_verb verb;
	uint64_t id;	  /* PULL, CANCEL, KEEP: for the reports */
	const char *name; /* PULL: of the image; KEEP: the content's ID */
	const char *auth; /* PULL: X-Registry-Auth; "": none */
	/* KEEP: a packed struct content. COLLECT: the image_key()s that the
	 * cluster needs, as sorted uint64_t. */
	struct bytes data;
	struct bytes elsewhere, expendable; /* COLLECT: see struct spare_rule */
	struct strings used; /* TIDY: contents; else names of images */
	const struct load_orders *loads; /* DROP */
	bool is_optional;		 /* PULL: see struct load_orders */
	unsigned disk_goal;		 /* COLLECT: in per cent */
};

enum supply_event { SUPPLY_PROGRESS = 1, SUPPLY_DONE, SUPPLY_FAILED };
struct supply_report {
	enum supply_event event;
	uint64_t id;
	const char *text; /* PROGRESS: "43 of 120 MB"; FAILED: why */
};

#endif
