/* network_test.c - from the leader's tables to the facts that each node wants
 * in its kernel, and what waits for the kernel. */
#include "test/unit/core/node/asks.h"

#define WEB                                                                    \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"               \
	"{\"Image\":\"x\"}},\"Mode\":{\"Replicated\":{\"Replicas\":1}},"       \
	"\"EndpointSpec\":{\"Ports\":[{\"Protocol\":\"tcp\","                  \
	"\"TargetPort\":80,\"PublishedPort\":8080}]}}"

static size_t
facts_of(size_t i, enum fact_kind kind)
{
	size_t count = 0;

	for (size_t k = 0; k < hosts[i].fact_count; k++)
		count += hosts[i].facts[k].key.kind == kind;
	return count;
}

static void
cluster(size_t count)
{
	hosts_begin(count);
	init(0);
	for (size_t i = 1; i < count; i++)
		EQ(join(i, 0, false)->status, 200);
	pass(1000);
}

static void
create(void)
{
	EQ(ask(0, OP_SERVICE_CREATE, NULL, WEB, NULL)->status, 201);
	pass(2000);
}

static size_t
starts(void)
{
	return (size_t)(hosts[0].orders[RUNNER_START] +
			hosts[1].orders[RUNNER_START]);
}

/* Returns the host that runs the only task. */
static size_t
at(void)
{
	return hosts[0].orders[RUNNER_START] > 0 ? 0 : 1;
}

T(every_node_serves_a_published_port)
{
	cluster(2);
	create();
	EQ(starts(), 1);
	for (size_t i = 0; i < 2; i++) {
		EQ(facts_of(i, FACT_SPACE), 1);
		EQ(facts_of(i, FACT_SERVICE), 1);
		EQ(facts_of(i, FACT_BACKEND), 1);
		EQ(facts_of(i, FACT_TASK), i == at());
		EQ(facts_of(i, FACT_RESOLVER), i == at());
		EQ(facts_of(i, FACT_PEER), i == at() ? 1 : 2);
		OK(hosts[i].port_sets > 0);
	}
	hosts_end();
}

static void
remove_worker(bool away)
{
	char id[ID_LEN + 1];

	cluster(2);
	create();
	EQ(facts_of(1, FACT_SPACE), 1);
	pass(10000);
	snprintf(id, sizeof(id), "%s", hosts[1].node->node_id);
	if (away)
		down(1);
	EQ(ask(0, OP_NODE_REMOVE, id, NULL, "force=true")->status, 200);
	if (away)
		up(1);
	pass(20000);
	OK(hosts[1].network_orders > 0);
	EQ(hosts[1].fact_count, 0);
	EQ(facts_of(0, FACT_TASK), 1);
	hosts_end();
}

T(a_removed_node_removes_its_networks)
{
	remove_worker(false);
}

T(a_node_removed_while_down_does_so_at_its_start)
{
	remove_worker(true);
}

T(a_task_starts_once_its_kernel_is_ready)
{
	cluster(2);
	hosts[0].network_holds = hosts[1].network_holds = true;
	create();
	EQ(hosts[0].orders[RUNNER_PREPARE] + hosts[1].orders[RUNNER_PREPARE],
	   1);
	pass(20000);
	EQ(starts(), 0);
	for (size_t i = 0; i < 2; i++) {
		struct network_progress progress = {
			.generation = hosts[i].network_generation
		};

		give(&hosts[i], &(struct event){ .type = EVENT_NETWORK,
						 .network = &progress });
	}
	settle();
	pass(100);
	EQ(starts(), 1);
	hosts_end();
}

static void
remove_web(void)
{
	EQ(ask(0, OP_SERVICE_REMOVE, "web", NULL, NULL)->status, 200);
}

static int
stops(void)
{
	return hosts[at()].orders[RUNNER_STOP];
}

T(a_task_is_stopped_once_no_node_sends_it_connections)
{
	cluster(2);
	create();
	remove_web();
	pass(300);
	EQ(stops(), 1);
	hosts_end();
}

T(a_slow_kernel_delays_a_stop_by_two_seconds)
{
	cluster(2);
	create();
	hosts[1 - at()].network_holds = true;
	remove_web();
	pass(1800);
	EQ(stops(), 0);
	pass(400);
	EQ(stops(), 1);
	hosts_end();
}

T(without_managers_a_restart_leaves_the_kernel_unchanged)
{
	cluster(2);
	create();
	down(0);
	down(1);
	up(1);
	pass(5000);
	EQ(hosts[1].network_orders, 0);
	EQ(hosts[1].port_sets, 0);
	up(0);
	pass(10000);
	OK(hosts[1].network_orders > 0);
	EQ(facts_of(1, FACT_SERVICE), 1);
	OK(hosts[1].port_sets > 0);
	hosts_end();
}

T(the_view_is_kept_when_the_managers_are_lost)
{
	cluster(2);
	create();
	down(0);
	pass(60000);
	EQ(facts_of(1, FACT_SPACE), 1);
	EQ(facts_of(1, FACT_SERVICE), 1);
	hosts_end();
}

T(a_node_that_leaves_removes_all_networks)
{
	uint64_t generation;

	cluster(1);
	create();
	OK(hosts[0].fact_count > 0);
	generation = hosts[0].network_generation;
	ask(0, OP_SWARM_LEAVE, NULL, NULL, "force=1");
	pass(3000);
	EQ(hosts[0].wipes, 1);
	EQ(hosts[0].fact_count, 0);
	OK(hosts[0].network_wiped > generation); /* before the wipe */
	/* in another cluster, generations continue to increase */
	EQ(init(0)->status, 200);
	pass(1000);
	create();
	OK(hosts[0].fact_count > 0);
	EQ(starts(), 2);
	hosts_end();
}
