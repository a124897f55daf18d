/*
 * trust.h - simulated certificates: text in the form of PEM that names the
 * subject, the signer, the role and the dates. Nothing is encrypted. Chains are
 * verified by the rules of net/tls/chain.h.
 */
#ifndef TEST_SIM_TRUST_H
#define TEST_SIM_TRUST_H

#include "core/base/base.h"
#include "core/base/id.h"
#include "core/node/link/peers_link.h"

#define CERTS_MAX 12

enum cert_kind { CERT_ROOT = 1, CERT_CROSS, CERT_LEAF };
struct cert {
	enum cert_kind kind;
	uint64_t key;	 /* of the subject */
	uint64_t signer; /* the signer's key; for a root, its own */
	int64_t not_before, not_after;
	char node_id[ID_LEN + 1], cluster_id[ID_LEN + 1], role[32];
};

struct certs {
	struct cert v[CERTS_MAX];
	size_t count;
};

/* The identity that the daemon got with TRUST_USE. */
struct identity_model {
	bool is_set;
	struct certs chain; /* leaf first, then the roots that it presents */
	struct certs roots;
};

/*
 * Verifies a chain at a certain time. With a pin, any root in the chain that
 * has this digest is trusted, and returned in ret_root; pin may be NULL.
 * Returns NULL and fills in ret if the chain is valid, else the reason.
 */
const char *certs_verify(const struct certs *shown, const struct certs *roots,
			 const char *pin, bool by_client, int64_t now_ns,
			 struct link_peer *ret, struct cert *ret_root);
void cert_write_pem(const struct cert *c, char *ret, size_t size);
#define CERT_PEM_MAX 256

#endif
