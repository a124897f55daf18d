/* task.c - lists and inspects tasks, and selects tasks for logs. */
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/manager/validate/validate.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/protocol/stack.h"
#include "core/model/status.h"

/* Replaces names by IDs in the values of key. On failure sets the reply. */
static bool
resolve(struct control *c, struct filters *f, const char *key,
	enum object_type type)
{
	struct strings *values = (struct strings *)filters_get(f, key);

	for (uint32_t i = 0; values && i < values->count; i++) {
		const struct object *o = control_find(c, type, values->v[i]);

		if (!o)
			return false;
		values->v[i] = o->id;
	}
	return true;
}

static bool
is_current(const struct control *c, const struct filters *f,
	   const struct task *t)
{
	const struct service *s;
	bool current;

	if (!filters_get(f, "_up-to-date"))
		return true;
	s = state_get(c->env->state, OBJECT_SERVICE, t->service_id);
	current = s && controllers_is_current(c->env->state, s, t);
	return filters_match(f, "_up-to-date", current ? "true" : "false") ||
	       filters_match(f, "_up-to-date", current ? "1" : "0");
}

/* The value is a state's name in any case, and must match exactly. */
static bool
desired_matches(const struct filters *f, const struct task *t)
{
	const struct strings *v = filters_get(f, "desired-state");

	for (uint32_t i = 0; v && i < v->count; i++)
		if (enum_from_name(&task_state_names, v->v[i]) ==
		    t->desired_state)
			return true;
	return !v;
}

static bool
desired_is_known(struct control *c, const struct filters *f)
{
	const struct strings *v = filters_get(f, "desired-state");

	for (uint32_t i = 0; v && i < v->count; i++) {
		if (enum_from_name(&task_state_names, v->v[i]) > 0)
			continue;
		control_error(c->ret, 400, "Invalid desired-state filter: '%s'",
			      v->v[i]);
		return false;
	}
	return true;
}

/* Tasks without a service are listed only on request: Docker's clients look for
 * the service of each. */
static bool
runtime_matches(const struct filters *f, const struct task *t)
{
	if (!str_empty(t->system))
		return filters_get(f, "runtime") &&
		       filters_match(f, "runtime", "system");
	if (!filters_get(f, "runtime"))
		return !t->spec.attachment && !t->standalone;
	return filters_match(f, "runtime",
			     str_or(t->spec.runtime, "container"));
}

static bool
matches(const struct control *c, const struct filters *f, const struct task *t)
{
	return filters_match(f, "service", t->service_id) &&
	       filters_match(f, "node", t->node_id) && desired_matches(f, t) &&
	       control_filter_prefix(f, "id", t->head.id) &&
	       filters_match_labels(f, "label", &t->service_labels) &&
	       runtime_matches(f, t) &&
	       (!filters_get(f, "name") ||
		control_filter_prefix(f, "name", task_name(t, c->a))) &&
	       is_current(c, f, t);
}

/* Returns the smallest list that contains all matches. */
static struct object_span
candidates(const struct control *c, const struct filters *f)
{
	const struct strings *services = filters_get(f, "service");
	const struct strings *nodes = filters_get(f, "node");
	struct task_span span;

	if (services && services->count == 1)
		span = state_tasks_of_service(c->env->state, services->v[0]);
	else if (nodes && nodes->count == 1)
		span = state_tasks_of_node(c->env->state, nodes->v[0]);
	else
		return state_all(c->env->state, OBJECT_TASK);
	return (struct object_span){ (const void *const *)span.v, span.count };
}

void
control_task_list(struct control *c)
{
	static const char *const allowed[] = { "id",	      "label",
					       "name",	      "node",
					       "service",     "desired-state",
					       "_up-to-date", "runtime",
					       NULL };
	const struct task *t;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f) || !desired_is_known(c, &f) ||
	    !resolve(c, &f, "service", OBJECT_SERVICE) ||
	    !resolve(c, &f, "node", OBJECT_NODE))
		return;
	control_list_begin(c, candidates(c, &f), &l);
	while ((t = control_list_each(&l)) != NULL) {
		struct task shown;

		if (!matches(c, &f, t))
			continue;
		shown = control_task_shown(c, t);
		/* A client that waits for a job counts its slots from 0. */
		if (filters_get(&f, "_up-to-date") && t->job_iteration &&
		    t->slot > 0)
			shown.slot--;
		control_list_put(&l, &task_type, &shown);
	}
	control_list_end(&l);
}

void
control_task_inspect(struct control *c)
{
	const struct task *t = control_find(c, OBJECT_TASK, c->r->target);
	struct task shown;

	if (!t)
		return;
	shown = control_task_shown(c, t);
	control_reply_object(c, &task_type, &shown);
}

/* ---- logs ---------------------------------------------------------------- */

static int
by_slot(const void *a, const void *b)
{
	const struct task *x = *(const struct task *const *)a;
	const struct task *y = *(const struct task *const *)b;

	if (x->slot != y->slot)
		return x->slot < y->slot ? -1 : 1;
	if (x->head.created_at != y->head.created_at)
		return x->head.created_at < y->head.created_at ? -1 : 1;
	return strcmp(x->head.id, y->head.id);
}

/* With follow, the stream also waits for tasks that have not started yet;
 * otherwise these have no logs to read. */
static bool
has_tty(const struct task_spec *t)
{
	return t->container && t->container->tty;
}

static void
select_service(const struct control *c, const struct service *s, bool follow,
	       struct arena *a, struct log_selection *ret)
{
	struct task_span span =
		state_tasks_of_service(c->env->state, s->head.id);

	ret->tasks = arena_array(a, span.count, sizeof(*ret->tasks));
	ret->service_id = s->head.id;
	ret->tty = has_tty(&s->spec.task);
	for (size_t i = 0; i < span.count; i++)
		if (follow || span.v[i]->status.state >= TASK_RUNNING ||
		    task_node_runs_it(span.v[i]))
			ret->tasks[ret->count++] = span.v[i];
	qsort(ret->tasks, ret->count, sizeof(*ret->tasks), by_slot);
}

static int
select_named(struct control *c, struct arena *a, struct log_selection *ret)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct err e;

	if (s) {
		select_service(c, s, c->r->params.follow, a, ret);
		if (c->r->params.removed)
			strings_add(&ret->past, a, s->spec.name);
		if (!c->r->params.earlier)
			ret->past_id = s->head.id;
		return 0;
	}
	if (c->ret->status != 404 || !c->r->params.removed ||
	    validate_name_in_stack(c->r->target, &e) < 0)
		return -1;
	c->ret->status = 0;
	strings_add(&ret->past, a, c->r->target);
	return 0;
}

bool
control_logs_include(const struct log_stack *s, const char *service,
		     const struct kvs *labels)
{
	return !s->is_system && str_eq(kvs_get(labels, STACK_LABEL), s->name) &&
	       (s->services.count == 0 || strings_has(&s->services, service));
}

/* A proxy begins its life as a successor, whose feature has a longer name. */
bool
control_logs_include_task(const struct log_stack *s, const struct task *t)
{
	return s->is_system ? str_starts(str_or(t->system, ""), s->name)
			    : !task_is_one_off(t) &&
				      control_logs_include(s, t->service_name,
							   &t->service_labels);
}

static int
select_tasks(struct control *c, struct arena *a, struct log_selection *ret)
{
	struct object_span tasks = state_all(c->env->state, OBJECT_TASK);

	ret->tasks = arena_array(a, tasks.count, sizeof(*ret->tasks));
	for (size_t i = 0; i < tasks.count; i++)
		if (control_logs_include_task(&ret->stack, tasks.v[i]))
			ret->tasks[ret->count++] = tasks.v[i];
	qsort(ret->tasks, ret->count, sizeof(*ret->tasks), by_slot);
	return 0;
}

/* ?services=shop_web,shop_db */
static int
read_services(struct control *c, struct arena *a, struct strings *ret)
{
	const struct strings *names = &c->r->params.services;
	struct err e;

	for (uint32_t i = 0; i < names->count; i++) {
		const char *name = arena_strdup(a, names->v[i]);

		if (validate_name_in_stack(name, &e) < 0) {
			control_error(c->ret, 400, "service \"%.80s\": %s",
				      name, e.msg);
			return -1;
		}
		*array_push(ret, a) = name;
	}
	return 0;
}

static int
select_stack(struct control *c, struct arena *a, struct log_selection *ret)
{
	struct strings names = { 0 };

	ret->stack.name = c->r->target;
	if (read_services(c, a, &ret->stack.services) < 0)
		return -1;
	state_each (struct service, s, c->env->state, OBJECT_SERVICE)
		if (control_logs_include(&ret->stack, s->spec.name,
					 &s->spec.labels))
			*array_push(&names, a) = s->spec.name;
	if (ret->stack.services.count > 0)
		names = ret->stack.services;
	if (names.count == 0) {
		control_error(c->ret, 404, "nothing found in stack: %s",
			      c->r->target);
		return -1;
	}
	if (c->r->params.removed)
		ret->past = names;
	return select_tasks(c, a, ret);
}

static int
select_proxies(struct control *c, struct arena *a, struct log_selection *ret)
{
	ret->stack = (struct log_stack){ PROXY_FEATURE, .is_system = true };
	return select_tasks(c, a, ret);
}

static int
select_logs(struct control *c, struct arena *a, struct log_selection *ret)
{
	const struct request *r = c->r;
	const struct task *t;

	if (!r->params.out && !r->params.err) {
		control_error(c->ret, 400,
			      "Bad parameters: you must choose at least one "
			      "stream");
		return -1;
	}
	if (r->op == OP_ROUTE_LOGS)
		return select_proxies(c, a, ret);
	if (r->op == OP_STACK_LOGS)
		return select_stack(c, a, ret);
	if (r->op == OP_SERVICE_LOGS)
		return select_named(c, a, ret);
	t = control_find(c, OBJECT_TASK, r->target);
	if (!t)
		return -1;
	ret->tasks = arena_array(a, 1, sizeof(*ret->tasks));
	ret->tasks[ret->count++] = t;
	ret->tty = has_tty(&t->spec);
	return 0;
}

int
control_logs(const struct control_env *env, const struct request *r,
	     struct arena *a, struct log_selection *ret_sel,
	     struct control_reply *ret)
{
	struct control c = { env, r, ret, a };

	check(op_row(r->op)->gathers_logs);
	*ret_sel = (struct log_selection){ 0 };
	return select_logs(&c, a, ret_sel);
}
