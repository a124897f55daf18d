/* unnamed.c - the leader's part of core/protocol/volume/unnamed.h. */
#include "core/protocol/volume/unnamed.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/homes.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/stack.h"
#include "core/model/text.h"

bool
homes_may_keep_unnamed(const struct service_spec *spec)
{
	return !mode_is_job(mode_of(spec)) &&
	       behavior_has(&spec->labels, BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES);
}

static bool
may_keep(const struct service *s)
{
	return homes_may_keep_unnamed(&s->spec);
}

static bool
keeps(const struct task *t, const char *path)
{
	return t->status.keeps_unnamed && unnamed_may_last(t) &&
	       str_starts(str_or(path, ""), "/") &&
	       strings_has(&t->status.unnamed, path) &&
	       !unnamed_is_ephemeral(&t->service_labels, path);
}

static const char *
name_for(struct homes_view *v, const struct task *t, const char *path)
{
	struct expand_names names = { t->service_id, t->service_name,
				      .task_slot = t->node_id,
				      .unnamed_key = t->unnamed_key };

	if (t->slot != 0)
		names.task_slot = arena_printf(&v->arena, "%llu",
					       (unsigned long long)t->slot);
	return unnamed_name(&names, path, &v->arena);
}

const struct volume_object *
homes_unnamed_of(struct homes_view *v, const struct task *t, const char *path)
{
	return keeps(t, path) ? homes_at(v, name_for(v, t, path), t->node_id)
			      : NULL;
}

/* Records the volume's origin, so that a later service with this name finds
 * it. */
static void
note_origin(struct work *k, const struct task *t, const char *path)
{
	const struct volume_object *o = homes_unnamed_of(&k->p->homes, t, path);
	const bool by_mount = strings_has(&t->status.unnamed_by_mount, path);
	struct volume_object *to;

	if (o == NULL || plan_is_full(k->p))
		return;
	if (!str_empty(o->unnamed_of) &&
	    (o->unnamed_by_mount == by_mount ||
	     t != claim_task(k->m->state, k->s, t->slot)))
		return;
	to = homes_edit(&k->p->homes, o);
	to->unnamed_of = arena_strdup(object_arena(to), unnamed_key_of(k->s));
	to->unnamed_at = arena_strdup(object_arena(to), path);
	to->unnamed_by_mount = by_mount;
}

/* The leader learns of an image's paths only after it has placed a task. If
 * the volume already exists elsewhere, for example from a restore, the task is
 * on the wrong node. Returns that volume, or NULL. */
static const struct volume_object *
missed_volume(struct homes_view *v, const struct task *t, const char *path)
{
	const char *name = name_for(v, t, path);
	const struct volumes all = homes_named(v, name);
	const struct volume_object *ret = NULL;

	if (t->slot == 0 || t->status.state > TASK_READY || !task_is_wanted(t))
		return NULL;
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name))
			return NULL;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_empty(o->node_id) || o->head.made == 0 ||
		    o->head.made > t->head.made)
			continue;
		if (ret == NULL || o->claimed_at > ret->claimed_at)
			ret = o;
	}
	return ret != NULL && !str_eq(ret->node_id, t->node_id) ? ret : NULL;
}

static void
replace_unstarted(struct work *k, const struct task *t)
{
	if (t->status.state <= TASK_READY && !t->follows_data &&
	    !plan_track(k->p, t)->deleted)
		plan_edit(k->p, plan_track(k->p, t))->follows_data = true;
}

/* A task waits until its volumes are adopted. If the service's labels have
 * changed meanwhile, that never happens, so another task takes its place. */
static void
add_paths(struct work *k, const struct task *t, struct strings *to)
{
	for (uint32_t i = 0; i < t->status.unnamed.count; i++) {
		const char *path = t->status.unnamed.v[i];
		const struct volume_object *missed;

		if (!keeps(t, path))
			continue;
		note_origin(k, t, path);
		if (!may_keep(k->s) ||
		    unnamed_is_ephemeral(&k->s->spec.labels, path)) {
			replace_unstarted(k, t);
			continue;
		}
		if (to->count < 2 * UNNAMED_MAX) /* of two versions */
			strings_add(to, &k->p->arena, path);
		missed = missed_volume(&k->p->homes, t, path);
		if (missed != NULL) {
			claim_add(&k->p->homes, missed, k->s->spec.name,
				  t->slot);
			replace_unstarted(k, t);
		}
	}
}

void
homes_recall_unnamed(const struct state *state, struct service *s)
{
	const struct container_spec *c = s->spec.task.container;
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; c != NULL && may_keep(s) && i < c->mounts.count;
	     i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *name = unnamed_first_name(s, m, &a);

		if (name != NULL &&
		    state_all_named(state, OBJECT_VOLUME, name).count > 0)
			strings_add(&s->unnamed, object_arena(s),
				    path_clean(m->target, &a));
	}
}

/* A path is forgotten when the service works without it, and no task in its
 * history, to which a rollback might return, has it. */
void
homes_learn_unnamed(struct work *k)
{
	const struct task_span all =
		state_tasks_of_service(k->m->state, k->s->head.id);
	const struct strings *had = &k->s->unnamed;
	struct strings paths = { 0 };
	bool works = false, differs = false;
	struct service *to;

	if (had->count == 0 && !may_keep(k->s))
		return;
	for (size_t i = 0; i < all.count; i++) {
		add_paths(k, all.v[i], &paths);
		works |= all.v[i]->status.state == TASK_RUNNING &&
			 all.v[i]->status.keeps_unnamed &&
			 task_is_current(k->s, all.v[i]);
	}
	for (uint32_t i = 0; i < had->count; i++) {
		if (may_keep(k->s) && (!works || k->s->fallback != NULL))
			strings_add(&paths, &k->p->arena, had->v[i]);
		differs |= !strings_has(&paths, had->v[i]);
	}
	if (!differs && paths.count == had->count)
		return;
	to = plan_service_edit(k->p, k->s);
	to->unnamed = strings_copy(&paths, object_arena(to));
}

bool
homes_gains_unnamed(struct plan *p, const struct service *s)
{
	return s != NULL &&
	       plan_service(p, s)->unnamed.count > s->unnamed.count;
}

bool
homes_never_ran(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	bool is_new = s->fallback != NULL;

	if (s->unnamed.count == 0)
		return false;
	for (size_t i = 0; i < all.count; i++) {
		if (!task_is_current(s, all.v[i]))
			continue;
		if (all.v[i]->running_at != 0)
			return false;
		is_new |= all.v[i]->needs_unnamed.count > 0;
	}
	return is_new;
}

/* Returns the paths that the present version must have, or NULL. A rollback may
 * leave those of a later image, unless it leads to a version that never ran. */
static const struct strings *
earlier_paths(const struct work *k)
{
	const struct service *s = k->s;
	const struct task_span all =
		state_tasks_of_service(k->m->state, s->head.id);
	bool goes_back = !s->never_ran && s->update_status != NULL &&
			 s->update_status->state >= UPDATE_ROLLBACK_STARTED;
	const struct task *last = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (task_reason_code(t) == REASON_MISSING_DATA &&
		    task_is_current(s, t))
			goes_back = false;
		if (t->running_at != 0 && t->desired_state != TASK_REMOVE &&
		    (last == NULL || t->running_at > last->running_at))
			last = t;
	}
	if (last == NULL)
		return goes_back && s->fallback != NULL ? NULL : &s->unnamed;
	return goes_back || task_is_current(s, last) ? NULL
						     : &last->status.unnamed;
}

bool
homes_is_by_mount(const struct state *state, const struct service *s,
		  const char *path)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	const struct task *last = NULL;

	for (size_t i = 0; i < all.count; i++)
		if (keeps(all.v[i], path) &&
		    (last == NULL || all.v[i]->head.made > last->head.made))
			last = all.v[i];
	return last != NULL &&
	       strings_has(&last->status.unnamed_by_mount, path);
}

/* The report that a volume is empty may be a minute old, so it does not count.
 * The user is asked in advance about a path that only a mount has declared,
 * except in a rollback. */
void
homes_demand_unnamed(struct work *k, struct task *t)
{
	const struct service *s = k->s;
	const bool is_rollback =
		s->update_status != NULL &&
		s->update_status->state >= UPDATE_ROLLBACK_STARTED;
	const struct strings *had;

	if (s->unnamed.count == 0 ||
	    !behavior_has(&s->spec.labels,
			  BEHAVIOR_REQUIRES_ANONYMOUS_VOLUMES) ||
	    t->spec_version != s->spec_version)
		return;
	had = earlier_paths(k);
	for (uint32_t i = 0; had != NULL && i < had->count; i++)
		if (strings_has(&s->unnamed, had->v[i]) &&
		    !unnamed_is_ephemeral(&s->spec.labels, had->v[i]) &&
		    unnamed_mount_at(t->spec.container, had->v[i]) == NULL &&
		    (is_rollback ||
		     !homes_is_by_mount(k->m->state, s, had->v[i])))
			strings_add(&t->needs_unnamed, object_arena(t),
				    had->v[i]);
}
