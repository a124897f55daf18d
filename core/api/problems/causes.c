/*
 * causes.c - which problem follows from which, and how users are affected. A
 * cause is named only if the tables show the connection.
 */
#include "core/api/problems/finders.h"
#include "core/api/problems/sites.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/witness.h"
#include "core/manager/name_clash.h"
#include "core/manager/system/system.h"
#include "core/model/backup_job.h"
#include "core/model/compose_names.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* A host is silent for a while before it counts as down. */
#define NOTICE_NS (60 * NS_PER_S)

/* The state of the sites is the same for all problems, so few state it. */
struct trace {
	const struct search *s;
	struct problems all;
	struct sites sites;
	bool has_down, has_others; /* they have been stated */
};

/* The loss of a host, or of the disk of its volumes. */
struct outage {
	const struct search *s;
	struct sites sites;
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
		    witness_of_volume(o->s->homes, x) != NULL ||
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

/* A headline with only the sites of one problem would read as if the others
 * were up. */
static void
add_sites_down(struct trace *t, struct problem *p)
{
	const struct name_list all =
		sites_text(t->sites, SITE_IS_UNREACHED, SITE_IS_DOWN, t->s->a);

	add_effect(p, "Sites down", &all, t->s->a);
	t->has_down = true;
}

static void
add_sites_failing(struct trace *t, struct problem *p)
{
	struct arena *a = t->s->a;
	const struct name_list errors = sites_text(t->sites, SITE_HAS_ERRORS,
						   SITE_HAS_ERRORS, a),
			       partial = sites_text(t->sites, SITE_IS_PARTIAL,
						    SITE_IS_PARTIAL, a);

	add_effect(p, "Sites with errors", &errors, a);
	add_effect(p, "Sites down for some visitors", &partial, a);
	t->has_others = true;
}

static void
describe(struct trace *t, const struct outage *o, struct problem *p)
{
	struct name_list degraded = { 0 }, others = { 0 };
	struct arena *a = o->s->a;
	const struct name_list waiting = sites_list(&o->waiting, a);
	bool hits_site = false;

	state_each (struct service, s, o->s->env->state, OBJECT_SERVICE) {
		const struct site *site = sites_worst(t->sites, s);
		const struct service *missing =
			site != NULL ? find_missing(o, s, true) : NULL;

		if (!problem_may_name(o->s, s))
			continue;
		if (site == NULL && is_hit(o, s) && is_down(o->s, s))
			name_list_add(&others, a, s->spec.name);
		else if (site != NULL && site->health == SITE_IS_DOWN)
			hits_site |= is_hit(o, s) || missing != NULL;
		else if (missing != NULL)
			name_list_add(
				&degraded, a,
				arena_printf(a, "%s is running without %s",
					     site->name, missing->spec.name));
	}
	if (hits_site)
		add_sites_down(t, p);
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

/* Returns the DNS records of s that only the user can delete, or NULL. */
static const char *
record_to_delete(struct problems all, const struct service *s)
{
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i].record != NULL && !all.v[i].is_routine &&
		    str_eq(all.v[i].id, s->head.id))
			return all.v[i].record;
	return NULL;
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

/* The sites that work, and the services of the cluster. */
struct recovery {
	struct name_list up;
	const char *to_delete; /* the first DNS records that need a user */
	size_t running, failing;
	size_t unreached; /* sites that fail only because of their addresses */
};

/* A site is up if its verdict says so, and all services of its stack run. The
 * outage may be empty. */
static struct recovery
find_recovery(const struct trace *t, const struct outage *o)
{
	const struct search *s = t->s;
	struct recovery r = { 0 };

	state_each (struct service, x, s->env->state, OBJECT_SERVICE) {
		const struct site *site = sites_worst(t->sites, x);

		if (x->stopped_at != 0 || service_is_of_drill(x) ||
		    x->job != NULL)
			continue;
		r.failing += is_down(s, x);
		if (!runs(s, x) || !problem_may_name(s, x))
			continue;
		r.running++;
		if (site == NULL || site->health == SITE_IS_CLOSED ||
		    is_missing_sibling(s, x) ||
		    find_missing(o, x, true) != NULL)
			continue;
		r.to_delete = str_or(r.to_delete, record_to_delete(t->all, x));
		if (site->health == SITE_WORKS)
			name_list_add(&r.up, s->a, site->name);
		else if (site->health == SITE_IS_PARTIAL ||
			 site->health == SITE_IS_UNREACHED)
			r.unreached++;
		else
			r.failing++;
	}
	return r;
}

static bool
is_complete(const struct recovery *r)
{
	return r->running > 0 && r->failing + r->unreached == 0;
}

static void
describe_recovery(struct trace *t, const struct recovery *r,
		  struct problem *root)
{
	if (t->has_others)
		return;
	if (root->is_recovered && r->up.count == 0)
		root->effect = "All services are running.";
	if (!t->has_down && (r->unreached > 0 || r->up.count > 0))
		add_sites_down(t, root);
	add_sites_failing(t, root);
	if (root->is_recovered && r->up.count > NAME_LIST_MAX)
		root->effect = arena_printf(t->s->a, "All %zu sites are up.",
					    r->up.count);
	else
		add_effect(root, "Sites up", &r->up, t->s->a);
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
	lost = sites_list(&names, s->a);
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
trace_failover(struct trace *t, struct problem *root)
{
	const struct search *s = t->s;
	const struct problems all = t->all;
	const struct recovery r = find_recovery(t, &(struct outage){ .s = s });

	for (struct problem *p = root + 1; p < all.v + all.count; p++)
		if (str_eq(p->kind, root->kind) && !problem_follows(p) &&
		    str_eq(p->lost_on, root->lost_on))
			p->cause_key = root->key;
	root->is_recovered = is_complete(&r);
	describe_recovery(t, &r, root);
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
				    is_down(o->s, s) &&
					    sites_worst(o->sites, s) != NULL) !=
			       NULL;
	return false;
}

static void
trace_outage(struct trace *t, struct problem *root)
{
	const struct search *s = t->s;
	const struct problems all = t->all;
	struct outage o = { s, t->sites,
			    .n = state_get(s->env->state, OBJECT_NODE,
					   root->id) };
	struct recovery r;
	bool needs_only_dns;

	find_hit(&o);
	describe(t, &o, root);
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p != root && !problem_follows(p) && follows(&o, p))
			p->cause_key = root->key;
	r = find_recovery(t, &o);
	root->is_recovered = root->effect == NULL && is_complete(&r);
	needs_only_dns =
		root->effect == NULL && r.to_delete != NULL && r.failing == 0;
	describe_recovery(t, &r, root);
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
trace_service(struct trace *t, struct problem *root)
{
	const struct service *service =
		state_get(t->s->env->state, OBJECT_SERVICE, root->id);
	const struct site *site = sites_worst(t->sites, service);

	if (site == NULL || site->health != SITE_IS_DOWN)
		return;
	add_sites_down(t, root);
	for (struct problem *p = t->all.v; p < t->all.v + t->all.count; p++)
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
	frozen = sites_list(&names, s->a);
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

/* Returns the cause of the first problem of a site with such health; or else
 * the first problem of a host that serves visitors; or NULL. */
static struct problem *
find_cause(const struct trace *t, enum site_health least, enum site_health most)
{
	const struct problem *found = NULL, *of_host = NULL;
	const struct state *state = t->s->env->state;

	for (const struct problem *p = t->all.v;
	     found == NULL && p < t->all.v + t->all.count; p++) {
		const struct site *x = sites_worst(
			t->sites, state_get(state, OBJECT_SERVICE, p->id));

		if (p->is_event)
			continue;
		if (x != NULL && x->health >= least && x->health <= most)
			found = p;
		else if (of_host == NULL && proxy_task_on(state, p->id) != NULL)
			of_host = p;
	}
	found = found ?: of_host;
	for (size_t i = 0; found != NULL && i < t->all.count; i++)
		if (str_eq(t->all.v[i].key, found->cause_key))
			return &t->all.v[i];
	return NULL;
}

/* Sites also fail while all hosts and tasks run. */
static void
trace_sites(struct trace *t)
{
	struct problem *p = find_cause(t, SITE_IS_UNREACHED, SITE_IS_DOWN);

	if (p != NULL && !t->has_down)
		add_sites_down(t, p);
	p = find_cause(t, SITE_IS_PARTIAL, SITE_HAS_ERRORS);
	if (p != NULL && !t->has_others)
		add_sites_failing(t, p);
}

/* The problems of hosts rank before those of services. Without a leader, the
 * tables may be stale. */
void
problems_trace(const struct search *s, struct problems all)
{
	struct trace t = { s, .all = all };

	if (all.count > 0 && !s->env->leaderless)
		t.sites = sites_find(s);
	for (size_t i = 0; i < all.count; i++) {
		struct problem *p = &all.v[i];

		if (s->env->leaderless)
			trace_no_leader(s, p);
		else if (str_eq(p->kind, PROBLEM_HOST_DOWN) ||
			 str_eq(p->kind, "disk-failed"))
			trace_outage(&t, p);
		else if ((str_eq(p->kind, PROBLEM_TOO_FEW_REPLICAS) ||
			  problem_fails_requests(p)) &&
			 !problem_follows(p))
			trace_service(&t, p);
		else if (p->record != NULL && !problem_follows(p))
			trace_record(all, p);
	}
	for (struct problem *p = all.v; p < all.v + all.count; p++)
		if (p->lost_ns != 0 && !problem_follows(p) &&
		    problem_may_name(
			    s, state_get(s->env->state, OBJECT_VOLUME, p->id)))
			trace_failover(&t, p);
	if (t.sites.count > 0)
		trace_sites(&t);
}
