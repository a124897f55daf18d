/*
 * disk_batch.h - the data that the store writes in one transaction, and the
 * data that it reads at start.
 *
 * A batch is plain data that shares nothing with the event loop, so that the
 * store's writer thread can use it. Either all of a batch is on disk or
 * nothing.
 *
 * Without a snapshot, the entries of a batch follow the stored log without a
 * gap. A snapshot is one batch: truncate_from is 1, entries holds the entry at
 * the snapshot's index (far beyond the stored log), and rows_replace, rows and
 * applied hold the state.
 */
#ifndef CORE_NODE_DISK_BATCH_H
#define CORE_NODE_DISK_BATCH_H

#include "core/base/base.h"
#include "core/model/object.h"
#include "core/raft/raft.h"

/* The tables of the store. Keys are strings, values are packed records. */
enum batch_table {
	TABLE_OBJECT_FIRST = OBJECT_CLUSTER,
	TABLE_OBJECT_LAST = OBJECT_TYPE_COUNT - 1,
	TABLE_IDENTITY = 32, /* "node", "cluster", ...: the node's identity */
	TABLE_WORKER = 33,   /* by task ID: tasks assigned to this worker */
};
_Static_assert(TABLE_OBJECT_LAST < TABLE_IDENTITY, "objects sort first");

struct batch_row {
	int table; /* enum batch_table; for objects, the object type */
	char *key;
	char *value; /* NULL: delete the row */
	size_t len;
};

struct batch {
	uint64_t seq; /* 1, 2, 3, ... */
	bool hard_dirty;
	struct raft_hard hard;
	uint64_t truncate_from; /* delete the log from this index on; 0: no */
	struct raft_entry *entries; /* to append; ascending */
	size_t entry_count, entry_cap;
	uint64_t trim_below; /* older entries may be deleted; 0: no */
	/* First delete the log, the vote and the applied index, as this node is
	 * no longer a raft member. Implies rows_replace. */
	bool log_forget;
	bool rows_replace; /* first delete all rows of the object tables */
	struct batch_row *rows;
	size_t row_count, row_cap;
	struct arena objects; /* the keys and values of their rows */
	uint64_t applied; /* index up to which rows are applied; 0: unchanged */
};

struct batch *batch_new(uint64_t seq);
void batch_free(const struct batch *b);
bool batch_is_empty(const struct batch *b);
/* Copies key and value. A later row replaces an earlier one with the same
 * key. */
void batch_row_put(struct batch *b, int table, const char *key,
		   const void *value, size_t len);
/* Replaces all stored objects: drops the object rows in the batch so far. Only
 * rows added afterwards will exist. */
void batch_replace_rows(struct batch *b);
/* Deletes the raft log and all objects, as this node is no longer a member. */
void batch_forget_log(struct batch *b);
void batch_row_delete(struct batch *b, int table, const char *key);
void batch_entry_add(struct batch *b, const struct raft_entry *entry);

/* Everything that the store holds, read at start. Owned by the caller of the
 * store. */
struct stored {
	struct raft_hard hard;
	uint64_t applied;	    /* index up to which objects are applied */
	struct raft_entry *entries; /* ascending; without the trimmed ones */
	size_t entry_count;
	struct batch_row *rows; /* sorted by table, then by key */
	size_t row_count;
};
void stored_fini(struct stored *s);

#endif
