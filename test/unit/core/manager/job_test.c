/* job_test.c - the runs of replicated and global jobs. */
#include "core/base/id.h"
#include "core/manager/job.h"
#include "core/manager/spec_change.h"
#include "core/model/reason/reason.h"
#include "test/unit/core/manager/cluster.h"
#include "core/manager/node_grace.h"

/* Makes a job without putting it. total is 0 for a global job. */
static struct service *
job_new(const char *id, uint64_t total, uint64_t concurrent)
{
	struct service *s = ct_service_new(id, 1);
	struct arena *a = object_arena(s);
	struct service_mode *m = &s->spec.mode;
	struct service_spec spec;

	m->replicated = NULL;
	if (total == 0) {
		m->global_job = arena_alloc(a, sizeof(*m->global_job));
	} else {
		m->replicated_job = arena_alloc(a, sizeof(*m->replicated_job));
		m->replicated_job->total_completions =
			(struct opt_u64){ true, total };
		m->replicated_job->max_concurrent =
			(struct opt_u64){ true, concurrent };
	}
	model_copy(&service_spec_type, &s->spec, a, &spec);
	spec_change_put(s, &spec, 0);
	return s;
}

/* Changes the job as "service update --force" does. */
static void
run_again(struct cluster_test *c, const char *id)
{
	struct service *s = ct_service_edit(c, id);
	struct service_spec spec;

	model_copy(&service_spec_type, &s->spec, object_arena(s), &spec);
	spec.task.force_update++;
	spec_change_put(s, &spec, s->head.version.index);
	ct_service_put(c, s);
}

/* Returns "RUNNING/DESIRED COMPLETED", as "service ls" counts. */
static const char *
counts(struct cluster_test *c, const char *id)
{
	static char text[40];
	struct service_status n;

	job_count(c->state, ct_service(c, id), &n);
	snprintf(text, sizeof(text), "%d/%d %d", (int)n.running_tasks,
		 (int)n.desired_tasks, (int)n.completed_tasks);
	return text;
}

/* The newest task of the slot ends with this state. */
static void
ends(struct cluster_test *c, const char *id, uint64_t slot, int state)
{
	ct_reports(c, ct_task(c, id, slot), state);
	ct_work(c);
}

T(a_job_completes_as_often_as_asked_and_a_few_at_a_time)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, job_new("job", 3, 2));
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "2/2 0");
	EQ(ct_task(&c, "job", 1)->desired_state, TASK_COMPLETE);
	EQ(ct_service(&c, "job")->job->last_execution, WALL_START);
	ends(&c, "job", 2, TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "2/2 1");
	ends(&c, "job", 1, TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "1/2 2");
	ends(&c, "job", 3, TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "0/2 3");
	EQ(ct_tasks(&c, "job").count, 3);
	ct_wait_ms(&c, 3600000);
	ct_new_leader(&c);
	EQ(ct_tasks(&c, "job").count, 3); /* nothing runs again on its own */
	ct_fini(&c);
}

T(a_failed_task_of_a_job_is_restarted_by_its_policy)
{
	struct cluster_test c;
	struct service *s = job_new("job", 2, 1);

	ct_restart(s)->max_attempts = (struct opt_u64){ true, 1 };
	ct_init(&c, 1);
	ct_service_put(&c, s);
	ct_work(&c);
	ends(&c, "job", 1, TASK_FAILED);
	EQ(ct_task(&c, "job", 1)->desired_state, TASK_READY);
	EQ_STR(counts(&c, "job"), "0/1 0"); /* the delay takes up its place */
	ct_wait_ms(&c, 5000);
	ct_work(&c);
	EQ(ct_task(&c, "job", 1)->desired_state, TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "1/1 0");
	ends(&c, "job", 1, TASK_FAILED); /* no attempt is left */
	EQ(ct_task(&c, "job", 1)->status.state, TASK_FAILED);
	EQ_STR(counts(&c, "job"), "1/1 0"); /* slot 2 */
	EQ(job_run_of(c.state, ct_service(&c, "job")), JOB_BUSY);
	ends(&c, "job", 2, TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "0/1 1");
	EQ(job_run_of(c.state, ct_service(&c, "job")), JOB_GIVEN_UP);
	EQ(controllers_deadline(c.controllers), UINT64_MAX);
	ct_fini(&c);
}

T(an_update_runs_the_job_again_when_the_old_tasks_have_stopped)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, job_new("job", 2, 2));
	ct_work(&c);
	ends(&c, "job", 1, TASK_COMPLETE);
	run_again(&c, "job");
	EQ(ct_service(&c, "job")->job->iteration.index, 1);
	EQ(ct_tasks(&c, "job").count, 2);
	EQ(ct_task(&c, "job", 2)->desired_state, TASK_SHUTDOWN);
	EQ_STR(counts(&c, "job"), "0/2 0");
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "2/2 0");
	EQ(ct_tasks(&c, "job").count, 4);
	EQ(ct_task(&c, "job", 1)->job_iteration->index, 1);
	ct_fini(&c);
}

T(the_tasks_of_the_last_five_runs_stay)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, job_new("job", 1, 1));
	for (int run = 1; run <= 8; run++) {
		ct_work(&c);
		ends(&c, "job", 1, TASK_COMPLETE);
		EQ_STR(counts(&c, "job"), "0/1 1");
		EQ(ct_tasks(&c, "job").count, run < 5 ? run : 5);
		run_again(&c, "job");
	}
	ct_fini(&c);
}

/* Returns the node on which the job's first task runs. It falls silent. */
static const char *
lose_node(struct cluster_test *c, struct service *job)
{
	static char id[ID_LEN + 1];
	struct node_object *n;

	ct_init(c, 2);
	ct_service_put(c, job);
	ct_work(c);
	snprintf(id, sizeof(id), "%s", ct_tasks(c, "job").v[0]->node_id);
	n = ct_node(c, id);
	n->status.state = NODE_DOWN;
	n->status.message = NODE_GRACE_SILENT;
	n->status.reason = reason_name(REASON_NODE_SILENT);
	n->down_since = c->now.wall_ns;
	ct_node_put(c, n);
	ct_wait_ms(c, 3600000);
	ct_new_leader(c);
	return id;
}

static void
give_up(struct cluster_test *c, const char *node_id)
{
	struct node_object *n = ct_node(c, node_id);

	n->spec.availability = NODE_DRAIN;
	ct_node_put(c, n);
}

T(a_job_waits_for_a_silent_node_until_a_user_gives_it_up)
{
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;
	const char *node = lose_node(&c, job_new("job", 1, 1));
	struct task shown = *ct_task(&c, "job", 1);

	EQ(ct_tasks(&c, "job").count, 1);
	EQ(shown.desired_state, TASK_COMPLETE);
	node_grace_show_task(c.state, c.now, &a, &shown);
	OK(strstr(shown.status.err, "swarm node drain") != NULL);
	give_up(&c, node);
	EQ(ct_tasks(&c, "job").count, 2);
	ct_fini(&c);
}

/* A job gets such a task when a user gives up the volume of the silent node. */
T(a_replacement_says_that_it_waits_for_a_silent_node)
{
	owned(arena_fini) struct arena a = { 0 };
	struct cluster_test c;
	struct task next;

	(void)lose_node(&c, job_new("job", 1, 1));
	next = *ct_task(&c, "job", 1);
	next.node_id = NULL;
	next.desired_state = TASK_READY;
	next.status = (struct task_status){ .state = TASK_NEW };
	node_grace_show_task(c.state, c.now, &a, &next);
	OK(strstr(str_or(next.status.err, ""), "swarm node drain") != NULL);
	ct_fini(&c);
}

T(the_next_run_waits_for_a_silent_node_too)
{
	struct cluster_test c;
	const char *node = lose_node(&c, job_new("job", 1, 1));

	run_again(&c, "job");
	ct_wait_ms(&c, 3600000);
	EQ(ct_tasks(&c, "job").count, 1);
	give_up(&c, node);
	EQ(ct_task(&c, "job", 1)->job_iteration->index, 1);
	ct_fini(&c);
}

T(a_job_with_reschedule_after_does_not_wait)
{
	struct service *s = job_new("job", 1, 1);
	struct cluster_test c;

	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s),
				  LABEL_RESCHEDULE_AFTER, "1m");
	(void)lose_node(&c, s);
	EQ(ct_tasks(&c, "job").count, 2);
	ct_fini(&c);
}

T(a_global_job_is_not_interrupted_on_a_silent_node)
{
	struct cluster_test c;

	(void)lose_node(&c, job_new("job", 0, 0));
	EQ(ct_tasks(&c, "job").count, 2);
	EQ(ct_tasks(&c, "job").v[0]->desired_state, TASK_COMPLETE);
	EQ(ct_tasks(&c, "job").v[1]->desired_state, TASK_COMPLETE);
	ct_fini(&c);
}

T(a_job_continues_elsewhere_if_its_node_leaves)
{
	struct cluster_test c;
	struct node_object *n;
	const struct task *t;
	char first[ID_LEN + 1];

	ct_init(&c, 2);
	ct_service_put(&c, job_new("job", 1, 1));
	ct_work(&c);
	t = ct_task(&c, "job", 1);
	snprintf(first, sizeof(first), "%s", t->head.id);
	n = ct_node(&c, t->node_id);
	n->status.state = NODE_DOWN;
	ct_node_put(&c, n);
	ct_reports(&c, ct_task(&c, "job", 1), TASK_RUNNING);
	t = ct_task(&c, "job", 1);
	OK(!str_eq(t->head.id, first));
	EQ(t->desired_state, TASK_COMPLETE);
	/* The first node is back, and had completed the task. */
	ct_reports(&c, state_get(c.state, OBJECT_TASK, first), TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "0/1 1");
	ct_reports(&c, ct_task(&c, "job", 1), TASK_FAILED);
	EQ_STR(counts(&c, "job"), "0/1 1");
	EQ(ct_tasks(&c, "job").count, 2);
	ct_fini(&c);
}

T(a_drained_node_does_not_repeat_a_finished_task)
{
	struct cluster_test c;
	struct node_object *n;

	ct_init(&c, 2);
	ct_service_put(&c, job_new("job", 2, 2));
	ct_work(&c);
	ends(&c, "job", 1, TASK_COMPLETE);
	n = ct_node(&c, ct_task(&c, "job", 1)->node_id);
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	ct_work(&c);
	EQ(ct_tasks(&c, "job").count, 2);
	EQ_STR(counts(&c, "job"), "1/2 1");
	ct_fini(&c);
}

T(a_global_job_runs_once_on_each_node_and_on_later_ones)
{
	struct cluster_test c;
	struct node_object *n;

	ct_init(&c, 2);
	ct_service_put(&c, job_new("job", 0, 0));
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "2/2 0");
	while (ct_count(&c, "job", TASK_RUNNING, 0) > 0)
		for (size_t i = 0; i < ct_tasks(&c, "job").count; i++)
			ct_reports(&c, ct_tasks(&c, "job").v[i], TASK_COMPLETE);
	EQ_STR(counts(&c, "job"), "0/0 2");
	ct_put(&c, ct_node_new("node3"), TX_ABSENT);
	ct_settle(&c);
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "1/1 2");
	n = ct_node(&c, "node1");
	n->spec.availability = NODE_DRAIN;
	ct_node_put(&c, n);
	n = ct_node(&c, "node1");
	n->spec.availability = NODE_ACTIVE;
	ct_node_put(&c, n);
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "1/1 2");
	run_again(&c, "job");
	ct_work(&c);
	EQ_STR(counts(&c, "job"), "3/3 0");
	ct_fini(&c);
}

T(a_task_that_fails_during_its_delay_keeps_its_place)
{
	struct cluster_test c;

	ct_init(&c, 1);
	ct_service_put(&c, job_new("job", 2, 1));
	ct_work(&c);
	ends(&c, "job", 1, TASK_FAILED);
	ends(&c, "job", 1, TASK_REJECTED);
	EQ(ct_tasks(&c, "job").count, 2); /* none in slot 2 */
	ct_fini(&c);
}
