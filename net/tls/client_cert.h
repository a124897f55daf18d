/* client_cert.h - the certificate that this host shows to servers that ask for
 * one, and its private key: RSA or EC. */
#ifndef NET_TLS_CLIENT_CERT_H
#define NET_TLS_CLIENT_CERT_H

#include <bearssl.h>

#include "core/base/arena.h"
#include "core/base/err.h"
#include "net/tls/cert.h"

struct client_cert {
	br_x509_certificate chain[CERT_CHAIN_MAX]; /* leaf first */
	size_t count;
	int key_type; /* BR_KEYTYPE_RSA or BR_KEYTYPE_EC */
	br_rsa_private_key rsa;
	br_ec_private_key ec;
	struct arena a; /* owns all data; wiped */
};

/*
 * Reads a chain and its key: PKCS 1, PKCS 8 or SEC 1, in PEM and not encrypted.
 * RSA keys may have up to 4096 bits, EC keys are on P-256, P-384 or P-521.
 * Fails with -EINVAL, also if they do not belong together.
 */
int client_cert_read(const char *chain_pem, const char *key_pem,
		     struct client_cert *ret, struct err *e);
void client_cert_close(struct client_cert *i); /* may be closed again */
/* Lets the client answer a server that asks for a certificate. i must live as
 * long as cc. */
void client_cert_to_client(const struct client_cert *i,
			   br_ssl_client_context *cc);

#endif
