/* regression.c - see regression.h. */
#include "core/manager/verdict/regression.h"

#define FAILING_MS 8000	 /* a program may answer 503 while it warms up */
#define SETTLED_MS 11000 /* the window has no answer of an old task then */
#define PENDING_MAX_MS 45000

/* For how long the samples of a task must fail. */
#define PROMPT_MS 1000
#define NOT_READY_MS 5000 /* then the policy has its own allowance */
#define HELD_MS 15000
#define WARM_UP_MS 30000
_Static_assert(HELD_MS < SAMPLE_HOLD_MS, "the old task must still be running");

/* ---- visitors ------------------------------------------------------------ */

/* A route is not broken while it keeps enough of its former good answers,
 * because the errors then belong to additional requests. */
static const struct threshold {
	uint64_t errors_per_good;
	uint64_t good_divisor; /* it keeps at most 1/N of them */
} almost_all = { 9, 5 },
  /* If the route's own path fails, uploads and static files may still work. */
	most = { 2, 2 };

static bool
is_bad(struct route_answers x, const struct threshold *t)
{
	return x.errors > 0 && x.errors >= t->errors_per_good * x.good;
}

static bool
has_worked(const struct route_watch *sum)
{
	return sum->before.good > 0 && sum->before.errors <= sum->before.good;
}

static enum watch_verdict
judge_answers(const struct route_watch *sum, uint64_t settled_ms)
{
	const bool is_quiet = sum->latest.good + sum->latest.errors == 0;
	const struct threshold *t = sum->root_fails ? &most : &almost_all;

	/* Requests wait for a new program that does not listen yet. */
	if (is_quiet && sum->quiet_ms > 0 &&
	    sum->quiet_ms + WATCH_LATEST_MS >= settled_ms)
		return WATCH_PENDING;
	/* The request for the route's own path may still be under way. */
	if (!is_bad(is_quiet ? sum->window : sum->latest,
		    settled_ms < SETTLED_MS ? &most : t))
		return WATCH_FINE;
	if (settled_ms < SETTLED_MS)
		return WATCH_PENDING;
	if (sum->window.good * t->good_divisor > sum->expected)
		return WATCH_FINE;
	return is_bad(sum->window, t) &&
			       sum->window.errors >= WATCH_ANSWERS_MIN &&
			       sum->failing_ms >= FAILING_MS
		       ? WATCH_BROKEN
		       : WATCH_PENDING;
}

enum watch_verdict
route_watch_judge(const struct route_watch *sum, uint64_t settled_ms,
		  bool is_starting)
{
	enum watch_verdict verdict;

	if (!has_worked(sum) || sum->root_works)
		return WATCH_FINE;
	/* The update is waiting for the health check anyway. */
	if (is_starting && !sum->root_errs)
		return WATCH_FINE;
	verdict = judge_answers(sum, settled_ms);
	return verdict == WATCH_PENDING && !is_starting &&
			       settled_ms >= PENDING_MAX_MS
		       ? WATCH_FINE
		       : verdict;
}

enum symptom
route_watch_symptom(const struct route_watch *sum)
{
	if (sum->root_errs)
		return SYMPTOM_ERRORS;
	if (sum->root_is_cut_off)
		return SYMPTOM_BAD_GATEWAY;
	return sum->root_fails ? SYMPTOM_UNAVAILABLE : SYMPTOM_ERRORS;
}

/* ---- samples ------------------------------------------------------------- */

static enum symptom
symptom_of(uint64_t status)
{
	if (sample_is_error(status))
		return SYMPTOM_ERRORS;
	return status == 503 || status == SAMPLE_SILENT ? SYMPTOM_UNAVAILABLE
							: SYMPTOM_BAD_GATEWAY;
}

/* A held task harms no visitor, so there is no reason to hurry. */
static uint64_t
patience_ms(const struct route_sample *x, const struct settling *since)
{
	if (symptom_of(x->status) == SYMPTOM_UNAVAILABLE)
		return NOT_READY_MS;
	if (x->is_held)
		return HELD_MS;
	return sample_is_error(x->status) && x->starts_promptly &&
			       since->is_application_only
		       ? PROMPT_MS
		       : WARM_UP_MS;
}

static enum watch_verdict
judge_sample(const struct route_sample *x, const struct settling *since)
{
	/* The update is waiting for the health check anyway. */
	if (x == NULL || !x->worked_before || x->is_excused ||
	    since->is_starting)
		return WATCH_FINE;
	return min_u64(x->failing_ms, since->ms) >=
			       max_u64(patience_ms(x, since),
				       since->allowance_ms)
		       ? WATCH_BROKEN
		       : WATCH_PENDING;
}

struct regression
regression_of(const struct application_verdict *x, struct settling since,
	      struct arena *a)
{
	const struct route_watch *w = x->traffic.watch;
	const enum watch_verdict own = judge_sample(x->failure, &since);
	const enum watch_verdict visitors =
		w != NULL ? route_watch_judge(w, since.ms, since.is_starting)
			  : WATCH_FINE;

	if (visitors == WATCH_BROKEN)
		return (struct regression){
			WATCH_BROKEN, route_watch_symptom(w),
			arena_printf(a,
				     "has now returned a 5xx status for %llu "
				     "of %llu requests",
				     (unsigned long long)w->window.errors,
				     (unsigned long long)(w->window.errors +
							  w->window.good))
		};
	if (own == WATCH_BROKEN)
		return (struct regression){
			WATCH_BROKEN, symptom_of(x->failure->status),
			arena_printf(a, "now %s", sample_text(x->failure, a))
		};
	return (struct regression){ own != WATCH_FINE ||
						    visitors != WATCH_FINE ||
						    x->is_unsampled
					    ? WATCH_PENDING
					    : WATCH_FINE,
				    .evidence = NULL };
}
