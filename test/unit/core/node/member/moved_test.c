/* moved_test.c - nodes that get a new address are found again. */
#include "test/unit/core/node/asks.h"

/* Gives host i a new IP address. */
static void
renumber(size_t i, const char *ip)
{
	struct host_addr one = { "eth0", ip, 0 };
	struct host_addrs all = { &one, 1, NULL, 0 };

	snprintf(hosts[i].ip, sizeof(hosts[i].ip), "%s", ip);
	unplug(i);
	give(&hosts[i], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &all,
					 .default_addr = ip });
}

/* The others look for it at its old address, but it knows theirs. */
T(a_forced_manager_that_moved_finds_returning_managers)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	down(1);
	down(2);
	ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(10000);
	hosts[0].cut = true;
	up(1);
	up(2);
	renumber(0, "10.1.0.1");
	pass(20000);
	OK(node_is_leader(hosts[1].node) || node_is_leader(hosts[2].node));
	hosts[0].cut = false;
	pass(30000);
	for (size_t i = 1; i < 3; i++) {
		OK(is(i, "active/worker"));
		EQ(node_at(0, i)->status.state, NODE_READY);
		OK(node_at(0, i)->manager_addr == NULL);
	}
	hosts_end();
}

/* The nodes that saw its old address are gone. */
T(a_forced_manager_that_moved_has_its_new_address)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, false);
	pass(3000);
	renumber(0, "10.0.0.1");
	pass(3000);
	EQ_STR(node_at(0, 0)->status.addr, "10.0.0.1");
	down(1);
	renumber(0, "10.1.0.1");
	pass(5000);
	ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(5000);
	OK(node_is_leader(hosts[0].node));
	EQ_STR(node_at(0, 0)->status.addr, "10.1.0.1");
	EQ_STR(node_at(0, 0)->manager_addr, "10.1.0.1:2377");
	hosts_end();
}

static struct answer *
rejoin(size_t i, const char *addr)
{
	char body[128];

	snprintf(body, sizeof(body),
		 "{\"RemoteAddrs\":[\"%s\"],\"Rejoin\":true}", addr);
	return ask(i, OP_SWARM_JOIN, NULL, body, NULL);
}

/* All hosts have moved, so no node knows a valid address. */
T(hosts_that_all_moved_find_each_other_with_one_address)
{
	static const char *const ips[] = { "10.1.0.1", "10.1.0.2", "10.1.0.3",
					   "10.1.0.4" };
	struct answer *a;
	size_t leader;

	hosts_begin(4);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	join(3, 0, false);
	pass(3000);
	for (size_t i = 0; i < 4; i++)
		hosts[i].cut = true;
	for (size_t i = 0; i < 4; i++)
		renumber(i, ips[i]);
	for (size_t i = 0; i < 4; i++)
		hosts[i].cut = false;
	pass(60000);
	for (size_t i = 0; i < 3; i++)
		OK(!node_is_leader(hosts[i].node));
	a = rejoin(1, "10.1.0.9");
	pass(30000);
	EQ(a->status, 500);
	OK(says(a, "no manager of this node's swarm was found"));
	for (size_t i = 1; i < 4; i++)
		EQ(rejoin(i, ips[0])->status, 200);
	pass(30000);
	leader = node_is_leader(hosts[0].node)	 ? 0
		 : node_is_leader(hosts[1].node) ? 1
						 : 2;
	OK(node_is_leader(hosts[leader].node));
	for (size_t i = 0; i < 4; i++) {
		EQ(node_at(leader, i)->status.state, NODE_READY);
		EQ_STR(node_at(leader, i)->status.addr, ips[i]);
		if (i < 3)
			OK(strstr(node_at(leader, i)->manager_addr, ips[i]) !=
			   NULL);
	}
	hosts_end();
}

/* The leader of a cluster that moved sends old addresses at first. A worker
 * that believed them could never connect again after its link is lost. */
T(the_address_that_reached_a_manager_survives_an_old_list)
{
	struct node *n;
	struct peer_addr old[] = { { NULL, "10.9.9.9:2377" },
				   { "another0manager0000000000",
				     "10.9.9.8" } };
	const struct known_managers *known;
	char reached[64];

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(3000);
	n = hosts[1].node;
	known = identity_managers(n);
	EQ(known->v.count, 1);
	snprintf(reached, sizeof(reached), "%s", known->v.v[0].addr);
	old[0].node_id = node_id(hosts[0].node);
	identity_take_managers_from(n, peers_find(n, n->session_link), old, 2);
	known = identity_managers(n);
	EQ(known->v.count, 2);
	EQ_STR(known->v.v[0].addr, reached);
	EQ_STR(known->v.v[1].addr, "10.9.9.8");
	hosts_end();
}

T(rejoin_needs_a_swarm)
{
	hosts_begin(1);
	EQ(rejoin(0, "10.0.0.2")->status, 400);
	hosts_end();
}

T(a_node_whose_address_changes_is_found_by_all)
{
	size_t leader;

	hosts_begin(4);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	join(3, 0, false);
	pass(1000);
	for (size_t i = 0; i < 4; i++) {
		static const char *const ips[] = { "10.1.0.1", "10.1.0.2",
						   "10.1.0.3", "10.1.0.4" };
		renumber(i, ips[i]);
		pass(20000);
		leader = node_is_leader(hosts[0].node)	 ? 0
			 : node_is_leader(hosts[1].node) ? 1
							 : 2;
		OK(node_is_leader(hosts[leader].node));
		EQ(node_at(leader, i)->status.state, NODE_READY);
		EQ_STR(node_at(leader, i)->status.addr, ips[i]);
		if (i < 3)
			OK(strstr(node_at(leader, i)->manager_addr, ips[i]) !=
			   NULL);
	}
	hosts_end();
}

/* Neither the moved manager nor the leader knows the other's address. A manager
 * that has not moved knows both. */
T(two_managers_that_moved_find_each_other_through_a_third)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	OK(node_is_leader(hosts[0].node));
	hosts[2].cut = true;
	pass(1000);
	renumber(0, "10.1.0.1");
	pass(10000);
	renumber(2, "10.1.0.3");
	hosts[2].cut = false;
	pass(30000);
	EQ_STR(node_at(0, 2)->manager_addr, "10.1.0.3:2377");
	EQ(node_at(0, 2)->status.state, NODE_READY);
	EQ_STR(node_at(2, 0)->manager_addr, "10.1.0.1:2377");
	hosts_end();
}

T(a_worker_that_was_down_while_its_only_manager_moved_finds_it)
{
	hosts_begin(3);
	hosts_gossip = true;
	init(0);
	join(1, 0, false);
	join(2, 0, false);
	pass(10000);
	down(1);
	pass(5000);
	EQ(node_at(0, 2)->status.state, NODE_READY);
	renumber(0, "10.1.0.1");
	pass(10000);
	up(1);
	pass(10000);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	EQ(node_at(0, 2)->status.state, NODE_READY);
	hosts_gossip = false;
	hosts_end();
}

T(a_manager_follows_the_address_of_its_interface)
{
	hosts_begin(1);
	renumber(0, "10.0.0.1");
	EQ(ask(0, OP_SWARM_INIT, NULL, "{\"ListenAddr\":\"eth0\"}", NULL)
		   ->status,
	   200);
	EQ_STR(hosts[0].listen, "10.0.0.1:2377");
	renumber(0, "fd00::1");
	pass(100);
	EQ_STR(hosts[0].listen, "[fd00::1]:2377");
	hosts_end();
}

T(the_error_about_an_interface_ends_when_it_returns)
{
	hosts_begin(1);
	renumber(0, "10.0.0.1");
	ask(0, OP_SWARM_INIT, NULL, "{\"AdvertiseAddr\":\"eth0\"}", NULL);
	give(&hosts[0], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &(struct host_addrs){ 0 } });
	OK(says(ask(0, OP_INFO, NULL, NULL, NULL), "has no interface"));
	renumber(0, "10.0.0.1");
	pass(100);
	OK(says(ask(0, OP_INFO, NULL, NULL, NULL), "\"Error\":\"\""));
	hosts_end();
}
