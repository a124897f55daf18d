/* force_new_cluster_test.c - after the majority is lost, one manager is forced
 * to continue. Managers that return later give in. */
#include "core/node/member/member.h"
#include "test/unit/core/node/asks.h"

T(a_lost_majority_is_recovered_by_force_and_keeps_its_identity)
{
	char id[ID_LEN + 1];
	struct answer *a;
	uint64_t raft_id;

	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, false);
	pass(1000);
	strcpy(id, cluster_at(0)->head.id);
	down(1);
	pass(5000);
	OK(!node_is_leader(hosts[0].node));
	raft_id = hosts[0].node->raft_id;
	a = ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(10000);
	EQ(a->status, 200);
	OK(node_is_leader(hosts[0].node));
	EQ(raft_members(hosts[0].node->raft)->count, 1);
	OK(hosts[0].node->raft_id != raft_id);
	EQ_STR(cluster_at(0)->head.id, id);
	EQ(node_at(0, 2)->status.state, NODE_READY);
	/* also after a restart */
	down(0);
	up(0);
	pass(5000);
	OK(node_is_leader(hosts[0].node));
	/* a lost manager returns as a worker */
	up(1);
	pass(30000);
	OK(is(1, "active/worker"));
	hosts_end();
}

/* The lost managers return together and are a majority. They elect a leader,
 * and the worker finds them, until they learn about the forced cluster. */
T(lost_managers_give_in_even_if_they_are_a_majority)
{
	uint64_t forces;

	hosts_begin(4);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	join(3, 0, false);
	pass(1000);
	down(1);
	down(2);
	pass(3000);
	ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(10000);
	OK(node_is_leader(hosts[0].node));
	forces = cluster_at(0)->forces;
	OK(forces > 0);
	hosts[0].cut = true;
	for (size_t k = 0; k < wire_count; k++)
		if (wires[k].up &&
		    (wires[k].a == &hosts[0] || wires[k].b == &hosts[0]))
			wire_cut(&wires[k]);
	up(1);
	up(2);
	pass(20000);
	OK(node_is_leader(hosts[1].node) || node_is_leader(hosts[2].node));
	/* The worker knows the higher count. */
	OK(!session_is_open(hosts[3].node));
	hosts[0].cut = false;
	pass(30000);
	OK(node_is_leader(hosts[0].node));
	for (size_t i = 1; i < 4; i++) {
		OK(is(i, "active/worker"));
		EQ(node_at(0, i)->status.state, NODE_READY);
		OK(!identity_certificate(hosts[i].node)->manager);
	}
	/* The count is kept by nodes that were down, and by the forced manager
	 * itself. */
	down(0);
	up(0);
	pass(5000);
	EQ(force_new_cluster_known(hosts[0].node), forces);
	down(3);
	up(3);
	EQ(force_new_cluster_known(hosts[3].node), forces);
	hosts_end();
}

/* Forces the first of three managers to continue, and returns the IDs of the
 * others. */
static void
continue_without(char lost[2][ID_LEN + 1])
{
	hosts_begin(3);
	init(0);
	for (size_t i = 1; i < 3; i++) {
		join(i, 0, true);
		pass(3000);
		strcpy(lost[i - 1], hosts[i].node->node_id);
	}
	down(1);
	down(2);
	ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(10000);
	OK(node_is_leader(hosts[0].node));
}

T(a_lost_manager_that_is_promoted_again_joins)
{
	char lost[2][ID_LEN + 1];

	continue_without(lost);
	EQ(set_role_of(0, lost[0], "manager")->status, 200);
	EQ(set_role_of(0, lost[1], "manager")->status, 200);
	up(1);
	up(2);
	pass(60000);
	for (size_t i = 0; i < 3; i++) {
		OK(is(i, "active/manager"));
		EQ(raft_members(hosts[i].node->raft)->count, 3);
		EQ(force_new_cluster_known(hosts[i].node),
		   cluster_at(0)->forces);
	}
	hosts_end();
}

/* A manager that a lost one asks to join may have been forced in the meantime,
 * without the lost one's changes. So the lost manager waits for its HELLO. */
T(a_lost_manager_asks_only_after_hello)
{
	struct node *n;
	uint64_t calls;

	hosts_begin(4);
	init(0);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, true);
		pass(3000);
	}
	down(2);
	down(3);
	pass(10000);
	n = hosts[1].node;
	OK(consensus_is_lost(n) && n->peers.count > 0);
	for (int heard = 0; heard < 2; heard++) {
		for (size_t i = 0; i < n->peers.count; i++)
			n->peers.links[i]->helloed = heard != 0;
		n->member.join_at_ms = 0;
		calls = n->rpc.next;
		pass(50);
		EQ(n->rpc.next - calls, (uint64_t)heard);
	}
	hosts_end();
}

T(a_lost_manager_that_was_removed_never_leads)
{
	char lost[2][ID_LEN + 1];

	continue_without(lost);
	EQ(ask(0, OP_NODE_REMOVE, lost[0], NULL, "force=true")->status, 200);
	EQ(ask(0, OP_NODE_REMOVE, lost[1], NULL, "force=true")->status, 200);
	up(1);
	up(2);
	pass(60000);
	for (size_t i = 1; i < 3; i++) {
		OK(is(i, "active/worker"));
		OK(says(ask(i, OP_INFO, NULL, NULL, NULL),
			"was removed from its swarm"));
	}
	hosts_end();
}

/* After a power failure all start simultaneously. The forced manager does not
 * lead yet when the others connect to it. */
T(lost_managers_that_start_with_the_forced_one_give_in)
{
	char lost[2][ID_LEN + 1];

	continue_without(lost);
	down(0);
	for (size_t i = 0; i < 3; i++)
		up(i);
	pass(60000);
	OK(node_is_leader(hosts[0].node));
	for (size_t i = 1; i < 3; i++) {
		OK(is(i, "active/worker"));
		EQ(node_at(0, i)->status.state, NODE_READY);
	}
	/* Old links would make the node look like a manager. */
	for (size_t i = 0; i < hosts[0].node->peers.count; i++)
		OK(!hosts[0].node->peers.links[i]->is_manager);
	hosts_end();
}

T(a_removal_by_the_lost_managers_is_void)
{
	char worker[ID_LEN + 1];

	hosts_begin(4);
	init(0);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i < 3);
		pass(3000);
	}
	strcpy(worker, hosts[3].node->node_id);
	down(0);
	pass(10000);
	EQ(ask(1, OP_NODE_REMOVE, worker, NULL, "force=true")->status, 200);
	pass(10000);
	OK(hosts[3].node->member.removed);
	down(1);
	down(2);
	up(0);
	ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	pass(60000);
	EQ(node_at(0, 3)->status.state, NODE_READY);
	OK(!hosts[3].node->member.removed);
	hosts_end();
}
