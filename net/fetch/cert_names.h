/* cert_names.h - which hosts a certificate is for, and for which a CA may
 * issue. host is a DNS name or an IP address. Pure; verifies no signature. */
#ifndef NET_FETCH_CERT_NAMES_H
#define NET_FETCH_CERT_NAMES_H

#include "net/tls/der_cert.h"

/* Returns whether the host is among the alternative names (RFC 5280, 4.2.1.6).
 * The common name does not count (RFC 9525, 2). */
bool cert_names_have(const struct der_cert *c, const char *host);

/* Returns whether name constraints (RFC 5280, 4.2.1.10) allow the host. limits
 * is the extension's value; empty: there are none. Constraints on other kinds
 * of names are ignored, since nothing but the host is believed. */
bool cert_names_allow(struct bytes limits, const char *host);

#endif
