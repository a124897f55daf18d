/* webhook.h - one request to an address that is a secret. */
#ifndef NET_FETCH_WEBHOOK_H
#define NET_FETCH_WEBHOOK_H

#include "net/fetch/conn.h"

struct webhook_answer {
	int status;
	char retry_after[64]; /* the header; or empty */
	struct err refusal;   /* empty if the status is 2xx */
};

/*
 * Posts body, or sends a GET if body is NULL. url may have a login. Fails if
 * there is no answer. Redirects are not followed, since they would take the
 * message to another receiver. Messages contain no part of url but its host.
 */
int webhook_send(const struct dial_config *dial, const char *url,
		 const struct http_body *body, struct webhook_answer *ret,
		 struct err *e);

/* Opens a connection as webhook_send() does, and closes it without a request.
 */
int webhook_connect(const struct dial_config *dial, const char *url,
		    struct err *e);

/* Returns the reason in the body of a refusal, as one short line of ASCII in a.
 * Returns NULL for HTML, and for a reason that may quote the URL. */
const char *webhook_reason(struct bytes body, const char *url, const char *host,
			   struct arena *a);

#endif
