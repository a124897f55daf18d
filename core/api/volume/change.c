/*
 * change.c - requests that move a volume, abandon it, or delete a former copy.
 */
#include <stdarg.h>

#include "core/api/volume/asked.h"
#include "core/base/json.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/model/text.h"

void *
asked_refuse(struct asked *q, int status, const char *fmt, ...)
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
	if (asked_is_dry(q))
		control_reply_dry_run(c, buf_cstr(&body));
	else if (c->ret->tx.count > 0)
		control_propose(c, 200, buf_cstr(&body));
	else
		control_reply_text(c, buf_cstr(&body));
}

void
asked_decide(struct control *c, void (*change)(struct asked *q))
{
	const char *name = alias_resolve(c->env->state,
					 str_or(c->r->params.name, ""), c->a);
	struct asked q = { c, .name = str_or(path_clean(name, c->a), name),
			   .on = str_or(c->r->params.on, "") };

	control_view(c->env, &q.v);
	if (c->r->params.epoch.set)
		q.meant = homes_get(&q.v, OBJECT_VOLUME, q.name);
	if (q.meant != NULL)
		q.name = q.meant->name;
	q.all = homes_named(&q.v, q.name);
	if (q.all.count == 0)
		asked_refuse(&q, 404, "no node has a volume %.255s", q.name);
	else
		change(&q);
	if (c->ret->status == 0)
		answer(&q);
	else
		homes_view_end(&q.v, NULL);
}

/* ---- which volume -------------------------------------------------------- */

bool
asked_is_on(const struct asked *q, const char *node_id, const char *hostname)
{
	const struct node_object *n = control_match(q->c, OBJECT_NODE, q->on);

	return str_empty(q->on) || str_eq(q->on, node_id) ||
	       str_eq(q->on, str_or(hostname, control_host(&q->v, node_id))) ||
	       (n != NULL && str_eq(n->head.id, node_id));
}

/* A volume that a service uses takes precedence over others of the same name.
 * --on cannot distinguish a reinstalled host from its previous node: a move
 * refers to the volume that is present, and any other request to one that is
 * unreachable or missing. */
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
			    !asked_is_on(q, o->node_id, o->hostname) ||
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
		return asked_refuse(q, 409,
				    "%s exists on %s: choose one with --on",
				    stay_word(q->name, q->c->a), hosts);
	if (count == 0 && !str_empty(q->on))
		return asked_refuse(q, 404, "node %.255s has no %s", q->on,
				    stay_word(q->name, q->c->a));
	return count > 0 ? found
			 : asked_refuse(q, 404, "no node has a live copy of %s",
					stay_word(q->name, q->c->a));
}

bool
asked_may_begin(struct asked *q, const struct volume_object *o,
		enum job_kind kind)
{
	struct err e;

	if (jobs_check(&q->v, jobs_on_volume(&q->v, o->head.id), kind, &e) < 0)
		asked_refuse(q, 409, "%s", e.msg);
	return q->c->ret->status == 0;
}

/* ---- move ---------------------------------------------------------------- */

static void
cancel(struct asked *q, const struct volume_object *o)
{
	const struct volume_move *m = homes_move_of(&q->v, o->head.id);

	if (m == NULL || m->phase == MOVE_COMMITTED) {
		asked_refuse(q, 409, "volume %s is not moving: it is on %s",
			     o->name, o->hostname);
		return;
	}
	move_fail(&q->v, m, MOVE_CANCELLED);
	q->text = arena_printf(q->c->a, "volume %s stays on %s", o->name,
			       o->hostname);
}

static const char *
why_blocked(struct asked *q, const struct cargo *c,
	    const struct node_object *to)
{
	const struct job *busy = cargo_awaits(&q->v, c, JOB_MOVE);
	const char *why = cargo_obstacle(&q->v, c);

	if (why == NULL && busy != NULL)
		why = job_text(busy, q->c->a);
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
		why = why_blocked(q, &c, to);
	}
	if (why != NULL) {
		asked_refuse(q, 409, "cannot move %s to %s: %s",
			     stay_word(o->name, q->c->a), node_name(to), why);
		q->c->ret->later = homes_awaits_report(&q->v, o->node_id) ||
				   homes_awaits_report(&q->v, to->head.id);
		return;
	}
	m = cargo_send(&q->v, &c, to, q->c->env->rand_state);
	m->asked = true;
	q->move = m->head.id;
}

/* A reinstalled host has the same name as its previous node, which is kept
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
	if (q->c->r->params.cancel) {
		cancel(q, o);
		return;
	}
	to = find_target(q, str_or(q->c->r->params.to, ""));
	m = homes_move_of(&q->v, o->head.id);
	if (to == NULL)
		return;
	if (m != NULL && str_eq(m->to, to->head.id))
		q->move = m->head.id;
	else if (!asked_may_begin(q, o, JOB_MOVE))
		return;
	else if (str_eq(o->node_id, to->head.id))
		q->text =
			arena_printf(q->c->a, "%s is already on %s",
				     stay_word(o->name, q->c->a), o->hostname);
	else
		begin_move(q, o, to);
}

void
control_volume_move(struct control *c)
{
	asked_decide(c, move);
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
		"service %s continues without %s of %s; service %s keeps it",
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

	if (o == NULL || !asked_may_begin(q, o, JOB_CHOICE))
		return;
	if (keeper_of(q, o) != NULL) {
		leave_to(q, o, keeper_of(q, o));
		return;
	}
	if (o->claims.count == 0 && homes_fact(&q->v, o) != NULL &&
	    homes_node(&q->v, o->node_id)->status.state == NODE_READY) {
		asked_refuse(q, 409,
			     "no service needs %s on %s: to delete it, use "
			     "\"swarm volume rm\"",
			     it, o->hostname);
		return;
	}
	if (o->kind == VOLUME_PLAIN && !homes_is_missing(&q->v, o))
		rest = arena_printf(
			q->c->a,
			"; its data stays there, and \"swarm volume promote %s "
			"--on %s\" switches back to it",
			shell_word_show(q->c->a, o->name), o->hostname);
	q->text = arena_printf(q->c->a, "services continue without %s of %s%s",
			       it, o->hostname, rest);
	(void)volume_leave_home(homes_edit(&q->v, o), VOLUME_ABANDONED,
				q->v.now.wall_ns);
}

void
control_volume_abandon(struct control *c)
{
	asked_decide(c, abandon);
}

/* ---- former copies ------------------------------------------------------- */

struct former
asked_find_former(struct asked *q)
{
	struct former ret = { 0 };
	const bool deleted =
		q->c->r->op == OP_VOLUME_UNDELETE || q->c->r->params.deleted;
	const uint64_t epoch = q->c->r->params.epoch.v;

	for (uint32_t i = 0; i < q->all.count; i++) {
		const struct volume_object *o = q->all.v[i];

		for (uint32_t k = 0; k < o->copies.count; k++) {
			const struct volume_copy *c = &o->copies.v[k];

			if (c->expired || !asked_is_on(q, c->node_id, NULL) ||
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

bool
asked_is_one(struct asked *q, struct former f)
{
	if (f.count == 0)
		asked_refuse(q, 404,
			     "there is no such previous primary copy of volume "
			     "%s: see \"swarm volume ls --all\"",
			     q->name);
	else if (f.count > 1 && !str_empty(q->on) && q->c->r->params.epoch.set)
		asked_refuse(q, 409,
			     "several volumes named %s have such a copy: "
			     "instead of the name, specify one of these IDs:%s",
			     q->name, list_ids(q, f.copy));
	else if (f.count > 1)
		asked_refuse(q, 409,
			     "volume %s has %u previous primary copies: choose "
			     "one with --on and --epoch, as listed by \"swarm "
			     "volume ls --all\"",
			     q->name, f.count);
	return f.count == 1;
}

static void
discard(struct asked *q)
{
	struct former f = asked_find_former(q);
	const struct node_object *n;
	struct volume_copy *c;

	if (!asked_is_one(q, f))
		return;
	c = volume_copy_on(homes_edit(&q->v, f.o), f.copy->node_id,
			   f.copy->epoch);
	c->expired = true;
	c->given_up = false;
	if (f.o->loss != NULL && f.o->loss->at == c->left_at)
		((struct volume_object *)homes_edit(&q->v, f.o))->loss = NULL;
	n = homes_node(&q->v, c->node_id);
	if (n != NULL && n->status.state != NODE_READY)
		q->text = arena_printf(
			q->c->a, "node %s will delete it when it comes back",
			node_name(n));
}

void
control_volume_discard(struct control *c)
{
	asked_decide(c, discard);
}
