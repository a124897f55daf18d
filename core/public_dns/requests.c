/* requests.c - the operations below /swarm/dns. */
#include <errno.h>
#include <string.h>

#include "core/api/secret.h"
#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/model/cert.h"
#include "core/model/proxy/dns_api.h"
#include "core/model/proxy/proxy.h"
#include "core/public_dns/updates.h"
#include "core/public_dns/hosts.h"
#include "core/public_dns/keeper.h"
#include "core/public_dns/public_dns.h"

#define LIST_MAX 64
#define CREDENTIALS_MAX 16384
#define VARIABLE_CHARACTERS                                                    \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

struct name_row {
	const char *name, *zone;
	struct strings addresses, add, remove;
	const char *state, *reason;
	uint64_t ttl_s;
};

struct dns_answer {
	const char *provider, *image;
	struct strings zones, replaced;
	const char *secret, *candidate_secret, *rejection;
};

struct dns_request {
	const char *provider, *image;
	struct strings zones, replaced;
	struct strings credentials; /* NAME=VALUE */
};

/* clang-format off */
#define THIS struct name_row
LOCAL_TYPE(name_row, "DNSName",
	STRING(name, "Name", 1, 0),
	STRING(zone, "Zone", 2, 0),
	STRINGS(addresses, "Addresses", 3, 0),
	STRINGS(add, "Add", 4, 0),
	STRINGS(remove, "Remove", 5, 0),
	STRING(state, "State", 6, 0),
	STRING(reason, "Reason", 7, 0),
	U64(ttl_s, "TTL", 8, 0));
#undef THIS

#define THIS struct dns_answer
LOCAL_TYPE(dns_answer, "DNS",
	STRING(provider, "Provider", 1, 0),
	STRING(image, "Image", 2, 0),
	STRINGS(zones, "Zones", 3, 0),
	STRINGS(replaced, "Replace", 4, 0),
	STRING(secret, "Secret", 5, 0),
	STRING(candidate_secret, "CandidateSecret", 6, 0),
	STRING(rejection, "Rejection", 7, 0));
#undef THIS

#define THIS struct dns_request
LOCAL_TYPE(dns_request, "DNSRequest",
	STRING(provider, "Provider", 1, 0),
	STRING(image, "Image", 2, 0),
	STRINGS(zones, "Zones", 3, 0),
	STRINGS(replaced, "Replace", 4, 0),
	STRINGS(credentials, "Credentials", 5, 0));
#undef THIS
/* clang-format on */

static const struct dns_keeper *
stored_keeper(const struct control *c)
{
	return dns_keeper_of(public_dns_of(state_cluster(c->env->state)));
}

/* ---- the names ----------------------------------------------------------- */

static struct name_row
row_of(const struct update_basis *b, const struct lookup *x)
{
	const struct name_update c = update_of_name(b, x);
	struct name_row ret = { x->request.name, .add = c.records.add,
				.remove = c.records.remove,
				.reason = c.obstacle };

	if (x->answer != NULL) {
		ret.zone = x->answer->zone;
		ret.addresses = x->answer->addresses;
		ret.ttl_s = x->answer->ttl_s;
	}
	if (ret.reason == NULL && b->hosts->count == 0)
		ret.reason = NO_PUBLIC_HOST;
	ret.state = x->ended_ms == 0	   ? "pending"
		    : c.is_unknown	   ? "unknown"
		    : ret.reason != NULL   ? "unmanaged"
		    : update_is_needed(&c) ? "changing"
					   : "managed";
	return ret;
}

static void
put_names(struct control_list *to, const struct filters *f,
	  const struct dns_provider *provider)
{
	const struct control *c = to->c;
	const struct lookups *l = public_dns_lookups(c->env->controllers);
	const struct dns_hosts hosts =
		hosts_find(c->env->controllers, l, c->env->now, c->a);
	const struct update_basis b = {
		c->env->controllers,
		provider,
		&hosts,
		c->env->now,
		c->a,
		.is_preview =
			provider != dns_keeper_of(public_dns_of(state_cluster(
							  c->env->state)))
					    ->provider
	};

	for (uint32_t i = 0; i < l->all.count; i++) {
		const struct name_row row = row_of(&b, &l->all.v[i]);

		if (control_filter_prefix(f, "name", row.name) &&
		    control_filter_prefix(f, "state", row.state))
			control_list_put(to, &name_row_type, &row);
	}
}

/* With zones in the query, it shows what a provider for them would change. */
static void
control_dns_names(struct control *c)
{
	static const char *const allowed[] = { "name", "state", NULL };
	const struct dns_provider *provider = stored_keeper(c)->provider;
	const struct dns_provider preview = {
		.zones = c->r->params.zones,
		.replaced = c->r->params.replace,
	};
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	if (provider == NULL || preview.zones.count > 0)
		provider = &preview;
	control_list_begin(c, (struct object_span){ 0 }, &l);
	if (c->env->controllers != NULL)
		put_names(&l, &f, provider);
	control_list_end(&l);
}

/* ---- the provider -------------------------------------------------------- */

static void
control_dns_inspect(struct control *c)
{
	const struct dns_keeper *k = stored_keeper(c);
	struct dns_answer ret = { .rejection = k->rejection };

	if (k->provider != NULL) {
		ret.provider = k->provider->name;
		ret.image = k->provider->hook.image;
		ret.secret = k->provider->hook.secret;
		ret.zones = k->provider->zones;
		ret.replaced = k->provider->replaced;
	}
	if (k->candidate != NULL)
		ret.candidate_secret = k->candidate->hook.secret;
	control_reply_object(c, &dns_answer_type, &ret);
}

/* No message quotes a line, which may be a bare token. */
static int
join_credentials(const struct strings *rows, struct buf *ret, struct err *e)
{
	for (uint32_t i = 0; i < rows->count; i++) {
		const char *row = str_or(rows->v[i], "");
		const size_t len = strspn(row, VARIABLE_CHARACTERS);

		if (len == 0 || row[len] != '=' ||
		    (*row >= '0' && *row <= '9') || strchr(row, '\n') != NULL)
			return err_set(e, -EINVAL,
				       "each of the credentials must be one "
				       "line of the form NAME=VALUE");
		buf_printf(ret, "%s\n", row);
	}
	if (ret->len == 0 || ret->len > CREDENTIALS_MAX)
		return err_set(e, -EINVAL,
			       "the credentials must have lines of the form "
			       "NAME=VALUE, and at most %d bytes",
			       CREDENTIALS_MAX);
	return 0;
}

static int
check_request(const struct control *c, const struct dns_request *r,
	      struct err *e)
{
	const struct dns_provider *was = stored_keeper(c)->provider;
	struct ip ip;

	/* An earlier release accepted any provider, and its token may expire.
	 */
	if (dns_api_named(r->provider) == NULL &&
	    (was == NULL || !str_eq(was->name, r->provider)))
		return err_set(
			e, -EINVAL,
			"this provider is not supported, because Lexicon may "
			"change the wrong records there: use one of %s, or "
			"delegate the routes' names to one of them",
			dns_api_names(c->a));
	if (r->zones.count == 0 || r->zones.count > LIST_MAX ||
	    r->replaced.count > LIST_MAX)
		return err_set(e, -EINVAL,
			       "name 1 to %d zones, and at most as many "
			       "addresses to replace",
			       LIST_MAX);
	for (uint32_t i = 0; i < r->zones.count; i++)
		if (!cert_name_is_valid(str_or(r->zones.v[i], "")) ||
		    r->zones.v[i][0] == '*')
			return err_set(e, -EINVAL,
				       "invalid zone %.100s: use a domain in "
				       "lower case, such as example.com",
				       str_or(r->zones.v[i], ""));
	for (uint32_t i = 0; i < r->replaced.count; i++)
		if (!ip_parse(str_or(r->replaced.v[i], ""), &ip) ||
		    !ip_is_v4(&ip))
			return err_set(e, -EINVAL,
				       "%.100s is not an IPv4 address",
				       str_or(r->replaced.v[i], ""));
	return hook_check(c->env->state, &(struct hook){ .image = r->image },
			  e);
}

static void
delete_secret(struct control *c, const struct dns_provider *provider)
{
	const struct content_owner *o =
		keeper_own_secret(c->env->state, provider, c->a);

	if (o != NULL)
		tx_delete(&c->ret->tx, OBJECT_SECRET, o->head.id,
			  o->head.version.index);
}

static void
store(struct control *c, const struct dns_keeper *k)
{
	const struct cluster *from = state_cluster(c->env->state);
	struct cluster *to = object_clone(from);
	struct public_dns d = *public_dns_of(from);

	d.keeper = (struct dns_keeper *)k;
	to->public_dns = model_dup(&public_dns_type, &d, object_arena(to));
	tx_put(&c->ret->tx, to, from->head.version.index);
}

static const char *
create_secret(struct control *c, const struct buf *credentials)
{
	struct content_spec spec = { .data = { (const void *)credentials->p,
					       credentials->len } };
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	spec.name = arena_printf(c->a, "swarm-dns-%.12s", id);
	(void)control_secret_create(OBJECT_SECRET, &spec, c->env->rand_state,
				    &c->ret->tx);
	return spec.name;
}

/* A running check is abandoned, because it has other credentials. */
static void
control_dns_set(struct control *c)
{
	owned(buf_fini) struct buf credentials = { .secret = true };
	struct dns_keeper k = *stored_keeper(c);
	struct dns_provider next;
	struct dns_request r;
	struct err e;

	if (!control_body(c, &dns_request_type, &r))
		return;
	r.image = str_or(r.image, DNS_IMAGE_DEFAULT);
	if (check_request(c, &r, &e) < 0 ||
	    join_credentials(&r.credentials, &credentials, &e) < 0) {
		control_error(c->ret, 400, "%s", e.msg);
		return;
	}
	next = (struct dns_provider){ r.provider,
				      { r.image,
					create_secret(c, &credentials) },
				      r.zones,
				      .replaced = r.replaced };
	delete_secret(c, k.candidate);
	k.candidate = &next;
	k.rejection = NULL;
	if (k.is_checking)
		k.task_id = NULL;
	k.is_checking = false;
	store(c, &k);
	control_propose(
		c, 200,
		arena_printf(c->a, "{\"Secret\":\"%s\"}\n", next.hook.secret));
}

static void
control_dns_remove(struct control *c)
{
	delete_secret(c, stored_keeper(c)->provider);
	delete_secret(c, stored_keeper(c)->candidate);
	store(c, NULL);
	control_propose(c, 200, "{}\n");
}

const struct control_handler public_dns_handlers[] = {
	{ OP_DNS_INSPECT, control_dns_inspect },
	{ OP_DNS_NAMES, control_dns_names },
	{ OP_DNS_SET, control_dns_set },
	{ OP_DNS_REMOVE, control_dns_remove },
	{ 0 },
};
