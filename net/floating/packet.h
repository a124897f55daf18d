/* packet.h - sends and receives frames on all devices (packet(7)). */
#ifndef NET_FLOATING_PACKET_H
#define NET_FLOATING_PACKET_H

#include "net/floating/frame.h"

struct packet_source {
	int link; /* 0: ignore the frame */
	uint8_t mac[MAC_LEN];
};

/* Returns a socket for one protocol of struct frame, or -errno. */
int packet_socket(uint16_t protocol, struct err *e);
/* Failures are not reported, just as frames may get lost. */
void packet_send(int fd, int link, struct frame f);
/* Returns false if no frame is waiting. */
bool packet_receive(int fd, struct frame *ret, struct packet_source *ret_from);

#endif
