/* route_watch.c - see route_watch.h. */
#include "core/proxy/route_watch.h"

#include <string.h>

/* Each of these spans is half a count short, so jitter adds no count to it. */
#define WINDOW_MS 9500
#define BEFORE_MS 20000
#define BEFORE_ENOUGH 20 /* answers; older ones would only blur the picture */

void
route_watch_count(struct route_counts *w, struct route_answers since,
		  uint64_t open, uint64_t now_ms)
{
	memmove(w->counts + 1, w->counts,
		sizeof(w->counts) - sizeof(w->counts[0]));
	w->counts[0] = (struct route_count){
		now_ms, (uint32_t)min_u64(since.good, UINT32_MAX),
		(uint32_t)min_u64(since.errors, UINT32_MAX)
	};
	if (since.good + since.errors > 0)
		w->answer_ms = now_ms;
	w->open = open;
	w->open_before = min_u64(w->open_before, open);
}

static uint64_t
age_ms(const struct route_counts *w, size_t i)
{
	return i < WATCH_COUNTS && w->counts[i].at_ms != 0
		       ? w->counts[0].at_ms - w->counts[i].at_ms
		       : UINT64_MAX;
}

static struct route_answers
answers_within(const struct route_counts *w, uint64_t span_ms)
{
	struct route_answers sum = { 0 };

	for (size_t i = 0; age_ms(w, i) < span_ms; i++) {
		sum.good += w->counts[i].good;
		sum.errors += w->counts[i].errors;
	}
	return sum;
}

static void
begin(struct route_counts *w)
{
	size_t i = 0;

	w->before = (struct route_answers){ 0 };
	for (; age_ms(w, i) < BEFORE_MS &&
	       w->before.good + w->before.errors < BEFORE_ENOUGH;
	     i++) {
		w->before.good += w->counts[i].good;
		w->before.errors += w->counts[i].errors;
	}
	/* Count i is where the oldest one of those began. */
	w->expected =
		w->before.good * WINDOW_MS /
		max_u64(age_ms(w, i) != UINT64_MAX ? age_ms(w, i) : BEFORE_MS,
			WATCH_COUNT_MS);
	w->open_before = w->open;
	w->has_root = false;
}

void
route_watch_set(struct route_counts *w, bool is_on)
{
	if (is_on && !w->is_on)
		begin(w);
	w->is_on = is_on;
}

void
route_watch_note_root(struct route_counts *w, int status)
{
	w->has_root = true;
	w->root_status = status;
}

/* Any path may answer 404 or redirect while all others fail. But if few answers
 * show that the route has worked, only an error confirms that it is broken. */
static void
describe_root(const struct route_counts *w, struct route_watch *to)
{
	const int status = w->root_status;

	to->root_fails = status / 100 == 5;
	to->root_is_cut_off = status == 0 || status == 502 || status == 504;
	to->root_errs = to->root_fails && !to->root_is_cut_off && status != 503;
	to->root_works =
		status / 100 == 2 ||
		(!to->root_fails && w->before.good < WATCH_ANSWERS_MIN);
}

struct route_watch *
route_watch_describe(const struct route_counts *w, struct arena *a)
{
	struct route_watch r = { w->before, w->expected,
				 answers_within(w, WINDOW_MS),
				 .latest = answers_within(w, WATCH_LATEST_MS) };

	if (!w->is_on)
		return NULL;
	if (w->has_root)
		describe_root(w, &r);
	for (size_t i = 0; age_ms(w, i) < WINDOW_MS; i++)
		if (w->counts[i].errors > 0)
			r.failing_ms = age_ms(w, i);
	if (w->open > w->open_before)
		r.quiet_ms = w->counts[0].at_ms - w->answer_ms;
	return arena_dup(a, &r, sizeof(r));
}
