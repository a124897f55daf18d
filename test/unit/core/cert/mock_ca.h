/* mock_ca.h - connects the errands of hosts (hosts.h) to test/model_ca.h. */
#ifndef TEST_UNIT_CORE_CERT_MOCK_CA_H
#define TEST_UNIT_CORE_CERT_MOCK_CA_H

#include "test/model_ca.h"
#include "test/unit/core/node/asks.h"

static struct strings
	ca_root_names; /* that the internal root is said to have */

#define TEXT(...) CA_TEXT(&ca, __VA_ARGS__)

static struct arena ca_arena;
static struct model_ca ca = { &ca_arena, .life_ns = 9 * DAY_NS };
static int ca_loses;	  /* the result of the errand with this number */
static int64_t ca_lag_ns; /* of its clock */

/* Checks what the tables must have by now. */
static void
mock_check(struct host *h, const struct errand *o, const struct ca_order *x)
{
	const struct site_cert *c =
		state_named(node_state(h->node), OBJECT_CERT, x->host);

	if (str_starts(o->url, "respond")) {
		EQ_STR(c->http.answer, x->answer);
	} else if (str_starts(o->url, "finalize")) {
		EQ_STR(x->status, "ready");
		EQ_STR(o->text, TEXT("{\"csr\":\"%s\"}", c->order.key));
	} else if (str_starts(o->url, "chain")) {
		EQ_STR(o->pair_key, x->key);
	}
}

static void
mock_errand(struct host *h, const struct errand *o)
{
	struct errand_result *r = arena_alloc(ca.a, sizeof(*r));

	if (ca_order_of(&ca, o) != NULL)
		mock_check(h, o, ca_order_of(&ca, o));
	ca.now_ns = hosts_now.wall_ns - ca_lag_ns;
	ca_run(&ca, o, r);
	if (o->verb == ERRAND_ISSUE)
		r->permitted = ca_root_names;
	if (ca.errands != ca_loses)
		give_result(h, (struct call_result){ &errand_call, o->id,
						     .record = r });
}

#endif
