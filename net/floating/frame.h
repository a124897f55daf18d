/* frame.h - writes and reads packets of ARP (RFC 826, RFC 5227) and of
 * neighbour discovery (RFC 4861), without their Ethernet header. Pure. */
#ifndef NET_FLOATING_FRAME_H
#define NET_FLOATING_FRAME_H

#include "net/netlink/link.h"

#define FRAME_MAX 72
#define FRAME_NEXT_HEADER_AT 6
#define FRAME_ICMP_AT 40

struct frame {
	uint16_t protocol; /* ETH_P_ARP or ETH_P_IPV6 */
	uint8_t to[MAC_LEN];
	uint8_t p[FRAME_MAX];
	size_t len;
};

/* Asks which host has ip. From ip_any(), it is a probe, which changes no cache.
 * From ip itself, it is an ARP announcement. */
struct frame frame_question(const uint8_t *mac, const struct ip *from,
			    const struct ip *ip);
/* Tells all hosts that mac has ip. */
struct frame frame_answer(const uint8_t *mac, const struct ip *ip);

enum frame_meaning { FRAME_OTHER, FRAME_CLAIM, FRAME_PROBE };
/* Returns whether the sender has *ret_ip, or probes for it. The packet may be
 * cut off at FRAME_MAX. */
enum frame_meaning frame_interpret(const struct frame *f, struct ip *ret_ip);

#endif
