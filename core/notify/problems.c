/* problems.c - receivers of notifications that cannot be reached, and those
 * that the checklist asks for. */
#include "core/api/problems/checklist.h"
#include "core/base/str.h"
#include "core/model/receiver.h"
#include "core/notify/notify.h"

static bool
find_notify_failing(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct receiver *r = object;

	if (str_empty(r->failure))
		return false;
	ret->since = r->failing_since;
	ret->cause = arena_printf(s->a, "cannot send to %s: %s", r->host,
				  r->failure);
	ret->remedy =
		arena_printf(s->a,
			     "fix the cause, then run: swarm notify test %s; "
			     "or remove the receiver: swarm notify rm %s",
			     r->spec.name, r->spec.name);
	return true;
}

const struct finder notify_problems[] = {
	{ 480, "notify-failing", OBJECT_RECEIVER, find_notify_failing },
	{ 0 },
};

/* ---- the checklist ------------------------------------------------------- */

enum gets { GETS_PROBLEMS = 1, GETS_HEARTBEAT };

/* Describes how the cluster is missing such a receiver, or returns NULL. */
static const char *
find_missing(const struct audit *au, enum gets gets)
{
	const char *ret = "no receiver";

	state_each (struct receiver, r, au->env->state, OBJECT_RECEIVER) {
		if ((r->spec.heartbeat_ns != 0) != (gets == GETS_HEARTBEAT))
			continue;
		if (!checklist_is_inside(au, r->host))
			return NULL;
		ret = "no receiver outside of this cluster";
	}
	return ret;
}

static bool
is_missing_alerts(const struct audit *au, struct unmet_item *ret)
{
	const char *unmet_item = find_missing(au, GETS_PROBLEMS);

	if (unmet_item == NULL)
		return false;
	ret->text =
		arena_printf(au->a, "%s is notified of problems", unmet_item);
	ret->remedy = "swarm notify add --format FORMAT --url-file FILE NAME";
	return true;
}

static bool
is_missing_heartbeat(const struct audit *au, struct unmet_item *ret)
{
	const char *unmet_item = find_missing(au, GETS_HEARTBEAT);

	if (unmet_item == NULL)
		return false;
	ret->text = arena_printf(
		au->a,
		"%s gets a heartbeat: the failure of all hosts would go "
		"unnoticed without an external monitor, such as Healthchecks",
		unmet_item);
	ret->remedy = "swarm notify add --heartbeat 1m --url-file FILE NAME";
	return true;
}

const struct checklist_item notify_checklist[] = {
	{ 100, "alerts", is_missing_alerts },
	{ 110, "heartbeat", is_missing_heartbeat },
	{ 0 },
};
