/* rights_test.c - the table of rights, and the review of a deployer's changes.
 * test/host/cases/team tries each operation and field through sshd. */
#include "core/api/rights/rights.h"

#include <string.h>

#include "core/api/problems/problems.h"
#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/protocol/action.h"
#include "core/protocol/stack.h"
#include "test/unit/core/api/world.h"

#define USER                                                                   \
	"{\"Spec\":{\"Name\":\"ci\",\"Role\":\"deployer\",\"Stacks\":"         \
	"[\"shop\"]},\"Keys\":\"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAGfidlv0" \
	"h1UraScHO1lUHA4C6rBY0OKK3RsoEKRD2wO\"}"
#define HOST_PATH                                                              \
	",\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"/\",\"Target\":\"/h\"}]"

T(each_change_is_audited_and_not_for_viewers)
{
	for (enum op op = 1; op < OP_END; op++) {
		const struct op_row *row = op_row(op);
		/* These follow an audited request, or change nothing. */
		const bool is_part =
			op == OP_EXEC_START || op == OP_EXEC_RESIZE ||
			op == OP_CONTAINER_RESIZE || op == OP_CONTAINER_WAIT ||
			op == OP_BUILD_PRUNE || op == OP_FOLDER_COMPARE;

		if (row->routes[0] == NULL ||
		    row->changes == OP_CHANGES_NOTHING)
			continue;
		T_ROW(row->routes[0]);
		OK(op_least_role(op) >= USER_DEPLOYER);
		OK(op_is_audited(op) != is_part);
	}
	EQ(op_least_role(OP_END), USER_ADMIN);
}

static const char *
spec_of(struct world *w, const char *stack, const char *more)
{
	return arena_printf(
		&w->arena,
		"{\"Name\":\"%s_web\",\"Labels\":{\"" STACK_LABEL "\":\"%s\"},"
		"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"%s}}}",
		stack, stack, more);
}

static void
open_with_user(struct world *w, const char *more)
{
	world_init(w);
	EQ(ask(w, "POST", "/services/create", spec_of(w, "shop", more)), 201);
	EQ(ask(w, "POST", "/services/create", spec_of(w, "bank", "")), 201);
	EQ(ask(w, "POST", "/users/create", USER), 201);
	w->user_id = arena_strdup(&w->arena, w->id);
}

T(a_deployer_changes_only_listed_fields_of_its_stack)
{
	struct world w;

	open_with_user(&w, "");
	EQ(update(&w, "shop_web", "",
		  spec_of(&w, "shop", ",\"Env\":[\"A=1\"]")),
	   200);
	EQ(update(&w, "shop_web", "", spec_of(&w, "shop", HOST_PATH)), 403);
	OK(strstr(answer(&w), "may not change Mounts[/h]") != NULL);
	EQ(update(&w, "bank_web", "",
		  spec_of(&w, "bank", ",\"Env\":[\"A=1\"]")),
	   403);
	OK(strstr(answer(&w), "outside of the stacks of ci") != NULL);
	EQ(ask(&w, "DELETE", "/services/shop_web", NULL), 403);
	EQ(world_service(&w, "shop_web")->spec.task.container->mounts.count, 0);
	world_close(&w);
}

T(a_service_with_a_path_of_the_host_needs_trust)
{
	struct world w;

	open_with_user(&w, HOST_PATH);
	EQ(update(&w, "shop_web", "",
		  spec_of(&w, "shop", HOST_PATH ",\"Args\":[\"sh\"]")),
	   403);
	OK(strstr(answer(&w), "--trust-add shop_web") != NULL);
	world_close(&w);
}

T(a_rollback_does_not_bring_back_what_an_admin_has_removed)
{
	struct world w;
	const char *user_id;

	open_with_user(&w, HOST_PATH);
	user_id = w.user_id;
	w.user_id = NULL;
	EQ(update(&w, "shop_web", "", spec_of(&w, "shop", "")), 200);
	w.user_id = user_id;
	EQ(update(&w, "shop_web", "&rollback=previous", "{}"), 403);
	w.user_id = NULL;
	EQ(ask(&w, "DELETE", "/users/ci", NULL), 200);
	w.user_id = user_id;
	EQ(ask(&w, "GET", "/services", NULL), 401);
	world_close(&w);
}

static int
reserve_gb(struct world *w, const char *stack, long long gb)
{
	return update(w, arena_printf(&w->arena, "%s_web", stack), "",
		      spec_of(w, stack,
			      arena_printf(&w->arena,
					   "},\"Resources\":{\"Reservations\":{"
					   "\"MemoryBytes\":%lld}",
					   gb << 30)));
}

/* The host has 8 GB. */
T(a_deployer_leaves_a_quarter_of_the_hosts_that_are_up)
{
	struct node_object *n;
	struct tx tx = { 0 };
	const char *user_id;
	struct world w;

	open_with_user(&w, "");
	user_id = w.user_id;
	w.user_id = NULL;
	EQ(reserve_gb(&w, "bank", 2), 200);
	w.user_id = user_id;
	EQ(reserve_gb(&w, "shop", 5), 403);
	EQ(reserve_gb(&w, "shop", 4), 200);
	n = object_clone(state_get(w.state, OBJECT_NODE, WORLD_NODE));
	n->status.state = NODE_DOWN;
	tx_put(&tx, n, TX_ANY);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(reserve_gb(&w, "shop", 3), 200);
	EQ(reserve_gb(&w, "shop", 4), 403);
	world_close(&w);
}

T(a_viewer_sees_every_field_of_a_problem)
{
	for (uint32_t i = 0; i < problem_type.field_count; i++) {
		T_ROW(problem_type.fields[i].name);
		OK(strstr(sight_of_problems.fields,
			  problem_type.fields[i].name) != NULL);
	}
}
