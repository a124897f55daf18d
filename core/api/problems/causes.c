/*
 * causes.c - which problem follows from which, and how users are affected. A
 * cause is named only if the tables show the connection.
 */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/homes/stay.h"
#include "core/manager/name_clash.h"
#include "core/model/backup_job.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* A host is silent for a while before it counts as down. */
#define NOTICE_NS (60 * NS_PER_S)

/* The loss of a host, or of the disk of its volumes. */
struct outage {
	const struct search *s;
	const struct node_object *n;
	/* services that are missing a task because of it */
	struct service_span hit;
	struct name_list volumes; /* that they wait for */
};

/* ---- services ------------------------------------------------------------ */

static bool
is_hit(const struct outage *o, const struct service *s)
{
	for (uint32_t i = 0; i < o->hit.count; i++)
		if (o->hit.v[i] == s)
			return true;
	return false;
}

static void
add_hit(struct outage *o, const struct service *s)
{
	if (s != NULL && s->stopped_at == 0 && !is_hit(o, s))
		*array_push(&o->hit, o->s->a) = s;
}

/* Returns whether t was supposed to run, and no other host has taken its
 * slot. */
static bool
is_missed(const struct state *state, const struct task *t)
{
	const struct task_span all =
		state_tasks_of_slot(state, t->service_id, t->slot);

	for (size_t i = 0; t->slot != 0 && i < all.count; i++)
		if (all.v[i]->head.made > t->head.made &&
		    all.v[i]->status.state >= TASK_RUNNING)
			return false;
	return t->desired_state != TASK_REMOVE &&
	       !task_state_ended(t->status.state);
}

static void
find_hit(struct outage *o)
{
	const struct state *state = o->s->env->state;
	const struct task_span tasks =
		state_tasks_of_node(state, o->n->head.id);
	const bool is_down = o->n->status.state == NODE_DOWN;
	const struct volumes all = homes_all(o->s->homes);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];

		if (!str_eq(x->node_id, o->n->head.id) ||
		    claims_waiting(o->s->homes, x) == NULL ||
		    (!is_down && !homes_is_on_failed_disk(o->s->homes, x)))
			continue;
		if (problem_may_name(o->s, x))
			name_list_add(&o->volumes, o->s->a, x->name);
		for (uint32_t k = 0; k < x->claims.count; k++)
			add_hit(o,
				claim_current(o->s->homes, x, &x->claims.v[k]));
	}
	for (size_t i = 0; is_down && i < tasks.count; i++)
		if (!str_empty(tasks.v[i]->service_id) &&
		    is_missed(state, tasks.v[i]))
			add_hit(o, state_get(state, OBJECT_SERVICE,
					     tasks.v[i]->service_id));
}

static bool
is_down(const struct search *s, const struct service *service)
{
	struct service_status status;

	control_count_tasks(s->env->state, service, &status);
	return service->job == NULL && status.running_tasks == 0 &&
	       status.desired_tasks > 0;
}

static bool
runs(const struct search *s, const struct service *service)
{
	struct service_status status;

	control_count_tasks(s->env->state, service, &status);
	return status.running_tasks > 0;
}

/* Returns a service that is down, and that s needs; or NULL. A site counts on
 * all services of its stack. */
static const struct service *
find_missing(const struct outage *o, const struct service *s, bool is_site)
{
	const struct service *sibling = NULL;

	for (uint32_t i = 0; i < o->hit.count; i++) {
		const struct service *x = o->hit.v[i];

		if (x == s || !is_down(o->s, x))
			continue;
		if (name_is_needed(x, s, o->s->a))
			return x;
		if (is_site && *service_stack(s) != '\0' &&
		    str_eq(service_stack(s), service_stack(x)))
			sibling = sibling ?: x;
	}
	return sibling;
}

/* ---- effects ------------------------------------------------------------- */

/* Returns its first route or published port, or NULL. */
static const char *
site_of(const struct service *s, struct arena *a)
{
	const struct route_specs all = routes_of(s->spec.endpoint);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].port != 0)
			return route_name(&all.v[i], a);
	return s->endpoint.ports.count == 0
		       ? NULL
		       : arena_printf(a, "%s (port %llu)", s->spec.name,
				      (unsigned long long)s->endpoint.ports.v[0]
					      .published_port);
}

static void
add_effect(struct problem *p, const char *what, const struct name_list *names,
	   struct arena *a)
{
	if (names->count > 0)
		p->effect =
			arena_printf(a, "%s%s%s: %s.", str_or(p->effect, ""),
				     p->effect != NULL ? " " : "", what,
				     name_list_text(names, a));
}

static void
describe(const struct outage *o, struct problem *p)
{
	struct name_list sites = { 0 }, degraded = { 0 }, others = { 0 };
	struct arena *a = o->s->a;

	state_each (struct service, s, o->s->env->state, OBJECT_SERVICE) {
		const char *site = s->stopped_at == 0 ? site_of(s, a) : NULL;
		const struct service *missing =
			site != NULL ? find_missing(o, s, true) : NULL;

		if (!problem_may_name(o->s, s))
			continue;
		if ((is_hit(o, s) || missing != NULL) && is_down(o->s, s))
			name_list_add(site != NULL ? &sites : &others, a,
				      site ?: s->spec.name);
		else if (missing != NULL)
			name_list_add(&degraded, a,
				      arena_printf(a,
						   "%s is running without %s",
						   site, missing->spec.name));
	}
	add_effect(p, "Sites down", &sites, a);
	add_effect(p, "Sites affected", &degraded, a);
	add_effect(p, "Data unavailable", &o->volumes, a);
	add_effect(p, "Services down", &others, a);
}

/* ---- after a failover ---------------------------------------------------- */

static bool
has_failing_route(struct problems all, const struct service *s)
{
	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].id, s->head.id) &&
		    (str_starts(all.v[i].kind, "route-") ||
		     str_eq(all.v[i].kind, "task-unreachable")))
			return true;
	return false;
}

/* Returns the problem of DNS records by which visitors miss s, or NULL. */
static const struct problem *
dead_records(const struct problems *all, const struct service *s)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->v[i].record != NULL &&
		    str_eq(all->v[i].id, s->head.id))
			return &all->v[i];
	return NULL;
}

static const char *
record_to_delete(struct problems all, const struct service *s)
{
	const struct problem *p = dead_records(&all, s);

	return p != NULL && !p->is_routine ? p->record : NULL;
}

static bool
is_missing_sibling(const struct search *s, const struct service *of)
{
	state_each (struct service, x, s->env->state, OBJECT_SERVICE)
		if (*service_stack(of) != '\0' && x->stopped_at == 0 &&
		    str_eq(service_stack(x), service_stack(of)) &&
		    is_down(s, x))
			return true;
	return false;
}

/* A site is up if all services of its stack run, its routes do not fail, and
 * all its DNS records lead to a proxy. Returns the address of a dead record if
 * nothing else is wrong, or NULL. */
static const char *
describe_recovery(const struct search *s, struct problems all,
		  struct problem *root)
{
	struct name_list up = { 0 }, failing = { 0 }, partial = { 0 };
	size_t running = 0, down = 0;
	const char *record = NULL;

	state_each (struct service, x, s->env->state, OBJECT_SERVICE) {
		const char *site;

		if (x->stopped_at != 0 || service_is_of_drill(x) ||
		    x->job != NULL)
			continue;
		down += is_down(s, x);
		if (!runs(s, x) || !problem_may_name(s, x))
			continue;
		running++;
		site = site_of(x, s->a);
		if (site == NULL || is_missing_sibling(s, x))
			continue;
		record = str_or(record, record_to_delete(all, x));
		if (has_failing_route(all, x))
			name_list_add(&failing, s->a, site);
		else if (dead_records(&all, x) == NULL)
			name_list_add(&up, s->a, site);
		else
			name_list_add(
				&partial, s->a,
				arena_printf(s->a, "%s (DNS record %s)", site,
					     dead_records(&all, x)->record));
	}
	root->is_recovered =
		running > 0 && down + failing.count + partial.count == 0;
	if (root->is_recovered && up.count == 0)
		root->effect = "All services are running.";
	add_effect(root, "Sites with errors", &failing, s->a);
	add_effect(root, "Sites down for some visitors", &partial, s->a);
	add_effect(root, "Sites up", &up, s->a);
	return down + failing.count == 0 ? record : NULL;
}

/* Adds the losses that are root itself, or follow from it. */
static void
describe_losses(const struct search *s, struct problems all,
		struct problem *root)
{
	struct name_list lost = { 0 };
	char span[TIME_TEXT_MAX];
	int64_t most_ns = 0;

	for (const struct problem *p = all.v; p < all.v + all.count; p++) {
		const struct volume_object *o =
			state_get(s->env->state, OBJECT_VOLUME, p->id);

		if (!p->is_event || o == NULL || !problem_may_name(s, o) ||
		    !str_eq(p->cause_key, root->key))
			continue;
		name_list_add(&lost, s->a, p->name);
		most_ns = p->lost_ns == 0 || most_ns < 0 ? -1
			  : p->lost_ns > most_ns	 ? p->lost_ns
							 : most_ns;
	}
	duration_format(most_ns / NS_PER_S * NS_PER_S, span);
	add_effect(root,
		   most_ns > 0
			   ? arena_printf(s->a, "Writes lost (up to %s)", span)
			   : "Writes lost",
		   &lost, s->a);
}

/* The failed host has returned, or was removed. The losses of one failover are
 * one entry. */
static void
trace_failover(const struct search *s, struct problems all,
	       struct problem *root)
{
	for (struct problem *p = root + 1; p < all.v + all.count; p++)
		if (str_eq(p->kind, root->kind) && !problem_follows(p) &&
		    p->since == root->since)
			p->cause_key = root->key;
	(void)describe_recovery(s, all, root); /* it has another next step */
	describe_losses(s, all, root);
	root->next = arena_printf(s->a,
				  "check your data, then run: swarm problems "
				  "--acknowledge %s",
				  root->name);
}

/* ---- causes -------------------------------------------------------------- */

static bool
follows(const struct outage *o, const struct problem *p)
{
	const struct state *state = o->s->env->state;
	const struct service *s = state_get(state, OBJECT_SERVICE, p->id);
	const struct backup_series *b = state_get(state, OBJECT_SERIES, p->id);
	const struct volume_object *v =
		b != NULL
			? homes_get(o->s->homes, OBJECT_VOLUME, b->of.volume_id)
			: NULL;

	if (p->node_id != NULL)
		return str_eq(p->node_id, o->n->head.id);
	if (p->since != 0 && p->since < o->n->down_since - NOTICE_NS)
		return false;
	if (str_eq(p->kind, "backup-failed") ||
	    str_eq(p->kind, "backup-too-old"))
		return v != NULL && str_eq(v->node_id, o->n->head.id);
	if (s != NULL && str_starts(p->kind, "route-"))
		return (is_hit(o, s) && is_down(o->s, s)) ||
		       find_missing(o, s, true) != NULL;
	if (str_eq(p->kind, "too-few-replicas") ||
	    str_eq(p->kind, "update-stuck") || str_starts(p->kind, "job-"))
		return (is_hit(o, s) && !mode_is_per_node(mode_of(&s->spec))) ||
		       find_missing(o, s,
				    is_down(o->s, s) && site_of(s, o->s->a) !=
								NULL) != NULL;
	return false;
}

static void
trace_outage(const struct search *s, struct problems all, struct problem *root)
{
	struct outage o = { s, .n = state_get(s->env->state, OBJECT_NODE,
					      root->id) };
	const char *record = NULL;

	find_hit(&o);
	describe(&o, root);
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p != root && !problem_follows(p) && follows(&o, p))
			p->cause_key = root->key;
	if (root->effect == NULL)
		record = describe_recovery(s, all, root);
	if (record != NULL && root->next != NULL)
		root->next = arena_printf(
			s->a, "delete the DNS records of %s; then %s", record,
			root->next);
	else if (!root->is_recovered)
		root->next = NULL;
	describe_losses(s, all, root);
}

static void
trace_service(const struct search *s, struct problems all, struct problem *root)
{
	const struct service *service =
		state_get(s->env->state, OBJECT_SERVICE, root->id);
	const struct name_list site = { site_of(service, s->a), 1 };

	if (site.text == NULL || !is_down(s, service))
		return;
	add_effect(root, "Sites down", &site, s->a);
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (str_eq(p->id, root->id) && str_eq(p->kind, "route-failing"))
			p->cause_key = root->key;
}

/* One dead address in the records of many sites is one entry. */
static void
trace_record(struct problems all, const struct problem *root)
{
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p > root && !problem_follows(p) &&
		    str_eq(p->record, root->record))
			p->cause_key = root->key;
}

/* The problems of hosts rank before those of services. */
void
problems_trace(const struct search *s, struct problems all)
{
	for (size_t i = 0; i < all.count; i++) {
		struct problem *p = &all.v[i];

		if (str_eq(p->kind, PROBLEM_HOST_DOWN) ||
		    str_eq(p->kind, "disk-failed"))
			trace_outage(s, all, p);
		else if (str_eq(p->kind, "too-few-replicas") &&
			 !problem_follows(p))
			trace_service(s, all, p);
		else if (p->record != NULL && !problem_follows(p))
			trace_record(all, p);
	}
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p->lost_ns != 0 && !problem_follows(p))
			trace_failover(s, all, p);
}
