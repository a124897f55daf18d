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
	OK(says(a, "is full: the change waits"));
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
	force_new_cluster_on_a_full_disk(false, "is full: the change waits");
}

T(forcing_a_new_cluster_on_a_full_disk_is_refused)
{
	force_new_cluster_on_a_full_disk(true,
					 "is full: nothing can be changed");
}
