/* layers.c - says how to recover the files that a change takes away with a
 * container; see core/protect/layers.h. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/manager/controllers.h"
#include "core/model/naming.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"

/* Returns whether an earlier container of the replica had about the same files
 * there. The program then creates them at each start, as with a cache. */
static bool
is_recreated(const struct assessment *w, const struct task *t,
	     const struct layer_dir *dir)
{
	const struct task_span all =
		state_tasks_of_slot(w->v.state, t->service_id, t->slot);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state > TASK_RUNNING &&
		    layer_has_similar(&all.v[i]->status.layer, dir))
			return true;
	return false;
}

static struct layer_sum
files_at_risk(const struct assessment *w, const struct service *s,
	      const struct task *t)
{
	struct task copy = *t;

	copy.status.layer = (struct layer_dirs){ 0 };
	for (uint32_t i = 0; i < t->status.layer.count; i++)
		if (!is_recreated(w, t, &t->status.layer.v[i]))
			*array_push(&copy.status.layer, w->a) =
				t->status.layer.v[i];
	return unnamed_unsaved_files(&copy, &s->spec.labels, w->a);
}

static void
add_task(struct assessment *w, const struct service *s, const struct task *t,
	 const char *when)
{
	const struct layer_sum sum = files_at_risk(w, s, t);

	if (s->job != NULL || !impact_is_at_work(w, t) || !layer_is_large(&sum))
		return;
	impact_add(
		w, IMPACT_REPORTED, s->spec.name,
		"%s has %s outside of volumes; %s, you can recover these files "
		"for a week: swarm service recover --task %.12s %s DIRECTORY",
		s->spec.name, layer_text(&sum, w->a), when, t->head.id,
		s->spec.name);
}

bool
impact_shrinks(const struct service *from, const struct service *to)
{
	return mode_of(&to->spec) == MODE_REPLICATED &&
	       mode_of(&from->spec) == MODE_REPLICATED &&
	       service_replicas(&to->spec) < service_replicas(&from->spec);
}

void
impact_on_layers(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	struct task_span all = { 0 };

	if (from != NULL)
		all = state_tasks_of_service(w->v.state, from->head.id);
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->status.layer.count == 0)
			continue;
		if (to == NULL)
			add_task(w, from, t, "after its removal");
		else if (controllers_replaces(w->v.state, to, t))
			add_task(w, to, t,
				 "after this change replaces the task");
		else if (impact_shrinks(from, to))
			add_task(w, to, t, "if this change removes the task");
	}
}

void
impact_of_drain_on_layers(struct assessment *w, const void *before,
			  const void *after)
{
	const struct task_span all = impact_drained(w, before, after);

	for (size_t i = 0; i < all.count; i++) {
		const struct service *s =
			state_get(w->v.state, OBJECT_SERVICE,
				  str_or(all.v[i]->service_id, ""));

		if (s != NULL)
			add_task(w, s, all.v[i], "after the drain");
	}
}
