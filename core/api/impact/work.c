/* work.c - the impact on work under way: migrations and other jobs, one-off
 * tasks, and rollbacks with data. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/manager/depends.h"
#include "core/manager/homes/jobs.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/state/tags.h"

#define STEP_MAX_NS (24 * 3600 * NS_PER_S)

bool
impact_is_at_work(const struct assessment *w, const struct task *t)
{
	return task_is_wanted(t) && t->desired_state >= TASK_RUNNING &&
	       t->status.state >= TASK_ASSIGNED &&
	       !task_state_ended(t->status.state) &&
	       !state_task_is_lost(w->v.state, t) &&
	       (t->status.state >= TASK_STARTING || str_empty(t->status.err));
}

bool
impact_ends_tasks(const struct assessment *w, const struct service *from,
		  const struct service *to)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, from->head.id);
	bool ends_all = to == NULL || to->stopped_at != 0;

	if (to != NULL && from->job != NULL && to->job != NULL) {
		if (!ends_all &&
		    from->job->iteration.index == to->job->iteration.index)
			return false;
		ends_all = true;
	} else if (to != NULL && mode_of(&to->spec) == MODE_REPLICATED) {
		ends_all |= service_replicas(&to->spec) == 0;
	}
	for (size_t i = 0; i < all.count; i++)
		if (impact_is_at_work(w, all.v[i]) &&
		    (ends_all ||
		     controllers_replaces(w->v.state, to, all.v[i])))
			return true;
	return false;
}

/* A removal deliberately includes everything that it names. Outside of stacks,
 * an update is Docker's way to rerun a job. */
static enum impact_verdict
verdict_for(const struct assessment *w, const struct service *s)
{
	return impact_is_removal(w) || *service_stack(s) == '\0'
		       ? IMPACT_REPORTED
		       : IMPACT_WAITS;
}

static bool
depends_on(struct assessment *w, const struct service *s, const char *name)
{
	struct strings all = depends_names(s, w->a);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *x =
			state_named(w->v.state, OBJECT_SERVICE, all.v[i]);
		const struct strings more = x != NULL ? depends_names(x, w->a)
						      : (struct strings){ 0 };

		for (uint32_t k = 0; k < more.count; k++)
			strings_add(&all, w->a, more.v[k]);
	}
	return strings_has(&all, name);
}

/* A job may need the services that it depends on, directly or not, and each
 * service of its stack that writes to a volume. */
static bool
needs(struct assessment *w, const struct service *s,
      const struct service *other)
{
	struct sources all;

	if (s == NULL || s == other ||
	    !str_eq(service_stack(s), service_stack(other)))
		return false;
	all = sources_of(other, &other->spec.task, w->a);
	for (uint32_t i = 0; other->job == NULL && i < all.count; i++)
		if (all.v[i].writes && all.v[i].may_tie)
			return true;
	return depends_on(w, s, other->spec.name);
}

/* A step that has run for a day is a server after all. */
static bool
is_job(struct assessment *w, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, s->head.id);

	for (size_t i = 0; s->is_step && i < all.count; i++)
		if (impact_is_at_work(w, all.v[i]) &&
		    w->v.now.wall_ns - all.v[i]->head.created_at < STEP_MAX_NS)
			return true;
	return s->job != NULL || depends_is_awaited(w->v.state, s, w->a);
}

/* The task's service may not be deployed, as when it is in a profile. */
static bool
one_off_needs(struct assessment *w, const struct task *t,
	      const struct service *other)
{
	const struct service undeployed = { .spec.labels = t->service_labels };

	return needs(w,
		     state_named(w->v.state, OBJECT_SERVICE, t->service_name)
			     ?: &undeployed,
		     other);
}

/* A shell on a terminal may stay open for days, so no change waits for it. */
static void
add_one_offs(struct assessment *w, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(w->v.state, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (!task_is_one_off(t) || !impact_is_at_work(w, t))
			continue;
		if (w->c->r->op == OP_STACK_REMOVE) {
			if (str_eq(t->service_name, s->spec.name))
				impact_add(
					w, IMPACT_REPORTED, t->name,
					"the one-off task %s is still running, "
					"and this change would stop it",
					t->name);
		} else if (t->status.state == TASK_RUNNING &&
			   one_off_needs(w, t, s)) {
			impact_add(w,
				   t->spec.container->tty ? IMPACT_REPORTED
							  : verdict_for(w, s),
				   t->name,
				   "the one-off task %s is still running, and "
				   "this change would interrupt %s, which it "
				   "may need",
				   t->name, s->spec.name);
		}
	}
}

void
impact_on_runs(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = before;
	const char *stack;

	if (s == NULL || w->c->r->op == OP_SERVICE_RUN ||
	    !impact_ends_tasks(w, s, after))
		return;
	if (is_job(w, s))
		impact_add(w, verdict_for(w, s), s->spec.name,
			   "the job %s is still running, and this change would "
			   "stop it",
			   s->spec.name);
	stack = service_stack(s);
	if (*stack == '\0')
		return;
	add_one_offs(w, s);
	if (w->c->r->op == OP_STACK_REMOVE)
		return;
	tags_each (struct service, job, w->v.state, SERVICES_OF_STACK, stack)
		if (needs(w, job, s) && impact_ends_tasks(w, job, NULL) &&
		    is_job(w, job))
			impact_add(
				w, verdict_for(w, job), job->spec.name,
				"the job %s is still running, and this change "
				"would interrupt %s, which it may need",
				job->spec.name, s->spec.name);
}

/* Long-running services can also have this restart policy. */
void
impact_on_undeclared(struct assessment *w, const void *before,
		     const void *after)
{
	const struct service *s = before;

	if (s != NULL && after != NULL && *service_stack(s) != '\0' &&
	    restart_condition_of(&s->spec.task) == RESTART_NONE &&
	    s->endpoint.ports.count + routes_of(s->spec.endpoint).count == 0 &&
	    !container_has_check(s->spec.task.container) &&
	    impact_ends_tasks(w, s, after) && !is_job(w, s))
		impact_add(w, IMPACT_REPORTED, s->spec.name,
			   "%s is still running, and this change would stop "
			   "it; if it is a job, declare it as one so that "
			   "changes wait for it: see swarm-changes(7)",
			   s->spec.name);
}

struct task_span
impact_drained(const struct assessment *w, const struct node_object *from,
	       const struct node_object *to)
{
	if (from == NULL || to == NULL ||
	    from->spec.availability == NODE_DRAIN ||
	    to->spec.availability != NODE_DRAIN)
		return (struct task_span){ 0 };
	return state_tasks_of_node(w->v.state, from->head.id);
}

void
impact_of_drain(struct assessment *w, const void *before, const void *after)
{
	const struct task_span all = impact_drained(w, before, after);

	for (size_t i = 0; i < all.count; i++) {
		const struct service *s =
			state_get(w->v.state, OBJECT_SERVICE,
				  str_or(all.v[i]->service_id, ""));

		if (s == NULL || !impact_is_at_work(w, all.v[i]))
			continue;
		w->is_binding =
			behavior_has(&s->spec.labels, BEHAVIOR_REFUSES_RISKS);
		impact_on_runs(w, s, NULL);
	}
}

/* A one-off task never waits for a dependency that has failed: it may be meant
 * to debug that. */
void
impact_of_early_run(struct assessment *w, const void *before, const void *after)
{
	const struct task *t = after;
	const struct service *s =
		before == NULL && task_is_one_off(t)
			? state_named(w->v.state, OBJECT_SERVICE,
				      t->service_name)
			: NULL;
	const struct why *why =
		s != NULL ? depends_wait(w->v.state, s, w->a) : NULL;
	const struct why *coming =
		s != NULL && behavior_has(&s->spec.labels,
					  BEHAVIOR_RUN_AWAITS_DEPENDENCIES)
			? depends_wait_if_coming(w->v.state, s, w->a)
			: NULL;

	if (coming != NULL)
		impact_add(w, IMPACT_WAITS, s->spec.name, "this task is %s",
			   coming->text);
	else if (why != NULL)
		impact_add(w, IMPACT_REPORTED, s->spec.name,
			   "this task starts now, although %s is still %s",
			   s->spec.name, why->text);
}

/* Returns the stack in which the change deploys or runs something, or NULL. */
static const char *
stack_at_work(enum op op, const struct object *o)
{
	const struct task *t = (const void *)o;

	if (o->type == OBJECT_TASK)
		return o->made == 0 && task_is_one_off(t)
			       ? kvs_get(&t->service_labels, STACK_LABEL)
			       : NULL;
	return op_row(op)->takes_specs || op == OP_STACK_ROLLBACK
		       ? str_or(service_stack((const void *)o), NULL)
		       : NULL;
}

/* The rollback would undo the change, or wait for it. */
void
impact_on_rollback(struct assessment *w, const void *before, const void *after)
{
	const struct object *o = after;
	const char *stack = o != NULL ? stack_at_work(w->c->r->op, o) : NULL;
	struct err e;

	(void)before;
	if (stack != NULL && state_count(w->v.state, OBJECT_FILL) > 0 &&
	    jobs_check(&w->v, jobs_on_stack(&w->v, stack),
		       o->type == OBJECT_TASK ? JOB_ONE_OFF : JOB_DEPLOY,
		       &e) < 0)
		impact_add(w, IMPACT_FORBIDDEN, stack, "%s", e.msg);
}
