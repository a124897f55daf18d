/* recreated.c - the point before a deployment that creates services again, as
 * "up" does after "down". Their data and earlier versions belong to the point,
 * although the tables have no such services. */
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/heritage.h"
#include "core/manager/remains.h"
#include "core/manager/update/revision.h"
#include "core/point/points.h"
#include "core/state/tags.h"

/* Returns NULL unless the stack is removed, and its last version is kept. */
static const struct stack_entry *
removed_stack(const struct state *s, const char *stack)
{
	const struct stack_entry *e = remains_of(s, stack);

	return e != NULL && e->state->services.count > 0 &&
			       !controllers_has_stack(s, stack)
		       ? e
		       : NULL;
}

/* ---- versions ------------------------------------------------------------ */

static const struct content *
content_after(const struct control *c, const char *id)
{
	const struct tx *tx = &c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct content *x = tx->ops[i].object;

		if (x != NULL && tx->ops[i].type == OBJECT_CONTENT &&
		    str_eq(x->head.id, id))
			return x;
	}
	return state_get(c->env->state, OBJECT_CONTENT, id);
}

/* Gives each file of was the IDs that the same data has in is. */
static void
follow_files(const struct control *c, struct ref_list was, struct ref_list is)
{
	for (uint32_t i = 0; i < was.count && i < is.count; i++) {
		const struct content *x = content_after(c, was.v[i].content);
		const struct content *y = content_after(c, is.v[i].content);

		if (x == NULL || y == NULL || x->data.len != y->data.len ||
		    (x->data.len > 0 &&
		     memcmp(x->data.p, y->data.p, x->data.len) != 0))
			continue;
		was.v[i].id = is.v[i].id;
		was.v[i].content = is.v[i].content;
	}
}

/* Networks, secrets and configs get new IDs when they are created again. */
static bool
is_same_version(const struct control *c, const struct revision *removed,
		const struct revision *is)
{
	struct revision *was = revision_copy(removed, c->a);
	struct container_spec *x = was->spec.task.container;
	const struct container_spec *y = is->spec.task.container;

	if (is->pin == NULL && strchr(str_or(y->image, ""), '@') == NULL)
		return false; /* its tag may have moved */
	was->spec.task.networks = is->spec.task.networks;
	was->spec.task.force_update = is->spec.task.force_update;
	follow_files(c, control_secret_list_of(x, OBJECT_SECRET),
		     control_secret_list_of(y, OBJECT_SECRET));
	follow_files(c, control_secret_list_of(x, OBJECT_CONFIG),
		     control_secret_list_of(y, OBJECT_CONFIG));
	return revision_same_tasks(was, is);
}

bool
recreated_is_unchanged(const struct control *c, const struct service *s)
{
	const struct stack_entry *e =
		removed_stack(c->env->state, service_stack(s));
	const struct revision is = revision_of(s);

	for (uint32_t i = 0; e != NULL && i < e->state->services.count; i++)
		if (str_eq(e->state->services.v[i].spec.name, s->spec.name))
			return is_same_version(c, &e->state->services.v[i],
					       &is);
	return false;
}

/* The point precedes the revision that the request writes. */
static uint64_t
entry_before(const struct control *c, const char *stack)
{
	const struct tx *tx = &c->ret->tx;
	uint64_t number = 1;

	for (size_t i = 0; i < tx->count; i++) {
		const struct stack_entry *e = tx->ops[i].object;

		if (e != NULL && tx->ops[i].type == OBJECT_ENTRY &&
		    str_eq(e->stack, stack))
			number = max_u64(number, e->number);
	}
	return number - 1;
}

/* A rollback reveals the removed stack's values. So the point of a deployer who
 * has not removed the stack has only its data. */
void
recreated_describe(const struct control *c, struct point *like)
{
	const struct stack_entry *e = removed_stack(c->env->state, like->stack);

	if (controllers_has_stack(c->env->state, like->stack))
		return;
	like->entry = entry_before(c, like->stack);
	if (e == NULL || (rights_are_limited(c->r) &&
			  !str_eq(e->request->user_id, c->r->user_id)))
		return;
	like->state = *e->state;
	like->state.variables = e->variables;
	like->has_worked = e->was_settled;
}

/* ---- data ---------------------------------------------------------------- */

/* Takes the reference. A service of the same name takes precedence. */
static void
add_service(struct state *branch, struct service *s)
{
	owned(tx_fini) struct tx tx = { 0 };
	struct changes changes = { 0 };
	struct err e;

	tx_put(&tx, s, TX_ANY);
	if (state_named(branch, OBJECT_SERVICE, s->spec.name) == NULL)
		check(state_apply(branch, &tx, 1, &changes, &e) == 0);
	changes_fini(&changes);
}

/* A deployment of some services is followed by that of the others. */
static void
add_removed(struct state *branch, const struct stack_entry *e, struct arena *a)
{
	for (uint32_t i = 0; e != NULL && i < e->state->services.count; i++) {
		const struct service_spec *spec = &e->state->services.v[i].spec;
		const struct heritage h =
			heritage_find(branch, spec, CREATED_BY_ROLLBACK, a);
		struct service *s = object_new(OBJECT_SERVICE);
		char id[ID_LEN + 1];

		history_id(spec->name, 0, 0, id);
		s->head.id = arena_strdup(object_arena(s), id);
		model_copy(&service_spec_type, spec, object_arena(s), &s->spec);
		heritage_apply(branch, &h, s);
		add_service(branch, s);
	}
}

static struct stack_data
copy_of(const struct stack_data *data, struct arena *a)
{
	struct stack_data ret = { .uncovered =
					  strings_copy(&data->uncovered, a) };

	for (uint32_t i = 0; i < data->snapshots.count; i++)
		model_copy(&snapshot_type, &data->snapshots.v[i], a,
			   array_push(&ret.snapshots, a));
	return ret;
}

/* A volume's claims survive their services. */
struct stack_data
recreated_data(const struct control *c, const char *stack)
{
	const struct tx *tx = &c->ret->tx;
	struct state *branch = state_branch(c->env->state);
	struct stack_data ret;
	struct homes_view v;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (s != NULL && tx->ops[i].type == OBJECT_SERVICE &&
		    str_eq(stack_of(&s->head), stack) &&
		    state_get(branch, OBJECT_SERVICE, s->head.id) == NULL)
			add_service(branch, object_clone(s));
	}
	add_removed(branch, removed_stack(c->env->state, stack), c->a);
	homes_view_init(&v, branch, c->env->controllers, c->env->now);
	ret = data_of_stack(&v, stack);
	ret = copy_of(&ret, c->a);
	homes_view_end(&v, NULL);
	state_free(branch);
	return ret;
}

/* A point that is not committed yet has no index. */
static bool
precedes_all_services(const struct state *state, const struct point *p)
{
	if (p->origin != POINT_BEFORE_DEPLOY)
		return false;
	tags_each (struct service, s, state, SERVICES_OF_STACK, p->stack)
		if (p->head.made == 0 || s->head.made < p->head.made)
			return false;
	return true;
}

static bool
is_gone(const struct homes_view *v, const struct snapshot *s)
{
	const struct volume_report *r = homes_report(v, s->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, s->name) : NULL;

	return f != NULL && (!f->exists || f->replaced_in != 0);
}

struct snapshots
recreated_present(struct homes_view *v, const struct point *p,
		  const struct snapshots *all)
{
	struct snapshots ret = { 0 };

	if (!precedes_all_services(v->state, p))
		return *all;
	for (uint32_t i = 0; i < all->count; i++)
		if (!is_gone(v, &all->v[i]))
			*array_push(&ret, &v->arena) = all->v[i];
	return ret;
}

/* ---- the rollback -------------------------------------------------------- */

const struct point *
recreated_point(struct homes_view *v, const char *stack)
{
	const struct entries all = history_entries(v->state, stack, &v->arena);
	const struct points points = take_list(v->state, stack, &v->arena);
	const struct stack_entry *last =
		all.count > 0 ? all.v[rollback_last_change(all)] : NULL;

	if (last == NULL || last->kind == ENTRY_ROLLBACK)
		return NULL;
	for (uint32_t i = 0; i < points.count; i++) {
		const struct point *p = points.v[i];

		if (p->phase == POINT_READY &&
		    p->origin == POINT_BEFORE_DEPLOY &&
		    p->head.made >= all.v[0]->head.made &&
		    p->entry + 1 == last->number && p->state.services.count > 0)
			return p;
	}
	return NULL;
}
