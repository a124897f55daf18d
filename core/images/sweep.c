/*
 * sweep.c - orders the nodes to remove uploaded images that nothing needs. No
 * registry has such an image, so an image that a user may still want is kept:
 *
 * - An upload is outdated if its tag now refers to another image, or if it was
 *   deployed and a later upload of the same repository has replaced it. It is
 *   removed after a week, or after ten later uploads.
 * - A deployer's load that was never deployed goes after a week, or with the
 *   user's role.
 * - A copy of a project's files goes once nothing needs it any more, or after a
 * week if it was never deployed.
 * - Any other load stays.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/model/naming.h"
#include "core/model/team/user.h"
#include "core/model/secret_data.h"

#define KEEP_NS (NS_PER_S * 3600 * 24 * 7)
#define KEEP_COUNT 10

/* The later loads of the same user and repository. */
struct successors {
	size_t count;
	bool is_needed;
};

static int
by_repository(const struct load_record *x, const struct load_record *y)
{
	const size_t x_len = (size_t)(strrchr(x->name, ':') - x->name);
	const size_t y_len = (size_t)(strrchr(y->name, ':') - y->name);

	if (x_len != y_len)
		return x_len < y_len ? -1 : 1;
	return memcmp(x->name, y->name, x_len)
		       ?: strcmp(str_or(x->user_id, ""),
				 str_or(y->user_id, ""));
}

static int
newest_first(const void *p, const void *q)
{
	const struct load_record *x = *(const struct load_record *const *)p;
	const struct load_record *y = *(const struct load_record *const *)q;

	if (by_repository(x, y) != 0)
		return by_repository(x, y);
	if (x->head.made != y->head.made)
		return x->head.made > y->head.made ? -1 : 1;
	return strcmp(x->head.id, y->head.id);
}

/* Wakes the controller at the end of that week. */
static bool
is_a_week_ago(struct plan *p, int64_t ns)
{
	if (p->now.wall_ns < ns + KEEP_NS)
		plan_wake_at(p, ns + KEEP_NS);
	return p->now.wall_ns >= ns + KEEP_NS;
}

static bool
is_spare(struct plan *p, const struct load_record *l,
	 const struct successors *later)
{
	const struct team_user *u =
		state_get(p->m->state, OBJECT_USER, str_or(l->user_id, ""));
	const bool is_outdated = l->state != LOAD_CURRENT ||
				 (l->was_used && later->is_needed) ||
				 str_starts(l->name, FILES_REPOSITORY);

	if (l->was_used && !is_outdated)
		return false;
	if (l->was_used && str_starts(l->name, FILES_REPOSITORY))
		return true;
	if (!str_empty(l->user_id) &&
	    (u == NULL || u->spec.role < USER_DEPLOYER ||
	     l->state == LOAD_REMOVED))
		return true;
	if (is_outdated && later->count >= KEEP_COUNT)
		return true;
	return (is_outdated || u != NULL) &&
	       is_a_week_ago(p, l->head.created_at);
}

/* The image may have got further tags since, with records of their own. */
static int64_t
last_tagged_at(const struct state *state, const struct load_record *l)
{
	int64_t ret = 0;

	state_each (struct load_record, x, state, OBJECT_LOAD)
		if (x->tagged_at > ret && str_eq(x->digest, l->digest))
			ret = x->tagged_at;
	return ret;
}

/* An admin's "image rm" is for one host, so the others keep their tags. Returns
 * whether a node may still have the image. */
static bool
order_removal(struct controllers *m, const struct load_record *l)
{
	struct arena *a =
		&((struct image_keeper *)feature_state(m, &images_feature))
			 ->arena;
	const bool keeps_tag =
		str_empty(l->user_id) && l->state == LOAD_REMOVED;
	bool is_left = false;

	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];
		struct load_orders *o;

		is_left |= n->object != NULL && !n->images_known;
		if (n->object == NULL ||
		    !sched_node_has_image(n, image_key(l->digest)))
			continue;
		is_left = true;
		o = images_orders(m, n->id);
		if (o->drops.count < IMAGE_ORDERS_MAX)
			*array_push(&o->drops, a) = (struct load_drop){
				arena_strdup(a, l->digest),
				keeps_tag
					? NULL
					: arena_strdup(a, load_local_tag(l, a)),
				last_tagged_at(m->state, l)
			};
	}
	return is_left;
}

static void
maintain(struct controllers *m, struct plan *p, const struct load_record *l,
	 struct successors *later)
{
	const bool is_needed = images_need_load(m, l);
	struct load_record *to;

	if (is_needed && (!l->was_used || l->dropped_at != 0)) {
		to = edits_change(&p->edits, l);
		to->was_used = true;
		to->dropped_at = 0;
	} else if (l->dropped_at != 0) {
		/* Another tag or a container may keep the image
		 * indefinitely. */
		if (!order_removal(m, l) || is_a_week_ago(p, l->dropped_at))
			edits_delete(&p->edits, l);
	} else if (!is_needed && is_spare(p, l, later)) {
		to = edits_change(&p->edits, l);
		to->dropped_at = p->now.wall_ns;
	}
	later->count++;
	later->is_needed |= is_needed;
}

void
image_sweep_step(struct controllers *m, struct plan *p)
{
	const struct object_span all = state_all(m->state, OBJECT_LOAD);
	struct successors later = { 0 };
	const struct load_record **v;

	if (all.count == 0)
		return;
	v = arena_dup(&p->arena, all.v, all.count * sizeof(void *));
	qsort(v, all.count, sizeof(void *), newest_first);
	for (size_t i = 0; i < all.count && !plan_is_full(p); i++) {
		if (i > 0 && by_repository(v[i - 1], v[i]) != 0)
			later = (struct successors){ 0 };
		maintain(m, p, v[i], &later);
	}
}
