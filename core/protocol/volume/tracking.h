/*
 * tracking.h - how a home maintains the lineages of its live copies and folders
 * (core/model/lineage.h), and compares them with those of the leader.
 *
 * Each daemon begins a new period when it first reads a copy. The count
 * increases before the copy is sent, sealed or set aside, and when the daemon
 * finds that files have changed. It stays constant while the copy is sealed or
 * outdated.
 */
#ifndef CORE_PROTOCOL_VOLUME_TRACKING_H
#define CORE_PROTOCOL_VOLUME_TRACKING_H

#include "core/model/lineage.h"
#include "core/protocol/volume/volume_report.h"

enum copy_standing {
	STANDING_GOOD = 1, /* also if the leader knows no lineage */
	STANDING_OPEN,	   /* an answer is still to come */
	STANDING_OUTDATED, /* it is missing writes that the leader knows of */
	STANDING_REPLACED, /* another directory has replaced it */
};
/* For the live copy or the folder of this name. */
enum copy_standing tracking_standing(const struct volume_orders *orders,
				     const struct volume_report *r,
				     const char *name);
enum copy_standing tracking_judge(const struct tracked *t,
				  const struct volume_report *r);
/* Returns whether a volume that used to exist is now missing. */
bool tracking_is_missing(const struct tracked *t,
			 const struct volume_report *r);
/* These return what is wrong with the copy, what a user can do, and both. */
const char *tracking_cause(enum copy_standing s, const char *name,
			   const char *host, struct arena *a);
const char *tracking_remedy(enum copy_standing s, const char *name,
			    const char *host, struct arena *a);
const char *tracking_error(enum copy_standing s, const char *name,
			   const char *host, struct arena *a);

/* ---- for the driver ------------------------------------------------------ */

/* These return the next lineage of a copy, which may be unchanged. job has the
 * orders of the job. */
const char *tracking_step(const struct volume_orders *job,
			  const struct volume_fact *f, enum lineage_cause cause,
			  struct arena *a);
/* Before o is carried out on f. */
const char *tracking_before(const struct volume_orders *job,
			    const struct volume_order *o,
			    const struct volume_fact *f, struct arena *a);
/* For each tracked copy, after the orders of a job. */
const char *tracking_follow(const struct volume_orders *job,
			    const struct tracked *t,
			    const struct volume_fact *f, struct arena *a);
/* Returns whether a sync by o may overwrite the standby. */
bool tracking_may_sync(const struct volume_order *o, const char *source,
		       const struct volume_fact *standby);

/* Returns whether a standby that is retired may replace a former copy with the
 * same name. */
bool tracking_may_replace(const struct volume_fact *f,
			  const struct volume_fact *former);

/* Returns a tracked folder as a live copy. */
struct volume_fact tracking_folder(const struct tracked *t,
				   const struct path_fact *p);

static inline bool
tracking_is_folder(const struct tracked *t)
{
	return t->name != NULL && t->name[0] == '/';
}

#endif
