/*
 * catalog.h - the snapshots in a target, and what "swarm backup-job" decides
 * from them. Their tags have a number that grows within the repository, and the
 * incarnation of the cluster that wrote them. Their order does not depend on
 * clocks, except among snapshots from 0.3.0, which have no number and come
 * first.
 *
 * The snapshots in the repository BACKUP_OWNER are claims. Only the cluster
 * with the latest claim writes to the target. A restored cluster claims the
 * target of the original cluster. If the original is still running, it objects,
 * and both wait for a user, because nothing else distinguishes a trial from a
 * real restore.
 */
#ifndef CORE_PROTOCOL_BACKUP_CATALOG_H
#define CORE_PROTOCOL_BACKUP_CATALOG_H

#include "core/protocol/backup/order.h"

#define CATALOG_TAG_RUN "run="
#define CATALOG_TAKE_OVER "swarm backup target take-over"

struct backup_snapshot {
	const char *id;
	int64_t time;
	struct strings tags;
	const char *original; /* the ID of the one that it was made from */
};
struct backup_snapshots {
	struct backup_snapshot *v;
	uint32_t count;
};
void catalog_sort(struct backup_snapshots *list); /* the oldest first */
/* Returns 0 if s is NULL or has none. */
uint64_t catalog_number(const struct backup_snapshot *s);
/* Returns the run that created s; "" for a backup of 0.3.0. */
const char *catalog_run(const struct backup_snapshot *s);
/* Return the incarnation of the cluster that wrote s, and the revision that its
 * stack had; 0 if the release that made s did not record it. */
uint64_t catalog_writer(const struct backup_snapshot *s);
uint64_t catalog_revision(const struct backup_snapshot *s);
/* Returns whether a repair has removed some of its data. */
bool catalog_is_partial(const struct backup_snapshot *s);

/* The lists are sorted. The list for a missing repository is empty. */
struct catalog {
	const struct backup_order *order;
	struct backup_snapshots claims, backups;
	bool has_unreadable; /* backups omits a damaged snapshot */
};

/* ---- a backup, in this order --------------------------------------------- */

enum catalog_right {
	CATALOG_OWNED = 1,
	CATALOG_TO_CLAIM, /* add a claim, and ask again */
	/* Our claim is missing, so the target may be an empty mount point.
	 * Use an existing repository if it passes catalog_check(), but do not
	 * create one. */
	CATALOG_UNKNOWN,
	CATALOG_TO_OBJECT, /* add a claim, which is the objection, and fail */
	CATALOG_TAKEN,
};
/* Needs only the claims. For the last three, e has the reason. */
enum catalog_right catalog_right(const struct catalog *c, struct err *e);
/* Returns whether the last backup that the cluster knows is gone. */
bool catalog_is_missing_last(const struct catalog *c);
/* Fails if the repository or the volume is older than it should be. */
int catalog_check(const struct catalog *c, struct err *e);
/* These return the tags of the next snapshot, separated by commas. */
const char *catalog_claim_tags(const struct catalog *c, struct arena *a);
const char *catalog_backup_tags(const struct catalog *c, struct arena *a);
uint64_t catalog_next_number(const struct catalog *c);
uint64_t catalog_last_claim(const struct catalog *c);
/* retention.c: returns the IDs to delete after a good backup of this time and
 * size, which is not in c. */
struct strings catalog_expired(const struct catalog *c, int64_t time,
			       uint64_t size_bytes, struct arena *a);
bool catalog_is_own(const struct catalog *c, const struct backup_snapshot *s);

/* ---- a restore ----------------------------------------------------------- */

/* Returns the last snapshot that matches the order, preferring this cluster's
 * and then its ancestors'. Returns NULL if there is none. */
const struct backup_snapshot *catalog_latest(const struct catalog *c);
/* Like catalog_latest(), but returns NULL and a reason if a user has to
 * choose. */
const struct backup_snapshot *catalog_choose(const struct catalog *c,
					     struct err *e);
/* Returns the lineage of the latest backup, if an ancestor of this cluster made
 * that backup from the order's copy or a later one. Otherwise returns NULL. */
const char *catalog_lineage(const struct catalog *c);
/* Returns "this", "earlier" or "other", for the cluster that wrote s. */
const char *catalog_origin(const struct catalog *c,
			   const struct backup_snapshot *s);

#endif
