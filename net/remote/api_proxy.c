/* api_proxy.c - see api_proxy.h. */
#include "net/remote/api_proxy.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"
#include "net/remote/peer_server.h"
#include "net/tls/duplex.h"
#include "net/http/blocking.h"
#include "net/remote/peer_client.h"

/* A daemon that restarts refuses connections for a moment. */
#define AGAIN_MS 100
#define AGAIN_MAX 30

struct reached {
	struct http_io io;
	struct peer_client peer;
};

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
			       "it closed the connection: does it run the same "
			       "version of swarm?");
	status = http_parser_head(s->io.parser)->status;
	return status == 101 ? 0
			     : err_set(e, -EACCES, "it refuses with status %d",
				       status);
}

static int
reach(struct reached *s, const struct api_proxy_order *o, struct err *e)
{
	const struct peer_address to = { o->node_id, o->addr, NULL };

	for (int i = 0;; i++) {
		int r = peer_client_open(&s->peer, &o->identity, &to,
					 &s->io.stream, e);

		if (r != -ECONNREFUSED || i == AGAIN_MAX)
			return r;
		fs_closep(&s->io.stream.fd);
		peer_client_fini(&s->peer);
		(void)poll(NULL, 0, AGAIN_MS);
	}
}

int
api_proxy(const struct api_proxy_order *o, int client_fd, struct err *e)
{
	struct reached *s = mem_new(sizeof(*s));
	struct err ignored;
	int r;

	http_io_init(&s->io, (struct stream){ -1, -1, PEER_CONNECT_MS, NULL },
		     HTTP_READS_ANSWERS);
	r = reach(s, o, e);
	if (r == 0)
		r = ask(s, o, e);
	if (r == 0) {
		(void)duplex_run(&s->peer.tls.eng, s->io.stream.fd, client_fd,
				 true, o->first.p, o->first.len, &ignored);
	}
	if (s->io.stream.fd >= 0)
		(void)close(s->io.stream.fd);
	http_io_fini(&s->io);
	peer_client_fini(&s->peer);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
	return r;
}
