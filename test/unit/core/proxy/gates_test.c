/* gates_test.c - what a proxy concludes from its connections to tasks. */
#include "core/proxy/gates.h"

#include <errno.h>

#include "test/t.h"

struct pair {
	struct arena a;
	struct proxy_gate gates[2], *all[2];
	struct proxy_backend backend, *backends[1];
	struct proxy_table t;
	uint64_t now_ms;
};

static void
pair_init(struct pair *p)
{
	*p = (struct pair){ .gates = { { "a:80", .task_id = "a" },
				       { "b:80", .task_id = "b" } },
			    .all = { &p->gates[0], &p->gates[1] },
			    .backend.gates = { p->all, 2 },
			    .backends = { &p->backend },
			    .t = { .gates = { p->all, 2 },
				   .backends = { p->backends, 1 } } };
}

static void
pair_fini(struct pair *p)
{
	arena_fini(&p->a);
}

/* Knocks often enough for a verdict. */
static struct proxy_report
knock(struct pair *p, int first, int second)
{
	struct proxy_report r = { 0 };

	for (int i = 0; i < 3; i++) {
		p->now_ms += 2000;
		gates_pace(&p->t);
		gate_note(p->all[0], first, p->now_ms);
		gate_note(p->all[1], second, p->now_ms);
		(void)gates_settle(&p->t);
	}
	(void)gates_describe(&p->t, p->now_ms, &p->a, &r);
	return r;
}

static const struct bytes closed; /* the answer of a connection that ends */

T(a_task_is_reached_when_its_port_accepts)
{
	owned(pair_fini) struct pair p;
	const char *unproved = "b";
	struct proxy_report r;

	pair_init(&p);
	p.t.unproved = (struct strings){ &unproved, 1 };
	p.gates[1].is_unproved = true;
	r = knock(&p, 0, -ECONNREFUSED);
	OK(p.gates[0].is_open && !p.gates[1].is_open);
	EQ(r.news.reached.count, 0);
	EQ(r.status.closed.count, 1);
	r = knock(&p, 0, 0);
	OK(p.gates[1].is_open);
	EQ(r.news.reached.count, 1);
	EQ(r.status.closed.count, 0);
}

T(a_gate_closes_unless_it_is_the_last)
{
	owned(pair_fini) struct pair p;

	pair_init(&p);
	(void)knock(&p, 0, 0);
	OK(knock(&p, 0, -ETIMEDOUT).unfit == NULL);
	OK(p.gates[0].is_open && !p.gates[1].is_open);
	OK(knock(&p, -ETIMEDOUT, -ETIMEDOUT).unfit != NULL);
	OK(p.gates[0].is_open);
	OK(knock(&p, -ECONNREFUSED, -ECONNREFUSED).unfit == NULL);
}

T(a_shortage_of_descriptors_says_nothing_about_a_task)
{
	owned(pair_fini) struct pair p;

	pair_init(&p);
	(void)knock(&p, 0, 0);
	EQ(knock(&p, 0, -EMFILE).status.closed.count, 0);
	OK(p.gates[1].is_open);
}

T(a_task_is_lost_only_if_gossip_and_the_knocks_agree)
{
	owned(pair_fini) struct pair p;

	pair_init(&p);
	p.gates[0].is_doubted = true;
	(void)knock(&p, 0, -ETIMEDOUT);
	OK(!gate_is_lost(p.all[0]) && !gate_is_lost(p.all[1]));
	(void)knock(&p, -ETIMEDOUT, 0);
	OK(gate_is_lost(p.all[0]));
}

T(nobody_waits_long_for_the_requests_of_a_task_that_stops)
{
	const char *tunnel = "0x1: be=x srv=s1 s0=[8,fd=2,ex=23d] exp=23d23h\n";
	const char *request = "0x2: be=x srv=s1 s0=[8,fd=3,ex=] exp=4m59s\n";
	struct proxy_drain d = { "a", .server = "s1" };

	OK(drain_is_over(&d, "0x3: be=x srv=s2 exp=\n", 1000));
	OK(!drain_is_over(&d, tunnel, 100000));
	d = (struct proxy_drain){ "a", "s1", .holds_up = true };
	OK(drain_is_over(&d, tunnel, 1000));
	OK(!drain_is_over(&d, request, 10999));
	OK(drain_is_over(&d, request, 11000));
}

T(a_task_hangs_if_it_answers_neither_requests_nor_the_question)
{
	owned(pair_fini) struct pair p;

	pair_init(&p);
	(void)knock(&p, 0, 0);
	for (size_t i = 0; i < ARRAY_LEN(p.all); i++) {
		gate_note_requests(p.all[i], 3, 0);
		OK(gate_note_question(p.all[i], NULL, p.now_ms));
		EQ(gate_note_question(p.all[i], i == 0 ? &closed : NULL,
				      p.now_ms + 20000),
		   i != 0);
	}
	EQ(knock(&p, 0, 0).status.hung.count, 1);
	OK(p.gates[0].is_open && !p.gates[1].is_open);
	gate_note_requests(p.all[1], 0, 0);
	EQ(knock(&p, 0, 0).status.hung.count, 1);
	OK(!gate_note_question(p.all[1], &closed, p.now_ms));
	EQ(knock(&p, 0, 0).status.hung.count, 0);
	OK(p.gates[1].is_open);
}

T(a_question_that_cannot_be_sent_is_asked_again_after_a_pause)
{
	owned(pair_fini) struct pair p;

	pair_init(&p);
	(void)knock(&p, 0, 0);
	gate_note_requests(p.all[0], 3, 0);
	OK(gate_question_ms(p.all[0]) <= p.now_ms);
	gate_note_unsent(p.all[0], p.now_ms);
	EQ(gate_question_ms(p.all[0]), p.now_ms + 2000);
	(void)knock(&p, -ETIMEDOUT, 0);
	EQ(gate_question_ms(p.all[0]), UINT64_MAX);
	(void)knock(&p, 0, 0);
	OK(gate_question_ms(p.all[0]) <= p.now_ms);
}

T(a_new_task_that_answers_503_is_asked_until_it_is_ready)
{
	const struct bytes booting = { (const uint8_t *)"HTTP/1.1 503", 12 };
	owned(pair_fini) struct pair p;

	pair_init(&p);
	p.backend.site = p.gates[1].host = "shop.test";
	p.gates[1].is_unproved = true;
	(void)knock(&p, 0, 0);
	OK(!gate_note_question(p.all[1], &booting, p.now_ms));
	(void)knock(&p, 0, 0);
	OK(p.gates[1].is_open);
	OK(gate_question_ms(p.all[1]) == UINT64_MAX);
}
