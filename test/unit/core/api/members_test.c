/* members_test.c - managers: shown, promoted, demoted and removed. */
#include "test/unit/core/api/world.h"

#define OTHER "node00000000000000000000b"
#define THIRD "node00000000000000000000c"

static void
add_node(struct world *w, const char *id, int role, uint64_t raft_id)
{
	struct node_object *o = object_new(OBJECT_NODE);
	struct tx tx = { .wall_ns = WORLD_TIME };

	o->head.id = arena_strdup(object_arena(o), id);
	o->spec.role = o->role = role;
	o->spec.availability = NODE_ACTIVE;
	o->status.state = NODE_DOWN;
	o->raft_id = raft_id;
	o->manager_addr = raft_id != 0 ? "10.0.0.2:2377" : NULL;
	tx_put(&tx, o, TX_ABSENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static int
set_role(struct world *w, const char *id, const char *role)
{
	const struct node_object *o = state_get(w->state, OBJECT_NODE, id);
	char path[128], body[128];

	snprintf(path, sizeof(path), "/nodes/%s/update?version=%llu", id,
		 (unsigned long long)o->head.version.index);
	snprintf(body, sizeof(body),
		 "{\"Role\":\"%s\",\"Availability\":\"active\"}", role);
	return ask(w, "POST", path, body);
}

T(a_manager_is_shown_as_the_leader_sees_it)
{
	static const struct control_member members[] = {
		{ WORLD_NODE, true, REACH_REACHABLE, true, 1, 2, 2 },
		{ OTHER, false, REACH_UNREACHABLE, true, 1, 2, 2 },
	};
	struct world w;

	world_init(&w);
	add_node(&w, OTHER, ROLE_MANAGER, 9);
	add_node(&w, THIRD, ROLE_MANAGER, 0); /* not a raft member yet */
	w.env.members = members;
	w.env.member_count = 2;
	EQ(ask(&w, "GET", "/nodes/" WORLD_NODE, NULL), 200);
	OK(strstr(answer(&w), "\"ManagerStatus\":{\"Leader\":true,"
			      "\"Reachability\":\"reachable\",") != NULL);
	EQ(ask(&w, "GET", "/nodes/" OTHER, NULL), 200);
	OK(strstr(answer(&w), "\"Reachability\":\"unreachable\","
			      "\"Addr\":\"10.0.0.2:2377\"") != NULL);
	EQ(ask(&w, "GET", "/nodes/" THIRD, NULL), 200);
	OK(strstr(answer(&w), "ManagerStatus") == NULL);
	world_close(&w);
}

T(a_demotion_that_loses_the_quorum_is_refused_with_the_numbers)
{
	static const struct control_member members[] = {
		{ WORLD_NODE, true, REACH_REACHABLE, false, 1, 3, 2 },
		{ OTHER, false, REACH_REACHABLE, false, 1, 3, 2 },
		{ THIRD, false, REACH_UNREACHABLE, true, 2, 3, 2 },
	};
	struct world w;

	world_init(&w);
	EQ(set_role(&w, WORLD_NODE, "worker"), 400);
	OK(strstr(answer(&w), "attempting to demote the last manager") != NULL);
	add_node(&w, OTHER, ROLE_MANAGER, 9);
	add_node(&w, THIRD, ROLE_MANAGER, 11);
	w.env.members = members;
	w.env.member_count = 3;
	EQ(set_role(&w, OTHER, "worker"), 400);
	OK(strstr(answer(&w),
		  "demoting node " OTHER " would leave 1 of 3 managers "
		  "reachable, and it takes 2 to agree") != NULL);
	EQ(set_role(&w, THIRD, "worker"), 200);
	world_close(&w);
}

/* Each alone is allowed; both together would leave no manager. */
T(of_two_demotions_at_once_one_is_refused)
{
	static const char *const ids[] = { WORLD_NODE, OTHER, THIRD };
	const char *body = "{\"Role\":\"worker\",\"Availability\":\"active\"}";
	struct control_reply decided;

	for (int i = 0; i < 6; i++) {
		int one = i / 2, two = (one + 1 + i % 2) % 3;
		const struct node_object *o;
		struct request r = { .op = OP_NODE_UPDATE };
		struct world w;

		world_init(&w);
		add_node(&w, OTHER, ROLE_MANAGER, 9);
		add_node(&w, THIRD, ROLE_MANAGER, 10);
		w.env.members = NULL;
		w.env.member_count = 0;
		o = state_get(w.state, OBJECT_NODE, ids[one]);
		r.target = ids[one];
		r.params.version =
			(struct opt_u64){ true, o->head.version.index };
		r.body = body;
		r.body_len = strlen(body);
		decided = (struct control_reply){ 0 };
		control_request(&w.env, &r, &decided);
		OK(decided.propose);
		EQ(set_role(&w, ids[two], "worker"), 200);
		world_apply(&w, &decided.tx);
		EQ(w.reply.status, 500);
		OK(strstr(answer(&w), "out of sequence") != NULL);
		control_reply_fini(&decided);
		world_close(&w);
	}
}

/* Managers update a node's status at any time. */
T(a_status_change_does_not_invalidate_the_version_of_an_update)
{
	const char *path;
	struct node_object *o;
	struct tx tx = { 0 };
	struct world w;

	world_init(&w);
	add_node(&w, OTHER, ROLE_WORKER, 0);
	o = object_clone(state_get(w.state, OBJECT_NODE, OTHER));
	path = arena_printf(&w.arena, "/nodes/" OTHER "/update?version=%llu",
			    (unsigned long long)o->head.version.index);
	o->status.state = NODE_DOWN;
	tx_put(&tx, o, o->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(ask(&w, "POST", path,
	       "{\"Role\":\"worker\",\"Availability\":\"drain\"}"),
	   200);
	EQ(ask(&w, "POST", path,
	       "{\"Role\":\"worker\",\"Availability\":\"active\"}"),
	   500);
	world_close(&w);
}

T(there_are_at_most_seven_managers)
{
	struct world w;

	world_init(&w);
	for (int i = 0; i < 6; i++) {
		char id[32];

		snprintf(id, sizeof(id), "node00000000000000000001%d", i);
		add_node(&w, id, ROLE_MANAGER, 100 + (uint64_t)i);
	}
	add_node(&w, OTHER, ROLE_WORKER, 0);
	EQ(set_role(&w, OTHER, "manager"), 400);
	OK(strstr(answer(&w), "the swarm already has 7 managers") != NULL);
	EQ(set_role(&w, "node000000000000000000010", "worker"), 200);
	EQ(set_role(&w, OTHER, "manager"), 200);
	world_close(&w);
}

T(a_raft_member_cannot_be_removed)
{
	struct world w;

	world_init(&w);
	add_node(&w, OTHER, ROLE_WORKER,
		 9); /* demoted, but still a raft member */
	EQ(ask(&w, "DELETE", "/nodes/" OTHER "?force=1", NULL), 400);
	OK(strstr(answer(&w), "It must be demoted to worker before removal") !=
	   NULL);
	add_node(&w, THIRD, ROLE_WORKER, 0);
	EQ(ask(&w, "DELETE", "/nodes/" THIRD, NULL), 200);
	OK(state_get(w.state, OBJECT_NODE, THIRD) == NULL);
	EQ(state_cluster(w.state)->removed.count, 1);
	EQ_STR(state_cluster(w.state)->removed.v[0].node_id, THIRD);
	world_close(&w);
}

static void
add_container(struct world *w)
{
	struct node_object *n =
		object_clone(state_get(w->state, OBJECT_NODE, OTHER));
	struct task *t = object_new(OBJECT_TASK);
	struct tx tx = { .wall_ns = WORLD_TIME };

	n->status.state = NODE_READY;
	t->head.id = "task00000000000000000000a";
	t->name = "notes";
	t->node_id = OTHER;
	t->desired_state = t->status.state = TASK_RUNNING;
	t->standalone = arena_alloc(object_arena(t), sizeof(*t->standalone));
	tx_put(&tx, n, TX_ANY);
	tx_put(&tx, t, TX_ABSENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

T(a_removal_says_what_becomes_of_containers_without_a_service)
{
	struct world w;

	world_init(&w);
	add_node(&w, OTHER, ROLE_WORKER, 0);
	add_container(&w);
	EQ(ask(&w, "DELETE", "/nodes/" OTHER, NULL), 400);
	OK(strstr(answer(&w), "notes; their files stay") != NULL);
	EQ(ask(&w, "DELETE", "/nodes/" OTHER "?force=1", NULL), 200);
	OK(strstr(answer(&w), "notes; their files stay") != NULL);
	world_close(&w);
}
