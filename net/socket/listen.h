/* listen.h - TCP sockets for other nodes. */
#ifndef NET_SOCKET_LISTEN_H
#define NET_SOCKET_LISTEN_H

#include "core/base/ip.h"

/* Reads "127.0.0.1:80", "[::1]:80", "localhost:80", and ":80" for all
 * addresses. */
bool listen_read(const char *text, struct ip *ret, uint16_t *ret_port);

/* Returns a listening socket that does not block, or -errno. If the host has no
 * IPv6, [::] falls back to 0.0.0.0. */
int listen_at(const struct ip *ip, uint16_t port, int backlog);

/* For a connection to another node: small pieces are sent immediately, and a
 * peer that is silently lost is noticed within seconds. */
void socket_options(int fd);
/* Like socket_options(), for a peer that may stop reading indefinitely, as
 * "less" does. socket_options() would mistake that for a lost peer. The kernel
 * then detects a lost peer quickly only while there is nothing to send, so the
 * caller needs its own timeout. */
void socket_options_patient(int fd);

#endif
