/*
 * needs.h - makes earlier releases refuse a store or a log that they would
 * damage. They cannot be changed, and skip unknown tables and fields. But they
 * stop, with a message, at a stored task that they cannot read, and at a log
 * entry with an unknown type of object. So such a task marks the store, and
 * such an operation marks an entry.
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
/* The same for an object that goes into the current batch. */
void needs_note(struct node *n, const void *object);

/* Reads the mark at start, before the other rows. */
void needs_load(struct node *n, const struct stored *stored);
/* Returns false for the mark of a later release, which is refused in turn. */
bool needs_is_mark(const struct batch_row *row);

/* Packs tx like tx_pack(), with a mark if it needs one. That stops a manager
 * that was downgraded while it was away. */
void needs_pack(const struct node *n, const struct tx *tx, struct buf *out);

#endif
