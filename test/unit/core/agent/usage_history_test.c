/* usage_history_test.c - the last hour of the services of a host. */
#include "core/agent/usage_history.h"

#include <string.h>

#include "test/t.h"

static struct usage_sample
task(const char *id, int64_t age_s, uint64_t cpu_s)
{
	return (struct usage_sample){ "web", id, age_s * 1000, cpu_s * NS_PER_S,
				      1024 };
}

static void
add(struct usage_history *h, uint64_t now_s, struct usage_sample t)
{
	usage_history_add(h, now_s * 1000, &t, 1);
}

static bool
has(const struct usage_history *h, const char *text)
{
	owned(buf_fini) struct buf out = { 0 };

	usage_history_put(h, "web", &(struct json){ .out = &out });
	return strstr(buf_cstr(&out), text) != NULL;
}

T(tasks_add_up_and_their_successors_continue)
{
	struct usage_history *h = usage_history_new(0);
	const struct usage_sample two[] = { task("a", 120, 36),
					    task("b", 50, 6) };

	OK(!usage_history_is_due(h, 59999));
	OK(usage_history_is_due(h, 60000));
	add(h, 60, task("a", 60, 30));
	usage_history_add(h, 120000, two, 2);
	usage_history_add(h, 180000, NULL, 0);
	add(h, 240, task("c", 10, 3));
	OK(has(h, "null,500,200,null,50]"));
	OK(has(h, "null,1024,2048,null,1024]"));
	usage_history_free(h);
}

T(more_samples_refine_the_minute)
{
	struct usage_history *h = usage_history_new(0);

	add(h, 0, task("a", 0, 0));
	add(h, 10, task("a", 10, 10));
	OK(has(h, "null,1000]"));
	add(h, 40, task("a", 40, 10));
	OK(has(h, "null,250]"));
	OK(has(h, "null,1024]"));
	usage_history_free(h);
}

T(a_restart_of_the_daemon_makes_no_peak)
{
	struct usage_history *h = usage_history_new(0);

	add(h, 60, task("a", 90000, 9000));
	OK(has(h, "null,100]"));
	usage_history_free(h);
}

T(a_point_lasts_an_hour)
{
	struct usage_history *h = usage_history_new(0);

	add(h, 60, task("a", 60, 30));
	for (uint64_t minute = 2; minute <= 60; minute++)
		usage_history_add(h, minute * 60000, NULL, 0);
	OK(has(h, "[500,null"));
	usage_history_add(h, 61 * 60000, NULL, 0);
	OK(!has(h, "500"));
	usage_history_free(h);
}
