/*
 * chain.h - the identity of a TLS peer, from its verified certificate, and the
 * identity and roots of this node.
 *
 * BearSSL checks signatures, validity and the path. This module checks the
 * rest: the root has not expired, the leaf is not a CA, and it has exactly one
 * CN (an ID), one OU (a role) and one O (an ID). Names are taken from a
 * completely verified chain only.
 *
 * A handshake goes like this:
 *
 *	c = chain_new(...);
 *	br_ssl_..._zero(), suites, hashes, buffers, entropy: the caller's
 *	tls_identity_to_client() or _to_server()
 *	chain_to_client() or chain_to_server()
 *	br_ssl_..._reset(); records until BR_SSL_SENDAPP, or closed
 *	chain_peer(c, &peer, &e);
 *	chain_free(c);
 *
 * Application data must not be read before chain_peer() has returned 0: to
 * accept clients without a certificate, BearSSL has to be configured to
 * tolerate invalid ones as well.
 */
#ifndef NET_TLS_CHAIN_H
#define NET_TLS_CHAIN_H

#include <bearssl.h>

#include "core/base/err.h"
#include "core/base/id.h"
#include "net/tls/cert.h"

#define CHAIN_BYTES_MAX 16384 /* DER of all certificates of a peer */

/* ---- trusted roots ---------------------------------------------------- */

/* One or more root certificates. Reference-counted, usable from any thread,
 * immutable. */
struct tls_roots;

/* Fails with -EINVAL if pem is malformed or contains anything but self-signed
 * P-256 CAs. */
int tls_roots_new(const char *pem, struct tls_roots **ret, struct err *e);
struct tls_roots *tls_roots_ref(struct tls_roots *r); /* returns r */
void tls_roots_unref(struct tls_roots *r);	      /* r may be NULL */

/* ---- this node's identity --------------------------------------------- */

/* A certificate chain and its key. Reference-counted like the roots; the key is
 * wiped with the last reference. An engine borrows the identity for its whole
 * lifetime. */
struct tls_identity;

/*
 * key is DER (SEC 1). Peers are sent the chain followed by the roots, so that a
 * node joining with a token finds the root that the token names. Validity times
 * are ignored. Fails with -EINVAL if the key does not match the leaf or the
 * chain does not end in one of the roots.
 */
int tls_identity_new(const char *chain_pem, const char *roots_pem,
		     const void *key, size_t key_len, struct tls_identity **ret,
		     struct err *e);
/* Like tls_identity_new(), for an identity that was verified before and stored
 * safely: skips the verification, which takes milliseconds. */
int tls_identity_read(const char *chain_pem, const char *roots_pem,
		      const void *key, size_t key_len,
		      struct tls_identity **ret, struct err *e);
struct tls_identity *tls_identity_ref(struct tls_identity *i); /* returns i */
void tls_identity_unref(struct tls_identity *i); /* i may be NULL */
/* Returns a new reference to the identity's roots. */
struct tls_roots *tls_identity_roots(const struct tls_identity *i);
void tls_identity_to_client(const struct tls_identity *i,
			    br_ssl_client_context *cc);
void tls_identity_to_server(const struct tls_identity *i,
			    br_ssl_server_context *sc);

/* ---- the peer's identity --------------------------------------------- */
enum tls_trust {
	TLS_ANONYMOUS = 1, /* a client without a certificate */
	TLS_VERIFIED,
	/* Valid except that it has expired or, for a client, is not valid yet:
	 * a clock was turned back. */
	TLS_EXPIRED,
};

struct tls_peer {
	enum tls_trust trust;
	char node_id[ID_LEN + 1];    /* CN */
	char role[32];		     /* OU: swarm-manager or swarm-worker */
	char cluster_id[ID_LEN + 1]; /* O */
	int64_t not_after;	     /* of its certificate; wall clock, ns */
	/* PEM of the pinned root, owned by the chain; NULL without a pin. */
	const char *root;
};

/* Verifies the chain of one peer. Not thread-safe. */
struct chain;

struct chain_config {
	/* The chain takes its own reference; NULL with a pin. */
	struct tls_roots *roots;
	/* For clients: trust the root with this digest (CERT_DIGEST_TEXT
	 * characters) instead. Copied. */
	const char *pin;
	int64_t now_ns; /* wall clock */
	bool any_role;	/* for clients: accept workers, too */
};

struct chain *chain_new(const struct chain_config *config);
/* c may be NULL; call after the engine's last use. */
void chain_free(struct chain *c);

/* Sets everything in the engine that concerns the peer's certificate. */
void chain_to_client(struct chain *c, br_ssl_client_context *cc);
void chain_to_server(struct chain *c, br_ssl_server_context *sc);

/*
 * Returns the peer's identity once the engine has reached BR_SSL_SENDAPP or is
 * closed. A client accepts managers only, unless any_role is set. Fails with
 * - -EACCES if the peer's certificate is not acceptable; e is a whole sentence
 *   about it;
 * - -EAGAIN if the handshake is not complete. If the engine is closed, it
 *   failed for another reason: see tls_error().
 */
int chain_peer(const struct chain *c, struct tls_peer *ret, struct err *e);

/* Verifies a chain in PEM, for any role. Fails with -EINVAL or -EACCES. */
int chain_check(const char *pem, struct tls_roots *roots, int64_t now_ns,
		struct tls_peer *ret, struct err *e);

/* Describes an error of br_ssl_engine_last_error() in a few words. */
const char *tls_error(int code);

#endif
