/* join_test.c - membership: init, join, restart, role changes and leaving. */
#include "test/unit/core/node/asks.h"

#define EVERYWHERE                                                             \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"               \
	"{\"Image\":\"img\"}},\"Mode\":{\"Global\":{}}}"

T(init_creates_a_root_tokens_and_keys_and_shows_them)
{
	const struct cluster *c;

	hosts_begin(1);
	EQ(init(0)->status, 200);
	OK(is(0, "active/manager"));
	c = cluster_at(0);
	EQ(strlen(c->join_tokens.worker), TOKEN_LEN);
	EQ(strlen(c->join_tokens.manager), TOKEN_LEN);
	OK(strcmp(c->join_tokens.worker, c->join_tokens.manager) != 0);
	EQ_STR(c->root.cert, "root 1\n");
	EQ_STR(c->tls.trust_root, "root 1\n");
	OK(c->root.key.len > 0);
	EQ(c->gossip_keys.count, 1);
	EQ(c->gossip_keys.v[0].secret.len, 32);
	EQ(c->unlock_key.len, 0);
	EQ_STR(hosts[0].listen, "[::]:2377");
	EQ_STR(node_at(0, 0)->manager_addr, "10.0.0.1:2377");
	pass(500);
	EQ_STR(node_at(0, 0)->description.tls.trust_root, "root 1\n");
	OK(node_at(0, 0)->cert_expiry > hosts_now.wall_ns);
	hosts_end();
}

T(init_fails_without_traces_if_the_port_is_in_use)
{
	struct answer *a;

	hosts_begin(1);
	hosts[0].port_taken = true;
	a = init(0);
	EQ(a->status, 500);
	OK(says(a, "0.0.0.0:2377: the address is in use"));
	OK(is(0, "inactive"));
	EQ(hosts[0].disk.row_count, 0);
	EQ(hosts[0].disk.entry_count, 0);
	OK(hosts[0].chain == NULL);
	hosts[0].port_taken = false;
	EQ(init(0)->status, 200);
	hosts_end();
}

T(a_worker_joins_by_its_token_and_becomes_ready)
{
	hosts_begin(2);
	init(0);
	EQ(join(1, 0, false)->status, 200);
	OK(is(1, "active/worker"));
	pass(1000);
	OK(node_at(0, 1) != NULL);
	EQ(node_at(0, 1)->role, ROLE_WORKER);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	OK(strstr(hosts[1].chain, "worker ") == hosts[1].chain);
	OK(hosts[1].listen == NULL);
	OK(node_state(hosts[1].node) == NULL);
	OK(says(ask(1, OP_INFO, NULL, NULL, NULL),
		"\"LocalNodeState\":\"active\",\"ControlAvailable\":false"));
	hosts_end();
}

static const struct node_object *
newest_node(size_t i)
{
	const struct state *s = node_state(hosts[i].node);
	const struct node_object *newest = state_at(s, OBJECT_NODE, 0);

	for (size_t k = 1; k < state_count(s, OBJECT_NODE); k++) {
		const struct node_object *o = state_at(s, OBJECT_NODE, k);

		if (o->head.made > newest->head.made)
			newest = o;
	}
	return newest;
}

T(a_join_creates_one_node_even_if_the_answer_is_lost)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	hosts[0].cuts = true;
	a = join(1, 0, false);
	OK(!hosts[0].cuts);
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2);
	/* The version is known before the node describes itself. */
	EQ_STR(newest_node(0)->description.engine.version, "1");
	pass(2000);
	EQ(a->status, 200);
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	hosts_end();
}

/* Joins again after a failed join. The node keeps its identity if that still
 * exists, otherwise it gets a new one. */
static void
joins_again(bool removed)
{
	const struct node_object *o;
	struct answer *a;

	hosts_begin(2);
	init(0);
	hosts[0].cuts = true;
	a = join(1, 0, false);
	down(0);
	pass(20000);
	EQ(a->status, 500);
	OK(is(1, "inactive"));
	up(0);
	pass(3000);
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2);
	o = state_at(node_state(hosts[0].node), OBJECT_NODE, 0);
	if (strcmp(o->head.id, hosts[0].node->node_id) == 0)
		o = state_at(node_state(hosts[0].node), OBJECT_NODE, 1);
	if (removed)
		ask(0, OP_NODE_REMOVE, o->head.id, NULL, "force=true");
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2 - removed);
	a = join(1, 0, false);
	pass(2000);
	EQ(a->status, 200);
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2);
	EQ(cluster_at(0)->removed.count, removed);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	hosts_end();
}

T(a_retried_join_reuses_the_enrolled_node)
{
	joins_again(false);
}

T(a_retried_join_creates_a_new_node_after_a_removal)
{
	joins_again(true);
}

T(a_manager_joins_by_its_token_and_votes)
{
	hosts_begin(3);
	init(0);
	EQ(join(1, 0, true)->status, 0);
	pass(3000);
	EQ(answers[asked].status, 200);
	join(2, 1, true); /* through a manager that is not the leader */
	pass(3000);
	EQ(answers[asked].status, 200);
	OK(is(1, "active/manager"));
	for (size_t i = 0; i < 3; i++) {
		EQ(raft_members(hosts[i].node->raft)->count, 3);
		OK(raft_is_voter(hosts[0].node->raft, hosts[i].node->raft_id));
		EQ_STR(hosts[i].listen, "[::]:2377");
	}
	EQ(node_at(2, 1)->role, ROLE_MANAGER);
	hosts_end();
}

T(impossible_joins_are_refused_with_one_sentence)
{
	struct answer *a;
	char token[TOKEN_LEN + 1];

	hosts_begin(3);
	init(0);
	strcpy(token, cluster_at(0)->join_tokens.worker);
	a = join_with(1, 0, "SWMTKN-1-x");
	EQ(a->status, 400);
	token[TOKEN_LEN - 1] = token[TOKEN_LEN - 1] == '1' ? '2' : '1';
	a = join_with(1, 0, token);
	EQ(a->status, 500);
	OK(says(a, "A valid join token is necessary to join this cluster"));
	OK(!says(a, token + 40));
	OK(is(1, "inactive"));
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 1);
	/* another root certificate: the token is not sent */
	strcpy(token, cluster_at(0)->join_tokens.worker);
	token[20] = token[20] == '1' ? '2' : '1';
	a = join_with(1, 0, token);
	pass(20000);
	EQ(a->status, 500);
	OK(says(a, "its root is not the token's"));
	/* nothing listens there */
	a = join_with(1, 2, cluster_at(0)->join_tokens.worker);
	pass(20000);
	EQ(a->status, 500);
	OK(says(a, "connection refused"));
	a = ask(1, OP_SWARM_JOIN, NULL, "{\"RemoteAddrs\":[]}", NULL);
	EQ(a->status, 400);
	OK(is(1, "inactive"));
	EQ(hosts[1].disk.row_count, 0);
	a = join(0, 0, false);
	EQ(a->status, 503);
	OK(says(a, "already part of a swarm"));
	hosts_end();
}

T(a_manager_whose_port_is_in_use_does_not_join)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	hosts[1].port_taken = true;
	a = join(1, 0, true);
	pass(1000);
	EQ(a->status, 500);
	OK(says(a, "the address is in use"));
	OK(is(1, "inactive"));
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 1);
	EQ(hosts[1].disk.row_count, 0);
	OK(hosts[1].chain == NULL);
	hosts[1].port_taken = false;
	join(1, 0, true);
	pass(5000);
	EQ(answers[asked].status, 200);
	hosts_end();
}

T(an_eighth_manager_does_not_join)
{
	struct answer *a;

	hosts_begin(8);
	init(0);
	for (size_t i = 1; i < 7; i++) {
		join(i, 0, true);
		pass(3000);
	}
	a = join(7, 0, true);
	EQ(a->status, 500);
	OK(says(a, "the swarm already has 7 managers"));
	OK(is(7, "inactive"));
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 7);
	EQ(join(7, 0, false)->status, 200);
	hosts_end();
}

T(members_return_after_a_restart_without_a_command)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, false);
	pass(1000);
	for (size_t i = 0; i < 3; i++)
		down(i);
	for (size_t i = 0; i < 3; i++)
		up(i);
	pass(15000);
	OK(is(0, "active/manager"));
	OK(is(1, "active/manager"));
	OK(is(2, "active/worker"));
	OK(node_is_leader(hosts[0].node) || node_is_leader(hosts[1].node));
	EQ(node_at(node_is_leader(hosts[0].node) ? 0 : 1, 2)->status.state,
	   NODE_READY);
	hosts_end();
}

T(a_join_as_manager_continues_after_a_restart)
{
	hosts_begin(2);
	init(0);
	join(1, 0, true); /* enrolled, but may not vote yet */
	OK(hosts[1].node->member.joining);
	down(1);
	up(1);
	OK(hosts[1].node->member.joining);
	pass(10000);
	OK(!hosts[1].node->member.joining);
	EQ(raft_members(hosts[0].node->raft)->count, 2);
	OK(raft_is_voter(hosts[0].node->raft, hosts[1].node->raft_id));
	hosts_end();
}

T(a_join_that_times_out_does_not_take_a_needed_vote_away)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	a = join(1, 0, true);
	for (int ms = 0; ms < 3000 && raft_last_index(hosts[1].node->raft) == 0;
	     ms++)
		pass(1);
	hosts[1].cut = true;
	unplug(1);
	pass(70000);
	EQ(a->status, 500);
	OK(says(a, "keeps trying in the background"));
	OK(is(1, "pending"));
	OK(raft_is_voter(hosts[0].node->raft, hosts[1].node->raft_id));
	hosts[1].cut = false;
	pass(30000);
	OK(is(1, "active/manager"));
	OK(node_is_leader(hosts[0].node) || node_is_leader(hosts[1].node));
	hosts_end();
}

T(a_removed_node_is_refused_for_good)
{
	const char *id;
	struct arena a;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	arena_init(&a);
	id = arena_strdup(&a, hosts[1].node->node_id);
	EQ(ask(0, OP_NODE_REMOVE, id, NULL, "force=true")->status, 200);
	EQ(cluster_at(0)->removed.count, 1);
	pass(10000);
	OK(state_get(node_state(hosts[0].node), OBJECT_NODE, id) == NULL);
	down(1);
	up(1);
	pass(10000);
	OK(state_get(node_state(hosts[0].node), OBJECT_NODE, id) == NULL);
	EQ(join(1, 0, false)->status, 503);
	OK(says(ask(1, OP_INFO, NULL, NULL, NULL),
		"was removed from its swarm"));
	EQ(ask(1, OP_SWARM_LEAVE, NULL, NULL, NULL)->status, 200);
	OK(!says(ask(1, OP_INFO, NULL, NULL, NULL),
		 "was removed from its swarm"));
	EQ(join(1, 0, false)->status, 200); /* with a new identity */
	pass(1000);
	OK(strcmp(id, hosts[1].node->node_id) != 0);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	arena_fini(&a);
	hosts_end();
}

T(a_removed_node_stops_its_tasks_when_notified)
{
	struct host *h = &hosts[1];

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	EQ(ask(0, OP_SERVICE_CREATE, NULL, EVERYWHERE, NULL)->status, 201);
	pass(2000);
	EQ(h->orders[RUNNER_START], 1);
	EQ(ask(0, OP_NODE_REMOVE, h->node->node_id, NULL, "force=true")->status,
	   200);
	pass(2000);
	EQ(h->orders[RUNNER_STOP], 1);
	EQ(h->orders[RUNNER_REMOVE], 1);
	OK(agent_is_empty(h->node->agent));
	OK(is(1, "active/worker")); /* and reports that it was removed */
	pass(60000);
	EQ(h->orders[RUNNER_START], 1);
	hosts_end();
}

T(a_worker_that_leaves_is_marked_down)
{
	const char *id;
	struct arena a;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	arena_init(&a);
	id = arena_strdup(&a, hosts[1].node->node_id);
	EQ(ask(1, OP_SWARM_LEAVE, NULL, NULL, NULL)->status, 200);
	OK(is(1, "inactive"));
	EQ(hosts[1].wipes, 1);
	EQ(hosts[1].disk.row_count, 0);
	OK(hosts[1].chain == NULL);
	EQ(((const struct node_object *)state_get(node_state(hosts[0].node),
						  OBJECT_NODE, id))
		   ->status.state,
	   NODE_DOWN);
	arena_fini(&a);
	hosts_end();
}

T(a_manager_leaves_by_force_and_the_others_continue)
{
	struct answer *a;
	size_t leader;

	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	a = ask(1, OP_SWARM_LEAVE, NULL, NULL, NULL);
	EQ(a->status, 503);
	OK(says(a, "participating as a manager"));
	join(2, 0, true);
	pass(3000);
	a = ask(0, OP_SWARM_LEAVE, NULL, NULL, NULL);
	EQ(a->status, 503);
	a = ask(0, OP_SWARM_LEAVE, NULL, NULL, "force=true");
	pass(6000);
	EQ(a->status, 200);
	OK(is(0, "inactive"));
	OK(hosts[0].listen == NULL);
	leader = node_is_leader(hosts[1].node) ? 1 : 2;
	OK(node_is_leader(hosts[leader].node));
	EQ(raft_members(hosts[leader].node->raft)->count, 2);
	hosts_end();
}

T(a_lost_leader_gets_no_grace_period_from_the_next_one)
{
	char id[ID_LEN + 1];
	struct node *next;

	hosts_begin(3);
	init(0);
	join(1, 0, true);
	pass(3000);
	join(2, 0, true);
	pass(3000);
	memcpy(id, hosts[0].node->node_id, sizeof(id));
	down(0);
	pass(2500);
	next = hosts[node_is_leader(hosts[1].node) ? 1 : 2].node;
	OK(node_is_leader(next));
	/* Simulates gossip's verdict, since this test has no gossip. */
	dispatcher_liveness(next->dispatcher, id, LIVENESS_DEAD, hosts_now);
	pass(DISPATCHER_SILENT_MS / 2);
	EQ(((const struct node_object *)state_get(next->state, OBJECT_NODE, id))
		   ->status.state,
	   NODE_DOWN);
	hosts_end();
}

static bool
has_rows(size_t i, int first, int last)
{
	for (size_t k = 0; k < hosts[i].disk.row_count; k++)
		if (hosts[i].disk.rows[k].table >= first &&
		    hosts[i].disk.rows[k].table <= last)
			return true;
	return false;
}

T(a_worker_is_promoted_and_demoted_and_keeps_no_secrets)
{
	hosts_begin(3);
	init(0);
	join(1, 0, false);
	join(2, 0, true);
	pass(3000);
	EQ(set_role(0, 1, "manager")->status, 200);
	pass(10000);
	OK(is(1, "active/manager"));
	OK(raft_is_voter(hosts[0].node->raft, hosts[1].node->raft_id));
	OK(has_rows(1, TABLE_OBJECT_FIRST, TABLE_OBJECT_LAST));
	EQ(set_role(0, 1, "worker")->status, 200);
	pass(10000);
	OK(is(1, "active/worker"));
	OK(!has_rows(1, TABLE_OBJECT_FIRST, TABLE_OBJECT_LAST));
	EQ(hosts[1].disk.entry_count, 0);
	OK(hosts[1].listen == NULL);
	EQ(raft_members(hosts[0].node->raft)->count, 2);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	EQ(node_at(0, 1)->role, ROLE_WORKER);
	/* again, with a restart in between */
	down(1);
	up(1);
	pass(3000);
	OK(is(1, "active/worker"));
	EQ(set_role(0, 1, "manager")->status, 200);
	pass(10000);
	OK(is(1, "active/manager"));
	hosts_end();
}

/* Its log lists it as a member and its role is as before, so only the answer to
 * its request for votes tells it. Later it would also ask to join on its own;
 * here it does not. */
T(a_manager_demoted_and_promoted_while_down_is_asked_to_join)
{
	char id[ID_LEN + 1];

	hosts_begin(3);
	init(0);
	for (size_t i = 1; i < 3; i++) {
		join(i, 0, true);
		pass(3000);
	}
	memcpy(id, hosts[2].node->node_id, sizeof(id));
	down(2);
	EQ(set_role_of(0, id, "worker")->status, 200);
	pass(60000);
	EQ(raft_members(hosts[0].node->raft)->count, 2);
	EQ(set_role_of(0, id, "manager")->status, 200);
	up(2);
	hosts[2].node->member.join_at_ms = UINT64_MAX;
	pass(30000);
	OK(is(2, "active/manager"));
	OK(raft_is_voter(hosts[0].node->raft, hosts[2].node->raft_id));
	hosts_end();
}

T(a_doubt_about_its_membership_ends_when_the_leader_is_heard)
{
	uint64_t raft_id;

	hosts_begin(2);
	init(0);
	join(1, 0, true);
	pass(3000);
	raft_id = hosts[1].node->raft_id;
	hosts[1].node->member.gone = true;
	pass(1000);
	OK(!hosts[1].node->member.gone);
	OK(raft_is_voter(hosts[0].node->raft, raft_id));
	hosts_end();
}

/* People wait for "Reachable" before they stop another manager. */
T(a_promoted_node_is_reachable_only_once_it_votes)
{
	const struct raft *raft;
	const char *id;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(3000);
	raft = hosts[0].node->raft;
	id = hosts[1].node->node_id;
	EQ(set_role(0, 1, "manager")->status, 200);
	for (int ms = 0; ms < 10000 && raft_members(raft)->count < 2; ms++)
		pass(1);
	OK(!raft_is_voter(raft, hosts[1].node->raft_id));
	OK(says(ask(0, OP_NODE_INSPECT, id, NULL, NULL),
		"\"Reachability\":\"unknown\""));
	pass(1000);
	OK(raft_is_voter(raft, hosts[1].node->raft_id));
	OK(says(ask(0, OP_NODE_INSPECT, id, NULL, NULL),
		"\"Reachability\":\"reachable\""));
	hosts_end();
}

T(the_daemons_join_option_is_retried_until_it_succeeds)
{
	struct stored stored;
	struct request first = { .op = OP_SWARM_JOIN,
				 .api_minor = API_MINOR_MAX };
	struct node_config c;
	char body[256];

	hosts_begin(2);
	init(0);
	snprintf(body, sizeof(body),
		 "{\"RemoteAddrs\":[\"10.0.0.1\"],\"JoinToken\":\"%s\"}",
		 cluster_at(0)->join_tokens.worker);
	first.body = body;
	first.body_len = strlen(body);
	down(1);
	hosts[0].cut = true;
	c = config_of(&hosts[1], &stored);
	c.first = &first;
	up_with(1, &c);
	pass(10000);
	OK(!is(1, "active/worker"));
	hosts[0].cut = false;
	pass(60000);
	OK(is(1, "active/worker"));
	down(1);
	c = config_of(&hosts[1], &stored);
	c.first = &first;
	up_with(1, &c);
	pass(5000);
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 2);
	hosts_end();
}

T(many_wrong_tokens_block_an_address)
{
	char token[TOKEN_LEN + 1];
	struct answer *a = NULL;

	hosts_begin(3);
	init(0);
	strcpy(token, cluster_at(0)->join_tokens.worker);
	token[TOKEN_LEN - 1] = token[TOKEN_LEN - 1] == '1' ? '2' : '1';
	for (int i = 0; i < 6; i++)
		a = join_with(1, 0, token);
	EQ(a->status, 0); /* it has to wait */
	pass(25000);
	EQ(a->status, 500);
	/* Other addresses are not affected. */
	EQ(join(2, 0, false)->status, 200);
	hosts_end();
}
