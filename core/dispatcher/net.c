/*
 * net.c - the items that workers get about their networks. Each
 * network keeps its items packed: as they are now and, if they changed, as they
 * were last sent to its workers. So a change costs each worker only its bytes
 * in a message.
 *
 * The two versions differ only from a change of the tables until all messages
 * about it are built: see dispatcher_net_send() and dispatcher_net_sent().
 * Changes of nodes without tasks may wait for that. A worker that needs all
 * items meanwhile gets the ones that the others have.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/sorted.h"
#include "core/codec/strings.h"
#include "core/dispatcher/dispatcher_impl.h"
#include "core/manager/system/system.h"
#include "core/model/proxy/proxy.h"

#define PART_ITEMS 10000 /* per message */

/* ---- networks ------------------------------------------------------------ */

void
dispatcher_net_init(struct dispatcher *d)
{
	map_init(&d->net_index, rand_next(d->rand_state));
	list_init(&d->nets);
	list_init(&d->dirty);
}

static struct net *
net_of(struct dispatcher *d, const char *id)
{
	struct net *n = map_get(&d->net_index, id);
	size_t len = strlen(id);

	if (n != NULL)
		return n;
	check(len <= ID_LEN);
	n = mem_new(sizeof(*n));
	memcpy(n->id, id, len + 1);
	list_init(&n->dirty);
	list_append(&d->nets, &n->link);
	check(map_put(&d->net_index, n->id, n) == NULL);
	return n;
}

static void
slot_free(struct net_slot *s)
{
	if (s->was != s->now)
		mem_free(s->was);
	mem_free(s->now);
}

static void
net_free(struct net *n)
{
	for (size_t i = 0; i < n->count; i++)
		slot_free(&n->slots[i]);
	mem_free(n->slots);
	mem_free(n->workers);
	mem_free(n->changed);
	list_remove(&n->dirty);
	list_remove(&n->link);
	mem_free(n);
}

static void
drop_if_unused(struct dispatcher *d, struct net *n)
{
	if (n->count > 0 || n->worker_count > 0 || !list_empty(&n->dirty))
		return;
	check(map_del(&d->net_index, n->id) == n);
	net_free(n);
}

void
dispatcher_net_fini(struct dispatcher *d)
{
	list_each_safe (it, tmp, &d->nets)
		net_free(container_of(it, struct net, link));
	map_fini(&d->net_index);
}

/* ---- items --------------------------------------------------------------- */

static const char *
key_of(const struct net_slot *s)
{
	return s->now != NULL ? s->now->key : s->was->key;
}

/* Returns the index of the slot with that key, or where to insert it. */
static size_t
place(const struct net *n, const char *key)
{
	return sorted_place(n->count, i, strcmp(key_of(&n->slots[i]), key) < 0);
}

static void
slot_remove(struct net *n, size_t at)
{
	n->count--;
	memmove(n->slots + at, n->slots + at + 1,
		(n->count - at) * sizeof(*n->slots));
}

static void
slot_insert(struct net *n, size_t at)
{
	n->slots = mem_grow(n->slots, n->count, &n->cap, sizeof(*n->slots));
	memmove(n->slots + at + 1, n->slots + at,
		(n->count - at) * sizeof(*n->slots));
	n->slots[at] = (struct net_slot){ 0 };
	n->count++;
}

static struct packed_item *
pack(const struct net_item *i)
{
	struct packed_item *x;
	struct buf packed = { 0 };

	model_pack(&net_item_type, i, &packed);
	x = mem_new(sizeof(*x) + packed.len);
	net_item_key(i, x->key);
	x->hash = net_item_hash(packed.p, packed.len);
	x->state = i->task != NULL ? i->task->state : 0;
	x->len = packed.len;
	memcpy(x->p, packed.p, packed.len);
	buf_fini(&packed);
	return x;
}

static uint64_t
hash_of(const struct packed_item *x)
{
	return x != NULL ? x->hash : 0;
}

/* Replaces the current version by now, which it takes ownership of. NULL
 * deletes the item. */
static void
slot_set(struct dispatcher *d, struct net *n, size_t at,
	 struct packed_item *now)
{
	struct net_slot *s = &n->slots[at];

	if (hash_of(now) == hash_of(s->now)) {
		mem_free(now);
		return;
	}
	if (s->now != NULL)
		assignment_remove(&n->now, s->now->hash);
	if (s->now != s->was)
		mem_free(s->now);
	if (now != NULL && hash_of(now) == hash_of(s->was)) {
		mem_free(now);
		now = s->was;
	}
	s->now = now;
	if (now != NULL)
		assignment_add(&n->now, now->hash);
	if (s->was == NULL && now == NULL)
		slot_remove(n, at);
	d->item_changes++;
	if (list_empty(&n->dirty))
		list_append(&d->dirty, &n->dirty);
}

static void
set_item(struct dispatcher *d, const char *network_id, const char *key,
	 struct packed_item *now)
{
	struct net *n = net_of(d, network_id);
	size_t at = place(n, key);

	if (at < n->count && strcmp(key_of(&n->slots[at]), key) == 0) {
		slot_set(d, n, at, now);
	} else if (now != NULL) {
		slot_insert(n, at);
		slot_set(d, n, at, now);
	} else {
		drop_if_unused(d, n);
	}
}

static void
update_item(struct dispatcher *d, enum object_type type, const char *network_id,
	    const struct object *o, const void *after, struct arena *a)
{
	struct net_item i;
	char key[NET_ITEM_KEY_MAX];

	if (strlen(network_id) > ID_LEN)
		return; /* a network's name in a spec; no node is on it */
	if (net_item_of(type, after, network_id, a, &i)) {
		net_item_key(&i, key);
		set_item(d, network_id, key, pack(&i));
		return;
	}
	i = (struct net_item){ .type = type,
			       .network_id = network_id,
			       .id = o->id };
	net_item_key(&i, key);
	set_item(d, network_id, key, NULL);
}

/* No task depends on a node without tasks. A removed node is shut out
 *
 * immediately. */
static bool
may_wait(const struct dispatcher *d, enum object_type type,
	 const struct object *after)
{
	return type == OBJECT_NODE && after != NULL &&
	       state_tasks_of_node(d->state, after->id).count == 0;
}

void
dispatcher_net_changed(struct dispatcher *d, enum object_type type,
		       const void *before, const void *after)
{
	const struct object *o = after != NULL ? after : before;
	uint64_t changes = d->item_changes;
	struct strings was, is;
	struct arena a;

	check(!d->sending);
	arena_init(&a);
	was = net_item_networks(type, before, &a);
	is = net_item_networks(type, after, &a);
	for (uint32_t i = 0; i < is.count; i++)
		update_item(d, type, is.v[i], o, after, &a);
	for (uint32_t i = 0; i < was.count; i++)
		if (!strings_has(&is, was.v[i]))
			update_item(d, type, was.v[i], o, after, &a);
	arena_fini(&a);
	if (d->item_changes == changes)
		return;
	if (may_wait(d, type, after))
		dispatcher_out_later(d);
	else
		d->nets_due = true;
}

/* ---- attachments of workers ---------------------------------------------- */

static struct worker_net *
worker_net_on(struct worker *w, const struct net *n)
{
	for (size_t i = 0; i < w->net_count; i++)
		if (w->nets[i].net == n)
			return &w->nets[i];
	return NULL;
}

static void
worker_net_add(struct worker *w, struct net *n)
{
	w->nets =
		mem_grow(w->nets, w->net_count, &w->net_cap, sizeof(*w->nets));
	w->nets[w->net_count++] =
		(struct worker_net){ .net = n, .attached = true };
	n->workers = mem_grow(n->workers, n->worker_count, &n->worker_cap,
			      sizeof(*n->workers));
	n->workers[n->worker_count++] = w;
}

static void
worker_net_remove(struct dispatcher *d, struct worker *w, size_t at)
{
	struct net *n = w->nets[at].net;
	size_t i = 0;

	while (n->workers[i] != w)
		i++;
	n->worker_count--;
	memmove(n->workers + i, n->workers + i + 1,
		(n->worker_count - i) * sizeof(*n->workers));
	w->net_count--;
	memmove(w->nets + at, w->nets + at + 1,
		(w->net_count - at) * sizeof(*w->nets));
	drop_if_unused(d, n);
}

void
dispatcher_net_detach(struct dispatcher *d, struct worker *w)
{
	while (w->net_count > 0)
		worker_net_remove(d, w, w->net_count - 1);
	mem_free(w->nets);
	w->nets = NULL;
	w->net_cap = 0;
}

void
dispatcher_net_attach(struct dispatcher *d, struct worker *w,
		      const struct node_object *o)
{
	struct strings wanted;
	struct arena a;

	arena_init(&a);
	wanted = net_item_networks(OBJECT_NODE, o, &a);
	if (proxy_task_on(d->state, w->id) != NULL)
		*array_add(&wanted, &a) = PROXY_NETWORK;
	for (uint32_t i = 0; i < wanted.count; i++) {
		struct net *n = net_of(d, wanted.v[i]);

		if (worker_net_on(w, n) == NULL)
			worker_net_add(w, n);
	}
	for (size_t i = w->net_count; i > 0; i--) {
		struct worker_net *s = &w->nets[i - 1];

		s->attached = strings_has(&wanted, s->net->id);
		/* Workers that have the items must be ordered to remove
		 * them. */
		if (!s->attached && (!s->sent || w->session == 0))
			worker_net_remove(d, w, i - 1);
	}
	arena_fini(&a);
	if (w->session != 0 && dispatcher_net_pending(w))
		dispatcher_out_busy(d, w);
}

void
dispatcher_net_begin(struct dispatcher *d, struct worker *w)
{
	for (size_t i = w->net_count; i > 0; i--) {
		struct worker_net *s = &w->nets[i - 1];

		s->sent = true;
		s->at = 0;
		if (!s->attached)
			worker_net_remove(d, w, i - 1);
	}
}

void
dispatcher_net_begin_full(struct dispatcher *d, struct worker *w)
{
	dispatcher_net_begin(d, w);
	for (size_t i = 0; i < w->net_count; i++)
		w->nets[i].sent = false;
}

void
dispatcher_net_sum(const struct worker *w, struct assignment_sum *s)
{
	for (size_t i = 0; i < w->net_count; i++)
		assignment_add_all(s, &w->nets[i].net->was);
}

/* ---- sending changes ----------------------------------------------------- */

bool
net_slot_drains(const struct net_slot *s)
{
	return s->was != NULL && s->was->state == NET_TASK_UP &&
	       s->now != NULL && s->now->state == NET_TASK_DRAINING;
}

static void
list_changed(struct net *n)
{
	size_t most = 0;

	n->draining = false;
	for (size_t i = 0; i < n->count; i++)
		most += n->slots[i].was != n->slots[i].now;
	n->changed = mem_new_array(most + 1, sizeof(*n->changed));
	n->changed_count = 0;
	for (size_t i = 0; i < n->count; i++) {
		if (n->slots[i].was == n->slots[i].now)
			continue;
		n->changed[n->changed_count++] = i;
		n->draining |= net_slot_drains(&n->slots[i]);
	}
}

static void
wake(struct dispatcher *d, struct net *n)
{
	for (size_t i = 0; n->changed_count > 0 && i < n->worker_count; i++) {
		struct worker *w = n->workers[i];

		if (w->session == 0)
			continue;
		worker_net_on(w, n)->at = 0;
		dispatcher_out_busy(d, w);
	}
}

void
dispatcher_net_send(struct dispatcher *d, struct now now)
{
	if (d->sending || !d->nets_due)
		return;
	d->nets_due = false;
	if (list_empty(&d->dirty))
		return;
	d->sending = true;
	list_each (it, &d->dirty) {
		struct net *n = container_of(it, struct net, dirty);

		list_changed(n);
		wake(d, n);
	}
	dispatcher_drain_begin(d, now);
}

static void
mark_sent(struct net *n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n->count; i++) {
		struct net_slot s = n->slots[i];

		if (s.was != s.now)
			mem_free(s.was);
		s.was = s.now;
		if (s.now != NULL)
			n->slots[kept++] = s;
	}
	n->count = kept;
	n->was = n->now;
	mem_free(n->changed);
	n->changed = NULL;
	n->changed_count = 0;
}

void
dispatcher_net_sent(struct dispatcher *d)
{
	if (!d->sending)
		return;
	list_each_safe (it, tmp, &d->dirty) {
		struct net *n = container_of(it, struct net, dirty);

		mark_sent(n);
		list_remove(&n->dirty);
		drop_if_unused(d, n);
	}
	d->sending = false;
}

/* ---- one message --------------------------------------------------------- */

/* s->at is an index into the changed slots, or into all slots if the worker has
 * none yet. */
static size_t
worker_net_left(const struct worker_net *s)
{
	size_t end = s->sent ? s->net->changed_count : s->net->count;

	return s->at < end ? end - s->at : 0;
}

bool
dispatcher_net_pending(const struct worker *w)
{
	for (size_t i = 0; i < w->net_count; i++) {
		const struct worker_net *s = &w->nets[i];

		if (!s->attached || !s->sent || worker_net_left(s) > 0)
			return true;
	}
	return false;
}

struct part {
	struct dispatcher *d;
	struct worker *w;
	const char **gone, **removed;
	struct assigned_item *items;
	uint32_t gone_count, removed_count, item_count;
	size_t bytes;
};

static bool
is_full(const struct part *p)
{
	return p->bytes >= DISPATCHER_PART_BYTES ||
	       p->removed_count + p->item_count >= PART_ITEMS;
}

/* Changes one slot of the worker from one version to another; NULL: absent. */
static void
put_step(struct part *p, const struct packed_item *from,
	 const struct packed_item *to)
{
	if (from != NULL)
		assignment_remove(&p->w->sum, from->hash);
	if (to != NULL) {
		assignment_add(&p->w->sum, to->hash);
		p->items[p->item_count++].item =
			(struct bytes){ to->p, to->len };
		p->bytes += to->len;
	} else if (from != NULL) {
		p->removed[p->removed_count++] = from->key;
		p->bytes += NET_ITEM_KEY_MAX;
	}
}

static void
put_whole(struct part *p, struct worker_net *s)
{
	const struct net *n = s->net;

	for (; s->at < n->count && !is_full(p); s->at++)
		put_step(p, NULL,
			 p->d->sending ? n->slots[s->at].now
				       : n->slots[s->at].was);
	if (s->at < n->count)
		return;
	s->sent = true;
	s->at = n->changed_count;
}

static void
put_changed(struct part *p, struct worker_net *s)
{
	const struct net *n = s->net;

	for (; s->at < n->changed_count && !is_full(p); s->at++) {
		const struct net_slot *x = &n->slots[n->changed[s->at]];

		put_step(p, x->was, x->now);
	}
}

/* Comes first in the message: the network may have been attached again
 * since. */
static void
put_gone(struct part *p)
{
	for (size_t i = p->w->net_count; i > 0; i--) {
		struct worker_net *s = &p->w->nets[i - 1];

		if (s->attached)
			continue;
		p->gone[p->gone_count++] =
			arena_strdup(&p->d->out_arena, s->net->id);
		assignment_remove_all(&p->w->sum, &s->net->was);
		worker_net_remove(p->d, p->w, i - 1);
	}
}

void
dispatcher_net_out(struct dispatcher *d, struct worker *w,
		   struct dispatcher_assign *a, size_t *bytes)
{
	struct part p = { .d = d, .w = w, .bytes = *bytes };
	size_t most = 0;

	for (size_t i = 0; i < w->net_count; i++)
		most += worker_net_left(&w->nets[i]);
	most = min_u64(most, PART_ITEMS);
	if (most == 0 && !dispatcher_net_pending(w))
		return;
	p.gone = arena_array(&d->out_arena, w->net_count, sizeof(*p.gone));
	p.removed = arena_array(&d->out_arena, most, sizeof(*p.removed));
	p.items = arena_array(&d->out_arena, most, sizeof(*p.items));
	put_gone(&p);
	for (size_t i = 0; i < w->net_count; i++) {
		if (w->nets[i].sent)
			put_changed(&p, &w->nets[i]);
		else
			put_whole(&p, &w->nets[i]);
	}
	a->gone_networks.v = p.gone;
	a->gone_networks.count = p.gone_count;
	a->removed_items.v = p.removed;
	a->removed_items.count = p.removed_count;
	a->items.v = p.items;
	a->items.count = p.item_count;
	*bytes = p.bytes;
}
