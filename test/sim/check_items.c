/*
 * check_items.c - what a node must know about its networks some time after the
 * last fault: exactly what the committed tables say about each network that its
 * node object is attached to.
 */
#include <stdio.h>

#include "core/base/str.h"
#include "core/node/link/session_impl.h"
#include "core/node/node_impl.h"
#include "core/overlay/view_impl.h"
#include "core/proxy/proxy.h"
#include "test/sim/sim.h"

struct look {
	const struct state *st;
	const struct view *view;
	struct assignment_sum want;
	size_t count;
	/* key of a missing or different item; "": none */
	char missing[NET_ITEM_KEY_MAX];
};

static void
look_at(struct look *l, const struct net_item *i)
{
	const struct view_item *has;
	struct buf packed = { 0 };
	char key[NET_ITEM_KEY_MAX];

	net_item_key(i, key);
	model_pack(&net_item_type, i, &packed);
	assignment_add(&l->want, net_item_hash(packed.p, packed.len));
	buf_fini(&packed);
	l->count++;
	has = map_get(&l->view->by_key, key);
	if (has == NULL || !model_equal(&net_item_type, &has->i, i))
		snprintf(l->missing, sizeof(l->missing), "%s", key);
}

static void
look_at_network(struct look *l, const char *network_id)
{
	struct net_item item;
	struct arena a;

	arena_init(&a);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		for (size_t i = 0; i < state_count(l->st, t); i++)
			if (net_item_of(t, state_at(l->st, t, i), network_id,
					&a, &item))
				look_at(l, &item);
	arena_fini(&a);
}

static void
look_at_tasks(struct look *l, const char *id)
{
	struct task_span span = state_tasks_of_node(l->st, id);

	for (size_t i = 0; i < span.count; i++)
		if (assignment_is_of(span.v[i], id))
			assignment_add(&l->want, assignment_hash(span.v[i]));
}

/* st: the leader's tables. */
const char *
check_items(const struct host *h, const struct state *st, char *why,
	    size_t size)
{
	const struct node *n = h->node;
	const struct node_object *o = state_get(st, OBJECT_NODE, node_id(n));
	struct look l = { .st = st, .view = n->network.view };

	if (o == NULL || n->network.view == NULL || !session_has_set(n) ||
	    !session_is_open(n)) {
		snprintf(why, size, "%s has not received its networks",
			 h->name);
		return why;
	}
	for (uint32_t i = 0; i < o->attachments.count; i++)
		look_at_network(&l, o->attachments.v[i].network_id);
	if (proxy_task_on(st, o->head.id) != NULL)
		look_at_network(&l, PROXY_NETWORK);
	look_at_tasks(&l, o->head.id);
	snprintf(why, size,
		 "network view: %s is on %d networks, has %d items of them, is "
		 "to have %d; "
		 "not there or not so: %s",
		 h->name, (int)o->attachments.count,
		 (int)n->network.view->by_key.count, (int)l.count, l.missing);
	if (l.missing[0] != '\0' || l.count != n->network.view->by_key.count ||
	    !assignment_same(&l.want, &n->session->sum))
		return why;
	return NULL;
}
