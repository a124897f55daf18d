/* problems.c - failed and expired checks as problems, and the promises about
 * hosts. */
#include <stdlib.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/checks/checks_impl.h"
#include "core/codec/strings.h"

/* Less is harmless, and may be the delay of a report. */

static const struct checks_report *
report_of(const struct search *s, const struct node_object *n)
{
	return n->status.state == NODE_READY
		       ? checks_report_of(s->env->controllers, n->head.id)
		       : NULL;
}

/* ---- failures ------------------------------------------------------------ */

/* The tables have the failure until a report says more. n may be NULL. */
static const struct check_verdict *
failure_of(const struct search *s, const struct node_object *n,
	   const char *check)
{
	const struct check_verdict *v;

	if (n == NULL || n->status.state != NODE_READY)
		return NULL;
	v = checks_verdict_in(report_of(s, n), check);
	if (v == NULL)
		return checks_stored(n, check);
	return !str_empty(v->cause) ? v : NULL;
}

static const char *
filled(const struct search *s, const char *text, const char *const words[3])
{
	owned(buf_fini) struct buf out = { 0 };

	finding_fill(&out, text, words);
	return arena_strdup(s->a, buf_cstr(&out));
}

static bool
find_failure(const struct search *s, const struct node_object *n,
	     const char *check, struct problem *ret)
{
	const struct check_verdict *v = failure_of(s, n, check);
	const struct check_verdict *stored = checks_stored(n, check);
	const char *words[3] = { problem_host_name(s, n->head.id) };
	struct name_list peers = { 0 };

	if (v == NULL)
		return false;
	for (uint32_t i = 0; i < v->peers.count; i++)
		name_list_add(&peers, s->a,
			      problem_host_name(s, v->peers.v[i]));
	words[1] = name_list_text(&peers, s->a);
	ret->since = stored != NULL ? stored->since : 0;
	ret->cause = filled(s, v->cause, words);
	ret->remedy = filled(s, v->remedy, words);
	return true;
}

static bool
find_host_unfit(const struct search *s, const void *object, struct problem *ret)
{
	return find_failure(s, object, PROBLEM_HOST_UNFIT, ret);
}

static bool
find_port_blocked(const struct search *s, const void *object,
		  struct problem *ret)
{
	return find_failure(s, object, PROBLEM_PORT_BLOCKED, ret);
}

static bool
find_visitors_lost(const struct search *s, const void *object,
		   struct problem *ret)
{
	return find_failure(s, object, PROBLEM_VISITORS_LOST, ret);
}

static bool
find_task_stopped(const struct search *s, const void *object,
		  struct problem *ret)
{
	return find_failure(s, object, PROBLEM_TASK_STOPPED, ret);
}

/* Both ends see a broken path. The problem is assigned to the end with more
 * broken paths, so one bad host causes one problem. */
static bool
find_overlay_broken(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct check_verdict *own =
		failure_of(s, object, PROBLEM_OVERLAY_BROKEN);

	for (uint32_t i = 0; own != NULL && i < own->peers.count; i++) {
		const struct node_object *peer =
			state_get(s->env->state, OBJECT_NODE, own->peers.v[i]);
		const struct check_verdict *other =
			failure_of(s, peer, PROBLEM_OVERLAY_BROKEN);

		if (peer != NULL && peer->status.state == NODE_READY &&
		    (other == NULL || other->peers.count <= own->peers.count))
			return find_failure(s, object, PROBLEM_OVERLAY_BROKEN,
					    ret);
	}
	return false;
}

static bool
find_checks_overdue(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct node_object *n = object;
	const struct checks_report *r = report_of(s, n);

	if (r == NULL ||
	    (!r->is_stuck &&
	     s->env->now.mono_ms < feature_report_ms(r) + EVIDENCE_EXPIRY_MS))
		return false;
	ret->cause = "its checks have not completed for two minutes, so faults "
		     "on it would go unnoticed";
	ret->remedy = arena_printf(s->a,
				   "on %s, check dmesg for a hung disk or "
				   "driver; then restart the daemon",
				   problem_host_name(s, n->head.id));
	return true;
}

/* ---- clocks -------------------------------------------------------------- */

/* Returns how far the node's clock is ahead of the leader's. */
static int64_t
lead_ms(const struct search *s, const struct checks_report *r)
{
	const struct now now = s->env->now;

	return r->wall_ns / NS_PER_MS - now.wall_ns / NS_PER_MS +
	       (int64_t)(now.mono_ms - feature_report_ms(r));
}

/* Returns the number of nodes whose clocks agree with one of this lead. */
static size_t
count_agreeing(const struct search *s, int64_t own_ms)
{
	size_t count = 0;

	state_each (struct node_object, n, s->env->state, OBJECT_NODE)
		if (report_of(s, n) != NULL)
			count += llabs(lead_ms(s, report_of(s, n)) - own_ms) <=
				 CLOCK_SKEW_MAX_MS;
	return count;
}

/* Returns a node whose clock differs from that of n, and agrees with at least
 * as many; or NULL. Of two hosts alone, neither is known to be right. */
static const struct node_object *
find_other_clock(const struct search *s, const struct node_object *n)
{
	const int64_t own_ms = lead_ms(s, report_of(s, n));
	size_t agreeing = 0;

	state_each (struct node_object, o, s->env->state, OBJECT_NODE) {
		const struct checks_report *r = report_of(s, o);

		if (r == NULL ||
		    llabs(lead_ms(s, r) - own_ms) <= CLOCK_SKEW_MAX_MS)
			continue;
		if (agreeing == 0)
			agreeing = count_agreeing(s, own_ms);
		if (count_agreeing(s, lead_ms(s, r)) >= agreeing)
			return o;
	}
	return NULL;
}

static bool
find_clock_wrong(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct node_object *n = object, *other;
	char lead[TIME_TEXT_MAX];

	if (report_of(s, n) == NULL || (other = find_other_clock(s, n)) == NULL)
		return false;
	lead_human(lead_ms(s, report_of(s, n)) -
			   lead_ms(s, report_of(s, other)),
		   lead);
	ret->cause = arena_printf(s->a,
				  "its clock is %s that of %s, which affects "
				  "certificates, schedules and logs",
				  lead, problem_host_name(s, other->head.id));
	ret->remedy = CLOCK_REMEDY;
	return true;
}

const struct finder checks_problems[] = {
	{ 202, PROBLEM_HOST_UNFIT, OBJECT_NODE, find_host_unfit },
	{ 204, PROBLEM_PORT_BLOCKED, OBJECT_NODE, find_port_blocked },
	{ 205, PROBLEM_VISITORS_LOST, OBJECT_NODE, find_visitors_lost },
	{ 206, PROBLEM_OVERLAY_BROKEN, OBJECT_NODE, find_overlay_broken },
	{ 207, PROBLEM_TASK_STOPPED, OBJECT_NODE, find_task_stopped },
	{ 208, "clock-wrong", OBJECT_NODE, find_clock_wrong },
	{ 435, "checks-overdue", OBJECT_NODE, find_checks_overdue },
	{ 0 },
};

/* ---- promises ------------------------------------------------------------ */

/* Returns false if the node has nothing to check. */
static bool
check_proved(const struct search *s, const struct node_object *n,
	     const char *check, int64_t *ret_at)
{
	const struct checks_report *r =
		checks_report_of(s->env->controllers, n->head.id);
	const struct check_verdict *v = checks_verdict_in(r, check);

	if (v != NULL)
		*ret_at = promise_time(s, r, v->age_ms);
	return v == NULL || v->age_ms != 0 || !str_empty(v->cause);
}

static bool
host_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	return check_proved(s, object, PROBLEM_HOST_UNFIT, ret_at);
}

static bool
ports_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	return check_proved(s, object, PROBLEM_PORT_BLOCKED, ret_at);
}

int64_t
checks_ports_proved_at(const struct search *s, const char *node_id)
{
	const struct node_object *n =
		state_get(s->env->state, OBJECT_NODE, str_or(node_id, ""));
	int64_t at = 0;

	if (n != NULL)
		(void)ports_proved(s, n, &at);
	return at;
}

static bool
overlay_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	return state_count(s->env->state, OBJECT_NODE) > 1 &&
	       check_proved(s, object, PROBLEM_OVERLAY_BROKEN, ret_at);
}

static bool
disk_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct node_object *n = object;
	const struct checks_report *r =
		checks_report_of(s->env->controllers, n->head.id);

	if (r != NULL)
		*ret_at = promise_time(s, r, r->disk_age_ms);
	state_each (struct volume_object, o, s->env->state, OBJECT_VOLUME)
		if (str_eq(o->node_id, n->head.id) && o->kind != VOLUME_FOLDER)
			return true;
	return false;
}

/* clang-format off */
const struct promise checks_promises[] = {
	{ "host", OBJECT_NODE, "it can run tasks",
	  "its runtime, sysctls, routes and clock", host_proved,
	  { PROBLEM_HOST_DOWN, PROBLEM_HOST_UNFIT, PROBLEM_DISK_FULL,
	    PROBLEM_TASK_STOPPED, "clock-wrong", "checks-overdue" } },
	{ "ports", OBJECT_NODE, "its ports answer other machines",
	  "an inbound connection from outside", ports_proved,
	  { PROBLEM_HOST_DOWN, PROBLEM_PORT_BLOCKED, PROBLEM_VISITORS_LOST,
	    "checks-overdue" } },
	{ "overlay", OBJECT_NODE, "it reaches the other hosts",
	  "a full-size ping over VXLAN", overlay_proved,
	  { PROBLEM_HOST_DOWN, PROBLEM_OVERLAY_BROKEN } },
	{ "disk", OBJECT_NODE, "the disk of its volumes works",
	  "a synced write", disk_proved,
	  { PROBLEM_HOST_DOWN, "disk-failed", PROBLEM_DISK_FULL } },
	{ 0 },
};
/* clang-format on */
