/* upgrade_test.c - objects of new types wait for the upgrade of all managers.
 */
#include "core/manager/upgrade.h"

#include <string.h>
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

T(old_managers_are_named)
{
	struct state *s = state_new(1);
	struct err e = { "" };

	put_node(s, "a", "0.2.0", ROLE_MANAGER);
	put_node(s, "b", "0.1.0", ROLE_WORKER);
	put_node(s, "c", "0.10.0", ROLE_MANAGER);
	EQ(upgrade_check(s, OBJECT_REGISTRY, &e), 0);
	put_node(s, "d", "0.1.0", ROLE_MANAGER);
	put_node(s, "e", "", ROLE_MANAGER); /* has not reported yet */
	EQ(upgrade_check(s, OBJECT_REGISTRY, &e), -11);
	EQ_STR(e.msg, "this needs swarm 0.2.0 on all managers: first upgrade "
		      "d, e");
	EQ(upgrade_check(s, OBJECT_NETWORK, &e), 0);
	state_free(s);
}

T(new_fields_wait_for_all_nodes_that_are_up)
{
	struct state *s = state_new(1);
	struct content_ref ref = { .name = "a" };
	struct container_spec c = { .image = "x" };
	struct service_spec spec = { .task.container = &c };
	struct node_object *down = object_new(OBJECT_NODE);
	struct err e = { "" };

	put_node(s, "a", "0.2.0", ROLE_MANAGER);
	put_node(s, "b", "0.1.0", ROLE_WORKER);
	down->head.id = "c";
	down->status.state = NODE_DOWN;
	state_load(s, down);
	EQ(upgrade_check_spec(s, &spec, &e), 0);
	c.secrets.v = &ref;
	c.secrets.count = 1;
	EQ(upgrade_check_spec(s, &spec, &e), -11);
	EQ_STR(e.msg, "this needs swarm 0.2.0 on all nodes: first upgrade b");
	state_free(s);
}

T(an_old_node_becomes_no_manager_once_there_are_such_objects)
{
	struct registry_login *r = object_new(OBJECT_REGISTRY);
	struct state *s = state_new(1);
	struct err e = { "" };

	put_node(s, "old", "0.1.0", ROLE_WORKER);
	put_node(s, "new", "0.2.0", ROLE_WORKER);
	EQ(upgrade_check_manager(s, state_get(s, OBJECT_NODE, "old"), &e), 0);
	r->head.id = "r";
	r->host = "docker.io";
	state_load(s, r);
	EQ(upgrade_check_manager(s, state_get(s, OBJECT_NODE, "new"), &e), 0);
	EQ(upgrade_check_manager(s, state_get(s, OBJECT_NODE, "old"), &e), -1);
	OK(strstr(e.msg, "first upgrade old") != NULL);
	/* Release 0.1.0 joins without saying its version. */
	EQ(upgrade_check_version(s, NULL, "this node", &e), -1);
	EQ(upgrade_check_version(s, "0.2.0", "this node", &e), 0);
	state_free(s);
}
