/* updates.c - see updates.h. */
#include "core/public_dns/updates.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/public_dns/created.h"
#include "core/public_dns/hosts.h"

static bool
is_a_record(const char *address)
{
	return str_eq(dns_record_type(address), "A");
}

static const char *
address_obstacle(const struct update_basis *b, const char *address)
{
	const struct dns_target *t = public_dns_target(
		public_dns_of(state_cluster(b->m->state)), address);
	const bool is_own = t != NULL && !str_empty(t->node_id);

	if (!is_a_record(address))
		return is_own ? NULL
			      : arena_printf(b->a,
					     "its AAAA record %s is not a "
					     "host's: delete it",
					     address);
	if (dns_host_at(b->hosts, address) != NULL ||
	    strings_has(&b->provider->replaced, address))
		return NULL;
	if (is_own)
		return arena_printf(b->a,
				    "%s is not the public address of %s; to "
				    "declare it: swarm node update "
				    "--label-add " LABEL_PUBLIC_ADDRESS
				    "=%s %s",
				    address, t->hostname, address, t->hostname);
	return arena_printf(b->a,
			    "%s is not a host's address; to take the name "
			    "over, pass --replace %s",
			    address, address);
}

static const char *
obstacle_of(const struct update_basis *b, const struct dns_lookup_result *r)
{
	const char *ret = NULL;

	if (!strings_has(&b->provider->zones, r->zone))
		return arena_printf(b->a, "the cluster does not keep zone %s",
				    r->zone);
	if (r->is_alias)
		return "it is an alias (CNAME)";
	for (uint32_t i = 0; ret == NULL && i < r->addresses.count; i++)
		ret = address_obstacle(b, r->addresses.v[i]);
	return ret;
}

/* A proxy keeps serving while only its daemon is down. */
static bool
loses_records(const struct update_basis *b, const struct dns_host *h)
{
	if (h == NULL || h->state != DNS_HOST_FAILING)
		return h == NULL || h->state != DNS_HOST_SERVING;
	return llabs(b->now_ns - h->since) >= HOST_REMOVE_NS &&
	       checks_down_host(b->m, h->node_id) != DOWN_HOST_OPEN;
}

/* A name without a working record cannot wait for a host to prove itself. */
static void
add_hosts(const struct update_basis *b, const struct strings *listed,
	  uint32_t staying, struct lexicon_change *c)
{
	const bool is_urgent = c->keep.count == 0;

	for (uint32_t i = 0; i < b->hosts->count; i++) {
		const struct dns_host *h = &b->hosts->v[i];

		if (h->state != DNS_HOST_SERVING ||
		    strings_has(listed, h->address) ||
		    (!is_urgent && llabs(b->now_ns - h->since) < HOST_ADD_NS) ||
		    (c->keep.count > 0 &&
		     staying + c->add.count >= NAME_RECORDS_MAX))
			continue;
		*array_push(&c->add, b->a) = h->address;
		*array_push(&c->keep, b->a) = h->address;
	}
}

static struct lexicon_change
records_of(const struct update_basis *b, const char *name,
	   const struct strings *listed)
{
	struct lexicon_change ret = { "A", .name = name };
	uint32_t staying = 0;

	for (uint32_t i = 0; i < listed->count; i++) {
		const struct dns_host *h = dns_host_at(b->hosts, listed->v[i]);

		if (!is_a_record(listed->v[i]))
			continue;
		if (loses_records(b, h))
			*array_push(&ret.remove, b->a) = listed->v[i];
		else
			staying++;
		if (h != NULL && h->state == DNS_HOST_SERVING)
			*array_push(&ret.keep, b->a) = listed->v[i];
	}
	add_hosts(b, listed, staying, &ret);
	if (ret.keep.count == 0)
		ret.remove.count = 0;
	return ret;
}

struct strings
update_a_records(const struct dns_lookup_result *r, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < r->addresses.count; i++)
		if (is_a_record(r->addresses.v[i]))
			*array_push(&ret, a) = r->addresses.v[i];
	return ret;
}

struct name_update
update_of_name(const struct update_basis *b, const struct lookup *x)
{
	struct name_update ret = { 0 };

	if (x->answer == NULL || str_empty(x->answer->zone))
		return (struct name_update){
			x->ended_ms == 0
				? "it has not been looked up yet"
				: "the leader gets no answer from the name "
				  "servers of its zone",
			.is_unknown = true
		};
	ret.obstacle = obstacle_of(b, x->answer);
	if (ret.obstacle == NULL && x->answer->addresses.count == 0 &&
	    x->foreign_at != 0 &&
	    llabs(b->now_ns - x->foreign_at) < NAME_FOREIGN_NS)
		ret.obstacle = "it pointed elsewhere a few minutes ago; if it "
			       "stays empty, it gets the hosts' addresses";
	if (ret.obstacle != NULL)
		return ret;
	if (x->has_route ||
	    !created_has_expired(b->m->state, x->request.name, b->now_ns))
		ret.records =
			records_of(b, x->request.name, &x->answer->addresses);
	else if (!x->answer->is_covered)
		ret.records = (struct lexicon_change){
			"A", x->request.name,
			.remove = update_a_records(x->answer, b->a)
		};
	return ret;
}

bool
update_is_needed(const struct name_update *c)
{
	return c->records.add.count + c->records.remove.count > 0;
}
