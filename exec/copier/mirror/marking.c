/* marking.c - see marking.h. */
#include "exec/copier/mirror/marking.h"

#include <errno.h>

#include "core/model/reason/reason.h"
#include "exec/os/clock.h"

static bool
enrols(const struct marking *t)
{
	return t->config->budget_ms > 0;
}

static bool
is_wanted(const struct marking *t)
{
	return t->config->obstacle == NULL &&
	       (!enrols(t) ||
		write_tracking_is_needed(t->state.needed_ms, clock_mono_ms()));
}

/* The last round of a move has no time for a first audit. */
void
marking_update(struct marking *t)
{
	struct marking_round *r = t->round;
	const bool may_audit = enrols(t) && !r->config->is_last;

	if (is_wanted(t) && !r->has_greeted) {
		r->has_greeted = true;
		(void)tracker_ask(&r->client,
				  (struct tracker_question){
					  .verb = TRACKER_CHECK,
					  .stay_ms = 2 * t->config->every_ms });
	}
	t->is_on = is_wanted(t) && r->client.fd > 0 &&
		   (r->client.answer.is_trusted || may_audit);
}

void
marking_count(struct marking *t, struct write_load more, bool is_paused)
{
	t->load.bytes += more.bytes;
	t->load.read_ms += more.read_ms;
	if (t->config->obstacle != NULL)
		return;
	t->state.needed_ms = write_tracking_needed_ms(t->state.needed_ms,
						      t->config->budget_ms,
						      t->load, clock_mono_ms());
	if (t->is_on || is_paused || !enrols(t))
		return;
	marking_update(t);
	t->has_begun = t->is_on;
}

bool
marking_ask(struct marking *t, struct tracker_question q)
{
	const struct tracker_answer *a = &t->round->client.answer;

	q.verb = TRACKER_RANGES;
	q.enrols = enrols(t);
	return tracker_ask(&t->round->client, q) && a->chunk_bytes > 0 &&
	       a->is_trusted;
}

uint64_t
marking_rely(struct marking *t)
{
	const uint64_t now_ms = clock_mono_ms();

	if (!t->state.has_relied)
		t->state.audited_ms = now_ms;
	t->state.has_relied = t->round->has_relied = true;
	return now_ms;
}

int
marking_check(struct marking_round *r, struct err *e)
{
	const bool has_relied = r->has_relied;

	r->has_relied = false;
	if (!has_relied ||
	    tracker_ask(&r->client,
			(struct tracker_question){ .verb = TRACKER_CHECK }))
		return 0;
	return err_because(e, REASON_PAUSE_BROKEN,
			   err_set(e, -EAGAIN,
				   "write tracking stopped during the sync: %s",
				   r->client.answer.refusal));
}

const char *
marking_why(const struct marking *t, struct arena *a)
{
	const char *refusal = t->round->client.answer.refusal;

	if (t->config->obstacle != NULL)
		return t->config->obstacle;
	if (!is_wanted(t))
		return "the changed files are small enough for the sync "
		       "interval";
	if (*refusal != '\0')
		return arena_printf(a, "write tracking is unavailable: %s",
				    refusal);
	return t->is_on ? "the changed files are too large to reread at each "
			  "sync"
			: "write tracking starts with the next sync";
}
