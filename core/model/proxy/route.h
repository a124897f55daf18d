/*
 * route.h - a route: the requests for a host and path, which the proxies pass
 * to a port of a service's tasks. Routes are a part of struct endpoint_spec.
 */
#ifndef CORE_MODEL_PROXY_ROUTE_H
#define CORE_MODEL_PROXY_ROUTE_H

#include "core/codec/type.h"

#define ROUTES_MAX 1024	  /* of one service */
#define ROUTE_PORTS_MAX 8 /* different ports among them */

enum route_tls {
	ROUTE_TLS_AUTO = 1,
	ROUTE_TLS_INTERNAL, /* a certificate from the cluster's own CA */
	ROUTE_TLS_OFF,
	ROUTE_TLS_PASSTHROUGH,
};
enum route_protocol { ROUTE_HTTP = 1, ROUTE_H2C, ROUTE_HTTPS };

struct route_spec {
	const char *host;     /* in lower case; "*.NAME" matches one label */
	const char *path;     /* "/admin"; empty: all */
	uint64_t port;	      /* of the tasks; 0 with a redirect */
	const char *redirect; /* a host, which gets the same path by HTTPS */
	bool strip;	      /* tasks get the path without the route's */
	int tls;	      /* enum route_tls; absent is auto */
	int protocol;	      /* to the tasks; absent is http */
	bool proxy_protocol;  /* with passthrough: send its version 2 */
	struct strings allow; /* addresses and subnets; empty: all */
	const char *users;    /* name of a secret with lines USER:HASH */
	const char *forward;  /* "http://SERVICE:PORT/PATH", asked first */
	struct strings forward_headers; /* passed on from its answer */
	/* Set in answers, and in requests. An empty value removes one. */
	struct kvs headers, request_headers;
	bool sticky;
	int64_t max_body_bytes; /* 0: no limit */
	int64_t timeout_ns;	/* of a task's silence; 0: the default */
};
struct route_specs {
	struct route_spec *v;
	uint32_t count;
};

extern const struct type route_spec_type;
extern const struct enum_names route_tls_names, route_protocol_names;

struct endpoint_spec;

/* e may be NULL. */
struct route_specs routes_of(const struct endpoint_spec *e);
/* Returns whether the proxies need a certificate for its host. */
bool route_needs_cert(const struct route_spec *r);
/* Returns "shop.example.com/admin", which no other route has. */
const char *route_name(const struct route_spec *r, struct arena *a);
const char *route_url(const struct route_spec *r, struct arena *a);
bool route_has_name_of(const struct route_spec *x, const struct route_spec *y);

/* The ports of e's routes, each once and in order, as routes that have nothing
 * else. A task keeps only these: other changes do not replace it. */
struct route_specs routes_ports(const struct endpoint_spec *e, struct arena *a);
bool routes_same_ports(const struct endpoint_spec *x,
		       const struct endpoint_spec *y);
/* Returns the index of the first route with this port, or -1. */
int routes_find_port(struct route_specs all, uint64_t port);

/* ---- route_text.c: all of these fail with -EINVAL ------------------------ */

/* Reads HOST[/PATH][:PORT] into r. */
int route_read(const char *text, struct arena *a, struct route_spec *r,
	       struct err *e);
/* Puts names into lower case, and removes last dots and slashes. */
void route_normalize(struct route_spec *r, struct arena *a);
/* Apart from the values of headers, no text of an accepted route has a blank,
 * or a character with a meaning in HAProxy's files and commands. */
int route_check(const struct route_spec *r, struct err *e);

struct route_forward {
	const char *service, *path;
	uint64_t port;
};
int route_forward_read(const char *url, struct arena *a,
		       struct route_forward *ret, struct err *e);

#define ROUTE_USERS_BYTES_MAX 65536
/* Reads a file of htpasswd as USER -> HASH. No message quotes it. */
int route_users_read(struct bytes file, struct arena *a, struct kvs *ret,
		     struct err *e);

#endif
