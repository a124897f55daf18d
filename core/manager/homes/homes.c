/* homes.c - see homes.h. */
#include "core/manager/homes/homes.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/drain.h"
#include "core/manager/feature.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/model/follower.h"

#define SLOT_PATHS_MAX 256 /* of one path with a template */
#define REPORTS_MS 5000	   /* for all nodes to find a new leader */

/* A step over all volumes follows each narrow one within this time. */
#define WIDE_MS 60000

void
homes_init(struct controllers *m)
{
	m->homes = (struct homes){ .due = true,
				   .at_ms = MONO_NEVER,
				   .since_ms = m->now_ms };
	map_init(&m->homes.verdicts, m->index.seed);
	map_init(&m->homes.asked, m->index.seed);
	map_init(&m->homes.hashes, m->index.seed);
	focus_init(&m->homes.focus, m->state, m->index.seed);
	focus_init(&m->homes.orders_focus, m->state, m->index.seed);
}

static void
forget_step(struct controllers *m)
{
	struct homes *h = &m->homes;

	map_fini(&h->verdicts);
	map_fini(&h->asked);
	map_init(&h->verdicts, m->index.seed);
	map_init(&h->asked, m->index.seed);
	arena_fini(&h->arena);
	h->paths = h->returning = h->owners = (struct strings){ 0 };
	h->watches_tasks = false;
}

void
homes_fini(struct controllers *m)
{
	forget_step(m);
	focus_clear(&m->homes.focus);
	focus_clear(&m->homes.orders_focus);
	map_fini(&m->homes.hashes);
	arena_fini(&m->homes.hashes_arena);
	arena_wipe(&m->homes.standing_arena);
}

const struct verdict *
homes_verdict(const struct controllers *m, const char *volume_id)
{
	return m != NULL ? map_get(&m->homes.verdicts, volume_id) : NULL;
}

bool
homes_awaits_report(const struct homes_view *v, const char *node_id)
{
	const struct node_object *n = homes_node(v, node_id);

	return v->m != NULL && n != NULL && n->status.state == NODE_READY &&
	       homes_report(v, node_id) == NULL &&
	       v->now.mono_ms < v->m->homes.since_ms + REPORTS_MS;
}

bool
homes_asks_for(const struct controllers *m, const char *path)
{
	return m != NULL && map_get(&m->homes.asked, path) != NULL;
}

const char *
homes_new_id(struct homes_view *v, uint64_t *rand_state)
{
	char *id = arena_alloc(&v->arena, ID_LEN + 1);

	/* Nodes also supply IDs, so check for a collision. */
	do
		id_make(rand_state, id);
	while (homes_get(v, OBJECT_VOLUME, id) != NULL ||
	       homes_get(v, OBJECT_MOVE, id) != NULL);
	return id;
}

void
homes_wake_in(struct controllers *m, uint64_t ms)
{
	m->homes.at_ms = min_u64(m->homes.at_ms, m->now_ms + ms);
}

void
homes_wake_at(struct controllers *m, struct now now, int64_t wall_ns)
{
	homes_wake_in(m, plan_ms_until(now, wall_ns));
}

uint64_t
homes_deadline(const struct controllers *m)
{
	return m->homes.due ? 0 : m->homes.at_ms;
}

/* ---- events -------------------------------------------------------------- */

static void
widen(struct homes *h)
{
	h->focus.is_wide = h->orders_focus.is_wide = true;
}

static void
mark_users(struct controllers *m)
{
	state_each (struct service, s, m->state, OBJECT_SERVICE)
		if (sources_any(s, &s->spec.task))
			controllers_mark(m, s->head.id);
	m->schedule = true;
}

static void
mark_named(struct controllers *m, const char *name)
{
	const struct service *s = state_named(m->state, OBJECT_SERVICE, name);

	if (s != NULL)
		controllers_mark(m, s->head.id);
}

static void
mark_claimers(struct controllers *m, const struct volume_object *o)
{
	for (uint32_t i = 0; o != NULL && i < o->claims.count; i++)
		mark_named(m, o->claims.v[i].service);
	/* Any task may wait for a volume without claims, or be on a copy. */
	m->homes.users_changed |=
		o != NULL && (o->claims.count == 0 || o->copies.count > 0);
	m->schedule |= o != NULL;
}

static bool
has_sources(const struct service *s)
{
	return s != NULL && (sources_any(s, &s->spec.task) ||
			     follower_owner(&s->spec.task) != NULL);
}

/* Returns whether s may affect services other than those that name its volumes,
 * because paths can overlap, and a template stands for many names. */
static bool
reaches_far(const struct controllers *m, const struct service *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct sources all;

	if (s == NULL)
		return false;
	all = sources_of(s, &s->spec.task, &a);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].folder || all.v[i].unnamed != NULL ||
		    strstr(all.v[i].text, "{{") != NULL)
			return true;
	return follower_owner(&s->spec.task) != NULL ||
	       strings_has(&m->homes.owners, s->spec.name);
}

/* Returns whether t belongs to no service, and needs a node with a device. */
static bool
seeks_devices(const struct task *t)
{
	return t != NULL && t->standalone != NULL && str_empty(t->node_id) &&
	       host_config_names_devices(host_config_of(t->spec.container));
}

static bool
task_matters(const struct controllers *m, const struct task *x,
	     const struct task *y)
{
	const struct task *t = y != NULL ? y : x;

	check(t != NULL);
	if (strings_has(&m->homes.owners, str_or(t->service_name, "")))
		return x == NULL || y == NULL ||
		       x->desired_state != y->desired_state ||
		       x->status.state != y->status.state ||
		       x->follows_data != y->follows_data;
	if (!m->homes.watches_tasks && t->holds.count == 0)
		return false;
	return x == NULL || y == NULL || x->desired_state != y->desired_state ||
	       (m->homes.returning.count > 0 &&
		y->status.state < TASK_ASSIGNED) ||
	       (x->status.state != y->status.state &&
		y->status.state >= TASK_RUNNING);
}

/* Returns what an update is waiting for. A move may follow when that
 * changes. */
static const char *
update_text(const struct service *s)
{
	return s->update_status != NULL ? s->update_status->message : NULL;
}

static void
service_changed(struct controllers *m, const struct service *x,
		const struct service *y)
{
	if (x != NULL && y != NULL && x->spec_version == y->spec_version &&
	    strings_equal(&x->unnamed, &y->unnamed)) {
		m->homes.due |= has_sources(y) &&
				!str_eq(update_text(x), update_text(y));
		return;
	}
	m->homes.due |= m->homes.watches_tasks || m->homes.has_followers;
	if (reaches_far(m, x) || reaches_far(m, y))
		widen(&m->homes);
	if (!has_sources(x) && !has_sources(y))
		return;
	m->homes.due = m->homes.specs_changed = true;
	if (x != NULL && follower_owner(&x->spec.task) != NULL)
		mark_named(m, follower_owner(&x->spec.task)); /* for its hold */
}

/* An update may wait for a node on which its service has no task. */
static bool
comes_or_goes(const struct node_object *x, const struct node_object *y)
{
	return x != NULL && (y == NULL || x->status.state != y->status.state ||
			     x->spec_version != y->spec_version ||
			     x->maintenance != y->maintenance);
}

void
homes_changed(struct controllers *m, const struct change *c)
{
	focus_on_change(&m->homes.focus, c);
	focus_on_change(&m->homes.orders_focus, c);
	if (c->type == OBJECT_TASK) {
		if (seeks_devices(c->before) != seeks_devices(c->after))
			widen(&m->homes);
		m->homes.due |= task_matters(m, c->before, c->after);
	} else if (c->type == OBJECT_SERVICE) {
		service_changed(m, c->before, c->after);
	} else if (c->type == OBJECT_VOLUME) {
		mark_claimers(m, c->before);
		mark_claimers(m, c->after);
		m->homes.due = m->homes.orders_due = true;
	} else if (c->type == OBJECT_CLUSTER) {
		m->homes.due = true;
	} else if (c->type == OBJECT_MOVE) {
		m->homes.due = m->homes.orders_due = true;
		m->homes.users_changed = true;
	} else if (c->type == OBJECT_NODE) {
		m->homes.due = true;
		m->homes.users_changed |= comes_or_goes(c->before, c->after);
	}
	m->homes.due |= m->homes.focus.is_wide;
}

void
homes_host_free(struct host_volumes *h)
{
	if (h != NULL)
		arena_fini(&h->arena);
	mem_free(h);
}

static bool
same_paths(const struct volume_report *x, const struct volume_report *y)
{
	struct volume_report a = { .paths = { x->paths.v, x->paths.count } };
	struct volume_report b = { .paths = { y->paths.v, y->paths.count } };

	return model_equal(&volume_report_type, &a, &b);
}

void
controllers_volumes(struct controllers *m, const char *node_id,
		    const struct volume_report *report)
{
	struct sched_node *n = sched_nodes_get(&m->nodes, node_id);
	struct host_volumes *h, *old;

	if (n == NULL)
		return;
	old = n->volumes;
	n->volumes = h = mem_new(sizeof(*h));
	model_copy(&volume_report_type, report, &h->arena, &h->report);
	volume_report_tidy(&h->report);
	if (old != NULL)
		h->orders = old->orders;
	m->homes.users_changed |=
		old == NULL || !same_paths(&old->report, &h->report) ||
		!str_eq(old->report.disk_fault, h->report.disk_fault);
	m->homes.due = m->schedule = true;
	if (old == NULL) {
		widen(&m->homes);
	} else {
		focus_on_report(&m->homes.focus, &old->report, &h->report);
		focus_join(&m->homes.orders_focus, &m->homes.focus);
	}
	homes_host_free(old);
}

void
controllers_volume_session(struct controllers *m, const char *node_id)
{
	struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	if (n != NULL && n->volumes != NULL)
		n->volumes->orders.sent_hash = 0;
	m->homes.orders_due = m->homes.orders_focus.is_wide = true;
}

/* ---- the paths that nodes are asked about -------------------------------- */

static void
ask(struct homes *h, const char *path)
{
	if (h->paths.count == VOLUME_PATHS_MAX ||
	    map_get(&h->asked, path) != NULL)
		return;
	path = arena_strdup(&h->arena, path);
	*array_push(&h->paths, &h->arena) = path;
	(void)map_put(&h->asked, path, h);
}

static void
ask_source(struct homes *h, struct homes_view *v, const struct service *s,
	   const struct source *src)
{
	struct object_span nodes = state_all(v->state, OBJECT_NODE);
	bool global = mode_is_per_node(mode_of(&s->spec));
	bool per_node = src->per_node || (global && src->per_slot);
	uint64_t slots = src->per_slot && !global
				 ? min_u64(stay_replicas(s), SLOT_PATHS_MAX)
				 : 1;

	for (size_t i = 0; i < (per_node ? nodes.count : 1); i++)
		for (uint64_t slot = 1; slot <= slots; slot++)
			ask(h, source_name(src, s, global ? 0 : slot,
					   per_node ? nodes.v[i] : NULL,
					   &v->arena));
}

static void
ask_for_containers(struct homes *h, struct homes_view *v)
{
	struct task_span all = state_tasks_of_service(v->state, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		struct sources s;

		if (!seeks_devices(t))
			continue;
		s = sources_of(NULL, &t->spec, &v->arena);
		for (uint32_t k = 0; k < s.count; k++)
			if (s.v[k].device)
				ask(h, s.v[k].text);
	}
}

static void
ask_paths(struct controllers *m, struct homes_view *v)
{
	struct volumes all = homes_all(v);
	struct homes *h = &m->homes;
	uint64_t hash = HASH_BEGIN;

	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++) {
		const struct user *u = v->users.v[i];

		for (uint32_t k = 0; k < u->sources.count; k++)
			if (u->sources.v[k].folder)
				ask_source(h, v, u->s, &u->sources.v[k]);
	}
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->kind == VOLUME_FOLDER)
			ask(h, all.v[i]->name);
	ask_for_containers(h, v);
	for (uint32_t i = 0; i < h->paths.count; i++)
		hash = hash_add(hash, h->paths.v[i], strlen(h->paths.v[i]) + 1);
	if (hash != h->paths_hash)
		h->asked_ms = m->now_ms;
	h->paths_hash = hash;
}

/* ---- a step -------------------------------------------------------------- */

/* A change of a task, a volume or a node may concern a relative. */
static void
mark_relatives(struct controllers *m, struct homes_view *v)
{
	struct homes *h = &m->homes;

	for (uint32_t i = 0; i < v->users.count; i++) {
		const struct service *s = v->users.v[i]->s;
		const char *owner = follower_owner(&s->spec.task);

		if (owner != NULL && !strings_has(&h->owners, owner))
			*array_push(&h->owners, &h->arena) =
				arena_strdup(&h->arena, owner);
		if (v->users.v[i]->is_tied)
			controllers_mark(m, s->head.id);
	}
	h->has_followers = h->owners.count > 0;
	m->schedule |= h->has_followers;
}

static void
begin_wide(struct controllers *m, struct homes_view *v)
{
	widen(&m->homes);
	m->homes.at_ms = MONO_NEVER;
	m->homes.users_changed |= m->homes.specs_changed;
	forget_step(m);
	ask_paths(m, v);
	mark_relatives(m, v);
}

/* The paths, the owners and the timer of the last wide step still hold. */
static void
begin_narrow(struct controllers *m, struct homes_view *v)
{
	const struct homes *h = &m->homes;
	const struct strings *names = &h->focus.names[FOCUS_SERVICE];

	if (state_count(m->state, OBJECT_VOLUME) > 0)
		homes_wake_in(m, WIDE_MS);
	for (uint32_t i = 0; i < names->count; i++) {
		const struct user *u = homes_user(v, names->v[i]);

		if (u != NULL && (u->is_tied || h->specs_changed))
			controllers_mark(m, u->s->head.id);
	}
	m->schedule |= h->has_followers || h->specs_changed;
}

void
homes_step(struct controllers *m, struct plan *p)
{
	struct homes *h = &m->homes;

	h->due |= h->in_flight || h->at_ms <= m->now_ms;
	homes_view_init(&p->homes, m->state, m, p->now);
	p->homes.edits = &p->edits;
	p->homes.focus = &h->focus;
	h->has_stepped = h->due;
	if (!h->due)
		return;
	/* Volumes that leave a node take turns, so each concerns the others. */
	if (h->focus.is_wide || h->at_ms <= m->now_ms || h->watches_tasks)
		begin_wide(m, &p->homes);
	else
		begin_narrow(m, &p->homes);
	h->due = !homes_adopt(m, p);
	h->orders_due = true;
	if (h->due)
		return;
	h->watches_tasks = drain_returns(m, p);
	homes_move(m, p);
	standbys_step(m, p);
	one_off_step(p);
	feature_wake_on(m, ON_VOLUMES);
	if (h->users_changed || h->verdicts.count > 0 || h->put_off)
		mark_users(m);
	h->users_changed = h->specs_changed = h->put_off = false;
}

void
homes_finish(struct controllers *m, struct plan *p)
{

	/* The transaction may be refused. */
	m->homes.in_flight = p->homes.has_edits ||
			     (m->homes.watches_tasks && plan_size(p) > 0);
	if (m->homes.has_stepped && !m->homes.due && !m->homes.in_flight &&
	    !plan_is_full(p))
		focus_clear(&m->homes.focus);
	homes_view_end(&p->homes, NULL);
}
