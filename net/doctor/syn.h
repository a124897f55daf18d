/* syn.h - writes and reads the first packets of a TCP connection over IPv4 (RFC
 * 791, RFC 9293). Pure. */
#ifndef NET_DOCTOR_SYN_H
#define NET_DOCTOR_SYN_H

#include "core/base/base.h"

#define SYN_IP_BYTES 20
#define SYN_BYTES 40	/* of a packet that is written */
#define SYN_READ_MAX 80 /* the headers of any packet */

enum segment_flag { SEGMENT_SYN = 2, SEGMENT_RST = 4, SEGMENT_ACK = 16 };

struct segment { /* in host byte order */
	uint32_t from, to;
	uint16_t from_port, to_port;
	uint32_t seq, ack;
	uint8_t flags;
};

void segment_write(const struct segment *s, uint8_t ret[SYN_BYTES]);
/* Writes a UDP datagram of zeros, with the addresses and ports of s. */
void datagram_write(const struct segment *s, uint8_t ret[SYN_BYTES]);
/* Returns false if p does not begin with the headers of IPv4 and TCP. */
bool segment_read(const uint8_t *p, size_t len, struct segment *ret);

#endif
