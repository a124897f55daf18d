/* client_use.h - checks what BearSSL does not: that the certificate which a
 * client shows is meant for clients (RFC 5280, 4.2.1.12). */
#ifndef NET_TLS_CLIENT_USE_H
#define NET_TLS_CLIENT_USE_H

#include <bearssl.h>

#include "core/base/buf.h"

/* Lets inner verify the chain, and then checks the first certificate. */
struct client_use {
	const br_x509_class *vtable; /* must be first: called through it */
	const br_x509_class **inner; /* borrowed */
	unsigned count;
	struct buf leaf; /* DER */
};
void client_use_init(struct client_use *c, const br_x509_class **inner);
void client_use_fini(struct client_use *c); /* also if it is only zeroed */

#endif
