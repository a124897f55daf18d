/* samples_test.c - when a proxy requests a route's own path, and what it
 * concludes. */
#include "core/proxy/samples.h"

#include "core/proxy/gates.h"
#include "core/proxy/table_impl.h"
#include "core/proxy/traffic.h"
#include "test/t.h"

struct shop {
	struct proxy_gate gates[2], *all[2];
	struct proxy_backend b, *backends[1];
	struct proxy_table t;
	struct traffic traffic;
	uint64_t now_ms;
};

static void
shop_init(struct shop *s)
{
	static const struct proxy_service service = { "web",
						      .routes.count = 1 };
	static const struct routed of = { .s = &service };

	*s = (struct shop){
		.gates = { { "a:80", "a", .task_id = "a" },
			   { "b:80", "b", .task_id = "b" } },
		.all = { &s->gates[0], &s->gates[1] },
		.b = { "web", "web", .gates = { s->all, 2 }, .of = &of,
		       .site = "shop.test" },
		.backends = { &s->b },
		.t = { .gates = { s->all, 2 }, .backends = { s->backends, 1 } },
		.now_ms = 1000,
	};
	samples_inherit(&s->t, NULL);
	gate_note(s->all[0], 0, s->now_ms);
	gate_note(s->all[1], 0, s->now_ms);
}

static void
shop_fini(struct shop *s)
{
	arena_fini(&s->t.arena);
	traffic_fini(&s->traffic);
}

/* Returns the number of requests. */
static int
run(struct shop *s, uint64_t first, uint64_t second, uint64_t ms)
{
	int count = 0;

	for (const uint64_t end_ms = s->now_ms + ms; s->now_ms < end_ms;
	     s->now_ms += 50) {
		for (uint32_t i = 0; i < 2; i++) {
			struct task_sample *x = &s->b.samples.v[i];

			if (sample_due_ms(&s->b, x) > s->now_ms)
				continue;
			sample_note_sent(x, s->now_ms);
			sample_note_status(&s->b, x, i == 0 ? first : second,
					   s->now_ms);
			count++;
		}
		samples_settle(&s->t);
		(void)gates_settle(&s->t);
	}
	return count;
}

static struct proxy_news
news(struct shop *s)
{
	struct proxy_news ret = { 0 };

	samples_describe(&s->t, &s->t.arena, &ret);
	traffic_describe(&s->traffic, &s->t.arena, &ret);
	return ret;
}

T(a_task_that_answers_is_asked_once)
{
	static const uint64_t statuses[] = { 200, 302, 401, 404, 501 };

	for (size_t i = 0; i < ARRAY_LEN(statuses); i++) {
		owned(shop_fini) struct shop s;

		shop_init(&s);
		EQ(news(&s).samples.count, 2);
		EQ(run(&s, statuses[i], statuses[i], 60000), 2);
		EQ(news(&s).samples.count, 0);
	}
}

T(a_new_task_that_fails_gets_no_visitors_while_another_answers)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	s.gates[1].is_unproved = true;
	(void)run(&s, 200, 503, 5000);
	OK(s.gates[0].is_open && !s.gates[1].is_open);
	OK(s.gates[1].delays_update && news(&s).samples.v[0].is_held);
	(void)run(&s, 200, 503, SAMPLE_HOLD_MS);
	OK(!s.gates[1].is_open && !s.gates[1].delays_update);
	(void)run(&s, 200, 200, 10000);
	OK(s.gates[1].is_open);
}

T(one_visitor_finds_the_failure_of_all_tasks)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	EQ(run(&s, 200, 200, 1000), 2);
	sample_note_visitors(
		&s.b.samples.v[0],
		&(struct stats_line){ .answered = 1, .errors = 1 });
	(void)run(&s, 500, 500, 1000);
	EQ(news(&s).samples.count, 2);
}

T(tasks_that_all_fail_keep_their_visitors)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	(void)run(&s, 500, 500, 5000);
	OK(s.gates[0].is_open && s.gates[1].is_open);
}

T(satisfied_visitors_excuse_a_path_that_fails)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	(void)run(&s, 500, 500, 5000);
	sample_note_visitors(
		&s.b.samples.v[0],
		&(struct stats_line){ .answered = 9, .successes = 9 });
	/* A scanner gets only 404. */
	sample_note_visitors(&s.b.samples.v[1],
			     &(struct stats_line){ .answered = 9 });
	(void)run(&s, 500, 500, 5000);
	OK(news(&s).samples.v[0].is_excused);
	OK(!news(&s).samples.v[1].is_excused);
	EQ(sample_due_ms(&s.b, &s.b.samples.v[0]), UINT64_MAX);
}

static void
count_errors(struct shop *s, uint64_t total)
{
	struct stats_line lines[] = {
		{ "web", NULL, total, total, .errors = total },
		{ "web", "a", total, total, .errors = total },
	};

	traffic_count(&s->traffic, &s->t, (struct stats){ lines, 2 },
		      s->now_ms);
}

T(a_route_recovers_without_visitors)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	(void)run(&s, 200, 200, 1000);
	for (uint64_t i = 1; i <= 5; i++) {
		count_errors(&s, 10 * i);
		(void)run(&s, 500, 500, TRAFFIC_COUNT_MS);
	}
	EQ(news(&s).traffic.v[0].failing_percent, 100);
	EQ(news(&s).samples.v[0].earlier_status, 200);
	(void)run(&s, 200, 200, TRAFFIC_COUNT_MS);
	count_errors(&s, 50);
	EQ(news(&s).traffic.v[0].failing_percent, 0);
	EQ(news(&s).samples.count, 0);
}
