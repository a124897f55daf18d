/* data.c - the impact on data that a service leaves behind, or that is deleted.
 */
#include "core/api/impact/impact_impl.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/protocol/volume/unnamed.h"
#include "core/protocol/volume/untie.h"
#include "core/model/stack/protect.h"
#include "core/manager/homes/replace.h"
#include "core/model/point.h"

/* A volume or folder that a service has written to. */
struct use {
	const struct service *from, *to; /* to may be NULL */
	const struct source *src;
	const struct volume_object *o;
	uint64_t slot;
	const char *what; /* "volume db on host1" */
};

static const char *
name_in(struct assessment *w, const struct use *u, const struct service *s,
	const struct source *src)
{
	return source_name(src, s, u->slot, homes_node(&w->v, u->o->node_id),
			   w->a);
}

static const struct path_fact *
path_beside(struct assessment *w, const struct use *u, const char *path)
{
	const struct volume_report *r = homes_report(&w->v, u->o->node_id);

	return r != NULL ? volume_report_path(r, path) : NULL;
}

/* Returns the source by which s has the data, or NULL. */
static const struct source *
source_with(struct assessment *w, const struct use *u, const struct service *s)
{
	const struct sources all = sources_of(s, &s->spec.task, w->a);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct source *src = all.v + i;
		const bool is_same = str_eq(name_in(w, u, s, src), u->o->name);

		if (str_eq(src->target, u->src->target)
			    ? is_same && str_eq(str_or(src->subpath, ""),
						str_or(u->src->subpath, ""))
			    : is_same || (src->may_tie &&
					  source_overlaps(name_in(w, u, s, src),
							  u->o->name)))
			return src;
	}
	return NULL;
}

/* Returns the source that takes its place, or NULL. */
static const struct source *
successor_of(struct assessment *w, const struct use *u)
{
	const struct sources all = sources_of(u->to, &u->to->spec.task, w->a);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].target, u->src->target))
			return all.v + i;
	return NULL;
}

static bool
stays_in_use(struct assessment *w, const struct use *u)
{
	const struct service_span all = impact_services(w);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct source *src = source_with(w, u, all.v[i]);

		if (src != NULL && src->writes)
			return true;
	}
	return false;
}

enum filling { FILLING_NONE = 1, FILLING_OTHER, FILLING_EARLIER };

/* A user has prepared a file server, and a folder that no node is to make. */
static enum filling
filling_of(struct assessment *w, const struct use *u, const struct source *next)
{
	const char *name = name_in(w, u, u->to, next);
	const struct volumes all = homes_named(&w->v, name);
	enum filling ret = next->must_exist || !next->may_tie ? FILLING_OTHER
							      : FILLING_NONE;

	for (uint32_t i = 0; i < all.count && !str_eq(name, u->o->name); i++) {
		const struct volume_object *o = all.v[i];
		const struct volume_fact *f = homes_fact(&w->v, o);

		if (str_empty(o->node_id) || (f != NULL && f->empty))
			continue;
		if (claim_exists(o, u->from->spec.name, u->slot))
			return FILLING_EARLIER;
		ret = FILLING_OTHER;
	}
	return ret;
}

static const char *
how_to_bring(struct assessment *w, const struct use *u,
	     const struct source *next)
{
	const char *name = name_in(w, u, u->to, next),
		   *service = u->from->spec.name;
	const char *stack = service_stack(u->from);

	if (path_volume_kind(u->o->name) == PATH_FOLDER &&
	    path_volume_kind(name) == PATH_FILE)
		return "the source was a directory, and is now a file";
	if (next->folder || homes_named(&w->v, name).count > 0)
		return "copy the files there while the service is stopped";
	return arena_printf(
		w->a,
		"to keep the data, first run \"%s && swarm volume clone %s "
		"%s\", and start the service only after this change",
		*stack != '\0'
			? arena_printf(w->a, "swarm stack stop --stack %s %s",
				       stack, service)
			: arena_printf(w->a, "swarm service scale %s=0",
				       service),
		shell_word_show(w->a, u->o->name),
		alias_of_directory(stack, name, w->a));
}

/* A file can lose a mount by mistake. A user's command or label names it. */
static bool
is_dropped_on_purpose(const struct assessment *w, const struct use *u)
{
	return u->to == NULL || u->src->unnamed != NULL ||
	       *service_stack(u->from) == '\0' || w->c->r->params.complete;
}

/* A copy is out of date as long as the service keeps writing. */
static bool
is_stale(struct assessment *w, const struct use *u, const struct source *next)
{
	return !next->folder && next->may_tie && !is_dropped_on_purpose(w, u) &&
	       impact_ends_tasks(w, u->from, NULL);
}

/* "swarm up" also asks about data that a user seems to leave on purpose. */
static enum impact_verdict
verdict_if_meant(const struct assessment *w)
{
	return w->caution == CAUTION_STRICT ? IMPACT_REFUSED : IMPACT_REPORTED;
}

/* A volume for a stopped service is the way that how_to_bring() advises. */
static enum impact_verdict
verdict_of_copy(struct assessment *w, const struct use *u,
		const struct source *next)
{
	if (is_stale(w, u, next))
		return IMPACT_REFUSED;
	return u->from->stopped_at != 0 && !next->folder ? IMPACT_REPORTED
							 : verdict_if_meant(w);
}

static void
judge_successor(struct assessment *w, const struct use *u,
		const struct source *next)
{
	const char *name = u->from->spec.name;
	const char *other = stay_word(name_in(w, u, u->to, next), w->a);
	const enum filling has = filling_of(w, u, next);

	if (has == FILLING_NONE)
		impact_add(
			w, IMPACT_REFUSED, name,
			"%s would start without its data, which stays in %s, "
			"because a different source would be mounted at %s; %s",
			name, u->what, u->src->target,
			how_to_bring(w, u, next));
	else
		impact_add(w,
			   has == FILLING_EARLIER ? IMPACT_REFUSED
						  : verdict_of_copy(w, u, next),
			   name, "%s %s %s, and its current data stays in %s",
			   name,
			   has == FILLING_EARLIER
				   ? "switches back to its earlier data in"
				   : "switches to the files in",
			   other, u->what);
}

/* A source knows only the first of its mounts. */
static bool
keeps_target(const struct use *u, const struct source *same)
{
	const struct container_spec *c = u->to->spec.task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].target, u->src->target) &&
		    str_eq(c->mounts.v[i].source, u->src->text))
			return true;
	return str_eq(same->target, u->src->target);
}

/* Only the failed version has had the mount, and its data stays in place. */
static bool
undoes_failure(const struct assessment *w)
{
	const struct stack_entry *e = w->c->env->record;

	return w->c->r->op == OP_STACK_ROLLBACK && e != NULL &&
	       e->failure != NULL;
}

/* The report that a volume is empty may be a minute old. */
static enum impact_verdict
verdict_of_drop(struct assessment *w, const struct use *u, bool is_elsewhere)
{
	const struct volume_fact *f = homes_fact(&w->v, u->o);

	if (undoes_failure(w))
		return IMPACT_REPORTED;
	if (is_dropped_on_purpose(w, u))
		return verdict_if_meant(w);
	return !is_elsewhere && f != NULL && f->empty
		       ? impact_in_doubt(w, u->from)
		       : IMPACT_REFUSED;
}

/* The last measurement may be a minute old, but a service that has never come
 * up cannot have served any client since. */
static bool
has_no_data(struct assessment *w, const struct use *u)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, u->from->head.id);
	const struct volume_fact *f = homes_fact(&w->v, u->o);

	if (f == NULL || u->from->fallback != NULL || all.count == 0 ||
	    !(f->empty || (f->size_bytes.set && f->size_bytes.v == 0)))
		return false;
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->running_at != 0 || task_node_runs_it(all.v[i]))
			return false;
	return true;
}

static void
judge(struct assessment *w, const struct use *u)
{
	const struct source *same =
		u->to != NULL ? source_with(w, u, u->to) : NULL;
	const struct source *next = u->to != NULL ? successor_of(w, u) : NULL;
	const struct path_fact *path = path_beside(w, u, u->o->name);
	const char *name = u->from->spec.name;
	const bool is_gone = same == NULL || !keeps_target(u, same);

	if (path != NULL && (path->is_file || !path->exists))
		return;
	if (u->to != NULL &&
	    path_volume_changes(&u->from->spec, &u->to->spec, u->src->target,
				w->a, &(struct path_change){ 0 }))
		return; /* core/point/carry.c brings it along, or refuses */
	if (same != NULL && !same->may_tie &&
	    !mode_is_per_node(mode_of(&u->from->spec)))
		impact_add(w, IMPACT_REFUSED, name,
			   "with the label " LABEL_UNTIE
			   ", %s can start on another host without its data, "
			   "which stays in %s",
			   name, u->what);
	else if (has_no_data(w, u))
		return;
	else if (is_gone && next != NULL)
		judge_successor(w, u, next);
	else if (is_gone && (same != NULL ? str_eq(same->text, u->src->text)
					  : !stays_in_use(w, u)))
		impact_add(w, verdict_of_drop(w, u, same != NULL), name,
			   "%s would no longer mount its data at %s; the data "
			   "stays in %s",
			   name, u->src->target, u->what);
}

static void
judge_slot(struct assessment *w, struct use u, const struct sources *all)
{
	u.what = arena_printf(w->a, "%s on %s", stay_word(u.o->name, w->a),
			      u.o->hostname);
	for (uint32_t i = 0; i < all->count; i++) {
		u.src = &all->v[i];
		if (u.src->writes &&
		    str_eq(name_in(w, &u, u.from, u.src), u.o->name) &&
		    stay_may_tie(&w->v, u.from, u.src, u.o->name))
			judge(w, &u);
	}
}

static bool
has_same_sources(const struct sources *x, const struct sources *y)
{
	for (uint32_t i = 0; i < x->count; i++)
		if (i == y->count || !str_eq(x->v[i].text, y->v[i].text) ||
		    !str_eq(x->v[i].target, y->v[i].target) ||
		    x->v[i].may_tie != y->v[i].may_tie ||
		    !str_eq(str_or(x->v[i].subpath, ""),
			    str_or(y->v[i].subpath, "")))
			return false;
	return true;
}

/* A rollback with data lists its volumes in its own answer. */
void
impact_of_mounts(struct assessment *w, const void *before, const void *after)
{
	struct use u = { .from = before, .to = after };
	struct sources had, has = { 0 };
	struct volumes all;

	if (before == NULL || impact_is_removal(w) ||
	    w->c->r->op == OP_STACK_RESTORE)
		return;
	had = sources_of(u.from, &u.from->spec.task, w->a);
	if (after != NULL)
		has = sources_of(u.to, &u.to->spec.task, w->a);
	if (has_same_sources(&had, &has))
		return;
	all = homes_all(&w->v);
	for (uint32_t i = 0; i < all.count; i++) {
		u.o = all.v[i];
		if (str_empty(u.o->node_id) || u.o->state == VOLUME_NEW)
			continue;
		if (mode_is_per_node(mode_of(&u.from->spec)))
			judge_slot(w, u, &had);
		for (uint32_t k = 0; k < u.o->claims.count; k++) {
			if (claim_current(&w->v, u.o, &u.o->claims.v[k]) !=
			    u.from)
				continue;
			u.slot = u.o->claims.v[k].slot;
			judge_slot(w, u, &had);
		}
	}
}

/* The path stays a source for a while, so impact_of_mounts() sees no change.
 * If the image has declared it, only the node can tell: see
 * homes_demand_unnamed(). */
void
impact_of_anonymous_mounts(struct assessment *w, const void *before,
			   const void *after)
{
	const struct service *from = before, *to = after;

	if (from == NULL || to == NULL ||
	    !behavior_has(&to->spec.labels,
			  BEHAVIOR_REQUIRES_ANONYMOUS_VOLUMES) ||
	    (to->update_status != NULL &&
	     to->update_status->state >= UPDATE_ROLLBACK_STARTED))
		return;
	for (uint32_t i = 0; i < from->unnamed.count; i++) {
		const char *path = from->unnamed.v[i];
		const struct mount *was =
			unnamed_mount_at(from->spec.task.container, path);

		if (was != NULL && unnamed_is_data(was) &&
		    unnamed_mount_at(to->spec.task.container, path) == NULL &&
		    !unnamed_is_ephemeral(&to->spec.labels, path) &&
		    homes_is_by_mount(w->v.state, from, path))
			impact_add(w, IMPACT_REFUSED, to->spec.name,
				   "%s would no longer mount its data at %s; "
				   "the data stays in volume %s",
				   to->spec.name, path,
				   unnamed_name_in(from, "1", path, w->a));
	}
}

/* Only the node knows whether it can revert these files. */
void
impact_of_seeds(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	const struct container_spec *was, *is;

	if (from == NULL || to == NULL || w->c->r->op != OP_STACK_ROLLBACK ||
	    !behavior_has(&to->spec.labels, BEHAVIOR_GUARDS_PATH_VOLUMES))
		return;
	was = from->spec.task.container;
	is = to->spec.task.container;
	for (uint32_t i = 0; i < is->secrets.count; i++)
		for (uint32_t k = 0; k < was->secrets.count; k++)
			if (is->secrets.v[i].is_seed &&
			    str_eq(is->secrets.v[i].name,
				   was->secrets.v[k].name) &&
			    !str_eq(is->secrets.v[i].content,
				    was->secrets.v[k].content))
				impact_add(
					w, IMPACT_REPORTED, to->spec.name,
					"the project files at %s of %s are "
					"only rolled back if the service has "
					"not changed any of them; use "
					"--with-data to roll back all of them",
					is->secrets.v[i].file->name,
					to->spec.name);
}

/* A claim survives its service, so "stack rm" cannot be used to bypass a
 * warning. */
void
impact_of_return(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	const struct source none = { 0 };
	struct volumes all;

	/* A new service does not know its unnamed volumes yet. */
	if (before != NULL || !(sources_any(s, &s->spec.task) ||
				impact_in_doubt(w, s) != IMPACT_REPORTED))
		return;
	all = homes_all(&w->v);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct use u = { .src = &none, .o = all.v[i], .slot = 1 };

		if (claim_exists(u.o, s->spec.name, 1) &&
		    !str_empty(u.o->node_id) && source_with(w, &u, s) == NULL &&
		    !claims_name(&w->v, u.o))
			impact_add(
				w, impact_in_doubt(w, s), s->spec.name,
				"%s would start without the data of an earlier "
				"service with the same name, which stays in %s "
				"on %s; to use that data, mount it%s",
				s->spec.name, stay_word(u.o->name, w->a),
				u.o->hostname,
				*u.o->name != '/'
					? arena_printf(w->a,
						       " as the external "
						       "volume \"%s\"",
						       u.o->name)
					: "");
	}
}

/* A former copy may be the only one of the data from before a rollback. */
void
impact_of_discard(struct assessment *w, const void *before, const void *after)
{
	const struct volume_object *from = before, *to = after;

	if (from == NULL || to == NULL || w->c->r->op != OP_VOLUME_DISCARD)
		return;
	for (uint32_t i = 0; i < to->copies.count && i < from->copies.count;
	     i++) {
		const struct dependents all = dependents_of(
			&w->v, place_of_former(from, &from->copies.v[i]),
			DEPENDS_POINT);

		if (all.count > 0 && to->copies.v[i].expired &&
		    !from->copies.v[i].expired)
			impact_add(w, IMPACT_FORBIDDEN, to->name,
				   "that copy of volume %s belongs to restore "
				   "point %s of stack %s, which is kept so "
				   "that a rollback can be undone: to delete "
				   "both, run \"swarm stack point rm %s %s\"",
				   to->name, all.v[0].name, all.v[0].stack,
				   all.v[0].stack, all.v[0].name);
	}
}

/* A host that is down may only be cut off, or its daemon may be stopped. The
 * volume would then have two writers, so this holds for unprotected stacks,
 * too. */
void
impact_of_lost_writers(struct assessment *w, const void *before,
		       const void *after)
{
	const struct fill *f = after;

	for (uint32_t i = 0; before == NULL && i < f->items.count; i++) {
		const struct fill_item *item = &f->items.v[i];
		const struct node_object *n = replace_lost_home(
			&w->v, item->volume_id, item->from.node_id);
		const struct service *s =
			n != NULL
				? claims_current(&w->v,
						 homes_get(&w->v, OBJECT_VOLUME,
							   item->volume_id))
				: NULL;

		if (s != NULL)
			impact_add(w, IMPACT_REFUSED, item->name,
				   "%s is down, so its tasks cannot be "
				   "stopped: unless it is powered off, they "
				   "may still accept writes to %s, and those "
				   "writes will be lost",
				   node_name(n), item->name);
	}
}
