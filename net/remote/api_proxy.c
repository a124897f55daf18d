/* api_proxy.c - see api_proxy.h. */
#include "net/remote/api_proxy.h"

#include <errno.h>
#include <stdio.h>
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

#define CONNECT_S 5
#define ANSWER_MAX 4096

struct reached {
	int fd;
	br_ssl_client_context tls;
	br_sslio_context io;
	struct tls_identity *identity;
	struct chain *chain;
	uint8_t room[BR_SSL_BUFSIZE_BIDI];
};

/* ---- the connection -------------------------------------------------- */

static int
receive(void *ctx, unsigned char *p, size_t cap)
{
	const struct reached *s = ctx;
	ssize_t n = recv(s->fd, p, cap, 0);

	return n <= 0 ? -1 : (int)n;
}

static int
transmit(void *ctx, const unsigned char *p, size_t len)
{
	const struct reached *s = ctx;
	ssize_t n = send(s->fd, p, len, MSG_NOSIGNAL);

	return n <= 0 ? -1 : (int)n;
}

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
	s->fd = socket(sa.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (s->fd < 0 ||
	    setsockopt(s->fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit)) ||
	    setsockopt(s->fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit)) ||
	    connect(s->fd, (struct sockaddr *)&sa, len) < 0)
		return err_set(e, -errno,
			       "cannot connect to %s: %s: is TCP port %u open "
			       "between the nodes?",
			       addr,
			       errno == EINPROGRESS ? "it does not answer"
						    : strerror(errno),
			       to.port);
	socket_options_patient(s->fd);
	return 0;
}

static int
shake(struct reached *s, const struct api_proxy_order *o, struct err *e)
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
	br_ssl_engine_set_buffer(eng, s->room, sizeof(s->room), 1);
	suites_seed(eng);
	tls_identity_to_client(s->identity, &s->tls);
	chain_to_client(s->chain, &s->tls);
	if (br_ssl_client_reset(&s->tls, NULL, 0) == 0)
		return err_set(e, -EPROTO, "cannot set up TLS");
	br_sslio_init(&s->io, eng, receive, s, transmit, s);
	(void)br_sslio_flush(&s->io); /* chain_peer() says if it failed */
	r = chain_peer(s->chain, &peer, e);
	if (r == -EAGAIN)
		return err_set(e, r,
			       "it did not complete the TLS handshake: is it "
			       "overloaded, or at its limit? Of commands and "
			       "forwarded connections, it takes %d at once",
			       PEER_SERVER_CONNECTIONS_MAX);
	if (r == 0 && !str_eq(peer.node_id, o->node_id))
		r = err_set(e, -EACCES, "%s is another node", o->addr);
	return r;
}

/* ---- the request ----------------------------------------------------- */

/* Byte by byte: what follows belongs to the API. */
static int
read_answer(struct reached *s, struct err *e)
{
	char text[ANSWER_MAX];
	size_t len = 0;

	do
		if (len + 1 == sizeof(text) ||
		    br_sslio_read(&s->io, text + len, 1) != 1)
			return err_set(e, -EPIPE,
				       "it closed the connection: is its swarm "
				       "as new as this one?");
	while (++len < 4 || memcmp(text + len - 4, "\r\n\r\n", 4) != 0);
	text[len] = '\0';
	if (str_starts(text, "HTTP/1.1 101 "))
		return 0;
	return err_set(e, -EACCES, "it refuses with \"%.*s\"",
		       (int)strcspn(text, "\r"), text);
}

static int
ask(struct reached *s, const struct api_proxy_order *o, struct err *e)
{
	char text[512];
	int len = snprintf(
		text, sizeof(text),
		"POST " PEER_SERVER_API " HTTP/1.1\r\n"
		"Host: swarm\r\n"
		"Authorization: " PEER_SERVER_TOKEN "%.200s\r\n"
		"Content-Length: 0\r\n\r\n",
		o->identity.tokens.count > 0 ? o->identity.tokens.v[0] : "");

	if (br_sslio_write_all(&s->io, text, (size_t)len) < 0 ||
	    br_sslio_flush(&s->io) < 0)
		return err_set(e, -EPIPE, "the connection broke");
	return read_answer(s, e);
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
		r = shake(s, o, e);
	return r < 0 ? r : ask(s, o, e);
}

int
api_proxy(const struct api_proxy_order *o, int client_fd, struct err *e)
{
	struct reached *s = mem_new(sizeof(*s));
	struct err ignored;
	int r;

	s->fd = -1;
	r = open_api(s, o, e);
	if (r == 0) {
		(void)duplex_run(&s->tls.eng, s->fd, client_fd, true,
				 o->first.p, o->first.len, &ignored);
	}
	if (s->fd >= 0)
		(void)close(s->fd);
	chain_free(s->chain);
	tls_identity_unref(s->identity);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
	return r;
}
