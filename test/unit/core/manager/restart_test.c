/* restart_test.c - the restart supervisor and the history of tasks. */
#include "test/unit/core/manager/cluster.h"

#define SECOND UINT64_C(1000)

T(a_failed_task_is_replaced_after_the_delay)
{
	struct cluster_test c;
	const struct task *t;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 1));
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	EQ(ct_count(&c, "web", TASK_FAILED, TASK_SHUTDOWN), 1);
	EQ(ct_count(&c, "web", TASK_ASSIGNED, TASK_READY), 1);
	ct_work(&c); /* prepared during the delay */
	EQ(ct_count(&c, "web", TASK_READY, TASK_READY), 1);
	EQ(controllers_deadline(c.controllers), c.now.mono_ms + 5 * SECOND);
	ct_wait_ms(&c, 4999);
	EQ(ct_count(&c, "web", TASK_READY, TASK_READY), 1);
	ct_wait_ms(&c, 1);
	EQ(ct_count(&c, "web", TASK_READY, TASK_RUNNING), 1);
	ct_work(&c);
	t = ct_task(&c, "web", 1);
	EQ(t->status.state, TASK_RUNNING);
	EQ(t->slot, 1);
	ct_fini(&c);
}

T(a_delay_continues_under_a_new_leader)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 1));
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	ct_wait_ms(&c, 3 * SECOND);
	ct_new_leader(&c);
	EQ(ct_count(&c, "web", 0, TASK_READY), 1);
	EQ(controllers_deadline(c.controllers), c.now.mono_ms + 2 * SECOND);
	c.now.wall_ns -= 3600 * NS_PER_S; /* the clock stepped backwards */
	ct_new_leader(&c);
	EQ(controllers_deadline(c.controllers), c.now.mono_ms + 5 * SECOND);
	ct_wait_ms(&c, 5 * SECOND);
	EQ(ct_count(&c, "web", 0, TASK_READY), 0);
	ct_fini(&c);
}

T(a_task_that_fails_during_its_delay_waits_for_the_delay)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 1));
	for (int i = 0; i < 3; i++) { /* no image: rejected immediately */
		ct_reports(&c, ct_task(&c, "web", 1), TASK_REJECTED);
		ct_wait_ms(&c, 1);
	}
	EQ(ct_tasks(&c, "web").count, 2);
	ct_wait_ms(&c, 5 * SECOND);
	EQ(ct_tasks(&c, "web").count, 3);
	ct_fini(&c);
}

T(a_restart_waits_at_most_a_minute_for_the_old_task_to_stop)
{
	struct cluster_test c;
	struct node_object *n;

	ct_init(&c, 2);
	ct_service_put(&c, ct_service_new("web", 2));
	ct_work(&c);
	n = ct_node(&c, "node1");
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	/* A drain causes no delay, but the old task has not stopped. */
	EQ(ct_count(&c, "web", TASK_RUNNING, TASK_SHUTDOWN), 1);
	EQ(ct_count(&c, "web", 0, TASK_READY), 1);
	ct_wait_ms(&c, 59 * SECOND);
	EQ(ct_count(&c, "web", 0, TASK_READY), 1);
	ct_wait_ms(&c, 1 * SECOND);
	EQ(ct_count(&c, "web", 0, TASK_READY), 0);
	EQ(ct_count(&c, "web", 0, TASK_RUNNING), 2);
	ct_fini(&c);
}

T(a_drained_task_moves_as_soon_as_it_has_stopped)
{
	struct cluster_test c;
	struct node_object *n;

	ct_init(&c, 2);
	ct_service_put(&c, ct_service_new("web", 2));
	ct_work(&c);
	n = ct_node(&c, "node1");
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	ct_work(&c);
	EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 2);
	EQ(ct_count(&c, "web", TASK_SHUTDOWN, TASK_SHUTDOWN), 1);
	for (size_t i = 0; i < ct_tasks(&c, "web").count; i++)
		if (ct_tasks(&c, "web").v[i]->status.state == TASK_RUNNING)
			EQ_STR(ct_tasks(&c, "web").v[i]->node_id, "node2");
	ct_fini(&c);
}

T(the_policy_decides_which_tasks_are_restarted)
{
	static const struct {
		const char *name;
		int condition, state;
		bool restarted;
	} rows[] = {
		{ "default, failed", 0, TASK_FAILED, true },
		{ "default, complete", 0, TASK_COMPLETE, true },
		{ "any, rejected", RESTART_ANY, TASK_REJECTED, true },
		{ "on-failure, failed", RESTART_ON_FAILURE, TASK_FAILED, true },
		{ "on-failure, shut", RESTART_ON_FAILURE, TASK_SHUTDOWN, true },
		{ "on-failure, complete", RESTART_ON_FAILURE, TASK_COMPLETE,
		  false },
		{ "none, failed", RESTART_NONE, TASK_FAILED, false },
		{ "none, complete", RESTART_NONE, TASK_COMPLETE, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct service *s = ct_service_new("web", 1);

		T_ROW(rows[i].name);
		ct_restart(s)->condition = rows[i].condition;
		ct_init(&c, 1);
		ct_service_put(&c, s);
		ct_work(&c);
		ct_reports(&c, ct_task(&c, "web", 1), rows[i].state);
		EQ(ct_tasks(&c, "web").count, rows[i].restarted ? 2 : 1);
		EQ(ct_count(&c, "web", rows[i].state, TASK_SHUTDOWN), 1);
		ct_new_leader(&c); /* no new leader changes that */
		EQ(ct_tasks(&c, "web").count, rows[i].restarted ? 2 : 1);
		ct_fini(&c);
	}
}

/* Lets the slot's task fail after run_ms, several times, with a pause in
 * between. Returns how many tasks there were. */
static size_t
fail_after_run(struct cluster_test *c, uint64_t run_ms, uint64_t pause_ms,
	       int times)
{
	size_t made = 1;

	for (int i = 0; i < times; i++) {
		const struct task *t;
		char *id;

		ct_work(c);
		ct_wait_ms(c, run_ms);
		t = ct_task(c, "web", 1);
		if (t->status.state != TASK_RUNNING)
			return made;
		id = mem_strdup(t->head.id);
		ct_reports(c, t, TASK_FAILED);
		made += !str_eq(ct_task(c, "web", 1)->head.id, id);
		mem_free(id);
		ct_wait_ms(c, pause_ms);
	}
	return made;
}

static size_t
fail_all(struct cluster_test *c, uint64_t every_ms, int times)
{
	return fail_after_run(c, 1, every_ms, times);
}

static size_t
fail_after(struct cluster_test *c, uint64_t run_ms, int times)
{
	return fail_after_run(c, run_ms, 1, times);
}

T(attempts_are_limited)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_restart(s)->max_attempts = (struct opt_u64){ true, 3 };
	ct_restart(s)->delay_ns = (struct opt_i64){ true, 0 };
	ct_init(&c, 1);
	ct_service_put(&c, s);
	EQ(fail_all(&c, 1000, 20), 4); /* the first one and three restarts */
	EQ(ct_count(&c, "web", TASK_FAILED, TASK_SHUTDOWN), 4);
	ct_new_leader(&c);
	ct_wait_ms(&c, 3600 * SECOND);
	EQ(ct_tasks(&c, "web").count, 4);
	/* A new spec starts counting again. */
	s = ct_service_edit(&c, "web");
	s->spec.task.force_update++;
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
	ct_fini(&c);
}

T(attempts_count_within_the_window_only)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_restart(s)->max_attempts = (struct opt_u64){ true, 2 };
	ct_restart(s)->delay_ns = (struct opt_i64){ true, 0 };
	ct_restart(s)->window_ns = (struct opt_i64){ true, 10 * NS_PER_S };
	ct_init(&c, 1);
	ct_service_put(&c, s);
	EQ(fail_after(&c, 6 * SECOND, 12), 13); /* slow enough: never stops */
	EQ(fail_after(&c, 1 * SECOND, 12), 1);	/* now it is too fast */
	ct_fini(&c);
}

/* Otherwise no restart is ever within the window, and the attempts never
 * end. */
T(the_delay_does_not_count_towards_the_window)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_restart(s)->max_attempts = (struct opt_u64){ true, 2 };
	ct_restart(s)->delay_ns = (struct opt_i64){ true, NS_PER_S };
	ct_restart(s)->window_ns = (struct opt_i64){ true, NS_PER_S };
	ct_init(&c, 1);
	ct_service_put(&c, s);
	EQ(fail_all(&c, 2 * SECOND, 12), 3);
	EQ(ct_count(&c, "web", TASK_FAILED, TASK_SHUTDOWN), 3);
	ct_fini(&c);
}

/* Returns the delay before the newest task runs, in ms. */
static uint64_t
delay_of_next(struct cluster_test *c, int ends)
{
	uint64_t from = c->now.mono_ms, at;

	ct_reports(c, ct_task(c, "web", 1), ends);
	at = controllers_deadline(c->controllers);
	OK(at != UINT64_MAX);
	ct_wait_ms(c, at - from);
	ct_work(c);
	EQ(ct_task(c, "web", 1)->status.state, TASK_RUNNING);
	return at - from;
}

T(the_delay_grows_while_a_task_fails_again_and_again)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_init(&c, 1);
	ct_service_put(&c, s);
	ct_work(&c);
	for (uint64_t most = 5 * SECOND, i = 0; i < 8; i++) {
		uint64_t delay = delay_of_next(&c, TASK_FAILED);

		OK(delay <= most);
		OK(i == 0 ? delay == most : delay >= 5 * SECOND);
		if (i > 5)
			OK(delay >= 45 * SECOND);
		most = min_u64(2 * delay + 1, 60 * SECOND);
	}
	/* The task has run for long enough to start with the default again. */
	ct_wait_ms(&c, 60 * SECOND);
	EQ(delay_of_next(&c, TASK_FAILED), 5 * SECOND);
	ct_fini(&c);
}

T(the_delay_does_not_grow_if_it_is_set_or_the_task_completes)
{
	static const struct {
		const char *name;
		int ends;
		struct opt_i64 delay, window;
		uint64_t want_ms;
	} rows[] = {
		{ "given", TASK_FAILED, { true, NS_PER_S }, { 0 }, SECOND },
		{ "completes", TASK_COMPLETE, { 0 }, { 0 }, 5 * SECOND },
		{ "a short window",
		  TASK_FAILED,
		  { 0 },
		  { true, NS_PER_S },
		  5 * SECOND },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct service *s = ct_service_new("web", 1);

		T_ROW(rows[i].name);
		ct_restart(s)->delay_ns = rows[i].delay;
		ct_restart(s)->window_ns = rows[i].window;
		ct_init(&c, 1);
		ct_service_put(&c, s);
		ct_work(&c);
		for (int j = 0; j < 5; j++)
			EQ(delay_of_next(&c, rows[i].ends), rows[i].want_ms);
		ct_fini(&c);
	}
}

T(a_slot_keeps_its_five_newest_tasks)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);
	char *first;

	ct_restart(s)->delay_ns = (struct opt_i64){ true, 0 };
	ct_init(&c, 1);
	ct_service_put(&c, s);
	first = mem_strdup(ct_task(&c, "web", 1)->head.id);
	fail_all(&c, 1000, 4);
	EQ(ct_tasks(&c, "web").count, 5);
	OK(state_get(c.state, OBJECT_TASK, first) != NULL);
	fail_all(&c, 1000, 1);
	EQ(ct_tasks(&c, "web").count, 5);
	OK(state_get(c.state, OBJECT_TASK, first) == NULL);
	mem_free(first);
	ct_fini(&c);
}

T(the_cluster_sets_the_history_limit)
{
	static const struct {
		const char *name;
		int64_t limit;
		size_t kept;
	} rows[] = { { "two", 2, 2 }, { "none", 0, 1 }, { "all", -1, 9 } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct service *s = ct_service_new("web", 1);
		struct cluster *x;

		T_ROW(rows[i].name);
		ct_init(&c, 1);
		x = object_clone(state_cluster(c.state));
		x->spec.orchestration.task_history_limit =
			(struct opt_i64){ true, rows[i].limit };
		ct_put(&c, x, TX_ANY);
		ct_restart(s)->delay_ns = (struct opt_i64){ true, NS_PER_S };
		ct_service_put(&c, s);
		fail_all(&c, 1000, 8);
		ct_work(&c);
		EQ(ct_tasks(&c, "web").count, rows[i].kept);
		EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
		ct_fini(&c);
	}
}

/* Without its last task the slot would look empty and be filled again. */
T(a_finished_slot_is_not_refilled_without_a_history)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);
	struct cluster *x;

	ct_init(&c, 1);
	x = object_clone(state_cluster(c.state));
	x->spec.orchestration.task_history_limit = (struct opt_i64){ true, 0 };
	ct_put(&c, x, TX_ANY);
	ct_restart(s)->condition = RESTART_NONE;
	ct_service_put(&c, s);
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_COMPLETE);
	ct_wait_ms(&c, 10 * SECOND);
	EQ(ct_tasks(&c, "web").count, 1);
	EQ(ct_count(&c, "web", TASK_COMPLETE, TASK_SHUTDOWN), 1);
	ct_fini(&c);
}

T(the_longest_delay_does_not_overflow)
{
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_init(&c, 1);
	ct_restart(s)->delay_ns = (struct opt_i64){ true, INT64_MAX };
	ct_restart(s)->window_ns = (struct opt_i64){ true, INT64_MAX };
	ct_restart(s)->max_attempts.set = true;
	ct_restart(s)->max_attempts.v = UINT64_MAX;
	ct_service_put(&c, s);
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	EQ(ct_count(&c, "web", 0, TASK_READY), 1);
	c.now.wall_ns -= 3600 * NS_PER_S; /* the clock stepped backwards */
	ct_new_leader(&c);
	OK(controllers_deadline(c.controllers) > c.now.mono_ms + 1000 * SECOND);
	EQ(ct_count(&c, "web", 0, TASK_READY), 1);
	ct_fini(&c);
}

/* All tasks start simultaneously, as after a reboot; each has its own delay. */
T(many_delayed_tasks_all_start)
{
	struct cluster_test c;
	struct task_span all;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 300));
	ct_work(&c);
	for (uint64_t slot = 1; slot <= 300; slot++)
		ct_report(&c, ct_task(&c, "web", slot), TASK_FAILED);
	ct_settle(&c);
	EQ(ct_count(&c, "web", 0, TASK_READY), 300);
	ct_wait_ms(&c, 4999);
	EQ(ct_count(&c, "web", 0, TASK_READY), 300);
	ct_wait_ms(&c, 1);
	EQ(ct_count(&c, "web", 0, TASK_READY), 0);
	all = ct_tasks(&c, "web");
	EQ(all.count, 600);
	ct_fini(&c);
}

T(the_delay_applies_even_if_the_old_task_was_deleted)
{
	struct cluster_test c;
	struct cluster *x;

	ct_init(&c, 1);
	x = object_clone(state_cluster(c.state));
	x->spec.orchestration.task_history_limit = (struct opt_i64){ true, 0 };
	ct_put(&c, x, TX_ANY);
	ct_service_put(&c, ct_service_new("web", 1));
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	EQ(ct_tasks(&c, "web").count, 1);
	ct_wait_ms(&c, 4 * SECOND);
	EQ(ct_task(&c, "web", 1)->desired_state, TASK_READY);
	ct_wait_ms(&c, 1 * SECOND);
	EQ(ct_task(&c, "web", 1)->desired_state, TASK_RUNNING);
	ct_fini(&c);
}

T(only_new_statuses_from_the_tasks_own_node_count)
{
	static const struct {
		const char *name, *from;
		int state;
		bool taken;
	} rows[] = {
		{ "forward", "node1", TASK_RUNNING, true },
		{ "from another node", "node2", TASK_RUNNING, false },
		{ "backward", "node1", TASK_ACCEPTED, false },
		{ "a state that is only desired", "node1", TASK_REMOVE, false },
		{ "orphaned is the manager's to say", "node1", TASK_ORPHANED,
		  false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct task_status s = { .state = rows[i].state };
		struct tx tx = { 0 };

		T_ROW(rows[i].name);
		ct_init(&c, 1);
		ct_service_put(&c, ct_service_new("web", 1));
		ct_reports(&c, ct_task(&c, "web", 1), TASK_PREPARING);
		controllers_task_status(c.controllers, c.now, rows[i].from,
					ct_task(&c, "web", 1)->head.id, &s,
					&tx);
		controllers_task_status(c.controllers, c.now, rows[i].from,
					ct_task(&c, "web", 1)->head.id, &s,
					&tx);
		EQ(tx.count, rows[i].taken);
		tx_fini(&tx);
		ct_fini(&c);
	}
}

/* ---- attempts and lost nodes ------------------------------------------ */

enum loss { LOSS_DRAIN, LOSS_DOWN, LOSS_REBOOT };

/* The node is lost and returns. After a reboot it reports its tasks as failed,
 * whatever was decided about them meanwhile. */
static void
lose_node(struct cluster_test *c, const char *node, enum loss how)
{
	struct node_object *n = ct_node(c, node);
	char *had = mem_strdup(ct_task(c, "web", 0)->head.id);

	if (how == LOSS_DRAIN)
		n->spec.availability = NODE_DRAIN;
	else
		n->status.state = NODE_DOWN;
	ct_node_put(c, n);
	ct_wait_ms(c, 1000);
	if (how == LOSS_REBOOT)
		ct_report(c, state_get(c->state, OBJECT_TASK, had),
			  TASK_FAILED);
	mem_free(had);
	n = ct_node(c, node);
	n->spec.availability = NODE_ACTIVE;
	n->status.state = NODE_READY;
	ct_node_put(c, n);
	ct_work(c);
	ct_wait_ms(c, 1000);
}

T(a_global_task_returns_with_its_node_every_time)
{
	static const struct {
		const char *name;
		enum loss how;
	} rows[] = {
		{ "drained", LOSS_DRAIN },
		{ "down", LOSS_DOWN },
		{ "restarted", LOSS_REBOOT },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;
		struct service *s = ct_service_new("web", 0);

		T_ROW(rows[i].name);
		ct_make_global(s);
		ct_restart(s)->max_attempts = (struct opt_u64){ true, 1 };
		ct_restart(s)->delay_ns = (struct opt_i64){ true, 0 };
		ct_init(&c, 1);
		ct_service_put(&c, s);
		ct_work(&c);
		for (int times = 0; times < 4; times++) {
			lose_node(&c, "node1", rows[i].how);
			EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
		}
		/* a task that fails still has exactly one attempt */
		ct_reports(&c, ct_task(&c, "web", 0), TASK_FAILED);
		ct_work(&c);
		ct_wait_ms(&c, 1000);
		EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
		ct_reports(&c, ct_task(&c, "web", 0), TASK_FAILED);
		ct_work(&c);
		EQ(ct_count(&c, "web", 0, TASK_RUNNING), 0);
		ct_fini(&c);
	}
}

T(moving_a_replica_costs_no_attempt)
{
	static const char *const nodes[] = { "node1", "node2" };
	struct cluster_test c;
	struct service *s = ct_service_new("web", 1);

	ct_restart(s)->max_attempts = (struct opt_u64){ true, 1 };
	ct_init(&c, 2);
	ct_service_put(&c, s);
	ct_work(&c);
	for (int i = 0; i < 6; i++) {
		if (i == 4) { /* the only attempt */
			ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
			ct_work(&c);
			ct_wait_ms(&c, 6000);
		}
		for (size_t j = 0; j < ARRAY_LEN(nodes); j++) {
			struct node_object *n = ct_node(&c, nodes[j]);

			n->spec.availability =
				j == (size_t)i % 2 ? NODE_DRAIN : NODE_ACTIVE;
			ct_node_put(&c, n);
		}
		ct_wait_ms(&c, 1000);
		ct_work(&c);
		EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
	}
	ct_fini(&c);
}
