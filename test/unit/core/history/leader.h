/*
 * leader.h - a leader with three nodes and the stack shop. A task follows its
 * variable DOES: "work", "exit" immediately with 1, "complete", or "hang"
 * before it is running. Until the test sets has_migrated, "migrate" is not
 * healthy, and "need" exits.
 */
#ifndef TEST_UNIT_CORE_HISTORY_LEADER_H
#define TEST_UNIT_CORE_HISTORY_LEADER_H

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/execs.h"
#include "core/history/history.h"
#include "test/unit/core/manager/cluster.h"

#define TICK_MS 250
#define HAS(text, part)                                                        \
	EQ_STR(strstr(text, part) != NULL ? (part) : (text), part)

#define MEMBER(name, flags, task, labels, more)                                \
	"{" flags "\"Spec\":{\"Name\":\"shop_" name "\"," more                 \
	"\"Labels\":{" labels "\"" STACK_LABEL                                 \
	"\":\"shop\"},\"TaskTemplate\":{" task "}}}"
#define CONTAINER_OF(image, version, does, more)                               \
	"\"ContainerSpec\":{" more "\"Image\":\"" image                        \
	"\",\"Env\":[\"V=" version "\",\"DOES=" does "\"]}"
#define CONTAINER(version, does, more) CONTAINER_OF("x", version, does, more)
#define AUTOMATIC "\"RollsBack\":true,"
#define COMPOSE "\"" STACK_MEANING_LABEL "\":\"compose\","
#define AFTER(name, condition)                                                 \
	"\"" STACK_DEPENDS_LABEL "\":\"" name ":" condition ":false\","
/* With Compose's rules. */
#define SERVER(name, version, does)                                            \
	MEMBER(name, AUTOMATIC, CONTAINER(version, does, ""), COMPOSE, "")
#define JOB(version, does)                                                     \
	MEMBER("job", AUTOMATIC,                                               \
	       CONTAINER(version, does,                                        \
			 "") ",\"RestartPolicy\":{\"Condition\":\"none\"}",    \
	       COMPOSE, "\"Mode\":{\"ReplicatedJob\":{}},")
#define SHOP(services) "{\"Name\":\"shop\",\"Services\":[" services "]}"

struct leader {
	struct cluster_test c;
	struct arena arena;
	struct history_part part;
	const char *body;  /* of the last answer */
	uint64_t again_ms; /* of that */
	const char *user_id;
	bool has_migrated;
};

static inline struct control_env
leader_env(struct node *n)
{
	struct leader *l = (struct leader *)n;

	return (struct control_env){ l->c.state, l->c.controllers, l->c.now,
				     &l->c.rand, .node_id = "node1" };
}

static inline void
leader_apply(struct leader *l, const struct tx *tx)
{
	struct changes changes = { 0 };
	struct err e;

	EQ(state_apply(l->c.state, (struct tx *)tx, ++l->c.index, &changes, &e),
	   0);
	controllers_changed(l->c.controllers, &changes, l->c.now);
	changes_fini(&changes);
}

static inline void
leader_propose(struct feature_node *n, const struct tx *tx)
{
	leader_apply((struct leader *)n->node, tx);
	asker_proposed(n, true);
}

static inline bool
leader_has_variable(const struct task_spec *t, const char *row)
{
	return strings_has(&t->container->env, row);
}

static inline void
leader_crash(struct leader *l, const struct task *t)
{
	const char *line = "no such table";
	const struct task_status s = {
		l->c.now.wall_ns, TASK_FAILED, .err = "task: non-zero exit (1)",
		.container = &(struct container_status){ "c", .exit_code = 1 },
		.last_lines = { &line, 1 }
	};
	struct tx tx = { .wall_ns = l->c.now.wall_ns };

	controllers_task_status(l->c.controllers, l->c.now, t->node_id,
				t->head.id, &s, &tx);
	ct_apply(&l->c, &tx);
}

static inline void
leader_migrate(struct leader *l, const struct task *t)
{
	struct task_status s = { l->c.now.wall_ns, TASK_STARTING,
				 .err = "not healthy yet",
				 .health = "unhealthy" };
	struct tx tx = { .wall_ns = l->c.now.wall_ns };

	if (l->has_migrated)
		s = (struct task_status){ s.timestamp, TASK_RUNNING,
					  .health = "healthy" };
	else if (t->status.state == TASK_STARTING)
		return;
	controllers_task_status(l->c.controllers, l->c.now, t->node_id,
				t->head.id, &s, &tx);
	ct_apply(&l->c, &tx);
}

static inline void
leader_move_task(struct leader *l, const struct task *t)
{
	const bool runs = t->status.state == TASK_RUNNING &&
			  t->desired_state < TASK_SHUTDOWN;
	const bool starts = t->desired_state == TASK_RUNNING &&
			    t->status.state >= TASK_ASSIGNED &&
			    t->status.state < TASK_RUNNING;

	if (runs &&
	    (leader_has_variable(&t->spec, "DOES=exit") ||
	     (leader_has_variable(&t->spec, "DOES=need") && !l->has_migrated)))
		leader_crash(l, t);
	else if (starts && leader_has_variable(&t->spec, "DOES=migrate"))
		leader_migrate(l, t);
	else if (runs && leader_has_variable(&t->spec, "DOES=complete"))
		ct_report(&l->c, t, TASK_COMPLETE);
	else if (t->desired_state != TASK_RUNNING ||
		 !leader_has_variable(&t->spec, "DOES=hang"))
		(void)ct_obey(&l->c, t);
}

static inline void
leader_run(struct leader *l, unsigned seconds)
{
	for (unsigned ms = 0; ms < seconds * 1000; ms += TICK_MS) {
		for (size_t i = 0; i < state_count(l->c.state, OBJECT_TASK);
		     i++)
			leader_move_task(l,
					 state_at(l->c.state, OBJECT_TASK, i));
		ct_settle(&l->c);
		judge_part.step(
			&(struct feature_node){ .self = &l->part,
						.now = l->c.now,
						.arena = &l->arena,
						.state = l->c.state,
						.controllers = l->c.controllers,
						.node = (struct node *)l,
						.propose = leader_propose,
						.env = leader_env });
		ct_wait_ms(&l->c, TICK_MS);
	}
}

/* Returns the status. */
static inline int
leader_ask(struct leader *l, const char *method, const char *path,
	   const char *body)
{
	const struct control_env env = leader_env((struct node *)l);
	owned(control_reply_fini) struct control_reply reply = { 0 };
	struct request r = { 0 };
	struct err e;

	if (request_route(method, path, &l->arena, &r, &e) < 0)
		return 400;
	r.body = body;
	r.body_len = body != NULL ? strlen(body) : 0;
	r.login = "ann";
	r.source = "test";
	r.user_id = l->user_id;
	control_request(&env, &r, &reply);
	l->body = arena_strdup(&l->arena, buf_cstr(&reply.body));
	l->again_ms = reply.again_ms;
	if (reply.propose)
		leader_apply(l, &reply.tx);
	ct_settle(&l->c);
	return reply.status;
}

static inline void
leader_deploy(struct leader *l, const char *stack, unsigned seconds)
{
	if (leader_ask(l, "POST", "/stacks/shop/deploy?queue=true", stack) >=
	    400)
		EQ_STR(l->body, "");
	leader_run(l, seconds);
}

/* Returns for example "1 succeeded, 2 failed, 0 queued". */
static inline const char *
leader_history(struct leader *l)
{
	LIST_OF(struct stack_entry) all = { 0 };
	const char *ret = "";
	struct err e;

	if (leader_ask(l, "GET", "/stacks/shop/history", NULL) != 200)
		return "none";
	EQ(model_json_read_list(&stack_entry_type, l->body, strlen(l->body),
				&l->arena, &all, &e),
	   0);
	for (uint32_t i = 0; i < all.count; i++)
		ret = arena_printf(
			&l->arena, "%s%s%d %s", ret, i > 0 ? ", " : "",
			(int)all.v[i].number,
			all.v[i].result == ENTRY_RUNNING
				? enum_name(&entry_phase_names, all.v[i].phase)
				: enum_name(&entry_result_names,
					    all.v[i].result));
	return ret;
}

static inline const struct stack_entry *
leader_entry(struct leader *l, uint64_t number)
{
	const struct entries all =
		history_entries(l->c.state, "shop", &l->arena);

	OK(number >= 1 && number <= all.count);
	return all.v[number - 1];
}

static inline struct deployment
leader_progress(struct leader *l, const char *record, const char *more)
{
	struct deployment d;
	struct err e;

	EQ(leader_ask(l, "GET",
		      arena_printf(&l->arena,
				   "/stacks/shop/progress?record=%s%s", record,
				   more),
		      NULL),
	   200);
	EQ(model_json_read(&deployment_type, l->body, strlen(l->body),
			   &l->arena, &d, &e),
	   0);
	return d;
}

static inline const struct service *
leader_service(const struct leader *l, const char *name)
{
	return state_named(l->c.state, OBJECT_SERVICE, name);
}

/* Returns NULL if no task of the service runs. */
static inline const struct task *
leader_task(const struct leader *l, const char *name)
{
	const struct task_span all = state_tasks_of_service(
		l->c.state, leader_service(l, name)->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state == TASK_RUNNING)
			return all.v[i];
	return NULL;
}

/* Returns "V=1" if the service has that version and a task of it runs. */
static inline const char *
leader_version(const struct leader *l, const char *name)
{
	const struct task *t = leader_task(l, name);
	const char *own =
		leader_service(l, name)->spec.task.container->env.v[0];

	return t != NULL && leader_has_variable(&t->spec, own) ? own : "other";
}

static inline void
leader_open(struct leader *l)
{
	struct cluster *cluster;

	*l = (struct leader){ 0 };
	execs_init(&l->part);
	ct_init(&l->c, 0);
	for (int i = 1; i <= 3; i++) {
		struct node_object *n =
			ct_node_new(arena_printf(&l->arena, "node%d", i));

		n->description.engine.version = release_name(RELEASE_THIS);
		ct_put(&l->c, n, TX_ABSENT);
	}
	cluster = object_clone(state_cluster(l->c.state));
	strings_add(&cluster->default_addr_pool, object_arena(cluster),
		    "10.0.0.0/8");
	cluster->subnet_size = 24;
	ct_put(&l->c, cluster, TX_ANY);
	for (int i = 1; i <= 3; i++)
		controllers_volumes(l->c.controllers,
				    arena_printf(&l->arena, "node%d", i),
				    &(struct volume_report){ 0 });
	leader_run(l, 1);
}

static inline void
leader_close(struct leader *l)
{
	ct_fini(&l->c);
	arena_fini(&l->arena);
}

#endif
