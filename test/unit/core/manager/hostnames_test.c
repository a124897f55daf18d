/* hostnames_test.c - with Compose's rules, a slot keeps its host name. */
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/model/stack/hostname.h"
#include "test/unit/core/manager/cluster.h"

#define WEB_1 "abdbf2012d85"
#define WEB_2 "fbfd335b9240"
#define OLD_NAME "0123456789ab"

static void
start(struct cluster_test *c, uint64_t replicas, bool is_compose)
{
	struct service *s = ct_service_new("web", replicas);

	ct_init(c, 2);
	if (is_compose)
		s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
					  STACK_MEANING_LABEL, "compose");
	ct_service_put(c, s);
}

/* A node of an earlier release reports no host name. */
static void
report_running(struct cluster_test *c, const char *hostname)
{
	const struct task *t = ct_task(c, "web", 1);
	struct task_status s = {
		.state = TASK_RUNNING,
		.timestamp = c->now.wall_ns,
		.hostname = hostname,
		.container =
			&(struct container_status){ .container_id = OLD_NAME
						    "cdef0123" },
	};
	struct tx tx = { .wall_ns = c->now.wall_ns };

	controllers_task_status(c->controllers, c->now, t->node_id, t->head.id,
				&s, &tx);
	ct_apply(c, &tx);
	ct_settle(c);
}

static void
scale(struct cluster_test *c, uint64_t replicas)
{
	struct service *s = ct_service_edit(c, "web");

	s->spec.mode.replicated->replicas.v = replicas;
	ct_service_put(c, s);
	ct_work(c);
	ct_wait_ms(c, 60000);
}

/* Users' data is stored under these names, so they are fixed. */
T(each_slot_has_its_own_derived_name_through_a_crash)
{
	struct cluster_test c;

	start(&c, 2, true);
	EQ_STR(ct_task(&c, "web", 1)->hostname, WEB_1);
	EQ_STR(ct_task(&c, "web", 2)->hostname, WEB_2);
	report_running(&c, WEB_1);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	EQ(ct_tasks(&c, "web").count, 3);
	EQ_STR(ct_task(&c, "web", 1)->hostname, WEB_1);
	EQ(ct_service(&c, "web")->hostnames.count, 0);
	ct_fini(&c);
}

T(the_name_from_an_earlier_release_survives_the_removal_of_all_tasks)
{
	struct cluster_test c;

	start(&c, 1, true);
	report_running(&c, NULL);
	scale(&c, 0);
	EQ(ct_tasks(&c, "web").count, 0);
	ct_new_leader(&c);
	scale(&c, 2);
	EQ_STR(ct_task(&c, "web", 1)->hostname, OLD_NAME);
	EQ_STR(ct_task(&c, "web", 2)->hostname, WEB_2);
	ct_fini(&c);
}

/* An earlier leader drops the reported name when it writes the task. */
T(a_later_report_corrects_a_name_that_was_inferred_wrongly)
{
	struct cluster_test c;

	start(&c, 1, true);
	report_running(&c, NULL);
	report_running(&c, WEB_1);
	scale(&c, 0);
	scale(&c, 1);
	EQ_STR(ct_task(&c, "web", 1)->hostname, WEB_1);
	ct_fini(&c);
}

T(a_stack_file_keeps_the_container_id_as_host_name)
{
	struct cluster_test c;

	start(&c, 1, false);
	report_running(&c, NULL);
	ct_reports(&c, ct_task(&c, "web", 1), TASK_FAILED);
	OK(str_empty(ct_task(&c, "web", 1)->hostname));
	EQ(ct_service(&c, "web")->hostnames.count, 0);
	ct_fini(&c);
}
