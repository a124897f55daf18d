/* order.c - the stages from a new key to its certificate (RFC 8555, 7.4). */
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/cert/attempt.h"

#define POLLS_MAX 40
#define POLL_FIRST_MS 250
#define POLL_MAX_MS 10000
#define PAUSE_MAX_NS MINUTE_NS /* for more, the attempt makes room */

void
ask_key(struct turn *t)
{
	if (str_eq(t->cert->order.account_url, t->account->account_url))
		attempt_move(t, STAGE_POLL);
	else
		attempt_send(t, (struct errand){ .verb = ERRAND_KEY,
						 .name = t->cert->name });
}

void
take_key(struct turn *t)
{
	struct attempt *at = t->at;

	at->order.key = attempt_keep(t, at->result->key);
	at->order.csr = attempt_keep(t, at->result->csr);
	at->omits_replaces = str_empty(at->directory.renewal_info) ||
			     str_empty(t->cert->pair.ari_id) ||
			     !str_eq(t->cert->directory, t->settings.url);
	attempt_move(t, STAGE_ORDER);
}

void
ask_order(struct turn *t)
{
	owned(buf_fini) struct buf text = { 0 };
	struct json w = { .out = &text };

	json_open(&w, '{');
	json_put_open(&w, "identifiers", '[');
	json_open(&w, '{');
	json_put_str(&w, "type", "dns");
	json_put_str(&w, "value", t->cert->name);
	json_close(&w, '}');
	json_close(&w, ']');
	if (!str_empty(t->settings.profile))
		json_put_str(&w, "profile", t->settings.profile);
	if (!t->at->omits_replaces)
		json_put_str(&w, "replaces", t->cert->pair.ari_id);
	json_close(&w, '}');
	exchange_post(t, (struct errand){ .url = t->at->directory.new_order,
					  .text = buf_cstr(&text) });
}

static void
store_order(struct turn *t)
{
	struct site_cert *c = edits_change(&t->p->edits, t->cert);
	struct arena *a = object_arena(c);

	cert_drop_order(c);
	c->order.url = arena_strdup(a, t->at->result->location);
	c->order.account_url = arena_strdup(a, t->account->account_url);
	c->order.key = arena_strdup(a, t->at->order.key);
	c->order.csr = arena_strdup(a, t->at->order.csr);
	times_count_order(t);
}

void
take_order(struct turn *t)
{
	if (str_empty(t->at->result->location))
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA returned no order URL");
	else if (str_eq(t->cert->order.key, t->at->order.key))
		take_poll(t);
	else
		store_order(t);
}

/* An order that may have a certificate is never given up for being slow. */
void
order_poll_later(struct turn *t)
{
	struct attempt *at = t->at;
	int64_t asked_ns = at->result->retry_after_ns;
	uint64_t ms =
		min_u64(POLL_FIRST_MS << min_u64(at->polls, 10), POLL_MAX_MS);
	bool is_late = ++at->polls > POLLS_MAX;

	if (is_late && at->stage == STAGE_AUTHORIZATION) {
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA has not finished its validation: %s",
			     str_or(at->finding, "no reason was given"));
	} else if (is_late || asked_ns > PAUSE_MAX_NS) {
		attempt_fail(t, FAILURE_OUTAGE,
			     "the CA is still working on the order");
	} else {
		attempt_move(t, STAGE_POLL);
		attempt_pause(t, max_u64(ms, (uint64_t)(asked_ns / NS_PER_MS)));
	}
}

void
ask_poll(struct turn *t)
{
	exchange_post(t, (struct errand){ .url = t->cert->order.url });
}

static void
follow(struct turn *t, const char *url, enum stage to)
{
	if (str_empty(url)) {
		attempt_fail(
			t, FAILURE_REFUSAL,
			"the CA's order is missing the URL of the next step");
		return;
	}
	t->at->url = attempt_keep(t, url);
	attempt_move(t, to);
}

/* The reason why an order is invalid is mostly in its authorization. */
void
take_poll(struct turn *t)
{
	const struct acme_answer *o = &t->answer;
	struct attempt *at = t->at;

	if (str_eq(o->status, "invalid"))
		at->failure = attempt_keep(
			t, str_or(acme_problem_text(&o->error, t->a),
				  "the order has become invalid"));
	if (str_eq(o->status, "pending") || at->failure != NULL)
		follow(t,
		       o->authorizations.count > 0 ? o->authorizations.v[0]
						   : NULL,
		       STAGE_AUTHORIZATION);
	else if (str_eq(o->status, "ready") && !at->has_finalized)
		follow(t, o->finalize, STAGE_FINALIZE);
	else if (str_eq(o->status, "valid"))
		follow(t, o->certificate, STAGE_DOWNLOAD);
	else
		order_poll_later(t);
}

void
ask_finalize(struct turn *t)
{
	const char *text =
		arena_printf(t->a, "{\"csr\":\"%s\"}", t->cert->order.csr);

	exchange_post(t, (struct errand){ .url = t->at->url, .text = text });
}

void
take_finalize(struct turn *t)
{
	t->at->has_finalized = true;
	t->at->polls = 0;
	take_poll(t);
}

void
ask_download(struct turn *t)
{
	exchange_post(t, (struct errand){ .url = t->at->url,
					  .pair_key = t->cert->order.key });
}

/* The attempt ends when its order has left the tables. */
void
take_download(struct turn *t)
{
	const struct errand_result *r = t->at->result;

	if (r->pairs.count == 0 || !key_pair_covers(r->pairs.v, t->cert->name))
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA has sent no certificate for this name");
	else
		times_install(t, t->cert, r->pairs.v);
}
