/*
 * anonymous.c - changes that end a task whose anonymous volumes contain data,
 * in a service whose next task starts with empty ones. The node keeps the data
 * for a week (exec/runner/kept_layer.h).
 */
#include "core/api/impact/impact_impl.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/controllers.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume/unnamed.h"

/* s is the service after the change, or the one that is removed. */
static struct strings
paths_at_risk(const struct assessment *w, const struct service *s,
	      const struct task *t)
{
	const struct strings *all = &t->status.unnamed_with_data;
	struct strings ret = { 0 };

	if (all->count == 0 || t->status.keeps_unnamed || s->job != NULL ||
	    behavior_has(&s->spec.labels, BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES) ||
	    !impact_is_at_work(w, t))
		return ret;
	for (uint32_t i = 0; i < all->count && i < UNNAMED_MAX; i++)
		if (!unnamed_is_ephemeral(&s->spec.labels,
					  str_or(all->v[i], "/")))
			*array_push(&ret, w->a) = str_or(all->v[i], "/");
	return ret;
}

static const char *
how_to_recover(const struct assessment *w, const struct service *s,
	       const struct task *t)
{
	const struct node_object *n =
		state_get(w->v.state, OBJECT_NODE, str_or(t->node_id, ""));

	return arena_printf(
		w->a, "%s: swarm service recover --task %.12s %s DIRECTORY",
		n != NULL && n->status.disk >= DISK_NEARLY_FULL
			? "the data is deleted, because its node's disk is "
			  "nearly full; to save it first"
			: "the data stays recoverable for a week",
		t->head.id, s->spec.name);
}

static void
add_removal(struct assessment *w, const struct service *s, const struct task *t,
	    const char *when)
{
	const struct strings paths = paths_at_risk(w, s, t);

	for (uint32_t i = 0; i < paths.count; i++)
		impact_add(w, IMPACT_REPORTED, s->spec.name,
			   "%s has data in an anonymous volume at %s; %s, %s",
			   s->spec.name, paths.v[i], when,
			   how_to_recover(w, s, t));
}

static void
add_replacement(struct assessment *w, const struct service *s,
		const struct task *t)
{
	const struct strings paths = paths_at_risk(w, s, t);

	for (uint32_t i = 0; i < paths.count; i++) {
		const char *path = paths.v[i];
		const struct mount *m =
			unnamed_mount_at(s->spec.task.container, path);

		if (m != NULL && !unnamed_is_data(m))
			impact_add(w, IMPACT_REPORTED, s->spec.name,
				   "the new mount of %s at %s does not get the "
				   "data of the anonymous volume there; %s",
				   s->spec.name, path, how_to_recover(w, s, t));
		else
			impact_add(
				w, IMPACT_REFUSED, s->spec.name,
				"the next task of %s starts without the data "
				"in its anonymous volume at %s (%s). Copy the "
				"data to a named volume and mount that, or if "
				"it is disposable, set the service "
				"label " LABEL_EPHEMERAL "=%s",
				s->spec.name, path, how_to_recover(w, s, t),
				shell_word_show(w->a, path));
	}
}

void
impact_on_anonymous_data(struct assessment *w, const void *before,
			 const void *after)
{
	const struct service *from = before, *to = after;
	struct task_span all = { 0 };

	if (from != NULL)
		all = state_tasks_of_service(w->v.state, from->head.id);
	w->is_binding = impact_is_own_update(w);
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->status.unnamed_with_data.count == 0)
			continue;
		if (to == NULL)
			add_removal(w, from, t, "after its removal");
		else if (controllers_replaces(w->v.state, to, t))
			add_replacement(w, to, t);
		else if (impact_shrinks(from, to))
			add_removal(w, to, t,
				    "if this change removes the task");
	}
}

void
impact_of_drain_on_anonymous_data(struct assessment *w, const void *before,
				  const void *after)
{
	const struct task_span all = impact_drained(w, before, after);

	for (size_t i = 0; i < all.count; i++) {
		const struct service *s =
			state_get(w->v.state, OBJECT_SERVICE,
				  str_or(all.v[i]->service_id, ""));

		if (s != NULL)
			add_replacement(w, s, all.v[i]);
	}
}
