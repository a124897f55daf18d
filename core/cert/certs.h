/*
 * certs.h - the leader's controller that gets and renews the certificates that
 * services use, from an ACME server or from the cluster's own CA.
 *
 * 1. A key is stored in the tables before a CA sees it, and an order before it
 *    is finalized. A new leader therefore continues the order, and gets the
 *    same certificate.
 * 2. The CA is asked to validate a challenge only once the proxies or the
 *    zone's DNS servers serve it. If that cannot be verified from here, the CA
 *    is asked after a delay anyway.
 * 3. Waiting times are in the tables, so a change of leader does not skip them.
 * 4. A key pair stays until a new one replaces it. A pair from ACME is kept
 *    until it expires, even if nothing uses it.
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
