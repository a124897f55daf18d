/* history.c - see history.h. */
#include "core/manager/runs/history.h"

#include <string.h>

#include "core/base/check.h"

#define SPANS_MAX 8

struct runs *
history_of(struct service *s)
{
	if (s->job->runs == NULL)
		s->job->runs =
			arena_alloc(object_arena(s), sizeof(struct runs));
	return s->job->runs;
}

static struct run *
add(struct service *s, enum run_result result, int64_t due_s)
{
	struct runs *r = history_of(s);
	struct run *run = array_add(&r->all, object_arena(s));

	*run = (struct run){ .result = (int)result, .due_s = due_s };
	return run;
}

static void
add_current(struct service *s, int64_t due_s, int64_t now_ns)
{
	struct run *run = add(s, RUN_RUNNING, due_s);

	run->number = s->job->iteration.index;
	run->started_at = now_ns;
}

void
history_start(struct service *s, int64_t due_s, int64_t now_ns)
{
	if (runs_current(s->job->runs) != NULL)
		(void)history_end(s, RUN_REPLACED, "the next run started",
				  now_ns);
	s->job->iteration.index++;
	s->job->last_execution = 0; /* the orchestrator sets it */
	add_current(s, due_s, now_ns);
}

void
history_adopt(struct service *s, int64_t now_ns)
{
	add_current(s, 0, now_ns);
}

struct run *
history_end(struct service *s, enum run_result result, const char *why,
	    int64_t now_ns)
{
	struct run *run = runs_current(s->job->runs);

	check(run != NULL);
	run->result = (int)result;
	run->ended_at = now_ns;
	run->why = arena_strdup(object_arena(s), why);
	return run;
}

void
history_pass(struct service *s, enum run_result result, int64_t first_s,
	     uint64_t times)
{
	struct runs *r = history_of(s);

	check(result >= RUN_SKIPPED);
	if (r->all.count == 0 ||
	    r->all.v[r->all.count - 1].result != (int)result)
		(void)add(s, result, first_s);
	r->all.v[r->all.count - 1].times += times;
}

const struct run *
history_outcome(const struct runs *r)
{
	for (uint32_t i = r != NULL ? r->all.count : 0; i > 0; i--) {
		int result = r->all.v[i - 1].result;

		if (result != RUN_RUNNING && result != RUN_REPLACED &&
		    result != RUN_SKIPPED && result != RUN_STOPPED)
			return &r->all.v[i - 1];
	}
	return NULL;
}

void
history_trim(struct service *s, uint64_t keep)
{
	struct runs *r = history_of(s);
	const struct run *outcome = history_outcome(r);
	uint32_t kept = 0;

	for (uint32_t i = 0; i < r->all.count; i++)
		if (r->all.count - i <= keep || &r->all.v[i] == outcome ||
		    r->all.v[i].result == RUN_RUNNING)
			r->all.v[kept++] = r->all.v[i];
	r->all.count = kept;
}

/* ---- due times that are taken -------------------------------------------- */

int64_t
history_taken_until(const struct runs *r, int64_t now_s)
{
	int64_t ret = 0;

	for (uint32_t i = 0; r != NULL && i < r->taken.count; i++)
		if (r->taken.v[i].from_s <= now_s)
			ret = r->taken.v[i].to_s;
	return ret;
}

static void
join(struct runs *r, uint32_t at)
{
	struct due_span *v = r->taken.v;

	if (v[at + 1].to_s > v[at].to_s)
		v[at].to_s = v[at + 1].to_s;
	r->taken.count--;
	memmove(v + at + 1, v + at + 2, (r->taken.count - at - 1) * sizeof(*v));
}

/* Returns the span with the smallest gap after it. A large gap may be the
 * present, between the past and a wrong clock. */
static uint32_t
closest(const struct runs *r)
{
	const struct due_span *v = r->taken.v;
	uint32_t best = 0;

	for (uint32_t i = 1; i + 1 < r->taken.count; i++)
		if (v[i + 1].from_s - v[i].to_s <
		    v[best + 1].from_s - v[best].to_s)
			best = i;
	return best;
}

void
history_take(struct service *s, int64_t from_s, int64_t to_s)
{
	struct runs *r = history_of(s);
	uint32_t at = r->taken.count;

	check(from_s <= to_s);
	(void)array_add(&r->taken, object_arena(s));
	for (; at > 0 && r->taken.v[at - 1].from_s > from_s; at--)
		r->taken.v[at] = r->taken.v[at - 1];
	r->taken.v[at] = (struct due_span){ from_s, to_s };
	while (r->taken.count > 1) {
		at = closest(r);
		if (r->taken.count <= SPANS_MAX &&
		    r->taken.v[at + 1].from_s > r->taken.v[at].to_s)
			return;
		join(r, at);
	}
}
