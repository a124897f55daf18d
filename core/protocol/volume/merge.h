/*
 * merge.h - the three-way merge of a project's files. It compares each file as
 * it was last deployed (the record), as the client has it (the seed), and as it
 * is on the node. The client runs the merge to find conflicts, and the node
 * runs it to apply the changes.
 *
 * - A file that the client has not changed stays as it is.
 * - A file that no service has changed follows the client.
 * - A file that the client lacks counts as deleted only if git tracked it.
 *   Otherwise it stays. A rollback deletes the files that later seeds have
 *   created.
 * - A file that both have changed differently is a conflict. With a conflict
 *   nothing is written, so the files of two databases are never mixed.
 * - An SQLite database and its journal count as one file: each side may have
 *   changed only one of them.
 * - A directory from the first copy is left alone if a service has written to
 *   it and it is missing or empty on the client. A fresh checkout does not
 *   contain its data.
 * - A client may have only a part of a database. So nothing is deleted below a
 *   directory in which a service has changed several entries, if the client has
 *   changed nothing else there. Unless the seed is marked as partial, this
 *   protects only the first copy, so that a rollback removes what was added.
 * - Empty directories of the first copy stay, because git does not store them.
 * - The paths that the user has chosen to keep are never touched.
 * - A conflict that the user has resolved leaves the node's file in place, but
 *   only if no other file of its scope changes: the two may be one database.
 *   The scope is the whole seed, or one entry of the project's own directory.
 * - A conflict that the user has decided for the client overwrites the node's
 *   file, once. The journal of a database follows it.
 */
#ifndef CORE_PROTOCOL_VOLUME_MERGE_H
#define CORE_PROTOCOL_VOLUME_MERGE_H

#include "core/protocol/volume/seed.h"

#define MERGE_RESOLVED_MAX                                                     \
	100 /* also for the other lists of paths in notes                      \
	     */

/* The state of a path on the node. These bits are part of the API. */
enum merge_seen {
	SEEN_AS_LAST = 1, /* the record's version; also if both are missing */
	SEEN_AS_NEXT = 2, /* the same for the seed */
	SEEN_EXISTS = 4,
	SEEN_FOLDER = 8,
	SEEN_EMPTY = 16,
	SEEN_ADDITIONS = 32, /* a folder with entries that the record lacks */
};

enum merge_step {
	MERGE_NOTHING,
	MERGE_WRITE, /* create it, or replace what is there */
	MERGE_DELETE,
	MERGE_CHMOD,
	MERGE_ADOPT, /* an empty folder gets the seed's owner, mode and time */
	MERGE_CONFLICT,
};

struct merge_item {
	const char *path;
	/* NULL: that version does not have the path */
	const struct parcel_file *last, *next;
	struct merge_item *parent; /* NULL for the top */
	bool is_asked;		   /* the caller must fill in seen */
	uint8_t seen;
	/* After merge_decide(): */
	enum merge_step step;
	bool is_kept, is_spared, is_replaced;
	bool is_absent; /* the client lacks it, but nobody has deleted it */
	/* Private. These describe the item and everything below it. */
	bool has_files, had_files, loses_files, loses_originals, has_edits;
	bool is_written, is_needed, has_steps, has_absent, has_deleted;
	/* Its entries that a service has changed: those that the client has,
	 * and those that it lacks. */
	uint32_t rewritten_count, lost_count;
	/* Private. These describe the item or a directory above it. */
	bool only_loses, may_be_partial;
};

struct merge {
	/* Sorted by path, so a folder comes before its files. */
	LIST_OF(struct merge_item) items;
	struct parcel_notes notes;
	bool is_first;	 /* the record has nothing but perhaps the top folder */
	bool is_partial; /* as in the notes of the seed */
	bool is_related; /* see seed_is_related() */
	bool is_rollback;   /* the seed is older than the record */
	bool is_new_choice; /* the record does not have the seed's choices */
	/* After merge_decide(): */
	uint32_t step_count; /* without conflicts */
	struct strings conflicts, deleted;
	struct strings spared;	 /* directories that the client lacks */
	struct strings withheld; /* deletions that may damage a database */
	struct strings absent;	 /* other files that the client lacks */
};

/* Both have digests, and are sorted and borrowed. last may have no files. */
struct merge merge_begin(const struct parcel *last, const struct parcel *next,
			 struct arena *a);
void merge_decide(struct merge *m, struct arena *a);
/* After merge_decide(): adds all conflicts to notes.resolved, and decides
 * again. Returns false and changes nothing if a conflict would remain. */
bool merge_resolve(struct merge *m, struct arena *a);
/* After merge_decide(): returns at most max paths that the steps create, or
 * none if a step does anything else. */
struct strings merge_additions(const struct merge *m, uint32_t max,
			       struct arena *a);
/* Returns the record for the time after the steps. */
struct parcel merge_record(const struct merge *m, struct arena *a);
/* Returns the record of what has arrived after an interrupted merge, whose
 * intended record is next. It needs no merge_decide(). */
struct parcel merge_arrived(struct merge *m, struct arena *a);

#endif
