/* record.c - reads from a request's transaction how it changes stacks, and adds
 * the corresponding entries. */
#include <stdlib.h>

#include "core/api/impact/impact.h"
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/manager/job.h"
#include "core/manager/update/revision.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"

/* Docker's client asks a registry between two services. */
#define JOIN_NS (30 * NS_PER_S)
#define CHANGES_MAX 200 /* of an entry; more are only counted */
#define FIELDS_MAX 30	/* of a change */
#define ANSWER_BYTES (TX_BYTES_MAX / 4)

/* An object before and after a transaction. Either version may be NULL. */
struct step {
	const struct object *from, *to;
};

/* One stack that the request changes. */
struct recording {
	struct control *c;
	struct edits *edits;
	const char *stack;
	struct stack_answer *said; /* NULL: no request for this stack */
	LIST_OF(struct step) steps;
	struct entries all;
};

/* ---- the steps of a transaction ------------------------------------------ */

static bool
is_part_of_stacks(enum object_type type)
{
	return type == OBJECT_SERVICE || type == OBJECT_NETWORK ||
	       type == OBJECT_SECRET || type == OBJECT_CONFIG;
}

static struct step
step_of(const struct state *s, const struct tx_op *op)
{
	const struct object *to = op->object;
	const struct network *n = op->object;
	const struct object *from =
		state_get(s, op->type, to != NULL ? to->id : op->id);

	if (to != NULL && op->type == OBJECT_NETWORK && n->leaving)
		to = NULL;
	return (struct step){ from, to };
}

static const struct object *
object_of(struct step x)
{
	return x.to != NULL ? x.to : x.from;
}

static bool
is_update_of_service(struct step x)
{
	return x.from != NULL && x.to != NULL && x.to->type == OBJECT_SERVICE;
}

/* A rebalance, or another run of a job, changes no specification. */
static bool
changes_spec(struct step x)
{
	const struct service *from = (const void *)x.from;
	const struct service *to = (const void *)x.to;

	if (is_update_of_service(x))
		return !model_equal(&service_spec_type, &from->spec,
				    &to->spec) ||
		       !image_pin_agrees(from->pin, to->pin);
	return x.from == NULL || x.to == NULL ||
	       !model_equal(object_table(x.to->type), x.from, x.to);
}

static bool
only_scales(struct step x)
{
	const struct service *from = (const void *)x.from;
	const struct service *to = (const void *)x.to;
	struct service_spec scaled;

	if (!is_update_of_service(x) || !image_pin_agrees(from->pin, to->pin))
		return false;
	scaled = from->spec;
	scaled.mode = to->spec.mode;
	return model_equal(&service_spec_type, &scaled, &to->spec);
}

/* Returns whether tasks that an earlier entry waits for are given up. */
static bool
overtakes(struct step x)
{
	const struct service *from = (const void *)x.from;
	const struct service *to = (const void *)x.to;
	struct revision was, is;

	if (!is_update_of_service(x))
		return x.to == NULL;
	was = revision_of(from);
	is = revision_of(to);
	return !revision_same_tasks(&was, &is) ||
	       (mode_of(&to->spec) == MODE_REPLICATED &&
		service_replicas(&to->spec) < service_replicas(&from->spec));
}

/* With other data, that is a change even if the specifications stay. */
static bool
restarts_all(const struct control *c)
{
	return c->r->op == OP_STACK_RESTORE;
}

static bool
is_automatic_rollback(const struct control *c)
{
	return c->env->record != NULL && c->env->record->request == NULL;
}

static enum entry_kind
kind_of(const struct recording *r)
{
	if (r->said != NULL)
		return r->c->r->op == OP_STACK_DEPLOY ? ENTRY_DEPLOY
						      : ENTRY_ROLLBACK;
	for (uint32_t i = 0; i < r->steps.count; i++)
		if (!only_scales(r->steps.v[i]))
			return ENTRY_CHANGE;
	return ENTRY_SCALE;
}

static uint32_t
count_members(const struct state *s, const char *stack, enum object_type type)
{
	uint32_t count = 0;

	state_each (struct object, o, s, type)
		count += str_eq(stack_of(o), stack);
	return count;
}

/* Returns whether the stack has no object before the request, or after it. */
static bool
is_empty(const struct recording *r, bool afterwards)
{
	int64_t count = 0;

	for (int type = OBJECT_CLUSTER; type < OBJECT_TYPE_COUNT; type++)
		if (is_part_of_stacks(type))
			count +=
				count_members(r->c->env->state, r->stack, type);
	for (uint32_t i = 0; afterwards && i < r->steps.count; i++)
		count += str_eq(stack_of(r->steps.v[i].to), r->stack) -
			 str_eq(stack_of(r->steps.v[i].from), r->stack);
	return count <= 0;
}

/* ---- the list of changes ------------------------------------------------- */

static struct stack_change
change_of(const struct state *s, struct step x, struct arena *a)
{
	const struct object *o = object_of(x);
	struct stack_change c = { object_type_name(o->type), object_name(o, a),
				  o->id, .action = STACK_UPDATE };
	struct diff d = { 0 };

	if (x.from == NULL || x.to == NULL)
		c.action = x.to != NULL ? STACK_CREATE : STACK_REMOVE;
	else if (o->type == OBJECT_SERVICE)
		diff_records(&service_spec_type,
			     &((const struct service *)x.from)->spec,
			     &((const struct service *)x.to)->spec, a, &d);
	if (is_update_of_service(x))
		c.tasks = controllers_outdated(s, (const void *)x.to, a,
					       &c.replaced);
	c.fields.v = d.v;
	c.fields.count = d.count;
	return c;
}

/* The service may be new. */
static bool
is_stopped(const struct recording *r, const char *id)
{
	const struct service *s =
		state_get(r->c->env->state, OBJECT_SERVICE, id);

	for (uint32_t i = 0; i < r->steps.count; i++)
		if (r->steps.v[i].to != NULL &&
		    r->steps.v[i].to->type == OBJECT_SERVICE &&
		    str_eq(r->steps.v[i].to->id, id))
			s = (const void *)r->steps.v[i].to;
	return s != NULL && s->stopped_at != 0;
}

static void
add_change(const struct recording *r, struct stack_entry *e,
	   struct stack_change c)
{
	struct arena *a = object_arena(e);

	if (str_eq(c.type, "service") && c.action != STACK_REMOVE &&
	    (c.action != STACK_UNCHANGED || restarts_all(r->c)) &&
	    !is_stopped(r, c.id))
		strings_add(&e->awaited, a, arena_strdup(a, c.id));
	if (c.action == STACK_UNCHANGED)
		return;
	if (e->changes.count == CHANGES_MAX) {
		e->more++;
		return;
	}
	model_copy(&stack_change_type, &c, a, array_add(&e->changes, a));
	if (c.fields.count <= FIELDS_MAX)
		return;
	e->changes.v[e->changes.count - 1].fields.count = FIELDS_MAX;
	e->changes.v[e->changes.count - 1].fields.v[FIELDS_MAX - 1] =
		(struct stack_field){ "...", NULL,
				      arena_printf(a, "%u more fields",
						   c.fields.count - FIELDS_MAX +
							   1) };
}

static bool
has_stopped_service(const struct recording *r)
{
	state_each (struct service, s, r->c->env->state, OBJECT_SERVICE)
		if (s->stopped_at != 0 && str_eq(stack_of(&s->head), r->stack))
			return true;
	return false;
}

/* If a request affects several stacks, its impacts may concern a different
 * stack. */
static void
add_impacts(const struct recording *r, struct stack_entry *e)
{
	struct impacts all = { 0 };

	if (r->said != NULL)
		all = r->said->impacts;
	else if (r->c->r->op == OP_SERVICE_UPDATE ||
		 r->c->r->op == OP_SERVICE_CREATE)
		impact_of(r->c, &all);
	for (uint32_t i = 0; i < all.count && e->impacts.count < CHANGES_MAX;
	     i++)
		model_copy(&impact_type, &all.v[i], object_arena(e),
			   array_add(&e->impacts, object_arena(e)));
}

static int64_t
timeout_of(const struct request *q)
{
	return (int64_t)min_u64(q->params.queue_timeout_ns.v, INT64_MAX);
}

static void
add_changes(const struct recording *r, struct stack_entry *e)
{
	e->result = ENTRY_RUNNING;
	e->ended_at = 0;
	e->changed_at = r->c->env->now.wall_ns;
	e->timeout_ns = timeout_of(r->c->r);
	for (uint32_t i = 0; r->said != NULL && i < r->said->changes.count; i++)
		add_change(r, e, r->said->changes.v[i]);
	for (uint32_t i = 0; r->said == NULL && i < r->steps.count; i++)
		add_change(r, e,
			   change_of(r->c->env->state, r->steps.v[i], r->c->a));
	add_impacts(r, e);
	if (r->said != NULL) {
		members_record(r->c, r->said, e);
		r->said->record = arena_strdup(r->c->a, e->head.id);
	}
	if (e->awaited.count > 0 || e->members.count > 0 ||
	    has_stopped_service(r))
		return;
	e->result = ENTRY_SUCCEEDED;
	e->ended_at = e->changed_at;
}

/* ---- entries ------------------------------------------------------------- */

static bool
has_changed(const struct stack_entry *e, const struct object *o)
{
	for (uint32_t i = 0; i < e->changes.count; i++)
		if (str_eq(e->changes.v[i].id, o->id))
			return true;
	return strings_has(&e->awaited, o->id);
}

/* Docker's client deploys a stack object by object. */
static bool
joins(const struct recording *r, const struct stack_entry *e)
{
	const struct control *c = r->c;

	if (r->said != NULL ||
	    (e->kind != ENTRY_CHANGE && e->kind != ENTRY_SCALE))
		return false;
	for (uint32_t i = 0; i < r->steps.count; i++)
		if (has_changed(e, object_of(r->steps.v[i])))
			return false;
	return e->result != ENTRY_FAILED && e->result != ENTRY_OVERTAKEN &&
	       e->caller == c->r->caller && e->caller != 0 &&
	       str_eq(e->author, history_author(c)) &&
	       llabs(c->env->now.wall_ns - e->changed_at) < JOIN_NS;
}

static struct stack_entry *
new_entry(struct recording *r, uint64_t number, enum entry_kind kind)
{
	char id[ID_LEN + 1];
	struct stack_entry *e;

	history_id(r->stack, number, 0, id);
	e = edits_new(r->edits, OBJECT_ENTRY, id);
	e->stack = arena_strdup(object_arena(e), r->stack);
	e->number = number;
	e->kind = kind;
	e->result = ENTRY_SUCCEEDED;
	return e;
}

static bool
has_room_for(const struct tx *tx, const struct stack_state *state)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	tx_pack(tx, &packed);
	model_pack(&stack_state_type, state, &packed);
	return packed.len + 2 * ANSWER_BYTES <= TX_BYTES_MAX;
}

static void
close_entry(const struct recording *r, struct stack_entry *e)
{
	const struct state *s = r->c->env->state;
	const struct stack_state now = capture_stack(s, r->stack, r->c->a);

	e->variables = NULL;
	e->was_settled = capture_is_settled(s, &now);
	if (has_room_for(&r->c->ret->tx, &now))
		e->state = model_dup(&stack_state_type, &now, object_arena(e));
}

/* The leader's verdict comes a while after the last update has completed. */
static bool
has_completed(const struct state *state, const struct stack_entry *e)
{
	for (uint32_t i = 0; i < e->awaited.count; i++) {
		const struct service *s =
			state_get(state, OBJECT_SERVICE, e->awaited.v[i]);

		if (s == NULL ||
		    (s->job != NULL ? !job_is_complete(state, s)
				    : s->update_status == NULL ||
					      s->update_status->state !=
						      UPDATE_COMPLETED))
			return false;
	}
	return true;
}

static void
overtake(const struct recording *r, const struct stack_entry *e,
	 const struct stack_entry *by)
{
	for (uint32_t i = 0; i < r->steps.count; i++) {
		const struct object *o = object_of(r->steps.v[i]);
		struct stack_entry *to;

		if (!strings_has(&e->awaited, o->id) ||
		    !overtakes(r->steps.v[i]))
			continue;
		to = edits_change(r->edits, e);
		to->ended_at = r->c->env->now.wall_ns;
		to->result = has_completed(r->c->env->state, e)
				     ? ENTRY_SUCCEEDED
				     : ENTRY_OVERTAKEN;
		if (to->result == ENTRY_SUCCEEDED)
			return;
		to->why = arena_printf(
			object_arena(to),
			"%s was changed again by %s, in revision %llu",
			object_name(o, r->c->a), by->author,
			(unsigned long long)by->number);
		return;
	}
}

/* A stack that was removed continues its numbering after the highest number
 * that features still refer to. */
static uint64_t
first_number(const struct recording *r)
{
	uint64_t last = 0;

	feature_each (f, last_entry)
		last = max_u64(last,
			       (*f)->last_entry(r->c->env->state, r->stack));
	return last + 1;
}

/* A value whose source is absent stays stored until a user gives it up, even if
 * none of the deployed services uses it. */
static const struct variables *
with_absent(const struct control *c, const struct variables *kept)
{
	const struct strings *accepted = &c->r->params.accept;
	struct variables *ret =
		model_dup(&variables_type, c->ret->variables, c->a);

	for (uint32_t i = 0; i < ret->all.count; i++) {
		struct variable *x = &ret->all.v[i];
		const struct variable *was =
			variables_find(kept, x->file, x->name);

		if (variables_lose_source(was, x) &&
		    !strings_has(accepted, "value") &&
		    !strings_has(accepted,
				 arena_printf(c->a, "value:%s", x->name)))
			*x = *was;
	}
	return ret;
}

/* Returns NULL if they are unknown. Other files may deploy to the same stack,
 * so a deployment forgets variables only if it prunes. */
static const struct variables *
variables_after(const struct recording *r)
{
	const struct control *c = r->c;
	const struct variables *kept;

	if (r->said == NULL || c->ret->variables == NULL)
		return r->all.count > 0 ? r->all.v[r->all.count - 1]->variables
					: NULL;
	if (c->r->op != OP_STACK_DEPLOY)
		return variables_merge(NULL, c->ret->variables, c->a);
	kept = impact_stored_variables(c);
	return variables_merge(c->r->params.prune ? NULL : kept,
			       with_absent(c, kept), c->a);
}

static void
put_variables(struct stack_entry *e, const struct variables *v)
{
	e->variables = v != NULL
			       ? model_dup(&variables_type, v, object_arena(e))
			       : NULL;
}

/* For a request that changes no specification, and so creates no entry. */
static void
record_variables(struct recording r)
{
	static const struct variables none;
	const struct stack_entry *last;

	r.all = history_entries(r.c->env->state, r.c->r->target, r.c->a);
	last = r.all.count > 0 ? r.all.v[r.all.count - 1] : NULL;
	if (last != NULL &&
	    !model_equal(&variables_type, last->variables ?: &none,
			 variables_after(&r)))
		put_variables(edits_change(r.edits, last), variables_after(&r));
}

/* A pending entry stays the record of its request. */
static struct stack_entry *
next_entry(struct recording *r, uint64_t number)
{
	const struct stack_entry *origin =
		r->said != NULL ? r->c->env->record : NULL;
	struct stack_entry *e;

	if (origin != NULL && origin->request != NULL) {
		e = edits_change(r->edits, origin);
		e->request = NULL;
		e->number = number;
		return e;
	}
	e = new_entry(r, number, kind_of(r));
	e->author = arena_strdup(object_arena(e), history_author(r->c));
	e->caller = r->c->r->caller;
	e->asked_at = origin != NULL ? origin->asked_at : impact_asked_at(r->c);
	e->returns_to.set = origin != NULL;
	if (origin != NULL)
		(void)edits_change(r->edits, origin); /* see recovery.c */
	return e;
}

/* Records a stack that is older than its history. A concurrent restore point
 * must conflict with this change: see anchor_of() in core/point/take.c. */
static struct stack_entry *
found_entry(struct recording *r)
{
	const struct tx *tx = &r->c->ret->tx;
	bool writes_cluster = false;

	for (size_t i = 0; i < tx->count; i++)
		writes_cluster |= tx->ops[i].type == OBJECT_CLUSTER;
	if (!writes_cluster)
		(void)edits_change(r->edits, state_cluster(r->c->env->state));
	return new_entry(r, 1, ENTRY_FOUND);
}

static struct stack_entry *
begin_entry(struct recording *r)
{
	const struct request *q = r->c->r;
	struct stack_entry *last = NULL, *e;

	if (r->all.count > 0)
		last = edits_change(r->edits, r->all.v[r->all.count - 1]);
	else if (!is_empty(r, false))
		last = found_entry(r);
	if (last != NULL)
		close_entry(r, last);
	e = next_entry(r, last != NULL ? last->number + 1 : first_number(r));
	put_variables(e, variables_after(r));
	if (r->said != NULL)
		e->message = arena_strdup(object_arena(e), q->params.message);
	retention_apply(r->edits, r->all, r->c->a);
	return e;
}

/* The record of the removal stays for a while: see judge.c. */
static void
delete_history(const struct recording *r)
{
	const struct entries others =
		history_unnumbered(r->c->env->state, r->stack, r->c->a);

	for (uint32_t i = 0; i < r->all.count; i++)
		edits_delete(r->edits, r->all.v[i]);
	for (uint32_t i = 0; i < others.count; i++)
		if (others.v[i] != r->c->env->record)
			edits_delete(r->edits, others.v[i]);
}

/* Returns the entry's number; 0 if the stack is gone, and its history too. */
static uint64_t
record(struct recording *r)
{
	const struct state *s = r->c->env->state;
	struct stack_entry *e;

	r->all = history_entries(s, r->stack, r->c->a);
	if (is_empty(r, true)) {
		removal_keep(r->c, r->edits, r->stack);
		delete_history(r);
		return 0;
	}
	if (kind_of(r) != ENTRY_SCALE)
		queue_supersede(r->c, r->edits, r->stack, r->said);
	if (r->all.count > 0 && joins(r, r->all.v[r->all.count - 1])) {
		e = edits_change(r->edits, r->all.v[r->all.count - 1]);
		e->kind = kind_of(r) == ENTRY_SCALE ? e->kind : ENTRY_CHANGE;
	} else {
		e = begin_entry(r);
	}
	for (uint32_t i = 0; i < r->all.count; i++)
		if (r->all.v[i]->result == ENTRY_RUNNING &&
		    r->all.v[i]->number != e->number)
			overtake(r, r->all.v[i], e);
	add_changes(r, e);
	return e->number;
}

/* ---- a request ----------------------------------------------------------- */

struct recordings {
	struct recording *v;
	uint32_t count;
};

static void
add_step(struct recordings *all, struct recording like, struct step x)
{
	uint32_t at = 0;

	if (like.stack == NULL)
		return;
	if (!str_eq(like.stack, like.c->r->target))
		like.said = NULL;
	/* A deployment that only retries failed tasks also gets an entry. */
	if (like.said == NULL && !changes_spec(x))
		return;
	while (at < all->count && !str_eq(all->v[at].stack, like.stack))
		at++;
	if (at == all->count)
		*array_push(all, like.c->a) = like;
	*array_push(&all->v[at].steps, like.c->a) = x;
}

static struct recordings
find_stacks(struct recording like)
{
	const struct tx *tx = &like.c->ret->tx;
	struct recordings all = { 0 };

	like.stack = like.c->r->target;
	if (like.said != NULL &&
	    (restarts_all(like.c) || is_automatic_rollback(like.c)))
		*array_push(&all, like.c->a) = like;
	for (size_t i = 0; i < tx->count; i++) {
		struct step x;

		if (!is_part_of_stacks(tx->ops[i].type))
			continue;
		x = step_of(like.c->env->state, &tx->ops[i]);
		like.stack = stack_of(x.to);
		add_step(&all, like, x);
		like.stack = stack_of(x.from);
		if (!str_eq(like.stack, stack_of(x.to)))
			add_step(&all, like, x);
	}
	return all;
}

static void
forget_in(struct edits *edits, const struct stack_entry *e,
	  const struct content_owner *o)
{
	struct stack_entry *to;

	if (e == NULL || e->state == NULL || !capture_has_old_data(e->state, o))
		return;
	to = edits_change(edits, e);
	capture_forget(to->state, o, object_arena(to));
}

static void
forget(struct edits *edits, const struct content_owner *o)
{
	state_each (struct object, e, edits->state, OBJECT_ENTRY)
		forget_in(edits, edits_get(edits, OBJECT_ENTRY, e->id), o);
	for (uint32_t i = 0; i < edits->all.count; i++)
		forget_in(edits, edits_new_at(edits, OBJECT_ENTRY, i), o);
}

void
record_changes(struct control *c, struct stack_answer *said)
{
	const struct content_owner *leaked = capture_forgotten(c);
	struct edits edits;
	const struct recordings all =
		find_stacks((struct recording){ c, &edits, .said = said });

	if (all.count == 0 && leaked == NULL && said == NULL)
		return;
	edits_init(&edits, c->env->state, 0);
	for (uint32_t i = 0; i < all.count; i++) {
		const uint64_t number = record(&all.v[i]);

		if (all.v[i].said != NULL)
			said->entry = number;
	}
	if (all.count == 0 && said != NULL && c->ret->variables != NULL)
		record_variables((struct recording){ c, &edits, .said = said });
	/* The user wants the stack as it is now, not as the queued request
	 * would make it. */
	if (all.count == 0 && said != NULL) {
		queue_supersede(c, &edits, c->r->target, said);
		recovery_acknowledge(c, &edits);
	}
	removal_hand_over(c, &edits);
	if (leaked != NULL)
		forget(&edits, leaked);
	edits_end(&edits, &c->ret->tx);
}
