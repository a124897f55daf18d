/*
 * watch.c - the looks at a name between its attempts. One of two changes brings
 * the next attempt forward:
 *
 * - The name now leads to the proxies, which still answer the last challenge.
 *   That shows through a CDN, whose addresses tell nothing.
 * - Its addresses are others. That shows behind a router which cannot reach its
 *   own outer address.
 *
 * The CA may see something else than the leader, so the planned attempts are
 * made in any case.
 */
#include "core/base/str.h"
#include "core/cert/attempt.h"

/* Let's Encrypt allows five failed validations of a name in an hour. */
#define REFUSALS_MAX 5
/* Some names change all the time. Each day of failures allows one more than
 * these, and addresses alone cannot use up all. */
#define BY_ADDRESS_MAX 3
#define EXPEDITED_MAX 6
#define CONFIRM_MS 10000 /* for which new addresses must stay the same */

bool
watch_is_on(const struct turn *t)
{
	const struct site_cert *c = t->cert;

	return c->watch.is_on && c->failed_with == t->settings.fingerprint &&
	       c->retry_at > t->p->now.wall_ns;
}

int64_t
watch_allowed_at(const struct site_cert *c)
{
	return c->watch.refusals.count < REFUSALS_MAX
		       ? 0
		       : c->watch.refusals.v[0].at + HOUR_NS;
}

static void
count_refusal(struct site_cert *c, int64_t now_ns)
{
	struct name_watch *w = &c->watch;

	if (w->refusals.count >= REFUSALS_MAX) {
		w->refusals.v++;
		w->refusals.count--;
	}
	array_add(&w->refusals, object_arena(c))->at = now_ns;
}

/* The attempts that a user demands do not delay those of the cluster. */
void
watch_failure(struct turn *t, struct site_cert *c)
{
	const struct site_cert *was = t->cert;
	const struct attempt *at = t->at;
	bool is_refusal = at->attempt_failure == FAILURE_REFUSAL;
	struct arena *a = object_arena(c);

	if (is_refusal && !(was->forced && was->retry_at == 0))
		count_refusal(c, t->p->now.wall_ns);
	if (at->attempt_failure != FAILURE_OUTAGE)
		c->watch.is_expedited = false;
	c->watch.is_on = at->attempt_failure == FAILURE_NO_ADDRESS ||
			 (is_refusal && !str_empty(was->http.token));
	c->watch.sight =
		(struct name_sight){ arena_strdup(a, at->sight.addresses),
				     at->sight.leads_here };
	if (c->watch.is_on)
		c->http = (struct http_challenge){
			arena_strdup(a, was->http.token),
			arena_strdup(a, was->http.answer)
		};
}

void
ask_watch(struct turn *t)
{
	challenge_look(t, t->cert->http);
}

static bool
may_expedite(const struct turn *t, int64_t max)
{
	const struct site_cert *c = t->cert;

	return (int64_t)c->watch.expedited <
	       max + (t->p->now.wall_ns - c->failing_since) / DAY_NS;
}

/* The look ends when the tables have this. */
static void
expedite(struct turn *t)
{
	struct site_cert *c = edits_change(&t->p->edits, t->cert);

	c->retry_at = t->p->now.wall_ns;
	c->watch.is_on = false;
	c->watch.is_expedited = true;
	c->watch.expedited++;
}

void
take_watch(struct turn *t)
{
	const struct name_sight *was = &t->cert->watch.sight;
	const struct errand_result *r = t->at->result;
	bool has_come =
		r->found && !was->leads_here && may_expedite(t, EXPEDITED_MAX);
	bool has_moved = !str_empty(r->text) &&
			 !str_eq(r->text, was->addresses) &&
			 may_expedite(t, BY_ADDRESS_MAX);
	const char *before = t->at->sight.addresses;

	if (has_come || (has_moved && str_eq(r->text, before))) {
		expedite(t);
	} else if (has_moved && before == NULL) {
		t->at->sight = challenge_sight(t);
		attempt_pause(t, CONFIRM_MS);
	} else {
		attempt_move(t, STAGE_DONE);
	}
}
