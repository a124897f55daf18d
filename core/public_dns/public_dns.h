/*
 * public_dns.h - compares the DNS records of the routes' public names with the
 * hosts. Most clients wait for a minute or more before they try a name's next
 * address, so a record of a dead host is an outage for its share of visitors.
 *
 * The nodes report their addresses. The leader looks up each name regularly
 * (lookups.h), finds the hosts that the records point to (targets.h), and
 * stores that in the tables. So a new leader still knows whose address a record
 * has after that host has died or was removed. With a DNS provider's
 * credentials, the leader also corrects the records (keeper.h).
 */
#ifndef CORE_PUBLIC_DNS_PUBLIC_DNS_H
#define CORE_PUBLIC_DNS_PUBLIC_DNS_H

#include "core/api/feature_node.h"
#include "core/api/problems/checklist.h"
#include "core/model/proxy/public_dns.h"
#include "core/public_dns/lookups.h"

#define HOST_ADDRESSES_MAX 64

/* The report of a node. */
struct host_addresses {
	struct strings all;
};

extern const struct feature public_dns_feature;
extern const struct control_handler public_dns_handlers[];
extern const struct finder public_dns_problems[];
extern const struct checklist_item public_dns_checklist[];

const struct lookups *public_dns_lookups(const struct controllers *m);

#endif
