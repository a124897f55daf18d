/*
 * knock.h - checks many TCP ports in parallel for whether they accept
 * connections. The last packet of the handshake is held back, and a reset is
 * sent instead. So the listening program gets no connection, unless the answer
 * is read late.
 */
#ifndef NET_SOCKET_KNOCK_H
#define NET_SOCKET_KNOCK_H

#include "core/base/ip.h"
#include "core/codec/type.h"

#define KNOCKS_MAX 256 /* in one wait */

struct knock {
	int fd;	  /* -1: it has ended */
	int code; /* result: 0 if the port accepted, or -errno */
};

void knock_begin(struct knock *k, const struct ip *to, uint16_t port);
/* Ends each knock as soon as it is answered. Returns when all have ended, or
 * after ms. */
void knock_wait(struct knock *v, size_t count, uint64_t ms);
/* Gives up, with -ETIMEDOUT, unless k has ended. */
void knock_end(struct knock *k);

/* Begins to connect, from the given source port if that is free. Returns a
 * non-blocking socket that is closed with a reset, or -1. */
int knock_from(uint16_t from, const struct ip *to, uint16_t port);
/* Returns 0 or -errno, once that socket is writable. */
int knock_result(int fd);

/* Completes a connection, and sends a short text. Returns the socket, or -1 if
 * that is not done in time. */
int knock_with(const struct ip *to, uint16_t port, struct bytes text,
	       uint64_t until_ms);
/* Returns whether the socket has data or was closed by until_ms. */
bool knock_has_answer(int fd, uint64_t until_ms);

#endif
