/*
 * cert.h - the part of X.509 that a cluster needs: roots, node certificates and
 * requests, all with ECDSA P-256. This module writes the DER itself and reads
 * it with bounded readers; BearSSL verifies chains (chain.h).
 */
#ifndef NET_TLS_CERT_H
#define NET_TLS_CERT_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/model/token.h"
#include "core/codec/type.h"

#define CERT_BYTES_MAX 16384 /* of one certificate, as DER */
#define CERT_KEY_LEN 32	     /* the private scalar of P-256 */
#define CERT_DIGEST_TEXT 50  /* SHA-256 of a root's PEM, in base 36 */
#define CERT_PEM_MAX 65536   /* of a whole chain or bundle */
#define CERT_CHAIN_MAX 6     /* certificates in a chain */
#define CERT_ROOT_YEARS 20
#define CERT_CA_NAME "swarm-ca"

struct cert_key {
	uint8_t x[CERT_KEY_LEN];
};

struct cert_subject {
	const char *node_id, *cluster_id;
	bool manager;
};
const char *cert_role_name(const struct cert_subject *s);

/* The fields of a certificate that callers need. */
struct cert_facts {
	int64_t not_before, not_after; /* wall clock, ns */
	struct bytes subject, issuer;  /* the names, as DER */
	struct bytes public_key;       /* SubjectPublicKeyInfo, as DER */
	bool ca;
};

void cert_key_make(struct cert_key *ret);
void cert_key_wipe(struct cert_key *k);
void cert_key_write(const struct cert_key *k, struct buf *out); /* as SEC 1 */
/* Reads SEC 1 or PKCS 8, as DER or PEM; also for keys that users provide. Fails
 * with -EINVAL if it is not a P-256 key, is encrypted, or is too long. */
int cert_key_read(const void *p, size_t len, struct cert_key *ret,
		  struct err *e);

/* Appends PEM to out, with a final newline. All certificates are valid from an
 * hour ago, because clocks differ. */
void cert_make_root(const struct cert_key *k, int64_t now_ns, struct buf *out);
void cert_make_request(const struct cert_key *k, struct buf *out); /* as DER */
/* Issues a node certificate. Uses only the public key of csr, after checking
 * that csr is signed with that key. */
int cert_sign(const struct cert_key *ca, const char *ca_pem, const void *csr,
	      size_t csr_len, const struct cert_subject *s, int64_t now_ns,
	      int64_t expiry_ns, struct buf *out, struct err *e);
/* Signs the name and key of root_pem with ca. The result is valid while both
 * are. */
int cert_cross_sign(const struct cert_key *ca, const char *ca_pem,
		    const char *root_pem, struct buf *out, struct err *e);

/* The same three for web servers. host is a DNS name or an address. permitted
 * has the root's name constraints, as in struct issuer. */
void cert_make_site_root(const struct cert_key *k, const char *title,
			 struct strings permitted, int64_t now_ns,
			 struct buf *out);
/* Returns the name constraints of such a root, in a; none if it has none. */
struct strings cert_site_root_names(const char *pem, struct arena *a);
void cert_make_site_request(const struct cert_key *k, const char *host,
			    struct buf *out);
struct cert_site {
	const struct cert_key *key;
	const char *host;
	int64_t now_ns;
};
/* The certificate is valid for a year. */
int cert_sign_site(const struct cert_key *ca, const char *ca_pem,
		   const struct cert_site *s, struct buf *out, struct err *e);

/* Reads the first certificate of pem. *ret points to data in a. */
int cert_look(const char *pem, struct arena *a, struct cert_facts *ret,
	      struct err *e);
/* Returns whether k is the key of the first certificate of pem. */
bool cert_is_key_of(const struct cert_key *k, const char *pem);
/* Returns the digest that join tokens contain: SHA-256 of the root's PEM in the
 * form that cert_make_root() writes, NUL-terminated. Fails with -EINVAL unless
 * root_pem is exactly one self-signed P-256 CA. */
int cert_digest(const char *root_pem, char ret[CERT_DIGEST_TEXT + 1],
		struct err *e);

#endif
