/*
 * caller.c - connects to a task with the client's own IPv6 address as source.
 * For ports of the routing mesh, the connection is opened in the namespace of
 * the ingress network, to which answers for all foreign addresses return
 * (net/overlay/ipv6.c). A task that publishes a port of its host and is not on
 * that network is connected to from its own namespace, which all answers stay
 * in.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/netlink/addr.h"
#include "net/netlink/link.h"
#include "net/netlink/netns.h"
#include "net/netlink/route.h"
#include "net/relay/relay_impl.h"

#define PROBE_PORT 9 /* "discard": no task is expected to listen there */

/* ---- sockets --------------------------------------------------------- */

static bool
is_ours(const struct ip *ip)
{
	const struct ip ours = fact_ipv6(&(struct ip){ 0 });

	return memcmp(ip, &ours, FACT_IPV6_BITS / 8) == 0;
}

/*
 * Returns whether the task may see address a as its client. Excluded are
 * addresses that mean another host, or none, inside the namespace, and those of
 * the ingress network itself: with one of them an outside client could
 * impersonate a task.
 */
static bool
is_seen(const struct in6_addr *a)
{
	struct ip ip;

	memcpy(&ip, a, sizeof(ip));
	return !is_ours(&ip) && !IN6_IS_ADDR_LOOPBACK(a) &&
	       !IN6_IS_ADDR_LINKLOCAL(a) && !IN6_IS_ADDR_MULTICAST(a) &&
	       !IN6_IS_ADDR_UNSPECIFIED(a) && !IN6_IS_ADDR_V4MAPPED(a);
}

struct making {
	int type, fd;
};

static int
make_socket(void *ctx, struct err *e)
{
	struct making *m = ctx;

	m->fd = socket(AF_INET6, m->type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	return m->fd < 0 ? err_set(e, -errno, "no socket") : 0;
}

/* Closes netns_fd. */
static int
socket_in(int netns_fd, int type)
{
	struct making m = { type, -1 };
	struct err ignored;

	if (netns_fd < 0)
		return -1;
	(void)netns_do(netns_fd, make_socket, &m, &ignored);
	close(netns_fd);
	return m.fd;
}

static int
netns_of_mesh(const struct relay_server *r, uint32_t vni)
{
	char path[RELAY_PATH_MAX + 16];
	struct err ignored;

	snprintf(path, sizeof(path), "%s%u", r->settings.spaces, vni);
	return netns_open(path, &ignored);
}

static bool
call(int fd, const struct relay_task *t, uint16_t port,
     const struct in6_addr *caller)
{
	struct sockaddr_in6 from = { .sin6_family = AF_INET6,
				     .sin6_addr = *caller };
	struct sockaddr_in6 to = { .sin6_family = AF_INET6,
				   .sin6_port = htons(port) };
	const int on = 1;

	memcpy(&to.sin6_addr, t->ip.b, sizeof(to.sin6_addr));
	/* Let the kernel choose the port in connect(): then it only has to be
	 * unique per destination, and there are enough. */
	(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on,
			 sizeof(on));
	return setsockopt(fd, IPPROTO_IPV6, IPV6_TRANSPARENT, &on,
			  sizeof(on)) == 0 &&
	       bind(fd, (const struct sockaddr *)&from, sizeof(from)) == 0 &&
	       (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ||
		errno == EINPROGRESS);
}

static int
dial(int netns_fd, const struct relay_task *t, int type, uint16_t port,
     const struct in6_addr *caller)
{
	int fd = socket_in(netns_fd, type);

	if (fd < 0 || call(fd, t, port, caller))
		return fd;
	close(fd);
	return -1;
}

/* ---- ports published by the host alone ------------------------------- */

/*
 * Gives the namespace's loopback device the address of the task, with which it
 * answers, and a local route for all other addresses.
 */
static bool
prepare(int netns_fd, const struct ip *own)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct addr a = { .net = { *own, 128 } };
	struct route all = { .to = route_default(AF_INET6), .type = RTN_LOCAL };
	struct err e;

	if (nl_open_in(netns_fd, NETLINK_ROUTE, &nl, &e) < 0)
		return false;
	if (addr_find(nl, own, &e) > 0)
		return true; /* done for an earlier client */
	a.link = all.link = link_find(nl, "lo", &e);
	if (a.link < 0 ||
	    sysctl_set_in(netns_fd, "net/ipv6/conf/lo/disable_ipv6", "0", &e) <
		    0)
		return false;
	return route_replace(nl, &all, &e) == 0 && addr_add(nl, &a, &e) == 0;
}

static int
inside(const struct relay_local *l, const struct ip *own)
{
	struct err ignored;
	int fd = netns_of(l->pid, l->born, &ignored);

	if (fd < 0 || prepare(fd, own))
		return fd;
	close(fd);
	return -1;
}

static int
dial_own(struct relay_server *r, const struct relay_goal *g,
	 const struct in6_addr *caller, struct relay_task *ret)
{
	const struct ip v4 = nl_ip_v4(g->address);
	struct relay_local l;
	int fd;

	if (!relay_find(r, g->task, &l))
		return -1;
	*ret = (struct relay_task){ .vni = l.vni,
				    .target = g->target,
				    .ip = l.vni ? l.ip : fact_ipv6(&v4) };
	fd = l.vni ? netns_of_mesh(r, l.vni) : inside(&l, &ret->ip);
	return dial(fd, ret, g->udp ? SOCK_DGRAM : SOCK_STREAM, g->target,
		    caller);
}

/* ---- all ports ------------------------------------------------------- */

int
relay_dial_as(struct relay_server *r, const struct relay_goal *g,
	      const struct in6_addr *caller, struct relay_task *ret)
{
	if (!is_seen(caller))
		return -1;
	if (g->task[0] != '\0')
		return dial_own(r, g, caller, ret);
	if (!relay_choose(r, g, caller, ret))
		return -1;
	return dial(netns_of_mesh(r, ret->vni), ret,
		    g->udp ? SOCK_DGRAM : SOCK_STREAM, ret->target, caller);
}

int
relay_probe(struct relay_server *r, const struct relay_task *t,
	    const struct in6_addr *caller)
{
	return dial(netns_of_mesh(r, t->vni), t, SOCK_STREAM, PROBE_PORT,
		    caller);
}
