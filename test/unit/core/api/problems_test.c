/* problems_test.c - what is a problem, and what is none, while the real
 * controllers work on the tables. */
#include "core/api/problems/problems.h"

#include <string.h>

#include "core/api/problems/standing.h"
#include "core/manager/node_grace.h"
#include "core/manager/spec_change.h"
#include "core/protocol/stack.h"
#include "core/model/reason/reason.h"
#include "test/unit/core/manager/cluster.h"
#include "core/manager/update/revision.h"

static struct control_env
env_of(struct cluster_test *c)
{
	return (struct control_env){ .state = c->state,
				     .controllers = c->controllers,
				     .node_id = "node1",
				     .now = c->now };
}

/* Returns a line for each problem: key, seconds since the start, cause. */
static const char *
text_of(const struct control_env *env)
{
	static char text[2000];
	struct arena a = { 0 };
	struct problems all = problems_find(env, &a);
	size_t len = 0;

	text[0] = '\0';
	for (size_t i = 0; i < all.count; i++) {
		const struct problem *p = &all.v[i];

		len += snprintf(
			text + len, sizeof(text) - len, "%s %lld: %s\n", p->key,
			p->since == 0
				? -1
				: (long long)(p->since - WALL_START) / NS_PER_S,
			p->cause);
	}
	arena_fini(&a);
	return text;
}

static const char *
listed(struct cluster_test *c)
{
	struct control_env env = env_of(c);

	return text_of(&env);
}

static bool
offers_rollback(struct cluster_test *c)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct control_env env = env_of(c);
	const struct problems all = problems_find(&env, &a);

	EQ(all.count, 1);
	return all.v[0].can_roll_back;
}

static void
wait_s(struct cluster_test *c, int seconds)
{
	for (int i = 0; i < seconds; i++)
		ct_wait_ms(c, 1000);
}

static void
fails(struct cluster_test *c, const char *service, uint64_t slot)
{
	const struct task *t = ct_task(c, service, slot);
	struct task_status s = { .state = TASK_FAILED,
				 .timestamp = c->now.wall_ns,
				 .err = "task: non-zero exit (3)" };
	struct tx tx = { .wall_ns = c->now.wall_ns };

	controllers_task_status(c->controllers, c->now, t->node_id, t->head.id,
				&s, &tx);
	ct_apply(c, &tx);
	ct_settle(c);
}

static void
set_state(struct cluster_test *c, const char *id, int state)
{
	struct node_object *n = ct_node(c, id);

	n->status.state = state;
	n->status.message = state == NODE_DOWN ? NODE_GRACE_SILENT : NULL;
	n->status.reason =
		state == NODE_DOWN ? reason_name(REASON_NODE_SILENT) : NULL;
	n->down_since = state == NODE_DOWN ? c->now.wall_ns : 0;
	ct_node_put(c, n);
}

static void
set_label(struct service *s, const char *key, const char *value)
{
	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s), key, value);
}

static void
constrain(struct service *s, const char *constraint)
{
	ct_placement(s)->constraints = (struct strings){
		arena_dup(object_arena(s), &constraint, sizeof(constraint)), 1
	};
}

static void
run_web(struct cluster_test *c, int nodes, uint64_t replicas)
{
	ct_init(c, nodes);
	ct_service_put(c, ct_service_new("web", replicas));
	ct_work(c);
}

static void
update_web(struct cluster_test *c, int failure_action)
{
	const struct service *from = ct_service(c, "web");
	struct update_config u = { .parallelism = 1,
				   .failure_action = failure_action };
	struct service_spec spec = from->spec;

	spec.task.force_update++;
	spec.update = &u;
	ct_service_put(c, spec_change_next(c->state, from,
					   &(struct revision){ .spec = spec }));
}

T(a_start_is_a_problem_only_if_it_takes_long)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 3));
	wait_s(&c, 59);
	EQ_STR(listed(&c), "");
	wait_s(&c, 1);
	EQ_STR(listed(&c),
	       "too-few-replicas/web 0: 3 tasks are missing; web.1 "
	       "has not started: scheduler assigned task to node\n");
	ct_work(&c);
	EQ_STR(listed(&c), "");
	ct_fini(&c);
}

T(a_task_without_a_node_gives_its_reason)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_init(&c, 1);
	constrain(s, "node.hostname==other");
	ct_service_put(&c, s);
	wait_s(&c, 9);
	EQ_STR(listed(&c), "");
	wait_s(&c, 1);
	OK(str_starts(listed(&c),
		      "too-few-replicas/web 0: web.1 is pending: no "
		      "suitable node"));
	ct_fini(&c);
}

T(one_crash_is_none_but_a_loop_is_one_without_gaps)
{
	static const char *const loop = "too-few-replicas/web 100: web.2 keeps "
					"failing: non-zero exit (3)\n";
	struct cluster_test c;

	run_web(&c, 1, 2);
	wait_s(&c, 100);
	fails(&c, "web", 2);
	wait_s(&c, 5);
	EQ_STR(listed(&c), "");
	ct_work(&c);
	for (int i = 0; i < 2; i++) {
		wait_s(&c, 1);
		fails(&c, "web", 2);
		EQ_STR(listed(&c), loop);
		wait_s(&c, 20);
		ct_work(&c);
		EQ(ct_task(&c, "web", 2)->status.state, TASK_RUNNING);
		EQ_STR(listed(&c), loop);
	}
	wait_s(&c, 30);
	EQ_STR(listed(&c), "");
	ct_fini(&c);
}

T(a_command_that_is_meant_to_complete_is_none)
{
	static const struct {
		int condition;
		int64_t delay_s;
		bool is_problem;
	} rows[] = {
		{ RESTART_ON_FAILURE, 0, false },
		{ RESTART_ANY, 15, false },
		{ RESTART_ANY, 0, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct service *s = ct_service_new("web", 1);

		ct_init(&c, 1);
		ct_restart(s)->condition = rows[i].condition;
		ct_restart(s)->delay_ns =
			(struct opt_i64){ rows[i].delay_s > 0,
					  rows[i].delay_s * NS_PER_S };
		ct_service_put(&c, s);
		for (int k = 0; k < 3; k++) {
			wait_s(&c, 5);
			ct_work(&c);
			ct_reports(&c, ct_task(&c, "web", 1), TASK_COMPLETE);
			wait_s(&c, 12);
		}
		EQ(*listed(&c) != '\0', rows[i].is_problem);
		ct_fini(&c);
	}
}

T(a_task_that_is_not_replaced_is_one_immediately)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_init(&c, 1);
	ct_restart(s)->condition = RESTART_NONE;
	ct_service_put(&c, s);
	ct_work(&c);
	wait_s(&c, 40);
	fails(&c, "web", 1);
	EQ_STR(listed(&c), "too-few-replicas/web 40: web.1 failed, and its "
			   "restart policy does not replace it: non-zero exit "
			   "(3)\n");
	ct_fini(&c);
}

T(a_slow_rolling_update_is_none)
{
	struct cluster_test c;

	run_web(&c, 2, 3);
	update_web(&c, FAILURE_PAUSE);
	for (int step = 0; step < 20; step++) {
		struct task_span all = ct_tasks(&c, "web");

		for (size_t i = 0; i < all.count && !ct_obey(&c, all.v[i]); i++)
			continue;
		wait_s(&c, 90);
		EQ_STR(listed(&c), "");
	}
	EQ(ct_service(&c, "web")->update_status->state, UPDATE_COMPLETED);
	ct_fini(&c);
}

static void
fail_update(struct cluster_test *c, int failure_action)
{
	run_web(c, 1, 1);
	wait_s(c, 7);
	update_web(c, failure_action);
	ct_work(c);
	wait_s(c, 1);
	fails(c, "web", 1);
}

T(a_paused_update_names_the_task)
{
	struct cluster_test c;

	fail_update(&c, FAILURE_PAUSE);
	EQ_STR(listed(&c), "update-paused/web 8: the update is paused, because "
			   "web.1 failed: non-zero exit (3)\n");
	OK(offers_rollback(&c));
	ct_fini(&c);
}

T(an_update_whose_task_finds_no_node_is_one)
{
	struct cluster_test c;
	struct revision to;
	struct service *s;

	run_web(&c, 1, 1);
	s = ct_service_edit(&c, "web");
	s->spec.task.force_update++;
	constrain(s, "node.labels.a==b");
	to = revision_of(s);
	ct_service_put(&c,
		       spec_change_next(c.state, ct_service(&c, "web"), &to));
	object_unref(s);
	wait_s(&c, 9);
	EQ_STR(listed(&c), "");
	wait_s(&c, 1);
	EQ_STR(listed(&c),
	       "update-stuck/web 0: the old version is still running, because "
	       "the new web.1 is pending: no suitable node (scheduling "
	       "constraints not satisfied on 1 node)\n");
	OK(!offers_rollback(&c));
	ct_fini(&c);
}

T(an_update_that_was_rolled_back_stays_one)
{
	struct cluster_test c;

	fail_update(&c, FAILURE_ROLLBACK);
	for (int i = 0; i < 20; i++) {
		ct_work(&c);
		wait_s(&c, 1);
	}
	OK(str_starts(listed(&c), "update-rolled-back/web "));
	OK(str_ends(listed(&c), ": the update was rolled back, because web.1 "
				"failed: non-zero exit (3)\n"));
	ct_fini(&c);
}

T(a_job_is_one_while_it_fails)
{
	struct cluster_test c;
	struct service *s = ct_service_new("job", 1);
	struct service_spec spec;

	ct_init(&c, 1);
	ct_restart(s)->condition = RESTART_ON_FAILURE;
	ct_restart(s)->max_attempts = (struct opt_u64){ true, 2 };
	spec = s->spec;
	spec.mode = (struct service_mode){
		.replicated_job =
			&(struct replicated_job_mode){
				.max_concurrent = { true, 1 } }
	};
	spec_change_put(s, &spec, 0);
	ct_service_put(&c, s);
	for (int i = 0; i < 3; i++) {
		ct_work(&c);
		EQ(*listed(&c) != '\0', i == 2);
		fails(&c, "job", 1);
		wait_s(&c, 20);
	}
	EQ_STR(listed(&c), "job-failed/job 0: job.1 failed, and its restart "
			   "policy does not replace it: non-zero exit (3)\n");
	ct_service_put(&c,
		       spec_change_next(
			       c.state, ct_service(&c, "job"),
			       &(struct revision){
				       .spec = ct_service(&c, "job")->spec }));
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "job", 1), TASK_COMPLETE);
	wait_s(&c, 700);
	EQ_STR(listed(&c), "");
	ct_fini(&c);
}

/* Seven tasks of web stay on node2 for an hour after it is lost. */
static void
lose_node2(struct cluster_test *c)
{
	struct service *s = ct_service_new("web", 7);

	ct_init(c, 2);
	constrain(s, "node.hostname==node2");
	set_label(s, LABEL_RESCHEDULE_AFTER, "1h");
	ct_service_put(c, s);
	s = ct_service_new("agent", 0);
	ct_make_global(s);
	ct_service_put(c, s);
	ct_work(c);
	wait_s(c, 3);
	set_state(c, "node2", NODE_DOWN);
}

T(a_host_that_is_down_is_one_problem_with_all_its_tasks)
{
	struct cluster_test c;
	struct service_status count;

	lose_node2(&c);
	wait_s(&c, 700);
	OK(str_starts(listed(&c), "host-down/node2 3: it is not responding to "
				  "the managers; waiting for it: web."));
	OK(strstr(listed(&c), " and 2 more; if only its daemon") != NULL);
	OK(strchr(listed(&c), '\n')[1] == '\0');
	control_count_tasks(c.state, ct_service(&c, "web"), &count);
	EQ(count.running_tasks, 0);
	set_state(&c, "node2", NODE_READY);
	ct_work(&c);
	EQ_STR(listed(&c), "");
	control_count_tasks(c.state, ct_service(&c, "web"), &count);
	EQ(count.running_tasks, 7);
	ct_fini(&c);
}

T(a_lost_task_satisfies_no_dependency)
{
	struct cluster_test c;
	struct service *s = ct_service_new("front", 1);

	lose_node2(&c);
	set_label(s, STACK_DEPENDS_LABEL, "web:service_started");
	ct_service_put(&c, s);
	wait_s(&c, 100);
	EQ_STR(ct_task(&c, "front", 1)->status.err,
	       "waiting for service web to run");
	OK(strstr(listed(&c), "front") == NULL);
	set_state(&c, "node2", NODE_READY);
	ct_work(&c);
	EQ(ct_task(&c, "front", 1)->status.state, TASK_RUNNING);
	ct_fini(&c);
}

T(the_majority_is_at_risk_only_after_a_loss)
{
	static const struct {
		const char
			*managers; /* + answers, - does not, l is a learner */
		bool at_risk;
	} rows[] = {
		{ "+", false },	    { "++", false },   { "+l", false },
		{ "+++", false },   { "++-", true },   { "+++-", true },
		{ "++++-", false }, { "+++--", true }, { "++-l", true },
	};
	static const char *const ids[] = { "node1", "node2", "node3", "node4",
					   "node5" };
	struct cluster_test c;

	ct_init(&c, 5);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *at = rows[i].managers;
		struct control_env env = env_of(&c);
		struct control_member v[5];

		T_ROW(at);
		env.members = v;
		env.member_count = strlen(at);
		for (size_t k = 0; k < env.member_count; k++)
			v[k] = (struct control_member){
				.node_id = ids[k],
				.reachability = at[k] == '+' ? REACH_REACHABLE
						: at[k] == '-'
							? REACH_UNREACHABLE
							: REACH_UNKNOWN,
				.voters = (uint32_t)strcspn(at, "l"),
			};
		EQ(str_starts(text_of(&env), "majority-at-risk/cluster "),
		   rows[i].at_risk);
	}
	ct_fini(&c);
}

T(without_a_leader_nothing_else_is_known)
{
	static const struct control_member members[] = {
		{ "node1", .reachability = REACH_REACHABLE, .voters = 2 },
		{ "node2", .reachability = REACH_UNREACHABLE, .voters = 2 },
	};
	struct cluster_test c;
	struct control_env env;

	lose_node2(&c);
	env = env_of(&c);
	env.members = members;
	env.member_count = ARRAY_LEN(members);
	env.leaderless = true;
	EQ_STR(text_of(&env),
	       "no-leader/cluster -1: node1 can reach 1 of 2 managers, "
	       "including itself, but electing a leader requires 2; containers "
	       "keep running, but nothing can be changed or rescheduled\n");
	ct_fini(&c);
}

T(a_full_pool_is_a_problem_of_its_own_level)
{
	struct cluster_test c;
	struct node_object *n;

	run_web(&c, 2, 0);
	n = ct_node(&c, "node2");
	n->status.volumes_disk = VOLUMES_FULL;
	ct_node_put(&c, n);
	OK(str_starts(listed(&c), "disk-full/node2 "));
	n = ct_node(&c, "node2");
	n->status.volumes_disk = VOLUMES_FINE;
	ct_node_put(&c, n);
	OK(strstr(listed(&c), "disk") == NULL);
	ct_fini(&c);
}

T(a_disk_is_a_problem_while_its_host_is_up)
{
	struct cluster_test c;
	struct node_object *n;

	run_web(&c, 2, 0);
	n = ct_node(&c, "node2");
	n->status.disk = DISK_NEARLY_FULL;
	ct_node_put(&c, n);
	OK(str_starts(listed(&c), "disk-nearly-full/node2 "));
	n = ct_node(&c, "node2");
	n->status.disk = DISK_FULL;
	ct_node_put(&c, n);
	OK(str_starts(listed(&c), "disk-full/node2 "));
	OK(strstr(listed(&c), "nearly") == NULL);
	set_state(&c, "node2", NODE_DOWN);
	OK(strstr(listed(&c), "disk") == NULL);
	ct_fini(&c);
}

static const char *
state_of_web(struct cluster_test *c)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct control_env env = env_of(c);
	const struct survey v = standing_survey(&env, &a);

	return standing_state(standing_of(&env, &v, ct_service(c, "web")));
}

T(a_crash_loop_is_down_until_a_task_outlasts_the_last_one)
{
	struct cluster_test c;

	run_web(&c, 1, 1);
	for (int i = 0; i < 3; i++) {
		wait_s(&c, 2);
		fails(&c, "web", 1);
		EQ_STR(state_of_web(&c), "down");
		for (int s = 0; s < 60 && ct_task(&c, "web", 1)->status.state !=
						  TASK_RUNNING;
		     s++) {
			wait_s(&c, 1);
			ct_work(&c);
		}
		EQ(ct_task(&c, "web", 1)->status.state, TASK_RUNNING);
		EQ_STR(state_of_web(&c), i == 0 ? "running" : "down");
	}
	wait_s(&c, 8);
	EQ_STR(state_of_web(&c), "running");
	ct_fini(&c);
}
