/* values.c - the impact on an image's files that a volume hides, and on
 * replicas that were set by hand. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/image/load.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume/unnamed.h"
#include "core/model/text.h"

/* ---- files of an image --------------------------------------------------- */

static bool
is_within_a_mount(const struct container_spec *c, const struct mount *m)
{
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (&c->mounts.v[i] != m &&
		    path_is_within(m->target,
				   str_or(c->mounts.v[i].target, "")))
			return true;
	return false;
}

/* A mount such as /app/node_modules is there to let the image's files through.
 */
void
impact_on_unnamed(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;

	if (to == NULL ||
	    (from != NULL ? str_eq(service_digest(from), service_digest(to))
			  : !behavior_has(&to->spec.labels,
					  BEHAVIOR_REPORTS_OUTDATED_VOLUMES)))
		return;
	for (uint32_t i = 0; i < to->unnamed.count; i++) {
		const char *path = to->unnamed.v[i];
		const struct mount *m =
			unnamed_mount_at(to->spec.task.container, path);

		if (m != NULL && unnamed_is_data(m) &&
		    !unnamed_is_ephemeral(&to->spec.labels, path) &&
		    is_within_a_mount(to->spec.task.container, m))
			impact_add(w, IMPACT_REPORTED, to->spec.name,
				   "%s keeps its existing files at %s; to get "
				   "the files of the new image instead, "
				   "set " LABEL_EPHEMERAL
				   "=%s in deploy.labels and restart it",
				   to->spec.name, path, path);
	}
}

/* ---- replicas ------------------------------------------------------------ */

static bool
sets_replicas(const struct stack_entry *e, const struct service *s)
{
	for (uint32_t i = 0; i < e->changes.count; i++) {
		const struct stack_change *c = &e->changes.v[i];

		if (!str_eq(c->id, s->head.id))
			continue;
		for (uint32_t k = 0; k < c->fields.count; k++)
			if (str_ends(c->fields.v[k].path, ".Replicas"))
				return true;
		return c->action == STACK_CREATE && e->kind == ENTRY_DEPLOY;
	}
	return false;
}

static const struct stack_entry *
last_to_set_replicas(const struct state *state, const struct service *s,
		     uint64_t number_max)
{
	const struct object_span all =
		state_all_named(state, OBJECT_ENTRY, service_stack(s));
	const struct stack_entry *last = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		if ((last == NULL || e->number > last->number) &&
		    e->number <= number_max && sets_replicas(e, s))
			last = e;
	}
	return last;
}

/* Returns NULL if the history does not say where the number comes from. An
 * automatic rollback only restores the choice of an earlier entry. */
static const struct stack_entry *
origin_of_replicas(const struct state *state, const struct service *s)
{
	const struct stack_entry *e =
		last_to_set_replicas(state, s, UINT64_MAX);

	while (e != NULL && e->returns_to.set && e->returns_to.v < e->number)
		e = last_to_set_replicas(state, s, e->returns_to.v);
	return e;
}

/* A deployment is the usual way to start a service that was scaled to 0. */
void
impact_keep_replicas(const struct control *c, struct service_spec *to,
		     struct impacts *list)
{
	const struct service *from = state_named(c->env->state, OBJECT_SERVICE,
						 str_or(to->name, ""));
	const struct stack_entry *origin;

	if (from == NULL || *service_stack(from) == '\0' ||
	    mode_of(&from->spec) != MODE_REPLICATED ||
	    to->mode.replicated == NULL || to->mode.replicated->replicas.set ||
	    service_replicas(&from->spec) <= 1)
		return;
	origin = origin_of_replicas(c->env->state, from);
	if (origin != NULL && origin->kind == ENTRY_DEPLOY)
		return;
	to->mode.replicated->replicas = from->spec.mode.replicated->replicas;
	*array_add(list, c->a) = (struct impact){
		IMPACT_VALUE, IMPACT_REPORTED,
		arena_printf(c->a, "value:%s", to->name),
		arena_printf(c->a,
			     "%s keeps its %llu replicas, because the compose "
			     "file does not specify a number",
			     to->name, (unsigned long long)service_replicas(to))
	};
}

void
impact_on_replicas(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	const struct stack_entry *origin;

	if (from == NULL || to == NULL || !impact_is_from_file(w, from) ||
	    mode_of(&from->spec) != MODE_REPLICATED ||
	    mode_of(&to->spec) != MODE_REPLICATED ||
	    service_replicas(&from->spec) == service_replicas(&to->spec))
		return;
	/* Docker's "service scale" sends the same request as its deployment. */
	if (w->c->r->op != OP_STACK_DEPLOY &&
	    model_equal(&task_spec_type, &from->spec.task, &to->spec.task))
		return;
	origin = origin_of_replicas(w->v.state, from);
	if (origin != NULL &&
	    (origin->kind == ENTRY_SCALE ||
	     (origin->kind == ENTRY_CHANGE && w->c->r->op == OP_STACK_DEPLOY)))
		impact_add(w, IMPACT_REPORTED, from->spec.name,
			   "%s was scaled to %llu replicas by %s, and this "
			   "change resets it to %llu",
			   from->spec.name,
			   (unsigned long long)service_replicas(&from->spec),
			   origin->author,
			   (unsigned long long)service_replicas(&to->spec));
}
