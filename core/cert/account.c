/* account.c - the stages that find the CA, and make the cluster's one account
 * there (RFC 8555, 7.3). */
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/cert/attempt.h"

struct issuer *
account_add(struct turn *t, const char *name)
{
	const struct errand_result *r = t->at->result;
	const char *id = plan_new_id(t->p);
	struct issuer *to = edits_new(&t->p->edits, OBJECT_ISSUER, id);
	const struct issuer from = { .head.id = id,
				     .name = name,
				     .key = r->key,
				     .thumbprint = r->thumbprint };

	model_copy(&issuer_type, &from, object_arena(to), to);
	return to;
}

void
ask_directory(struct turn *t)
{
	exchange_get(t, t->settings.url);
}

void
take_directory(struct turn *t)
{
	struct acme_directory *d = &t->at->directory;

	model_copy(&acme_directory_type, &t->answer.directory, &t->at->arena,
		   d);
	if (str_empty(d->new_nonce) || str_empty(d->new_account) ||
	    str_empty(d->new_order))
		attempt_fail(
			t, FAILURE_OUTAGE,
			"--acme-url is not the directory of an ACME server");
	else
		attempt_move(t, t->at->purpose == FOR_WINDOW
					? STAGE_WINDOW
					: STAGE_ACCOUNT_KEY);
}

void
ask_account_key(struct turn *t)
{
	if (t->account != NULL)
		attempt_move(t, STAGE_ACCOUNT);
	else
		attempt_send(t, (struct errand){ .verb = ERRAND_KEY });
}

void
take_account_key(struct turn *t)
{
	if (t->account != NULL)
		attempt_move(t, STAGE_ACCOUNT);
	else if (!t->adds_account)
		(void)account_add(t, t->settings.url);
	t->adds_account = true;
}

bool
account_is_ready(const struct turn *t)
{
	return t->account != NULL && !str_empty(t->account->account_url) &&
	       str_eq(t->account->email, t->settings.email);
}

static const char *
payload_of(const struct turn *t)
{
	owned(buf_fini) struct buf text = { 0 };
	struct json w = { .out = &text };

	json_open(&w, '{');
	if (str_empty(t->account->account_url))
		json_put_bool(&w, "termsOfServiceAgreed", true);
	json_put_open(&w, "contact", '[');
	if (!str_empty(t->settings.email))
		json_str(&w,
			 arena_printf(t->a, "mailto:%s", t->settings.email));
	json_close(&w, ']');
	json_close(&w, '}');
	return arena_strdup(t->a, buf_cstr(&text));
}

/* Creates the account, or changes its address. For a key that it knows, the CA
 * returns the existing account. */
void
ask_account(struct turn *t)
{
	struct errand e = { .url = t->account->account_url,
			    .text = payload_of(t) };
	bool is_new = str_empty(e.url);

	if (is_new) {
		e.url = t->at->directory.new_account;
		e.eab_id = t->settings.eab_id;
		e.eab_key = t->settings.eab_key;
	}
	if (account_is_ready(t))
		attempt_move(t, STAGE_KEY);
	else if (is_new && t->at->directory.meta.needs_eab &&
		 str_empty(e.eab_id))
		attempt_fail(t, FAILURE_OBSTACLE,
			     "the CA needs an external account binding: swarm "
			     "update --acme-eab-secret SECRET");
	else
		exchange_post(t, e);
}

void
take_account(struct turn *t)
{
	const char *url =
		str_or(t->account->account_url, t->at->result->location);
	struct issuer *to;

	if (account_is_ready(t)) {
		attempt_move(t, STAGE_KEY);
	} else if (str_empty(url)) {
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA returned no account URL");
	} else {
		to = edits_change(&t->p->edits, t->account);
		to->account_url = arena_strdup(object_arena(to), url);
		to->email = arena_strdup(object_arena(to), t->settings.email);
	}
}
