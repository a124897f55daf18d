/* settings.h - how the cluster uses ACME: its labels, and the secrets and the
 * config that they name. */
#ifndef CORE_CERT_SETTINGS_H
#define CORE_CERT_SETTINGS_H

#include "core/model/cert_labels.h"
#include "core/model/proxy/public_dns.h"
#include "core/state/state.h"

struct acme_settings {
	const char *url, *email, *profile;
	const char *ca; /* PEM; or empty */
	const char *eab_id, *eab_key;
	struct hook hook;
	struct strings hook_zones;
	const struct dns_provider *provider; /* or NULL */
	uint64_t fingerprint; /* changes whenever a setting changes */
	const char *trouble;  /* why they cannot be used; or NULL */
};

/* The result points into labels and a. Secrets are copied into a. */
struct acme_settings acme_settings(const struct state *s,
				   const struct kvs *labels, struct arena *a);

/* Returns whether the name is always proved by DNS-01. */
bool acme_uses_hook(const struct acme_settings *s, const char *name);
/* Returns whether the cluster's DNS provider can do that instead of HTTP-01. */
bool acme_may_use_provider(const struct acme_settings *s, const char *name);
/* Returns whether DNS-01 uses the user's own hook, and not that provider. */
bool acme_uses_own_hook(const struct acme_settings *s, const char *name);
/* Returns why an order for the name cannot succeed, or NULL. */
const char *acme_obstacle(const struct acme_settings *s, const char *name);

#endif
