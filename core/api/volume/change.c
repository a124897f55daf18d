/*
 * change.c - requests that move a volume, abandon it, promote another copy, or
 * delete a former one. The parameters "name" and "on" select the volume.
 */
#include <stdarg.h>

#include "core/api/volume/volume.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/base/time_text.h"

struct asked {
	struct control *c;
	struct homes_view v;
	const char *name, *on;
	struct volumes all;		   /* with that name */
	const struct volume_object *meant; /* if its ID was given; or NULL */
	const char *move;		   /* for the answer */
	const char *text;
};

/* Returns NULL, for the callers. */
static printf_like(3, 4) void *refuse(struct asked *q, int status,
				      const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	control_error_text(q->c->ret, status, arena_vprintf(q->c->a, fmt, ap));
	va_end(ap);
	return NULL;
}

static void
answer(struct asked *q)
{
	struct control *c = q->c;
	owned(buf_fini) struct buf body = { 0 };
	struct json w = { .out = &body };

	json_open(&w, '{');
	json_put_str(&w, "Message", str_or(q->text, ""));
	json_put_str(&w, "Move", str_or(q->move, ""));
	json_close(&w, '}');
	homes_view_end(&q->v, &c->ret->tx);
	if (c->ret->tx.count > 0)
		control_propose(c, 200, buf_cstr(&body));
	else
		control_reply_text(c, buf_cstr(&body));
}

static void
decide(struct control *c, void (*change)(struct asked *q))
{
	const char *name = request_query(c->r, "name");
	struct asked q = { c, .name = str_or(path_clean(name, c->a), name),
			   .on = request_query(c->r, "on") };
	struct err e;

	control_view(c->env, &q.v);
	if (!str_empty(request_query(c->r, "epoch")))
		q.meant = homes_get(&q.v, OBJECT_VOLUME, q.name);
	if (q.meant != NULL)
		q.name = q.meant->name;
	q.all = homes_named(&q.v, q.name);
	if (q.v.volumes != q.v.state &&
	    upgrade_check(q.v.state, OBJECT_VOLUME, &e) < 0)
		refuse(&q, 409, "%s", e.msg);
	else if (q.all.count == 0 || q.v.volumes != q.v.state)
		refuse(&q, 404, "no node has a volume %.255s", q.name);
	else
		change(&q);
	if (c->ret->status == 0)
		answer(&q);
	else
		homes_view_end(&q.v, NULL);
}

/* ---- which volume -------------------------------------------------------- */

/* hostname is for a node that was removed. */
static bool
is_on(const struct asked *q, const char *node_id, const char *hostname)
{
	const struct node_object *n = control_match(q->c, OBJECT_NODE, q->on);

	return str_empty(q->on) || str_eq(q->on, node_id) ||
	       str_eq(q->on, str_or(hostname, control_host(&q->v, node_id))) ||
	       (n != NULL && str_eq(n->head.id, node_id));
}

/* A volume that a service uses goes before others of its name. --on cannot tell
 * a reinstalled host from its former node: a move is about the volume that is
 * there, and anything else about one that is away or missing. */
static int
rank_of(struct asked *q, const struct volume_object *o)
{
	const struct node_object *n = homes_node(&q->v, o->node_id);
	bool away = n == NULL || n->status.state == NODE_DOWN ||
		    homes_is_missing(&q->v, o);
	bool meant = away != (q->c->r->op == OP_VOLUME_MOVE);

	return 2 * (claims_current(&q->v, o) != NULL) +
	       (meant && !str_empty(q->on));
}

/* Returns what --on takes for the home of o. */
static const char *
home_word(const struct asked *q, const struct volume_object *o)
{
	for (uint32_t i = 0; i < q->all.count; i++)
		if (q->all.v[i] != o &&
		    str_eq(q->all.v[i]->hostname, o->hostname))
			return arena_printf(q->c->a, "%s (%s)", o->node_id,
					    o->hostname);
	return o->hostname;
}

/* Several that are all gone from the named host are taken one at a time. */
static const struct volume_object *
find_live(struct asked *q)
{
	const struct volume_object *found = NULL;
	const char *hosts = "";
	unsigned count = 0, there = 0;

	for (int rank = 3; rank >= 0 && count == 0; rank--)
		for (uint32_t i = 0; i < q->all.count; i++) {
			const struct volume_object *o = q->all.v[i];

			if (str_empty(o->node_id) ||
			    !is_on(q, o->node_id, o->hostname) ||
			    rank_of(q, o) != rank)
				continue;
			found = o;
			there += homes_node(&q->v, o->node_id) != NULL &&
				 !homes_is_missing(&q->v, o);
			hosts = arena_printf(q->c->a, "%s%s%s", hosts,
					     count++ > 0 ? ", " : "",
					     home_word(q, o));
		}
	if (count > 1 && (there > 0 || str_empty(q->on)))
		return refuse(q, 409, "%s exists on %s: choose one with --on",
			      stay_word(q->name, q->c->a), hosts);
	if (count == 0 && !str_empty(q->on))
		return refuse(q, 404, "node %.255s has no %s", q->on,
			      stay_word(q->name, q->c->a));
	return count > 0 ? found
			 : refuse(q, 404, "no node has a live copy of %s",
				  stay_word(q->name, q->c->a));
}

static bool
is_at_rest(struct asked *q, const struct volume_object *o)
{
	if (homes_move_of(&q->v, o->head.id) != NULL)
		refuse(q, 409,
		       "volume %s is moving: wait, or end that with \"swarm "
		       "volume move --cancel %s\"",
		       o->name, o->name);
	return q->c->ret->status == 0;
}

/* ---- move ---------------------------------------------------------------- */

static void
cancel(struct asked *q, const struct volume_object *o)
{
	const struct volume_move *m = homes_move_of(&q->v, o->head.id);

	if (m == NULL || m->phase == MOVE_COMMITTED) {
		refuse(q, 409, "volume %s is not moving: it is on %s", o->name,
		       o->hostname);
		return;
	}
	move_fail(&q->v, m, MOVE_CANCELLED);
	q->text = arena_printf(q->c->a, "volume %s stays on %s", o->name,
			       o->hostname);
}

static const char *
hindrance(struct asked *q, const struct cargo *c, const struct node_object *to)
{
	const char *why = cargo_obstacle(&q->v, c);

	for (uint32_t i = 0; i < c->volumes.count && why == NULL; i++)
		if (homes_move_of(&q->v, c->volumes.v[i]->head.id) != NULL)
			why = arena_printf(q->c->a, "volume %s is moving",
					   c->volumes.v[i]->name);
	return why != NULL ? why : cargo_refusal(&q->v, c, to);
}

static void
begin_move(struct asked *q, const struct volume_object *o,
	   const struct node_object *to)
{
	const char *why = "its node was removed";
	struct volume_move *m;
	struct cargo c;

	if (homes_node(&q->v, o->node_id) != NULL) {
		cargo_find(&q->v, o, &c);
		why = hindrance(q, &c, to);
	}
	if (why != NULL) {
		refuse(q, 409, "cannot move %s to %s: %s",
		       stay_word(o->name, q->c->a), node_name(to), why);
		q->c->ret->later = homes_awaits_report(&q->v, o->node_id) ||
				   homes_awaits_report(&q->v, to->head.id);
		return;
	}
	m = cargo_send(&q->v, &c, to, q->c->env->rand_state);
	m->asked = true;
	q->move = m->head.id;
}

/* A host that was installed anew has the name of its former node, which stays
 * while it has volumes. Returns NULL after a reply. */
static const struct node_object *
find_target(struct asked *q, const char *ref)
{
	const struct node_object *found = NULL;
	unsigned count = 0;

	state_each (struct node_object, n, q->v.state, OBJECT_NODE) {
		if (n->status.state == NODE_DOWN || !str_eq(node_name(n), ref))
			continue;
		found = n;
		count++;
	}
	return count == 1 ? found : control_find(q->c, OBJECT_NODE, ref);
}

/* A repeated request gets the ID of the move that is under way. */
static void
move(struct asked *q)
{
	const struct volume_object *o = find_live(q);
	const struct volume_move *m;
	const struct node_object *to;

	if (o == NULL)
		return;
	if (request_query_bool(q->c->r, "cancel")) {
		cancel(q, o);
		return;
	}
	to = find_target(q, request_query(q->c->r, "to"));
	m = homes_move_of(&q->v, o->head.id);
	if (to == NULL)
		return;
	if (m != NULL && str_eq(m->to, to->head.id))
		q->move = m->head.id;
	else if (!is_at_rest(q, o))
		return;
	else if (str_eq(o->node_id, to->head.id))
		q->text =
			arena_printf(q->c->a, "%s is on %s already",
				     stay_word(o->name, q->c->a), o->hostname);
	else
		begin_move(q, o, to);
}

void
control_volume_move(struct control *c)
{
	decide(c, move);
}

/* ---- abandon ------------------------------------------------------------- */

/* Returns a service that can stay with o, while its constraints keep another
 * user of o away; or NULL. */
static const struct service *
keeper_of(struct asked *q, const struct volume_object *o)
{
	const struct node_object *n = homes_node(&q->v, o->node_id);

	if (n == NULL || n->status.state != NODE_READY ||
	    homes_is_missing(&q->v, o))
		return NULL;
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *s =
			claim_current(&q->v, o, &o->claims.v[i]);

		if (s != NULL && stay_suits(&s->spec.task, n) &&
		    claims_apart(&q->v, o, s) != NULL)
			return s;
	}
	return NULL;
}

static void
leave_to(struct asked *q, const struct volume_object *o,
	 const struct service *keeper)
{
	struct volume_object *to = homes_edit(&q->v, o);

	q->text = arena_printf(
		q->c->a,
		"service %s goes on without %s of %s; service %s keeps it",
		claims_apart(&q->v, o, keeper)->spec.name,
		stay_word(o->name, q->c->a), o->hostname, keeper->spec.name);
	claims_drop_apart(&q->v, to, keeper);
	to->news = (struct volume_news){ VOLUME_ABANDONED, q->v.now.wall_ns,
					 .from = to->hostname };
}

static void
abandon(struct asked *q)
{
	const struct volume_object *o = find_live(q);
	const char *it = stay_word(q->name, q->c->a), *rest = "";

	if (o == NULL || !is_at_rest(q, o))
		return;
	if (keeper_of(q, o) != NULL) {
		leave_to(q, o, keeper_of(q, o));
		return;
	}
	if (o->claims.count == 0 && homes_fact(&q->v, o) != NULL &&
	    homes_node(&q->v, o->node_id)->status.state == NODE_READY) {
		refuse(q, 409,
		       "no service is held by %s on %s: to delete it, use "
		       "\"swarm volume rm\"",
		       it, o->hostname);
		return;
	}
	if (o->kind == VOLUME_PLAIN && !homes_is_missing(&q->v, o))
		rest = arena_printf(
			q->c->a,
			"; its data stays there, and \"swarm volume "
			"promote %s --on %s\" returns to it",
			o->name, o->hostname);
	q->text = arena_printf(q->c->a, "services go on without %s of %s%s", it,
			       o->hostname, rest);
	(void)volume_leave_home(homes_edit(&q->v, o), VOLUME_ABANDONED,
				q->v.now.wall_ns);
}

void
control_volume_abandon(struct control *c)
{
	decide(c, abandon);
}

/* ---- former copies ------------------------------------------------------- */

struct former {
	const struct volume_object *o;
	const struct volume_copy *copy; /* the latest that was asked for */
	unsigned count;
};

static struct former
find_former(struct asked *q)
{
	struct former ret = { 0 };
	const bool deleted = q->c->r->op == OP_VOLUME_UNDELETE ||
			     request_query_bool(q->c->r, "deleted");
	uint64_t epoch = 0;

	if (!str_to_u64(str_or(request_query(q->c->r, "epoch"), "0"), &epoch))
		return ret;
	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_object *o = q->all.v[i];

		for (uint32_t k = 0; k < o->copies.count; k++) {
			const struct volume_copy *c = &o->copies.v[k];

			if (c->expired || !is_on(q, c->node_id, NULL) ||
			    (epoch != 0 && c->epoch != epoch) ||
			    (q->meant != NULL && q->meant != o) ||
			    (deleted && !c->is_deleted))
				continue;
			if (ret.count++ == 0 || c->left_at > ret.copy->left_at)
				ret = (struct former){ o, c, ret.count };
		}
	}
	if (deleted) /* several may have the same node and epoch */
		ret.count = ret.count > 0;
	return ret;
}

static const char *
list_ids(const struct asked *q, const struct volume_copy *like)
{
	char when[TIME_TEXT_MAX];
	const char *all = "";

	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_copy *c =
			volume_copy_on(q->all.v[i], like->node_id, like->epoch);

		if (c == NULL)
			continue;
		time_format(c->left_at / NS_PER_S * NS_PER_S, when);
		all = arena_printf(q->c->a, "%s%s %s (left %s)", all,
				   *all != '\0' ? " or" : "",
				   q->all.v[i]->head.id, when);
	}
	return all;
}

static bool
is_one(struct asked *q, struct former f)
{
	if (f.count == 0)
		refuse(q, 404,
		       "there is no such former copy of volume %s: see \"swarm "
		       "volume ls --all\"",
		       q->name);
	else if (f.count > 1 && !str_empty(q->on) &&
		 !str_empty(request_query(q->c->r, "epoch")))
		refuse(q, 409,
		       "several volumes %s have left such a copy: in the place "
		       "of the name, give%s",
		       q->name, list_ids(q, f.copy));
	else if (f.count > 1)
		refuse(q, 409,
		       "volume %s has %u former copies: choose one with --on "
		       "and --epoch, as \"swarm volume ls --all\" shows them",
		       q->name, f.count);
	return f.count == 1;
}

static void
discard(struct asked *q)
{
	struct former f = find_former(q);
	const struct node_object *n;
	struct volume_copy *c;

	if (!is_one(q, f))
		return;
	c = volume_copy_on(homes_edit(&q->v, f.o), f.copy->node_id,
			   f.copy->epoch);
	c->expired = true;
	c->given_up = false;
	if (f.o->loss != NULL && f.o->loss->at == c->left_at)
		((struct volume_object *)homes_edit(&q->v, f.o))->loss = NULL;
	n = homes_node(&q->v, c->node_id);
	if (n != NULL && n->status.state != NODE_READY)
		q->text = arena_printf(q->c->a,
				       "node %s deletes it when it is back",
				       node_name(n));
}

void
control_volume_discard(struct control *c)
{
	decide(c, discard);
}

/* ---- promote ------------------------------------------------------------- */

static bool
may_run_on(struct asked *q, const struct service *s, const char *node_id)
{
	const struct node_object *n = homes_node(&q->v, node_id);

	return s != NULL && n != NULL && stay_suits(&s->spec.task, n);
}

/* Replicas that have each their own volume keep it, unless it is missing on the
 * same node. So do services that constraints keep from the winner's, unless
 * they have no data and may run on its node. */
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
 * may run on its node come first, since they keep those away that may not. */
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
		    is_at_rest(q, o))
			take_claims_of(q, o, id);
	}
}

static void
promote_live(struct asked *q, const struct volume_object *o)
{
	struct volume_object *to = homes_edit(&q->v, o);

	if (identity_is_wrong(&q->v, o) && is_at_rest(q, o))
		identity_accept(&q->v, o);
	take_claims(q, o->head.id, o->node_id);
	to->claimed_at = q->v.now.wall_ns;
	to->news =
		(struct volume_news){ VOLUME_PROMOTED, .at = to->claimed_at };
	q->text = arena_printf(q->c->a, "services use %s of %s",
			       stay_word(o->name, q->c->a), o->hostname);
}

static const char *
why_not_revived(struct asked *q, struct former f, const struct node_object *n)
{
	const struct volume_object *there =
		homes_at(&q->v, q->name, n->head.id);

	if (n->status.state != NODE_READY)
		return "the node is down";
	if (!homes_marks(&q->v, n->head.id))
		return "the node has not listed its volumes yet";
	if (there != NULL && there != f.o && there->claims.count == 0)
		return "the node has another volume of that name: remove that "
		       "first";
	return NULL;
}

static void
promote_former(struct asked *q, struct former f)
{
	const struct node_object *n = homes_node(&q->v, f.copy->node_id);
	const char *why =
		n != NULL ? why_not_revived(q, f, n) : "it was removed";
	struct volume_object *to;
	char age[TIME_TEXT_MAX];

	if (why != NULL)
		refuse(q, 409, "cannot use the copy of volume %s on %s: %s",
		       q->name, control_host(&q->v, f.copy->node_id), why);
	if (why != NULL || !is_at_rest(q, f.o))
		return;
	take_claims(q, f.o->head.id, n->head.id);
	to = homes_edit(&q->v, f.o);
	duration_format((q->v.now.wall_ns - f.copy->left_at) / NS_PER_S *
				NS_PER_S,
			age);
	q->text = arena_printf(q->c->a,
			       "services use volume %s of %s, as it was %s ago",
			       q->name, node_name(n), age);
	if (volume_leave_home(to, VOLUME_PROMOTED, q->v.now.wall_ns) != NULL)
		q->text = arena_printf(q->c->a,
				       "%s; what they wrote since stays on %s, "
				       "as a former copy",
				       q->text, to->news.from);
	volume_remove_copy(to, n->head.id, f.copy->epoch);
	volume_set_home(to, n, VOLUME_ARRIVING);
	to->was_epoch = f.copy->epoch;
	to->claimed_at = q->v.now.wall_ns;
	to->news.as_of = f.copy->left_at;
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
		if (is_on(q, o->standbys.v[i].node_id, NULL))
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
		if (!is_at_rest(q, g->volumes.v[i]))
			return;
	if (l.n == NULL) {
		refuse(q, 409,
		       "cannot promote volume %s: %s; to go on without its "
		       "data: \"swarm volume abandon %s --on %s\"",
		       o->name, why, o->name, o->hostname);
		for (uint32_t i = 0; i < o->standbys.count; i++)
			q->c->ret->later |= homes_awaits_report(
				&q->v, o->standbys.v[i].node_id);
		return;
	}
	duration_format(takeover_loss_ns(&q->v, g, &l), loss);
	q->text = arena_printf(q->c->a,
			       "the standby on %s lacks the last %s of volume "
			       "%s; what %s has stays there, as a former copy",
			       node_name(l.n), loss, o->name, o->hostname);
	if (request_query_bool(q->c->r, "dry"))
		return;
	m = takeover_begin(&q->v, g, l.n, q->c->env->rand_state);
	m->asked = true;
	q->move = m->head.id;
}

static bool
names_standby(const struct asked *q, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (volume_standby_follows(o, &o->standbys.v[i]) &&
		    is_on(q, o->standbys.v[i].node_id, NULL))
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
		    is_on(q, m->to, NULL))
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
		refuse(q, 409,
		       "volume %s is on %s, which is up: to go on elsewhere "
		       "without any loss, use \"swarm volume move %s NODE\"",
		       q->name, q->all.v[i]->hostname, q->name);
		return;
	}
	if (request_query_bool(q->c->r, "dry"))
		refuse(q, 400,
		       "--dry-run is only for a standby, and this is none");
	else if (str_empty(q->on))
		refuse(q, 400,
		       "%s has no standby: name the node whose copy is to be "
		       "used, with --on",
		       stay_word(q->name, q->c->a));
	else
		refuse(q, 404, "node %.255s has no copy of %s", q->on,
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

/* A live volume goes before a former copy, unless all services that want it use
 * it already. */
static void
promote(struct asked *q)
{
	bool names_epoch = !str_empty(request_query(q->c->r, "epoch"));
	const struct volume_object *live = NULL;
	struct former f = find_former(q);

	for (uint32_t i = 0; i < q->all.count && !names_epoch; i++) {
		const struct volume_object *o = q->all.v[i];

		if (!str_empty(o->node_id) &&
		    is_on(q, o->node_id, o->hostname) &&
		    (identity_is_wrong(&q->v, o) ||
		     (!homes_is_missing(&q->v, o) &&
		      (f.count == 0 || o->claims.count == 0 || is_awaited(q)))))
			live = o;
	}
	/* The named host may also have the standby of a namesake. */
	if (!names_epoch &&
	    (str_empty(q->on) || live == NULL ||
	     !identity_is_wrong(&q->v, live)) &&
	    promote_standby(q))
		return;
	if (str_empty(q->on) || request_query_bool(q->c->r, "dry") ||
	    (live == NULL && f.count == 0 && !names_epoch))
		refuse_promotion(q);
	else if (live != NULL)
		promote_live(q, live);
	else if (is_one(q, f))
		promote_former(q, f);
}

void
control_volume_promote(struct control *c)
{
	decide(c, promote);
}

static void
undelete(struct asked *q)
{
	const struct former f = find_former(q);

	if (f.count > 0)
		promote_former(q, f);
	else
		refuse(q, 404,
		       "no deleted volume %s is kept: see \"swarm volume ls "
		       "--all\" and \"swarm volume backups %s\"",
		       q->name, q->name);
}

void
control_volume_undelete(struct control *c)
{
	decide(c, undelete);
}
