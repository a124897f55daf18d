/*
 * grants.h - join tokens that expire or have a limited number of uses. They
 * have the form of the two permanent tokens, so any release can join with them.
 * The cluster keeps only a hash of each, as a struct grant.
 */
#ifndef CORE_MANAGER_GRANTS_H
#define CORE_MANAGER_GRANTS_H

#include "core/model/token.h"
#include "core/state/state.h"

#define GRANTS_MAX 100

/* Returns NULL for any other token. Also finds an expired grant, because a node
 * whose response was lost retries with it. */
const struct grant *grants_find(const struct cluster *c, const char *token);
/* Returns why the grant admits no new node, or NULL if it does. */
const char *grants_refusal(const struct grant *g, int64_t wall_ns);

/* Counts a use of the grant with this hash, in the transaction that adds the
 * node. Returns false if the grant has ended in the meantime. */
bool grants_use(const struct cluster *c, const char *hash, struct tx *tx);

/* These modify an uncommitted cluster object. The first copies everything but
 * the hash from limits, and fails if GRANTS_MAX grants are active. */
bool grants_add(struct cluster *c, const char *token,
		const struct grant *limits, int64_t wall_ns);
void grants_revoke(struct cluster *c, enum node_role role);
/* Revokes the grants with a use limit after the state was restored, because
 * their counts may be too low. */
void grants_end_counted(struct cluster *c);

#endif
