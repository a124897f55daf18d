/*
 * gossip.h - the UDP socket of core/gossip. Every packet is encrypted (seal.h)
 * with ChaCha20-Poly1305 and a fresh nonce; an identifier of the key is sent in
 * clear text. Any of the keys decrypts, the first one encrypts.
 *
 * A recorded packet that is sent again still decrypts. That is harmless in
 * core/gossip: an answer must contain the number of the current question,
 * accusations and refutations carry a counter so that old ones are ignored, and
 * a question is answered by no more than one packet.
 */
#ifndef NET_PEERS_GOSSIP_H
#define NET_PEERS_GOSSIP_H

#include <ev.h>
#include <netinet/in.h>

#include "core/base/err.h"
#include "core/gossip/gossip.h"

#define GOSSIP_KEY_LEN 32
#define GOSSIP_KEYS_MAX 3
#define GOSSIP_BATCH 32 /* packets read per turn of the loop */

struct gossip_socket;

struct gossip_socket_config {
	struct ev_loop *loop;
	/* "0.0.0.0:7946", or "[::]:7946" to accept IPv4 as well. Port 0: the
	 * kernel chooses. */
	const char *addr;
	/* Called with a decrypted packet, or with p NULL if the host at addr
	 * reported that nothing listens there. */
	void (*packet)(void *ctx, const char *addr, const void *p, size_t len);
	/* Called if the kernel at addr has answered gossip_socket_knock(). */
	void (*knocked)(void *ctx, const char *addr);
	void *ctx;
};

int gossip_socket_open(const struct gossip_socket_config *config,
		       struct gossip_socket **ret, struct err *e);
void gossip_socket_close(struct gossip_socket *s); /* s may be NULL */
/* keys holds count keys of GOSSIP_KEY_LEN bytes each, at most GOSSIP_KEYS_MAX.
 * Without a key nothing is sent or received. */
void gossip_socket_keys(struct gossip_socket *s, const uint8_t *keys,
			size_t count);
/* Sends at most GOSSIP_PACKET_MAX bytes. Failures are not reported, just as
 * packets may get lost. */
void gossip_socket_send(struct gossip_socket *s, const char *addr,
			const void *p, size_t len);
/* The same without encryption. */
void gossip_socket_send_plain(struct gossip_socket *s, const char *addr,
			      const void *p, size_t len);
/* These prepare a packet that another process sends, and return a length, or 0
 * on failure. The sealed packet needs room for SEAL_OVERHEAD more bytes. The
 * address may be a struct sockaddr_in. */
size_t gossip_socket_seal(const struct gossip_socket *s, const void *p,
			  size_t len, uint8_t *ret);
socklen_t gossip_socket_address(const struct gossip_socket *s, const char *addr,
				struct sockaddr_in6 *ret);
/* Probes the TCP port at addr; see knock.h. */
void gossip_socket_knock(struct gossip_socket *s, const char *addr);
/* Returns the port that the kernel chose for port 0, for tests. */
uint16_t gossip_socket_port(const struct gossip_socket *s);
/*
 * Delivers all received packets without blocking. Call it before gossip_tick(),
 * so that an answer already received does not count as missing.
 */
void gossip_socket_read(struct gossip_socket *s);

#endif
