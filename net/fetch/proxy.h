/* proxy.h - the HTTP proxies that an environment names, as Docker reads them.
 */
#ifndef NET_FETCH_PROXY_H
#define NET_FETCH_PROXY_H

#include "net/fetch/url.h"

struct proxy {
	struct url url;
	const char *authorization; /* the header's value; NULL: none */
	/* Why a connection that needs this proxy fails; NULL: it is usable. */
	const char *unusable;
};

/* The values of HTTP_PROXY, HTTPS_PROXY and NO_PROXY; NULL or "": not set. */
struct proxy_variables {
	const char *http, *https, *none;
};
/* Reads them from the environment, which the daemon's children share. */
struct proxy_variables proxy_environment(void);

struct proxies {
	const struct proxy *http,
		*https; /* by the scheme of the URL; or NULL */
	const char *none;
};

/*
 * A proxy is http://[USER[:PASSWORD]@]HOST[:PORT], or without "http://". All of
 * *ret is in a. Fails with -EINVAL and a message without the password.
 */
int proxies_read(const struct proxy_variables *v, struct arena *a,
		 struct proxies *ret, struct err *e);

/* Returns a value of the variables with "xxxxx:xxxxx" for the user and the
 * password, as Docker shows it. */
const char *proxy_shown(const char *text, struct arena *a);

/*
 * Returns the proxy for this URL; NULL: connect directly, as to this host
 * itself and to what NO_PROXY lists, separated by commas: "*", an IP address, a
 * CIDR block, "example.com" with all names below it, or ".example.com" for only
 * those. All but CIDR blocks may have a port.
 */
const struct proxy *proxies_for(const struct proxies *p, const struct url *u);

#endif
