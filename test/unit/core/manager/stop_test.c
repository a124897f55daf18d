/* stop_test.c - a stopped service has no tasks, and gets them back at its
 * start. */
#include "core/base/str.h"
#include "core/protocol/stack.h"
#include "test/unit/core/manager/cluster.h"

static void
set_stopped(struct cluster_test *c, const char *id, bool is_stopped)
{
	struct service *s = object_clone(ct_service(c, id));

	s->stopped_at = is_stopped ? c->now.wall_ns : 0;
	ct_service_put(c, s);
}

static size_t
running(struct cluster_test *c, const char *id)
{
	return ct_count(c, id, TASK_RUNNING, TASK_RUNNING);
}

T(a_start_fills_all_slots_whatever_the_mode_and_the_restart_policy)
{
	for (int i = 0; i < 4; i++) {
		struct service *s = ct_service_new("web", 3);
		struct cluster_test c;

		ct_init(&c, 3);
		if (i & 1)
			ct_make_global(s);
		ct_restart(s)->condition = i & 2 ? RESTART_NONE : RESTART_ANY;
		ct_service_put(&c, s);
		ct_work(&c);
		set_stopped(&c, "web", true);
		ct_work(&c);
		ct_new_leader(&c);
		ct_wait_ms(&c, 600000);
		EQ(ct_count(&c, "web", TASK_SHUTDOWN, TASK_SHUTDOWN), 3);
		EQ(ct_tasks(&c, "web").count, 3);
		set_stopped(&c, "web", false);
		ct_work(&c);
		EQ(running(&c, "web"), 3);
		ct_fini(&c);
	}
}

T(a_quick_start_waits_until_the_old_tasks_have_ended)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 1));
	ct_work(&c);
	set_stopped(&c, "web", true);
	set_stopped(&c, "web", false);
	EQ(ct_tasks(&c, "web").count, 1);
	ct_work(&c);
	EQ(running(&c, "web"), 1);
	ct_fini(&c);
}

T(a_start_repeats_a_task_that_failed_but_none_that_completed)
{
	struct service *s = ct_service_new("once", 2);
	struct cluster_test c;

	ct_init(&c, 1);
	ct_restart(s)->condition = RESTART_NONE;
	ct_service_put(&c, s);
	ct_work(&c);
	ct_reports(&c, ct_task(&c, "once", 1), TASK_COMPLETE);
	ct_reports(&c, ct_task(&c, "once", 2), TASK_FAILED);
	set_stopped(&c, "once", true);
	set_stopped(&c, "once", false);
	ct_work(&c);
	EQ(running(&c, "once"), 1);
	EQ(ct_task(&c, "once", 2)->status.state, TASK_RUNNING);
	ct_fini(&c);
}

T(a_dependency_stops_last_but_does_not_wait_for_ever)
{
	struct service *web = ct_service_new("web", 1);
	struct cluster_test c;

	ct_init(&c, 1);
	web->spec.labels = kvs_with(&web->spec.labels, object_arena(web),
				    STACK_DEPENDS_LABEL, "db:service_started");
	ct_service_put(&c, ct_service_new("db", 1));
	ct_service_put(&c, web);
	ct_work(&c);
	set_stopped(&c, "web", true);
	set_stopped(&c, "db", true);
	ct_wait_ms(&c, 100000);
	EQ(running(&c, "db"), 1);
	ct_wait_ms(&c, 21000);
	EQ(running(&c, "db"), 0);
	ct_work(&c);
	set_stopped(&c, "web", false);
	EQ_STR(ct_task(&c, "web", 1)->status.err,
	       "waiting for service db, which is stopped");
	ct_fini(&c);
}

T(a_timeout_applies_only_to_the_tasks_that_existed_when_it_was_given)
{
	struct cluster_test c;
	struct service *s;

	ct_init(&c, 1);
	ct_service_put(&c, ct_service_new("web", 1));
	ct_work(&c);
	s = object_clone(ct_service(&c, "web"));
	s->stop_timeout_ns = (struct opt_i64){ .v = NS_PER_S, .set = true };
	s->stopped_at = s->stop_timeout_at = c.now.wall_ns;
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(task_stop_grace_ns(ct_tasks(&c, "web").v[0]), NS_PER_S);
	ct_wait_ms(&c, 1000);
	set_stopped(&c, "web", false);
	ct_work(&c);
	set_stopped(&c, "web", true);
	ct_work(&c);
	EQ(ct_tasks(&c, "web").count, 2);
	EQ(task_stop_grace_ns(ct_tasks(&c, "web").v[0]) +
		   task_stop_grace_ns(ct_tasks(&c, "web").v[1]),
	   11 * NS_PER_S);
	ct_fini(&c);
}
