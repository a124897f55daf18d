/* full_test.c - a full disk: waiting clients are answered, and another manager
 * takes over if there is a majority. */
#include "test/unit/core/node/asks.h"

static void
fill(size_t i)
{
	hosts[i].disk_full = true;
	give(&hosts[i], &(struct event){ .type = EVENT_DISK_FULL });
	pass(10000);
}

static bool
leads(size_t i)
{
	return raft_role(hosts[i].node->raft) == RAFT_LEADER;
}

T(a_leader_with_a_full_disk_hands_over_to_a_majority)
{
	hosts_begin(3);
	init(0);
	join(1, 0, true);
	join(2, 0, true);
	pass(2000);
	OK(leads(0));
	fill(0);
	OK(!leads(0));
	OK(leads(1) || leads(2));
	hosts_end();
}

/* A candidate would get no majority, and then reads would fail, too. So the
 * leader stays. */
static void
stays(size_t managers)
{
	hosts_begin(managers);
	init(0);
	for (size_t i = 1; i < managers; i++)
		join(i, 0, true);
	pass(2000);
	if (managers > 2)
		down(2);
	pass(5000);
	fill(0);
	OK(leads(0));
	EQ(ask(0, OP_SERVICE_LIST, NULL, NULL, NULL)->status, 200);
	EQ(ask(1, OP_SERVICE_LIST, NULL, NULL, NULL)->status, 200);
	hosts_end();
}

T(one_of_two_managers_leads_with_a_full_disk)
{
	stays(2);
}

T(one_of_three_managers_does_so_if_another_is_down)
{
	stays(3);
}

/* The disk is found to be full when the node stores its identity. */
static void
joins_on_a_full_disk(bool manager)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	hosts[1].disk_full = true;
	a = join(1, 0, manager);
	EQ(a->status, 503);
	OK(says(a, "is full: the change is queued"));
	pass(100000);
	EQ(a->status, 503);
	OK(!is(1, "inactive"));
	hosts_end();
}

T(joining_as_a_worker_reports_a_full_disk)
{
	joins_on_a_full_disk(false);
}

T(joining_as_a_manager_reports_a_full_disk)
{
	joins_on_a_full_disk(true);
}

/* The other of two managers is lost. */
static void
force_new_cluster_on_a_full_disk(bool known, const char *answer)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	join(1, 0, true);
	pass(3000);
	down(1);
	pass(5000);
	hosts[0].disk_full = true;
	if (known)
		fill(0);
	a = ask(0, OP_SWARM_INIT, NULL, "{\"ForceNewCluster\":true}", NULL);
	EQ(a->status, 503);
	OK(says(a, answer));
	hosts_end();
}

T(forcing_a_new_cluster_reports_a_disk_that_gets_full)
{
	force_new_cluster_on_a_full_disk(false,
					 "is full: the change is queued");
}

T(forcing_a_new_cluster_on_a_full_disk_is_refused)
{
	force_new_cluster_on_a_full_disk(true,
					 "is full: nothing can be changed");
}

/* ---- only the store's reserve is left ------------------------------------ */

#define SERVICE(name, replicas, more)                                          \
	"{\"Name\":\"" name "\",\"TaskTemplate\":{\"ContainerSpec\":{"         \
	"\"Image\":\"img\"" more "}},\"Mode\":{\"Replicated\":{"               \
	"\"Replicas\":" #replicas "}}}"

static void
set_free(size_t i, uint64_t free_mb)
{
	const struct disk_space disk = { .total_bytes = 1000 << 20,
					 .used_bytes = (1000 - free_mb) << 20,
					 .free_bytes = free_mb << 20 };

	give(&hosts[i], &(struct event){ EVENT_DISK_USED, .disk = &disk });
	pass(500); /* less than a heartbeat's period */
}

static size_t
leader(void)
{
	for (size_t i = 0;; i++)
		if (hosts[i].node != NULL && leads(i))
			return i;
}

static struct task_span
tasks_on(size_t i)
{
	return state_tasks_of_node(node_state(hosts[leader()].node),
				   hosts[i].node->node_id);
}

static void
cluster_of(size_t managers, size_t workers)
{
	hosts_begin(managers + workers);
	init(0);
	for (size_t i = 1; i < managers + workers; i++)
		join(i, 0, i < managers);
	pass(3000);
}

static int
create(size_t at, const char *spec)
{
	int status = ask(at, OP_SERVICE_CREATE, NULL, spec, NULL)->status;

	pass(1000);
	return status;
}

T(a_full_node_gets_no_tasks_also_from_a_new_leader)
{
	cluster_of(3, 1);
	set_free(3, 50);
	EQ(node_at(1, 3)->status.disk, DISK_NEARLY_FULL);
	set_free(3, 0);
	EQ(node_at(1, 3)->status.disk, DISK_FULL);
	down(0);
	pass(10000);
	EQ(create(1, SERVICE("a", 6, "")), 201);
	EQ(tasks_on(3).count, 0);
	EQ(tasks_on(1).count + tasks_on(2).count, 6);
	set_free(3, 500);
	EQ(node_at(1, 3)->status.disk, DISK_FINE);
	EQ(create(1, SERVICE("b", 3, "")), 201);
	EQ(tasks_on(3).count, 1);
	hosts_end();
}

T(a_task_that_waits_for_space_says_so_and_then_starts)
{
	const struct task *t;

	cluster_of(1, 1);
	give(&hosts[1], &(struct event){ .type = EVENT_RESERVE_SHORT });
	pass(100);
	EQ(create(0, "{\"Name\":\"g\",\"TaskTemplate\":{\"ContainerSpec\":{"
		     "\"Image\":\"img\"}},\"Mode\":{\"Global\":{}}}"),
	   201);
	t = tasks_on(1).v[0];
	EQ(t->status.state, TASK_PENDING);
	OK(strstr(t->status.err, "is full") != NULL);
	give(&hosts[1], &(struct event){ .type = EVENT_RESERVE_WHOLE });
	pass(1000);
	OK(tasks_on(1).v[0]->status.state > TASK_PENDING);
	hosts_end();
}

T(the_leader_knows_the_free_bytes_of_a_node)
{
	const struct node_usage load = { .memory_bytes = 1 };
	struct node_usage got;

	cluster_of(1, 1);
	for (size_t i = 0; i < 2; i++) {
		give(&hosts[i], &(struct event){ EVENT_USAGE, .usage = &load });
		set_free(i, 300 + i);
		pass(6000);
		OK(controllers_usage_of(hosts[0].node->controllers,
					hosts[i].node->node_id, &got));
		EQ(got.disk.free_bytes, (300 + i) << 20);
		EQ(got.disk.total_bytes, 1000 << 20);
	}
	hosts_end();
}

static int
change(const char *spec)
{
	const struct service *s =
		state_at(node_state(hosts[0].node), OBJECT_SERVICE, 0);
	char query[64];

	snprintf(query, sizeof(query), "version=%llu",
		 (unsigned long long)s->head.version.index);
	return ask(0, OP_SERVICE_UPDATE, "a", spec, query)->status;
}

T(a_full_leader_accepts_only_what_adds_nothing)
{
	cluster_of(1, 0);
	EQ(create(0, SERVICE("a", 2, "")), 201);
	set_free(0, 0);
	EQ(create(0, SERVICE("b", 1, "")), 503);
	EQ(change(SERVICE("a", 3, "")), 503);
	EQ(change(SERVICE("a", 2, ",\"Dir\":\"/x\"")), 503);
	EQ(change(SERVICE("a", 1, "")), 200);
	EQ(set_role(0, 0, "manager")->status, 200);
	EQ(ask(0, OP_SERVICE_REMOVE, "a", NULL, NULL)->status, 200);
	set_free(0, 500);
	EQ(create(0, SERVICE("b", 1, "")), 201);
	hosts_end();
}

T(leadership_goes_to_a_manager_with_space_and_else_stays)
{
	size_t last;

	cluster_of(3, 0);
	EQ(create(0, SERVICE("a", 1, "")), 201);
	set_free(1, 0);
	set_free(0, 0);
	pass(1000);
	EQ(leader(), 2);
	set_free(2, 0);
	last = leader();
	for (int i = 0; i < 30; i++) {
		pass(1000);
		EQ(leader(), last);
	}
	EQ(ask(0, OP_SERVICE_REMOVE, "a", NULL, NULL)->status, 200);
	set_free(1, 500);
	pass(1000);
	EQ(leader(), 1);
	hosts_end();
}

/* A manager's reserve can be used up by the changes of others. */
T(a_store_that_cannot_write_does_not_keep_a_container_running)
{
	const struct task *t;
	const char *id;

	cluster_of(1, 1);
	EQ(create(0, SERVICE("a", 2, "")), 201);
	t = object_ref(tasks_on(1).v[0]);
	OK(agent_container(hosts[1].node->agent, t->head.id, &id) != NULL);
	fill(1);
	EQ(ask(0, OP_SERVICE_REMOVE, "a", NULL, NULL)->status, 200);
	pass(20000);
	OK(agent_is_empty(hosts[1].node->agent));
	object_unref(t);
	hosts_end();
}
