/* gates.c - see gates.h. */
#include "core/proxy/gates.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/proxy/greeting.h"

#define PAUSE_MIN_MS 10
#define PAUSE_MAX_MS 2000
#define CUT_PAUSE_MS 5000
#define TIMEOUT_MS 2000 /* before a gate that never opened is reported */
#define URGENT_MAX 16	/* backends, while all answer */
#define REPORTED_MAX 256
#define GREETING_MS 15000 /* then it is given up, for the turn of others */
#define HUNG_MS 19000	  /* without an answer to a question */
/* How long requests of a stopping task may keep all others waiting. */
#define HOLD_UP_MS 10000

static bool
accepts(const struct proxy_gate *g)
{
	return g->watch.evidence.proved_ms != 0 &&
	       !g->watch.evidence.has_failed;
}

static bool
needs_greeting(const struct proxy_gate *g)
{
	return g->is_unproved && g->host != NULL && !g->watch.is_greeted;
}

bool
gate_responds(const struct proxy_gate *g)
{
	return accepts(g) && !needs_greeting(g) && !g->watch.is_hung;
}

static bool
works(const struct proxy_gate *g)
{
	return gate_responds(g) && !g->is_held;
}

void
gates_pace(struct proxy_table *t)
{
	bool misses = false;

	for (uint32_t i = 0; i < t->gates.count; i++)
		misses |= t->gates.v[i]->is_open &&
			  t->gates.v[i]->watch.evidence.misses > 0;
	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->watch.evidence.pace =
			t->gates.v[i]->is_doubted ||
					(t->order.is_urgent && misses)
				? PACE_URGENT
				: PACE_USUAL;
	/* While one task of a backend answers, the host can serve it. */
	for (uint32_t i = 0;
	     t->order.is_urgent && i < t->backends.count && i < URGENT_MAX; i++)
		if (t->backends.v[i]->gates.count > 0)
			t->backends.v[i]->gates.v[0]->watch.evidence.pace =
				PACE_URGENT;
}

/* Until a program has opened its port, the pause grows with the wait. */
uint64_t
gate_due_ms(const struct proxy_gate *g)
{
	const struct evidence *e = &g->watch.evidence;

	if (g->watch.is_knocked)
		return UINT64_MAX;
	if (g->watch.is_cut && g->is_doubted)
		return e->checked_ms + CUT_PAUSE_MS;
	if (e->proved_ms != 0 || e->checked_ms == 0)
		return evidence_due_ms(e, CHECK_TASK);
	return e->checked_ms +
	       min_u64(PAUSE_MIN_MS + (e->checked_ms - g->watch.since_ms) / 8,
		       PAUSE_MAX_MS);
}

static enum check_outcome
outcome_of(int code)
{
	if (code == -EMFILE || code == -ENFILE || code == -ENOBUFS ||
	    code == -ENOMEM || code == -EADDRNOTAVAIL)
		return CHECK_NOT_RUN;
	return code == 0 ? CHECK_PASSED : CHECK_MISSED;
}

void
gate_note(struct proxy_gate *g, int code, uint64_t now_ms)
{
	struct gate_watch *w = &g->watch;

	evidence_record(&w->evidence, CHECK_TASK, outcome_of(code), now_ms);
	if (w->code == 0 || w->since_ms == 0)
		w->since_ms = w->evidence.checked_ms;
	w->code = code;
	w->is_knocked = false;
	w->is_cut &= code != 0;
}

static void
clear_suspicion(struct gate_watch *w)
{
	w->is_suspect = w->is_hung = false;
	w->asked_ms = 0;
}

/* The counters fall at a reload, and when the gate closes. */
void
gate_note_requests(struct proxy_gate *g, uint64_t begun, uint64_t answered)
{
	struct gate_watch *w = &g->watch;

	if (answered > w->answered)
		clear_suspicion(w);
	else if (answered == w->answered && begun > w->begun)
		w->is_suspect = true;
	w->begun = begun;
	w->answered = answered;
}

uint64_t
gate_question_ms(const struct proxy_gate *g)
{
	const struct gate_watch *w = &g->watch;

	if (needs_greeting(g) && accepts(g))
		return w->rejected_ms +
		       min_u64(w->rejections * UINT64_C(100), PAUSE_MAX_MS);
	return w->is_suspect && accepts(g) ? w->unsent_until_ms : UINT64_MAX;
}

void
gate_note_unsent(struct proxy_gate *g, uint64_t now_ms)
{
	g->watch.rejections += needs_greeting(g);
	g->watch.rejected_ms = now_ms;
	g->watch.unsent_until_ms = now_ms + PAUSE_MAX_MS;
}

bool
gate_note_question(struct proxy_gate *g, const struct bytes *answer,
		   uint64_t now_ms)
{
	struct gate_watch *w = &g->watch;

	if (w->asked_ms == 0)
		w->asked_ms = now_ms;
	if (answer == NULL && !needs_greeting(g)) {
		if (!w->is_suspect)
			clear_suspicion(w);
		w->is_hung = w->is_suspect && now_ms >= w->asked_ms + HUNG_MS;
		return w->is_suspect;
	}
	if (answer == NULL && now_ms < w->asked_ms + GREETING_MS)
		return true;
	w->is_greeted |= answer != NULL && greeting_is_answered(g, *answer);
	w->rejections += !w->is_greeted;
	w->rejected_ms = now_ms;
	clear_suspicion(w);
	return false;
}

uint64_t
gate_look_ms(const struct proxy_gate *g, uint64_t now_ms)
{
	return needs_greeting(g)
		       ? now_ms + min_u64(PAUSE_MIN_MS +
						  (now_ms - g->watch.asked_ms) /
							  8,
					  PAUSE_MAX_MS)
		       : UINT64_MAX;
}

bool
gates_settle(struct proxy_table *t)
{
	bool changed = false;

	for (uint32_t i = 0; i < t->backends.count; i++) {
		const struct proxy_backend *b = t->backends.v[i];
		bool any = false;

		for (uint32_t k = 0; k < b->gates.count; k++)
			any |= works(b->gates.v[k]);
		for (uint32_t k = 0; any && k < b->gates.count; k++) {
			changed |=
				b->gates.v[k]->is_open != works(b->gates.v[k]);
			b->gates.v[k]->is_open = works(b->gates.v[k]);
		}
	}
	return changed;
}

/* Gossip alone proves nothing, because only the task's daemon may have
 * stopped. */
bool
gate_is_lost(const struct proxy_gate *g)
{
	return g->is_doubted && g->watch.evidence.has_failed &&
	       !g->watch.is_cut;
}

/* ---- the report ---------------------------------------------------------- */

/* A task that refuses connections, or whose host is silent, is also unreachable
 * from other hosts. */
static bool
is_stranded(const struct proxy_backend *b)
{
	for (uint32_t i = 0; i < b->gates.count; i++) {
		const struct proxy_gate *g = b->gates.v[i];

		if (!g->watch.evidence.has_failed || g->is_doubted ||
		    g->watch.code == -ECONNREFUSED)
			return false;
	}
	return b->gates.count > 0;
}

/* Returns when the gate counts as closed, or UINT64_MAX. */
static uint64_t
closed_at_ms(const struct gate_watch *w)
{
	if (w->evidence.proved_ms != 0)
		return w->evidence.has_failed ? 0 : UINT64_MAX;
	return w->evidence.misses > 0 ? w->since_ms + TIMEOUT_MS : UINT64_MAX;
}

uint64_t
gates_describe(const struct proxy_table *t, uint64_t now_ms, struct arena *a,
	       struct proxy_report *r)
{
	uint64_t next_ms = UINT64_MAX, oldest_ms = UINT64_MAX;

	r->news.reached = strings_copy(&t->unproved, a);
	for (uint32_t i = 0; i < t->gates.count; i++) {
		const struct proxy_gate *g = t->gates.v[i];
		const uint64_t at_ms = closed_at_ms(&g->watch);

		if (works(g))
			oldest_ms =
				min_u64(oldest_ms, g->watch.evidence.proved_ms);
		if (g->is_unproved && (!gate_responds(g) || g->delays_update))
			(void)strings_remove(&r->news.reached, g->task_id);
		if (at_ms > now_ms)
			next_ms = min_u64(next_ms, at_ms);
		else if (r->status.closed.count < REPORTED_MAX)
			*array_push(&r->status.closed, a) = g->key;
		if (g->watch.is_hung && r->status.hung.count < REPORTED_MAX)
			*array_push(&r->status.hung, a) = g->key;
	}
	r->news.connection_ms = oldest_ms != UINT64_MAX ? oldest_ms : 0;
	for (uint32_t i = 0; i < t->backends.count; i++)
		if (is_stranded(t->backends.v[i]))
			r->unfit = "has a proxy that cannot reach any task of "
				   "a route";
	return next_ms;
}

/* ---- draining ------------------------------------------------------------ */

/* Only a tunnel, such as a WebSocket, has a timeout of days: "exp=23d23h". */
static bool
is_tunnel(const char *line)
{
	const size_t len = strcspn(line, "\n");
	const char *at = NULL;

	for (size_t i = 0; i < len; i++)
		if (str_starts(line + i, " exp="))
			at = line + i + strlen(" exp=");
	return at != NULL && at[strspn(at, "0123456789")] == 'd';
}

/* A line has the age of its request: " age=1m2s ". */
bool
sessions_have_long_request(const char *sessions)
{
	for (const char *at = sessions; (at = strstr(at, " fe=web ")) != NULL;
	     at++) {
		const char *age = strstr(at, " age=");

		if (age != NULL && !str_starts(age, " age=0s") &&
		    !str_starts(age, " age=1s") && !is_tunnel(at))
			return true;
	}
	return false;
}

/* A tunnel never finishes on its own, so the drain does not wait for one. */
bool
drain_is_over(struct proxy_drain *d, const char *sessions, uint64_t now_ms)
{
	if (d->since_ms == 0)
		d->since_ms = now_ms;
	if (d->holds_up && now_ms >= d->since_ms + HOLD_UP_MS)
		return true;
	for (const char *at = sessions; (at = strstr(at, d->server)) != NULL;
	     at++)
		if (!d->holds_up || !is_tunnel(at))
			return false;
	return true;
}
