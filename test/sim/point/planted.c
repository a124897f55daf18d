/* planted.c - deliberate bugs for the rules of point.h; see ../planted.c. */
#include "core/point/points.h"
#include "test/sim/point/point.h"

WRAP(void, rollback_to_state, struct control *c, const struct stack_state *to)
{
	const struct stack_state now =
		capture_stack(c->env->state, c->r->target, c->a);

	__real_rollback_to_state(c, planted_bug == BUG_DATA_ALONE ? &now : to);
}

WRAP(void, fill_switch, struct homes_view *v, const struct fill *f)
{
	struct fill *to = homes_edit(v, f);

	if (planted_bug == BUG_SPECS_ALONE)
		to->phase = FILL_ARRIVING;
	else
		__real_fill_switch(v, f);
}

WRAP(void, due_points_step, struct controllers *m, struct plan *p)
{
	const struct points all = take_list(m->state, POINT_STACK, &p->arena);

	if (planted_bug == BUG_ANY_POINT_GOES && all.count > 2)
		take_delete(&p->homes, all.v[0]);
	__real_due_points_step(m, p);
}

WRAP(bool, carry_delays, const struct state *s, const struct point *p,
     struct snapshot_request *w)
{
	return planted_bug != BUG_EARLY_CARRY && __real_carry_delays(s, p, w);
}
