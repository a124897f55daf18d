/* schedule.c - see schedule.h. */
#include "core/model/schedule/schedule.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/naming.h"

#define LATE_NS (3600 * NS_PER_S)
#define KEEP 10

static bool
read_zone(const char *value, struct schedule *s)
{
	s->zone = value;
	return zone_is_name(value);
}

static bool
read_overlap(const char *value, struct schedule *s)
{
	s->overlap = str_eq(value, "queue")	? OVERLAP_QUEUE
		     : str_eq(value, "replace") ? OVERLAP_REPLACE
						: OVERLAP_SKIP;
	return s->overlap != OVERLAP_SKIP || str_eq(value, "skip");
}

static bool
read_late(const char *value, struct schedule *s)
{
	return duration_parse(value, &s->late_ns) && s->late_ns >= NS_PER_S;
}

static bool
read_timeout(const char *value, struct schedule *s)
{
	return duration_parse(value, &s->timeout_ns) && s->timeout_ns >= 0;
}

static bool
read_keep(const char *value, struct schedule *s)
{
	return str_to_u64(value, &s->keep) && s->keep > 0 &&
	       s->keep <= SCHEDULE_KEEP_MAX;
}

static bool
read_paused(const char *value, struct schedule *s)
{
	s->paused = str_eq(value, "true");
	return s->paused || str_eq(value, "false");
}

static const struct {
	const char *label;
	bool (*read)(const char *value, struct schedule *s);
	const char *wants;
} settings[] = {
	{ LABEL_SCHEDULE_ZONE, read_zone, "a name such as Europe/Berlin" },
	{ LABEL_SCHEDULE_OVERLAP, read_overlap, "skip, queue or replace" },
	{ LABEL_SCHEDULE_LATE, read_late, "a duration of 1s or more" },
	{ LABEL_SCHEDULE_TIMEOUT, read_timeout, "a duration such as 30m" },
	{ LABEL_SCHEDULE_KEEP, read_keep,
	  "a number from 1 to " TEXT_OF(SCHEDULE_KEEP_MAX) },
	{ LABEL_SCHEDULE_PAUSED, read_paused, "true or false" },
};

static int
read_setting(const struct kv *label, struct schedule *s, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
		if (!str_eq(label->key, settings[i].label))
			continue;
		if (s->text == NULL)
			return err_set(e, -EINVAL,
				       "the label %s needs a schedule: set the "
				       "label " LABEL_SCHEDULE,
				       label->key);
		if (settings[i].read(str_or(label->value, ""), s))
			return 0;
		return err_set(
			e, -EINVAL,
			"invalid value \"%.80s\" of the label %s: want %s",
			str_or(label->value, ""), label->key,
			settings[i].wants);
	}
	return err_set(e, -EINVAL,
		       "unknown label %.80s: " LABEL_SCHEDULE " has .zone, "
		       ".overlap, .late, .timeout, .keep and .paused",
		       label->key);
}

static int
read_all(const struct service_spec *spec, struct schedule *s, struct err *e)
{
	const struct kvs *labels = &spec->labels;

	*s = (struct schedule){ kvs_get(labels, LABEL_SCHEDULE), ZONE_UTC,
				.overlap = OVERLAP_SKIP, .late_ns = LATE_NS,
				.keep = KEEP };
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(labels->v[i].key, LABEL_SCHEDULE) &&
		    !str_eq(labels->v[i].key, LABEL_SCHEDULE) &&
		    read_setting(&labels->v[i], s, e) < 0)
			return -EINVAL;
	if (s->text == NULL)
		return 0;
	if (cron_parse(s->text, &s->cron, e) < 0)
		return err_wrap(e, -EINVAL, "invalid schedule \"%.80s\"",
				s->text);
	if (!mode_is_job(mode_of(spec)))
		return err_set(e, -EINVAL,
			       "only a job can have a schedule: create the "
			       "service with the mode replicated-job or "
			       "global-job");
	return 0;
}

int
schedule_check(const struct service_spec *spec, struct err *e)
{
	struct schedule s;

	return read_all(spec, &s, e);
}

bool
schedule_of(const struct service_spec *spec, struct schedule *ret)
{
	struct schedule s;
	struct err e;

	if (kvs_get(&spec->labels, LABEL_SCHEDULE) == NULL ||
	    read_all(spec, &s, &e) < 0)
		return false;
	if (ret != NULL)
		*ret = s;
	return true;
}

struct restart_policy *
schedule_restart(const struct service_spec *spec, struct arena *a)
{
	const struct restart_policy once = { .condition = RESTART_NONE };

	if (spec->task.restart != NULL || !schedule_of(spec, NULL))
		return spec->task.restart;
	return arena_dup(a, &once, sizeof(once));
}

struct kvs
schedule_remove(const struct kvs *labels, struct arena *a)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < labels->count; i++)
		if (!str_starts(labels->v[i].key, LABEL_SCHEDULE))
			*array_push(&ret, a) = labels->v[i];
	return ret;
}
