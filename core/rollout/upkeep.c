/* upkeep.c - see upkeep.h. */
#include "core/rollout/upkeep.h"

#include "core/base/str.h"
#include "core/rollout/advance.h"

#define INHIBITION_POLL_MS 5000

void
upkeep_take_orders(struct feature_node *n, const void *orders)
{
	struct node_upkeep *u = n->self;

	arena_fini(&u->orders_arena);
	arena_init(&u->orders_arena);
	u->orders = (struct upkeep_orders){ 0 };
	if (orders != NULL)
		model_copy(&upkeep_orders_type, orders, &u->orders_arena,
			   &u->orders);
}

void
upkeep_take_reports(struct feature_node *n, const void *reports)
{
	struct node_upkeep *u = n->self;

	if (reports == NULL)
		return;
	arena_fini(&u->reports_arena);
	arena_init(&u->reports_arena);
	model_copy(&upkeep_reports_type, reports, &u->reports_arena,
		   &u->reports);
	u->is_working = false;
	u->settled_ms = 0;
	n->report_changed(n);
}

void *
upkeep_reports(struct feature_node *n)
{
	struct node_upkeep *u = n->self;

	u->reports.shuts_down = u->shutdown.is_announced;
	return u->reports.all.count > 0 || u->reports.shuts_down ? &u->reports
								 : NULL;
}

/* A program on trial that gets the order for another attempt is installed
 * first, since nothing else ends a trial well. */
static enum upkeep_verb
next_job(const struct upkeep_order *o, const struct upkeep_report *r)
{
	const bool is_current =
		str_eq(o->id, r->id) && o->attempt == r->attempt;

	if (r->kind == ROLLOUT_UPGRADE && r->state == UPKEEP_UNDER_WAY)
		return o->verb == UPKEEP_INSTALL || !is_current ? UPKEEP_INSTALL
								: UPKEEP_WAIT;
	if (o->verb == UPKEEP_FORGET)
		return r->state != 0 ? UPKEEP_FORGET : UPKEEP_WAIT;
	if (r->is_guarded && o->is_finished)
		return UPKEEP_DISMISS;
	if (!is_current)
		return o->verb != UPKEEP_WAIT ? UPKEEP_PREPARE : UPKEEP_WAIT;
	if (o->awaits_turn && r->state == UPKEEP_READY && r->inhibition != 0)
		return UPKEEP_PREPARE;
	return o->verb == UPKEEP_RESTART && r->state == UPKEEP_READY
		       ? UPKEEP_RESTART
		       : UPKEEP_WAIT;
}

/* The leader times only the trial of its current attempt. And a job must not
 * dismiss a guard that has yet to see a failed installation. */
static bool
must_settle(enum upkeep_verb verb, const struct upkeep_order *o,
	    const struct upkeep_report *r)
{
	return (verb == UPKEEP_INSTALL && o->verb != UPKEEP_INSTALL) ||
	       (r->kind == ROLLOUT_UPGRADE && r->state == UPKEEP_FAILED);
}

/* Returns whether the job checks the host's inhibitor locks again. */
static bool
is_poll(enum upkeep_verb verb, const struct upkeep_order *o,
	const struct upkeep_report *r)
{
	return (verb == UPKEEP_PREPARE && o->awaits_turn &&
		r->inhibition != 0) ||
	       (verb == UPKEEP_RESTART && r->inhibition == INHIBITION_HELD);
}

static uint64_t
pause_ms(const struct upkeep_reports *reports)
{
	for (uint32_t i = 0; i < reports->all.count; i++)
		if (reports->all.v[i].state == UPKEEP_READY &&
		    reports->all.v[i].inhibition != 0)
			return INHIBITION_POLL_MS;
	return ROLLOUT_SETTLE_MS;
}

static void
step_kind(struct feature_node *n, int kind)
{
	struct node_upkeep *u = n->self;
	struct upkeep_order job = { kind, .verb = UPKEEP_FORGET };
	struct upkeep_report report = { 0 };
	struct upkeep_order *copy;
	enum upkeep_verb verb;

	for (uint32_t i = 0; i < u->orders.all.count; i++)
		if (u->orders.all.v[i].kind == kind)
			job = u->orders.all.v[i];
	for (uint32_t i = 0; i < u->reports.all.count; i++)
		if (u->reports.all.v[i].kind == kind)
			report = u->reports.all.v[i];
	verb = next_job(&job, &report);
	u->is_settling |= (must_settle(verb, &job, &report) ||
			   is_poll(verb, &job, &report)) &&
			  n->now.mono_ms < u->settled_ms;
	if (verb == UPKEEP_WAIT || u->is_settling)
		return;
	job.verb = verb;
	u->is_working = true;
	copy = model_dup(&upkeep_order_type, &job, n->arena);
	n->order(n, copy);
}

/* Without a session, the orders may be outdated. */
void
upkeep_step(struct feature_node *n)
{
	struct node_upkeep *u = n->self;

	shutdown_follow(&u->shutdown, n, u->orders.shutdown);
	u->is_settling = false;
	if (u->orders.all.count + u->reports.all.count == 0 ||
	    !n->has_session || n->stops || n->host_stops)
		return;
	if (u->settled_ms == 0)
		u->settled_ms = n->now.mono_ms + pause_ms(&u->reports);
	for (int kind = 1; kind < ROLLOUT_KIND_END && !u->is_working; kind++)
		step_kind(n, kind);
}

void
upkeep_fini(void *self)
{
	struct node_upkeep *u = self;

	arena_fini(&u->orders_arena);
	arena_fini(&u->reports_arena);
}
