/*
 * doctor_fuzz.c - packets from nodes that swarm doctor examines, and from
 * anybody during a check of the ports. Parsed values
 * must be within their limits, and encode to the same packet.
 */
#include <stdint.h>
#include <string.h>

#include "core/base/check.h"
#include "net/doctor/packet.h"
#include "net/doctor/syn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t again[PACKET_HEAD];
	struct doctor_packet p;
	struct segment s, same;
	uint8_t syn[SYN_BYTES];

	if (segment_read(data, size, &s)) {
		segment_write(&s, syn);
		check(segment_read(syn, sizeof(syn), &same));
		check(same.seq == s.seq && same.to == s.to &&
		      same.flags == s.flags);
	}
	if (!doctor_packet_read(data, size, &p))
		return 0;
	check(size >= PACKET_HEAD);
	check(p.kind < PACKET_KINDS);
	check(p.size > 0 && p.size <= p.full);
	doctor_packet_write(&p, again);
	check(memcmp(again, data, PACKET_HEAD) == 0);
	return 0;
}
