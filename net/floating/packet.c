/* packet.c - see packet.h. */
#include "net/floating/packet.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <netinet/icmp6.h>
#include <netpacket/packet.h>
#include <string.h>
#include <unistd.h>

static int
accept_only_discovery(int fd)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, FRAME_NEXT_HEADER_AT),
		BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMPV6, 0, 4),
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, FRAME_ICMP_AT),
		BPF_JUMP(BPF_JMP | BPF_JEQ, ND_NEIGHBOR_SOLICIT, 1, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ, ND_NEIGHBOR_ADVERT, 0, 1),
		BPF_STMT(BPF_RET, FRAME_MAX),
		BPF_STMT(BPF_RET, 0),
	};
	const struct sock_fprog filter = { ARRAY_LEN(code), code };

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
			  sizeof(filter));
}

int
packet_socket(uint16_t protocol, struct err *e)
{
	int r, fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
			   htons(protocol));

	if (fd >= 0 &&
	    (protocol == ETH_P_ARP || accept_only_discovery(fd) == 0))
		return fd;
	r = err_set(e, -errno, "cannot open a packet socket: %s",
		    strerror(errno));
	if (fd >= 0)
		close(fd);
	return r;
}

void
packet_send(int fd, int link, struct frame f)
{
	struct sockaddr_ll to = { .sll_family = AF_PACKET,
				  .sll_protocol = htons(f.protocol),
				  .sll_ifindex = link,
				  .sll_halen = MAC_LEN };

	memcpy(to.sll_addr, f.to, MAC_LEN);
	(void)sendto(fd, f.p, f.len, 0, (struct sockaddr *)&to, sizeof(to));
}

/* The kernel marks the frames of foreign VLANs as for another host. */
bool
packet_receive(int fd, struct frame *ret, struct packet_source *ret_from)
{
	struct sockaddr_ll from = { 0 };
	socklen_t from_len = sizeof(from);
	ssize_t len = recvfrom(fd, ret->p, sizeof(ret->p), 0,
			       (struct sockaddr *)&from, &from_len);

	if (len < 0)
		return false;
	ret->len = (size_t)len;
	ret->protocol = ntohs(from.sll_protocol);
	ret_from->link =
		from.sll_pkttype < PACKET_OTHERHOST ? from.sll_ifindex : 0;
	memcpy(ret_from->mac, from.sll_addr, MAC_LEN);
	return true;
}
