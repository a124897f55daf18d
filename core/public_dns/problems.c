/* problems.c - records that lead visitors to no proxy, and names that would do
 * so after the failure of a host. */
#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/model/proxy/route.h"
#include "core/public_dns/hosts.h"
#include "core/public_dns/keeper.h"
#include "core/public_dns/public_dns.h"

static const struct node_object *
node_of(const struct state *s, const struct dns_target *t)
{
	return state_get(s, OBJECT_NODE, str_or(t->node_id, ""));
}

/* A proxy keeps serving while only its daemon is down. */
bool
public_dns_is_dead(const struct state *s, const struct controllers *m,
		   const struct dns_target *t)
{
	const struct node_object *n = node_of(s, t);

	return n == NULL || (n->status.state == NODE_DOWN &&
			     (m == NULL || checks_down_host(m, n->head.id) !=
						   DOWN_HOST_OPEN));
}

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

/* Returns the names of the service's routes that have this record. */
static struct name_list
names_at(const struct dns_target *t, const struct service *s, struct arena *a)
{
	const struct route_specs all = routes_of(s->spec.endpoint);
	struct name_list ret = { 0 };

	for (uint32_t i = 0; all.count > 0 && i < t->names.count; i++) {
		uint32_t k = 0;

		while (k < all.count && !str_eq(all.v[k].host, t->names.v[i]))
			k++;
		if (k < all.count)
			name_list_add(&ret, a, t->names.v[i]);
	}
	return ret;
}

static const char *
fate_of(const struct search *s, const struct dns_target *t)
{
	if (str_empty(t->node_id))
		return "does not point to a host of this cluster, although the "
		       "other records do";
	return arena_printf(s->a, "points to %s, which %s",
			    str_or(t->hostname, t->node_id),
			    node_of(s->env->state, t) != NULL
				    ? "is down"
				    : "was removed from the cluster");
}

static void
describe(const struct search *s, const struct dns_target *t,
	 const struct name_list *names, struct problem *p)
{
	const struct node_object *n = node_of(s->env->state, t);
	const bool is_first = p->record == NULL;

	p->cause = arena_printf(
		s->a, "%s%s%s: the %s record %s %s", str_or(p->cause, ""),
		is_first ? "" : "; ", name_list_text(names, s->a),
		dns_record_type(t->address), t->address, fate_of(s, t));
	p->record =
		is_first ? t->address
			 : arena_printf(s->a, "%s, %s", p->record, t->address);
	if (n == NULL || (!is_first && !str_eq(p->node_id, n->head.id))) {
		p->node_id = NULL;
		p->since = 0;
	} else {
		p->node_id = n->head.id;
		p->since = n->down_since;
	}
}

static bool
find_record_dead(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct public_dns *d =
		public_dns_of(state_cluster(s->env->state));
	bool is_foreign = false, is_automatic = true;

	for (uint32_t i = 0; i < d->targets.count; i++) {
		const struct dns_target *t = &d->targets.v[i];
		struct name_list names;

		if (!public_dns_is_dead(s->env->state, s->env->controllers, t))
			continue;
		names = names_at(t, object, s->a);
		if (names.count == 0)
			continue;
		describe(s, t, &names, ret);
		is_foreign |= node_of(s->env->state, t) == NULL;
		for (uint32_t k = 0; k < t->names.count; k++)
			is_automatic &= is_kept(s->env, t, t->names.v[k]);
	}
	if (ret->record == NULL)
		return false;
	ret->remedy = arena_printf(
		s->a,
		"delete the records of %s at your DNS provider, because most "
		"clients do not try the next address in time%s",
		ret->record,
		is_foreign ? "; if a load balancer has that address, add it to "
			     "--trusted-proxy"
			   : "");
	if (is_automatic)
		ret->remedy =
			"none: the cluster deletes the records of a host "
			"that stays down for 30 seconds; see: swarm dns ls";
	ret->is_routine = is_automatic;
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
