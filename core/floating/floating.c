/* floating.c - see floating.h. */
#include "core/floating/floating.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/floating/trouble.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/references.h"
#include "core/manager/scheduler/constraint.h"
#include "core/model/host/witness.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/reason/reason.h"
#include "core/proxy/proxy.h"

#define REASON_MAX 200
#define MOVE_NS (FLOATING_MOVE_MS * NS_PER_MS)

/* The order in which nodes become candidates if too many match. */
enum tier { TIER_HOLDER, TIER_ACTIVE, TIER_REST, TIER_NONE };

static enum tier
tier_of(const struct state *s, const struct floating *f,
	const struct node_object *n)
{
	if (witness_is(&n->spec) || !constraints_match(&f->spec.constraints, n))
		return TIER_NONE;
	if (str_eq(n->head.id, f->holder))
		return TIER_HOLDER;
	return n->status.state == NODE_READY && proxy_runs_on(s, n) &&
			       n->spec.availability != NODE_DRAIN
		       ? TIER_ACTIVE
		       : TIER_REST;
}

/* A new leader goes by the tables until the node reports. */
static struct floating_status
last_status(const struct controllers *m, const struct floating *f,
	    const char *node_id)
{
	const struct floating_candidate *had = floating_candidate(f, node_id);
	const struct floating_report *r =
		map_get(feature_reports(m, &floating_feature), node_id);

	for (uint32_t i = 0; r != NULL && i < r->all.count; i++)
		if (str_eq(r->all.v[i].address_id, f->head.id))
			return r->all.v[i];
	return had != NULL
		       ? had->status
		       : (struct floating_status){ .fitness = FITNESS_STARTING,
						   .reason = "has not answered "
							     "yet" };
}

static struct floating_candidate
candidate_of(const struct controllers *m, const struct floating *f,
	     const struct node_object *n)
{
	struct floating_status s = last_status(m, f, n->head.id);

	if (n->status.state == NODE_DOWN)
		s = (struct floating_status){
			.fitness = FITNESS_UNABLE,
			.reason = "is down",
			.code = reason_name(REASON_NODE_DOWN),
			.mac = s.mac,
		};
	s.address_id = NULL;
	return (struct floating_candidate){
		n->head.id, node_name(n),
		n->spec.availability == NODE_DRAIN ||
			proxy_is_closed(m->state, n->head.id),
		s, !proxy_runs_on(m->state, n)
	};
}

static int
by_node(const void *x, const void *y)
{
	const struct floating_candidate *a = x, *b = y;

	return strcmp(a->node_id, b->node_id);
}

static struct floating_candidates
list_candidates(struct plan *p, const struct floating *f)
{
	struct object_span nodes = state_all(p->m->state, OBJECT_NODE);
	struct floating_candidates ret = { 0 };

	for (enum tier t = TIER_HOLDER; t < TIER_NONE; t++)
		for (size_t i = 0;
		     i < nodes.count && ret.count < FLOATING_CANDIDATES_MAX;
		     i++)
			if (tier_of(p->m->state, f, nodes.v[i]) == t)
				*array_push(&ret, &p->arena) =
					candidate_of(p->m, f, nodes.v[i]);
	if (ret.count > 1)
		qsort(ret.v, ret.count, sizeof(*ret.v), by_node);
	return ret;
}

/* The newest report counts: a holder that has died reports nothing. */
static const char *
reported_holder(const struct floating *was, const struct floating *f)
{
	const char *holder = NULL;

	for (uint32_t i = 0; i < f->candidates.count; i++) {
		const char *id = f->candidates.v[i].node_id;
		const struct floating_candidate *had =
			floating_candidate(was, id);

		if (!f->candidates.v[i].status.holds)
			continue;
		if (had == NULL || !had->status.holds)
			return id;
		if (holder == NULL || str_eq(id, was->holder))
			holder = id;
	}
	return holder;
}

static void
end_move(struct plan *p, struct floating *f)
{
	if (str_eq(f->move_to, f->holder) ||
	    llabs(p->now.wall_ns - f->move_at) >= MOVE_NS)
		f->move_to = NULL;
	else
		plan_wake_at(p, f->move_at + MOVE_NS);
}

static void
step(struct controllers *m, struct plan *p, const struct floating *was,
     bool in_doubt, bool *hook_runs)
{
	struct floating f = *was, *to;

	f.candidates = list_candidates(p, was);
	if (in_doubt && f.spec.hook != NULL && str_empty(f.move_to) &&
	    str_empty(f.failure))
		f.move_to = f.holder;
	if (f.spec.hook == NULL) {
		f.holder = reported_holder(was, &f);
		end_move(p, &f);
	} else if (!str_empty(f.assigns_to)) {
		provider_take_outcome(m, p, &f);
	} else if (!*hook_runs) {
		provider_assign(m, p, &f);
		*hook_runs = !str_empty(f.assigns_to);
	}
	if (!str_eq(f.holder, was->holder))
		f.since = p->now.wall_ns;
	if (model_equal(&floating_type, was, &f))
		return;
	to = edits_change(&p->edits, was);
	model_copy(&floating_type, &f, object_arena(to), to);
}

/* One hook runs at a time, because providers lock a server during a change. */
static void
floating_control(struct controllers *m, struct plan *p)
{
	struct strings tasks = { 0 };
	bool hook_runs = false, in_doubt;

	state_each (struct floating, f, m->state, OBJECT_ADDRESS) {
		hook_runs |= !str_empty(f->assigns_to);
		*array_push(&tasks, &p->arena) = str_or(f->task_id, "");
	}
	in_doubt = provider_sweep(p, &tasks, hook_runs);
	state_each (struct floating, x, m->state, OBJECT_ADDRESS)
		step(m, p, x, in_doubt, &hook_runs);
}

static bool
is_bounded(const void *report)
{
	const struct floating_report *r = report;

	for (uint32_t i = 0; i < r->all.count; i++)
		if (strlen(str_or(r->all.v[i].reason, "")) > REASON_MAX)
			return false;
	return r->all.count <= FLOATING_MAX;
}

/* Nodes store this copy, so it omits the fields that change with each
 * failover. */
static struct floating
for_nodes(const struct floating *f, struct arena *a)
{
	struct floating ret = { .head.id = f->head.id,
				.spec = f->spec,
				.move_to = f->move_to,
				.move_at = f->move_at };

	for (uint32_t i = 0; i < f->candidates.count; i++) {
		const struct floating_candidate *c = &f->candidates.v[i];

		*array_push(&ret.candidates, a) = (struct floating_candidate){
			c->node_id, .is_drained = c->is_drained,
			.gets_no_proxy = c->gets_no_proxy,
			.status.mac = c->status.mac
		};
	}
	return ret;
}

struct floating_list *
floating_list_for(const struct state *s, const char *node_id, struct arena *a)
{
	struct floating_list l = { 0 };

	state_each (struct floating, f, s, OBJECT_ADDRESS)
		if (floating_candidate(f, node_id) != NULL)
			*array_push(&l.all, a) = for_nodes(f, a);
	return l.all.count > 0 ? arena_dup(a, &l, sizeof(l)) : NULL;
}

const struct floating *
floating_by_ip(const struct state *s, const char *ip)
{
	state_each (struct floating, f, s, OBJECT_ADDRESS)
		if (floating_has_ip(&f->spec, ip))
			return f;
	return NULL;
}

/* A floating address does not follow tasks, nor do tasks follow it. */
static int
check_service(const struct state *state, const struct service_spec *spec,
	      struct err *e)
{
	const struct endpoint_spec *s = spec->endpoint;

	for (uint32_t i = 0; s != NULL && i < s->ports.count; i++)
		if (s->ports.v[i].publish_mode == PUBLISH_HOST &&
		    floating_by_ip(state, s->ports.v[i].host_ip) != NULL)
			return err_set(e, -EINVAL,
				       "a port in host mode cannot be opened "
				       "at the floating address %s: publish it "
				       "in ingress mode, with --balance local",
				       s->ports.v[i].host_ip);
	return 0;
}

static void
of_address(struct reference_list *l, const void *object)
{
	const struct floating *f = object;

	if (f->spec.hook == NULL)
		return;
	l->user = arena_printf(l->a, "the hook of a floating address (%s)",
			       f->spec.name);
	references_add(l, (struct reference){ REF_IMAGE,
					      .name = f->spec.hook->image });
	references_add(l, (struct reference){ REF_SECRET,
					      .name = f->spec.hook->secret });
}

static const struct reference_source references = { OBJECT_ADDRESS, of_address,
						    .needs = NEED_FEATURE };

const struct feature floating_feature = {
	.name = "floating",
	.handlers = floating_handlers,
	.problems = floating_problems,
	.promises = floating_promises,
	.wakes = ON(ADDRESS) | ON(CLUSTER) | ON(NODE) | ON(ROLLOUT) |
		 ON_SYSTEM_TASKS,
	.step = floating_control,
	.part = &candidate_part,
	.orders = &floating_list_type,
	.orders_follow = ON(ADDRESS),
	.orders_rest = true,
	.report = &floating_report_type,
	.report_is_valid = is_bounded,
	.check_service = check_service,
	.references = &references,
	/* It must not take them from the real cluster. */
	.rehearsal_drops = ON(ADDRESS),
};
