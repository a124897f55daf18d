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
	struct err e = { 0 };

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
	struct err e = { 0 };

	put_node(s, "a", "0.2.0", ROLE_MANAGER);
	put_node(s, "b", "0.1.0", ROLE_WORKER);
	down->head.id = "c";
	down->status.state = NODE_DOWN;
	state_load(s, down);
	EQ(upgrade_check_spec(s, NULL, &spec, &e), 0);
	c.secrets.v = &ref;
	c.secrets.count = 1;
	EQ(upgrade_check_spec(s, NULL, &spec, &e), -11);
	EQ_STR(e.msg, "this needs swarm 0.2.0 on all nodes: first upgrade b");
	/* It has joined later, and the service is only scaled. */
	EQ(upgrade_check_spec(s, &spec, &spec, &e), 0);
	state_free(s);
}

T(an_old_node_becomes_no_manager)
{
	struct err e = { 0 };

	EQ(upgrade_check_manager(0, "0.1.0", "old", &e), 0);
	EQ(upgrade_check_manager(RELEASE_0_2, "0.2.0", "new", &e), 0);
	EQ(upgrade_check_manager(RELEASE_0_3, "0.10.0", "new", &e), 0);
	/* Release 0.1.0 joins without saying its version. */
	EQ(upgrade_check_manager(RELEASE_0_2, NULL, "this node", &e), -1);
	EQ(upgrade_check_manager(RELEASE_0_3, "0.2.0", "old", &e), -1);
	EQ_STR(e.msg, "a manager of this swarm needs swarm 0.3.0 or later: "
		      "first upgrade old");
}

#define TASK(text) "{\"TaskTemplate\":{" text "}}"
#define CONTAINER(text) TASK("\"ContainerSpec\":{" text "}")
#define VOLUME(text) CONTAINER("\"Mounts\":[{\"VolumeOptions\":{" text "}}]")
#define PRIVATE "{\"EndpointSpec\":{\"Ports\":[{\"HostIP\":\"127.0.0.1\"}]}}"

T(a_service_needs_the_release_that_obeys_its_settings)
{
	static const struct {
		const char *spec;
		enum swarm_release needs;
	} rows[] = {
		{ CONTAINER("\"Image\":\"x\""), RELEASE_0_1 },
		{ CONTAINER("\"Privileges\":{\"CredentialSpec\":null}"),
		  RELEASE_0_1 },
		{ CONTAINER("\"Privileges\":{\"NoNewPrivileges\":true}"),
		  RELEASE_0_2 },
		{ VOLUME("\"DriverConfig\":{\"Name\":\"local\"}"),
		  RELEASE_0_1 },
		{ VOLUME("\"DriverConfig\":{\"Options\":{\"type\":\"nfs\"}}"),
		  RELEASE_0_2 },
		{ VOLUME("\"Subpath\":\"a\""), RELEASE_0_2 },
		{ TASK("\"LogDriver\":{\"Name\":\"none\"}"), RELEASE_0_1 },
		{ TASK("\"LogDriver\":{\"Name\":\"gelf\"}"), RELEASE_0_2 },
		{ "{\"UpdateConfig\":{\"Parallelism\":2}}", RELEASE_0_1 },
		{ "{\"UpdateConfig\":{\"FailureAction\":\"rollback\"}}",
		  RELEASE_0_2 },
		{ "{\"Mode\":{\"GlobalJob\":{}}}", RELEASE_0_2 },
		{ PRIVATE, RELEASE_0_3 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct service *s = object_new(OBJECT_SERVICE);
		struct err e;

		T_ROW(rows[i].spec);
		EQ(model_json_read(&service_spec_type, rows[i].spec,
				   strlen(rows[i].spec), object_arena(s),
				   &s->spec, &e),
		   0);
		EQ(upgrade_needs(s), rows[i].needs);
		object_unref(s);
	}
}

T(an_old_leader_gets_no_request_that_it_would_carry_out_in_part)
{

	static const struct {
		struct request r;
		enum swarm_release needs;
	} rows[] = {
		{ { .op = OP_SERVICE_CREATE, .body = "{}" }, RELEASE_0_1 },
		{ { .op = OP_SERVICE_CREATE, .body = PRIVATE }, RELEASE_0_3 },
		{ { .op = OP_SERVICE_UPDATE, .registry_auth = "e30=" },
		  RELEASE_0_1 },
		{ { .op = OP_SERVICE_UPDATE,
		    .registry_auth = "eyJ1c2VybmFtZSI6ImEifQ==" },
		  RELEASE_0_2 },
		{ { .op = OP_SERVICE_REBALANCE, .params.dry_run = true },
		  RELEASE_0_2 },
		{ { .op = OP_NODE_UPDATE, .params.keep_volumes = YES },
		  RELEASE_0_3 },
		{ { .op = OP_STACK_DEPLOY }, RELEASE_0_2 },
		{ { .op = OP_STACK_ROLLBACK, .params.dry_run = true },
		  RELEASE_0_3 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct request r = rows[i].r;
		struct err e;

		r.body_len = r.body != NULL ? strlen(r.body) : 0;
		for (enum swarm_release at = RELEASE_0_1; at <= RELEASE_THIS;
		     at++)
			EQ(upgrade_check_leader(&r, at, "a", &e) == 0,
			   at >= rows[i].needs);
	}
}
