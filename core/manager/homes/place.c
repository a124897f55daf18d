/*
 * place.c - places a task that has mounts: with its data (stay.h), or else
 * where its paths exist. Such a task waits for its home, unless it may continue
 * without its data.
 */
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/drain.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/folder.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/foreign.h"
#include "core/manager/homes/gather.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/together.h"
#include "core/manager/node_grace.h"
#include "core/manager/scheduler/group.h"
#include "core/model/follower.h"
#include "core/model/naming.h"

/* How long to wait for the nodes' answers. After that, a node that has not
 * answered about a path is skipped, and a node that has not listed its volumes
 * is named. */
#define ANSWER_MS 2000

struct placing {
	struct controllers *m;
	struct plan *p;
	struct homes_view *v;
	struct draft *d;
	struct stay stay;
	struct stay
		given_up; /* before it left its home; no anchor: it did not */
	struct group g;
	const struct task *owner; /* of a follower */
	struct followers_needs followers;
};

static void
wake_at(struct placing *w, uint64_t at_ms)
{
	w->m->schedule_ms = min_u64(w->m->schedule_ms, at_ms);
}

/* ---- holds --------------------------------------------------------------- */

bool
homes_is_sole(struct homes_view *v, const struct service *s, uint64_t slot,
	      const struct volume_object *o)
{
	if (source_writes_shared(&s->spec.labels))
		return false;
	for (uint32_t i = 0; o != NULL && i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];

		if (c->slot != slot && c->slot != 0 &&
		    str_eq(c->service, s->spec.name) &&
		    claim_current(v, o, c) != NULL)
			return false;
	}
	return true;
}

void
homes_hold(struct homes_view *v, struct task *t, const struct source *src,
	   const struct volume_object *o)
{
	const struct service *s =
		state_get(v->state, OBJECT_SERVICE, t->service_id);
	const char *name = source_name(src, s, t->slot,
				       homes_node(v, t->node_id), &v->arena);
	struct arena *a = object_arena(t);
	struct hold *h = NULL;

	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name))
			h = &t->holds.v[i];
	if (h == NULL)
		h = array_add(&t->holds, a);
	*h = (struct hold){ .name = arena_strdup(a, name) };
	h->sole = src->writes && homes_is_sole(v, s, t->slot, o);
	if (o == NULL)
		return;
	h->id = arena_strdup(a, o->head.id);
	h->epoch = o->epoch;
	h->exists = o->kind == VOLUME_FOLDER && o->state == VOLUME_THERE;
}

/* Returns the volume that the tie has on the node, which gets it if it has no
 * home yet. Returns NULL if the source does not tie the task on that node. */
static const struct volume_object *
settle(struct placing *w, const struct tie *t, const struct node_object *n)
{
	const char *name =
		source_name(t->src, w->stay.s, w->stay.slot, n, &w->v->arena);
	const struct volume_object *o =
		t->volume != NULL
			? homes_get(w->v, OBJECT_VOLUME, t->volume->head.id)
			: NULL;
	struct volume_object *to;

	if (o != NULL && !str_empty(o->node_id))
		return o;
	if (o != NULL && (o->kind == VOLUME_FOLDER || !str_eq(o->name, name))) {
		claim_drop(w->v, o, w->stay.s->spec.name, t->slot);
		o = NULL;
	}
	if (o == NULL) {
		o = homes_at(w->v, name, n->head.id);
		if (o != NULL && !homes_is_missing(w->v, o))
			return o;
		if (!homes_is_local(w->v, name, n->head.id))
			return NULL;
		o = homes_new_volume(
			w->v, homes_new_id(w->v, w->m->rand_state), name,
			t->src->folder ? VOLUME_FOLDER : VOLUME_PLAIN, 1);
	}
	to = homes_edit(w->v, o);
	volume_set_home(to, n, VOLUME_NEW);
	homes_note_preview(to, w->stay.s);
	claims_drop_apart(w->v, to, w->stay.s);
	return to;
}

static bool
has_other_claims(struct placing *w, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if ((!str_eq(o->claims.v[i].service, w->stay.s->spec.name) ||
		     o->claims.v[i].slot != w->stay.slot) &&
		    claim_current(w->v, o, &o->claims.v[i]) != NULL)
			return true;
	return false;
}

/* A volume that only this task uses continues with a new epoch, so that its old
 * copy is never mistaken for the current one. Returns the hostname of a volume
 * that stays behind instead, or NULL. */
static const char *
give_up(struct placing *w, struct tie *t, const struct node_object *n)
{
	const struct volume_object *o = NULL;
	struct volume_copy *c;

	for (uint32_t i = 0; i < w->given_up.ties.count; i++)
		if (str_eq(w->given_up.ties.v[i].src->text, t->src->text))
			o = w->given_up.ties.v[i].volume;
	if (o == NULL || !str_eq(o->node_id, w->stay.lost))
		return NULL;
	if (o->kind != VOLUME_PLAIN || t->volume != NULL || t->src->per_node ||
	    stay_is_spread(w->v, w->stay.s, t->src) || has_other_claims(w, o) ||
	    homes_at(w->v, o->name, n->head.id) != NULL) {
		claim_drop(w->v, o, w->stay.s->spec.name, t->slot);
		return o->hostname;
	}
	c = volume_leave_home(homes_edit(w->v, o), VOLUME_EMPTIED,
			      w->p->now.wall_ns);
	c->given_up = true;
	t->volume = o;
	return NULL;
}

static void
take_tie(struct placing *w, struct tie *t, const struct node_object *n)
{
	const char *from = give_up(w, t, n);
	const struct volume_object *o = settle(w, t, n);
	struct volume_object *to;

	if (o == NULL)
		return;
	if (folder_may_start_over(w->v, &w->stay, t)) {
		to = homes_edit(w->v, o);
		volume_set_folder(to, false);
		to->claimed_at = w->p->now.wall_ns;
	}
	claim_add(w->v, o, w->stay.s->spec.name, t->slot);
	if (from != NULL) {
		to = homes_edit(w->v, o);
		to->news = (struct volume_news){
			VOLUME_EMPTIED, w->p->now.wall_ns,
			.from = arena_strdup(object_arena(to), from)
		};
	}
	homes_hold(w->v, plan_edit(w->p, w->d), t->src,
		   homes_get(w->v, OBJECT_VOLUME, o->head.id));
}

/* A global service's task uses whatever volumes its node has. */
static void
hold_global(struct placing *w, const struct node_object *n)
{
	for (uint32_t i = 0; i < w->stay.sources.count; i++) {
		const struct source *src = &w->stay.sources.v[i];
		const char *name =
			source_name(src, w->stay.s, 0, n, &w->v->arena);

		if (src->writes && stay_may_tie(w->v, w->stay.s, src, name) &&
		    homes_is_local(w->v, name, n->head.id))
			homes_hold(w->v, plan_edit(w->p, w->d), src, NULL);
	}
}

static void
assign(struct placing *w, struct sched_node *n, const char *message)
{
	const struct service *s = w->stay.s;

	scheduler_assign(w->m, w->p, w->d, n, message);
	if (w->owner != NULL) {
		struct task *t = plan_edit(w->p, w->d);

		t->owner_id = arena_strdup(object_arena(t), w->owner->head.id);
	}
	if (task_is_one_off(draft_task(w->d)))
		one_off_hold(plan_edit(w->p, w->d), &w->stay);
	if (s == NULL)
		return;
	if (mode_is_per_node(mode_of(&s->spec)))
		hold_global(w, n->object);
	for (uint32_t i = 0; i < w->stay.ties.count; i++)
		take_tie(w, &w->stay.ties.v[i], n->object);
}

/* ---- a task whose node is decided ---------------------------------------- */

const char *
homes_away_text(const struct volume_object *o, const struct node_object *n,
		struct arena *a)
{
	const char *otherwise = arena_printf(
		a, "without its data with \"swarm volume abandon %s --on %s\"",
		shell_word_show(a, o->name), o->hostname);

	if (volume_has_standby(o))
		otherwise = arena_printf(
			a, "on its standby with \"swarm volume promote %s\"",
			shell_word_show(a, o->name));
	return arena_printf(
		a, "waiting for node %s, which has %s: %s, or continue %s",
		o->hostname, stay_word(o->name, a),
		n != NULL && n->status.state == NODE_READY
			? "its disk has failed; repair it"
		: n == NULL || !node_grace_is_silent(n)
			? "it has left the cluster; join it again"
			: "it is down; start it",
		otherwise);
}

/* Returns whether a follower's data is not where its owner is. */
static bool
is_apart(const struct placing *w)
{
	return w->owner != NULL &&
	       !str_eq(w->owner->node_id, w->stay.anchor->node_id);
}

static const char *
apart_text(struct placing *w)
{
	const struct volume_object *o = w->stay.anchor;
	const struct node_object *n = homes_node(w->v, w->owner->node_id);
	const char *there = n != NULL ? node_name(n) : w->owner->node_id;
	struct arena *a = &w->v->arena;
	const char *fact = arena_printf(
		a,
		"%s is on %s, but service %s, whose network it uses, is on %s",
		stay_word(o->name, a), o->hostname, w->owner->service_name,
		there);

	if (o->kind != VOLUME_PLAIN)
		return arena_printf(a, "%s: run that service on %s", fact,
				    o->hostname);
	return arena_printf(
		a, "%s: co-locate them with \"swarm volume move %s %s\"", fact,
		o->name, there);
}

static const char *
refusal_text(struct placing *w, enum refusal r, const struct sched_node *n)
{
	const struct volume_object *o = w->stay.anchor;
	const struct verdict *x = homes_verdict(w->m, o->head.id);
	owned(buf_fini) struct buf why = { 0 };
	struct arena *a = &w->v->arena;

	if (is_apart(w))
		return apart_text(w);
	buf_printf(&why, "waiting for node %s, which has %s: ", o->hostname,
		   stay_word(o->name, a));
	if (r == REFUSED_NOT_READY &&
	    n->object->spec.availability > NODE_ACTIVE)
		buf_printf(&why, "it is %s; run \"swarm node activate %s\"",
			   n->object->spec.availability == NODE_DRAIN
				   ? "drained"
				   : "paused",
			   o->hostname);
	else
		group_explain_one(&w->g, r, n, &why);
	if (x != NULL && x->kind == VERDICT_STAYS)
		buf_printf(&why, "; it cannot move: %s", x->why);
	if ((o->kind == VOLUME_FOLDER && r != REFUSED_NOT_READY) ||
	    homes_is_missing(w->v, o) ||
	    (r == REFUSED_CONSTRAINT && w->stay.s != NULL &&
	     claims_apart(w->v, o, w->stay.s) != NULL))
		buf_printf(&why,
			   "; to continue without it: \"swarm volume abandon "
			   "%s --on %s\"",
			   shell_word_show(&w->v->arena, o->name), o->hostname);
	else if (o->kind == VOLUME_PLAIN &&
		 (x == NULL || x->kind == VERDICT_STOPS))
		buf_printf(&why, "; to move it: \"swarm volume move %s HOST\"",
			   o->name);
	return arena_strdup(a, buf_cstr(&why));
}

/* Returns what the task waits for while one of its volumes moves, or NULL. */
static const struct why *
why_moving(struct placing *w)
{
	const struct node_object *needed =
		folder_needed_node(w->v, w->stay.s, &w->stay.sources);

	for (uint32_t i = 0; i <= w->stay.ties.count; i++) {
		const struct volume_object *o =
			i < w->stay.ties.count ? w->stay.ties.v[i].volume
					       : w->stay.anchor;
		const struct volume_move *m =
			o != NULL ? homes_move_of(w->v, o->head.id) : NULL;
		const struct verdict *x =
			o != NULL ? homes_verdict(w->m, o->head.id) : NULL;
		const struct node_object *n =
			o != NULL ? homes_node(w->v, o->node_id) : NULL;

		if (o != NULL && backups_hold_volume(w->v, o) != NULL)
			return backups_hold_volume(w->v, o);
		if ((m != NULL && m->phase != MOVE_COPYING &&
		     o->epoch != move_item_of(m, o->head.id)->next_epoch) ||
		    (x != NULL && x->kind == VERDICT_MOVES && n != NULL &&
		     (!stay_suits(w->stay.spec, n) ||
		      (needed != NULL && needed != n))))
			return why_new(&w->v->arena, REASON_AWAITS_DATA,
				       "waiting for volume %s to move",
				       o->name);
	}
	return NULL;
}

static bool
may_reschedule(const struct service *s)
{
	return s != NULL &&
	       kvs_get(&s->spec.labels, LABEL_RESCHEDULE_AFTER) != NULL;
}

static bool
may_give_up(struct placing *w)
{
	bool any = false;

	for (uint32_t i = 0; i < w->stay.ties.count; i++)
		if (homes_fails_over(w->stay.ties.v[i].volume))
			return false;
	for (uint32_t i = 0; i < w->stay.ties.count && w->stay.s != NULL; i++) {
		const struct tie *t = &w->stay.ties.v[i];

		if (t->volume == NULL)
			continue;
		if (!stay_is_spread(w->v, w->stay.s, t->src))
			return may_reschedule(w->stay.s);
		any = true;
	}
	return any || may_reschedule(w->stay.s);
}

static uint64_t
room_wait_ms(const struct placing *w)
{
	int64_t made = draft_task(w->d)->head.created_at;
	int64_t left = node_grace_ns(w->m->state, w->stay.s);

	if (made != 0 && made < w->p->now.wall_ns)
		left -= w->p->now.wall_ns - made;
	return left > 0 ? w->m->now_ms + (uint64_t)(left / NS_PER_MS) + 1 : 0;
}

/* n is the home, or NULL. */
static bool
is_away(const struct placing *w, const struct node_object *n)
{
	return n == NULL || n->status.state == NODE_DOWN ||
	       homes_is_on_failed_disk(w->v, w->stay.anchor);
}

/* Returns until when the task waits for a home that refuses it; 0: it continues
 * without its data. n is NULL if the node was removed. */
static uint64_t
wait_ms(struct placing *w, const struct node_object *n, enum refusal r)
{
	const struct verdict *x = homes_verdict(w->m, w->stay.anchor->head.id);

	if (w->stay.lost != NULL || !may_give_up(w))
		return MONO_NEVER;
	if (n == NULL || (x != NULL && x->kind == VERDICT_LEAVES))
		return 0;
	if (n->spec.availability == NODE_DRAIN && n->keeps_volumes)
		return MONO_NEVER;
	if (n->status.state == NODE_DOWN)
		return node_grace_wait_ms(w->m, w->stay.s->head.id, n->head.id);
	if (is_away(w, n))
		return room_wait_ms(w);
	if (x != NULL || n->spec.availability == NODE_DRAIN ||
	    r == REFUSED_CONSTRAINT || !may_reschedule(w->stay.s))
		return MONO_NEVER;
	return room_wait_ms(w);
}

/* The claims come first, so that the volumes can move for the task. Returns
 * false if it gives them up. */
static bool
place_at_home(struct placing *w)
{
	const struct volume_object *o = w->stay.anchor;
	const struct node_object *n = homes_node(w->v, o->node_id);
	struct sched_node *sn = sched_nodes_get(&w->m->nodes, o->node_id);
	const struct verdict *x = homes_verdict(w->m, o->head.id);
	enum refusal r = REFUSED_NOT_READY;
	uint64_t until;

	for (uint32_t i = 0; i < w->stay.ties.count && w->stay.s != NULL; i++)
		if (w->stay.ties.v[i].volume != NULL && w->stay.lost == NULL)
			claim_add(w->v, w->stay.ties.v[i].volume,
				  w->stay.s->spec.name, w->stay.ties.v[i].slot);
	if (n != NULL) {
		w->g.needs.images = NULL; /* it can run nowhere else */
		w->g.needs.despite_drain =
			x != NULL && x->kind <= VERDICT_STAYS;
		group_bar(&w->g, sn, stay_bar(w->v, &w->stay, n));
		if (is_apart(w))
			group_bar(&w->g, sn, "its shared network is not");
		r = group_refuses(&w->g, sn);
	}
	if (r == FITS) {
		group_take_at(&w->g, sn);
		assign(w, sn,
		       "scheduler assigned task to the node with its volumes");
		return true;
	}
	until = wait_ms(w, n, r);
	if (until == 0)
		return false;
	wake_at(w, until);
	scheduler_wait(w->p, w->d,
		       is_away(w, n) ? homes_away_text(o, n, &w->v->arena)
				     : refusal_text(w, r, sn));
	return true;
}

static void
confirm_place(struct placing *w)
{
	struct sched_node *n =
		sched_nodes_get(&w->m->nodes, draft_task(w->d)->node_id);

	if (n == NULL || n->object == NULL)
		return;
	if (w->stay.s != NULL)
		group_bar(&w->g, n, stay_bar(w->v, &w->stay, n->object));
	if (scheduler_fits(w->m, w->p, &w->g, w->d))
		assign(w, n, SCHEDULER_CONFIRMED);
}

/* The owner may have to stay on a drained node. */
static void
place_with_owner(struct placing *w)
{
	struct sched_node *n = sched_nodes_get(&w->m->nodes, w->owner->node_id);
	owned(buf_fini) struct buf why = { 0 };
	enum refusal r;

	if (n == NULL || n->object == NULL)
		return; /* the owner is about to be replaced */
	w->g.needs.images = NULL;
	w->g.needs.despite_drain = true;
	if (sources_any(w->stay.s, w->stay.spec))
		group_bar(&w->g, n, stay_bar(w->v, &w->stay, n->object));
	r = group_refuses(&w->g, n);
	if (r == FITS) {
		group_take_at(&w->g, n);
		assign(w, n,
		       "scheduler assigned task to the node with its network");
		return;
	}
	buf_printf(&why,
		   "waiting for node %s, which has the network of service %s: ",
		   node_name(n->object), w->owner->service_name);
	group_explain_one(&w->g, r, n, &why);
	scheduler_wait(w->p, w->d, buf_cstr(&why));
}

/* ---- a task that is free ------------------------------------------------- */

static bool
is_taken(struct placing *w, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (claim_current(w->v, o, &o->claims.v[i]) != NULL)
			return true;
	return false;
}

/* Returns a node with room that has an unused volume of the task, or NULL. */
static struct sched_node *
with_volume(struct placing *w)
{
	for (uint32_t i = 0; i < w->stay.ties.count; i++) {
		const struct tie *t = &w->stay.ties.v[i];
		struct volumes all = homes_named(
			w->v, source_name(t->src, w->stay.s, w->stay.slot, NULL,
					  &w->v->arena));

		for (uint32_t k = 0; k < all.count && t->volume == NULL; k++) {
			struct sched_node *n = sched_nodes_get(
				&w->m->nodes, str_or(all.v[k]->node_id, ""));

			if (n != NULL && n->of_service == 0 &&
			    !is_taken(w, all.v[k]) &&
			    group_refuses(&w->g, n) == FITS)
				return n;
		}
	}
	return NULL;
}

static struct sched_node *
wanted_back(struct placing *w)
{
	const struct node_object *n =
		w->stay.s != NULL && draft_task(w->d)->relieves
			? drain_wants_back(w->p, w->stay.s, w->stay.slot)
			: NULL;
	struct sched_node *sn;

	if (n == NULL)
		return NULL;
	drain_forget(w->p, n, w->stay.s, w->stay.slot);
	sn = sched_nodes_get(&w->m->nodes, n->head.id);
	return group_refuses(&w->g, sn) == FITS ? sn : NULL;
}

static struct sched_node *
if_it_fits(struct placing *w, const char *node_id)
{
	struct sched_node *n =
		sched_nodes_get(&w->m->nodes, str_or(node_id, ""));

	return n != NULL && group_refuses(&w->g, n) == FITS ? n : NULL;
}

/* A follower's data will be where its owner is, and so must that of its
 * partners. */
static struct sched_node *
with_partner(struct placing *w)
{
	struct sched_node *n = NULL;

	for (uint32_t i = 0; i < w->stay.partners.count && n == NULL; i++)
		n = if_it_fits(w, follow_node_of(w->p, w->stay.partners.v[i]));
	return n;
}

static bool
is_on_host_network(const struct task *t)
{
	return t->slot != 0 && t->spec.networks.count == 1 &&
	       str_eq(t->spec.networks.v[0].target, "host");
}

/* Clients know the only task in the host's network by that host's address. One
 * that could not start there tries another. */
static struct sched_node *
as_before(struct placing *w)
{
	const struct task *t = draft_task(w->d), *found = NULL;
	struct task_span all;

	if (!is_on_host_network(t) || stay_replicas(w->stay.s) != 1)
		return NULL;
	all = state_tasks_of_slot(w->m->state, t->service_id, t->slot);
	for (size_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id) &&
		    (found == NULL || all.v[i]->head.made > found->head.made))
			found = all.v[i];
	/* As long as the old task should run, it holds the ports that the new
	 * task needs. */
	if (found == NULL || found->running_at == 0 ||
	    task_is_wanted(draft_task(plan_track(w->p, found))))
		return NULL;
	return if_it_fits(w, found->node_id);
}

static void
bar_nodes(struct placing *w)
{
	const struct together t = together_find(w->p, &w->stay);

	for (size_t i = 0; i < w->m->nodes.count; i++) {
		const struct sched_node *n = w->m->nodes.v[i];

		if (n->object != NULL)
			group_bar(&w->g, n,
				  stay_bar(w->v, &w->stay, n->object)
					  ?: together_bar(w->v, &t, n->object));
	}
	group_reconsider_image(&w->g);
}

static void
place_anywhere(struct placing *w)
{
	owned(buf_fini) struct buf why = { 0 };
	struct sched_node *n;

	bar_nodes(w);
	follow_add_needs(&w->g, &w->followers);
	n = wanted_back(w);
	if (n == NULL)
		n = with_partner(w);
	if (n == NULL)
		n = if_it_fits(w,
			       succession_node(w->m->state, draft_task(w->d)));
	if (n == NULL)
		n = as_before(w);
	if (n == NULL)
		n = with_volume(w)
			    ?: if_it_fits(w, one_off_home(draft_task(w->d)));
	if (n == NULL)
		n = gather_place(w->p, &w->g, draft_task(w->d));
	if (n == NULL) {
		group_rank(&w->g);
		n = group_next(&w->g);
	}
	if (n != NULL) {
		group_take_at(&w->g, n);
		assign(w, n, SCHEDULER_ASSIGNED);
		return;
	}
	group_explain(&w->g, &why);
	w->m->awaits_allocation |= w->g.needs.net_count > 0;
	scheduler_wait(w->p, w->d, buf_cstr(&why));
}

/* ---- the nodes' answers -------------------------------------------------- */

static bool
owes_path(struct placing *w, const struct node_object *n)
{
	const struct volume_report *r = homes_report(w->v, n->head.id);

	for (uint32_t i = 0; i < w->stay.sources.count; i++) {
		const struct source *src = &w->stay.sources.v[i];
		const char *path = source_name(src, w->stay.s, w->stay.slot, n,
					       &w->v->arena);

		if (src->folder && (w->stay.s != NULL || src->device) &&
		    homes_asks_for(w->m, path) &&
		    (r == NULL || volume_report_path(r, path) == NULL))
			return true;
	}
	return false;
}

/* A volume is new only if no node has it. */
static bool
needs_lists(const struct placing *w)
{
	for (uint32_t i = 0; i < w->stay.ties.count; i++)
		if (!w->stay.ties.v[i].src->folder &&
		    (w->stay.ties.v[i].volume == NULL ||
		     w->stay.ties.v[i].volume->claimed_at == 0))
			return str_empty(draft_task(w->d)->node_id);
	return false;
}

static bool
awaits_answers(struct placing *w)
{
	struct object_span all = state_all(w->m->state, OBJECT_NODE);
	uint64_t until = w->m->homes.asked_ms + ANSWER_MS;
	bool early = w->m->now_ms < until, lists = needs_lists(w);

	for (size_t i = 0; i < all.count && (early || lists); i++) {
		const struct node_object *n = all.v[i];
		bool owes_list =
			lists && homes_report(w->v, n->head.id) == NULL;

		if (n->status.state != NODE_READY ||
		    !(owes_list || (early && owes_path(w, n))))
			continue;
		if (early)
			wake_at(w, until);
		else
			scheduler_wait(w->p, w->d,
				       arena_printf(&w->v->arena,
						    "waiting for node %s to "
						    "report its volumes",
						    node_name(n)));
		return true;
	}
	return false;
}

/* ---- one task ------------------------------------------------------------ */

/* Returns false if the task gives up its home. */
static bool
try_place(struct placing *w)
{
	const struct why *why =
		why_moving(w) ?: why_other(&w->v->arena, w->stay.why);
	bool done = true;

	if (w->stay.anchor == NULL)
		w->followers =
			follow_needs(w->m, w->p, w->stay.s, w->stay.slot);
	group_begin(&w->g, &w->m->nodes, draft_task(w->d), w->p->now);
	if (!str_empty(draft_task(w->d)->node_id) &&
	    foreign_volumes_text(w->v, &w->stay) == NULL)
		confirm_place(w);
	else if (why != NULL)
		scheduler_wait_for(w->p, w->d, why);
	else if (w->stay.anchor != NULL)
		done = place_at_home(w);
	else if (w->owner != NULL)
		place_with_owner(w);
	else
		place_anywhere(w);
	group_end(&w->g);
	return done;
}

/* Returns false if the task is a follower's, and must wait for its owner. */
static bool
find_owner(struct placing *w)
{
	const struct task *t = draft_task(w->d);
	const struct why *why = NULL;

	if (follower_owner(&t->spec) == NULL)
		return true;
	w->owner = follow_owner_of(w->p, t, &why);
	if (w->owner == NULL)
		scheduler_wait_for(w->p, w->d, why);
	return w->owner != NULL;
}

bool
homes_may_hold(struct controllers *m, struct plan *p, const struct task *t)
{
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, str_or(t->service_id, ""));

	return sources_any(s, &t->spec) || homes_gains_unnamed(p, s) ||
	       follower_owner(&t->spec) != NULL || is_on_host_network(t) ||
	       together_name(s) != NULL || !str_empty(t->origin) ||
	       gather_may_get_volume(m->state, s, t) ||
	       (t->relieves && m->homes.returning.count > 0) ||
	       follow_is_tied(&p->homes, t->service_name);
}

void
homes_place(struct controllers *m, struct plan *p, struct draft *d)
{
	const struct task *t = draft_task(d);
	struct placing w = { m, p, &p->homes, .d = d };

	w.stay = (struct stay){ state_get(m->state, OBJECT_SERVICE,
					  str_or(t->service_id, "")),
				&t->spec, .slot = t->slot };
	if (m->homes.due || homes_gains_unnamed(p, w.stay.s)) {
		m->homes.put_off = true;
		return;
	}
	if (w.stay.s == NULL && !str_empty(t->service_id))
		return; /* it is about to be removed */
	if (!find_owner(&w))
		return;
	if (!stay_of_one_off(w.v, t, &w.stay))
		stay_find(w.v, &w.stay);
	if (awaits_answers(&w) || try_place(&w))
		return;
	w.given_up = w.stay;
	w.stay.lost = w.given_up.anchor->node_id;
	stay_find(w.v, &w.stay);
	(void)try_place(&w);
}
