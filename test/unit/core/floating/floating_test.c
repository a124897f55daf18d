/* floating_test.c - the requests for floating addresses, their candidates, and
 * when their hooks run. */
#include "core/floating/floating.h"

#include "core/api/control.h"
#include "core/manager/system/hook.h"
#include "test/unit/core/manager/cluster.h"

#define WEB(more) "{\"Name\":\"web\",\"IPs\":[\"10.1.0.9\"]" more "}"
#define HOOK ",\"Hook\":{\"Image\":\"localhost/hook\",\"Secret\":\"token\"}"
#define OTHER(ips) "{\"Name\":\"b\",\"IPs\":[" ips "]}"

static int
ask(struct cluster_test *c, enum op op, const char *body)
{
	const struct request r = { 1,
				   op,
				   "web",
				   .body = body,
				   .body_len = strlen(body),
				   .api_minor = 50 };
	const struct control_env env = { c->state, c->controllers, c->now,
					 &c->rand, .node_id = "node1" };
	owned(control_reply_fini) struct control_reply reply = { 0 };

	control_request(&env, &r, &reply);
	if (reply.propose)
		ct_apply(c, &reply.tx);
	ct_settle(c);
	return reply.status;
}

static const struct floating *
web(const struct cluster_test *c)
{
	return state_named(c->state, OBJECT_ADDRESS, "web");
}

static void
report(struct cluster_test *c, const char *node, int fitness, bool holds)
{
	struct floating_status s = { web(c)->head.id, fitness, .holds = holds };

	feature_take_report(c->controllers, &floating_feature, node,
			    &(struct floating_report){ { &s, 1 } },
			    c->now.mono_ms);
	ct_settle(c);
}

static void
begin(struct cluster_test *c, int nodes, const char *spec)
{
	ct_init(c, nodes);
	for (int i = 0; i < nodes; i++) {
		struct node_object *n =
			object_clone(state_at(c->state, OBJECT_NODE, i));

		n->description.engine.version = release_name(RELEASE_THIS);
		ct_put(c, n, TX_ANY);
	}
	/* KEY=abcdefgh */
	EQ(ask(c, OP_SECRET_CREATE,
	       "{\"Name\":\"token\",\"Data\":\"S0VZPWFiY2RlZmdo\"}"),
	   201);
	EQ(ask(c, OP_ADDRESS_CREATE, spec), 201);
	report(c, "node1", FITNESS_READY, false);
	report(c, "node2", FITNESS_READY, false);
}

static void
end_hook(struct cluster_test *c, const char *to, int state, const char *line)
{
	const struct task_status s = { c->now.wall_ns, state,
				       .last_lines = { &line, 1 } };
	struct tx tx = { .wall_ns = c->now.wall_ns };

	EQ_STR(web(c)->assigns_to, to);
	controllers_task_status(c->controllers, c->now, "node1",
				web(c)->task_id, &s, &tx);
	ct_apply(c, &tx);
	ct_settle(c);
}

T(invalid_and_taken_addresses_are_refused)
{
	static const struct {
		int status;
		const char *body;
	} rows[] = {
		{ 400, "{}" },
		{ 400, OTHER("") },
		{ 400, OTHER("null") },
		{ 400, OTHER("\"10.1.0.8/24\"") },
		{ 400, OTHER("\"127.0.0.2\"") },
		{ 400, OTHER("\"ff02::1\"") },
		{ 400, OTHER("\"fd00::1\",\"fd00:0::1\"") },
		{ 400, WEB(",\"Interface\":\"eth0:1\"") },
		{ 400, WEB(",\"Constraints\":[\"x\"]") },
		{ 400, WEB(",\"Hook\":{}") },
		{ 400, WEB(",\"Hook\":{\"Image\":\"a\",\"Secret\":\"b\"}") },
		{ 409, WEB("") },
		{ 409, OTHER("\"::ffff:10.1.0.9\"") },
	};
	struct cluster_test c;

	begin(&c, 2, WEB(""));
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].body);
		EQ(ask(&c, OP_ADDRESS_CREATE, rows[i].body), rows[i].status);
	}
	ct_fini(&c);
}

T(the_newest_holder_is_recorded_and_a_new_leader_keeps_it)
{
	struct cluster_test c;

	begin(&c, 20, WEB(""));
	EQ(web(&c)->candidates.count, FLOATING_CANDIDATES_MAX);
	report(&c, "node1", FITNESS_READY, true);
	report(&c, "node2", FITNESS_READY, true);
	ct_new_leader(&c);
	EQ_STR(web(&c)->holder, "node2");
	report(&c, "node2", FITNESS_READY, false);
	EQ_STR(web(&c)->holder, "node1");
	ct_fini(&c);
}

T(a_hook_runs_once_for_each_loss_even_across_leaders)
{
	struct cluster_test c;

	begin(&c, 2, WEB(HOOK));
	ct_new_leader(&c);
	EQ(state_count(c.state, OBJECT_TASK), 1);
	end_hook(&c, "node1", TASK_COMPLETE, "");
	report(&c, "node1", FITNESS_STARTING, false);
	OK(str_empty(web(&c)->assigns_to));
	report(&c, "node1", FITNESS_UNABLE, false);
	report(&c, "node1", FITNESS_READY, false);
	end_hook(&c, "node2", TASK_COMPLETE, "");
	OK(str_empty(web(&c)->assigns_to));
	EQ(ask(&c, OP_ADDRESS_REMOVE, ""), 200);
	EQ(state_count(c.state, OBJECT_TASK), 0);
	ct_fini(&c);
}

T(a_failed_hook_is_repeated_and_then_tried_for_another_node)
{
	struct cluster_test c;

	begin(&c, 2, WEB(HOOK));
	end_hook(&c, "node1", TASK_FAILED, "no such server");
	OK(str_ends(web(&c)->failure, "no such server"));
	OK(str_empty(web(&c)->assigns_to));
	ct_wait_ms(&c, 1100);
	end_hook(&c, "node1", TASK_FAILED, "+ curl -u abcdefgh");
	OK(strstr(web(&c)->failure, "abcdefgh") == NULL);
	ct_wait_ms(&c, 2100);
	ct_wait_ms(&c, HOOK_MINUTES_MAX * UINT64_C(60100));
	EQ(ct_count(&c, "", TASK_ASSIGNED, TASK_SHUTDOWN), 1);
	end_hook(&c, "node1", TASK_SHUTDOWN, "");
	OK(strstr(web(&c)->failure, "did not finish") != NULL);
	ct_wait_ms(&c, 4100);
	end_hook(&c, "node2", TASK_COMPLETE, "");
	OK(str_empty(web(&c)->failure));
	OK(str_empty(web(&c)->assigns_to));
	ct_fini(&c);
}

T(a_hook_that_ends_after_its_successor_is_corrected)
{
	struct task_status done = { .state = TASK_COMPLETE };
	char late[ID_LEN + 1];
	struct cluster_test c;
	struct tx tx = { 0 };

	begin(&c, 2, WEB(HOOK));
	memcpy(late, web(&c)->task_id, sizeof(late));
	EQ(ask(&c, OP_ADDRESS_REMOVE, ""), 200);
	EQ(ask(&c, OP_ADDRESS_CREATE, WEB(HOOK)), 201);
	report(&c, "node2", FITNESS_READY, false);
	end_hook(&c, "node2", TASK_COMPLETE, "");
	OK(str_empty(web(&c)->assigns_to));
	tx.wall_ns = done.timestamp = c.now.wall_ns;
	controllers_task_status(c.controllers, c.now, "node1", late, &done,
				&tx);
	ct_apply(&c, &tx);
	ct_settle(&c);
	end_hook(&c, "node2", TASK_COMPLETE, "");
	OK(str_empty(web(&c)->assigns_to));
	EQ(state_count(c.state, OBJECT_TASK), 1);
	ct_fini(&c);
}
