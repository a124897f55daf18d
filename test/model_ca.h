/* model_ca.h - answers the errands about keys and certificates, like an ACME
 * server and the cluster's own CA. A key is its own request and signature. */
#ifndef TEST_MODEL_CA_H
#define TEST_MODEL_CA_H

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/protocol/acme.h"
#include "core/protocol/errand.h"

#define DAY_NS (86400 * NS_PER_S)
#define CA_TEXT(ca, ...) arena_printf((ca)->a, __VA_ARGS__)

struct ca_order {
	const char *status, *host, *key;
	const char *token, *answer; /* of its challenges */
};

struct model_ca {
	struct arena *a;
	int64_t now_ns, life_ns;
	LIST_OF(struct ca_order) orders;
	struct strings account_keys;
	int errands, accounts, validations, issued, replaces;
	const char *last_order;
	bool reuses_authorizations;
	/* Faults */
	bool has_no_address, fails_validation, refuses_replaces, spoils_nonces;
	const char *refused_url, *refusal;
	const char *detail;  /* of that refusal; or NULL */
	const char *address; /* of all names; NULL: the usual one */
	bool is_hidden;	     /* the leader's look does not reach the proxies */
	bool takes_once;     /* a challenge is answered by 409, yet validated */
	int64_t status, retry_after_ns;
	int64_t busy_ns; /* Retry-After of an order that is processed */
	int64_t window;	 /* its start; 0: there is no ARI */
};

/* Returns the order that the errand is about, or NULL. */
static inline struct ca_order *
ca_order_of(const struct model_ca *ca, const struct errand *o)
{
	const char *slash = o->verb == ERRAND_POST ? strchr(o->url, '/') : NULL;

	return slash != NULL ? &ca->orders.v[strtol(slash + 1, NULL, 10)]
			     : NULL;
}

static inline struct key_pair
ca_pair(struct model_ca *ca, const char *host, const char *key)
{
	struct key_pair p = { CA_TEXT(ca, "chain of %s for %s,", key, host),
			      key, .not_before = ca->now_ns,
			      .not_after = ca->now_ns + ca->life_ns,
			      .ari_id = "a.b" };

	strings_add(&p.hosts, ca->a, host);
	return p;
}

static inline const char *
ca_error(struct model_ca *ca, struct errand_result *r, int64_t status,
	 const char *type)
{
	r->status = status;
	return CA_TEXT(ca, "{\"type\":\"" ACME_ERROR "%s\",\"detail\":\"%s\"}",
		       type, str_or(ca->detail, ""));
}

static inline const char *
ca_order_text(struct model_ca *ca, int i)
{
	return CA_TEXT(ca,
		       "{\"status\":\"%s\",\"authorizations\":[\"authz/%d\"],"
		       "\"finalize\":\"finalize/%d\","
		       "\"certificate\":\"chain/%d\"}",
		       ca->orders.v[i].status, i, i, i);
}

static inline const char *
ca_challenge_text(struct model_ca *ca, int i, const char *type)
{
	return CA_TEXT(ca,
		       "{\"type\":\"%s\",\"status\":\"pending\","
		       "\"url\":\"respond-%s/%d\",\"token\":\"%s\","
		       "\"error\":{\"detail\":\"no\\nway\"}}",
		       type, type, i, ca->orders.v[i].token);
}

/* Returns the string after the member's name, which has to be in the JSON. */
static inline const char *
ca_member(struct model_ca *ca, const char *json, const char *name)
{
	const char *value = strstr(json, name) + strlen(name) + strlen("\":\"");

	return arena_strndup(ca->a, value, strcspn(value, "\""));
}

static inline const char *
ca_new_order(struct model_ca *ca, const struct errand *o,
	     struct errand_result *r)
{
	const bool replaces = strstr(o->text, "\"replaces\":\"a.b\"") != NULL;
	const int i = (int)ca->orders.count;

	if (replaces && ca->refuses_replaces)
		return ca_error(ca, r, 409, "alreadyReplaced");
	ca->replaces += replaces;
	ca->last_order = arena_strdup(ca->a, o->text);
	*array_push(&ca->orders, ca->a) = (struct ca_order){
		ca->reuses_authorizations ? "ready" : "pending",
		ca_member(ca, o->text, "value"), .token = CA_TEXT(ca, "t%d", i),
		.answer = CA_TEXT(ca, "t%d.print-%s", i, o->key)
	};
	r->location = CA_TEXT(ca, "order/%d", i);
	return ca_order_text(ca, i);
}

static inline const char *
ca_order_step(struct model_ca *ca, const struct errand *o,
	      struct errand_result *r)
{
	struct ca_order *x = ca_order_of(ca, o);
	const int i = (int)(x - ca->orders.v);
	const bool is_pending = str_eq(x->status, "pending");

	if (str_starts(o->url, "authz"))
		return CA_TEXT(ca, "{\"status\":\"%s\",\"challenges\":[%s,%s]}",
			       is_pending || str_eq(x->status, "invalid")
				       ? x->status
				       : "valid",
			       ca_challenge_text(ca, i, "http-01"),
			       ca_challenge_text(ca, i, "dns-01"));
	if (str_starts(o->url, "respond") && is_pending) {
		x->status = ca->fails_validation ? "invalid" : "ready";
		ca->validations++;
		if (ca->takes_once)
			return ca_error(ca, r, 409, "malformed");
	} else if (str_starts(o->url, "finalize")) {
		if (!str_eq(x->status, "ready"))
			return ca_error(ca, r, 403, "orderNotReady");
		x->status = "processing";
		x->key = ca_member(ca, o->text, "csr");
		r->retry_after_ns = ca->busy_ns;
		ca->issued++;
	} else if (str_starts(o->url, "chain")) {
		*array_push(&r->pairs, ca->a) = ca_pair(ca, x->host, x->key);
	} else if (str_eq(x->status, "processing")) {
		x->status = "valid";
	}
	return ca_order_text(ca, i);
}

static inline const char *
ca_get(struct model_ca *ca, const char *url)
{
	char start[TIME_TEXT_MAX], end[TIME_TEXT_MAX];

	time_format(ca->window, start);
	time_format(ca->window + DAY_NS / 24, end);
	if (str_eq(url, "ari/a.b"))
		return CA_TEXT(ca,
			       "{\"suggestedWindow\":"
			       "{\"start\":\"%s\",\"end\":\"%s\"}}",
			       start, end);
	return CA_TEXT(ca,
		       "{\"newNonce\":\"nonce\",\"newAccount\":\"account\","
		       "\"newOrder\":\"new\",\"renewalInfo\":\"%s\"}",
		       ca->window != 0 ? "ari/" : "");
}

static inline const char *
ca_request(struct model_ca *ca, const struct errand *o, struct errand_result *r)
{
	r->status = 200;
	r->nonce = CA_TEXT(ca, "n%d", ca->errands);
	if (ca->refused_url != NULL && str_starts(o->url, ca->refused_url)) {
		r->retry_after_ns = ca->retry_after_ns;
		return ca_error(ca, r, ca->status, ca->refusal);
	}
	if (o->verb == ERRAND_GET)
		return ca_get(ca, o->url);
	if (ca->spoils_nonces && ca->errands % 3 != 0)
		return ca_error(ca, r, 400, "badNonce");
	if (str_eq(o->url, "account")) {
		ca->accounts += !strings_has(&ca->account_keys, o->key);
		strings_add(&ca->account_keys, ca->a, o->key);
		r->location = CA_TEXT(ca, "account-%s", o->key);
	}
	if (!strings_has(&ca->account_keys, o->key))
		return ca_error(ca, r, 400, "accountDoesNotExist");
	if (str_starts(o->url, "account"))
		return "{}";
	return str_eq(o->url, "new") ? ca_new_order(ca, o, r)
				     : ca_order_step(ca, o, r);
}

static inline void
ca_look(const struct model_ca *ca, const struct errand *o,
	struct errand_result *r)
{
	r->text = ca->has_no_address ? "" : str_or(ca->address, "192.0.2.1");
	if (ca->has_no_address)
		r->finding = "the name has no address in DNS";
	else if (ca->is_hidden && !str_empty(o->url))
		r->finding = "another server answers";
	r->found = r->finding == NULL && !str_empty(o->url);
}

/* Set now_ns first. The result points into the CA's arena. */
static inline void
ca_run(struct model_ca *ca, const struct errand *o, struct errand_result *r)
{
	*r = (struct errand_result){ .found = !ca->has_no_address };
	r->key = r->csr = CA_TEXT(ca, "key%d", ++ca->errands);
	r->thumbprint = CA_TEXT(ca, "print-%s", r->key);
	if (o->verb == ERRAND_ROOT) {
		r->text = CA_TEXT(ca, "root%d", ca->errands);
		r->key = CA_TEXT(ca, "%s", str_or(o->key, r->key));
		return;
	}
	for (uint32_t i = 0; i < o->hosts.count; i++)
		*array_push(&r->pairs, ca->a) =
			ca_pair(ca, o->hosts.v[i], r->key);
	if (o->verb == ERRAND_LOOK)
		ca_look(ca, o, r);
	if (o->verb == ERRAND_GET || o->verb == ERRAND_POST) {
		const char *body = ca_request(ca, o, r);

		r->body = (struct bytes){ (const uint8_t *)body, strlen(body) };
	}
}

#endif
