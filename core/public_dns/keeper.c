/* keeper.c - see keeper.h. */
#include "core/public_dns/keeper.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/references.h"
#include "core/manager/system/system.h"
#include "core/public_dns/updates.h"
#include "core/public_dns/hosts.h"

#define CHECK_NS (24 * 3600 * NS_PER_S)
#define CHECK_NAME "_swarm-check."
#define FRESH_MS 10000	    /* the age of a lookup that a change may rely on */
#define RETRY_MS 10000	    /* doubles with each failure, */
#define RETRY_MAX_MS 300000 /* up to this */
#define OPEN_PORT_POLL_MS 1000
#define BATCH_MAX 8 /* names in one task */

struct turn {
	struct plan *p;
	struct lookups *l;
	struct dns_keeper *k;
	struct name_update *changes; /* one for each lookup */
};

static uint64_t
pause_ms(uint64_t failures)
{
	return min_u64((uint64_t)RETRY_MS << min_u64(failures, 8),
		       RETRY_MAX_MS);
}

const struct content_owner *
keeper_own_secret(const struct state *s, const struct dns_provider *provider,
		  struct arena *a)
{
	const struct content_owner *o =
		provider != NULL
			? state_named(s, OBJECT_SECRET, provider->hook.secret)
			: NULL;

	return o != NULL && references_keepers(s, o, a).service_count == 0
		       ? o
		       : NULL;
}

/* ---- the end of a task --------------------------------------------------- */

static void
drop_secret(struct turn *t, const struct dns_provider *provider)
{
	const struct content_owner *o =
		keeper_own_secret(t->p->m->state, provider, &t->p->arena);

	if (o != NULL)
		edits_delete(&t->p->edits, o);
}

static void
note_outcome(struct turn *t, const char *outcome)
{
	struct dns_keeper *k = t->k;

	k->failure = outcome;
	k->failures = str_empty(outcome) ? 0 : k->failures + 1;
	k->failed_at = str_empty(outcome) ? 0 : t->p->now.wall_ns;
}

static void
judge_candidate(struct turn *t, const char *outcome)
{
	struct dns_keeper *k = t->k;

	drop_secret(t, str_empty(outcome) ? k->provider : k->candidate);
	if (str_empty(outcome)) {
		k->provider = k->candidate;
		note_outcome(t, outcome);
	}
	k->candidate = NULL;
	k->rejection = outcome;
}

/* A check runs one task for each zone. */
static void
take_check(struct turn *t, const char *outcome)
{
	struct dns_keeper *k = t->k;
	struct dns_provider *x = k->candidate ?: k->provider;

	if (str_empty(outcome) && ++x->checked_zones < x->zones.count)
		return;
	if (str_empty(outcome))
		x->checked_at = t->p->now.wall_ns;
	else
		outcome = arena_printf(&t->p->arena, "zone %s: %s",
				       x->zones.v[x->checked_zones], outcome);
	x->checked_zones = 0;
	if (k->candidate != NULL)
		judge_candidate(t, outcome);
	else
		note_outcome(t, outcome);
}

static void
take_outcome(struct turn *t, const char *outcome)
{
	t->k->task_id = NULL;
	if (t->k->is_checking)
		take_check(t, outcome);
	else
		note_outcome(t, outcome);
	t->k->is_checking = false;
}

/* ---- the start of a task ------------------------------------------------- */

static void
start(struct turn *t, const struct lexicon_call *call)
{
	struct err e;

	if (lexicon_start(t->p, call, &t->k->task_id, &e) < 0)
		take_outcome(t, arena_strdup(&t->p->arena, e.msg));
}

static void
start_check(struct turn *t, const struct dns_provider *x)
{
	const char *zone = x->zones.v[x->checked_zones];
	const char *value = plan_new_id(t->p);
	const struct strings one = { &value, 1 };
	struct lexicon_change c = {
		"TXT", arena_printf(&t->p->arena, CHECK_NAME "%s", zone), one,
		one, one
	};

	t->k->is_checking = true;
	start(t, &(struct lexicon_call){
			 LEXICON_FOR_RECORDS, x, zone, { &c, 1 } });
}

/* Returns whether the change of x may start, or else arranges for that. */
static bool
is_ready(struct turn *t, struct lookup *x)
{
	const uint64_t now_ms = t->p->now.mono_ms;

	if (x->retry_ms > now_ms) {
		plan_wake_in(t->p, x->retry_ms - now_ms);
		return false;
	}
	x->is_awaited = x->answer_ms <= t->l->changed_ms ||
			x->answer_ms + FRESH_MS < now_ms;
	return !x->is_awaited;
}

/* A change that has been tried before gets its own task, after the others, so
 * that one bad name holds up no other. Returns false if none is ready. */
static bool
start_changes(struct turn *t, bool are_retries)
{
	struct lexicon_call call = { LEXICON_FOR_RECORDS,
				     .provider = t->k->provider };

	for (uint32_t i = 0; i < t->l->all.count; i++) {
		struct lookup *x = &t->l->all.v[i];

		if (!update_is_needed(&t->changes[i]) ||
		    (x->tries > 0) != are_retries || !is_ready(t, x) ||
		    call.changes.count == (are_retries ? 1 : BATCH_MAX) ||
		    (call.zone != NULL && !str_eq(call.zone, x->answer->zone)))
			continue;
		call.zone = x->answer->zone;
		*array_push(&call.changes, &t->p->arena) =
			t->changes[i].records;
		x->retry_ms = t->p->now.mono_ms + pause_ms(++x->tries);
	}
	if (call.zone != NULL)
		start(t, &call);
	return call.zone != NULL;
}

static bool
has_changes(const struct turn *t)
{
	for (uint32_t i = 0; i < t->l->all.count; i++)
		if (update_is_needed(&t->changes[i]))
			return true;
	return false;
}

/* If a failed change is no longer needed, a check finds out whether the
 * provider works again. */
static void
start_next(struct turn *t)
{
	const struct dns_keeper *k = t->k;

	if (k->candidate != NULL) {
		start_check(t, k->candidate);
		return;
	}
	if (k->provider == NULL ||
	    (k->failures > 0 &&
	     !plan_has_lasted(t->p, k->failed_at,
			      (int64_t)pause_ms(k->failures - 1) * NS_PER_MS)))
		return;
	if (start_changes(t, false) || start_changes(t, true) || has_changes(t))
		return;
	if (k->failures > 0 ||
	    plan_has_lasted(t->p, k->provider->checked_at, CHECK_NS))
		start_check(t, k->provider);
}

/* ---- what should change -------------------------------------------------- */

static uint64_t
hash_all(uint64_t hash, const struct strings *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		hash = hash_add(hash, all->v[i], strlen(all->v[i]) + 1);
	return hash_add(hash, "|", 1);
}

static void
follow_change(struct turn *t, struct lookup *x, const struct name_update *c)
{
	const uint64_t hash =
		hash_all(hash_all(0, &c->records.add), &c->records.remove);

	x->is_kept = c->obstacle == NULL;
	if (hash != x->change_hash) {
		x->tries = 0;
		x->retry_ms = 0;
	}
	x->change_hash = hash;
	x->is_urgent |= update_is_needed(c);
	x->is_awaited = update_is_needed(c) && str_empty(t->k->task_id) &&
			x->answer_ms <= t->l->changed_ms;
}

/* Returns whether a name that the cluster keeps may have the host's address.
 * While the zone's servers do not answer, the last verdict stays. */
static bool
has_records(const struct turn *t, const struct dns_host *h)
{
	bool ret = false;

	for (uint32_t i = 0; !ret && i < t->l->all.count; i++) {
		const struct lookup *x = &t->l->all.v[i];
		const struct name_update *c = &t->changes[i];

		if (c->is_unknown)
			ret = h->has_records &&
			      dns_provider_zone(t->k->provider,
						x->request.name) != NULL;
		else if (x->is_kept)
			ret = strings_has(&x->answer->addresses, h->address) ||
			      strings_has(&c->records.add, h->address);
	}
	return ret;
}

/* While a host's records are being deleted, the longest TTL must not be lost.
 */
static void
follow_ttl(const struct turn *t, struct dns_host *h)
{
	uint64_t longest_s = 0;

	for (uint32_t i = 0; i < t->l->all.count; i++) {
		const struct lookup *x = &t->l->all.v[i];

		if (x->is_kept &&
		    strings_has(&x->answer->addresses, h->address))
			longest_s = max_u64(longest_s, x->answer->ttl_s);
	}
	if (longest_s > h->ttl_s ||
	    (longest_s > 0 && h->state == DNS_HOST_SERVING))
		h->ttl_s = longest_s;
}

static void
follow_host(struct turn *t, struct dns_host *h)
{
	const bool has = has_records(t, h);

	if (h->has_records && !has)
		h->withdrawn_at = t->p->now.wall_ns;
	h->has_records = has;
	follow_ttl(t, h);
	if (h->state == DNS_HOST_SERVING)
		(void)plan_has_lasted(t->p, h->since, HOST_ADD_NS);
	else if (h->state == DNS_HOST_FAILING &&
		 plan_has_lasted(t->p, h->since, HOST_REMOVE_NS) && has)
		plan_wake_in(t->p, OPEN_PORT_POLL_MS);
}

static void
find_changes(struct turn *t)
{
	struct arena *a = &t->p->arena;
	const struct update_basis b = { t->p->m, t->k->provider, &t->k->hosts,
					t->p->now.wall_ns, a };

	t->k->hosts = hosts_find(b.m, t->l, b.now_ns, a);
	for (uint32_t i = 0; i < t->l->all.count; i++) {
		t->changes[i] = update_of_name(&b, &t->l->all.v[i]);
		follow_change(t, &t->l->all.v[i], &t->changes[i]);
	}
	for (uint32_t i = 0; i < t->k->hosts.count; i++)
		follow_host(t, &t->k->hosts.v[i]);
}

void
keeper_step(struct controllers *m, struct plan *p, struct lookups *l,
	    struct dns_keeper *k)
{
	struct turn t = { p, l, k,
			  arena_array(&p->arena, l->all.count,
				      sizeof(*t.changes)) };
	const char *running = k->task_id;
	const char *outcome =
		!str_empty(running) ? hook_outcome(m, p, running) : NULL;

	if (outcome != NULL) {
		l->changed_ms = p->now.mono_ms;
		take_outcome(&t, outcome);
	}
	if (k->provider != NULL)
		find_changes(&t);
	system_sweep(p, LEXICON_FOR_RECORDS,
		     &(struct strings){ &running, !str_empty(running) });
	if (str_empty(running) && !lexicon_is_busy(m->state))
		start_next(&t);
}
