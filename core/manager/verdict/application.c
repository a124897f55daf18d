/* application.c - the fact "the application answers"; see verdict.h. */
#include "core/base/str.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/naming.h"

#define DOWN_PERCENT 90 /* of the visitors' requests fail */

static void
set_fault(struct application_verdict *to, enum site_state state,
	  enum application_fault fault, const char *why)
{
	if (state <= to->state)
		return;
	to->state = state;
	to->fault = fault;
	to->why = why;
}

static void
judge_tasks(const struct survey *v, const struct route_spec *r,
	    struct application_verdict *to)
{
	const struct reach *x = &to->reach;

	if (x->ready > 0)
		return;
	if (x->closed == 0)
		set_fault(to, SITE_DOWN, APPLICATION_NO_TASK,
			  "no task is ready");
	else if (x->all_hang)
		set_fault(to, SITE_DOWN, APPLICATION_HANGS,
			  arena_printf(v->a,
				       "its tasks accept connections on port "
				       "%d, but do not respond to requests",
				       (int)r->port));
	else
		set_fault(to, SITE_DOWN, APPLICATION_REFUSES,
			  arena_printf(
				  v->a,
				  "no task accepts connections at 0.0.0.0:%d",
				  (int)r->port));
}

static void
judge_visitors(const struct survey *v, struct application_verdict *to)
{
	const uint64_t percent = min_u64(to->traffic.failing_percent, 100);

	if (to->traffic.is_stalled)
		set_fault(to, SITE_DOWN, APPLICATION_STALLS,
			  "its tasks do not respond to requests, and clients "
			  "are timing out");
	if (percent > 0)
		set_fault(to,
			  percent >= DOWN_PERCENT ? SITE_DOWN : SITE_DEGRADED,
			  APPLICATION_ERRS,
			  arena_printf(v->a,
				       "%d%% of its recent requests returned a "
				       "5xx status",
				       (int)percent));
}

/* Returns why the route shows a page instead of its application, or NULL. */
static const char *
why_closed(const struct survey *v, const struct service *s,
	   const struct route_spec *r)
{
	if (route_maintenance_of(state_cluster(v->state)->maintenances, r) !=
	    NULL)
		return "it is in maintenance mode";
	return r->port != 0 && proxy_service_of(s, v->a)->is_stopped
		       ? "its service is stopped"
		       : NULL;
}

struct application_verdict
application_verdict(const struct survey *v, const struct service *s,
		    const struct route_spec *r)
{
	const char *closed = why_closed(v, s, r);
	struct application_verdict ret = {
		SITE_UP,
		.reach = survey_reach(v, s, r->port),
		.traffic = survey_traffic(v, r),
	};

	ret.answering = ret.reach.ready;
	if (closed != NULL)
		set_fault(&ret, SITE_CLOSED, APPLICATION_ANSWERS, closed);
	if (route_is_redirect(r))
		return ret;
	judge_tasks(v, r, &ret);
	judge_visitors(v, &ret);
	return ret;
}
