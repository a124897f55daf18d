/* peer_client.c - see peer_client.h. */
#include "net/remote/peer_client.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/os/clock.h"
#include "net/remote/peer_server.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"
#include "net/tls/chain.h"
#include "net/tls/suites.h"

/* The limit on sending also applies to connect(). */
static int
connect_to(struct stream *s, const char *addr, struct err *e)
{
	const struct timeval limit = { .tv_sec = PEER_CONNECT_MS / 1000 };
	struct sockaddr_storage sa;
	struct addr to;
	socklen_t len;
	struct ip ip;

	if (!addr_split(addr, &to) || !ip_parse(to.host, &ip))
		return err_set(e, -EINVAL, "%s is not a valid address", addr);
	len = ip_to_socket(&ip, to.port, false, &sa);
	s->fd = socket(sa.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (s->fd < 0 ||
	    setsockopt(s->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) ||
	    connect(s->fd, (struct sockaddr *)&sa, len) < 0)
		return err_set(
			e, -errno,
			"cannot connect to %s: %s: does its daemon run, and "
			"is TCP port %u open between the nodes?",
			addr,
			errno == EINPROGRESS ? "it is not responding"
					     : strerror(errno),
			to.port);
	socket_options_patient(s->fd);
	return 0;
}

static int
handshake(struct peer_client *c, const struct peer_address *o, struct stream *s,
	  struct err *e)
{
	struct tls_roots *roots = tls_identity_roots(c->identity);
	br_ssl_engine_context *eng = &c->tls.eng;
	struct tls_peer peer;
	int r;

	c->chain = chain_new(&(struct chain_config){
		.roots = roots,
		.now_ns = clock_wall_ns(),
		.any_role = true,
	});
	tls_roots_unref(roots);
	br_ssl_client_zero(&c->tls);
	suites_set(eng);
	stream_use_tls(s, eng);
	tls_identity_to_client(c->identity, &c->tls);
	chain_to_client(c->chain, &c->tls);
	if (br_ssl_client_reset(&c->tls, o->service, 0) == 0)
		return err_set(e, -EPROTO, "cannot set up TLS");
	(void)stream_handshake(s); /* chain_peer() says if it failed */
	r = chain_peer(c->chain, &peer, e);
	if (r == -EAGAIN)
		return err_set(
			e, r,
			"it did not complete the TLS handshake: is it "
			"overloaded, or at its limit? It accepts at most %d "
			"concurrent commands and forwarded connections",
			PEER_SERVER_CONNECTIONS_MAX);
	if (r == 0 && !str_eq(peer.node_id, o->node_id))
		r = err_set(
			e, -EACCES,
			"the certificate at %s belongs to node %s, expected %s",
			o->addr, peer.node_id, o->node_id);
	return r;
}

int
peer_client_open(struct peer_client *c, const struct share_identity *own,
		 const struct peer_address *to, struct stream *s, struct err *e)
{
	int r = tls_identity_read(str_or(own->chain, ""),
				  str_or(own->roots, ""), own->key.p,
				  own->key.len, &c->identity, e);

	if (r == 0)
		r = connect_to(s, str_or(to->addr, ""), e);
	return r < 0 ? r : handshake(c, to, s, e);
}

void
peer_client_fini(struct peer_client *c)
{
	chain_free(c->chain);
	tls_identity_unref(c->identity);
	mem_wipe(c, sizeof(*c));
}
