/* own_ca.c - the stages that get certificates from the cluster's own CA. One
 * attempt serves many names. See own_ca.h for the root's name constraints. */
#include "core/cert/own_ca.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/cert/attempt.h"
#include "core/cert/mounts.h"
#include "core/codec/strings.h"
#include "core/manager/cert_find.h"
#include "core/model/proxy/route.h"

#define BATCH_MAX 200
/* For the encoded constraints, which may have a name twice. */
#define PERMITTED_BYTES_MAX 60000
#define ENTRY_OVERHEAD 8
#define OUTSIDE                                                                \
	"the root certificate of the internal CA is not valid for %.200s, so " \
	"browsers would reject it: run \"swarm cert add --internal '%.200s'\"" \
	", and import the extended root"

static const struct issuer *
own_ca(const struct turn *t)
{
	return state_named(t->m->state, OBJECT_ISSUER, ISSUER_INTERNAL);
}

bool
own_ca_serves(const struct turn *t, const struct site_cert *c)
{
	if (c->source != CERT_ACME)
		return c->source == CERT_INTERNAL;
	return str_empty(c->pair.chain) && c->interim == NULL &&
	       acme_obstacle(&t->settings, c->name) == NULL &&
	       !acme_uses_hook(&t->settings, c->name);
}

/* ---- name constraints ---------------------------------------------------- */

bool
own_ca_excludes(const struct state *s, const char *name)
{
	const struct issuer *ca =
		state_named(s, OBJECT_ISSUER, ISSUER_INTERNAL);

	return ca != NULL && !ca->is_provisional &&
	       !cert_name_is_permitted(ca->permitted, name);
}

static int
check_host(const struct cert_finder *f, const char *host,
	   enum cert_source source, struct err *e)
{
	const struct site_cert *c;

	if (source != CERT_INTERNAL || !own_ca_excludes(f->state, host) ||
	    cert_of_user(f, host) != NULL)
		return 0;
	c = cert_of_cluster(f, host, source);
	if (c != NULL && (c->kept || c->source == CERT_INTERNAL))
		return 0;
	return err_set(e, -EINVAL, OUTSIDE, host, host);
}

int
own_ca_check_service(const struct state *s, const struct service_spec *spec,
		     int64_t now_ns, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct route_specs routes = routes_of(spec->endpoint);
	const struct service service = { .spec = *spec };
	struct cert_finder f;
	const char *host;
	int r = 0;

	if (routes.count == 0 && cert_mounts_host(&service, 0) == NULL)
		return 0;
	f = cert_finder(s, now_ns, &a);
	for (uint32_t i = 0; r == 0 && i < routes.count; i++)
		if (route_needs_cert(&routes.v[i]))
			r = check_host(&f, routes.v[i].host,
				       cert_source_of_route(&routes.v[i]), e);
	for (uint32_t i = 0;
	     r == 0 && (host = cert_mounts_host(&service, i)) != NULL; i++)
		r = check_host(&f, host, cert_source_of(host), e);
	return r;
}

static const struct site_cert *
internal_cert(const struct turn *t, const char *name)
{
	const struct site_cert *c = state_named(t->m->state, OBJECT_CERT, name);

	return c != NULL && c->source == CERT_INTERNAL ? c : NULL;
}

static bool
has_internal_name(const struct turn *t)
{
	for (uint32_t i = 0; i < t->for_own_ca.count; i++)
		if (internal_cert(t, t->for_own_ca.v[i]) != NULL)
			return true;
	return false;
}

static size_t
encoded_size(const char *entry)
{
	return (strlen(entry) + ENTRY_OVERHEAD) *
	       (strchr(entry, '.') == NULL ? 2 : 1);
}

/* Returns the constraints that the root should have now. */
static struct strings
wanted_names(const struct turn *t)
{
	const struct issuer *ca = own_ca(t);
	struct strings ret = ca != NULL ? strings_copy(&ca->permitted, t->a)
					: cert_local_names(t->a);
	size_t bytes = 0;

	for (uint32_t i = 0; i < ret.count; i++)
		bytes += encoded_size(ret.v[i]);
	for (uint32_t i = 0; i < t->for_own_ca.count; i++) {
		const struct site_cert *c =
			internal_cert(t, t->for_own_ca.v[i]);

		if (c == NULL || cert_name_is_permitted(ret, c->name) ||
		    (!c->kept && own_ca_excludes(t->m->state, c->name)))
			continue;
		bytes += encoded_size(c->name);
		if (bytes <= PERMITTED_BYTES_MAX)
			strings_add(&ret, t->a, c->name);
	}
	return ret;
}

static bool
needs_root(const struct turn *t)
{
	const struct issuer *ca = own_ca(t);

	return ca == NULL || (ca->is_provisional && has_internal_name(t)) ||
	       wanted_names(t).count > ca->permitted.count;
}

/* ---- the stages ---------------------------------------------------------- */

/* Browsers confuse roots that have the same name but different keys. */
void
ask_root(struct turn *t)
{
	const struct issuer *ca = own_ca(t);
	struct errand e = { .verb = ERRAND_ROOT,
			    .key = ca != NULL ? ca->key : NULL };

	if (!needs_root(t)) {
		attempt_move(t, STAGE_ISSUE);
		return;
	}
	e.name = arena_printf(t->a, "swarm local CA %.12s",
			      state_cluster(t->m->state)->head.id);
	e.hosts = wanted_names(t);
	attempt_send(t, e);
}

void
take_root(struct turn *t)
{
	const struct errand_result *r = t->at->result;
	const struct issuer *ca = own_ca(t);
	struct issuer *to;

	if (ca != NULL &&
	    (str_eq(ca->root, r->text) || !str_eq(ca->key, r->key))) {
		attempt_move(t, STAGE_ISSUE);
		return;
	}
	to = ca != NULL ? edits_change(&t->p->edits, ca)
			: account_add(t, ISSUER_INTERNAL);
	to->root = arena_strdup(object_arena(to), r->text);
	to->permitted = strings_copy(&t->at->errand->hosts, object_arena(to));
	to->is_provisional =
		(ca == NULL || ca->is_provisional) && !has_internal_name(t);
}

/* An interim pair need not be valid. */
static bool
can_issue(const struct turn *t, const char *name)
{
	return internal_cert(t, name) == NULL ||
	       cert_name_is_permitted(own_ca(t)->permitted, name);
}

void
ask_issue(struct turn *t)
{
	const char *name = t->cert->name;
	struct errand e = { .verb = ERRAND_ISSUE,
			    .key = own_ca(t)->key,
			    .root = own_ca(t)->root };

	for (uint32_t i = 0;
	     i < t->for_own_ca.count && e.hosts.count < BATCH_MAX; i++)
		if (can_issue(t, t->for_own_ca.v[i]))
			*array_push(&e.hosts, t->a) = t->for_own_ca.v[i];
	if (needs_root(t))
		attempt_move(t, STAGE_ROOT);
	else if (can_issue(t, name))
		attempt_send(t, e);
	else if (t->cert->kept)
		attempt_fail(t, FAILURE_OBSTACLE,
			     "the root certificate of the internal CA has no "
			     "room for another name: use a name that it "
			     "permits, or another CA");
	else
		attempt_fail(t, FAILURE_OBSTACLE, OUTSIDE, name, name);
}

static void
install(struct turn *t, const struct site_cert *c, const struct key_pair *pair)
{
	struct site_cert *to;

	if (c->source == CERT_INTERNAL) {
		times_install(t, c, pair);
		return;
	}
	to = edits_change(&t->p->edits, c);
	to->interim = arena_alloc(object_arena(to), sizeof(*pair));
	model_copy(&key_pair_type, pair, object_arena(to), to->interim);
}

void
take_issue(struct turn *t)
{
	const struct errand_result *r = t->at->result;
	const struct issuer *ca = own_ca(t);
	bool is_stored = true;

	/* A manager of 0.7.0 keeps the root, but drops the list. */
	if (ca != NULL && ca->permitted.count == 0 && r->permitted.count > 0) {
		struct issuer *to = edits_change(&t->p->edits, ca);

		to->permitted = strings_copy(&r->permitted, object_arena(to));
		return;
	}
	if (ca != NULL && !can_issue(t, t->cert->name)) {
		attempt_move(t, STAGE_ROOT);
		return;
	}
	for (uint32_t i = 0; i < r->pairs.count; i++) {
		const struct key_pair *pair = &r->pairs.v[i];
		const struct site_cert *c =
			state_named(t->m->state, OBJECT_CERT, pair->hosts.v[0]);

		if (c == NULL || !own_ca_serves(t, c) ||
		    (ca != NULL && !can_issue(t, c->name)) ||
		    str_eq(c->pair.chain, pair->chain))
			continue;
		install(t, c, pair);
		is_stored = false;
	}
	if (is_stored)
		attempt_move(t, STAGE_DONE);
}
