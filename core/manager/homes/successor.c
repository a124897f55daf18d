/* successor.c - see successor.h. */
#include "core/manager/homes/successor.h"

#include "core/base/str.h"
#include "core/manager/homes/identity.h"
#include "core/model/naming.h"

static struct successor
successor_live(const struct volume_object *o)
{
	return (struct successor){ o->state == VOLUME_THERE
					   ? str_or(o->node_id, NULL)
					   : NULL,
				   copy_name_live(o) };
}

struct successor
successor_of_former(const struct homes_view *v, const struct volume_object *o,
		    const struct volume_copy *c)
{
	if (c->was_synced || identity_precedes(v, o, c, NULL))
		return successor_live(o);
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *later = &o->copies.v[i];

		if (identity_precedes(v, o, c, later))
			return (struct successor){ later->node_id,
						   { COPY_FORMER, o->name,
						     o->head.id,
						     .epoch = later->epoch } };
	}
	return (struct successor){ 0 };
}

static void
add_order(struct homes_view *v, struct addressed_orders *to,
	  const char *node_id, struct volume_order o)
{
	*array_push(&to->all, &v->arena) =
		(struct addressed_order){ node_id, o };
}

/* Returns no orders without a successor, or if a node was removed. */
static struct addressed_orders
order_comparison(struct homes_view *v, const char *node_id,
		 struct copy_name copy, struct successor s)
{
	struct addressed_orders ret = { 0 };
	char *addr;

	if (s.node_id == NULL || homes_node(v, s.node_id) == NULL ||
	    homes_node(v, node_id) == NULL)
		return ret;
	addr = arena_alloc(&v->arena, NODE_ADDR_MAX);
	(void)node_gossip_addr(homes_node(v, s.node_id), addr);
	add_order(v, &ret, s.node_id, order_offer(s.copy, node_id, 0));
	add_order(
		v, &ret, node_id,
		order_compare(copy, s.copy.epoch,
			      (struct copy_source){ s.node_id, .addr = addr }));
	return ret;
}

struct addressed_orders
successor_order_former(struct homes_view *v, const struct volume_object *o,
		       const struct volume_copy *c)
{
	const struct copy_name copy = { COPY_FORMER, o->name, o->head.id,
					.epoch = c->epoch };

	return order_comparison(v, c->node_id, copy,
				successor_of_former(v, o, c));
}

struct addressed_orders
successor_order_expired(struct homes_view *v, const struct volume_object *o,
			const char *node_id, const struct volume_fact *f)
{
	const struct copy_name copy = copy_name_of(f);
	const bool was_replaced = f->complete && volume_has_standby(o);
	struct addressed_orders ret = { 0 };

	if (was_replaced && o->state != VOLUME_THERE)
		return ret; /* its successor is arriving */
	if (was_replaced)
		ret = order_comparison(v, node_id, copy, successor_live(o));
	if (f->comparison >= COMPARISON_DAMAGED)
		add_order(v, &ret, node_id, order_retire(copy, 0));
	else if (ret.all.count == 0 || f->comparison >= COMPARISON_SAME)
		add_order(v, &ret, node_id, order_drop(copy));
	return ret;
}

bool
successor_confirms(struct homes_view *v, const struct volume_object *o,
		   uint32_t at)
{
	const struct volume_copy *c = &o->copies.v[at];
	const struct volume_report *r = homes_report(v, c->node_id);
	const struct volume_fact *f =
		r != NULL ? volume_report_copy(r, COPY_FORMER, o->head.id,
					       c->epoch)
			  : NULL;
	struct volume_object *to;

	if (c->comparison >= COMPARISON_SAME)
		return c->comparison < COMPARISON_DAMAGED;
	if (f == NULL || (c->comparison == COMPARISON_DUE &&
			  f->comparison < COMPARISON_SAME))
		return false;
	to = homes_edit(v, o);
	if (c->comparison == COMPARISON_NONE) {
		to->copies.v[at].comparison = COMPARISON_DUE;
		return false;
	}
	to->copies.v[at].comparison = f->comparison;
	if (f->comparison >= COMPARISON_DAMAGED)
		to->copies.v[at].damaged_file =
			arena_printf(object_arena(to), "%.1000s",
				     str_or(f->damaged_file, "?"));
	return false;
}
