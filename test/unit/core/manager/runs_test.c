/* runs_test.c - jobs with a schedule. The tests begin at a full minute. */
#include "core/manager/runs/runs.h"

#include "core/manager/spec_change.h"
#include "test/unit/core/manager/cluster.h"

#define MINUTE_MS UINT64_C(60000)
#define YEAR_S (INT64_C(365) * 86400)

/* Changes a label, or with NULL only the tasks' spec. */
static void
change(struct cluster_test *c, const char *label, const char *value)
{
	struct service *s = ct_service_edit(c, "job");
	struct service_spec spec;

	model_copy(&service_spec_type, &s->spec, object_arena(s), &spec);
	if (label != NULL)
		spec.labels =
			kvs_with(&spec.labels, object_arena(s), label, value);
	else
		spec.task.force_update++;
	spec_change_put(s, &spec, s->head.version.index);
	ct_service_put(c, s);
	ct_work(c);
}

/* A job that runs each minute, unless label says otherwise. It may be NULL. */
static void
begin(struct cluster_test *c, const char *label, const char *value)
{
	struct service *s = ct_service_new("job", 1);
	struct arena *a = object_arena(s);
	struct service_spec spec;

	ct_init(c, 1);
	c->now.wall_ns -= c->now.wall_ns % (60 * NS_PER_S);
	model_copy(&service_spec_type, &s->spec, a, &spec);
	spec.mode.replicated = NULL;
	spec.mode.replicated_job =
		arena_alloc(a, sizeof(*spec.mode.replicated_job));
	spec.labels = kvs_with(&spec.labels, a, LABEL_SCHEDULE, "* * * * *");
	if (label != NULL)
		spec.labels = kvs_with(&spec.labels, a, label, value);
	spec_change_put(s, &spec, 0);
	ct_service_put(c, s);
}

static void
wait_minutes(struct cluster_test *c, int count)
{
	for (int i = 0; i < count; i++) {
		ct_wait_ms(c, MINUTE_MS + 1);
		ct_work(c);
	}
}

static void
ends(struct cluster_test *c, int state)
{
	ct_reports(c, ct_task(c, "job", 1), state);
	ct_work(c);
}

static void
set_clock(struct cluster_test *c, int64_t by_s)
{
	c->now.wall_ns += by_s * NS_PER_S;
	OK(controllers_are_due_at(c->controllers, c->now));
	ct_settle(c);
	ct_work(c);
}

/* Returns the results, the oldest first: "succeeded skipped*2 running". */
static const char *
results(struct cluster_test *c)
{
	const struct runs *r = ct_service(c, "job")->job->runs;
	static char text[400];
	int len = 0;

	text[0] = '\0';
	for (uint32_t i = 0; i < r->all.count; i++) {
		len += snprintf(
			text + len, sizeof(text) - (size_t)len, "%s%s",
			i > 0 ? " " : "",
			enum_name(&run_result_names, r->all.v[i].result));
		if (r->all.v[i].times > 1)
			len += snprintf(text + len, sizeof(text) - (size_t)len,
					"*%d", (int)r->all.v[i].times);
	}
	return text;
}

static size_t
running(struct cluster_test *c)
{
	return ct_count(c, "job", TASK_RUNNING, TASK_COMPLETE);
}

T(a_job_rests_and_sleeps_until_it_is_due)
{
	struct cluster_test c;

	begin(&c, NULL, NULL);
	EQ(ct_tasks(&c, "job").count, 0);
	EQ(controllers_deadline(c.controllers), c.now.mono_ms + MINUTE_MS + 1);
	wait_minutes(&c, 1);
	EQ(running(&c), 1);
	ends(&c, TASK_COMPLETE);
	ct_new_leader(&c);
	EQ_STR(results(&c), "succeeded");
	wait_minutes(&c, 1);
	EQ_STR(results(&c), "succeeded running");
	EQ(ct_tasks(&c, "job").count, 2);
	ct_fini(&c);
}

T(an_update_neither_starts_a_run_nor_ends_one)
{
	struct cluster_test c;

	begin(&c, NULL, NULL);
	change(&c, NULL, NULL);
	EQ(ct_tasks(&c, "job").count, 0);
	wait_minutes(&c, 1);
	change(&c, NULL, NULL);
	change(&c, LABEL_SCHEDULE, "@yearly");
	EQ(running(&c), 1);
	EQ(ct_tasks(&c, "job").count, 1);
	ends(&c, TASK_COMPLETE);
	EQ_STR(results(&c), "succeeded");
	ct_fini(&c);
}

T(a_failed_run_is_not_repeated)
{
	struct cluster_test c;

	begin(&c, NULL, NULL);
	wait_minutes(&c, 1);
	ends(&c, TASK_FAILED);
	ct_wait_ms(&c, 30000);
	EQ(ct_tasks(&c, "job").count, 1);
	EQ_STR(results(&c), "failed");
	ct_fini(&c);
}

T(a_long_run_makes_the_next_skip_wait_or_replace_it)
{
	static const struct {
		const char *overlap, *during, *after;
	} rows[] = {
		{ "skip", "running skipped*2", "succeeded skipped*2" },
		{ "queue", "running skipped", "succeeded skipped running" },
		{ "replace", "replaced replaced running",
		  "replaced replaced succeeded" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		T_ROW(rows[i].overlap);
		begin(&c, LABEL_SCHEDULE_OVERLAP, rows[i].overlap);
		wait_minutes(&c, 3);
		EQ_STR(results(&c), rows[i].during);
		EQ(running(&c), 1);
		ends(&c, TASK_COMPLETE);
		EQ_STR(results(&c), rows[i].after);
		ct_fini(&c);
	}
}

T(a_run_is_stopped_at_its_time_limit)
{
	struct cluster_test c;

	begin(&c, LABEL_SCHEDULE_TIMEOUT, "20s");
	wait_minutes(&c, 1);
	ct_wait_ms(&c, 19000);
	ct_new_leader(&c);
	EQ_STR(results(&c), "running");
	ct_wait_ms(&c, 1001);
	ct_work(&c);
	EQ_STR(results(&c), "timed-out");
	EQ(ct_count(&c, "job", TASK_SHUTDOWN, TASK_SHUTDOWN), 1);
	EQ(ct_tasks(&c, "job").count, 1);
	ct_fini(&c);
}

T(after_an_outage_only_the_latest_time_runs_unless_it_is_too_late)
{
	struct cluster_test c;

	begin(&c, LABEL_SCHEDULE_LATE, "10s");
	ct_wait_ms(&c, 200 * MINUTE_MS + 11000);
	EQ_STR(results(&c), "missed*200");
	ct_wait_ms(&c, 3 * MINUTE_MS - 2000);
	EQ_STR(results(&c), "missed*202 running");
	ct_fini(&c);
}

T(a_clock_that_steps_back_repeats_no_run)
{
	struct cluster_test c;

	begin(&c, NULL, NULL);
	for (int i = 0; i < 2; i++) {
		wait_minutes(&c, 1);
		ends(&c, TASK_COMPLETE);
	}
	set_clock(&c, -120);
	wait_minutes(&c, 2);
	EQ_STR(results(&c), "succeeded succeeded");
	wait_minutes(&c, 1);
	EQ_STR(results(&c), "succeeded succeeded running");
	ct_fini(&c);
}

T(a_clock_that_was_years_ahead_does_not_end_the_schedule)
{
	struct cluster_test c;

	begin(&c, NULL, NULL);
	set_clock(&c, 10 * YEAR_S);
	ends(&c, TASK_COMPLETE);
	set_clock(&c, -10 * YEAR_S);
	for (int i = 0; i < 12; i++) { /* more changes than there are spans */
		change(&c, LABEL_SCHEDULE, i % 2 ? "* * * * *" : "@every 1m");
		wait_minutes(&c, 1);
		EQ(running(&c), 1);
		ends(&c, TASK_COMPLETE);
		ct_wait_ms(&c, 1000);
	}
	ct_fini(&c);
}

T(times_of_a_pause_are_not_missed)
{
	struct cluster_test c;

	begin(&c, LABEL_SCHEDULE_PAUSED, "true");
	wait_minutes(&c, 3);
	change(&c, LABEL_SCHEDULE_PAUSED, "false");
	EQ_STR(results(&c), "");
	wait_minutes(&c, 1);
	EQ_STR(results(&c), "running");
	ct_fini(&c);
}

T(the_history_is_limited_but_keeps_the_last_outcome)
{
	struct cluster_test c;

	begin(&c, LABEL_SCHEDULE_KEEP, "1");
	for (int i = 0; i < 3; i++) {
		wait_minutes(&c, 1);
		ends(&c, i < 2 ? TASK_COMPLETE : TASK_FAILED);
	}
	EQ_STR(results(&c), "failed");
	wait_minutes(&c, 2);
	EQ_STR(results(&c), "failed running skipped");
	EQ(ct_tasks(&c, "job").count, 1);
	ct_fini(&c);
}

static void
answer_zone(struct cluster_test *c, struct bytes data, const char *why)
{
	const char *name = controllers_next_zone(c->controllers);

	EQ_STR(name, "Asia/Kolkata");
	OK(controllers_next_zone(c->controllers) == NULL);
	controllers_zone(c->controllers, &(struct zone_file){ name, data, why },
			 c->now);
	ct_settle(c);
}

T(a_leader_without_the_database_uses_the_zone_of_the_tables)
{
	static uint8_t file[ZONE_FILE_MAX];
	FILE *f = fopen("/usr/share/zoneinfo/Asia/Kolkata", "re");
	struct cluster_test c;
	size_t len;

	OK(f != NULL);
	len = fread(file, 1, sizeof(file), f);
	fclose(f);
	begin(&c, LABEL_SCHEDULE_ZONE, "Asia/Kolkata");
	change(&c, LABEL_SCHEDULE, "@hourly");
	answer_zone(&c, (struct bytes){ file, len }, NULL);
	ct_new_leader(&c);
	answer_zone(&c, (struct bytes){ 0 }, "there is none");
	wait_minutes(&c, 60);
	EQ_STR(results(&c), "running");
	EQ(runs_current(ct_service(&c, "job")->job->runs)->due_s % 3600, 1800);
	ct_fini(&c);
}
