/* group.c - see group.h. */
#include "core/manager/scheduler/group.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/allocator/ledger.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"

/* ---- requirements of a task ------------------------------------------- */

/* A container whose client chose the node needs its ports when it is started,
 * which may be after another container has stopped. */
static void
needs_ports(struct needs *n, const struct task *t, struct arena *a)
{
	const uint32_t count = host_port_count(t);

	if (count == 0 || (t->standalone != NULL && !str_empty(t->node_id)))
		return;
	n->ports = arena_array(a, count, sizeof(uint32_t));
	for (uint32_t i = 0; i < count; i++) {
		uint32_t port = host_port_of(t, i);

		if (port != 0)
			n->ports[n->port_count++] = port;
	}
}

static void
needs_nets(struct group *g)
{
	const struct task *t = g->like;
	struct needs *n = &g->needs;

	if (t->networks.count == 0 || g->nodes->ledger == NULL)
		return;
	n->nets = arena_array(&g->arena, t->networks.count, sizeof(*n->nets));
	n->net_count = t->networks.count;
	for (size_t i = 0; i < n->net_count; i++) {
		const char *id = t->networks.v[i].network_id;

		n->nets[i] =
			(struct need_net){ id,
					   ledger_pool(g->nodes->ledger, id) };
	}
}

static void
needs_placement(struct group *g, const struct placement *where)
{
	struct needs *n = &g->needs;

	if (where == NULL)
		return;
	if (where->max_replicas != 0)
		n->max_replicas = where->max_replicas;
	n->constraint_count = where->constraints.count;
	n->constraints = arena_array(&g->arena, n->constraint_count,
				     sizeof(*n->constraints));
	for (size_t i = 0; i < n->constraint_count; i++)
		n->constraints[i] =
			sched_nodes_rule(g->nodes, where->constraints.v[i]);
	n->platforms = sched_nodes_platforms(g->nodes, where);
}

/* Returns which of 64 nodes pass the filters whose result does not change while
 * tasks are placed. */
static uint64_t
fit_word(const struct group *g, size_t w)
{
	const struct needs *n = &g->needs;
	uint64_t bits = g->nodes->ready[w];

	for (size_t i = 0; i < n->constraint_count; i++)
		bits &= rule_bits(n->constraints[i])[w];
	if (n->platforms != NULL)
		bits &= rule_bits(n->platforms)[w];
	if (n->images != NULL)
		bits &= rule_bits(n->images)[w];
	return bits;
}

/* Once a suitable node has the image, nodes are excluded that neither have it
 * nor can get it from another node. While none has it, all are tried: one may
 * get it, or reports why it cannot run the task. */
static void
needs_image(struct group *g)
{
	const struct container_spec *c = g->like->spec.container;
	const struct rule *there =
		c == NULL || str_empty(c->image)
			? NULL
			: sched_nodes_image_rule(g->nodes, c->image,
						 IMAGE_THERE);

	for (size_t w = 0; there != NULL && w < g->nodes->words; w++)
		if ((fit_word(g, w) & rule_bits(there)[w]) != 0) {
			g->needs.images = sched_nodes_image_rule(
				g->nodes, c->image,
				sched_nodes_give(g->nodes, c->image)
					? IMAGE_FETCHED
					: IMAGE_MAYBE);
			return;
		}
}

static bool
has_address(const struct sched_node *n, const char *address)
{
	return n->object != NULL && (str_eq(n->object->status.addr, address) ||
				     str_eq(n->object->data_addr, address));
}

/* Not all addresses of the nodes are known here. A node that is missing an
 * unknown one rejects the task. */
static void
needs_address(struct group *g, const struct port_config *p)
{
	const struct sched_nodes *all = g->nodes;
	const char *why = NULL;

	if (p->publish_mode != PUBLISH_HOST || str_empty(p->host_ip) ||
	    str_starts(p->host_ip, "127."))
		return;
	for (size_t i = 0; i < all->count && why == NULL; i++)
		if (has_address(all->v[i], p->host_ip))
			why = arena_printf(&g->arena,
					   "address %s not available",
					   p->host_ip);
	for (size_t i = 0; i < all->count; i++)
		if (!has_address(all->v[i], p->host_ip))
			group_bar(g, all->v[i], why);
}

static void
needs_release(struct group *g)
{
	enum swarm_release r = model_needs(&task_type, g->like).release;
	const char *why;

	if (r <= RELEASE_PREVIOUS)
		return;
	why = arena_printf(&g->arena, "swarm is older than %s",
			   release_name(r));
	for (size_t i = 0; i < g->nodes->count; i++) {
		const struct sched_node *n = g->nodes->v[i];

		if (n->object != NULL && upgrade_is_older(n->object, r))
			group_bar(g, n, why);
	}
}

static void
needs_consent(struct group *g)
{
	const char *why = NULL;
	struct err e;

	if (!policy_matters(&g->like->spec))
		return;
	for (size_t i = 0; i < g->nodes->count; i++) {
		const struct sched_node *n = g->nodes->v[i];

		if (n->object == NULL ||
		    policy_check(&g->like->spec, &n->object->description, &e) ==
			    0)
			continue;
		if (!str_eq(why, e.msg))
			why = arena_strdup(&g->arena, e.msg);
		group_bar(g, n, why);
	}
}

void
group_begin(struct group *g, struct sched_nodes *nodes, const struct task *like,
	    struct now now)
{
	const struct resource_requirements *r = like->spec.resources;

	*g = (struct group){ .nodes = nodes, .like = like };
	arena_init(&g->arena);
	sched_nodes_trim(nodes);
	g->needs.max_replicas = UINT64_MAX;
	if (r != NULL && r->reservations != NULL) {
		g->needs.nano_cpus = r->reservations->nano_cpus;
		g->needs.memory_bytes = r->reservations->memory_bytes;
	}
	needs_ports(&g->needs, like, &g->arena);
	needs_nets(g);
	needs_placement(g, like->spec.placement);
	for (uint32_t i = 0; like->endpoint && i < like->endpoint->ports.count;
	     i++)
		needs_address(g, &like->endpoint->ports.v[i]);
	needs_consent(g);
	needs_release(g);
	needs_image(g);
	sched_nodes_open(nodes, str_or(like->service_id, ""),
			 like->spec_version, now);
	group_reconsider_image(g);
}

void
group_end(struct group *g)
{
	sched_nodes_close(g->nodes, str_or(g->like->service_id, ""));
	mem_free(g->branches);
	arena_fini(&g->arena);
}

/* ---- filters ---------------------------------------------------------- */

bool
needs_cpus_fit(const struct needs *n, const struct sched_node *sn)
{
	return n->nano_cpus <= 0 ||
	       n->nano_cpus <= sn->object->description.resources.nano_cpus -
				       sn->nano_cpus;
}

bool
needs_memory_fit(const struct needs *n, const struct sched_node *sn)
{
	return n->memory_bytes <= 0 ||
	       n->memory_bytes <=
		       sn->object->description.resources.memory_bytes -
			       sn->memory_bytes;
}

static bool
has_resources(const struct group *g, const struct sched_node *sn)
{
	int64_t want;

	return needs_cpus_fit(&g->needs, sn) &&
	       needs_memory_fit(&g->needs, sn) &&
	       sched_node_missing_generic(sn, g->like, &want) == NULL;
}

static bool
has_ports(const struct needs *n, const struct sched_node *sn)
{
	for (size_t i = 0; i < n->port_count; i++)
		for (size_t k = 0; k < sn->port_count; k++)
			if (host_port_keys_clash(n->ports[i], sn->ports[k]))
				return false;
	return true;
}

/* Returns a network that p is not attached to and cannot get an address on, or
 * NULL. */
static const struct need_net *
unreached(const struct needs *n, const struct sched_node *sn)
{
	for (size_t i = 0; i < n->net_count; i++) {
		const struct need_net *need = &n->nets[i];
		const struct sched_node_net *net = sched_node_net(sn, need->id);
		bool on = net != NULL && (net->attached || net->promised);

		if (need->pool == NULL ||
		    (!on && numbers_free(&need->pool->numbers) == 0))
			return need;
	}
	return NULL;
}

/* An attachment has no container, and needs no space. */
static bool
has_disk(const struct group *g, const struct sched_node *sn)
{
	return sn->object->status.disk != DISK_FULL ||
	       g->like->spec.attachment != NULL;
}

void
group_bar(struct group *g, const struct sched_node *n, const char *why)
{
	if (why == NULL)
		return;
	if (g->needs.bars == NULL)
		g->needs.bars = arena_array(&g->arena, g->nodes->slot_cap,
					    sizeof(*g->needs.bars));
	g->needs.bars[n->slot] = why;
}

static bool
is_barred(const struct needs *n, const struct sched_node *sn)
{
	return n->bars != NULL && n->bars[sn->slot] != NULL;
}

static bool
takes_tasks(const struct group *g, const struct sched_node *sn)
{
	if (sn->object == NULL)
		return false;
	return bit_get(g->nodes->ready, sn->slot) ||
	       (g->needs.despite_drain &&
		sn->object->spec.availability == NODE_DRAIN &&
		sn->object->status.state == NODE_READY);
}

/* The filters whose result changes while tasks are placed. */
static bool
has_room(const struct group *g, const struct sched_node *sn)
{
	const struct needs *n = &g->needs;

	return has_resources(g, sn) && has_ports(n, sn) && !is_barred(n, sn) &&
	       sn->of_service < n->max_replicas && unreached(n, sn) == NULL &&
	       has_disk(g, sn);
}

static bool
passes_constraints(const struct needs *n, const struct sched_node *sn)
{
	for (size_t i = 0; i < n->constraint_count; i++)
		if (!bit_get(rule_bits(n->constraints[i]), sn->slot))
			return false;
	return true;
}

enum refusal
group_refuses(const struct group *g, const struct sched_node *sn)
{
	const struct needs *n = &g->needs;

	if (!takes_tasks(g, sn))
		return REFUSED_NOT_READY;
	if (!has_resources(g, sn))
		return REFUSED_RESOURCES;
	if (!passes_constraints(n, sn))
		return REFUSED_CONSTRAINT;
	if (n->platforms != NULL && !bit_get(rule_bits(n->platforms), sn->slot))
		return REFUSED_PLATFORM;
	if (is_barred(n, sn))
		return REFUSED_BARRED;
	if (n->images != NULL && !bit_get(rule_bits(n->images), sn->slot))
		return REFUSED_IMAGE;
	if (!has_ports(n, sn))
		return REFUSED_PORT;
	if (unreached(n, sn) != NULL)
		return REFUSED_NETWORK;
	if (sn->of_service >= n->max_replicas)
		return REFUSED_MAX_REPLICAS;
	return has_disk(g, sn) ? FITS : REFUSED_DISK;
}

void
group_reconsider_image(struct group *g)
{
	bool barred = false;

	for (size_t i = 0; g->needs.bars != NULL && i < g->nodes->count; i++) {
		enum refusal r = group_refuses(g, g->nodes->v[i]);

		if (r == FITS)
			return;
		barred |= r == REFUSED_BARRED;
	}
	if (barred)
		g->needs.images = NULL;
}

/* ---- heaps ------------------------------------------------------------ */

/* Orders nodes by recent failures if there are many, then by the number of the
 * service's tasks, then (for a rebalance) by whether a task may stay, then by
 * the number of all tasks. */
static uint64_t
node_key(const struct sched_node *n)
{
	uint64_t bad = n->failures >= SCHED_FAILURES_BAD ? n->failures : 0;

	return min_u64(bad, (1 << 16) - 1) << 48 |
	       min_u64(n->of_service, (1 << 20) - 1) << 28 |
	       (uint64_t)(n->stay <= n->of_service) << 27 |
	       min_u64(n->tasks, (1 << 27) - 1);
}

static inline bool
entry_less(const struct heap_entry *a, const struct heap_entry *b)
{
	return a->key != b->key ? a->key < b->key : a->rank < b->rank;
}

static void
heap_sink(struct heap *h, size_t at)
{
	struct heap_entry s = h->v[at];

	for (;;) {
		size_t kid = 2 * at + 1;

		if (kid >= h->count)
			break;
		if (kid + 1 < h->count &&
		    entry_less(&h->v[kid + 1], &h->v[kid]))
			kid++;
		if (!entry_less(&h->v[kid], &s))
			break;
		h->v[at] = h->v[kid];
		at = kid;
	}
	h->v[at] = s;
}

static void
heap_make(struct heap *h)
{
	for (size_t i = h->count / 2; i > 0; i--)
		heap_sink(h, i - 1);
}

static void
heap_pop(struct heap *h)
{
	check(h->count > 0);
	h->v[0] = h->v[--h->count];
	if (h->count > 0)
		heap_sink(h, 0);
}

/* ---- branches --------------------------------------------------------- */

/* A node with its values of the placement preferences' labels. */
struct leaf {
	const char *values[GROUP_SPREAD_MAX];
	uint32_t rank;
	uint32_t slot;
};

static uint32_t
branch_add(struct group *g, size_t room)
{
	struct branch *b;

	g->branches = mem_grow(g->branches, g->branch_count, &g->branch_cap,
			       sizeof(struct branch));
	b = &g->branches[g->branch_count];
	*b = (struct branch){ .heap.v =
				      arena_array(&g->arena, room,
						  sizeof(struct heap_entry)) };
	return (uint32_t)g->branch_count++;
}

static void
heap_add(struct heap *h, uint64_t key, uint32_t rank, uint32_t at)
{
	h->v[h->count++] = (struct heap_entry){ key, rank, at };
}

/* Writes the nodes that pass all constant filters, and returns their count. */
static size_t
candidates(struct group *g, uint64_t *bits)
{
	size_t count = 0;

	for (size_t w = 0; w < g->nodes->words; w++) {
		bits[w] = fit_word(g, w);
		count += (size_t)__builtin_popcountll(bits[w]);
	}
	return count;
}

static void
rank_flat(struct group *g, const uint64_t *bits, size_t count)
{
	uint32_t self = branch_add(g, count); /* may move the other branches */
	struct branch *root = &g->branches[self];

	root->leaf = true;
	for (size_t w = 0; w < g->nodes->words; w++)
		for (uint64_t left = bits[w]; left != 0; left &= left - 1) {
			size_t slot = w * 64 + (size_t)__builtin_ctzll(left);
			const struct sched_node *n = g->nodes->at[slot];

			if (has_room(g, n))
				heap_add(&root->heap, node_key(n), n->rank,
					 n->slot);
		}
	heap_make(&root->heap);
}

/* Writes the descriptors of the labels to spread over, and returns their
 * count. */
static size_t
spread_over(const struct task *t, const char *ret[GROUP_SPREAD_MAX])
{
	static const struct node_object none;
	const struct placement *where = t->spec.placement;
	size_t count = 0;

	if (where == NULL)
		return 0;
	for (uint32_t i = 0; i < where->preferences.count; i++) {
		const struct spread *s = where->preferences.v[i].spread;

		if (s == NULL || str_empty(s->descriptor) ||
		    spread_value(s->descriptor, &none) == NULL)
			continue;
		if (count < GROUP_SPREAD_MAX)
			ret[count++] = s->descriptor;
	}
	return count;
}

static int
by_values(const void *x, const void *y)
{
	const struct leaf *a = x, *b = y;

	for (size_t i = 0; i < GROUP_SPREAD_MAX && a->values[i] != NULL; i++) {
		int r = strcmp(a->values[i], b->values[i]);

		if (r != 0)
			return r;
	}
	return a->rank < b->rank ? -1 : a->rank > b->rank;
}

/* Builds the branch self from the leaves v, starting at the label depth.
 * Returns the number of the service's tasks below it. */
static uint64_t
grow_branch(struct group *g, uint32_t self, const struct leaf *v, size_t count,
	    size_t depth)
{
	uint64_t tasks = 0;

	check(depth <= GROUP_SPREAD_MAX);
	if (depth == GROUP_SPREAD_MAX || v[0].values[depth] == NULL) {
		struct branch *b = &g->branches[self];

		b->leaf = true;
		for (size_t i = 0; i < count; i++) {
			const struct sched_node *n = g->nodes->at[v[i].slot];

			tasks += n->of_service;
			heap_add(&b->heap, node_key(n), n->rank, n->slot);
		}
		heap_make(&b->heap);
		return tasks;
	}
	for (size_t i = 0, end; i < count; i = end) {
		uint32_t kid;
		uint64_t below;

		end = i + 1;
		while (end < count &&
		       strcmp(v[i].values[depth], v[end].values[depth]) == 0)
			end++;
		kid = branch_add(g, end - i);
		below = grow_branch(g, kid, v + i, end - i, depth + 1);
		tasks += below;
		/* Of two with as many tasks, the one with more nodes is first.
		 */
		heap_add(&g->branches[self].heap, below,
			 (uint32_t)((count - (end - i)) * count + i), kid);
	}
	heap_make(&g->branches[self].heap);
	return tasks;
}

static void
rank_spread(struct group *g, const uint64_t *bits, size_t count,
	    const char *const *over, size_t levels)
{
	struct leaf *v = mem_new_array(count + 1, sizeof(*v));
	size_t n = 0;

	for (size_t w = 0; w < g->nodes->words; w++)
		for (uint64_t left = bits[w]; left != 0; left &= left - 1) {
			size_t slot = w * 64 + (size_t)__builtin_ctzll(left);
			const struct sched_node *sn = g->nodes->at[slot];

			if (!has_room(g, sn))
				continue;
			for (size_t i = 0; i < levels; i++)
				v[n].values[i] =
					spread_value(over[i], sn->object);
			v[n].rank = sn->rank;
			v[n++].slot = sn->slot;
		}
	qsort(v, n, sizeof(*v), by_values);
	(void)branch_add(g, n); /* the root */
	if (n > 0)
		(void)grow_branch(g, 0, v, n, 0);
	mem_free(v);
}

void
group_rank(struct group *g)
{
	uint64_t *bits = arena_array(&g->arena, g->nodes->words, sizeof(*bits));
	const char *over[GROUP_SPREAD_MAX];
	size_t count = candidates(g, bits);
	size_t levels = spread_over(g->like, over);

	check(g->branch_count == 0);
	if (levels == 0)
		rank_flat(g, bits, count);
	else
		rank_spread(g, bits, count, over, levels);
}

/* ---- placing one task ------------------------------------------------- */

/* Follows the best branches down to a leaf. Returns false if it was empty; it
 * is removed then. */
static bool
descend(struct group *g)
{
	g->depth = 0;
	g->path[0] = 0;
	for (;;) {
		struct branch *b = &g->branches[g->path[g->depth]];

		if (b->heap.count == 0) {
			if (g->depth > 0)
				heap_pop(&g->branches[g->path[g->depth - 1]]
						  .heap);
			return false;
		}
		if (b->leaf)
			return true;
		g->depth++;
		check(g->depth <= GROUP_SPREAD_MAX);
		g->path[g->depth] = b->heap.v[0].at;
	}
}

struct sched_node *
group_next(struct group *g)
{
	while (g->branches[0].heap.count > 0) {
		struct heap *leaf;
		struct sched_node *n;

		if (!descend(g))
			continue;
		leaf = &g->branches[g->path[g->depth]].heap;
		n = g->nodes->at[leaf->v[0].at];
		if (has_room(g, n))
			return n;
		heap_pop(leaf);
	}
	return NULL;
}

void
group_take_at(struct group *g, struct sched_node *n)
{
	sched_nodes_book(g->nodes, n, g->like, 1);
	if (g->like->desired_state <= TASK_COMPLETE)
		n->of_service++;
}

void
group_take(struct group *g)
{
	struct heap *leaf = &g->branches[g->path[g->depth]].heap;
	struct sched_node *n = g->nodes->at[leaf->v[0].at];

	group_take_at(g, n);
	leaf->v[0].key = node_key(n);
	heap_sink(leaf, 0);
	for (size_t i = g->depth; i > 0; i--) {
		struct heap *above = &g->branches[g->path[i - 1]].heap;

		above->v[0].key++;
		heap_sink(above, 0);
	}
}
