/* claim_test.c - hosts that are cloned, moved, or reverted to a snapshot. */
#include "test/unit/core/node/asks.h"

enum { LEADER, FOLLOWER, THIRD, WORKER, COPY };

/* The number of managers, and the host that is copied. */
static const struct scene {
	size_t managers, of;
} scenes[] = { { 1, WORKER },
	       { 1, LEADER },
	       { 3, WORKER },
	       { 3, FOLLOWER },
	       { 3, LEADER } };

static void
copy_disk(size_t from, size_t to)
{
	const struct disk *d = &hosts[from].disk;

	disk_erase(&hosts[to].disk);
	disk_write(&hosts[to].disk,
		   &(struct batch){ .hard_dirty = true,
				    .hard = d->hard,
				    .applied = d->applied,
				    .entries = d->entries,
				    .entry_count = d->entry_count,
				    .rows = d->rows,
				    .row_count = d->row_count });
}

static void
create(const char *name)
{
	char body[256];

	snprintf(body, sizeof(body),
		 "{\"Name\":\"%s\",\"Mode\":{\"Global\":{}},\"TaskTemplate\":"
		 "{\"ContainerSpec\":{\"Image\":\"localhost/a\"}}}",
		 name);
	EQ(ask(LEADER, OP_SERVICE_CREATE, NULL, body, NULL)->status, 201);
	pass(3000);
}

/* COPY is off, and has the disk of s->of, which runs a task. */
static void
begin(const struct scene *s)
{
	hosts_gossip = true;
	hosts_begin(COPY + 1);
	init(LEADER);
	for (size_t i = FOLLOWER; i <= WORKER; i++) {
		join(i, LEADER, i < s->managers);
		pass(3000);
	}
	create("a");
	EQ(hosts[s->of].orders[RUNNER_START], 1);
	down(COPY);
	copy_disk(s->of, COPY);
}

static bool
is_clone(size_t i)
{
	return says(ask(i, OP_INFO, NULL, NULL, NULL), "is a clone of");
}

static bool
is_problem(void)
{
	struct answer *a = ask(LEADER, OP_SWARM_PROBLEMS, NULL, NULL, NULL);

	EQ(a->status, 200);
	return says(a, "host-cloned");
}

static void
is_the_node(size_t i)
{
	const size_t at =
		hosts[LEADER].node != NULL && !is_clone(LEADER) ? LEADER : i;

	OK(!is_clone(i));
	OK(session_is_open(hosts[i].node));
	EQ(node_at(at, i)->status.state, NODE_READY);
	EQ_STR(node_at(at, i)->status.addr, hosts[i].ip);
}

T(a_clone_changes_nothing_until_it_joins_as_a_new_node)
{
	for (size_t i = 0; i < ARRAY_LEN(scenes); i++) {
		const size_t of = scenes[i].of;
		uint64_t session, applied;

		begin(&scenes[i]);
		session = session_id(hosts[of].node);
		applied = hosts[LEADER].disk.applied;
		for (int boot = 0; boot < 2; boot++) {
			if (boot > 0)
				down(COPY);
			buf_clear(&hosts[COPY].said);
			up(COPY);
			pass(100);
			OK(is_clone(COPY) && is_problem());
			OK(strstr(buf_cstr(&hosts[COPY].said), "swarm leave") !=
			   NULL);
			pass(2 * RIVALS_FORGET_MS);
			OK(is_problem());
		}
		EQ(ask(COPY, OP_SWARM_LEAVE, NULL, NULL, NULL)->status, 200);
		pass(RIVALS_FORGET_MS);
		OK(!is_problem());
		EQ(hosts[COPY].orders[RUNNER_START], 0);
		OK(session_id(hosts[of].node) == session);
		OK(hosts[LEADER].disk.applied == applied);
		join(COPY, LEADER, false);
		pass(3000);
		is_the_node(COPY);
		is_the_node(of);
		hosts_end();
	}
}

T(the_original_returns_and_takes_its_node_back)
{
	for (size_t i = 0; i < ARRAY_LEN(scenes); i++) {
		begin(&scenes[i]);
		down(scenes[i].of);
		up(COPY);
		pass(30000);
		is_the_node(COPY);
		up(scenes[i].of);
		pass(30000);
		OK(is_clone(COPY) && is_problem());
		OK(agent_is_empty(hosts[COPY].node->agent));
		for (size_t k = LEADER; k <= WORKER; k++)
			is_the_node(k);
		hosts_end();
	}
}

T_LONG(a_host_that_moved_long_ago_keeps_its_node)
{
	begin(&scenes[0]);
	down(WORKER);
	up(COPY);
	pass(CLAIM_SETTLE_MS + 1000);
	up(WORKER);
	pass(1000);
	OK(is_clone(WORKER));
	is_the_node(COPY);
	hosts_end();
}

T(a_clone_takes_over_only_on_request_and_alone)
{
	for (size_t i = 0; i < ARRAY_LEN(scenes); i++) {
		const size_t via = scenes[i].managers > 1   ? THIRD
				   : scenes[i].of == LEADER ? COPY
							    : LEADER;
		char body[128];

		begin(&scenes[i]);
		snprintf(body, sizeof(body),
			 "{\"RemoteAddrs\":[\"%s\"],\"Rejoin\":true}",
			 hosts[via].ip);
		up(COPY);
		pass(1000);
		ask(COPY, OP_SWARM_JOIN, NULL, body, NULL);
		pass(1000);
		down(scenes[i].of);
		pass(30000);
		OK(is_clone(COPY));
		EQ(hosts[COPY].orders[RUNNER_START], 0);
		EQ(ask(COPY, OP_SWARM_JOIN, NULL, body, NULL)->status, 200);
		pass(30000);
		is_the_node(COPY);
		EQ(hosts[COPY].orders[RUNNER_START], 1);
		hosts_end();
	}
}

T(a_clone_that_leaves_before_its_verdict_signs_nobody_off)
{
	uint64_t session;

	begin(&scenes[0]);
	session = session_id(hosts[WORKER].node);
	hosts[COPY].cut = true;
	up(COPY);
	pass(CLAIM_QUIET_MS - 1);
	EQ(hosts[COPY].orders[RUNNER_START], 0);
	pass(10000);
	hosts[COPY].cut = false;
	ask(COPY, OP_SWARM_LEAVE, NULL, NULL, "force=1");
	pass(10000);
	OK(is(COPY, "inactive"));
	OK(session_id(hosts[WORKER].node) == session);
	hosts_end();
}

T(a_host_that_was_reverted_is_admitted_and_catches_up)
{
	for (size_t of = LEADER; of <= WORKER; of++) {
		begin(&(struct scene){ 3, of });
		create("b");
		down(of);
		copy_disk(COPY, of);
		up(of);
		pass(of == LEADER ? 5000 : 500);
		is_the_node(of);
		OK(!is_problem());
		for (size_t k = LEADER; k <= THIRD; k++)
			EQ(state_count(node_state(hosts[k].node),
				       OBJECT_SERVICE),
			   2);
		hosts_end();
	}
}
