/* conn.h - a connection to a registry, with or without TLS. Blocks, with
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

/* Shared by all connections of a pull. */
struct surroundings {
	struct authorities authorities;
	/* Shown to servers that ask for a certificate; NULL: none. */
	const struct identity *identity;
	/* Accept certificates of the authorities for any host name: those of a
	 * cluster's nodes have none. */
	bool any_name;
	int connect_ms; /* limit for each address; 0: the usual one */
	const struct proxies *proxies; /* NULL: none */
	/* Hosts that need no valid certificate, see insecure.h; NULL: none. */
	const struct strings *insecure;
	struct resolve_files files;
	int stop_fd; /* hung up: the pull is cancelled; -1: never */
	/* What to do if a certificate is refused; NULL: for a registry. */
	const char *advice;
};

struct wire;

/*
 * Fails with
 * - -ECANCELED if the pull was cancelled;
 * - -ENOENT if the host's name does not exist;
 * - -EACCES if its certificate is not acceptable;
 * - -EPROTO if it does not speak TLS 1.2, or a proxy refuses;
 * - another code if it cannot be reached.
 */
int wire_open(const struct surroundings *s, const struct url *u,
	      struct wire **ret, struct err *e);
void wire_close(struct wire *w); /* w may be NULL */
/* Returns the proxy that reads the requests, which need the whole URL then; or
 * NULL. Behind TLS, a proxy only passes bytes on. */
const struct proxy *wire_proxy(const struct wire *w);

/* Return -errno and a message if the connection breaks or the host is silent
 * for too long. wire_read() returns 0 at the end. */
int wire_write(struct wire *w, const void *p, size_t len, struct err *e);
ssize_t wire_read(struct wire *w, void *p, size_t cap, struct err *e);

/* Passes data between the other side and a socket until both directions have
 * ended, instead of the above. */
void wire_pass(struct wire *w, int fd);

/* Waits. Fails with -ECANCELED if the pull was cancelled. */
int wire_pause(const struct surroundings *s, int ms, struct err *e);

#endif
