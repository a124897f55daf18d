/*
 * volume.c - the volumes of a stack. Nodes create them, so they are only
 * checked here.
 */
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/foreign.h"
#include "core/manager/homes/together.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"

/* Compose refuses a missing volume. Docker's stacks create it, and their users
 * rely on that. */
static void
note_missing(struct stack_work *w, const char *name)
{
	const struct stack *s = w->want;

	if (s->services.count > 0 &&
	    behavior_has(&s->services.v[0].spec.labels,
			 BEHAVIOR_REQUIRES_EXTERNAL_VOLUMES))
		stack_problem(w, OBJECT_VOLUME, name, 404,
			      "it is declared as external, but no node has it: "
			      "fix the name, or create it with \"swarm volume "
			      "create %.255s\"",
			      name);
	else
		strings_add(&w->warnings, w->c->a,
			    arena_printf(w->c->a,
					 "volume %.255s is declared as "
					 "external, but no node has it, so it "
					 "will start empty: check its name",
					 name));
}

static void
add_place(struct stack_work *w, const struct stay *st)
{
	struct arena *a = w->c->a;
	struct stack_place p = { .service = arena_strdup(a, st->s->spec.name) };

	state_each (struct node_object, n, w->branch, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    n->spec.availability <= NODE_ACTIVE &&
		    stay_suits(st->spec, n))
			*array_push(&p.nodes, a) = arena_strdup(a, n->head.id);
	for (uint32_t i = 0; i < st->sources.count; i++)
		if (st->sources.v[i].folder && st->sources.v[i].may_tie)
			*array_push(&p.folders, a) =
				arena_strdup(a, st->sources.v[i].text);
	*array_push(&w->places, a) = p;
}

static void
check_docker(struct stack_work *w, struct homes_view *v,
	     const struct service *s)
{
	const struct stay st = { s, &s->spec.task, 1,
				 .sources = sources_of(s, &s->spec.task,
						       &v->arena) };
	const char *why = foreign_volumes_text(v, &st);

	if (w->c->r->params.from_docker)
		add_place(w, &st);
	else if (why != NULL)
		stack_problem(w, OBJECT_SERVICE, s->spec.name, 409, "%s", why);
}

static bool
has_same_ties(const struct service *old, const struct service *s)
{
	const struct container_spec *x = old->spec.task.container;
	const struct container_spec *y = s->spec.task.container;

	if (x == NULL || y == NULL || x->mounts.count != y->mounts.count ||
	    together_name(s) != NULL)
		return false;
	for (uint32_t i = 0; i < x->mounts.count; i++)
		if (!model_equal(&mount_type, &x->mounts.v[i], &y->mounts.v[i]))
			return false;
	return true;
}

/* A user who adds replicas expects them to spread over the hosts. */
static bool
becomes_replicated(const struct homes_view *v, const struct service *old,
		   const struct service *s)
{
	return state_count(v->state, OBJECT_NODE) > 1 &&
	       mode_of(&s->spec) == MODE_REPLICATED &&
	       service_replicas(&s->spec) > 1 &&
	       (old == NULL || service_replicas(&old->spec) <= 1);
}

/* The short form names a shared volume only once. A group by label is repeated,
 * because a later change may keep its members apart. A dry run lists only what
 * changes. */
static void
add_ties(struct stack_work *w, struct homes_view *v, const struct service *s)
{
	const struct params *p = &w->c->r->params;
	const struct service *old =
		state_named(w->c->env->state, OBJECT_SERVICE, s->spec.name);

	if (becomes_replicated(v, old, s) ||
	    (!p->shared_ties &&
	     !(p->dry_run && old != NULL && has_same_ties(old, s))))
		control_ties(v, s, w->c->a, &w->ties);
	else if (p->shared_ties && (together_name(s) != NULL || old == NULL))
		control_shared_ties(v, s, w->c->a, &w->ties);
}

void
stack_volumes(struct stack_work *w)
{
	const struct stack *s = w->want;
	struct homes_view v;

	for (uint32_t i = 0; i < s->external_volumes.count; i++) {
		const char *name = str_or(s->external_volumes.v[i], "");

		if (strstr(name, "{{") == NULL &&
		    !w->c->r->params.from_docker &&
		    !control_volume_may_exist(w->c->env, name))
			note_missing(w, name);
	}
	control_view(&w->env, &v);
	for (uint32_t i = 0; i < s->services.count; i++) {
		const char *name = str_or(s->services.v[i].spec.name, "");
		const struct service *it =
			state_named(v.state, OBJECT_SERVICE, name);

		if (it != NULL) {
			check_docker(w, &v, it);
			control_warn_of_data(&v, it, w->c->a, &w->warnings);
		}
		if (homes_user(&v, name) != NULL)
			add_ties(w, &v, homes_user(&v, name)->s);
		else if (together_name(it) != NULL)
			add_ties(w, &v, it);
	}
	homes_view_end(&v, NULL);
}
