/* insecure.h - the hosts that may speak plain HTTP, or HTTPS with any
 * certificate: this host, and those that the user listed. */
#ifndef NET_FETCH_INSECURE_H
#define NET_FETCH_INSECURE_H

#include "net/fetch/conn.h"

/*
 * Returns whether list has the host: as HOST, which means port 80 and 443, as
 * HOST:PORT, or with one of its addresses as a CIDR block.
 */
bool insecure_lists(const struct strings *list, const struct url *u,
		    const struct ip *ips, size_t ip_count);
/* The same for s->insecure, and true for this host; false if s->insecure is
 * NULL. Resolves the name if the list has CIDR blocks. */
bool insecure_has(const struct dial_config *s, const struct url *u);
/* Fails with -EINVAL if an element of the list is no host or CIDR block. */
int insecure_check(const struct strings *list, struct err *e);

#endif
