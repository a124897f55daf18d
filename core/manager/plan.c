/* plan.c - the drafts of one step, and the transaction built from them. */
#include <stdlib.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"

#define WAKE_MAX_MS 3600000 /* the wall clock may jump */

void
plan_init(struct plan *p, const struct controllers *m, struct now now)
{
	*p = (struct plan){ .m = m, .now = now };
	arena_init(&p->arena);
	map_init(&p->index, rand_next(m->rand_state));
	edits_init(&p->edits, m->state, p->index.seed);
}

static void
plan_emit(struct draft *d, struct tx *tx)
{
	if (d->deleted) {
		object_unref(d->next);
		if (d->base != NULL)
			tx_delete(tx, OBJECT_TASK, d->base->head.id,
				  d->base->head.version.index);
		return;
	}
	if (d->next == NULL)
		return;
	tx_put(tx, d->next,
	       d->base == NULL ? TX_ABSENT : d->base->head.version.index);
}

void
plan_finish(struct plan *p, struct tx *tx)
{
	tx->wall_ns = p->now.wall_ns;
	edits_end(&p->edits, tx);
	for (size_t i = 0; i < p->count; i++)
		plan_emit(p->v[i], tx);
	mem_free(p->v);
	map_fini(&p->index);
	arena_fini(&p->arena);
}

size_t
plan_size(const struct plan *p)
{
	return p->ops + p->edits.all.count + p->homes.own.all.count;
}

bool
plan_is_full(const struct plan *p)
{
	return plan_size(p) >= PLAN_OPS_MAX;
}

bool
plan_has_read_enough(const struct plan *p)
{
	return p->count >= PLAN_READS_MAX || plan_is_full(p);
}

static struct draft *
plan_append(struct plan *p, const char *id)
{
	struct draft *d = arena_alloc(&p->arena, sizeof(*d));

	p->v = mem_grow(p->v, p->count, &p->cap, sizeof(struct draft *));
	p->v[p->count++] = d;
	check(map_put(&p->index, id, d) == NULL);
	return d;
}

struct draft *
plan_track(struct plan *p, const struct task *committed)
{
	struct draft *d = map_get(&p->index, committed->head.id);

	if (d != NULL)
		return d;
	d = plan_append(p, committed->head.id);
	d->base = committed;
	return d;
}

struct draft *
plan_add(struct plan *p, struct task *t)
{
	struct draft *d = plan_append(p, t->head.id);

	d->next = t;
	p->ops++;
	return d;
}

struct task *
plan_edit(struct plan *p, struct draft *d)
{
	check(!d->deleted);
	if (d->next == NULL) {
		d->next = object_clone(d->base);
		p->ops++;
	}
	return d->next;
}

void
plan_delete(struct plan *p, struct draft *d)
{
	if (!d->deleted && d->next == NULL)
		p->ops++;
	d->deleted = true;
}

/* The desired state never decreases, just as the state. */
static void
take_stop_timeout(const struct plan *p, struct task *t)
{
	const struct service *s = state_get(p->m->state, OBJECT_SERVICE,
					    str_or(t->service_id, ""));

	if (s != NULL && s->stop_timeout_ns.set &&
	    t->head.created_at <= s->stop_timeout_at)
		t->stop_timeout_ns = s->stop_timeout_ns;
}

void
plan_desire(struct plan *p, struct draft *d, enum task_state desired)
{
	check(!d->deleted);
	if (draft_task(d)->desired_state < TASK_SHUTDOWN &&
	    desired >= TASK_SHUTDOWN)
		take_stop_timeout(p, plan_edit(p, d));
	if (draft_task(d)->desired_state < (int)desired)
		plan_edit(p, d)->desired_state = desired;
}

void
plan_status(struct plan *p, struct draft *d, enum task_state state,
	    const char *message, const char *err)
{
	struct task *t = plan_edit(p, d);
	struct arena *a = object_arena(t);

	check(t->status.state <= (int)state);
	/* Clients expect a ContainerStatus, even an empty one, once a task has
	 * a node. */
	if (t->status.container == NULL && !str_empty(t->node_id))
		t->status.container =
			arena_alloc(a, sizeof(*t->status.container));
	t->status.state = state;
	t->status.message = arena_strdup(a, message);
	task_status_explain(&t->status,
			    (struct why){ REASON_OTHER, .text = err }, a);
	t->status.timestamp = p->now.wall_ns;
	t->status.applied_at = p->now.wall_ns;
	t->status.applied_by = arena_strdup(a, p->m->node_id);
}

/* ---- other objects ---------------------------------------------------- */

struct service *
plan_service_edit(struct plan *p, const struct service *s)
{
	return edits_change(&p->edits, s);
}

const struct service *
plan_service(struct plan *p, const struct service *s)
{
	return edits_get(&p->edits, s->head.type, s->head.id);
}

struct network *
plan_network_edit(struct plan *p, const struct network *n)
{
	return edits_change(&p->edits, n);
}

struct node_object *
plan_node_edit(struct plan *p, const struct node_object *n)
{
	return edits_change(&p->edits, n);
}

const struct node_object *
plan_node(struct plan *p, const struct node_object *n)
{
	return edits_get(&p->edits, n->head.type, n->head.id);
}

const char *
plan_new_id(struct plan *p)
{
	return homes_new_id(&p->homes, p->m->rand_state);
}

/* ---- timers ----------------------------------------------------------- */

uint64_t
plan_ms_until(struct now now, int64_t wall_ns)
{
	int64_t left = wall_ns > now.wall_ns ? wall_ns - now.wall_ns : 0;

	return min_u64((uint64_t)(left / NS_PER_MS) + 1, WAKE_MAX_MS);
}

void
plan_wake_in(struct plan *p, uint64_t ms)
{
	p->wake_ms = min_u64(p->wake_ms, p->now.mono_ms + ms);
}

void
plan_wake_at(struct plan *p, int64_t wall_ns)
{
	plan_wake_in(p, plan_ms_until(p->now, wall_ns));
}

bool
plan_has_lasted(struct plan *p, int64_t since_ns, int64_t span_ns)
{
	if (llabs(p->now.wall_ns - since_ns) >= span_ns)
		return true;
	plan_wake_at(p, since_ns + span_ns);
	return false;
}
