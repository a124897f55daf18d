/* cargo.c - see cargo.h. */
#include "core/manager/homes/cargo.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/group.h"
#include "core/model/naming.h"
#include "core/model/disk_space.h"
#include "core/model/status.h"
#include "core/model/image/pin.h"
#include "core/manager/update/revision.h"

#define REASONS_MAX 3 /* nodes that a message names */

/* ---- what belongs together ----------------------------------------------- */

static void
add_volume(struct homes_view *v, struct cargo *c, const struct volume_object *o)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (str_eq(c->volumes.v[i]->head.id, o->head.id))
			return;
	*array_push(&c->volumes, &v->arena) = o;
}

static void
add_passenger(struct homes_view *v, struct cargo *c, struct passenger x)
{
	const struct sources *all = &homes_user(v, x.s->spec.name)->sources;

	for (uint32_t i = 0; i < c->passengers.count; i++)
		if (c->passengers.v[i].s == x.s &&
		    c->passengers.v[i].slot == x.slot)
			return;
	*array_push(&c->passengers, &v->arena) = x;
	for (uint32_t i = 0; i < all->count; i++) {
		const struct source *src = &all->v[i];
		const struct volume_claim claim = {
			x.s->spec.name, claim_slot(x.s, src, x.slot)
		};
		const struct volume_object *o = homes_at(
			v, source_name(src, x.s, x.slot, c->from, &v->arena),
			c->from->head.id);

		if (o != NULL && claim_exists(o, claim.service, claim.slot) &&
		    claim_source(v, o, &claim) != NULL)
			add_volume(v, c, o);
	}
}

/* A service without replicas counts as in claim_current(), so that each volume
 * of a cargo leads to all others. */
static void
add_relatives(struct homes_view *v, struct cargo *c, struct passenger x)
{
	for (uint32_t i = 0; i < v->users.count; i++) {
		const struct service *s = v->users.v[i]->s;

		if (v->users.v[i]->is_tied && follow_are_relatives(x.s, s) &&
		    x.slot <= max_u64(stay_replicas(s), 1))
			add_passenger(v, c, (struct passenger){ s, x.slot });
	}
}

/* Adds the tasks of its volumes, their relatives, and their other volumes. */
static void
complete(struct homes_view *v, struct cargo *c)
{
	for (uint32_t i = 0; i < c->volumes.count; i++) {
		const struct volume_object *o = c->volumes.v[i];

		for (uint32_t k = 0; k < o->claims.count; k++) {
			struct passenger x = {
				claim_current(v, o, &o->claims.v[k]),
				o->claims.v[k].slot,
			};

			if (x.s == NULL)
				continue;
			add_passenger(v, c, x);
			if (homes_user(v, x.s->spec.name)->is_tied)
				add_relatives(v, c, x);
		}
	}
}

void
cargo_add(struct homes_view *v, struct cargo *c, const struct volume_object *o)
{
	add_volume(v, c, o);
	complete(v, c);
}

void
cargo_find(struct homes_view *v, const struct volume_object *o,
	   struct cargo *ret)
{
	*ret = (struct cargo){ .from = homes_node(v, o->node_id) };
	cargo_add(v, ret, o);
}

bool
cargo_of_move(struct homes_view *v, const struct volume_move *m,
	      struct cargo *ret)
{
	*ret = (struct cargo){ 0 };
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, m->items.v[i].id);

		if (o == NULL || homes_node(v, o->node_id) == NULL)
			return false;
		ret->from = homes_node(v, o->node_id);
		add_volume(v, ret, o);
	}
	complete(v, ret);
	return ret->from != NULL;
}

/* ---- what is in the way -------------------------------------------------- */

static bool
mounts(const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_VOLUME &&
		    str_eq(c->mounts.v[i].source, name))
			return true;
	return false;
}

/* A task that holds another volume of that name waits for its arrival. */
static bool
holds_by_id(const struct task *t, const char *name)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (!str_empty(t->holds.v[i].id) &&
		    str_eq(t->holds.v[i].name, name))
			return true;
	return false;
}

/* Returns a task that uses o and would not follow it: it would continue with an
 * empty volume. */
static const struct task *
left_behind(const struct homes_view *v, const struct volume_object *o)
{
	struct task_span all = state_tasks_of_node(v->state, o->node_id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (task_is_wanted(t) && !task_state_ended(t->status.state) &&
		    mounts(t, o->name) &&
		    (t->standalone != NULL || !holds_by_id(t, o->name)))
			return t;
	}
	return NULL;
}

static bool
is_named_by_node(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (src != NULL && src->per_node)
			return true;
	}
	return false;
}

static const char *
fixture_of(struct homes_view *v, const struct volume_object *o)
{
	if (o->kind == VOLUME_FOLDER)
		return "is a bind mount, and swarm can only move volumes";
	if (o->kind != VOLUME_PLAIN)
		return "is an external mount, defined by its driver options";
	return is_named_by_node(v, o) ? "is named after its node" : NULL;
}

const char *
cargo_fixture(struct homes_view *v, const struct cargo *c)
{
	for (uint32_t i = 0; i < c->volumes.count; i++) {
		const char *why = fixture_of(v, c->volumes.v[i]);

		if (why != NULL)
			return arena_printf(
				&v->arena, "%s %s",
				stay_word(c->volumes.v[i]->name, &v->arena),
				why);
	}
	return NULL;
}

static const char *
obstacle_of(struct homes_view *v, const struct volume_object *o)
{
	const struct task *t = left_behind(v, o);
	const char *it = stay_word(o->name, &v->arena), *why = NULL;

	if (homes_is_missing(v, o))
		why = "is missing";
	else if (o->state != VOLUME_THERE)
		why = "is not ready yet";
	else if (t != NULL)
		why = arena_printf(&v->arena,
				   "is used by %s, which cannot move with it",
				   task_name(t, &v->arena));
	return why != NULL ? arena_printf(&v->arena, "%s %s", it, why) : NULL;
}

static const char *
unable(struct homes_view *v, const struct node_object *n)
{
	if (n->status.state != NODE_READY)
		return "is down";
	if (homes_disk_fault(v, n->head.id) != NULL)
		return "has a failed disk";
	return homes_has_reported(v, n->head.id)
		       ? NULL
		       : "has not reported its volumes yet";
}

const char *
cargo_obstacle(struct homes_view *v, const struct cargo *c)
{
	const char *why = unable(v, c->from);

	if (why != NULL)
		return arena_printf(&v->arena, "node %s %s", node_name(c->from),
				    why);
	why = cargo_fixture(v, c);
	for (uint32_t i = 0; i < c->volumes.count && why == NULL; i++)
		why = obstacle_of(v, c->volumes.v[i]);
	return why;
}

const struct job *
cargo_awaits(struct homes_view *v, const struct cargo *c, enum job_kind kind)
{
	const struct job *j = NULL;

	for (uint32_t i = 0; i < c->volumes.count && j == NULL; i++)
		j = jobs_conflict(jobs_on_volume(v, c->volumes.v[i]->head.id),
				  kind, NULL)
			    .job;
	return j;
}

bool
cargo_suits(const struct cargo *c, const struct node_object *n)
{
	for (uint32_t i = 0; i < c->passengers.count; i++)
		if (!stay_suits(&c->passengers.v[i].s->spec.task, n))
			return false;
	return true;
}

/* ---- room on the target -------------------------------------------------- */

/* Tasks that are booked on a node for a trial, and removed again. */
struct trial {
	struct homes_view *v;
	struct sched_nodes *nodes;
	struct sched_node *to;
	LIST_OF(const struct task *) booked;
	struct buf why;
};

static const struct task *
task_like(struct homes_view *v, const struct passenger *x)
{
	struct task *t = arena_alloc(&v->arena, sizeof(*t));

	t->head.id = "";
	t->service_id = x->s->head.id;
	t->spec_version = x->s->spec_version;
	t->desired_state = TASK_RUNNING;
	t->spec = x->s->spec.task;
	t->endpoint = x->s->spec.endpoint;
	return t;
}

static void
book(struct trial *t, const struct passenger *x, bool checks)
{
	const struct task *like = task_like(t->v, x);
	struct stay st = { x->s, &like->spec, .slot = x->slot };
	enum refusal r = FITS;
	struct group g;

	st.sources = homes_user(t->v, x->s->spec.name)->sources;
	group_begin(&g, t->nodes, like, t->v->now);
	g.needs.images = NULL; /* the move gets it */
	if (checks) {
		group_bar(&g, t->to, stay_bar(t->v, &st, t->to->object));
		r = group_refuses(&g, t->to);
	}
	if (r != FITS) {
		buf_printf(&t->why,
			   "service %s cannot run there: ", x->s->spec.name);
		group_explain_one(&g, r, t->to, &t->why);
	} else if (claim_task(t->v->state, x->s, x->slot) != NULL) {
		group_take_at(&g, t->to);
		*array_push(&t->booked, &t->v->arena) = like;
	}
	group_end(&g);
}

static void
book_other_moves(struct trial *t, const struct cargo *c)
{
	const struct volume_move *own =
		homes_move_of(t->v, c->volumes.v[0]->head.id);

	state_each (struct volume_move, m, t->v->state, OBJECT_MOVE) {
		struct cargo other;

		if (m->phase >= MOVE_COMMITTED || !str_eq(m->to, t->to->id) ||
		    (own != NULL && str_eq(own->head.id, m->head.id)))
			continue;
		if (!cargo_of_move(t->v, m, &other))
			continue;
		for (uint32_t k = 0; k < other.passengers.count; k++)
			book(t, &other.passengers.v[k], false);
	}
}

/* The scheduler's nodes are as before afterwards. */
static const char *
no_room(struct homes_view *v, const struct cargo *c,
	const struct node_object *to)
{
	struct trial t = {
		v, .nodes = (struct sched_nodes *)(uintptr_t)&v->m->nodes
	};
	const char *why = NULL;

	t.to = sched_nodes_get(t.nodes, to->head.id);
	book_other_moves(&t, c);
	for (uint32_t i = 0; i < c->passengers.count && t.why.len == 0; i++)
		book(&t, &c->passengers.v[i], true);
	for (uint32_t i = 0; i < t.booked.count; i++)
		sched_nodes_book(t.nodes, t.to, t.booked.v[i], -1);
	if (t.why.len > 0)
		why = arena_strdup(&v->arena, buf_cstr(&t.why));
	buf_fini(&t.why);
	return why;
}

static bool
comes_already(const struct homes_view *v, const struct volume_object *o,
	      const struct volume_object *other, const char *node_id)
{
	const struct volume_move *m = homes_move_of(v, other->head.id);

	return !str_eq(o->head.id, other->head.id) && m != NULL &&
	       str_eq(m->to, node_id);
}

static bool
has_namesake(struct homes_view *v, const struct volume_object *o,
	     const char *node_id)
{
	struct volumes all = homes_named(v, o->name);
	const struct volume_fact *f =
		volume_report_live(homes_report(v, node_id), o->name);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, node_id) ||
		    comes_already(v, o, all.v[i], node_id))
			return true;
	/* A copy that has lost is about to be renamed. */
	return f != NULL && !str_eq(f->id, o->head.id);
}

const char *
cargo_namesake(struct homes_view *v, const struct cargo *c, const char *node_id)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (has_namesake(v, c->volumes.v[i], node_id))
			return c->volumes.v[i]->name;
	return NULL;
}

/* Rounds of a standby may fail for their pause, which a move can do without. */
static enum move_way
way_to(const struct homes_view *v, const struct cargo *c,
       const struct node_object *to)
{
	const struct standby_look l = standbys_look(v, &c->volumes, to);

	return l.follows && l.status.err == NULL ? MOVE_BY_STANDBY
						 : MOVE_BY_COPY;
}

/* A new copy of a damaged volume would take the place of the good standby. */
static bool
spreads_damage(const struct homes_view *v, const struct cargo *c,
	       const struct node_object *to)
{
	const struct node_object *standby;

	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (standbys_damage(v, c->volumes.v[i], &standby) != NULL &&
		    !homes_is_lost(v, c->from) &&
		    !homes_is_missing(v, c->volumes.v[i]))
			return way_to(v, c, to) == MOVE_BY_COPY;
	return false;
}

const char *
cargo_refusal(struct homes_view *v, const struct cargo *c,
	      const struct node_object *to)
{
	const char *why = unable(v, to), *name;

	if (why != NULL)
		return arena_printf(&v->arena, "it %s", why);
	if (to->spec.availability > NODE_ACTIVE)
		return to->spec.availability == NODE_DRAIN ? "it is drained"
							   : "it is paused";
	if (to->maintenance == NODE_SHUTS_DOWN)
		return "it is shutting down";
	name = cargo_namesake(v, c, to->head.id);
	if (name != NULL)
		return arena_printf(&v->arena,
				    "it has another volume %s, which has to be "
				    "moved or removed first",
				    name);
	if (spreads_damage(v, c, to))
		return "it would get a damaged file: see \"swarm problems\"";
	return no_room(v, c, to);
}

uint64_t
cargo_bytes(const struct homes_view *v, const struct cargo *c)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < c->volumes.count; i++) {
		const struct volume_fact *f = homes_fact(v, c->volumes.v[i]);

		bytes += f != NULL ? f->size_bytes.v : 0;
	}
	return bytes;
}

/* Sizes include holes, so this estimate never rejects a node. The copier does
 * that. */
static bool
seems_too_small(const struct homes_view *v, const struct cargo *c,
		const struct node_object *n)
{
	const struct disk_space *d = disk_of_volumes(
		&sched_nodes_get(&v->m->nodes, n->head.id)->usage);

	return d->total_bytes > 0 &&
	       cargo_bytes(v, c) + d->total_bytes / 10 > d->free_bytes;
}

static uint32_t
count_standbys(const struct cargo *c, const struct node_object *n)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < c->volumes.count; i++)
		count += volume_standby_follows(
			c->volumes.v[i],
			volume_standby_on(c->volumes.v[i], n->head.id));
	return count;
}

/* A node with a standby or an earlier copy needs only the difference. */
uint64_t
cargo_rank(const struct homes_view *v, const struct cargo *c,
	   const struct node_object *n)
{
	const struct volume_object *o = c->volumes.v[0];
	const bool has_standby = count_standbys(c, n) > 0;
	bool has_copy = has_standby;

	for (uint32_t i = 0; i < o->copies.count; i++)
		has_copy |= o->copies.v[i].superseded &&
			    str_eq(o->copies.v[i].node_id, n->head.id);
	return (uint64_t)!has_standby << 34 |
	       (uint64_t)(!has_copy && seems_too_small(v, c, n)) << 33 |
	       (uint64_t)!has_copy << 32 |
	       sched_nodes_get(&v->m->nodes, n->head.id)->tasks;
}

/* Returns a volume on another node that an update has given x; or NULL. */
static const struct volume_object *
volume_apart(struct homes_view *v, const struct cargo *c,
	     const struct passenger *x)
{
	struct stay st = { x->s, &x->s->spec.task, .slot = x->slot };

	if (!update_is_active(x->s))
		return NULL;
	stay_find(v, &st);
	for (uint32_t i = 0; i < st.ties.count; i++) {
		const struct volume_object *o = st.ties.v[i].volume;

		if (o != NULL && !str_empty(o->node_id) &&
		    !str_eq(o->node_id, c->from->head.id))
			return o;
	}
	return NULL;
}

/* Returns why neither version of a service could run on n; or NULL. */
static const char *
strands(struct homes_view *v, const struct cargo *c,
	const struct node_object *n)
{
	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct passenger *x = &c->passengers.v[i];
		const struct volume_object *o = volume_apart(v, c, x);
		const struct task *t = claim_task(v->state, x->s, x->slot);

		if (o != NULL && !str_eq(o->node_id, n->head.id) && t != NULL &&
		    !stay_suits(&t->spec, n))
			return arena_printf(
				&v->arena,
				"the old version of %s cannot run on that "
				"node, and the new version needs %s on %s",
				x->s->spec.name, stay_word(o->name, &v->arena),
				o->hostname);
	}
	return NULL;
}

const char *
cargo_bar(struct homes_view *v, const struct cargo *c,
	  const struct node_object *to)
{
	return cargo_refusal(v, c, to) ?: strands(v, c, to);
}

static uint64_t
rank_of(const struct homes_view *v, const struct cargo *c,
	const struct node_object *n, const char *last_choice)
{
	return (uint64_t)str_eq(n->head.id, last_choice) << 35 |
	       cargo_rank(v, c, n);
}

const struct node_object *
cargo_target(struct homes_view *v, const struct cargo *c,
	     const char *last_choice, const char **ret_why)
{
	const char *reasons = "no node can take it";
	const struct node_object *best = NULL;
	unsigned named = 0;

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const char *why;

		if (n == c->from || !cargo_suits(c, n) ||
		    (best != NULL && rank_of(v, c, best, last_choice) <=
					     rank_of(v, c, n, last_choice)))
			continue;
		why = cargo_bar(v, c, n);
		if (why == NULL)
			best = n;
		else if (named++ < REASONS_MAX)
			reasons = arena_printf(&v->arena, "%s%s %s: %s",
					       reasons, named == 1 ? ":" : ";",
					       node_name(n), why);
	}
	*ret_why = best == NULL ? reasons : NULL;
	return best;
}

struct volume_move *
cargo_send(struct homes_view *v, const struct cargo *c,
	   const struct node_object *to, uint64_t *rand_state)
{
	struct volume_move *m = homes_new_move(v, homes_new_id(v, rand_state));
	struct arena *a = object_arena(m);

	m->from = arena_strdup(a, c->from->head.id);
	m->to = arena_strdup(a, to->head.id);
	m->phase = MOVE_COPYING;
	m->way = way_to(v, c, to);
	for (uint32_t i = 0; i < c->volumes.count; i++) {
		const struct volume_object *o = c->volumes.v[i];

		/* Touch the volume, so that two moves cannot start
		 * concurrently. */
		(void)homes_edit(v, o);
		*array_push(&m->items, a) =
			(struct move_item){ arena_strdup(a, o->head.id),
					    arena_strdup(a, o->name), o->epoch,
					    volume_next_epoch(o) };
	}
	return m;
}

const char *
cargo_image_for(struct homes_view *v, const struct passenger *x,
		const char *node_id)
{
	const struct task *t = claim_task(v->state, x->s, x->slot);
	const struct sched_node *n = sched_nodes_get(&v->m->nodes, node_id);
	const char *image;
	uint64_t key;

	if (t == NULL || !task_node_runs_it(t) || n == NULL ||
	    n->object == NULL)
		return NULL;
	image = image_pin_apply(x->s->spec.task.container->image,
				revision_pinned(v->state, x->s).pin,
				n->object->description.platform.architecture,
				&v->arena);
	if (!image_ref_key(image, &key) ||
	    (n->images_known && sched_node_has_image(n, key)))
		return NULL;
	return image;
}
