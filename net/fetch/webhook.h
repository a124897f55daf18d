/* webhook.h - one request to an address that is a secret. */
#ifndef NET_FETCH_WEBHOOK_H
#define NET_FETCH_WEBHOOK_H

#include "net/fetch/conn.h"

/*
 * Posts body, or gets the address if that is NULL. url may have a login. Fails
 * unless the status is 2xx; redirects are not followed, since they would take
 * the message to another receiver. e has nothing of url but its host.
 */
int webhook_send(const struct dial_config *dial, const char *url,
		 const struct http_body *body, struct err *e);

#endif
