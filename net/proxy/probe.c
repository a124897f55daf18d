/* probe.c - see probe.h. */
#include "net/proxy/probe.h"

#include <stdio.h>

#include "core/proxy/gates.h"
#include "exec/os/clock.h"

#define WAIT_MS 10  /* for the answers to new knocks */
#define AGAIN_MS 40 /* between two looks at the others */
/* Gates that are due within this time are probed early, which saves
 * wake-ups. */
#define EARLY_MS 1000

static bool
is_due(const struct proxy_gate *g, uint64_t now_ms, bool goes_along)
{
	const struct evidence *e = &g->watch.evidence;

	return gate_due_ms(g) <=
	       now_ms + (goes_along && e->pace == PACE_USUAL && e->misses == 0
				 ? EARLY_MS
				 : 0);
}

/* Returns whether there are new knocks. */
static bool
begin(struct probes *p, struct proxy_table *t, uint64_t now_ms)
{
	const size_t before = p->count;

	for (uint32_t i = 0; i < t->gates.count && p->count < KNOCKS_MAX; i++) {
		struct proxy_gate *g = t->gates.v[i];

		if (!is_due(g, now_ms, p->count > before))
			continue;
		g->watch.is_knocked = true;
		snprintf(p->of[p->count].gate, PROBE_KEY_MAX, "%s", g->key);
		p->of[p->count].until_ms =
			now_ms +
			evidence_timeout_ms(&g->watch.evidence, CHECK_TASK);
		knock_begin(&p->knocks[p->count++], &g->ip, g->port);
	}
	return p->count > before;
}

static void
take_answers(struct probes *p, struct proxy_table *t, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < p->count; i++) {
		struct proxy_gate *g = map_get(&t->gate_index, p->of[i].gate);

		if (g == NULL || now_ms >= p->of[i].until_ms)
			knock_end(&p->knocks[i]);
		if (p->knocks[i].fd >= 0) {
			p->knocks[kept] = p->knocks[i];
			p->of[kept++] = p->of[i];
		} else if (g != NULL) {
			gate_note(g, p->knocks[i].code, clock_mono_ms());
		}
	}
	p->count = kept;
}

uint64_t
probes_step(struct probes *p, struct proxy_table *t)
{
	const uint64_t now_ms = clock_mono_ms();
	uint64_t at_ms;
	bool has_new;

	gates_pace(t);
	has_new = begin(p, t, now_ms);
	knock_wait(p->knocks, p->count, has_new ? WAIT_MS : 0);
	take_answers(p, t, now_ms);
	gates_pace(t);
	at_ms = p->count > 0 ? clock_mono_ms() + AGAIN_MS : UINT64_MAX;
	for (uint32_t i = 0; i < t->gates.count && p->count < KNOCKS_MAX; i++)
		at_ms = min_u64(at_ms, gate_due_ms(t->gates.v[i]));
	return at_ms;
}

void
probes_fini(struct probes *p)
{
	for (size_t i = 0; i < p->count; i++)
		knock_end(&p->knocks[i]);
	p->count = 0;
}
