/* traffic_test.c - what a proxy concludes from HAProxy's counters. */
#include "core/proxy/traffic.h"

#include "test/t.h"

#define NAMES "# pxname,svname,stot,hrsp_2xx,hrsp_5xx,other,cli_abrt,rtime,\n"

/* One route with one task, and what its worker has counted. */
struct shop {
	struct arena a;
	struct proxy_gate gate, *gates[1];
	struct proxy_backend backend, *backends[1];
	struct proxy_table t;
	struct traffic traffic;
	uint64_t now_ms;
	int good, bad, left, latency_ms;
};

static void
shop_init(struct shop *s)
{
	*s = (struct shop){ .gate = { "a:80", "a" },
			    .gates = { &s->gate },
			    .backend = { .section = "web",
					 .gates = { s->gates, 1 },
					 .site = "shop.test" },
			    .backends = { &s->backend },
			    .t = { .gates = { s->gates, 1 },
				   .backends = { s->backends, 1 } } };
}

static void
shop_fini(struct shop *s)
{
	traffic_fini(&s->traffic);
	arena_fini(&s->a);
}

/* In each of so many counts, so many requests succeed, fail, or are left. */
static struct route_traffic
pass(struct shop *s, int counts, int good, int bad, int left)
{
	struct proxy_news news = { 0 };

	while (counts-- > 0) {
		const char *line;
		struct stats all;

		s->good += good;
		s->bad += bad;
		s->left += left;
		line = arena_printf(&s->a, "%d,%d,%d,,%d,%d,\n",
				    s->good + s->bad + s->left, s->good, s->bad,
				    s->left, s->latency_ms);
		OK(stats_read(arena_printf(&s->a,
					   NAMES "web,a,%sweb,BACKEND,%s\n",
					   line, line),
			      &s->a, &all));
		s->now_ms += TRAFFIC_COUNT_MS;
		traffic_count(&s->traffic, &s->t, all, s->now_ms);
	}
	traffic_describe(&s->traffic, &s->a, &news);
	return news.traffic.count > 0 ? news.traffic.v[0]
				      : (struct route_traffic){ 0 };
}

T(half_an_answer_is_no_count)
{
	owned(arena_fini) struct arena a = { 0 };
	struct stats all;

	OK(!stats_read(NAMES "web,BACKEND,5,5,0,,0,0,\n", &a, &all));
	OK(!stats_read("Unknown command\n\n", &a, &all));
}

T(the_hour_outlasts_a_reload_and_then_passes)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	EQ(pass(&s, 2, 9, 1, 0).errors, 2);
	traffic_reloaded(&s.traffic);
	s.good = s.bad = 0;
	EQ(pass(&s, 1, 30, 0, 0).requests, 50);
	EQ(pass(&s, 320, 0, 0, 0).requests, 50);
	EQ(pass(&s, 40, 0, 0, 0).requests, 0);
}

T(earlier_requests_do_not_hide_a_slow_hour)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	s.latency_ms = 10;
	EQ(pass(&s, 1, 5000, 0, 0).latency_sum_ms, 50000);
	(void)pass(&s, 400, 0, 0, 0);
	s.latency_ms = 20; /* HAProxy's mean after two more, of 5 s each */
	EQ(pass(&s, 1, 2, 0, 0).latency_sum_ms / 1000, 10);
}

T(lasting_errors_fail_a_route_until_it_answers)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	EQ(pass(&s, 100, 9, 1, 0).failing_percent, 0);
	EQ(pass(&s, 2, 0, 500, 0).failing_percent, 0);
	EQ(pass(&s, 1, 10, 0, 0).failing_percent, 0);
	EQ(pass(&s, 3, 5, 5, 0).failing_percent, 50);
	EQ(pass(&s, 100, 0, 0, 0).failing_percent, 50);
	EQ(pass(&s, 1, 1, 0, 0).failing_percent, 0);
	EQ(pass(&s, 15, 0, 1, 0).failing_percent, 100);
	EQ(pass(&s, 1, 10, 0, 0).failing_percent, 100);
	EQ(pass(&s, 1, 10, 0, 0).failing_percent, 0);
}

T(maintenance_is_no_failure)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	s.backend.is_resting = true;
	EQ(pass(&s, 10, 0, 50, 0).failing_percent, 0);
}

T(a_route_stalls_if_visitors_leave_and_none_is_answered)
{
	owned(shop_fini) struct shop s;

	shop_init(&s);
	OK(!pass(&s, 10, 1, 0, 20).is_stalled);
	OK(!s.gate.watch.is_suspect);
	OK(!pass(&s, 2, 0, 0, 20).is_stalled);
	OK(s.gate.watch.is_suspect);
	OK(pass(&s, 1, 0, 0, 20).is_stalled);
	OK(!pass(&s, 1, 1, 0, 0).is_stalled);
	OK(!s.gate.watch.is_suspect);
}
