/*
 * identity_renew.c - renews the certificate before it expires, with a new key
 * each time. The leader signs it with the role that its tables give this node.
 * A manager whose certificate has expired signs a new one itself: it has the
 * cluster's root key, and no node would accept its messages otherwise.
 */
#include <string.h>

#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/ca.h"
#include "core/node/member/identity_impl.h"
#include "core/node/member/member.h"

#define FIRST_MS 1000
#define MOST_MS 3600000	   /* maximum delay between attempts */
#define URGENT_MS 5000	   /* the same, if the renewal is urgent */
#define CALL_MS 10000	   /* for the leader's answer */
#define RECHECK_MS 3600000 /* because the wall clock may be set */
/* The validity of a self-signed certificate, after which the leader is asked
 * for another. */
#define SELF_SIGNED_NS (600 * NS_PER_S)

/* Schedules the renewal for a random point between 50 and 80 % of the validity,
 * as Docker does. */
void
renew_plan(struct node *n)
{
	struct identity *i = n->identity;
	int64_t life = i->certificate.not_after - i->certificate.not_before;
	uint64_t share = 500 + rand_next(&n->rand_state) % 301;

	i->renew_at_ns =
		i->certificate.not_before + life / 1000 * (int64_t)share;
}

void
renew_now(struct node *n)
{
	if (n->identity->renew_wanted)
		return;
	n->identity->renew_wanted = true;
	n->identity->renew_again_ms = 0;
	n->identity->renew_wait_ms = 0;
}

void
identity_renew_soon(struct node *n)
{
	n->identity->renew_again_ms = 0;
	n->identity->renew_wait_ms = 0;
}

static bool
is_busy(const struct identity *i)
{
	return i->renew_order != 0 || i->renew_call != 0;
}

/* Cancels the current attempt. */
void
renew_stop(struct node *n)
{
	struct identity *i = n->identity;

	trust_forget(n, i->renew_order);
	rpc_forget(n, i->renew_call);
	i->renew_order = i->renew_call = 0;
	arena_wipe(&i->renew_arena);
	i->renew_key = (struct bytes){ 0 };
}

static void
try_again(struct node *n)
{
	struct identity *i = n->identity;
	bool urgent = i->renew_wanted || identity_is_expired(n);

	renew_stop(n);
	i->renew_wait_ms = i->renew_wait_ms == 0
				   ? FIRST_MS
				   : min_u64(2 * i->renew_wait_ms,
					     urgent ? URGENT_MS : MOST_MS);
	i->renew_again_ms = n->now.mono_ms + i->renew_wait_ms +
			    rand_next(&n->rand_state) % i->renew_wait_ms;
}

/* ---- use of a new certificate ------------------------------------------- */

/* The node was removed from the managers and should become a manager again, so
 * it joins as a new member. */
static void
rejoin_as_manager(struct node *n)
{
	member_become_worker(n);
	member_become_manager(n);
}

static void
change_role(struct node *n, bool manager)
{
	bool gone = n->phase == NODE_MANAGER && n->member.gone &&
		    raft_leader(n->raft) == 0;

	n->member.gone = false;
	if (manager && gone)
		rejoin_as_manager(n);
	else if (manager && n->phase == NODE_WORKER)
		member_become_manager(n);
	else if (!manager && n->phase == NODE_MANAGER)
		member_become_worker(n);
}

static void
take(struct node *n, const struct certificate *c)
{
	struct identity *i = n->identity;
	bool was_expired = identity_is_expired(n);
	bool was_manager = i->certificate.manager;

	i->renew_wanted = false;
	i->renew_wait_ms = 0;
	i->renew_again_ms = 0;
	identity_set(n, c, NULL);
	renew_stop(n);
	identity_store(n);
	identity_use(n);
	change_role(n, c->manager);
	/* Peers accept nothing more on links that were opened with the expired
	 * certificate. */
	if (was_expired)
		peers_close_expired(n);
	/* Peers decide by the certificate whether a node has tables of its
	 * own. */
	if (was_manager && !c->manager)
		peers_close_all(n);
	i->was_expired = identity_is_expired(n);
}

static void
on_enrolled(struct node *n, void *ctx, const struct message *m, const char *why)
{
	const struct enrolled_body *b =
		m != NULL && m->kind == MESSAGE_ENROLLED ? m->enrolled : NULL;
	struct identity *i = n->identity;

	(void)ctx, (void)why;
	i->renew_call = 0;
	if (b == NULL || str_empty(b->chain) || str_empty(b->roots) ||
	    !str_eq(b->node_id, n->node_id)) {
		try_again(n);
		return;
	}
	take(n, &(struct certificate){
			.key = i->renew_key,
			.chain = b->chain,
			.roots = b->roots,
			.manager = b->manager,
			.not_before = b->not_before,
			.not_after = b->not_after,
			.issuer_subject = b->issuer_subject,
			.issuer_public_key = b->issuer_public_key,
		});
}

/* ---- requests ----------------------------------------------------------- */

static void
ask_leader(struct node *n, struct bytes csr)
{
	struct enroll_body body = { .csr = csr };
	struct message m = { .kind = MESSAGE_RENEW, .enroll = &body };
	struct peer_link *l =
		consensus_is_lost(n) ? peers_some_manager(n) : NULL;
	struct route route = { .link = l != NULL ? l->id : 0 };

	n->identity->renew_call = rpc_call(n, l != NULL ? &route : NULL, &m,
					   CALL_MS, on_enrolled, NULL);
}

static void
on_signed(struct node *n, void *ctx, const struct trust_report *r)
{
	struct identity *i = n->identity;
	struct certificate c = i->certificate;

	(void)ctx;
	i->renew_order = 0;
	if (r->err != NULL) {
		try_again(n);
		return;
	}
	c.key = i->renew_key;
	c.chain = r->cert;
	c.not_before = r->not_before;
	c.not_after = r->not_after;
	c.issuer_subject = r->issuer_subject;
	c.issuer_public_key = r->issuer_public_key;
	take(n, &c);
	/* The managers must record when the new certificate expires. */
	i->renew_at_ns = n->now.wall_ns + SELF_SIGNED_NS;
}

/* Returns the cluster if this manager may sign its own certificate, as far as
 * it knows; otherwise NULL. */
static const struct cluster *
own_cluster(const struct node *n)
{
	const struct cluster *c = n->phase == NODE_MANAGER && n->state != NULL
					  ? state_cluster(n->state)
					  : NULL;
	const struct node_object *o =
		c != NULL ? state_get(n->state, OBJECT_NODE, n->node_id) : NULL;

	if (o == NULL || o->role != ROLE_MANAGER || str_empty(c->root.cert) ||
	    ca_is_removed(c, n->node_id))
		return NULL;
	return c;
}

static void
sign_self(struct node *n, const struct cluster *c, struct bytes csr)
{
	struct ca_signer s = ca_signer(c);

	n->identity->renew_order =
		trust_ask(n,
			  &(struct trust_order){ .verb = TRUST_SIGN,
						 .key = s.key,
						 .cert = s.cert,
						 .chain = s.chain,
						 .config = s.config,
						 .csr = csr,
						 .node_id = n->node_id,
						 .cluster_id = n->cluster_id,
						 .manager = true,
						 .expiry_ns = ca_expiry_ns(c) },
			  on_signed, NULL);
}

static void
on_key(struct node *n, void *ctx, const struct trust_report *r)
{
	struct identity *i = n->identity;
	const struct cluster *c =
		identity_is_expired(n) ? own_cluster(n) : NULL;

	(void)ctx;
	i->renew_order = 0;
	if (r->err != NULL) {
		try_again(n);
		return;
	}
	i->renew_key.p = arena_dup(&i->renew_arena, r->key.p, r->key.len);
	i->renew_key.len = r->key.len;
	if (c != NULL)
		sign_self(n, c, r->csr);
	else
		ask_leader(n, r->csr);
}

/* Returns true if there is a peer to ask. */
static bool
can_ask(const struct node *n)
{
	const struct peer_link *l;

	if (n->phase == NODE_WORKER) {
		l = peers_find((struct node *)n, n->session_link);
		return l != NULL && l->up && !l->closing;
	}
	return identity_is_expired(n) || !consensus_is_lost(n) ||
	       !list_empty(&n->peers.managers);
}

static bool
is_due(const struct node *n)
{
	const struct identity *i = n->identity;

	return i->renew_wanted || i->renew_at_ns <= n->now.wall_ns ||
	       i->certificate.not_before > n->now.wall_ns;
}

/* Returns true while the node joins, since its certificate is new. It is
 * renewed nevertheless if the managers refuse its role, or the clock was
 * set. */
static bool
is_too_early(const struct node *n)
{
	return n->member.joining && !n->identity->renew_wanted &&
	       !identity_is_expired(n);
}

void
renew_tick(struct node *n)
{
	struct identity *i = n->identity;

	if (!is_due(n) || is_busy(i) || i->renew_again_ms > n->now.mono_ms ||
	    !can_ask(n) || is_too_early(n))
		return;
	i->renew_order =
		trust_ask(n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			  on_key, NULL);
}

uint64_t
renew_deadline(const struct node *n)
{
	const struct identity *i = n->identity;
	uint64_t at = n->now.mono_ms + RECHECK_MS;
	int64_t left = i->renew_at_ns - n->now.wall_ns;

	if (is_busy(i) || is_too_early(n))
		return UINT64_MAX;
	if (is_due(n))
		return can_ask(n) ? i->renew_again_ms : UINT64_MAX;
	return min_u64(at, n->now.mono_ms + (uint64_t)(left / NS_PER_MS) + 1);
}
