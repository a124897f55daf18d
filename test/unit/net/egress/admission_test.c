/*
 * admission_test.c - published ports obey the host's firewall. Needs root;
 * otherwise it is skipped.
 */
#include <netinet/in.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>

#include "net/netlink/nft/nft.h"
#include "net/netlink/redirect.h"
#include "test/unit/net/egress/egress_world.h"

#define WALL "wall"

static const int types[] = { SOCK_STREAM, SOCK_DGRAM };

/* Drops the packets that open a connection to a port, if they come from the
 * device of the Internet. The output hook allows only the loopback device. */
static void
add_firewall(uint32_t hook, uint16_t port)
{
	owned(nft_freep) struct nft *n = nft_new(WALL, NFT_BASE_BYTES);
	const uint16_t key = htons(port);
	struct err e;

	nft_table_renew(n);
	nft_set(n, &(struct nft_set){ "ports", .key = { NFT_FIELD_PORT } });
	nft_elements(n, "ports", NFT_ADD);
	nft_element(n, &(struct nft_element){ &key, .key_len = sizeof(key) });
	nft_elements_end(n);
	nft_chain(n, "in", &(struct nft_hook){ "filter", hook, 10 });
	nft_rule(n, "in");
	nft_in_link(n, "up0");
	nft_conntrack_status_lacks(n, IPS_CONFIRMED);
	nft_load_port(n, 0);
	nft_in_set(n, "ports");
	nft_drop(n);
	nft_rule_end(n);
	nft_chain(n, "out",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT, 10 });
	nft_rule(n, "out");
	nft_source(n, 0xc6336402, 32);
	nft_not_out_link(n, "lo");
	nft_drop(n);
	nft_rule_end(n);
	must(nft_commit(n, &e), &e);
}

static struct host_port ports[4];

static void
begin_with_ports(void)
{
	struct err e;

	begin();
	must(sysctl_set("net/ipv4/conf/all/rp_filter", "1", &e), &e);
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.one, SOCK_DGRAM, 80, "one");
	for (size_t i = 0; i < ARRAY_LEN(ports); i++)
		ports[i] =
			host_port(i % 2 ? PROTO_UDP : PROTO_TCP,
				  (uint16_t)(8080 + i / 2), "172.20.0.2", 80);
	publish(ports, ARRAY_LEN(ports));
	EQ_STR(w.refusals, "");
}

static void
check_open(uint16_t port)
{
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		EQ_STR(call(&w.internet, types[i], HOST, port),
		       "one " INTERNET);
}

static void
check_closed(uint16_t port)
{
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		EQ_STR(call_for(&w.internet, types[i], HOST, port, SILENCE_MS),
		       "silence");
}

T(the_input_rules_decide_for_a_public_source)
{
	struct err e;

	begin_with_ports();
	add_firewall(NF_INET_LOCAL_IN, 8080);
	check_closed(8080);
	check_open(8081);
	EQ_STR(call(NULL, SOCK_STREAM, HOST, 8080), "one " HOST);
	EQ(egress_repair(w.egress, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(ports); i++)
		ports[i].host_ip = HOST;
	publish(ports, ARRAY_LEN(ports));
	check_closed(8080);
	check_open(8081);
	EQ(egress_repair(w.egress, &e), 0);
	end();
}

T(an_unconfirmed_port_is_only_closed_at_a_public_address)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	begin_with_ports();
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	give_address(nl, "up0", 0x0a090001);
	ports[0].is_unconfirmed = ports[1].is_unconfirmed = true;
	publish(ports, ARRAY_LEN(ports));
	check_closed(8080);
	check_open(8081);
	EQ(egress_repair(w.egress, &e), 0);
	route_by_host(&w.internet, 0xc6336401);
	/* As through NAT, which the firewall still decides about. */
	EQ_STR(call(&w.internet, SOCK_STREAM, "10.9.0.1", 8080),
	       "one " INTERNET);
	add_firewall(NF_INET_LOCAL_IN, 8080);
	EQ_STR(call_for(&w.internet, SOCK_STREAM, "10.9.0.1", 8080, SILENCE_MS),
	       "silence");
	end();
}

T(forward_rules_still_see_the_original_device)
{
	begin_with_ports();
	add_firewall(NF_INET_FORWARD, 80);
	check_closed(8080);
	end();
}

T(an_explicit_setting_and_the_other_nodes_need_no_admission)
{
	static const char *allow[] = { INTERNET };
	struct fact facts[2] = { { .key.kind = FACT_SENDER } };
	struct err e;

	begin_with_ports();
	add_firewall(NF_INET_LOCAL_IN, 8080);
	ports[0].bypasses_firewall = true;
	ports[1].allow = (struct strings){ allow, 1 };
	publish(ports, ARRAY_LEN(ports));
	check_open(8080);
	ports[0].bypasses_firewall = false;
	ports[1].allow.count = 0;
	publish(ports, ARRAY_LEN(ports));
	facts[0].key.ip = nl_ip_v4(0xc6336402);
	facts[1] = facts[0];
	must(egress_hosts(w.egress, facts, 2, &e), &e);
	check_open(8080);
	EQ(egress_repair(w.egress, &e), 0);
	must(egress_hosts(w.egress, NULL, 0, &e), &e);
	check_closed(8080);
	end();
}

static void
count_filter(void *ctx, uint32_t handle, int to)
{
	(void)handle, (void)to;
	++*(int *)ctx;
}

static int
count_filters(struct nl *nl)
{
	struct err e;
	int count = 0;

	must(redirect_each(nl, 0, count_filter, &count, &e), &e);
	return count;
}

T(the_filters_follow_the_devices_and_their_loss_closes_the_port)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;
	int count;

	begin_with_ports();
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	count = count_filters(nl);
	OK(count > 0);
	must(link_delete(nl, "up0", &e), &e);
	end_place(&w.internet);
	add_internet();
	must(sysctl_set("net/ipv4/conf/up0/forwarding", "1", &e), &e);
	check_closed(8080);
	OK(egress_repair(w.egress, &e) >= 0);
	check_open(8080);
	EQ(count_filters(nl), count);
	publish(NULL, 0);
	EQ(count_filters(nl), 0);
	ports[0].published = 9090; /* a child has inherited the old socket */
	publish(ports, 1);
	EQ(count_filters(nl), count);
	must(egress_remove(w.egress, &e), &e);
	EQ(count_filters(nl), 0);
	end();
}
