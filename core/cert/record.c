/* record.c - DNS-01 (RFC 8555, 8.4): the user's hook or the cluster's DNS
 * provider adds a TXT record, and later removes it. */
#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/cert/attempt.h"
#include "core/manager/system/lexicon.h"
#include "core/manager/system/system.h"

#define PROPAGATION_WAIT_MS 600000
#define SPREAD_MS 60000
#define PROPAGATION_PAUSE_MS 2000

void
ask_alias(struct turn *t)
{
	const char *host = t->cert->name;

	t->at->record = arena_printf(&t->at->arena, "_acme-challenge.%s",
				     host[0] == '*' ? host + 2 : host);
	attempt_send(t, (struct errand){ .verb = ERRAND_ALIAS,
					 .name = t->at->record });
}

static bool
uses_provider(const struct turn *t, const char *name)
{
	return t->settings.provider != NULL &&
	       !acme_uses_own_hook(&t->settings, name);
}

/* The result's finding is a name that the record would take out of DNS. */
void
take_alias(struct turn *t)
{
	owned(buf_fini) struct buf value = { 0 };
	struct attempt *at = t->at;
	uint8_t hash[SHA256_LEN];
	struct sha256 sha;

	if (!str_empty(at->result->finding) &&
	    uses_provider(t, t->cert->name)) {
		attempt_fail(
			t, FAILURE_OUTAGE,
			"%s only has its address from a wildcard record, which "
			"a DNS-01 challenge would hide: give the name a record "
			"of its own, or let the CA reach port 80",
			at->result->finding);
		return;
	}
	sha256_init(&sha);
	sha256_put(&sha, at->answer, strlen(at->answer));
	sha256_get(&sha, hash);
	base64_put_url(&value, hash, sizeof(hash));
	at->answer = attempt_keep(t, buf_cstr(&value));
	at->record = attempt_keep(t, str_or(at->result->text, at->record));
	attempt_move(t, STAGE_RECORD);
}

/* Returns the i-th certificate with the changes of this step. */
static const struct site_cert *
current_at(const struct turn *t, size_t i)
{
	const struct site_cert *c = state_at(t->m->state, OBJECT_CERT, i);
	const struct site_cert *draft =
		edits_get(&t->p->edits, OBJECT_CERT, c->head.id);

	return draft != NULL ? draft : c;
}

/* Many providers replace a whole zone, or all values of a name. So one hook
 * runs at a time, and a name gets one value at a time. name may be NULL. */
static bool
is_busy(const struct turn *t, const char *name)
{
	for (size_t i = 0; i < state_count(t->m->state, OBJECT_CERT); i++) {
		const struct dns_challenge *d = &current_at(t, i)->dns;

		if (!str_empty(d->task_id) ||
		    (d->state != 0 && str_eq(d->name, name)))
			return true;
	}
	return lexicon_is_busy(t->m->state);
}

static int
start_own_hook(struct turn *t, struct dns_challenge *d, struct err *e)
{
	const char *args[] = { d->state == RECORD_ADDING ? "present"
							 : "cleanup",
			       d->name, d->value };
	const struct hook_call call = { LEXICON_FOR_ACME, &t->settings.hook,
					.args = { args, ARRAY_LEN(args) } };

	return hook_start(t->p, &call, &d->task_id, e);
}

static int
start_lexicon(struct turn *t, struct dns_challenge *d, struct err *e)
{
	const struct dns_provider *provider = t->settings.provider;
	struct lexicon_change c = { "TXT", .name = d->name };
	const struct lexicon_call call = { LEXICON_FOR_ACME,
					   provider,
					   dns_provider_zone(provider, d->name),
					   { &c, 1 } };

	if (call.zone == NULL)
		return err_set(
			e, -ENOENT,
			"%s is in none of the zones of \"swarm dns set\"",
			d->name);
	*array_push(d->state == RECORD_ADDING ? &c.add : &c.remove, t->a) =
		d->value;
	return lexicon_start(t->p, &call, &d->task_id, e);
}

static int
run_hook(struct turn *t, const struct site_cert *of, struct dns_challenge d,
	 struct err *e)
{
	const int r = uses_provider(t, of->name) ? start_lexicon(t, &d, e)
						 : start_own_hook(t, &d, e);
	struct site_cert *c;
	struct arena *a;

	if (r < 0)
		return r;
	c = edits_change(&t->p->edits, of);
	a = object_arena(c);
	c->dns = (struct dns_challenge){ d.state, arena_strdup(a, d.name),
					 arena_strdup(a, d.value),
					 arena_strdup(a, d.task_id),
					 .is_spent = d.is_spent };
	return 0;
}

void
ask_record(struct turn *t)
{
	const struct dns_challenge want = { RECORD_ADDING, t->at->record,
					    .value = t->at->answer };
	const struct dns_challenge *d = &t->cert->dns;
	struct err e;

	if (d->state == 0 && !is_busy(t, want.name) &&
	    run_hook(t, t->cert, want, &e) < 0)
		attempt_fail(t,
			     t->at->dns_url != NULL ? FAILURE_OUTAGE
						    : FAILURE_OBSTACLE,
			     "%s", e.msg);
	if (d->state != RECORD_ADDED || d->is_spent)
		return;
	if (!str_empty(d->failure))
		attempt_fail(t, FAILURE_OUTAGE, "%s", d->failure);
	else if (str_eq(d->value, want.value))
		attempt_move(t, STAGE_PROPAGATION);
	else
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA has changed its challenge");
}

void
ask_propagation(struct turn *t)
{
	attempt_send(t, (struct errand){ .verb = ERRAND_RECORD,
					 .name = t->cert->dns.name,
					 .text = t->at->answer });
}

/* After repeated refusals it waits longer, even if it sees the record: one
 * address of a server may stand for many machines. */
void
take_propagation(struct turn *t)
{
	bool found = t->at->result->found;
	uint64_t more = min_u64(t->cert->refusals / 2, 2);
	uint64_t ms =
		found ? more * SPREAD_MS : (more + 1) * PROPAGATION_WAIT_MS;

	if (attempt_waited_ms(t) < ms) {
		attempt_pause(t, PROPAGATION_PAUSE_MS);
		return;
	}
	if (!found)
		t->at->finding = "the hook succeeded, but the zone's name "
				 "servers do not have the TXT record";
	attempt_move(t, STAGE_RESPOND);
}

/* A record that cannot be removed is harmless, and is forgotten. */
static void
take_outcome(struct turn *t, const struct site_cert *of, const char *outcome)
{
	struct site_cert *c;

	if (outcome == NULL)
		return;
	c = edits_change(&t->p->edits, of);
	if (c->dns.state != RECORD_ADDING) {
		c->dns = (struct dns_challenge){ 0 };
		return;
	}
	c->dns.state = RECORD_ADDED;
	c->dns.task_id = NULL;
	c->dns.failure = arena_strdup(object_arena(c), outcome);
}

void
record_sweep(struct turn *t)
{
	struct strings running = { 0 };
	struct err e;

	state_each (struct site_cert, c, t->m->state, OBJECT_CERT) {
		struct dns_challenge d = c->dns;

		if (!str_empty(d.task_id)) {
			*array_push(&running, t->a) = d.task_id;
			take_outcome(t, c, hook_outcome(t->m, t->p, d.task_id));
		} else if (d.state != 0 && d.is_spent && !is_busy(t, NULL)) {
			d.state = RECORD_REMOVING;
			if (run_hook(t, c, d, &e) < 0)
				take_outcome(t, c, e.msg);
		}
	}
	system_sweep(t->p, LEXICON_FOR_ACME, &running);
}
