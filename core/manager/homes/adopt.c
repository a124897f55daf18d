/*
 * adopt.c - compares the volumes of the tables with what the nodes report:
 * adopts what is new, and forgets what is gone.
 */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/jobs.h"
#include "core/manager/homes/replace.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/successor.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/verbs.h"

/* A move may hold a volume's next epoch, and a restore the epoch after that. */
#define EPOCHS_IN_FLIGHT 2

/* After the first task has run on the new copy. */
#define SUPERSEDED_KEPT_NS (24 * 3600 * NS_PER_S)
/* The same for a copy whose successor could only be verified in part. */
#define UNVERIFIED_KEPT_NS (7 * SUPERSEDED_KEPT_NS)

/* One node's report, as it is compared with the tables. */
struct survey {
	struct controllers *m;
	struct homes_view *v;
	const struct node_object *n;
};

/* ---- hosts that have joined again --------------------------------------- */

/* A host that has left and joined again is a new node with the same disk.
 * Returns that node for o's home, or NULL. Two hosts may have one name, so the
 * address has to be the same, too. */
static const struct node_object *
successor_of(const struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *home = homes_node(v, o->node_id), *n = home;

	if (str_empty(o->node_id) ||
	    (home != NULL && home->status.state != NODE_DOWN))
		return NULL;
	state_each (struct node_object, other, v->state, OBJECT_NODE)
		if (str_eq(node_name(other), o->hostname) &&
		    (home == NULL ||
		     str_eq(other->status.addr, home->status.addr)) &&
		    (n == NULL || other->head.made > n->head.made))
			n = other;
	return n != home ? n : NULL;
}

/* Without a mark, the volume is identified by name alone. A new volume has no
 * data yet. */
static bool
is_on_disk(const struct volume_report *r, const struct volume_object *o)
{
	const struct volume_fact *f = volume_report_live(r, o->name);

	if (o->kind == VOLUME_FOLDER)
		return volume_report_path(r, o->name)->exists;
	if (o->state == VOLUME_NEW ||
	    (o->state == VOLUME_FOUND && f != NULL && str_empty(f->id)))
		return true;
	return volume_fact_is(f, o->head.id, o->epoch) ||
	       (o->state == VOLUME_ARRIVING &&
		homes_has_copy(r, o, o->was_epoch));
}

/* Returns NULL while the node has not reported whether it has o. */
static const struct volume_report *
answer_of(const struct homes_view *v, const struct node_object *n,
	  const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, n->head.id);

	if (r == NULL || n->status.state == NODE_DOWN ||
	    (o->kind == VOLUME_FOLDER &&
	     volume_report_path(r, o->name) == NULL))
		return NULL;
	/* A disk that cannot be read may still have the volume. */
	return r->cut && o->kind != VOLUME_FOLDER && !is_on_disk(r, o) ? NULL
								       : r;
}

static void
follow_host(struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = successor_of(v, o);
	const struct volume_report *r = n != NULL ? answer_of(v, n, o) : NULL;
	struct volume_object *to;

	if (r == NULL || !is_on_disk(r, o) ||
	    homes_at(v, o->name, n->head.id) != NULL)
		return;
	to = homes_edit(v, o);
	volume_set_home(to, n, o->state);
	/* The arriving copy may have been noted as a former copy
	 * meanwhile, which the node would be ordered to retire again. */
	if (o->state == VOLUME_ARRIVING)
		volume_remove_copy(to, n->head.id, o->was_epoch);
	/* A new installation has the folder, but not its lineage. */
	if (o->kind == VOLUME_FOLDER &&
	    !volume_report_path(r, o->name)->is_empty &&
	    str_empty(volume_report_path(r, o->name)->lineage))
		to->lineage = NULL;
}

static bool
awaits_host(const struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = successor_of(v, o);

	return n != NULL && answer_of(v, n, o) == NULL;
}

/* ---- copies that nodes have ---------------------------------------------- */

static void
describe(struct homes_view *v, const struct volume_object *o,
	 const struct volume_fact *f)
{
	uint64_t last_guard = o->last_guard;
	struct volume_object *to;

	/* Tables from a backup, or of another cluster, did not give these. */
	for (uint32_t i = 0; i < f->guards.count; i++)
		last_guard = max_u64(last_guard, f->guards.v[i].number);
	if (o->kind == f->kind && o->options == f->options &&
	    o->last_guard == last_guard)
		return;
	to = homes_edit(v, o);
	to->last_guard = last_guard;
	to->kind = f->kind;
	to->options = f->options;
}

static void
adopt_as(struct survey *s, const struct volume_fact *f, const char *id,
	 enum volume_state state, uint64_t epoch)
{
	struct volume_object *o =
		homes_new_volume(s->v, id, f->name, f->kind, epoch);

	o->options = f->options;
	volume_set_home(o, s->n, state);
}

/* Returns the volume that should mark f as its own, or NULL. */
static const struct volume_object *
taker_of(struct survey *s, const struct volume_fact *f)
{
	struct volumes all = homes_named(s->v, f->name);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, s->n->head.id) &&
		    (homes_fact(s->v, all.v[i]) == f ||
		     identity_is_wrong(s->v, all.v[i])))
			return all.v[i];
	return NULL;
}

/* f has no ID, or the ID of another node's volume. A user may have created it
 * to replace a missing copy. If that copy returns, it must not be mistaken for
 * f's successor. */
static void
adopt_unmarked(struct survey *s, const struct volume_fact *f)
{
	const struct volume_object *o = taker_of(s, f);

	if (o == NULL)
		adopt_as(s, f, homes_new_id(s->v, s->m->rand_state),
			 VOLUME_FOUND, 1);
	else if (o->state == VOLUME_NEW)
		volume_take_found(homes_edit(s->v, o));
	else if (o->state == VOLUME_THERE &&
		 homes_has_reported(s->v, o->node_id) &&
		 homes_move_of(s->v, o->head.id) == NULL &&
		 !identity_is_wrong(s->v, o))
		volume_accept(homes_edit(s->v, o), 0);
}

static void
note_copy(struct survey *s, const struct volume_object *o,
	  const struct volume_fact *f)
{
	const uint64_t epoch = f->epoch;
	bool awaited = o->state == VOLUME_ARRIVING && o->was_epoch == epoch &&
		       str_eq(o->node_id, s->n->head.id);

	if (!awaited && volume_copy_on(o, s->n->head.id, epoch) == NULL)
		(void)volume_add_copy(homes_edit(s->v, o), s->n->head.id, epoch,
				      f->as_of ?: s->v->now.wall_ns);
}

/* Returns whether the node has the name of o's home, and has joined later. */
static bool
is_named_as_home(const struct survey *s, const struct volume_object *o)
{
	const struct node_object *home = homes_node(s->v, o->node_id);

	return home != NULL && home->head.made < s->n->head.made &&
	       str_eq(node_name(home), node_name(s->n));
}

/* For a copy with o's mark, which needs no proof by the address. */
static bool
has_rejoined(const struct survey *s, const struct volume_object *o)
{
	const struct node_object *home = homes_node(s->v, o->node_id);

	if (home == NULL)
		return !str_empty(o->node_id);
	return home->status.state == NODE_DOWN && is_named_as_home(s, o);
}

/* A clone of the home has the same mark, with older data. */
static bool
is_back(const struct survey *s, const struct volume_object *o,
	const struct volume_fact *f)
{
	return has_rejoined(s, o) &&
	       (str_eq(o->hostname, node_name(s->n)) ||
		lineage_continues(f->lineage, o->lineage));
}

static void
take_as_home(struct survey *s, const struct volume_object *o,
	     const struct volume_fact *f)
{
	const bool has_gone_on = homes_fact(s->v, o) != NULL &&
				 !lineage_continues(f->lineage, o->lineage);
	struct volume_copy *left = volume_adopt(homes_edit(s->v, o), s->n,
						f->epoch, s->v->now.wall_ns);

	if (left != NULL)
		left->is_rival = has_gone_on;
}

/* Returns whether f may have writes that the tables know nothing of, and yet is
 * not to become the live copy unasked. */
static bool
is_rival(struct survey *s, const struct volume_object *o,
	 const struct volume_fact *f)
{
	const struct volume_copy *c =
		volume_copy_on(o, s->n->head.id, f->epoch);

	if (c != NULL)
		return !c->superseded && identity_is_foreign(s->v, o, f);
	if (str_empty(o->node_id) && o->claims.count == 0)
		return false;
	if (f->epoch > o->epoch)
		return !identity_is_successor(s->v, o, f);
	return !str_eq(o->node_id, s->n->head.id) &&
	       identity_is_foreign(s->v, o, f);
}

static void
note_rival(struct survey *s, const struct volume_object *o,
	   const struct volume_fact *f)
{
	const struct volume_copy *c =
		volume_copy_on(o, s->n->head.id, f->epoch);

	if (c != NULL && c->is_rival)
		return;
	note_copy(s, o, f);
	volume_copy_on(homes_edit(s->v, o), s->n->head.id, f->epoch)->is_rival =
		true;
}

static void
adopt_known(struct survey *s, const struct volume_object *o,
	    const struct volume_fact *f)
{
	bool home = str_eq(o->node_id, s->n->head.id);

	if (volume_copy_on(o, s->n->head.id, f->epoch) != NULL)
		return;
	if (home && f->epoch == o->epoch && o->state == VOLUME_THERE)
		describe(s->v, o, f);
	else if (f->epoch > o->epoch ||
		 (f->epoch == o->epoch && (home || is_back(s, o, f))) ||
		 (str_empty(o->node_id) && o->claims.count == 0 &&
		  homes_at(s->v, o->name, s->n->head.id) == NULL))
		take_as_home(s, o, f);
	else if (f->epoch < o->epoch)
		note_copy(s, o, f);
	else
		adopt_unmarked(s, f); /* a user has copied it */
}

/* A host may join again before its former node is found to be down. Returns
 * whether f may be a volume of that node. */
static bool
may_have_rejoined(struct survey *s, const struct volume_fact *f)
{
	struct volumes all = homes_named(s->v, f->name);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (is_named_as_home(s, o) && !has_rejoined(s, o) &&
		    (str_empty(f->id)
			     ? o->state == VOLUME_FOUND
			     : volume_fact_is(f, o->head.id, o->epoch)))
			return true;
	}
	return false;
}

static void
adopt_live(struct survey *s, const struct volume_fact *f)
{
	const struct volume_object *o = homes_get(s->v, OBJECT_VOLUME, f->id);

	if (o != NULL && str_eq(o->name, f->name) && is_rival(s, o, f))
		note_rival(s, o, f);
	else if (o != NULL && str_eq(o->name, f->name))
		adopt_known(s, o, f);
	else if (o != NULL || str_empty(f->id) || taker_of(s, f) != NULL)
		adopt_unmarked(s, f);
	else
		adopt_as(s, f, f->id, VOLUME_THERE, f->epoch);
}

static const struct volume_object *
find_or_add(struct survey *s, const struct volume_fact *f)
{
	const struct volume_object *o = homes_get(s->v, OBJECT_VOLUME, f->id);

	return o
		       ?: homes_new_volume(s->v, f->id, str_or(f->name, f->id),
					   VOLUME_PLAIN, f->epoch + 1);
}

/* A copy from another epoch is kept as a previous primary copy. */
static void
adopt_standby(struct survey *s, const struct volume_fact *f)
{
	const struct volume_object *o = find_or_add(s, f);

	if (volume_standby_on(o, s->n->head.id) == NULL)
		volume_add_standby(homes_edit(s->v, o), s->n->head.id,
				   f->epoch == o->epoch ? f->epoch : 0);
}

/* Only the tables may say that a move has ended. A replaced leader does not
 * know its successor's moves, but it cannot write either. */
static void
adopt_move(struct survey *s, const char *id)
{
	if (homes_get(s->v, OBJECT_MOVE, id) == NULL &&
	    !replace_is_under_way(s->v->state, id))
		move_end(homes_new_move(s->v, id),
			 "the managers had no record of it", s->v->now.wall_ns);
}

static bool
adopt_facts(struct survey *s, struct plan *p)
{
	const struct volume_report *r = homes_report(s->v, s->n->head.id);

	for (uint32_t i = 0; r != NULL && i < r->facts.count; i++) {
		const struct volume_fact *f = &r->facts.v[i];

		if (f->role == COPY_LIVE &&
		    !focus_has(s->v->focus, FOCUS_VOLUME, f->name))
			continue;
		if (plan_is_full(p))
			return false;
		if (f->role == COPY_LIVE && !may_have_rejoined(s, f))
			adopt_live(s, f);
		if (f->role == COPY_FORMER)
			note_copy(s, find_or_add(s, f), f);
		if (f->role == COPY_STANDBY && str_empty(f->move))
			adopt_standby(s, f);
		if (!str_empty(f->move) && !role_of(f->role)->is_snapshot)
			adopt_move(s, f->move);
	}
	return true;
}

/* ---- volumes and copies that are gone ------------------------------------ */

static bool
was_deleted(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);

	return r != NULL &&
	       volume_report_copy(r, COPY_DELETED, o->head.id, 0) != NULL;
}

/* The next task that names it gets a new one. */
static void
forget_home(struct homes_view *v, const struct volume_object *o)
{
	struct volume_object *to = homes_edit(v, o);

	if (was_deleted(v, o))
		homes_keep_deleted(v, to);
	else
		volume_keep_copies(to);
	for (uint32_t i = 0; i < to->standbys.count; i++)
		if (volume_standby_follows(to, &to->standbys.v[i]))
			to->standbys.v[i].expired =
				was_deleted(v, o) &&
				!homes_deleted_outdated(v, o);
	volume_forget_home(to);
}

/* A user has removed a new volume while the order to make it still stood. */
static bool
was_made_again(const struct homes_view *v, const struct volume_object *o)
{
	return volume_report_copy(homes_report(v, o->node_id), COPY_DELETED,
				  o->head.id, o->epoch) != NULL;
}

/* A volume that a service has used is forgotten only if a user has removed it.
 * Its disk may just not be mounted. */
static void
check_missing(struct homes_view *v, const struct volume_object *o)
{
	bool sure =
		o->kind != VOLUME_FOLDER && homes_has_reported(v, o->node_id);

	if (sure && ((identity_is_wrong(v, o) && !was_made_again(v, o)) ||
		     (!str_empty(o->lineage) && !was_deleted(v, o) &&
		      series_global_user(v, o) != NULL)))
		return;
	if (o->claims.count == 0 || o->kind == VOLUME_SHARED ||
	    was_deleted(v, o) || (!sure && !claims_name(v, o)))
		forget_home(v, o);
	else if (sure && claims_current(v, o) != NULL &&
		 claims_waiting(v, o) == NULL)
		(void)volume_leave_home(homes_edit(v, o), VOLUME_EMPTIED,
					v->now.wall_ns);
}

static void
check_folder(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, o->name) : NULL;

	if (f != NULL && f->exists && o->state != VOLUME_THERE)
		volume_set_folder(homes_edit(v, o), true);
}

/* A user may create a volume while another of the same name is arriving. The
 * user's volume then becomes a former copy. So does a volume that a task got
 * while a user was promoting o. */
static void
make_way(struct homes_view *v, const struct volume_object *o)
{
	struct volumes all = homes_named(v, o->name);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *other = all.v[i];
		const bool is_used = claims_current(v, other) != NULL;
		struct volume_object *to;

		if (!str_eq(other->node_id, o->node_id) ||
		    other->state != VOLUME_THERE ||
		    other->kind != VOLUME_PLAIN ||
		    (is_used && o->news.turn != VOLUME_PROMOTED))
			continue;
		for (uint32_t k = 0; is_used && k < other->claims.count; k++)
			claim_add(v, homes_get(v, OBJECT_VOLUME, o->head.id),
				  other->claims.v[k].service,
				  other->claims.v[k].slot);
		to = homes_edit(v, other);
		(void)volume_leave_home(to, is_used ? VOLUME_PROMOTED : 0,
					v->now.wall_ns);
		to->claims.count = 0;
	}
}

/* Returns whether a missing volume has returned where o was about to be
 * created. */
static bool
is_displaced(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(v, o);

	return o->state == VOLUME_NEW && f != NULL &&
	       homes_is_neighbour(v, o, f);
}

/* The task of a removed service may have made the volume or folder since its
 * node's last report. The next task must not start on an empty one elsewhere.
 */
static bool
may_get_files(struct homes_view *v, const struct volume_object *o)
{
	const struct task_span all = state_tasks_of_node(v->state, o->node_id);

	for (size_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < all.v[i]->holds.count; k++)
			if (str_eq(all.v[i]->holds.v[k].id, o->head.id) &&
			    !task_state_ended(all.v[i]->status.state))
				return true;
	return o->kind == VOLUME_FOLDER &&
	       jobs_on_volume(v, o->head.id).count > 0;
}

static void
check_home(struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = homes_node(v, o->node_id);

	if (str_empty(o->node_id))
		claims_drop_overtaken(v, o);
	if (str_empty(o->node_id) || awaits_host(v, o))
		return;
	if (n == NULL) {
		if (claims_current(v, o) == NULL)
			forget_home(v, o);
		return;
	}
	if (!str_eq(o->hostname, node_name(n)) || volume_epoch_is_taken(o))
		volume_set_home(homes_edit(v, o), n, o->state);
	if (n->status.state != NODE_READY)
		return;
	if (o->kind == VOLUME_FOLDER)
		check_folder(v, o);
	o = homes_get(v, OBJECT_VOLUME, o->head.id);
	if (homes_is_missing(v, o))
		check_missing(v, o);
	else if (o->state == VOLUME_ARRIVING)
		make_way(v, o);
	else if (is_displaced(v, o))
		(void)volume_leave_home(homes_edit(v, o), 0, v->now.wall_ns);
	else if (o->state == VOLUME_NEW && !claims_name(v, o) &&
		 homes_report(v, o->node_id) != NULL && !may_get_files(v, o))
		forget_home(v, o);
}

static bool
is_gone(const struct homes_view *v, const struct volume_object *o,
	const struct volume_copy *c)
{
	const struct volume_report *r = homes_report(v, c->node_id);
	const struct node_object *n = homes_node(v, c->node_id);

	if (n == NULL)
		return true;
	return r != NULL && !r->cut && n->status.state == NODE_READY &&
	       !homes_has_copy(r, o, c->epoch);
}

/* Returns whether the live copy is on a node that is healthy, and the tasks
 * that want it have run there. */
static bool
is_proven(struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = homes_node(v, o->node_id);

	if (n == NULL || n->status.state != NODE_READY || homes_is_lost(v, n) ||
	    o->state != VOLUME_THERE || homes_fact(v, o) == NULL)
		return false;
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s = claim_current(v, o, c);
		const struct task *t =
			s != NULL ? claim_task(v->state, s, c->slot) : NULL;

		if (t != NULL && (t->status.state != TASK_RUNNING ||
				  !str_eq(t->node_id, o->node_id)))
			return false;
	}
	return true;
}

/* Returns whether each standby has had a sync from this very live copy. */
static bool
is_mirrored(const struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_standby *s = &o->standbys.v[i];
		const struct node_object *n = homes_node(v, s->node_id);
		const struct volume_fact *f = standbys_fact(v, o, s->node_id);

		if (volume_standby_follows(o, s) &&
		    (n == NULL || homes_is_lost(v, n) || f == NULL ||
		     !f->complete || f->epoch != o->epoch ||
		     standbys_damage(v, o, &n) != NULL))
			return false;
	}
	return volume_has_standby(o);
}

/* Returns whether the volume may soon move back to the node of this copy, which
 * then needs only the changes. */
static bool
may_return_to(const struct homes_view *v, const struct volume_object *o,
	      const struct volume_copy *c)
{
	const struct node_object *n = homes_node(v, c->node_id);
	const struct volume_move *m = homes_move_of(v, o->head.id);

	return n != NULL && c->superseded &&
	       (n->spec.availability == NODE_DRAIN || n->brings_back ||
		(m != NULL && str_eq(m->to, c->node_id)));
}

/* Returns whether the live copy took over from c unverified, and has written to
 * files before they were compared. Then c stays while its disk has room. */
static bool
is_partly_verified(const struct homes_view *v, const struct volume_copy *c)
{
	const struct node_object *n = homes_node(v, c->node_id);

	return c->was_synced && c->comparison == COMPARISON_CHANGED &&
	       n != NULL && disk_level_of_volumes(&n->status) == DISK_FINE;
}

void
homes_age_copy(struct controllers *m, struct homes_view *v,
	       const struct volume_object *o, uint32_t at)
{
	const struct volume_copy *c = &o->copies.v[at];
	bool removed = str_empty(o->node_id) && o->claims.count == 0;
	const bool is_spare = !c->is_deleted && is_mirrored(v, o) &&
			      !may_return_to(v, o, c) &&
			      !is_partly_verified(v, c);
	struct volume_object *to;

	if (c->expired || (!c->superseded && !successor_confirms(v, o, at)))
		return;
	if (c->until > v->now.wall_ns && !is_spare) {
		homes_wake_at(m, v->now, c->until);
		return;
	}
	if ((!removed && !is_proven(v, o)) ||
	    dependents_of(v, place_of_former(o, c),
			  DEPENDS_POINT | DEPENDS_FILL)
			    .count > 0)
		return;
	to = homes_edit(v, o);
	if (c->until == 0 && !is_spare)
		to->copies.v[at].until =
			v->now.wall_ns + (is_partly_verified(v, c)
						  ? UNVERIFIED_KEPT_NS
						  : SUPERSEDED_KEPT_NS);
	else
		to->copies.v[at].expired = true;
}

/* Returns whether f cannot become a former copy, because its node has another
 * with that epoch and with writes that f is missing. */
static bool
needs_new_epoch(const struct homes_view *v, const struct volume_object *o,
		const struct volume_standby *s, const struct volume_fact *f)
{
	const struct volume_fact *former;

	if (f == NULL || !f->complete || s->expired || s->epoch >= o->epoch)
		return false;
	former = volume_report_copy(homes_report(v, s->node_id), COPY_FORMER,
				    o->head.id, f->epoch);
	return former != NULL && !tracking_may_replace(f, former);
}

/* A standby stops following if no home is left, or if it is ahead of tables
 * that were restored. */
static void
check_standbys(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = o->standbys.count; i > 0; i--) {
		const struct volume_standby *s = &o->standbys.v[i - 1];
		const struct volume_report *r = homes_report(v, s->node_id);
		const struct node_object *n = homes_node(v, s->node_id);
		const struct volume_fact *f = standbys_fact(v, o, s->node_id);
		const bool follows = volume_standby_follows(o, s);
		struct volume_object *to;

		if (n == NULL || (!follows && f == NULL && r != NULL &&
				  !r->cut && n->status.state == NODE_READY)) {
			o = to = homes_edit(v, o);
			to->standbys.v[i - 1] =
				to->standbys.v[--to->standbys.count];
		} else if (follows && (homes_node(v, o->node_id) == NULL ||
				       (f != NULL && f->epoch > o->epoch))) {
			o = to = homes_edit(v, o);
			to->standbys.v[i - 1].epoch = 0;
		} else if (needs_new_epoch(v, o, s, f)) {
			o = to = homes_edit(v, o);
			to->standbys.v[i - 1].epoch =
				volume_next_epoch(o) + EPOCHS_IN_FLIGHT;
		}
	}
}

static void
check_copies(struct controllers *m, struct homes_view *v, const char *id)
{
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, id);

	for (uint32_t i = o->copies.count; i > 0; i--) {
		struct volume_object *to;

		if (!is_gone(v, o, &o->copies.v[i - 1])) {
			if (o->copies.v[i - 1].superseded ||
			    o->copies.v[i - 1].was_synced)
				homes_age_copy(m, v, o, i - 1);
			o = homes_get(v, OBJECT_VOLUME, id);
			continue;
		}
		o = to = homes_edit(v, o);
		to->copies.v[i - 1] = to->copies.v[--to->copies.count];
	}
	/* A restore of a removed volume relies on its epoch. */
	if (str_empty(o->node_id) && o->copies.count == 0 &&
	    o->standbys.count == 0 && !claims_name(v, o) &&
	    jobs_on_volume(v, id).count == 0)
		homes_delete(v, o);
}

bool
homes_adopt(struct controllers *m, struct plan *p)
{
	struct volumes all = homes_in_focus(&p->homes);

	for (uint32_t i = 0; i < all.count && !plan_is_full(p); i++)
		follow_host(&p->homes, all.v[i]);
	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		struct survey s = { m, &p->homes, n };

		if (s.n->status.state != NODE_DOWN && !adopt_facts(&s, p))
			return false;
	}
	all = homes_in_focus(&p->homes);
	for (uint32_t i = 0; i < all.count; i++) {
		if (plan_is_full(p))
			return false;
		check_home(&p->homes, homes_get(&p->homes, OBJECT_VOLUME,
						all.v[i]->head.id));
		homes_update_labels(
			&p->homes,
			homes_get(&p->homes, OBJECT_VOLUME, all.v[i]->head.id));
		check_standbys(&p->homes, homes_get(&p->homes, OBJECT_VOLUME,
						    all.v[i]->head.id));
		identity_step(m, &p->homes, all.v[i]->head.id);
		check_copies(m, &p->homes, all.v[i]->head.id);
	}
	return true;
}
