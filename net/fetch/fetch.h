/* fetch.h - one request and its answer, which is read in pieces. */
#ifndef NET_FETCH_FETCH_H
#define NET_FETCH_FETCH_H

#include "core/base/buf.h"
#include "net/fetch/conn.h"

struct fetch;

struct fetch_ask {
	const struct url *url;
	const char *method;	      /* NULL: GET */
	const struct http_body *body; /* NULL: none */
	const char *accept;	      /* NULL: anything */
	const char *authorization;    /* NULL: none */
	uint64_t from;		      /* byte to begin with */
	const char *host; /* for the header Host; NULL: that of url */
};

/* Sends the request and reads the header of the answer. Fails like
 * fetch_conn_open(), and with -EBADMSG if the answer is not HTTP. */
int fetch_open(const struct dial_config *s, const struct fetch_ask *ask,
	       struct fetch **ret, struct err *e);
void fetch_close(struct fetch *f); /* f may be NULL */
const struct http_head *fetch_head(const struct fetch *f);

/* Returns 1 and the next piece, valid until the next call, or 0 at the end of a
 * complete answer. */
int fetch_next(struct fetch *f, const char **ret, size_t *ret_len,
	       struct err *e);
/* Reads the rest, at most max bytes; fails with -EFBIG if it is longer. */
int fetch_all(struct fetch *f, size_t max, struct buf *ret, struct err *e);

#endif
