/*
 * standing.h - whether a service works. "swarm status", the headlines of
 * problems and the web console all show this. A service with routes works only
 * if route_verdict() says so.
 */
#ifndef CORE_API_PROBLEMS_STANDING_H
#define CORE_API_PROBLEMS_STANDING_H

#include "core/api/control.h"
#include "core/manager/verdict/survey.h"

/* The most severe first. */
enum standing {
	SERVICE_DOWN,	       /* no task runs, or all keep crashing */
	SERVICE_NOT_ANSWERING, /* tasks run, but all of its routes are down */
	SERVICE_PARTIAL,       /* replicas are missing */
	SERVICE_ERRING,	       /* some visitors get errors */
	SERVICE_UNHEALTHY,
	SERVICE_HEALTHY,
	SERVICE_UNCHECKED, /* it runs, and has no health check */
	SERVICE_JOB,
	SERVICE_FINISHED,
	SERVICE_STOPPED, /* or scaled to 0 */
	STANDING_COUNT,
};

/* One survey serves any number of calls. */
struct survey standing_survey(const struct control_env *env, struct arena *a);
enum standing standing_of(const struct control_env *env, const struct survey *v,
			  const struct service *s);

/* Returns "down", "degraded", "running", "idle", "finished" or "stopped". */
const char *standing_state(enum standing standing);
/* Returns for example "missing replicas". */
const char *standing_text(enum standing standing);

static inline bool
standing_is_down(enum standing standing)
{
	return standing <= SERVICE_NOT_ANSWERING;
}

#endif
