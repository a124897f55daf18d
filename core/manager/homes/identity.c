/* identity.c - see identity.h. */
#include "core/manager/homes/identity.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/successor.h"
#include "core/manager/homes/backed_up.h"
#include "core/model/reason/reason.h"

#define NODES_MS 12000 /* longer than a worker waits between two attempts */

/* ---- the live copy ------------------------------------------------------- */

/* If nothing else has its data, a user may have put the files in its place. */
bool
identity_needs_mark(const struct homes_view *v, const struct volume_object *o)
{
	return o->kind == VOLUME_PLAIN && o->state == VOLUME_THERE &&
	       (o->standbys.count > 0 || o->news.turn == VOLUME_RESTORED ||
		series_protects(v, series_of_volume(v->state, o)));
}

enum copy_standing
identity_standing(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);
	struct tracked t = { o->name, o->head.id, o->epoch,
			     .lineage = o->lineage };
	const struct volume_fact *f;

	if (o->state != VOLUME_THERE || !homes_has_reported(v, o->node_id))
		return STANDING_OPEN;
	f = volume_report_live(r, o->name);
	t.needs_mark =
		f != NULL && str_empty(f->id) && identity_needs_mark(v, o);
	return tracking_judge(&t, r);
}

bool
identity_is_wrong(const struct homes_view *v, const struct volume_object *o)
{
	return identity_standing(v, o) >= STANDING_OUTDATED;
}

/* A lineage that the node could not read is no reason to stop a service. */
bool
identity_is_behind(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);

	if (identity_standing(v, o) != STANDING_OUTDATED)
		return false;
	return lineage_is_valid(
		source_is_path(o->name)
			? volume_report_path(r, o->name)->lineage
			: volume_report_live(r, o->name)->lineage);
}

void
identity_accept(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f =
		volume_report_live(homes_report(v, o->node_id), o->name);
	struct volume_object *to = homes_edit(v, o);

	volume_accept(to, f != NULL ? f->epoch : 0);
	to->lineage = NULL;
}

/* Returns NULL unless the home has reported the right copy. */
static const char *
live_lineage(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(v, o);
	const struct path_fact *p;

	if (identity_standing(v, o) != STANDING_GOOD)
		return NULL;
	if (o->kind != VOLUME_FOLDER)
		return f != NULL && !str_empty(f->id) ? f->lineage : NULL;
	p = volume_report_path(homes_report(v, o->node_id), o->name);
	return p != NULL ? p->lineage : NULL;
}

static void
follow_home(struct homes_view *v, const struct volume_object *o)
{
	const char *live = live_lineage(v, o);

	if (lineage_is_news(live, o->lineage))
		volume_set_lineage(homes_edit(v, o), live);
	else if (!str_empty(o->lineage) && o->state <= VOLUME_FOUND &&
		 (o->kind != VOLUME_FOLDER || str_empty(o->node_id)))
		volume_set_lineage(homes_edit(v, o), NULL);
}

bool
identity_awaits_nodes(const struct homes_view *v)
{
	size_t managers = 0, silent = 0;

	if (v->now.mono_ms >= v->m->homes.since_ms + NODES_MS)
		return false;
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		managers += n->raft_id != 0;
		silent += n->status.state != NODE_DOWN &&
			  homes_report(v, n->head.id) == NULL;
	}
	return managers == 1 && silent > 0;
}

/* ---- live copies that the tables do not expect --------------------------- */

static bool
is_in_use(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s = claim_current(v, o, c);
		const struct task *t =
			s != NULL ? claim_task(v->state, s, c->slot) : NULL;

		if (t != NULL && task_node_runs_it(t))
			return homes_fact(v, o) != NULL;
	}
	return false;
}

bool
identity_is_foreign(const struct homes_view *v, const struct volume_object *o,
		    const struct volume_fact *f)
{
	const struct cluster *c = state_cluster(v->state);
	const uint32_t its = lineage_incarnation(f->lineage);

	return its != 0 && its != cluster_incarnation(c) &&
	       its != (lineage_incarnation(o->lineage)
			       ?: c->former_incarnation);
}

bool
identity_is_successor(struct homes_view *v, const struct volume_object *o,
		      const struct volume_fact *f)
{
	if (identity_is_foreign(v, o, f) ||
	    (str_empty(f->lineage) && !str_empty(o->lineage)))
		return false;
	return lineage_compare(f->lineage, o->lineage) == LINEAGE_DESCENDANT ||
	       !is_in_use(v, o);
}

/* ---- standbys ------------------------------------------------------------ */

/* The tables lag behind the syncs, so a descendant is ahead of the home only if
 * its node reports that. */
static bool
is_apart(const struct homes_view *v, const struct volume_object *o,
	 const char *node_id, const struct volume_fact *f)
{
	const struct standby_status *s =
		volume_report_standby(homes_report(v, node_id), o->head.id);

	if (!f->complete || lineage_continues(o->lineage, f->lineage))
		return false;
	if (lineage_compare(f->lineage, o->lineage) != LINEAGE_DESCENDANT)
		return true;
	return s != NULL &&
	       failure_reason(s->reason, s->err) == REASON_STANDBY_IS_AHEAD &&
	       live_lineage(v, o) != NULL;
}

/* Returns whether the standby got its writes from this very home. */
static bool
is_witness(const struct homes_view *v, const struct volume_object *o,
	   const struct volume_fact *f)
{
	const struct cluster *c = state_cluster(v->state);
	const uint32_t its = lineage_incarnation(f->lineage);

	return f->epoch == o->epoch &&
	       (its == cluster_incarnation(c) ||
		(its == c->former_incarnation &&
		 lineage_compare(f->lineage, o->lineage) != LINEAGE_FOREIGN));
}

static void
compare_standby(struct homes_view *v, const struct volume_object *o,
		uint32_t at)
{
	const struct volume_standby *s = &o->standbys.v[at];
	const struct volume_fact *f = standbys_fact(v, o, s->node_id);
	struct volume_object *to;

	if (f == NULL || s->epoch != o->epoch || !is_apart(v, o, s->node_id, f))
		return;
	if (is_witness(v, o, f) && live_lineage(v, o) == NULL && !s->expired)
		return; /* until the home has reported, or a user decides */
	to = homes_edit(v, o);
	to->standbys.v[at].expired = false;
	if (!is_witness(v, o, f))
		to->standbys.v[at].epoch = 0;
	else if (live_lineage(v, o) != NULL)
		volume_set_lineage(homes_edit(v, to), f->lineage);
}

/* ---- former copies ------------------------------------------------------- */

static bool
is_ready(const struct homes_view *v, const char *node_id)
{
	return homes_has_reported(v, node_id) &&
	       homes_node(v, node_id)->status.state == NODE_READY;
}

static const char *
former_lineage(const struct homes_view *v, const struct volume_object *o,
	       const struct volume_copy *c)
{
	const struct volume_fact *f = NULL;

	if (!c->expired && is_ready(v, c->node_id))
		f = volume_report_copy(homes_report(v, c->node_id), COPY_FORMER,
				       o->head.id, c->epoch);
	return f != NULL ? f->lineage : NULL;
}

bool
identity_precedes(const struct homes_view *v, const struct volume_object *o,
		  const struct volume_copy *c, const struct volume_copy *later)
{
	return lineage_compare(former_lineage(v, o, c),
			       later != NULL ? former_lineage(v, o, later)
					     : live_lineage(v, o)) ==
	       LINEAGE_ANCESTOR;
}

void
identity_discard(struct homes_view *v, const struct volume_object *o,
		 const struct volume_copy *c)
{
	const char *own = former_lineage(v, o, c);
	struct volume_object *to = homes_edit(v, o);

	for (uint32_t i = 0; i < to->copies.count; i++) {
		struct volume_copy *x = &to->copies.v[i];

		if (x->epoch != c->epoch)
			continue;
		x->expired |= str_eq(x->node_id, c->node_id) ||
			      (lineage_compare(former_lineage(v, to, x), own) ==
				       LINEAGE_ANCESTOR &&
			       dependents_of(v, place_of_former(to, x),
					     DEPENDS_POINT | DEPENDS_FILL)
					       .count == 0);
	}
}

/* A former copy ages only while another one is seen to have all its writes. */
static void
age_ancestor(struct controllers *m, struct homes_view *v,
	     const struct volume_object *o, uint32_t at)
{
	const struct volume_copy *c = &o->copies.v[at];

	if (!c->superseded && !c->given_up && !c->was_synced &&
	    successor_of_former(v, o, c).node_id != NULL)
		homes_age_copy(m, v, o, at);
}

void
identity_step(struct controllers *m, struct homes_view *v, const char *id)
{
	const struct volume_object *o;

	follow_home(v, homes_get(v, OBJECT_VOLUME, id));
	o = homes_get(v, OBJECT_VOLUME, id);
	if (str_empty(o->lineage))
		return;
	m->homes.users_changed |= identity_is_behind(v, o);
	if (m->now_ms < m->homes.since_ms + NODES_MS)
		homes_wake_in(m, m->homes.since_ms + NODES_MS - m->now_ms);
	for (uint32_t i = 0; i < o->standbys.count; i++)
		compare_standby(v, homes_get(v, OBJECT_VOLUME, id), i);
	for (uint32_t i = 0; i < o->copies.count; i++)
		age_ancestor(m, v, homes_get(v, OBJECT_VOLUME, id), i);
}
