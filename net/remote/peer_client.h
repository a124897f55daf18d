/*
 * peer_client.h - connects to the port on which another node serves
 * (peer_server.h). Both show their certificates. Blocks.
 */
#ifndef NET_REMOTE_PEER_CLIENT_H
#define NET_REMOTE_PEER_CLIENT_H

#include "core/protocol/sharing.h"
#include "net/tls/stream.h"
#include "net/tls/suites.h"

#define PEER_CONNECT_MS 5000

struct peer_client {
	br_ssl_client_context tls;
	struct tls_identity *identity;
	struct chain *chain;
};

struct peer_address {
	const char *node_id; /* whose certificate it must show */
	const char *addr;    /* "10.0.0.1:7946" */
	const char *service; /* TLS's server name; or NULL */
};

/* Sets s->fd, which the caller closes, and makes s use TLS. c must be zeroed,
 * and outlive s. */
int peer_client_open(struct peer_client *c, const struct share_identity *own,
		     const struct peer_address *to, struct stream *s,
		     struct err *e);
void peer_client_fini(struct peer_client *c);

#endif
