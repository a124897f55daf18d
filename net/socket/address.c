/* address.c - converts addresses; see address.h. */
#include "net/socket/address.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/str.h"

void
ip_format(const struct ip *ip, char ret[IP_TEXT_MAX])
{
	if (ip_is_v4(ip))
		ip_v4_format(ip_v4(ip), ret);
	else
		(void)inet_ntop(AF_INET6, ip->b, ret, IP_TEXT_MAX);
}

bool
addr_split(const char *addr, struct addr *ret)
{
	const char *colon = str_empty(addr) ? NULL : strrchr(addr, ':');
	const char *host = addr;
	uint64_t port;
	size_t len;

	if (colon == NULL || !str_to_u64(colon + 1, &port) || port > UINT16_MAX)
		return false;
	len = (size_t)(colon - addr);
	if (host[0] == '[') {
		if (len < 2 || host[len - 1] != ']')
			return false;
		host++;
		len -= 2;
	} else if (memchr(host, ':', len) != NULL) {
		return false; /* IPv6 must be in brackets */
	}
	if (len == 0 || len >= sizeof(ret->host))
		return false;
	memcpy(ret->host, host, len);
	ret->host[len] = '\0';
	ret->port = (uint16_t)port;
	return true;
}

uint32_t
ip_to_socket(const struct ip *ip, uint16_t port, bool v6,
	     struct sockaddr_storage *ret)
{
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)ret;
	struct sockaddr_in *four = (struct sockaddr_in *)ret;

	memset(ret, 0, sizeof(*ret));
	if (v6 || !ip_is_v4(ip)) {
		six->sin6_family = AF_INET6;
		six->sin6_port = htons(port);
		memcpy(&six->sin6_addr, ip->b, sizeof(ip->b));
		return sizeof(*six);
	}
	four->sin_family = AF_INET;
	four->sin_port = htons(port);
	four->sin_addr.s_addr = htonl(ip_v4(ip));
	return sizeof(*four);
}

bool
ip_from_socket(const struct sockaddr_storage *sa, struct ip *ret)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)sa;
	const struct sockaddr_in *four = (const struct sockaddr_in *)sa;

	*ret = (struct ip){ { [10] = 0xff, [11] = 0xff } };
	if (sa->ss_family == AF_INET6)
		memcpy(ret->b, &six->sin6_addr, sizeof(ret->b));
	else if (sa->ss_family == AF_INET)
		memcpy(ret->b + 12, &four->sin_addr, 4);
	return sa->ss_family == AF_INET || sa->ss_family == AF_INET6;
}
