/* branch.c - see state_branch(). */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/state/state_impl.h"

bool
state_owns(const struct state *s, enum object_type type)
{
	static const bool copied[OBJECT_TYPE_COUNT] = {
		[OBJECT_SERVICE] = true, [OBJECT_NETWORK] = true,
		[OBJECT_SECRET] = true,	 [OBJECT_CONFIG] = true,
		[OBJECT_CONTENT] = true,
	};

	return !s->is_branch || copied[type];
}

static struct index
copy_index(const struct index *from)
{
	struct index x = { .cmp = from->cmp, .count = from->count };

	if (from->count == 0)
		return x;
	x.cap = from->count;
	x.v = mem_new_array(x.cap, sizeof(*x.v));
	memcpy(x.v, from->v, x.count * sizeof(*x.v));
	return x;
}

static void
copy_table(struct state *to, enum object_type type)
{
	struct index *all = &to->all[type];

	*all = copy_index(all);
	to->names[type] = copy_index(&to->names[type]);
	map_init(&to->ids[type], to->ids[type].seed);
	for (size_t i = 0; i < all->count; i++) {
		struct object *o = object_ref(all->v[i]);

		check(map_put(&to->ids[type], o->id, o) == NULL);
	}
}

struct state *
state_branch(const struct state *s)
{
	struct state *branch = mem_new(sizeof(*branch));

	check(!s->is_branch);
	*branch = *s;
	branch->is_branch = true;
	tags_unshare(branch);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		if (state_owns(branch, (enum object_type)t))
			copy_table(branch, (enum object_type)t);
	return branch;
}
