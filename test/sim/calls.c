/*
 * calls.c - the daemon's child processes. A call has its effect a little later,
 * even if the daemon has died or is suspended. Its result comes later still,
 * and may be a failure in spite of the effect.
 */
#include <string.h>

#include "core/manager/runs/zones.h"
#include "core/node/link/peers_message.h"
#include "core/notify/delivery.h"
#include "core/protocol/address_probe.h"
#include "core/protocol/dns_lookup.h"
#include "core/protocol/errand.h"
#include "core/protocol/user_keys.h"
#include "test/sim/models.h"
#include "core/evict/evict.h"
#include "core/protect/layers.h"

#define TZIF_BLOCK_LEN 50
#define TZIF_KINDS_AT 39

struct child {
	struct host *host;
	uint64_t daemon;
	call_fn *answer;
	void *request;
	struct call_result result;
};

/* Each zone is an hour ahead of UTC (RFC 8536). */
static const char *
read_zone(struct host *h, const void *request, void *result)
{
	static const char rule[] = "\nCET-1\n";
	const char block[TZIF_BLOCK_LEN] = { 'T', 'Z', 'i',
					     'f', '2', [TZIF_KINDS_AT] = 1 };
	owned(buf_fini) struct buf file = { 0 };
	struct zone_file *z = result;

	buf_put(&file, block, sizeof(block));
	buf_put(&file, block, sizeof(block));
	buf_puts(&file, rule);
	*z = *(const struct zone_file *)request;
	z->data = (struct bytes){ arena_dup(&h->w->arena, file.p, file.len),
				  file.len };
	return NULL;
}

/* The simulated containers write only to volumes. */
static const char *
measure_scratches(struct host *h, const void *request, void *result)
{
	(void)h;
	*(struct scratches *)result = *(const struct scratches *)request;
	return NULL;
}

static const char *
measure_layers(struct host *h, const void *request, void *result)
{
	(void)h;
	*(struct layers *)result = *(const struct layers *)request;
	return NULL;
}

static const struct {
	const struct call_kind *kind;
	call_fn *answer;
} kinds[] = {
	{ &address_probe_call, reach_probe },
	{ &errand_call, ca_answer },
	{ &dns_lookup_call, public_dns_answer },
	{ &delivery_call, receivers_answer },
	{ &scratch_call, measure_scratches },
	{ &layers_call, measure_layers },
	{ &zone_call, read_zone },
	{ &user_keys_call, team_write_keys },
};

static void
on_result(struct world *w, void *ctx, uint64_t arg)
{
	const struct child *c = ctx;

	(void)w, (void)arg;
	if (c->host->daemon == c->daemon)
		host_give(c->host, &(struct event){ EVENT_RESULT,
						    .result = &c->result });
}

static void
on_run(struct world *w, void *ctx, uint64_t arg)
{
	struct child *c = ctx;
	const struct call_kind *k = c->result.kind;
	void *record = k->result != NULL
			       ? arena_alloc(&w->arena, k->result->size)
			       : NULL;
	uint64_t most_us = (w->calm ? 20 : 300) * US_PER_MS;

	if (c->host->off)
		return;
	c->result.failure = c->answer(c->host, c->request, record);
	if (k->limit_s != 0 && chance(w, 40)) {
		c->result.failure = "the connection was reset";
		most_us = k->limit_s * US_PER_S / 4;
	}
	if (c->result.failure == NULL)
		c->result.record = record;
	world_at(w, c->host, w->us + dice(w, most_us), on_result, c, arg);
}

void
calls_take(struct host *h, const struct call_order *o)
{
	struct world *w = h->w;
	struct child *c = arena_alloc(&w->arena, sizeof(*c));

	*c = (struct child){ h, h->daemon, .result = { o->kind, .id = o->id } };
	c->request = arena_alloc(&w->arena, o->kind->request->size);
	model_copy(o->kind->request, o->request, &w->arena, c->request);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (kinds[i].kind == o->kind)
			c->answer = kinds[i].answer;
	if (c->answer == NULL)
		world_fail(w, "the call \"%s\" has no model", o->kind->command);
	world_at(w, NULL, w->us + dice(w, 50 * US_PER_MS), on_run, c, 0);
}

/* The hosts themselves have no findings. */
static void
on_checked(struct world *w, void *ctx, uint64_t number)
{
	const struct child *c = ctx;
	const struct findings_body none = { number, .last = true };

	(void)w;
	if (c->host->daemon == c->daemon)
		host_give(c->host, &(struct event){ EVENT_DOCTOR_CHECKED,
						    .findings = &none });
}

void
calls_take_check(struct host *h, const struct doctor_check_body *b)
{
	const struct child c = { h, .daemon = h->daemon };
	struct world *w = h->w;

	world_at(w, h, w->us + dice(w, 2 * US_PER_S), on_checked,
		 arena_dup(&w->arena, &c, sizeof(c)), b->number);
}
