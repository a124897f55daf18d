/* external.h - carries out a TRUST_SIGN for an external CA, in the confined
 * process "swarm external-ca". */
#ifndef NET_DAEMON_CERTS_EXTERNAL_H
#define NET_DAEMON_CERTS_EXTERNAL_H

#include "core/node/member/identity_trust.h"

#define EXTERNAL_CA_LIMIT_S 5

struct daemon;

/* The parts of struct trust_order and trust_report that the process uses. */
extern const struct type external_order_type, external_report_type;

void external_ca_start(struct daemon *d, const struct trust_order *o);

#endif
