/*
 * forwarding_test.c - the host forwards the tasks' packets, and others only if
 * it would without the daemon. Needs root; otherwise it is skipped.
 */
#include "net/egress/egress.h"

#include "net/netlink/nft/nft.h"
#include "test/unit/net/egress/egress_world.h"

#define PRIVATE "192.168.9.2"
#define TABLE "swarm_forwarding"

static struct place private;

static void
set(const char *name, const char *value)
{
	struct err e;

	must(sysctl_set(name, value, &e), &e);
}

/* Connects a machine to a new device of the host, or to a bridge's port. */
static struct place
add_machine(const char *device, int master, uint32_t address)
{
	const struct place p = new_place();
	const struct veth v = { .near = { .name = device,
					  .netns_fd = LINK_HERE,
					  .master = master,
					  .up = true },
				.far = { .name = "eth0", .netns_fd = p.fd } };
	owned(nl_closep) struct nl *nl = NULL, *inside = NULL;
	struct err e;

	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(link_add_veth(nl, &v, &e), &e);
	if (master == 0)
		give_address(nl, device, address - 1);
	must(nl_open_in(p.fd, NETLINK_ROUTE, &inside, &e), &e);
	give_address(inside, "eth0", address);
	must(link_up(inside, link_find(inside, "eth0", &e), &e), &e);
	return p;
}

static void
repair(int result)
{
	struct err e;

	EQ(egress_repair(w.egress, &e), result);
}

/* The private network's device appears after the daemon has started. */
static void
begin_with_private_network(void)
{
	begin();
	private = add_machine("lan0", 0, 0xc0a80902);
	route_by_host(&private, 0xc0a80901);
	route_by_host(&w.internet, 0xc6336401);
	serve(&private, SOCK_STREAM, 80, "db");
	repair(0);
}

static void
expect_routing(bool routes)
{
	EQ_STR(call(&w.one, SOCK_STREAM, PRIVATE, 80), "db 192.168.9.1");
	EQ_STR(call_for(&w.internet, SOCK_STREAM, PRIVATE, 80,
			routes ? WAIT_MS : SILENCE_MS),
	       routes ? "db " INTERNET : "silence");
}

static void
flush_table(void)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);
	struct err e;

	nft_table_drop(n);
	must(nft_commit(n, &e), &e);
}

T(the_host_does_not_become_a_router)
{
	struct err e;

	begin_with_private_network();
	expect_routing(false);
	egress_close(w.egress);
	flush_table();
	must(egress_open(BRIDGE, NULL, &w.egress, &w.subnet, &e), &e);
	expect_routing(false);
	flush_table();
	repair(0);
	expect_routing(false);
	end_place(&private);
	end();
}

/* Docker only writes the setting, and its own filter, if it reads 0. */
T(the_host_routes_while_ip_forward_is_set)
{
	struct err e;

	begin_with_private_network();
	OK(sysctl_is("net/ipv4/ip_forward", "0"));
	set("net/ipv4/ip_forward", "1");
	repair(0);
	EQ(nft_table_exists(TABLE, &e), 0);
	expect_routing(true);
	set("net/ipv4/ip_forward", "0");
	repair(EGRESS_SET_SYSCTLS);
	expect_routing(false);
	end_place(&private);
	end();
}

/* No repair runs here, as if the daemon were stopped. */
T(a_new_device_is_answered_once_ip_forward_is_set)
{
	begin();
	private = add_machine("docker0", 0, 0xc0a80902);
	route_by_host(&private, 0xc0a80901);
	route_by_host(&w.internet, 0xc6336401);
	serve(&private, SOCK_STREAM, 80, "db");
	serve(&w.internet, SOCK_STREAM, 80, "net");
	EQ_STR(call_for(&private, SOCK_STREAM, INTERNET, 80, SILENCE_MS),
	       "silence");
	set("net/ipv4/ip_forward", "1");
	EQ_STR(call(&private, SOCK_STREAM, INTERNET, 80), "net " PRIVATE);
	EQ_STR(call_for(&w.internet, SOCK_STREAM, PRIVATE, 80, SILENCE_MS),
	       "silence");
	end_place(&private);
	end();
}

T(devices_that_the_administrator_has_set_keep_routing)
{
	struct err e;

	begin_with_private_network();
	set("net/ipv4/conf/up0/forwarding", "1");
	set("net/ipv4/conf/lan0/forwarding", "1");
	repair(0);
	expect_routing(true);
	must(egress_remove(w.egress, &e), &e);
	EQ_STR(call(&w.internet, SOCK_STREAM, PRIVATE, 80), "db " INTERNET);
	end_place(&private);
	end();
}

T(the_last_daemon_turns_forwarding_off)
{
	struct egress *other = NULL;
	const char *subnet;
	struct err e;

	begin_with_private_network();
	must(egress_open("swarm-other", NULL, &other, &subnet, &e), &e);
	must(egress_remove(other, &e), &e);
	egress_close(other);
	expect_routing(false);
	must(egress_remove(w.egress, &e), &e);
	EQ(nft_table_exists(TABLE, &e), 0);
	OK(sysctl_is("net/ipv4/conf/up0/forwarding", "0"));
	end_place(&private);
	end();
}

/* With br_netfilter, they pass the host's forward chains. */
T(virtual_machines_on_a_bridge_reach_each_other)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct place a, b;
	struct err e;

	begin();
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(link_add_bridge(nl, &(struct bridge){ .name = "br0" }, &e), &e);
	a = add_machine("vm0", link_find(nl, "br0", &e), 0xc0a80902);
	b = add_machine("vm1", link_find(nl, "br0", &e), 0xc0a80903);
	serve(&a, SOCK_STREAM, 80, "vm");
	repair(0);
	EQ_STR(call(&b, SOCK_STREAM, PRIVATE, 80), "vm 192.168.9.3");
	end_place(&a);
	end_place(&b);
	end();
}
