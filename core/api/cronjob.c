/* cronjob.c - see cronjob.h. */
#include "core/api/cronjob.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"

#define PROGRAM "swarm-cronjob"
#define ENABLE "swarm.cronjob.enable"
#define SCHEDULE "swarm.cronjob.schedule"
#define SKIP_RUNNING "swarm.cronjob.skip-running"
#define REPLICAS "swarm.cronjob.replicas"

/* As Go's strconv.ParseBool. */
static bool
is_true(const struct service_spec *spec, const char *label)
{
	const char *value = str_or(kvs_get(&spec->labels, label), "");

	return str_eq(value, "1") || str_cmp_nocase(value, "t") == 0 ||
	       str_cmp_nocase(value, "true") == 0;
}

static bool
has_schedule(const struct service_spec *spec)
{
	return kvs_get(&spec->labels, SCHEDULE) != NULL;
}

bool
cronjob_is_program(const struct task_spec *spec)
{
	const char *image = spec->container != NULL
				    ? str_or(spec->container->image, "")
				    : "";
	const char *slash = strrchr(image, '/');
	const char *name = slash != NULL ? slash + 1 : image;

	return str_starts(name, PROGRAM) &&
	       strcspn(name, ":@") == strlen(PROGRAM);
}

bool
cronjob_is_there(const struct state *state)
{
	state_each (struct service, s, state, OBJECT_SERVICE)
		if (cronjob_is_program(&s->spec.task))
			return true;
	state_each (struct task, t, state, OBJECT_TASK)
		if (t->standalone != NULL && cronjob_is_program(&t->spec))
			return true;
	return false;
}

bool
cronjob_is_awaited(const struct service_spec *spec)
{
	return has_schedule(spec) && is_true(spec, ENABLE) &&
	       !schedule_of(spec, NULL);
}

/* A service that was converted stays so, also if the program comes later. That
 * starts runs by updates, which start none here. */
bool
cronjob_applies(const struct state *state, const struct service *from,
		const struct service_spec *spec)
{
	bool rests =
		mode_of(spec) == MODE_REPLICATED && service_replicas(spec) == 0;

	if (!has_schedule(spec))
		return false;
	if (from != NULL && has_schedule(&from->spec) &&
	    schedule_of(&from->spec, NULL))
		return rests || mode_of(spec) == MODE_REPLICATED_JOB;
	return rests && is_true(spec, ENABLE) && !cronjob_is_there(state);
}

static void
set(struct service_spec *spec, struct arena *a, const char *label,
    const char *value)
{
	spec->labels = kvs_with(&spec->labels, a, label, value);
}

/* It may begin with its zone: "CRON_TZ=Asia/Tokyo 30 4 * * *". */
static void
set_schedule(struct service_spec *spec, struct arena *a)
{
	const char *text = str_or(kvs_get(&spec->labels, SCHEDULE), "");

	if (str_starts(text, "TZ=") || str_starts(text, "CRON_TZ=")) {
		const char *zone = strchr(text, '=') + 1;
		size_t len = strcspn(zone, " ");

		set(spec, a, LABEL_SCHEDULE_ZONE, arena_strndup(a, zone, len));
		text = zone + len + strspn(zone + len, " ");
	}
	set(spec, a, LABEL_SCHEDULE, text);
}

int
cronjob_convert(struct service_spec *spec, struct arena *a, struct err *e)
{
	const char *replicas = str_or(kvs_get(&spec->labels, REPLICAS), "1");
	struct replicated_job_mode *job = arena_alloc(a, sizeof(*job));

	if (!str_to_u64(replicas, &job->total_completions.v) ||
	    job->total_completions.v == 0)
		return err_set(e, -EINVAL,
			       "invalid value \"%.40s\" of the label " REPLICAS
			       ": want a number of 1 or more",
			       replicas);
	job->total_completions.set = true;
	job->max_concurrent = job->total_completions;
	spec->mode = (struct service_mode){ .replicated_job = job };
	spec->update = spec->rollback = NULL;
	set_schedule(spec, a);
	set(spec, a, LABEL_SCHEDULE_OVERLAP,
	    is_true(spec, SKIP_RUNNING) ? "skip" : "replace");
	set(spec, a, LABEL_SCHEDULE_PAUSED,
	    is_true(spec, ENABLE) ? "false" : "true");
	return 0;
}

bool
cronjob_was_converted(const struct service_spec *from,
		      const struct service_spec *to)
{
	return mode_of(from) == MODE_REPLICATED && has_schedule(to) &&
	       mode_of(to) == MODE_REPLICATED_JOB && schedule_of(to, NULL);
}
