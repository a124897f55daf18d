/* caller.h - finds out who is at the other end of a connection to the API. */
#ifndef NET_HTTP_CALLER_H
#define NET_HTTP_CALLER_H

#include "core/base/id.h"
#include "core/base/ip.h"
#include "net/http/server.h"

#define CALLER_LOGIN_MAX 64

/* The first line on a user's connection. */
struct caller_line {
	char id[ID_LEN + 1], address[IP_TEXT_MAX];
};
/* Returns the line's length, 0 if it is incomplete, or -EINVAL. */
int caller_read_line(const char *p, size_t len, struct caller_line *ret);

struct caller {
	int fd;
	const struct http_access *access;
	const struct caller_line *user;
	char *login; /* kept for the next requests of the connection; "" at
			first */
};
/* Sets the login, source, user, role and caller of r, in a. */
void caller_identify(const struct caller *c, struct arena *a,
		     struct request *r);
/* Returns the parameters of r for another node, with those about its caller. */
struct kvs caller_pass_on(const struct request *r, struct arena *a);

#endif
