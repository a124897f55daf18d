/* ip.c - see ip.h. */
#include "core/base/ip.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"

static const uint8_t mapped[12] = { 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff };

/* inet_pton() rejects leading zeros in IPv4 addresses, as Go does: some
 * programs read them as octal. */
bool
ip_parse(const char *s, struct ip *ret)
{
	struct ip ip = { { 0 } };

	if (s == NULL)
		return false;
	memcpy(ip.b, mapped, sizeof(mapped));
	if (inet_pton(AF_INET, s, ip.b + sizeof(mapped)) != 1 &&
	    inet_pton(AF_INET6, s, ip.b) != 1)
		return false;
	*ret = ip;
	return true;
}

bool
ip_net_parse(const char *s, struct ip_net *ret)
{
	const char *slash = s == NULL ? NULL : strchr(s, '/');
	char addr[IP_TEXT_MAX];
	struct ip_net n;
	uint64_t bits;

	if (slash == NULL || (size_t)(slash - s) >= sizeof(addr))
		return false;
	memcpy(addr, s, (size_t)(slash - s));
	addr[slash - s] = '\0';
	if (!ip_parse(addr, &n.ip) || strlen(slash + 1) > 3 ||
	    !str_to_u64(slash + 1, &bits))
		return false;
	if (strchr(addr, ':') == NULL)
		bits = bits > 32 ? 129 : bits + 96;
	if (bits > 128)
		return false;
	n.bits = (unsigned)bits;
	*ret = n;
	return true;
}

bool
ip_net_contains(const struct ip_net *n, const struct ip *ip)
{
	unsigned whole = n->bits / 8, rest = n->bits % 8;
	uint8_t mask = (uint8_t)(0xff00 >> rest);

	check(n->bits <= 128);
	if (memcmp(n->ip.b, ip->b, whole) != 0)
		return false;
	return rest == 0 || ((n->ip.b[whole] ^ ip->b[whole]) & mask) == 0;
}

bool
ip_is_v4(const struct ip *ip)
{
	return memcmp(ip->b, mapped, sizeof(mapped)) == 0;
}

struct ip
ip_any(const struct ip *like)
{
	struct ip any = { 0 };

	if (ip_is_v4(like))
		memcpy(any.b, mapped, sizeof(mapped));
	return any;
}

bool
ip_is_any(const struct ip *ip)
{
	const struct ip any = ip_any(ip);

	return memcmp(ip, &any, sizeof(any)) == 0;
}

uint32_t
ip_v4(const struct ip *ip)
{
	check(ip_is_v4(ip));
	return (uint32_t)ip->b[12] << 24 | (uint32_t)ip->b[13] << 16 |
	       (uint32_t)ip->b[14] << 8 | ip->b[15];
}

void
ip_v4_format(uint32_t v4, char ret[IP_TEXT_MAX])
{
	snprintf(ret, IP_TEXT_MAX, "%u.%u.%u.%u", v4 >> 24, v4 >> 16 & 255,
		 v4 >> 8 & 255, v4 & 255);
}
