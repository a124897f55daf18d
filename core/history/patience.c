/* patience.c - the exits and the slow starts that do not fail a deployment: see
 * core/manager/update/policy.h. */
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/history/verdict_impl.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/model/status.h"

#define RETRY_MONITOR_MAX_NS (60 * NS_PER_S)

/* ---- exits --------------------------------------------------------------- */

bool
patience_excuses(const struct subject *x, const struct task *k)
{
	return x->startup.s != NULL && x->view.outcome.given_up == 0 &&
	       startup_excuses_exit(&x->startup, k);
}

/* Returns the last task that has exited in this deployment, or NULL. */
static const struct task *
last_exit(const struct trial *t, const struct subject *x)
{
	const struct task *ret = NULL;

	for (uint32_t i = 0; i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (startup_has_exited(k) && !k->was_stopped &&
		    (k->status.state == TASK_FAILED ||
		     restart_condition_of(&k->spec) == RESTART_ANY) &&
		    k->status.applied_at >= t->e->changed_at &&
		    (ret == NULL || k->head.made > ret->head.made))
			ret = k;
	}
	return ret;
}

static bool
has_unreachable_task(const struct subject *x)
{
	for (uint32_t i = 0; i < x->tasks.count; i++)
		if (task_is_wanted(&x->tasks.v[i]) &&
		    task_is_unreachable(&x->tasks.v[i]))
			return true;
	return false;
}

/* After an excused exit, the next task must outlast the one that exited. */
void
patience_with_exits(struct trial *t, struct subject *x)
{
	const struct task *k = last_exit(t, x);
	const struct service *awaited;

	if (k == NULL || !patience_excuses(x, k) || has_unreachable_task(x))
		return;
	x->view.outcome.failure = x->view.outcome.old_failure = NULL;
	if (x->member.is_new && !x->view.is_job)
		x->view.monitor_ns += (int64_t)min_u64(
			(uint64_t)restart_ran_ns(k), RETRY_MONITOR_MAX_NS);
	awaited = startup_awaited(&x->startup, k);
	if (awaited != NULL && x->view.running < x->view.wanted &&
	    x->slow.task == NULL)
		x->slow = (struct slow_start){
			arena_printf(
				t->a,
				"has exited, and is restarted while %s may "
				"still be starting",
				awaited->spec.name),
			k
		};
	wake_in(t, SLOW_LOOK_MS);
}

/* ---- slow starts --------------------------------------------------------- */

bool
patience_has_data(struct trial *t)
{
	if (!t->has_data.set)
		t->has_data = (struct opt_u64){
			true, startup_has_data(t->env->state, t->e->stack, t->a)
		};
	return t->has_data.v != 0;
}

/* Returns a task of the deployment that runs but is not ready, or NULL. */
static const struct task *
find_starting(const struct trial *t, const struct subject *x)
{
	for (uint32_t i = 0; i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (task_is_wanted(k) && k->status.state == TASK_STARTING &&
		    !k->status.lost && !k->update_failed &&
		    k->head.created_at >= x->startup.since)
			return state_get(t->env->state, OBJECT_TASK,
					 k->head.id);
	}
	return NULL;
}

/* progress_judge() gives up on a starting task that has an error. */
static void
overlook_delays(struct trial *t, struct subject *x)
{
	x->tasks = verdict_tasks(t->env->state, x->s, t->a);
	for (uint32_t i = 0; i < x->tasks.count; i++)
		if (x->tasks.v[i].status.state == TASK_STARTING)
			task_status_explain(
				&x->tasks.v[i].status,
				(struct why){ REASON_OTHER, .text = "" }, t->a);
	progress_look(x->s, &x->tasks, t->a, &x->view);
}

static int64_t
patience_ns(const struct stack_entry *e)
{
	return e->timeout_ns > POLICY_PATIENCE_NS ? e->timeout_ns
						  : POLICY_PATIENCE_NS;
}

/* In a stack with data, the policy alone ends the wait for a start. */
void
patience_with_start(struct trial *t, struct subject *x, struct service_clock *c)
{
	const struct why held = update_why(x->s);
	const struct task *k =
		x->startup.s != NULL ? find_starting(t, x) : NULL;
	const char *overdue = held.reason == REASON_AWAITS_APPLICATION
				      ? held.text
			      : k != NULL ? str_or(k->status.err, NULL)
					  : NULL;
	char limit[TIME_TEXT_MAX];

	x->slow.text = overdue ?: x->slow.text;
	x->is_protected = x->startup.s != NULL &&
			  (k != NULL || overdue != NULL) &&
			  patience_has_data(t);
	c->slow_since = x->is_protected ? c->slow_since ?: mono_ns(t) : 0;
	if (!x->is_protected)
		return;
	overlook_delays(t, x);
	wake_in(t, SLOW_LOOK_MS);
	x->is_out_of_patience =
		policy_decide((struct policy_facts){
			SYMPTOM_NOT_READY, .is_overdue = overdue != NULL,
			.is_out_of_patience =
				mono_ns(t) - c->slow_since >= patience_ns(t->e),
			.has_data = true }) != POLICY_WAIT;
	if (!x->is_out_of_patience)
		return;
	duration_format(patience_ns(t->e), limit);
	x->crash = k;
	x->slow.text = arena_printf(t->a, "%s is not ready after %s: %s",
				    x->s->spec.name, limit, overdue);
}

const struct subject *
patience_protected(struct trial *t, const struct subject *failed)
{
	const struct subject *ret = NULL;

	for (uint32_t i = 0; i < t->all.count; i++) {
		const struct subject *x = &t->all.v[i];

		if (x->is_out_of_patience)
			return x;
		if (x->is_protected && x->member.is_new &&
		    x->condition != CONDITION_FAILED &&
		    !startup_depends_on(t->env->state, x->s, failed->s, t->a))
			ret = x;
	}
	return policy_decide((struct policy_facts){
		       SYMPTOM_FAILED, .others_are_starting = ret != NULL,
		       .has_data = patience_has_data(t) }) == POLICY_WAIT
		       ? ret
		       : NULL;
}
