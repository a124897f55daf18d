/* knock.c - see knock.h. */
#include "net/socket/knock.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

static void
finish(struct knock *k, int code)
{
	k->code = code;
	fs_closep(&k->fd);
}

static int
open_socket(const struct ip *to)
{
	return socket(ip_is_v4(to) ? AF_INET : AF_INET6,
		      SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

static bool
begin_connecting(int fd, const struct ip *to, uint16_t port)
{
	struct sockaddr_in four = { AF_INET, .sin_port = htons(port) };
	struct sockaddr_in6 six = { AF_INET6, .sin6_port = htons(port) };
	const bool is_v4 = ip_is_v4(to);

	four.sin_addr.s_addr = is_v4 ? htonl(ip_v4(to)) : 0;
	memcpy(&six.sin6_addr, to->b, sizeof(to->b));
	return connect(fd,
		       is_v4 ? (struct sockaddr *)&four
			     : (struct sockaddr *)&six,
		       is_v4 ? sizeof(four) : sizeof(six)) == 0 ||
	       errno == EINPROGRESS;
}

static bool
closes_with_reset(int fd)
{
	const struct linger reset = { .l_onoff = 1 };

	return setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) ==
	       0;
}

static void
prefer_source_port(int fd, const struct ip *to, uint16_t port)
{
	struct sockaddr_in four = { AF_INET, .sin_port = htons(port) };
	struct sockaddr_in6 six = { AF_INET6, .sin6_port = htons(port) };
	const bool is_v4 = ip_is_v4(to);

	/* After a failure, the kernel chooses the port. */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 },
			 sizeof(int));
	(void)bind(fd,
		   is_v4 ? (struct sockaddr *)&four : (struct sockaddr *)&six,
		   is_v4 ? sizeof(four) : sizeof(six));
}

/* On a socket that connects, TCP_DEFER_ACCEPT delays the acknowledgement of the
 * SYN (tcp_rcv_synsent_state_process() in net/ipv4/tcp_input.c). */
void
knock_begin(struct knock *k, const struct ip *to, uint16_t port)
{
	k->fd = open_socket(to);
	if (k->fd < 0 || !closes_with_reset(k->fd) ||
	    setsockopt(k->fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &(int){ 1 },
		       sizeof(int)) < 0 ||
	    !begin_connecting(k->fd, to, port))
		finish(k, -errno);
}

int
knock_from(uint16_t from, const struct ip *to, uint16_t port)
{
	own_fd int fd = open_socket(to);

	if (fd < 0 || !closes_with_reset(fd))
		return -1;
	prefer_source_port(fd, to, from);
	return begin_connecting(fd, to, port) ? fs_take(&fd) : -1;
}

int
knock_result(int fd)
{
	int code = 0;
	socklen_t len = sizeof(code);

	return getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &len) < 0 ? -errno
								     : -code;
}

void
knock_wait(struct knock *v, size_t count, uint64_t ms)
{
	const uint64_t until_ms = clock_mono_ms() + ms;
	struct pollfd p[KNOCKS_MAX];

	check(count <= KNOCKS_MAX);
	for (bool is_late = false; !is_late;) {
		const uint64_t now_ms = clock_mono_ms();
		size_t open = 0;

		is_late = now_ms >= until_ms;
		for (size_t i = 0; i < count; i++) {
			p[i] = (struct pollfd){ v[i].fd, .events = POLLOUT };
			open += v[i].fd >= 0;
		}
		if (open == 0 ||
		    poll(p, count, is_late ? 0 : (int)(until_ms - now_ms)) < 0)
			return;
		for (size_t i = 0; i < count; i++)
			if (p[i].revents != 0)
				finish(&v[i], knock_result(v[i].fd));
	}
}

void
knock_end(struct knock *k)
{
	if (k->fd >= 0)
		finish(k, -ETIMEDOUT);
}

static bool
is_ready(int fd, short events, uint64_t until_ms)
{
	struct pollfd p = { fd, .events = events };

	return poll(&p, 1,
		    (int)(until_ms - min_u64(clock_mono_ms(), until_ms))) == 1;
}

int
knock_with(const struct ip *to, uint16_t port, struct bytes text,
	   uint64_t until_ms)
{
	own_fd int fd = open_socket(to);

	if (fd < 0 || !begin_connecting(fd, to, port) ||
	    !is_ready(fd, POLLOUT, until_ms) ||
	    send(fd, text.p, text.len, MSG_NOSIGNAL) < 0)
		return -1;
	return fs_take(&fd);
}

bool
knock_has_answer(int fd, uint64_t until_ms)
{
	return is_ready(fd, POLLIN, until_ms);
}
