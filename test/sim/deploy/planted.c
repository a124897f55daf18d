/*
 * planted.c - a deliberate bug for each rule of deploy.h; see
 * test/sim/planted.c. Always: each step of the controllers is checked.
 */
#include "core/manager/spec_change.h"
#include "core/manager/update/commands.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/policy.h"
#include "core/manager/update/revision.h"
#include "core/manager/update/standby.h"
#include "core/manager/verdict/regression.h"
#include "core/proxy/samples.h"
#include "test/idle_features.h"
#include "test/sim/sim.h"

WRAP(void, controllers_step, struct controllers *m, struct now now,
     struct tx *tx)
{
	const char *idle;

	__real_controllers_step(m, now, tx);
	deploy_check_step(planted_stepped(), m->state, tx);
	idle = tx->count == 0 ? idle_feature_with_work(m, now) : NULL;
	if (idle != NULL)
		world_fail(
			planted_stepped()->w,
			"waking: the feature %s has work, but asks for no step",
			idle);
}

WRAP(struct node_orders_list, controllers_volume_orders, struct controllers *m,
     struct now now, struct arena *a)
{
	const bool is_narrow = m->homes.orders_due &&
			       !m->homes.orders_focus.is_wide &&
			       m->homes.at_ms > now.mono_ms;
	const struct node_orders_list ret =
		__real_controllers_volume_orders(m, now, a);

	if (!is_narrow)
		return ret;
	for (uint32_t i = 0; i < ret.count; i++) {
		struct volume_orders *own = arena_alloc(a, sizeof(*own));

		model_copy(&volume_orders_type, ret.v[i].orders, a, own);
		ret.v[i].orders = own;
	}
	m->homes.orders_due = m->homes.orders_focus.is_wide = true;
	if (__real_controllers_volume_orders(m, now, a).count > 0)
		world_fail(planted_stepped()->w,
			   "waking: an order for volumes has changed outside "
			   "of the focus");
	return ret;
}

WRAP(void, focus_on_report, struct focus *f, const struct volume_report *before,
     const struct volume_report *after)
{
	if (planted_bug != BUG_NARROW_STEP)
		__real_focus_on_report(f, before, after);
}

WRAP(void, focus_join, struct focus *f, const struct focus *other)
{
	if (planted_bug != BUG_NARROW_ORDERS)
		__real_focus_join(f, other);
}

WRAP(bool, feature_changed, struct controllers *m, const struct change *c)
{
	return (planted_bug != BUG_SLEEPS || c->type != OBJECT_TASK) &&
	       __real_feature_changed(m, c);
}

WRAP(bool, standby_is_ready, const struct work *k, const struct slot *slot,
     const struct task *t)
{
	return planted_bug == BUG_NO_STANDBY
		       ? standby_waits(slot, t)
		       : __real_standby_is_ready(k, slot, t);
}

/* The updater then sees no turn that a task has taken earlier. */
WRAP(const struct task *, slot_newest_wanted, const struct slot *s)
{
	return planted_bug != BUG_NEW_TURNS ? __real_slot_newest_wanted(s)
					    : NULL;
}

WRAP(bool, fallback_is_due, struct work *k, const struct slot *slot,
     const struct task *old)
{
	return planted_bug != BUG_HEALS_BADLY &&
	       __real_fallback_is_due(k, slot, old);
}

WRAP(int, revision_earlier, const struct state *state, const struct service *s,
     struct arena *a, struct revision *ret, struct err *e)
{
	struct service without = *s;

	if (planted_bug == BUG_PREVIOUS && s->previous_spec != NULL)
		without.fallback = NULL;
	return __real_revision_earlier(state, &without, a, ret, e);
}

WRAP(bool, revision_needs_network, const struct state *state, const char *id)
{
	return planted_bug != BUG_LOST_NETWORK &&
	       __real_revision_needs_network(state, id);
}

WRAP(bool, controllers_is_current, const struct state *state,
     const struct service *s, const struct task *t)
{
	return __real_controllers_is_current(state, s, t) ||
	       (planted_bug == BUG_ANY_VERSION && s->fallback != NULL);
}

WRAP(struct service *, spec_change_next, const struct state *state,
     const struct service *from, const struct revision *to)
{
	struct revision next = *to;

	if (planted_bug == BUG_OLD_PIN)
		next.pin = from->pin;
	return __real_spec_change_next(state, from, &next);
}

/* For upgrade.c. The return to the new version would hide both bugs. */
WRAP(enum policy_action, policy_decide, struct policy_facts f)
{
	if (planted_bug == BUG_IMPATIENT || planted_bug == BUG_DOWNGRADES)
		f.has_data &= !f.is_rollback;
	if (planted_bug == BUG_IMPATIENT)
		f.has_data = f.others_are_starting = false;
	if (planted_bug == BUG_DOWNGRADES)
		f.has_upgraded_data = false;
	return __real_policy_decide(f);
}

/* For site.c. */
WRAP(struct regression, regression_of, const struct application_verdict *x,
     struct settling since, struct arena *a)
{
	struct application_verdict seen = *x;

	if (planted_bug == BUG_NO_SAMPLES)
		seen.failure = NULL;
	if (planted_bug == BUG_NO_WARM_UP && x->failure != NULL) {
		struct route_sample *f = arena_dup(a, x->failure, sizeof(*f));

		f->starts_promptly = true;
		f->is_held = false;
		seen.failure = f;
	}
	return __real_regression_of(&seen, since, a);
}

WRAP(struct user_commands, commands_in, const struct controllers *m,
     const char *stack, int64_t since_ns)
{
	return planted_bug != BUG_KILLS_COMMAND
		       ? __real_commands_in(m, stack, since_ns)
		       : (struct user_commands){ 0 };
}

WRAP(uint64_t, sample_due_ms, const struct proxy_backend *b,
     const struct task_sample *x)
{
	struct proxy_backend seen = *b;

	seen.history.is_changing |= planted_bug == BUG_POLLS;
	return __real_sample_due_ms(&seen, x);
}

/* For schedule.c. */
WRAP(void, history_take, struct service *s, int64_t from_s, int64_t to_s)
{
	__real_history_take(
		s, from_s,
		to_s - (planted_bug == BUG_DUE_TWICE && from_s < to_s));
}
