/* times.c - when a certificate is renewed, and when a failed attempt is
 * repeated. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/cert/attempt.h"

#define WAIT_MAX_NS (7 * DAY_NS) /* the longest limit of Let's Encrypt */
#define POLL_WAIT_MAX_NS (5 * MINUTE_NS)
#define ASK_NS (6 * HOUR_NS)
#define FAILURE_MAX (ACME_DETAIL_MAX + 600)
/* Let's Encrypt allows 300 orders at once, and one more each 36 seconds. */
#define ORDER_NS (36 * NS_PER_S)
#define BURST_MAX 250

static const int outage_waits_s[] = { 5, 10, 20, 40, 60, 120, 300 };
/* Three in the first hour, which leaves two for a change of the name. */
static const int refusal_waits_min[] = { 2, 15, 45, 60 };
/* Let's Encrypt pauses a name after 1152 failures, and forgives one a day. */
#define HOURLY_MAX 100
#define LATE_WAIT_NS (6 * HOUR_NS)
#define NO_ADDRESS_WAIT_NS (15 * MINUTE_NS)
#define NTH(waits, n) (waits)[min_u64(n, ARRAY_LEN(waits) - 1)]

static int64_t
later(int64_t x, int64_t y)
{
	return x > y ? x : y;
}

static int64_t
within(int64_t v, int64_t low, int64_t high)
{
	return v < low ? low : v > high ? high : v;
}

static int64_t
third_of_life(const struct key_pair *p)
{
	return within((p->not_after - p->not_before) / 3, NS_PER_S,
		      365 * DAY_NS);
}

static const char *
issuer_for(const struct turn *t, const struct site_cert *c)
{
	return c->source == CERT_INTERNAL ? ISSUER_INTERNAL : t->settings.url;
}

/* A time too far ahead was stored by a wrong clock. */
static int64_t
if_sane(const struct turn *t, int64_t at)
{
	return at > t->p->now.wall_ns + WAIT_MAX_NS + DAY_NS ? 0 : at;
}

/* ---- failures ------------------------------------------------------------ */

/* Just after a change, the CA's resolvers may still have the old address. */
static int64_t
wait_after_refusal(const struct site_cert *c)
{
	if (c->watch.is_expedited)
		return refusal_waits_min[0] * MINUTE_NS;
	return c->refusals < HOURLY_MAX
		       ? NTH(refusal_waits_min, c->refusals) * MINUTE_NS
		       : LATE_WAIT_NS;
}

static int64_t
wait_after(const struct turn *t, enum attempt_failure kind)
{
	const struct errand_result *r = t->at->result;
	int64_t least = wait_after_refusal(t->cert);

	if (kind == FAILURE_NO_ADDRESS)
		return NO_ADDRESS_WAIT_NS;
	if (kind == FAILURE_OBSTACLE)
		return DAY_NS;
	if (t->at->purpose == FOR_WINDOW)
		return ASK_NS;
	if (r != NULL && r->status == 429 && r->retry_after_ns == 0)
		return HOUR_NS;
	/* Creating a new account fixes the first loss of an account. */
	if (kind == FAILURE_OUTAGE ||
	    (kind == FAILURE_ACCOUNT && t->cert->refusals == 0))
		least = NTH(outage_waits_s, t->cert->failures) * NS_PER_S;
	if (r == NULL)
		return least;
	/* Some CAs ask for a day while an order takes them a minute. */
	return later(least, within(r->retry_after_ns, 0,
				   r->status / 100 == 2 ? POLL_WAIT_MAX_NS
							: WAIT_MAX_NS));
}

void
attempt_fail(struct turn *t, enum attempt_failure kind, const char *fmt, ...)
{
	char text[FAILURE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	text[str_utf8_whole(text, strlen(text))] = '\0';
	t->at->failure = attempt_keep(t, text);
	t->at->attempt_failure = kind;
	t->at->stamp = t->p->now.wall_ns + wait_after(t, kind);
	attempt_move(t, STAGE_FAILED);
}

static void
store_failure(struct turn *t, struct site_cert *c)
{
	const struct attempt *at = t->at;

	c->failure = arena_strdup(object_arena(c), at->failure);
	if (c->failures++ == 0)
		c->failing_since = t->p->now.wall_ns;
	c->retry_at = at->stamp;
	c->failed_with = at->fingerprint;
	c->dns.is_spent = c->dns.state != 0; /* others may wait for its name */
	if (at->attempt_failure != FAILURE_OUTAGE)
		cert_drop_order(c);
	if (at->attempt_failure == FAILURE_REFUSAL ||
	    at->attempt_failure == FAILURE_ACCOUNT)
		c->refusals++;
	watch_failure(t, c);
	if (at->attempt_failure == FAILURE_ACCOUNT && t->account != NULL)
		edits_delete(&t->p->edits, t->account);
}

/* A failed query for the renewal time is not reported as a problem. */
void
ask_failed(struct turn *t)
{
	bool is_question = t->at->purpose == FOR_WINDOW;
	struct site_cert *c;

	if (is_question ? t->cert->ask_at == t->at->stamp
			: t->cert->retry_at == t->at->stamp &&
				  t->cert->failed_with == t->at->fingerprint) {
		attempt_move(t, STAGE_DONE);
		return;
	}
	c = edits_change(&t->p->edits, t->cert);
	if (is_question)
		c->ask_at = t->at->stamp;
	else
		store_failure(t, c);
}

/* ---- renewal ------------------------------------------------------------- */

void
times_install(struct turn *t, const struct site_cert *c,
	      const struct key_pair *pair)
{
	struct site_cert *to = edits_change(&t->p->edits, c);
	int64_t now = t->p->now.wall_ns, third = third_of_life(pair);

	model_copy(&key_pair_type, pair, object_arena(to), &to->pair);
	to->interim = NULL;
	to->directory = arena_strdup(object_arena(to), issuer_for(t, c));
	to->issued_at = to->ask_at = now;
	/* A clock that is far ahead must not cause one order after another. */
	to->renew_at = later(pair->not_after - third,
			     now + within(third / 2, 0, 2 * DAY_NS));
	to->forced = false;
	cert_drop_order(to);
	cert_drop_failure(to);
}

void
ask_window(struct turn *t)
{
	const char *base = t->at->directory.renewal_info;

	if (str_empty(base) || str_empty(t->cert->pair.ari_id))
		attempt_fail(t, FAILURE_OBSTACLE, "the CA has no ARI");
	else
		exchange_get(t, arena_printf(t->a, "%s%s%s", base,
					     str_ends(base, "/") ? "" : "/",
					     t->cert->pair.ari_id));
}

/* RFC 9773, 4.2. Whatever the CA says, a certificate is not renewed just after
 * it was issued, nor just before it expires. */
static int64_t
time_in(const struct turn *t, struct acme_window w)
{
	const struct site_cert *c = t->cert;
	int64_t third = third_of_life(&c->pair), at = c->renew_at;

	if (at < w.start || at > w.end)
		at = w.start + (int64_t)(rand_next(t->m->rand_state) %
					 (uint64_t)(w.end - w.start));
	at = within(at, 0, c->pair.not_after - third / 3);
	return later(at, c->issued_at + within(third, 0, HOUR_NS));
}

void
take_window(struct turn *t)
{
	int64_t wait = t->at->result->retry_after_ns;
	struct acme_window w = t->answer.window;
	struct site_cert *c;

	if (t->at->stamp != 0 && t->cert->ask_at == t->at->stamp) {
		attempt_move(t, STAGE_DONE);
		return;
	}
	c = edits_change(&t->p->edits, t->cert);
	c->ask_at = t->at->stamp =
		t->p->now.wall_ns +
		(wait > 0 ? within(wait, MINUTE_NS, DAY_NS) : ASK_NS);
	if (w.start > 0 && w.end > w.start && c->issued_at < c->pair.not_after)
		c->renew_at = time_in(t, w);
}

/* ---- the next attempt ---------------------------------------------------- */

void
times_count_order(struct turn *t)
{
	struct issuer *to = edits_change(&t->p->edits, t->account);

	to->paced_until =
		later(if_sane(t, to->paced_until), t->p->now.wall_ns) +
		ORDER_NS;
}

/* A pair from one real CA is as good as that of another. */
static bool
is_from_wrong_ca(const struct turn *t, const struct site_cert *c)
{
	const char *issuer = issuer_for(t, c);

	if (str_eq(c->directory, issuer) || str_eq(issuer, ACME_URL_OFF))
		return false;
	return c->source == CERT_INTERNAL || cert_is_staging(c->directory);
}

static bool
needs_pair_now(const struct turn *t, const struct site_cert *c)
{
	return c->forced || str_empty(c->pair.chain) ||
	       !str_empty(c->order.url) || if_sane(t, c->issued_at) == 0 ||
	       is_from_wrong_ca(t, c);
}

bool
times_need_pair(const struct turn *t, const struct site_cert *c)
{
	return needs_pair_now(t, c) || c->renew_at <= t->p->now.wall_ns;
}

int64_t
times_retry_at(const struct site_cert *c)
{
	return c->retry_at != 0 ? later(c->retry_at, watch_allowed_at(c)) : 0;
}

int64_t
times_next(const struct turn *t, enum purpose *ret)
{
	const struct site_cert *c = t->cert;
	bool is_needed = times_need_pair(t, c);
	int64_t at = is_needed ? 0 : c->renew_at;

	*ret = own_ca_serves(t, c) ? FOR_OWN_CA : FOR_ORDER;
	if (!is_needed && str_eq(c->directory, t->settings.url) &&
	    if_sane(t, c->ask_at) < at) {
		*ret = FOR_WINDOW;
		return if_sane(t, c->ask_at);
	}
	if (c->failed_with == t->settings.fingerprint)
		at = later(at, if_sane(t, times_retry_at(c)));
	if (*ret == FOR_ORDER && t->account != NULL && str_empty(c->order.url))
		at = later(at, if_sane(t, t->account->paced_until) -
				       BURST_MAX * ORDER_NS);
	return at;
}
