/* journal_test.c - the daemon's log has each important event exactly once. */
#include "test/unit/core/node/asks.h"

static size_t
said(size_t i, const char *text)
{
	const char *at = buf_cstr(&hosts[i].said);
	size_t count = 0;

	for (; (at = strstr(at, text)) != NULL; at++)
		count++;
	return count;
}

T(a_lost_quorum_and_a_new_leader_are_logged_once)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	EQ(said(0, "new leader: host, which is this node"), 1);
	EQ(said(1, "new leader: host\n"), 1);
	down(1);
	down(2);
	pass(60000);
	EQ(said(0, "1 of 3 managers are connected"), 1);
	EQ(said(0, "quorum restored"), 0);
	up(1);
	pass(20000);
	EQ(said(0, "quorum restored after "), 1);
	EQ(said(0, "quorum lost"), 1);
	hosts_end();
}

T(an_election_is_not_logged_as_a_lost_quorum)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	down(0);
	pass(20000);
	for (size_t i = 1; i < 3; i++) {
		EQ(said(i, "new leader: host"), 2);
		EQ(said(i, "quorum"), 0);
	}
	hosts_end();
}

T(the_leader_logs_nodes_that_fail_and_return)
{
	struct host_addr one = { "eth0", "10.1.0.2", 0 };
	struct host_addrs all = { &one, 1, NULL, 0 };
	char id[ID_LEN + 1];

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(10000);
	EQ(said(0, "node host is ready"), 1);
	strcpy(id, hosts[1].node->node_id);
	down(1);
	pass(60000);
	EQ(said(0, "node host is down: "), 1);
	snprintf(hosts[1].ip, sizeof(hosts[1].ip), "10.1.0.2");
	up(1);
	give(&hosts[1], &(struct event){ .type = EVENT_ADDRESSES,
					 .addrs = &all,
					 .default_addr = one.ip });
	pass(20000);
	EQ(said(0, "node host is back"), 1);
	EQ(said(0, "node host has the new address 10.1.0.2, was 10.0.0.2"), 1);
	down(1);
	pass(60000);
	EQ(ask(0, OP_NODE_REMOVE, id, NULL, NULL)->status, 200);
	EQ(said(0, "was removed"), 1);
	hosts_end();
}
