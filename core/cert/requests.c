/* requests.c - the requests about certificates for host names. No answer has a
 * key. */
#include <errno.h>

#include "core/api/control_impl.h"
#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/cert/attempt.h"
#include "core/cert/certs.h"
#include "core/cert/own_ca.h"
#include "core/cert/settings.h"
#include "core/cert/uses.h"

#define CERTS_MAX 10000
#define SKEW_NS (300 * NS_PER_S)

static bool
is_from_other_source(const struct site_cert *o)
{
	int source = cert_has_users_pair(o)		     ? CERT_USER
		     : str_eq(o->directory, ISSUER_INTERNAL) ? CERT_INTERNAL
							     : CERT_ACME;

	return source != o->source;
}

static const char *
state_of(const struct site_cert *o, int64_t now_ns)
{
	if (o->is_unused)
		return "unused";
	if (str_empty(o->pair.chain))
		return str_empty(o->failure) ? "pending" : "failed";
	if (o->pair.not_after <= now_ns)
		return "expired";
	return o->forced || !str_empty(o->order.url) ||
			       !str_empty(o->failure) || is_from_other_source(o)
		       ? "renewing"
		       : "valid";
}

static const char *
progress_of(const struct site_cert *o, struct arena *a)
{
	if (str_empty(o->order.url))
		return NULL;
	if (o->dns.state == RECORD_ADDING)
		return "waiting for the hook";
	if (o->dns.state == RECORD_ADDED && str_empty(o->dns.failure))
		return arena_printf(
			a, "waiting until the CA finds the TXT record of %s",
			o->dns.name);
	return str_empty(o->http.token)
		       ? "ordered"
		       : "waiting until the CA reaches the proxies on port 80";
}

/* Returns whether the settings have changed since the last failure. */
static bool
is_retried_now(const struct state *s, const struct site_cert *o)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct kvs *labels = &state_cluster(s)->spec.labels;

	return o->failed_with != acme_settings(s, labels, &a).fingerprint;
}

static struct site_cert
shown(struct control *c, const struct cert_uses *uses,
      const struct site_cert *o)
{
	const struct cert_use *use = cert_use_of(uses, o);
	struct site_cert copy = *o;

	copy.state = state_of(o, c->env->now.wall_ns);
	copy.progress = progress_of(o, c->a);
	copy.retry_at = times_retry_at(o);
	if (o->retry_at != 0 && is_retried_now(c->env->state, o))
		copy.retry_at = 0;
	if (o->is_unused)
		copy.renew_at = copy.retry_at = 0;
	if (use != NULL)
		copy.services = use->services;
	return copy;
}

static void
control_cert_list(struct control *c)
{
	static const char *const allowed[] = { "name", "source", "state",
					       NULL };
	owned(cert_uses_fini) struct cert_uses uses =
		cert_uses(c->env->state, c->env->now.wall_ns, c->a);
	const struct site_cert *o;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_CERT), &l);
	while ((o = control_list_each(&l)) != NULL) {
		struct site_cert row = shown(c, &uses, o);

		row.pair.chain = NULL;
		if (control_filter_prefix(&f, "name", o->name) &&
		    control_filter_prefix(&f, "state", row.state) &&
		    control_filter_prefix(
			    &f, "source",
			    enum_name(&cert_source_names, o->source)))
			control_list_put(&l, &site_cert_type, &row);
	}
	control_list_end(&l);
}

static void
control_cert_inspect(struct control *c)
{
	owned(cert_uses_fini) struct cert_uses uses =
		cert_uses(c->env->state, c->env->now.wall_ns, c->a);
	const struct site_cert *o = control_find(c, OBJECT_CERT, c->r->target);
	struct site_cert copy;

	if (o == NULL)
		return;
	copy = shown(c, &uses, o);
	control_reply_object(c, &site_cert_type, &copy);
}

static void
control_cert_root(struct control *c)
{
	const struct issuer *ca =
		state_named(c->env->state, OBJECT_ISSUER, ISSUER_INTERNAL);

	if (ca != NULL)
		control_reply_object(c, &issuer_type, ca);
	else
		control_error(c->ret, 404,
			      "the cluster has no CA for local names yet: it "
			      "is created with the first such certificate, for "
			      "example by \"swarm cert add shop.test\"");
}

static int
check_pair(const struct key_pair *p, const char *name, int64_t now_ns,
	   struct err *e)
{
	char from[TIME_TEXT_MAX], until[TIME_TEXT_MAX];

	time_format(p->not_before, from);
	time_format(p->not_after, until);
	if (!key_pair_covers(p, name))
		return err_set(e, -EINVAL,
			       "the certificate is not for %s: name one of its "
			       "hosts, such as %s",
			       name, p->hosts.v[0]);
	if (p->not_after <= now_ns || p->not_before > now_ns + SKEW_NS)
		return err_set(e, -EINVAL,
			       "the certificate (or that of its issuer) is not "
			       "valid now; it is valid from %s to %s",
			       from, until);
	return 0;
}

static int
check_request(const struct cert_create *want, bool has_pair, struct err *e)
{
	bool is_own = !str_empty(want->chain) || !str_empty(want->key);
	struct ip ip;

	if (!cert_name_is_valid(want->name))
		return err_set(e, -EINVAL,
			       "a certificate's name must be a host name, such "
			       "as shop.example.com or *.example.com, in lower "
			       "case and ASCII (xn--...)");
	if (is_own && !has_pair)
		return err_set(e, -EINVAL,
			       "to add your own certificate, pass both --cert "
			       "and --key");
	if (is_own + want->internal + want->acme > 1)
		return err_set(e, -EINVAL,
			       "use only one of --cert, --internal and --acme");
	if (want->acme && ip_parse(want->name, &ip))
		return err_set(e, -EINVAL,
			       "the cluster cannot order a certificate for an "
			       "IP address: omit --acme");
	return 0;
}

/* Changes to as the request says. */
static int
apply(struct control *c, const struct cert_create *want, struct site_cert *to,
      struct err *e)
{
	struct bytes pair = c->env->secrets != NULL ? c->env->secrets->pair
						    : (struct bytes){ 0 };
	bool is_own = !str_empty(want->chain) || !str_empty(want->key);
	enum cert_source source = is_own	   ? CERT_USER
				  : want->internal ? CERT_INTERNAL
				  : want->acme	   ? CERT_ACME
						   : cert_source_of(want->name);
	int r = check_request(want, pair.len > 0, e);

	if (r < 0)
		return r;
	to->name = arena_strdup(object_arena(to), want->name);
	cert_set_source(to, source);
	to->kept = true;
	to->is_unused = false;
	if (source == CERT_INTERNAL)
		cert_drop_failure(to);
	if (!is_own)
		return 0;
	to->directory = NULL;
	to->interim = NULL;
	to->issued_at = to->renew_at = 0;
	to->forced = false;
	r = model_unpack(&key_pair_type, pair.p, pair.len, object_arena(to),
			 &to->pair, e);
	return r < 0 ? r
		     : check_pair(&to->pair, want->name, c->env->now.wall_ns,
				  e);
}

static int
check_room(const struct state *s, struct err *e)
{
	if (state_count(s, OBJECT_CERT) >= CERTS_MAX)
		return err_set(
			e, -EINVAL,
			"the cluster already has %d certificates: remove some",
			CERTS_MAX);
	return 0;
}

static void
control_cert_add(struct control *c)
{
	const struct site_cert *old;
	struct cert_create want;
	struct site_cert *to;
	char id[ID_LEN + 1];
	bool extends_root;
	struct err e;
	int r;

	if (!control_body(c, &cert_create_type, &want))
		return;
	want.name = str_or(want.name, "");
	old = state_named(c->env->state, OBJECT_CERT, want.name);
	to = old != NULL ? object_clone(old) : object_new(OBJECT_CERT);
	r = apply(c, &want, to, &e);
	if (r == 0 && old == NULL) {
		id_make(c->env->rand_state, id);
		to->head.id = arena_strdup(object_arena(to), id);
		r = check_room(c->env->state, &e);
	}
	if (r < 0) {
		object_unref(to);
		control_error(c->ret, r == -EAGAIN ? 409 : 400, "%s", e.msg);
		return;
	}
	tx_put(&c->ret->tx, to, to->head.version.index);
	extends_root = to->source == CERT_INTERNAL &&
		       own_ca_excludes(c->env->state, to->name);
	control_propose(
		c, 201,
		arena_printf(c->a, "{\"ID\":\"%s\"%s}\n", to->head.id,
			     extends_root ? ",\"ExtendsRoot\":true" : ""));
}

static void
control_cert_renew(struct control *c)
{
	const struct site_cert *o = control_find(c, OBJECT_CERT, c->r->target);
	struct site_cert *to;

	if (o == NULL)
		return;
	if (o->source == CERT_USER) {
		control_error(c->ret, 409,
			      "the cluster cannot renew a certificate that you "
			      "supplied: replace it with \"swarm cert add "
			      "--cert FILE --key FILE %s\"",
			      o->name);
	} else if (o->is_unused) {
		control_error(c->ret, 409,
			      "nothing uses the certificate: to keep it "
			      "anyway, run \"swarm cert add %s\"",
			      o->name);
	} else {
		to = object_clone(o);
		to->forced = true;
		to->retry_at = 0;
		to->watch.is_on = false;
		tx_put(&c->ret->tx, to, o->head.version.index);
		control_propose(c, 200, "");
	}
}

/* The hook has to remove a TXT record first. The controller does the rest. */
static void
discard(struct control *c, const struct site_cert *o)
{
	struct site_cert *to;

	if (o->dns.state == 0) {
		tx_delete(&c->ret->tx, OBJECT_CERT, o->head.id,
			  o->head.version.index);
		return;
	}
	to = object_clone(o);
	to->kept = false;
	to->pair = (struct key_pair){ 0 };
	to->interim = NULL;
	cert_drop_order(to);
	cert_drop_failure(to);
	tx_put(&c->ret->tx, to, o->head.version.index);
}

static void
control_cert_remove(struct control *c)
{
	owned(cert_uses_fini) struct cert_uses uses =
		cert_uses(c->env->state, c->env->now.wall_ns, c->a);
	const struct site_cert *o = control_find(c, OBJECT_CERT, c->r->target);
	const struct cert_use *use = o != NULL ? cert_use_of(&uses, o) : NULL;

	if (o == NULL)
		return;
	if (use != NULL && !c->r->params.force) {
		control_error(c->ret, 409,
			      "certificate %s is in use by service %s: with "
			      "--force, its host names have no certificate "
			      "until the cluster obtains a new one",
			      o->name, use->services.v[0]);
		return;
	}
	discard(c, o);
	control_propose(c, 200, "");
}

const struct control_handler cert_handlers[] = {
	{ OP_CERT_LIST, control_cert_list },
	{ OP_CERT_ROOT, control_cert_root },
	{ OP_CERT_INSPECT, control_cert_inspect },
	{ OP_CERT_ADD, control_cert_add },
	{ OP_CERT_RENEW, control_cert_renew },
	{ OP_CERT_REMOVE, control_cert_remove },
	{ 0 },
};
