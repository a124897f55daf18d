/*
 * client.h - HTTP/1.1 client for the command line. Blocking; parses responses
 * with llhttp.
 */
#ifndef NET_HTTP_CLIENT_H
#define NET_HTTP_CLIENT_H

#include <sys/types.h>

#include "core/base/buf.h"
#include "core/base/err.h"

struct http_client; /* for one daemon; keeps one connection alive */

/* Connects to hosts that are no unix socket. Returns a socket, or -errno and a
 * whole sentence. */
struct http_dial {
	int (*connect)(void *ctx, const char *host, struct err *e);
	void *ctx;
};

/* host is "unix:///path", or one for dial, which may be NULL. Does not connect;
 * the first request does. */
int http_client_new(const char *host, const struct http_dial *dial,
		    struct http_client **ret, struct err *e);
void http_client_free(struct http_client *c);

/*
 * Sends a request and waits for the response. path begins with "/" and includes
 * the query; body may be NULL. Returns the HTTP status (> 0) and the body, or
 * -errno. With -ECONNREFUSED and -ENOENT the message is "Cannot connect to the
 * swarm daemon at unix:///... Is it running?". The program streams; tests use
 * this.
 */
int http_ask(struct http_client *c, const char *method, const char *path,
	     const void *body, size_t len, struct buf *ret_body, struct err *e);

/*
 * Like http_ask(), but streams. piece() receives the response as it arrives and
 * returns false to close the connection. upload() may be NULL; otherwise it
 * produces the request body (chunked): it writes up to cap bytes to p and
 * returns their number, 0 at the end, or -errno to give up. A response that
 * arrives during the upload is read immediately. Only 2xx responses are
 * streamed; others are returned in ret_body.
 */
struct http_exchange {
	const char *method, *path, *content_type;
	const char *key;	   /* Idempotency-Key; NULL: none */
	const char *registry_auth; /* X-Registry-Auth; NULL: none */
	/* Asks for a stream in both directions. With status 101 ret_body gets
	 * its beginning, and http_client_take() the connection. */
	bool upgrade;
	struct buf *path_stat; /* gets X-Docker-Container-Path-Stat; or NULL */
	const void *body;
	size_t len;
	ssize_t (*upload)(void *ctx, void *p, size_t cap);
	bool (*piece)(void *ctx, const void *p, size_t len);
	void *ctx;
	/* The descriptor to which piece() writes. If its reader has closed it,
	 * the exchange ends with -EPIPE. 0: none. */
	int reader;
	int silence_ms;	     /* then fail with -ETIMEDOUT; 0: no limit */
	const char *version; /* of this client, for User-Agent; or NULL */
	/* Fails with -EPROTONOSUPPORT if the daemon's release does not work
	 * with this one. A request that changes something is not sent then. */
	bool checks_release;
};
int http_exchange(struct http_client *c, const struct http_exchange *x,
		  struct buf *ret_body, struct err *e);
/* Connects without a request. Returns 0 or -errno. */
int http_client_connect(struct http_client *c, struct err *e);
/* Returns the socket of a connection that is upgraded, or had no request. The
 * caller owns it. */
int http_client_take(struct http_client *c);

#endif
