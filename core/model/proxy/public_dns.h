/*
 * public_dns.h - which hosts the public DNS records of the routes point to, as
 * the leader has last seen them (core/public_dns). The addresses of CDNs, load
 * balancers and floating addresses are not stored.
 */
#ifndef CORE_MODEL_PROXY_PUBLIC_DNS_H
#define CORE_MODEL_PROXY_PUBLIC_DNS_H

#include "core/model/hook.h"
#include "core/model/objects.h"

/* A node's label: its addresses on the other side of NAT, with commas. */
#define LABEL_PUBLIC_ADDRESS "swarm.public-address"

/* Clusters store this name, so a new default needs a migration. */
#define DNS_IMAGE_DEFAULT "ghcr.io/dns-lexicon/dns-lexicon:3.25.2"
#define DNS_IMAGE_ARCHITECTURE "x86_64" /* the only one of that image */
#define DNS_TTL_S 60 /* the lowest that most providers accept */

/* An address in A or AAAA records. */
struct dns_target {
	const char *address;
	/* The node that has or last had the address, which may have been
	 * removed. Both are empty for an address that cannot be any node's, in
	 * a name that also points to nodes. */
	const char *node_id, *hostname;
	struct strings names; /* empty while their lookups fail */
};

/* Where the cluster keeps the records; see core/public_dns/keeper.h. */
struct dns_provider {
	const char *name; /* in Lexicon */
	struct hook hook; /* its secret has lines NAME=VALUE */
	struct strings zones;
	struct strings replaced; /* foreign addresses that may be deleted */
	uint64_t checked_zones;	 /* by the check that is under way */
	int64_t checked_at;
};

/* From the best to the worst. */
enum dns_host_state {
	DNS_HOST_SERVING = 1,
	DNS_HOST_FAILING,
	DNS_HOST_LEAVING,
	DNS_HOST_GONE, /* no node has the address any more */
};

struct dns_host {
	const char *address, *node_id;
	int state; /* enum dns_host_state */
	int64_t since;
	bool has_records;     /* among those that the cluster keeps */
	int64_t withdrawn_at; /* when it last lost them all; or 0 */
	uint64_t ttl_s;	      /* the longest of those records */
	bool has_answered;    /* another host has reached this address */
};
struct dns_hosts { /* sorted by address */
	struct dns_host *v;
	uint32_t count;
};

/* A name that had no records of its own before the cluster created them. */
struct dns_created {
	const char *name;
	int64_t unused_since; /* 0: a route has the name */
};

struct dns_keeper {
	/* Either may be NULL. A candidate that passes its check replaces the
	 * provider. */
	struct dns_provider *provider, *candidate;
	const char *rejection; /* of the last candidate */
	struct dns_hosts hosts;
	const char *task_id;
	bool is_checking; /* the task changes no route's record */
	const char *failure;
	uint64_t failures; /* in a row */
	int64_t failed_at;
	LIST_OF(struct dns_created) created;
};

struct public_dns {
	LIST_OF(struct dns_target) targets; /* sorted by address */
	struct dns_keeper *keeper;	    /* or NULL */
};
extern const struct type public_dns_type, dns_keeper_type;

/* Returns an empty record if the cluster has none. */
const struct public_dns *public_dns_of(const struct cluster *c);
/* Returns NULL if no record is known to have the address. */
const struct dns_target *public_dns_target(const struct public_dns *d,
					   const char *address);
/* Returns an empty record if there is none. */
const struct dns_keeper *dns_keeper_of(const struct public_dns *d);
/* Returns NULL if the address is not among the hosts. */
const struct dns_host *dns_host_at(const struct dns_hosts *all,
				   const char *address);
/* Returns until when visitors may be sent to the node by records that the
 * cluster keeps, or by cached copies; or 0. The waits for a long TTL, and for a
 * provider that does not delete them, are limited. */
int64_t dns_node_needed_until(const struct cluster *c, const char *node_id);
/* Returns the provider's longest zone that contains the name, or NULL. provider
 * may be NULL. */
const char *dns_provider_zone(const struct dns_provider *provider,
			      const char *name);
/* Returns "A" or "AAAA". */
const char *dns_record_type(const char *address);

#endif
