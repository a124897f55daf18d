/* upgrade_test.c - new features wait for the upgrade of the nodes. */
#include "core/manager/upgrade.h"

#include <errno.h>

#include "test/t.h"

static void
put_node(struct state *s, const char *id, const char *version, int role)
{
	struct node_object *n = object_new(OBJECT_NODE);

	n->head.id = id;
	n->description.hostname = id;
	n->description.engine.version = version;
	n->spec.role = role;
	state_load(s, n);
}

T(the_gate_names_old_managers_and_old_workers_that_are_up)
{
	struct state *s = state_new(1);
	struct node_object *down = object_new(OBJECT_NODE);
	struct err e = { 0 };

	down->head.id = "down";
	down->status.state = NODE_DOWN;
	state_load(s, down);
	put_node(s, "a", "0.8.0", ROLE_MANAGER);
	put_node(s, "b", "0.10.0", ROLE_MANAGER);
	EQ(upgrade_check(s, RELEASE_0_8, &e), 0);
	put_node(s, "c", "0.7.0", ROLE_WORKER);
	EQ(upgrade_check(s, RELEASE_0_8, &e), -EAGAIN);
	OK(upgrade_allows(s, RELEASE_0_8));
	put_node(s, "d", "", ROLE_MANAGER); /* has not reported yet */
	OK(!upgrade_allows(s, RELEASE_0_8));
	EQ(upgrade_check(s, RELEASE_0_8, &e), -EAGAIN);
	EQ_STR(e.msg,
	       "this needs swarm 0.8.0 on all nodes: first upgrade c, d");
	state_free(s);
}

/* After releases were skipped, nodes have old versions until they report. */
T(old_features_have_no_gate)
{
	struct state *s = state_new(1);
	struct err e;

	put_node(s, "a", "0.1.0", ROLE_MANAGER);
	EQ(upgrade_check(s, 0, &e), 0);
	OK(upgrade_allows(s, RELEASE_PREVIOUS));
	state_free(s);
}

T(an_old_node_becomes_no_manager)
{
	struct err e = { 0 };

	EQ(upgrade_check_manager(RELEASE_0_7, "0.7.0", "old", &e), 0);
	EQ(upgrade_check_manager(RELEASE_0_8, "0.10.0", "new", &e), 0);
	EQ(upgrade_check_manager(RELEASE_0_8, "0.7.0", "old", &e), -EPERM);
	EQ_STR(e.msg, "a manager of this swarm needs swarm 0.8.0 or later: "
		      "first upgrade old");
}

T(a_leader_of_the_previous_release_gets_the_requests_that_it_knows)
{
	static const char spec[] =
		"{\"EndpointSpec\":{\"Ports\":[{\"HostIP\":\"127.0.0.1\"}]}}";
	const struct request r = { .op = OP_SERVICE_CREATE,
				   .body = spec,
				   .body_len = sizeof(spec) - 1 };
	struct err e;

	EQ(upgrade_check_leader(&r, RELEASE_PREVIOUS, "a", &e), 0);
}
