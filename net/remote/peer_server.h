/*
 * peer_server.h - gives images to other nodes of the cluster, as a small
 * registry over TLS. Both sides show their node's certificate.
 *
 *   GET /v2/NAME/manifests/REFERENCE   NAME in full: docker.io/library/nginx;
 *                                      REFERENCE: a tag, or the digest of an
 *                                      index, manifest or configuration
 *   GET /v2/NAME/blobs/DIGEST          a configuration by its digest, or a
 *                                      layer by its diff ID, not compressed
 *   POST /v2/api                       101, then the API of this host, in the
 *                                      frames of duplex.h; for managers only
 *
 * A client that asks TLS for the server name "volume" is connected with the
 * daemon instead, which receives the client's node ID.
 */
#ifndef NET_REMOTE_PEER_SERVER_H
#define NET_REMOTE_PEER_SERVER_H

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"
#include "net/tls/chain.h"

/* Where the images come from. All functions return 0 or -errno; -ENOENT if
 * there is no such thing. */
struct peer_server_source {
	void *ctx;
	int (*manifest)(void *ctx, const char *name, const char *reference,
			void **ret, struct err *e);
	int (*blob)(void *ctx, const char *digest, void **ret, struct err *e);
	/* These take a manifest or a blob that was returned. */
	uint64_t (*size)(const void *it);
	/* *ret_len is 0 at the end. */
	int (*read)(void *it, void *p, size_t cap, size_t *ret_len,
		    struct err *e);
	void (*close)(void *it);
};

struct peer_server_config {
	int fd; /* a connection; blocking */
	struct tls_identity *identity;
	const char *cluster_id; /* of the nodes that are served */
	struct strings tokens;	/* as in struct share_identity */
	const struct peer_server_source *source;
	/* A connection to the daemon, once the other end was sent to it; or -1
	 * and -1. Both are closed if the peer may not have it. */
	int api_fd, api_end_fd;
	int daemon_fd; /* takes it */
	/* Called when the peer has proved to be a node; may be NULL. */
	void (*known)(struct peer_server_config *c);
};

#define PEER_SERVER_TOKEN "Bearer " /* begins the header Authorization */
#define PEER_SERVER_API "/v2/api"
#define PEER_SERVER_VOLUME "volume"
/* The limit of concurrent connections. It covers nodes that fetch images, of
 * which the leader sends only a few, and managers that access containers here,
 * with one connection per command or forwarded connection. Further connections
 * are closed. */
#define PEER_SERVER_CONNECTIONS_MAX 256

/* Answers requests until the peer closes the connection, or something fails. */
int peer_server_run(struct peer_server_config *config, struct err *e);

/* A parsed request. Parsing does no I/O. Returns false if it is none of the
 * above. */
struct peer_server_request {
	const char *name, *reference; /* in a */
	bool blob;
	uint64_t from; /* first byte wanted */
};
bool peer_server_read(const char *method, const char *target, const char *range,
		      struct arena *a, struct peer_server_request *ret);

#endif
