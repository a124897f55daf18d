/* others.c - the impact on other stacks: on their data, their names and their
 * addresses. */
#include <string.h>

#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/stay.h"
#include "core/model/backup_job.h"
#include "core/model/naming.h"
#include "core/model/point.h"

/* ---- data ---------------------------------------------------------------- */

static void
add_strangers(struct assessment *w, const struct volume_object *o,
	      const char *stack)
{
	const struct dependents all = dependents_outside(&w->v, o, stack);

	for (uint32_t i = 0; i < all.count; i++)
		impact_add(w, IMPACT_REFUSED, all.v[i].name,
			   "%s is not part of this stack, but also uses %s, so "
			   "it will see the older data",
			   all.v[i].name, stay_word(o->name, w->a));
}

/* A folder may lie within another service's, or contain it. */
void
impact_of_fill(struct assessment *w, const void *before, const void *after)
{
	const struct fill *f = after;
	struct volumes all;

	if (before != NULL || f->purpose != FILL_RETURN)
		return;
	all = homes_all(&w->v);
	for (uint32_t k = 0; k < f->items.count; k++)
		for (uint32_t i = 0; i < all.count; i++) {
			const struct fill_item *x = &f->items.v[k];

			if (str_eq(all.v[i]->head.id, x->volume_id) ||
			    (source_is_path(x->name) &&
			     str_eq(all.v[i]->node_id, x->from.node_id) &&
			     source_overlaps(all.v[i]->name, x->name)))
				add_strangers(w, all.v[i], f->stack);
		}
}

/* Services without a stack may well be one application. */
static void
add_if_shared(struct assessment *w, const struct volume_object *o,
	      const char *fate)
{
	const char *names = o != NULL ? dependents_if_shared(&w->v, o) : NULL;
	enum impact_verdict verdict = IMPACT_REPORTED;
	struct dependents all;

	if (names == NULL)
		return;
	all = dependents_outside(&w->v, o, NULL);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].stack != NULL && homes_fact(&w->v, o) != NULL &&
		    !homes_is_lost(&w->v, homes_node(&w->v, o->node_id)))
			verdict = IMPACT_REFUSED;
	impact_add(w, verdict, o->name, "%s is shared: %s %s",
		   stay_word(o->name, w->a), names, fate);
}

void
impact_of_restore(struct assessment *w, const void *before, const void *after)
{
	const struct backup_job *j = after;

	if (before == NULL && j->verb == BACKUP_RESTORE)
		add_if_shared(w,
			      homes_get(&w->v, OBJECT_VOLUME, j->of.volume_id),
			      "will see the restored data");
}

void
impact_of_choice(struct assessment *w, const void *before, const void *after)
{
	const struct volume_object *from = before, *to = after;

	if (from == NULL || to == NULL ||
	    (from->epoch == to->epoch && str_eq(from->node_id, to->node_id)))
		return;
	if (to->news.turn == VOLUME_PROMOTED)
		add_if_shared(w, from, "will switch to the other copy");
	if (to->news.turn == VOLUME_ABANDONED)
		add_if_shared(w, from, "will start with an empty volume");
}

/* Returns whether the stack of s declares the volume as its own, and has given
 * it the default name. An external volume has no label of the stack. */
static bool
is_own(const struct service *s, const char *volume)
{
	const struct container_spec *c = s->spec.task.container;
	const char *stack = service_stack(s);

	if (*stack == '\0' || !str_starts(volume, stack) ||
	    volume[strlen(stack)] != '_')
		return false;
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, volume) &&
		    c->mounts.v[i].volume != NULL &&
		    str_eq(kvs_get(&c->mounts.v[i].volume->labels, STACK_LABEL),
			   stack))
			return true;
	return false;
}

/* Volume test_db of stack shop has the same name as db of stack shop_test. */
void
impact_of_namesake(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;
	const struct sources all = s != NULL
					   ? sources_of(s, &s->spec.task, w->a)
					   : (struct sources){ 0 };

	(void)before;
	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = all.v[i].text, *stack = service_stack(s);
		const struct volumes same = homes_named(&w->v, name);

		for (uint32_t k = 0; k < same.count; k++) {
			const struct service *user =
				claims_current(&w->v, same.v[k]);

			if (user != NULL && is_own(s, name) &&
			    is_own(user, name) &&
			    !str_eq(stack, service_stack(user)) &&
			    !claim_exists(same.v[k], s->spec.name, 1))
				impact_add(w, IMPACT_REFUSED, user->spec.name,
					   "volume %s contains the data of %s, "
					   "which belongs to another stack: "
					   "rename the volume of %s",
					   name, user->spec.name, s->spec.name);
		}
	}
}

/* ---- names --------------------------------------------------------------- */

static bool
has_same_names(const struct service *x, const struct service *y)
{
	const struct task_spec *a = &x->spec.task, *b = &y->spec.task;

	for (uint32_t i = 0; i < a->networks.count && i < b->networks.count;
	     i++)
		if (!str_eq(a->networks.v[i].target, b->networks.v[i].target) ||
		    !strings_equal(&a->networks.v[i].aliases,
				   &b->networks.v[i].aliases))
			return false;
	return a->networks.count == b->networks.count;
}

/* Each stack behind one proxy may have a "web", which no service calls by that
 * name. */
static void
judge_name(struct assessment *w, const struct service *s,
	   const struct service *caller, const char *name)
{
	const struct name_owners was =
		name_owners(name_all_services(w->v.state), caller, name, w->a);
	const struct name_owners is =
		name_owners(impact_services(w), caller, name, w->a);
	const bool is_called = name_is_called(caller, name);

	if (is.stacks > 1 && is.stacks > was.stacks)
		impact_add(w, IMPACT_REPORTED, caller->spec.name,
			   "for %s, the name \"%s\" resolves to services in "
			   "several stacks (%s): use their full names instead",
			   is_called ? caller->spec.name
				     : "others on a shared network",
			   name, is.names);
	else if (is_called && is.stacks == 0 && was.stacks > 0)
		impact_add(w, IMPACT_REPORTED, caller->spec.name,
			   "%s belongs to another stack, and will no longer "
			   "reach %s by the name \"%s\"",
			   caller->spec.name, s->spec.name, name);
}

/* A deployment asks this for each of its services. */
static struct service_span
services_outside(struct assessment *w, const char *stack)
{
	const struct service_span all = impact_services(w);

	if (w->stack != NULL && str_eq(w->stack, stack))
		return w->outside;
	w->stack = stack;
	w->outside = (struct service_span){ 0 };
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_eq(stack, service_stack(all.v[i])))
			*array_push(&w->outside, w->a) = all.v[i];
	return w->outside;
}

static void
judge_callers(struct assessment *w, const struct service *s)
{
	struct service_span all = { 0 };

	if (s->spec.task.networks.count > 0)
		all = services_outside(w, service_stack(s));
	for (uint32_t i = 0; i < all.count; i++) {
		const struct strings names = name_all_for(s, all.v[i], w->a);

		for (uint32_t k = 0; k < names.count; k++)
			if (*service_stack(s) != '\0' ||
			    name_is_called(all.v[i], names.v[k]))
				judge_name(w, s, all.v[i], names.v[k]);
	}
}

void
impact_of_names(struct assessment *w, const void *before, const void *after)
{
	if (before != NULL && after != NULL && has_same_names(before, after))
		return;
	if (before != NULL)
		judge_callers(w, before);
	if (after != NULL)
		judge_callers(w, after);
}

/* ---- addresses ----------------------------------------------------------- */

/* Counts its virtual address, too. */
static uint64_t
addresses_of(const struct assessment *w, const struct service *s,
	     const char *network_id)
{
	if (s == NULL || s->stopped_at != 0 ||
	    name_attachment(s, network_id) == NULL)
		return 0;
	if (mode_is_per_node(mode_of(&s->spec)))
		return 1 + state_count(w->v.state, OBJECT_NODE);
	return 1 + min_u64(s->job != NULL ? job_concurrent(&s->spec)
					  : service_replicas(&s->spec),
			   UINT32_MAX);
}

/* An update of the other service needs one more. */
static void
judge_network(struct assessment *w, const struct service *s,
	      const struct network *n)
{
	const struct pool *p = ledger_pool(&w->v.m->ledger, n->head.id);
	const struct service_span all = impact_services(w);
	const struct service *other = NULL;
	uint64_t needed = 1;

	for (uint32_t i = 0; i < all.count; i++) {
		const uint64_t own = addresses_of(w, all.v[i], n->head.id);

		needed += own;
		if (own > 0 &&
		    !str_eq(service_stack(s), service_stack(all.v[i])))
			other = all.v[i];
	}
	if (p != NULL && other != NULL && needed + p->nodes > pool_size(p))
		impact_add(w, IMPACT_REFUSED, n->name,
			   "%s would use up the %u addresses of network %s, so "
			   "other stacks could not start tasks there: run "
			   "fewer replicas, or use a larger network",
			   s->spec.name, pool_size(p), n->name);
}

void
impact_of_addresses(struct assessment *w, const void *before, const void *after)
{
	const struct service *s = after;

	for (uint32_t i = 0;
	     s != NULL && w->v.m != NULL && i < s->spec.task.networks.count;
	     i++) {
		const char *id = str_or(s->spec.task.networks.v[i].target, "");
		const struct network *n =
			state_get(w->v.state, OBJECT_NETWORK, id);

		if (n != NULL &&
		    addresses_of(w, s, id) > addresses_of(w, before, id))
			judge_network(w, s, n);
	}
}

/* ---- secrets and configs ------------------------------------------------- */

/* The other stack has chosen to follow that secret. */
void
impact_of_reach(struct assessment *w, const void *before, const void *after)
{
	const struct request *r = w->c->r;
	const struct service *s = before;

	if ((r->op == OP_STACK_DEPLOY || r->op == OP_STACK_ROLLBACK) &&
	    s != NULL && after != NULL && !str_eq(service_stack(s), r->target))
		impact_add(w, IMPACT_REPORTED, s->spec.name,
			   "%s is not part of this stack, but will also be "
			   "updated, because it uses one of the stack's "
			   "secrets or configs",
			   s->spec.name);
}
