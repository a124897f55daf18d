/* listen.c - see listen.h. */
#include "net/socket/listen.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "net/socket/address.h"

static int
listen_one(const struct ip *ip, uint16_t port, int backlog)
{
	struct sockaddr_storage sa;
	socklen_t len = ip_to_socket(ip, port, false, &sa);
	int fd, code, one = 1, zero = 0;

	fd = socket(sa.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
		    0);
	if (fd < 0)
		return -errno;
	/* Connections of a previous run may still be in TIME_WAIT. */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	if (sa.ss_family == AF_INET6) /* [::] accepts IPv4 as well */
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &zero,
				 sizeof(zero));
	if (bind(fd, (struct sockaddr *)&sa, len) < 0 ||
	    listen(fd, backlog) < 0) {
		code = -errno;
		close(fd);
		return code;
	}
	return fd;
}

bool
listen_read(const char *text, struct ip *ret, uint16_t *ret_port)
{
	owned(arena_fini) struct arena a = { 0 };
	struct addr at;

	if (*text == ':')
		text = arena_printf(&a, "[::]%s", text);
	if (!addr_split(text, &at) || at.port == 0 ||
	    !ip_parse(str_eq(at.host, "localhost") ? "127.0.0.1" : at.host,
		      ret))
		return false;
	*ret_port = at.port;
	return true;
}

int
listen_at(const struct ip *ip, uint16_t port, int backlog)
{
	int fd = listen_one(ip, port, backlog);
	struct ip v4;

	if ((fd != -EAFNOSUPPORT && fd != -EADDRNOTAVAIL) || !ip_is_any(ip))
		return fd;
	check(ip_parse("0.0.0.0", &v4));
	return listen_one(&v4, port, backlog);
}

/* ---- options ---------------------------------------------------------- */

/* These limits detect a silently lost peer within seconds. */
#define USER_TIMEOUT_MS 5000 /* unacknowledged data */
#define KEEP_IDLE_S 5
#define KEEP_INTERVAL_S 2
#define KEEP_PROBES 3

static void
option(int fd, int level, int name, int value)
{
	/* All kernels know these options, and a link works without them. */
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

void
socket_options_patient(int fd)
{
	option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEP_IDLE_S);
	option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEP_INTERVAL_S);
	option(fd, IPPROTO_TCP, TCP_KEEPCNT, KEEP_PROBES);
	option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
}

void
socket_options(int fd)
{
	socket_options_patient(fd);
	option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, USER_TIMEOUT_MS);
}
