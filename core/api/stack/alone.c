/*
 * alone.c - control_stack_check(): deploys a stack to a cluster that exists
 * only for the check. The managers' own code decides, so nothing is checked
 * twice in different ways.
 */
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/token.h"

#define NODE_ID "0000000000000000000000001"
#define CLUSTER_ID "0000000000000000000000002"

/* Returns the tables as they are after swarm init. */
static struct state *
new_cluster(const struct control_env *env)
{
	char digest[TOKEN_DIGEST_TEXT + 1];
	const struct cluster_start start = {
		.node_id = NODE_ID,
		.cluster_id = CLUSTER_ID,
		.addr = "127.0.0.1",
		.manager_addr = "127.0.0.1:2377",
		.raft_id = 1,
		.root = { .digest = digest },
	};
	struct control_reply reply = { 0 };
	struct changes changes = { 0 };
	struct state *s = state_new(0);
	struct err e;

	token_digest_write((const uint8_t[TOKEN_DIGEST_BYTES]){ 0 }, digest);
	control_init(env, &(struct request){ .op = OP_SWARM_INIT }, &start,
		     &reply);
	check(reply.propose);
	check(state_apply(s, &reply.tx, 1, &changes, &e) == 0);
	changes_fini(&changes);
	control_reply_fini(&reply);
	return s;
}

static bool
is_defined(const struct content_spec *v, uint32_t count, const char *name)
{
	for (uint32_t i = 0; i < count; i++)
		if (str_eq(v[i].name, name))
			return true;
	return false;
}

/* Returns how many references are left. */
static uint32_t
keep_defined(struct content_ref *refs, uint32_t count,
	     const struct content_spec *v, uint32_t defined_count)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < count; i++)
		if (is_defined(v, defined_count, refs[i].name))
			refs[kept++] = refs[i];
	return kept;
}

static void
drop_from_route(const struct stack *s, struct route_spec *r)
{
	struct kvs *pages = &r->error_pages;
	uint32_t kept = 0;

	if (!is_defined(s->secrets.v, s->secrets.count, r->users)) {
		r->users = NULL;
		r->keeps_password = false;
	}
	for (uint32_t i = 0; i < pages->count; i++)
		if (is_defined(s->configs.v, s->configs.count,
			       pages->v[i].value))
			pages->v[kept++] = pages->v[i];
	pages->count = kept;
}

/* Only the real cluster knows the external objects. */
static void
drop_external(struct stack *s)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct task_spec *t = &s->services.v[i].spec.task;
		struct container_spec *c = t->container;
		struct route_specs routes =
			routes_of(s->services.v[i].spec.endpoint);

		for (uint32_t k = 0; k < routes.count; k++)
			drop_from_route(s, &routes.v[k]);
		stack_detach(t, &s->external_networks);
		c->secrets.count = keep_defined(c->secrets.v, c->secrets.count,
						s->secrets.v, s->secrets.count);
		c->configs.count = keep_defined(c->configs.v, c->configs.count,
						s->configs.v, s->configs.count);
	}
	s->external_networks.count = 0;
	s->external_volumes.count = 0;
}

void
control_stack_check(const struct stack *stack, const char *version,
		    struct control_reply *ret)
{
	const struct node_description node = { .engine.version = version };
	owned(buf_fini) struct buf body = { 0 };
	struct arena a = { 0 };
	uint64_t rand_state = 1;
	struct control_env env = { .rand_state = &rand_state,
				   .node_id = NODE_ID,
				   .version = version,
				   .description = &node };
	struct state *state = new_cluster(&env);
	struct request r = { .op = OP_STACK_DEPLOY,
			     .target = stack->name,
			     .params.dry_run = true,
			     .api_minor = API_MINOR_MAX };
	struct stack own;
	struct err e;

	model_copy(&stack_type, stack, &a, &own);
	drop_external(&own);
	model_json_write(&stack_type, &own, &body);

	r.body = buf_cstr(&body);
	r.body_len = body.len;
	env.state = state;
	if (stack_check_size(stack, body.len, &e) < 0)
		control_error(ret, 413, "%s", e.msg);
	else
		control_request(&env, &r, ret);
	mem_wipe(body.p, body.len); /* contains the secrets */
	arena_wipe(&a);
	state_free(state);
}
