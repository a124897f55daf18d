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

static bool
may_keep(const struct service *s)
{
	return s->job == NULL &&
	       behavior_has(&s->spec.labels, BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES);
}

static bool
keeps(const struct task *t, const char *path)
{
	return t->status.keeps_unnamed && unnamed_may_last(t) &&
	       str_starts(str_or(path, ""), "/") &&
	       strings_has(&t->status.unnamed, path) &&
	       !unnamed_is_ephemeral(&t->service_labels, path);
}

const struct volume_object *
homes_unnamed_of(struct homes_view *v, const struct task *t, const char *path)
{
	struct expand_names names = { t->service_id, t->service_name,
				      .task_slot = t->node_id };

	if (!keeps(t, path))
		return NULL;
	if (t->slot != 0)
		names.task_slot = arena_printf(&v->arena, "%llu",
					       (unsigned long long)t->slot);
	return homes_at(v, unnamed_name(&names, path, &v->arena), t->node_id);
}

/* Records the volume's origin, so that the service gets it back after "swarm
 * down". */
static void
note_origin(struct work *k, const struct task *t, const char *path)
{
	const struct volume_object *o = homes_unnamed_of(&k->p->homes, t, path);
	struct volume_object *to;

	if (o == NULL || !str_empty(o->unnamed_of) || plan_is_full(k->p))
		return;
	to = homes_edit(&k->p->homes, o);
	to->unnamed_of = arena_strdup(object_arena(to), t->service_id);
	to->unnamed_at = arena_strdup(object_arena(to), path);
}

/* A task waits until its volumes are adopted. If the service's labels have
 * changed meanwhile, that never happens, so another task takes its place. */
static void
add_paths(struct work *k, const struct task *t, struct strings *to)
{
	for (uint32_t i = 0; i < t->status.unnamed.count; i++) {
		const char *path = t->status.unnamed.v[i];

		if (!keeps(t, path))
			continue;
		if (behavior_has(&k->s->spec.labels,
				 BEHAVIOR_RECALLS_ANONYMOUS_VOLUMES))
			note_origin(k, t, path);
		if (may_keep(k->s) &&
		    !unnamed_is_ephemeral(&k->s->spec.labels, path)) {
			if (to->count < 2 * UNNAMED_MAX) /* of two versions */
				strings_add(to, &k->p->arena, path);
		} else if (t->status.state == TASK_READY && !t->follows_data &&
			   !plan_track(k->p, t)->deleted) {
			plan_edit(k->p, plan_track(k->p, t))->follows_data =
				true;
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

/* The report that a volume is empty may be a minute old, so it does not count.
 */
void
homes_demand_unnamed(struct work *k, struct task *t)
{
	const struct service *s = k->s;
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
		    unnamed_mount_at(t->spec.container, had->v[i]) == NULL)
			strings_add(&t->needs_unnamed, object_arena(t),
				    had->v[i]);
}
