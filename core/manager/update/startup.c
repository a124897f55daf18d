/* startup.c - see startup.h. */
#include "core/manager/update/startup.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/homes/source.h"
#include "core/manager/update/policy.h"
#include "core/model/image/load.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack_entry.h"
#include "core/state/tags.h"

/* Without a health check, nothing tells when a program has finished starting.
 * A database may accept connections, and refuse queries for this long. */
#define WARM_UP_NS (30 * NS_PER_S)
#define STILL_STARTING INT64_MAX

/* ---- whether the policy applies ------------------------------------------ */

static const struct entry_member *
member_of(const struct stack_entry *e, const struct service *s)
{
	for (uint32_t i = 0; i < e->members.count; i++)
		if (str_eq(e->members.v[i].id, s->head.id))
			return &e->members.v[i];
	return NULL;
}

static bool
is_newer(const struct stack_entry *e, const struct stack_entry *other)
{
	return other == NULL || e->number > other->number;
}

/* A rollback follows the rules of the deployment before it. */
bool
startup_of(const struct state *state, const struct service *s, struct arena *a,
	   struct startup *ret)
{
	const char *stack = service_stack(s);
	const struct object_span all =
		state_all_named(state, OBJECT_ENTRY, stack);
	const struct stack_entry *last = NULL, *deployed = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		if (!str_eq(e->stack, stack) || e->kind == ENTRY_SCALE ||
		    (member_of(e, s) == NULL &&
		     !strings_has(&e->awaited, s->head.id)))
			continue;
		if (is_newer(e, last))
			last = e;
		if (e->kind == ENTRY_DEPLOY && is_newer(e, deployed))
			deployed = e;
	}
	if (last == NULL || member_of(last, s) == NULL ||
	    update_config_of(s)->failure_action == FAILURE_ROLLBACK)
		return false;
	if (!last->returns_to.set &&
	    (deployed == NULL || member_of(deployed, s) == NULL ||
	     !member_of(deployed, s)->rolls_back))
		return false;
	*ret = (struct startup){ state, s,
				 last->changed_at - POLICY_PATIENCE_NS, a };
	return true;
}

/* ---- services ------------------------------------------------------------ */

bool
startup_writes_data(const struct service *s, struct arena *a)
{
	const struct sources all = sources_of(s, &s->spec.task, a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].writes && !all.v[i].device &&
		    (all.v[i].may_tie || !all.v[i].folder))
			return true;
	return false;
}

bool
startup_has_data(const struct state *state, const char *stack, struct arena *a)
{
	tags_each (struct service, s, state, SERVICES_OF_STACK, stack)
		if (startup_writes_data(s, a))
			return true;
	return false;
}

bool
startup_depends_on(const struct state *state, const struct service *s,
		   const struct service *other, struct arena *a)
{
	struct strings found = depends_names(s, a);

	for (uint32_t i = 0; i < found.count; i++) {
		const struct service *next =
			state_named(state, OBJECT_SERVICE, found.v[i]);
		struct strings more;

		if (next == NULL)
			continue;
		if (str_eq(next->head.id, other->head.id))
			return true;
		more = depends_names(next, a);
		for (uint32_t k = 0; k < more.count; k++)
			if (!strings_has(&found, more.v[k]))
				*array_push(&found, a) = more.v[k];
	}
	return false;
}

bool
startup_shares_image(const struct service *s, const struct service *other)
{
	return str_eq(spec_image(&s->spec), spec_image(&other->spec)) ||
	       (s->pin != NULL && other->pin != NULL &&
		str_eq(s->pin->digest, other->pin->digest));
}

/* ---- tasks --------------------------------------------------------------- */

bool
startup_has_exited(const struct task *t)
{
	const struct container_status *c = t->status.container;

	return t->status.state == TASK_COMPLETE ||
	       (t->status.state == TASK_FAILED &&
		(t->running_at != 0 || (c != NULL && c->exit_code != 0)));
}

/* A worker never listens. So a task that counts as running is only expected to
 * listen if another task of its service has. Nodes do not watch the tasks of
 * every mode. */
bool
startup_is_silent(const struct state *state, const struct task *t)
{
	struct task_span all;

	if (t->status.listened_at != 0 || str_eq(t->status.health, "healthy"))
		return false;
	if (t->status.state != TASK_RUNNING)
		return t->status.state == TASK_STARTING;
	if (!behavior_has(&t->service_labels, BEHAVIOR_VERIFIES_ROUTES))
		return false;
	all = state_tasks_of_service(state, t->service_id);
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.listened_at != 0)
			return true;
	return false;
}

/* Another service of the stack, seen from the one that has exited. */
struct neighbor {
	const struct service *s;
	bool is_dependency;
	/* Most files do not declare all dependencies. But a service with the
	 * same image is rather another part of the same application. */
	bool may_be_needed;
};

/* Returns until when t was starting. Its node's clock may be ahead. */
static int64_t
starting_until(const struct startup *u, const struct neighbor *n,
	       const struct task *t)
{
	int64_t ready = t->running_at;

	if (t->status.state == TASK_COMPLETE && n->s->job != NULL)
		return t->status.applied_at;
	if (!task_is_wanted(t) || task_state_ended(t->status.state))
		return 0;
	if (t->status.state < TASK_STARTING)
		return n->may_be_needed ? STILL_STARTING
					: t->head.created_at + WARM_UP_NS;
	if (t->status.state == TASK_STARTING || n->s->job != NULL)
		return STILL_STARTING;
	if (n->may_be_needed && str_empty(t->status.health) &&
	    t->status.listened_at > ready)
		ready = t->status.listened_at;
	if (ready > t->status.applied_at)
		ready = t->status.applied_at;
	if (!n->may_be_needed || !str_empty(t->status.health))
		return ready;
	return ready + (startup_is_silent(u->state, t) ? POLICY_PATIENCE_NS
						       : WARM_UP_NS);
}

/* Two services that keep exiting must not excuse each other forever. So a
 * restarted task counts only if the exit before it has an excuse of its own: it
 * was the first one, or happened before excused_until. */
static bool
is_honest_attempt(const struct startup *u, const struct neighbor *n,
		  const struct task *t, int64_t excused_until)
{
	const struct task *before;

	if (!t->is_restart || n->is_dependency)
		return true;
	before = restart_predecessor(u->state, t);
	return before != NULL && (!before->is_restart ||
				  before->head.created_at <= excused_until);
}

static int64_t
neighbor_until(const struct startup *u, const struct neighbor *n,
	       int64_t excused_until)
{
	const struct task_span all =
		state_tasks_of_service(u->state, n->s->head.id);
	int64_t ret = 0;

	if (n->may_be_needed &&
	    update_why(n->s).reason == REASON_AWAITS_SERVICE)
		return STILL_STARTING;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		int64_t until;

		if (t->head.created_at < u->since ||
		    !controllers_is_current(u->state, n->s, t) ||
		    !is_honest_attempt(u, n, t, excused_until))
			continue;
		until = starting_until(u, n, t);
		ret = until > ret ? until : ret;
	}
	return ret;
}

struct last_start {
	const struct service *s; /* or NULL */
	int64_t until;
};

/* A service that depends on u->s is waiting for it, and not the reverse. */
static struct last_start
last_start(const struct startup *u, int64_t excused_until)
{
	struct last_start ret = { 0 };

	tags_each (struct service, s, u->state, SERVICES_OF_STACK,
		   service_stack(u->s)) {
		struct neighbor n = { .s = s };
		int64_t until;

		if (str_eq(s->head.id, u->s->head.id) || s->stopped_at != 0 ||
		    schedule_of(&s->spec, NULL) || update_is_paused(s) ||
		    startup_depends_on(u->state, s, u->s, u->a))
			continue;
		n.is_dependency = startup_depends_on(u->state, u->s, s, u->a);
		n.may_be_needed =
			n.is_dependency || !startup_shares_image(u->s, s);
		until = neighbor_until(u, &n, excused_until);
		if (until > ret.until)
			ret = (struct last_start){ s, until };
	}
	return ret;
}

const struct service *
startup_awaited(const struct startup *u, const struct task *t)
{
	const struct last_start last = last_start(u, last_start(u, 0).until);

	return t->head.created_at + t->restart_delay_ns <= last.until ? last.s
								      : NULL;
}

bool
startup_excuses_exit(const struct startup *u, const struct task *t)
{
	return startup_has_exited(t) &&
	       policy_decide((struct policy_facts){
		       SYMPTOM_EXITS, .has_exited_before = t->is_restart,
		       .others_are_starting =
			       startup_awaited(u, t) != NULL }) == POLICY_WAIT;
}
