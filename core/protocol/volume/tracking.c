/* tracking.c - see tracking.h. */
#include "core/protocol/volume/tracking.h"

#include "core/base/hash.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"

struct volume_fact
tracking_folder(const struct tracked *t, const struct path_fact *p)
{
	return (struct volume_fact){ COPY_LIVE,
				     t->name,
				     t->id,
				     t->epoch,
				     .lineage = p->lineage,
				     .is_replaced =
					     p->replaced_in == t->epoch };
}

static enum copy_standing
standing_of(const struct tracked *t, const struct volume_fact *f)
{
	if (f == NULL)
		return STANDING_GOOD; /* see tracking_is_missing() */
	if (t->is_elsewhere && !volume_fact_is(f, t->id, t->epoch))
		return STANDING_GOOD;
	/* A mount point without its disk has neither a mark nor files. */
	if (str_empty(f->id) && f->is_replaced && !str_empty(t->lineage))
		return STANDING_REPLACED;
	if (str_empty(f->id) && t->needs_mark)
		return STANDING_OUTDATED;
	if (str_eq(f->id, t->id) && f->epoch != t->epoch)
		return STANDING_OPEN; /* it gets a new mark, or is set aside */
	if (!volume_fact_is(f, t->id, t->epoch))
		return STANDING_GOOD; /* the marks tell these apart */
	if (f->is_replaced)
		return STANDING_REPLACED;
	if (!lineage_continues(f->lineage, t->lineage))
		return STANDING_OUTDATED;
	return t->is_open ? STANDING_OPEN : STANDING_GOOD;
}

/* A user has removed the volume, and created one of that name. */
static bool
was_made_anew(const struct tracked *t, const struct volume_report *r,
	      const struct volume_fact *f)
{
	return f != NULL && str_empty(f->id) && f->empty && !f->is_replaced &&
	       volume_report_copy(r, COPY_DELETED, t->id, t->epoch) != NULL;
}

enum copy_standing
tracking_judge(const struct tracked *t, const struct volume_report *r)
{
	const struct path_fact *p;
	struct volume_fact f;

	if (!tracking_is_folder(t)) {
		const struct volume_fact *live = volume_report_live(r, t->name);

		return was_made_anew(t, r, live) ? STANDING_GOOD
						 : standing_of(t, live);
	}
	p = volume_report_path(r, t->name);
	if (p == NULL)
		return str_empty(t->lineage) ? STANDING_GOOD : STANDING_OPEN;
	f = tracking_folder(t, p);
	return standing_of(t, p->exists ? &f : NULL);
}

enum copy_standing
tracking_standing(const struct volume_orders *orders,
		  const struct volume_report *r, const char *name)
{
	enum copy_standing s = STANDING_GOOD;

	for (uint32_t i = 0; i < orders->tracked.count && s == STANDING_GOOD;
	     i++)
		if (str_eq(orders->tracked.v[i].name, name))
			s = tracking_judge(&orders->tracked.v[i], r);
	return s;
}

bool
tracking_is_missing(const struct tracked *t, const struct volume_report *r)
{
	const struct volume_fact *f = volume_report_live(r, t->name);

	return !tracking_is_folder(t) && !t->is_elsewhere &&
	       !str_empty(t->lineage) && !r->cut &&
	       (f == NULL || (!str_empty(f->id) && !str_eq(f->id, t->id)));
}

/* ---- words --------------------------------------------------------------- */

const char *
tracking_cause(enum copy_standing s, const char *name, const char *host,
	       struct arena *a)
{
	return arena_printf(
		a, "%s %s on %s %s", name[0] == '/' ? "folder" : "volume", name,
		host,
		s == STANDING_REPLACED
			? "is not the directory that contained the data"
			: "is missing writes that it used to have, for example "
			  "because the disk was reverted to a snapshot");
}

const char *
tracking_remedy(enum copy_standing s, const char *name, const char *host,
		struct arena *a)
{
	return arena_printf(a,
			    "%s, or accept the current contents with \"swarm "
			    "volume promote %s --on %s\"",
			    s == STANDING_REPLACED ? "mount its disk"
						   : "restore the newer data",
			    shell_word_show(a, name), host);
}

const char *
tracking_error(enum copy_standing s, const char *name, const char *host,
	       struct arena *a)
{
	return arena_printf(a, "%s: %s", tracking_cause(s, name, host, a),
			    tracking_remedy(s, name, host, a));
}

/* ---- the next lineage ---------------------------------------------------- */

static const char *
advance(const struct volume_orders *job, const struct volume_fact *f,
	struct lineage_step step, struct arena *a)
{
	if (f->role != COPY_LIVE || str_empty(f->id) || !str_empty(f->move))
		return f->lineage;
	/* One daemon may use several copies of a volume, one after the other.
	 */
	step.period = (uint32_t)hash_mix(job->writer + f->epoch) | 1;
	return lineage_advance(f->lineage, step, a);
}

const char *
tracking_step(const struct volume_orders *job, const struct volume_fact *f,
	      enum lineage_cause cause, struct arena *a)
{
	return advance(job, f, (struct lineage_step){ .cause = cause }, a);
}

/* Otherwise the copy would appear identical to its last standby. */
const char *
tracking_before(const struct volume_orders *job, const struct volume_order *o,
		const struct volume_fact *f, struct arena *a)
{
	if (o->verb != VOLUME_SEAL && o->verb != VOLUME_RETIRE)
		return f->lineage;
	return tracking_step(job, f, LINEAGE_WRITTEN, a);
}

const char *
tracking_follow(const struct volume_orders *job, const struct tracked *t,
		const struct volume_fact *f, struct arena *a)
{
	const struct lineage_step step = {
		t->is_written ? LINEAGE_WRITTEN : LINEAGE_OPENED,
		.incarnation = (uint32_t)job->incarnation
	};

	if (standing_of(t, f) == STANDING_OUTDATED)
		return lineage_keep_fork(
			tracking_step(job, f, LINEAGE_OPENED, a), t->lineage,
			a);
	if (!volume_fact_is(f, t->id, t->epoch) ||
	    standing_of(t, f) != STANDING_GOOD)
		return tracking_step(job, f, LINEAGE_OPENED, a);
	return advance(job, f, step, a);
}

/* A volume that an earlier release has moved may have lost its lineage. */
bool
tracking_may_sync(const struct volume_order *o, const char *source,
		  const struct volume_fact *standby)
{
	return !standby->complete ||
	       lineage_continues(source, standby->lineage) ||
	       (str_empty(source) && standby->epoch < o->epoch);
}

bool
tracking_may_replace(const struct volume_fact *f,
		     const struct volume_fact *former)
{
	return f->role == COPY_STANDBY && f->complete &&
	       !str_empty(former->lineage) &&
	       lineage_continues(f->lineage, former->lineage);
}
