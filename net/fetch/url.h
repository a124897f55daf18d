/* url.h - addresses of registries, and of the hosts that they refer to. Pure.
 */
#ifndef NET_FETCH_URL_H
#define NET_FETCH_URL_H

#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "net/socket/dns.h"

struct url {
	bool tls; /* https */
	char host[DNS_NAME_MAX + 1];
	uint16_t port;
	const char *target; /* path and query; begins with "/" */
};

/*
 * Reads an http or https URL. One without a scheme is relative to
 * base, which may be NULL. The target is in a. Fails with -EINVAL, also for
 * characters that cannot be in a request line, and for user names.
 */
int url_parse(const char *s, const struct url *base, struct arena *a,
	      struct url *ret, struct err *e);

/* Returns s without "USER[:PASSWORD]@", and that as the value of the header
 * Authorization, or NULL. Both may be in a. */
const char *url_without_login(const char *s, struct arena *a,
			      const char **ret_authorization);

/* Returns whether both have the same scheme, host and port. */
bool url_same_origin(const struct url *a, const struct url *b);
/* Returns whether the host is localhost, in 127.0.0.0/8, or ::1. */
bool url_is_loopback(const struct url *u);
/* Appends HOST, or HOST:PORT if it is not the scheme's own port. */
void url_put_host(const struct url *u, struct buf *out);
/* Appends s with all but A-Z a-z 0-9 - . _ ~ escaped. */
void url_put_escaped(const char *s, struct buf *out);

#endif
