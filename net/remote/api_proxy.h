/*
 * api_proxy.h - connects a client with the API of another node, on the port
 * where nodes get images from each other (peer_server.h). Blocks, in a process
 * of its own.
 */
#ifndef NET_REMOTE_API_PROXY_H
#define NET_REMOTE_API_PROXY_H

#include "core/base/err.h"
#include "core/protocol/api_proxy.h"

/* Sends the order's request, and relays data until both sides have ended.
 * Returns -errno if the node cannot be reached; later failures only end the
 * connection. */
int api_proxy(const struct api_proxy_order *o, int client_fd, struct err *e);

#endif
