/* changing.c - names the stacks whose routes the proxies watch during an update
 * (route_watch.h), and those whose routes they sample (samples.h). */
#include <stdlib.h>

#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"
#include "core/state/tags.h"

#define RECENT_NS (5 * NS_PER_S)

void
changing_fini(void *controller)
{
	arena_fini(&((struct proxy_controller *)controller)->arena);
}

/* A job's runs are routine. */
bool
changing_is_news(const struct task *before, const struct task *after)
{
	return before != NULL && after != NULL &&
	       !str_empty(after->service_id) && after->job_iteration == NULL &&
	       after->status.state >= TASK_RUNNING &&
	       after->status.applied_at != before->status.applied_at;
}

/* A suspended program still accepts connections, so only a sample can tell. */
static bool
is_suspended(const struct state *s, const struct task *t)
{
	const struct node_object *n =
		state_get(s, OBJECT_NODE, str_or(t->node_id, ""));

	return n != NULL && task_is_wanted(t) &&
	       checks_fail_for(n, PROBLEM_TASK_STOPPED, t->head.id);
}

/* A site may depend on any service of its stack. */
static bool
is_changing(struct plan *p, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(p->m->state, s->head.id);
	bool ret = update_is_active(s);

	for (size_t i = 0; i < all.count && s->job == NULL; i++) {
		const struct task_status *x = &all.v[i]->status;

		ret |= is_suspended(p->m->state, all.v[i]);
		if (x->state < TASK_RUNNING ||
		    llabs(p->now.wall_ns - x->applied_at) >= RECENT_NS)
			continue;
		plan_wake_at(p, x->applied_at + RECENT_NS);
		ret = true;
	}
	return ret;
}

static void
add_stack(struct plan *p, const char *name, struct proxy_watches *to)
{
	struct changing_stack x = { .name = name };
	bool changes = false;

	tags_each (struct service, s, p->m->state, SERVICES_OF_STACK, name) {
		changes |= is_changing(p, s);
		x.version = max_u64(x.version, s->spec_version + 1);
		if (verify_applies(s))
			strings_add(&to->stacks, &p->arena, name);
	}
	if (changes)
		*array_push(&to->changing, &p->arena) = x;
}

/* No other service can break its site, and its new tasks are sampled anyway. */
static void
add_lone_service(struct plan *p, const struct service *s,
		 struct proxy_watches *to)
{
	const struct task_span all =
		state_tasks_of_service(p->m->state, s->head.id);
	bool has_suspended_task = false;

	for (size_t i = 0; i < all.count; i++)
		has_suspended_task |= is_suspended(p->m->state, all.v[i]);
	if (has_suspended_task)
		*array_push(&to->changing, &p->arena) = (struct changing_stack){
			s->spec.name, s->spec_version + 1, .is_service = true
		};
}

void
changing_step(struct controllers *m, struct plan *p)
{
	struct proxy_controller *c = feature_state(m, &proxy_feature);
	owned(map_fini) struct map seen = { 0 };
	struct proxy_watches next = { 0 };

	state_each (struct service, s, m->state, OBJECT_SERVICE) {
		if (state_cluster(m->state)->proxy == NULL ||
		    routes_of(s->spec.endpoint).count == 0)
			continue;
		if (str_empty(service_stack(s)))
			add_lone_service(p, s, &next);
		else if (map_put(&seen, service_stack(s), c) == NULL)
			add_stack(p, service_stack(s), &next);
	}
	if (model_equal(&proxy_watches_type, &next, &c->watches))
		return;
	arena_fini(&c->arena);
	model_copy(&proxy_watches_type, &next, &c->arena, &c->watches);
	m->has_new_orders = true;
}
