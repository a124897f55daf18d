/* stay.c - see stay.h. */
#include "core/manager/homes/stay.h"

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/identity.h"
#include "core/manager/scheduler/constraint.h"
#include "core/model/naming.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/folder.h"
#include "core/manager/homes/foreign.h"
#include "core/model/follower.h"

uint64_t
stay_replicas(const struct service *s)
{
	if (s == NULL)
		return 1;
	return mode_is_job(mode_of(&s->spec)) ? job_completions(&s->spec)
					      : service_replicas(&s->spec);
}

bool
stay_suits(const struct task_spec *spec, const struct node_object *n)
{
	return spec->placement == NULL ||
	       constraints_match(&spec->placement->constraints, n);
}

const char *
stay_word(const char *name, struct arena *a)
{
	return arena_printf(a, "%s %s",
			    source_is_path(name) ? "folder" : "volume",
			    shell_word_show(a, name));
}

static bool
is_global(const struct service *s)
{
	return mode_is_per_node(mode_of(&s->spec));
}

/* ---- partners ------------------------------------------------------------ */

static bool
is_constrained(const struct service *s)
{
	return s->spec.task.placement != NULL &&
	       s->spec.task.placement->constraints.count > 0;
}

bool
stay_can_meet(const struct homes_view *v, const struct service *x,
	      const struct service *y)
{
	bool any_x = false, any_y = false;

	if (!is_constrained(x) || !is_constrained(y))
		return true;
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		bool suits_x = stay_suits(&x->spec.task, n);
		bool suits_y = stay_suits(&y->spec.task, n);

		if (suits_x && suits_y)
			return true;
		any_x |= suits_x;
		any_y |= suits_y;
	}
	return !any_x || !any_y;
}

/* The name, as far as it is the same for all tasks. */
static const char *
common_name(struct homes_view *v, const struct service *s,
	    const struct source *src)
{
	return src->per_slot || src->per_node
		       ? src->text
		       : source_name(src, s, 1, NULL, &v->arena);
}

/* One host may export the folder that the others mount. */
static bool
is_shared_path(const struct homes_view *v, const char *path)
{
	state_each (struct object, n, v->state, OBJECT_NODE) {
		const struct volume_report *r = homes_report(v, n->id);
		const struct path_fact *f =
			r != NULL ? volume_report_path(r, path) : NULL;

		if (f != NULL && f->shared)
			return true;
	}
	return false;
}

/* A user has created the volume with options for a file server. */
static bool
is_shared_volume(struct homes_view *v, const char *name)
{
	struct volumes all = homes_named(v, name);
	bool shared = false;

	for (uint32_t i = 0; i < all.count; i++) {
		if (all.v[i]->claims.count > 0 &&
		    all.v[i]->kind != VOLUME_SHARED)
			return false;
		shared |= all.v[i]->kind == VOLUME_SHARED;
	}
	return shared;
}

static bool
is_shared(struct homes_view *v, const char *name)
{
	return source_is_path(name) ? is_shared_path(v, name)
				    : is_shared_volume(v, name);
}

/* Returns whether u shares with s the data that s mounts through src under this
 * name. */
static bool
shares(struct homes_view *v, const struct service *s, const struct source *src,
       const char *name, const struct user *u)
{
	if (str_eq(u->s->spec.name, s->spec.name) || is_global(u->s))
		return false;
	for (uint32_t i = 0; i < u->sources.count; i++) {
		const struct source *other = &u->sources.v[i];
		const char *its = common_name(v, u->s, other);

		if (other->may_tie && source_overlaps(name, its) &&
		    (!src->folder || src->writes || other->writes) &&
		    !is_shared(v, name) && !is_shared(v, its))
			return stay_can_meet(v, s, u->s);
	}
	return false;
}

const struct service *
stay_sharer(struct homes_view *v, const struct service *s,
	    const struct source *src)
{
	const char *name;

	if (s == NULL || !src->may_tie || is_global(s))
		return NULL;
	name = common_name(v, s, src);
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++)
		if (shares(v, s, src, name, v->users.v[i]))
			return v->users.v[i]->s;
	return NULL;
}

bool
stay_may_tie(struct homes_view *v, const struct service *s,
	     const struct source *src, const char *name)
{
	if (!src->may_tie || is_shared(v, name))
		return false;
	return !src->folder || (s != NULL && (src->writes || src->in_project ||
					      stay_sharer(v, s, src) != NULL));
}

static bool
limits_replicas(const struct service *s)
{
	return s->spec.task.placement != NULL &&
	       s->spec.task.placement->max_replicas > 0;
}

/* Returns whether all tasks of s have src on one host. */
static bool
is_together(struct homes_view *v, const struct service *s,
	    const struct source *src)
{
	return s != NULL && !src->per_slot &&
	       (mode_is_job(mode_of(&s->spec)) ||
		(!limits_replicas(s) &&
		 (src->folder || claims_share_volume(v, s, src))) ||
		stay_sharer(v, s, src) != NULL);
}

bool
stay_is_spread(struct homes_view *v, const struct service *s,
	       const struct source *src)
{
	return stay_replicas(s) > 1 && !src->per_slot && !src->folder &&
	       !is_together(v, s, src);
}

static bool
is_partner(const struct stay *st, const struct service *s)
{
	for (uint32_t i = 0; i < st->partners.count; i++)
		if (st->partners.v[i] == s)
			return true;
	return st->s != NULL && str_eq(st->s->spec.name, s->spec.name);
}

static void
add_partners(struct homes_view *v, struct stay *st, const struct service *s,
	     const struct sources *sources)
{
	for (uint32_t k = 0; k < v->users.count && stay_replicas(s) == 1; k++) {
		const struct service *other = v->users.v[k]->s;

		if (v->users.v[k]->is_tied && follow_are_relatives(s, other) &&
		    stay_replicas(other) == 1 && !is_partner(st, other))
			*array_push(&st->partners, &v->arena) = other;
	}
	for (uint32_t i = 0; i < sources->count; i++) {
		const struct source *src = &sources->v[i];
		const char *name = common_name(v, s, src);

		for (uint32_t k = 0; k < v->users.count && src->may_tie; k++)
			if (shares(v, s, src, name, v->users.v[k]) &&
			    !is_partner(st, v->users.v[k]->s))
				*array_push(&st->partners, &v->arena) =
					v->users.v[k]->s;
	}
}

static void
find_partners(struct homes_view *v, struct stay *st)
{
	homes_find_users(v);
	add_partners(v, st, st->s, &st->sources);
	for (uint32_t i = 0; i < st->partners.count; i++) {
		const struct service *s = st->partners.v[i];

		add_partners(v, st, s, &homes_user(v, s->spec.name)->sources);
	}
}

/* ---- the volume of one source -------------------------------------------- */

/* A search for the volume that a slot must use. */
struct pick {
	struct homes_view *v;
	struct stay *st; /* of the task, which may be a partner of s */
	const struct service *s;
	const struct task_spec *spec;
	const struct source *src;
	uint64_t slot;
	struct volumes all; /* with its name */
};

/* Returns whether o is a path of the project on another node than the
 * project's. A restored one stands in while that node is down. */
static bool
is_misplaced(const struct pick *p, const struct volume_object *o)
{
	const struct node_object *n = folder_project_node(p->v, p->s);

	return p->src->in_project && n != NULL && !str_empty(o->node_id) &&
	       !str_eq(o->node_id, n->head.id) &&
	       !(o->news.turn == VOLUME_RESTORED &&
		 n->status.state == NODE_DOWN);
}

/* A path that is only read follows the project; data does not. */
static void
add_named(struct pick *p, const char *name)
{
	struct volumes all = homes_named(p->v, name);
	bool is_data = p->src->writes || !p->src->in_project ||
		       stay_sharer(p->v, p->s, p->src) != NULL;

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->kind != VOLUME_SHARED &&
		    (is_data || !is_misplaced(p, all.v[i])) &&
		    (p->st->lost == NULL ||
		     !str_eq(all.v[i]->node_id, p->st->lost)))
			*array_push(&p->all, &p->v->arena) = all.v[i];
}

static void
find_named(struct pick *p)
{
	struct object_span nodes = state_all(p->v->state, OBJECT_NODE);
	struct arena *a = &p->v->arena;
	struct strings names = { 0 };

	if (!p->src->per_node)
		add_named(p, source_name(p->src, p->s, p->slot, NULL, a));
	for (size_t i = 0; i < nodes.count && p->src->per_node; i++)
		strings_add(&names, a,
			    source_name(p->src, p->s, p->slot, nodes.v[i], a));
	for (uint32_t i = 0; i < names.count; i++)
		add_named(p, names.v[i]);
}

static const struct volume_object *
newer(const struct volume_object *x, const struct volume_object *y)
{
	return x == NULL || y->claimed_at > x->claimed_at ? y : x;
}

static const struct volume_object *
pick_own(const struct pick *p)
{
	const struct volume_object *found = NULL;

	for (uint32_t i = 0; i < p->all.count && p->s != NULL; i++)
		if (claim_exists(p->all.v[i], p->s->spec.name,
				 claim_slot(p->s, p->src, p->slot)))
			found = newer(found, p->all.v[i]);
	return found;
}

enum use {
	USE_NONE,
	USE_SLOT,    /* another slot of the service has it */
	USE_PARTNER, /* another service, which can run on the same host */
	USE_STRANGER,
};

static enum use
use_of(const struct pick *p, const struct volume_object *o)
{
	enum use use = USE_NONE;

	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s = claim_current(p->v, o, c);

		if (s == NULL)
			continue;
		if (p->s != NULL && str_eq(s->spec.name, p->s->spec.name))
			use = use == USE_NONE ? USE_SLOT : use;
		else if (p->s == NULL || stay_can_meet(p->v, p->s, s))
			return USE_PARTNER;
		else
			use = USE_STRANGER;
	}
	return use;
}

static const struct volume_object *
pick_shared(const struct pick *p)
{
	bool together = is_together(p->v, p->s, p->src);
	const struct volume_object *found = NULL;

	for (uint32_t i = 0; i < p->all.count; i++) {
		enum use use = use_of(p, p->all.v[i]);

		if (use == USE_PARTNER || (use == USE_SLOT && together))
			found = newer(found, p->all.v[i]);
	}
	return found;
}

static bool
home_suits(const struct pick *p, const struct volume_object *o)
{
	const struct node_object *n = homes_node(p->v, o->node_id);

	return n == NULL || stay_suits(p->spec, n);
}

/* A volume follows the constraints of its service; a folder cannot. */
static bool
is_free(const struct pick *p, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(p->v, o);

	if (str_empty(o->node_id) || use_of(p, o) != USE_NONE)
		return false;
	if (o->kind != VOLUME_PLAIN || p->s == NULL)
		return home_suits(p, o) &&
		       !(o->kind == VOLUME_FOLDER && homes_is_missing(p->v, o));
	return o->claimed_at != 0 || f == NULL || !f->empty;
}

static bool
is_used_everywhere(const struct pick *p)
{
	homes_find_users(p->v);
	for (uint32_t i = 0; i < p->v->users.count; i++) {
		const struct user *u = p->v->users.v[i];

		for (uint32_t k = 0; k < u->sources.count; k++)
			if (is_global(u->s) &&
			    str_eq(u->sources.v[k].text, p->src->text))
				return true;
	}
	return false;
}

/* Between two volumes that no service has used, the constraints may decide, but
 * not in favour of one that may turn out to be empty. */
static const struct volume_object *
choose(const struct pick *p, const struct volume_object *x,
       const struct volume_object *y)
{
	const struct volume_object *suited = home_suits(p, x) ? x : y;

	if (home_suits(p, x) != home_suits(p, y) &&
	    (suited->kind != VOLUME_PLAIN || homes_fact(p->v, suited) != NULL))
		return suited;
	if (p->s != NULL && x->kind == VOLUME_PLAIN)
		p->st->why = arena_printf(
			&p->v->arena,
			"volume %s exists on %s and on %s, and no service has "
			"used either: choose one with \"swarm volume promote "
			"%s --on HOST\"",
			x->name, x->hostname, y->hostname,
			shell_word_show(&p->v->arena, x->name));
	return x;
}

/* A task that continues without its data waits for no other volume. */
static const struct volume_object *
pick_free(const struct pick *p)
{
	const struct volume_object *used = NULL, *unused = NULL;

	if (p->all.count == 0 || p->src->per_node || p->st->lost != NULL ||
	    (stay_replicas(p->s) > 1 && !p->src->per_slot &&
	     !is_together(p->v, p->s, p->src)))
		return NULL;
	for (uint32_t i = 0; i < p->all.count; i++)
		if (p->all.v[i]->claimed_at != 0 && is_free(p, p->all.v[i]))
			used = newer(used, p->all.v[i]);
	if (used != NULL || is_used_everywhere(p))
		return used;
	for (uint32_t i = 0; i < p->all.count; i++)
		if (is_free(p, p->all.v[i]))
			unused = unused == NULL
					 ? p->all.v[i]
					 : choose(p, unused, p->all.v[i]);
	return unused;
}

/* Another service may have started with a new volume since o was given up.
 * Returns that volume, or else o. */
static const struct volume_object *
pick_successor(const struct pick *p, const struct volume_object *o)
{
	const struct volume_object *found = NULL;

	for (uint32_t i = 0; i < p->all.count; i++) {
		const struct volume_object *x = p->all.v[i];

		if (!str_empty(x->node_id) && x->claimed_at > o->news.at &&
		    (use_of(p, x) == USE_PARTNER || is_free(p, x)))
			found = newer(found, x);
	}
	return found != NULL && !stay_is_spread(p->v, p->s, p->src) ? found : o;
}

static const struct volume_object *
pick(struct pick *p)
{
	const struct volume_object *o;

	find_named(p);
	o = pick_own(p);
	if (o == NULL)
		o = pick_shared(p);
	if (o == NULL)
		return pick_free(p);
	return str_empty(o->node_id) ? pick_successor(p, o) : o;
}

/* ---- the task's node ----------------------------------------------------- */

static bool
is_away(const struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *n = homes_node(v, o->node_id);

	return n == NULL || n->status.state == NODE_DOWN;
}

static bool
can_join(struct homes_view *v, const struct volume_object *o,
	 const struct volume_object *other)
{
	const struct node_object *n = homes_node(v, other->node_id);

	return o->kind == VOLUME_PLAIN && n != NULL &&
	       n->spec.availability <= NODE_ACTIVE &&
	       homes_at(v, o->name, other->node_id) == NULL;
}

/* Returns the error of a task that needs two volumes with different homes. */
static const char *
apart_text(struct homes_view *v, const struct volume_object *x,
	   const struct volume_object *y)
{
	const struct volume_object *away = is_away(v, x) ? x : y;
	const struct volume_object *missing = homes_is_missing(v, x) ? x : y;
	const struct volume_object *stays =
		y->kind != VOLUME_PLAIN ||
				(!can_join(v, y, x) && can_join(v, x, y))
			? y
			: x;
	const struct volume_object *goes = stays == x ? y : x;
	struct arena *a = &v->arena;

	if (is_away(v, away))
		return homes_away_text(away, homes_node(v, away->node_id), a);
	if (identity_is_wrong(v, missing))
		return tracking_error(identity_standing(v, missing),
				      missing->name, missing->hostname, a);
	if (homes_is_missing(v, missing))
		return arena_printf(
			a,
			"%s is missing on %s: mount its disk, "
			"restore it, or continue without it with "
			"\"swarm volume abandon %s --on %s\"",
			stay_word(missing->name, a), missing->hostname,
			shell_word_show(a, missing->name), missing->hostname);
	return arena_printf(a,
			    "%s is on %s, but %s is on %s: move them to the "
			    "same node with \"swarm volume move %s %s\"",
			    stay_word(stays->name, a), stays->hostname,
			    stay_word(goes->name, a), goes->hostname,
			    goes->name, stays->hostname);
}

static void
add_tie(struct homes_view *v, struct stay *st, const struct source *src)
{
	struct pick p = { v, st, st->s, st->spec, src, st->slot, { 0 } };
	const struct volume_object *o = pick(&p), *first = st->anchor;
	struct arena *a = &v->arena;

	*array_push(&st->ties, a) = (struct tie){
		src, st->s != NULL ? claim_slot(st->s, src, st->slot) : 0, o
	};
	if (o == NULL || str_empty(o->node_id))
		return;
	if (first == NULL)
		st->anchor = o;
	else if (!str_eq(first->node_id, o->node_id) && st->why == NULL)
		st->why = apart_text(v, first, o);
}

static void
anchor_at_partner(struct homes_view *v, struct stay *st,
		  const struct service *s)
{
	const struct sources *all = &homes_user(v, s->spec.name)->sources;

	for (uint32_t i = 0; i < all->count && st->anchor == NULL; i++) {
		const struct source *src = &all->v[i];
		struct pick p = { v, st, s, &s->spec.task, src, 1, { 0 } };
		const struct volume_object *o;

		if (src->per_slot && stay_replicas(s) > 1)
			continue;
		if (!stay_may_tie(v, s, src, common_name(v, s, src)))
			continue;
		o = pick(&p);
		if (o != NULL && !str_empty(o->node_id))
			st->anchor = o;
	}
}

/* Replicas continue without a per-host volume, so such a volume only counts
 * while its home accepts tasks. */
static bool
holds_relatives(struct homes_view *v, const struct service *s,
		const struct source *src, const struct volume_object *o)
{
	const struct node_object *n = homes_node(v, o->node_id);
	const struct verdict *x = homes_verdict(v->m, o->head.id);

	return !stay_is_spread(v, s, src) ||
	       (n != NULL && n->status.state == NODE_READY &&
		(x == NULL || x->kind != VERDICT_LEAVES));
}

static const struct volume_object *
volume_of_slot(struct homes_view *v, const struct user *u, uint64_t slot)
{
	struct stay st = { u->s, &u->s->spec.task, .slot = slot };

	for (uint32_t i = 0; i < u->sources.count; i++) {
		const struct source *src = &u->sources.v[i];
		struct pick p = { v, &st, u->s, st.spec, src, slot, { 0 } };
		const struct volume_object *o;

		if (!stay_may_tie(
			    v, u->s, src,
			    source_name(src, u->s, slot, NULL, &v->arena)))
			continue;
		o = pick(&p);
		if (o != NULL && !str_empty(o->node_id) &&
		    holds_relatives(v, u->s, src, o))
			return o;
	}
	return NULL;
}

const struct volume_object *
stay_of_relatives(struct homes_view *v, const struct service *s, uint64_t slot)
{
	const struct volume_object *o = NULL;

	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count && o == NULL; i++) {
		const struct user *u = v->users.v[i];

		if (u->is_tied && follow_are_relatives(s, u->s) &&
		    slot <= stay_replicas(u->s))
			o = volume_of_slot(v, u, slot);
	}
	return o;
}

static void
anchor_at_others(struct homes_view *v, struct stay *st)
{
	if (st->lost == NULL && follow_is_tied(v, st->s->spec.name))
		st->anchor = stay_of_relatives(v, st->s, st->slot);
	find_partners(v, st);
	for (uint32_t i = 0; i < st->partners.count; i++)
		anchor_at_partner(v, st, st->partners.v[i]);
}

void
stay_find(struct homes_view *v, struct stay *st)
{
	const struct service *s = st->s;

	*st = (struct stay){ s, st->spec, st->slot, .lost = st->lost };
	st->sources = sources_of(s, st->spec, &v->arena);
	st->why = foreign_volumes_text(v, st);
	if (s != NULL && is_global(s))
		return;
	for (uint32_t i = 0; i < st->sources.count; i++) {
		const struct source *src = &st->sources.v[i];

		if (stay_may_tie(
			    v, s, src,
			    source_name(src, s, st->slot, NULL, &v->arena)))
			add_tie(v, st, src);
	}
	if (s == NULL || st->anchor != NULL ||
	    (st->ties.count == 0 && !follow_is_tied(v, s->spec.name)))
		return;
	if (follower_owner(st->spec) == NULL) /* otherwise its owner decides */
		anchor_at_others(v, st);
}

/* ---- nodes that cannot take the task ------------------------------------- */

static const char *
bar_source(struct homes_view *v, const struct stay *st,
	   const struct source *src, const struct node_object *n)
{
	const char *name = source_name(src, st->s, st->slot, n, &v->arena);

	if (src->folder)
		return st->s != NULL || src->device
			       ? foreign_bar(v, st, src, n)
					 ?: folder_bar(v, st, src, n)
			       : NULL;
	if (src->writes && homes_disk_fault(v, n->head.id) != NULL)
		return "the disk for volumes has failed";
	if (src->options == NULL && src->may_tie && is_shared_volume(v, name) &&
	    homes_at(v, name, n->head.id) == NULL)
		return arena_printf(&v->arena,
				    "volume %s with its options is missing",
				    name);
	return NULL;
}

static bool
is_awaited(struct homes_view *v, const char *name, const struct node_object *n)
{
	struct volumes all = homes_named(v, name);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_move *m =
			homes_move_of(v, all.v[i]->head.id);

		if (m != NULL && m->phase < MOVE_COMMITTED &&
		    str_eq(m->to, n->head.id))
			return true;
	}
	return false;
}

static const char *
bar_tie(struct homes_view *v, const struct stay *st, const struct tie *t,
	const struct node_object *n)
{
	const struct volume_object *o = t->volume;

	if ((o == NULL || str_empty(o->node_id)) &&
	    is_awaited(v, t->src->text, n))
		return arena_printf(&v->arena, "another volume %s is arriving",
				    t->src->text);
	if (o == NULL || folder_may_start_over(v, st, t))
		return NULL;
	if (o->kind == VOLUME_FOLDER && homes_is_missing(v, o) &&
	    !identity_is_wrong(v, o))
		return arena_printf(&v->arena, "folder %s is gone", o->name);
	if (o->kind == VOLUME_FOLDER || !str_empty(o->node_id))
		return NULL;
	/* The volume must start empty. */
	if (homes_at(v, o->name, n->head.id) != NULL)
		return arena_printf(&v->arena,
				    "a different volume %s (to use it: \"swarm "
				    "volume promote %s --on %s\") exists",
				    o->name,
				    shell_word_show(&v->arena, o->name),
				    node_name(n));
	return NULL;
}

/* Returns whether the node's volumes decide which one the task gets. */
static bool
has_no_home(const struct stay *st)
{
	for (uint32_t i = 0; i < st->ties.count; i++)
		if (st->ties.v[i].volume == NULL ||
		    str_empty(st->ties.v[i].volume->node_id))
			return true;
	return false;
}

const char *
stay_bar(struct homes_view *v, const struct stay *st,
	 const struct node_object *n)
{
	const char *why = NULL;
	struct err e;

	if (policy_check(st->spec, &n->description, &e) < 0)
		return arena_strdup(&v->arena, e.msg);
	if (homes_report(v, n->head.id) == NULL)
		return has_no_home(st) ? "volumes not reported yet" : NULL;
	for (uint32_t i = 0; i < st->sources.count && why == NULL; i++)
		why = bar_source(v, st, &st->sources.v[i], n);
	for (uint32_t i = 0; i < st->ties.count && why == NULL; i++)
		why = bar_tie(v, st, &st->ties.v[i], n);
	for (uint32_t i = 0;
	     i < st->partners.count && why == NULL && st->anchor == NULL; i++) {
		const struct service *s = st->partners.v[i];
		struct stay other = { s, &s->spec.task, .slot = 1 };

		other.sources = homes_user(v, s->spec.name)->sources;
		why = stay_suits(other.spec, n) ? stay_bar(v, &other, n) : "";
		if (follow_are_relatives(st->s, s))
			why = NULL; /* see follow_needs() */
		if (why != NULL)
			why = arena_printf(&v->arena,
					   "service %s, which shares its data, "
					   "cannot run%s%s",
					   s->spec.name, *why ? ": " : "", why);
	}
	return why;
}
