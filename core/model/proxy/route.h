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
	/* with passthrough: send PROXY protocol version 2 */
	bool proxy_protocol;
	struct strings allow; /* addresses and subnets; empty: all */
	bool allows_cluster;  /* and its hosts and containers; also alone */
	const char *users;    /* name of a secret with lines USER:HASH */
	const char *forward;  /* "http://SERVICE:PORT/PATH", asked first */
	struct strings forward_headers; /* passed on from its answer */
	/* Headers to set in responses and in requests. An empty value removes
	 * the header. */
	struct kvs headers, request_headers;
	bool sticky;
	int64_t max_body_bytes; /* 0: no limit */
	int64_t timeout_ns;	/* of a task's silence; 0: the default */
	bool keeps_password;	/* tasks get that of users */
	struct strings deny;	/* addresses and subnets */
	const char *rate_limit; /* of each client: "100/m" */
	bool compress;
	struct kvs error_pages;	   /* a status -> the name of a config */
	const char *redirect_path; /* takes the place of path; "/": nothing */
	uint64_t redirect_status;  /* 0: 308 */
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
bool route_is_redirect(const struct route_spec *r);
/* Returns whether host is the one of a route, which may begin with "*.". */
bool route_host_matches(const char *pattern, const char *host);
/* Reads the host and the path of a request from a line of a proxy's log, whose
 * format is in core/proxy/haproxy.cfg. Returns false for other lines. */
bool route_of_log_line(const char *line, struct arena *a,
		       struct route_spec *ret);
/* Returns whether path, which may be NULL, is top or lies below it. */
bool route_path_within(const char *path, const char *top);
/* Returns "shop.example.com/admin", which no other route has. */
const char *route_name(const struct route_spec *r, struct arena *a);
const char *route_url(const struct route_spec *r, struct arena *a);
bool route_has_name_of(const struct route_spec *x, const struct route_spec *y);

/* Returns the distinct ports of e's routes in order, as routes with no other
 * fields set. A task stores only these, so other changes to a route do not
 * concern it. */
struct route_specs routes_ports(const struct endpoint_spec *e, struct arena *a);
bool routes_same_ports(const struct endpoint_spec *x,
		       const struct endpoint_spec *y);
/* Returns the index of the first route with this port, or -1. */
int routes_find_port(struct route_specs all, uint64_t port);

/* ---- route_text.c: all of these fail with -EINVAL ------------------------ */

/* Reads HOST[/PATH][:PORT] into r. */
int route_read(const char *text, struct arena *a, struct route_spec *r,
	       struct err *e);
/* Puts names into lower case, removes last dots and slashes, and moves the word
 * "cluster" of allow and the path of redirect to their own members. */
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

struct route_rate {
	uint64_t count;
	char unit; /* s, m or h */
};
int route_rate_read(const char *text, struct route_rate *ret, struct err *e);

#define ROUTE_PAGE_BYTES_MAX 16384 /* an answer must fit HAProxy's buffer */
/* Reads the data of a config as a page. */
int route_page_read(struct bytes file, struct arena *a, const char **ret,
		    struct err *e);

#define ROUTE_USERS_BYTES_MAX 65536
/* Reads a file of htpasswd as USER -> HASH. Error messages never quote the
 * file. */
int route_users_read(struct bytes file, struct arena *a, struct kvs *ret,
		     struct err *e);

#endif
