/*
 * causes.c - which problem follows from which, and how users are affected. A
 * cause is named only if the tables show the connection.
 */
#include <stdlib.h>

#include "core/api/problems/finders.h"
#include "core/api/problems/standing.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/homes/stay.h"
#include "core/manager/name_clash.h"
#include "core/model/backup_job.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* A host is silent for a while before it counts as down. */
#define NOTICE_NS (60 * NS_PER_S)
#define APPLICATIONS_NAMED 12

/* The loss of a host, or of the disk of its volumes. */
struct outage {
	const struct search *s;
	const struct node_object *n;
	/* services that are missing a task because of it */
	struct service_span hit;
	struct strings waiting; /* applications whose data is unavailable */
};

/* ---- applications -------------------------------------------------------- */

/* Adds the stack that uses o, or else o itself. */
static void
add_application(const struct search *s, struct strings *names,
		const struct volume_object *o)
{
	if (problem_may_name(s, o))
		strings_add(names, s->a,
			    str_or(claims_stack(s->homes, o), o->name));
}

/* These names are short, and a reader looks for one of them, so the list is
 * longer than others. */
static struct name_list
list_of(const struct strings *names, struct arena *a)
{
	struct name_list ret = { 0 };

	for (uint32_t i = 0; i < names->count && i < APPLICATIONS_NAMED; i++)
		ret = (struct name_list){
			i > 0 ? arena_printf(a, "%s, %s", ret.text, names->v[i])
			      : names->v[i],
			1
		};
	if (names->count > APPLICATIONS_NAMED)
		ret.text = arena_printf(a, "%s and %u more", ret.text,
					names->count - APPLICATIONS_NAMED);
	return ret;
}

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
		add_application(o->s, &o->waiting, x);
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
	const struct service_status status =
		service_count_working(s->env, service);

	return service->job == NULL && status.running_tasks == 0 &&
	       status.desired_tasks > 0 &&
	       !service_has_finished(s->env->state, service);
}

static bool
runs(const struct search *s, const struct service *service)
{
	return service_count_working(s->env, service).running_tasks > 0;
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

static int
by_text(const void *x, const void *y)
{
	return str_cmp_natural(*(const char *const *)x,
			       *(const char *const *)y);
}

static bool
is_site_down(const struct search *s, const struct survey *v,
	     const struct service *x)
{
	return x != NULL && !service_is_of_drill(x) &&
	       site_of(x, s->a) != NULL &&
	       standing_is_down(standing_of(s->env, v, x));
}

/* A headline that named only the sites of one problem would read as if the
 * others were up. */
static struct name_list
find_sites_down(const struct search *s, const struct survey *v)
{
	struct strings sites = { 0 };

	state_each (struct service, x, s->env->state, OBJECT_SERVICE)
		if (problem_may_name(s, x) && is_site_down(s, v, x))
			*array_push(&sites, s->a) = site_of(x, s->a);
	if (sites.count > 1)
		qsort(sites.v, sites.count, sizeof(*sites.v), by_text);
	return list_of(&sites, s->a);
}

static void
describe(const struct outage *o, struct problem *p)
{
	struct name_list sites = { 0 }, degraded = { 0 }, others = { 0 };
	struct arena *a = o->s->a;
	const struct name_list waiting = list_of(&o->waiting, a);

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
	if (sites.count > 0)
		add_effect(p, "Sites down", &o->s->sites_down, a);
	add_effect(p, "Sites affected", &degraded, a);
	add_effect(p, "Data unavailable", &waiting, a);
	add_effect(p, "Services down", &others, a);
}

/* ---- after a failover ---------------------------------------------------- */

bool
problem_fails_requests(const struct problem *p)
{
	return str_starts(p->kind, "route-") ||
	       str_eq(p->kind, "task-unreachable");
}

static bool
has_failing_route(struct problems all, const struct service *s)
{
	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].id, s->head.id) &&
		    problem_fails_requests(&all.v[i]))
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

/* The sites that have a running task, and the services of the cluster. */
struct recovery {
	struct name_list up, failing, partial;
	struct strings records; /* that keep visitors from the partial ones */
	const char *to_delete;	/* the first of these that needs a user */
	size_t running, down;
};

/* A site is up if all services of its stack run, its routes do not fail, and
 * all its DNS records lead to a proxy. The outage may be empty. */
static struct recovery
find_recovery(const struct outage *o, struct problems all)
{
	const struct search *s = o->s;
	struct recovery r = { 0 };

	state_each (struct service, x, s->env->state, OBJECT_SERVICE) {
		const struct problem *dead = dead_records(&all, x);
		const char *site;

		if (x->stopped_at != 0 || service_is_of_drill(x) ||
		    x->job != NULL)
			continue;
		r.down += is_down(s, x);
		if (!runs(s, x) || !problem_may_name(s, x))
			continue;
		r.running++;
		site = site_of(x, s->a);
		if (site == NULL || is_missing_sibling(s, x) ||
		    find_missing(o, x, true) != NULL)
			continue;
		r.to_delete = str_or(r.to_delete, record_to_delete(all, x));
		if (has_failing_route(all, x)) {
			name_list_add(&r.failing, s->a, site);
			continue;
		}
		name_list_add(dead != NULL ? &r.partial : &r.up, s->a, site);
		if (dead != NULL)
			strings_add(&r.records, s->a, dead->record);
	}
	return r;
}

static bool
is_complete(const struct recovery *r)
{
	return r->running > 0 &&
	       r->down + r->failing.count + r->partial.count == 0;
}

/* The state of the sites is the same for all incidents, so only the first
 * incident states it. */
static void
describe_recovery(const struct search *s, const struct recovery *r,
		  struct problem *root, bool *is_stated)
{
	struct name_list partial = r->partial;

	if (*is_stated)
		return;
	*is_stated = true;
	if (partial.count > 0)
		partial = (struct name_list){
			arena_printf(s->a, "%s (DNS record %s)",
				     name_list_text(&partial, s->a),
				     list_of(&r->records, s->a).text),
			1
		};
	if (root->is_recovered && r->up.count == 0)
		root->effect = "All services are running.";
	add_effect(root, "Sites with errors", &r->failing, s->a);
	add_effect(root, "Sites down for some visitors", &partial, s->a);
	if (root->is_recovered && r->up.count > NAME_LIST_MAX)
		root->effect = arena_printf(s->a, "All %zu sites are up.",
					    r->up.count);
	else
		add_effect(root, "Sites up", &r->up, s->a);
}

/* Adds the losses that are root itself, or follow from it. Returns whether
 * there are any. */
static bool
describe_losses(const struct search *s, struct problems all,
		struct problem *root)
{
	struct strings names = { 0 };
	struct name_list lost;
	char span[TIME_TEXT_MAX];
	int64_t most_ns = 0;

	for (const struct problem *p = all.v; p < all.v + all.count; p++) {
		const struct volume_object *o =
			state_get(s->env->state, OBJECT_VOLUME, p->id);

		if (!p->is_event || o == NULL || !problem_may_name(s, o) ||
		    !str_eq(p->cause_key, root->key))
			continue;
		add_application(s, &names, o);
		most_ns = p->lost_ns == 0 || most_ns < 0 ? -1
			  : p->lost_ns > most_ns	 ? p->lost_ns
							 : most_ns;
	}
	lost = list_of(&names, s->a);
	duration_format(most_ns / NS_PER_S * NS_PER_S, span);
	add_effect(root,
		   most_ns > 0
			   ? arena_printf(s->a, "Writes lost (up to %s)", span)
			   : "Writes lost",
		   &lost, s->a);
	return lost.count > 0;
}

/* The failed host has returned, or was removed. Its losses are one entry,
 * although each stack has failed over at its own instant. */
static void
trace_failover(const struct search *s, struct problems all,
	       struct problem *root, bool *is_stated)
{
	const struct recovery r =
		find_recovery(&(struct outage){ .s = s }, all);

	for (struct problem *p = root + 1; p < all.v + all.count; p++)
		if (str_eq(p->kind, root->kind) && !problem_follows(p) &&
		    str_eq(p->lost_on, root->lost_on))
			p->cause_key = root->key;
	root->is_recovered = is_complete(&r);
	describe_recovery(s, &r, root, is_stated);
	(void)describe_losses(s, all, root); /* root is one */
	root->next = arena_printf(
		s->a,
		"check your data, then run: swarm problems "
		"--acknowledge %s",
		shell_word_show(s->a, str_or(root->lost_on, root->name)));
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
	if (str_eq(p->kind, PROBLEM_TOO_FEW_REPLICAS) ||
	    str_eq(p->kind, "update-stuck") || str_starts(p->kind, "job-"))
		return (is_hit(o, s) && !mode_is_per_node(mode_of(&s->spec))) ||
		       find_missing(o, s,
				    is_down(o->s, s) && site_of(s, o->s->a) !=
								NULL) != NULL;
	return false;
}

static void
trace_outage(const struct search *s, struct problems all, struct problem *root,
	     bool *is_stated)
{
	struct outage o = { s, .n = state_get(s->env->state, OBJECT_NODE,
					      root->id) };
	struct recovery r;
	bool needs_only_dns;

	find_hit(&o);
	describe(&o, root);
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p != root && !problem_follows(p) && follows(&o, p))
			p->cause_key = root->key;
	r = find_recovery(&o, all);
	root->is_recovered = root->effect == NULL && is_complete(&r);
	needs_only_dns = root->effect == NULL && r.to_delete != NULL &&
			 r.down + r.failing.count == 0;
	describe_recovery(s, &r, root, is_stated);
	if (needs_only_dns && root->next != NULL)
		root->next = arena_printf(
			s->a, "delete the DNS records of %s; then %s",
			r.to_delete, root->next);
	else if (!root->is_recovered)
		root->next = NULL;
	if (describe_losses(s, all, root) && root->next != NULL)
		root->next = arena_printf(s->a,
					  "%s. To acknowledge the loss: swarm "
					  "problems --acknowledge %s",
					  root->next,
					  shell_word_show(s->a, root->name));
}

static void
trace_service(const struct search *s, const struct survey *v,
	      struct problems all, struct problem *root)
{
	if (!is_site_down(s, v,
			  state_get(s->env->state, OBJECT_SERVICE, root->id)))
		return;
	add_effect(root, "Sites down", &s->sites_down, s->a);
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (str_eq(p->id, root->id) && str_eq(p->kind, "route-failing"))
			p->cause_key = root->key;
}

/* Without a leader, a primary that has lost its standby cannot renew its
 * lease. */
static bool
is_frozen(const struct search *s, const struct volume_object *o)
{
	const struct strings *lost = &s->env->out_of_reach;

	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (o->standbys.v[i].guard != 0 &&
		    strings_has(lost, o->standbys.v[i].node_id))
			return !strings_has(lost, o->node_id);
	return false;
}

static void
trace_no_leader(const struct search *s, struct problem *root)
{
	struct strings names = { 0 };
	struct name_list frozen;

	state_each (struct volume_object, o, s->env->state, OBJECT_VOLUME) {
		const struct service *user =
			is_frozen(s, o) ? claims_current(s->homes, o) : NULL;

		if (user != NULL && runs(s, user))
			add_application(s, &names, o);
	}
	frozen = list_of(&names, s->a);
	add_effect(root, "Frozen until a leader or their standby returns",
		   &frozen, s->a);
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
problems_trace(struct search *s, struct problems all)
{
	const struct survey v = standing_survey(s->env, s->a);
	bool is_stated = false;

	if (all.count > 0 && !s->env->leaderless)
		s->sites_down = find_sites_down(s, &v);
	for (size_t i = 0; i < all.count; i++) {
		struct problem *p = &all.v[i];

		if (s->env->leaderless)
			trace_no_leader(s, p);
		else if (str_eq(p->kind, PROBLEM_HOST_DOWN) ||
			 str_eq(p->kind, "disk-failed"))
			trace_outage(s, all, p, &is_stated);
		else if ((str_eq(p->kind, PROBLEM_TOO_FEW_REPLICAS) ||
			  problem_fails_requests(p)) &&
			 !problem_follows(p))
			trace_service(s, &v, all, p);
		else if (p->record != NULL && !problem_follows(p))
			trace_record(all, p);
	}
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p->lost_ns != 0 && !problem_follows(p) &&
		    problem_may_name(
			    s, state_get(s->env->state, OBJECT_VOLUME, p->id)))
			trace_failover(s, all, p, &is_stated);
}
