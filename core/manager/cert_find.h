/* cert_find.h - which certificate serves a host name. */
#ifndef CORE_MANAGER_CERT_FIND_H
#define CORE_MANAGER_CERT_FIND_H

#include "core/base/map.h"
#include "core/model/cert.h"
#include "core/state/state.h"

/* For any number of look-ups, until the tables change. */
struct cert_finder {
	const struct state *state;
	struct arena *a;
	int64_t now_ns;
	LIST_OF(const void *) of_users; /* see cert_has_users_pair() */
	const struct map *by_name; /* instead of state, on a proxy's node */
};
struct cert_finder cert_finder(const struct state *s, int64_t now_ns,
			       struct arena *a);

/* In all of these, host is in lower case, and the result may be NULL. */

/* Returns the user-supplied certificate for the host. If there are several,
 * returns the one that expires last. A certificate added under the host's own
 * name takes precedence over a wildcard. */
const struct site_cert *cert_of_user(const struct cert_finder *f,
				     const char *host);
/*
 * Returns the certificate that the cluster should keep valid for the host:
 * - A wildcard that source has issued, or that the user has asked an ACME
 *   server for. A wildcard from a staging server does not take precedence over
 *   another pair.
 * - Otherwise the one that is named like the host. It may have no pair yet.
 */
const struct site_cert *cert_of_cluster(const struct cert_finder *f,
					const char *host,
					enum cert_source source);
/*
 * Returns the certificate to serve now. That is the first of the above that is
 * valid, and not about to expire. Otherwise it is the last to expire, then one
 * from a staging server, then one without a pair.
 */
const struct site_cert *cert_best(const struct cert_finder *f, const char *host,
				  enum cert_source source);
enum cert_source cert_source_of_route(const struct route_spec *r);
const struct site_cert *cert_of_route(const struct cert_finder *f,
				      const struct route_spec *r);

/* A time in which cert_best() does not change, in wall ns. */
struct cert_period {
	int64_t from, until; /* until is not within it */
};
#define CERT_ALWAYS ((struct cert_period){ 0, INT64_MAX })
/* Shortens p, which contains now_ns, as far as c demands. */
void cert_narrow(struct cert_period *p, const struct site_cert *c,
		 int64_t now_ns);

#endif
