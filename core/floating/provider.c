/*
 * provider.c - moves an address that a provider routes, using the user's hook.
 * A failed hook may still have moved the address, so the hook is rerun until it
 * succeeds, if necessary for the node that had the address.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/floating/floating.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/system/hook.h"
#include "core/manager/system/system.h"
#include "core/model/naming.h"

#define TRIES 3		/* for one node, before the next one gets its turn */
#define DOUBLINGS_MAX 6 /* of the pause, which begins with a second */

static void
note_failure(struct plan *p, struct floating *f, const char *why)
{
	f->failure = arena_strdup(&p->arena, why);
	f->failed_at = p->now.wall_ns;
	if (++f->failures >= TRIES)
		f->move_to = NULL;
}

void
provider_take_outcome(struct controllers *m, struct plan *p, struct floating *f)
{
	const char *why = hook_outcome(m, p, f->task_id);

	if (why == NULL)
		return;
	if (*why != '\0') {
		note_failure(p, f, why);
	} else {
		f->holder = f->assigns_to;
		f->failure = NULL;
		f->failures = 0;
		if (str_eq(f->move_to, f->holder))
			f->move_to = NULL;
	}
	f->assigns_to = NULL;
}

static int
fitness_of(const struct floating *f, const char *node_id)
{
	const struct floating_candidate *c = floating_candidate(f, node_id);

	return c != NULL ? c->status.fitness : FITNESS_UNABLE;
}

/* Returns the ID of the node that should have the address, or NULL. */
static const char *
choose(const struct floating *f, struct arena *a)
{
	const int has = fitness_of(f, f->holder);
	const int best = floating_count_ready(f) > 0 ? FITNESS_READY
						     : FITNESS_LAST_RESORT;
	struct strings ids = { 0 };

	if (!str_empty(f->move_to))
		return f->move_to;
	if (has == best || has == FITNESS_STARTING)
		return f->holder;
	for (uint32_t i = 0; i < f->candidates.count; i++)
		if (f->candidates.v[i].status.fitness == best)
			*array_push(&ids, a) = f->candidates.v[i].node_id;
	return ids.count > 0 ? ids.v[f->failures / TRIES % ids.count] : NULL;
}

/* "server-id" becomes SWARM_LABEL_SERVER_ID. */
static const char *
label_variable(const struct kv *label, struct arena *a)
{
	char *name = arena_strdup(a, str_or(label->key, ""));

	for (char *c = name; *c != '\0'; c++)
		if (*c >= 'a' && *c <= 'z')
			*c = (char)(*c - 'a' + 'A');
		else if ((*c < 'A' || *c > 'Z') && (*c < '0' || *c > '9'))
			*c = '_';
	return arena_printf(a, "SWARM_LABEL_%s=%s", name,
			    str_or(label->value, ""));
}

static void
start(struct plan *p, struct floating *f, const struct node_object *n)
{
	struct hook_call call = { FLOATING_FEATURE, f->spec.hook,
				  .args = f->spec.ips };
	const struct kv facts[] = {
		{ "ADDRESS_NAME", f->spec.name },
		{ "NODE_ID", n->head.id },
		{ "NODE_HOSTNAME", node_name(n) },
		{ "NODE_ADDR", str_or(n->status.addr, "") },
	};
	const struct task *last =
		state_get(p->m->state, OBJECT_TASK, str_or(f->task_id, ""));
	struct arena *a = &p->arena;
	struct err e;

	if (last != NULL && task_state_ended(last->status.state))
		plan_desire(p, plan_track(p, last), TASK_REMOVE);
	for (size_t i = 0; i < ARRAY_LEN(facts); i++)
		*array_push(&call.env, a) = arena_printf(
			a, "SWARM_%s=%s", facts[i].key, facts[i].value);
	for (uint32_t i = 0; i < n->spec.labels.count; i++)
		*array_push(&call.env, a) =
			label_variable(&n->spec.labels.v[i], a);
	if (hook_start(p, &call, &f->task_id, &e) < 0)
		note_failure(p, f, e.msg);
	else
		f->assigns_to = n->head.id;
}

static bool
pauses(struct plan *p, const struct floating *f)
{
	const int64_t pause_ns = NS_PER_S
				 << min_u64(f->failures - 1, DOUBLINGS_MAX);

	if (f->failures == 0 ||
	    llabs(p->now.wall_ns - f->failed_at) >= pause_ns)
		return false;
	plan_wake_at(p, f->failed_at + pause_ns);
	return true;
}

void
provider_assign(struct controllers *m, struct plan *p, struct floating *f)
{
	const char *to;

	if (fitness_of(f, f->move_to) == FITNESS_UNABLE)
		f->move_to = NULL;
	to = choose(f, &p->arena);
	if (to == NULL || pauses(p, f))
		return;
	if (!str_eq(to, f->holder) || !str_empty(f->move_to) ||
	    !str_empty(f->failure))
		start(p, f, state_get(m->state, OBJECT_NODE, to));
}

bool
provider_sweep(struct plan *p, struct strings *kept, bool hook_runs)
{
	const struct task_span all = state_tasks_of_service(p->m->state, "");
	bool in_doubt = false;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const bool has_ended = task_state_ended(t->status.state);

		if (!str_eq(t->system, FLOATING_FEATURE) ||
		    strings_has(kept, t->head.id) ||
		    (has_ended && t->desired_state != TASK_SHUTDOWN))
			continue;
		if (has_ended && !hook_runs) {
			in_doubt = true;
			continue;
		}
		plan_desire(p, plan_track(p, t), TASK_SHUTDOWN);
		*array_push(kept, &p->arena) = t->head.id;
	}
	system_sweep(p, FLOATING_FEATURE, kept);
	return in_doubt;
}
