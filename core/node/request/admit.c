/* admit.c - gives core/api/rights this node's facts about a request. */
#include <errno.h>

#include "core/api/rights/rights.h"
#include "core/base/str.h"
#include "core/node/request/request.h"
#include "core/model/status.h"

static struct control_env
env_of(const struct node *n, struct now now)
{
	return (struct control_env){ .state = n->state,
				     .controllers = n->controllers,
				     .now = now,
				     .node_id = node_id(n) };
}

/* Without a leader, the user may have been removed. A request for the leader
 * can wait for an election, since the leader checks again. */
static bool
knows_users(const struct node *n, enum op op)
{
	return n->phase == NODE_MANAGER && !n->member.removed &&
	       (consensus_leader(n) != NULL ||
		(op_is_for_leader(op) && !n->journal.logged));
}

int
node_identify(const struct node *n, struct now now, struct request *r,
	      struct arena *a, struct err *e)
{
	const struct control_env env = env_of(n, now);
	int status;

	if (r->user_id == NULL)
		return 0;
	status = rights_identify(&env, r, e);
	r->login = arena_strdup(a, r->login);
	if (knows_users(n, r->op))
		return status;
	err_set(e, -EAGAIN,
		"this host cannot serve users right now, because it is not a "
		"manager or has no leader: try again, or use another manager");
	return 503;
}

/* The target becomes the container's ID, so that no later look-up, here or on
 * its node, can find another one. */
static const struct task *
pin_container(const struct node *n, struct request *r, struct arena *a)
{
	const char *id = NULL;
	const struct task *t = locate_container(n, r->target, &id);

	if (t == NULL || str_empty(id))
		return NULL;
	r->target = arena_strdup(a, id);
	return t;
}

int
node_admit(const struct node *n, struct request *r, bool has_image,
	   struct arena *a, struct err *e)
{
	const struct control_env env = env_of(n, n->now);
	struct rights_target target = { .has_image = has_image };

	if (op_row(r->op)->about == OP_ABOUT_CONTAINER)
		target.container = pin_container(n, r, a);
	return rights_admit(&env, r, op_is_for_leader(r->op) ? NULL : &target,
			    e);
}

bool
admit_on_leader(struct node *n, const struct request *r)
{
	const struct control_env env = env_of(n, n->now);
	struct request now = *r;
	struct err e;
	int status;

	if (r->user_id == NULL || !op_is_for_leader(r->op))
		return true;
	status = rights_identify(&env, &now, &e)
			 ?: rights_admit(&env, &now,
					 &(struct rights_target){ 0 }, &e);
	if (status != 0)
		effect_error(n, r->id, status, "%s", e.msg);
	return status == 0;
}

const char *
node_target_name(const struct node *n, const struct request *r,
		 const char *otherwise, struct arena *a)
{
	const struct task *t = NULL;
	const char *id;

	if (op_row(r->op)->about == OP_ABOUT_CONTAINER)
		t = locate_container(n, r->target, &id);
	if (t != NULL)
		return task_name(t, a);
	for (int type = OBJECT_NODE; n->state != NULL && type <= OBJECT_CONFIG;
	     type++) {
		const struct object *o =
			state_get(n->state, (enum object_type)type,
				  str_or(r->target, ""));

		if (o != NULL && object_traits(o->type)->name != NULL)
			return str_or(object_name(o, a), otherwise);
	}
	return otherwise;
}

bool
node_is_step_of_run(const struct node *n, const struct request *r)
{
	const struct task *t = NULL;
	const char *id;

	if (r->op == OP_CONTAINER_START || r->op == OP_CONTAINER_ATTACH)
		t = locate_container(n, r->target, &id);
	return t != NULL && task_is_one_off(t) &&
	       (r->op == OP_CONTAINER_START || t->status.state < TASK_RUNNING);
}
