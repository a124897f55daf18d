/* values.c - the impact on values that a deployment loses without its user's
 * knowledge: those of variables, and replicas that were set by hand. */
#include <string.h>

#include "core/api/impact/impact_impl.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/image/load.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume/unnamed.h"
#include "core/model/text.h"

/* ---- variables ----------------------------------------------------------- */

/* Returns the names of the container's variables that become empty. */
static struct name_list
emptied_in(const struct container_spec *from, const struct container_spec *to,
	   struct arena *a)
{
	struct name_list ret = { 0 };

	for (uint32_t i = 0; i < to->env.count; i++) {
		const char *row = str_or(to->env.v[i], "");
		const size_t len = strcspn(row, "=");

		if (row[len] != '=' || row[len + 1] != '\0')
			continue;
		for (uint32_t k = 0; k < from->env.count; k++)
			if (str_starts(str_or(from->env.v[k], ""), row) &&
			    !str_eq(from->env.v[k], row))
				name_list_add(&ret, a,
					      arena_strndup(a, row, len));
	}
	return ret;
}

static bool
has_rows(const struct variables *v, const struct variable *file)
{
	return file + 1 < v->all.v + v->all.count &&
	       str_eq(file[1].file, file->file);
}

/* Only its user knows whether it was meant for one deployment. */
static void
add_unset(struct assessment *w, const struct service *s, const char *name)
{
	impact_add(w,
		   behavior_has(&s->spec.labels, BEHAVIOR_REFUSES_RISKS)
			   ? IMPACT_REFUSED
			   : IMPACT_REPORTED,
		   name,
		   "variable %s is no longer set, so stack %s would lose its "
		   "value; to keep the deployed value, add --keep-variable %s",
		   name, service_stack(s), name);
}

static void
compare_variables(struct assessment *w, const struct service *s,
		  const struct variables *kept, const struct variables *now)
{
	struct name_list emptied = { 0 }; /* variables and env files */

	for (uint32_t i = 0; i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *was =
			variables_find(kept, x->file, x->name);

		if (was == NULL || x->is_dropped)
			continue;
		if (str_empty(x->name)) {
			if (has_rows(kept, was) && !has_rows(now, x))
				name_list_add(&emptied, w->a, x->file);
		} else if (str_empty(x->value) && !str_empty(was->value)) {
			if (x->is_unset)
				add_unset(w, s, x->name);
			else
				name_list_add(&emptied, w->a, x->name);
		}
	}
	if (emptied.count > 0)
		impact_add(w, IMPACT_REFUSED, s->spec.name,
			   "%s may lose a value: set %s, which was not empty "
			   "at the last deployment",
			   s->spec.name, name_list_text(&emptied, w->a));
}

static bool
has_unset(const struct variables *v)
{
	for (uint32_t i = 0; v != NULL && i < v->all.count; i++)
		if (v->all.v[i].is_unset)
			return true;
	return false;
}

/* Docker's client does not send its variables. Without them, an empty value may
 * as well be literal. */
void
impact_on_values(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	const struct variables *now = w->c->ret->variables;
	const struct stack_entry *last;
	struct name_list names;

	if (from == NULL || to == NULL || !impact_is_from_file(w, from))
		return;
	last = impact_last_entry(w->v.state, service_stack(from));
	if (now != NULL && last != NULL && last->variables != NULL) {
		compare_variables(w, from, last->variables, now);
		return;
	}
	names = emptied_in(from->spec.task.container, to->spec.task.container,
			   w->a);
	if (names.count > 0)
		impact_add(w, has_unset(now) ? IMPACT_REFUSED : IMPACT_REPORTED,
			   from->spec.name,
			   "%s would lose the value of %s; if that is not "
			   "intended, set the variables that its compose file "
			   "uses",
			   from->spec.name, name_list_text(&names, w->a));
}

static bool
is_blank(const struct content *c)
{
	for (size_t i = 0; c != NULL && i < c->data.len; i++)
		if (memchr(" \t\r\n", c->data.p[i], 4) == NULL)
			return false;
	return true;
}

/* As after "echo $PASSWORD >password.txt" without that variable. */
void
impact_on_secret(struct assessment *w, const void *before, const void *after)
{
	const struct content *c = after;
	const struct content_owner *o;

	if (before != NULL || w->c->r->op != OP_STACK_DEPLOY || !is_blank(c))
		return;
	o = state_get(w->v.state, OBJECT_SECRET, str_or(c->owner, ""));
	if (o != NULL && !is_blank(state_get(w->v.state, OBJECT_CONTENT,
					     str_or(o->content, ""))))
		impact_add(w, IMPACT_REFUSED, o->spec.name,
			   "secret %s would lose its value, because the new "
			   "value is only whitespace",
			   o->spec.name);
}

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
