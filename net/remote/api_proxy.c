/* api_proxy.c - see api_proxy.h. */
#include "net/remote/api_proxy.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/remote/peer_server.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"
#include "net/tls/chain.h"
#include "net/tls/duplex.h"
#include "net/tls/suites.h"
#include "exec/os/clock.h"
#include "net/http/blocking.h"

#define CONNECT_S 5

struct reached {
	struct http_io io;
	br_ssl_client_context tls;
	struct tls_identity *identity;
	struct chain *chain;
};

/* ---- the connection -------------------------------------------------- */

/* The limit on sending also applies to connect(). */
static int
connect_to(struct reached *s, const char *addr, struct err *e)
{
	const struct timeval limit = { .tv_sec = CONNECT_S };
	struct sockaddr_storage sa;
	struct addr to;
	socklen_t len;
	struct ip ip;

	if (!addr_split(addr, &to) || !ip_parse(to.host, &ip))
		return err_set(e, -EINVAL, "%s is no address", addr);
	len = ip_to_socket(&ip, to.port, false, &sa);
	s->io.stream.fd = socket(sa.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (s->io.stream.fd < 0 ||
	    setsockopt(s->io.stream.fd, SOL_SOCKET, SO_SNDTIMEO, &limit,
		       sizeof(limit)) ||
	    connect(s->io.stream.fd, (struct sockaddr *)&sa, len) < 0)
		return err_set(e, -errno,
			       "cannot connect to %s: %s: is TCP port %u open "
			       "between the nodes?",
			       addr,
			       errno == EINPROGRESS ? "it does not answer"
						    : strerror(errno),
			       to.port);
	socket_options_patient(s->io.stream.fd);
	return 0;
}

static int
handshake(struct reached *s, const struct api_proxy_order *o, struct err *e)
{
	struct tls_roots *roots = tls_identity_roots(s->identity);
	br_ssl_engine_context *eng = &s->tls.eng;
	struct tls_peer peer;
	int r;

	s->chain = chain_new(&(struct chain_config){
		.roots = roots,
		.now_ns = clock_wall_ns(),
		.any_role = true,
	});
	tls_roots_unref(roots);
	br_ssl_client_zero(&s->tls);
	suites_set(eng);
	stream_use_tls(&s->io.stream, eng);
	tls_identity_to_client(s->identity, &s->tls);
	chain_to_client(s->chain, &s->tls);
	if (br_ssl_client_reset(&s->tls, NULL, 0) == 0)
		return err_set(e, -EPROTO, "cannot set up TLS");
	(void)stream_handshake(
		&s->io.stream); /* chain_peer() says if it failed */
	r = chain_peer(s->chain, &peer, e);
	if (r == -EAGAIN)
		return err_set(e, r,
			       "it did not complete the TLS handshake: is it "
			       "overloaded, or at its limit? Of commands and "
			       "forwarded connections, it takes %d at once",
			       PEER_SERVER_CONNECTIONS_MAX);
	if (r == 0 && !str_eq(peer.node_id, o->node_id))
		r = err_set(
			e, -EACCES,
			"the certificate at %s belongs to node %s, expected %s",
			o->addr, peer.node_id, o->node_id);
	return r;
}

/* ---- the request ----------------------------------------------------- */

/* Nothing follows the answer, since the API's client speaks first. */
static int
ask(struct reached *s, const struct api_proxy_order *o, struct err *e)
{
	const struct strings *tokens = &o->identity.tokens;
	owned(buf_fini) struct buf head = { .secret = true };
	struct http_parsed got;
	int status;

	buf_printf(&head,
		   "Host: swarm\r\nAuthorization: " PEER_SERVER_TOKEN "%s\r\n",
		   tokens->count > 0 ? tokens->v[0] : "");
	http_io_request(&s->io, "POST", PEER_SERVER_API, buf_cstr(&head), NULL);
	if (http_io_next(&s->io, &got, e) < 0)
		return err_set(e, -EPIPE,
			       "it closed the connection: is its swarm as new "
			       "as this one?");
	status = http_parser_head(s->io.parser)->status;
	return status == 101 ? 0
			     : err_set(e, -EACCES, "it refuses with status %d",
				       status);
}

static int
open_api(struct reached *s, const struct api_proxy_order *o, struct err *e)
{
	const struct share_identity *id = &o->identity;
	int r = tls_identity_read(str_or(id->chain, ""), str_or(id->roots, ""),
				  id->key.p, id->key.len, &s->identity, e);

	if (r == 0)
		r = connect_to(s, o->addr, e);
	if (r == 0)
		r = handshake(s, o, e);
	return r < 0 ? r : ask(s, o, e);
}

int
api_proxy(const struct api_proxy_order *o, int client_fd, struct err *e)
{
	struct reached *s = mem_new(sizeof(*s));
	struct err ignored;
	int r;

	http_io_init(&s->io, (struct stream){ -1, -1, CONNECT_S * 1000, NULL },
		     HTTP_READS_ANSWERS);
	r = open_api(s, o, e);
	if (r == 0) {
		(void)duplex_run(&s->tls.eng, s->io.stream.fd, client_fd, true,
				 o->first.p, o->first.len, &ignored);
	}
	if (s->io.stream.fd >= 0)
		(void)close(s->io.stream.fd);
	http_io_fini(&s->io);
	chain_free(s->chain);
	tls_identity_unref(s->identity);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
	return r;
}
