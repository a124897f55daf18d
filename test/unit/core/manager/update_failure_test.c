/*
 * update_failure_test.c - updates whose tasks fail: paused, rolled back or
 * continued.
 */
#include "core/manager/update/fallback.h"
#include "core/model/compose_names.h"
#include "test/unit/core/manager/cluster.h"

static struct service *
new_spec(struct cluster_test *c, const char *image)
{
	struct service *s = ct_service_edit(c, "web");
	struct arena *a = object_arena(s);

	s->previous_spec = arena_alloc(a, sizeof(*s->previous_spec));
	model_copy(&service_spec_type, &ct_service(c, "web")->spec, a,
		   s->previous_spec);
	s->spec.task.container->image = arena_strdup(a, image);
	return s;
}

static void
update(struct cluster_test *c, const char *image)
{
	ct_service_put(c, new_spec(c, image));
	ct_wait_ms(c, 1);
}

static void
start(struct cluster_test *c, uint64_t replicas, const struct update_config *u)
{
	struct service *s = ct_service_new("web", replicas);
	struct arena *a = object_arena(s);

	s->spec.update = arena_alloc(a, sizeof(*u));
	*s->spec.update = *u;
	s->spec.rollback = arena_alloc(a, sizeof(*u));
	s->spec.rollback->parallelism = 1;
	ct_init(c, 1);
	ct_service_put(c, s);
	ct_work(c);
	ct_wait_ms(c, 1000);
}

/* Counts the live tasks with an image; if running is set, only those that
 * run. */
static size_t
count(struct cluster_test *c, const char *image, bool running)
{
	struct task_span all = ct_tasks(c, "web");
	size_t n = 0;

	for (size_t i = 0; i < all.count; i++)
		n += all.v[i]->desired_state <= TASK_RUNNING &&
		     (!running || all.v[i]->status.state == TASK_RUNNING) &&
		     str_eq(all.v[i]->spec.container->image, image);
	return n;
}

static int
state(struct cluster_test *c)
{
	const struct service *s = ct_service(c, "web");

	return s->update_status == NULL ? 0 : s->update_status->state;
}

static bool
says(struct cluster_test *c, const char *what)
{
	const char *message = ct_service(c, "web")->update_status->message;

	if (strstr(message, what) == NULL)
		printf("%s\n", message);
	return strstr(message, what) != NULL;
}

/* A live task with the image reports this state. Returns false if there is
 * none. */
static bool
report_one(struct cluster_test *c, const char *image, int how)
{
	struct task_span all = ct_tasks(c, "web");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->desired_state > TASK_RUNNING ||
		    t->status.state < TASK_ASSIGNED ||
		    t->status.state > TASK_RUNNING ||
		    !str_eq(t->spec.container->image, image))
			continue;
		ct_reports(c, t, how);
		return true;
	}
	return false;
}

T(the_first_failure_pauses_an_update_by_default)
{
	static const struct {
		const char *name;
		bool runs_first;
		int ends;
		const char *why;
	} rows[] = {
		{ "never ran", false, TASK_REJECTED, ": reported" },
		{ "ran for a moment", true, TASK_FAILED, ": reported" },
		{ "completed", true, TASK_COMPLETE,
		  ": it exited with 0, but should keep running" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct update_config u = { .parallelism = 1,
						 .delay_ns = NS_PER_S };
		struct cluster_test c;

		T_ROW(rows[i].name);
		start(&c, 3, &u);
		update(&c, "bad");
		EQ(count(&c, "bad", false), 1);
		if (rows[i].runs_first)
			ct_work(&c);
		OK(report_one(&c, "bad", rows[i].ends));
		EQ(state(&c), UPDATE_PAUSED);
		OK(says(&c, "update paused due to failure or early termination "
			    "of task "));
		OK(says(&c, rows[i].why));
		ct_wait_ms(&c, 600000);
		ct_new_leader(&c);
		ct_work(&c);
		EQ(count(&c, "whoami", true), rows[i].runs_first ? 2 : 3);
		EQ(state(&c), UPDATE_PAUSED);
		update(&c, "good"); /* and continues with the next spec */
		for (int slot = 0; slot < 3; slot++) {
			ct_work(&c);
			ct_wait_ms(&c, 1000);
		}
		ct_wait_ms(&c, 5000);
		EQ(count(&c, "good", true), 3);
		EQ(state(&c), UPDATE_COMPLETED);
		ct_fini(&c);
	}
}

/* The program exits right after its start, and both reports may arrive late. */
T(the_first_new_task_must_last_before_the_next_slot_starts)
{
	const struct update_config u = { .parallelism = 1 };
	struct cluster_test c;

	start(&c, 2, &u);
	update(&c, "bad");
	ct_work(&c);
	EQ(count(&c, "bad", true), 1);
	ct_wait_ms(&c, 900);
	OK(report_one(&c, "bad", TASK_FAILED));
	EQ(state(&c), UPDATE_PAUSED);
	EQ(count(&c, "whoami", true), 1);
	ct_fini(&c);
}

T(failures_beyond_the_ratio_stop_an_update)
{
	static const struct {
		const char *name;
		double ratio;
		int action;
		size_t failures; /* until it is paused; 5: never */
	} rows[] = {
		{ "none allowed", 0, FAILURE_PAUSE, 1 },
		{ "a quarter", 0.25, FAILURE_PAUSE, 2 },
		{ "half", 0.5, FAILURE_PAUSE, 3 },
		{ "all", 1, FAILURE_PAUSE, 5 },
		{ "continue", 0, FAILURE_CONTINUE, 5 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct update_config u = {
			.parallelism = 1,
			.max_failure_ratio = rows[i].ratio,
			.failure_action = rows[i].action,
		};
		struct cluster_test c;
		size_t failures = 0;

		T_ROW(rows[i].name);
		start(&c, 4, &u);
		update(&c, "bad");
		for (; failures < 4 && state(&c) == UPDATE_UPDATING; failures++)
			for (uint64_t slot = 1; slot <= 4; slot++) {
				const struct task *t = ct_task(&c, "web", slot);

				if (!str_eq(t->spec.container->image, "bad") ||
				    t->is_restart)
					continue;
				ct_prepare(&c);
				ct_reports(&c, ct_task(&c, "web", slot),
					   TASK_REJECTED);
				ct_new_leader(
					&c); /* which must know the failures */
				ct_wait_ms(&c, 1);
				break;
			}
		EQ(state(&c),
		   rows[i].failures < 5 ? UPDATE_PAUSED : UPDATE_UPDATING);
		EQ(failures, rows[i].failures < 5 ? rows[i].failures : 4);
		if (rows[i].failures == 5) {
			ct_wait_ms(&c, 5000);
			EQ(state(&c), UPDATE_COMPLETED);
		}
		ct_fini(&c);
	}
}

T(unrelated_failures_do_not_count_against_an_update)
{
	const struct update_config u = { .parallelism = 1,
					 .monitor_ns = 2 * NS_PER_S };
	struct cluster_test c;
	struct node_object *n;

	start(&c, 2, &u);
	update(&c, "v2");
	OK(report_one(&c, "whoami", TASK_FAILED)); /* an old task */
	EQ(state(&c), UPDATE_UPDATING);
	ct_work(&c);
	ct_wait_ms(&c, 1000);
	n = ct_node(&c, "node1"); /* a task that lost its node */
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	ct_work(&c);
	n = ct_node(&c, "node1");
	n->spec.availability = NODE_ACTIVE;
	ct_node_put(&c, n);
	ct_work(&c);
	EQ(state(&c), UPDATE_UPDATING);
	ct_wait_ms(&c, 2000);
	EQ(state(&c), UPDATE_COMPLETED);
	OK(report_one(&c, "v2", TASK_FAILED)); /* a task that ran long enough */
	EQ(state(&c), UPDATE_COMPLETED);
	ct_fini(&c);
}

/* More failures than fit in one transaction. */
T_LONG(thousands_of_simultaneous_failures_are_all_counted)
{
	const struct update_config u = { .failure_action = FAILURE_CONTINUE };
	struct cluster_test c;
	struct task_span all;
	size_t counted = 0;

	start(&c, 2500, &u);
	update(&c, "bad");
	for (uint64_t slot = 1; slot <= 2500; slot++) {
		all = state_tasks_of_slot(c.state, "web", slot);
		for (size_t i = 0; i < all.count; i++)
			if (all.v[i]->stands_by) {
				ct_report(&c, all.v[i], TASK_REJECTED);
				break;
			}
	}
	ct_settle(&c);
	all = ct_tasks(&c, "web");
	for (size_t i = 0; i < all.count; i++)
		counted += all.v[i]->update_failed &&
			   all.v[i]->status.state == TASK_REJECTED;
	EQ(counted, 2500);
	ct_fini(&c);
}

/* ---- rolling back ----------------------------------------------------- */

T(a_failed_update_is_rolled_back)
{
	const struct update_config u = { .parallelism = 2,
					 .failure_action = FAILURE_ROLLBACK };

	for (int fresh = 0; fresh < 2; fresh++) {
		struct cluster_test c;

		T_ROW(fresh ? "new leaders" : "one leader");
		start(&c, 4, &u);
		update(&c, "bad");
		OK(report_one(&c, "bad", TASK_REJECTED));
		if (fresh)
			ct_new_leader(&c);
		EQ(state(&c), UPDATE_ROLLBACK_STARTED);
		OK(says(&c, "update rolled back due to failure or early "
			    "termination of task "));
		OK(says(&c, ": reported"));
		EQ_STR(ct_service(&c, "web")->spec.task.container->image,
		       "whoami");
		OK(ct_service(&c, "web")->previous_spec == NULL);
		EQ(count(&c, "whoami", true), 4); /* never stopped */
		ct_work(&c);
		EQ(count(&c, "whoami", true), 4);
		EQ(count(&c, "bad", false), 0);
		if (fresh)
			ct_new_leader(&c);
		ct_wait_ms(&c, 5000);
		EQ(state(&c), UPDATE_ROLLBACK_COMPLETED);
		OK(says(&c, "rollback completed: update rolled back due to "));
		EQ(controllers_deadline(c.controllers), UINT64_MAX);
		ct_fini(&c);
	}
}

T(a_failed_rollback_is_paused)
{
	const struct update_config u = { .parallelism = 1,
					 .failure_action = FAILURE_ROLLBACK };
	struct cluster_test c;
	struct service *s;

	start(&c, 3, &u);
	s = new_spec(&c, "bad");
	s->previous_spec->rollback->failure_action = FAILURE_ROLLBACK;
	ct_service_put(&c, s);
	ct_wait_ms(&c, 1);
	ct_prepare(&c);
	OK(report_one(&c, "bad", TASK_FAILED));
	EQ(state(&c), UPDATE_ROLLBACK_STARTED);
	ct_wait_ms(&c, 1);
	for (uint64_t slot = 1; slot <= 3; slot++)
		if (ct_task(&c, "web", slot)->status.state < TASK_RUNNING)
			ct_reports(&c, ct_task(&c, "web", slot), TASK_REJECTED);
	EQ(state(&c), UPDATE_ROLLBACK_PAUSED);
	OK(says(&c, "rollback paused due to failure or early termination of "
		    "task "));
	ct_fini(&c);
}

T(an_update_that_cannot_be_rolled_back_is_paused_and_says_why)
{
	const struct update_config u = { .parallelism = 1,
					 .failure_action = FAILURE_ROLLBACK };
	struct cluster_test c;
	struct service *s;

	start(&c, 2, &u);
	s = new_spec(&c, "bad");
	s->previous_spec = NULL;
	ct_service_put(&c, s);
	ct_wait_ms(&c, 1);
	OK(report_one(&c, "bad", TASK_FAILED));
	EQ(state(&c), UPDATE_PAUSED);
	OK(says(&c, "; there is no earlier spec to roll back to"));
	s = new_spec(&c, "worse");
	s->previous_spec->task.networks.v = arena_alloc(
		object_arena(s), sizeof(struct network_attachment_config));
	s->previous_spec->task.networks.v[0].target = "gone";
	s->previous_spec->task.networks.count = 1;
	ct_service_put(&c, s);
	ct_wait_ms(&c, 1);
	OK(report_one(&c, "worse", TASK_FAILED));
	EQ(state(&c), UPDATE_PAUSED);
	OK(says(&c, "; it cannot be rolled back: "));
	ct_fini(&c);
}

/* ---- slots that cannot run -------------------------------------------- */

static void
limit_to_one_a_node(struct service *s)
{
	ct_placement(s)->max_replicas = 1;
}

/* One replica more than the nodes may have. */
T(a_slot_without_a_node_does_not_block_others)
{
	const struct update_config u = { .parallelism = 1 };
	struct cluster_test c;
	struct service *s = ct_service_new("web", 4);

	s->spec.update = arena_alloc(object_arena(s), sizeof(u));
	*s->spec.update = u;
	limit_to_one_a_node(s);
	ct_init(&c, 3);
	ct_service_put(&c, s);
	ct_work(&c);
	ct_wait_ms(&c, 1000);
	EQ(count(&c, "whoami", true), 3);
	for (int i = 0; i < 3; i++) {
		const char *const images[] = { "v2", "v3", "v4" };

		update(&c, images[i]);
		if (i == 1)
			ct_new_leader(&c);
		ct_prepare(&c);
		OK(count(&c, i == 0 ? "whoami" : images[i - 1], true) == 2);
		ct_work(&c);
		ct_wait_ms(&c, 1000);
		ct_work(&c);
		EQ(count(&c, images[i], true), 3);
		EQ(count(&c, images[i], false), 4);
		ct_wait_ms(&c, 1000);
	}
	ct_fini(&c);
}

static void
need_much_memory(struct service *s)
{
	struct arena *a = object_arena(s);
	struct resource_requirements *r = arena_alloc(a, sizeof(*r));

	r->reservations = arena_alloc(a, sizeof(*r->reservations));
	r->reservations->memory_bytes = INT64_C(1) << 50;
	s->spec.task.resources = r;
}

static void
need_a_label(struct service *s)
{
	struct placement *p = ct_placement(s);

	p->constraints.v = arena_array(object_arena(s), 1, sizeof(char *));
	p->constraints.v[0] = "node.labels.a==b";
	p->constraints.count = 1;
}

/* The updated slot finds no node. No task may be stopped, even when the
 * nodes are checked again. */
T(an_update_that_finds_no_node_stops_no_task)
{
	static void (*const needs[])(struct service *) = { need_much_memory,
							   need_a_label };
	const struct update_config u = { .parallelism = 1 };

	for (size_t i = 0; i < ARRAY_LEN(needs); i++) {
		struct cluster_test c;
		struct service *s;

		T_ROW(i == 0 ? "memory" : "a label");
		start(&c, 4, &u);
		s = new_spec(&c, "v2");
		needs[i](s);
		ct_service_put(&c, s);
		ct_work(&c);
		ct_new_leader(&c);
		ct_wait_ms(&c, 600000);
		ct_work(&c);
		EQ(count(&c, "whoami", true), 4);
		EQ(state(&c), UPDATE_UPDATING);
		ct_fini(&c);
	}
}

T(tasks_that_never_ran_are_replaced_immediately)
{
	const struct update_config u = { .parallelism = 1,
					 .delay_ns = 60 * NS_PER_S };
	struct cluster_test c;
	struct service *s = ct_service_new("web", 5);

	s->spec.update = arena_alloc(object_arena(s), sizeof(u));
	*s->spec.update = u;
	ct_init(&c, 1);
	ct_service_put(&c, s);
	for (uint64_t slot = 1; slot <= 5; slot++)
		ct_reports(&c, ct_task(&c, "web", slot), TASK_REJECTED);
	ct_wait_ms(&c, 1); /* their replacements wait for the restart delay */
	update(&c, "good");
	EQ(count(&c, "good", false), 5);
	ct_work(&c);
	EQ(count(&c, "good", true), 5);
	ct_fini(&c);
}

/* The second slot comes first while its task of the first version restarts. */
T(an_abandoned_version_is_replaced_before_a_task_that_has_recovered)
{
	const struct update_config u = { .parallelism = 1,
					 .delay_ns = 60 * NS_PER_S };
	struct cluster_test c;
	struct service *s;

	start(&c, 2, &u);
	s = new_spec(&c, "abandoned");
	fallback_choose(c.state, ct_service(&c, "web"), s);
	ct_service_put(&c, s);
	ct_work(&c);
	OK(report_one(&c, "whoami", TASK_FAILED));
	ct_wait_ms(&c, 5000);
	update(&c, "good");
	OK(ct_task(&c, "web", 2)->stands_by);
	OK(report_one(&c, "whoami", TASK_RUNNING));
	ct_prepare(&c);
	EQ(count(&c, "whoami", true), 1);
	ct_work(&c);
	EQ(count(&c, "abandoned", false), 0);
	EQ(count(&c, "whoami", true), 1);
	for (int slot = 0; slot < 3; slot++) {
		ct_wait_ms(&c, 60000);
		ct_work(&c);
	}
	EQ(count(&c, "good", true), 2);
	EQ(state(&c), UPDATE_COMPLETED);
	ct_fini(&c);
}

T(in_a_stack_exit_0_fails_an_update_only_for_a_declared_server)
{
	enum sign { NOTHING, ALWAYS, HEALTH_CHECK, NO_STACK };

	for (enum sign sign = NOTHING; sign <= NO_STACK; sign++) {
		struct cluster_test c;
		struct service *s;
		struct arena *a;

		start(&c, 1, &(struct update_config){ .parallelism = 1 });
		s = new_spec(&c, "ends");
		a = object_arena(s);
		ct_restart(s)->condition =
			sign == ALWAYS ? RESTART_ANY : RESTART_ON_FAILURE;
		if (sign != NO_STACK)
			s->spec.labels = kvs_with(&s->spec.labels, a,
						  STACK_LABEL, "shop");
		if (sign == HEALTH_CHECK) {
			struct healthcheck *h = arena_alloc(a, sizeof(*h));

			*array_push(&h->test, a) = "CMD";
			s->spec.task.container->healthcheck = h;
		}
		fallback_choose(c.state, ct_service(&c, "web"), s);
		ct_service_put(&c, s);
		ct_wait_ms(&c, 1);
		ct_work(&c);
		OK(report_one(&c, "ends", TASK_COMPLETE));
		EQ(state(&c) == UPDATE_PAUSED, sign != NOTHING);
		ct_fini(&c);
	}
}
