/*
 * server.h - HTTP/1.1 server on a unix socket, compatible with Docker's client.
 *
 * Parses requests (llhttp in strict mode), limits every length, finds the
 * operation with request_route(), and passes the request on. It answers only
 * invalid requests, OPTIONS and ping itself.
 */
#ifndef NET_HTTP_SERVER_H
#define NET_HTTP_SERVER_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/protocol/request.h"

struct door;
struct ev_loop;
struct http_server;

#define HTTP_CLIENTS_MAX 1024
/* Events and logs; the remaining connections are for requests. */
#define HTTP_STREAMS_MAX 768
/* Of containers with a limited socket, and of users. The rest is for admins. */
#define HTTP_GUESTS_MAX 64
#define HTTP_USERS_MAX 512
/* Of containers that may read logs, which open a stream for each container. */
#define HTTP_LOG_READERS_MAX 384
#define HTTP_BODIES_MIB 16
/* Of all requests together. */
#define HTTP_BODIES_MAX (HTTP_BODIES_MIB * 1048576)
#define HTTP_QUEUE_MAX 4194304 /* bytes of a response queued for sending */

enum http_origin {
	HTTP_FROM_SOCKET,
	HTTP_FROM_CONTAINER,
	HTTP_FROM_TCP,
	HTTP_FROM_MANAGER, /* it names its own client: see caller.h */
	HTTP_FROM_SSH, /* it begins with a line: core/protocol/user_keys.h */
};

/* A client's origin and limits. */
struct http_access {
	enum http_origin origin;
	enum op only; /* there is no such page as the others; 0: all */
	int role;     /* enum user_role; 0: admin, or that of its user */
	/* Parameters of each request, "a=1"; borrowed for ever, or NULL. */
	const char *form;
	bool reads_logs; /* although its role is USER_READER */
};

struct http_server_config {
	struct ev_loop *loop;
	const char *socket_path;
	const char *version; /* for the Server header */
	/* These three may be NULL. The first comes before request(), and
	 * returns 0 or the status of a refusal. It may change r, in a. */
	int (*admit)(void *ctx, struct request *r, struct arena *a,
		     struct err *e);
	/* Gets a successful body, or a piece of one. Returns false if it is to
	 * be sent as it is, and else puts its replacement in ret. */
	bool (*filter)(void *ctx, const struct request *r, struct bytes body,
		       struct buf *ret);
	/* Called when the answer begins; with status 0 if the client has gone.
	 */
	void (*answered)(void *ctx, const struct request *r, int status,
			 struct bytes body);
	/* Called with a complete request, which is valid during the call. It
	 * may be answered at any time. */
	void (*request)(void *ctx, const struct request *r);
	/*
	 * For operations with OP_AT_UPLOAD, request() is called after the
	 * header, and body() for each piece of the body, with NULL and 0 at the
	 * end. If body() returns false, reading stops until http_body_resume().
	 */
	bool (*body)(void *ctx, uint64_t request_id, const void *p, size_t len);
	/* The client closed the connection before its response was complete. */
	void (*gone)(void *ctx, uint64_t request_id);
	/* The queue of a streamed response is empty again. */
	void (*drained)(void *ctx, uint64_t request_id);
	/* For ping; returns for example inactive, pending, error, locked or
	 * active/manager. */
	const char *(*swarm_state)(void *ctx);
	void *ctx;
};

/*
 * Listens with mode 0660, owned by the group docker or swarm if one exists.
 * Replaces a stale socket file. Fails with -EADDRINUSE if
 * another daemon uses it.
 */
int http_server_open(const struct http_server_config *config,
		     struct http_server **ret, struct err *e);
void http_server_close(struct http_server *s); /* s may be NULL */
/* Returns the process that listens on a unix socket, 0 if none does, or -1 if
 * that is unknown. */
int http_socket_owner(const char *path);
/* Serves a connection that was accepted elsewhere. Owns fd, which must be
 * non-blocking. Closes it if too many limited clients are connected. */
void http_server_take(struct http_server *s, int fd,
		      const struct http_access *access);
/* The same for a client that needs a place at a door. If only is 0, it may ask
 * for everything, and leaves the door with its first complete header. */
void http_server_take_at(struct http_server *s, struct door *door, int fd,
			 enum op only);

/* Sends a complete response. content_type may be NULL for JSON. */
void http_reply(struct http_server *s, uint64_t request_id, int status,
		const char *content_type, const void *body, size_t len);
/* Sends a piece of a chunked response. The first piece, which may be empty,
 * also sends the header. Returns false if more than HTTP_QUEUE_MAX bytes are
 * queued: pause until drained(). */
bool http_stream(struct http_server *s, uint64_t request_id,
		 const char *content_type, const void *piece, size_t len);
/* Returns whether more than max bytes are queued: pause until drained(). */
bool http_is_behind(struct http_server *s, uint64_t request_id, size_t max);
void http_stream_end(struct http_server *s, uint64_t request_id);
/* The node that gets the request will call answered() instead. */
void http_pass_on(struct http_server *s, uint64_t request_id);
/*
 * These hand over the connection, for a bidirectional stream. The second also
 * returns a response header, and the third sends that header first. They return
 * the socket, which is non-blocking and owned by the caller, or -1 if the
 * client is gone. ret_typed receives what the client has sent after the
 * request.
 */
int http_take_away(struct http_server *s, uint64_t request_id,
		   struct buf *ret_typed);
int http_take_with_head(struct http_server *s, uint64_t request_id,
			const char *content_type, struct buf *ret_head,
			struct buf *ret_typed);
int http_hijack(struct http_server *s, uint64_t request_id,
		const char *content_type, struct buf *ret_typed);
void http_body_resume(struct http_server *s, uint64_t request_id);

#endif
