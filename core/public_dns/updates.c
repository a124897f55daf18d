/* updates.c - see updates.h. */
#include "core/public_dns/updates.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/verdict/verdict.h"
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

/* h may be NULL. */
static enum address_state
verdict_on(const struct update_basis *b, const struct dns_host *h)
{
	const struct survey v = { b->m->state, b->m, b->now, .a = b->a };
	const struct node_object *n =
		h != NULL ? state_get(v.state, OBJECT_NODE,
				      str_or(h->node_id, ""))
			  : NULL;

	return n != NULL ? address_verdict(&v, n, h->address).state
			 : ADDRESS_DEAD;
}

static bool
has_lasted(const struct update_basis *b, const struct dns_host *h, int64_t ns)
{
	return llabs(b->now.wall_ns - h->since) >= ns;
}

static bool
loses_records(const struct update_basis *b, const struct dns_host *h)
{
	if (h == NULL || h->state != DNS_HOST_FAILING)
		return h == NULL || h->state != DNS_HOST_SERVING;
	return has_lasted(b, h, HOST_REMOVE_NS) &&
	       (h->has_answered || verdict_on(b, h) != ADDRESS_UNREACHABLE);
}

static bool
can_serve(const struct update_basis *b, const struct dns_host *h)
{
	return h != NULL && h->state == DNS_HOST_SERVING &&
	       (b->is_preview || verdict_on(b, h) != ADDRESS_UNDECIDED);
}

/* The records that a name has now. */
struct listing {
	const struct strings *addresses;
	uint32_t staying;
	bool is_proved;	   /* one has answered a probe, and still has a proxy */
	bool is_undecided; /* one may turn out to serve */
};

/* A name without a working record cannot wait for a host to prove itself. */
static void
add_hosts(const struct update_basis *b, const struct listing *l,
	  struct lexicon_change *c)
{
	const bool is_urgent = c->keep.count == 0 && !l->is_undecided;

	for (uint32_t i = 0; i < b->hosts->count; i++) {
		const struct dns_host *h = &b->hosts->v[i];

		if (strings_has(l->addresses, h->address) ||
		    (!is_urgent && !has_lasted(b, h, HOST_ADD_NS)) ||
		    (l->is_proved && !h->has_answered) ||
		    (c->keep.count > 0 &&
		     l->staying + c->add.count >= NAME_RECORDS_MAX) ||
		    !can_serve(b, h))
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
	struct listing l = { .addresses = listed };

	for (uint32_t i = 0; i < listed->count; i++) {
		const struct dns_host *h = dns_host_at(b->hosts, listed->v[i]);
		const enum address_state state = verdict_on(b, h);

		if (!is_a_record(listed->v[i]))
			continue;
		if (loses_records(b, h))
			*array_push(&ret.remove, b->a) = listed->v[i];
		else
			l.staying++;
		if (can_serve(b, h))
			*array_push(&ret.keep, b->a) = listed->v[i];
		l.is_undecided |= state == ADDRESS_UNDECIDED;
		l.is_proved |=
			!b->is_preview && h != NULL && h->has_answered &&
			(state == ADDRESS_SERVES || state == ADDRESS_OUTDATED);
	}
	add_hosts(b, &l, &ret);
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
	    llabs(b->now.wall_ns - x->foreign_at) < NAME_FOREIGN_NS)
		ret.obstacle = "it pointed elsewhere a few minutes ago; if it "
			       "stays empty, it gets the hosts' addresses";
	if (ret.obstacle != NULL)
		return ret;
	if (x->has_route ||
	    !created_has_expired(b->m->state, x->request.name, b->now.wall_ns))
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
