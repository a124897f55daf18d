/*
 * rest.c - what has to hold for data some time after the last fault: no move is
 * in progress, nothing is left of one, tasks run, and drained hosts are empty.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/manager/node_grace.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "test/sim/data/data.h"
#include "test/sim/point/point.h"
#include "core/model/status.h"

struct rest {
	struct world *w;
	const struct state *st;
	char *why;
	size_t size;
};

/* ---- where the services of a group can run ------------------------------- */

/* While an update is paused, new tasks are of the fallback. */
static bool
suits(const struct service *s, const struct node_object *n)
{
	return stay_suits(&s->spec.task, n) &&
	       (s->fallback == NULL || !update_is_paused(s) ||
		stay_suits(&s->fallback->spec.task, n));
}

static bool
suits_group(const struct rest *r, unsigned group, const struct node_object *n)
{
	struct host *h = tables_host(r->w, r->st, n->head.id);

	if (n->status.state != NODE_READY ||
	    n->spec.availability != NODE_ACTIVE)
		return false;
	for (size_t i = 0; i < data_service_count; i++) {
		const struct service *s = state_named(r->st, OBJECT_SERVICE,
						      data_services[i].name);

		if (s != NULL && data_services[i].group == group &&
		    (!suits(s, n) || (services_mounts(s, 1, DATA_FOLDER) &&
				      copies_live(h, DATA_FOLDER) == NULL)))
			return false;
	}
	return true;
}

/* Returns the service of a claim that is in use, or NULL. */
static const struct service *
claimer(const struct rest *r, const struct volume_object *o, uint32_t at)
{
	const struct volume_claim *c = &o->claims.v[at];
	const struct service *s =
		state_named(r->st, OBJECT_SERVICE, c->service);

	if (s == NULL || services_find(c->service) == NULL ||
	    !services_mounts(s, c->slot, o->name) ||
	    c->slot > max_u64(stay_replicas(s), 1))
		return NULL;
	return s;
}

/* Returns the group of services that uses o, or -1. */
static int
group_of(const struct rest *r, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (claimer(r, o, i) != NULL)
			return (int)services_find(o->claims.v[i].service)
				->group;
	return -1;
}

static bool
is_used_by(const struct rest *r, const struct volume_object *o, unsigned group)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (claimer(r, o, i) != NULL &&
		    services_find(o->claims.v[i].service)->group == group)
			return true;
	return false;
}

/* Returns whether the volumes that the group has at o's home can go to n. */
static bool
takes_all(const struct rest *r, const struct volume_object *o,
	  const struct node_object *n)
{
	struct object_span all = state_all(r->st, OBJECT_VOLUME);
	int group = group_of(r, o);

	if (!suits_group(r, (unsigned)group, n))
		return false;
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (claimer(r, o, i) != NULL &&
		    !stay_suits(&claimer(r, o, i)->spec.task, n))
			return false;
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];

		if (str_eq(x->node_id, o->node_id) && group_of(r, x) == group &&
		    (x->kind != VOLUME_PLAIN ||
		     copies_live(tables_host(r->w, r->st, n->head.id),
				 x->name) != NULL))
			return false;
	}
	return true;
}

static bool
can_move(const struct rest *r, const struct volume_object *o)
{
	const struct node_object *home =
		state_get(r->st, OBJECT_NODE, str_or(o->node_id, ""));
	struct object_span all = state_all(r->st, OBJECT_NODE);

	if (home == NULL || home->status.state != NODE_READY ||
	    home->keeps_volumes || group_of(r, o) < 0)
		return false;
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i] != home && takes_all(r, o, all.v[i]))
			return true;
	return false;
}

/* Returns whether no node suits the group, or it has data on a node that does
 * not suit it, which cannot move. */
static bool
may_wait(const struct rest *r, unsigned group)
{
	struct object_span nodes = state_all(r->st, OBJECT_NODE);
	struct object_span all = state_all(r->st, OBJECT_VOLUME);
	bool any = false;

	for (size_t i = 0; i < nodes.count; i++)
		any |= suits_group(r, group, nodes.v[i]);
	for (size_t i = 0; i < all.count && any; i++) {
		const struct volume_object *o = all.v[i];
		const struct node_object *home =
			state_get(r->st, OBJECT_NODE, str_or(o->node_id, ""));

		if (home != NULL && home->status.state == NODE_READY &&
		    is_used_by(r, o, group) && !suits_group(r, group, home) &&
		    !can_move(r, o))
			return true;
	}
	return !any;
}

/* ---- services ------------------------------------------------------------ */

static bool
runs(const struct rest *r, const struct task *t)
{
	const struct host *h = tables_host(r->w, r->st, t->node_id);

	return t->desired_state == TASK_RUNNING && h != NULL &&
	       t->status.state == TASK_RUNNING &&
	       runner_running(h, t->head.id) &&
	       (str_empty(t->owner_id) || runner_follows(h, t->head.id));
}

static bool
is_missing_owner(const struct rest *r, const struct data_service *d)
{
	const struct service *s =
		state_named(r->st, OBJECT_SERVICE, str_or(d->owner, ""));

	return d->owner != NULL && (s == NULL || stay_replicas(s) == 0);
}

static const char *
service_rest(const struct rest *r, const struct data_service *d)
{
	const struct service *s = state_named(r->st, OBJECT_SERVICE, d->name);
	const char *error = NULL;
	struct task_span all;
	uint64_t good = 0, others = 0;

	if (s == NULL || d->habit == HABIT_GLOBAL)
		return NULL;
	all = state_tasks_of_service(r->st, s->head.id);
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		struct task shown = *t;
		bool done = s->job != NULL && t->status.state == TASK_COMPLETE;

		good += (done && t->spec_version == s->spec_version) ||
			runs(r, t);
		if (!task_is_wanted(t) || done || runs(r, t))
			continue;
		others++;
		node_grace_show_task(r->st, host_now(admin_leader(r->w)),
				     &r->w->data->arena, &shown);
		error = str_or(shown.status.err, error);
	}
	if (s->update_status != NULL &&
	    s->update_status->state == UPDATE_UPDATING) {
		others++;
		error = str_or(error, s->update_status->message);
	}
	if ((good >= stay_replicas(s) && others == 0) ||
	    (good == 0 && is_missing_owner(r, d)) ||
	    (error != NULL && strstr(error, "without it") == NULL &&
	     may_wait(r, d->group)) ||
	    (s->job != NULL && others == 0))
		return NULL;
	snprintf(r->why, r->size, "service %s has %d of %d tasks: %s", d->name,
		 (int)good, (int)stay_replicas(s), str_or(error, "no error"));
	user_follow_advice(r->w, s, data_keep(r->w, error));
	return r->why;
}

/* Its tasks without data have left a drained node, and have come back to one
 * that asked for that. */
static const char *
node_rest(const struct rest *r, const struct node_object *n)
{
	struct task_span all = state_tasks_of_node(r->st, n->head.id);

	snprintf(r->why, r->size, "tasks are still to leave %s, or to return",
		 node_name(n));
	for (size_t i = 0; i < all.count; i++) {
		const struct data_service *d =
			services_find(all.v[i]->service_name);

		if (n->spec.availability == NODE_DRAIN && d != NULL &&
		    (d->habit == HABIT_NO_DATA || d->habit == HABIT_PAIRS) &&
		    task_is_wanted(all.v[i]) && !may_wait(r, d->group))
			return r->why;
	}
	return n->brings_back && n->status.state == NODE_READY ? r->why : NULL;
}

/* ---- volumes and copies -------------------------------------------------- */

/* A user may have deleted the copy that was to become the live one. */
static bool
is_missing(const struct rest *r, const struct volume_object *o)
{
	if (o->state == VOLUME_FOUND)
		return copies_live(tables_host(r->w, r->st, o->node_id),
				   o->name) == NULL;
	return o->state == VOLUME_ARRIVING &&
	       copies_find(tables_host(r->w, r->st, o->node_id), COPY_FORMER,
			   o->head.id, o->was_epoch) == NULL;
}

static const char *
volume_rest(const struct rest *r, const struct volume_object *o)
{
	const struct node_object *home =
		state_get(r->st, OBJECT_NODE, str_or(o->node_id, ""));

	if (home == NULL || home->status.state != NODE_READY)
		return NULL;
	snprintf(r->why, r->size, "volume %s is in state %d on %s, which is %s",
		 o->name, o->state, o->hostname,
		 enum_name(&node_availability_names, home->spec.availability));
	if ((home->spec.availability == NODE_DRAIN && can_move(r, o)) ||
	    (o->kind == VOLUME_PLAIN && o->state != VOLUME_THERE &&
	     !is_missing(r, o)))
		return r->why;
	return NULL;
}

/* A replaced standby is deleted only after a comparison with the live copy. It
 * therefore stays while a reverted disk has lost that copy or its writes. */
static bool
awaits_successor(const struct rest *r, const struct volume_object *o,
		 const struct volume_fact *f, const char *node)
{
	const struct volume_standby *s = volume_standby_on(o, node);
	struct host *home = tables_host(r->w, r->st, str_or(o->node_id, ""));

	return s != NULL && s->expired && f->complete && home != NULL &&
	       home->node != NULL &&
	       (copies_find(home, COPY_LIVE, o->head.id, o->epoch) == NULL ||
		!volumes_is_good(home->node, o->name));
}

static const char *
copy_rest(const struct rest *r, const struct host *h,
	  const struct volume_fact *f)
{
	const struct volume_object *o =
		state_get(r->st, OBJECT_VOLUME, str_or(f->id, ""));
	const char *node = node_id(h->node);

	if (f->role == 0 || (f->role == COPY_LIVE && source_is_path(f->name)))
		return NULL;
	snprintf(r->why, r->size,
		 "%s has a copy of %s in role %d: %.5s.%d, of move %.5s",
		 h->name, str_or(f->name, "-"), f->role, str_or(f->id, "-"),
		 (int)f->epoch, str_or(f->move, "-"));
	if (o != NULL && f->role == COPY_STILL && str_eq(o->node_id, node))
		return NULL;
	if (f->role == COPY_POINT)
		return point_has_copy(r->st, f) ? NULL : r->why;
	if (o == NULL || !str_empty(f->move) || f->role == COPY_DELETED)
		return r->why;
	if (f->role == COPY_STANDBY)
		return volume_standby_follows(o, volume_standby_on(o, node)) ||
				       awaits_successor(r, o, f, node)
			       ? NULL
			       : r->why;
	if (f->role == COPY_LIVE)
		return o->epoch == f->epoch && str_eq(o->node_id, node)
			       ? NULL
			       : r->why;
	return volume_copy_on(o, node, f->epoch) != NULL ? NULL : r->why;
}

const char *
data_rest(struct world *w, const struct state *st, char *why, size_t size)
{
	const struct rest r = { w, st, why, size };
	struct object_span moves = state_all(st, OBJECT_MOVE);
	struct object_span volumes = state_all(st, OBJECT_VOLUME);

	if (w->data == NULL)
		return NULL;
	if (w->data->advice_us == w->us)
		return "the user has just sent a command";
	for (size_t i = 0; i < moves.count; i++)
		if (move_is_active(moves.v[i]))
			return "a move does not end";
	for (size_t i = 0; i < data_service_count; i++)
		if (service_rest(&r, &data_services[i]) != NULL)
			return why;
	for (size_t i = 0; i < state_count(st, OBJECT_NODE); i++)
		if (node_rest(&r, state_at(st, OBJECT_NODE, i)) != NULL)
			return why;
	for (size_t i = 0; i < volumes.count; i++)
		if (volume_rest(&r, volumes.v[i]) != NULL)
			return why;
	for (int i = 0; i < w->host_count; i++) {
		const struct data_host *d = &w->data->hosts[i];

		for (uint32_t k = 0; k < d->copies.count; k++)
			if (copy_rest(&r, &w->hosts[i], &d->copies.v[k].fact))
				return why;
	}
	return NULL;
}
