/*
 * receive_impl.h - the receiver, which drives a round:
 *
 * 1. It asks the sender to list all directories, breadth first. It deletes what
 *    is not in the source, and queues a job for whatever differs
 *    (receive_list.c).
 * 2. It checks the room, and creates the directories.
 * 3. It fetches the contents of files (receive_files.c).
 * 4. It creates links and special files, then sets the attributes of the
 *    directories (receive_nodes.c).
 * 5. It syncs, and commits its inventory.
 */
#ifndef EXEC_COPIER_RECEIVE_IMPL_H
#define EXEC_COPIER_RECEIVE_IMPL_H

#include "exec/copier/copier.h"
#include "exec/copier/inventory.h"
#include "exec/copier/subpath.h"
#include "exec/copier/unsynced.h"
#include "exec/copier/wire.h"

struct copier_job {
	struct bytes path;
	struct inode inode; /* as the sender listed it */
	bool absent;	    /* the copy has no such file */
	/* Of a regular file: its pieces in the old inventory. */
	uint64_t pieces_at, pieces_count;
	/* For an additional hard link of a file: 1 + the index in
	 * first_names. */
	uint64_t first_name;
};

struct receiver {
	const struct copier_receiver *config;
	int root; /* _data */
	struct wire *wire;
	bool our_turn;
	struct workdir workdir;
	struct inventory inventory;
	struct unsynced unsynced;
	/* Jobs: all directories; files to fetch; all other work; and the first
	 * name of each file with hard links. */
	struct backlog dirs, files, nodes, first_names;
	uint64_t needed_bytes, needed_inodes;
	struct copier_progress progress;
	uint64_t reported_ms, bytes_differed;
	struct err *e;
};

int receive_list(struct receiver *r, const struct inode *root);
int receive_new_dirs(struct receiver *r);
int receive_files(struct receiver *r);
int receive_nodes(struct receiver *r);
int receive_dir_attributes(struct receiver *r);

/* Reads the next record of an answer. The reader of the last answer sets
 * our_turn. */
int receive_next(struct receiver *r, struct copier_record *ret);
/* Fails in a final round if path no longer has the stamp that was listed. */
int receive_check_still(struct receiver *r, const struct copier_job *job,
			uint64_t stamp);
void receive_report(struct receiver *r);

int receive_put_job(struct receiver *r, struct backlog *b,
		    const struct copier_job *job);
int receive_get_job(struct receiver *r, struct backlog *b, uint64_t *at,
		    struct arena *a, struct copier_job *ret);
/* Removes path and all below it; the working directory must hold it. */
int receive_remove(struct receiver *r, const char *path);

/* Both return code. If it is negative, they set an error message: the first
 * about a file of the copy, the second about the inventory or a backlog. */
int receive_fail(struct receiver *r, const char *verb, const char *path,
		 int code);
int receive_own(struct receiver *r, int code);

/* The bytes of a file that count as progress. */
static inline uint64_t
receive_weight(const struct inode *n)
{
	return min_u64(n->size, n->allocated_bytes);
}

#endif
