/* fill_orders.c - the orders that each phase of a fill gives to the nodes. */
#include "core/base/str.h"
#include "core/point/fill_impl.h"

static bool
uses_up(const struct homes_view *v, const struct fill *f,
	const struct fill_item *item)
{
	const struct point *p = state_get(v->state, OBJECT_POINT, f->point_id);
	unsigned readers = 0;

	for (uint32_t i = 0; i < f->items.count; i++)
		readers += str_eq(f->items.v[i].from.id, item->from.id);
	return item->moves ||
	       (p != NULL && p->origin == POINT_FOR_COPY && readers == 1 &&
		(!f->is_from_backup || is_folder(item)));
}

/* restic has already filled a volume's copy, so the node only confirms that it
 * is complete. */
static struct copy_name
name_of_snapshot(const struct snapshot *s)
{
	const enum copy_role role = !str_empty(s->id)	 ? COPY_POINT
				    : str_empty(s->path) ? COPY_FORMER
							 : 0;

	if (!str_empty(s->backup_id))
		return (struct copy_name){ str_empty(s->id) ? 0 : COPY_INCOMING,
					   .id = s->id, .epoch = 1 };
	return (struct copy_name){ role, .id = str_or(s->id, s->volume_id),
				   .epoch = s->epoch };
}

/* The verb is 0 if the item needs no order. */
static struct volume_order
order_for(struct homes_view *v, const struct fill *f,
	  const struct fill_item *item)
{
	const struct replacement r = replacement_of(f, item);

	if (f->phase >= FILL_COPYING && is_due(f, item) &&
	    f->phase <=
		    (f->purpose == FILL_CARRY ? FILL_COPYING : FILL_COMMITTING))
		return order_fill(replace_name(r),
				  name_of_snapshot(&item->from),
				  item->from.path, uses_up(v, f, item));
	if (f->phase == FILL_ARRIVING && !is_folder(item))
		return replace_order(r, true).order;
	if (f->phase == FILL_ARRIVING && !item->is_swapped)
		return order_swap(replace_name(r), item->aside);
	if (f->phase == FILL_CLEANING && item->moves)
		return order_return_snapshot(replace_name(r),
					     name_of_snapshot(&item->from),
					     item->from.path);
	if (f->phase == FILL_CLEANING && is_folder(item))
		return order_unfill(replace_name(r));
	return (struct volume_order){ 0 };
}

void
fill_orders(struct homes_view *v, struct addressed_orders *to)
{
	state_each (struct fill, f, v->state, OBJECT_FILL)
		for (uint32_t i = 0; i < f->items.count; i++) {
			const struct addressed_order x = {
				f->items.v[i].from.node_id,
				order_for(v, f, &f->items.v[i])
			};

			if (x.order.verb != 0)
				*array_push(&to->all, &v->arena) = x;
		}
}
