/* health.c - see health.h. */
#include "core/agent/health.h"

#include "core/base/check.h"
#include "core/base/str.h"

/* Docker's defaults. */
#define INTERVAL_NS (30 * NS_PER_S)
#define START_INTERVAL_NS (5 * NS_PER_S)
#define TIMEOUT_NS (30 * NS_PER_S)
#define RETRIES 3

#define QUICK_NS NS_PER_S
/* The pause of an awaited container is this part of its age. */
#define AWAITED_PART 4
#define AWAITED_MIN_MS 100
/* Quick probes end this long after the start period, even without a success. */
#define QUICK_MAX_MS 600000

static int64_t
pick(int64_t spec, int64_t image, int64_t usual)
{
	if (spec > 0)
		return spec;
	return image > 0 ? image : usual;
}

struct healthcheck
health_merge(const struct healthcheck *spec, const struct healthcheck *image)
{
	static const struct healthcheck none;
	const struct healthcheck *s = spec != NULL ? spec : &none;
	const struct healthcheck *i = image != NULL ? image : &none;

	return (struct healthcheck){
		.test = s->test.count > 0 ? s->test : i->test,
		.interval_ns =
			pick(s->interval_ns, i->interval_ns, INTERVAL_NS),
		.timeout_ns = pick(s->timeout_ns, i->timeout_ns, TIMEOUT_NS),
		.start_period_ns =
			pick(s->start_period_ns, i->start_period_ns, 0),
		.start_interval_ns =
			pick(s->start_interval_ns, i->start_interval_ns,
			     START_INTERVAL_NS),
		.retries = pick(s->retries, i->retries, RETRIES),
	};
}

bool
health_argv(const struct healthcheck *c, struct arena *a, struct strings *ret)
{
	const struct strings *t = &c->test;

	if (t->count >= 2 && str_eq(t->v[0], "CMD")) {
		*ret = (struct strings){ t->v + 1, t->count - 1 };
		return true;
	}
	if (t->count < 2 || !str_eq(t->v[0], "CMD-SHELL"))
		return false;
	ret->v = arena_array(a, t->count + 1, sizeof(*ret->v));
	ret->v[0] = "/bin/sh";
	ret->v[1] = "-c";
	for (uint32_t i = 1; i < t->count; i++)
		ret->v[i + 1] = t->v[i];
	ret->count = t->count + 1;
	return true;
}

static uint64_t
ms(int64_t ns)
{
	return (uint64_t)(ns / NS_PER_MS + (ns % NS_PER_MS != 0));
}

static bool
is_early(const struct health *h, uint64_t at_ms)
{
	return h->state == HEALTH_STARTING &&
	       at_ms - h->started_ms < ms(h->check.start_period_ns);
}

/* Checks run at their own interval during the start period. */
static uint64_t
interval_ms(const struct health *h, uint64_t now_ms)
{
	if (is_early(h, now_ms))
		return ms(h->check.start_interval_ns);
	return ms(h->check.interval_ns);
}

/* An explicit start interval is obeyed, unless it equals the default. */
static uint64_t
quick_ms(const struct health *h, uint64_t now_ms)
{
	if (!h->is_awaited || h->quick_ms != ms(QUICK_NS))
		return h->quick_ms;
	return min_u64(h->quick_ms,
		       max_u64(AWAITED_MIN_MS,
			       (now_ms - h->started_ms) / AWAITED_PART));
}

static uint64_t
pause_ms(const struct health *h, uint64_t now_ms)
{
	if (h->quick_ms == 0 ||
	    now_ms - h->started_ms >=
		    ms(h->check.start_period_ns) + QUICK_MAX_MS)
		return interval_ms(h, now_ms);
	return min_u64(quick_ms(h, now_ms), interval_ms(h, now_ms));
}

void
health_begin(struct health *h, const struct healthcheck *c, uint64_t now_ms,
	     uint64_t age_ms)
{
	const struct strings *t = &c->test;
	bool wanted = t->count >= 2 &&
		      (str_eq(t->v[0], "CMD") || str_eq(t->v[0], "CMD-SHELL"));

	*h = (struct health){
		.state = wanted ? HEALTH_STARTING : HEALTH_NONE,
		.check = *c,
		.next_ms = UINT64_MAX,
		.started_ms = now_ms - min_u64(age_ms, now_ms),
	};
	if (wanted)
		h->next_ms = now_ms + interval_ms(h, now_ms);
}

void
health_hurry(struct health *h, const struct healthcheck *spec,
	     const struct healthcheck *image, uint64_t now_ms)
{
	if (h->state == HEALTH_NONE)
		return;
	h->quick_ms = ms(pick(spec != NULL ? spec->start_interval_ns : 0,
			      image != NULL ? image->start_interval_ns : 0,
			      QUICK_NS));
	h->count_ms = h->next_ms;
	h->next_ms = now_ms + pause_ms(h, now_ms);
}

void
health_await(struct health *h, uint64_t now_ms)
{
	h->is_awaited = true;
	health_resume(h, now_ms);
}

bool
health_due(struct health *h, uint64_t now_ms, uint64_t id)
{
	check(id != 0);
	if (h->state == HEALTH_NONE || h->probe_id != 0 || now_ms < h->next_ms)
		return false;
	h->probe_id = id;
	h->probe_ms = now_ms;
	h->next_ms = UINT64_MAX;
	return true;
}

void
health_result(struct health *h, uint64_t now_ms, bool healthy)
{
	check(h->state != HEALTH_NONE);
	h->probe_id = 0;
	if (healthy) {
		h->streak = h->quick_ms = 0;
		h->state = HEALTH_HEALTHY;
	} else if (h->quick_ms == 0 || h->probe_ms >= h->count_ms) {
		h->streak += !is_early(h, h->probe_ms);
		if (h->streak >= (uint64_t)h->check.retries)
			h->state = HEALTH_UNHEALTHY;
		h->count_ms = now_ms + interval_ms(h, now_ms);
	}
	h->next_ms = now_ms + pause_ms(h, now_ms);
}

void
health_hold(struct health *h)
{
	h->probe_id = 0;
	h->next_ms = UINT64_MAX;
}

void
health_resume(struct health *h, uint64_t now_ms)
{
	if (h->state != HEALTH_NONE)
		h->next_ms = now_ms + pause_ms(h, now_ms);
}

const char *
health_name(enum health_state s)
{
	switch (s) {
	case HEALTH_NONE:
		return "";
	case HEALTH_STARTING:
		return "starting";
	case HEALTH_HEALTHY:
		return "healthy";
	case HEALTH_UNHEALTHY:
		return "unhealthy";
	}
	unreachable();
}
