/* succession_test.c - which tasks continue the container of an earlier one. */
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "test/unit/core/manager/cluster.h"

static struct cluster_test c;
static char first[64], node[64];

static const struct task *
web(void)
{
	return ct_task(&c, "web", 1);
}

/* The task of "other" makes the first node the least attractive one. */
static void
begin(bool as_compose)
{
	struct service *s = ct_service_new("web", 1);

	ct_init(&c, 2);
	if (as_compose)
		s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
					  STACK_MEANING_LABEL, "compose");
	ct_service_put(&c, s);
	ct_work(&c);
	ct_service_put(&c, ct_service_new("other", 2));
	ct_work(&c);
	snprintf(first, sizeof(first), "%s", web()->head.id);
	snprintf(node, sizeof(node), "%s", web()->node_id);
}

static void
expect_restart_after(uint64_t ms)
{
	ct_reports(&c, web(), TASK_FAILED);
	ct_wait_ms(&c, ms - 1);
	EQ(web()->desired_state, TASK_READY);
	ct_wait_ms(&c, 1);
	EQ(web()->desired_state, TASK_RUNNING);
	ct_work(&c);
}

static void
expect_same_container(void)
{
	OK(!str_eq(web()->head.id, first));
	EQ_STR(web()->origin, first);
	EQ_STR(web()->node_id, node);
}

T(a_crash_is_restarted_in_place_with_dockers_delays)
{
	begin(true);
	for (uint64_t ms = 100; ms <= 6400; ms *= 2) {
		expect_restart_after(ms);
		expect_same_container();
	}
	ct_wait_ms(&c, 10000);
	expect_restart_after(100);
	EQ(ct_count(&c, "web", TASK_FAILED, TASK_SHUTDOWN), 4);
	ct_fini(&c);
}

T(a_stack_file_gets_a_new_container_after_the_usual_delay)
{
	begin(false);
	expect_restart_after(5000);
	OK(str_empty(web()->origin));
	ct_fini(&c);
}

T(a_stop_keeps_the_container_without_any_history)
{
	struct cluster *settings;

	begin(true);
	settings = object_clone(state_cluster(c.state));
	settings->spec.orchestration.task_history_limit =
		(struct opt_i64){ true, 0 };
	ct_put(&c, settings, settings->head.version.index);
	for (int stops = 1; stops >= 0; stops--) {
		struct service *s = object_clone(ct_service(&c, "web"));

		ct_work(&c);
		s->stopped_at = stops ? c.now.wall_ns : 0;
		ct_service_put(&c, s);
	}
	expect_same_container();
	OK(state_get(c.state, OBJECT_TASK, first) != NULL);
	ct_work(&c);
	EQ(ct_tasks(&c, "web").count, 1);
	ct_fini(&c);
}

T(a_restart_keeps_the_container_and_a_rebalance_does_not)
{
	for (int restarts = 0; restarts < 2; restarts++) {
		const char *ids[] = { first };
		struct service *s;

		begin(true);
		s = ct_service_edit(&c, "web");
		s->moving = (struct strings){ ids, 1 };
		s->moving_restarts = restarts;
		ct_service_put(&c, s);
		EQ(web()->stands_by, !restarts);
		ct_work(&c);
		if (restarts)
			expect_same_container();
		else
			OK(str_empty(web()->origin));
		ct_fini(&c);
	}
}

T(a_restart_replaces_only_a_container_that_keeps_crashing)
{
	static const struct {
		unsigned crashes;
		uint64_t runs_ms; /* since the last one */
		bool is_replaced;
	} rows[] = { { 1, 0, false }, { 2, 0, true }, { 2, 10000, false } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char id[64];
		struct service *s;

		begin(true);
		for (unsigned k = 0; k < rows[i].crashes; k++)
			expect_restart_after(100U << k);
		ct_wait_ms(&c, rows[i].runs_ms);
		snprintf(id, sizeof(id), "%s", web()->head.id);
		s = ct_service_edit(&c, "web");
		s->moving = (struct strings){ (const char *[]){ id }, 1 };
		s->moving_restarts = true;
		s->retry_at = c.now.wall_ns;
		ct_service_put(&c, s);
		ct_work(&c);
		OK(!str_eq(web()->head.id, id));
		EQ(str_empty(web()->origin), rows[i].is_replaced);
		ct_fini(&c);
	}
}

T(a_changed_service_or_another_node_means_a_new_container)
{
	struct node_object *n;
	struct service *s;

	begin(true);
	n = ct_node(&c, node);
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	ct_work(&c);
	OK(!str_eq(web()->node_id, node) && str_empty(web()->origin));
	s = ct_service_edit(&c, "web");
	s->spec.task.force_update++;
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(web()->spec.force_update, 1);
	OK(str_empty(web()->origin));
	ct_fini(&c);
}
