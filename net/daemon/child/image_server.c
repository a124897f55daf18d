/*
 * image_server.c - the process "swarm image-server DIR", which gives the images
 * of DIR (ROOT/images) to other nodes. The daemon starts it when one connects
 * (net/remote/peer_listener.h). It accepts connections, and a process for each
 * answers. It ends when there was nothing to do for a while, or when the daemon
 * hangs up.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/protocol/sharing.h"
#include "exec/os/confine.h"
#include "exec/image/blob_source.h"
#include "exec/os/lingering_close.h"
#include "exec/os/log.h"
#include "net/remote/peer_server.h"
#include "net/socket/forking.h"
#include "exec/os/clock.h"
#include "exec/os/child.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"

#define IDLE_MS 12000 /* longer than a protected standby's interval */
#define LISTEN_FD CHILD_OUT

struct server {
	struct peer_server_config config;
	int dir;
	int door_fd; /* in the process of a connection */
};

/* ---- a connection ---------------------------------------------------- */

static int
open_manifest(void *ctx, const char *name, const char *reference, void **ret,
	      struct err *e)
{
	struct blob_source_item *i;
	int r = blob_source_manifest(ctx, name, reference, &i, e);

	if (r == 0)
		*ret = i;
	return r;
}

static int
open_blob(void *ctx, const char *digest, void **ret, struct err *e)
{
	struct blob_source_item *i;
	int r = blob_source_blob(ctx, digest, &i, e);

	if (r == 0)
		*ret = i;
	return r;
}

static uint64_t
size_of(const void *it)
{
	return blob_source_item_size(it);
}

static int
read_some(void *it, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	return blob_source_item_read(it, p, cap, ret_len, e);
}

static void
close_it(void *it)
{
	blob_source_item_close(it);
}

static int
answer(struct peer_server_config *c, int dir, struct err *e)
{
	struct blob_source *blobs = NULL;
	struct peer_server_source source = {
		.manifest = open_manifest,
		.blob = open_blob,
		.size = size_of,
		.read = read_some,
		.close = close_it,
	};
	int r = confine_calls(e);

	if (r == 0)
		r = blob_source_open(dir, &blobs, e);
	if (r < 0)
		return r;
	source.ctx = blobs;
	c->source = &source;
	r = peer_server_run(c, e);
	c->source = NULL;
	blob_source_close(blobs);
	return r;
}

/* A connection to the daemon's API, for a manager. This process could not make
 * it later. */
static void
make_api(struct peer_server_config *c)
{
	int ends[2] = { -1, -1 };

	(void)socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends);
	c->api_fd = ends[0];
	c->api_end_fd = ends[1];
	c->daemon_fd = MESSAGE_FD;
}

static void
on_known(struct peer_server_config *c)
{
	forking_notify(container_of(c, struct server, config)->door_fd,
		       FORKING_KNOWN);
}

static int
serve(void *ctx, int fd, int door_fd)
{
	struct server *s = ctx;
	struct peer_server_config *c = &s->config;
	struct err e;
	int r;

	s->door_fd = door_fd;
	c->fd = fd;
	c->known = on_known;
	make_api(c);
	r = answer(c, s->dir, &e);
	if (r < 0)
		log_print(LOG_DEBUG, "images for another node: %s", e.msg);
	if (c->api_fd >= 0 && c->api_end_fd < 0) /* a manager has the API */
		lingering_close(c->fd);
	return r < 0 ? 1 : 0;
}

/* The daemon hangs up when it ends, or has a new identity. */
static void
accept_all(const struct peer_server_config *c, int dir)
{
	struct server s = { .config = *c, .dir = dir };

	forking_run(&(struct forking){
		.listen_fd = LISTEN_FD,
		.stop_fd = MESSAGE_FD,
		.idle_ms = IDLE_MS,
		.rule = { .name = "the port for images and exec",
			  .places = 256,
			  .share = 128,
			  .deadline_ms = 5000,
			  .yield_ms = 2000 },
		.known_max = PEER_SERVER_CONNECTIONS_MAX,
		.serve = serve,
		.ctx = &s,
	});
}

/* ---- start ----------------------------------------------------------- */

static int
read_identity(struct arena *a, struct peer_server_config *ret,
	      struct tls_peer *ret_self, struct err *e)
{
	struct share_identity id;
	struct tls_roots *roots;
	int r = message_receive(MESSAGE_FD, &share_identity_type, a, &id, e);

	if (r == 0)
		r = tls_identity_read(str_or(id.chain, ""),
				      str_or(id.roots, ""), id.key.p,
				      id.key.len, &ret->identity, e);
	if (r < 0)
		return r;
	roots = tls_identity_roots(ret->identity);
	r = chain_check(id.chain, roots, clock_wall_ns(), ret_self, e);
	tls_roots_unref(roots);
	ret->cluster_id = ret_self->cluster_id;
	ret->tokens = id.tokens;
	return r;
}

int
child_image_server(int argc, char **argv)
{
	struct peer_server_config c = { 0 };
	struct tls_peer self;
	struct arena a;
	struct err e;
	int dir, r;

	if (argc != 2)
		return 2;
	arena_init(&a);
	dir = open(argv[1], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	r = dir < 0 ? err_set(&e, -errno, "cannot open %s: %s", argv[1],
			      strerror(errno))
		    : read_identity(&a, &c, &self, &e);
	if (r == 0)
		r = confine_server(dir, &e);
	if (r < 0) {
		log_print(LOG_ERROR, "cannot serve images to other nodes: %s",
			  e.msg);
		return 1;
	}
	accept_all(&c, dir);
	_exit(0); /* the files that exit handlers need are out of reach */
}
