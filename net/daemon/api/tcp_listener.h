/*
 * tcp_listener.h - the API over TCP (swarm daemon -H tcp://ADDRESS). The daemon
 * only accepts. A process for each client, "swarm tcp-api", terminates TLS and
 * relays the data, so that requests can be handed to other processes that
 * outlive the daemon. Without TLS, which is for clients of this host, there is
 * no such process. The port of --metrics-addr is here, too.
 */
#ifndef NET_DAEMON_API_TCP_LISTENER_H
#define NET_DAEMON_API_TCP_LISTENER_H

#include "core/base/err.h"

struct daemon;

int tcp_listener_open(struct daemon *d, struct err *e);
void tcp_listener_close(struct daemon *d);

#endif
