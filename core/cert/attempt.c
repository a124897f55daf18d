/* attempt.c - see attempt.h. */
#include "core/cert/attempt.h"

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"

static const struct {
	stage_fn *ask, *take;
} stages[] = {
	[STAGE_ROOT] = { ask_root, take_root },
	[STAGE_ISSUE] = { ask_issue, take_issue },
	[STAGE_RESOLVE] = { ask_resolve, take_resolve },
	[STAGE_DIRECTORY] = { ask_directory, take_directory },
	[STAGE_WINDOW] = { ask_window, take_window },
	[STAGE_ACCOUNT_KEY] = { ask_account_key, take_account_key },
	[STAGE_ACCOUNT] = { ask_account, take_account },
	[STAGE_KEY] = { ask_key, take_key },
	[STAGE_ORDER] = { ask_order, take_order },
	[STAGE_POLL] = { ask_poll, take_poll },
	[STAGE_AUTHORIZATION] = { ask_authorization, take_authorization },
	[STAGE_PUBLISH] = { ask_publish, NULL },
	[STAGE_PROBE] = { ask_probe, take_probe },
	[STAGE_ALIAS] = { ask_alias, take_alias },
	[STAGE_RECORD] = { ask_record, NULL },
	[STAGE_PROPAGATION] = { ask_propagation, take_propagation },
	[STAGE_RESPOND] = { ask_respond, take_respond },
	[STAGE_FINALIZE] = { ask_finalize, take_finalize },
	[STAGE_DOWNLOAD] = { ask_download, take_download },
	[STAGE_WATCH] = { ask_watch, take_watch },
	[STAGE_FAILED] = { ask_failed, NULL },
};

void
attempt_start(struct turn *t, enum purpose purpose)
{
	static const enum stage first[] = { [FOR_OWN_CA] = STAGE_ROOT,
					    [FOR_ORDER] = STAGE_RESOLVE,
					    [FOR_WINDOW] = STAGE_DIRECTORY,
					    [FOR_WATCH] = STAGE_WATCH };

	t->at = mem_new(sizeof(*t->at));
	t->at->purpose = purpose;
	t->at->fingerprint = t->settings.fingerprint;
	t->at->cert_id = attempt_keep(t, t->cert->head.id);
	list_append(t->attempts, &t->at->link);
	attempt_move(t, first[purpose]);
}

void
attempt_free(struct attempt *at)
{
	list_remove(&at->link);
	arena_wipe(&at->exchange);
	arena_wipe(&at->arena);
	mem_free(at);
}

void
attempt_pause(struct turn *t, uint64_t ms)
{
	struct attempt *at = t->at;

	arena_wipe(&at->exchange);
	arena_init(&at->exchange);
	at->errand = NULL;
	at->result = NULL;
	at->is_sent = at->wants_nonce = false;
	at->wake_ms = t->m->now_ms + ms;
}

void
attempt_move(struct turn *t, enum stage to)
{
	check(t->at->stage != STAGE_DONE);
	attempt_pause(t, 0);
	t->at->stage = to;
	t->at->since_ms = t->m->now_ms;
	t->at->repeats = 0;
}

uint64_t
attempt_waited_ms(const struct turn *t)
{
	return t->m->now_ms - t->at->since_ms;
}

const char *
attempt_keep(struct turn *t, const char *text)
{
	return arena_strdup(&t->at->arena, text);
}

/* The ID is random, since results may outlive the controllers. */
void
attempt_send(struct turn *t, struct errand e)
{
	struct attempt *at = t->at;

	check(at->errand == NULL);
	e.id = rand_next(t->m->rand_state) | 1;
	at->errand = arena_alloc(&at->exchange, sizeof(e));
	model_copy(&errand_type, &e, &at->exchange, at->errand);
}

static void
take(struct turn *t)
{
	const struct attempt *at = t->at;
	enum errand_verb verb = at->errand->verb;
	bool is_request = verb == ERRAND_GET || verb == ERRAND_POST;
	bool is_look = verb >= ERRAND_LOOK;

	if (!is_look && !str_empty(at->result->failure))
		attempt_fail(t, FAILURE_OUTAGE, "%s", at->result->failure);
	else if (!is_request || exchange_take(t))
		stages[at->stage].take(t);
}

void
attempt_run(struct turn *t)
{
	const struct attempt *at = t->at;
	enum stage asked = 0;

	if (at->result != NULL)
		take(t);
	while (at->stage != STAGE_DONE && at->stage != asked &&
	       at->errand == NULL && at->wake_ms <= t->m->now_ms) {
		asked = at->stage;
		stages[asked].ask(t);
	}
	if (at->wake_ms > t->m->now_ms)
		plan_wake_in(t->p, at->wake_ms - t->m->now_ms);
}
