/*
 * ca.h - decisions about the cluster's certificates: which node gets one and
 * for which role, which roots are trusted, the join tokens, and the controller
 * that rotates the root. Pure; core/node/member/identity_trust.h arranges the
 * cryptography.
 *
 * During a rotation the next root signs. Its certificates carry the next root
 * cross-signed by the old one, so nodes that trust only the old root accept
 * them, too. All nodes are ordered to trust both roots, and are asked in
 * batches to renew. Once every node has a certificate of the next root, that
 * root replaces the old one.
 */
#ifndef CORE_MANAGER_CA_H
#define CORE_MANAGER_CA_H

#include "core/base/base.h"
#include "core/model/token.h"
#include "core/state/state.h"

#define CA_SECRETS_BYTES (2 * TOKEN_SECRET_BYTES) /* for both join tokens */
#define CA_BATCH_NODES 30 /* nodes asked to renew at a time */
#define CA_BATCH_MS 3000  /* between two batches */
/* Removed nodes are listed for this long after their certificates expired. */
#define CA_REMOVED_NS (7 * 24 * 3600 * NS_PER_S)

/* The root that signs now; borrowed from the cluster. */
struct ca_signer {
	struct bytes key;
	const char *cert;
	const char *chain; /* sent after each leaf; or NULL */
	/* lists the external CAs, which sign if key is empty */
	const struct ca_config *config;
};
struct ca_signer ca_signer(const struct cluster *c);
int64_t ca_expiry_ns(const struct cluster *c);
/* Returns all trusted roots as concatenated PEM, allocated in a. */
const char *ca_roots(const struct cluster *c, struct arena *a);

/* Returns the enum node_role that the token grants, or 0 if it is not a token
 * of this cluster. Takes constant time. */
int ca_role_of(const struct cluster *c, const char *token);
bool ca_is_removed(const struct cluster *c, const char *node_id);

/* These modify an uncommitted cluster object, and copy into its arena. */
void ca_make_tokens(struct cluster *c, const uint8_t secrets[CA_SECRETS_BYTES]);
void ca_make_worker_token(struct cluster *c,
			  const uint8_t secret[TOKEN_SECRET_BYTES]);
void ca_make_manager_token(struct cluster *c,
			   const uint8_t secret[TOKEN_SECRET_BYTES]);
/* Rotates the tokens of a restored cluster, which may have leaked since its
 * backup. The new ones have the secrets of fresh, which is then discarded. */
void ca_replace_tokens(struct cluster *c, const struct cluster *fresh);
void ca_set_root(struct cluster *c, const struct root_ca *root);
/* Deletes the node and refuses its ID until its certificates have expired. */
void ca_delete_node(const struct cluster *c, const struct node_object *o,
		    struct now now, struct tx *tx);
/* From now on next signs. For cross_signed see struct root_rotation. */
void ca_begin_rotation(struct cluster *c, const struct root_ca *next,
		       const char *cross_signed);

/* A node that was admitted and has not reported yet. */
struct ca_newcomer {
	const char *node_id, *hostname, *addr, *version;
	const char *data_addr; /* NULL: the same as addr */
	int role, availability;
	bool witness;
	int64_t cert_expiry;
};
void ca_put_node(struct tx *tx, const struct ca_newcomer *who);

/* The controller: appends what has to be done now to tx. The caller keeps
 * next_ms, the time of the next batch: 0 at first, UINT64_MAX if no batch is
 * needed. */
void ca_step(const struct state *s, struct now now, uint64_t *next_ms,
	     struct tx *tx);
/* Returns how many nodes have no certificate of the next root yet. *ret_down
 * is the ID of the first of them that is down and so blocks the rotation, or
 * NULL. */
size_t ca_unconverged(const struct state *s, const char **ret_down);

#endif
