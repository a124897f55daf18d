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

/* For a connection to another node: small pieces are sent at once, and a peer
 * that is silently lost is noticed within seconds. */
void socket_options(int fd);
/* The same for a peer that may stop reading for any time, as "less" does, which
 * the above would take for a loss. The kernel then notices a lost peer quickly
 * only while there is nothing to send: the caller needs a limit of its own. */
void socket_options_patient(int fd);

#endif
