/* problems.c - restore points that have failed, or that a rollback can no
 * longer use. */
#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/point/points.h"

static bool
find_point_failed(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct point *p = object;

	if (p->phase != POINT_FAILED || !due_is_automatic(p) ||
	    p->is_optional ||
	    (p->origin == POINT_BY_SCHEDULE &&
	     due_schedule(s->env->state, p->stack) == NULL))
		return false;
	ret->since = p->head.updated_at;
	ret->cause = arena_printf(
		s->a, "restore point %s failed%s: %s", point_name(p, s->a),
		p->origin == POINT_BEFORE_DEPLOY
			? ", so the deployment was rolled back"
			: "",
		p->err);
	ret->remedy = arena_printf(s->a,
				   "fix the cause; to dismiss this problem: "
				   "swarm stack point rm %s %s",
				   p->stack, point_name(p, s->a));
	return true;
}

/* This is the point that "swarm status" offers. */
static bool
is_promised(const struct search *s, const struct point *p)
{
	return p->phase == POINT_READY && !str_empty(p->stack) &&
	       !data_is_deleted(p) &&
	       controllers_has_stack(s->env->state, p->stack) &&
	       p == point_for_rollback(s->homes, p->stack);
}

/* Backups contain no snapshots, so a cluster that was restored on new hosts
 * has never had those of its earlier points. */
static bool
predates_restore(const struct state *state, const struct point *p)
{
	state_each (struct node_object, n, state, OBJECT_NODE)
		if (n->status.state != NODE_DOWN &&
		    n->head.created_at <= p->head.created_at)
			return false;
	return state_cluster(state)->former_incarnation != 0;
}

/* A reboot or a change of the leader hides a snapshot only for a while. */
static bool
is_lost(struct homes_view *v, const struct snapshot *s)
{
	const struct node_object *n = homes_node(v, s->node_id);
	const struct volume_report *r = homes_report(v, s->node_id);

	if (data_trouble(v, s) == NULL)
		return false;
	if (n == NULL || s->is_damaged || !str_empty(s->deleted_for))
		return true;
	return homes_is_lost(v, n) ? n->maintenance == 0 : r != NULL && !r->cut;
}

static bool
find_point_lost(const struct search *s, const void *object, struct problem *ret)
{
	const struct point *p = object;
	const struct snapshot *x = NULL;
	const struct node_object *n;

	for (uint32_t i = 0; i < p->snapshots.count && x == NULL; i++)
		if (is_lost(s->homes, &p->snapshots.v[i]))
			x = &p->snapshots.v[i];
	if (x == NULL ||
	    !(is_promised(s, p) || (p->is_loss && p->phase == POINT_READY)) ||
	    predates_restore(s->env->state, p))
		return false;
	n = homes_node(s->homes, x->node_id);
	ret->node_id = x->node_id;
	ret->lost_on = x->hostname;
	ret->is_event = n == NULL || !homes_is_lost(s->homes, n);
	ret->cause = arena_printf(
		s->a,
		"a rollback of stack %s cannot restore %s, because restore "
		"point %s is unusable: %s",
		p->stack, stay_word(x->name, s->a), point_name(p, s->a),
		data_trouble(s->homes, x));
	ret->remedy = arena_printf(
		s->a,
		"%sif the current version works, delete the restore point: "
		"swarm stack point rm %s %s",
		ret->is_event ? "" : "start or repair that host; ", p->stack,
		point_name(p, s->a));
	return true;
}

static bool
point_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct point *p = object;

	if (!is_promised(s, p) || predates_restore(s->env->state, p))
		return false;
	*ret_at = data_point_is_usable(s->homes, p) ? s->env->now.wall_ns : 0;
	return true;
}

const struct finder point_problems[] = {
	{ 415, "point-failed", OBJECT_POINT, find_point_failed },
	{ 416, "point-lost", OBJECT_POINT, find_point_lost },
	{ 0 },
};

/* clang-format off */
const struct promise point_promises[] = {
	{ "restore-point", OBJECT_POINT, "a rollback can restore the data",
	  "each host reports its snapshots", point_proved, { "point-lost" } },
	{ 0 },
};
/* clang-format on */
