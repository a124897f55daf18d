/*
 * session_assigned.c - applies the leader's assignments: the tasks that this
 * node should run, and the network items that it needs. The leader sends a full
 * set and then a sequence of changes. If a change is missing or the checksum
 * differs, the node starts a new session and receives the full set again. Tasks
 * go to the agent, items to the view. A full set is applied only when it is
 * complete.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/node/node_impl.h"
#include "core/node/link/session_impl.h"
#include "core/node/needs.h"

/* Limits of one full set. */
#define PARTS_MAX 65536 /* tasks */
#define PARTS_ITEMS_MAX 262144
#define PARTS_BYTES_MAX 67108864 /* bytes of items */

/* ---- the assigned set --------------------------------------------------- */

/* The key of an assigned task. It belongs to no network and has its own ID in
 * that place, as a network's item has. */
static void
task_key(const char *id, char ret[NET_ITEM_KEY_MAX])
{
	const struct net_item i = { .type = OBJECT_TASK,
				    .network_id = id,
				    .id = id };

	net_item_key(&i, ret);
}

static size_t
place(const struct session *s, const char *key)
{
	return sorted_place(s->set_count, i, strcmp(s->set[i].key, key) < 0);
}

static bool
is_at(const struct session *s, size_t at, const char *key)
{
	return at < s->set_count && strcmp(s->set[at].key, key) == 0;
}

static void
set_insert(struct session *s, size_t at, const char *key, uint64_t hash)
{
	s->set = mem_grow(s->set, s->set_count, &s->set_cap, sizeof(*s->set));
	memmove(s->set + at + 1, s->set + at,
		(s->set_count - at) * sizeof(*s->set));
	s->set_count++;
	s->set[at] = (struct assigned){ mem_strdup(key), hash };
	assignment_add(&s->sum, hash);
}

static void
set_put(struct session *s, const char *key, uint64_t hash)
{
	size_t at = place(s, key);

	if (!is_at(s, at, key)) {
		set_insert(s, at, key, hash);
		return;
	}
	assignment_remove(&s->sum, s->set[at].hash);
	s->set[at].hash = hash;
	assignment_add(&s->sum, hash);
}

/* Returns false if the key is not in the set. */
static bool
set_remove(struct session *s, const char *key)
{
	size_t at = place(s, key);

	if (!is_at(s, at, key))
		return false;
	assignment_remove(&s->sum, s->set[at].hash);
	mem_free(s->set[at].key);
	s->set_count--;
	memmove(s->set + at, s->set + at + 1,
		(s->set_count - at) * sizeof(*s->set));
	return true;
}

static void
set_clear(struct session *s)
{
	for (size_t i = 0; i < s->set_count; i++)
		mem_free(s->set[i].key);
	s->set_count = 0;
	s->sum = (struct assignment_sum){ 0 };
	s->has_set = false;
}

static int
by_key(const void *x, const void *y)
{
	const struct assigned *a = x, *b = y;

	return strcmp(a->key, b->key);
}

static void
drop_parts(struct session *s)
{
	for (size_t i = 0; i < s->part_count; i++)
		object_unref(s->parts[i]);
	mem_free(s->parts);
	mem_free(s->items);
	arena_fini(&s->items_arena);
	s->parts = NULL;
	s->items = NULL;
	s->part_count = s->part_cap = 0;
	s->item_count = s->item_cap = s->item_bytes = 0;
}

void
assigned_lost(struct session *s)
{
	drop_parts(s);
	s->ack_count = 0;
}

void
assigned_fini(struct session *s)
{
	assigned_lost(s);
	set_clear(s);
	mem_free(s->set);
	s->set = NULL;
	s->set_cap = 0;
}

/* ---- network items ------------------------------------------------------ */

/* Unpacks all items, allocated in arena. Returns false if one is malformed. */
static bool
unpack_items(const struct dispatcher_assign *a, struct arena *arena,
	     struct taken_item *ret)
{
	struct err e;

	for (size_t i = 0; i < a->items.count; i++) {
		const struct bytes *b = &a->items.v[i].item;

		if (net_item_unpack(b->p, b->len, arena, &ret[i].item, &e) < 0)
			return false;
		ret[i].hash = net_item_hash(b->p, b->len);
		net_item_key(&ret[i].item, ret[i].key);
	}
	return true;
}

static void
put_items(struct node *n, const struct taken_item *v, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		set_put(n->session, v[i].key, v[i].hash);
		view_put(n->network.view, &v[i].item);
	}
}

static bool
is_on_network(const char *key, const char *network_id)
{
	const char *at = strchr(key, '/') + 1;
	size_t len = strlen(network_id);

	return strncmp(at, network_id, len) == 0 && at[len] == '/';
}

static void
remove_network(struct node *n, const char *network_id)
{
	struct session *s = n->session;
	size_t kept = 0;

	for (size_t i = 0; i < s->set_count; i++) {
		struct assigned x = s->set[i];

		if (!is_on_network(x.key, network_id)) {
			s->set[kept++] = x;
			continue;
		}
		assignment_remove(&s->sum, x.hash);
		mem_free(x.key);
	}
	s->set_count = kept;
	view_leave(n->network.view, network_id);
}

static void
remove_items(struct node *n, const struct dispatcher_assign *a)
{
	for (size_t i = 0; i < a->gone_networks.count; i++)
		remove_network(n, a->gone_networks.v[i]);
	for (size_t i = 0; i < a->removed_items.count; i++)
		if (set_remove(n->session, a->removed_items.v[i]))
			view_remove(n->network.view, a->removed_items.v[i]);
}

/* ---- acknowledgements --------------------------------------------------- */

static void
send_applied(struct node *n, uint64_t ack)
{
	struct applied_body b = { .session = n->session->id, .ack = ack };

	(void)rpc_send_leader(
		n, &(struct message){ .kind = MESSAGE_APPLIED, .applied = &b });
}

/* An acknowledgement covers all earlier ones. So the new one replaces the last
 * if both wait for the same generation, or if the array is full. */
static void
keep_ack(struct node *n, uint64_t ack)
{
	struct session *s = n->session;
	uint64_t generation = network_generation(n);

	if (generation <= s->applied) {
		send_applied(n, ack);
		return;
	}
	if (s->ack_count == ACKS_MAX ||
	    (s->ack_count > 0 &&
	     s->acks[s->ack_count - 1].generation == generation))
		s->ack_count--;
	s->acks[s->ack_count++] = (struct wanted_ack){ ack, generation };
}

void
session_applied(struct node *n, uint64_t generation)
{
	struct session *s = n->session;
	size_t done = 0;
	uint64_t ack = 0;

	if (s == NULL)
		return;
	s->applied = max_u64(s->applied, generation);
	while (done < s->ack_count && s->acks[done].generation <= s->applied)
		ack = s->acks[done++].ack;
	s->ack_count -= done;
	memmove(s->acks, s->acks + done, s->ack_count * sizeof(*s->acks));
	if (ack != 0 && session_is_open(n))
		send_applied(n, ack);
}

bool
session_has_set(const struct node *n)
{
	return n->session != NULL && n->session->has_view;
}

void
session_recalled(struct node *n)
{
	n->session->has_view = true;
}

/* ---- assignments -------------------------------------------------------- */

/* Drops the set and starts a new session to receive it again. The view stays as
 * it is until the set is complete. */
static void
lost_count(struct node *n)
{
	drop_parts(n->session);
	set_clear(n->session);
	session_again(n);
}

static bool
keep_items(struct session *s, const struct dispatcher_assign *a)
{
	if (a->items.count == 0)
		return true;
	for (size_t i = 0; i < a->items.count; i++)
		s->item_bytes += a->items.v[i].item.len;
	if (s->item_count + a->items.count > PARTS_ITEMS_MAX ||
	    s->item_bytes > PARTS_BYTES_MAX)
		return false;
	while (s->item_cap < s->item_count + a->items.count)
		s->items = mem_grow(s->items, s->item_cap, &s->item_cap,
				    sizeof(*s->items));
	if (!unpack_items(a, &s->items_arena, s->items + s->item_count))
		return false;
	s->item_count += a->items.count;
	return true;
}

static bool
keep_parts(struct session *s, const struct dispatcher_assign *a)
{
	if (s->part_count + a->task_count > PARTS_MAX)
		return false;
	for (size_t i = 0; i < a->task_count; i++) {
		s->parts = mem_grow(s->parts, s->part_count, &s->part_cap,
				    sizeof(*s->parts));
		s->parts[s->part_count++] = object_ref(a->tasks[i]);
	}
	return keep_items(s, a);
}

/* Appends everything and sorts once, since insertion in order would take
 * quadratic time. */
static void
make_set(struct session *s)
{
	char key[NET_ITEM_KEY_MAX];

	set_clear(s);
	for (size_t i = 0; i < s->item_count; i++)
		set_insert(s, s->set_count, s->items[i].key, s->items[i].hash);
	for (size_t i = 0; i < s->part_count; i++) {
		task_key(s->parts[i]->head.id, key);
		set_insert(s, s->set_count, key, assignment_hash(s->parts[i]));
	}
	if (s->set_count > 0)
		qsort(s->set, s->set_count, sizeof(*s->set), by_key);
	s->has_set = true;
}

static bool
is_assigned(void *ctx, const char *key)
{
	const struct session *s = ctx;

	return is_at(s, place(s, key), key);
}

static void
take_full(struct node *n, struct session *s)
{
	make_set(s);
	view_keep(n->network.view, is_assigned, s);
	for (size_t i = 0; i < s->item_count; i++)
		view_put(n->network.view, &s->items[i].item);
	s->has_view = true;
	agent_assign_all(n->agent, s->parts, s->part_count, n->now);
	drop_parts(s);
}

static void
take_tasks(struct node *n, const struct dispatcher_assign *a)
{
	struct session *s = n->session;
	char key[NET_ITEM_KEY_MAX];

	for (size_t i = 0; i < a->removed.count; i++) {
		task_key(a->removed.v[i], key);
		set_remove(s, key);
		agent_unassign(n->agent, a->removed.v[i], n->now);
		work_drain(n);
	}
	for (size_t i = 0; i < a->task_count; i++) {
		task_key(a->tasks[i]->head.id, key);
		set_put(s, key, assignment_hash(a->tasks[i]));
		agent_assign(n->agent, a->tasks[i], n->now);
		work_drain(n);
	}
}

/* Returns false if an item is malformed. */
static bool
take_difference(struct node *n, const struct dispatcher_assign *a)
{
	owned(arena_fini) struct arena arena = { 0 };
	struct taken_item *items;
	bool fine;

	items = arena_array(&arena, a->items.count, sizeof(*items));
	fine = unpack_items(a, &arena, items);
	if (fine) {
		remove_items(n, a);
		put_items(n, items, a->items.count);
		take_tasks(n, a);
	}
	return fine;
}

static void
take_drained(struct node *n, const struct dispatcher_assign *a)
{
	for (size_t i = 0; i < a->drained.count; i++) {
		agent_drained(n->agent, a->drained.v[i], n->now);
		work_drain(n);
	}
}

void
session_assign(struct node *n, uint64_t session,
	       const struct dispatcher_assign *a)
{
	struct session *s = n->session;

	if (!session_is_open(n) || s->id != session)
		return;
	if (a->number != s->number + 1 || (!a->full && !s->has_set) ||
	    (a->full && !keep_parts(s, a))) {
		lost_count(n);
		return;
	}
	s->number = a->number;
	for (size_t i = 0; i < a->task_count; i++)
		needs_note(n, a->tasks[i]);
	if (a->full && a->more)
		return;
	if (a->full) {
		take_full(n, s);
	} else if (!take_difference(n, a)) {
		lost_count(n);
		return;
	}
	take_drained(n, a);
	work_drain(n);
	if (!assignment_same(&s->sum, &a->after))
		lost_count(n);
	else if (a->ack != 0)
		keep_ack(n, a->ack);
}

/* ---- messages from a remote leader -------------------------------------- */

/* Unpacks all tasks; each is a reference for the caller. Returns false, and no
 * references, if one is malformed. */
static bool
unpack_tasks(const struct assign_body *b, const struct task **ret)
{
	for (uint32_t i = 0; i < b->tasks.count; i++) {
		const struct bytes *packed = &b->tasks.v[i].object;
		struct err e;
		void *task;

		if (object_unpack(OBJECT_TASK, packed->p, packed->len, &task,
				  &e) == 0) {
			ret[i] = task;
			continue;
		}
		while (i > 0)
			object_unref(ret[--i]);
		return false;
	}
	return true;
}

static void
assign_of(const struct assign_body *b, struct dispatcher_assign *ret)
{
	*ret = (struct dispatcher_assign){
		.number = b->number,
		.full = b->full,
		.more = b->more,
		.gone_networks = b->gone_networks,
		.removed_items = b->removed_items,
		.items = b->items,
		.removed = b->removed,
		.task_count = b->tasks.count,
		.drained = b->drained,
		.ack = b->ack,
		.after = { b->count, b->checksum },
	};
}

void
session_on_assign(struct node *n, const struct sender *from,
		  const struct message *m)
{
	const struct assign_body *b = m->assign;
	struct dispatcher_assign a;
	const struct task **tasks;

	if (!session_is_open(n) || from->route.link != n->session->path.link)
		return;
	assign_of(b, &a);
	tasks = mem_new_array(b->tasks.count + 1, sizeof(*tasks));
	a.tasks = tasks;
	if (unpack_tasks(b, tasks)) {
		for (uint32_t i = 0; i < b->tasks.count; i++)
			work_auth_put(n, tasks[i]->head.id,
				      b->tasks.v[i].registry_auth);
		session_assign(n, b->session, &a);
		for (uint32_t i = 0; i < b->tasks.count; i++)
			object_unref(tasks[i]);
	} else if (b->session == n->session->id) {
		lost_count(n);
	}
	mem_free(tasks);
}
