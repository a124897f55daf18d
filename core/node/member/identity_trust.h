/*
 * identity_trust.h - orders for cryptographic work with keys and certificates,
 * which the driver does on behalf of the node. Every order except USE and
 * FORGET is answered by one report with the same ID; reports may arrive in any
 * order.
 *
 * Keys are DER (SEC 1 ECPrivateKey, P-256 only), signing requests are DER (PKCS
 * 10), certificates are PEM, chains start with the leaf.
 *
 * A node's certificate has the node ID as CN, swarm-manager or swarm-worker as
 * OU, and the cluster ID as O. Its DNS names are OU, CN and, for managers,
 * swarm-ca.
 */
#ifndef CORE_NODE_MEMBER_IDENTITY_TRUST_H
#define CORE_NODE_MEMBER_IDENTITY_TRUST_H

#include "core/codec/type.h"

enum trust_verb {
	/* Create a root certificate. Returns key, cert. */
	TRUST_MAKE_ROOT = 1,
	/* Create a key and a signing request for it. Returns key, csr. */
	TRUST_MAKE_KEY,
	/* Sign the public key in csr with key and cert; everything else in csr
	 * is ignored. chain is appended to the leaf. Returns cert, the whole
	 * chain. */
	TRUST_SIGN,
	/* Sign the public key of root2 with key and cert as an intermediate
	 * certificate, for a rotation of the root. Returns cert. */
	TRUST_CROSS_SIGN,
	/* Inspect a root certificate. Returns digest, issuer and validity, and
	 * the DER form of key if one is given in any format. Fails with -EINVAL
	 * if cert is not a root, or key does not belong to it. */
	TRUST_INSPECT,
	/* Read a web server's chain and key, both PEM. Returns data: a packed
	 * struct key_pair. */
	TRUST_READ_PAIR,
	/* Seal data with key, as the file of a backup. Returns data. */
	TRUST_SEAL,
	/* Use this certificate, key and set of trusted roots from now on. Not
	 * reported. */
	TRUST_USE,
	/* Delete the identity: close all links and wipe the keys. Not
	 * reported. */
	TRUST_FORGET,
	/* Encrypt the store's key with secret (autolock), or store it in plain
	 * text if secret is empty. Reported once it is on disk. */
	TRUST_LOCK,
};

struct trust_order {
	enum trust_verb verb;
	uint64_t id;
	struct bytes key; /* SIGN, CROSS_SIGN: the signer's; USE: this node's */
	const char *cert; /* SIGN, CROSS_SIGN: the signer's; INSPECT */
	/* SIGN: certificates to append to the leaf; or NULL. */
	const char *chain;
	struct bytes csr;		  /* SIGN */
	const char *root2;		  /* CROSS_SIGN */
	const char *node_id, *cluster_id; /* SIGN */
	bool manager;			  /* SIGN */
	/* SIGN: validity from now. One hour is added before and after, so that
	 * clocks may differ. */
	int64_t expiry_ns;
	/* For SIGN without a key, the external CAs in config sign. They are
	 * shown own_chain, whose key is in secret; trust_ask() adds both. */
	const struct ca_config *config;
	struct ca_config
		*external; /* its copy for the driver; NULL with a key */
	struct bytes data; /* SEAL */
	/* USE */
	const char *own_chain;
	const char *roots; /* all trusted roots, concatenated */
	bool kept; /* loaded from this node's store, so it was checked before */
	/* LOCK */
	struct bytes secret; /* empty: no lock */
};

struct trust_report {
	uint64_t id;
	enum trust_verb verb;
	const char *err; /* NULL: success */
	struct bytes key, csr, data;
	const char *cert;
	/* MAKE_ROOT, INSPECT: digest of the root, 50 digits. */
	const char *digest;
	/* MAKE_ROOT, SIGN, INSPECT: the signer; for a root, itself. */
	struct bytes issuer_subject, issuer_public_key;
	int64_t not_before, not_after; /* wall ns; SIGN, MAKE_ROOT, INSPECT */
	/* Fresh cryptographically secure random bytes, in every report. */
	uint8_t random[64];
};

#endif
