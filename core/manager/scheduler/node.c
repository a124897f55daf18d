/* node.c - see node.h. */
#include "core/manager/scheduler/node.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/node_grace.h"
#include "core/manager/homes/homes.h"
#include "core/model/net_item.h"
#include "core/model/port.h"

struct row { /* number of the service's tasks on one node */
	uint32_t slot;
	uint32_t count; /* 0: kept for reuse */
};

struct failure { /* counts for SCHED_FAILURE_MS, for the same spec only */
	uint32_t slot;
	uint64_t spec_version;
	uint64_t at_ms;
};

struct tally {
	char *service_id;
	struct row *rows; /* by slot */
	size_t row_count, row_cap;
	size_t empty;		  /* rows with count 0 */
	struct failure *failures; /* oldest first */
	size_t failure_count, failure_cap;
	size_t at; /* index in nodes->tallies */
};

/* ---- creation --------------------------------------------------------- */

void
sched_nodes_init(struct sched_nodes *nodes, uint64_t hash_seed)
{
	*nodes = (struct sched_nodes){ .orphan_at_ms = UINT64_MAX };
	map_init(&nodes->index, hash_seed);
	map_init(&nodes->rule_index, hash_seed);
	map_init(&nodes->tally_index, hash_seed);
}

static void
node_free(struct sched_node *n)
{
	sched_node_nets_fini(n);
	mem_free(n->images);
	mem_free(n->given);
	homes_host_free(n->volumes);
	mem_free(n->ports);
	sched_node_uses_fini(n);
	mem_free(n->id);
	mem_free(n);
}

static void
tally_free(struct tally *t)
{
	mem_free(t->service_id);
	mem_free(t->rows);
	mem_free(t->failures);
	mem_free(t);
}

void
sched_nodes_fini(struct sched_nodes *nodes)
{
	for (size_t i = 0; i < nodes->count; i++)
		node_free(nodes->v[i]);
	for (size_t i = 0; i < nodes->tally_count; i++)
		tally_free(nodes->tallies[i]);
	rules_fini(nodes);
	mem_free(nodes->rules);
	mem_free(nodes->tallies);
	mem_free(nodes->v);
	mem_free(nodes->at);
	mem_free(nodes->ready);
	map_fini(&nodes->index);
	map_fini(&nodes->tally_index);
}

/* ---- services --------------------------------------------------------- */

static struct tally *
tally_get(struct sched_nodes *nodes, const char *service_id)
{
	struct tally *t = map_get(&nodes->tally_index, service_id);

	if (t != NULL)
		return t;
	t = mem_new(sizeof(*t));
	t->service_id = mem_strdup(service_id);
	t->at = nodes->tally_count;
	nodes->tallies = mem_grow(nodes->tallies, nodes->tally_count,
				  &nodes->tally_cap, sizeof(struct tally *));
	nodes->tallies[nodes->tally_count++] = t;
	check(map_put(&nodes->tally_index, t->service_id, t) == NULL);
	return t;
}

void
sched_nodes_forget(struct sched_nodes *nodes, const char *service_id)
{
	struct tally *t = map_del(&nodes->tally_index, service_id);

	if (t == NULL)
		return;
	nodes->tallies[t->at] = nodes->tallies[--nodes->tally_count];
	nodes->tallies[t->at]->at = t->at;
	tally_free(t);
}

/* Returns the index of the first row that is not before slot. */
static size_t
row_place(const struct tally *t, uint32_t slot)
{
	return sorted_place(t->row_count, i, t->rows[i].slot < slot);
}

static void
rows_compact(struct tally *t)
{
	size_t kept = 0;

	for (size_t i = 0; i < t->row_count; i++)
		if (t->rows[i].count > 0)
			t->rows[kept++] = t->rows[i];
	t->row_count = kept;
	t->empty = 0;
}

/* Empty rows are kept for a while, because most are filled again soon. */
static void
tally_count(struct tally *t, uint32_t slot, int sign)
{
	size_t at = row_place(t, slot);

	if (at < t->row_count && t->rows[at].slot == slot) {
		struct row *row = &t->rows[at];

		check(sign > 0 || row->count > 0);
		t->empty -= row->count == 0;
		row->count += (uint32_t)sign;
		t->empty += row->count == 0;
		return;
	}
	check(sign > 0);
	if (t->empty > 16 && t->empty > t->row_count / 2) {
		rows_compact(t);
		at = row_place(t, slot);
	}
	t->rows = mem_grow(t->rows, t->row_count, &t->row_cap,
			   sizeof(struct row));
	memmove(&t->rows[at + 1], &t->rows[at],
		(t->row_count - at) * sizeof(struct row));
	t->rows[at] = (struct row){ slot, 1 };
	t->row_count++;
}

static void
failures_prune(struct tally *t, uint64_t now_ms)
{
	size_t old = 0;

	while (old < t->failure_count &&
	       t->failures[old].at_ms + SCHED_FAILURE_MS <= now_ms)
		old++;
	if (t->failure_count - old >= SCHED_FAILURES_MAX)
		old = t->failure_count - SCHED_FAILURES_MAX + 1;
	t->failure_count -= old;
	if (old > 0)
		memmove(t->failures, t->failures + old,
			t->failure_count * sizeof(struct failure));
}

/* Another node gets the slot. */
static void
failures_drop(struct sched_nodes *nodes, uint32_t slot)
{
	for (size_t i = 0; i < nodes->tally_count; i++) {
		struct tally *t = nodes->tallies[i];
		size_t kept = 0;

		for (size_t k = 0; k < t->failure_count; k++)
			if (t->failures[k].slot != slot)
				t->failures[kept++] = t->failures[k];
		t->failure_count = kept;
	}
}

void
sched_nodes_failed(struct sched_nodes *nodes, const struct task *t,
		   struct now now)
{
	struct sched_node *n = sched_nodes_get(nodes, str_or(t->node_id, ""));
	struct tally *y = tally_get(nodes, str_or(t->service_id, ""));

	if (n == NULL)
		return;
	failures_prune(y, now.mono_ms);
	y->failures = mem_grow(y->failures, y->failure_count, &y->failure_cap,
			       sizeof(struct failure));
	y->failures[y->failure_count++] =
		(struct failure){ n->slot, t->spec_version, now.mono_ms };
}

void
sched_nodes_open(struct sched_nodes *nodes, const char *service_id,
		 uint64_t spec_version, struct now now)
{
	struct tally *t = map_get(&nodes->tally_index, service_id);

	if (t == NULL)
		return;
	for (size_t i = 0; i < t->row_count; i++)
		if (t->rows[i].count > 0)
			nodes->at[t->rows[i].slot]->of_service =
				t->rows[i].count;
	failures_prune(t, now.mono_ms);
	for (size_t i = 0; i < t->failure_count; i++)
		if (t->failures[i].spec_version == spec_version)
			nodes->at[t->failures[i].slot]->failures++;
}

void
sched_nodes_close(struct sched_nodes *nodes, const char *service_id)
{
	struct tally *t = map_get(&nodes->tally_index, service_id);

	for (size_t i = 0; t != NULL && i < t->row_count; i++) {
		struct sched_node *n = nodes->at[t->rows[i].slot];

		if (n != NULL)
			n->of_service = n->stay = 0;
	}
	for (size_t i = 0; t != NULL && i < t->failure_count; i++)
		nodes->at[t->failures[i].slot]->failures = 0;
}

/* ---- nodes ------------------------------------------------------------ */

/* Returns the index of the first node that is not before id. */
static size_t
rank_of(const struct sched_nodes *nodes, const char *id)
{
	size_t count = nodes->count;

	if (count > 0 && strcmp(nodes->v[count - 1]->id, id) < 0)
		return count;
	return sorted_place(count, i, strcmp(nodes->v[i]->id, id) < 0);
}

static void
slots_grow(struct sched_nodes *nodes)
{
	size_t cap = nodes->slot_cap == 0 ? 4 : nodes->slot_cap * 2;
	size_t words = (cap + 63) / 64;

	nodes->at = mem_resize(nodes->at, cap * sizeof(struct sched_node *));
	memset(nodes->at + nodes->slot_cap, 0,
	       (cap - nodes->slot_cap) * sizeof(struct sched_node *));
	nodes->slot_cap = cap;
	if (words == nodes->words)
		return;
	rules_grow(nodes, words);
	nodes->ready = mem_resize(nodes->ready, words * sizeof(uint64_t));
	memset(nodes->ready + nodes->words, 0,
	       (words - nodes->words) * sizeof(uint64_t));
	nodes->words = words;
}

static uint32_t
slot_take(struct sched_nodes *nodes)
{
	if (nodes->count == nodes->slot_cap)
		slots_grow(nodes);
	if (nodes->at[nodes->count] == NULL)
		return (uint32_t)
			nodes->count; /* true until a node was deleted */
	for (size_t i = 0;; i++)
		if (nodes->at[i] == NULL)
			return (uint32_t)i;
}

static struct sched_node *
node_make(struct sched_nodes *nodes, const char *id)
{
	struct sched_node *n = mem_new(sizeof(*n));
	size_t rank = rank_of(nodes, id);

	n->id = mem_strdup(id);
	n->slot = slot_take(nodes);
	n->orphan_at_ms = UINT64_MAX;
	nodes->at[n->slot] = n;
	nodes->v = mem_grow(nodes->v, nodes->count, &nodes->cap,
			    sizeof(struct sched_node *));
	memmove(&nodes->v[rank + 1], &nodes->v[rank],
		(nodes->count - rank) * sizeof(struct sched_node *));
	nodes->v[rank] = n;
	nodes->count++;
	nodes->gone++;
	for (size_t i = rank; i < nodes->count; i++)
		nodes->v[i]->rank = (uint32_t)i;
	check(map_put(&nodes->index, n->id, n) == NULL);
	return n;
}

struct sched_node *
sched_nodes_get(const struct sched_nodes *nodes, const char *node_id)
{
	return map_get(&nodes->index, node_id);
}

void
sched_nodes_mark(struct sched_nodes *nodes, struct sched_node *n)
{
	nodes->marked += !n->marked;
	n->marked = true;
}

void
sched_nodes_sweep(struct sched_nodes *nodes)
{
	size_t kept = 0;

	if (nodes->gone == 0)
		return;
	for (size_t i = 0; i < nodes->count; i++) {
		struct sched_node *n = nodes->v[i];

		if (n->object != NULL || n->held > 0) {
			n->rank = (uint32_t)kept;
			nodes->v[kept++] = n;
			continue;
		}
		nodes->gone--;
		nodes->marked -= n->marked;
		nodes->in_flight -= n->in_flight;
		sched_nodes_nets_due(nodes, n, false);
		failures_drop(nodes, n->slot);
		nodes->at[n->slot] = NULL;
		check(map_del(&nodes->index, n->id) == n);
		node_free(n);
	}
	nodes->count = kept;
}

static bool
is_ready(const struct node_object *n)
{
	return n != NULL && n->status.state == NODE_READY &&
	       n->maintenance != NODE_SHUTS_DOWN &&
	       (n->spec.availability == NODE_ACTIVE ||
		n->spec.availability == 0);
}

/* Returns when the node's tasks are given up: a day after it went down. */
static uint64_t
orphan_time(const struct sched_node *sn, const struct node_object *n,
	    struct now now)
{
	int64_t passed;

	if (n == NULL || n->status.state != NODE_DOWN)
		return UINT64_MAX;
	if (sn->orphan_at_ms != UINT64_MAX)
		return sn->orphan_at_ms;
	passed = n->down_since == 0 ? 0 : now.wall_ns - n->down_since;
	if (passed < 0)
		passed = 0; /* the clock was turned back */
	if (passed / NS_PER_MS >= SCHED_ORPHAN_MS)
		return now.mono_ms;
	return now.mono_ms + SCHED_ORPHAN_MS - (uint64_t)(passed / NS_PER_MS);
}

/* Computed once per silence, because the wall clock may jump. */
static void
note_silence(struct sched_node *sn, const struct node_object *n, struct now now)
{
	bool was = sn->silent;
	int64_t passed;

	sn->silent = n != NULL && node_grace_is_silent(n);
	if (was || !sn->silent)
		return;
	passed = n->down_since == 0 ? 0 : now.wall_ns - n->down_since;
	sn->silent_ms = (int64_t)now.mono_ms;
	if (passed > 0)
		sn->silent_ms -= passed / NS_PER_MS;
}

void
sched_nodes_node(struct sched_nodes *nodes, const struct node_object *before,
		 const struct node_object *after, struct now now)
{
	const struct node_object *o = after != NULL ? after : before;
	struct sched_node *n;

	check(o != NULL);
	n = sched_nodes_get(nodes, o->head.id);
	if (n == NULL)
		n = node_make(nodes, o->head.id);
	nodes->gone += (after == NULL) - (n->object == NULL);
	n->object = after;
	n->orphan_at_ms = orphan_time(n, after, now);
	note_silence(n, after, now);
	nodes->orphan_at_ms = min_u64(nodes->orphan_at_ms, n->orphan_at_ms);
	if (is_ready(after) && !bit_get(nodes->ready, n->slot))
		n->ready_ms = max_u64(now.mono_ms, 1);
	bit_put(nodes->ready, n->slot, is_ready(after));
	rules_node(nodes, n);
	sched_nodes_attachments(nodes, n);
}

/* ---- tasks ------------------------------------------------------------ */

bool
task_occupies_node(const struct task *t)
{
	return t->status.state >= TASK_ASSIGNED &&
	       t->status.state <= TASK_RUNNING && !str_empty(t->node_id);
}

#define PORT_BITS 24 /* of a key: number and protocol */

/* The highest byte is a hash of the port's only address; 0: it has several. */
static uint32_t
host_port_key(const struct port_config *c)
{
	uint32_t at = 0;
	struct ip_net n;

	if (c->publish_mode != PUBLISH_HOST || c->published_port == 0)
		return 0;
	if (port_address(c->host_ip, &n) && n.bits == 8 * sizeof(n.ip))
		at = (uint32_t)(hash_add(HASH_BEGIN, &n.ip, sizeof(n.ip)) %
				255) +
		     1;
	return at << PORT_BITS | (uint32_t)c->published_port << 8 |
	       (uint32_t)port_protocol(c);
}

/* In the host's network, a route would lead to any task that has the port. */
uint32_t
host_port_of(const struct task *t, uint32_t nth)
{
	const uint32_t published = t->endpoint->ports.count;

	if (nth < published)
		return host_port_key(&t->endpoint->ports.v[nth]);
	return host_port_key(&(struct port_config){
		.published_port =
			routes_of(t->endpoint).v[nth - published].port,
		.publish_mode = PUBLISH_HOST });
}

uint32_t
host_port_count(const struct task *t)
{
	if (t->endpoint == NULL)
		return 0;
	return t->endpoint->ports.count +
	       (endpoint_routes_to_host(t->endpoint, &t->spec)
			? routes_of(t->endpoint).count
			: 0);
}

bool
host_port_keys_clash(uint32_t x, uint32_t y)
{
	return x == y || (x << (32 - PORT_BITS) == y << (32 - PORT_BITS) &&
			  (x >> PORT_BITS == 0 || y >> PORT_BITS == 0));
}

static void
port_book(struct sched_node *n, uint32_t port, int sign)
{
	if (sign > 0) {
		n->ports = mem_grow(n->ports, n->port_count, &n->port_cap,
				    sizeof(uint32_t));
		n->ports[n->port_count++] = port;
		return;
	}
	for (size_t i = 0; i < n->port_count; i++)
		if (n->ports[i] == port) {
			n->ports[i] = n->ports[--n->port_count];
			return;
		}
	unreachable();
}

void
sched_nodes_book(struct sched_nodes *nodes, struct sched_node *n,
		 const struct task *t, int sign)
{
	const struct resource_requirements *r = t->spec.resources;

	check(sign > 0 || n->held > 0);
	n->held += (uint64_t)(int64_t)sign;
	if (r != NULL && r->reservations != NULL) {
		n->nano_cpus += sign * r->reservations->nano_cpus;
		n->memory_bytes += sign * r->reservations->memory_bytes;
	}
	sched_node_use(n, t, sign);
	for (uint32_t i = 0; i < host_port_count(t); i++) {
		uint32_t port = host_port_of(t, i);

		if (port != 0)
			port_book(n, port, sign);
	}
	if (t->desired_state > TASK_COMPLETE)
		return;
	n->tasks += (uint64_t)(int64_t)sign;
	tally_count(tally_get(nodes, str_or(t->service_id, "")), n->slot, sign);
}

/* The networks of a task that runs change only with its version. */
static bool
counts_alike(const struct task *a, const struct task *b)
{
	return task_occupies_node(a) && task_occupies_node(b) &&
	       str_eq(a->node_id, b->node_id) &&
	       a->spec_version == b->spec_version &&
	       (a->desired_state <= TASK_COMPLETE) ==
		       (b->desired_state <= TASK_COMPLETE);
}

static void
book_one(struct sched_nodes *nodes, const struct task *t, int sign)
{
	struct sched_node *n;

	if (t == NULL || !task_occupies_node(t))
		return;
	n = sched_nodes_get(nodes, t->node_id);
	if (n ==
	    NULL) { /* the node is deleted: the enforcer handles its tasks */
		n = node_make(nodes, t->node_id);
		sched_nodes_mark(nodes, n);
	}
	sched_nodes_book(nodes, n, t, sign);
	sched_nodes_book_nets(nodes, n, t, sign);
}

void
sched_nodes_task(struct sched_nodes *nodes, const struct task *before,
		 const struct task *after)
{
	if (before != NULL && after != NULL && counts_alike(before, after))
		return;
	book_one(nodes, before, -1);
	book_one(nodes, after, 1);
}

void
sched_nodes_load(struct sched_nodes *nodes, const struct state *s,
		 struct now now)
{
	size_t node_count = state_count(s, OBJECT_NODE);
	size_t task_count = state_count(s, OBJECT_TASK);

	for (size_t i = 0; i < node_count; i++)
		sched_nodes_node(nodes, NULL, state_at(s, OBJECT_NODE, i), now);
	for (size_t i = 0; i < task_count; i++)
		sched_nodes_task(nodes, NULL, state_at(s, OBJECT_TASK, i));
}
