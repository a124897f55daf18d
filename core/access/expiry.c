/*
 * expiry.c - ends the exceptions of an upgrade that nothing uses any more, so
 * that a later service with the same name does not inherit them. They do not
 * end immediately, because "down" and "up", or a rollback, must find them.
 */
#include "core/access/access_impl.h"
#include "core/codec/strings.h"
#include "core/manager/access_use.h"
#include "core/manager/controllers_impl.h"

/* An entry ends if it is unused at two checks in a row. This interval keeps a
 * daily restart from coinciding with both. */
#define CHECK_MS (13 * 3600 * UINT64_C(1000))

static struct kept_access
find_unused(const struct kept_access *kept, const struct state *s,
	    struct arena *a)
{
	owned(arena_fini) struct arena scratch = { 0 };
	const struct kept_access used = access_in_use(s, &scratch);
	struct kept_access ret = { 0 };

	for (uint32_t i = 0; i < kept->ports.count; i++)
		if (!access_has_any_port(&used.ports, kept->ports.v[i]))
			*array_push(&ret.ports, a) =
				arena_strdup(a, kept->ports.v[i]);
	for (uint32_t i = 0; i < kept->sockets.count; i++)
		if (!strings_has(&used.sockets, kept->sockets.v[i]))
			*array_push(&ret.sockets, a) =
				arena_strdup(a, kept->sockets.v[i]);
	return ret;
}

static struct strings
without_both(const struct strings *all, const struct strings *x,
	     const struct strings *y, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (!strings_has(x, all->v[i]) || !strings_has(y, all->v[i]))
			*array_push(&ret, a) = all->v[i];
	return ret;
}

struct kept_access
access_expire(struct access_expiry *x, const struct state *s, struct arena *a)
{
	struct kept_access ret = *state_cluster(s)->kept_access;
	struct arena next = { 0 };
	const struct kept_access unused = find_unused(&ret, s, &next);

	ret.ports =
		without_both(&ret.ports, &x->unused.ports, &unused.ports, a);
	ret.sockets = without_both(&ret.sockets, &x->unused.sockets,
				   &unused.sockets, a);
	arena_fini(&x->arena);
	x->arena = next;
	x->unused = unused;
	return ret;
}

void
access_expiry_step(struct access_expiry *x, struct plan *p)
{
	const struct cluster *c = state_cluster(p->m->state);
	struct kept_access left;
	struct cluster *to;

	if (c == NULL || c->kept_access == NULL ||
	    c->kept_access->ports.count + c->kept_access->sockets.count == 0)
		return;
	if (p->now.mono_ms < x->due_ms) {
		plan_wake_in(p, x->due_ms - p->now.mono_ms);
		return;
	}
	x->due_ms = p->now.mono_ms + CHECK_MS;
	plan_wake_in(p, CHECK_MS);
	left = access_expire(x, p->m->state, &p->arena);
	if (model_equal(&kept_access_type, &left, c->kept_access))
		return;
	to = edits_change(&p->edits, c);
	to->kept_access = model_dup(&kept_access_type, &left, object_arena(to));
}
