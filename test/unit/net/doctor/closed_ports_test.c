/*
 * closed_ports_test.c - the verdicts on a firewall's ports. Needs root;
 * otherwise it is skipped.
 */
#include "net/doctor/closed_ports.h"

#include "test/unit/net/egress/egress_world.h"

#include <linux/netfilter.h>

#include "net/netlink/nft/mark.h"

static struct closed_ports last;

static const char *
verdicts(struct nl *nl)
{
	static char text[8];
	struct exposed_port v[] = {
		{ .number = 8080 },
		{ 8080, .is_udp = true },
		{ .number = 443 },
		{ 8080, .address = HOST },
		{ 8080, .address = "203.0.113.9" },
	};
	struct host_check_order o = { .exposed = { v, ARRAY_LEN(v) } };

	closed_ports_check(&last, nl, BRIDGE, &o);
	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		text[i] = "?OC"[v[i].verdict];
	return text;
}

/* Closes port 8080 of one protocol, on the device of the Internet. */
static void
add_firewall(uint8_t protocol)
{
	owned(nft_freep) struct nft *n = nft_new("wall", NFT_BASE_BYTES);
	const uint16_t port = htons(8080);
	struct err e;

	nft_table_renew(n);
	nft_set(n, &(struct nft_set){ "ports", .key = { NFT_FIELD_PORT } });
	nft_elements(n, "ports", NFT_ADD);
	nft_element(n, &(struct nft_element){ &port, .key_len = sizeof(port) });
	nft_elements_end(n);
	nft_chain(n, "in", &(struct nft_hook){ "filter", NF_INET_LOCAL_IN, 0 });
	nft_rule(n, "in");
	nft_in_link(n, "up0");
	nft_protocol(n, protocol);
	nft_load_port(n, 0);
	nft_in_set(n, "ports");
	if (protocol == IPPROTO_TCP)
		nft_refuse_tcp(n);
	nft_drop(n);
	nft_rule_end(n);
	must(nft_commit(n, &e), &e);
}

T(the_verdicts_follow_the_rules_and_are_not_probed_twice)
{
	const struct host_port ports[] = {
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80),
		host_port(PROTO_UDP, 8080, "172.20.0.2", 80),
	};
	const struct route to_all = route_v4(0, 0, 0xc6336402);
	owned(nl_closep) struct nl *nl = NULL;
	unsigned turn;
	struct err e;

	begin();
	publish(ports, ARRAY_LEN(ports));
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(sysctl_set("net/ipv4/conf/all/rp_filter", "1", &e), &e);
	EQ_STR(verdicts(nl), "?????");
	must(route_add(nl, &to_all, &e), &e);
	EQ_STR(verdicts(nl), "OOOOO");
	EQ(last.turn, 0);
	add_firewall(IPPROTO_TCP);
	EQ_STR(verdicts(nl), "COOC?");
	turn = last.turn;
	EQ_STR(verdicts(nl), "COOC?");
	EQ(last.turn, turn);
	add_firewall(IPPROTO_UDP);
	EQ_STR(verdicts(nl), "OCOO?");
	EQ(nft_table_exists("swarm_probe_swarm_test", &e), 0);
	end();
}
