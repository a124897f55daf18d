/*
 * server_impl.h - shared by the files of the server. server.c owns the
 * listening socket and the connections, conn.c handles one connection, limits.c
 * enforces limits across connections, reply.c writes responses.
 */
#ifndef NET_HTTP_SERVER_IMPL_H
#define NET_HTTP_SERVER_IMPL_H

#include <ev.h>

#include "core/base/list.h"
#include "net/http/caller.h"
#include "net/http/parse.h"
#include "net/http/server.h"
#include "net/socket/door.h"

#define READ_MAX 65536	/* unparsed bytes per connection */
#define STAGE_MAX 65536 /* bytes per read */
#define KEEP_MAX 262144 /* free an empty buffer larger than this */
#define BODY_FREE 16384 /* bytes of each body exempt from HTTP_BODIES_MAX */

#define HEAD_S 30 /* for a whole header, from its first byte */
#define BODY_S 30 /* without any data within a body */
/* Between requests, within an upload, or for an unread response. */
#define IDLE_S 300.0
#define LINGER_S 2.0 /* for the client to read the last response */
/* Between checks for a closed connection while not reading. */
#define HANGUP_S 1.0
#define RETRY_S 1.0 /* after accept() failed or all slots were taken */
/* A client silent for this long may be disconnected for others. */
#define YIELD_S 1.0

/*
 *  HEAD ---> BODY ---> WAIT ---> HEAD      answered, kept alive
 *    |                  |
 *    +--> UPLOAD ------>+------> LAST ---> LINGER ---> dead
 */
enum conn_phase {
	CONN_HEAD = 1, /* waiting for a header, or reading one */
	CONN_BODY,     /* collecting the body */
	CONN_UPLOAD,   /* passing the body on as it arrives */
	CONN_WAIT,     /* the request is complete, the response is not */
	CONN_LAST,     /* the response is complete; close after sending it */
	CONN_LINGER,   /* everything is sent; reading until the client closes */
};

struct conn {
	struct list node;     /* in the server's conns or dead */
	struct list answered; /* in the server's answered */
	struct http_server *server;
	uint32_t slot;
	int fd;
	ev_io io;
	ev_timer timer;
	enum conn_phase phase;
	struct http_access access;
	struct caller_line user; /* of HTTP_FROM_SSH */
	char login[CALLER_LOGIN_MAX + 1];
	uint32_t *limit;	   /* the server's count that has it; or NULL */
	struct door_caller caller; /* if it came by TCP */
	struct http_parser *parser;
	struct buf in;	/* received, not yet parsed .. */
	size_t in_used; /* .. but for these bytes, of a request being asked */
	struct buf out; /* to be sent, from offset out_sent */
	size_t out_sent;
	bool eof;    /* the client has stopped sending */
	bool wake;   /* process the connection again without new input */
	bool served; /* has handled a request before */
	bool dead;
	/* The rest is about the current request. */
	struct arena arena;
	struct request request;
	struct buf body;
	size_t charged; /* bytes of body counted in server->body_bytes */
	double heard;	/* last time the client sent data or was answered */
	bool counted;	/* in server->stream_count */
	uint64_t id;	/* 0: no request is waiting for a response */
	int refusal;	/* status to answer with when the request is complete */
	const char *why;
	bool asked;	/* request() was called */
	bool is_open;	/* admit() was called, and answered() not yet */
	bool paused;	/* body() wants no more for now */
	bool streaming; /* the header of a streamed response is sent */
	bool streamed;	/* the last complete response was a stream */
	bool full;	/* http_stream() returns false, until drained() */
	bool keep_alive;
	unsigned minor; /* HTTP/1.minor */
};

struct http_server {
	struct http_server_config config;
	char *socket_path;
	char *version;
	int fd;
	ev_io accept;
	ev_timer retry;
	ev_prepare turn;
	struct list conns, dead;
	struct list answered; /* responses to send at the end of the turn */
	struct conn *slots[HTTP_CLIENTS_MAX];
	uint32_t conn_count, stream_count, guest_count, user_count;
	uint32_t log_reader_count;
	size_t body_bytes; /* of all connections */
	uint64_t request_count;
	char *stage; /* STAGE_MAX bytes */
};

/* server.c */
void server_conn_gone(struct http_server *s, struct conn *c);

/* conn.c */
struct conn *conn_new(struct http_server *s, int fd, uint32_t slot);
void conn_free(struct conn *c); /* must not be called from its own callbacks */
/* Marks it dead; it is freed before the next poll. */
void conn_kill(struct conn *c);
/* The response is complete; conn_send() sends it at the end of the turn. */
void conn_answered(struct conn *c);
/* Writes without polling first. The rest is sent when the socket becomes
 * writable. */
void conn_send(struct conn *c);
/* More data is queued for sending. */
void conn_poke(struct conn *c);
/* body() accepts data again. */
void conn_resume(struct conn *c);
/* Calls answered(), once for a request. body may be NULL. */
void conn_report(struct conn *c, int status, const void *body, size_t len);
size_t conn_waiting_bytes(const struct conn *c);
/* Answers with an error of the server itself, before or instead of the
 * operation's response. */
void conn_refuse(struct conn *c, int status, const char *why);

/* limits.c */
/* Returns whether another connection fits; may close an idle one for it. */
bool room_for_conn(struct http_server *s);
/* Appends to the body. Returns false if memory is short; the request is then
 * already refused. */
bool room_take_body(struct conn *c, const char *p, size_t len);
void room_drop_body(struct conn *c);

/* reply.c: responses of the server itself */
void reply_error(struct conn *c, int status, const char *message);
void reply_ping(struct conn *c);
void reply_options(struct conn *c); /* 200 for every path, as Docker answers */
void reply_continue(struct conn *c);

#endif
