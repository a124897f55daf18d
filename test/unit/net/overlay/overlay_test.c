/* overlay_test.c - creates, repairs and removes networks, and tests who can be
 * reached through them. */
#include "net/netlink/ethtool.h"
#include "test/unit/net/overlay/overlay_world.h"

T(a_network_is_created_and_removed)
{
	struct err e;

	new_world();
	/* a table of an earlier version */
	run("nft add table ip swarm_senders");
	want_network(0);
	want_task();
	make();
	all_is_there(0);
	OK(holds(0, "! nft list table ip swarm_senders 2>/dev/null"));
	OK(w.udp >= 0 && w.tcp >= 0);
	w.count = 0;
	send_wanted();
	EQ(overlay_wait_empty(w.o, WAIT_MS, &e), 0);
	OK(holds(0, "test -z \"$(ls $D/netns)\""));
	OK(holds(0, "! nft list table ip swarm_senders_0 2>/dev/null"));
	/* The kernel removes a namespace with some delay. */
	OK(holds(WAIT_MS, INSIDE "ip -o link | grep -c . | grep -q '^1$'"));
	EQ(w.udp, -1);
	end_world();
}

T(damage_by_others_is_repaired)
{
	static const char *const incident[] = {
		SPACE "ip link del vx0",
		SPACE "ip link del br0",
		SPACE "ip link set br0 down",
		SPACE "ip link set vx0 nomaster",
		SPACE "ip addr flush dev br0",
		SPACE "bridge fdb flush dev vx0",
		SPACE "ip neigh flush dev vx0 nud permanent",
		SPACE "nft flush ruleset",
		SPACE "ip link del sw0123456789a",
		"nft flush ruleset",
		"nft flush chain ip swarm_senders_0 input",
		SPACE "ip link set vx0 mtu 1300",
		/* Docker and Kubernetes do this when they start later. */
		SPACE "sh -c 'test ! -e " NF_CALL " || echo 1 >" NF_CALL
		      "; ip link set br0 down'",
		SPACE "ip link set br0 address 02:42:00:00:00:01",
		INSIDE "nft flush ruleset",
	};

	new_world();
	want_network(0);
	want_task();
	make();
	for (size_t i = 0; i < ARRAY_LEN(incident); i++) {
		run(incident[i]);
		T_ROW(incident[i]);
		/* The repair must be complete by now. */
		nanosleep(&(struct timespec){ 1, 500000000 }, NULL);
		all_is_there(REPAIR_MS - 1500);
	}
	end_world();
}

T(a_new_thread_changes_nothing)
{
	new_world();
	want_network(0);
	want_task();
	make();
	run(SPACE "ip -o link | cut -d' ' -f1,2 > $D/before");
	overlay_close(w.o);
	w.reported = 0;
	open_overlay();
	make();
	all_is_there(0);
	/* The devices have the same indices, so none was created again. */
	run(SPACE "ip -o link | cut -d' ' -f1,2 | cmp - $D/before");
	end_world();
}

T(the_ingress_network_has_a_link_to_the_host)
{
	new_world();
	want_network(FACT_INGRESS);
	make();
	OK(holds(0, SPACE "ip -o addr show leg0 | grep -q 172.20.15.254/20"));
	OK(holds(0, SPACE "ip route | grep -q 'default via 172.20.0.1'"));
	OK(holds(0, "ip -o link show sl0 | grep -q 'master swarm0'"));
	run(SPACE "ip route del default");
	OK(holds(REPAIR_MS,
		 SPACE "ip route | grep -q 'default via 172.20.0.1'"));
	run("ip link del sl0");
	OK(holds(REPAIR_MS, SPACE "ip -o addr show leg0 2>/dev/null | "
				  "grep -q 172.20.15.254/20"));
	/* This change causes no notification. It is noticed at the next
	 * reading, which another change triggers. */
	run("ip link set sl0 nomaster && " SPACE
	    "ip addr add 10.0.1.77/24 dev br0");
	OK(holds(REPAIR_MS, "ip -o link show sl0 | grep -q 'master swarm0'"));
	end_world();
}

/* The rules that keep a task from connecting to others on the ingress
 * network. */
#define IS_CLOSED INSIDE "nft list table ip swarm_mesh 2>&1 | grep -q drop"

T(rules_of_an_ingress_task_are_restored)
{
	new_world();
	want_network(FACT_INGRESS);
	want_task();
	make();
	OK(holds(0, IS_CLOSED));
	run(INSIDE "nft flush ruleset");
	OK(holds(REPAIR_MS, IS_CLOSED));
	run(INSIDE "nft flush chain ip swarm_mesh output");
	OK(holds(REPAIR_MS, IS_CLOSED));
	all_is_there(REPAIR_MS);
	end_world();
}

/* prefix of the IPv6 addresses for 10.0.1.0/24 */
#define IPV6 "fd73:7761:726d::a00:1"
#define HAS_IPV6                                                               \
	SPACE "ip -6 route show table all | grep -q '^local default dev lo "   \
	      "proto static' && " SPACE                                        \
	      "ip neigh show dev br0 nud permanent | "                         \
	      "grep -q '" IPV6 "05 lladdr 02:42:0a:00:01:05' && " INSIDE       \
	      "ip -6 addr show dev eth0 | grep -q '" IPV6 "05/96' && " INSIDE  \
	      "ip -6 route show table all | "                                  \
	      "grep -q 'default via " IPV6 "03 dev eth0 table' && " INSIDE     \
	      "nft list table ip6 swarm_ipv6 | grep -q 'reject with tcp "      \
	      "reset'"

T(only_the_ingress_network_has_ipv6)
{
	new_world();
	want_network(FACT_INGRESS);
	want_task();
	make();
	OK(holds(0, HAS_IPV6));
	OK(holds(0, INSIDE "ip -6 addr show dev lo | grep -q ' ::1/128'"));
	run(INSIDE "nft flush ruleset");
	OK(holds(REPAIR_MS, HAS_IPV6));
	end_world();
	new_world();
	want_network(0);
	want_task();
	make();
	run(INSIDE "ip -6 addr show dev eth0 | grep -c fd73 | grep -q 0");
	end_world();
}

#define PORT "dev sw0123456789a isolated "
#define ARE_APART                                                              \
	SPACE "bridge -d link show dev sw0123456789a | "                       \
	      "grep -q 'isolated on' && " SPACE                                \
	      "ip neigh show dev br0 nud permanent | "                         \
	      "grep -q '10.0.1.5 lladdr 02:42:0a:00:01:05' && " SPACE          \
	      "nft list table bridge swarm_callers | tr -d '\\n' | "           \
	      "grep -q '10.0.1.3.*drop'"

#define IS_HELD                                                                \
	SPACE "nft list table ip swarm_holds | tr -d '\\n' | "                 \
	      "grep -q '10.0.1.4.*drop'"

T(a_hold_is_repaired_and_leaves_nothing)
{
	new_world();
	want_network(0);
	want(FACT_HOLD)->key.ip = ip("10.0.1.4");
	make();
	OK(holds(0, IS_HELD));
	run(SPACE "nft flush chain ip swarm_holds refusals");
	OK(holds(REPAIR_MS, IS_HELD));
	w.count = 0;
	want_network(0);
	make();
	OK(holds(0, "! " SPACE "nft list tables | grep -q swarm_holds"));
	end_world();
}

T(ingress_tasks_are_isolated)
{
	new_world();
	want_network(FACT_INGRESS);
	want_task();
	make();
	OK(holds(0, ARE_APART));
	run(SPACE "nft flush ruleset");
	OK(holds(REPAIR_MS, ARE_APART));
	run(SPACE "nft flush chain bridge swarm_callers forward");
	OK(holds(REPAIR_MS, ARE_APART));
	run(SPACE "bridge link set " PORT "off");
	OK(holds(REPAIR_MS, ARE_APART));
	run(SPACE "ip neigh flush dev br0 nud permanent");
	OK(holds(REPAIR_MS, ARE_APART));
	/* The remains of a task that ended while it was attached. */
	run(SPACE "ip neigh add 10.0.1.77 lladdr 02:42:0a:00:01:4d dev br0 "
		  "nud permanent");
	OK(holds(REPAIR_MS, "! " SPACE "ip neigh show dev br0 nud permanent | "
			    "grep -q 10.0.1.77"));
	OK(holds(0, ARE_APART));
	end_world();
}

/* No program listens on the port: a reachable address refuses the connection
 * immediately, an unreachable one leads to a timeout. */
#define REACHES(address)                                                       \
	"timeout 3 bash -c '</dev/tcp/" address "/9' 2>/dev/null; test $? = 1"

/* The load balancer's namespace forwards only load-balanced connections:
 * neither a task nor a client on the egress network can use it as a router. */
T(a_load_balancer_does_not_route)
{
	new_world();
	want_network(FACT_INGRESS);
	want_task();
	make();
	OK(holds(WAIT_MS, REACHES("172.20.15.254")));
	run("ip route add 10.0.1.0/24 via 172.20.15.254");
	OK(!holds(0, REACHES("10.0.1.5")));
	/* Uses a device that the task's rules do not cover, with routes in both
	 * directions. */
	run(SPACE "ip link add spy master br0 up type veth "
		  "peer name eth9 netns $P");
	run(INSIDE "ip addr add 10.0.1.9/32 dev eth9 && " INSIDE
		   "ip link set eth9 up");
	run(INSIDE "ip route add 10.0.1.2 dev eth9 src 10.0.1.9 && " INSIDE
		   "ip route add 172.20.0.0/20 via 10.0.1.2 dev eth9");
	OK(holds(WAIT_MS, INSIDE REACHES("10.0.1.2")));
	OK(!holds(0, INSIDE REACHES("172.20.0.1")));
	end_world();
}

#define ASKS(seconds, protocol, port)                                          \
	INSIDE "timeout " seconds " bash -c 'exec 3<>/dev/" protocol           \
	       "/127.0.0.11/" port " && echo >&3 && cat <&3' 2>/dev/null"

/* A client gives up when it is refused, but retries when it gets no answer. */
T(dns_queries_are_not_refused_without_a_daemon)
{
	new_world();
	want_network(0);
	want_task();
	make();
	overlay_close(w.o);
	close(w.udp);
	close(w.tcp);
	w.udp = w.tcp = -1;
	run(ASKS("1", "udp", "53") "; test $? = 124");
	run(ASKS("1", "tcp", "53") "; test $? = 124");
	run(ASKS("30", "udp", "54") "; test $? = 1");
	run(ASKS("30", "tcp", "54") "; test $? = 1");
	w.reported = 0;
	open_overlay();
	make();
	all_is_there(0);
	end_world();
}

/* The node's address is on a bridge, and the network card is a port of it. */
T(a_bad_card_sends_without_checksum_offload)
{
	struct err e;

	new_world();
	run("ip link add nic type veth peer name wire && "
	    "ip link add host0 type bridge && "
	    "ip link set nic master host0 && "
	    "ip addr add 192.0.2.1/24 dev host0 && "
	    "ip link set nic up && ip link set host0 up");
	EQ(ethtool_tx_checksum("nic", &e), 1);
	want_network(0);
	wanted_space()->value.vtep = ip("192.0.2.1");
	make();
	EQ(ethtool_tx_checksum("nic", &e), 0);
	EQ(ethtool_tx_checksum("wire", &e), 1);
	end_world();
}

static bool
path_is_narrow(void)
{
	bool narrow;

	pthread_mutex_lock(&w.mutex);
	narrow = w.path_mtu == 1400;
	pthread_mutex_unlock(&w.mutex);
	return narrow;
}

/* One of two peers is behind a route with a smaller MTU than the device. */
T(the_smallest_mtu_to_peers_is_reported)
{
	struct fact *f;

	new_world();
	run("ip link add nic type veth peer name wire && "
	    "ip addr add 192.0.2.1/24 dev nic && "
	    "ip link set nic up && ip link set wire up && "
	    "ip route add 198.51.100.0/24 via 192.0.2.7 mtu 1400 && "
	    "ip route add 203.0.113.0/24 via 192.0.2.7 mtu 1300");
	want_network(0);
	for (size_t i = 0; i < w.count; i++)
		if (w.facts[i].key.kind == FACT_PEER)
			w.facts[i].value.vtep = ip("192.0.2.9");
	f = want(FACT_PEER);
	f->key.ip = ip("10.0.1.7");
	f->value.vtep = ip("198.51.100.9");
	make();
	OK(within(WAIT_MS, path_is_narrow));
	end_world();
}

T(a_port_that_changes_moves_the_device)
{
	new_world();
	want_network(0);
	want_task();
	make();
	wanted_space()->value.port = 8472;
	make();
	all_is_there(WAIT_MS);
	OK(holds(0, SPACE "ip -d link show vx0 | grep -q 'dstport 8472'"));
	end_world();
}
