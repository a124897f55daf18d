/*
 * readiness.c - a task with routes is STARTING until the proxies have got an
 * answer from it. So updates, drains and clients wait for that as for a health
 * check. On the networks it counts as running: a program may need its peers
 * first.
 */
#include <stdlib.h>

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"
#include "core/proxy/rules.h"

/* after this, the task shows what it waits for */
#define SAY_NS (3 * NS_PER_S)
/* Then a majority of the proxies suffices, so one bad host stops no update. */
#define ALL_NS (15 * NS_PER_S)
/* Then it has failed, unless the update's monitor is longer. */
#define HEALTHY_NS (30 * NS_PER_S)
#define UNCHECKED_NS (180 * NS_PER_S)

static bool
is_witness(const struct state *s, const struct node_object *n)
{
	const struct proxy_status *status =
		proxy_status_of(proxy_task_on(s, n->head.id));

	return status != NULL && status->serves &&
	       n->status.state == NODE_READY;
}

bool
readiness_wants_proof(const struct state *s, const struct task *t)
{
	if (routes_of(t->endpoint).count == 0 || !task_is_wanted(t) ||
	    t->job_iteration != NULL)
		return false;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (is_witness(s, n))
			return true;
	return false;
}

struct tally {
	size_t reached;
	struct name_list missing; /* the hosts of the other proxies */
};

static struct tally
count_witnesses(struct plan *p, const struct task *t)
{
	struct tally ret = { 0 };

	state_each (struct node_object, n, p->m->state, OBJECT_NODE) {
		const struct proxy_news *news = proxy_news_of(p->m, n->head.id);

		if (!is_witness(p->m->state, n))
			continue;
		if (news != NULL && strings_has(&news->reached, t->head.id))
			ret.reached++;
		else
			name_list_add(
				&ret.missing, &p->arena,
				str_or(n->description.hostname, n->head.id));
	}
	return ret;
}

/* Returns "port 80", or "ports 80, 9000". */
static const char *
ports_of(const struct task *t, struct arena *a)
{
	const struct route_specs all = routes_of(t->endpoint);
	struct name_list ports = { 0 };

	for (uint32_t i = 0; i < all.count; i++)
		name_list_add(&ports, a,
			      arena_printf(a, "%d", (int)all.v[i].port));
	return arena_printf(a, "%s %s",
			    all.count > 1 ? "each of the ports" : "port",
			    name_list_text(&ports, a));
}

static int64_t
max_wait_ns(const struct state *s, const struct task *t)
{
	const struct service *of = state_get(s, OBJECT_SERVICE, t->service_id);
	const int64_t monitor = of != NULL ? update_monitor_ns(of) : 0;
	const int64_t usual =
		str_empty(t->status.health) ? UNCHECKED_NS : HEALTHY_NS;

	return monitor > usual ? monitor : usual;
}

bool
readiness_is_open(const struct state *state, const struct service *s,
		  int64_t now_ns)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	int64_t first_ns = now_ns;

	state_each (struct node_object, n, state, OBJECT_NODE)
		if (is_witness(state, n) &&
		    proxy_task_on(state, n->head.id)->running_at < first_ns)
			first_ns = proxy_task_on(state, n->head.id)->running_at;
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    state_task_runs(state, all.v[i]) &&
		    all.v[i]->running_at < first_ns + ALL_NS &&
		    llabs(now_ns - all.v[i]->status.applied_at) <
			    max_wait_ns(state, all.v[i]))
			return true;
	return false;
}

/* Returns why the proxies hold t back although they reach it, or NULL. */
static const char *
held_text(struct plan *p, const struct task *t)
{
	const struct state *s = p->m->state;
	const struct survey v = survey_of(s, p->m, p->now, &p->arena);
	const struct task_verdict x = task_verdict(
		&v, state_get(s, OBJECT_SERVICE, t->service_id), t);

	return x.sample != NULL && x.sample->is_held
		       ? arena_printf(&p->arena, "not ready yet: %s", x.why)
		       : NULL;
}

static const char *
complaint(const struct task *t, const struct tally *v, int64_t given_up_ns,
	  struct arena *a)
{
	const char *who =
		v->reached == 0 ? "the proxy"
				: arena_printf(a, "the proxy on %s",
					       name_list_text(&v->missing, a));
	char limit[TIME_TEXT_MAX];

	if (given_up_ns == 0)
		return arena_printf(
			a, "not reached yet: %s gets no response from %s", who,
			ports_of(t, a));
	duration_format(given_up_ns, limit);
	return arena_printf(
		a, "unreachable: %s has not reached %s within %s: %s", who,
		ports_of(t, a), limit,
		v->reached > 0 ? "see \"swarm problems\" for the network"
			       : "specify the port and protocol on which the "
				 "program listens at 0.0.0.0, or allow for a "
				 "slow start with --update-monitor");
}

/* Its time as a running task begins now, but is counted by its node's clock. */
static void
release(struct plan *p, const struct task *t, int64_t age_ns)
{
	const int64_t timestamp = t->status.timestamp;
	struct draft *d = plan_track(p, t);

	plan_status(p, d, TASK_RUNNING, "started", NULL);
	d->next->status.is_unproved = false;
	d->next->status.timestamp = timestamp;
	d->next->running_at = timestamp + age_ns;
}

static void
judge(struct plan *p, const struct task *t)
{
	const struct tally v = count_witnesses(p, t);
	const int64_t age_ns = llabs(p->now.wall_ns - t->status.applied_at);
	const int64_t timeout = max_wait_ns(p->m->state, t);
	const int64_t steps[] = { SAY_NS, ALL_NS, timeout };
	const char *err;
	struct task *to;

	if (v.missing.count == 0 ||
	    (age_ns >= ALL_NS && v.reached > v.missing.count)) {
		release(p, t, age_ns);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		if (age_ns < steps[i])
			plan_wake_at(p, p->now.wall_ns + steps[i] - age_ns);
	if (age_ns < SAY_NS || task_is_unreachable(t))
		return;
	err = age_ns < timeout ? held_text(p, t) : NULL;
	err = err
		      ?: complaint(t, &v, age_ns >= timeout ? timeout : 0,
				   &p->arena);
	if (str_eq(err, t->status.err))
		return;
	to = plan_edit(p, plan_track(p, t));
	task_status_explain(&to->status,
			    (struct why){ age_ns >= timeout
						  ? REASON_UNREACHABLE
						  : REASON_AWAITS_PROXY,
					  .text = err },
			    object_arena(to));
}

void
readiness_step(struct plan *p)
{
	state_each (struct task, t, p->m->state, OBJECT_TASK) {
		const struct draft *d;

		if (!t->status.is_unproved || plan_is_full(p) ||
		    state_get(p->m->state, OBJECT_SERVICE, t->service_id) ==
			    NULL)
			continue;
		d = map_get(&p->index, t->head.id);
		if (task_node_runs_it(t) && task_is_wanted(t) &&
		    (d == NULL || (!d->deleted && draft_task(d)->status.state ==
							  TASK_STARTING)))
			judge(p, t);
	}
}
