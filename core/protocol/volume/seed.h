/*
 * seed.h - a seed is a parcel with the client's files for a bind mount that a
 * container may write to. The service names it like a secret, with the target
 * of that mount. It is not mounted: the node merges it into the mount's source
 * (merge.h, exec/mount/seeds.h), and keeps a record of its digests.
 *
 * The client reads that record before it makes the next seed. Unchanged files
 * must produce the same bytes from any checkout, or tasks would be replaced. So
 * a later seed repeats the record's times, modes and notes. The note "serial"
 * increases whenever the merge has work to do. So the tasks are also replaced
 * if only the cluster's side has changed, as after a conflict was resolved
 * there.
 *
 * A deployment of some services, or a one-off task, changes the files while
 * other services keep an earlier seed. The new seed lists them as bystanders,
 * so that their restart does not bring the earlier files back.
 */
#ifndef CORE_PROTOCOL_VOLUME_SEED_H
#define CORE_PROTOCOL_VOLUME_SEED_H

#include "core/protocol/volume/parcel.h"

/* A label on a service in a protected stack that mounts the host's real project
 * paths. */
#define LABEL_PROJECT_PATHS "swarm.project.paths"
#define PROJECT_PATHS_REAL "real"

/* Our own names among a service's files. The record is in the volume, so that
 * it is in each copy of the files that it describes. */
#define SEED_RECORD ".swarm-seeded-"
#define SEED_INTENT ".swarm-intent" /* the record of an unfinished merge */
#define SEED_DRAFT ".swarm-draft"
#define SEED_STAGE ".swarm-staging-"
/* On the client: the local files that a fetch has replaced. */
#define SEED_BACKUP ".swarm-backup-"

/* The top name in an export of a part of a volume. */
#define SEED_EXPORTED "files"

/* The body of OP_FOLDER_COMPARE. */
struct seed_question {
	const char *path;
	struct bytes digests; /* a packed parcel; used without the next two */
	bool wants_record;
	struct bytes files; /* a packed list, with the client's digests */
};
struct seed_answer {
	const char *conflict; /* a path in it; see also seeds_answer() */
	struct bytes record;  /* packed; empty if there is none */
	bool has_files;	      /* with wants_record: the path is not empty */
	struct bytes seen; /* enum merge_seen, a byte for each of the files */
	/* The 0.7.0 client requires these. The first means that the question
	 * had wants_record or files; the second is always true. */
	bool merges, knows_origins;
};
extern const struct type seed_question_type, seed_answer_type;

/* These return a copy in a whose data is the SHA-256 of the original's. */
struct parcel_file seed_digest(const struct parcel_file *f, struct arena *a);
struct parcel seed_digests(const struct parcel *p, struct arena *a);

/* Prepares p for seed_find(), once it has all its files. */
void seed_sort(struct parcel *p, struct arena *a);
/* Returns NULL if p has no such file. */
const struct parcel_file *seed_find(const struct parcel *p, const char *path);
/* Compares kinds and data. NULL is a file that does not exist. */
bool seed_same(const struct parcel_file *x, const struct parcel_file *y);

/* Returns the mode of f without the traces of a umask. */
uint64_t seed_plain_mode(const struct parcel_file *f);
/* Gives the files of a later seed the times, modes and hard links of the
 * record, which is sorted. Other files get a plain mode and no time. */
void seed_inherit(struct parcel *p, const struct parcel *record);
/* The same for the origins, which are updated only if the seed changes anyway.
 */
void seed_inherit_origins(struct parcel *p, const struct parcel *record,
			  struct arena *a);
/* Returns whether the seed was made from this record's predecessors. A seed
 * whose client could not read the record has another time. */
bool seed_is_related(const struct parcel *seed, const struct parcel *record);

/* Returns the bystanders for the record's successor. */
struct strings seed_bystanders(const struct parcel_notes *record,
			       const struct strings *services, struct arena *a);
/* Returns whether a task of the service must not merge this seed. */
bool seed_is_superseded(const struct parcel *seed, const struct parcel *record,
			const char *service, struct arena *a);
/* Notes in a new record that the service has merged its seed. */
void seed_catch_up(struct parcel_notes *record, const char *service,
		   struct arena *a);

/* Returns whether a file with this name only keeps its directory in git. */
bool seed_is_placeholder(const char *name);
bool seed_is_own_name(const char *name);

#endif
