/*
 * port.c - "swarm container-port" connects a client with a port of a container.
 * CHILD_EXTRA is the container's network namespace.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "core/protocol/exec.h"
#include "core/protocol/http_text.h"
#include "exec/os/fs.h"
#include "net/socket/pump.h"
#include "net/daemon/child/child.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

#define ADDRESSES_MAX 128

/* Some programs listen only on the address of their host name. Returns -1 if
 * none does. */
static int
connect_to_own(uint16_t port)
{
	struct ifreq v[ADDRESSES_MAX];
	struct ifconf all = { .ifc_len = sizeof(v), .ifc_req = v };
	own_fd int asker = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (ioctl(asker, SIOCGIFCONF, &all) < 0)
		return -1;
	for (size_t i = 0; i < (size_t)all.ifc_len / sizeof(*v); i++) {
		own_fd int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		struct sockaddr_in sa;

		memcpy(&sa, &v[i].ifr_addr, sizeof(sa));
		sa.sin_port = htons(port);
		if (connect(fd, (const struct sockaddr *)&sa, sizeof(sa)) == 0)
			return fs_take(&fd);
	}
	return -1;
}

static int
connect_to(uint16_t port, struct err *e)
{
	const struct sockaddr_in v4 = {
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr = { htonl(INADDR_LOOPBACK) },
	};
	const struct sockaddr_in6 v6 = {
		.sin6_family = AF_INET6,
		.sin6_port = htons(port),
		.sin6_addr = IN6ADDR_LOOPBACK_INIT,
	};
	own_fd int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	own_fd int fd6 = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int why, own;

	if (connect(fd, (const struct sockaddr *)&v4, sizeof(v4)) == 0)
		return fs_take(&fd);
	why = errno; /* IPv6 often fails only because it is unavailable */
	if (connect(fd6, (const struct sockaddr *)&v6, sizeof(v6)) == 0)
		return fs_take(&fd6);
	own = connect_to_own(port);
	if (own >= 0)
		return own;
	return err_set(e, -why,
		       "nothing listens on port %u of the container: %s", port,
		       strerror(why));
}

int
child_port(int argc, char **argv)
{
	owned(buf_fini) struct buf answer = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct forward_order o = { 0 };
	struct err e;
	int fd = message_receive(MESSAGE_FD, &forward_order_type, &a, &o, &e);

	(void)argc, (void)argv;
	if (fd == 0 && setns(CHILD_EXTRA, CLONE_NEWNET) < 0)
		fd = err_set(&e, -errno,
			     "cannot enter the container's network: %s",
			     strerror(errno));
	if (fd == 0)
		fd = connect_to((uint16_t)o.port, &e);
	if (fd < 0)
		http_put_refusal(&answer, 502, HTTP_CLOSE, e.msg);
	else
		buf_puts(&answer, HTTP_UPGRADED);
	(void)send(CHILD_OUT, answer.p, answer.len, MSG_NOSIGNAL);
	if (fd >= 0)
		pump(CHILD_OUT, fd, o.typed.p, o.typed.len);
	return 0;
}
