/* refused_test.c - releases that are not adjacent are refused, and stores are
 * marked for the previous release. */
#include <errno.h>

#include "core/model/rollout.h"
#include "test/unit/core/node/asks.h"

#define TOO_OLD                                                                \
	"has swarm 0.6.0, which does not work with swarm 0.8.0: first "        \
	"upgrade to 0.7.0"
#define MARK(version) "that-needs-swarm-" version

static void
restart_as(size_t i, const char *version)
{
	struct stored stored;
	struct node_config c;

	down(i);
	c = config_of(&hosts[i], &stored);
	c.version = version;
	up_with(i, &c);
}

static bool
has_row(size_t i, const char *key)
{
	for (size_t k = 0; k < hosts[i].disk.row_count; k++)
		if (strcmp(hosts[i].disk.rows[k].key, key) == 0)
			return true;
	return false;
}

T(only_adjacent_releases_pass)
{
	static const char *const fine[] = { "0.7.0",  "0.7.12", "0.8.0-rc1",
					    "0.9.3",  "1.0.0",	"",
					    "swarm?", NULL };
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(fine); i++)
		EQ(release_require_adjacent("h", fine[i], &e), 0);
	EQ(release_require_adjacent("h", "0.6.0\n\033[2J", &e),
	   -EPROTONOSUPPORT);
	EQ_STR(e.msg, "h " TOO_OLD);
	EQ(release_require_adjacent("h", "0.10.0", &e), -EPROTONOSUPPORT);
	EQ_STR(e.msg, "h has swarm 0.10.0, which does not work with swarm "
		      "0.8.0: first upgrade to 0.9.0");
}

T(an_older_worker_cannot_join)
{
	struct answer *a;

	hosts_begin(2);
	init(0);
	restart_as(1, "0.6.0");
	a = join(1, 0, false);
	EQ(a->status, 500);
	OK(says(a, "this node " TOO_OLD));
	EQ(state_count(node_state(hosts[0].node), OBJECT_NODE), 1);
	restart_as(1, "0.7.0");
	EQ(join(1, 0, false)->status, 200);
	hosts_end();
}

T(a_refused_worker_is_a_problem_until_it_is_upgraded)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	restart_as(1, "0.6.0");
	pass(200000);
	EQ(node_at(0, 1)->status.state, NODE_DOWN);
	OK(says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL), TOO_OLD));
	restart_as(1, "0.10.0");
	pass(10000);
	OK(says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL),
		"first upgrade to 0.9.0"));
	restart_as(1, "0.7.0");
	pass(10000);
	EQ(node_at(0, 1)->status.state, NODE_READY);
	OK(!says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL), "first upgrade"));
	hosts_end();
}

T(a_worker_tells_why_it_refuses_its_manager)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(1000);
	restart_as(0, "0.6.0");
	pass(20000);
	OK(says(ask(1, OP_INFO, NULL, NULL, NULL),
		"the host at 10.0.0.1 " TOO_OLD));
	hosts_end();
}

T(a_refused_manager_does_not_count_for_the_quorum)
{
	hosts_begin(2);
	init(0);
	join(1, 0, true);
	pass(5000);
	restart_as(1, "0.6.0");
	pass(60000);
	OK(!node_is_leader(hosts[0].node) && !node_is_leader(hosts[1].node));
	OK(says(ask(0, OP_SWARM_PROBLEMS, NULL, NULL, NULL), TOO_OLD));
	hosts_end();
}

static int
check_stored(struct rollout r, struct err *e)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct batch_row row = { .table = OBJECT_ROLLOUT };

	model_pack(&rollout_type, &r, &packed);
	row.value = (void *)packed.p;
	row.len = packed.len;
	return node_check_stored(
		&(struct stored){ .rows = &row, .row_count = 1 }, "h", e);
}

T(a_manager_does_not_start_during_an_upgrade_from_an_older_release)
{
	struct rollout r = { .kind = ROLLOUT_UPGRADE, .from = "0.6.0" };
	struct err e;

	EQ(check_stored(r, &e), -EPROTONOSUPPORT);
	EQ_STR(e.msg, "h has an unfinished upgrade from swarm 0.6.0, which "
		      "does not work with swarm 0.8.0: first upgrade to 0.7.0, "
		      "and run \"swarm upgrade finish\"");
	r.is_finished = true;
	EQ(check_stored(r, &e), 0);
	r = (struct rollout){ .kind = ROLLOUT_REBOOT, .from = "0.6.0" };
	EQ(check_stored(r, &e), 0);
	r = (struct rollout){ .kind = ROLLOUT_UPGRADE, .from = "0.7.0" };
	EQ(check_stored(r, &e), 0);
}

T(an_older_mark_is_replaced_at_the_first_change_and_not_at_start)
{
	char key[] = MARK("0.3.0"), empty_map[] = "\x80";

	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(10000);
	OK(has_row(0, MARK("0.7.0")));
	down(0);
	disk_drop(&hosts[1].disk, TABLE_WORKER, TABLE_WORKER, MARK("0.7.0"));
	disk_put(&hosts[1].disk, &(struct batch_row){ TABLE_WORKER, key,
						      (void *)empty_map, 1 });
	restart_as(1, "0.8.0");
	pass(10000);
	OK(has_row(1, key) && !has_row(1, MARK("0.7.0")));
	OK(node_volume_is_protected(hosts[1].node, "data"));
	up(0);
	EQ(ask(0, OP_SERVICE_CREATE, NULL,
	       "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":"
	       "{\"Image\":\"img\"}},\"Mode\":{\"Global\":{}}}",
	       NULL)
		   ->status,
	   201);
	pass(30000);
	OK(!has_row(1, key) && has_row(1, MARK("0.7.0")));
	OK(!has_row(0, MARK("0.8.0")) && !has_row(1, MARK("0.8.0")));
	hosts_end();
}
