/*
 * peers.h - links to other nodes: TCP with mutually authenticated TLS 1.2,
 * carrying messages with a length prefix. Carries out the orders of
 * core/node/link/peers_link.h and decides nothing.
 *
 * Handshakes run on a small pool of threads, so that a thousand nodes that
 * reconnect concurrently do not delay heartbeats.
 */
#ifndef NET_PEERS_PEERS_H
#define NET_PEERS_PEERS_H

#include <ev.h>

#include "core/base/err.h"
#include "core/node/member/identity_trust.h"
#include "core/node/link/peers_link.h"

struct peers;

struct peers_config {
	struct ev_loop *loop;
	/* Called from the loop, never from within peers_order(). *r is valid
	 * during the call only. */
	void (*report)(void *ctx, const struct link_report *r);
	void *ctx;
};

int peers_open(const struct peers_config *config, struct peers **ret,
	       struct err *e);
void peers_close(struct peers *p); /* p may be NULL */

/* Copies the order. If it cannot be carried out, LINK_DOWN is reported. */
void peers_order(struct peers *p, const struct link_order *o);

/*
 * Carries out TRUST_USE and TRUST_FORGET. A new identity applies to new links;
 * established links stay, so that a renewal interrupts nothing. Fails with
 * -EINVAL if the chain does not lead to one of the roots or the key does not
 * match the certificate.
 */
int peers_identity(struct peers *p, const struct trust_order *o, struct err *e);

#endif
