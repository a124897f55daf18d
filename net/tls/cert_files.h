/* cert_files.h - the certificates on this host's disk that concern a registry.
 */
#ifndef NET_TLS_CERT_FILES_H
#define NET_TLS_CERT_FILES_H

#include "net/tls/authorities.h"
#include "net/tls/client_cert.h"

/* Has a directory for each registry, named as in images: "host:5000". */
#define CERTS_DIR "/etc/docker/certs.d"

/*
 * Reads what a user set for one registry, as Docker does: authorities from
 * *.crt, and a client certificate from NAME.cert with its key in NAME.key. Of
 * several, the first by name is used; without any, ret->count is 0. Fails if a
 * file cannot be read, or a certificate or key has no counterpart.
 */
int cert_files_read(const char *dir, struct authorities *t,
		    struct client_cert *ret, struct err *e);

/* Reads three files: authorities, and a certificate with its key. */
int cert_files_load(const char *ca, const char *cert, const char *key,
		    struct authorities *t, struct client_cert *ret,
		    struct err *e);

/* Adds the authorities that this host trusts. Those of SSL_CERT_FILE are used
 * in addition to the bundle, as with Go, which also reads /etc/ssl/certs. */
void cert_files_add_host(struct authorities *t);
/* Adds those, and reads the directory of the registry host. */
int cert_files_open(const char *host, struct authorities *t,
		    struct client_cert *ret, struct err *e);

#endif
