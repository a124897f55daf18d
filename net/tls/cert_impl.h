/* cert_impl.h - certificate functions shared within net/tls. */
#ifndef NET_TLS_CERT_IMPL_H
#define NET_TLS_CERT_IMPL_H

#include <bearssl.h>

#include "net/tls/cert.h"
#include "net/tls/der_cert.h"

/* The result points into k. */
br_ec_private_key cert_key_private(const struct cert_key *k);
void cert_key_point(const struct cert_key *k, uint8_t ret[DER_POINT_LEN]);
/* Appends the DER of an ECDSA signature of the len bytes at p, with the
 * deterministic nonce of RFC 6979. */
void cert_key_sign(const struct cert_key *k, const void *p, size_t len,
		   struct buf *out);

/*
 * Reads the next certificate of *at and advances *at past it. Overwrites der,
 * which *ret points into. Returns 1 if it found one, 0 at the end, or -EINVAL.
 */
int cert_next(const char **at, struct buf *der, struct der_cert *ret,
	      struct err *e);
/* Fails with -EINVAL unless c is a self-signed P-256 CA. */
int cert_check_root(const struct der_cert *c, struct err *e);

#endif
