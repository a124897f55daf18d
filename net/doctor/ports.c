/*
 * ports.c - checks whether each manager's port is reachable, and the port where
 * each node gives images: connects to all of them in parallel and sends
 * nothing.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/node/member/identity_addr.h"
#include "net/doctor/doctor_impl.h"
#include "exec/os/clock.h"

#define PORT_WAIT_MS 3000
#define PORTS_MAX 64 /* of each kind; managers are few */

struct
try {
	int64_t *result;
	int fd;
};

/* Parses "10.0.0.1:2377", "[::1]:2377" or an address without a port. */
static socklen_t
address_of(const char *s, struct sockaddr_storage *ret)
{
	struct sockaddr_in *v4 = (struct sockaddr_in *)ret;
	struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)ret;
	const char *colon = strrchr(s, ':');
	uint64_t port = MANAGER_PORT;
	char host[IP_TEXT_MAX];
	size_t len = strlen(s);
	struct ip ip;

	if (colon != NULL &&
	    (s[0] != '[' ? strchr(s, ':') == colon : colon[-1] == ']')) {
		if (!str_to_u64(colon + 1, &port) || port > UINT16_MAX)
			return 0;
		len = (size_t)(colon - s);
	}
	if (s[0] == '[' && len > 2 && s[len - 1] == ']') {
		s++;
		len -= 2;
	}
	if (len == 0 || len >= sizeof(host))
		return 0;
	memcpy(host, s, len);
	host[len] = '\0';
	memset(ret, 0, sizeof(*ret));
	if (!ip_parse(host, &ip))
		return 0;
	if (ip_is_v4(&ip)) {
		v4->sin_family = AF_INET;
		v4->sin_port = htons((uint16_t)port);
		v4->sin_addr.s_addr = htonl(ip_v4(&ip));
		return sizeof(*v4);
	}
	v6->sin6_family = AF_INET6;
	v6->sin6_port = htons((uint16_t)port);
	memcpy(&v6->sin6_addr, ip.b, sizeof(ip.b));
	return sizeof(*v6);
}

static int
begin(const char *addr)
{
	struct sockaddr_storage to;
	socklen_t len = address_of(addr, &to);
	int fd, code;

	if (len == 0)
		return -EINVAL;
	fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
		    0);
	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&to, len) == 0 ||
	    errno == EINPROGRESS)
		return fd;
	code = -errno;
	close(fd);
	return code;
}

static int
result_of(int fd)
{
	int code = 0;
	socklen_t len = sizeof(code);

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &len) < 0)
		return -errno;
	return -code;
}

/* Waits until all connections succeeded or failed, or the time is up. */
static void
wait_for(struct doctor_run *run, struct try *v, size_t count)
{
	uint64_t until = clock_mono_ms() + PORT_WAIT_MS;
	struct pollfd p[2 * PORTS_MAX];
	size_t left = count;

	for (size_t i = 0; i < count; i++)
		p[i] = (struct pollfd){ .fd = v[i].fd, .events = POLLOUT };
	for (bool late = false; left > 0 && !late && !atomic_load(run->stop);) {
		late = clock_mono_ms() >=
		       until; /* poll once more if this thread was delayed */
		if (poll(p, count, late ? 0 : 100) <= 0)
			continue;
		for (size_t i = 0; i < count; i++) {
			if (p[i].fd < 0 || p[i].revents == 0)
				continue;
			*v[i].result = result_of(p[i].fd);
			p[i].fd = -1;
			left--;
		}
	}
}

/* A host that has not joined yet has no node IDs: name the managers by
 * address. */
static void
report_by_name(struct doctor_run *run)
{
	for (uint32_t i = 0; i < run->order.peers.count; i++) {
		const struct doctor_check_peer *p = &run->order.peers.v[i];

		if (str_empty(p->node_id) && run->peers[i].tcp != 0) {
			doctor_found(
				run, FINDING_NO_REPLY, p->manager_addr,
				run->peers[i].tcp == -EINVAL
					? "not an IP address"
					: strerror((int)-run->peers[i].tcp));
			run->peers[i].tcp = 0;
		}
	}
}

/* Connects to one port of a peer. Its result is a timeout until it succeeds or
 * fails. */
static void
try_port(struct try *v, size_t *count, const char *addr, int64_t *result)
{
	int fd = begin(addr);

	*result = fd < 0 ? fd : -ETIMEDOUT;
	if (fd >= 0)
		v[(*count)++] = (struct try){ result, fd };
}

void
doctor_check_ports(struct doctor_run *run)
{
	uint32_t peers = run->order.peers.count;
	struct try v[2 * PORTS_MAX];
	size_t count = 0, managers = 0;

	for (uint32_t i = 0; i < peers && managers < PORTS_MAX; i++) {
		const char *addr = run->order.peers.v[i].manager_addr;

		if (str_empty(addr))
			continue;
		try_port(v, &count, addr, &run->peers[i].tcp);
		managers++;
	}
	/* In a large cluster, each node tries others. */
	for (uint32_t k = 0; k < peers && k < PORTS_MAX; k++) {
		uint32_t i = (uint32_t)((run->order.index + k) % peers);
		const char *addr = run->order.peers.v[i].image_addr;

		if (!str_empty(addr))
			try_port(v, &count, addr, &run->peers[i].images);
	}
	wait_for(run, v, count);
	for (size_t i = 0; i < count; i++)
		close(v[i].fd);
	report_by_name(run);
}
