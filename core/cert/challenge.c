/* challenge.c - the stages that prove control of a name, and HTTP-01 (RFC
 * 8555, 7.5 and 8.3). */
#include "core/base/str.h"
#include "core/cert/attempt.h"
#include "core/proxy/proxy.h"

#define PROXIES_WAIT_MS 120000 /* their image may have to be pulled */
/* Many routers cannot reach their own outer address, so this is short. */
#define PROBE_WAIT_MS 3000
#define PROBE_PAUSE_MS 500

static bool
would_lose_trust(const struct turn *t)
{
	const struct site_cert *c = t->cert;

	return cert_is_staging(t->settings.url) &&
	       !cert_is_staging(c->directory) &&
	       c->pair.not_after > t->p->now.wall_ns;
}

/* Returns a service because of which no proxy can run, or NULL. */
static const struct service *
rival_of_proxies(const struct state *state)
{
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (proxy_port_taken(s->spec.endpoint) != 0)
			return s;
	return NULL;
}

void
challenge_look(struct turn *t, struct http_challenge http)
{
	struct errand e = { .verb = ERRAND_LOOK,
			    .name = t->cert->name,
			    .text = http.answer };

	if (!str_empty(http.token))
		e.url = arena_printf(t->a, CERT_CHALLENGE_PATH "%s",
				     http.token);
	attempt_send(t, e);
}

struct name_sight
challenge_sight(struct turn *t)
{
	return (struct name_sight){ attempt_keep(t, t->at->result->text),
				    t->at->result->found };
}

/* The leader's DNS may differ from the CA's, so only the first attempt depends
 * on it. */
void
ask_resolve(struct turn *t)
{
	const struct site_cert *c = t->cert;
	const char *obstacle = acme_obstacle(&t->settings, c->name);

	if (obstacle != NULL)
		attempt_fail(t, FAILURE_OBSTACLE, "%s", obstacle);
	else if (would_lose_trust(t))
		attempt_fail(t, FAILURE_OBSTACLE,
			     "a staging CA cannot replace a valid certificate: "
			     "set --acme-url back to the production CA");
	else if (acme_uses_hook(&t->settings, c->name) ||
		 acme_may_use_provider(&t->settings, c->name) || c->forced ||
		 !str_empty(c->order.url) ||
		 c->failed_with == t->settings.fingerprint)
		attempt_move(t, STAGE_DIRECTORY);
	else
		challenge_look(t, (struct http_challenge){ 0 });
}

void
take_resolve(struct turn *t)
{
	const struct errand_result *r = t->at->result;

	if (!str_empty(r->text) || !str_empty(r->failure))
		attempt_move(t, STAGE_DIRECTORY);
	else
		attempt_fail(t, FAILURE_NO_ADDRESS, "%s", r->finding);
}

void
ask_authorization(struct turn *t)
{
	exchange_post(t, (struct errand){ .url = t->at->url });
}

/* Returns the CA's reason, or NULL. */
static const char *
error_of(const struct turn *t)
{
	const char *why = NULL;

	for (uint32_t i = 0; i < t->answer.challenges.count; i++)
		why = str_or(acme_problem_text(&t->answer.challenges.v[i].error,
					       t->a),
			     why);
	return why;
}

static void
give_up(struct turn *t)
{
	const char *why = error_of(t), *finding = t->at->finding;

	if (why != NULL && finding != NULL && !str_eq(why, finding))
		attempt_fail(t, FAILURE_REFUSAL, "%s; the CA says: %s", finding,
			     why);
	else
		attempt_fail(
			t, FAILURE_REFUSAL, "the CA says: %s",
			str_or(why, str_or(t->at->failure,
					   "the authorization has expired")));
}

/* Returns NULL if the CA offers no usable challenge of this type. */
static const struct acme_challenge *
offered(const struct turn *t, const char *type)
{
	const struct acme_challenge *c = NULL;

	for (uint32_t i = 0; i < t->answer.challenges.count; i++)
		if (str_eq(t->answer.challenges.v[i].type, type))
			c = &t->answer.challenges.v[i];
	return c != NULL && acme_token_is_valid(c->token) ? c : NULL;
}

static void
begin_challenge(struct turn *t, const char *url, const char *token,
		enum stage stage)
{
	struct attempt *at = t->at;

	at->url = attempt_keep(t, url);
	at->token = attempt_keep(t, token);
	at->answer = arena_printf(&at->arena, "%s.%s", token,
				  t->account->thumbprint);
	attempt_move(t, stage);
}

/*
 * HTTP-01 is quicker and needs no provider, so DNS-01 replaces it only if the
 * leader has found a fault, such as the record of a dead host. The leader may
 * be wrong either way, so each failure reverses that choice.
 */
static bool
switch_to_dns(struct turn *t, bool has_fault)
{
	if (t->at->dns_url == NULL || has_fault == (t->cert->failures % 2 == 1))
		return false;
	t->at->finding = NULL;
	begin_challenge(t, t->at->dns_url, t->at->dns_token, STAGE_ALIAS);
	return true;
}

static void
choose(struct turn *t)
{
	bool by_dns = acme_uses_hook(&t->settings, t->cert->name);
	const char *type = by_dns ? "dns-01" : "http-01";
	const struct acme_challenge *c = offered(t, type);
	const struct acme_challenge *spare =
		!by_dns && acme_may_use_provider(&t->settings, t->cert->name)
			? offered(t, "dns-01")
			: NULL;
	struct attempt *at = t->at;

	if (c == NULL) {
		attempt_fail(t, FAILURE_REFUSAL,
			     "the CA offers no usable %s challenge", type);
	} else if (at->has_responded || !str_eq(c->status, "pending") ||
		   (spare != NULL && !str_eq(spare->status, "pending"))) {
		if (at->finding == NULL)
			at->finding = attempt_keep(t, error_of(t));
		order_poll_later(t);
	} else {
		if (spare != NULL) {
			at->dns_url = attempt_keep(t, spare->url);
			at->dns_token = attempt_keep(t, spare->token);
		}
		begin_challenge(t, c->url, c->token,
				by_dns ? STAGE_ALIAS : STAGE_PUBLISH);
	}
}

void
take_authorization(struct turn *t)
{
	const char *status = t->at->failure == NULL ? t->answer.status : "";

	if (str_eq(status, "pending") || str_eq(status, "processing"))
		choose(t);
	else if (str_eq(status, "valid"))
		order_poll_later(t);
	else
		give_up(t);
}

void
ask_publish(struct turn *t)
{
	const struct service *rival = rival_of_proxies(t->m->state);
	struct site_cert *c;

	if (rival != NULL && switch_to_dns(t, true))
		return;
	if (rival != NULL) {
		attempt_fail(t, FAILURE_OUTAGE,
			     "service %s publishes port %d, so no proxy can "
			     "answer the CA: run \"swarm dns set\", or use "
			     "--acme-hook-image",
			     rival->spec.name,
			     (int)proxy_port_taken(rival->spec.endpoint));
	} else if (!str_eq(t->cert->http.answer, t->at->answer)) {
		c = edits_change(&t->p->edits, t->cert);
		c->http.token = arena_strdup(object_arena(c), t->at->token);
		c->http.answer = arena_strdup(object_arena(c), t->at->answer);
	} else if (proxy_all_have(t->m->state, t->cert->head.version.index)) {
		attempt_move(t, STAGE_PROBE);
	} else if (attempt_waited_ms(t) < PROXIES_WAIT_MS) {
		plan_wake_in(t->p, PROXIES_WAIT_MS - attempt_waited_ms(t));
	} else {
		t->at->finding = "not all proxies are ready";
		attempt_move(t, STAGE_PROBE);
	}
}

void
ask_probe(struct turn *t)
{
	challenge_look(t,
		       (struct http_challenge){ t->at->token, t->at->answer });
}

void
take_probe(struct turn *t)
{
	const char *failure =
		str_or(t->at->result->failure, t->at->result->finding);

	if (!str_empty(failure) && attempt_waited_ms(t) < PROBE_WAIT_MS) {
		attempt_pause(t, PROBE_PAUSE_MS);
		return;
	}
	if (switch_to_dns(t, !str_empty(failure)))
		return;
	if (!str_empty(failure) && t->at->finding != NULL)
		failure = arena_printf(t->a, "%s; %s", t->at->finding, failure);
	if (!str_empty(failure))
		t->at->finding = attempt_keep(t, failure);
	t->at->sight = challenge_sight(t);
	attempt_move(t, STAGE_RESPOND);
}

void
ask_respond(struct turn *t)
{
	exchange_post(t, (struct errand){ .url = t->at->url, .text = "{}" });
}

void
take_respond(struct turn *t)
{
	t->at->has_responded = true;
	order_poll_later(t);
}
