/* standing.c - see standing.h. */
#include "core/api/problems/standing.h"

#include "core/api/control_impl.h"
#include "core/api/problems/problems.h"
#include "core/base/str.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/naming.h"

static const struct {
	const char *state, *text;
} words[STANDING_COUNT] = {
	[SERVICE_DOWN] = { "down", "not running" },
	[SERVICE_NOT_ANSWERING] = { "down", "not answering" },
	[SERVICE_PARTIAL] = { "degraded", "missing replicas" },
	[SERVICE_ERRING] = { "degraded", "failing some requests" },
	[SERVICE_UNHEALTHY] = { "degraded", "unhealthy" },
	[SERVICE_HEALTHY] = { "running", "healthy" },
	[SERVICE_UNCHECKED] = { "running", "running without a health check" },
	[SERVICE_JOB] = { "idle", "deployed as a job" },
	[SERVICE_FINISHED] = { "finished", "finished" },
	[SERVICE_STOPPED] = { "stopped", "stopped" },
};

const char *
standing_state(enum standing standing)
{
	return words[standing].state;
}

const char *
standing_text(enum standing standing)
{
	return words[standing].text;
}

/* Redirects and closed routes say nothing about the service. */
static enum site_state
state_of_routes(const struct survey *v, const struct service *s)
{
	const struct route_specs all = routes_of(s->spec.endpoint);
	unsigned count[SITE_CLOSED + 1] = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (!route_is_redirect(&all.v[i]))
			count[route_verdict(v, s, &all.v[i]).state]++;
	if (count[SITE_DOWN] + count[SITE_DEGRADED] == 0)
		return SITE_UP;
	return count[SITE_UP] + count[SITE_DEGRADED] > 0 ? SITE_DEGRADED
							 : SITE_DOWN;
}

static enum standing
health_of(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	enum standing ret = SERVICE_UNCHECKED;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_is_wanted(t) || !state_task_runs(state, t))
			continue;
		if (str_eq(t->status.health, "unhealthy"))
			return SERVICE_UNHEALTHY;
		if (str_eq(t->status.health, "healthy"))
			ret = SERVICE_HEALTHY;
	}
	return ret;
}

struct survey
standing_survey(const struct control_env *env, struct arena *a)
{
	return survey_of(env->state, env->controllers, env->now, a);
}

enum standing
standing_of(const struct control_env *env, const struct survey *v,
	    const struct service *s)
{
	struct service_status n;
	enum site_state routes;

	if (s->stopped_at != 0)
		return SERVICE_STOPPED;
	if (service_has_finished(env->state, s))
		return SERVICE_FINISHED;
	if (s->job != NULL)
		return SERVICE_JOB;
	n = service_count_working(env, s);
	if (n.running_tasks == 0)
		return n.desired_tasks > 0 ? SERVICE_DOWN : SERVICE_STOPPED;
	routes = state_of_routes(v, s);
	if (routes == SITE_DOWN)
		return SERVICE_NOT_ANSWERING;
	if (n.running_tasks < n.desired_tasks)
		return SERVICE_PARTIAL;
	return routes == SITE_DEGRADED ? SERVICE_ERRING
				       : health_of(env->state, s);
}
