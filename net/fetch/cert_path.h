/*
 * cert_path.h - decides whether the certificates that a web server sends lead
 * to a trusted authority (RFC 5280, 6). They may come in any order, twice, and
 * with others among them, as Go allows. BearSSL's own verifier needs the exact
 * path, and knows neither name constraints nor extended key usages. Pure.
 */
#ifndef NET_FETCH_CERT_PATH_H
#define NET_FETCH_CERT_PATH_H

#include "net/tls/authorities.h"

#define CERT_PATH_SENT_MAX 12

struct cert_path {
	struct bytes sent[CERT_PATH_SENT_MAX]; /* DER; the server's own first */
	size_t count;
	const struct authorities *trusted;
	const char *host; /* a DNS name or an IP address */
	int64_t now_ns;	  /* wall clock */
};

/*
 * Fails with a clause about "its certificate", and with
 * - -ENOKEY if no trusted authority issued it;
 * - -ENOTSUP if BearSSL does not support its algorithm;
 * - -EACCES if it is not acceptable for another reason.
 */
int cert_path_check(const struct cert_path *p, struct err *e);

#endif
