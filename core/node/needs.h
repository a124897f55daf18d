/*
 * needs.h - makes earlier releases refuse a store or a log that they would
 * damage. Those releases cannot be changed, and they skip unknown tables and
 * fields. They do stop with an error at a stored task that they cannot read,
 * and at a log entry with an unknown object type. An unreadable task is
 * therefore used to mark the store, and an unknown operation to mark a log
 * entry.
 *
 * The mark is at least RELEASE_PREVIOUS, and RELEASE_THIS only for data that
 * the previous release does not know. A node marks its store when it first gets
 * cluster state, tasks or volume orders, and not at start: a host that is
 * refused by an older cluster must be able to return to that cluster's release.
 *
 * The mark of a store stays until the node leaves its cluster, because the log
 * and the volumes keep traces of objects that are gone.
 */
#ifndef CORE_NODE_NEEDS_H
#define CORE_NODE_NEEDS_H

#include "core/manager/upgrade.h"
#include "core/node/disk_batch.h"

struct node;

/* Marks the store with the current batch, unless it has this or a later mark.
 */
void needs_raise(struct node *n, enum swarm_release r);
/* Like needs_raise(), with the release that an object in the current batch
 * needs. */
void needs_note(struct node *n, const void *object);

/* Reads the mark at start, before the other rows. */
void needs_load(struct node *n, const struct stored *stored);
/* Returns false for the mark of a later release, which is refused in turn. */
bool needs_is_mark(const struct batch_row *row);

/* Packs tx like tx_pack(), with a mark. That stops a manager
 * that was downgraded while it was away. */
void needs_pack(const struct node *n, const struct tx *tx, struct buf *out);

#endif
