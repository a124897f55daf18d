/* caller.h - finds out who is at the other end of a connection to the API. */
#ifndef NET_HTTP_CALLER_H
#define NET_HTTP_CALLER_H

#include "core/protocol/request.h"

/* Sets the login of r, in a, and its caller. A guest is a container. */
void caller_identify(int fd, bool is_guest, struct arena *a, struct request *r);

#endif
