/*
 * prober.c - probes the addresses that the leader has assigned to this node
 * (addresses.c). A port fails after several misses in a row, and passes again
 * with the first answer.
 */
#include <stdio.h>

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"

#define EVERY_MS 15000
#define RETRY_MS 1000
#define MISSES_MAX 3

static struct probed *
find(struct prober *p, const struct address_probe *x)
{
	for (uint32_t i = 0; i < p->all.count; i++)
		if (str_eq(p->all.v[i].address, x->address) &&
		    p->all.v[i].generation == x->generation)
			return &p->all.v[i];
	return NULL;
}

bool
prober_take_orders(struct prober *p, struct address_probes orders)
{
	struct prober next = { .call_id = p->call_id, .due_ms = p->due_ms };
	bool has_changed = orders.count != p->all.count;

	for (uint32_t i = 0; i < orders.count && i < PROBED_ADDRESSES_MAX;
	     i++) {
		const struct probed *was = find(p, &orders.v[i]);
		struct probed *to = array_add(&next.all, &next.arena);

		if (was != NULL) {
			*to = *was;
			continue;
		}
		snprintf(to->address, sizeof(to->address), "%s",
			 str_or(orders.v[i].address, ""));
		to->generation = orders.v[i].generation;
		next.due_ms = 0;
		has_changed = true;
	}
	arena_fini(&p->arena);
	*p = next;
	return has_changed;
}

static struct address_probe
describe(const struct probed *x)
{
	return (struct address_probe){ x->address, x->generation, x->passed,
				       x->failed,
				       .is_pending = (x->passed | x->failed) !=
							     PORTS_BOTH &&
						     x->errors < MISSES_MAX };
}

struct address_probes
prober_report(const struct prober *p, struct arena *a)
{
	struct address_probes ret = { 0 };

	for (uint32_t i = 0; i < p->all.count; i++)
		*array_push(&ret, a) = describe(&p->all.v[i]);
	return ret;
}

uint64_t
prober_deadline(const struct prober *p)
{
	return p->all.count == 0 || p->call_id != 0 ? UINT64_MAX : p->due_ms;
}

void
prober_step(struct prober *p, struct feature_node *n)
{
	struct address_probe_run run = { 0 };

	if (prober_deadline(p) > n->now.mono_ms)
		return;
	for (uint32_t i = 0; i < p->all.count; i++)
		*array_push(&run.all, n->arena) = (struct address_probe){
			arena_strdup(n->arena, p->all.v[i].address),
			.generation = p->all.v[i].generation
		};
	p->call_id = rand_next(n->rand_state) | 1;
	n->call(n->node,
		&(struct call_order){ &address_probe_call, p->call_id,
				      arena_dup(n->arena, &run, sizeof(run)),
				      "the probe of addresses" });
}

static void
note_port(struct probed *x, unsigned nth, uint64_t passed)
{
	const unsigned port = 1U << nth;

	if (passed & port) {
		x->misses[nth] = 0;
		x->passed |= port;
		x->failed &= ~port;
	} else if (!(x->failed & port) && ++x->misses[nth] == MISSES_MAX) {
		x->passed &= ~port;
		x->failed |= port;
	}
}

/* A probe that could not be run says nothing about the address. */
static void
note(struct probed *x, const struct address_probe_run *run)
{
	if (run == NULL && x->errors < MISSES_MAX && ++x->errors == MISSES_MAX)
		x->passed = x->failed = x->misses[0] = x->misses[1] = 0;
	for (uint32_t i = 0; run != NULL && i < run->all.count; i++) {
		const struct address_probe *r = &run->all.v[i];

		if (!str_eq(r->address, x->address) ||
		    r->generation != x->generation)
			continue;
		x->errors = 0;
		note_port(x, 0, r->passed);
		note_port(x, 1, r->passed);
	}
}

static bool
needs_retry(const struct probed *x)
{
	return describe(x).is_pending || x->misses[0] % MISSES_MAX != 0 ||
	       x->misses[1] % MISSES_MAX != 0;
}

bool
prober_take_result(struct prober *p, const struct call_result *r,
		   uint64_t now_ms)
{
	bool has_news = false;

	if (r->kind != &address_probe_call || r->id != p->call_id)
		return false;
	p->call_id = 0;
	p->due_ms = now_ms + EVERY_MS;
	for (uint32_t i = 0; i < p->all.count; i++) {
		struct probed *x = &p->all.v[i];
		const struct address_probe was = describe(x);

		note(x, r->record);
		has_news |= was.passed != x->passed ||
			    was.failed != x->failed ||
			    was.is_pending != describe(x).is_pending;
		if (needs_retry(x))
			p->due_ms = now_ms + RETRY_MS;
	}
	return has_news;
}
