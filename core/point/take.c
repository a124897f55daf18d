/* take.c - takes a point, and deletes it. Each node copies its volumes at one
 * instant, as for a backup. */
#include <errno.h>
#include <stdlib.h>

#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/snapshot.h"
#include "core/manager/homes/stay.h"
#include "core/manager/update/revision.h"
#include "core/model/naming.h"
#include "core/point/yield.h"
#include "core/state/tags.h"

#define FAILED_KEPT_NS (600 * NS_PER_S) /* for a manually created point */

#define REFRESHED_BYTES_MIN (64U << 20) /* a smaller copy is quickly made */

/* ---- the start ----------------------------------------------------------- */

static int
by_age(const void *x, const void *y)
{
	const struct point *a = *(const struct point *const *)x;
	const struct point *b = *(const struct point *const *)y;

	return a->head.made < b->head.made ? -1 : a->head.made > b->head.made;
}

void
take_sort(struct points *all)
{
	if (all->count > 1)
		qsort(all->v, all->count, sizeof(const void *), by_age);
}

struct points
take_list(const struct state *s, const char *stack, struct arena *a)
{
	struct points ret = { 0 };

	tags_each (struct point, p, s, POINTS_OF_STACK, stack)
		if (p->origin != POINT_FOR_COPY)
			*array_push(&ret, a) = p;
	take_sort(&ret);
	return ret;
}

static void
number_point(struct homes_view *v, struct point *p)
{
	const struct points all = take_list(v->state, p->stack, &v->arena);

	p->number = 1;
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->entry == p->entry)
			p->number = max_u64(p->number, all.v[i]->number + 1);
}

/* Returns the object that a new point writes, too. Each change of the stack
 * writes its newest entry, so an uncommitted change cannot come between the
 * point's specifications and its data. The first change of a stack without a
 * history writes the cluster instead. */
static const struct object *
anchor_of(struct homes_view *v, const char *stack)
{
	const struct entries all = history_entries(v->state, stack, &v->arena);

	return all.count > 0 ? &all.v[all.count - 1]->head
			     : &state_cluster(v->state)->head;
}

/* The number of a deleted point is used again. Its ID is not, or a late request
 * would delete the new point. The anchor alone is not unique: once a stack's
 * history is gone, it is the cluster, which may have an old entry's index. */
static void
choose_id(struct homes_view *v, const struct point *p, char ret[ID_LEN + 1])
{
	history_id(p->stack, anchor_of(v, p->stack)->version.index,
		   p->entry << 32 | p->number, ret);
}

/* A stack that is older than its history gets the entry 1 with its next change.
 */
struct point *
take_new(struct homes_view *v, const struct point *like)
{
	const bool is_described = like->origin == POINT_BEFORE_DEPLOY &&
				  !controllers_has_stack(v->state, like->stack);
	struct point from = *like, *p;
	char id[ID_LEN + 1];

	if (!str_empty(from.stack) && !is_described) {
		from.state = capture_stack(v->state, from.stack, &v->arena);
		from.has_worked = capture_is_settled(v->state, &from.state);
	}
	if (from.head.id == NULL) {
		if (!is_described)
			from.entry = max_u64(
				history_newest(v->state, from.stack), 1);
		number_point(v, &from);
		choose_id(v, &from, id);
		from.head.id = id;
	}
	p = homes_new(v, OBJECT_POINT, from.head.id);
	model_copy(&point_type, &from, object_arena(p), p);
	return p;
}

/* Returns why the live copy cannot be read, or NULL. */
static const char *
obstacle(struct homes_view *v, const struct snapshot *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->volume_id);

	if (o == NULL || o->epoch != s->epoch ||
	    jobs_conflict(jobs_on_volume(v, s->volume_id), JOB_SNAPSHOT, NULL)
		    .is_refused)
		return "is being moved or replaced: try again afterwards";
	if (homes_node(v, s->node_id) == NULL || homes_is_missing(v, o) ||
	    homes_is_on_failed_disk(v, o) || identity_is_wrong(v, o))
		return "is missing: see \"swarm problems\"";
	return NULL;
}

static int
check_source(struct homes_view *v, const struct snapshot *s, struct err *e)
{
	const struct node_object *n = homes_node(v, s->node_id);
	const char *why = obstacle(v, s);

	if (why == NULL && n->status.state == NODE_DOWN)
		why = "is on a node that is down: see \"swarm problems\"";
	return why == NULL ? 0
			   : err_set(e, -EBUSY, "%s %s",
				     stay_word(s->name, &v->arena), why);
}

/* Returns the snapshot of old that s can be made from, or NULL. old may be
 * NULL. A pool's snapshots cost nothing. */
static const struct snapshot *
base_in(struct homes_view *v, const struct point *old, const struct snapshot *s)
{
	struct node_usage u = { 0 };

	(void)controllers_usage_of(v->m, s->node_id,
				   &u); /* or it has no pool */
	if (old == NULL || (u.has_pool && !source_is_path(s->name)))
		return NULL;
	for (uint32_t i = 0; i < old->snapshots.count; i++) {
		const struct snapshot *had = &old->snapshots.v[i];

		if (str_eq(had->volume_id, s->volume_id) &&
		    str_eq(had->node_id, s->node_id) &&
		    data_size(v, had) >= REFRESHED_BYTES_MIN)
			return str_empty(had->id) ? NULL : had;
	}
	return NULL;
}

/* Returns the room that all snapshots need on a node, or 0 unless a volume has
 * outgrown the snapshot that is refreshed for it. */
static uint64_t
room_with_growth(struct homes_view *v, const struct point *old,
		 const struct snapshots *all, const char *node_id)
{
	uint64_t grown = 0, copied = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct snapshot *base = base_in(v, old, &all->v[i]);
		const uint64_t size = data_size(v, &all->v[i]);

		if (!str_eq(all->v[i].node_id, node_id))
			continue;
		if (base == NULL)
			copied += size;
		else
			grown += size - min_u64(size, data_size(v, base));
	}
	return grown > 0 ? grown + copied : 0;
}

/* A refreshed snapshot needs room only for what its volume has grown. */
static int
check_room(struct homes_view *v, const struct point *old,
	   const struct snapshots *all, struct err *e)
{
	struct snapshots copied = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const char *node_id = all->v[i].node_id;
		const uint64_t bytes = room_with_growth(v, old, all, node_id);

		if (base_in(v, old, &all->v[i]) == NULL)
			*array_push(&copied, &v->arena) = all->v[i];
		else if (bytes > 0 && data_check_room(v, node_id, bytes, e) < 0)
			return -ENOSPC;
	}
	return data_check_copies(v, &copied, e);
}

static int
check_sources(struct homes_view *v, const struct snapshots *all, struct err *e)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (check_source(v, &all->v[i], e) < 0)
			return -EBUSY;
	return 0;
}

/* The snapshots of old, which may be NULL, are refreshed where possible. */
static void
begin_with(struct homes_view *v, uint64_t *rand_state, struct point *p,
	   const struct stack_data *data, const struct point *old)
{
	const struct snapshots all = recreated_present(v, p, &data->snapshots);
	struct arena *a = object_arena(p);
	bool refreshes = false;

	for (uint32_t i = 0; i < all.count; i++) {
		struct snapshot s = all.v[i];
		const struct snapshot *base = base_in(v, old, &s);

		s.id = homes_new_id(v, rand_state);
		s.base_id = base != NULL ? base->id : NULL;
		refreshes |= s.base_id != NULL;
		model_copy(&snapshot_type, &s, a, array_add(&p->snapshots, a));
	}
	if (refreshes)
		take_delete(v, old);
	p->uncovered = strings_copy(&data->uncovered, a);
	p->phase = POINT_TAKING;
}

int
take_begin(struct homes_view *v, uint64_t *rand_state, struct point *p,
	   const struct stack_data *data, struct err *e)
{
	const struct point *old =
		str_empty(p->stack) ? NULL : due_displaced(v, p);
	const struct snapshots all = recreated_present(v, p, &data->snapshots);
	const int r = check_sources(v, &all, e) ?: check_room(v, old, &all, e);

	if (r == 0)
		begin_with(v, rand_state, p, data, old);
	return r;
}

struct room_need
take_need(const struct point *p)
{
	return (struct room_need){ .stack = p->origin == POINT_BEFORE_DEPLOY
						    ? p->stack
						    : NULL,
				   .purpose = "a newer restore point",
				   .is_failing = !p->has_worked,
				   .is_urgent = true };
}

/* To refresh a point that has to go anyway is much quicker than a new copy. */
int
take_begin_yielding(struct homes_view *v, uint64_t *rand_state, struct point *p,
		    const struct stack_data *data, struct err *e)
{
	struct points doomed = { 0 };
	const struct snapshots all = recreated_present(v, p, &data->snapshots);
	const struct snapshots sized = data_sized(v, &all, DATA_IS_COPIED);
	const enum room room =
		yield_judge_all(v, take_need(p), &sized, &doomed);
	const struct point *old = due_displaced(v, p);
	struct err ignored;

	if (room == ROOM_IS_FREE || room == ROOM_IS_MISSING)
		return take_begin(v, rand_state, p, data, e);
	if (check_sources(v, &all, e) < 0)
		return -EBUSY;
	if (old == NULL && room == ROOM_COSTS_POINTS &&
	    str_eq(doomed.v[0]->stack, p->stack) &&
	    due_is_automatic(doomed.v[0]))
		old = doomed.v[0];
	p->awaits_room = old == NULL || check_room(v, old, &all, &ignored) < 0;
	begin_with(v, rand_state, p, data, p->awaits_room ? NULL : old);
	return 0;
}

int
take_reserve(struct homes_view *v, const struct point *like, struct point **ret,
	     struct err *e)
{
	int r = 0;

	if (like->origin != POINT_FOR_COPY)
		r = jobs_check(v, jobs_on_stack(v, like->stack), JOB_POINT, e);
	if (r == 0 &&
	    take_list(v->state, like->stack, &v->arena).count >= POINTS_MAX)
		r = err_set(
			e, -EBUSY,
			"stack %s has %d restore points, which is the limit: "
			"delete some by \"swarm stack point rm\"",
			like->stack, POINTS_MAX);
	/* A schedule records its failure as a point, too. */
	if (r == 0 ? like->origin != POINT_BEFORE_DEPLOY
		   : like->origin == POINT_BY_SCHEDULE)
		(void)homes_edit(v, anchor_of(v, like->stack));
	if (r == 0)
		*ret = take_new(v, like);
	return r;
}

int
take_stack(struct homes_view *v, uint64_t *rand_state, const struct point *like,
	   struct point **ret, struct err *e)
{
	const struct stack_data data = data_of_stack(v, like->stack);

	return take_reserve(v, like, ret, e)
		       ?: (like->origin == POINT_BY_HAND
				   ? take_begin_yielding
				   : take_begin)(v, rand_state, *ret, &data, e);
}

/* ---- the phases ---------------------------------------------------------- */

void
take_fail(struct point *p, const char *why)
{
	p->phase = POINT_FAILED;
	p->err = arena_strdup(object_arena(p), why);
	p->stops_deploy = p->origin == POINT_BEFORE_DEPLOY && !p->is_optional;
	if (!p->stops_deploy)
		p->state = (struct stack_state){ 0 };
}

static void
discard_former_copies(struct homes_view *v, const struct point *p)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, s->volume_id);

		if (str_empty(s->id) && o != NULL &&
		    volume_copy_on(o, s->node_id, s->epoch) != NULL)
			identity_discard(
				v, o, volume_copy_on(o, s->node_id, s->epoch));
	}
}

void
take_delete(struct homes_view *v, const struct point *p)
{
	struct point *to = homes_edit(v, p);

	to->phase = POINT_DELETING;
	to->stops_deploy = false;
	to->state = (struct stack_state){ 0 };
	discard_former_copies(v, p);
}

void
take_delete_snapshots(struct homes_view *v, const struct point *p,
		      const char *purpose)
{
	struct point *to = homes_edit(v, p);

	for (uint32_t i = 0; i < to->snapshots.count; i++)
		to->snapshots.v[i].deleted_for =
			arena_strdup(object_arena(to), purpose);
	discard_former_copies(v, p);
}

static struct snapshot_request
request_of(const struct point *p, const struct snapshot *s)
{
	return (struct snapshot_request){
		p->head.id, s->node_id,	 s->volume_id,	       s->name,
		s->epoch,   .id = s->id, .base_id = s->base_id
	};
}

static const char *
failure_of(struct plan *plan, const struct point *p, const struct snapshot *s)
{
	struct homes_view *v = &plan->homes;
	const struct node_object *n = homes_node(v, s->node_id);
	const char *failure = snapshot_failure(v, request_of(p, s));
	const char *word = stay_word(s->name, &v->arena), *why = obstacle(v, s);

	if (why != NULL)
		return arena_printf(&v->arena, "%s %s", word, why);
	if (failure != NULL)
		return arena_printf(&v->arena, "cannot copy %s on %s: %s", word,
				    s->hostname, failure);
	if (n->status.state == NODE_DOWN &&
	    plan_has_lasted(plan, n->down_since, JOB_SILENCE_NS))
		return arena_printf(&v->arena, "%s went down, with %s",
				    s->hostname, word);
	return NULL;
}

/* A node copies its volumes together, so the others have failed with the one
 * that is gone. With new IDs, it begins them again. */
static void
keep_only(struct homes_view *v, struct point *p, const struct snapshots *kept)
{
	struct arena *a = object_arena(p);
	struct snapshots all = { 0 };

	for (uint32_t i = 0; i < kept->count; i++) {
		struct snapshot s = kept->v[i];

		if (snapshot_failure(v, request_of(p, &s)) != NULL)
			s.id = homes_new_id(v, v->m->rand_state);
		model_copy(&snapshot_type, &s, a, array_add(&all, a));
	}
	p->snapshots = all;
}

static void
advance(struct plan *plan, const struct point *p)
{
	struct homes_view *v = &plan->homes;
	const struct snapshots present = recreated_present(v, p, &p->snapshots);
	bool is_whole = true;
	struct point *to;

	if (present.count < p->snapshots.count) {
		keep_only(v, homes_edit(v, p), &present);
		return;
	}
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const char *why = failure_of(plan, p, &p->snapshots.v[i]);

		if (why != NULL) {
			take_fail(homes_edit(v, p), why);
			return;
		}
		is_whole &=
			snapshot_is_taken(v, request_of(p, &p->snapshots.v[i]));
	}
	if (!is_whole)
		return;
	to = homes_edit(v, p);
	to->phase = POINT_READY;
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		to->snapshots.v[i].as_of =
			data_fact(v, &p->snapshots.v[i])->as_of;
		to->snapshots.v[i].base_id = NULL;
	}
}

/* A node that is down deletes its snapshots when it is back. */
static bool
has_left_nothing(const struct homes_view *v, const struct point *p)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];
		const struct volume_report *r = homes_report(v, s->node_id);

		if (str_empty(s->id) || homes_node(v, s->node_id) == NULL)
			continue;
		if (r == NULL || r->cut ||
		    volume_report_copy(r, COPY_POINT, s->id, 0) != NULL ||
		    volume_report_work(r, p->head.id, s->id) != NULL)
			return false;
	}
	return !aside_is_left(v, p);
}

/* A restored cluster has the points of its backup, but not their fills. */
static bool
has_lost_fill(const struct state *s, const struct point *p)
{
	if (p->origin != POINT_FOR_COPY || p->phase != POINT_READY ||
	    p->snapshots.count > 0)
		return false;
	state_each (struct fill, f, s, OBJECT_FILL)
		if (str_eq(f->point_id, p->head.id))
			return false;
	return true;
}

static void
maintain(struct plan *plan, const struct point *p)
{
	struct homes_view *v = &plan->homes;
	const int64_t until = p->head.updated_at + FAILED_KEPT_NS;

	if (aside_forget_deleted(v, p))
		return;
	if (p->phase == POINT_TAKING)
		advance(plan, p);
	else if (has_lost_fill(v->state, p))
		take_delete(v, p);
	else if ((p->phase == POINT_DELETING || p->origin == POINT_FOUND) &&
		 has_left_nothing(v, p))
		homes_delete(v, p);
	else if (p->phase != POINT_FAILED || p->origin != POINT_BY_HAND)
		return;
	else if (v->now.wall_ns >= until)
		take_delete(v, p);
	else
		plan_wake_at(plan, until);
}

/* ---- snapshots on the nodes ---------------------------------------------- */

struct owner {
	const struct point *p; /* NULL: none has the snapshot */
	uint32_t at;
};

static struct owner
owner_of(const struct state *state, const struct volume_fact *f)
{
	const struct point *own =
		state_get(state, OBJECT_POINT, str_or(f->move, ""));

	for (uint32_t i = 0; own != NULL && i < own->snapshots.count; i++)
		if (str_eq(own->snapshots.v[i].id, f->id))
			return (struct owner){ own, i };
	state_each (struct point, p, state, OBJECT_POINT)
		for (uint32_t i = 0; i < p->snapshots.count; i++)
			if (str_eq(p->snapshots.v[i].id, f->id))
				return (struct owner){ p, i };
	return (struct owner){ 0 };
}

/* The tables were restored from a time before the point, or its host has joined
 * again as a new node. */
static void
adopt(struct homes_view *v, const struct node_object *n,
      const struct volume_fact *f)
{
	const struct owner o = owner_of(v->state, f);
	struct snapshot found = { str_or(f->name, "a folder"),
				  .node_id = n->head.id, node_name(n), f->id,
				  .as_of = f->as_of };
	const struct node_object *had;
	struct point *to;

	if (o.p == NULL && homes_get(v, OBJECT_POINT, f->id) == NULL)
		(void)take_new(v,
			       &(struct point){ .head.id = f->id,
						.origin = POINT_FOUND,
						.phase = POINT_READY,
						.snapshots = { &found, 1 } });
	if (o.p == NULL || o.p->phase == POINT_TAKING)
		return;
	had = homes_node(v, o.p->snapshots.v[o.at].node_id);
	if (had != NULL && (had->status.state != NODE_DOWN ||
			    !str_eq(node_name(had), node_name(n))))
		return;
	if (homes_get(v, OBJECT_POINT, o.p->head.id) == NULL)
		return;
	to = homes_edit(v, o.p);
	to->snapshots.v[o.at].node_id =
		arena_strdup(object_arena(to), n->head.id);
}

void
take_step(struct controllers *m, struct plan *p)
{
	state_each (struct point, o, m->state, OBJECT_POINT)
		if (!plan_is_full(p))
			maintain(p, o);
	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct volume_report *r =
			homes_report(&p->homes, n->head.id);

		for (uint32_t i = 0; r != NULL && i < r->facts.count; i++)
			if (r->facts.v[i].role == COPY_POINT &&
			    r->facts.v[i].complete &&
			    n->status.state != NODE_DOWN && !plan_is_full(p))
				adopt(&p->homes, n, &r->facts.v[i]);
	}
}

/* ---- orders and holds ---------------------------------------------------- */

static bool
is_base(const struct state *state, const char *id)
{
	state_each (struct point, p, state, OBJECT_POINT)
		for (uint32_t i = 0;
		     p->phase == POINT_TAKING && i < p->snapshots.count; i++)
			if (str_eq(p->snapshots.v[i].base_id, id))
				return true;
	return false;
}

/* A snapshot that belongs to no point is adopted if it is complete. */
static bool
is_needed(struct homes_view *v, const char *node_id,
	  const struct volume_fact *f)
{
	const struct point *p = owner_of(v->state, f).p;

	(void)node_id;
	return p != NULL ? (p->phase < POINT_FAILED && !data_is_deleted(p)) ||
				   is_base(v->state, f->id)
			 : f->complete;
}

void
take_orders(struct homes_view *v, struct addressed_orders *to)
{
	snapshot_drop_all_but(v, COPY_POINT, is_needed, to);
	state_each (struct point, p, v->state, OBJECT_POINT)
		for (uint32_t i = 0;
		     p->phase == POINT_TAKING && i < p->snapshots.count; i++) {
			struct snapshot_request w =
				request_of(p, &p->snapshots.v[i]);

			if (!p->awaits_room && !carry_delays(v->state, p, &w))
				snapshot_order(v, w, to);
		}
}

static bool
has_version(const struct point *p, const struct service *s)
{
	const struct revision now = revision_of(s);

	for (uint32_t i = 0; i < p->state.services.count; i++)
		if (str_eq(p->state.services.v[i].spec.name, s->spec.name))
			return revision_same_tasks(&p->state.services.v[i],
						   &now);
	return false;
}

const struct why *
take_hold(const struct state *state, const struct service *s, struct arena *a)
{
	const char *stack = stack_of(&s->head);

	tags_each (struct point, p, state, POINTS_OF_STACK, stack)
		if ((p->phase == POINT_TAKING || p->stops_deploy) &&
		    stack != NULL && !has_version(p, s))
			return why_new(
				a, REASON_AWAITS_DATA,
				"waiting for a copy of data: restore point "
				"%s%s",
				point_name(p, a),
				p->awaits_room
					? ", which waits for " DEMAND_WAITS
					: "");
	return NULL;
}
