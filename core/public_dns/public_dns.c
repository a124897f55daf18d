/* public_dns.c - see public_dns.h. */
#include "core/public_dns/public_dns.h"

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/lexicon.h"
#include "core/manager/system/system.h"
#include "core/manager/verdict/verdict.h"
#include "core/model/host/encryption.h"
#include "core/model/proxy/route.h"
#include "core/public_dns/keeper.h"
#include "core/public_dns/targets.h"

#define WRITE_MS 2000 /* collects the answers for many names into one write */
#define DEPARTED_MAX 1024

struct controller {
	struct lookups lookups;
	/* A record may have been added since the last lookup. */
	struct public_dns departed;
	struct arena departed_arena;
	uint64_t write_ms; /* of the next write, at the earliest */
};

/* clang-format off */
#define THIS struct host_addresses
LOCAL_TYPE(host_addresses, "HostAddresses",
	STRINGS(all, "All", 1, 0));
#undef THIS
/* clang-format on */

static struct controller *
controller_of(const struct controllers *m)
{
	return feature_state(m, &public_dns_feature);
}

const struct lookups *
public_dns_lookups(const struct controllers *m)
{
	return &controller_of(m)->lookups;
}

static void
controller_fini(void *state)
{
	struct controller *self = state;

	lookups_fini(&self->lookups);
	arena_fini(&self->departed_arena);
}

/* ---- the controller ------------------------------------------------------ */

static void
note_departure(struct controllers *m, const struct node_object *n)
{
	struct controller *self = controller_of(m);
	struct arena *a = &self->departed_arena;
	struct strings all;

	if (self->departed.targets.count >= DEPARTED_MAX) {
		arena_fini(a);
		self->departed = (struct public_dns){ 0 };
	}
	all = targets_addresses_of(m, n, a);
	for (uint32_t i = 0; i < all.count; i++)
		*array_push(&self->departed.targets, a) = (struct dns_target){
			all.v[i], arena_strdup(a, n->head.id),
			.hostname = arena_strdup(a, n->description.hostname)
		};
}

static bool
has_same_hosts(const struct service *x, const struct service *y)
{
	const struct route_specs a = routes_of(x ? x->spec.endpoint : NULL);
	const struct route_specs b = routes_of(y ? y->spec.endpoint : NULL);

	for (uint32_t i = 0; a.count == b.count && i < a.count; i++)
		if (!str_eq(a.v[i].host, b.v[i].host))
			return false;
	return a.count == b.count;
}

static bool
controller_changed(struct controllers *m, const struct change *c)
{
	const bool keeps =
		public_dns_of(state_cluster(m->state))->keeper != NULL;
	const struct task *t = c->after ?: c->before; /* if it is one */

	if (c->type == OBJECT_SERVICE)
		return !has_same_hosts(c->before, c->after);
	if (c->type == OBJECT_TASK)
		return (keeps && !str_empty(t->system)) ||
		       (proxy_is_task(t) &&
			controller_of(m)->lookups.all.count > 0);
	if (c->type == OBJECT_CLUSTER &&
	    public_dns_of(c->before)->keeper != NULL)
		return true;
	if (!keeps && controller_of(m)->lookups.all.count == 0)
		return false;
	if (c->type == OBJECT_ROLLOUT)
		return keeps;
	if (c->type == OBJECT_NODE && c->after == NULL)
		note_departure(m, c->before);
	return TYPE_BIT(c->type) & (ON(NODE) | ON(CLUSTER) | ON(ADDRESS));
}

/* The user may delete a dead record at any moment, or may just have done so. */
static void
set_urgency(struct plan *p, const struct public_dns *d)
{
	const struct controllers *m = p->m;
	const struct survey v = { m->state, m, p->now, .a = &p->arena };
	struct lookups *l = &controller_of(m)->lookups;

	for (uint32_t i = 0; i < l->all.count; i++)
		l->all.v[i].is_urgent = l->all.v[i].is_awaited =
			l->all.v[i].is_kept = false;
	for (uint32_t i = 0; i < d->targets.count; i++) {
		const struct dns_target *t = &d->targets.v[i];
		const struct node_object *n = state_get(m->state, OBJECT_NODE,
							str_or(t->node_id, ""));

		if (n != NULL &&
		    address_verdict(&v, n, t->address).state <= ADDRESS_DOUBTED)
			continue;
		for (uint32_t k = 0; k < t->names.count; k++)
			lookups_find(l, t->names.v[k])->is_urgent = true;
	}
}

static void
store(struct plan *p, const struct public_dns *d)
{
	struct controller *self = controller_of(p->m);
	const struct cluster *c = state_cluster(p->m->state);
	struct cluster *to;

	if (model_equal(&public_dns_type, d, public_dns_of(c)))
		return;
	if (p->now.mono_ms < self->write_ms &&
	    model_equal(&dns_keeper_type, dns_keeper_of(d),
			dns_keeper_of(public_dns_of(c)))) {
		plan_wake_in(p, self->write_ms - p->now.mono_ms);
		return;
	}
	self->write_ms = p->now.mono_ms + WRITE_MS;
	to = edits_change(&p->edits, c);
	to->public_dns =
		d->targets.count > 0 || d->keeper != NULL
			? model_dup(&public_dns_type, d, object_arena(to))
			: NULL;
}

/* The tables keep this fact while the node is down, and for the next leader. */
static void
note_public_hosts(struct controllers *m, struct plan *p)
{
	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct host_addresses *r = map_get(
			feature_reports(m, &public_dns_feature), n->head.id);
		bool is_public = false;

		for (uint32_t i = 0; r != NULL && i < r->all.count; i++)
			is_public |= ip_text_is_public(r->all.v[i]);
		if (r != NULL && is_public != n->has_public_addr &&
		    !plan_is_full(p))
			plan_node_edit(p, n)->has_public_addr = is_public;
	}
}

static void
controller_step(struct controllers *m, struct plan *p)
{
	struct controller *self = controller_of(m);
	const struct dns_keeper *keeper =
		public_dns_of(state_cluster(m->state))->keeper;
	struct public_dns found = { 0 };

	note_public_hosts(m, p);
	lookups_follow(&self->lookups, m->state);
	if (self->lookups.all.count > 0)
		found = targets_find(m, &self->lookups, &self->departed,
				     &p->arena);
	set_urgency(p, &found);
	if (keeper != NULL) {
		found.keeper = model_dup(&dns_keeper_type, keeper, &p->arena);
		keeper_step(m, p, &self->lookups, found.keeper);
	} else {
		system_sweep(p, LEXICON_FOR_RECORDS, &(struct strings){ 0 });
	}
	store(p, &found);
}

/* ---- on each node -------------------------------------------------------- */

static void
part_step(struct feature_node *n)
{
	if (n->controllers != NULL)
		lookups_send(&controller_of(n->controllers)->lookups, n);
}

static uint64_t
part_deadline(const struct feature_node *n)
{
	return n->controllers != NULL
		       ? lookups_deadline(
				 &controller_of(n->controllers)->lookups)
		       : UINT64_MAX;
}

static void
take_result(struct feature_node *n, const struct call_result *r)
{
	if (n->controllers != NULL &&
	    lookups_take(&controller_of(n->controllers)->lookups, r,
			 n->now.mono_ms))
		feature_wake(n->controllers, &public_dns_feature);
}

static void *
make_report(struct feature_node *n)
{
	struct host_addresses r = { n->addresses(n->node) };

	r.all.count = (uint32_t)min_u64(r.all.count, HOST_ADDRESSES_MAX);
	return r.all.count > 0 ? arena_dup(n->arena, &r, sizeof(r)) : NULL;
}

static bool
report_is_valid(const void *report)
{
	const struct host_addresses *r = report;
	struct ip ip;

	for (uint32_t i = 0; i < r->all.count; i++)
		if (!ip_parse(str_or(r->all.v[i], ""), &ip))
			return false;
	return r->all.count <= HOST_ADDRESSES_MAX;
}

/* The records point to the real cluster, whose hosts are not dead, and must not
 * be changed. */
static void
rehearse(const struct cluster *real, struct cluster *to)
{
	(void)real;
	to->public_dns = NULL;
}

static const struct feature_part part = { .step = part_step,
					  .deadline = part_deadline,
					  .take_result = take_result,
					  .report = make_report };

const struct feature public_dns_feature = {
	.name = "public-dns",
	.size = sizeof(struct controller),
	.fini = controller_fini,
	.wakes = ON_ADDRESS_FACTS,
	.changed = controller_changed,
	.step = controller_step,
	.part = &part,
	.report = &host_addresses_type,
	.report_is_valid = report_is_valid,
	.handlers = public_dns_handlers,
	.problems = public_dns_problems,
	.checklist = public_dns_checklist,
	.rehearse = rehearse,
};
