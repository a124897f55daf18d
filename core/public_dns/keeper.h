/*
 * keeper.h - keeps the routes' A records at the user's DNS provider.
 *
 * 1. New credentials are only a candidate until a TXT record could be created
 *    and deleted with them in each zone, and the provider lists the same
 *    addresses as the zone's servers. The first part is repeated daily.
 * 2. A change (updates.h) starts only after a lookup of the last few seconds,
 *    and counts as done only when a later lookup shows it.
 * 3. One task runs at a time. Its ID is in the tables, so a new leader does not
 *    overlap it. Each name has its own pause after a failure.
 */
#ifndef CORE_PUBLIC_DNS_KEEPER_H
#define CORE_PUBLIC_DNS_KEEPER_H

#include "core/model/proxy/public_dns.h"
#include "core/public_dns/lookups.h"

/* After this many attempts at the same change, the name has a problem. */
#define KEEPER_TRIES_MAX 3

/* Changes k, a copy of the stored record in p's arena. */
void keeper_step(struct controllers *m, struct plan *p, struct lookups *l,
		 struct dns_keeper *k);

/* Returns the secret with the provider's credentials, unless a service has come
 * to use it too; or NULL. provider may be NULL. */
const struct content_owner *
keeper_own_secret(const struct state *s, const struct dns_provider *provider,
		  struct arena *a);

#endif
