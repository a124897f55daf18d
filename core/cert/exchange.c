/* exchange.c - what all requests to the CA have in common: nonces and errors
 * (RFC 8555, 6.5 to 6.7). */
#include <string.h>

#include "core/base/str.h"
#include "core/cert/attempt.h"

#define REPEATS_MAX 20 /* of a request whose nonce is refused */
/* A CA that reads from replicas may not find what it has just created. */
#define LAG_MS 15000
#define LAG_PAUSE_MS 1000
#define LOST_MAX 12 /* attempts, in half an hour, to fetch a certificate */

void
exchange_get(struct turn *t, const char *url)
{
	attempt_send(t, (struct errand){ .verb = ERRAND_GET,
					 .url = url,
					 .root = t->settings.ca });
}

void
exchange_post(struct turn *t, struct errand e)
{
	struct attempt *at = t->at;

	if (str_empty(at->nonce)) {
		exchange_get(t, at->directory.new_nonce);
		at->wants_nonce = true;
		return;
	}
	e.verb = ERRAND_POST;
	e.root = t->settings.ca;
	e.key = t->account->key;
	e.account_url = t->account->account_url;
	e.nonce = at->nonce;
	at->nonce = NULL;
	attempt_send(t, e);
}

static bool
is_error(const struct turn *t, const char *word)
{
	return str_eq(t->answer.error.type,
		      arena_printf(t->a, ACME_ERROR "%s", word));
}

/* The order may have a certificate, which would be lost with its key. */
static bool
may_turn_up(const struct turn *t)
{
	return t->at->result->status == 404 &&
	       (t->at->stage == STAGE_POLL || t->at->stage == STAGE_DOWNLOAD) &&
	       t->cert->failures - t->cert->refusals < LOST_MAX;
}

/* A deactivated account is "unauthorized", but so is much else. */
static enum attempt_failure
failure_kind_of(const struct turn *t)
{
	int64_t status = t->at->result->status;

	if (status / 100 != 4 || status == 429 || is_error(t, "badNonce") ||
	    t->at->errand->verb == ERRAND_GET || may_turn_up(t))
		return FAILURE_OUTAGE;
	if (is_error(t, "accountDoesNotExist") ||
	    (is_error(t, "unauthorized") &&
	     strstr(str_or(t->answer.error.detail, ""), "deactivated") !=
		     NULL &&
	     t->at->stage <= STAGE_ORDER))
		return FAILURE_ACCOUNT;
	return FAILURE_REFUSAL;
}

static void
take_error(struct turn *t)
{
	struct attempt *at = t->at;
	enum attempt_failure kind = failure_kind_of(t);

	if (is_error(t, "badNonce") && at->repeats++ < REPEATS_MAX) {
		attempt_pause(t, 0);
	} else if (at->result->status == 404 && at->stage >= STAGE_POLL &&
		   attempt_waited_ms(t) < LAG_MS) {
		attempt_pause(t, LAG_PAUSE_MS);
	} else if (at->result->status == 409 && at->stage == STAGE_RESPOND) {
		take_respond(t); /* the last leader's request came first */
	} else if (kind == FAILURE_REFUSAL && at->stage == STAGE_ORDER &&
		   !at->omits_replaces) {
		/* A lost order may have replaced the certificate. CAs name
		 * that differently. */
		at->omits_replaces = true;
		attempt_pause(t, 0);
	} else if (is_error(t, "orderNotReady") &&
		   at->stage == STAGE_FINALIZE) {
		order_poll_later(t); /* the last leader's request came first */
	} else {
		attempt_fail(t, kind, "the CA responded with status %d: %s",
			     (int)at->result->status,
			     str_or(acme_problem_text(&t->answer.error, t->a),
				    "no reason was given"));
	}
}

bool
exchange_take(struct turn *t)
{
	struct attempt *at = t->at;
	const struct errand_result *r = at->result;
	struct err e;

	if (!str_empty(r->nonce) && !str_eq(r->nonce, at->nonce))
		at->nonce = attempt_keep(t, r->nonce);
	if (at->wants_nonce && !str_empty(r->nonce) && r->status / 100 == 2)
		attempt_pause(t, 0);
	else if (acme_read(r->status, r->body, t->a, &t->answer, &e) < 0 ||
		 (at->wants_nonce && r->status / 100 == 2))
		attempt_fail(t, FAILURE_OUTAGE,
			     "the server at --acme-url does not follow the "
			     "ACME protocol");
	else if (r->status / 100 != 2)
		take_error(t);
	else
		return true;
	return false;
}
