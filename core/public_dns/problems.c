/* problems.c - records that lead visitors to no proxy, and names that would do
 * so after the failure of a host. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/proxy/route.h"
#include "core/public_dns/hosts.h"
#include "core/public_dns/keeper.h"
#include "core/public_dns/public_dns.h"

/* Returns whether the cluster would delete the name's record t. */
static bool
is_kept(const struct control_env *env, const struct dns_target *t,
	const char *name)
{
	const struct lookup *x =
		env->controllers != NULL
			? lookups_find(public_dns_lookups(env->controllers),
				       name)
			: NULL;

	return x != NULL && x->is_kept &&
	       str_eq(dns_record_type(t->address), "A");
}

/* The routes of a service that fail at one address. */
struct dead_record {
	struct address_verdict verdict;
	struct strings names;
};
struct dead_records {
	struct dead_record *v;
	uint32_t count;
};

static void
add_dead(struct dead_records *all, struct address_verdict x, const char *name,
	 struct arena *a)
{
	uint32_t i = 0;

	while (i < all->count && !str_eq(all->v[i].verdict.address, x.address))
		i++;
	if (i == all->count)
		*array_push(all, a) = (struct dead_record){ .verdict = x };
	strings_add(&all->v[i].names, a, name);
}

/* A doubted address has a problem of its host, and deleting it may not help. */
static struct dead_records
find_dead(const struct search *s, const struct service *service)
{
	const struct survey v = { s->env->state, s->env->controllers,
				  s->env->now, .a = s->a };
	const struct route_specs routes = routes_of(service->spec.endpoint);
	struct dead_records ret = { 0 };

	for (uint32_t i = 0; i < routes.count; i++) {
		const struct address_verdicts all =
			record_verdicts(&v, service, &routes.v[i]);

		for (uint32_t k = 0; k < all.count; k++)
			if (!all.v[k].serves &&
			    all.v[k].state != ADDRESS_DOUBTED &&
			    all.v[k].state != ADDRESS_STARTING)
				add_dead(&ret, all.v[k], routes.v[i].host,
					 s->a);
	}
	return ret;
}

static void
describe(const struct search *s, const struct dead_record *x, struct problem *p)
{
	const struct node_object *n = x->verdict.node;
	const bool is_first = p->record == NULL;
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < x->names.count; i++)
		name_list_add(&names, s->a, x->names.v[i]);
	p->cause = arena_printf(s->a, "%s%s%s: %s", str_or(p->cause, ""),
				is_first ? "" : "; ",
				name_list_text(&names, s->a), x->verdict.why);
	p->record = is_first ? x->verdict.address
			     : arena_printf(s->a, "%s, %s", p->record,
					    x->verdict.address);
	if (n == NULL || (!is_first && !str_eq(p->node_id, n->head.id))) {
		p->node_id = NULL;
		p->since = 0;
	} else {
		p->node_id = n->head.id;
		p->since = n->down_since;
	}
}

/* Returns whether the cluster is going to delete the record: see updates.h. */
static bool
is_automatic(const struct search *s, const struct dead_record *x)
{
	const struct public_dns *d =
		public_dns_of(state_cluster(s->env->state));
	const struct dns_target *t = public_dns_target(d, x->verdict.address);
	const struct dns_host *h =
		dns_host_at(&dns_keeper_of(d)->hosts, t->address);

	for (uint32_t i = 0; i < t->names.count; i++)
		if (!is_kept(s->env, t, t->names.v[i]))
			return false;
	return x->verdict.state != ADDRESS_UNREACHABLE ||
	       (h != NULL && h->has_answered);
}

static bool
find_record_dead(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct dead_records all = find_dead(s, object);
	bool is_foreign = false, is_unreachable = false;

	if (all.count == 0)
		return false;
	ret->is_routine = true;
	for (const struct dead_record *x = all.v; x < all.v + all.count; x++) {
		describe(s, x, ret);
		is_foreign |= x->verdict.node == NULL;
		is_unreachable |= x->verdict.state == ADDRESS_UNREACHABLE;
		ret->is_routine &= is_automatic(s, x);
	}
	ret->remedy = arena_printf(
		s->a,
		"%sdelete the records of %s at your DNS provider, because most "
		"clients do not try the next address in time%s",
		is_unreachable
			? "open ports 80 and 443 in the firewalls of the "
			  "host and its provider; or "
			: "",
		ret->record,
		is_foreign ? "; if a load balancer has that address, add it to "
			     "--trusted-proxy"
			   : "");
	if (ret->is_routine)
		ret->remedy = "none: the cluster deletes the records of a host "
			      "that fails for 30 seconds; see: swarm dns ls";
	return true;
}

/* Returns why the cluster cannot keep the name's records, or NULL. */
static const char *
trouble_of(const struct dns_keeper *k, const struct lookup *x)
{
	if (dns_provider_zone(k->provider, x->request.name) == NULL)
		return NULL;
	if (x->answer != NULL ? str_empty(x->answer->zone)
			      : x->failures >= LOOKUP_FAILURES_MAX)
		return "the leader gets no answer from the name servers of its "
		       "zone";
	if (x->is_kept && k->hosts.count == 0)
		return NO_PUBLIC_HOST;
	return x->tries >= KEEPER_TRIES_MAX ? "the name servers of its zone do "
					      "not show the cluster's changes"
					    : NULL;
}

static bool
find_update_failing(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct dns_keeper *k = dns_keeper_of(public_dns_of(object));
	const struct lookups *l;

	if (k->provider == NULL || s->env->controllers == NULL)
		return false;
	l = public_dns_lookups(s->env->controllers);
	ret->cause = k->failure;
	for (uint32_t i = 0; str_empty(ret->cause) && i < l->all.count; i++)
		if (trouble_of(k, &l->all.v[i]) != NULL)
			ret->cause = arena_printf(s->a, "%s: %s",
						  l->all.v[i].request.name,
						  trouble_of(k, &l->all.v[i]));
	ret->remedy = arena_printf(
		s->a,
		"fix the cause; the cluster retries automatically, and "
		"existing records stay; to change the credentials: swarm dns "
		"set --credentials FILE %s",
		k->provider->name);
	return !str_empty(ret->cause);
}

const struct finder public_dns_problems[] = {
	{ 248, PROBLEM_RECORD_DEAD, OBJECT_SERVICE, find_record_dead },
	{ 249, "dns-update-failing", OBJECT_CLUSTER, find_update_failing },
	{ 0 },
};

static bool
has_long_ttls(const struct audit *au, struct unmet_item *ret)
{
	const struct lookups *l = public_dns_lookups(au->env->controllers);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < l->all.count; i++)
		if (l->all.v[i].is_kept && l->all.v[i].answer != NULL &&
		    l->all.v[i].answer->ttl_s > DNS_TTL_S)
			checklist_add(au, &names, l->all.v[i].request.name);
	ret->text = arena_printf(au->a,
				 "%s DNS records with a long TTL: if a host "
				 "fails, its share of the visitors fails until "
				 "that has passed",
				 checklist_subject(au, "name", &names));
	ret->remedy = "lower the TTL to " TEXT_OF(
		DNS_TTL_S) " seconds at your DNS provider";
	return names.count > 0;
}

/* With a single host, the item "managers" is unmet. */
static bool
is_missing_entry(const struct audit *au, struct unmet_item *ret)
{
	const struct public_dns *d =
		public_dns_of(state_cluster(au->env->state));
	struct strings names = { 0 };

	for (uint32_t i = 0; i < d->targets.count; i++)
		for (uint32_t k = 0; k < d->targets.v[i].names.count; k++)
			if (!is_kept(au->env, &d->targets.v[i],
				     d->targets.v[i].names.v[k]))
				checklist_add(au, &names,
					      d->targets.v[i].names.v[k]);
	ret->text = arena_printf(au->a,
				 "%s DNS records that point directly to hosts: "
				 "if a host fails, its share of the visitors "
				 "fails until you delete its record",
				 checklist_subject(au, "name", &names));
	ret->remedy =
		dns_keeper_of(d)->provider != NULL
			? "delete any AAAA records, and see why the cluster "
			  "does not keep the others: swarm dns ls"
			: "swarm dns set --credentials FILE PROVIDER; or "
			  "point the records to a load balancer or a "
			  "floating address";
	return state_count(au->env->state, OBJECT_NODE) > 1 &&
	       (names.count > 0 ||
		(au->env->controllers != NULL && has_long_ttls(au, ret)));
}

const struct checklist_item public_dns_checklist[] = {
	{ 17, "visitors", is_missing_entry },
	{ 0 },
};
