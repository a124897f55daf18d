/* packet.h - the packets that nodes exchange over VXLAN during a check. */
#ifndef NET_DOCTOR_PACKET_H
#define NET_DOCTOR_PACKET_H

#include "core/base/base.h"

#define PACKET_HEAD 32 /* bytes; the rest of a packet is padding */

enum packet_kind {
	PACKET_SUMS,	 /* small, with an inner UDP checksum */
	PACKET_PLAIN,	 /* small, without an inner checksum */
	PACKET_UNBROKEN, /* with DF: must arrive in one piece */
	PACKET_BROKEN,	 /* large, without DF: may be fragmented */
};
#define PACKET_KINDS 4

struct doctor_packet {
	enum packet_kind kind;
	uint64_t number; /* of the check */
	uint32_t from;	 /* the sender's index */
	uint32_t size;	 /* bytes of the outer packet */
	uint32_t full;	 /* size of the largest packet the sender sends */
	/* The sender has received each kind from the recipient. Releases before
	 * 0.6.0 have padding here, which reads as false. */
	bool has_all;
};

void doctor_packet_write(const struct doctor_packet *p,
			 uint8_t ret[PACKET_HEAD]);
/* Returns false if the bytes are no such packet. */
bool doctor_packet_read(const uint8_t *p, size_t len,
			struct doctor_packet *ret);

#endif
