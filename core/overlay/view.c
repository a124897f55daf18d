/*
 * view.c - keeps what this node knows about its networks, see view.h. Addresses
 * that cannot be parsed count as missing.
 */
#include "core/overlay/view.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/overlay/view_impl.h"
#include "core/model/proxy/proxy.h"

#define VNI_MAX 0xffffff
#define SWEEP_MIN 64
#define V4_BITS 96 /* bits before the IPv4 address in a struct ip */

static void
set_leg(struct view *v, const char *egress_subnet)
{
	struct ip_net n;
	uint32_t size;

	check(ip_net_parse(egress_subnet, &n) && ip_is_v4(&n.ip));
	check(n.bits > V4_BITS && n.bits <= V4_BITS + 29);
	v->leg_bits = n.bits - V4_BITS;
	size = UINT32_C(1) << (32 - v->leg_bits);
	v->leg = (ip_v4(&n.ip) & ~(size - 1)) + size - 2;
	ip_v4_format(v->leg, v->leg_text);
	check(ip_parse(v->leg_text, &v->leg_ip));
}

struct view *
view_new(const char *node_id, const char *egress_subnet)
{
	struct view *v = mem_new(sizeof(*v));

	v->node_id = mem_strdup(node_id);
	set_leg(v, egress_subnet);
	map_init(&v->by_key, 0);
	arena_init(&v->ports_arena);
	v->changed = v->renamed = v->swaps.off = true;
	return v;
}

void
view_item_free(struct view_item *x)
{
	arena_fini(&x->arena);
	mem_free(x);
}

static void
local_free(struct view_local *l)
{
	object_unref(l->task);
	mem_free(l);
}

static void
drop_keys(struct view *v)
{
	if (v->key_count > 0)
		mem_wipe(v->keys, v->key_count * sizeof(*v->keys));
	mem_free(v->keys);
	v->keys = NULL;
	v->key_count = 0;
}

void
view_free(struct view *v)
{
	if (v == NULL)
		return;
	for (size_t i = 0; i < v->count; i++)
		view_item_free(v->items[i]);
	for (size_t i = 0; i < v->local_count; i++)
		local_free(v->locals[i]);
	for (size_t i = 0; i < v->doubted_count; i++)
		mem_free(v->doubted[i].node_id);
	drop_keys(v);
	if (v->facts.count > 0) /* they hold ESP keys */
		mem_wipe(v->facts.v, v->facts.count * sizeof(*v->facts.v));
	view_swaps_fini(v);
	epochs_fini(&v->epochs);
	view_leaving_clear(v);
	mem_free(v->leaving);
	map_fini(&v->by_key);
	arena_fini(&v->ports_arena);
	mem_free(v->items);
	mem_free(v->locals);
	mem_free(v->flaws);
	mem_free(v->holds);
	mem_free(v->doubted);
	mem_free(v->facts.v);
	mem_free(v->ports);
	mem_free(v->node_id);
	mem_free(v);
}

void
view_change_all(struct view *v)
{
	v->changed = true;
	view_swaps_end(v, true);
}

/* ---- data from the managers --------------------------------------------- */

static bool
read_cidr(const char *s, struct ip_net *ret)
{
	return !str_empty(s) && ip_net_parse(s, ret);
}

static bool
read_ip(const char *s, struct ip *ret)
{
	return !str_empty(s) && ip_parse(s, ret);
}

/* Parses the addresses once, not for each fact that uses them. */
static void
read_addresses(struct view_item *x)
{
	const struct net_item *i = &x->i;

	if (i->node != NULL) {
		x->has_addr = read_cidr(i->node->addr, &x->addr);
		x->has_vtep = read_ip(i->node->data_addr, &x->vtep);
	} else if (i->service != NULL) {
		x->has_addr = read_ip(i->service->vip, &x->addr.ip);
	} else if (i->task != NULL) {
		x->has_addr = read_cidr(i->task->addr, &x->addr);
	}
}

const struct view_item *
view_find(const struct view *v, int type, const char *network_id,
	  const char *id)
{
	struct net_item i = { .type = type,
			      .network_id = str_or(network_id, ""),
			      .id = str_or(id, "") };
	char key[NET_ITEM_KEY_MAX];

	net_item_key(&i, key);
	return map_get(&v->by_key, key);
}

static void
put(struct view *v, const struct net_item *i)
{
	struct view_item *x = mem_new(sizeof(*x));
	struct view_item *old;

	arena_init(&x->arena);
	model_copy(&net_item_type, i, &x->arena, &x->i);
	net_item_key(&x->i, x->key);
	read_addresses(x);
	if (i->node != NULL)
		epochs_listed(&v->epochs, i->id, (uint32_t)i->node->esp_epoch);
	x->is_for_proxy = str_eq(i->network_id, PROXY_NETWORK);
	old = map_put(&v->by_key, x->key, x);
	v->changed = v->renamed = true;
	view_hold_notice(v, old, x);
	if (view_swap(v, old, x))
		return;
	view_change_all(v);
	if (old != NULL)
		old->gone = true;
	v->items = mem_grow(v->items, v->count, &v->cap, sizeof(*v->items));
	v->items[v->count++] = x;
	v->unswept = true;
	if (v->count > SWEEP_MIN && v->count > 2 * v->by_key.count)
		view_sweep(v);
}

void
view_remove(struct view *v, const char *key)
{
	struct view_item *x = map_get(&v->by_key, key);

	if (x != NULL && x->i.type == OBJECT_NETWORK)
		view_leave(v, x->i.network_id);
	else if (x != NULL && !view_is_leaving(v, x->i.network_id))
		view_drop(v, x);
}

void
view_drop(struct view *v, struct view_item *x)
{
	(void)map_del(&v->by_key, x->key);
	v->changed = v->renamed = true;
	view_hold_notice(v, x, NULL);
	if (view_swap(v, x, NULL))
		return;
	view_change_all(v);
	x->left = x->i.type == OBJECT_SERVICE && x->has_addr;
	x->gone = !x->left;
	v->left_count += x->left;
	v->unswept = true;
}

void
view_put(struct view *v, const struct net_item *i)
{
	if (v->leaving_count > 0 && i->type == OBJECT_NETWORK)
		view_drop_leaving(v, i);
	put(v, i);
}

void
view_clear(struct view *v)
{
	view_leaving_clear(v);
	map_fini(&v->by_key);
	for (size_t i = 0; i < v->count; i++)
		view_item_free(v->items[i]);
	v->count = v->left_count = 0;
	v->renamed = true;
	view_change_all(v);
}

int
view_item_compare(const struct view_item *a, const struct view_item *b)
{
	int c = strcmp(a->i.network_id, b->i.network_id);

	if (c == 0)
		c = a->i.type - b->i.type;
	return c != 0 ? c : strcmp(a->i.id, b->i.id);
}

static int
by_network(const void *a, const void *b)
{
	return view_item_compare(*(struct view_item *const *)a,
				 *(struct view_item *const *)b);
}

void
view_sweep(struct view *v)
{
	size_t kept = 0;

	view_drop_left(v);
	if (!v->unswept)
		return;
	for (size_t i = 0; i < v->count; i++) {
		if (v->items[i]->gone)
			view_item_free(v->items[i]);
		else
			v->items[kept++] = v->items[i];
	}
	v->count = kept;
	if (kept > 0)
		qsort(v->items, kept, sizeof(struct view_item *), by_network);
	v->unswept = false;
}

static bool
same_settings(const struct view *v, const struct view_settings *s)
{
	if (v->data_path_port != s->data_path_port ||
	    v->encryption != s->encryption || v->key_count != s->key_count)
		return false;
	for (size_t i = 0; i < s->key_count; i++)
		if (v->keys[i].tag != (uint32_t)s->keys[i].tag ||
		    s->keys[i].secret.len != FACT_KEY_BYTES ||
		    memcmp(v->keys[i].secret, s->keys[i].secret.p,
			   FACT_KEY_BYTES) != 0)
			return false;
	return true;
}

void
view_set(struct view *v, const struct view_settings *s)
{
	if (same_settings(v, s))
		return;
	drop_keys(v);
	v->data_path_port = s->data_path_port;
	v->encryption = s->encryption;
	v->keys = mem_new_array(s->key_count + 1, sizeof(*v->keys));
	for (size_t i = 0; i < s->key_count; i++) {
		struct view_key *k = &v->keys[v->key_count];

		if (s->keys[i].secret.len != FACT_KEY_BYTES)
			continue;
		k->tag = (uint32_t)s->keys[i].tag;
		memcpy(k->secret, s->keys[i].secret.p, FACT_KEY_BYTES);
		v->key_count++;
	}
	view_change_all(v);
}

static size_t
doubt_place(const struct view *v, const char *node_id)
{
	return sorted_place(v->doubted_count, i,
			    strcmp(v->doubted[i].node_id, node_id) < 0);
}

static bool
is_doubted_at(const struct view *v, size_t at, const char *node_id)
{
	return at < v->doubted_count &&
	       strcmp(v->doubted[at].node_id, node_id) == 0;
}

enum doubt
view_doubts(const struct view *v, const char *node_id)
{
	size_t at = doubt_place(v, node_id);

	if (!is_doubted_at(v, at, node_id))
		return DOUBT_NONE;
	return v->doubted[at].doubt != DOUBT_NONE ? v->doubted[at].doubt
						  : DOUBT_SILENT;
}

bool
view_is_given_up(const struct view *v, const struct net_task *t)
{
	return t->state != NET_TASK_UP && !t->is_starting &&
	       view_doubts(v, str_or(t->node_id, "")) == DOUBT_DEAD;
}

static void
doubt_insert(struct view *v, size_t at, const char *node_id)
{
	v->doubted = mem_grow(v->doubted, v->doubted_count, &v->doubted_cap,
			      sizeof(*v->doubted));
	memmove(v->doubted + at + 1, v->doubted + at,
		(v->doubted_count - at) * sizeof(*v->doubted));
	v->doubted[at] =
		(struct view_doubted){ .node_id = mem_strdup(node_id) };
	v->doubted_count++;
}

static void
doubt_drop(struct view *v, size_t at)
{
	mem_free(v->doubted[at].node_id);
	v->doubted_count--;
	memmove(v->doubted + at, v->doubted + at + 1,
		(v->doubted_count - at) * sizeof(*v->doubted));
}

/* Returns the index after the nodes that begin at that index. v is swept. */
static size_t
after_nodes(const struct view *v, size_t at)
{
	const char *network_id = v->items[at]->i.network_id;
	struct view_item *const *rest = v->items + at;

	return at +
	       sorted_place(v->count - at, i,
			    rest[i]->i.type == OBJECT_NODE &&
				    str_eq(rest[i]->i.network_id, network_id));
}

/* Skips the items of nodes: the ingress network has the whole cluster. */
static bool
has_task_of(const struct view *v, const char *node_id)
{
	for (size_t at = 0; at < v->count;) {
		const struct net_item *i = &v->items[at]->i;

		if (i->type == OBJECT_TASK && str_eq(i->task->node_id, node_id))
			return true;
		at = i->type == OBJECT_NODE && !v->unswept ? after_nodes(v, at)
							   : at + 1;
	}
	return false;
}

/* Doubts concern the tasks of a node. Of nodes without any, there may be many
 * that come and go simultaneously. */
static void
doubt_set(struct view *v, const char *node_id, enum doubt d, bool cut)
{
	size_t at = doubt_place(v, node_id);
	enum doubt before = view_doubts(v, node_id), after;

	if (before == DOUBT_NONE)
		doubt_insert(v, at, node_id);
	v->doubted[at].doubt = d;
	v->doubted[at].cut = cut;
	if (d == DOUBT_NONE && !cut)
		doubt_drop(v, at);
	after = view_doubts(v, node_id);
	if (before == after || !has_task_of(v, node_id))
		return;
	view_change_all(v);
	v->renamed = v->renamed || before == DOUBT_NONE || after == DOUBT_NONE;
}

static struct view_doubted
doubt_get(const struct view *v, const char *node_id)
{
	size_t at = doubt_place(v, node_id);

	return is_doubted_at(v, at, node_id) ? v->doubted[at]
					     : (struct view_doubted){ 0 };
}

void
view_doubt(struct view *v, const char *node_id, enum doubt d)
{
	doubt_set(v, node_id, d, doubt_get(v, node_id).cut);
}

/* Returns the ID of the node that has this load balancer, or NULL. */
static const char *
node_with(const struct view *v, const struct ip *balancer)
{
	for (size_t i = 0; i < v->count; i++) {
		const struct view_item *x = v->items[i];

		if (!x->gone && x->i.type == OBJECT_NODE && x->has_addr &&
		    memcmp(&x->addr.ip, balancer, sizeof(*balancer)) == 0)
			return x->i.id;
	}
	return NULL;
}

void
view_cut(struct view *v, const struct ip *balancers, size_t count)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings cut = { 0 };

	for (size_t i = 0; i < count; i++) {
		const char *id = node_with(v, &balancers[i]);

		if (id == NULL)
			continue;
		strings_add(&cut, &a, id);
		doubt_set(v, id, doubt_get(v, id).doubt, true);
	}
	for (size_t i = v->doubted_count; i > 0; i--) {
		const struct view_doubted *x = &v->doubted[i - 1];

		if (x->cut && !strings_has(&cut, x->node_id))
			doubt_set(v, arena_strdup(&a, x->node_id), x->doubt,
				  false);
	}
}

size_t
view_cut_count(const struct view *v)
{
	size_t count = 0;

	for (size_t i = 0; i < v->doubted_count; i++)
		count += v->doubted[i].doubt == DOUBT_NONE;
	return count;
}

static bool
names_node(const struct net_item *i, const char *node_id)
{
	return str_eq(i->id, node_id) ||
	       (i->type == OBJECT_TASK && str_eq(i->task->node_id, node_id));
}

bool
view_mesh_serves(const struct view *v, const char *service_id)
{
	for (size_t i = 0; i < v->count; i++) {
		const struct net_task *t = v->items[i]->i.task;

		if (!v->items[i]->gone && t != NULL && t->ports.count > 0 &&
		    t->state == NET_TASK_UP &&
		    str_eq(str_or(t->service_id, ""), service_id))
			return true;
	}
	return false;
}

bool
view_has_node(const struct view *v, const char *node_id)
{
	for (size_t i = 0; i < v->count; i++)
		if (!v->items[i]->gone && names_node(&v->items[i]->i, node_id))
			return true;
	return false;
}

/* ---- the tasks of this node --------------------------------------------- */

bool
view_network_is_whole(const struct view_item *network,
		      const struct view_item *own)
{
	if (network == NULL || own == NULL || !own->has_addr || !own->has_vtep)
		return false;
	return network->i.network->vni > 0 &&
	       network->i.network->vni <= VNI_MAX;
}

bool
view_network(const struct view *v, const char *network_id,
	     struct view_network *ret)
{
	const struct view_item *x =
		view_find(v, OBJECT_NETWORK, network_id, network_id);
	const struct view_item *own =
		view_find(v, OBJECT_NODE, network_id, v->node_id);

	if (!view_network_is_whole(x, own))
		return false;
	*ret = (struct view_network){
		.name = str_or(x->i.network->name, network_id),
		.vni = (uint32_t)x->i.network->vni,
		.internal = x->i.network->internal,
		.ingress = x->i.network->ingress,
	};
	return true;
}

static bool
has_host_port(const struct task *t)
{
	for (uint32_t i = 0;
	     t->endpoint != NULL && i < t->endpoint->ports.count; i++)
		if (t->endpoint->ports.v[i].publish_mode == PUBLISH_HOST)
			return true;
	return false;
}

bool
view_is_internal(const struct view *v, const struct task *t)
{
	uint32_t internal = 0;

	if (t->spec.container != NULL && t->spec.container->is_isolated)
		return true;
	/* A container that was created without networks keeps its way out. */
	if (t->standalone != NULL && str_empty(t->standalone->network) &&
	    t->networks.count > 0 &&
	    str_eq(t->networks.v[0].network_id, NETWORK_NONE))
		return false;
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const char *id = t->networks.v[i].network_id;
		const struct view_item *x =
			view_find(v, OBJECT_NETWORK, id, id);

		if (x == NULL || x->i.network->ingress)
			continue;
		if (!x->i.network->internal)
			return false;
		internal++;
	}
	return internal > 0 && !has_host_port(t);
}

static size_t
local_place(const struct view *v, const char *task_id)
{
	return sorted_place(v->local_count, i,
			    strcmp(v->locals[i]->task->head.id, task_id) < 0);
}

static bool
is_local_at(const struct view *v, size_t at, const char *task_id)
{
	return at < v->local_count &&
	       strcmp(v->locals[at]->task->head.id, task_id) == 0;
}

void
view_task_put(struct view *v, const struct view_task *t)
{
	size_t at = local_place(v, t->task->head.id);
	struct view_local *l = mem_new(sizeof(*l));

	check(t->pid > 0 && strlen(t->task->head.id) <= ID_LEN);
	l->task = object_ref(t->task);
	l->pid = t->pid;
	l->born = t->born;
	v->renamed = true;
	view_change_all(v);
	if (is_local_at(v, at, t->task->head.id)) {
		local_free(v->locals[at]);
		v->locals[at] = l;
		return;
	}
	v->locals = mem_grow(v->locals, v->local_count, &v->local_cap,
			     sizeof(struct view_local *));
	memmove(v->locals + at + 1, v->locals + at,
		(v->local_count - at) * sizeof(struct view_local *));
	v->locals[at] = l;
	v->local_count++;
}

void
view_task_change(struct view *v, const struct task *t)
{
	size_t at = local_place(v, t->head.id);
	struct view_task to = { .task = t };

	if (!is_local_at(v, at, t->head.id))
		return;
	to.pid = v->locals[at]->pid;
	to.born = v->locals[at]->born;
	view_task_put(v, &to);
	view_drop_leaving(v, NULL);
}

void
view_task_remove(struct view *v, const char *task_id)
{
	size_t at = local_place(v, task_id);

	if (!is_local_at(v, at, task_id))
		return;
	local_free(v->locals[at]);
	v->local_count--;
	memmove(v->locals + at, v->locals + at + 1,
		(v->local_count - at) * sizeof(struct view_local *));
	v->renamed = true;
	view_change_all(v);
	view_drop_leaving(v, NULL);
}

bool
view_is_guest(const struct view_local *l)
{
	return l->task->spec.attachment != NULL;
}

bool
view_same_guest(const struct view_local *a, const struct view_local *b)
{
	return a == b || (view_is_guest(a) && view_is_guest(b) &&
			  a->pid == b->pid && a->born == b->born);
}

bool
view_has_resolver(const struct view *v, const struct view_local *l)
{
	for (size_t i = 0; view_is_guest(l) && i < v->local_count; i++)
		if (view_same_guest(v->locals[i], l))
			return v->locals[i] == l;
	return true;
}

/* ---- results; the rest is in view_facts.c ------------------------------- */

bool
view_changed(const struct view *v)
{
	return v->changed;
}

uint64_t
view_generation(const struct view *v)
{
	return v->generation + v->changed;
}

bool
view_changes(const struct view *v, struct fact_changes *ret)
{
	*ret = (struct fact_changes){
		v->swaps.put.v,
		v->swaps.put.count,
		v->swaps.gone.v,
		v->swaps.gone.count,
	};
	return v->swaps.patched;
}

struct view_mesh
view_mesh(const struct view *v)
{
	return (struct view_mesh){ v->ports, v->port_count, v->leg_text,
				   v->ports_version };
}
