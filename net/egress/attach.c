/*
 * attach.c - connects a task to the egress network: a veth pair whose one end,
 * named after the task, is on the bridge, and whose other end is the task's
 * eth0.
 */
#include <errno.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nl.h"
#include "net/netlink/route.h"

#define LINK_ID_LEN 11 /* characters of the task's ID: 57 bits in base 36 */
#define LINKS_MAX 65536
#define IPV4_BITS 32
#define IPV4_BITS_BEFORE 96 /* of an IPv4-mapped address */

static void
egress_link_name(const char *task_id, char ret[LINK_NAME_MAX])
{
	snprintf(ret, LINK_NAME_MAX, EGRESS_TASK_PREFIX "%.*s", LINK_ID_LEN,
		 task_id);
}

bool
egress_is_task(const char *name)
{
	return str_starts(name, EGRESS_TASK_PREFIX) &&
	       strlen(name) == strlen(EGRESS_TASK_PREFIX) + LINK_ID_LEN;
}

/* The parsed parameters of an attachment. */
struct end {
	struct subnet address;
	uint32_t gateway;
	struct veth veth;
	char name[LINK_NAME_MAX];
	const char *device; /* its name in the task's namespace */
};

static int
read_end(const char *task_id, const char *device, const char *address,
	 const char *gateway, struct end *ret, struct err *e)
{
	struct ip_net net;
	struct ip ip;

	if (!ip_net_parse(address, &net) || !ip_is_v4(&net.ip) ||
	    net.bits < IPV4_BITS_BEFORE)
		return err_set(e, -EINVAL,
			       "\"%s\" is not an IPv4 address with a prefix "
			       "length.",
			       address);
	if (!ip_parse(gateway, &ip) || !ip_is_v4(&ip))
		return err_set(e, -EINVAL, "\"%s\" is not an IPv4 address.",
			       gateway);
	/* Use a /32: packets to other tasks then pass through the host, whose
	 * rules allow published ports only. */
	ret->address = (struct subnet){ ip_v4(&net.ip), IPV4_BITS };
	ret->gateway = ip_v4(&ip);
	egress_link_name(task_id, ret->name);
	ret->device = device;
	ret->veth = (struct veth){
		.near = { .name = ret->name,
			  .netns_fd = LINK_HERE,
			  .up = true },
		.far = { .name = device },
	};
	egress_mac(ret->address.address, ret->veth.far.mac);
	return 0;
}

/*
 * Lets a task reach itself through a host port. With br_netfilter, the address
 * is translated within the bridge, so the packet must leave by the port it came
 * from.
 */
static int
let_hairpin(struct nl *nl, int port, const char *bridge, struct err *e)
{
	const struct link_change belongs = { port, LINK_SET_ALIAS,
					     .alias = bridge };
	int code = link_hairpin(nl, port, e);

	/* The alias identifies the device if the bridge is removed by someone
	 * else. */
	return code < 0 ? code : link_change(nl, &belongs, e);
}

/* An existing device is left over from an interrupted attempt or an earlier
 * run. The kernel may delete it with its namespace at any moment. */
static int
add_veth(struct nl *nl, const struct veth *v, struct err *e)
{
	int code = link_add_veth(nl, v, e);

	if (code != -EEXIST)
		return code;
	code = link_delete(nl, v->near.name, e);
	return code < 0 && code != -ENODEV ? code : link_add_veth(nl, v, e);
}

/* Attaches to the bridge, or to the first annex with a free port. */
static int
add_port(struct nl *nl, const char *bridge, struct veth *v, struct err *e)
{
	int code = add_veth(nl, v, e);

	for (unsigned n = 1; code == -EXFULL && n <= EGRESS_ANNEXES_MAX; n++) {
		v->near.master = egress_annex(nl, bridge, n, e);
		code = v->near.master < 0 ? v->near.master : add_veth(nl, v, e);
	}
	return code;
}

/* The egress network is IPv4 only, but the loopback device keeps ::1, as in
 * Docker. A kernel without IPv6 is fine. */
static int
no_ipv6(void *ctx, struct err *e)
{
	int code = sysctl_set("net/ipv6/conf/all/disable_ipv6", "1", e);

	(void)ctx;
	if (code == 0)
		code = sysctl_set("net/ipv6/conf/lo/disable_ipv6", "0", e);
	return code == -ENOENT ? 0 : code;
}

/* Under Docker, a container inherits forwarding from its host, and VPN servers
 * rely on that. The container's own sysctls are applied later. */
static int
set_defaults(void *ctx, struct err *e)
{
	return no_ipv6(ctx, e) ?: sysctl_set("net/ipv4/ip_forward", "1", e);
}

static int
loopback_up(struct nl *nl, struct err *e)
{
	int link = link_find(nl, "lo", e);

	return link < 0 ? link : link_up(nl, link, e);
}

static int
set_up_inside(int netns_fd, const struct end *end, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	const struct route out = { .to = route_default(AF_INET),
				   .via = nl_ip_v4(end->gateway) };
	struct route gateway = { .to = { nl_ip_v4(end->gateway),
					 IPV4_BITS_BEFORE + IPV4_BITS } };
	struct addr a = { .net = subnet_net(&end->address) };
	int link, code = nl_open_in(netns_fd, NETLINK_ROUTE, &nl, e);

	if (code == 0)
		code = loopback_up(nl, e);
	if (code < 0)
		return code;
	link = link_find(nl, end->device, e);
	if (link < 0)
		return link;
	a.link = gateway.link = link;
	code = addr_add(nl, &a, e);
	if (code == 0)
		code = link_up(nl, link, e);
	if (code == 0)
		code = route_add(nl, &gateway, e);
	return code < 0 ? code : route_add(nl, &out, e);
}

static int
attach(const char *bridge, int netns_fd, struct end *end, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err ignored;
	int link, port, code = nl_open(NETLINK_ROUTE, &nl, e);

	if (code == 0)
		code = netns_do(netns_fd, no_ipv6, NULL, e);
	if (code < 0)
		return code;
	link = link_find(nl, bridge, e);
	if (link < 0)
		return link;
	end->veth.near.master = link;
	end->veth.far.netns_fd = netns_fd;
	code = add_port(nl, bridge, &end->veth, e);
	if (code < 0)
		return code;
	port = link_find(nl, end->name, e);
	code = port < 0 ? port : egress_isolate(nl, link, port, e);
	if (code == 0)
		code = let_hairpin(nl, port, bridge, e);
	if (code == 0)
		code = set_up_inside(netns_fd, end, e);
	if (code < 0)
		/* Failure is harmless: the sweep removes it when the task is
		 * gone. */
		(void)link_delete(nl, end->name, &ignored);
	return code;
}

int
egress_attach(const char *bridge, const char *task_id, const char *netns_path,
	      const char *device, const char *address, const char *gateway,
	      struct err *e)
{
	struct end end;
	int fd = -1;
	int code = read_end(task_id, device, address, gateway, &end, e);

	if (code == 0 && (strlen(bridge) >= EGRESS_NAME_MAX ||
			  strlen(device) >= LINK_NAME_MAX))
		code = err_set(e, -EINVAL, "The name is too long.");
	if (code == 0)
		fd = netns_open(netns_path, e);
	if (code == 0)
		code = fd < 0 ? fd : attach(bridge, fd, &end, e);
	if (fd >= 0)
		close(fd);
	if (code < 0)
		return err_wrap(e, code, "Cannot attach task %s to %s", task_id,
				bridge);
	return 0;
}

void
egress_unplug(const char *task_id)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct link_change c = { .what = LINK_SET_DOWN };
	char name[LINK_NAME_MAX];
	struct err ignored; /* the daemon stops the followers anyway */

	egress_link_name(task_id, name);
	if (nl_open(NETLINK_ROUTE, &nl, &ignored) == 0)
		c.index = link_find(nl, name, &ignored);
	if (c.index > 0)
		(void)link_change(nl, &c, &ignored);
}

int
egress_loopback(const char *netns_path, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int fd = netns_open(netns_path, e);
	int code;

	if (fd < 0)
		return fd;
	code = netns_do(fd, set_defaults, NULL, e);
	if (code == 0)
		code = nl_open_in(fd, NETLINK_ROUTE, &nl, e);
	if (code == 0)
		code = loopback_up(nl, e);
	close(fd);
	return code;
}

struct sweep {
	int bridges[1 + EGRESS_ANNEXES_MAX]; /* 0: none */
	const char *const *task_ids;
	size_t task_count;
	char (*names)[LINK_NAME_MAX];
	size_t count, cap;
};

static bool
is_wanted(const struct sweep *s, const char *name)
{
	char want[LINK_NAME_MAX];

	for (size_t i = 0; i < s->task_count; i++) {
		egress_link_name(s->task_ids[i], want);
		if (strcmp(want, name) == 0)
			return true;
	}
	return false;
}

static bool
is_on_bridge(const struct sweep *s, const struct link *l)
{
	for (size_t i = 0; i < ARRAY_LEN(s->bridges); i++)
		if (l->master != 0 && l->master == s->bridges[i])
			return true;
	return false;
}

static bool
note_stray(void *ctx, const struct link *l)
{
	struct sweep *s = ctx;

	if (!is_on_bridge(s, l) || !egress_is_task(l->name) ||
	    is_wanted(s, l->name))
		return true;
	s->names = mem_grow(s->names, s->count, &s->cap, sizeof(*s->names));
	memcpy(s->names[s->count++], l->name, LINK_NAME_MAX);
	return s->count < LINKS_MAX;
}

static int
delete_noted(struct nl *nl, const struct sweep *s, struct err *e)
{
	int result = 0;

	for (size_t i = 0; i < s->count; i++) {
		int code = link_delete(nl, s->names[i], e);

		/* The device may have vanished with its namespace. */
		if (code < 0 && code != -ENODEV)
			result = code;
	}
	return result;
}

int
egress_sweep(const char *bridge, const char *const *task_ids, size_t count,
	     struct err *e)
{
	struct sweep s = { .task_ids = task_ids, .task_count = count };
	owned(nl_closep) struct nl *nl = NULL;
	int code = nl_open(NETLINK_ROUTE, &nl, e);

	if (code < 0)
		return code;
	s.bridges[0] = link_find(nl, bridge, e);
	if (s.bridges[0] == -ENODEV)
		return 0;
	if (s.bridges[0] < 0)
		return s.bridges[0];
	for (unsigned n = 1; n <= EGRESS_ANNEXES_MAX; n++) {
		int annex = egress_annex_find(nl, bridge, n, e);

		s.bridges[n] = annex > 0 ? annex : 0;
	}
	code = link_each(nl, note_stray, &s, e);
	if (code == 0)
		code = delete_noted(nl, &s, e);
	mem_free(s.names);
	return code;
}
