/*
 * view_names.c - the DNS names that the tasks of this node can resolve, derived
 * from the contents of the view.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/overlay/names.h"
#include "core/overlay/view_impl.h"

/* Skips the ingress network, which has no names. */
static void
add_named(const struct view *v, const struct task *t, struct arena *a,
	  struct strings *to)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const char *id = str_or(t->networks.v[i].network_id, "");
		const struct view_item *x =
			view_find(v, OBJECT_NETWORK, id, id);

		if (x != NULL && !x->i.network->ingress)
			strings_add(to, a, id);
	}
}

/* A process on several networks is several tasks. The one with the resolver
 * gets the names of all of them. */
static struct strings
named_networks(const struct view *v, const struct view_local *l,
	       struct arena *a)
{
	struct strings s = { 0 };

	add_named(v, l->task, a, &s);
	for (size_t i = 0; view_is_guest(l) && i < v->local_count; i++)
		if (v->locals[i] != l && view_same_guest(v->locals[i], l))
			add_named(v, v->locals[i]->task, a, &s);
	return s;
}

/* Queries of a guest for unknown names are forwarded: it may be on other
 * networks that we do not know. */
static struct names_task
task_of(const struct view *v, const struct view_local *l, struct arena *a)
{
	const struct task *t = l->task;
	const struct container_spec *c = t->spec.container;
	struct names_task ret = {
		.task_id = t->head.id,
		.networks = named_networks(v, l, a),
		.forward = view_is_guest(l) || !view_is_internal(v, t),
		.guest = view_is_guest(l),
		.stack = kvs_get(&t->service_labels, STACK_LABEL),
	};

	for (uint32_t i = 0; i < t->spec.networks.count && ret.links.count == 0;
	     i++)
		ret.links = t->spec.networks.v[i].links;
	if (c != NULL && c->dns != NULL)
		ret.nameservers = c->dns->nameservers;
	return ret;
}

static bool
is_doubted(const struct view *v, const struct net_item *i)
{
	return i->type == OBJECT_TASK &&
	       view_doubts(v, str_or(i->task->node_id, "")) != DOUBT_NONE;
}

struct names *
view_names(struct view *v)
{
	const struct net_item **items;
	bool *doubted;
	struct names_task *tasks;
	struct names *n;
	size_t count = 0;
	struct arena a;

	if (!v->renamed)
		return NULL;
	arena_init(&a);
	view_sweep(v);
	items = arena_array(&a, v->count, sizeof(*items));
	doubted = arena_array(&a, v->count, sizeof(*doubted));
	for (size_t i = 0; i < v->count; i++) {
		if (v->items[i]->left || v->items[i]->is_for_proxy)
			continue;
		items[count] = &v->items[i]->i;
		doubted[count] = is_doubted(v, items[count]);
		count++;
	}
	tasks = arena_array(&a, v->local_count, sizeof(*tasks));
	for (size_t i = 0; i < v->local_count; i++)
		tasks[i] = task_of(v, v->locals[i], &a);
	n = names_new(items, count, doubted, tasks, v->local_count);
	arena_fini(&a);
	v->renamed = false;
	return n;
}
