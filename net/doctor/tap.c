/* tap.c - see tap.h. */
#include "net/doctor/tap.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/protocol/address_probe.h"
#include "exec/os/fs.h"
#include "net/netlink/route.h"

/* The socket gets no packets before it is bound, so none passes unfiltered. */
bool
tap_listen(int *fd, struct sock_filter *code, size_t count)
{
	const struct sockaddr_ll all = { .sll_family = AF_PACKET,
					 .sll_protocol = htons(ETH_P_ALL) };
	const struct sock_fprog filter = { (unsigned short)count, code };
	const bool is_new = *fd < 0;

	if (is_new)
		*fd = socket(AF_PACKET,
			     SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (*fd < 0 ||
	    setsockopt(*fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
		       sizeof(filter)) < 0 ||
	    (is_new &&
	     bind(*fd, (const struct sockaddr *)&all, sizeof(all)) < 0))
		fs_closep(fd);
	return *fd >= 0;
}

bool
tap_read(int fd, struct segment *ret, struct sockaddr_ll *ret_at)
{
	uint8_t packet[SYN_READ_MAX];
	socklen_t len = sizeof(*ret_at);
	ssize_t n;

	*ret_at = (struct sockaddr_ll){ 0 };
	n = recvfrom(fd, packet, sizeof(packet), 0, (struct sockaddr *)ret_at,
		     &len);
	if (n >= 0 && !segment_read(packet, (size_t)n, ret))
		*ret = (struct segment){ 0 };
	return n >= 0;
}

bool
tap_read_address(const char *text, uint32_t *ret)
{
	struct ip ip;

	if (!ip_parse(str_or(text, ""), &ip) || !ip_is_v4(&ip))
		return false;
	*ret = ip_v4(&ip);
	return true;
}

bool
tap_is_local(struct nl *host, const char *address, uint32_t *ret)
{
	struct route_way way;
	struct err ignored;
	struct ip ip;

	if (!tap_read_address(address, ret) || *ret >> 24 == 127)
		return false;
	ip = nl_ip_v4(*ret);
	return route_get(host, &ip, &way, &ignored) == 0 && way.local;
}

bool
tap_is_visitor(const struct host_check_order *o, uint32_t caller,
	       uint16_t caller_port, uint32_t called)
{
	char text[IP_TEXT_MAX];

	if (caller_port >= PROBE_SOURCE_PORT &&
	    caller_port < PROBE_SOURCE_PORT + PROBE_SOURCE_PORTS)
		return false;
	ip_v4_format(caller, text);
	return caller != OWN_CALLER && caller != called &&
	       caller >> 24 != 127 && !strings_has(&o->insiders, text);
}
