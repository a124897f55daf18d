/* commit.c - the leader's own changes of a stack: the commit of a return, and
 * the end of a deployment whose point has failed. They are decided like
 * requests. */
#include "core/api/impact/impact.h"
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/upgrade.h"
#include "core/point/closed_copy.h"

/* The user has accepted these with the return. After a point that failed, the
 * tasks have never stopped using them. */
static void
accept_removed_secrets(struct feature_node *n, const struct stack_state *was,
		       struct strings *to)
{
	for (uint32_t i = 0; i < was->services.count; i++) {
		const struct ref_list all = control_secret_list_of(
			was->services.v[i].spec.task.container, OBJECT_SECRET);

		for (uint32_t k = 0; k < all.count; k++)
			if (state_named(n->state, OBJECT_SECRET,
					str_or(all.v[k].name, "")) == NULL)
				strings_add(to, n->arena,
					    arena_printf(n->arena, "value:%s",
							 all.v[k].name));
	}
}

static void
roll_back_to(struct feature_node *n, const struct point *p, struct request r,
	     struct control_reply *ret)
{
	const struct control_env env = n->env(n->node);
	struct control c = { &env, &r, ret, n->arena };

	r.target = p->stack;
	r.params.accept = impact_accept_all(n->arena);
	accept_removed_secrets(n, &p->state, &r.params.accept);
	r.api_minor = API_MINOR_MAX;
	rollback_to_state(&c, &p->state);
}

/* ---- a return ------------------------------------------------------------ */

/* The present data needs no copy, since the return sets it aside. */
static const struct point *
add_undo_point(struct homes_view *v, const struct fill *f)
{
	const struct stack_data now = data_of_stack(v, f->stack);
	struct point like = { .stack = f->stack,
			      .origin = POINT_BEFORE_RETURN,
			      .author = f->author,
			      .phase = POINT_READY,
			      .uncovered = now.uncovered,
			      .gives_way =
				      upgrade_allows(v->state, RELEASE_0_8) };
	struct point *undo;

	for (uint32_t i = 0; i < f->items.count; i++) {
		const struct fill_item *item = &f->items.v[i];
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, item->volume_id);
		struct snapshot s;

		if (o == NULL || str_empty(o->node_id) ||
		    o->state != VOLUME_THERE)
			continue;
		s = data_of_volume(o);
		s.uses = item->from.uses;
		for (uint32_t k = 0; k < now.snapshots.count; k++)
			if (str_eq(now.snapshots.v[k].volume_id, o->head.id))
				s = now.snapshots.v[k];
		s.as_of = v->now.wall_ns;
		s.path = item->aside;
		*array_push(&like.snapshots, &v->arena) = s;
	}
	if (!controllers_has_stack(v->state, f->stack) &&
	    like.snapshots.count == 0)
		return NULL;
	undo = take_new(v, &like);
	undo->state.listeners = strings_copy(&f->listeners, object_arena(undo));
	return undo;
}

/* No task of the replaced version is left, and none may follow: the data is
 * older than that version. Returns the number of the new entry. */
static uint64_t
start_new_history(const struct tx *tx, const char *stack)
{
	uint64_t entry = 0;

	for (size_t i = 0; i < tx->count; i++) {
		const struct stack_entry *e = tx->ops[i].object;
		struct service *s = tx->ops[i].object;

		if (e != NULL && tx->ops[i].type == OBJECT_ENTRY &&
		    str_eq(e->stack, stack))
			entry = max_u64(entry, e->number);
		if (s == NULL || tx->ops[i].type != OBJECT_SERVICE ||
		    !str_eq(kvs_get(&s->spec.labels, STACK_LABEL), stack))
			continue;
		s->fallback = NULL;
		s->update_status = NULL;
	}
	return entry;
}

/* A service that has already rolled back to this version automatically is not
 * changed, but its failure is also cleared. Writing each service also makes the
 * transaction fail if one is being removed, so that the next try creates it. */
static void
forget_failures(struct homes_view *v, const struct tx *tx, const char *stack)
{
	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		bool is_changed = false;

		if (!str_eq(stack_of(&s->head), stack))
			continue;
		for (size_t i = 0; i < tx->count; i++) {
			const struct object *o = tx->ops[i].object;

			is_changed |= str_eq(o != NULL ? o->id : tx->ops[i].id,
					     s->head.id);
		}
		if (!is_changed) {
			struct service *to = homes_edit(v, s);

			to->fallback = NULL;
			to->update_status = NULL;
		}
	}
}

/* Returns the point as the fill's stack needs it. */
static const struct point *
point_for(struct feature_node *n, const struct fill *f, const struct point *p)
{
	struct point *own;

	if (str_eq(f->stack, p->stack))
		return p;
	own = arena_alloc(n->arena, sizeof(*own));
	own->stack = f->stack;
	own->state = beside_state(n->state, p, f, n->arena);
	return own;
}

static void
commit(struct feature_node *n, const struct fill *f, const struct point *p)
{
	const struct request r = { .op = OP_STACK_RESTORE,
				   .params.message = f->message,
				   .login = f->author,
				   .node_id = "-" };
	struct control_reply reply = { 0 };
	const struct point *undo;
	struct homes_view v;
	struct fill *to;
	const char *why;

	homes_view_init(&v, n->state, n->controllers, n->now);
	why = asker_trouble(n) ?: fill_obstacle(&v, f);
	if (why == NULL)
		roll_back_to(n, point_for(n, f, p), r, &reply);
	to = homes_edit(&v, f);
	if (why != NULL || reply.status >= 400) {
		fill_fail(to, str_or(why, reply.why));
	} else {
		undo = add_undo_point(&v, f);
		to->entry = start_new_history(&reply.tx, f->stack);
		to->listeners =
			strings_copy(&p->state.listeners, object_arena(to));
		to->undo = undo != NULL ? point_name(undo, object_arena(to))
					: NULL;
		forget_failures(&v, &reply.tx, f->stack);
		fill_switch(&v, f);
		if (fill_uses_up(f))
			take_delete(&v, p);
	}
	homes_view_end(&v, &reply.tx);
	asker_propose(n, &reply);
}

/* ---- a deployment without its point -------------------------------------- */

static void
undo_switch(struct feature_node *n, const struct point *p)
{
	const char *why = arena_printf(
		n->arena,
		"nothing was deployed, because restore point %s failed: %s",
		point_name(p, n->arena), p->err);
	const struct request r = { .op = OP_STACK_ROLLBACK,
				   .params.message = "its restore point failed",
				   .login = "swarm" };
	struct control_reply reply = { 0 };
	struct point *to = object_clone(p);

	if (controllers_has_stack(n->state, p->stack))
		roll_back_to(n, p, r, &reply);
	for (size_t i = 0; i < reply.tx.count; i++) {
		struct stack_entry *e = reply.tx.ops[i].object;

		if (e == NULL || reply.tx.ops[i].type != OBJECT_ENTRY ||
		    e->number <= p->entry || e->result != ENTRY_OVERTAKEN)
			continue;
		e->result = ENTRY_FAILED;
		e->why = arena_strdup(object_arena(e), why);
	}
	if (reply.status >= 400) {
		object_unref(to);
		asker_give_up(n, &reply);
		return;
	}
	to->stops_deploy = false;
	to->state = (struct stack_state){ 0 };
	tx_put(&reply.tx, to, p->head.version.index);
	asker_propose(n, &reply);
}

static bool
awaits_snapshots(struct feature_node *n, const struct fill *f)
{
	struct homes_view v;
	bool ret;

	homes_view_init(&v, n->state, n->controllers, n->now);
	ret = fill_uses_up(f) && !fill_is_ready(&v, f);
	homes_view_end(&v, NULL);
	return ret;
}

static void
step(struct feature_node *n)
{
	if (!asker_may_ask(n))
		return;
	state_each (struct fill, f, n->state, OBJECT_FILL)
		if (f->phase == FILL_COMMITTING && !awaits_snapshots(n, f)) {
			commit(n, f,
			       state_get(n->state, OBJECT_POINT, f->point_id));
			return;
		}
	state_each (struct point, p, n->state, OBJECT_POINT)
		if (p->stops_deploy) {
			undo_switch(n, p);
			return;
		}
	expiry_ask(n);
}

const struct feature_part commit_part = {
	.size = sizeof(struct asker),
	.step = step,
	.deadline = asker_deadline,
	.proposed = asker_proposed,
};
