/* server_cert.h - takes the certificates of a web server from BearSSL's engine,
 * lets cert_path.h validate them, and gives the engine the server's key. */
#ifndef NET_FETCH_SERVER_CERT_H
#define NET_FETCH_SERVER_CERT_H

#include "core/base/buf.h"
#include "net/fetch/cert_path.h"

struct server_cert {
	const br_x509_class *vtable; /* must be first: called through it */
	struct cert_path path;
	struct buf der; /* of all that are kept */
	size_t seen;
	br_x509_decoder_context leaf;
	int code; /* of cert_path_check(); 0: not refused */
	struct err why;
};

/* Borrows both. trusted is NULL to accept any certificate. */
void server_cert_init(struct server_cert *c, const struct authorities *trusted,
		      const char *host);
void server_cert_fini(struct server_cert *c); /* also if it is only zeroed */

#endif
