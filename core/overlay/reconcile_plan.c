/*
 * reconcile_plan.c - makes the next step of a reconciler: finds the items that
 * can be corrected now, and puts them in order.
 */
#include "core/overlay/reconcile_impl.h"

#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

/* The backends of one service, which are adjacent in the table. */
struct group {
	size_t end; /* index of the first item after them */
	bool hold;  /* removals must wait for additions */
};

/* The state of planning, besides the items. */
struct plan {
	struct group group;
	bool pending; /* something remains to be done later */
};

static bool
is_backing_off(const struct reconciler *r, const struct item *it)
{
	return it->failed && r->now_ms < it->retry_ms;
}

/* ---- dependencies ------------------------------------------------------- */

static bool
is_usable(const struct item *it)
{
	if (!it->is_there || (it->there.value.flags & FACT_BROKEN))
		return false;
	return it->wanted.key.kind != FACT_TASK || !it->is_wanted ||
	       !is_moved(&it->wanted, &it->there);
}

/* Returns true if an item that depends on need must wait. It also waits for
 * changes, unless need is usable and cannot be changed right now. */
static bool
is_awaited(const struct reconciler *r, const struct item *need)
{
	if (need == NULL || !need->is_wanted)
		return false;
	if (!is_usable(need))
		return true;
	return need->differs && !is_backing_off(r, need);
}

static struct item *
service_of(const struct reconciler *r, const struct fact_key *backend)
{
	struct fact_key key = {
		.kind = FACT_SERVICE,
		.proto = backend->proto,
		.port = backend->port,
		.vni = backend->vni,
		.ip = backend->ip,
	};

	return table_find(r, &key);
}

static struct item *
state_of(const struct reconciler *r, const struct fact *policy)
{
	struct fact_key key = {
		.kind = FACT_STATE,
		.vni = policy->key.vni,
		.ip = policy->key.ip,
		.to = policy->key.to,
		.spi = policy->value.spi,
	};

	return table_find(r, &key);
}

static struct item *
guard_of(const struct reconciler *r, const struct fact *space)
{
	struct fact_key key = {
		.kind = FACT_GUARD,
		.port = space->value.port,
		.vni = space->key.vni,
	};

	return table_find(r, &key);
}

static bool
is_encrypted(const struct fact *space)
{
	return (space->value.flags & FACT_ENCRYPTED) != 0;
}

/* Returns true if the item depends on something that will be created. */
static bool
waits(const struct reconciler *r, const struct item *it)
{
	if (is_content(it) && is_awaited(r, it->space->space))
		return true;
	/* A return route may disappear with its task's old interface. */
	if (!it->is_wanted && it->wanted.key.kind != FACT_RETURN)
		return false;
	switch ((enum fact_kind)it->wanted.key.kind) {
	case FACT_SPACE:
		return is_encrypted(&it->wanted) &&
		       is_awaited(r, guard_of(r, &it->wanted));
	case FACT_POLICY:
		return is_awaited(r, state_of(r, &it->wanted));
	case FACT_BACKEND:
		return is_awaited(r, service_of(r, &it->wanted.key));
	case FACT_RETURN:
		return is_awaited(r, table_task(r, it));
	case FACT_SENDER: /* cannot depend on another network */
		return is_awaited(r, it->space->space);
	case FACT_GUARD:
	case FACT_STATE:
	case FACT_ADDRESS:
	case FACT_CALLER:
	case FACT_PEER:
	case FACT_HOLD:
	case FACT_SERVICE:
	case FACT_SELF:
	case FACT_TASK:
	case FACT_RESOLVER:
		return false;
	case FACT_KIND_COUNT:
		break;
	}
	unreachable();
}

/* Returns true if an encrypted network has no wanted GUARD: it is not created
 * then. */
static bool
is_unguarded(const struct reconciler *r, const struct item *it)
{
	const struct item *guard;

	if (it->wanted.key.kind != FACT_SPACE || !it->is_wanted ||
	    !is_encrypted(&it->wanted))
		return false;
	guard = guard_of(r, &it->wanted);
	return guard == NULL || !guard->is_wanted;
}

/* ---- facts that must stay for now --------------------------------------- */

/* A GUARD stays as long as its network may exist. */
static bool
guard_holds(const struct item *it)
{
	const struct item *space = it->space->space;

	if (space == NULL || !space->is_there)
		return false;
	if (!space->is_wanted || (space->there.value.flags & FACT_BROKEN))
		return true;
	return is_encrypted(&space->there) &&
	       space->there.value.port == it->there.key.port;
}

/* A STATE stays until the policy that uses it was changed or removed. */
static bool
state_holds(const struct reconciler *r, const struct item *it)
{
	struct fact_key key = { .kind = FACT_POLICY };

	for (size_t i = table_at(r, &key); i < r->count; i++) {
		const struct item *policy = r->items[i];

		if (policy->wanted.key.kind != FACT_POLICY)
			break;
		if (policy->differs && policy->is_there &&
		    policy->there.value.spi == it->there.key.spi &&
		    memcmp(&policy->there.key.ip, &it->there.key.ip,
			   sizeof(struct ip)) == 0 &&
		    memcmp(&policy->there.key.to, &it->there.key.to,
			   sizeof(struct ip)) == 0)
			return true;
	}
	return false;
}

static bool
same_service(const struct fact_key *a, const struct fact_key *b)
{
	return a->kind == b->kind && a->proto == b->proto &&
	       a->port == b->port && a->vni == b->vni &&
	       memcmp(&a->ip, &b->ip, sizeof(a->ip)) == 0;
}

/* A service stays until its backends are removed. */
static bool
service_holds(const struct reconciler *r, const struct item *it)
{
	struct fact_key key = it->there.key;

	key.kind = FACT_BACKEND;
	for (size_t i = table_at(r, &key); i < r->count; i++) {
		const struct item *backend = r->items[i];

		if (!same_service(&backend->wanted.key, &key))
			break;
		if (backend->is_there && !backend->is_wanted)
			return true;
	}
	return false;
}

static bool
is_active(bool exists, const struct fact *backend)
{
	return exists && backend->value.weight > 0 &&
	       (backend->value.flags & FACT_BROKEN) == 0;
}

/* Returns true if the backend gets new connections and should not. */
static bool
is_ending(const struct item *it)
{
	return it->wanted.key.kind == FACT_BACKEND &&
	       is_active(it->is_there, &it->there) &&
	       !is_active(it->is_wanted, &it->wanted);
}

/* Removals wait for additions, unless another backend stays. They do not wait
 * for additions that keep failing. */
static struct group
group_of(const struct reconciler *r, size_t any)
{
	const struct fact_key *key = &r->items[any]->wanted.key;
	struct group g = { .end = any };
	bool stays = false, comes = false;

	while (g.end > 0 && same_service(key, &r->items[g.end - 1]->wanted.key))
		g.end--;
	for (; g.end < r->count; g.end++) {
		const struct item *it = r->items[g.end];

		if (!same_service(key, &it->wanted.key))
			break;
		if (!is_active(it->is_wanted, &it->wanted))
			continue;
		if (is_active(it->is_there, &it->there))
			stays = true;
		else if (!has_failed(it))
			comes = true;
	}
	g.hold = comes && !stays;
	return g;
}

static bool
is_held(const struct reconciler *r, const struct plan *p, const struct item *it)
{
	if (it->wanted.key.kind == FACT_BACKEND)
		return is_ending(it) && p->group.hold;
	if (it->is_wanted)
		return false;
	if (it->wanted.key.kind == FACT_GUARD)
		return guard_holds(it);
	if (it->wanted.key.kind == FACT_SERVICE)
		return service_holds(r, it);
	return it->wanted.key.kind == FACT_STATE && state_holds(r, it);
}

/* ---- one item ----------------------------------------------------------- */

static enum reconcile_verb
verb_of(const struct item *it)
{
	if (!it->is_there)
		return RECONCILE_ADD;
	if (!it->is_wanted)
		return RECONCILE_REMOVE;
	if ((it->wanted.key.kind == FACT_RETURN ||
	     it->wanted.key.kind == FACT_RESOLVER) &&
	    is_moved(&it->wanted, &it->there))
		return RECONCILE_ADD;
	return RECONCILE_CHANGE;
}

/*
 * A guest's namespace survives its SPACE, and the kernel removes interfaces
 * with a delay. So a guest's TASK is removed explicitly, and its processes
 * notice.
 */
static bool
is_guest(const struct item *it)
{
	return it->wanted.key.kind == FACT_TASK &&
	       it->there.value.nth == FACT_GUEST;
}

static bool
goes_with_space(const struct item *it)
{
	const struct item *space = it->space->space;

	return is_content(it) && !is_guest(it) && !it->is_wanted &&
	       space != NULL && space->is_there && !space->is_wanted;
}

/* Returns true if the item can be corrected now. */
static bool
judge(struct reconciler *r, struct plan *p, struct item *it)
{
	if (!it->space->known || is_backing_off(r, it)) {
		if (it->space->known)
			r->wake_ms = min_u64(r->wake_ms, it->retry_ms);
		if (!it->space->known || !has_failed(it))
			p->pending = true;
		return false;
	}
	if (is_unguarded(r, it)) {
		item_fail(r, it, -EPERM);
		it->tries = RECONCILE_TRIES;
		r->wake_ms = min_u64(r->wake_ms, it->retry_ms);
		return false;
	}
	return !goes_with_space(it) && !is_held(r, p, it) && !waits(r, it);
}

static void
find_todo(struct reconciler *r, struct plan *p)
{
	r->todo_count = 0;
	for (size_t i = 0; i < r->count; i++) {
		struct item *it = r->items[i];

		if (!it->differs)
			continue;
		if (it->wanted.key.kind == FACT_BACKEND && i >= p->group.end)
			p->group = group_of(r, i);
		if (!judge(r, p, it))
			continue;
		it->verb = verb_of(it);
		r->todo = mem_grow(r->todo, r->todo_count, &r->todo_cap,
				   sizeof(struct item *));
		r->todo[r->todo_count++] = it;
	}
}

/* ---- order -------------------------------------------------------------- */

/* Returns true if the backend ends and its service stays. */
static bool
is_late(const struct reconciler *r, const struct item *it)
{
	const struct item *service;

	if (it->wanted.key.kind != FACT_BACKEND)
		return false;
	if (it->verb != RECONCILE_REMOVE)
		return is_ending(it);
	service = service_of(r, &it->wanted.key);
	return service != NULL && service->is_wanted;
}

static void
put(struct reconciler *r, struct item *it)
{
	struct reconcile_op *op = &r->ops[r->step_count];

	if (r->step_count == RECONCILE_STEP_MAX)
		return;
	r->step[r->step_count++] = it;
	op->verb = it->verb;
	op->fact = it->verb == RECONCILE_REMOVE ? it->there : it->wanted;
	op->code = 0;
}

static void
put_in_order(struct reconciler *r)
{
	size_t n = r->todo_count;

	r->step_count = 0;
	for (size_t i = n; i-- > 0;)
		if (r->todo[i]->verb == RECONCILE_REMOVE &&
		    !is_late(r, r->todo[i]))
			put(r, r->todo[i]);
	for (size_t i = 0; i < n; i++)
		if (r->todo[i]->verb != RECONCILE_REMOVE &&
		    !is_late(r, r->todo[i]))
			put(r, r->todo[i]);
	for (size_t i = 0; i < n; i++)
		if (is_late(r, r->todo[i]))
			put(r, r->todo[i]);
}

void
plan_step(struct reconciler *r)
{
	struct plan p = { .pending = !r->was_read };

	check(r->out == 0);
	r->wake_ms = UINT64_MAX;
	for (size_t i = 0; i < r->space_count; i++)
		if (!r->spaces[i]->known)
			p.pending = true;
	find_todo(r, &p);
	put_in_order(r);
	r->settled = r->step_count == 0;
	if (r->settled && !p.pending)
		r->whole = r->generation;
}
