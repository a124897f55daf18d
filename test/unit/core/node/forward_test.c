/* forward_test.c - requests to managers that are not the leader are answered
 * exactly once, whatever happens to links and leaders, and a key is executed
 * only once. */
#include "test/unit/core/node/asks.h"

#define SERVICE(name)                                                          \
	"{\"Name\":\"" name "\",\"TaskTemplate\":{\"ContainerSpec\":"          \
	"{\"Image\":\"img\"}},\"Mode\":{\"Replicated\":{\"Replicas\":0}}}"

static void
managers(size_t count)
{
	hosts_begin(count);
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < count; i++) {
		join(i, 0, true);
		pass(3000);
		EQ(answers[asked].status, 200);
	}
	OK(node_is_leader(hosts[0].node));
}

/* Sends a request to host i without running any other event. */
static struct answer *
begin(size_t i, enum op op, const char *target, const char *body,
      const char *key)
{
	struct request r = { .id = ++asked,
			     .op = op,
			     .target = target,
			     .body = body,
			     .body_len = body ? strlen(body) : 0,
			     .key = key,
			     .api_minor = API_MINOR_MAX };

	OK(asked < ANSWERS_MAX);
	give(&hosts[i],
	     &(struct event){ .type = EVENT_REQUEST, .request = &r });
	return &answers[asked];
}

static struct answer *
keyed(size_t i, const char *body, const char *key)
{
	struct answer *a = begin(i, OP_SERVICE_CREATE, NULL, body, key);

	settle();
	return a;
}

static size_t
services(size_t i)
{
	return state_count(node_state(hosts[i].node), OBJECT_SERVICE);
}

static void
cut_between(size_t i, size_t k)
{
	for (size_t w = 0; w < wire_count; w++)
		if (wires[w].up &&
		    ((wires[w].a == &hosts[i] && wires[w].b == &hosts[k]) ||
		     (wires[w].a == &hosts[k] && wires[w].b == &hosts[i])))
			wire_cut(&wires[w]);
}

/* Blocks all packets of host i, or delivers them again. */
static void
alone(size_t i, bool cut)
{
	hosts[i].cut = cut;
	for (size_t k = 0; k < HOSTS_MAX && cut; k++)
		cut_between(i, k);
	settle();
}

static bool
same_body(const struct answer *a, const struct answer *b)
{
	return a->body.len == b->body.len && a->body.len > 0 &&
	       memcmp(a->body.p, b->body.p, a->body.len) == 0;
}

T(a_write_through_any_manager_is_seen_through_any_other)
{
	managers(3);
	EQ(ask(1, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL)->status, 201);
	OK(says(ask(2, OP_SERVICE_LIST, NULL, NULL, NULL), "\"web\""));
	OK(says(ask(0, OP_SERVICE_LIST, NULL, NULL, NULL), "\"web\""));
	EQ(ask(2, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	EQ_STR(buf_cstr(&ask(1, OP_SERVICE_LIST, NULL, NULL, NULL)->body),
	       "[]\n");
	EQ(ask(1, OP_SERVICE_INSPECT, "web", NULL, NULL)->status, 404);
	EQ(ask(2, OP_SERVICE_CREATE, NULL, "{", NULL)->status, 400);
	EQ(hosts[0].node->forward.foreign_count, 0);
	EQ(hosts[1].node->forward.waiter_count, 0);
	hosts_end();
}

T(a_request_whose_link_breaks_is_retried_and_executed_once)
{
	struct answer *a;

	managers(3);
	a = begin(1, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL);
	while (hosts[0].node->changes.count == 0)
		one_thing();
	cut_between(0, 1); /* the leader has the request but cannot answer */
	pass(3000);
	EQ(a->status, 201);
	EQ(services(0), 1);
	OK(says(a, ((const struct object *)state_at(node_state(hosts[0].node),
						    OBJECT_SERVICE, 0))
			   ->id));
	hosts_end();
}

T(requests_at_a_lost_leader_are_retried_with_the_next_one)
{
	struct answer *write, *read;

	managers(3);
	write = begin(1, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL);
	read = begin(2, OP_SERVICE_LIST, NULL, NULL, NULL);
	while (hosts[0].node->changes.count == 0)
		one_thing();
	down(0);
	pass(8000);
	EQ(write->status, 201);
	EQ(read->status, 200);
	EQ(services(1), 1);
	EQ(services(2), 1);
	hosts_end();
}

T(a_disconnected_leader_forwards_its_requests_to_the_next_one)
{
	struct answer *write, *read;

	managers(3);
	alone(0, true);
	write = begin(0, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL);
	read = begin(0, OP_SERVICE_LIST, NULL, NULL, NULL);
	settle();
	EQ(write->status, 0);
	EQ(read->status, 0); /* the node may no longer be the leader */
	pass(5000);
	OK(!node_is_leader(hosts[0].node));
	EQ(write->status, 0);
	alone(0, false);
	pass(8000);
	EQ(write->status, 201);
	EQ(read->status, 200);
	for (size_t i = 0; i < 3; i++)
		EQ(services(i), 1);
	hosts_end();
}

T(requests_leave_a_hanging_leader_once_another_one_leads)
{
	struct node *hangs;
	struct answer *a;

	managers(3);
	a = begin(1, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL);
	hangs = hosts[0].node; /* its links stay open */
	hosts[0].node = NULL;
	pass(10000);
	hosts[0].node = hangs;
	EQ(a->status, 201);
	EQ(services(1), 1);
	hosts_end();
}

T(an_unknown_outcome_is_reported_as_unknown)
{
	struct answer *a, *b;

	managers(3);
	alone(0, true);
	a = begin(0, OP_SERVICE_CREATE, NULL, SERVICE("web"), "my-key");
	b = begin(0, OP_SERVICE_LIST, NULL, NULL, NULL);
	pass(30000);
	EQ(a->status, 503);
	OK(says(a, "which may or may not have been made; repeat the request "
		   "with the same Idempotency-Key (my-key)"));
	EQ(b->status, 503);
	OK(says(b, "does not have a leader"));
	alone(0, false);
	pass(5000);
	EQ(keyed(0, SERVICE("web"), "my-key")->status, 201);
	EQ(services(1), 1);
	hosts_end();
}

T(one_key_is_executed_once_and_gets_one_answer)
{
	struct answer *first, *again, *other;

	managers(2);
	first = keyed(1, SERVICE("web"), "k1");
	EQ(first->status, 201);
	again = keyed(0, SERVICE("web"), "k1");
	EQ(again->status, 201);
	OK(same_body(first, again));
	other = keyed(1, SERVICE("other"), "k1");
	EQ(other->status, 422);
	OK(says(other, "k1 was used for another request"));
	EQ(services(0), 1);
	/* a refused request leaves no receipt */
	EQ(keyed(1, SERVICE("web"), "k2")->status, 409);
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
	EQ(keyed(1, SERVICE("web"), "k2")->status, 201);
	hosts_end();
}

T(of_two_concurrent_requests_with_one_key_one_is_executed)
{
	struct answer *first, *second;

	managers(2);
	first = begin(0, OP_SERVICE_CREATE, NULL, SERVICE("web"), "k1");
	second = begin(0, OP_SERVICE_CREATE, NULL, SERVICE("web"), "k1");
	EQ(hosts[0].node->changes.count, 2);
	settle();
	EQ(first->status, 201);
	EQ(second->status, 201);
	OK(same_body(first, second));
	EQ(services(0), 1);
	hosts_end();
}

T(a_single_manager_keeps_receipts_only_for_keyed_requests)
{
	hosts_begin(1);
	init(0);
	EQ(ask(0, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL)->status, 201);
	EQ(state_count(node_state(hosts[0].node), OBJECT_RECEIPT), 0);
	EQ(keyed(0, SERVICE("db"), "k1")->status, 201);
	EQ(state_count(node_state(hosts[0].node), OBJECT_RECEIPT), 1);
	down(0);
	up(0);
	pass(2000);
	EQ(keyed(0, SERVICE("db"), "k1")->status, 201);
	EQ(services(0), 2);
	pass(620000);
	EQ(state_count(node_state(hosts[0].node), OBJECT_RECEIPT), 0);
	EQ(keyed(0, SERVICE("db"), "k1")->status, 409);
	hosts_end();
}

T(a_long_answer_arrives_in_pieces_and_complete)
{
	char *body = mem_new(200000);
	struct answer *here, *there;

	managers(2);
	for (int i = 0; i < 20; i++) {
		int at = sprintf(body, "{\"Name\":\"s%d\",\"Labels\":{\"x\":\"",
				 i);

		memset(body + at, 'a' + i, 150000);
		strcpy(body + at + 150000,
		       "\"},\"TaskTemplate\":{\"ContainerSpec\":"
		       "{\"Image\":\"img\"}},"
		       "\"Mode\":{\"Replicated\":{\"Replicas\":0}}}");
		EQ(ask(i % 2, OP_SERVICE_CREATE, NULL, body, NULL)->status,
		   201);
	}
	here = ask(0, OP_SERVICE_LIST, NULL, NULL, NULL);
	there = ask(1, OP_SERVICE_LIST, NULL, NULL, NULL);
	EQ(there->status, 200);
	OK(there->body.len > 20 * 150000);
	OK(same_body(here, there));
	EQ(hosts[0].node->forward.foreign_count, 0);
	mem_free(body);
	hosts_end();
}

T(a_disconnected_client_is_forgotten_by_both_managers)
{
	struct answer *a;

	managers(2);
	a = begin(1, OP_SERVICE_CREATE, NULL, SERVICE("web"), NULL);
	while (hosts[0].node->forward.foreign_count == 0)
		one_thing();
	give(&hosts[1], &(struct event){ .type = EVENT_REQUEST_GONE,
					 .request_id = asked });
	EQ(hosts[1].node->forward.waiter_count, 0);
	settle();
	EQ(hosts[0].node->forward.foreign_count, 0);
	EQ(a->status, 0);
	EQ(services(0), 1); /* it was already in progress */
	hosts_end();
}

T(without_a_leader_requests_fail_after_a_while)
{
	struct answer *a;

	managers(3);
	down(0);
	down(2);
	pass(3000);
	a = ask(1, OP_SERVICE_LIST, NULL, NULL, NULL);
	pass(9000);
	EQ(a->status, 0);
	pass(2000);
	EQ(a->status, 503);
	OK(says(a, "The swarm does not have a leader."));
	OK(says(ask(1, OP_INFO, NULL, NULL, NULL),
		"\"Error\":\"The swarm does not have a leader"));
	hosts_end();
}

T(a_worker_refuses_requests_for_managers)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	a = ask(1, OP_SERVICE_LIST, NULL, NULL, NULL);
	EQ(a->status, 503);
	OK(says(a, "Worker nodes can't be used to view or modify cluster "
		   "state."));
	EQ(ask(1, OP_CONTAINER_LIST, NULL, NULL, NULL)->status, 200);
	a = ask(1, OP_INFO, NULL, NULL, NULL);
	OK(says(a, "\"ControlAvailable\":false"));
	OK(says(a, "\"Addr\":\"10.0.0.1:2377\""));
	hosts_end();
}

T(the_state_of_managers_is_the_same_through_any_manager)
{
	struct answer *a;

	managers(3);
	down(2);
	pass(3000);
	a = ask(1, OP_NODE_INSPECT, hosts[0].node->node_id, NULL, NULL);
	OK(says(a, "\"ManagerStatus\":{\"Leader\":true,\"Reachability\":"
		   "\"reachable\",\"Addr\":\"10.0.0.1:2377\"}"));
	a = ask(1, OP_NODE_LIST, NULL, NULL, NULL);
	OK(says(a, "\"Reachability\":\"unreachable\","
		   "\"Addr\":\"10.0.0.3:2377\""));
	hosts_end();
}

T(a_demotion_that_loses_the_quorum_is_refused_by_any_manager)
{
	const struct node_object *o;
	struct answer *a;
	char version[64];

	managers(3);
	down(2);
	pass(3000);
	o = node_at(1, 0);
	snprintf(version, sizeof(version), "version=%llu",
		 (unsigned long long)o->head.version.index);
	a = ask(1, OP_NODE_UPDATE, hosts[0].node->node_id,
		"{\"Role\":\"worker\",\"Availability\":\"active\"}", version);
	EQ(a->status, 400);
	OK(says(a, "would leave 1 of 3 managers reachable, and it takes 2 to "
		   "agree"));
	hosts_end();
}

T(a_drained_leader_hands_leadership_over)
{
	const struct node_object *o;
	char version[64];

	managers(3);
	o = node_at(1, 0);
	snprintf(version, sizeof(version), "version=%llu",
		 (unsigned long long)o->head.version.index);
	EQ(ask(1, OP_NODE_UPDATE, hosts[0].node->node_id,
	       "{\"Role\":\"manager\",\"Availability\":\"drain\"}", version)
		   ->status,
	   200);
	pass(500);
	OK(!node_is_leader(hosts[0].node));
	OK(node_is_leader(hosts[1].node) || node_is_leader(hosts[2].node));
	pass(5000);
	OK(!node_is_leader(hosts[0].node));
	hosts_end();
}

/* On SIGTERM. No time passes, so there is no election timeout. */
T(a_leader_that_stops_hands_leadership_over_first)
{
	managers(3);
	OK(node_is_leader(hosts[0].node));
	give(&hosts[0], &(struct event){ .type = EVENT_STOP });
	settle();
	OK(!node_is_leader(hosts[0].node));
	OK(node_is_leader(hosts[1].node) != node_is_leader(hosts[2].node));
	pass(1);
	OK(hosts[0].node->stop.done);
	hosts_end();
}

/* Both requests change the cluster's list of removed nodes, based on the same
 * version. */
static void
remove_two(bool alone)
{
	struct answer *a[2];

	hosts_begin(4);
	init(0);
	join(1, 0, !alone);
	pass(3000);
	join(2, 0, false);
	join(3, 0, false);
	pass(3000);
	for (size_t i = 0; i < 2; i++)
		a[i] = begin_ask(0, OP_NODE_REMOVE, hosts[2 + i].node->node_id,
				 NULL, "force=true");
	pass(1000);
	for (size_t i = 0; i < 2; i++)
		EQ(a[i]->status, 200);
	EQ(cluster_at(0)->removed.count, 2);
	hosts_end();
}

T(requests_without_a_version_survive_concurrent_changes)
{
	remove_two(false);
}

T(the_same_holds_with_a_single_manager)
{
	remove_two(true);
}

/* What the leader still gets on that link was sent before the retry. */
T(a_retry_closes_the_link_that_broke_at_one_end_only)
{
	uint64_t stale[WIRES_MAX];
	size_t count = 0;
	struct answer *a;

	managers(3);
	a = begin(1, OP_SERVICE_REMOVE, "web", NULL, NULL);
	for (size_t i = 0; i < wire_count; i++) {
		struct wire *w = &wires[i];
		bool ours = w->a == &hosts[1] && w->b == &hosts[0];

		if (!w->up ||
		    !(ours || (w->a == &hosts[0] && w->b == &hosts[1])))
			continue;
		w->up = false;
		link_fails(&hosts[1], ours ? w->a_link : w->b_link, "reset");
		stale[count++] = ours ? w->b_link : w->a_link;
	}
	pass(3000);
	EQ(a->status, 404);
	OK(count > 0);
	while (count > 0) {
		const struct peer_link *l =
			peers_find(hosts[0].node, stale[--count]);

		OK(l == NULL || l->closing);
	}
	hosts_end();
}
