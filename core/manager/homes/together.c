/* together.c - see together.h. */
#include "core/manager/homes/together.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/folder.h"
#include "core/model/naming.h"

const char *
together_name(const struct service *s)
{
	return s == NULL || mode_is_per_node(mode_of(&s->spec))
		       ? NULL
		       : str_or(kvs_get(&s->spec.labels, LABEL_TOGETHER), NULL);
}

static bool
is_neighbour(const struct homes_view *v, const struct service *s,
	     const char *name, const struct service *other)
{
	return str_eq(together_name(other), name) &&
	       !str_eq(other->spec.name, s->spec.name) &&
	       stay_can_meet(v, s, other);
}

/* Returns NULL unless the node takes tasks. */
static const struct node_object *
open_node(const struct homes_view *v, const char *id)
{
	const struct node_object *n = homes_node(v, str_or(id, ""));

	return n != NULL && n->status.state == NODE_READY &&
			       n->spec.availability <= NODE_ACTIVE
		       ? n
		       : NULL;
}

static const struct node_object *
node_of_task(const struct homes_view *v, const struct task *t)
{
	return task_is_wanted(t) && task_occupies_node(t)
		       ? open_node(v, t->node_id)
		       : NULL;
}

const struct node_object *
together_node_of(const struct homes_view *v, const struct plan *p,
		 const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);
	const struct node_object *n = NULL;

	for (size_t i = 0; p != NULL && i < p->count && n == NULL; i++)
		if (!p->v[i]->deleted &&
		    str_eq(draft_task(p->v[i])->service_id, s->head.id))
			n = node_of_task(v, draft_task(p->v[i]));
	for (size_t i = 0; i < all.count && n == NULL; i++)
		if (p == NULL || map_get(&p->index, all.v[i]->head.id) == NULL)
			n = node_of_task(v, all.v[i]);
	return n;
}

static void
choose_node(struct plan *p, struct together *t)
{
	for (uint32_t i = 0; i < t->neighbours.count && t->node == NULL; i++) {
		const struct stay *x = &t->neighbours.v[i];

		t->leader = x->s;
		if (x->anchor != NULL)
			t->node = open_node(&p->homes, x->anchor->node_id);
	}
	for (uint32_t i = 0; i < t->neighbours.count && t->node == NULL; i++) {
		t->leader = t->neighbours.v[i].s;
		t->node = together_node_of(&p->homes, p, t->leader);
	}
}

struct together
together_find(struct plan *p, const struct stay *st)
{
	struct homes_view *v = &p->homes;
	const char *name = together_name(st->s);
	struct together ret = { 0 };

	for (uint32_t i = 0; i < st->partners.count && name == NULL; i++)
		name = together_name(st->partners.v[i]);
	if (name == NULL)
		return ret;
	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		struct stay other = { s, &s->spec.task, .slot = 1 };

		if (!is_neighbour(v, st->s, name, s) || stay_replicas(s) == 0)
			continue;
		stay_find(v, &other);
		*array_push(&ret.neighbours, &v->arena) = other;
	}
	choose_node(p, &ret);
	return ret;
}

static bool
can_run(struct homes_view *v, const struct stay *st,
	const struct node_object *n)
{
	return stay_suits(st->spec, n) && stay_bar(v, st, n) == NULL;
}

/* Returns whether the node may be barred only until its next report. */
static bool
owes_answer(struct homes_view *v, const struct stay *st,
	    const struct node_object *n)
{
	bool owes = homes_report(v, n->head.id) == NULL;

	for (uint32_t i = 0; i < st->sources.count && !owes; i++)
		owes = st->sources.v[i].folder &&
		       folder_awaits_answer(v, st, &st->sources.v[i], n);
	return owes && stay_suits(st->spec, n);
}

/* A neighbour that cannot run anywhere reports that itself, and does not block
 * the others. */
static bool
needs_other_node(struct homes_view *v, const struct stay *st,
		 const struct node_object *n)
{
	if (can_run(v, st, n))
		return false;
	state_each (struct node_object, other, v->state, OBJECT_NODE)
		if (open_node(v, other->head.id) != NULL &&
		    (can_run(v, st, other) || owes_answer(v, st, other)))
			return true;
	return false;
}

const char *
together_bar(struct homes_view *v, const struct together *t,
	     const struct node_object *n)
{
	if (t->node != NULL)
		return t->node == n ? NULL
				    : arena_printf(&v->arena,
						   "its co-located service %s "
						   "(label " LABEL_TOGETHER
						   ") is not",
						   t->leader->spec.name);
	for (uint32_t i = 0; i < t->neighbours.count; i++)
		if (needs_other_node(v, &t->neighbours.v[i], n))
			return arena_printf(&v->arena,
					    "its co-located service %s "
					    "(label " LABEL_TOGETHER
					    ") cannot run",
					    t->neighbours.v[i].s->spec.name);
	return NULL;
}

const char *
together_text(struct homes_view *v, const struct service *s, struct arena *a)
{
	const char *name = together_name(s), *text = NULL;
	const struct node_object *here, *there;

	if (name == NULL)
		return NULL;
	here = together_node_of(v, NULL, s);
	state_each (struct service, other, v->state, OBJECT_SERVICE) {
		if (!str_eq(together_name(other), name) ||
		    str_eq(other->spec.name, s->spec.name))
			continue;
		there = together_node_of(v, NULL, other);
		if (!stay_can_meet(v, s, other))
			return arena_printf(a,
					    "%s cannot run on the node of %s, "
					    "because of their constraints",
					    s->spec.name, other->spec.name);
		if (here != NULL && there != NULL && here != there)
			return arena_printf(
				a,
				"%s is on %s, but should be co-located with "
				"%s, which is on %s: unless a volume pins it "
				"there, \"swarm service update --force %s\" "
				"moves it",
				s->spec.name, node_name(here), other->spec.name,
				node_name(there), s->spec.name);
		if (text == NULL)
			text = arena_printf(
				a,
				"%s runs on the same node as %s, because of "
				"the label " LABEL_TOGETHER,
				s->spec.name, other->spec.name);
	}
	return text;
}
