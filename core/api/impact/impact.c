/* impact.c - see impact.h. */
#include <stdarg.h>
#include <string.h>

#include "core/api/impact/impact_impl.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/codec/json_pick.h"
#include "core/api/rights/rights.h"
#include "core/manager/feature.h"
#include "core/manager/homes/alias.h"
#include "core/manager/remains.h"
#include "core/model/stack/behavior.h"

#define REPORTED_MAX 100 /* impacts that stop nothing; more are left out */

static const struct {
	enum impact_kind kind;
	enum object_type of;
	impact_fn *find;
	/* A FACT follows from what files declare and nodes measure. A HINT
	 * rests on a name or a likeness, or on what a user may value. */
	enum { FACT, HINT } basis;
	/* See impact_add(). STOPS_OWN: see impact_is_own_update(). */
	enum { STOPS_SOME, STOPS_OWN, STOPS_ALL } scope;
} finders[] = {
	{ IMPACT_DATA, OBJECT_SERVICE, impact_on_protection, FACT, STOPS_ALL },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_mounts, FACT, STOPS_OWN },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_anonymous_mounts, FACT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_rescheduling, FACT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_return, FACT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_seeds, FACT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_originals, HINT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_renaming, HINT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_on_layers, HINT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_on_anonymous_data, FACT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_NODE, impact_of_drain_on_anonymous_data, FACT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_VOLUME, impact_of_discard, FACT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_VOLUME, impact_of_separation, FACT, STOPS_ALL },
	{ IMPACT_DATA, OBJECT_VOLUME, impact_of_older_copy, FACT, STOPS_SOME },
	{ IMPACT_DATA, OBJECT_FILL, impact_of_lost_writers, FACT, STOPS_ALL },
	{ IMPACT_DATA, OBJECT_MOVE, impact_of_takeover, FACT, STOPS_ALL },
	{ IMPACT_DATA, OBJECT_VOLUME, impact_of_other_copy, FACT, STOPS_ALL },
	{ IMPACT_DATA, OBJECT_BACKUP_JOB, impact_of_restore_elsewhere, FACT,
	  STOPS_ALL },
	{ IMPACT_DATA, OBJECT_SERVICE, impact_of_second_replica, HINT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_NODE, impact_of_drain_on_layers, HINT,
	  STOPS_SOME },
	{ IMPACT_DATA, OBJECT_NODE, impact_of_node_removal, FACT, STOPS_SOME },
	{ IMPACT_OTHERS, OBJECT_FILL, impact_of_fill, FACT, STOPS_ALL },
	{ IMPACT_OTHERS, OBJECT_BACKUP_JOB, impact_of_restore, FACT,
	  STOPS_ALL },
	{ IMPACT_OTHERS, OBJECT_VOLUME, impact_of_choice, FACT, STOPS_ALL },
	{ IMPACT_OTHERS, OBJECT_SERVICE, impact_of_namesake, FACT, STOPS_ALL },
	{ IMPACT_OTHERS, OBJECT_SERVICE, impact_of_names, HINT, STOPS_SOME },
	{ IMPACT_OTHERS, OBJECT_SERVICE, impact_of_addresses, FACT,
	  STOPS_SOME },
	{ IMPACT_OTHERS, OBJECT_SERVICE, impact_of_reach, FACT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_SERVICE, impact_on_runs, FACT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_SERVICE, impact_on_undeclared, HINT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_NODE, impact_of_drain, FACT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_TASK, impact_of_early_run, FACT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_SERVICE, impact_on_rollback, FACT, STOPS_SOME },
	{ IMPACT_WORK, OBJECT_TASK, impact_on_rollback, FACT, STOPS_SOME },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_on_values, FACT, STOPS_SOME },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_on_unnamed, HINT, STOPS_SOME },
	{ IMPACT_VALUE, OBJECT_CONTENT, impact_on_secret, FACT, STOPS_SOME },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_on_removed_secrets, FACT,
	  STOPS_ALL },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_of_second_copy, FACT,
	  STOPS_ALL },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_of_labels, FACT, STOPS_ALL },
	{ IMPACT_VALUE, OBJECT_SERVICE, impact_on_replicas, FACT, STOPS_SOME },
	{ IMPACT_DOWNTIME, OBJECT_NODE, impact_on_records, FACT, STOPS_SOME },
	{ IMPACT_DOWNTIME, OBJECT_SERVICE, impact_on_uptime, FACT, STOPS_SOME },
	{ IMPACT_DOWNTIME, OBJECT_SERVICE, impact_of_crowding, FACT,
	  STOPS_SOME },
	{ IMPACT_DOWNTIME, OBJECT_SERVICE, impact_of_checks, HINT, STOPS_SOME },
	{ IMPACT_DOWNTIME, OBJECT_SERVICE, impact_of_modes, FACT, STOPS_SOME },
};

/* ---- for the finders ----------------------------------------------------- */

static bool
is_accepted(const struct assessment *w, const char *name)
{
	return strings_has(&w->c->r->params.accept, name);
}

struct strings
impact_accept_all(struct arena *a)
{
	static const char *const kinds[] = {
		"data",	 "others",	    "work",
		"value", IMPACT_TOPIC_PORT, IMPACT_TOPIC_SOCKET
	};

	return (struct strings){ arena_dup(a, kinds, sizeof(kinds)),
				 ARRAY_LEN(kinds) };
}

/* A deployer cannot speak for another team. */
static bool
may_accept(const struct assessment *w, const char *service)
{
	return rights_see(w->v.state, w->c->r,
			  state_named(w->v.state, OBJECT_SERVICE, service));
}

static bool
refuses_risks(const void *object)
{
	const struct object *o = object;

	if (o != NULL && o->type == OBJECT_TASK)
		return behavior_has(
			&((const struct task *)object)->service_labels,
			BEHAVIOR_REFUSES_RISKS);
	return o != NULL && o->type == OBJECT_SERVICE &&
	       behavior_has(&((const struct service *)object)->spec.labels,
			    BEHAVIOR_REFUSES_RISKS);
}

static enum caution
impact_caution(const struct request *r)
{
	if (r->params.strict)
		return CAUTION_STRICT;
	if (r->params.careful)
		return CAUTION_CAREFUL;
	return r->params.ask ? CAUTION_ASK : CAUTION_NONE;
}

static enum impact_verdict
verdict_for_client(const struct assessment *w, enum impact_verdict verdict,
		   const char *object)
{
	if (w->is_binding || w->caution >= CAUTION_CAREFUL ||
	    refuses_risks(state_named(w->v.state, OBJECT_SERVICE, object)))
		return verdict;
	return w->caution == CAUTION_ASK ? IMPACT_REFUSED : IMPACT_REPORTED;
}

void
impact_add(struct assessment *w, enum impact_verdict verdict,
	   const char *object, const char *fmt, ...)
{
	const char *kind = enum_name(&impact_kind_names, (int)w->kind);
	const char *name = arena_printf(w->a, "%s:%s", kind, object);
	struct impact x = { (int)w->kind, (int)verdict,
			    .name = alias_text(w->v.state, name, w->a) };
	va_list ap;

	va_start(ap, fmt);
	x.text = alias_text(w->v.state, arena_vprintf(w->a, fmt, ap), w->a);
	va_end(ap);
	if (w->is_hint)
		x.verdict = IMPACT_REPORTED;
	else if (verdict == IMPACT_REFUSED && w->kind == IMPACT_OTHERS &&
		 !may_accept(w, object))
		x.verdict = IMPACT_FORBIDDEN;
	else if ((verdict == IMPACT_WAITS || verdict == IMPACT_REFUSED) &&
		 ((is_accepted(w, kind) && !w->needs_name) ||
		  is_accepted(w, x.name) || is_accepted(w, name)))
		x.verdict = IMPACT_ACCEPTED;
	else if (verdict == IMPACT_WAITS || verdict == IMPACT_REFUSED)
		x.verdict = (int)verdict_for_client(w, verdict, object);
	for (uint32_t i = 0; i < w->all->count; i++)
		if (str_eq(w->all->v[i].text, x.text))
			return;
	if (w->all->count < REPORTED_MAX ||
	    x.verdict > (int)impacts_verdict(w->all))
		*array_add(w->all, w->a) = x;
}

enum impact_verdict
impact_in_doubt(const struct assessment *w, const struct service *s)
{
	return w->caution == CAUTION_STRICT ||
			       behavior_has(&s->spec.labels,
					    BEHAVIOR_REFUSES_RISKS)
		       ? IMPACT_REFUSED
		       : IMPACT_REPORTED;
}

static const char *
id_of(const struct tx_op *op)
{
	return op->object != NULL ? ((const struct object *)op->object)->id
				  : op->id;
}

struct service_span
impact_services(struct assessment *w)
{
	const struct tx *tx = &w->c->ret->tx;
	struct map changed;

	if (w->after.count > 0)
		return w->after;
	map_init(&changed, 0);
	for (size_t i = 0; i < tx->count; i++) {
		if (tx->ops[i].type != OBJECT_SERVICE)
			continue;
		(void)map_put(&changed, id_of(&tx->ops[i]), w);
		if (tx->ops[i].object != NULL)
			*array_push(&w->after, w->a) = tx->ops[i].object;
	}
	state_each (struct service, s, w->v.state, OBJECT_SERVICE)
		if (map_get(&changed, s->head.id) == NULL)
			*array_push(&w->after, w->a) = s;
	map_fini(&changed);
	return w->after;
}

bool
impact_is_removal(const struct assessment *w)
{
	return op_row(w->c->r->op)->removes_services;
}

/* Our "service update" changes only the fields of its flags. */
bool
impact_is_from_file(const struct assessment *w, const struct service *s)
{
	const struct request *r = w->c->r;

	return r->op == OP_STACK_DEPLOY ||
	       (r->op == OP_SERVICE_UPDATE && *service_stack(s) != '\0' &&
		!r->params.complete && !params_roll_back(&r->params));
}

bool
impact_is_own_update(const struct assessment *w)
{
	const struct request *r = w->c->r;

	return r->op == OP_STACK_DEPLOY ||
	       (r->op == OP_SERVICE_UPDATE && r->params.complete);
}

const struct stack_entry *
impact_last_entry(const struct state *s, const char *stack)
{
	const struct object_span all = state_all_named(s, OBJECT_ENTRY, stack);
	const struct stack_entry *last = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		if (str_eq(e->stack, stack) && !remains_is(e) &&
		    (last == NULL || e->number > last->number))
			last = e;
	}
	return last;
}

/* ---- requests ------------------------------------------------------------ */

int64_t
impact_asked_at(const struct control *c)
{
	const struct opt_u64 ns = c->r->params.asked_ns;

	return ns.set && ns.v < (uint64_t)c->env->now.wall_ns
		       ? (int64_t)ns.v
		       : c->env->now.wall_ns;
}

/* Of two deployments that have waited, the earlier must not replace the later.
 */
static void
check_turn(struct assessment *w)
{
	const struct request *r = w->c->r;

	if (!r->params.asked_ns.set || !op_row(r->op)->revises_stack)
		return;
	w->kind = IMPACT_WORK;
	w->is_hint = false;
	state_each (struct stack_entry, e, w->v.state, OBJECT_ENTRY)
		if (str_eq(e->stack, r->target) && e->kind != ENTRY_SCALE &&
		    e->asked_at > impact_asked_at(w->c) &&
		    e->asked_at <= w->v.now.wall_ns)
			impact_add(
				w, IMPACT_FORBIDDEN, e->stack,
				"this change was superseded while it was "
				"queued: %s created revision %llu of stack %s; "
				"run the command again if you still want it",
				e->author, (unsigned long long)e->number,
				e->stack);
}

static bool
changes_protected(const struct assessment *w)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++)
		if (refuses_risks(tx->ops[i].object) ||
		    refuses_risks(state_get(w->v.state, tx->ops[i].type,
					    id_of(&tx->ops[i]))))
			return true;
	return false;
}

static void
ask_features(struct assessment *w)
{
	w->kind = IMPACT_DATA;
	w->is_hint = false;
	w->is_binding = true;
	feature_each (f, assess)
		(*f)->assess(w);
}

void
impact_of(const struct control *c, struct impacts *to)
{
	struct assessment w = { c, c->a, .all = to,
				.caution = impact_caution(c->r) };
	const struct tx *tx = &c->ret->tx;
	bool is_protected_change;

	control_view(c->env, &w.v);
	is_protected_change = changes_protected(&w);
	for (size_t k = 0; k < ARRAY_LEN(finders); k++)
		for (size_t i = 0; i < tx->count; i++) {
			const struct tx_op *op = &tx->ops[i];
			const void *before;

			if (op->type != finders[k].of)
				continue;
			before = state_get(w.v.state, op->type, id_of(op));
			w.kind = finders[k].kind;
			w.is_hint = finders[k].basis == HINT;
			w.is_binding = finders[k].scope == STOPS_ALL ||
				       (finders[k].scope == STOPS_OWN &&
					impact_is_own_update(&w)) ||
				       is_protected_change;
			if (before != NULL || op->object != NULL)
				finders[k].find(&w, before, op->object);
		}
	check_turn(&w);
	ask_features(&w);
	homes_view_end(&w.v, NULL);
}

bool
impact_allows(struct control *c, const struct impacts *all)
{
	struct impact_refusal r = { "", .impacts = *all };

	if (impacts_verdict(all) < IMPACT_WAITS)
		return true;
	for (uint32_t i = 0; i < all->count; i++)
		if (all->v[i].verdict >= IMPACT_WAITS)
			r.message = arena_printf(c->a, "%s%s%s", r.message,
						 *r.message != '\0' ? "\n" : "",
						 impact_line(&all->v[i], c->a));
	r.asked = arena_printf(c->a, "%lld", (long long)impact_asked_at(c));
	/* Docker answers each refused removal of a node with 400. */
	control_error_text(c->ret, c->r->op == OP_NODE_REMOVE ? 400 : 409,
			   r.message);
	buf_clear(&c->ret->body);
	model_json_write(&impact_refusal_type, &r, &c->ret->body);
	buf_putc(&c->ret->body, '\n');
	return false;
}

void
impact_warn(struct control *c, const struct impacts *all)
{
	struct strings lines = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		*array_push(&lines, c->a) = impact_line(&all->v[i], c->a);
	if (lines.count > 0 && c->ret->status != 204)
		json_pick_append(&c->ret->body, "Warnings", &lines);
}
