/* peer_server.c - answers the requests of other nodes for images; see
 * peer_server.h. */
#include "net/remote/peer_server.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/http/blocking.h"
#include "net/socket/listen.h"
#include "exec/os/pass_fd.h"
#include "net/tls/duplex.h"
#include "net/tls/suites.h"
#include "core/model/token.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define SILENCE_S 30
#define PIECE_LEN 65536
#define NAME_MAX_LEN 512

/* ---- requests -------------------------------------------------------- */

/* "bytes=100-"; anything else is ignored, as HTTP allows. */
static uint64_t
read_range(const char *range)
{
	static const char begin[] = "bytes=";
	char number[24] = { 0 };
	uint64_t from;
	size_t len;

	if (!str_starts(range, begin))
		return 0;
	range += strlen(begin);
	len = strspn(range, "0123456789");
	if (len >= sizeof(number) || !str_eq(range + len, "-"))
		return 0;
	memcpy(number, range, len);
	return str_to_u64(number, &from) ? from : 0;
}

bool
peer_server_read(const char *method, const char *target, const char *range,
		 struct arena *a, struct peer_server_request *ret)
{
	static const char begin[] = "/v2/", manifests[] = "/manifests/",
			  blobs[] = "/blobs/";
	const char *name = target + strlen(begin), *end, *last;
	const char *kind = manifests;

	if (!str_eq(method, "GET") || !str_starts(target, begin) ||
	    strlen(target) > NAME_MAX_LEN)
		return false;
	last = strrchr(name, '/');
	end = strstr(name, manifests);
	if (end == NULL) {
		kind = blobs;
		end = strstr(name, blobs);
	}
	if (end == NULL || end == name || end + strlen(kind) - 1 != last ||
	    last[1] == '\0')
		return false;
	*ret = (struct peer_server_request){
		.name = arena_strndup(a, name, (size_t)(end - name)),
		.reference = arena_strdup(a, last + 1),
		.blob = kind == blobs,
		.from = read_range(range),
	};
	return true;
}

/* ---- the connection -------------------------------------------------- */

struct served {
	struct peer_server_config *config;
	br_ssl_server_context tls;
	struct http_io io;
	struct chain *chain;
	struct tls_peer peer;
	char piece[PIECE_LEN];
};

static void
forget_api(struct peer_server_config *c)
{
	fs_closep(&c->api_fd);
	fs_closep(&c->api_end_fd);
	fs_closep(&c->daemon_fd);
}

static bool
wants_volume(const struct served *s)
{
	return str_eq(br_ssl_engine_get_server_name(&s->tls.eng),
		      PEER_SERVER_VOLUME);
}

static int
handshake(struct served *s, struct err *e)
{
	struct tls_roots *roots = tls_identity_roots(s->config->identity);
	br_ssl_engine_context *eng = &s->tls.eng;
	struct tls_peer *peer = &s->peer;
	int r;

	s->chain = chain_new(&(struct chain_config){
		.roots = roots, .now_ns = clock_wall_ns() });
	tls_roots_unref(roots);
	br_ssl_server_zero(&s->tls);
	suites_set(eng);
	stream_use_tls(&s->io.stream, eng);
	tls_identity_to_server(s->config->identity, &s->tls);
	chain_to_server(s->chain, &s->tls);
	if (br_ssl_server_reset(&s->tls) == 0)
		return err_set(e, -EPROTO, "cannot set up TLS");
	(void)stream_handshake(
		&s->io.stream); /* chain_peer() says if it failed */
	r = chain_peer(s->chain, peer, e);
	if (r == 0 && (peer->trust != TLS_VERIFIED ||
		       !str_eq(peer->cluster_id, s->config->cluster_id)))
		r = err_set(e, -EACCES, "it is not a node of this cluster");
	/* Before anything else of the peer is read. */
	if (r < 0 || (!str_eq(peer->role, "swarm-manager") && !wants_volume(s)))
		forget_api(s->config);
	return r;
}

static int
put(struct served *s, const void *p, size_t len, struct err *e)
{
	int r = stream_write(&s->io.stream, p, len);

	return r < 0 ? stream_explain(&s->io.stream, r, e) : 0;
}

static int
put_head(struct served *s, int status, uint64_t len, struct err *e)
{
	int r = http_io_answer(
		&s->io, &(struct http_answer){
				status, .type = "application/octet-stream",
				.len = len });

	return r < 0 ? stream_explain(&s->io.stream, r, e) : 0;
}

/* ---- answers --------------------------------------------------------- */

static int
put_content(struct served *s, void *it, uint64_t from, struct err *e)
{
	const struct peer_server_source *source = s->config->source;
	uint64_t size = source->size(it);
	size_t len = 1;
	int r;

	from = from < size ? from : 0;
	r = put_head(s, from > 0 ? 206 : 200, size - from, e);
	while (r == 0 && len > 0) {
		size_t skip;

		r = source->read(it, s->piece, sizeof(s->piece), &len, e);
		skip = (size_t)min_u64(from, len);
		from -= skip;
		if (r == 0 && len > skip)
			r = put(s, s->piece + skip, len - skip, e);
	}
	return r;
}

static bool
has_token(const struct peer_server_config *c, const char *authorization)
{
	bool has = false;

	if (!str_starts(authorization, PEER_SERVER_TOKEN))
		return false;
	for (uint32_t i = 0; i < c->tokens.count; i++)
		has |= token_same(c->tokens.v[i],
				  authorization + strlen(PEER_SERVER_TOKEN));
	return has;
}

static int
give_api(struct served *s, struct err *e)
{
	static const char head[] = "HTTP/1.1 101 Switching Protocols\r\n"
				   "Upgrade: swarm\r\n"
				   "Connection: Upgrade\r\n\r\n";
	struct peer_server_config *c = s->config;
	int r = c->api_fd < 0 ? -EACCES
			      : fd_send(c->daemon_fd, "", 1, &c->api_end_fd, 1);

	if (r < 0)
		return put_head(s, 403, 0, e);
	fs_closep(&c->api_end_fd);
	r = put(s, head, strlen(head), e);
	if (r == 0)
		r = duplex_run(&s->tls.eng, c->fd, c->api_fd, false, "", 0, e);
	return r < 0 ? r : -ECONNRESET; /* nothing can follow */
}

/* The daemon knows what this node may have. Nothing of the peer is read while
 * this process can still reach the daemon. */
static int
give_volume(struct served *s, struct err *e)
{
	struct peer_server_config *c = s->config;
	const char *id = s->peer.node_id;
	int r = c->api_fd < 0 ? -EMFILE
			      : fd_send(c->daemon_fd, id, strlen(id) + 1,
					&c->api_end_fd, 1);

	fs_closep(&c->api_end_fd);
	fs_closep(&c->daemon_fd);
	if (r < 0)
		return err_set(e, r, "cannot reach the daemon: %s",
			       strerror(-r));
	return duplex_plain(&s->tls.eng, c->fd, c->api_fd, e);
}

static int
answer(struct served *s, const struct http_head *h, struct err *e)
{
	const struct peer_server_source *source = s->config->source;
	owned(arena_fini) struct arena a = { 0 };
	struct peer_server_request request;
	void *it;
	int r = -ENOENT;

	if (!has_token(s->config, h->authorization))
		return put_head(s, 403, 0, e);
	if (str_eq(h->method, "POST") && str_eq(h->target, PEER_SERVER_API))
		return give_api(s, e);
	if (peer_server_read(h->method, h->target, h->range, &a, &request))
		r = request.blob ? source->blob(source->ctx, request.reference,
						&it, e)
				 : source->manifest(source->ctx, request.name,
						    request.reference, &it, e);
	if (r < 0)
		return put_head(s, r == -ENOENT ? 404 : 500, 0, e);
	r = put_content(s, it, request.from, e);
	source->close(it);
	return r;
}

static int
answer_all(struct served *s, struct err *e)
{
	struct http_parsed got;
	int r = 0;

	while (r == 0) {
		r = http_io_next(&s->io, &got, e);
		if (r < 0) /* or it closed the connection, or was silent */
			return r == -EBADMSG ? r : 0;
		if (got.event == HTTP_GOT_END)
			r = answer(s, http_parser_head(s->io.parser), e);
	}
	return r;
}

int
peer_server_run(struct peer_server_config *config, struct err *e)
{
	struct served *s = mem_new(sizeof(*s));
	int r;

	s->config = config;
	http_io_init(&s->io,
		     (struct stream){ config->fd, -1, SILENCE_S * 1000, NULL },
		     HTTP_READS_REQUESTS);
	/* Without TCP_NODELAY, a handshake waits twice for 40 ms. */
	socket_options_patient(config->fd);
	r = handshake(s, e);
	if (r == 0 && config->known != NULL)
		config->known(config);
	if (r == 0)
		r = wants_volume(s) ? give_volume(s, e) : answer_all(s, e);
	http_io_fini(&s->io);
	chain_free(s->chain);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
	return r;
}
