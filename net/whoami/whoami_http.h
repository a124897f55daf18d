/* whoami_http.h - parses requests to the demo server and builds responses.
 * Pure. */
#ifndef NET_WHOAMI_WHOAMI_HTTP_H
#define NET_WHOAMI_WHOAMI_HTTP_H

#include "core/base/base.h"
#include "core/base/buf.h"

#define WHOAMI_HEAD_MAX 16384

/* Both ends of a connection. */
struct whoami_ends {
	const char *hostname;
	const char *const *addresses; /* ends with NULL */
	const char *remote;	      /* such as "10.0.0.7:51034" */
	const char *const *env;	      /* ends with NULL */
};

/* Returns the length of the request head, including its empty line, or 0 if it
 * is incomplete. */
size_t whoami_head_len(const char *p, size_t len);

/* Appends the response to a request head. last requests that the connection is
 * closed. Returns true if it stays open. */
bool whoami_reply(const char *head, size_t len, bool last,
		  const struct whoami_ends *ends, struct buf *out);

#endif
