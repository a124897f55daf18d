/*
 * parse.h - parses HTTP/1.1 messages with llhttp in strict mode, one event at a
 * time, with all lengths limited. Pure: uses no socket. The events do not
 * depend on how the input is split, except for the pieces of a body.
 */
#ifndef NET_HTTP_PARSE_H
#define NET_HTTP_PARSE_H

#include "core/base/base.h"

/* Limit on bytes without an event: a header, or chunk extensions and
 * trailers. */
#define HTTP_HEAD_MAX 65536
#define HTTP_FIELDS_MAX 128

struct http_parser;

enum http_role {
	HTTP_READS_REQUESTS = 1,
	HTTP_READS_ANSWERS,
};

enum http_event {
	HTTP_MORE = 1, /* all input was consumed; more is needed */
	HTTP_GOT_HEAD, /* see http_parser_head() */
	HTTP_GOT_BODY, /* a piece of the body */
	HTTP_GOT_END,  /* the message is complete; the next may follow */
	HTTP_BAD,      /* invalid message; nothing more can be read */
};

struct http_parsed {
	enum http_event event;
	size_t used;	  /* bytes of the input consumed */
	const char *body; /* GOT_BODY: points into the input */
	size_t body_len;
	int status;	 /* BAD: the status to answer with (400, 431, 505) */
	const char *why; /* BAD: a sentence, valid as long as the parser */
};

/* The header of a message. Strings are never NULL; a missing field is "". */
struct http_head {
	const char *method; /* requests */
	const char *target; /* requests; not decoded */
	const char *content_type;
	int status;	/* responses */
	unsigned minor; /* HTTP/1.minor: 0 or 1 */
	bool keep_alive;
	bool has_body;		 /* chunked, or a length above 0 */
	bool has_length;	 /* content_length is set */
	uint64_t content_length; /* bytes */
	bool expects_continue;
	const char *key;	   /* Idempotency-Key */
	const char *registry_auth; /* X-Registry-Auth */
	const char *range;	   /* requests */
	const char *authorization; /* requests */
	const char *upgrade;	   /* requests: the protocol wanted */
	const char *host, *origin; /* requests; repeated ones are joined */
	const char *encodings;	   /* requests: Accept-Encoding */
	const char *websocket_key; /* requests: Sec-WebSocket-Key */
	/* Responses. Repeated challenges are joined by commas. */
	const char *server;
	const char *location;
	const char *challenge; /* WWW-Authenticate */
	const char *retry_after;
	const char *nonce;     /* Replay-Nonce */
	const char *digest;    /* Docker-Content-Digest */
	const char *path_stat; /* X-Docker-Container-Path-Stat */
};

struct http_parser *http_parser_new(enum http_role role);
/* Replaces the limit HTTP_HEAD_MAX. */
void http_parser_limit(struct http_parser *ps, size_t head_max);
void http_parser_free(struct http_parser *ps); /* ps may be NULL */

/*
 * Returns the next event of the len bytes at p. Call it with the remaining
 * input until it returns HTTP_MORE, even if no input is left, because an end
 * may be pending.
 */
struct http_parsed http_parse(struct http_parser *ps, const char *p,
			      size_t len);
/* Tells the parser that the input ended. Returns GOT_END if that completes a
 * response, otherwise BAD. */
struct http_parsed http_parse_eof(struct http_parser *ps);

/* Valid from GOT_HEAD until the next message begins. */
const struct http_head *http_parser_head(const struct http_parser *ps);
/* Returns whether a message has begun but is not complete. */
bool http_parser_midway(const struct http_parser *ps);
/* Announces that the next response answers a HEAD request and has no body. Call
 * it between messages. */
void http_parser_no_body(struct http_parser *ps);

#endif
