/*
 * state.c - see state.h: the tables, queries, and applying transactions.
 *
 * The expected versions are checked against the tables as they are before the
 * transaction. Then the operations are applied one by one, and undone if a name
 * turns out to be taken.
 */
#include "core/state/state.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/state/state_impl.h"

struct state *
state_new(uint64_t hash_seed)
{
	struct state *s = mem_new(sizeof(*s));

	for (int t = 0; t < OBJECT_TYPE_COUNT; t++) {
		map_init(&s->ids[t], hash_seed);
		s->names[t].cmp = index_by_name;
		s->all[t].cmp = index_by_id;
		if (object_type_exists(t) && object_traits(t)->by_age)
			s->all[t].cmp = index_by_age;
	}
	s->service_tasks.cmp = index_by_service;
	s->node_tasks.cmp = index_by_node;
	return s;
}

void
state_free(struct state *s)
{
	if (s == NULL)
		return;
	if (state_owns(s, OBJECT_TASK)) {
		index_fini(&s->service_tasks);
		index_fini(&s->node_tasks);
	}
	for (int t = 0; t < OBJECT_TYPE_COUNT; t++) {
		if (!state_owns(s, (enum object_type)t))
			continue;
		index_fini(&s->names[t]);
		map_fini(&s->ids[t]);
		for (size_t i = 0; i < s->all[t].count; i++)
			object_unref(s->all[t].v[i]);
		index_fini(&s->all[t]);
	}
	tags_fini(s);
	mem_free(s);
}

/* ---- one change --------------------------------------------------------- */

static void
change_indexes(struct state *s, enum object_type type, const void *before,
	       const void *after)
{
	index_change(&s->all[type], before, after);
	tags_change(s, before, after);
	if (object_traits(type)->unique || object_traits(type)->indexed)
		index_change(&s->names[type], before, after);
	if (type == OBJECT_TASK) {
		index_change(&s->service_tasks, before, after);
		index_change(&s->node_tasks, before, after);
	}
}

/* The table takes a reference to after; the caller gets the table's reference
 * to before. */
static void
replace(struct state *s, enum object_type type, void *before, void *after)
{
	const struct object *old = before, *new = after;

	check(state_owns(s, type));
	check(old != NULL || new != NULL);
	check(old == NULL || new == NULL || strcmp(old->id, new->id) == 0);
	change_indexes(s, type, before, after);
	if (old != NULL)
		check(map_del(&s->ids[type], old->id) == before);
	if (new != NULL)
		check(map_put(&s->ids[type], new->id, after) == NULL);
}

void
state_load(struct state *s, void *object)
{
	struct object *o = object;

	check(object_type_exists(o->type));
	check(state_get(s, o->type, o->id) == NULL);
	replace(s, o->type, NULL, object);
}

/* ---- expected versions -------------------------------------------------- */

static const char *
op_id(const struct tx_op *op)
{
	const struct object *o = op->object;

	return o != NULL ? o->id : op->id;
}

static int
check_expectation(const struct state *s, const struct tx_op *op, struct err *e)
{
	const struct object *now = state_get(s, op->type, op_id(op));
	const char *word = object_type_name(op->type);

	if (op->expect == TX_ANY)
		return 0;
	if (object_traits(op->type)->is_incidental &&
	    (op->expect == TX_ABSENT) != (now == NULL))
		return err_set(e, -ESTALE, "update out of sequence");
	if (op->expect == TX_ABSENT && now != NULL)
		return err_set(e, -EEXIST,
			       "name conflicts with an existing object: "
			       "%s %s already exists",
			       word, op_id(op));
	if (op->expect == TX_ABSENT)
		return 0;
	if (now == NULL)
		return err_set(e, -ENOENT, "%s %s not found", word, op_id(op));
	if (op->expect == TX_PRESENT)
		return 0;
	if (now->version.index != op->expect)
		return err_set(e, -ESTALE, "update out of sequence");
	return 0;
}

static int
check_name(const struct state *s, const struct tx_op *op, struct err *e)
{
	const struct object *holder;
	const char *name;

	if (op->object == NULL || !object_traits(op->type)->unique)
		return 0;
	name = object_name(op->object, NULL);
	holder = state_named(s, op->type, name);
	if (holder == NULL || strcmp(holder->id, op_id(op)) == 0)
		return 0;
	return err_set(e, -EEXIST,
		       "name conflicts with an existing object: "
		       "%s %s already exists",
		       object_type_name(op->type), name);
}

/* ---- applying ----------------------------------------------------------- */

static void
stamp(struct object *o, const struct object *before, uint64_t index,
      int64_t wall_ns)
{
	o->version.index = index;
	o->updated_at = wall_ns;
	o->created_at = before != NULL ? before->created_at : wall_ns;
	o->made = before != NULL ? before->made : index;
}

static void
note_change(struct changes *c, enum object_type type, void *before, void *after)
{
	c->v = mem_grow(c->v, c->count, &c->cap, sizeof(*c->v));
	c->v[c->count++] = (struct change){ type, before, after };
}

static void
apply_op(struct state *s, const struct tx_op *op, struct changes *changes)
{
	void *before = map_get(&s->ids[op->type], op_id(op));
	void *after = op->object != NULL ? object_ref(op->object) : NULL;

	if (before == after) {
		object_unref(after);
		return;
	}
	replace(s, op->type, before, after);
	note_change(changes, op->type, before,
		    after != NULL ? object_ref(after) : NULL);
}

/* Undoes all changes after the first `from` ones, newest first. */
static void
undo(struct state *s, struct changes *changes, size_t from)
{
	while (changes->count > from) {
		struct change *c = &changes->v[--changes->count];

		replace(s, c->type, c->after, c->before);
		if (c->after != NULL) {
			object_unref(c->after); /* the table's reference */
			object_unref(c->after); /* the list's reference */
		}
	}
}

int
state_apply(struct state *s, struct tx *tx, uint64_t index,
	    struct changes *changes, struct err *e)
{
	size_t from = changes->count;
	int r;

	for (size_t i = 0; i < tx->count; i++) {
		r = check_expectation(s, &tx->ops[i], e);
		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < tx->count; i++) {
		const struct tx_op *op = &tx->ops[i];

		r = check_name(s, op, e);
		if (r < 0) {
			undo(s, changes, from);
			return r;
		}
		if (op->object != NULL)
			stamp(op->object, state_get(s, op->type, op_id(op)),
			      index, tx->wall_ns);
		apply_op(s, op, changes);
	}
	return 0;
}

void
changes_fini(struct changes *c)
{
	for (size_t i = 0; i < c->count; i++) {
		object_unref(c->v[i].before);
		object_unref(c->v[i].after);
	}
	mem_free(c->v);
	*c = (struct changes){ 0 };
}

/* ---- queries ------------------------------------------------------------ */

const void *
state_get(const struct state *s, enum object_type type, const char *id)
{
	if (id == NULL)
		return NULL;
	return map_get(&s->ids[type], id);
}

/* Compares the object's name with name, ignoring case. */
static int
compare_name(const void *object, const char *name)
{
	return str_cmp_nocase(str_or(object_name(object, NULL), ""),
			      str_or(name, ""));
}

const void *
state_named(const struct state *s, enum object_type type, const char *name)
{
	const struct index *x = &s->names[type];
	size_t at = sorted_place(x->count, i, compare_name(x->v[i], name) < 0);

	check(object_traits(type)->unique);
	return at < x->count && compare_name(x->v[at], name) == 0 ? x->v[at]
								  : NULL;
}

struct object_span
state_all_named(const struct state *s, enum object_type type, const char *name)
{
	const struct index *x = &s->names[type];
	size_t at = sorted_place(x->count, i, compare_name(x->v[i], name) < 0);
	size_t end = at;

	check(object_traits(type)->indexed);
	while (end < x->count && compare_name(x->v[end], name) == 0)
		end++;
	return (struct object_span){ at < end ? x->v + at : NULL, end - at };
}

const struct cluster *
state_cluster(const struct state *s)
{
	if (s->all[OBJECT_CLUSTER].count == 0)
		return NULL;
	return s->all[OBJECT_CLUSTER].v[0];
}

const void *
state_end(const struct state *s, enum object_type type)
{
	const struct object_span all = state_all(s, type);

	return all.count > 0 ? all.v + all.count : all.v;
}

size_t
state_count(const struct state *s, enum object_type type)
{
	return s->all[type].count;
}

struct object_span
state_all(const struct state *s, enum object_type type)
{
	check(object_type_exists(type));
	return (struct object_span){ s->all[type].v, s->all[type].count };
}

const void *
state_at(const struct state *s, enum object_type type, size_t i)
{
	check(i < s->all[type].count);
	return s->all[type].v[i];
}

/* Returns the tasks with this key. probe is such a task with an empty ID, so it
 * sorts before them. */
static struct task_span
span(const struct index *x, const struct task *probe,
     const char *(*key)(const struct task *), const char *want)
{
	const size_t first = index_find(x, probe);
	const size_t end = sorted_place(
		x->count, i, i < first || str_eq(key(x->v[i]), want));

	if (x->count == 0)
		return (struct task_span){ 0 };
	return (struct task_span){ (const struct task *const *)(x->v + first),
				   end - first };
}

static const char *
service_of(const struct task *t)
{
	return t->service_id;
}

static const char *
node_of(const struct task *t)
{
	return t->node_id;
}

struct task_span
state_tasks_of_service(const struct state *s, const char *service_id)
{
	struct task probe = { .head.id = "", .service_id = service_id };

	return span(&s->service_tasks, &probe, service_of, service_id);
}

struct task_span
state_tasks_of_slot(const struct state *s, const char *service_id,
		    uint64_t slot)
{
	const struct index *x = &s->service_tasks;
	struct task probe = { .head.id = "",
			      .service_id = service_id,
			      .slot = slot };
	size_t first = index_find(x, &probe), end = first;

	while (end < x->count) {
		const struct task *t = x->v[end];

		if (t->slot != slot || !str_eq(t->service_id, service_id))
			break;
		end++;
	}
	return (struct task_span){ (const struct task *const *)(x->v + first),
				   end - first };
}

struct task_span
state_tasks_of_node(const struct state *s, const char *node_id)
{
	struct task probe = { .head.id = "", .node_id = node_id };

	return span(&s->node_tasks, &probe, node_of, node_id);
}

bool
state_task_is_lost(const struct state *s, const struct task *t)
{
	const struct node_object *n;

	if (str_empty(t->node_id))
		return false;
	n = state_get(s, OBJECT_NODE, t->node_id);
	return n == NULL || n->status.state == NODE_DOWN;
}

bool
state_task_runs(const struct state *s, const struct task *t)
{
	return t->status.state == TASK_RUNNING && !state_task_is_lost(s, t);
}
