/*
 * own_ca.h - the name constraints of the cluster's own CA, which keep its root
 * from vouching for other people's sites.
 *
 * A root permits the local domains and the private addresses, and the names
 * that are due when it signs its first real certificate. From then on,
 * computers may trust it, so only "swarm cert add" extends it. The extended
 * root has the same key and subject: earlier copies stay valid for their names.
 */
#ifndef CORE_CERT_OWN_CA_H
#define CORE_CERT_OWN_CA_H

#include "core/state/state.h"

/* Returns whether a certificate for the name needs an extended root. */
bool own_ca_excludes(const struct state *s, const char *name);
/* Fails with -EINVAL if the service would need such a certificate. */
int own_ca_check_service(const struct state *s, const struct service_spec *spec,
			 int64_t now_ns, struct err *e);

#endif
