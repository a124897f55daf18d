/* origin.c - see origin.h. */
#include "core/model/stack/origin.h"

#include "core/base/str.h"
#include "core/model/stack/behavior.h"

#define DELAY_MIN_NS (100 * NS_PER_MS)
#define DELAY_MAX_NS (60 * NS_PER_S)

bool
origin_applies(const struct task *t)
{
	return !str_empty(t->service_id) && t->job_iteration == NULL &&
	       behavior_has(&t->service_labels, BEHAVIOR_KEEPS_CONTAINER);
}

const char *
origin_of(const struct task *t)
{
	return str_or(t->origin, t->head.id);
}

bool
origin_is_shared(const struct task *t, const struct task *other)
{
	return !str_empty(t->origin) && other != NULL &&
	       !str_eq(t->head.id, other->head.id) &&
	       str_eq(t->origin, origin_of(other));
}

bool
origin_survives_bad_health(const struct task *t)
{
	const struct restart_policy *r = t->spec.restart;

	return r != NULL &&
	       (r->condition == RESTART_NONE || r->max_attempts.v > 0) &&
	       behavior_has(&t->service_labels, BEHAVIOR_FOLLOWS_RESTART_KEY);
}

bool
origin_restarts_quickly(const struct task *t)
{
	return !str_empty(t->service_id) && t->job_iteration == NULL &&
	       behavior_has(&t->service_labels, BEHAVIOR_RESTARTS_QUICKLY) &&
	       (t->spec.restart == NULL || !t->spec.restart->delay_ns.set);
}

int64_t
origin_restart_delay_ns(int64_t last_ns, int64_t ran_ns)
{
	if (last_ns <= 0 || ran_ns >= ORIGIN_RAN_LONG_NS)
		return DELAY_MIN_NS;
	return last_ns < DELAY_MAX_NS / 2 ? 2 * last_ns : DELAY_MAX_NS;
}
