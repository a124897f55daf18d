/* run.c - makes a one-off task from a service of a stack; see
 * core/protocol/one_off.h. */
#include "core/api/isolation.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/depends.h"
#include "core/manager/feature.h"
#include "core/manager/homes/source.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/node.h"
#include "core/manager/update/revision.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/protocol/one_off.h"
#include "core/api/rights/rights.h"
#include "core/api/rights/tags.h"

/* A task that is wanted may start at any moment. */
static bool
is_active(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (task_occupies_node(all.v[i]) ||
		    (task_is_wanted(all.v[i]) &&
		     all.v[i]->status.state != TASK_COMPLETE))
			return true;
	return false;
}

/* Returns false after a reply if the service's own program would run twice on
 * the same data. */
static bool
doubles_no_writer(struct control *c, const struct service *s)
{
	const struct sources all = sources_of(NULL, &s->spec.task, c->a);

	for (uint32_t i = 0; i < all.count; i++) {
		if (!all.v[i].writes || all.v[i].device ||
		    (all.v[i].folder && !all.v[i].may_tie) ||
		    !is_active(c->env->state, s))
			continue;
		control_error(c->ret, 409,
			      "service %s writes to %s, and running its "
			      "default command would start a second writer: "
			      "specify a command, or stop the service first",
			      s->spec.name, stay_word(all.v[i].text, c->a));
		return false;
	}
	return true;
}

/* Returns false after a reply if the service's own tasks would have to wait,
 * as for a restore point or for its data. */
static bool
is_released(struct control *c, const struct service *s)
{
	const struct why *why = NULL;

	feature_each (f, stops_service)
		why = why ?: (*f)->stops_service(c->env->state, s, c->a);
	feature_each (f, holds_service)
		why = why ?: (*f)->holds_service(c->env->state, s, c->a);
	if (why != NULL)
		control_error(c->ret, 409,
			      "service %s is %s; try again when that is done",
			      s->spec.name, why->text);
	return why == NULL;
}

/* The task has no slot, and gets the volumes of the first one. */
static void
name_mounts(struct control *c, const struct service *s,
	    struct container_spec *to)
{
	const struct node_object any = { .head.id = "{{.Node.ID}}",
					 .description.hostname =
						 "{{.Node.Hostname}}" };

	for (uint32_t i = 0; i < to->mounts.count; i++) {
		struct mount *m = &to->mounts.v[i];
		const struct source src = { .text = m->source };

		if (!str_empty(m->source))
			m->source = source_name(
				&src, s,
				mode_is_per_node(mode_of(&s->spec)) ? 0 : 1,
				&any, c->a);
	}
}

static struct strings
stopped_needs(struct control *c, const struct service *s)
{
	const struct strings names = depends_names(s, c->a);
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < names.count; i++) {
		const struct service *it =
			state_named(c->env->state, OBJECT_SERVICE, names.v[i]);

		if (it != NULL && it->stopped_at != 0 && it->job == NULL)
			strings_add(&ret, c->a, control_stopped_text(it, c->a));
	}
	return ret;
}

static void
warn_of_later_load(const struct control *c, const struct service *s,
		   struct strings *to)
{
	const struct load_record *l =
		tags_meant(c->env, spec_image(&s->spec), &s->spec);

	if (l != NULL && service_digest(s) != NULL &&
	    !load_has_digest(l, service_digest(s)))
		strings_add(to, c->a,
			    arena_printf(c->a,
					 "This runs the deployed image of %s, "
					 "not the newer upload of %s.",
					 s->spec.name, l->name));
}

/* Gives spec the task template of the client's files. A user may run only what
 * it may deploy. Returns false after a reply. */
static bool
take_template(struct control *c, const struct service *s,
	      const struct task_spec *task, struct service_spec *spec)
{
	const bool follows_tag = c->r->params.follow_tag;
	struct service *to;
	bool is_allowed;

	spec->task = *task;
	if (!control_service_complete(c, NULL, spec))
		return false;
	if (follows_tag)
		stack_take_load(c, spec);
	to = object_clone(s);
	model_copy(&task_spec_type, &spec->task, object_arena(to),
		   &to->spec.task);
	tx_put(&c->ret->tx, to, s->head.version.index);
	is_allowed = rights_allow_change(c);
	tx_fini(&c->ret->tx);
	c->ret->tx = (struct tx){ 0 };
	return is_allowed;
}

void
control_stack_run(struct control *c)
{
	const struct service *s =
		stack_service_named(c, str_or(c->r->params.service, ""));
	struct service_spec spec;
	struct strings warnings;
	struct one_off o;
	struct err e;

	if (s == NULL || !control_body(c, &one_off_type, &o) ||
	    !is_released(c, s))
		return;
	if (o.command.count == 0 && o.entrypoint.count == 0 &&
	    !doubles_no_writer(c, s))
		return;
	model_copy(&service_spec_type, &s->spec, c->a, &spec);
	if (o.task != NULL && !take_template(c, s, o.task, &spec))
		return;
	one_off_apply(&o, spec.task.container, c->a);
	if (isolation_complete(c, &spec, &e) < 0) { /* for its own variables */
		control_error(c->ret, 400, "%s", e.msg);
		return;
	}
	name_mounts(c, s, spec.task.container);
	warnings = stopped_needs(c, s);
	if (o.task == NULL)
		warn_of_later_load(c, s, &warnings);
	if (o.task == NULL && revision_returns_to_fallback(s))
		strings_add(
			&warnings, c->a,
			arena_printf(
				c->a,
				"This runs the newest version of %s, which has "
				"not been deployed successfully yet; its "
				"replicas may be running an earlier one.",
				s->spec.name));
	control_one_off_add(c, &spec,
			    str_eq(spec_image(&spec), spec_image(&s->spec))
				    ? revision_pinned(c->env->state, s).pin
				    : NULL,
			    &warnings);
}
