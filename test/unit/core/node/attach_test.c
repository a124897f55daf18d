/* attach_test.c - what clients of a worker ask of the leader: to connect
 * processes and containers, and about the networks of their host. */
#include "test/unit/core/node/asks.h"

#define PROCESS "{\"Container\":\"4000\"}"

static size_t
plugs(size_t i)
{
	size_t count = 0;

	for (size_t k = 0; k < hosts[i].fact_count; k++)
		count += hosts[i].facts[k].key.kind == FACT_TASK;
	return count;
}

static void
wait_for(const struct answer *a)
{
	for (int ms = 0; ms < 20000 && a->status == 0; ms++)
		pass(1);
	EQ(a->status, 200);
}

static void
connect(void)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	EQ(ask(0, OP_NETWORK_CREATE, NULL,
	       "{\"Name\":\"open\",\"Driver\":\"overlay\",\"Attachable\":true}",
	       NULL)
		   ->status,
	   201);
	wait_for(ask(1, OP_NETWORK_CONNECT, "open", PROCESS, NULL));
	EQ(plugs(1), 1);
}

T(a_client_is_answered_once_its_change_is_made)
{
	connect();
	wait_for(ask(1, OP_NETWORK_DISCONNECT, "open", PROCESS, NULL));
	EQ(plugs(1), 0);
	hosts_end();
}

/* Sends a request as soon as a network was created, while the change that gives
 * it a subnet still waits for the disk. */
static struct answer *
ask_at_once(enum op op, const char *target, const char *body)
{
	struct answer *a;

	hosts_begin(1);
	init(0);
	pass(1000);
	a = begin_ask(0, OP_NETWORK_CREATE, NULL,
		      "{\"Name\":\"new\",\"Driver\":\"overlay\","
		      "\"Attachable\":true}",
		      NULL);
	while (a->status == 0)
		one_thing();
	a = begin_ask(0, op, target, body, NULL);
	pass(1000);
	return a;
}

T(a_network_that_was_just_created_can_be_used)
{
	EQ(ask_at_once(OP_NETWORK_CONNECT, "new", PROCESS)->status, 200);
	hosts_end();
}

T(an_address_on_a_network_that_was_just_created_is_checked)
{
	OK(says(ask_at_once(OP_CONTAINER_CREATE, NULL,
			    "{\"Image\":\"box\",\"NetworkingConfig\":{"
			    "\"EndpointsConfig\":{\"new\":{\"IPAMConfig\":{"
			    "\"IPv4Address\":\"10.98.0.9\"}}}}}"),
		"address 10.98.0.9 is not available on network new"));
	hosts_end();
}

/* The leader answers before the restarted node knows its running processes. */
T(the_same_holds_right_after_a_restart)
{
	struct runner_report found = { .event = RUNNER_FOUND,
				       .phase = RUNNER_PHASE_RUNNING,
				       .pid = 4000,
				       .pid_born = 7,
				       .started_at = 1 };
	char id[ID_LEN + 1];
	struct stored stored;
	struct node_config c;

	connect();
	snprintf(id, sizeof(id), "%s",
		 state_tasks_of_service(node_state(hosts[0].node), "")
			 .v[0]
			 ->head.id);
	found.task_id = id;
	down(1);
	c = config_of(&hosts[1], &stored);
	hosts[1].node = node_new(&c, hosts_now);
	hosts[1].network_orders = 0;
	give(&hosts[1],
	     &(struct event){ .type = EVENT_RUNNER, .report = &found });
	give(&hosts[1], &(struct event){ .type = EVENT_RUNNER,
					 .report = &(struct runner_report){
						 .event = RUNNER_SCANNED } });
	wait_for(ask(1, OP_NETWORK_DISCONNECT, "open", PROCESS, NULL));
	EQ(plugs(1), 0);
	hosts_end();
}

static struct answer *
wait_answer(struct answer *a)
{
	for (int ms = 0; ms < 30000 && a->status == 0; ms++)
		pass(1);
	return a;
}

/* A worker with a network of its own, and a container on it. */
static void
begin_container(void)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	EQ(wait_answer(
		   ask(1, OP_NETWORK_CREATE, NULL, "{\"Name\":\"own\"}", NULL))
		   ->status,
	   201);
	EQ(wait_answer(ask(1, OP_CONTAINER_CREATE, NULL, "{\"Image\":\"x\"}",
			   "name=box"))
		   ->status,
	   201);
	wait_for(ask(1, OP_NETWORK_CONNECT, "own", "{\"Container\":\"box\"}",
		     NULL));
	EQ(plugs(1), 1);
}

T(a_container_is_connected_while_it_exists)
{
	begin_container();
	wait_for(ask(1, OP_NETWORK_DISCONNECT, "own", "{\"Container\":\"box\"}",
		     NULL));
	EQ(plugs(1), 0);
	hosts_end();
}

T(a_connection_that_fails_undoes_no_earlier_one)
{
	struct answer *a;

	begin_container();
	down(0);
	a = wait_answer(begin_ask(1, OP_NETWORK_CONNECT, "own",
				  "{\"Container\":\"box\"}", NULL));
	EQ(a->status, 504);
	/* Nor does the worker say that there is no such network. */
	a = wait_answer(begin_ask(1, OP_NETWORK_INSPECT, "own", NULL, NULL));
	EQ(a->status, 504);
	up(0);
	pass(30000);
	EQ(plugs(1), 1);
	hosts_end();
}

T(a_long_answer_reaches_a_worker_whole)
{
	static char body[200000];
	struct answer *a;

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	for (int i = 0; i < 8; i++) {
		int len = snprintf(body, sizeof(body),
				   "{\"Name\":\"n%d\",\"Labels\":{\"a\":\"", i);

		memset(body + len, 'x', sizeof(body) - 50 - (size_t)len);
		strcpy(body + sizeof(body) - 50, "\"}}");
		EQ(wait_answer(ask(1, OP_NETWORK_CREATE, NULL, body, NULL))
			   ->status,
		   201);
	}
	a = wait_answer(ask(1, OP_NETWORK_LIST, NULL, NULL, NULL));
	EQ(a->status, 200);
	OK(a->body.len > 8 * 199000);
	EQ(a->body.p[a->body.len - 2], ']');
	hosts_end();
}
