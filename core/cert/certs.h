/*
 * certs.h - the leader's controller that gets and renews the certificates that
 * services use, from an ACME server or from the cluster's own CA.
 *
 * 1. A key is in the tables before a CA learns of it, and an order before it is
 *    finalized. So a new leader goes on with the order, and gets the same
 *    certificate.
 * 2. The CA is told of a challenge only when the proxies, or the servers of the
 *    zone, have it. If that cannot be seen from here, it is told later anyway.
 * 3. Waiting times are in the tables, so a change of leader does not skip them.
 * 4. A pair is only ever replaced by a new one. One from ACME stays until it
 *    expires, even if nothing uses it.
 * 5. Between its attempts, the leader watches a name that the CA could not
 *    validate. That costs no request to the CA, and no write.
 */
#ifndef CORE_CERT_CERTS_H
#define CORE_CERT_CERTS_H

#include "core/api/feature_node.h"

extern const struct feature cert_feature;
extern const struct control_handler cert_handlers[];
extern const struct finder cert_problems[];

#endif
