/*
 * duplex.h - passes data between a TLS connection and a socket, in both
 * directions simultaneously, until both have ended. Two nodes send each other
 * data in frames: four bytes with the length, most significant first, and the
 * data. A length of 0 ends this direction.
 */
#ifndef NET_TLS_DUPLEX_H
#define NET_TLS_DUPLEX_H

#include <bearssl.h>

#include "core/base/err.h"

/*
 * After the handshake. Sends the first len bytes before the socket's. Returns 0
 * when both directions have ended, or one side has gone away. is_client: fd is
 * a client's, so nothing is worth waiting for once it is closed; otherwise the
 * client may still be reading the last data.
 */
int duplex_run(br_ssl_engine_context *tls, int tls_fd, int fd, bool is_client,
	       const void *first, size_t len, struct err *e);

/* Likewise for other programs, such as Docker's client: without frames. A
 * direction ends as half_close.h says. */
int duplex_plain(br_ssl_engine_context *tls, int tls_fd, int fd, struct err *e);

#endif
