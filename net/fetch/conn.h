/* conn.h - a connection to a web server, with or without TLS. Blocks, with
 * time-outs, and gives up when the pull is cancelled. */
#ifndef NET_FETCH_CONN_H
#define NET_FETCH_CONN_H

#include <sys/types.h>

#include "core/base/err.h"
#include "core/codec/strings.h"
#include "net/tls/authorities.h"
#include "net/tls/client_cert.h"
#include "net/fetch/proxy.h"
#include "net/fetch/url.h"
#include "net/socket/resolve.h"
#include "net/http/blocking.h"

/* Shared by all connections of a pull. */
struct dial_config {
	struct authorities authorities;
	/* Shown to servers that ask for a certificate; NULL: none. */
	const struct client_cert *identity;
	/* Accept certificates of the authorities for any host name: node
	 * certificates contain no host names. */
	bool any_name;
	int connect_ms;		  /* limit for each address; 0: the usual one */
	int silence_ms;		  /* limit for each answer; 0: the usual one */
	const struct ip *address; /* instead of those of the host; or NULL */
	const struct proxies *proxies; /* NULL: none */
	/* Hosts that need no valid certificate, see insecure.h; NULL: none. */
	const struct strings *insecure;
	struct resolve_files files;
	int stop_fd; /* hung up: the pull is cancelled; -1: never */
	/* The advice if a certificate is refused; NULL: for a registry. */
	const char *advice;
	const char *registry; /* for that advice: "host:5000"; NULL: none */
};

struct fetch_conn;

/*
 * Fails with
 * - -ECANCELED if the pull was cancelled;
 * - -ENOENT if the host's name does not exist;
 * - -EACCES if its certificate is not acceptable;
 * - -EPROTO if it does not speak TLS 1.2, or a proxy refuses;
 * - another code if it cannot be reached.
 */
int fetch_conn_open(const struct dial_config *s, const struct url *u,
		    struct fetch_conn **ret, struct err *e);
void fetch_conn_close(struct fetch_conn *w); /* w may be NULL */
/* Returns the proxy that reads the requests, in which case they need the whole
 * URL; or NULL. With TLS, a proxy only relays bytes. */
const struct proxy *fetch_conn_proxy(const struct fetch_conn *w);

struct http_io *fetch_conn_io(struct fetch_conn *w);

/* Passes data between the other side and a socket until both directions have
 * ended, instead of the above. */
void fetch_conn_pass(struct fetch_conn *w, int fd);

/* Waits. Fails with -ECANCELED if the pull was cancelled. */
int fetch_conn_pause(const struct dial_config *s, int ms, struct err *e);

#endif
