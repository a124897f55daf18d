/* outcome_test.c - when waiting for a service is pointless. */
#include "core/progress/outcome.h"

#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "test/t.h"

#define TASKS_MAX 5

/* Creates the tasks of slot 1, newest first, one per letter: c completed, f
 * failed, r rejected, s shut down, R running, p starting. */
static uint32_t
tasks_of(const char *states, struct task *v, struct container_status *exits)
{
	static const struct {
		char letter;
		int state, desired;
	} kinds[] = {
		{ 'c', TASK_COMPLETE, TASK_SHUTDOWN },
		{ 'f', TASK_FAILED, TASK_SHUTDOWN },
		{ 'n', TASK_FAILED, TASK_SHUTDOWN }, /* the program never ran */
		{ 'r', TASK_REJECTED, TASK_SHUTDOWN },
		{ 's', TASK_SHUTDOWN, TASK_SHUTDOWN },
		{ 'R', TASK_RUNNING, TASK_RUNNING },
		{ 'p', TASK_READY, TASK_READY },
	};
	uint32_t count = 0;

	for (; states[count] != '\0'; count++)
		for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
			struct task *t = &v[count];

			if (kinds[i].letter != states[count])
				continue;
			*t = (struct task){ .slot = 1,
					    .head.created_at = 100 - count,
					    .desired_state = kinds[i].desired };
			t->status.state = kinds[i].state;
			if (states[count] == 'f') {
				exits[count].exit_code = 2;
				t->status.container = &exits[count];
				t->status.err = "task: non-zero exit (2)";
			}
			if (states[count] == 'n')
				t->status.err = "exec: /x: no such file";
			if (states[count] == 'r')
				t->status.err = "No such image: ghost:1";
		}
	return count;
}

T(the_outcome_follows_from_the_tasks_of_a_slot)
{
	static const struct {
		const char *states;
		uint64_t completed;
		const char *failure;
	} rows[] = {
		{ "R", 0, NULL },
		{ "p", 0, NULL },
		{ "pff", 0, NULL },
		{ "pfff", 0,
		  "web.1 exited with status 2 three times; see: swarm service "
		  "logs web" },
		{ "prrr", 0,
		  "web.1 failed three times: No such image: ghost:1; see: "
		  "swarm service ps web" },
		{ "Rfff", 0, NULL },
		{ "pfcff", 0, NULL },
		{ "pfsff", 0, NULL },
		{ "c", 1, NULL },
		{ "cf", 1, NULL },
		{ "pc", 0, NULL },
		{ "pccc", 0,
		  "web.1 exited with 0 three times and was restarted each "
		  "time, because a service should keep running; see: swarm "
		  "service logs web" },
		{ "Rccc", 0, NULL },
		{ "f", 0,
		  "web.1 exited with status 2, and its restart policy does not "
		  "replace it; see: swarm service logs web" },
		{ "n", 0,
		  "web.1 failed: exec: /x: no such file, and its restart "
		  "policy does not replace it; see: swarm service ps web" },
		{ "s", 0, NULL },
	};
	const struct service s = { .spec.name = "web" };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct container_status exits[TASKS_MAX] = { 0 };
		struct task v[TASKS_MAX];
		struct outcome o;
		struct arena a;

		T_ROW(rows[i].states);
		arena_init(&a);
		outcome_of(&s, v, tasks_of(rows[i].states, v, exits), &a, &o);
		EQ(o.completed, rows[i].completed);
		EQ_STR(str_or(o.failure, "none"),
		       str_or(rows[i].failure, "none"));
		arena_fini(&a);
	}
}

T(all_slots_are_counted_after_a_failure)
{
	const struct service s = { .spec.name = "sum" };
	struct task v[] = { { .slot = 1 }, { .slot = 2 }, { .slot = 3 } };
	struct outcome o;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(v); i++) {
		v[i].desired_state = TASK_SHUTDOWN;
		v[i].status.state = i == 1 ? TASK_COMPLETE : TASK_FAILED;
	}
	outcome_of(&s, v, ARRAY_LEN(v), &a, &o);
	EQ(o.completed, 1);
	EQ(o.given_up, 2);
	EQ_STR(o.failure,
	       "sum.1 failed, and its restart policy does not replace it; see: "
	       "swarm service ps sum");
	arena_fini(&a);
}

/* A task of an earlier try has the same spec as the update. */
T(a_failure_from_before_a_change_is_told_apart)
{
	struct update_status u = { .started_at = 50 };
	struct service s = { .spec.name = "web", .head.updated_at = 50 };
	struct container_status exits[TASKS_MAX] = { 0 };
	struct task v[TASKS_MAX];
	uint32_t count = tasks_of("f", v, exits);
	struct outcome o;
	struct arena a;

	arena_init(&a);
	v[0].head.created_at = 49;
	outcome_of(&s, v, count, &a, &o);
	OK(o.failure == NULL && o.old_failure != NULL);
	s.update_status = &u;
	outcome_of(&s, v, count, &a, &o);
	OK(o.failure == NULL && o.old_failure != NULL);
	u.completed_at = 60;
	outcome_of(&s, v, count, &a, &o);
	OK(o.failure != NULL && o.old_failure == NULL);
	arena_fini(&a);
}

T(a_task_that_starts_after_failures_is_an_attempt)
{
	const struct service s = { .spec.name = "web" };
	struct container_status exits[TASKS_MAX] = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct task v[TASKS_MAX];
	const uint32_t count = tasks_of("pfff", v, exits);
	struct outcome o;

	outcome_of(&s, v, count, &a, &o);
	EQ(o.attempt_at, 0); /* it waits for its restart delay */
	v[0].desired_state = TASK_RUNNING;
	outcome_of(&s, v, count, &a, &o);
	OK(o.failure != NULL);
	EQ(o.attempt_at, v[0].head.created_at);
}

T(distant_failures_are_not_a_series)
{
	const struct service s = { .spec.name = "web" };
	struct container_status exits[TASKS_MAX] = { 0 };
	struct task v[TASKS_MAX];
	uint32_t count = tasks_of("pfff", v, exits);
	struct outcome o;
	struct arena a;

	arena_init(&a);
	v[1].status.timestamp = 3600 * NS_PER_S;
	outcome_of(&s, v, count, &a, &o);
	OK(o.failure == NULL);
	arena_fini(&a);
}

T(an_interrupted_job_that_is_never_restarted_does_not_complete)
{
	struct restart_policy never = { .condition = RESTART_NONE };
	struct version run = { 1 };
	const struct service s = { .spec.name = "migrate" };
	struct task t = { .slot = 1,
			  .job_iteration = &run,
			  .spec.restart = &never,
			  .desired_state = TASK_SHUTDOWN,
			  .status.state = TASK_RUNNING };
	struct outcome o;
	struct arena a;

	arena_init(&a);
	outcome_of(&s, &t, 1, &a, &o); /* it may still complete */
	OK(o.failure == NULL && o.waiting == NULL);
	t.status.lost = true;
	outcome_of(&s, &t, 1, &a, &o);
	EQ_STR(o.waiting,
	       "migrate.1 is on a host that is down; see: swarm problems");
	t.status.lost = false;
	t.status.state = TASK_SHUTDOWN;
	outcome_of(&s, &t, 1, &a, &o);
	EQ_STR(o.failure, "migrate.1 was interrupted before it completed, and "
			  "its restart policy does not replace it; see: swarm "
			  "service ps migrate");
	t.was_stopped = true;
	outcome_of(&s, &t, 1, &a, &o);
	OK(o.failure == NULL);
	arena_fini(&a);
}

T(a_job_that_may_run_no_task_does_not_complete)
{
	struct replicated_job_mode m = { .max_concurrent = { true, 0 },
					 .total_completions = { true, 2 } };
	const struct service s = { .spec = { .name = "sum",
					     .mode.replicated_job = &m } };
	struct task none;
	struct outcome o;
	struct arena a;

	arena_init(&a);
	outcome_of(&s, &none, 0, &a, &o);
	EQ_STR(o.failure, "sum runs no task while --max-concurrent is 0");
	m.total_completions.v = 0;
	outcome_of(&s, &none, 0, &a, &o);
	OK(o.failure == NULL);
	arena_fini(&a);
}

T(a_task_without_a_node_has_a_reason)
{
	const struct service s = { .spec.name = "web" };
	struct task v[] = {
		{ .slot = 2, .desired_state = TASK_RUNNING },
		{ .slot = 1, .desired_state = TASK_RUNNING },
	};
	struct outcome o;
	struct arena a;

	arena_init(&a);
	v[0].status.state = TASK_PENDING;
	v[0].status.err = "no suitable node (insufficient resources on 1 node)";
	v[1].status.state = TASK_RUNNING;
	outcome_of(&s, v, 2, &a, &o);
	EQ_STR(o.waiting,
	       "web.2 is still pending: no suitable node (insufficient "
	       "resources on 1 node); see: swarm service ps web");
	OK(o.failure == NULL);
	arena_fini(&a);
}

T(with_dockers_delays_the_failures_must_span_ten_seconds)
{
	struct kv meaning = { STACK_MEANING_LABEL, "compose" };
	const struct service s = { .spec = { "web", { &meaning, 1 } } };
	owned(arena_fini) struct arena a = { 0 };

	for (int64_t seconds = 9; seconds <= 10; seconds++) {
		struct container_status exits[TASKS_MAX] = { 0 };
		struct task v[TASKS_MAX];
		const uint32_t count = tasks_of("pffff", v, exits);
		struct outcome o;

		v[1].status.timestamp = seconds * NS_PER_S;
		outcome_of(&s, v, count, &a, &o);
		EQ(o.failure != NULL, seconds == 10);
	}
}
