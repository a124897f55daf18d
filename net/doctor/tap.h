/* tap.h - a packet socket that sees the segments of TCP on all devices of the
 * host: before the firewall, and after it. */
#ifndef NET_DOCTOR_TAP_H
#define NET_DOCTOR_TAP_H

#include <linux/filter.h>
#include <linux/if_packet.h>

#include "core/protocol/host_check.h"
#include "net/doctor/syn.h"
#include "net/netlink/nl.h"

/* 192.0.0.8 is in no network, and no firewall trusts it (RFC 7600, 4.8). */
#define OWN_CALLER UINT32_C(0xc0000008)
#define TAP_READS_MAX 100000 /* in one check */

#define STATEMENT(code, k) (struct sock_filter) BPF_STMT(code, k)
#define JUMP(code, k, yes, no)                                                 \
	(struct sock_filter) BPF_JUMP(BPF_JMP | (code) | BPF_K, k,             \
				      (uint8_t)(yes), (uint8_t)(no))

/* Sets the filter, and opens *fd if that is -1. Closes it after a failure. */
bool tap_listen(int *fd, struct sock_filter *code, size_t count);
/* Returns false if no packet is waiting. One that is not TCP is all zeros. */
bool tap_read(int fd, struct segment *ret, struct sockaddr_ll *ret_at);
bool tap_read_address(const char *text, uint32_t *ret);
/* The same for an address of this host other than a loopback address. */
bool tap_is_local(struct nl *host, const char *address, uint32_t *ret);
/* Returns whether the caller is outside of the cluster. */
bool tap_is_visitor(const struct host_check_order *o, uint32_t caller,
		    uint16_t caller_port, uint32_t called);

#endif
