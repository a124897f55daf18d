/*
 * knock.h - asks whether another host's kernel is up, with the first packet of
 * a TCP connection. An acceptance and a refusal both count as an answer. The
 * handshake is not completed, so the connection does not wait in the queue of
 * a stalled listener.
 */
#ifndef NET_PEERS_KNOCK_H
#define NET_PEERS_KNOCK_H

#include <ev.h>
#include <sys/socket.h>

#define KNOCKS_MAX 64 /* concurrent; a further one replaces the oldest */

struct knocks;

/* answered is called from the loop, with the addr that was passed to knock().
 */
struct knocks *knocks_new(struct ev_loop *loop,
			  void (*answered)(void *ctx, const char *addr),
			  void *ctx);
void knocks_free(struct knocks *all); /* all may be NULL */
/* Waits two seconds for the answer. Failures are not reported. */
void knock(struct knocks *all, const char *addr, const struct sockaddr *to,
	   socklen_t to_len);

#endif
