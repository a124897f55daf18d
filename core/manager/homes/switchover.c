/* switchover.c - see switchover.h. */
#include "core/manager/homes/switchover.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/model/disk_space.h"
#include "core/model/proxy/route.h"

/* A slow disk reads this much in the time that a shutdown allows. */
#define CHECKED_BYTES_MAX (UINT64_C(1) << 30)
#define DEPTH_MAX 8 /* of the depends_on chains that order the stops */

/* ---- which volumes ------------------------------------------------------- */

enum move_cause
switchover_cause(const struct node_object *n)
{
	if (n->maintenance == NODE_REBOOTS)
		return MOVE_FOR_REBOOT;
	if (n->spec.availability == NODE_DRAIN)
		return 0;
	if (n->maintenance == NODE_SHUTS_DOWN)
		return MOVE_FOR_SHUTDOWN;
	return disk_level_of_volumes(&n->status) == DISK_FULL ? MOVE_FOR_SPACE
							      : 0;
}

/* A task that a full disk has crashed cannot restart there, so it counts. */
static bool
has_task_to_keep(const struct homes_view *v, const struct switchover *x)
{
	const struct cargo *c = &x->group.cargo;

	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct passenger *p = &c->passengers.v[i];
		const struct task *t = claim_task(v->state, p->s, p->slot);

		if (t != NULL && p->s->job == NULL &&
		    (x->cause == MOVE_FOR_SPACE || task_occupies_node(t)))
			return true;
	}
	return false;
}

bool
switchover_find(struct homes_view *v, const struct cargo *c,
		struct switchover *ret)
{
	*ret = (struct switchover){ .cause = switchover_cause(c->from) };
	if (ret->cause == 0 || !standbys_group_of_cargo(v, c, &ret->group))
		return false;
	if (ret->cause != MOVE_FOR_REBOOT &&
	    standbys_no_failover(v, &ret->group) != NULL)
		return false;
	ret->skips_check =
		ret->cause == MOVE_FOR_SHUTDOWN &&
		cargo_bytes(v, &ret->group.cargo) > CHECKED_BYTES_MAX;
	return has_task_to_keep(v, ret);
}

/* ---- which node ---------------------------------------------------------- */

static bool
has_ready_standby(const struct homes_view *v, const struct switchover *x,
		  const struct node_object *n)
{
	const struct standby_look l = standbys_look(v, &x->group.volumes, n);

	return l.follows && l.as_of != 0 && l.status.err == NULL &&
	       !(x->skips_check && l.status.is_overdue);
}

/* The volume that has filled one disk must not fill the next one. */
static bool
has_space(const struct homes_view *v, const struct switchover *x,
	  const struct node_object *n)
{
	const struct disk_space *d = disk_of_volumes(
		&sched_nodes_get(&v->m->nodes, n->head.id)->usage);

	if (n->status.disk != DISK_FINE ||
	    disk_level_of_volumes(&n->status) != DISK_FINE)
		return false;
	return has_ready_standby(v, x, n) ||
	       2 * cargo_bytes(v, &x->group.cargo) + d->total_bytes / 10 <=
		       d->free_bytes;
}

const struct node_object *
switchover_target(struct homes_view *v, const struct switchover *x)
{
	const struct cargo *c = &x->group.cargo;
	const struct node_object *best = NULL;

	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (n != c->from && cargo_suits(c, n) &&
		    (x->cause == MOVE_FOR_SPACE ? has_space(v, x, n)
						: has_ready_standby(v, x, n)) &&
		    cargo_bar(v, c, n) == NULL &&
		    (best == NULL ||
		     cargo_rank(v, c, n) < cargo_rank(v, c, best)))
			best = n;
	return best;
}

static bool
has_left(const struct volume_object *o, const struct node_object *n)
{
	if (o->news.cause != MOVE_FOR_REBOOT &&
	    o->news.cause != MOVE_FOR_SHUTDOWN)
		return false;
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];

		if (c->left_at == o->news.at && c->superseded && !c->expired &&
		    str_eq(c->node_id, n->head.id))
			return volume_standby_on(o, n->head.id) == NULL;
	}
	return false;
}

const struct node_object *
switchover_source(const struct homes_view *v, const struct standby_group *g)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		bool has_all =
			n->maintenance != 0 || n->status.state == NODE_DOWN;

		for (uint32_t i = 0; i < g->volumes.count && has_all; i++)
			has_all = has_left(g->volumes.v[i], n);
		if (has_all)
			return n;
	}
	return NULL;
}

static bool
is_in(const struct cargo *c, const struct volume_object *o)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (str_eq(c->volumes.v[i]->head.id, o->head.id))
			return true;
	return false;
}

/* Returns the stack that uses o, or else the service. */
static const char *
owner_of(struct homes_view *v, const struct volume_object *o)
{
	return str_or(claims_stack(v, o), o->claims.v[0].service);
}

/* Returns the owners of the data that is on the node or moving to it, apart
 * from the volumes of c. */
static struct strings
owners_on(struct homes_view *v, const struct node_object *n,
	  const struct cargo *c)
{
	struct strings ret = { 0 };

	state_each (struct volume_object, o, v->state, OBJECT_VOLUME) {
		const struct volume_move *m = homes_move_of(v, o->head.id);

		if (o->kind == VOLUME_PLAIN && o->claims.count > 0 &&
		    str_eq(m != NULL ? m->to : o->node_id, n->head.id) &&
		    !is_in(c, o))
			strings_add(&ret, &v->arena, owner_of(v, o));
	}
	return ret;
}

/* The way back costs a second interruption. That is only worth it if it evens
 * the number of stacks on the two nodes, or rejoins the data of one stack. */
bool
switchover_is_final(struct homes_view *v, const struct cargo *c,
		    const struct node_object *former)
{
	struct standby_group g;
	struct strings here, there;

	if (!standbys_group_of_cargo(v, c, &g) || g.volumes.count == 0 ||
	    g.volumes.v[0]->news.cause != MOVE_FOR_REBOOT)
		return false;
	here = owners_on(v, c->from, &g.cargo);
	there = owners_on(v, former, &g.cargo);
	return here.count == 0 ||
	       (here.count <= there.count &&
		!strings_has(&there,
			     str_or(claims_stack(v, g.volumes.v[0]), "")));
}

/* ---- the order in which tasks stop --------------------------------------- */

/* Returns the length of the longest chain of dependencies from s. */
static unsigned
depth_of(struct homes_view *v, const struct service *s)
{
	struct strings level = depends_names(s, &v->arena);
	unsigned depth = 0;

	for (; level.count > 0 && depth < DEPTH_MAX; depth++) {
		struct strings next = { 0 };

		for (uint32_t i = 0; i < level.count; i++) {
			const struct service *other = state_named(
				v->state, OBJECT_SERVICE, level.v[i]);
			const struct strings names =
				other != NULL ? depends_names(other, &v->arena)
					      : (struct strings){ 0 };

			for (uint32_t k = 0; k < names.count; k++)
				strings_add(&next, &v->arena, names.v[k]);
		}
		level = next;
	}
	return depth;
}

/* Tasks with routes stop first, then the others in the reverse of the order in
 * which they start. Ranks are totally ordered, so no two wait for each other.
 */
static unsigned
stop_rank(struct homes_view *v, const struct task *t)
{
	const struct service *s =
		state_get(v->state, OBJECT_SERVICE, str_or(t->service_id, ""));

	if (s == NULL)
		return 0;
	return (routes_of(t->endpoint).count > 0 ? DEPTH_MAX + 1 : 0) +
	       depth_of(v, s);
}

/* A follower stops with its owner, which may be a task of a lower rank. */
static bool
is_moved_by(const struct volume_move *m, const struct task *t)
{
	for (uint32_t i = 0; i < t->holds.count && str_empty(t->owner_id); i++)
		if (!str_empty(t->holds.v[i].id) &&
		    move_item_of(m, t->holds.v[i].id) != NULL)
			return t->status.state == TASK_RUNNING && t->slot != 0;
	return false;
}

bool
switchover_stops_later(struct homes_view *v, const struct volume_move *m,
		       const struct task *t)
{
	const struct task_span all = state_tasks_of_node(v->state, m->from);
	unsigned own;

	if (!is_moved_by(m, t))
		return false;
	own = stop_rank(v, t);
	for (size_t i = 0; i < all.count; i++)
		if (is_moved_by(m, all.v[i]) && stop_rank(v, all.v[i]) > own)
			return true;
	return false;
}
