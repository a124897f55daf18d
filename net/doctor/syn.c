/* syn.c - see syn.h. */
#include "net/doctor/syn.h"

#include <string.h>

#define IP_TCP 6
#define IP_UDP 17
#define TCP_BYTES (SYN_BYTES - SYN_IP_BYTES)
#define TTL 64
#define FRAGMENT_OFFSET 0x1fff

static void
put(uint8_t *p, uint32_t v, size_t len)
{
	for (size_t i = 0; i < len; i++)
		p[i] = (uint8_t)(v >> 8 * (len - 1 - i));
}

static uint32_t
get(const uint8_t *p, size_t len)
{
	uint32_t v = 0;

	for (size_t i = 0; i < len; i++)
		v = v << 8 | p[i];
	return v;
}

/* RFC 1071. len is even. */
static uint32_t
checksum(const uint8_t *p, size_t len, uint32_t sum)
{
	for (size_t i = 0; i < len; i += 2)
		sum += get(p + i, 2);
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	return ~sum & UINT16_MAX;
}

/* Writes the IP header and the ports. */
static void
begin_packet(const struct segment *s, uint8_t protocol, uint8_t ret[SYN_BYTES])
{
	memset(ret, 0, SYN_BYTES);
	ret[0] = 0x40 | SYN_IP_BYTES / 4;
	put(ret + 2, SYN_BYTES, 2);
	ret[8] = TTL;
	ret[9] = protocol;
	put(ret + 12, s->from, 4);
	put(ret + 16, s->to, 4);
	put(ret + 10, checksum(ret, SYN_IP_BYTES, 0), 2);
	put(ret + SYN_IP_BYTES, s->from_port, 2);
	put(ret + SYN_IP_BYTES + 2, s->to_port, 2);
}

/* Over IPv4, the checksum of UDP is optional. */
void
datagram_write(const struct segment *s, uint8_t ret[SYN_BYTES])
{
	begin_packet(s, IP_UDP, ret);
	put(ret + SYN_IP_BYTES + 4, SYN_BYTES - SYN_IP_BYTES, 2);
}

void
segment_write(const struct segment *s, uint8_t ret[SYN_BYTES])
{
	uint8_t *tcp = ret + SYN_IP_BYTES;

	begin_packet(s, IP_TCP, ret);
	put(tcp + 4, s->seq, 4);
	put(tcp + 8, s->ack, 4);
	tcp[12] = TCP_BYTES / 4 << 4;
	tcp[13] = s->flags;
	put(tcp + 14, UINT16_MAX, 2); /* the window */
	/* The two addresses of the pseudo-header stand just before it. */
	put(tcp + 16, checksum(tcp - 8, TCP_BYTES + 8, IP_TCP + TCP_BYTES), 2);
}

bool
segment_read(const uint8_t *p, size_t len, struct segment *ret)
{
	const size_t head = len > 0 ? (size_t)(p[0] & 15) * 4 : 0;

	if (head < SYN_IP_BYTES || len < head + TCP_BYTES || p[0] >> 4 != 4 ||
	    p[9] != IP_TCP || (get(p + 6, 2) & FRAGMENT_OFFSET) != 0)
		return false;
	*ret = (struct segment){
		.from = get(p + 12, 4),
		.to = get(p + 16, 4),
		.from_port = (uint16_t)get(p + head, 2),
		.to_port = (uint16_t)get(p + head + 2, 2),
		.seq = get(p + head + 4, 4),
		.ack = get(p + head + 8, 4),
		.flags = p[head + 13],
	};
	return true;
}
