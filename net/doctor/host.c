/*
 * host.c - checks the host's network for settings that break the cluster:
 * sysctls, the gateway, ports, and the network cards of the data path.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/node/member/identity_addr.h"
#include "core/node/node.h"
#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"
#include "net/socket/port_owner.h"
#include "net/netlink/ethtool.h"
#include "net/netlink/route.h"

#define LOCAL_PORTS_MIN 100
#define ELSEWHERE "198.51.100.1" /* in no network; nothing is sent to it */
#define ARP_FILE_MAX (1U << 20)
#define DISCARD_PORT 9

bool
doctor_read_line(const char *path, char ret[DOCTOR_LINE_MAX])
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -1 : read(fd, ret, DOCTOR_LINE_MAX - 1);

	if (fd >= 0)
		close(fd);
	ret[n > 0 ? n : 0] = '\0';
	ret[strcspn(ret, "\n")] = '\0';
	return n >= 0;
}

static bool
read_number(const char *path, uint64_t *ret)
{
	char line[DOCTOR_LINE_MAX];

	return doctor_read_line(path, line) && str_to_u64(line, ret);
}

/* ---- sysctls --------------------------------------------------------- */

static void
check_forwarding(struct doctor_run *run)
{
	const char *of_bridge = arena_printf(
		&run->arena, "/proc/sys/net/ipv4/conf/%s/forwarding",
		str_or(run->bridge, "all"));
	uint64_t on = 1;

	if (read_number("/proc/sys/net/ipv4/ip_forward", &on) && on == 0 &&
	    read_number(of_bridge, &on) && on == 0)
		doctor_found(run, FINDING_NO_FORWARDING, NULL, NULL);
}

static void
check_conntrack(struct doctor_run *run)
{
	uint64_t count, max;
	char text[64];

	if (!read_number("/proc/sys/net/netfilter/nf_conntrack_count",
			 &count) ||
	    !read_number("/proc/sys/net/netfilter/nf_conntrack_max", &max) ||
	    max == 0 || count < max - max / 10)
		return;
	snprintf(text, sizeof(text), "%llu of %llu", (unsigned long long)count,
		 (unsigned long long)max);
	doctor_found(run, FINDING_CONNTRACK_FULL, text, NULL);
}

void
doctor_check_sysctls(struct doctor_run *run)
{
	check_forwarding(run);
	check_conntrack(run);
}

static bool
check_device_forwards(void *ctx, const struct link *l)
{
	struct doctor_run *run = ctx;
	uint64_t on = 1;

	if (!l->loopback && l->master == 0 && l->up &&
	    read_number(arena_printf(&run->arena,
				     "/proc/sys/net/ipv4/conf/%s/forwarding",
				     l->name),
			&on) &&
	    on == 0)
		doctor_found(run, FINDING_DEVICE_NOT_FORWARDING, l->name, NULL);
	return true;
}

void
doctor_check_devices_forward(struct doctor_run *run)
{
	struct err ignored;

	(void)link_each(run->host, check_device_forwards, run, &ignored);
}

void
doctor_check_local_ports(struct doctor_run *run)
{
	char line[DOCTOR_LINE_MAX], *rest;
	unsigned long first, last;

	if (!doctor_read_line("/proc/sys/net/ipv4/ip_local_port_range", line))
		return;
	first = strtoul(line, &rest, 10);
	last = strtoul(rest, NULL, 10);
	if (last - first < LOCAL_PORTS_MIN)
		doctor_found(
			run, FINDING_NO_LOCAL_PORTS, NULL,
			arena_printf(&run->arena, "%lu to %lu", first, last));
}

/* ---- the gateway ----------------------------------------------------- */

/* A line of the file has the address, its type and its flags, which are 0x0 if
 * the kernel could not resolve it. */
static bool
is_unresolved(const char *address, struct arena *a)
{
	owned(buf_fini) struct buf table = { 0 };
	struct err ignored;
	const char *at;

	if (fs_read("/proc/thread-self/net/arp", ARP_FILE_MAX, &table,
		    &ignored) < 0)
		return false;
	at = strstr(buf_cstr(&table), arena_printf(a, "\n%s ", address));
	for (int i = 0; at != NULL && i < 2; i++) {
		at += strcspn(at, " ");
		at += strspn(at, " ");
	}
	return at != NULL && str_starts(at, "0x0 ");
}

/* The kernel asks again only when it has something to send. */
static void
resolve(const struct ip *gateway)
{
	const struct sockaddr_in to = { AF_INET, htons(DISCARD_PORT),
					.sin_addr.s_addr =
						htonl(ip_v4(gateway)) };
	own_fd int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	(void)sendto(fd, "", 0, MSG_DONTWAIT, (const struct sockaddr *)&to,
		     sizeof(to));
}

const char *
doctor_check_gateway(struct doctor_run *run)
{
	char via[IP_TEXT_MAX];
	struct route_way way;
	struct err ignored;
	struct link l;
	struct ip to;

	if (!ip_parse(ELSEWHERE, &to) ||
	    route_get(run->host, &to, &way, &ignored) < 0 ||
	    link_get_index(run->host, way.link, &l, &ignored) < 0)
		return NULL;
	if (!ip_is_v4(&way.via))
		return arena_printf(&run->arena, "dev %s", l.name);
	ip_v4_format(ip_v4(&way.via), via);
	if (is_unresolved(via, &run->arena)) {
		doctor_found(run, FINDING_NO_GATEWAY, via, l.name);
		resolve(&way.via);
	}
	return arena_printf(&run->arena, "via %s dev %s", via, l.name);
}

/* ---- ports ----------------------------------------------------------- */

/* Returns whether the holder, "nginx (pid 123)", is this daemon or a child of
 * it, such as the one that serves images to other nodes. */
static bool
is_own(const char *holder)
{
	char path[64], line[DOCTOR_LINE_MAX];
	const char *at = strrchr(holder, '(');
	int pid, parent;

	if (at == NULL || sscanf(at, "(pid %d)", &pid) != 1)
		return false;
	snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	at = doctor_read_line(path, line) ? strrchr(line, ')') : NULL;
	return pid == getpid() ||
	       (at != NULL && sscanf(at, ") %*c %d", &parent) == 1 &&
		parent == getpid());
}

/* Does another program hold the port? */
static bool
is_held(bool udp, uint16_t port, char ret[PORT_OWNER_TEXT_MAX])
{
	return port_owner_find(udp, port, ret) && !is_own(ret);
}

static void
check_own_ports(struct doctor_run *run)
{
	const struct {
		bool udp;
		uint16_t port;
	} every[] = {
		{ true, NODE_GOSSIP_PORT },
		{ false, NODE_GOSSIP_PORT },
		{ true, (uint16_t)run->order.data_path_port },
	};
	char holder[PORT_OWNER_TEXT_MAX], what[32];

	for (size_t i = 0; i < ARRAY_LEN(every); i++) {
		if (every[i].port == 0 ||
		    !is_held(every[i].udp, every[i].port, holder))
			continue;
		snprintf(what, sizeof(what), "%s port %u",
			 every[i].udp ? "UDP" : "TCP", every[i].port);
		doctor_found(run, FINDING_PORT_HELD, what, holder);
	}
	if (is_held(false, MANAGER_PORT, holder))
		doctor_found(run, FINDING_MANAGER_PORT_HELD, NULL, holder);
}

/* ---- network cards --------------------------------------------------- */

static bool
check_card(void *ctx, const struct link *l)
{
	struct doctor_run *run = ctx;
	char driver[ETHTOOL_DRIVER_MAX];
	struct err ignored;

	if (ethtool_driver(l->name, driver, &ignored) == 0 &&
	    ethtool_driver_is_in(driver, ethtool_bad_drivers) &&
	    ethtool_tx_checksum(l->name, &ignored) == 1)
		doctor_found(run, FINDING_BAD_OFFLOAD, l->name, driver);
	return true;
}

/* Checks the network card of the route to each peer. Most peers share one. */
static void
check_cards(struct doctor_run *run)
{
	int before = 0;

	for (uint32_t i = 0; i < run->order.peers.count; i++) {
		struct route_way way;
		struct err ignored;
		struct ip ip;

		if (!ip_parse(str_or(run->order.peers.v[i].data_addr, ""),
			      &ip) ||
		    route_get(run->host, &ip, &way, &ignored) < 0 ||
		    way.link == 0 || way.link == before)
			continue;
		before = way.link;
		(void)ethtool_each_below(run->host, way.link, check_card, run,
					 &ignored);
	}
}

void
doctor_check_host(struct doctor_run *run)
{
	doctor_check_sysctls(run);
	doctor_check_local_ports(run);
	doctor_check_firewall(run);
	(void)doctor_check_gateway(run);
	check_own_ports(run);
	check_cards(run);
}
