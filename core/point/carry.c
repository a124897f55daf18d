/*
 * carry.c - migrates the data when a change turns a project's folder into a
 * volume, or the reverse. The stack is stopped, a restore point is taken, and
 * the new places are filled from it. If any of this fails, the change is rolled
 * back. The old places are never modified.
 */
#include <errno.h>

#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/stay.h"
#include "core/model/stack/protect.h"
#include "core/model/text.h"
#include "core/point/points.h"
#include "core/model/status.h"
#include "core/manager/homes/snapshot.h"

struct carrying {
	struct control *c;
	struct homes_view v;
	const char *stack;
	LIST_OF(struct path_change) changes;
	struct strings services; /* whose mounts change, or that are removed */
};

/* ---- the request --------------------------------------------------------- */

/* An automatic rollback of just the service would leave the new writes behind.
 * A rollback of the whole stack migrates them back. */
static void
note_service(struct carrying *w, const struct service *from, struct service *to)
{
	const struct container_spec *c = to->spec.task.container;
	struct arena *a = w->c->a;
	struct path_change x;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		bool is_new = true;

		if (!path_volume_changes(
			    &from->spec, &to->spec,
			    path_clean(str_or(c->mounts.v[i].target, ""), a), a,
			    &x))
			continue;
		for (uint32_t k = 0; k < w->changes.count; k++)
			is_new &= !str_eq(w->changes.v[k].from, x.from);
		if (is_new)
			*array_push(&w->changes, a) = x;
		strings_add(&w->services, a, to->spec.name);
		w->stack = stack_of(&from->head);
		to->previous_spec = NULL;
		to->fallback = NULL;
		to->update_status = NULL;
	}
}

static bool
is_taken(const struct fill *f, const struct volume_object *o)
{
	for (uint32_t i = 0; i < f->items.count; i++)
		if (str_eq(f->items.v[i].from.node_id, o->node_id) &&
		    path_is_within(o->name, f->items.v[i].from.name))
			return true;
	return false;
}

/* Fails unless the fill takes all that the users of o have. */
static int
check_carried(struct carrying *w, const struct fill *f,
	      const struct volume_object *o, struct err *e)
{
	const struct strings users = control_volume_users(&w->v, o);

	for (uint32_t i = 0; i < users.count; i++)
		if (!strings_has(&w->services, users.v[i]))
			return err_set(e, -EBUSY,
				       "%s would keep using %s: change or "
				       "remove that service as well",
				       users.v[i], stay_word(o->name, w->c->a));
	return users.count == 0 || is_taken(f, o)
		       ? 0
		       : err_set(e, -EBUSY,
				 "%s on %s is a single file, or has not been "
				 "written to yet: see \"swarm volume ls "
				 "--all\"",
				 stay_word(o->name, w->c->a), o->hostname);
}

/* An earlier carry may have left a volume of that name, on any node. */
static const struct volume_object *
replaced_by(struct carrying *w, const char *name, const char *node_id)
{
	const struct volumes all = homes_named(&w->v, name);

	return homes_at(&w->v, name, node_id)
		       ?: all.count == 1 && !source_is_path(name) &&
				  all.v[0]->claims.count == 0
			  ? all.v[0]
			  : NULL;
}

static int
add_items(struct carrying *w, struct fill *f, const struct point *p,
	  struct path_change x, struct err *e)
{
	const struct volumes all = homes_all(&w->v);
	unsigned count = 0;

	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];
		struct fill_item *item;

		if (!str_eq(s->name, x.from))
			continue;
		if (source_is_path(x.to) &&
		    !policy_allows_bind(
			    homes_node(&w->v, s->node_id)->description.policy,
			    x.to))
			return err_set(e, -EPERM,
				       "%s forbids bind mounts of %s",
				       s->hostname, x.to);
		item = fill_add(&w->v, f, s, x.to,
				count++ == 0 ? replaced_by(w, x.to, s->node_id)
					     : NULL);
		if (source_is_path(x.to))
			item->aside = arena_strdup(object_arena(f),
						   fill_aside(&w->v, f, item));
	}
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id) &&
		    path_is_within(all.v[i]->name, x.from) &&
		    check_carried(w, f, all.v[i], e) < 0)
			return -EBUSY;
	return 0;
}

static int
begin(struct carrying *w, struct stack_answer *said, struct err *e)
{
	uint64_t *rand_state = w->c->env->rand_state;
	const struct point like = { .stack = w->stack,
				    .origin = POINT_BEFORE_DEPLOY,
				    .author = history_author(w->c) };
	struct point *p = NULL;
	struct fill *f;
	const char *why;
	int r = jobs_check(&w->v, jobs_on_stack(&w->v, w->stack), JOB_ROLLBACK,
			   e)
			?: take_stack(&w->v, rand_state, &like, &p, e);

	if (r != 0)
		return r;
	f = fill_new(&w->v, rand_state,
		     &(struct fill){ .purpose = FILL_CARRY,
				     .stack = w->stack,
				     .point_id = p->head.id,
				     .author = like.author });
	f->phase = FILL_STOPPING;
	for (uint32_t i = 0; r == 0 && i < w->changes.count; i++)
		r = add_items(w, f, p, w->changes.v[i], e);
	why = r == 0 ? fill_obstacle(&w->v, f) : NULL;
	if (said != NULL)
		said->fill = arena_strdup(w->c->a, f->head.id);
	return why != NULL ? err_set(e, -EBUSY, "%s", why) : r;
}

/* After a rollback of the deployment, the data is still in its old places. */
static bool
is_rolled_back(const struct state *s, const char *stack)
{
	state_each (struct point, p, s, OBJECT_POINT)
		if (p->stops_deploy && str_eq(p->stack, stack))
			return true;
	return false;
}

/* A rollback with data fills the places of its own version. */
void
carry_amend(struct control *c, struct stack_answer *said)
{
	const struct tx *tx = &c->ret->tx;
	struct carrying w = { .c = c };
	struct err e;
	int r;

	for (size_t i = 0; i < tx->count; i++) {
		struct service *to = tx->ops[i].object;
		const struct service *from =
			tx->ops[i].type != OBJECT_SERVICE
				? NULL
				: state_get(c->env->state, OBJECT_SERVICE,
					    to != NULL ? to->head.id
						       : tx->ops[i].id);

		if (from != NULL && to != NULL)
			note_service(&w, from, to);
		else if (from != NULL)
			strings_add(&w.services, c->a, from->spec.name);
	}
	if (w.stack == NULL || c->r->op == OP_STACK_RESTORE ||
	    is_rolled_back(c->env->state, w.stack))
		return;
	control_view(c->env, &w.v);
	r = begin(&w, said, &e);
	homes_view_end(&w.v, r == 0 ? &c->ret->tx : NULL);
	if (r < 0)
		control_error(c->ret, 409,
			      "nothing was changed, because the data could not "
			      "be copied: %s",
			      e.msg);
}

/* ---- the fill ------------------------------------------------------------ */

/* Only its node knows of a container that it has restarted while cut off. */
bool
carry_delays(const struct state *s, const struct point *p,
	     struct snapshot_request *w)
{
	const struct fill *f = fill_of(s, p->stack);

	if (f == NULL || f->purpose != FILL_CARRY)
		return false;
	for (uint32_t i = 0; i < f->items.count; i++)
		w->is_final |= str_eq(f->items.v[i].from.id, w->id);
	return f->phase == FILL_STOPPING;
}

bool
carry_is_wanted(struct homes_view *v, const struct fill_item *item)
{
	for (uint32_t i = 0; i < item->from.uses.count; i++) {
		const struct user *u =
			homes_user(v, item->from.uses.v[i].service);

		for (uint32_t k = 0; u != NULL && k < u->sources.count; k++)
			if (path_is_within(u->sources.v[k].text, item->name))
				return true;
	}
	return false;
}

static bool
leaves(const struct service_spec *from, const struct service_spec *to,
       const char *name, struct arena *a)
{
	const struct container_spec *c = to->task.container;
	struct path_change x;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (path_volume_changes(
			    from, to,
			    path_clean(str_or(c->mounts.v[i].target, ""), a), a,
			    &x) &&
		    path_is_within(name, x.from))
			return true;
	return false;
}

static bool
is_left(struct homes_view *v, const struct service_spec *from,
	const struct volume_object *o)
{
	const struct service *s =
		state_named(v->state, OBJECT_SERVICE, from->name);

	for (uint32_t i = 0; s != NULL && i < o->claims.count; i++)
		if (str_eq(o->claims.v[i].service, from->name) &&
		    o->claims.v[i].slot <= max_u64(service_replicas(from), 1))
			return leaves(from, &s->spec, o->name, &v->arena);
	return false;
}

/* A task may get its first node while the request is on its way into the log.
 */
const char *
carry_obstacle(struct homes_view *v, const struct fill *f,
	       const struct point *p)
{
	const struct volumes all = homes_all(v);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_empty(o->node_id) || is_taken(f, o))
			continue;
		for (uint32_t k = 0; k < p->state.services.count; k++)
			if (is_left(v, &p->state.services.v[k].spec, o))
				return arena_printf(
					&v->arena,
					"%s on %s is now in use: try again",
					stay_word(o->name, &v->arena),
					o->hostname);
	}
	return NULL;
}

static bool
holds_part(const struct task *t, const char *name)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (path_is_within(t->holds.v[i].name, name))
			return true;
	return false;
}

/* The task of a removed service writes on, and so may that of a silent node. */
bool
carry_may_copy(const struct homes_view *v, const struct fill *f)
{
	for (uint32_t i = 0; i < f->items.count; i++) {
		const struct snapshot *s = &f->items.v[i].from;
		const struct task_span all =
			state_tasks_of_node(v->state, s->node_id);

		if (homes_node(v, s->node_id)->status.state != NODE_READY)
			return false;
		for (size_t k = 0; k < all.count; k++)
			if (!task_state_ended(all.v[k]->status.state) &&
			    holds_part(all.v[k], s->name))
				return false;
	}
	return true;
}

/* Otherwise a path within the folder may be found on a node that had it before.
 */
static void
claim_parts(struct homes_view *v, const struct fill_item *item,
	    const struct snapshot_use *use)
{
	const struct user *u = homes_user(v, use->service);

	for (uint32_t i = 0; u != NULL && i < u->sources.count; i++) {
		const char *path = u->sources.v[i].text;
		const struct volume_object *o =
			homes_at(v, path, item->from.node_id);

		if (!path_is_within(path, item->name) ||
		    str_eq(path, item->name))
			continue;
		if (o == NULL) {
			struct volume_object *made = homes_new_volume(
				v, homes_new_id(v, v->m->rand_state), path,
				VOLUME_FOLDER, 1);

			volume_set_home(made, homes_node(v, item->from.node_id),
					VOLUME_NEW);
			o = made;
		}
		claim_add(v, o, use->service, use->slot);
	}
}

void
carry_switch(struct homes_view *v, const struct fill_item *item)
{
	const struct volumes all = homes_all(v);

	for (uint32_t i = 0; i < all.count; i++) {
		struct volume_object *o;

		if (!str_eq(all.v[i]->head.id, item->from.volume_id) &&
		    !(str_eq(all.v[i]->node_id, item->from.node_id) &&
		      path_is_within(all.v[i]->name, item->from.name)))
			continue;
		o = homes_edit(v, all.v[i]);
		o->claims.count = 0;
		o->labels.count = 0;
	}
	for (uint32_t i = 0; i < item->from.uses.count; i++)
		claim_parts(v, item, &item->from.uses.v[i]);
}

void
carry_give_up(struct homes_view *v, const struct fill *f)
{
	const struct point *p = homes_get(v, OBJECT_POINT, f->point_id);

	if (p != NULL && p->phase < POINT_FAILED)
		take_fail(homes_edit(v, p), f->err);
}
