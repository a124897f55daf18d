/*
 * looks.h - remembers until when each standby is known to equal its source.
 *
 * A look (struct volume_job) finds that nothing has changed, and writes to
 * neither disk. The standby's own timestamp therefore stays that of its last
 * sync, and the node replaces it in the facts by the time of the last look. All
 * these times share one row of the store, which is written rarely. A node that
 * loses the latest ones only overestimates the age of its standbys.
 */
#ifndef CORE_NODE_VOLUMES_LOOKS_H
#define CORE_NODE_VOLUMES_LOOKS_H

#include "core/protocol/volume/volume_report.h"

#define ROW_LOOKS "looks" /* of TABLE_IDENTITY */

struct node;

struct last_look {
	const char *id;
	int64_t synced_at; /* the timestamp on the disk, which names a state */
	int64_t looked_at;
};

struct node_looks {
	struct arena arena;
	LIST_OF(struct last_look) all;
	uint64_t saved_ms;
	bool is_unsaved;
};

/* Ignores a row that it cannot read. */
void looks_load(struct node *n, const void *p, size_t len);
/* Gives the standby of o in r what the look has found on the disk. Returns
 * false if r or found lacks that standby. */
bool looks_update_fact(struct volume_report *r, const struct volume_order *o,
		       const struct volume_report *found);
/* found has the timestamps on the disk. The look has begun at began_ns. */
void looks_take(struct node *n, const struct volume_report *found,
		int64_t began_ns);
/* Advances the timestamps of the standbys in r, which must be all of them. */
void looks_apply(struct node *n, struct volume_report *r);
/* Call it when the daemon or its host begins to stop. */
void looks_save(struct node *n);

#endif
