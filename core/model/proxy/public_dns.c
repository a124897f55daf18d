/* public_dns.c - see public_dns.h. */
#include "core/model/proxy/public_dns.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"

#define CACHE_MARGIN_S 5
#define TTL_AWAITED_MAX_S 300 /* the default of many providers */
#define WITHDRAWAL_NS (300 * NS_PER_S)

NAMES(dns_host_state, "serving", "failing", "leaving", "gone");

/* clang-format off */
#define THIS struct dns_target
LOCAL_TYPE(dns_target, "DNSTarget",
	STRING(address, "Address", 1, 0),
	STRING(node_id, "NodeID", 2, 0),
	STRING(hostname, "Hostname", 3, 0),
	STRINGS(names, "Names", 4, 0));
#undef THIS

#define THIS struct dns_provider
LOCAL_TYPE(dns_provider, "DNSProvider",
	STRING(name, "Name", 1, 0),
	STRUCT(hook, "Hook", 2, 0, hook),
	STRINGS(zones, "Zones", 3, 0),
	STRINGS(replaced, "Replace", 4, 0),
	U64(checked_zones, "CheckedZones", 5, 0),
	TIME(checked_at, "CheckedAt", 6, 0));
#undef THIS

#define THIS struct dns_host
LOCAL_TYPE(dns_host, "DNSHost",
	STRING(address, "Address", 1, 0),
	STRING(node_id, "NodeID", 2, 0),
	ENUM(state, "State", 3, 0, dns_host_state),
	TIME(since, "Since", 4, 0),
	BOOL(has_records, "HasRecords", 5, 0),
	TIME(withdrawn_at, "WithdrawnAt", 6, 0),
	U64(ttl_s, "TTL", 7, 0),
	BOOL(has_answered, "HasAnswered", 8, OMIT));
#undef THIS

#define THIS struct dns_created
LOCAL_TYPE(dns_created, "DNSCreated",
	STRING(name, "Name", 1, 0),
	TIME(unused_since, "UnusedSince", 2, 0));
#undef THIS

#define THIS struct dns_keeper
TYPE(dns_keeper, "DNSKeeper",
	PTR(provider, "Provider", 1, 0, dns_provider),
	PTR(candidate, "Candidate", 2, 0, dns_provider),
	STRING(rejection, "Rejection", 3, 0),
	LIST(hosts, "Hosts", 4, 0, dns_host),
	STRING(task_id, "TaskID", 5, 0),
	BOOL(is_checking, "IsChecking", 6, 0),
	STRING(failure, "Failure", 7, 0),
	U64(failures, "Failures", 8, 0),
	TIME(failed_at, "FailedAt", 9, 0),
	LIST(created, "Created", 10, OMIT | SINCE(RELEASE_0_8), dns_created));
#undef THIS

#define THIS struct public_dns
TYPE(public_dns, "PublicDNS",
	LIST(targets, "Targets", 1, 0, dns_target),
	PTR(keeper, "Keeper", 2, 0, dns_keeper));
#undef THIS
/* clang-format on */

const struct public_dns *
public_dns_of(const struct cluster *c)
{
	static const struct public_dns none;

	return c != NULL && c->public_dns != NULL ? c->public_dns : &none;
}

const struct dns_target *
public_dns_target(const struct public_dns *d, const char *address)
{
	for (uint32_t i = 0; i < d->targets.count; i++)
		if (str_eq(d->targets.v[i].address, address))
			return &d->targets.v[i];
	return NULL;
}

const char *
dns_record_type(const char *address)
{
	return strchr(address, ':') != NULL ? "AAAA" : "A";
}

const struct dns_keeper *
dns_keeper_of(const struct public_dns *d)
{
	static const struct dns_keeper none;

	return d->keeper ?: &none;
}

const struct dns_host *
dns_host_at(const struct dns_hosts *all, const char *address)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].address, address))
			return &all->v[i];
	return NULL;
}

static int64_t
cached_ns(const struct dns_host *h)
{
	const uint64_t ttl_s =
		min_u64(max_u64(h->ttl_s, DNS_TTL_S), TTL_AWAITED_MAX_S);

	return (int64_t)(ttl_s + CACHE_MARGIN_S) * NS_PER_S;
}

int64_t
dns_node_needed_until(const struct cluster *c, const char *node_id)
{
	const struct dns_hosts *all = &dns_keeper_of(public_dns_of(c))->hosts;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct dns_host *h = &all->v[i];

		if (!str_eq(h->node_id, node_id))
			continue;
		if (!h->has_records)
			return h->withdrawn_at != 0
				       ? h->withdrawn_at + cached_ns(h)
				       : 0;
		return h->state == DNS_HOST_LEAVING ? h->since + WITHDRAWAL_NS
						    : INT64_MAX;
	}
	return 0;
}

const char *
dns_provider_zone(const struct dns_provider *provider, const char *name)
{
	for (const char *dot; provider != NULL; name = dot + 1) {
		if (strings_has(&provider->zones, name))
			return name;
		dot = strchr(name, '.');
		if (dot == NULL)
			break;
	}
	return NULL;
}
