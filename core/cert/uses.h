/* uses.h - which certificates the routes and mounts of the services need. */
#ifndef CORE_CERT_USES_H
#define CORE_CERT_USES_H

#include "core/base/map.h"
#include "core/cert/settings.h"
#include "core/manager/cert_find.h"

struct cert_use {
	const char *name; /* of the certificate, which may not exist yet */
	/* If its hosts disagree, the precedence is USER, then ACME, then
	 * INTERNAL. */
	enum cert_source source;
	struct strings services;
};

/* Valid until the tables change. */
struct cert_uses {
	struct cert_finder finder;
	struct acme_settings settings;
	struct map index;
	LIST_OF(struct cert_use *) all;
};

struct cert_uses cert_uses(const struct state *s, int64_t now_ns,
			   struct arena *a);
void cert_uses_fini(struct cert_uses *u);
/* Returns NULL if no service uses c. */
const struct cert_use *cert_use_of(const struct cert_uses *u,
				   const struct site_cert *c);
/* Returns when the cluster begins to get certificates for the hosts of a
 * user's pair, in wall ns. */
int64_t cert_relieved_at(const struct key_pair *p);

#endif
