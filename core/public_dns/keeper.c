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
#include "core/model/proxy/dns_api.h"
#include "core/public_dns/created.h"
#include "core/public_dns/updates.h"
#include "core/public_dns/hosts.h"

#define CHECK_NS (24 * 3600 * NS_PER_S)
#define CHECK_NAME "_swarm-check."
#define FRESH_MS 10000	    /* the age of a lookup that a change may rely on */
#define RETRY_MS 10000	    /* doubles with each failure, */
#define RETRY_MAX_MS 300000 /* up to this */
#define BATCH_MAX 8	    /* names that one task changes */
#define COMPARED_MAX 32	    /* names that one task compares */
#define PATIENCE_NS (10 * NS_PER_S) /* with a task that delays a new change */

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

/* A check runs one task for each zone, or more if it compares many names. */
static void
take_check(struct turn *t, const char *outcome)
{
	struct dns_keeper *k = t->k;
	struct dns_provider *x = k->candidate ?: k->provider;

	if (str_empty(outcome) &&
	    (t->l->keeper.compared > 0 || ++x->checked_zones < x->zones.count))
		return;
	t->l->keeper.compared = 0;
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

/* Asks for the lookups that the candidate's check needs. Returns whether they
 * have all ended since the last change. */
static bool
has_new_lookups(struct turn *t)
{
	bool ret = true;

	if (!t->l->keeper.has_candidate)
		t->l->changed_ms = t->p->now.mono_ms;
	t->l->keeper.has_candidate = true;
	for (uint32_t i = t->l->keeper.compared; i < t->l->all.count; i++) {
		struct lookup *x = &t->l->all.v[i];

		x->is_awaited = x->ended_ms <= t->l->changed_ms;
		ret &= !x->is_awaited;
	}
	return ret;
}

/* The provider must list what the zone's servers answer. Otherwise it has a
 * copy of the zone that nobody sees, or Lexicon does not find the name. */
static void
add_comparisons(struct turn *t, struct lexicon_call *call)
{
	struct arena *a = &t->p->arena;
	const struct dns_hosts hosts = hosts_find(t->p->m, t->l, t->p->now, a);
	const struct update_basis b = { t->p->m, call->provider, &hosts,
					t->p->now, .a = a };
	uint32_t i = t->l->keeper.compared;

	for (; i < t->l->all.count && call->changes.count < COMPARED_MAX; i++) {
		const struct lookup *x = &t->l->all.v[i];
		struct lexicon_change c = { "A", .name = x->request.name };

		if (update_of_name(&b, x).obstacle != NULL ||
		    x->answer->is_covered ||
		    !str_eq(x->answer->zone, call->zone))
			continue;
		c.keep = update_a_records(x->answer, a);
		*array_push(&call->changes, a) = c;
	}
	t->l->keeper.compared = i < t->l->all.count ? i : 0;
}

static void
start_check(struct turn *t, const struct dns_provider *x)
{
	struct lexicon_call call = { LEXICON_FOR_RECORDS, x,
				     .zone = x->zones.v[x->checked_zones] };
	const char *value = plan_new_id(t->p);
	const struct strings one = { &value, 1 };

	*array_push(&call.changes, &t->p->arena) = (struct lexicon_change){
		"TXT", arena_printf(&t->p->arena, CHECK_NAME "%s", call.zone),
		one, one, one
	};
	if (x == t->k->candidate)
		add_comparisons(t, &call);
	t->l->keeper.may_abandon = x != t->k->candidate;
	t->k->is_checking = true;
	start(t, &call);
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

/* The order in which changes start. Each class gets tasks of its own, so that a
 * name that keeps failing or hangs delays no other. */
enum urgency { FIRST_REMOVAL, FIRST_ADDITION, RETRY, NO_CHANGE };

static enum urgency
urgency_of(const struct turn *t, uint32_t i)
{
	if (!update_is_needed(&t->changes[i]))
		return NO_CHANGE;
	if (t->l->all.v[i].tries > 0)
		return RETRY;
	return t->changes[i].records.remove.count > 0 ? FIRST_REMOVAL
						      : FIRST_ADDITION;
}

/* Returns false if no change of this class is ready. */
static bool
start_changes(struct turn *t, enum urgency urgency)
{
	struct lexicon_call call = { LEXICON_FOR_RECORDS,
				     .provider = t->k->provider };

	for (uint32_t i = 0; i < t->l->all.count; i++) {
		struct lookup *x = &t->l->all.v[i];

		if (urgency_of(t, i) != urgency || !is_ready(t, x) ||
		    call.changes.count == BATCH_MAX ||
		    (call.zone != NULL && !str_eq(call.zone, x->answer->zone)))
			continue;
		call.zone = x->answer->zone;
		*array_push(&call.changes, &t->p->arena) =
			t->changes[i].records;
		x->retry_ms = t->p->now.mono_ms + pause_ms(++x->tries);
		created_note(t->p, t->k, x);
	}
	if (call.zone == NULL)
		return false;
	t->l->keeper.may_abandon = urgency == RETRY;
	start(t, &call);
	return true;
}

static bool
has_changes(const struct turn *t, enum urgency least)
{
	for (uint32_t i = 0; i < t->l->all.count; i++)
		if (urgency_of(t, i) <= least)
			return true;
	return false;
}

/* If a failed change is no longer needed, a check finds out whether the
 * provider works again. The daily check is not worth its risk at an unsupported
 * provider, where each change may rewrite the whole zone. */
static bool
is_check_due(struct turn *t)
{
	const struct dns_keeper *k = t->k;

	if (k->failures > 0)
		return plan_has_lasted(t->p, k->failed_at,
				       (int64_t)pause_ms(k->failures - 1) *
					       NS_PER_MS);
	return dns_api_named(k->provider->name) != NULL &&
	       plan_has_lasted(t->p, k->provider->checked_at, CHECK_NS);
}

static void
start_next(struct turn *t)
{
	const struct dns_keeper *k = t->k;

	if (k->candidate != NULL) {
		if (has_new_lookups(t))
			start_check(t, k->candidate);
		return;
	}
	t->l->keeper = (struct keeper_memory){ 0 };
	if (k->provider == NULL)
		return;
	for (enum urgency u = FIRST_REMOVAL; u < NO_CHANGE; u++)
		if (start_changes(t, u))
			return;
	if (!has_changes(t, RETRY) && is_check_due(t))
		start_check(t, k->provider);
}

/* Changes can be repeated, so a slow retry or check gives way to a new one. */
static void
abandon_if_slow(struct turn *t)
{
	const struct task *running = state_get(t->p->m->state, OBJECT_TASK,
					       str_or(t->k->task_id, ""));

	if (running == NULL || !t->l->keeper.may_abandon ||
	    !has_changes(t, FIRST_ADDITION) ||
	    !plan_has_lasted(t->p, running->head.created_at, PATIENCE_NS))
		return;
	t->l->changed_ms = t->p->now.mono_ms;
	t->k->task_id = NULL;
	t->k->is_checking = false;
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
	if (!x->is_kept && !c->is_unknown && x->answer->addresses.count > 0 &&
	    dns_provider_zone(t->k->provider, x->request.name) != NULL)
		x->foreign_at = t->p->now.wall_ns;
	else if (x->foreign_at != 0 &&
		 plan_has_lasted(t->p, x->foreign_at, NAME_FOREIGN_NS))
		x->foreign_at = 0;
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
	else if (h->state == DNS_HOST_FAILING)
		(void)plan_has_lasted(t->p, h->since, HOST_REMOVE_NS);
}

static void
find_changes(struct turn *t)
{
	struct arena *a = &t->p->arena;
	const struct update_basis b = { t->p->m, t->k->provider, &t->k->hosts,
					t->p->now, .a = a };

	t->k->hosts = hosts_find(b.m, t->l, b.now, a);
	for (uint32_t i = 0; i < t->l->all.count; i++) {
		t->changes[i] = update_of_name(&b, &t->l->all.v[i]);
		follow_change(t, &t->l->all.v[i], &t->changes[i]);
	}
	for (uint32_t i = 0; i < t->k->hosts.count; i++)
		follow_host(t, &t->k->hosts.v[i]);
	created_follow(t->p, t->k, t->l);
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
	abandon_if_slow(&t);
	system_sweep(p, LEXICON_FOR_RECORDS,
		     &(struct strings){ &running, !str_empty(running) });
	if (str_empty(running) && !lexicon_is_busy(m->state))
		start_next(&t);
}
