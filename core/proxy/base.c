/* base.c - see base.h. */
#include "core/proxy/base.h"

#include "core/base/mem.h"

struct proxy_base *
proxy_base_new(struct net_items items)
{
	struct proxy_base *b = mem_new(sizeof(*b));

	b->refs = 1;
	b->items.count = items.count;
	b->items.v = arena_array(&b->arena, items.count, sizeof(*items.v));
	for (uint32_t i = 0; i < items.count; i++)
		model_copy(&net_item_type, &items.v[i], &b->arena,
			   &b->items.v[i]);
	return b;
}

struct proxy_base *
proxy_base_ref(struct proxy_base *b)
{
	if (b != NULL)
		__atomic_add_fetch(&b->refs, 1, __ATOMIC_RELAXED);
	return b;
}

void
proxy_base_unref(struct proxy_base *b)
{
	if (b == NULL || __atomic_sub_fetch(&b->refs, 1, __ATOMIC_ACQ_REL) > 0)
		return;
	arena_wipe(&b->arena);
	mem_free(b);
}
