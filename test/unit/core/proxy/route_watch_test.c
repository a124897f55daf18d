/* route_watch_test.c - which answers of a route fail an update, and when. */
#include "core/proxy/route_watch.h"

#include "core/base/arena.h"
#include "core/manager/verdict/regression.h"
#include "test/t.h"

#define MONITOR_S 5
#define REPLACE_S                                                              \
	3 /* from the start of the watch until the new task is ready */

/* Answers in ten seconds. */
struct rate {
	uint64_t good, errors;
};

struct story {
	const char *name;
	struct rate before;
	/* With the new task: for first_s seconds, and from then on. */
	int first_s;
	struct rate first, then;
	int root_status; /* of its own path; 0: 500 */
	enum watch_verdict verdict;
	int by_s;	  /* after the new task is ready */
	bool is_starting; /* it is not ready, but has started */
};

static struct route_answers
in_second(struct rate r, int s)
{
	const uint64_t at = (uint64_t)s;

	return (struct route_answers){
		r.good * (at + 1) / 10 - r.good * at / 10,
		r.errors * (at + 1) / 10 - r.errors * at / 10
	};
}

/* Judges each second, as the updater does. Returns the time of the verdict. */
static int
play(const struct story *x, enum watch_verdict *ret)
{
	owned(arena_fini) struct arena a = { 0 };
	struct route_counts w = { 0 };
	uint64_t now_ms = 1000, open = 0;

	for (int i = 0; i < 6; i++)
		route_watch_count(&w,
				  (struct route_answers){ x->before.good,
							  x->before.errors },
				  0, now_ms += 10000);
	route_watch_set(&w, true);
	for (int s = -REPLACE_S;; s++) {
		const struct rate none = { 0 };
		const struct rate r = s < 0	       ? none
				      : s < x->first_s ? x->first
						       : x->then;
		struct route_watch sum = { 0 };

		open = r.good + r.errors == 0 &&
				       x->then.good + x->then.errors > 0
			       ? open + 1
			       : 0;
		route_watch_count(&w, in_second(r, s + REPLACE_S), open,
				  now_ms += WATCH_COUNT_MS);
		if (r.errors > 0)
			route_watch_note_root(
				&w, x->root_status != 0 ? x->root_status : 500);
		route_watch_add(&sum, route_watch_describe(&w, &a));
		*ret = route_watch_judge(&sum, s < 0 ? 0 : (uint64_t)s * 1000,
					 x->is_starting);
		if (*ret == WATCH_BROKEN ||
		    (*ret == WATCH_FINE &&
		     s >= (x->is_starting ? 90 : MONITOR_S)))
			return s;
	}
}

T(only_a_route_that_worked_and_broke_fails_an_update)
{
	/* clang-format off */
	static const struct story rows[] = {
		{ "a good version", { 100, 0 }, 0, { 0 }, { 100, 0 }, 0, WATCH_FINE, 5, false },
		{ "only errors", { 100, 0 }, 0, { 0 }, { 0, 100 }, 0, WATCH_BROKEN, 11, false },
		{ "few visitors", { 6, 0 }, 0, { 0 }, { 0, 6 }, 0, WATCH_BROKEN, 13, false },
		{ "static files still work", { 100, 0 }, 0, { 0 }, { 5, 95 }, 0, WATCH_BROKEN, 12, false },
		{ "uploads still work", { 120, 0 }, 0, { 0 }, { 20, 100 }, 0, WATCH_BROKEN, 12, false },
		{ "a third still works", { 120, 0 }, 0, { 0 }, { 35, 85 }, 0, WATCH_BROKEN, 12, false },
		{ "the same, but the page works", { 120, 0 }, 0, { 0 }, { 20, 100 }, 200, WATCH_FINE, 5, false },
		{ "the same, and there is no page", { 120, 0 }, 0, { 0 }, { 20, 100 }, 404, WATCH_FINE, 11, false },
		{ "errors after a slow start", { 100, 0 }, 12, { 0 }, { 0, 100 }, 0, WATCH_BROKEN, 21, false },
		{ "a slow start", { 100, 0 }, 20, { 0 }, { 100, 0 }, 0, WATCH_FINE, 20, false },
		{ "503 while it warms up", { 100, 0 }, 9, { 0, 100 }, { 100, 0 }, 0, WATCH_FINE, 10, false },
		{ "no visitors", { 0 }, 0, { 0 }, { 0 }, 0, WATCH_FINE, 5, false },
		{ "the visitors have left", { 100, 0 }, 0, { 0 }, { 0 }, 0, WATCH_FINE, 5, false },
		{ "errors as before", { 5, 95 }, 0, { 0 }, { 0, 100 }, 0, WATCH_FINE, 5, false },
		{ "half of them fail", { 100, 0 }, 0, { 0 }, { 50, 50 }, 0, WATCH_FINE, 5, false },
		{ "a broken URL, no visitors", { 0 }, 0, { 0 }, { 0, 500 }, 0, WATCH_FINE, 5, false },
		{ "a broken URL among visitors", { 10, 0 }, 0, { 0 }, { 10, 500 }, 0, WATCH_FINE, 11, false },
		{ "a broken URL after visitors", { 100, 0 }, 0, { 0 }, { 0, 500 }, 200, WATCH_FINE, 5, false },
		{ "a broken URL after one visitor", { 1, 0 }, 0, { 0 }, { 0, 500 }, 404, WATCH_FINE, 5, false },
		{ "only errors after one visitor", { 1, 0 }, 0, { 0 }, { 0, 100 }, 0, WATCH_BROKEN, 11, false },
		{ "an API without a page", { 100, 0 }, 0, { 0 }, { 0, 100 }, 404, WATCH_BROKEN, 11, false },
		{ "unhealthy, and 500", { 100, 0 }, 0, { 0 }, { 0, 100 }, 0, WATCH_BROKEN, 11, true },
		{ "the same after a slow start", { 100, 0 }, 60, { 0 }, { 0, 100 }, 0, WATCH_BROKEN, 70, true },
		{ "not healthy yet, and 503", { 100, 0 }, 0, { 0 }, { 0, 100 }, 503, WATCH_FINE, 90, true },
		{ "not healthy yet, behind nginx", { 100, 0 }, 0, { 0 }, { 0, 100 }, 502, WATCH_FINE, 90, true },
		{ "a rare error", { 100, 0 }, 0, { 0 }, { 0, 2 }, 0, WATCH_FINE, 45, false },
	};
	/* clang-format on */

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		enum watch_verdict verdict;

		T_ROW(rows[i].name);
		OK(play(&rows[i], &verdict) <= rows[i].by_s);
		EQ(verdict, rows[i].verdict);
	}
}

T(the_visitors_of_one_host_outweigh_a_client_of_another)
{
	const struct route_watch hammered = { .before = { 5, 0 },
					      .expected = 5,
					      .window = { 0, 900 },
					      .latest = { 0, 270 },
					      .failing_ms = 9000 };
	const struct route_watch visited = { .before = { 20, 0 },
					     .expected = 20,
					     .window = { 20, 0 },
					     .latest = { 6, 0 } };
	struct route_watch sum = { 0 };

	route_watch_add(&sum, &hammered);
	EQ(route_watch_judge(&sum, 12000, false), WATCH_BROKEN);
	route_watch_add(&sum, &visited);
	EQ(route_watch_judge(&sum, 12000, false), WATCH_FINE);
}

T(the_status_of_the_own_path_names_the_symptom)
{
	static const struct {
		int status;
		enum symptom symptom;
	} rows[] = {
		{ 500, SYMPTOM_ERRORS },      { 404, SYMPTOM_ERRORS },
		{ 502, SYMPTOM_BAD_GATEWAY }, { 504, SYMPTOM_BAD_GATEWAY },
		{ 0, SYMPTOM_BAD_GATEWAY },   { 503, SYMPTOM_UNAVAILABLE }
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		struct route_counts w = { 0 };

		route_watch_set(&w, true);
		route_watch_note_root(&w, rows[i].status);
		EQ(route_watch_symptom(route_watch_describe(&w, &a)),
		   rows[i].symptom);
	}
}
