/* checks.c - the row of the feature, and the leader's controller, which copies
 * failures to the tables. */
#include <string.h>

#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/proxy/proxy.h"

/* clang-format off */
#define THIS struct checks_report
TYPE(checks_report, "ChecksReport",
	I64(wall_ns, "Wall", 1, 0),
	LIST(verdicts, "Verdicts", 2, 0, check_verdict),
	U64(disk_age_ms, "DiskAgeMs", 3, 0),
	BOOL(is_stuck, "IsStuck", 4, 0),
	STRINGS(open_nodes, "OpenNodes", 5, 0),
	STRINGS(closed_nodes, "ClosedNodes", 6, 0),
	LIST(exposed, "Exposed", 7, 0, exposed_port),
	PTR(claims, "Claims", 8, 0, port_claims),
	LIST(probes, "Probes", 20, OMIT, address_probe),
	U64(visit_age_ms, "VisitAgeMs", 21, OMIT));
#undef THIS
/* clang-format on */

const struct checks_report *
checks_report_of(const struct controllers *m, const char *node_id)
{
	return m != NULL ? map_get(feature_reports(m, &checks_feature), node_id)
			 : NULL;
}

const struct check_verdict *
checks_verdict_in(const struct checks_report *r, const char *check)
{
	for (uint32_t i = 0; r != NULL && i < r->verdicts.count; i++)
		if (str_eq(r->verdicts.v[i].check, check))
			return &r->verdicts.v[i];
	return NULL;
}

const struct check_verdict *
checks_stored(const struct node_object *n, const char *check)
{
	for (uint32_t i = 0; i < n->failed_checks.count; i++)
		if (str_eq(n->failed_checks.v[i].check, check))
			return &n->failed_checks.v[i];
	return NULL;
}

bool
checks_fail_for(const struct node_object *n, const char *check,
		const char *subject)
{
	const struct check_verdict *v = checks_stored(n, check);

	return v != NULL && strings_has(&v->subjects, subject);
}

enum down_host
checks_down_host(const struct controllers *m, const char *node_id)
{
	const struct checks_report *r = checks_report_of(m, m->node_id);

	if (r != NULL && strings_has(&r->open_nodes, node_id))
		return DOWN_HOST_OPEN;
	return r != NULL && strings_has(&r->closed_nodes, node_id)
		       ? DOWN_HOST_CLOSED
		       : DOWN_HOST_UNKNOWN;
}

static bool
is_short(const char *text)
{
	return strlen(str_or(text, "")) <= CHECK_TEXT_MAX;
}

static bool
verdict_is_valid(const struct checks_report *r, const struct check_verdict *v)
{
	for (uint32_t i = 0; i < v->peers.count; i++)
		if (strlen(str_or(v->peers.v[i], "")) != ID_LEN)
			return false;
	for (uint32_t i = 0; i < v->subjects.count; i++)
		if (strlen(str_or(v->subjects.v[i], "")) > ID_LEN)
			return false;
	return checks_verdict_in(r, v->check) == v && is_short(v->check) &&
	       is_short(v->cause) && is_short(v->remedy) &&
	       str_empty(v->cause) == str_empty(v->remedy) &&
	       v->peers.count <= CHECK_PEERS_MAX &&
	       v->subjects.count <= CHECK_SUBJECTS_MAX;
}

static bool
report_is_valid(const void *report)
{
	const struct checks_report *r = report;

	if (r->verdicts.count > CHECKS_MAX || r->wall_ns < 0 ||
	    r->exposed.count > HOST_CHECK_PORTS_MAX ||
	    (r->claims != NULL && !port_claims_are_valid(r->claims)) ||
	    r->probes.count > PROBED_ADDRESSES_MAX)
		return false;
	for (uint32_t i = 0; i < r->verdicts.count; i++)
		if (!verdict_is_valid(r, &r->verdicts.v[i]))
			return false;
	return true;
}

/* A new wording of a failure is not worth a write. */
static void
store_verdict(struct plan *p, const struct node_object *n,
	      const struct check_verdict *v)
{
	const struct check_verdict *had = checks_stored(n, v->check);
	const int64_t since = had != NULL ? had->since : p->now.wall_ns;
	struct node_object *to;
	struct check_verdict *added;
	uint32_t kept = 0;

	if (had != NULL ? !str_empty(v->cause) &&
				  strings_equal(&had->subjects, &v->subjects)
			: str_empty(v->cause) ||
				  n->failed_checks.count >= CHECKS_MAX)
		return;
	to = plan_node_edit(p, n);
	for (uint32_t i = 0; i < to->failed_checks.count; i++)
		if (!str_eq(to->failed_checks.v[i].check, v->check))
			to->failed_checks.v[kept++] = to->failed_checks.v[i];
	to->failed_checks.count = kept;
	if (str_empty(v->cause))
		return;
	added = array_add(&to->failed_checks, object_arena(to));
	model_copy(&check_verdict_type, v, object_arena(to), added);
	added->age_ms = 0;
	added->since = since;
}

struct checker {
	struct arena arena;
	struct strings isolated; /* see isolation_find() */
	struct address_plan addresses;
};

static void
checker_fini(void *state)
{
	struct checker *c = state;

	arena_fini(&c->arena);
	address_plan_fini(&c->addresses);
}

static void
note_isolated(struct controllers *m, struct plan *p)
{
	struct checker *c = feature_state(m, &checks_feature);
	const struct strings isolated = isolation_find(m, &p->arena);

	if (strings_equal(&isolated, &c->isolated))
		return;
	arena_fini(&c->arena);
	c->isolated = strings_copy(&isolated, &c->arena);
	m->has_new_orders = true;
}

void *
checks_orders_for(struct feature_node *leader, const char *node_id)
{
	const struct checker *c;
	struct checks_orders orders;

	if (leader->controllers == NULL)
		return NULL;
	c = feature_state(leader->controllers, &checks_feature);
	orders = (struct checks_orders){ strings_has(&c->isolated, node_id),
					 address_plan_orders(&c->addresses,
							     node_id) };
	return orders.others_serve || orders.probes.count > 0
		       ? model_dup(&checks_orders_type, &orders, leader->arena)
		       : NULL;
}

static struct address_facts
check_address(const struct controllers *m, const struct node_object *n,
	      const char *address)
{
	const struct checker *c = feature_state(m, &checks_feature);

	return address_plan_facts(&c->addresses, m, n, address);
}

static bool
checks_changed(struct controllers *m, const struct change *change)
{
	const struct checker *c = feature_state(m, &checks_feature);

	return (change->type == OBJECT_TASK
			? proxy_is_task(change->after ?: change->before)
			: TYPE_BIT(change->type) & (ON(NODE) | ON(CLUSTER))) &&
	       address_plan_is_needed(&c->addresses, m->state);
}

static void
checks_step(struct controllers *m, struct plan *p)
{
	struct checker *c = feature_state(m, &checks_feature);

	note_isolated(m, p);
	address_plan_step(&c->addresses, m, p);
	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct checks_report *r = checks_report_of(m, n->head.id);

		for (uint32_t i = 0;
		     r != NULL && i < r->verdicts.count && !plan_is_full(p);
		     i++)
			store_verdict(p, n, &r->verdicts.v[i]);
	}
}

const struct feature checks_feature = {
	.name = "checks",
	.size = sizeof(struct checker),
	.fini = checker_fini,
	.changed = checks_changed,
	.step = checks_step,
	.check_address = check_address,
	.part = &checks_part,
	.orders = &checks_orders_type,
	.report = &checks_report_type,
	.report_is_valid = report_is_valid,
	.check_deployed = claimed_check_deployed,
	.problems = checks_problems,
	.promises = checks_promises,
};
