/* ip_cert.h - checks what BearSSL does not: certificates of servers that have
 * no name, only an IP address, and what a certificate may be used for. */
#ifndef NET_TLS_IP_CERT_H
#define NET_TLS_IP_CERT_H

#include <bearssl.h>

#include "core/base/buf.h"
#include "core/base/ip.h"
#include "core/codec/type.h"

/* Returns whether a certificate, as DER, has the address among its alternative
 * names (RFC 5280, 4.2.1.6). Does not verify it. */
bool cert_names_ip(struct bytes der, const struct ip *ip);
/* Returns whether a client may show it (RFC 5280, 4.2.1.12). */
bool cert_is_for_clients(struct bytes der);

/* Lets inner verify the chain, and then checks the first certificate. */
struct ip_cert {
	const br_x509_class *vtable; /* must be first: called through it */
	const br_x509_class **inner; /* borrowed */
	bool of_client;
	struct ip ip;
	unsigned count;
	struct buf leaf; /* DER */
};
/* ip is the server's; NULL: the certificate is a client's. */
void ip_cert_init(struct ip_cert *c, const br_x509_class **inner,
		  const struct ip *ip);
void ip_cert_fini(struct ip_cert *c); /* also if it is only zeroed */

#endif
