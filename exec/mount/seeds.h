/*
 * seeds.h - writes the seeds of a task to the sources of its bind mounts
 * (core/protocol/volume/seed.h). The record of such a path (folders.h) has the
 * digests of the last seed that was written. Containers control these paths, so
 * no link in them is followed.
 */
#ifndef EXEC_MOUNT_SEEDS_H
#define EXEC_MOUNT_SEEDS_H

#include "core/protocol/volume/seed.h"
#include "exec/oci/order.h"
#include "exec/oci/passwd.h"

/* Brings path up to date, unless seed_conflict() forbids that. user is the
 * container's. */
int seeds_write(const struct order *o, const char *path,
		const struct parcel *seed, const struct user_ids *user,
		struct err *e);
/* The same for a volume that stands for a path (core/model/stack/protect.h).
 * Also makes the part of it that m mounts. seed may have no files. */
int seeds_fill_volume(const char *root, const struct mount *m,
		      const struct parcel *seed, const struct user_ids *user,
		      struct err *e);
/* Returns what would become of a seed with these digests, at a
 * path or in such a volume. For a folder without files, the conflict is "" if
 * another directory has taken the place of the one that the tasks use. */
struct seed_answer seeds_compare(const char *root, const char *source,
				 const struct parcel *digests, struct arena *a);

#endif
