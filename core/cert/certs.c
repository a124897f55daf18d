/* certs.c - see certs.h. */
#include "core/cert/certs.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/cert/attempt.h"
#include "core/cert/mounts.h"
#include "core/cert/own_ca.h"
#include "core/cert/uses.h"
#include "core/model/proxy/route.h"
#include "core/state/tags.h"

#define ATTEMPTS_MAX 8 /* with an ACME server */
#define LOOKS_MAX 16
#define ROUND_MS 15000 /* between two looks at a name, */
#define LOOK_MS 100    /* and this much more for each name */

struct certs {
	struct list attempts;
	/* Of the round through all watched names. */
	size_t next;	   /* an index of the table */
	uint64_t until_ms; /* the next round does not begin before */
};

/* A mounted certificate also follows the service's updates. */
static bool
needs_same_certs(const struct service *x, const struct service *y)
{
	const struct service_spec a = { .name = x->spec.name,
					.endpoint = x->spec.endpoint };
	const struct service_spec b = { .name = y->spec.name,
					.endpoint = y->spec.endpoint };

	return cert_mounts_host(x, 0) == NULL &&
	       cert_mounts_host(y, 0) == NULL &&
	       model_equal(&service_spec_type, &a, &b);
}

static bool
certs_changed(struct controllers *m, const struct change *c)
{
	const struct service *s = c->type == OBJECT_SERVICE ? c->after : NULL;

	if (s != NULL && c->before != NULL && needs_same_certs(c->before, s))
		return false;
	if (c->type == OBJECT_CONTENT)
		return tags_find(m->state, SERVICES_LABELED, LABEL_CERTS)
			       .count > 0;
	if (state_count(m->state, OBJECT_CERT) > 0)
		return TYPE_BIT(c->type) &
		       (ON(CLUSTER) | ON(NODE) | ON(SERVICE) | ON(SECRET) |
			ON(CONFIG));
	return s != NULL && (routes_of(s->spec.endpoint).count > 0 ||
			     cert_mounts_host(s, 0) != NULL);
}

/* ---- the objects --------------------------------------------------------- */

/* A user's certificate that is about to expire becomes the cluster's. */
static void
provide(struct turn *t, const struct cert_use *use)
{
	const struct site_cert *c =
		state_named(t->m->state, OBJECT_CERT, use->name);
	struct site_cert *to;

	if (c != NULL && (c->source == (int)use->source ||
			  (c->kept && c->source != CERT_USER)))
		return;
	to = c != NULL
		     ? edits_change(&t->p->edits, c)
		     : edits_new(&t->p->edits, OBJECT_CERT, plan_new_id(t->p));
	to->name = arena_strdup(object_arena(to), use->name);
	to->kept = false;
	cert_set_source(to, use->source);
}

/* A user's pair is lost when its object gets a new one. So each other host that
 * depends on it gets a copy first. */
static void
inherit(struct turn *t, const struct cert_finder *f, const struct site_cert *c)
{
	const struct site_cert *from = cert_best(f, c->name, CERT_ACME);
	struct site_cert *to;

	if (from->source != CERT_ACME || !cert_has_users_pair(from) ||
	    from->pair.not_after <= c->pair.not_after)
		return;
	to = edits_change(&t->p->edits, c);
	model_copy(&key_pair_type, &from->pair, object_arena(to), &to->pair);
	to->interim = NULL;
	to->directory = NULL;
	to->issued_at = to->renew_at = 0;
}

static bool
is_wanted(const struct cert_uses *uses, const struct site_cert *c)
{
	const struct cert_use *use = cert_use_of(uses, c);

	return c->source != CERT_USER &&
	       (c->kept || (use != NULL && c->source == (int)use->source));
}

/* An unused object stays for its pair, or for its refusals: a stack may be
 * removed and deployed many times in an hour. */
static void
retire(struct turn *t, const struct site_cert *c)
{
	int64_t until = c->pair.not_after;

	if (c->refusals > 0 && c->retry_at + HOUR_NS > until)
		until = c->retry_at + HOUR_NS;
	if (!str_empty(c->order.url) || !str_empty(c->http.token))
		cert_drop_order(edits_change(&t->p->edits, c));
	else if (c->source == CERT_ACME && until > t->p->now.wall_ns)
		plan_wake_at(t->p, until);
	else if (c->dns.state == 0)
		edits_delete(&t->p->edits, c);
}

/* A pair of the own CA is only an interim one for a name of an ACME server. */
static void
demote(struct site_cert *c)
{
	c->interim = arena_dup(object_arena(c), &c->pair, sizeof(c->pair));
	c->pair = (struct key_pair){ 0 };
	c->directory = NULL;
	c->issued_at = c->renew_at = 0;
}

/* The uses and the mounted files change with the time. */
static void
await_turn(struct turn *t, const struct site_cert *c)
{
	struct cert_period period = CERT_ALWAYS;

	cert_narrow(&period, c, t->p->now.wall_ns);
	if (period.until != INT64_MAX)
		plan_wake_at(t->p, period.until);
	if (c->source == CERT_USER &&
	    cert_relieved_at(&c->pair) > t->p->now.wall_ns)
		plan_wake_at(t->p, cert_relieved_at(&c->pair));
}

static void
maintain(struct turn *t, const struct cert_uses *uses,
	 const struct site_cert *c)
{
	bool is_unused = !c->kept && cert_use_of(uses, c) == NULL;

	if (c->is_unused != is_unused)
		((struct site_cert *)edits_change(&t->p->edits, c))->is_unused =
			is_unused;
	if (is_unused)
		retire(t, c);
	await_turn(t, c);
	if (!is_wanted(uses, c))
		return;
	if (c->source == CERT_ACME && str_eq(c->directory, ISSUER_INTERNAL))
		demote(edits_change(&t->p->edits, c));
	else if (c->source == CERT_ACME && times_need_pair(t, c))
		inherit(t, &uses->finder, c);
	if (!times_need_pair(t, c) && c->failures > 0) {
		cert_drop_order(edits_change(&t->p->edits, c));
		cert_drop_failure(edits_change(&t->p->edits, c));
	}
	if (times_need_pair(t, c) && own_ca_serves(t, c))
		*array_push(&t->for_own_ca, t->a) = c->name;
}

/* ---- the attempts -------------------------------------------------------- */

/* Returns whether the tables have lost what the attempt's stage relies on. */
static bool
is_obsolete(const struct turn *t, const struct cert_uses *uses)
{
	const struct attempt *at = t->at;

	if (t->cert == NULL || !is_wanted(uses, t->cert) ||
	    (at->purpose == FOR_OWN_CA) != own_ca_serves(t, t->cert) ||
	    at->fingerprint != t->settings.fingerprint)
		return true;
	if (at->purpose == FOR_WATCH)
		return !watch_is_on(t);
	if (at->stage < STAGE_ACCOUNT || at->stage >= STAGE_FAILED)
		return false;
	return t->account == NULL ||
	       (at->stage >= STAGE_POLL && str_empty(t->cert->order.url));
}

static enum purpose
kind_of(enum purpose purpose)
{
	return purpose == FOR_WINDOW ? FOR_ORDER : purpose;
}

/* The account is made by one attempt alone. */
static bool
has_room(const struct turn *t, enum purpose purpose)
{
	static const size_t limits[] = { [FOR_OWN_CA] = 1,
					 [FOR_ORDER] = ATTEMPTS_MAX,
					 [FOR_WATCH] = LOOKS_MAX };
	enum purpose kind = kind_of(purpose);
	size_t count = 0;

	list_each_of (const struct attempt, at, t->attempts) {
		if (str_eq(at->cert_id, t->cert->head.id))
			return false;
		count += kind_of(at->purpose) == kind;
	}
	return count <
	       (kind == FOR_ORDER && !account_is_ready(t) ? 1 : limits[kind]);
}

static void
run_attempts(struct turn *t, const struct cert_uses *uses)
{
	list_each_safe (it, tmp, t->attempts) {
		bool is_over;

		t->at = container_of(it, struct attempt, link);
		t->cert = state_get(t->m->state, OBJECT_CERT, t->at->cert_id);
		is_over = is_obsolete(t, uses);
		if (!is_over)
			attempt_run(t);
		if (is_over || t->at->stage == STAGE_DONE)
			attempt_free(t->at);
	}
}

/* Starts the attempt whose last failure is longest ago, so that names that keep
 * failing hold up no others. Returns false if none can start. */
static bool
start_next(struct turn *t, const struct cert_uses *uses)
{
	const struct site_cert *first = NULL;
	enum purpose purpose, of_first = 0;

	for (size_t i = 0; i < state_count(t->m->state, OBJECT_CERT); i++) {
		int64_t at;

		t->cert = state_at(t->m->state, OBJECT_CERT, i);
		if (!is_wanted(uses, t->cert))
			continue;
		at = times_next(t, &purpose);
		if (at > t->p->now.wall_ns) {
			plan_wake_at(t->p, at);
		} else if ((first == NULL ||
			    t->cert->retry_at < first->retry_at) &&
			   has_room(t, purpose)) {
			first = t->cert;
			of_first = purpose;
		}
	}
	if (first == NULL)
		return false;
	t->cert = first;
	attempt_start(t, of_first);
	attempt_run(t);
	return true;
}

static void
start_looks(struct turn *t, struct certs *self, const struct cert_uses *uses)
{
	struct object_span all = state_all(t->m->state, OBJECT_CERT);
	bool any = false;

	if (self->next >= all.count && self->until_ms <= t->m->now_ms) {
		self->next = 0;
		self->until_ms = t->m->now_ms + ROUND_MS;
	}
	for (size_t i = 0; i < all.count; i++) {
		bool is_watched;

		t->cert = all.v[i];
		is_watched = is_wanted(uses, t->cert) && watch_is_on(t);
		any |= is_watched;
		if (i != self->next || (is_watched && !has_room(t, FOR_WATCH)))
			continue;
		self->next++;
		if (!is_watched)
			continue;
		self->until_ms += LOOK_MS;
		attempt_start(t, FOR_WATCH);
		attempt_run(t);
	}
	if (!any)
		self->until_ms = 0;
	if (any && self->next >= all.count)
		plan_wake_in(t->p, max_u64(self->until_ms, t->m->now_ms + 1) -
					   t->m->now_ms);
}

static void
certs_init(void *state)
{
	list_init(&((struct certs *)state)->attempts);
}

static void
certs_fini(void *state)
{
	list_each_safe (it, tmp, &((struct certs *)state)->attempts)
		attempt_free(container_of(it, struct attempt, link));
}

static void
certs_step(struct controllers *m, struct plan *p)
{
	owned(arena_wipe) struct arena a = { 0 };
	owned(cert_uses_fini) struct cert_uses uses =
		cert_uses(m->state, p->now.wall_ns, &a);
	struct object_span all = state_all(m->state, OBJECT_CERT);
	struct certs *self = feature_state(m, &cert_feature);
	struct turn t = { m, p, &a, &self->attempts,
			  .settings = uses.settings };

	if (uses.all.count + all.count + state_count(m->state, OBJECT_ISSUER) ==
	    0) {
		certs_fini(self);
		return;
	}
	t.account = state_named(m->state, OBJECT_ISSUER, t.settings.url);
	for (uint32_t i = 0; i < uses.all.count; i++)
		provide(&t, uses.all.v[i]);
	for (size_t i = 0; i < all.count; i++)
		maintain(&t, &uses, all.v[i]);
	record_sweep(&t);
	run_attempts(&t, &uses);
	while (start_next(&t, &uses))
		continue;
	start_looks(&t, self, &uses);
	cert_mounts_step(m, p, &uses.finder);
}

static void
send_errands(struct feature_node *n)
{
	struct certs *self;

	if (n->controllers == NULL)
		return;
	self = feature_state(n->controllers, &cert_feature);
	list_each_of (struct attempt, at, &self->attempts) {
		const struct errand *o = at->errand;
		const char *peer;

		if (o == NULL || at->is_sent)
			continue;
		at->is_sent = true;
		peer = o->verb == ERRAND_LOOK ? "its port 80" : "the CA";
		n->call(n->node,
			&(struct call_order){ &errand_call, o->id, o, peer });
	}
}

static void
take_result(struct feature_node *n, const struct call_result *r)
{
	struct certs *self;

	if (n->controllers == NULL)
		return;
	self = feature_state(n->controllers, &cert_feature);
	list_each_of (struct attempt, at, &self->attempts) {
		if (r->kind != &errand_call || at->errand == NULL ||
		    at->errand->id != r->id)
			continue;
		at->result = arena_alloc(&at->exchange, sizeof(*at->result));
		at->result->failure = arena_strdup(&at->exchange, r->failure);
		if (r->record != NULL)
			model_copy(&errand_result_type, r->record,
				   &at->exchange, at->result);
		feature_wake(n->controllers, &cert_feature);
	}
}

/* ---- the row ------------------------------------------------------------- */

/* "swarm init" may have named secrets that do not exist yet. */
static int
check_settings(const struct state *s, const struct kvs *labels, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *was, *now;

	if (s == NULL)
		return 0;
	was = acme_settings(s, &state_cluster(s)->spec.labels, &a).trouble;
	now = acme_settings(s, labels, &a).trouble;
	return now == NULL || str_eq(was, now) ? 0
					       : err_set(e, -EINVAL, "%s", now);
}

static int
complete_service(struct control *c, struct service_spec *spec, struct err *e)
{
	const struct control_env *env = c->env;

	return cert_mounts_complete(env->state, spec, env->rand_state, c->a, e)
		       ?: own_ca_check_service(env->state, spec,
					       env->now.wall_ns, e);
}

/* A rehearsal's orders would use up the real cluster's rate limits, or change
 * DNS. */
static void
rehearse(const struct cluster *real, struct cluster *to)
{
	(void)real;
	to->spec.labels = kvs_with(&to->spec.labels, object_arena(to),
				   LABEL_ACME_URL, ACME_URL_OFF);
}

static const struct feature_part part = { .step = send_errands,
					  .take_result = take_result };

const struct feature cert_feature = {
	.name = "cert",
	.handlers = cert_handlers,
	.problems = cert_problems,
	.size = sizeof(struct certs),
	.init = certs_init,
	.fini = certs_fini,
	.wakes = ON(CERT) | ON(ISSUER) | ON_SYSTEM_TASKS,
	.changed = certs_changed,
	.step = certs_step,
	.part = &part,
	.check_settings = check_settings,
	.complete_service = complete_service,
	.holds_service = cert_mounts_hold,
	.releases = ON(CONTENT),
	.rehearse = rehearse,
};
