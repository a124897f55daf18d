/* follow.c - see follow.h. */
#include "core/manager/homes/follow.h"

#include "core/manager/controllers_impl.h"
#include "core/manager/homes/stay.h"
#include "core/manager/scheduler/group.h"
#include "core/model/follower.h"
#include "core/model/naming.h"

/* The epoch of an owner's hold on the data of a relative. */
#define EPOCH_OF_RELATIVE UINT64_MAX

bool
follow_is_tied(struct homes_view *v, const char *service_name)
{
	const struct user *u;

	if (v->m != NULL && !v->m->homes.has_followers)
		return false;
	u = homes_user(v, service_name);
	return u != NULL && u->is_tied;
}

static const char *
owner_name(const struct service *s)
{
	return str_or(follower_owner(&s->spec.task), s->spec.name);
}

bool
follow_are_relatives(const struct service *x, const struct service *y)
{
	return str_eq(owner_name(x), owner_name(y)) &&
	       !str_eq(x->spec.name, y->spec.name);
}

/* ---- the owner of a task ------------------------------------------------- */

/* Returns t with the changes of this step, or NULL if that deletes it. */
static const struct task *
planned(const struct plan *p, const struct task *t)
{
	const struct draft *d =
		t != NULL ? map_get(&p->index, t->head.id) : NULL;

	if (d == NULL)
		return t;
	return d->deleted ? NULL : draft_task(d);
}

static bool
can_own(const struct task *t)
{
	return t != NULL && task_is_wanted(t) && task_occupies_node(t) &&
	       !t->follows_data;
}

/* While a slot has two tasks, the old one is the owner until the new one runs.
 */
static const struct task *
better(const struct task *x, const struct task *y)
{
	if (!can_own(y))
		return x;
	if (x == NULL)
		return y;
	if ((x->status.state == TASK_RUNNING) !=
	    (y->status.state == TASK_RUNNING))
		return x->status.state == TASK_RUNNING ? x : y;
	return y->head.made == 0 || y->head.made > x->head.made ? y : x;
}

/* The slots of a global service are 0, and differ by node_id. */
static const struct task *
task_in_slot(const struct plan *p, const struct service *s, uint64_t slot,
	     const char *node_id)
{
	struct task_span all =
		state_tasks_of_slot(p->m->state, s->head.id, slot);
	const struct task *found = NULL;

	for (size_t i = 0; i < all.count; i++)
		if (slot != 0 || str_eq(all.v[i]->node_id, node_id))
			found = better(found, planned(p, all.v[i]));
	for (size_t i = 0; i < p->count && found == NULL; i++) {
		const struct task *t = draft_task(p->v[i]);

		if (p->v[i]->base == NULL && !p->v[i]->deleted &&
		    t->slot == slot && str_eq(t->service_id, s->head.id) &&
		    (slot != 0 || str_eq(t->node_id, node_id)))
			found = better(NULL, t);
	}
	return found;
}

/* An owner may have fewer slots than its follower, or gaps from earlier
 * scaling. The follower's slots are then assigned to the owner's slots
 * round-robin. */
static uint64_t
owner_slot(struct plan *p, const struct service *owner, uint64_t slot)
{
	const struct state *state = p->m->state;
	struct task_span all = state_tasks_of_service(state, owner->head.id);
	LIST_OF(uint64_t) used = { 0 };

	if (slot == 0 || claim_task(state, owner, slot) != NULL)
		return slot;
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    (used.count == 0 ||
		     used.v[used.count - 1] != all.v[i]->slot))
			*array_push(&used, &p->arena) = all.v[i]->slot;
	if (used.count == 0 || used.count < stay_replicas(owner))
		return slot;
	return used.v[(slot - 1) % used.count];
}

const struct task *
follow_owner_of(struct plan *p, const struct task *t,
		const struct why **ret_why)
{
	const char *name = follower_owner(&t->spec);
	const struct service *s =
		state_named(p->m->state, OBJECT_SERVICE, name);
	const struct task *owner = NULL;
	const char *more = "";
	struct why *why;

	if (s == NULL)
		more = ": it does not exist";
	else if (follower_owner(&s->spec.task) != NULL)
		more = ": it has no network of its own";
	else if (task_is_one_off(t))
		owner = claim_task(p->m->state, s, 0);
	else if (mode_is_per_node(mode_of(&s->spec)) != (t->slot == 0))
		more = ": make both services global, or neither";
	else
		owner = task_in_slot(p, s, owner_slot(p, s, t->slot),
				     t->node_id);
	if (owner != NULL)
		return owner;
	why = why_new(
		&p->arena,
		s != NULL ? REASON_AWAITS_SERVICE : REASON_SERVICE_MISSING,
		"waiting for service %s, whose network it uses%s", name, more);
	why->awaited = name;
	*ret_why = why;
	return NULL;
}

const char *
follow_node_of(struct plan *p, const struct service *s)
{
	const struct task *t;

	if (follower_owner(&s->spec.task) != NULL ||
	    !follow_is_tied(&p->homes, s->spec.name))
		return NULL;
	t = task_in_slot(p, s, owner_slot(p, s, 1), NULL);
	return t != NULL ? t->node_id : NULL;
}

/* ---- where an owner can go ----------------------------------------------- */

/* The node's free resources are checked for all relatives together. */
static void
add_follower(struct controllers *m, struct plan *p, const struct user *u,
	     uint64_t slot, struct followers_needs *ret)
{
	const struct task like = { .head.id = "",
				   .service_id = u->s->head.id,
				   .spec_version = u->s->spec_version,
				   .spec = u->s->spec.task };
	struct stay st = { u->s, &like.spec, .slot = slot,
			   .sources = u->sources };
	const char *why = arena_printf(
		&p->arena, "service %s, which shares its network, cannot run",
		u->s->spec.name);
	struct group g;

	group_begin(&g, &m->nodes, &like, p->now);
	ret->nano_cpus += g.needs.nano_cpus;
	ret->memory_bytes += g.needs.memory_bytes;
	g.needs.nano_cpus = g.needs.memory_bytes = 0;
	g.needs.max_replicas = UINT64_MAX;
	g.needs.images = NULL;
	if (ret->bars == NULL)
		ret->bars = arena_array(&p->arena, m->nodes.slot_cap,
					sizeof(*ret->bars));
	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (n->object == NULL)
			continue;
		if (sources_any(st.s, st.spec))
			group_bar(&g, n, stay_bar(&p->homes, &st, n->object));
		if (group_refuses(&g, n) != FITS)
			ret->bars[n->slot] = why;
	}
	group_end(&g);
}

struct followers_needs
follow_needs(struct controllers *m, struct plan *p, const struct service *owner,
	     uint64_t slot)
{
	struct homes_view *v = &p->homes;
	struct followers_needs ret = { 0 };

	if (owner == NULL || slot == 0 ||
	    follower_owner(&owner->spec.task) != NULL ||
	    !follow_is_tied(v, owner->spec.name))
		return ret;
	for (uint32_t i = 0; i < v->users.count; i++)
		if (follow_are_relatives(owner, v->users.v[i]->s) &&
		    slot <= stay_replicas(v->users.v[i]->s))
			add_follower(m, p, v->users.v[i], slot, &ret);
	return ret;
}

/* A follower that no node can take does not hold up its owner: an update of the
 * follower may have failed. */
void
follow_add_needs(struct group *g, const struct followers_needs *n)
{
	const struct needs own = g->needs;
	bool fits = false;

	if (n->bars == NULL)
		return;
	g->needs.nano_cpus += n->nano_cpus;
	g->needs.memory_bytes += n->memory_bytes;
	for (size_t i = 0; i < g->nodes->count && !fits; i++) {
		const struct sched_node *sn = g->nodes->v[i];

		fits = n->bars[sn->slot] == NULL &&
		       group_refuses(g, sn) == FITS;
	}
	if (!fits)
		g->needs = own;
	for (size_t i = 0; i < g->nodes->count && fits; i++)
		group_bar(g, g->nodes->v[i], n->bars[g->nodes->v[i]->slot]);
}

/* ---- tasks that are replaced --------------------------------------------- */

/* A task that has failed may have done so because its owner ended. */
static bool
has_lost_owner(struct work *k, const struct task *t)
{
	const struct state *state = k->m->state;
	const struct task *owner =
		planned(k->p, state_get(state, OBJECT_TASK, t->owner_id));
	const struct service *s;

	if (t->status.state == TASK_COMPLETE)
		return false;
	if (!can_own(owner))
		return true;
	s = state_get(state, OBJECT_SERVICE, owner->service_id);
	return owner->slot != t->slot && s != NULL && k->s->job == NULL &&
	       task_in_slot(k->p, s, t->slot, NULL) != NULL;
}

static bool
has_own_holds(const struct task *t)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (t->holds.v[i].epoch != EPOCH_OF_RELATIVE)
			return true;
	return false;
}

/* name NULL: none. */
static void
hold_for_relative(struct work *k, struct draft *d, const char *name)
{
	const struct holds *has = &draft_task(d)->holds;
	struct task *t;

	if (name == NULL ? has->count == 0
			 : has->count > 0 && str_eq(has->v[0].name, name))
		return;
	t = plan_edit(k->p, d);
	t->holds = (struct holds){ 0 };
	if (name != NULL)
		*array_add(&t->holds, object_arena(t)) =
			(struct hold){ arena_strdup(object_arena(t), name),
				       .epoch = EPOCH_OF_RELATIVE };
}

/* Returns whether a new task of the slot would be placed on the node. */
static bool
would_go_to(struct homes_view *v, const struct service *s, uint64_t slot,
	    const struct node_object *n)
{
	struct stay st = { s, &s->spec.task, .slot = slot };

	if (n == NULL || n->status.state != NODE_READY ||
	    n->spec.availability > NODE_ACTIVE || !stay_suits(st.spec, n))
		return false;
	stay_find(v, &st);
	return st.why == NULL && st.anchor != NULL &&
	       str_eq(st.anchor->node_id, n->head.id) &&
	       stay_bar(v, &st, n) == NULL;
}

/* An owner without data is placed with its followers' data, if possible. */
static void
stay_with_data(struct work *k, struct draft *d)
{
	struct homes_view *v = &k->p->homes;
	const struct task *t = draft_task(d);
	const struct volume_object *o = stay_of_relatives(v, k->s, t->slot);
	bool is_here = o != NULL && str_eq(o->node_id, t->node_id);

	hold_for_relative(k, d, is_here ? o->name : NULL);
	if (o != NULL && !is_here &&
	    would_go_to(v, k->s, t->slot, homes_node(v, o->node_id)))
		plan_edit(k->p, d)->follows_data = true;
}

static void
follow_task(struct work *k, struct draft *d, bool is_tied)
{
	const struct task *t = draft_task(d);

	if (d->deleted || !task_is_wanted(t) || t->follows_data)
		return;
	if (!str_empty(t->owner_id)) {
		if (has_lost_owner(k, t))
			plan_edit(k->p, d)->follows_data = true;
	} else if (t->slot != 0 && task_occupies_node(t) && !has_own_holds(t)) {
		if (is_tied)
			stay_with_data(k, d);
		else
			hold_for_relative(k, d, NULL);
	}
}

void
follow_slots(struct work *k)
{
	bool is_tied = follow_is_tied(&k->p->homes, k->s->spec.name);

	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++)
		for (size_t j = 0; j < k->slots.v[i]->count; j++)
			follow_task(k, k->slots.v[i]->v[j], is_tied);
}
