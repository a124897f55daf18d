/*
 * created.h - the names whose records the cluster has created. Those records
 * are deleted once no route has used the name for an hour. That delay keeps
 * "down" and "up" from leaving a gap that resolvers would cache. Records that
 * existed before, and names that a user has pointed elsewhere, always stay.
 */
#ifndef CORE_PUBLIC_DNS_CREATED_H
#define CORE_PUBLIC_DNS_CREATED_H

#include "core/model/proxy/public_dns.h"
#include "core/public_dns/lookups.h"

#define CREATED_UNUSED_NS (3600 * NS_PER_S)

/* Call this when a change of the name starts. k is in p's arena. */
void created_note(struct plan *p, struct dns_keeper *k, const struct lookup *x);
/* Notes which names have a route, and forgets those that need no removal. */
void created_follow(struct plan *p, struct dns_keeper *k,
		    const struct lookups *l);
bool created_has_expired(const struct state *s, const char *name,
			 int64_t now_ns);

#endif
