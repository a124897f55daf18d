/* points.c - see points.h: the feature's row. */
#include "core/point/points.h"

#include "core/api/volume/volume.h"
#include "core/api/problems/checklist.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/references.h"
#include "core/point/yield.h"

static void
step(struct controllers *m, struct plan *p)
{
	take_step(m, p);
	fill_step(m, p);
	due_points_step(m, p);
	yield_step(m, p);
	expiry_step(m, p);
}

/* Points and fills decide on the orders for volumes, too. */
static bool
changed(struct controllers *m, const struct change *c)
{
	if (c->type == OBJECT_POINT || c->type == OBJECT_FILL)
		m->homes.due = true;
	if (c->type == OBJECT_BACKUP_JOB) {
		const struct backup_job *j =
			(const struct backup_job *)(c->after ?: c->before);

		return j->delivery != NULL || j->awaits_room;
	}
	if (c->type != OBJECT_TASK)
		return false;
	state_each (struct fill, f, m->state, OBJECT_FILL)
		if (f->phase >= FILL_STOPPING && f->phase <= FILL_ARRIVING)
			return true;
	return false;
}

static void
orders(struct homes_view *v, struct addressed_orders *to)
{
	take_orders(v, to);
	fill_orders(v, to);
	aside_orders(v, to);
}

static void
forget(struct control *c, const struct content_owner *o)
{
	state_each (struct point, p, c->env->state, OBJECT_POINT) {
		struct point *to;

		if (!capture_has_old_data(&p->state, o))
			continue;
		to = object_clone(p);
		capture_forget(&to->state, o, object_arena(to));
		tx_put(&c->ret->tx, to, p->head.version.index);
	}
}

/* The points have data, as the volumes do. A return must not bring the stack
 * back. */
static void
note_removal(struct control *c, struct stack_answer *said)
{
	const struct points all = take_list(c->env->state, c->r->target, c->a);
	const struct fill *f = fill_of(c->env->state, c->r->target);
	struct fill *to;

	if (all.count > 0 && said->changes.count > 0)
		strings_add(
			&said->warnings, c->a,
			arena_printf(
				c->a,
				"Its restore points are kept, including their "
				"secrets: see \"swarm stack point ls %s\".",
				c->r->target));
	if (f == NULL || f->phase >= FILL_ARRIVING)
		return;
	to = object_clone(f);
	fill_fail(to, "the stack was removed");
	tx_put(&c->ret->tx, to, f->head.version.index);
}

static void
amend(struct control *c, struct stack_answer *said)
{
	const struct content_owner *leaked = capture_forgotten(c);

	if (leaked != NULL)
		forget(c, leaked);
	if (c->r->op == OP_STACK_REMOVE && said != NULL)
		note_removal(c, said);
	preview_amend(c, said);
	if (c->ret->status < 400)
		carry_amend(c, said);
	if (c->ret->status < 400)
		deploy_amend(c, said);
	if (c->ret->status < 400 && c->r->op == OP_STACK_DEPLOY)
		expiry_renew(c);
}

static uint64_t
last_entry(const struct state *s, const char *stack)
{
	uint64_t last = 0;

	state_each (struct point, p, s, OBJECT_POINT)
		if (str_eq(p->stack, stack))
			last = max_u64(last, p->entry);
	return last;
}

static void
list_references(struct reference_list *l, const void *object)
{
	const struct point *p = object;

	references_add_stack(l, p->stack, &p->state);
}

/* Either label is a decision, whatever its value. */
static bool
has_chosen_points(const struct state *state, const char *stack)
{
	const struct stack_settings s = data_settings(state, stack);

	return s.is_protected || s.point_on_deploy != NULL ||
	       s.point_schedule != NULL;
}

static bool
is_missing_points(const struct audit *au, struct unmet_item *ret)
{
	const struct volumes data = checklist_data(au);
	const struct state *state = au->env->state;
	struct strings stacks = { 0 };
	const char *service = NULL;

	for (uint32_t i = 0; i < data.count; i++) {
		const char *stack = claims_stack(au->homes, data.v[i]);

		if (stack == NULL || has_chosen_points(state, stack))
			continue;
		checklist_add(au, &stacks, stack);
		service = claims_current(au->homes, data.v[i])->spec.name;
	}
	ret->text = arena_printf(au->a,
				 "%s no automatic restore points: a rollback "
				 "cannot undo a bad migration",
				 checklist_subject(au, "stack", &stacks));
	ret->remedy = arena_printf(
		au->a,
		"swarm service update --label-add " LABEL_POINT_ON_DEPLOY
		"=true %s; to make it permanent, set this in the compose file: "
		"deploy.labels",
		stacks.count == 1 ? service : "SERVICE");
	return stacks.count > 0;
}

static const struct checklist_item checklist[] = {
	{ 90, "restore-points", is_missing_points },
	{ 0 },
};

const struct feature point_feature = {
	.name = "point",
	.size = sizeof(struct point_memory),
	.fini = freed_fini,
	.wakes = ON_VOLUMES | ON(POINT) | ON(FILL) | ON(SERVICE) | ON(ENTRY) |
		 ON(NODE),
	.changed = changed,
	.step = step,
	.uses_focus = true,
	.volume_orders = orders,
	.part = &commit_part,
	.handlers = point_handlers,
	.problems = point_problems,
	.promises = point_promises,
	.checklist = checklist,
	.assess = deploy_assess,
	.amend = amend,
	.find_point = data_find_point,
	.last_entry = last_entry,
	.complete_service = preview_complete,
	.holds_service = take_hold,
	.stops_service = fill_hold,
	.releases = ON(POINT) | ON(FILL),
	.references =
		&(const struct reference_source){ OBJECT_POINT, list_references,
						  .needs = NEED_ROLLBACK },
	.restore_drops = ON(FILL),
	.rehearsal_drops = ON(POINT),
};
