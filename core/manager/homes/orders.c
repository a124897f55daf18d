/*
 * orders.c - what each node should do with its volumes: a function of the
 * committed tables and the nodes' reports.
 */
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/successor.h"
#include "core/manager/pull_auth.h"
#include "core/model/naming.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/verbs.h"
#include "core/protocol/volume/write_tracking.h"
#include "core/state/tags.h"

#define SPARE_HASHES_MAX 256

struct writer {
	struct homes_view view;
	struct arena *a;
	struct volume_orders *by_slot; /* of the scheduler's nodes */
	struct map named;	       /* a volume's name -> a service */
	uint32_t incarnation;	       /* as in struct volume_orders */
	bool awaits_nodes;
};

/* Skips a node that has not reported yet. */
static void
order(struct writer *w, const char *node_id, struct volume_order o)
{
	struct volume_orders *to;

	if (!homes_has_reported(&w->view, node_id))
		return;
	to = &w->by_slot[sched_nodes_get(&w->view.m->nodes, node_id)->slot];
	model_copy(&volume_order_type, &o, w->a, array_push(&to->all, w->a));
}

static void
order_all(struct writer *w, struct addressed_orders some)
{
	for (uint32_t i = 0; i < some.all.count; i++)
		order(w, some.all.v[i].node_id, some.all.v[i].order);
}

/* ---- volumes ------------------------------------------------------------- */

static void
add_named(struct writer *w, const struct service *s, struct sources sources)
{
	for (uint32_t i = 0; i < sources.count; i++)
		(void)map_put(
			&w->named,
			source_name(&sources.v[i], s, 1, NULL, &w->view.arena),
			(void *)(uintptr_t)s);
}

/* A failed update returns to the volumes of the last version that worked. */
static void
add_fallback(struct writer *w, const struct service *s)
{
	if (s->fallback != NULL)
		add_named(
			w, s,
			sources_of(s, &s->fallback->spec.task, &w->view.arena));
}

static void
find_named(struct writer *w)
{
	struct homes_view *v = &w->view;

	state_each (struct service, s, v->state, OBJECT_SERVICE)
		add_fallback(w, s);
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++)
		add_named(w, v->users.v[i]->s, v->users.v[i]->sources);
}

static void
keep_for_users(struct writer *w, const struct volume_object *o,
	       const char *node_id)
{
	const struct service *s = claims_waiting(&w->view, o);
	bool waits = s != NULL;

	for (uint32_t i = 0; i < o->claims.count && s == NULL; i++)
		if (claim_source(&w->view, o, &o->claims.v[i]) != NULL)
			s = homes_user(&w->view, o->claims.v[i].service)->s;
	if (s == NULL && o->kind != VOLUME_FOLDER)
		s = map_get(&w->named, o->name);
	if (s != NULL)
		order(w, node_id, order_keep(o->name, s->spec.name, waits));
}

static void
order_protection(struct writer *w, const struct volume_object *o)
{
	struct volume_orders *to;

	if (!homes_has_reported(&w->view, o->node_id) ||
	    !homes_is_protected(&w->view, o))
		return;
	to = &w->by_slot[sched_nodes_get(&w->view.m->nodes, o->node_id)->slot];
	*array_push(&to->protected, w->a) = arena_strdup(w->a, o->name);
}

/* A copy that has lost is never taken for a new volume. */
static bool
may_take(const struct writer *w, const struct volume_object *o,
	 const struct volume_fact *f)
{
	const struct volume_object *owner =
		homes_get(&w->view, OBJECT_VOLUME, f->id);

	if (owner == NULL || !str_eq(owner->name, f->name))
		return true;
	return owner != o && owner->epoch == f->epoch &&
	       !str_eq(owner->node_id, o->node_id);
}

static void
order_live(struct writer *w, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(&w->view, o);
	struct kvs labels = { 0 };

	if (homes_is_missing(&w->view, o))
		return;
	if (o->state == VOLUME_ARRIVING) {
		if (o->was_epoch != o->epoch)
			order(w, o->node_id,
			      order_mark(o, o->head.id, o->was_epoch));
		order(w, o->node_id, order_revive(o));
		return;
	}
	/* Without settings, the first task describes it, and may give options.
	 */
	if (protection_remove(&o->own_labels, &w->view.arena).count <
	    o->own_labels.count)
		labels = o->own_labels;
	if (o->state == VOLUME_NEW)
		order(w, o->node_id, order_make(o, labels));
	if (f != NULL && !str_eq(f->id, o->head.id) && may_take(w, o, f))
		order(w, o->node_id, order_mark(o, f->id, f->epoch));
}

/* A rehearsal creates an identical-looking copy of any volume that has
 * backups. */
static bool
is_tracked(struct writer *w, const struct volume_object *o)
{
	if (o->kind == VOLUME_FOLDER)
		return o->state == VOLUME_THERE &&
		       homes_asks_for(w->view.m, o->name);
	return o->kind == VOLUME_PLAIN &&
	       (o->claims.count > 0 || o->labels.count > 0 ||
		!str_empty(o->lineage) || map_get(&w->named, o->name) != NULL ||
		series_of_volume(w->view.state, o) != NULL);
}

static void
order_tracking(struct writer *w, const struct volume_object *o,
	       const char *node_id)
{
	const struct tracked t = {
		o->name,
		o->head.id,
		o->epoch,
		o->lineage,
		.is_open = w->awaits_nodes && !str_empty(o->lineage),
		.is_elsewhere = !str_eq(node_id, o->node_id),
		.needs_mark = identity_needs_mark(&w->view, o)
	};
	struct volume_orders *to;

	if (!homes_has_reported(&w->view, node_id) || !is_tracked(w, o))
		return;
	to = &w->by_slot[sched_nodes_get(&w->view.m->nodes, node_id)->slot];
	to->incarnation = w->incarnation;
	model_copy(&tracked_type, &t, w->a, array_push(&to->tracked, w->a));
}

/* Such a node may be the home, which has joined again with a disk that was
 * reverted to a snapshot. A global task could start there before the node has
 * reported. */
static bool
is_homes_namesake(const struct volume_object *o, const struct node_object *n)
{
	return n != NULL && o->kind == VOLUME_PLAIN && !str_empty(o->lineage) &&
	       str_eq(node_name(n), o->hostname) &&
	       !str_eq(n->head.id, o->node_id);
}

static void
order_namesakes(struct writer *w, const struct volume_object *o)
{
	state_each (struct node_object, n, w->view.state, OBJECT_NODE)
		if (is_homes_namesake(o, n))
			order_tracking(w, o, n->head.id);
}

static void
order_volume(struct writer *w, const struct volume_object *o)
{
	keep_for_users(w, o, o->node_id);
	order_protection(w, o);
	if (o->kind == VOLUME_FOLDER)
		return;
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];
		struct copy_name loser = copy_name_live(o);

		loser.epoch = c->epoch;
		order(w, c->node_id, order_retire(loser, 0));
		loser.role = COPY_FORMER;
		if (c->expired)
			order(w, c->node_id, order_drop(loser));
		else if (c->comparison == COMPARISON_DUE)
			order_all(w, successor_order_former(&w->view, o, c));
	}
	if (o->state != VOLUME_THERE)
		order_live(w, o);
}

/* ---- what moves and removals have left ----------------------------------- */

static bool
is_invalidated(const struct writer *w, const char *node_id,
	       const struct volume_fact *f, const struct volume_move *m)
{
	return m->phase == MOVE_DONE && f->role == COPY_INCOMING &&
	       volume_report_is_invalidated(homes_report(&w->view, node_id),
					    f->move, f->id, f->epoch);
}

/* A disk that was reverted to a snapshot may bring back a deleted volume, as
 * the source of a finished move. */
static bool
was_adopted_sealed(const struct writer *w, const char *node_id,
		   const struct volume_fact *f, const struct volume_move *m)
{
	const struct volume_object *o =
		homes_get(&w->view, OBJECT_VOLUME, f->id);

	return m->phase == MOVE_DONE && f->role == COPY_LIVE && o != NULL &&
	       o->state == VOLUME_THERE && o->epoch == f->epoch &&
	       str_eq(o->node_id, node_id);
}

/* The record of a removal distinguishes a user's new volume from an outdated
 * disk. */
static bool
needs_note(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(v, o);

	return homes_is_missing(v, o) ||
	       (o->state == VOLUME_THERE && f != NULL && str_empty(f->id));
}

static void
order_fact(struct writer *w, const char *node_id, const struct volume_fact *f)
{
	const struct volume_move *m = homes_get(&w->view, OBJECT_MOVE, f->move);
	const struct copy_name copy = copy_name_of(f);
	const struct volume_object *o;

	if (f->role == COPY_DELETED) {
		o = homes_get(&w->view, OBJECT_VOLUME, f->id);
		if (o == NULL || !str_eq(o->node_id, node_id) ||
		    !needs_note(&w->view, o))
			order(w, node_id, order_drop(copy));
	} else if (m != NULL && (m->phase == MOVE_FAILED ||
				 is_invalidated(w, node_id, f, m) ||
				 was_adopted_sealed(w, node_id, f, m))) {
		order(w, node_id,
		      f->role == COPY_INCOMING ? order_drop(copy)
					       : order_unseal(copy));
	} else if (m != NULL && m->phase >= MOVE_COMMITTED &&
		   f->role != COPY_LIVE && move_item_of(m, f->id) != NULL) {
		order(w, node_id,
		      order_retire(copy, move_item_of(m, f->id)->next_epoch));
	}
}

/* A host that has rejoined becomes the home of its volumes only when its
 * previous node is down. They must not be pruned meanwhile, nor be used by a
 * global service if they are outdated. */
static void
keep_unadopted(struct writer *w, const char *node_id,
	       const struct volume_fact *f)
{
	const struct volume_object *o =
		homes_get(&w->view, OBJECT_VOLUME, f->id);
	struct volumes all;

	if ((o != NULL && str_eq(o->node_id, node_id) &&
	     str_eq(o->name, f->name)) ||
	    homes_at(&w->view, f->name, node_id) != NULL)
		return;
	all = homes_named(&w->view, f->name);
	for (uint32_t i = 0; i < all.count; i++) {
		const bool is_marked =
			volume_fact_is(f, all.v[i]->head.id, all.v[i]->epoch);

		if (is_marked || str_empty(f->id))
			keep_for_users(w, all.v[i], node_id);
		if (is_marked &&
		    !is_homes_namesake(all.v[i], homes_node(&w->view, node_id)))
			order_tracking(w, all.v[i], node_id);
	}
}

static void
order_leftovers(struct writer *w, const char *node_id)
{
	const struct volume_report *r = homes_report(&w->view, node_id);

	for (uint32_t i = 0; r != NULL && i < r->facts.count; i++)
		if (r->facts.v[i].role == COPY_DELETED ||
		    !str_empty(r->facts.v[i].move))
			order_fact(w, node_id, &r->facts.v[i]);
}

static void
keep_all_unadopted(struct writer *w, const char *node_id)
{
	const struct volume_report *r = homes_report(&w->view, node_id);

	for (uint32_t i = 0; r != NULL && i < r->facts.count; i++)
		if (r->facts.v[i].role == COPY_LIVE)
			keep_unadopted(w, node_id, &r->facts.v[i]);
}

/* ---- moves --------------------------------------------------------------- */

static uint64_t
base_epoch(const struct volume_object *o, const char *node_id)
{
	uint64_t epoch = 0;

	for (uint32_t i = 0; o != NULL && i < o->copies.count; i++)
		if (o->copies.v[i].superseded &&
		    str_eq(o->copies.v[i].node_id, node_id))
			epoch = max_u64(epoch, o->copies.v[i].epoch);
	return epoch;
}

static bool
is_sealed(const struct writer *w, const struct volume_move *m,
	  const struct move_item *item)
{
	const struct volume_report *r = homes_report(&w->view, m->from);
	const struct volume_fact *f =
		r != NULL ? volume_report_live(r, item->name) : NULL;

	return f != NULL && str_eq(f->move, m->head.id);
}

static void
order_item(struct writer *w, const struct volume_move *m,
	   const struct move_item *item, const char *addr)
{
	const struct copy_name live = { COPY_LIVE, item->name, item->id,
					item->epoch, m->head.id };
	const struct copy_name incoming = { COPY_INCOMING, item->name, item->id,
					    item->next_epoch, m->head.id };
	const struct copy_source from = {
		m->from, addr, is_sealed(w, m, item),
		.base_epoch = base_epoch(
			homes_get(&w->view, OBJECT_VOLUME, item->id), m->to)
	};

	if (m->way != MOVE_BY_STANDBY)
		order(w, m->from, order_offer(live, m->to, 0));
	if (m->phase == MOVE_STOPPING)
		order(w, m->from, order_seal(live, m->head.id));
	if (m->way != MOVE_BY_STANDBY)
		order(w, m->to, order_receive(incoming, from));
}

static void
order_images(struct writer *w, const struct cargo *c, const char *node_id,
	     const char *move)
{
	struct homes_view *v = &w->view;

	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct passenger *x = &c->passengers.v[i];
		const char *image = cargo_image_for(v, x, node_id);

		if (image != NULL)
			order(w, node_id,
			      order_pull(image,
					 pull_auth_for(v->state, image,
						       x->s->registry_auth,
						       &v->arena),
					 move));
	}
}

static void
order_move(struct writer *w, const struct volume_move *m)
{
	const struct node_object *from = homes_node(&w->view, m->from);
	char addr[NODE_ADDR_MAX] = "";
	struct cargo c;

	if (m->phase >= MOVE_COMMITTED || m->way == MOVE_TAKEOVER ||
	    from == NULL)
		return;
	(void)node_gossip_addr(from, addr);
	for (uint32_t i = 0; i < m->items.count; i++)
		order_item(w, m, &m->items.v[i], addr);
	if (m->phase == MOVE_COPYING && cargo_of_move(&w->view, m, &c))
		order_images(w, &c, m->to, m->head.id);
}

/* ---- standbys ------------------------------------------------------------ */

static struct standby_pace
pace_of(const struct standby_group *g)
{
	const struct protection *p = &g->wants;

	return (struct standby_pace){
		g->id, (uint64_t)(p->every_ns / NS_PER_MS),
		(uint64_t)(p->lease_ns / NS_PER_MS),
		p->is_implied ? (uint64_t)(p->max_pause_ns / NS_PER_MS) : 0,
		p->fails_over ? (uint64_t)(p->max_loss_ns / NS_PER_MS) : 0
	};
}

static bool
is_all_sealed(const struct writer *w, const struct volume_move *m)
{
	for (uint32_t i = 0; m != NULL && i < m->items.count; i++)
		if (!is_sealed(w, m, &m->items.v[i]))
			return false;
	return m != NULL;
}

/* m is a move to the standby, or NULL. A standby that learns of it before the
 * source is sealed checks its whole copy. */
static void
order_rounds(struct writer *w, const struct volume_object *o,
	     const char *node_id, const struct volume_move *m)
{
	const struct volume_copy *base =
		volume_copy_on(o, node_id, base_epoch(o, node_id));
	char addr[NODE_ADDR_MAX] = "";
	struct copy_source from = { o->node_id, addr,
				    .is_sealed = is_all_sealed(w, m) };
	struct copy_name live = copy_name_live(o);
	struct volume_order offer, standby;
	struct standby_group g;

	if (!standbys_group(&w->view, o, &g))
		return;
	if (m != NULL && (from.is_sealed || !m->skips_check))
		live.job_id = m->head.id;
	offer = order_offer(live, node_id,
			    (uint64_t)(g.wants.max_pause_ns / NS_PER_MS));
	offer.every_ms = pace_of(&g).every_ms;
	offer.max_loss_ms = g.wants.is_implied ? pace_of(&g).max_loss_ms : 0;
	offer.may_track =
		write_tracking_is_allowed(state_cluster(w->view.state));
	order(w, o->node_id, offer);
	(void)node_gossip_addr(g.cargo.from, addr);
	if (base != NULL) {
		from.base_epoch = base->epoch;
		from.base_as_of = base->left_at;
	}
	standby = order_standby(live, from, pace_of(&g));
	standby.allows_short_lease =
		g.wants.fails_over && g.wants.has_default_lease;
	order(w, node_id, standby);
	if (str_eq(g.id, o->head.id))
		order_images(w, &g.cargo, node_id, NULL);
}

static void
direct_standby(struct writer *w, const struct volume_object *o,
	       const struct volume_standby *s)
{
	const struct volume_fact *f = standbys_fact(&w->view, o, s->node_id);
	const struct volume_move *m = homes_move_of(&w->view, o->head.id);
	const bool is_target = m != NULL && str_eq(m->to, s->node_id);
	const bool follows = volume_standby_follows(o, s);

	if (follows &&
	    (is_target ? m->way == MOVE_BY_STANDBY : o->state == VOLUME_THERE))
		order_rounds(w, o, s->node_id, is_target ? m : NULL);
	if (f == NULL || !str_empty(f->move))
		return;
	if (!follows && (s->expired || !f->complete))
		order_all(w,
			  successor_order_expired(&w->view, o, s->node_id, f));
	else if (!follows)
		order(w, s->node_id,
		      order_retire(copy_name_of(f),
				   s->epoch > o->epoch ? s->epoch : 0));
	else if (is_target && m->way == MOVE_TAKEOVER)
		order(w, s->node_id, order_seal(copy_name_of(f), m->head.id));
}

/* A guard that these tables do not know may be from a later leader. */
static void
order_standbys(struct writer *w, const struct volume_object *o)
{
	const struct volume_fact *f =
		o->last_guard != 0 ? homes_fact(&w->view, o) : NULL;

	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_standby *s = &o->standbys.v[i];

		direct_standby(w, o, s);
		if (s->guard != 0 && volume_standby_follows(o, s))
			order(w, o->node_id,
			      order_guard(o, s->node_id, s->guard));
	}
	for (uint32_t i = 0; f != NULL && i < f->guards.count; i++) {
		const struct volume_guard *g = &f->guards.v[i];
		const struct volume_standby *s = volume_standby_on(o, g->peer);

		if (g->number <= o->last_guard &&
		    (s == NULL || s->guard != g->number))
			order(w, o->node_id,
			      order_unguard(o, g->peer, g->number));
	}
}

/* ---- all nodes ----------------------------------------------------------- */

static void
order_features(struct writer *w)
{
	struct addressed_orders more = { 0 };

	feature_each (f, volume_orders)
		(*f)->volume_orders(&w->view, &more);
	order_all(w, more);
}

static void
order_volumes(struct writer *w, struct volumes all)
{
	for (uint32_t i = 0; i < all.count; i++) {
		order_volume(w, all.v[i]);
		order_tracking(w, all.v[i], all.v[i]->node_id);
		order_namesakes(w, all.v[i]);
		order_standbys(w, all.v[i]);
	}
}

static void
order_moves(struct writer *w)
{
	state_each (struct volume_move, m, w->view.state, OBJECT_MOVE)
		order_move(w, m);
}

static uint64_t
hash_orders(uint64_t hash, const struct volume_orders *o)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	model_pack(&volume_orders_type, o, &packed);
	return hash_add(hash, packed.p, packed.len);
}

/* The orders for all volumes are many and rarely change, so they are kept. */
static void
write_standing(struct homes *h, struct writer *w)
{
	const struct sched_nodes *nodes = &w->view.m->nodes;
	struct arena *a = w->a;

	arena_wipe(&h->standing_arena);
	w->a = &h->standing_arena;
	find_named(w);
	for (size_t i = 0; i < nodes->count; i++)
		keep_all_unadopted(w, nodes->v[i]->id);
	order_volumes(w, homes_all(&w->view));
	w->a = a;
	for (size_t i = 0; i < nodes->count; i++) {
		struct volume_orders *o = &w->by_slot[nodes->v[i]->slot];
		struct host_volumes *host = nodes->v[i]->volumes;

		if (host == NULL)
			continue;
		host->orders.standing = *o;
		host->orders.standing_hash = hash_orders(HASH_BEGIN, o);
		*o = (struct volume_orders){ 0 };
	}
}

/* ---- whether a standing order has changed -------------------------------- */

/* Takes the orders that w has so far, and remembers their hash under this key.
 * Returns whether it differs from the last one. */
static bool
part_differs(struct homes *h, struct writer *w, const char *key)
{
	uint64_t hash = HASH_BEGIN;
	const struct sched_nodes *nodes = &w->view.m->nodes;
	uint64_t *kept = map_get(&h->hashes, key);

	for (size_t i = 0; i < nodes->count; i++) {
		struct volume_orders *o = &w->by_slot[nodes->v[i]->slot];

		if (o->all.count + o->tracked.count + o->protected.count == 0)
			continue;
		hash = hash_add(hash, nodes->v[i]->id, strlen(nodes->v[i]->id));
		hash = hash_orders(hash, o);
		*o = (struct volume_orders){ 0 };
	}
	if (kept != NULL && *kept == hash)
		return false;
	if (kept == NULL) {
		kept = arena_alloc(&h->hashes_arena, sizeof(*kept));
		(void)map_put(&h->hashes, arena_strdup(&h->hashes_arena, key),
			      kept);
	}
	*kept = hash;
	return true;
}

/* Writes the orders for the volumes of one name. No index has the services that
 * name them by a template, so one may be assumed. */
static void
write_name(struct writer *w, const char *name, bool assumes_user)
{
	static const struct service any;
	struct homes_view *v = &w->view;

	if (assumes_user)
		(void)map_put(&w->named, name, (void *)(uintptr_t)&any);
	tags_each (struct service, s, v->state, SERVICES_MOUNTING, name)
		add_fallback(w, s);
	tags_each (struct service, s, v->state, SERVICES_MOUNTING, name)
		add_named(w, s, sources_of(s, &s->spec.task, &v->arena));
	for (size_t i = 0; i < v->m->nodes.count; i++) {
		const char *id = v->m->nodes.v[i]->id;
		const struct volume_report *r = homes_report(v, id);

		if (r != NULL && volume_report_live(r, name) != NULL)
			keep_unadopted(w, id, volume_report_live(r, name));
	}
	order_volumes(w, homes_named(v, name));
	map_fini(&w->named);
}

static bool
focus_has_news(struct homes *h, struct writer *w)
{
	const struct strings *names = &h->orders_focus.names[FOCUS_VOLUME];
	bool ret = false;

	for (uint32_t i = 0; i < names->count; i++) {
		write_name(w, names->v[i], false);
		write_name(w, names->v[i], true);
		ret |= part_differs(h, w, names->v[i]);
	}
	return ret;
}

/* ---- the orders of each node --------------------------------------------- */

static bool
is_news(struct host_orders *h, const struct volume_orders *o)
{
	const uint64_t was = h->sent_hash;

	h->sent_hash = hash_orders(h->standing_hash, o);
	return h->sent_hash != was;
}

static void
insert_standing(struct volume_orders *o, uint32_t at,
		const struct volume_orders *standing, struct arena *a)
{
	const uint32_t count = standing->all.count;
	struct volume_order *v =
		arena_array(a, o->all.count + count, sizeof(*v));

	for (uint32_t i = 0; i < o->all.count; i++)
		v[i < at ? i : i + count] = o->all.v[i];
	for (uint32_t i = 0; i < count; i++)
		v[at + i] = standing->all.v[i];
	o->all.v = v;
	o->all.count += count;
	o->protected = standing->protected;
	o->tracked = standing->tracked;
	o->incarnation = standing->incarnation;
}

/* A node carries out its orders in sequence: first those of features, then
 * those for leftovers, then the standing orders, then those of moves. So a copy
 * is renamed before it is needed. */
static struct node_orders_list
new_orders(struct controllers *m, struct writer *w)
{
	uint32_t *firsts = arena_array(w->a, m->nodes.count, sizeof(*firsts));
	struct node_orders_list ret = { 0 };

	order_features(w);
	for (size_t i = 0; i < m->nodes.count; i++) {
		order_leftovers(w, m->nodes.v[i]->id);
		firsts[i] = w->by_slot[m->nodes.v[i]->slot].all.count;
	}
	order_moves(w);
	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];
		struct volume_orders *o = &w->by_slot[n->slot];

		o->paths = m->homes.paths;
		if (!homes_has_reported(&w->view, n->id) ||
		    !is_news(&n->volumes->orders, o))
			continue;
		insert_standing(o, firsts[i], &n->volumes->orders.standing,
				w->a);
		*array_push(&ret, w->a) = (struct node_orders){ n->id, o };
	}
	return ret;
}

struct node_orders_list
controllers_volume_orders(struct controllers *m, struct now now,
			  struct arena *a)
{
	struct node_orders_list ret = { 0 };
	struct homes *h = &m->homes;
	struct writer w = { .a = a };

	if (!h->orders_due || backups_only_fetch(m->state))
		return ret;
	h->orders_due = false;
	homes_view_init(&w.view, m->state, m, now);
	map_init(&w.named, m->index.seed);
	w.by_slot = arena_array(a, m->nodes.slot_cap, sizeof(*w.by_slot));
	if (state_cluster(m->state) != NULL)
		w.incarnation = cluster_incarnation(state_cluster(m->state));
	w.awaits_nodes = identity_awaits_nodes(&w.view);
	if (h->orders_focus.is_wide || focus_has_news(h, &w))
		write_standing(h, &w);
	ret = new_orders(m, &w);
	/* It is not known which hashes are outdated, or which names are gone.
	 */
	if ((h->orders_focus.is_wide && ret.count > 0) ||
	    h->hashes.count >
		    state_count(m->state, OBJECT_VOLUME) + SPARE_HASHES_MAX) {
		map_fini(&h->hashes);
		arena_fini(&h->hashes_arena);
	}
	focus_clear(&h->orders_focus);
	map_fini(&w.named);
	homes_view_end(&w.view, NULL);
	return ret;
}
