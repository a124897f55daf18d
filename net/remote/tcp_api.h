/*
 * tcp_api.h - the daemon's API over TCP. With TLS, both sides show certificates
 * of one authority, as with Docker's --tlsverify, whose clients and daemons can
 * be on either side.
 */
#ifndef NET_REMOTE_TCP_API_H
#define NET_REMOTE_TCP_API_H

#include "core/base/err.h"
#include "core/protocol/tcp_api.h"

#define TCP_API_SCHEME "tcp://"

/* Reads the files, so that mistakes are found early. */
int tcp_api_check(const struct tls_files *f, struct err *e);

/*
 * Lets a client with a good certificate reach the socket api. Returns when one
 * of them has gone away, or fails if the client is refused. accepted is called
 * after the handshake, and may be NULL.
 */
int tcp_api_answer(const struct tls_files *f, int client, int api,
		   void (*accepted)(void), struct err *e);

/* Connects to "tcp://HOST[:PORT]"; f is NULL for a connection without TLS,
 * which is only allowed on this host. Returns a socket. A process of its own
 * passes the data on until that is closed. */
int tcp_api_connect(const char *host, const struct tls_files *f, struct err *e);

#endif
