/*
 * seeds.h - merges the seeds of a task into the sources of its bind mounts
 * (core/protocol/volume/merge.h). The record of a path is in its directory
 * below ROOT/folders (folders.h); a volume's record is stored among its files.
 *
 * A merge first writes the new files to a staging directory, then its intended
 * record, and only then changes the service's files. After an interruption, the
 * next merge starts from what has arrived, in either direction.
 *
 * Containers control these paths, so no link in them is followed.
 */
#ifndef EXEC_MOUNT_SEEDS_H
#define EXEC_MOUNT_SEEDS_H

#include "core/protocol/volume/seed.h"
#include "exec/oci/order.h"
#include "exec/oci/passwd.h"

struct seeds_job {
	const struct order *order;
	const struct parcel *seed;
	struct user_ids user; /* the owner of the seed's files */
	struct arena *a;
	const char *service; /* of the task; or NULL */
	bool is_one_off;
	/* The result, in a: a file that prevented the merge, unless the client
	 * already knew of a conflict. An empty path means the top directory. */
	const char *conflict;
};

int seeds_write(struct seeds_job *j, const char *path, struct err *e);
/* The same for a volume that stands for a path (core/model/stack/protect.h).
 * Also makes the part of it that m mounts. The seed may have no files. */
int seeds_fill_volume(struct seeds_job *j, const struct mount *m,
		      struct err *e);
/* Answers for a path or for such a volume. For the digests of a folder without
 * files, the conflict is "" if another directory has replaced the one that the
 * tasks use. */
int seeds_answer(const char *root, const struct seed_question *q,
		 struct arena *a, struct seed_answer *ret, struct err *e);

#endif
