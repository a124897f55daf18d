/* greeting.h - the first bytes of a connection to a task, which any working
 * server of the route's protocol answers immediately. Pure. */
#ifndef CORE_PROXY_GREETING_H
#define CORE_PROXY_GREETING_H

#include "core/base/buf.h"
#include "core/proxy/table.h"

#define GREETING_ANSWER_MAX 5 /* bytes that identify the protocol */

void greeting_write(const struct proxy_gate *g, struct buf *out);
/* Returns whether the answer uses the gate's protocol. An error response
 * counts. */
bool greeting_is_answered(const struct proxy_gate *g, struct bytes answer);

/* Returns whether b's tasks speak HTTP/1 without TLS. */
bool greeting_has_root(const struct proxy_backend *b);
/* Writes a GET for the path of b's first route, as the proxy would forward it.
 */
void greeting_write_root(const struct proxy_backend *b, struct buf *out);
#define GREETING_STATUS_LEN 12 /* "HTTP/1.1 200" */
/* Returns the answer's status, or 0 if it has none. */
int greeting_status(struct bytes answer);

#endif
