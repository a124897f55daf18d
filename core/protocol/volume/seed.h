/*
 * seed.h - a seed is a parcel with the client's files for a bind mount that a
 * container may write to. The service names it like a secret, with the target
 * of that mount. It is not mounted: the node writes it to the mount's source
 * (exec/mount/seeds.h).
 *
 * A later seed replaces the files of the one before, all of them or none. It
 * replaces none if a container has changed one, or has made a file that the new
 * seed has, too: the files of a database must not be mixed.
 *
 * In a volume, a seed deletes nothing: the first one may have had the data of
 * users, which the next checkout lacks.
 */
#ifndef CORE_PROTOCOL_VOLUME_SEED_H
#define CORE_PROTOCOL_VOLUME_SEED_H

#include "core/protocol/volume/parcel.h"

/* The body of OP_FOLDER_COMPARE. */
struct seed_question {
	const char *path;
	struct bytes digests; /* a packed parcel */
};
struct seed_answer {
	const char *conflict; /* of seed_conflict() */
	const char *kept; /* a file of a volume that the seed no longer has */
};
extern const struct type seed_question_type;

/* These return a copy in a whose data is the SHA-256 of the original's. */
struct parcel_file seed_digest(const struct parcel_file *f, struct arena *a);
struct parcel seed_digests(const struct parcel *p, struct arena *a);

/* Prepares p for seed_find() and seed_conflict(), once it has all its files. */
void seed_sort(struct parcel *p, struct arena *a);
/* Returns NULL if p has no such file. */
const struct parcel_file *seed_find(const struct parcel *p, const char *path);
/* Compares kinds and data. NULL is a file that does not exist. */
bool seed_same(const struct parcel_file *x, const struct parcel_file *y);

/* All three have digests: the last seed that was written, the new one, and the
 * host's files at the paths of both. Returns the path of a file that forbids
 * the new seed, or NULL. */
const char *seed_conflict(const struct parcel *last, const struct parcel *next,
			  const struct parcel *found);

#endif
