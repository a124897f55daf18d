/* application.c - the fact "the application answers"; see verdict.h. */
#include "core/base/str.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/naming.h"

#define DOWN_PERCENT 90	  /* of the visitors' requests fail */
#define CONFIRMED_MS 5000 /* shorter failures of samples change no state */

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

/* One client may keep requesting a broken URL of a site that works. */
static void
judge_visitors(const struct survey *v, struct application_verdict *to)
{
	const uint64_t percent = min_u64(to->traffic.failing_percent, 100);
	const enum site_state worst =
		to->traffic.root_works ? SITE_DEGRADED : SITE_DOWN;

	if (to->traffic.is_stalled)
		set_fault(to, worst, APPLICATION_STALLS,
			  "its tasks do not respond to requests, and clients "
			  "are timing out");
	if (percent > 0)
		set_fault(to, percent >= DOWN_PERCENT ? worst : SITE_DEGRADED,
			  APPLICATION_ERRS,
			  arena_printf(v->a,
				       "%d%% of its recent requests returned a "
				       "5xx status",
				       (int)percent));
}

/* ---- samples ------------------------------------------------------------- */

const char *
sample_text(const struct route_sample *x, struct arena *a)
{
	if (x->status == 0)
		return "has not answered a test request yet";
	if (x->status == SAMPLE_CLOSED)
		return "closes connections without a response";
	if (x->status == SAMPLE_SILENT)
		return "does not respond to requests";
	return arena_printf(a, "answers %llu", (unsigned long long)x->status);
}

/* Only a proxy that has visitors can excuse a failure. */
static bool
outweighs(const struct route_sample *x, const struct route_sample *other)
{
	if (other == NULL || x->is_excused != other->is_excused)
		return other == NULL || x->is_excused;
	if (x->is_failing != other->is_failing)
		return x->is_failing;
	return x->failing_ms > other->failing_ms;
}

/* Returns NULL if no proxy has anything to report. */
static const struct route_sample *
sample_of(const struct survey *v, const char *route, const char *task_id)
{
	const struct route_sample *ret = NULL;

	for (uint32_t i = 0; i < v->serving.count; i++) {
		const struct proxy_news *news = v->serving.v[i].news;

		for (uint32_t k = 0; news != NULL && k < news->samples.count;
		     k++) {
			const struct route_sample *x = &news->samples.v[k];

			if (str_eq(x->task_id, task_id) &&
			    str_eq(x->route, route) && outweighs(x, ret))
				ret = x;
		}
	}
	return ret;
}

static void
set_sample_fault(const struct survey *v, const struct route_sample *x,
		 uint64_t failing, struct application_verdict *to)
{
	const bool is_all = failing >= to->reach.ready;
	const char *why =
		arena_printf(v->a, "its application %s%s", sample_text(x, v->a),
			     x->is_excused ? " for the route's own path" : "");

	if (!is_all && !x->is_excused)
		why = arena_printf(v->a, "%s in %llu of %llu tasks", why,
				   (unsigned long long)failing,
				   (unsigned long long)to->reach.ready);
	set_fault(to, is_all && !x->is_excused ? SITE_DOWN : SITE_DEGRADED,
		  x->status == SAMPLE_SILENT ? APPLICATION_STALLS
					     : APPLICATION_ERRS,
		  why);
}

/* A path that has always failed, while the visitors are served, is not in use.
 */
static void
judge_samples(const struct survey *v, const struct service *s,
	      struct application_verdict *to)
{
	const struct task_span all =
		state_tasks_of_service(v->state, s->head.id);
	const struct route_sample *confirmed = NULL;
	uint64_t failing = 0;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct route_sample *x =
			task_is_wanted(t)
				? sample_of(v, to->traffic.route, t->head.id)
				: NULL;

		if (x == NULL || (x->is_excused && x->earlier_status == 0))
			continue;
		to->is_unsampled |= x->status == 0;
		if (!x->is_failing) {
			to->refusal = x->status != 0 ? x : to->refusal;
			continue;
		}
		if (outweighs(x, to->failure))
			to->failure = x;
		if (t->status.is_unproved || x->failing_ms < CONFIRMED_MS)
			continue;
		failing++;
		if (outweighs(x, confirmed))
			confirmed = x;
	}
	if (confirmed != NULL)
		set_sample_fault(v, confirmed, failing, to);
}

/* ---- the verdicts -------------------------------------------------------- */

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

	if (closed != NULL)
		set_fault(&ret, SITE_CLOSED, APPLICATION_ANSWERS, closed);
	if (closed != NULL || route_is_redirect(r))
		return ret;
	judge_tasks(v, r, &ret);
	judge_visitors(v, &ret);
	judge_samples(v, s, &ret);
	return ret;
}

struct task_verdict
task_verdict(const struct survey *v, const struct service *s,
	     const struct task *t)
{
	const struct route_specs all = routes_of(s->spec.endpoint);

	for (uint32_t i = 0; i < all.count && i < PROXY_COUNTED_ROUTES; i++) {
		const struct route_traffic traffic =
			survey_traffic(v, &all.v[i]);
		const struct route_sample *x =
			sample_of(v, traffic.route, t->head.id);
		struct application_verdict visitors = { SITE_UP,
							.traffic = traffic };

		if (why_closed(v, s, &all.v[i]) != NULL)
			continue;
		judge_visitors(v, &visitors);
		if (x != NULL &&
		    (x->status == 0 || (x->is_failing && !x->is_excused)))
			return (struct task_verdict){
				arena_printf(v->a, "%s %s", traffic.route,
					     sample_text(x, v->a)),
				x
			};
		if (visitors.state == SITE_DOWN)
			return (struct task_verdict){
				.why = arena_printf(v->a, "%s: %s",
						    traffic.route, visitors.why)
			};
	}
	return (struct task_verdict){ 0 };
}
