/* address.h - addresses of peers as text and as the kernel takes them. */
#ifndef NET_SOCKET_ADDRESS_H
#define NET_SOCKET_ADDRESS_H

#include "core/base/ip.h"
#include "net/socket/dns.h"

void ip_format(const struct ip *ip, char ret[IP_TEXT_MAX]);
/* Parsed from "1.2.3.4:5", "[::1]:5" or "host:5". */
struct addr {
	char host[DNS_NAME_MAX + 1];
	uint16_t port;
};
bool addr_split(const char *addr, struct addr *ret);
/* Fills in a socket address and returns its length. */
struct sockaddr_storage;
uint32_t ip_to_socket(const struct ip *ip, uint16_t port, bool v6,
		      struct sockaddr_storage *ret);
bool ip_from_socket(const struct sockaddr_storage *sa, struct ip *ret);

#endif
