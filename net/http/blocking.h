/*
 * blocking.h - HTTP/1.1 on a stream, for a process that serves one client or
 * waits for one server.
 *
 * The functions fail like those of the stream, with a message.
 */
#ifndef NET_HTTP_BLOCKING_H
#define NET_HTTP_BLOCKING_H

#include "core/protocol/http_text.h"
#include "net/http/parse.h"
#include "net/tls/stream.h"

/* The body of a request: len bytes at p, or if next is set, all pieces that it
 * returns. *ret_len is 0 at the end. */
struct http_body {
	const char *type;
	const void *p;
	size_t len;
	int (*next)(void *ctx, const void **ret, size_t *ret_len,
		    struct err *e);
	void *ctx;
};

/* Must not be moved while it has TLS. */
struct http_io {
	struct stream stream;
	struct http_parser *parser;
	struct buf in; /* not parsed yet from in_used on */
	size_t in_used;
	struct buf out; /* of a request; not sent yet from out_sent on */
	size_t out_sent;
	struct http_body body; /* the rest of the request, if next is set */
	bool unsent;	       /* the server did not take the whole request */
};

void http_io_init(struct http_io *io, struct stream stream,
		  enum http_role role);
void http_io_fini(struct http_io *io); /* does not close the socket */

/* Waits for the next event other than HTTP_MORE, and meanwhile sends the
 * request. Fails with -EBADMSG for HTTP_BAD. */
int http_io_next(struct http_io *io, struct http_parsed *ret, struct err *e);
/* Appends the input that follows the last event. */
void http_io_rest(const struct http_io *io, struct buf *ret);

/* ---- for clients --------------------------------------------------------- */

/* Queues a request. headers has at least Host; body may be NULL. An answer may
 * arrive before all of it is sent. */
void http_io_request(struct http_io *io, const char *method, const char *target,
		     const char *headers, const struct http_body *body);
/* Drops the rest of the request. Returns false if there was none. */
bool http_io_stop_sending(struct http_io *io);

/* ---- for servers --------------------------------------------------------- */

/* Continues a request whose header another process has read. len: that of the
 * body, or HTTP_CHUNKED; begun: its first bytes. */
void http_io_continue(struct http_io *io, uint64_t len, const void *begun,
		      size_t begun_len);

/* These return 0, or -errno without a message. See http_text.h. */
int http_io_answer(struct http_io *io, const struct http_answer *a);
int http_io_refuse(struct http_io *io, int status, const char *headers,
		   const char *why);
int http_io_chunk(struct http_io *io, const void *p, size_t len);

#endif
