/* group_explain.c - says why no node takes a task; see group.h. */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/allocator/ledger.h"
#include "core/manager/scheduler/group.h"
#include "core/model/naming.h"

#define BARS_SHOWN_MAX 3 /* different reasons in one message */

/* Returns the name of a network that has no free address for a node. */
static const char *
full_network(const struct group *g)
{
	for (size_t i = 0; i < g->needs.net_count; i++) {
		const struct need_net *need = &g->needs.nets[i];
		const struct network *n;

		if (need->pool != NULL &&
		    numbers_free(&need->pool->numbers) > 0)
			continue;
		n = state_get(g->nodes->ledger->state, OBJECT_NETWORK,
			      need->id);
		return n != NULL ? n->name : need->id;
	}
	return "";
}

static const struct sched_node *
first_refusing(const struct group *g, enum refusal why)
{
	for (size_t i = 0; i < g->nodes->count; i++)
		if (g->nodes->v[i]->object != NULL &&
		    group_refuses(g, g->nodes->v[i]) == why)
			return g->nodes->v[i];
	unreachable();
}

/* "insufficient resources on 2 nodes: 64GiB of memory wanted". How much is free
 * is left out: it changes often, and each change would be written to all
 * managers. */
static void
explain_resources(const struct group *g, const struct sched_node *n,
		  size_t nodes, struct buf *out)
{
	const struct needs *needs = &g->needs;
	char size[TIME_TEXT_MAX];
	const char *kind;
	int64_t want;

	buf_printf(out, "insufficient resources on %zu node%s: ", nodes,
		   nodes == 1 ? "" : "s");
	if (!needs_cpus_fit(needs, n)) {
		buf_printf(out, "%.10g CPUs",
			   (double)needs->nano_cpus / NS_PER_S);
	} else if (!needs_memory_fit(needs, n)) {
		size_human_binary((uint64_t)needs->memory_bytes, size);
		buf_printf(out, "%s of memory", size);
	} else {
		kind = sched_node_missing_generic(n, g->like, &want);
		buf_printf(out, "%lld %.64s", (long long)want, kind);
	}
	buf_puts(out, " wanted");
}

/* "worker1 has no box:latest"; "worker1 and 2 others have no box:latest" */
static void
explain_image(const struct group *g, const struct sched_node *first,
	      size_t nodes, struct buf *out)
{
	const char *image = g->like->spec.container->image;
	struct image_ref r;
	struct arena a;
	struct err e;

	arena_init(&a);
	if (image_ref_parse(image, &a, &r, &e) == 0)
		image = image_ref_familiar(&r, &a, r.tag == NULL);
	buf_puts(out, str_or(first->object->description.hostname, first->id));
	if (nodes == 1)
		buf_printf(out, " has no %s", image);
	else
		buf_printf(out, " and %zu other%s have no %s", nodes - 1,
			   nodes == 2 ? "" : "s", image);
	arena_fini(&a);
}

/* "the disk of worker1 is full"; "the disks of worker1 and 2 others are full"
 */
static void
explain_disk(const struct sched_node *first, size_t nodes, struct buf *out)
{
	const char *name =
		str_or(first->object->description.hostname, first->id);

	if (nodes == 1)
		buf_printf(out, "the disk of %s is full", name);
	else
		buf_printf(out, "the disks of %s and %zu other%s are full",
			   name, nodes - 1, nodes == 2 ? "" : "s");
}

/* Returns how many of the first nodes are refused for this text. */
static size_t
count_barred(const struct group *g, size_t first, const char *why)
{
	size_t count = 0;

	for (size_t i = 0; i < first; i++) {
		const struct sched_node *n = g->nodes->v[i];

		count += n->object != NULL &&
			 str_eq(g->needs.bars[n->slot], why) &&
			 group_refuses(g, n) == REFUSED_BARRED;
	}
	return count;
}

/* Each node may be barred for another reason. */
static void
explain_bars(const struct group *g, struct buf *out)
{
	size_t shown = 0;

	for (size_t i = 0; i < g->nodes->count && shown < BARS_SHOWN_MAX; i++) {
		const struct sched_node *n = g->nodes->v[i];
		const char *why = g->needs.bars[n->slot];
		size_t count;

		if (n->object == NULL ||
		    group_refuses(g, n) != REFUSED_BARRED ||
		    count_barred(g, i, why) > 0)
			continue;
		count = count_barred(g, g->nodes->count, why);
		buf_printf(out, "%s%s on %zu node%s", shown++ > 0 ? "; " : "",
			   why, count, count == 1 ? "" : "s");
	}
}

/* Writes why n and others, nodes in total, refuse the task. */
static void
explain_part(const struct group *g, enum refusal why,
	     const struct sched_node *n, size_t nodes, struct buf *out)
{
	static const char *const words[REFUSAL_COUNT] = {
		[REFUSED_CONSTRAINT] = ("scheduling constraints not "
					"satisfied on "),
		[REFUSED_PLATFORM] = "unsupported platform on ",
		[REFUSED_PORT] = "host-mode port already in use on ",
	};
	const char *noun = nodes == 1 ? "node" : "nodes";

	if (why == REFUSED_MAX_REPLICAS)
		buf_puts(out, "max replicas per node limit exceed");
	else if (why == REFUSED_NOT_READY)
		buf_printf(out, "%zu %s not available for new tasks", nodes,
			   noun);
	else if (why == REFUSED_RESOURCES)
		explain_resources(g, n, nodes, out);
	else if (why == REFUSED_BARRED)
		explain_bars(g, out);
	else if (why == REFUSED_IMAGE)
		explain_image(g, n, nodes, out);
	else if (why == REFUSED_DISK)
		explain_disk(n, nodes, out);
	else if (why == REFUSED_NETWORK)
		buf_printf(out, "no address free on network %s for %zu %s",
			   full_network(g), nodes, noun);
	else
		buf_printf(out, "%s%zu %s", words[why], nodes, noun);
}

void
group_explain_one(const struct group *g, enum refusal why,
		  const struct sched_node *n, struct buf *out)
{
	explain_part(g, why, n, 1, out);
}

/* Lists the most frequent reason first. */
void
group_explain(const struct group *g, struct buf *out)
{
	size_t refused[REFUSAL_COUNT + 1] = { 0 };
	bool first = true;

	for (size_t i = 0; i < g->nodes->count; i++)
		if (g->nodes->v[i]->object != NULL)
			refused[group_refuses(g, g->nodes->v[i])]++;
	check(refused[FITS] == 0);
	buf_puts(out, "no suitable node");
	for (int round = 0; round < REFUSAL_COUNT; round++) {
		int most = 0;

		for (int i = 1; i < REFUSAL_COUNT; i++)
			if (refused[i] > refused[most])
				most = i;
		if (refused[most] == 0)
			break;
		buf_puts(out, first ? " (" : "; ");
		first = false;
		explain_part(g, (enum refusal)most,
			     first_refusing(g, (enum refusal)most),
			     refused[most], out);
		refused[most] = 0;
	}
	if (!first)
		buf_putc(out, ')');
}
