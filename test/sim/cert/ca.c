/* ca.c - the CA, the DNS zone, and the rule "limits" of cert.h. */
#include "core/base/base64.h"
#include "core/base/sha256.h"
#include "core/proxy/table.h"
#include "test/sim/cert/cert.h"

#define HOUR_NS (3600 * NS_PER_S)
#define FAILURES_MAX 5 /* in an hour, as at Let's Encrypt */
#define SPREAD_MAX_S 5 /* of a new record to the zone's servers */

void
ca_init(struct world *w)
{
	struct authority *y = arena_alloc(&w->arena, sizeof(*y));
	const bool is_short =
		w->plan.every_ms[FAULT_CLOCK] == 0 && dice(w, 5) == 0;

	w->authority = y;
	y->ca.a = &w->arena;
	y->ca.life_ns = is_short ? SHORT_LIFE_S * NS_PER_S : 9 * DAY_NS;
	y->ca.refuses_replaces = dice(w, 4) == 0;
	if (dice(w, 2) == 0 && !is_short)
		y->ca.window = world_wall_ns(w);
	if (w->plan.every_ms[FAULT_CLOCK] != 0)
		y->noticed_ns = -1;
}

/* ---- limits -------------------------------------------------------------- */

static struct ledger *
ledger_of(struct world *w, const char *name)
{
	struct authority *y = w->authority;
	struct ledger *l;

	for (uint32_t i = 0; i < y->ledgers.count; i++)
		if (str_eq(y->ledgers.v[i].name, name))
			return &y->ledgers.v[i];
	l = array_push(&y->ledgers, &w->arena);
	l->name = name;
	return l;
}

void
ca_excuse(struct world *w, const char *name)
{
	for (uint32_t i = 0; i < w->authority->ledgers.count; i++) {
		struct ledger *l = &w->authority->ledgers.v[i];

		l->excuses += name == NULL || cert_name_covers(name, l->name) ||
			      cert_name_covers(l->name, name);
	}
}

/* A restored cluster has lost its latest certificates and waiting times. */
static void
exceed(struct world *w, struct ledger *l, const char *how)
{
	if (l->excuses > 0)
		l->excuses--;
	else if (!w->is_restored)
		world_fail(w, "limits: %s %s", l->name, how);
}

static void
count_certificate(struct world *w, struct ledger *l)
{
	const struct model_ca *ca = &w->authority->ca;

	if (ca->now_ns - l->issued_ns < ca->life_ns / 2)
		exceed(w, l, "gets a needless certificate");
	l->issued_ns = ca->now_ns;
}

static void
count_failure(struct world *w, struct ledger *l)
{
	const uint32_t before = l->failed_ns.count;

	w->authority->failed_validations++;
	*array_push(&l->failed_ns, &w->arena) = world_wall_ns(w);
	if (before >= FAILURES_MAX &&
	    world_wall_ns(w) - l->failed_ns.v[before - FAILURES_MAX] < HOUR_NS)
		exceed(w, l, "fails too many validations");
}

/* ---- DNS ----------------------------------------------------------------- */

/* The challenges of all names are delegated to one zone. */
static const char *
alias_of(struct world *w, const char *name)
{
	return FORMAT(w, "%s.delegated.net", name);
}

static bool
zone_has(const struct world *w, const char *name, const char *value)
{
	for (uint32_t i = 0; i < w->authority->zone.count; i++) {
		const struct txt_record *r = &w->authority->zone.v[i];

		if (r->from_us <= w->us && str_eq(r->name, name) &&
		    str_eq(r->value, value))
			return true;
	}
	return false;
}

static int64_t
run_hook(struct host *h, const struct container *c)
{
	struct world *w = h->w;
	struct authority *y = w->authority;
	const struct txt_record r = { c->words.v[1], c->words.v[2],
				      w->us + dice(w,
						   SPREAD_MAX_S * US_PER_S) };

	if (y->hook_fails)
		return 1;
	world_trace(w, "dns: %s %s %s", c->words.v[0], r.name, r.value);
	if (str_eq(c->words.v[0], "present"))
		*array_push(&y->zone, &w->arena) = r;
	else
		for (uint32_t i = 0; i < y->zone.count; i++)
			if (str_eq(y->zone.v[i].value, r.value))
				y->zone.v[i].from_us = UINT64_MAX;
	return chance(w, 10);
}

void
ca_note_task(struct host *h, struct container *c, const struct task *t)
{
	if (!str_eq(t->system, "dns"))
		return;
	c->hook = run_hook;
	c->words = strings_copy(&t->spec.container->args, &h->w->arena);
}

/* ---- validation ---------------------------------------------------------- */

/* The name leads to any host whose proxy runs. */
static bool
proxy_answers(struct world *w, const char *token, const char *answer)
{
	const int from = (int)dice(w, (uint64_t)w->host_count);

	for (int i = 0; i < w->host_count && !w->authority->is_firewalled;
	     i++) {
		const struct host *h = &w->hosts[(from + i) % w->host_count];
		const struct proxy_entry *e;

		if (h->proxy == NULL)
			continue;
		e = map_get(&h->proxy->entry_index,
			    FORMAT(w, "acme:%s/", token));
		return e != NULL && str_eq(e->text, answer);
	}
	return false;
}

static bool
is_proved(struct world *w, const struct ca_order *x, const char *url)
{
	const bool is_wildcard = x->host[0] == '*';
	const char *name = FORMAT(w, "_acme-challenge.%s",
				  x->host + (is_wildcard ? 2 : 0));
	owned(buf_fini) struct buf value = { 0 };
	uint8_t hash[SHA256_LEN];
	struct sha256 sha;

	if (str_starts(url, "respond-http"))
		return !is_wildcard && proxy_answers(w, x->token, x->answer);
	sha256_init(&sha);
	sha256_put(&sha, x->answer, strlen(x->answer));
	sha256_get(&sha, hash);
	base64_put_url(&value, hash, sizeof(hash));
	return zone_has(w, alias_of(w, name), buf_cstr(&value));
}

/* ---- errands ------------------------------------------------------------- */

/* Clients accept no pair of the own CA for a public name. */
static void
serve(struct world *w, const struct errand *o, struct errand_result *r)
{
	struct model_ca *ca = &w->authority->ca;
	const struct ca_order *x = ca_order_of(ca, o);
	struct ledger *l = x != NULL ? ledger_of(w, x->host) : NULL;
	const struct model_ca before = *ca;

	ca->now_ns = world_wall_ns(w);
	if (ca->window != 0)
		ca->window = ca->now_ns + ca->life_ns * 2 / 3;
	if (x != NULL && str_starts(o->url, "respond"))
		ca->fails_validation = !is_proved(w, x, o->url);
	ca_run(ca, o, r);
	for (uint32_t i = 0; i < r->pairs.count; i++)
		if (x != NULL ||
		    cert_source_of(r->pairs.v[i].hosts.v[0]) == CERT_INTERNAL)
			*array_push(&w->authority->pairs, &w->arena) =
				r->pairs.v[i];
	world_trace(w, "ca: errand %d %s %s: %d %.30s", o->verb,
		    str_or(o->url, ""),
		    x != NULL ? x->host : str_or(o->name, ""), (int)r->status,
		    str_or((const char *)r->body.p, ""));
	if (x == NULL)
		return;
	if (ca->issued > before.issued)
		count_certificate(w, l);
	if (ca->validations > before.validations && ca->fails_validation)
		count_failure(w, l);
	if (r->pairs.count > 0 && !str_eq(o->pair_key, x->key))
		world_fail(w, "certificates: the key of %s is lost", x->host);
}

/* A rehearsal has no way to the internet. */
const char *
ca_answer(struct host *h, const void *request, void *result)
{
	const struct errand *o = request;
	struct errand_result *r = result;
	struct world *w = h->w;

	if (w->authority == NULL ||
	    (w->authority->is_away && !str_empty(o->url)))
		return "the network is unreachable";
	w->authority->ca.is_hidden =
		o->verb == ERRAND_LOOK && !str_empty(o->url) &&
		!proxy_answers(w, o->url + strlen(CERT_CHALLENGE_PATH),
			       o->text);
	serve(w, o, r);
	if (o->verb == ERRAND_ALIAS)
		r->text = alias_of(w, o->name);
	if (o->verb == ERRAND_RECORD)
		r->found = zone_has(w, o->name, o->text);
	return NULL;
}

/* ---- pairs --------------------------------------------------------------- */

const char *
ca_sell(struct world *w, const char *name)
{
	struct authority *y = w->authority;
	struct key_pair *p = array_push(&y->pairs, &w->arena);

	y->ca.now_ns = world_wall_ns(w);
	*p = ca_pair(&y->ca, name, FORMAT(w, "own%u", y->pairs.count));
	p->not_after = p->not_before + 12 * DAY_NS;
	return p->chain;
}

/* Returns the latest pair whose chain begins pem, or NULL. */
static const struct key_pair *
pair_of(const struct world *w, const char *pem)
{
	for (uint32_t i = w->authority->pairs.count; i > 0; i--)
		if (str_starts(pem, w->authority->pairs.v[i - 1].chain))
			return &w->authority->pairs.v[i - 1];
	return NULL;
}

struct bytes
ca_read_pair(struct world *w, const char *chain)
{
	owned(buf_fini) struct buf b = { 0 };

	model_pack(&key_pair_type, pair_of(w, chain), &b);
	return (struct bytes){ arena_dup(&w->arena, b.p, b.len), b.len };
}

bool
ca_accepts(struct world *w, const char *pem, const char *host)
{
	const struct key_pair *p = pair_of(w, pem);

	return p != NULL && str_eq(pem + strlen(p->chain), p->key) &&
	       key_pair_covers(p, host) && world_wall_ns(w) < p->not_after;
}

/* ---- faults -------------------------------------------------------------- */

void
ca_heal(struct world *w)
{
	struct authority *y = w->authority;

	y->is_away = y->is_firewalled = y->hook_fails = false;
	y->ca.has_no_address = y->ca.spoils_nonces = y->ca.takes_once = false;
	y->ca.refused_url = NULL;
	y->ca.busy_ns = 0;
}

static void
refuse(struct world *w, int64_t status, const char *type)
{
	struct model_ca *ca = &w->authority->ca;

	ca->refused_url =
		ANY_OF(w, "", "new", "order", "finalize", "chain", "ari");
	ca->status = status;
	ca->refusal = type;
	ca->retry_after_ns = (int64_t)dice(w, 3) * 10 * NS_PER_S;
}

/* One fault at a time, and half of the time none. */
void
ca_disturb(struct world *w)
{
	struct authority *y = w->authority;
	bool *const flags[] = { &y->is_away,	      &y->is_firewalled,
				&y->hook_fails,	      &y->ca.has_no_address,
				&y->ca.spoils_nonces, &y->ca.takes_once };
	const uint64_t at = dice(w, 22);

	ca_heal(w);
	world_trace(w, "ca: fault %d", (int)at);
	if (at == 0) {
		refuse(w, 503, "serverInternal");
	} else if (at == 1) {
		refuse(w, 429, "rateLimited");
	} else if (at == 2) {
		y->ca.busy_ns = (int64_t)dice(w, 90) * NS_PER_S;
	} else if (at == 3) {
		y->ca.account_keys.count = 0;
		ca_excuse(w, NULL);
	} else if (at == 4) {
		refuse(w, 404, "malformed");
		y->ca.refused_url = ANY_OF(w, "order", "chain");
	} else if (at - 5 < ARRAY_LEN(flags)) {
		*flags[at - 5] = true;
	}
}
