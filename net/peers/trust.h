/*
 * trust.h - creates and uses keys and certificates, as
 * core/node/member/identity_trust.h describes. Takes orders, computes on a
 * thread, and reports the results.
 */
#ifndef NET_PEERS_TRUST_H
#define NET_PEERS_TRUST_H

#include <ev.h>

#include "core/node/member/identity_trust.h"

struct trust;

struct trust_config {
	struct ev_loop *loop;
	/* Called on the loop, never from within trust_order(). */
	void (*report)(void *ctx, const struct trust_report *r);
	void *ctx;
};

struct trust *trust_open(const struct trust_config *config);
void trust_close(struct trust *t); /* t may be NULL */

/* Copies the order. Accepts MAKE_ROOT, MAKE_KEY, SIGN, CROSS_SIGN and INSPECT;
 * the others are for net/peers/peers.h and store/store.h. */
void trust_order(struct trust *t, const struct trust_order *o);

#endif
