/*
 * waiting.h - the TCP connections that wait for a held service (FACT_HOLD).
 * Pure: takes packets and the time, and returns packets.
 *
 * The kernel drops the packets that would refuse such a connection. Its client
 * would retransmit the SYN only after 1, 3, 7 and 15 seconds (RFC 6298), so the
 * SYN is kept here and replayed until a task answers it.
 */
#ifndef CORE_OVERLAY_WAITING_H
#define CORE_OVERLAY_WAITING_H

#include "core/overlay/fact.h"

/* Further connections rely on their clients' retransmissions. */
#define WAITING_MAX 1024
#define WAITING_REPLAY_MS 100
#define WAITING_LIMIT_MS 30000 /* after this, the connection is refused */
#define WAITING_PACKET_MAX 120 /* the longest headers of IPv4 and TCP */
#define WAITING_MAC_LEN 6

struct waiting_packet {
	uint8_t p[WAITING_PACKET_MAX]; /* begins with the IPv4 header */
	size_t len;
	uint8_t client_mac[WAITING_MAC_LEN];
};

/* Begins as zeros. */
struct waiting {
	struct facts holds; /* FACT_HOLD; the caller may change them */
	struct waiter *v;
	size_t count, cap;
};

/* Takes any packet between clients and the load balancer. Keeps a SYN to a held
 * service, and forgets it at its SYN-ACK. */
void waiting_see(struct waiting *w, const struct waiting_packet *packet,
		 uint64_t now_ms);

enum waiting_way {
	WAITING_TO_BALANCER, /* a SYN */
	WAITING_TO_CLIENT,   /* a reset */
};
typedef void waiting_send_fn(void *ctx, enum waiting_way way,
			     const struct waiting_packet *packet);
/* Sends the packets that are due. A SYN whose hold has ended is replayed once
 * more, so that its client gets the real answer. */
void waiting_step(struct waiting *w, uint64_t now_ms, waiting_send_fn *send,
		  void *ctx);
uint64_t waiting_deadline(const struct waiting *w); /* UINT64_MAX: none */
void waiting_fini(struct waiting *w);

/* Returns a SYN-ACK whose sequence numbers are 0. The arguments are in host
 * byte order. */
struct waiting_packet waiting_syn_ack(uint32_t from, uint16_t from_port,
				      uint32_t to, uint16_t to_port);

#endif
