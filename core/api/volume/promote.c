/* promote.c - requests that make another copy of a volume the live one. */
#include "core/api/volume/asked.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/former.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"

/* For so long, a request without a node may refer to the last failover. Later
 * it is about the next one, whose primary node is not yet known to be down. */
#define REPEATED_NS (10 * 60 * NS_PER_S)

bool
asked_is_dry(const struct asked *q)
{
	return q->c->r->params.dry_run;
}

/* Chooses between the words for a change and those for its dry run. */
static const char *
in_mood(const struct asked *q, const char *done, const char *planned)
{
	return asked_is_dry(q) ? planned : done;
}

static bool
may_run_on(struct asked *q, const struct service *s, const char *node_id)
{
	const struct node_object *n = homes_node(&q->v, node_id);

	return s != NULL && n != NULL && stay_suits(&s->spec.task, n);
}

/* Replicas that each have their own volume keep it, unless it is missing on the
 * same node. So do services whose constraints exclude the winner's node, unless
 * they have no data and may run on that node. */
static bool
gives_way(struct asked *q, const struct volume_object *o, const char *winner_id,
	  const char *node_id)
{
	const struct service *s = claims_current(&q->v, o);

	if (str_empty(o->node_id) && may_run_on(q, s, node_id))
		return true;
	if (s != NULL && !str_eq(o->node_id, node_id) &&
	    claims_apart(&q->v, homes_get(&q->v, OBJECT_VOLUME, winner_id),
			 s) != NULL)
		return false;
	return o->claims.count > 0 &&
	       (s == NULL || claims_waiting(&q->v, o) != NULL ||
		str_empty(o->node_id) || str_eq(o->node_id, node_id));
}

static void
take_claims_of(struct asked *q, const struct volume_object *o, const char *id)
{
	struct volume_object *loser;

	for (uint32_t k = 0; k < o->claims.count; k++)
		claim_add(&q->v, homes_get(&q->v, OBJECT_VOLUME, id),
			  o->claims.v[k].service, o->claims.v[k].slot);
	loser = homes_edit(&q->v, o);
	(void)volume_leave_home(loser, VOLUME_PROMOTED, q->v.now.wall_ns);
	loser->claims.count = 0;
}

/* The other volumes of the name lose their services to this one. Services that
 * may run on its node come first, since they exclude the services that may
 * not. */
static void
take_claims(struct asked *q, const char *id, const char *node_id)
{
	const uint32_t count = q->all.count;

	for (uint32_t i = 0; i < 2 * count; i++) {
		const struct volume_object *o =
			homes_get(&q->v, OBJECT_VOLUME,
				  q->all.v[i < count ? i : i - count]->head.id);
		const struct service *s = claims_current(&q->v, o);

		if (i < count && !may_run_on(q, s, node_id))
			continue;
		if (!str_eq(o->head.id, id) && gives_way(q, o, id, node_id) &&
		    asked_may_begin(q, o, JOB_CHOICE))
			take_claims_of(q, o, id);
	}
}

static void
promote_live(struct asked *q, const struct volume_object *o)
{
	struct volume_object *to = homes_edit(&q->v, o);

	if (identity_is_wrong(&q->v, o) && asked_may_begin(q, o, JOB_CHOICE))
		identity_accept(&q->v, o);
	take_claims(q, o->head.id, o->node_id);
	to->claimed_at = q->v.now.wall_ns;
	to->news =
		(struct volume_news){ VOLUME_PROMOTED, .at = to->claimed_at };
	q->text = arena_printf(q->c->a, "services %s use %s of %s",
			       in_mood(q, "now", "would"),
			       stay_word(o->name, q->c->a), o->hostname);
}

static const char *
why_not_revived(struct asked *q, struct former_copy f,
		const struct node_object *n)
{
	const struct volume_object *there =
		homes_at(&q->v, q->name, n->head.id);

	if (n->status.state != NODE_READY)
		return "the node is down";
	if (homes_report(&q->v, n->head.id) == NULL)
		return "the node has not reported its volumes yet";
	if (there != NULL && there != f.o && there->claims.count == 0)
		return "the node has another volume with that name: remove it "
		       "first";
	return NULL;
}

/* Returns false after a refusal. */
static bool
note_points(struct asked *q, struct former_copy f)
{
	const struct dependents all =
		dependents_of(&q->v, place_of_former(f.o, f.copy),
			      DEPENDS_POINT | DEPENDS_FILL);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].kind == DEPENDS_FILL)
			asked_refuse(
				q, 409,
				"that copy of volume %s is being read for a "
				"rollback or a copy: wait for that to finish",
				q->name);
		else
			q->text = arena_printf(
				q->c->a,
				"%s; restore point %s of stack %s depended on "
				"that copy, and can no longer be used",
				q->text, all.v[i].name, all.v[i].stack);
	return q->c->ret->status == 0;
}

/* Returns whether the copy has replaced a live one. */
static bool
revive(struct asked *q, struct former_copy f)
{
	const struct node_object *n = homes_node(&q->v, f.copy->node_id);
	struct volume_object *to;
	const char *why;
	bool has_loser;

	q->name = f.o->name;
	q->all = homes_named(&q->v, q->name);
	why = n != NULL ? why_not_revived(q, f, n) : "it was removed";
	if (why != NULL)
		asked_refuse(
			q, 409, "cannot use the copy of volume %s on %s: %s",
			q->name, control_host(&q->v, f.copy->node_id), why);
	if (why != NULL || !asked_may_begin(q, f.o, JOB_CHOICE))
		return false;
	take_claims(q, f.o->head.id, n->head.id);
	to = homes_edit(&q->v, f.o);
	if (!note_points(q, f))
		return false;
	has_loser = volume_promote(to, n, f.copy->epoch, q->v.now.wall_ns);
	to->claimed_at = q->v.now.wall_ns;
	to->news.as_of = f.copy->left_at;
	series_note_return(&q->v, to, f.copy->epoch);
	return has_loser;
}

/* Switching only one volume of a group would leave its tasks without a node, or
 * combine data from two points in time. */
static void
promote_former(struct asked *q, struct former f)
{
	const struct former_copies group =
		former_group(&q->v, (struct former_copy){ f.o, f.copy });
	char age[TIME_TEXT_MAX];

	duration_format((q->v.now.wall_ns - f.copy->left_at) / NS_PER_S *
				NS_PER_S,
			age);
	q->text = arena_printf(
		q->c->a, "services %s use volume %s of %s, as it was %s ago",
		in_mood(q, "now", "would"), q->name,
		control_host(&q->v, f.copy->node_id), age);
	if (revive(q, group.v[0]))
		q->text = arena_printf(q->c->a,
				       "%s; anything written since then stays "
				       "on %s, in the previous primary copy",
				       q->text, f.o->hostname);
	for (uint32_t i = 1; i < group.count && q->c->ret->status == 0; i++) {
		q->text = arena_printf(
			q->c->a,
			"%s; volume %s %s switched to the same point in time",
			q->text, group.v[i].o->name,
			in_mood(q, "is", "would be"));
		(void)revive(q, group.v[i]);
		((struct volume_object *)homes_edit(&q->v, group.v[i].o))
			->news.epoch = group.v[i].copy->epoch;
	}
}

/* Leaves out the volumes of which the newest standby of o has no state. Their
 * tasks then say what they still wait for. */
static void
keep_copied(struct asked *q, const struct volume_object *o,
	    struct standby_group *g, const struct node_object *n)
{
	struct volumes kept = { 0 };

	for (uint32_t i = 0; i < g->volumes.count; i++)
		if (g->volumes.v[i] == o ||
		    standbys_look(&q->v,
				  &(struct volumes){ &g->volumes.v[i], 1 }, n)
				    .as_of != 0)
			*array_push(&kept, q->c->a) = g->volumes.v[i];
	g->volumes = kept;
}

static struct standby_look
choose_standby(struct asked *q, const struct volume_object *o,
	       struct standby_group *g, const char **ret_why)
{
	const struct node_object *on = NULL;
	struct standby_group alone = *g;
	struct standby_look l;

	for (uint32_t i = 0; i < o->standbys.count && !str_empty(q->on); i++)
		if (asked_is_on(q, o->standbys.v[i].node_id, NULL))
			on = homes_node(&q->v, o->standbys.v[i].node_id);
	l = takeover_choose(&q->v, g, TAKEOVER_BY_USER, on, ret_why);
	if (l.n != NULL)
		return l;
	alone.volumes = (struct volumes){ &o, 1 };
	l = takeover_choose(&q->v, &alone, TAKEOVER_BY_USER, on, ret_why);
	if (l.n == NULL)
		return l;
	keep_copied(q, o, g, l.n);
	return takeover_choose(&q->v, g, TAKEOVER_BY_USER, l.n, ret_why);
}

static void
take_over(struct asked *q, const struct volume_object *o,
	  struct standby_group *g)
{
	char loss[TIME_TEXT_MAX];
	struct volume_move *m;
	const char *why;
	const struct standby_look l = choose_standby(q, o, g, &why);

	for (uint32_t i = 0; i < g->volumes.count; i++)
		if (!asked_may_begin(q, g->volumes.v[i], JOB_TAKEOVER))
			return;
	if (l.n == NULL) {
		asked_refuse(
			q, 409,
			"cannot promote volume %s: %s; to continue without its "
			"data: \"swarm volume abandon %s --on %s\"",
			o->name, why, shell_word_show(q->c->a, o->name),
			o->hostname);
		for (uint32_t i = 0; i < o->standbys.count; i++)
			q->c->ret->later |= homes_awaits_report(
				&q->v, o->standbys.v[i].node_id);
		return;
	}
	duration_format(takeover_loss_ns(&q->v, g, &l), loss);
	q->text = arena_printf(
		q->c->a,
		"the standby on %s is missing the last %s of writes to volume "
		"%s%s; the data on %s is kept as the previous primary copy",
		node_name(l.n), loss, o->name,
		series_newer_text(&q->v, o, l.as_of, o->epoch, q->c->a),
		o->hostname);
	m = takeover_begin(&q->v, g, l.n, q->c->env->rand_state);
	m->asked = true;
	q->move = asked_is_dry(q) ? NULL : m->head.id;
}

static bool
names_standby(const struct asked *q, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (volume_standby_follows(o, &o->standbys.v[i]) &&
		    asked_is_on(q, o->standbys.v[i].node_id, NULL))
			return true;
	return false;
}

/* Returns false if the request is about no standby whose home is lost. A
 * repeated one gets the ID of the takeover that is under way. */
static bool
promote_standby(struct asked *q)
{
	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_object *o = q->all.v[i];
		const struct volume_move *m = homes_move_of(&q->v, o->head.id);
		struct standby_group g;

		if (!names_standby(q, o) || !standbys_group(&q->v, o, &g) ||
		    !takeover_is_due(&q->v, &g))
			continue;
		if (m != NULL && m->way == MOVE_TAKEOVER &&
		    asked_is_on(q, m->to, NULL))
			q->move = m->head.id;
		else
			take_over(q, o, &g);
		return true;
	}
	return false;
}

static void
refuse_promotion(struct asked *q)
{
	for (uint32_t i = 0; i < q->all.count; i++) {
		if (!names_standby(q, q->all.v[i]))
			continue;
		asked_refuse(
			q, 409,
			"volume %s is on %s, which is up: to move it without "
			"data loss, use \"swarm volume move %s NODE\"",
			q->name, q->all.v[i]->hostname, q->name);
		return;
	}
	if (str_empty(q->on))
		asked_refuse(q, 400,
			     "%s has no standby: use --on to specify the node "
			     "whose copy to use (see \"swarm volume ls\")",
			     stay_word(q->name, q->c->a));
	else
		asked_refuse(q, 404, "node %.255s has no copy of %s", q->on,
			     stay_word(q->name, q->c->a));
}

/* Returns whether a task waits for a volume of this name without a home. Its
 * error advises to promote a live one. */
static bool
is_awaited(struct asked *q)
{
	for (uint32_t i = 0; i < q->all.count; i++)
		if (str_empty(q->all.v[i]->node_id) &&
		    claims_current(&q->v, q->all.v[i]) != NULL)
			return true;
	return false;
}

/* Returns whether the copy that --epoch names is already live, because it was
 * promoted along with another volume. */
static bool
is_promoted(struct asked *q)
{
	const uint64_t epoch = q->c->r->params.epoch.v;

	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_object *o = q->all.v[i];

		if (epoch != 0 && o->news.epoch == epoch &&
		    !str_empty(o->node_id) && o->claims.count > 0 &&
		    asked_is_on(q, o->node_id, o->hostname) &&
		    !homes_is_missing(&q->v, o) && !identity_is_wrong(&q->v, o))
			return true;
	}
	return false;
}

/* Returns whether the last promotion or failover has brought o from another
 * node to the one that the request means. */
static bool
has_arrived(struct asked *q, const struct volume_object *o)
{
	const struct node_object *home = homes_node(&q->v, o->node_id);

	if ((o->news.turn != VOLUME_PROMOTED &&
	     o->news.turn != VOLUME_FAILED_OVER) ||
	    home == NULL || homes_is_lost(&q->v, home) ||
	    homes_is_missing(&q->v, o) || identity_is_wrong(&q->v, o) ||
	    o->claims.count == 0 || !asked_is_on(q, o->node_id, o->hostname))
		return false;
	if (str_empty(q->on) && q->v.now.wall_ns - o->news.at > REPEATED_NS)
		return false;
	return o->news.epoch != 0 ||
	       (!str_empty(o->news.from) && !str_eq(o->news.from, o->hostname));
}

/* When a script promotes each volume of a group in turn, a later request means
 * the copy that has just become live, not an older copy on the same node.
 * Returns false if the request is not such a repetition. */
static bool
confirm_repetition(struct asked *q, struct former f)
{
	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_object *o = q->all.v[i];

		if (!has_arrived(q, o) ||
		    (!str_empty(q->on) && f.count > 0 && f.o != o))
			continue;
		q->text = arena_printf(q->c->a,
				       "volume %s was already switched to %s",
				       q->name, o->hostname);
		if (!str_empty(q->on) && f.count > 0)
			q->text = arena_printf(
				q->c->a,
				"%s; to use its other copy there, add --epoch "
				"%llu",
				q->text, (unsigned long long)f.copy->epoch);
		return true;
	}
	return false;
}

/* A live volume takes precedence over a former copy, unless all services that
 * want it use it already. */
static void
promote(struct asked *q)
{
	bool names_epoch = q->c->r->params.epoch.set;
	const struct volume_object *live = NULL;
	struct former f = asked_find_former(q);

	for (uint32_t i = 0; i < q->all.count && !names_epoch; i++) {
		const struct volume_object *o = q->all.v[i];

		if (!str_empty(o->node_id) &&
		    asked_is_on(q, o->node_id, o->hostname) &&
		    (identity_is_wrong(&q->v, o) ||
		     (!homes_is_missing(&q->v, o) &&
		      (f.count == 0 || o->claims.count == 0 || is_awaited(q)))))
			live = o;
	}
	if (names_epoch && f.count == 0 && is_promoted(q)) {
		q->text = arena_printf(
			q->c->a, "services already use that copy of volume %s",
			q->name);
		return;
	}
	/* The named host may also have the standby of a namesake. */
	if (!names_epoch &&
	    (str_empty(q->on) || live == NULL ||
	     !identity_is_wrong(&q->v, live)) &&
	    promote_standby(q))
		return;
	if (!names_epoch && (live == NULL || str_empty(q->on)) &&
	    confirm_repetition(q, f))
		return;
	if (str_empty(q->on) || (live == NULL && f.count == 0 && !names_epoch))
		refuse_promotion(q);
	else if (live != NULL)
		promote_live(q, live);
	else if (asked_is_one(q, f))
		promote_former(q, f);
}

void
control_volume_promote(struct control *c)
{
	asked_decide(c, promote);
}

static void
undelete(struct asked *q)
{
	const struct former f = asked_find_former(q);

	if (f.count > 0)
		promote_former(q, f);
	else
		asked_refuse(q, 404,
			     "there is no recoverable deleted volume %s: see "
			     "\"swarm volume ls --all\" and \"swarm volume "
			     "backups %s\"",
			     q->name, shell_word_show(q->c->a, q->name));
}

void
control_volume_undelete(struct control *c)
{
	asked_decide(c, undelete);
}
