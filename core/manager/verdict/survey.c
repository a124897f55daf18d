/* survey.c - see survey.h. */
#include "core/manager/verdict/survey.h"

#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/manager/homes/witness.h"
#include "core/manager/system/system.h"
#include "core/model/evidence.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/model/status.h"

#define SUM_MAX UINT32_MAX /* of a reported number */

const struct proxy_news *
proxy_news_of(const struct controllers *m, const char *node_id)
{
	const struct task *t =
		m != NULL ? proxy_task_on(m->state, node_id) : NULL;
	const struct proxy_news *news = NULL;

	feature_each (f, report)
		if (t != NULL && (*f)->report == &proxy_news_type)
			news = map_get(feature_reports(m, *f), node_id);
	return news != NULL && str_eq(news->task_id, t->head.id) ? news : NULL;
}

/* Returns NULL if the proxy works, or is still starting. */
static const char *
failure_of(const struct task *t, struct arena *a)
{
	const struct strings *lines = &t->status.last_lines;

	if (proxy_status_of(t) != NULL)
		return str_or(t->status.proxy->failure, NULL);
	if (!task_is_wanted(t) || !task_state_ended(t->status.state))
		return NULL;
	return arena_printf(a, "%s%s%s", str_or(t->status.err, "it has exited"),
			    lines->count > 0 ? OUTPUT_FOLLOWS : "",
			    lines->count > 0 ? lines->v[lines->count - 1] : "");
}

const char *
survey_failure(const struct survey *v, const struct node_object *n,
	       const struct task **ret_task)
{
	const struct proxy_news *news = proxy_news_of(v->m, n->head.id);
	const struct task *t = proxy_task_on(v->state, n->head.id);
	const char *why = t != NULL ? failure_of(t, v->a) : NULL;

	*ret_task = t;
	if (why == NULL && news != NULL && proxy_status_of(t) != NULL &&
	    v->now.mono_ms >= feature_report_ms(news) + EVIDENCE_EXPIRY_MS)
		return "it has not been checked for two minutes";
	return why;
}

struct survey
survey_of(const struct state *state, const struct controllers *m,
	  struct now now, struct arena *a)
{
	struct survey v = { state, m, now, .a = a };

	state_each (struct node_object, n, v.state, OBJECT_NODE) {
		const struct task *t = proxy_task_on(v.state, n->head.id),
				  *failed;
		const struct proxy_status *s = proxy_status_of(t);
		const bool serves = s != NULL && s->serves;
		const char *why;

		if (t == NULL || t->desired_state == TASK_REMOVE ||
		    n->status.state != NODE_READY)
			continue;
		why = survey_failure(&v, n, &failed);
		if (serves)
			*array_push(&v.serving, a) = (struct serving){
				n, s, proxy_news_of(m, n->head.id)
			};
		if ((why == NULL && serves) || v.fails_serving ||
		    (why == NULL && v.trouble != NULL && !v.is_starting))
			continue;
		v.is_starting = why == NULL;
		v.fails_serving = serves;
		v.trouble = arena_printf(
			a, "the proxy on %s: %s", n->description.hostname,
			str_or(why, str_or(t->status.err, "it is starting")));
	}
	return v;
}

struct address_facts
survey_address(const struct survey *v, const struct node_object *n,
	       const char *address)
{
	feature_each (f, check_address)
		if (v->m != NULL)
			return (*f)->check_address(v->m, n, address);
	return (struct address_facts){ 0 };
}

/* ---- tasks --------------------------------------------------------------- */

static void
add_task(const struct survey *v, const struct task *t, uint64_t port,
	 struct reach *to)
{
	const char *key = arena_printf(v->a, "%s:%d", t->head.id, (int)port);
	struct name_list blind = { 0 };
	bool hangs = false;

	for (uint32_t i = 0; i < v->serving.count; i++) {
		const struct serving *p = &v->serving.v[i];

		hangs |= strings_has(&p->status->hung, key);
		if (strings_has(&p->status->closed, key) ||
		    strings_has(&p->status->hung, key))
			name_list_add(
				&blind, v->a,
				str_or(p->node->description.hostname, "?"));
	}
	if (blind.count == v->serving.count && state_task_is_lost(v->state, t))
		return;
	if (blind.count > 0 && blind.count == v->serving.count) {
		to->all_hang = hangs && (to->closed == 0 || to->all_hang);
		to->closed++;
	} else {
		to->ready += !t->status.is_unproved;
	}
	if (blind.count > to->blind.count && !t->status.is_unproved) {
		to->faulty = t;
		to->blind = blind;
		to->hangs = hangs;
	}
}

static bool
has_witness(const struct survey *v, const struct node_object *n)
{
	struct homes_view homes;
	bool ret;

	homes_view_init(&homes, v->state, v->m, v->now);
	ret = witness_of_node(&homes, n) != NULL;
	homes_view_end(&homes, NULL);
	return ret;
}

bool
survey_may_answer(const struct survey *v, const struct task *t)
{
	const struct node_object *n =
		state_get(v->state, OBJECT_NODE, str_or(t->node_id, ""));

	return !state_task_is_lost(v->state, t) ||
	       (n != NULL &&
		(survey_address(v, n, "").is_open || has_witness(v, n)));
}

struct reach
survey_reach(const struct survey *v, const struct service *s, uint64_t port)
{
	struct task_span all = state_tasks_of_service(v->state, s->head.id);
	const bool has_one_port =
		routes_ports(s->spec.endpoint, v->a).count == 1;
	struct reach ret = { 0 };

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const struct route_specs own = routes_of(t->endpoint);
		/* As in the proxies' tables, while the only port changes. */
		const int nth = own.count == 1 && has_one_port && port != 0
					? 0
					: routes_find_port(own, port);

		if (task_is_wanted(t) && task_node_runs_it(t) &&
		    survey_may_answer(v, t) && nth >= 0)
			add_task(v, t, own.v[nth].port, &ret);
	}
	return ret;
}

/* ---- requests ------------------------------------------------------------ */

static void
add_answers(struct route_answers *sum, struct route_answers x)
{
	sum->good += min_u64(x.good, SUM_MAX);
	sum->errors += min_u64(x.errors, SUM_MAX);
}

void
route_watch_add(struct route_watch *sum, const struct route_watch *x)
{
	add_answers(&sum->before, x->before);
	add_answers(&sum->window, x->window);
	add_answers(&sum->latest, x->latest);
	sum->expected += min_u64(x->expected, SUM_MAX);
	sum->failing_ms = max_u64(sum->failing_ms, x->failing_ms);
	sum->quiet_ms = max_u64(sum->quiet_ms, min_u64(x->quiet_ms, SUM_MAX));
	sum->root_works |= x->root_works;
	sum->root_errs |= x->root_errs;
	sum->root_is_cut_off |= x->root_is_cut_off;
	sum->root_fails |= x->root_fails;
}

struct route_traffic
survey_traffic(const struct survey *v, const struct route_spec *r)
{
	struct route_traffic sum = { .route = route_name(r, v->a) };

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct proxy_news *news = proxy_news_of(v->m, n->head.id);
		const struct route_traffic *x;
		size_t at;

		if (news == NULL)
			continue;
		at = sorted_place(news->traffic.count, i,
				  strcmp(str_or(news->traffic.v[i].route, ""),
					 sum.route) < 0);
		if (at == news->traffic.count ||
		    !str_eq(news->traffic.v[at].route, sum.route))
			continue;
		x = &news->traffic.v[at];
		sum.requests += x->requests;
		sum.errors += x->errors;
		sum.latency_sum_ms += x->latency_sum_ms;
		if (n->status.state != NODE_READY)
			continue;
		sum.failing_percent =
			max_u64(sum.failing_percent, x->failing_percent);
		sum.is_stalled |= x->is_stalled;
		sum.root_works |= x->root_works;
		if (x->watch == NULL)
			continue;
		if (sum.watch == NULL)
			sum.watch = arena_alloc(v->a, sizeof(*sum.watch));
		route_watch_add(sum.watch, x->watch);
	}
	return sum;
}
