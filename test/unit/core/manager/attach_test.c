/*
 * attach_test.c - processes without a service that are connected to networks.
 */
#include "core/api/control.h"
#include "test/unit/core/manager/networks.h"

struct attach_test {
	struct cluster_test c;
	struct arena arena;
	struct control_reply reply; /* of the last request */
};

static void
at_init(struct attach_test *x, int nodes)
{
	struct network *n = nt_network_new("back", NULL);

	*x = (struct attach_test){ 0 };
	arena_init(&x->arena);
	nt_init(&x->c, nodes);
	n->attachable = true;
	nt_network_put(&x->c, n);
}

static void
at_fini(struct attach_test *x)
{
	control_reply_fini(&x->reply);
	arena_fini(&x->arena);
	ct_fini(&x->c);
}

/* Sends a request from that node and returns the status. */
static int
at_ask(struct attach_test *x, const char *node_id, const char *method,
       const char *path, const char *body)
{
	struct control_env env = { .state = x->c.state,
				   .now = x->c.now,
				   .rand_state = &x->c.rand,
				   .node_id = "node1" };
	struct request r = { 0 };
	struct err e;

	control_reply_fini(&x->reply);
	EQ(request_route(method, path, &x->arena, &r, &e), 0);
	r.body = body;
	r.body_len = body != NULL ? strlen(body) : 0;
	r.node_id = node_id;
	control_request(&env, &r, &x->reply);
	if (x->reply.propose) {
		x->reply.tx.wall_ns = x->c.now.wall_ns;
		ct_apply(&x->c, &x->reply.tx);
		x->reply.tx = (struct tx){ 0 };
		ct_settle(&x->c);
	}
	return x->reply.status;
}

static int
at_connect(struct attach_test *x, const char *node_id, const char *network,
	   const char *process)
{
	return at_ask(
		x, node_id, "POST",
		arena_printf(&x->arena, "/networks/%s/connect", network),
		arena_printf(&x->arena, "{\"Container\":\"%s\"}", process));
}

static int
at_disconnect(struct attach_test *x, const char *node_id, const char *network,
	      const char *process)
{
	return at_ask(
		x, node_id, "POST",
		arena_printf(&x->arena, "/networks/%s/disconnect", network),
		arena_printf(&x->arena, "{\"Container\":\"%s\",\"Force\":true}",
			     process));
}

/* Returns the only task, or NULL if there is none. */
static const struct task *
at_task(struct attach_test *x)
{
	size_t count = state_count(x->c.state, OBJECT_TASK);

	OK(count <= 1);
	return count == 0 ? NULL : state_at(x->c.state, OBJECT_TASK, 0);
}

T(a_process_gets_an_address_on_its_own_node_until_it_is_disconnected)
{
	struct attach_test x;
	const struct task *t;

	at_init(&x, 3);
	EQ(at_connect(&x, "node2", "back", "4711"), 200);
	t = at_task(&x);
	EQ_STR(buf_cstr(&x.reply.body), t->head.id);
	EQ_STR(t->node_id, "node2");
	EQ(t->status.state, TASK_ASSIGNED);
	EQ(t->networks.count, 1);
	EQ_STR(t->networks.v[0].network_id, "back");
	EQ(t->networks.v[0].addresses.count, 1);
	ct_work(&x.c);
	EQ(at_task(&x)->status.state, TASK_RUNNING);

	EQ(at_disconnect(&x, "node3", "back", "4711"), 404);
	EQ(at_disconnect(&x, "node2", "back", "4711"), 200);
	EQ(at_task(&x)->desired_state, TASK_REMOVE);
	EQ(at_connect(&x, "node2", "back", "4711"), CONTROL_ATTACH_LATER);
	EQ(at_disconnect(&x, "node2", "back", "4711"), 200);
	EQ_STR(buf_cstr(&x.reply.body), at_task(&x)->head.id);
	ct_work(&x.c);
	OK(at_task(&x) == NULL);
	EQ(at_disconnect(&x, "node2", "back", "4711"), 404);
	at_fini(&x);
}

T(an_attachment_that_ended_is_deleted_and_not_restarted)
{
	static const int ends[] = { TASK_COMPLETE, TASK_FAILED, TASK_REJECTED };
	struct attach_test x;

	at_init(&x, 1);
	for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
		EQ(at_connect(&x, "node1", "back", "4711"), 200);
		ct_reports(&x.c, at_task(&x), ends[i]);
		OK(at_task(&x) == NULL);
		ct_wait_ms(&x.c, 60000);
		OK(at_task(&x) == NULL);
	}
	at_fini(&x);
}

static void
node_is_down(struct attach_test *x, const char *id)
{
	struct node_object *n = ct_node(&x->c, id);

	n->status.state = NODE_DOWN;
	ct_node_put(&x->c, n);
}

T(an_attachment_stays_on_its_node_until_that_is_removed)
{
	struct attach_test x;
	struct node_object *n;

	at_init(&x, 2);
	EQ(at_connect(&x, "node2", "back", "4711"), 200);
	ct_work(&x.c);
	node_is_down(&x, "node2");
	EQ(at_task(&x)->desired_state, TASK_RUNNING);
	n = ct_node(&x.c, "node2");
	n->status.state = NODE_READY;
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&x.c, n);
	EQ(at_task(&x)->desired_state, TASK_RUNNING);
	ct_new_leader(&x.c);
	EQ(at_task(&x)->desired_state, TASK_RUNNING);
	ct_delete(&x.c, OBJECT_NODE, "node2");
	OK(at_task(&x) == NULL);
	at_fini(&x);
}

T(an_attachment_that_was_never_placed_can_be_removed)
{
	struct attach_test x;

	at_init(&x, 2);
	node_is_down(&x, "node2");
	EQ(at_connect(&x, "node2", "back", "4711"), 200);
	OK(at_task(&x)->status.state < TASK_ASSIGNED);
	EQ(at_disconnect(&x, "node2", "back", "4711"), 200);
	OK(at_task(&x) == NULL);
	at_fini(&x);
}

T(an_attachment_that_cannot_be_placed_ends_though_a_clock_was_ahead)
{
	struct attach_test x;

	at_init(&x, 2);
	node_is_down(&x, "node2");
	EQ(at_connect(&x, "node2", "back", "4711"), 200);
	ct_wait_ms(&x.c, 29000);
	OK(at_task(&x) != NULL);
	ct_wait_ms(&x.c, 2000);
	OK(at_task(&x) == NULL);
	EQ(at_connect(&x, "node2", "back", "4711"), 200);
	x.c.now.wall_ns -= 3600 * NS_PER_S;
	ct_new_leader(&x.c);
	OK(at_task(&x) == NULL);
	at_fini(&x);
}

/* The client did not learn the outcome and asked again, and the leader decided
 * before it had the first one. */
T(a_process_that_was_connected_twice_is_connected_once)
{
	struct attach_test x;
	struct task *again;

	at_init(&x, 1);
	EQ(at_connect(&x, "node1", "back", "4711"), 200);
	EQ(at_connect(&x, "node1", "back", "4712"), 200);
	ct_work(&x.c);
	again = object_clone(
		state_at(x.c.state, OBJECT_TASK,
			 str_eq(((const struct task *)state_at(x.c.state,
							       OBJECT_TASK, 0))
					->spec.attachment->container_id,
				"4712")));
	again->head.id = "again";
	again->status.state = TASK_NEW;
	again->networks.count = 0;
	ct_put(&x.c, again, TX_ABSENT);
	ct_settle(&x.c);
	EQ(state_count(x.c.state, OBJECT_TASK), 3);
	ct_work(&x.c);
	EQ(state_count(x.c.state, OBJECT_TASK), 2);
	OK(state_get(x.c.state, OBJECT_TASK, "again") != NULL);
	at_fini(&x);
}

static int
at_connect_at(struct attach_test *x, const char *process, const char *ip)
{
	return at_ask(x, "node1", "POST", "/networks/back/connect",
		      arena_printf(&x->arena,
				   "{\"Container\":\"%s\",\"EndpointConfig\":"
				   "{\"IPAMConfig\":{\"IPv4Address\":\"%s\"}}}",
				   process, ip));
}

T(a_process_may_request_a_free_address)
{
	static const char *const bad[] = { "10.0.0.200", "10.0.0.1",
					   "10.0.0.255", "10.0.2.7",
					   "fd00::7",	 "x" };
	struct attach_test x;
	const struct task *t;

	at_init(&x, 1);
	EQ_STR(nt_network(&x.c, "back")->subnet, "10.0.0.0/24");
	EQ(at_connect_at(&x, "1", "10.0.0.200"), 200);
	t = at_task(&x);
	EQ(t->status.state, TASK_ASSIGNED);
	EQ_STR(t->networks.v[0].addresses.v[0], "10.0.0.200/24");
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		T_ROW(bad[i]);
		OK(at_connect_at(&x, "2", bad[i]) >= 400);
	}
	ct_reports(&x.c, t, TASK_COMPLETE);
	EQ(at_connect_at(&x, "2", "10.0.0.200"), 200);
	at_fini(&x);
}

/* The range applies only to attachments that accept any address. */
T(a_process_may_request_an_address_outside_the_range)
{
	static const struct {
		const char *process, *address;
		int status;
	} rows[] = {
		{ "1", "10.9.0.10", 200 }, { "2", "10.9.0.10", 403 },
		{ "2", "10.9.0.0", 403 },  { "2", "", 200 },
		{ "3", "", 403 }, /* the node has the other one */
		{ "3", "10.9.0.11", 200 },
	};
	struct network *n = nt_network_new("near", "10.9.0.0/24");
	struct attach_test x;

	at_init(&x, 1);
	n->attachable = true;
	n->ipam.ip_range = "10.9.0.8/31";
	nt_network_put(&x.c, n);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *body = arena_printf(
			&x.arena,
			"{\"Container\":\"%s\",\"EndpointConfig\":{"
			"\"IPAMConfig\":{\"IPv4Address\":\"%s\"}}}",
			rows[i].process, rows[i].address);

		T_ROW(rows[i].address);
		EQ(at_ask(&x, "node1", "POST", "/networks/near/connect", body),
		   rows[i].status);
	}
	at_fini(&x);
}

T(connecting_a_process_is_refused_with_a_reason)
{
	static const struct {
		const char *network, *process;
		int status;
		const char *why;
	} rows[] = {
		{ "nowhere", "1", 404, "network nowhere not found" },
		{ "closed", "1", 403,
		  "network closed not manually attachable" },
		{ "host", "1", 403, "network host not manually attachable" },
		{ "back", "web", 404, "No such container: web" },
		{ "back", "", 400, "no process was given" },
		{ "back", "7", 403,
		  "endpoint with name 7 already exists in network back" },
		{ "full", "1", 403, "network full has no free address" },
	};
	struct attach_test x;
	struct network *n;

	at_init(&x, 1);
	nt_network_put(&x.c, nt_network_new("closed", NULL));
	n = nt_network_new("host", NULL);
	n->driver = "host";
	n->attachable = true;
	nt_network_put(&x.c, n);
	n = nt_network_new("full", "10.9.0.0/29");
	n->attachable = true;
	nt_network_put(&x.c, n);
	for (int i = 10; i < 14;
	     i++) /* of six: the gateway and the node have the others */
		EQ(at_connect(&x, "node1", "full",
			      arena_printf(&x.arena, "%d", i)),
		   200);
	EQ(at_connect(&x, "node1", "back", "7"), 200);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].why);
		EQ(at_connect(&x, "node1", rows[i].network, rows[i].process),
		   rows[i].status);
		OK(strstr(buf_cstr(&x.reply.body), rows[i].why) != NULL);
	}
	at_fini(&x);
}

T(a_network_is_in_use_while_a_process_is_connected)
{
	struct attach_test x;

	at_init(&x, 1);
	EQ(at_connect(&x, "node1", "back", "4711"), 200);
	ct_work(&x.c);
	EQ(at_ask(&x, "node1", "DELETE", "/networks/back", NULL), 400);
	OK(strstr(buf_cstr(&x.reply.body), "process 4711 of node node1") !=
	   NULL);
	EQ(at_ask(&x, "node1", "POST", "/networks/prune", NULL), 200);
	OK(strstr(buf_cstr(&x.reply.body), "back") == NULL);
	at_fini(&x);
}

T(attachments_are_listed_only_on_request)
{
	struct attach_test x;

	at_init(&x, 1);
	EQ(at_connect(&x, "node1", "back", "4711"), 200);
	EQ(at_ask(&x, "node1", "GET", "/tasks", NULL), 200);
	EQ_STR(buf_cstr(&x.reply.body), "[]\n");
	EQ(at_ask(&x, "node1", "GET",
		  "/tasks?filters={\"runtime\":[\"attachment\"]}", NULL),
	   200);
	OK(strstr(buf_cstr(&x.reply.body),
		  "\"NetworkAttachmentSpec\":{\"ContainerID\":\"4711\"}") !=
	   NULL);
	at_fini(&x);
}
