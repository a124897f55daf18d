/* packet.c - writes and reads the packets of packet.h; big-endian. */
#include "net/doctor/packet.h"

#define MAGIC 0x5377446fu

static void
put(uint8_t *to, uint64_t v, unsigned bytes)
{
	for (unsigned i = 0; i < bytes; i++)
		to[i] = (uint8_t)(v >> 8 * (bytes - 1 - i));
}

static uint64_t
get(const uint8_t *from, unsigned bytes)
{
	uint64_t v = 0;

	for (unsigned i = 0; i < bytes; i++)
		v = v << 8 | from[i];
	return v;
}

void
doctor_packet_write(const struct doctor_packet *p, uint8_t ret[PACKET_HEAD])
{
	put(ret, MAGIC, 4);
	put(ret + 4, p->number, 8);
	put(ret + 12, p->from, 4);
	put(ret + 16, (uint64_t)p->kind, 4);
	put(ret + 20, p->size, 4);
	put(ret + 24, p->full, 4);
	put(ret + 28, p->has_all, 4);
}

bool
doctor_packet_read(const uint8_t *p, size_t len, struct doctor_packet *ret)
{
	uint64_t kind;

	if (len < PACKET_HEAD || get(p, 4) != MAGIC)
		return false;
	kind = get(p + 16, 4);
	*ret = (struct doctor_packet){
		.kind = (enum packet_kind)kind,
		.number = get(p + 4, 8),
		.from = (uint32_t)get(p + 12, 4),
		.size = (uint32_t)get(p + 20, 4),
		.full = (uint32_t)get(p + 24, 4),
		.has_all = get(p + 28, 4) != 0,
	};
	return kind < PACKET_KINDS && ret->size > 0 && ret->size <= ret->full &&
	       get(p + 28, 4) <= 1;
}
