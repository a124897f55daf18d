/* changes.c - checks each operation of the transaction that a deployer's
 * request would make. A type without a row in checks[] is refused. */
#include <errno.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/point.h"
#include "core/model/status.h"

#define PREVIEWS_MAX 32 /* of one stack */

struct review {
	struct holder h;
	const struct control *c;
	const void *from, *to; /* either may be NULL */
};

static int
refuse(const struct review *w, const char *verb, struct err *e)
{
	const struct object *o = w->to ?: w->from;

	return err_set(e, -EACCES,
		       "%s is a deployer, and may not %s the %s %s: ask an "
		       "admin to do that",
		       w->h.user->name, verb, object_type_name(o->type),
		       object_traits(o->type)->name != NULL
			       ? object_name(o, w->h.a)
			       : o->id);
}

/* Checks that an object stays in a stack of the user, and exists before and
 * afterwards unless that is a preview. labels may be NULL. */
static int
check_stack(const struct review *w, const struct kvs *from,
	    const struct kvs *to, struct err *e)
{
	const char *stack = kvs_get(from ?: to, STACK_LABEL);

	if (!holder_has_stack(&w->h, stack) ||
	    (to != NULL && !str_eq(kvs_get(to, STACK_LABEL), stack)))
		return err_set(
			e, -EACCES,
			"the change would affect something outside of the "
			"stacks of %s, namely the %s %s: ask an admin to make "
			"it",
			w->h.user->name,
			object_type_name(
				((const struct object *)(w->to ?: w->from))
					->type),
			object_name(w->to ?: w->from, w->h.a));
	if ((from == NULL || to == NULL) &&
	    holder_preview(&w->h, stack) == NULL)
		return refuse(w, to != NULL ? "create" : "remove", e);
	return 0;
}

/* ---- services ------------------------------------------------------------ */

static const char *
pin_of(const struct service *s)
{
	return s->pin != NULL ? s->pin->digest : NULL;
}

/* A deployment writes all services, including unchanged ones. */
static bool
is_left_alone(const struct review *w)
{
	const struct service *from = w->from, *to = w->to;

	return w->c->r->op == OP_STACK_DEPLOY && from != NULL &&
	       model_equal(&service_spec_type, &from->spec, &to->spec) &&
	       str_eq(pin_of(from), pin_of(to)) &&
	       from->stopped_at == to->stopped_at;
}

static int
check_room(const struct review *w, const char *stack, struct err *e)
{
	const char *source = holder_preview(&w->h, stack)->stack;
	struct strings others = { 0 };

	state_each (struct service, s, w->h.state, OBJECT_SERVICE)
		if (str_eq(kvs_get(&s->spec.labels, LABEL_PREVIEW), source))
			strings_add(
				&others, w->h.a,
				str_or(kvs_get(&s->spec.labels, STACK_LABEL),
				       ""));
	if (others.count < PREVIEWS_MAX || strings_has(&others, stack))
		return 0;
	return err_set(e, -EACCES,
		       "%s has %d previews, which is the limit: remove one by "
		       "\"swarm stack rm --volumes\"",
		       source, PREVIEWS_MAX);
}

static int
check_fields(const struct review *w, const char *stack, struct err *e)
{
	const struct service *from = w->from, *to = w->to;
	const char *fields =
		from != NULL ? fields_unlisted(&from->spec, &to->spec, w->h.a)
			     : NULL;

	if (from != NULL && fields == NULL)
		return contents_check_uses(&w->h, &from->spec, &to->spec, e);
	if (holder_preview(&w->h, stack) != NULL)
		return check_room(w, stack, e)
			       ?: preview_check_service(&w->h, &w->c->ret->tx,
							&to->spec, e);
	return err_set(e, -EACCES,
		       "%s is a deployer, and may not change %s of the service "
		       "%s: ask an admin to deploy that",
		       w->h.user->name, fields, to->spec.name);
}

static int
check_service(const struct review *w, struct err *e)
{
	const struct service *from = w->from, *to = w->to;
	const char *stack;

	if (check_stack(w, from != NULL ? &from->spec.labels : NULL,
			to != NULL ? &to->spec.labels : NULL, e) < 0)
		return -EACCES;
	/* A restart runs only what the service runs now. */
	if (to == NULL || is_left_alone(w) ||
	    (w->c->r->op == OP_STACK_RESTART && from != NULL &&
	     from->stopped_at == 0 && from->job == NULL))
		return 0;
	stack = kvs_get(&to->spec.labels, STACK_LABEL);
	if (check_fields(w, stack, e) < 0 ||
	    reach_check(&w->h, stack, to->spec.name, &to->spec.task, e) < 0)
		return -EACCES;
	if (image_check_change(&w->h, w->c->env, from, to, e) < 0)
		return err_wrap(e, -EACCES, "service %s", to->spec.name);
	return 0;
}

/* The leader has copied its spec from the service, if that is deployed. */
static int
check_task(const struct review *w, struct err *e)
{
	const struct task *t = w->to ?: w->from;

	if (!task_is_one_off(t) || !holder_has(&w->h, t))
		return refuse(w, "change", e);
	if (w->to == NULL) /* it has ended, and makes room for a new one */
		return 0;
	if (w->c->r->op == OP_TASK_CREATE &&
	    one_off_check(&w->h, w->c, t, e) < 0)
		return -EACCES;
	return reach_check(&w->h, task_stack(t), t->service_name, &t->spec, e);
}

/* ---- networks, secrets and configs --------------------------------------- */

static int
check_network(const struct review *w, struct err *e)
{
	const struct network *from = w->from, *to = w->to;

	if (to != NULL && to->leaving)
		to = NULL;
	if (check_stack(w, from != NULL ? &from->labels : NULL,
			to != NULL || from == NULL
				? &((const struct network *)w->to)->labels
				: NULL,
			e) < 0)
		return -EACCES;
	if (to == NULL)
		return 0;
	return holder_preview(&w->h, kvs_get(&to->labels, STACK_LABEL)) != NULL
		       ? preview_check_network(&w->h, to, e)
		       : refuse(w, "change", e);
}

/* A secret without a stack is of the stacks whose services use it. */
static int
check_owner(const struct review *w, struct err *e)
{
	const struct content_owner *from = w->from, *to = w->to,
				   *o = from ?: to, *after = to ?: from;
	const bool is_external =
		from != NULL && to != NULL &&
		kvs_get(&from->spec.labels, STACK_LABEL) == NULL &&
		holder_has(&w->h, from);

	if (!is_external &&
	    check_stack(w, &o->spec.labels, &after->spec.labels, e) < 0)
		return -EACCES;
	if (from == NULL && preview_check_content(&w->h, to, e) < 0)
		return -EACCES;
	if (from != NULL && to != NULL &&
	    !model_equal(&secret_spec_type, &from->spec, &to->spec))
		return refuse(w, "change anything but the data of", e);
	return contents_check_readers(&w->h, o, e);
}

/* ---- maintenance --------------------------------------------------------- */

static bool
is_own_maintenance(const struct review *w, const struct route_maintenance *m)
{
	bool covers = false;

	state_each (struct service, s, w->h.state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0; i < all.count; i++) {
			if (!route_maintenance_covers(m, &all.v[i]))
				continue;
			if (!holder_has(&w->h, s))
				return false;
			covers = true;
		}
	}
	return covers &&
	       (str_empty(m->page) ||
		holder_has(&w->h,
			   state_named(w->h.state, OBJECT_CONFIG, m->page)));
}

/* Checks the entries of x that are not in y. */
static int
check_maintenances(const struct review *w, const struct route_maintenances *x,
		   const struct route_maintenances *y, struct err *e)
{
	for (uint32_t i = 0; i < x->count; i++) {
		bool stays = false;

		for (uint32_t k = 0; k < y->count; k++)
			stays |= model_equal(&route_maintenance_type, &x->v[i],
					     &y->v[k]);
		if (!stays && !is_own_maintenance(w, &x->v[i]))
			return err_set(
				e, -EACCES,
				"%s has a route or a page outside of the "
				"stacks of %s: ask an admin to do that",
				x->v[i].name, w->h.user->name);
	}
	return 0;
}

static int
check_cluster(const struct review *w, struct err *e)
{
	const struct cluster *from = w->from, *to = w->to;
	struct cluster rest = *to;

	rest.maintenances = from->maintenances;
	if (!model_equal(&cluster_type, from, &rest))
		return refuse(w, "change", e);
	return check_maintenances(w, &from->maintenances, &to->maintenances, e)
		       ?: check_maintenances(w, &to->maintenances,
					     &from->maintenances, e);
}

/* ---- the transaction ----------------------------------------------------- */

static int
check_own(const struct review *w, struct err *e)
{
	return holder_has(&w->h, w->to ?: w->from) ? 0 : refuse(w, "change", e);
}

/* Another user's point may be needed to undo this user's changes. */
static int
check_point(const struct review *w, struct err *e)
{
	const struct point *p = w->from;

	if (w->c->r->op == OP_POINT_REMOVE &&
	    (p->origin != POINT_BY_HAND ||
	     !str_starts(str_or(p->author, ""),
			 arena_printf(w->h.a, "%s@", w->h.user->name))))
		return err_set(e, -EACCES,
			       "%s is a deployer, and may remove only the "
			       "restore points that they created with \"swarm "
			       "stack point create\": ask an admin",
			       w->h.user->name);
	return check_own(w, e);
}

/* The data of a secret counts only through its owner. */
static int
check_content(const struct review *w, struct err *e)
{
	return w->from == NULL ? 0 : refuse(w, "change", e);
}

static int (*const checks[OBJECT_TYPE_COUNT])(const struct review *w,
					      struct err *e) = {
	[OBJECT_SERVICE] = check_service, [OBJECT_TASK] = check_task,
	[OBJECT_NETWORK] = check_network, [OBJECT_SECRET] = check_owner,
	[OBJECT_CONFIG] = check_owner,	  [OBJECT_CONTENT] = check_content,
	[OBJECT_CLUSTER] = check_cluster, [OBJECT_POINT] = check_point,
	[OBJECT_FILL] = check_own,	  [OBJECT_VOLUME] = check_own,
	[OBJECT_ENTRY] = check_own,
};

bool
rights_allow_change(struct control *c)
{
	struct review w = { holder_of(c->env->state, c->r, c->a), .c = c };
	const struct tx *tx = &c->ret->tx;
	struct err e;

	for (size_t i = 0; w.h.user != NULL && i < tx->count; i++) {
		const struct tx_op *op = &tx->ops[i];
		const struct object *to = op->object;

		w.to = to;
		w.from = state_get(w.h.state, op->type,
				   to != NULL ? to->id : op->id);
		if ((w.from == NULL && w.to == NULL) ||
		    (checks[op->type] != NULL ? checks[op->type](&w, &e)
					      : refuse(&w, "change", &e)) == 0)
			continue;
		return control_refuse(c, 403, e.msg);
	}
	if (w.h.user != NULL && reserves_check(&w.h, c, &e) < 0)
		return control_refuse(c, 403, e.msg);
	return true;
}
