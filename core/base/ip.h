/* ip.h - parses and prints IP addresses and prefixes. */
#ifndef CORE_BASE_IP_H
#define CORE_BASE_IP_H

#include "core/base/base.h"

#define IP_TEXT_MAX 48

/* IPv4 addresses are stored as ::ffff:a.b.c.d, so all compare as 16 bytes. */
struct ip {
	uint8_t b[16];
};
struct ip_net {
	struct ip ip;  /* as written: host bits may be set */
	unsigned bits; /* of 128, also for IPv4 */
};

bool ip_parse(const char *s, struct ip *ret);
bool ip_net_parse(const char *s, struct ip_net *ret); /* CIDR notation */
bool ip_net_contains(const struct ip_net *n, const struct ip *ip);
bool ip_is_v4(const struct ip *ip);
/* ip_any() returns 0.0.0.0 or ::, of the same family as like. */
struct ip ip_any(const struct ip *like);
bool ip_is_any(const struct ip *ip);
uint32_t ip_v4(const struct ip *ip); /* of an IPv4 address; host byte order */
void ip_v4_format(uint32_t v4, char ret[IP_TEXT_MAX]);

#endif
