/* claims.c - which slots use a volume; see view.h. */
#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/view.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/stack.h"

/* Beyond so many, a new claim takes the place of those of removed services. */
#define CLAIMS_KEPT 64

uint64_t
claim_slot(const struct service *s, const struct source *src, uint64_t slot)
{
	return mode_is_job(mode_of(&s->spec)) && !src->per_slot ? 0 : slot;
}

static bool
is_claim(const struct volume_claim *c, const char *service, uint64_t slot)
{
	return c->slot == slot && str_eq(c->service, service);
}

bool
claim_exists(const struct volume_object *o, const char *service, uint64_t slot)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (is_claim(&o->claims.v[i], service, slot))
			return true;
	return false;
}

void
claim_add(struct homes_view *v, const struct volume_object *o,
	  const char *service, uint64_t slot)
{
	struct volume_object *to;
	uint32_t kept = 0;

	o = homes_get(v, OBJECT_VOLUME, o->head.id);
	if (claim_exists(o, service, slot))
		return;
	to = homes_edit(v, o);
	for (uint32_t i = 0; i < to->claims.count; i++)
		if (to->claims.count < CLAIMS_KEPT ||
		    homes_user(v, to->claims.v[i].service) != NULL)
			to->claims.v[kept++] = to->claims.v[i];
	to->claims.count = kept;
	*array_add(&to->claims, object_arena(to)) =
		(struct volume_claim){ arena_strdup(object_arena(to), service),
				       slot };
	to->claimed_at = v->now.wall_ns;
}

void
claim_drop(struct homes_view *v, const struct volume_object *o,
	   const char *service, uint64_t slot)
{
	struct volume_object *to;
	uint32_t kept = 0;

	if (!claim_exists(o, service, slot))
		return;
	to = homes_edit(v, o);
	for (uint32_t i = 0; i < to->claims.count; i++)
		if (!is_claim(&to->claims.v[i], service, slot))
			to->claims.v[kept++] = to->claims.v[i];
	to->claims.count = kept;
}

const struct source *
claim_source(struct homes_view *v, const struct volume_object *o,
	     const struct volume_claim *c)
{
	const struct user *u = homes_user(v, c->service);
	const struct node_object *home = homes_node(v, o->node_id);

	if (u == NULL || mode_is_per_node(mode_of(&u->s->spec)))
		return NULL;
	for (uint32_t i = 0; i < u->sources.count; i++) {
		const struct source *src = &u->sources.v[i];

		if (src->may_tie && claim_slot(u->s, src, c->slot) == c->slot &&
		    str_eq(source_name(src, u->s, c->slot, home, &v->arena),
			   o->name) &&
		    stay_may_tie(v, u->s, src, o->name))
			return src;
	}
	return NULL;
}

const struct task *
claim_task(const struct state *state, const struct service *s, uint64_t slot)
{
	struct task_span all =
		slot == 0 ? state_tasks_of_service(state, s->head.id)
			  : state_tasks_of_slot(state, s->head.id, slot);
	const struct task *found = NULL;

	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    all.v[i]->status.state != TASK_COMPLETE &&
		    (found == NULL || all.v[i]->head.made > found->head.made))
			found = all.v[i];
	return found;
}

const struct service *
claim_current(struct homes_view *v, const struct volume_object *o,
	      const struct volume_claim *c)
{
	const struct service *s;

	if (claim_source(v, o, c) == NULL)
		return NULL;
	s = homes_user(v, c->service)->s;
	return c->slot <= max_u64(stay_replicas(s), 1) ||
			       claim_task(v->state, s, c->slot) != NULL
		       ? s
		       : NULL;
}

const struct service *
claims_current(struct homes_view *v, const struct volume_object *o)
{
	const struct service *s = NULL;

	for (uint32_t i = 0; i < o->claims.count && s == NULL; i++)
		s = claim_current(v, o, &o->claims.v[i]);
	return s;
}

const char *
claims_stack(struct homes_view *v, const struct volume_object *o)
{
	const struct service *s = claims_current(v, o);

	return s != NULL ? str_or(kvs_get(&s->spec.labels, STACK_LABEL), NULL)
			 : NULL;
}

const struct service *
claims_waiting(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s = claim_current(v, o, c);

		if (s != NULL && (homes_fails_over(o) ||
				  !stay_is_spread(v, s, claim_source(v, o, c))))
			return s;
	}
	return NULL;
}

const struct service *
claims_apart(struct homes_view *v, const struct volume_object *o,
	     const struct service *s)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *other =
			claim_current(v, o, &o->claims.v[i]);

		if (other != NULL && !stay_can_meet(v, s, other))
			return other;
	}
	return NULL;
}

void
claims_drop_apart(struct homes_view *v, const struct volume_object *o,
		  const struct service *s)
{
	for (uint32_t i = o->claims.count; i > 0; i--) {
		const struct volume_claim c = o->claims.v[i - 1];
		const struct service *other = claim_current(v, o, &c);

		if (other == NULL || stay_can_meet(v, s, other))
			continue;
		claim_drop(v, o, c.service, c.slot);
		o = homes_get(v, OBJECT_VOLUME, o->head.id);
	}
}

static bool
is_claimed_by(const struct volume_object *o, const struct service *s)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (str_eq(o->claims.v[i].service, s->spec.name))
			return true;
	return false;
}

bool
claims_share_volume(struct homes_view *v, const struct service *s,
		    const struct source *src)
{
	struct volumes all;
	unsigned count = 0;

	if (src->per_node ||
	    !behavior_has(&s->spec.labels, BEHAVIOR_SHARES_NAMED_VOLUMES))
		return false;
	all = homes_named(v, source_name(src, s, 1, NULL, &v->arena));
	for (uint32_t i = 0; i < all.count; i++)
		count += is_claimed_by(all.v[i], s);
	return count <= 1;
}

bool
claims_overlap(const struct volume_object *x, const struct volume_object *y)
{
	for (uint32_t i = 0; i < x->claims.count; i++)
		if (claim_exists(y, x->claims.v[i].service,
				 x->claims.v[i].slot))
			return true;
	return false;
}

bool
claims_name(struct homes_view *v, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		if (claim_source(v, o, &o->claims.v[i]) != NULL)
			return true;
	return false;
}

void
claims_drop_overtaken(struct homes_view *v, const struct volume_object *o)
{
	struct volumes all = homes_named(v, o->name);
	bool is_overtaken = false;

	for (uint32_t i = 0; i < all.count; i++)
		is_overtaken |= !str_empty(all.v[i]->node_id) &&
				claims_waiting(v, all.v[i]) != NULL;
	if (is_overtaken && o->claims.count > 0 && !claims_name(v, o))
		((struct volume_object *)homes_edit(v, o))->claims.count = 0;
}
