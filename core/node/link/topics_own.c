/* topics_own.c - the topics of images, volumes and registries; see topics.h. */
#include "core/api/feature_node.h"
#include "core/api/state_backup.h"
#include "core/codec/fields.h"
#include "core/manager/pull_auth.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/node/link/session_impl.h"
#include "core/node/node_impl.h"

/* clang-format off */
#define THIS struct image_list
LOCAL_TYPE(image_list, "ImageList",
	BYTES(images, "Images", 1, 0),
	BYTES(given, "Given", 2, 0),
	BOOL(shares, "Shares", 3, 0));
#undef THIS

#define THIS struct image_orders
LOCAL_TYPE(image_orders, "ImageOrders",
	U64(disk_goal, "DiskGoal", 1, 0),
	BYTES(needed, "Needed", 2, 0),
	BYTES(elsewhere, "Elsewhere", 3, 0),
	BYTES(expendable, "Expendable", 4, OMIT));
#undef THIS
/* clang-format on */

static struct bytes
bytes_of(const struct buf *b)
{
	return (struct bytes){ (const uint8_t *)b->p, b->len };
}

static void *
list_images(struct feature_node *v)
{
	const struct node_host *h = &v->node->host;
	const struct image_list l = { bytes_of(&h->images), bytes_of(&h->given),
				      h->shares };

	return h->images_hash != 0 ? arena_dup(v->arena, &l, sizeof(l)) : NULL;
}

static void
note_images(struct feature_node *v, const char *node_id, const void *report)
{
	const struct image_list *l = report;

	controllers_images(v->controllers, node_id, &l->images);
	if (l->shares)
		controllers_given(v->controllers, node_id, &l->given);
}

void
topics_order_images(struct node *n, const char *node_id, uint64_t session,
		    uint64_t disk_used)
{
	owned(buf_fini) struct buf needed = { 0 }, elsewhere = { 0 },
				   expendable = { 0 };
	struct image_orders o = { 0 };

	if (disk_used > 0 && n->controllers != NULL && !hold_is_on(n->state))
		o.disk_goal = image_gc_goal(n->state, disk_used);
	if (o.disk_goal == 0)
		return;
	image_gc_needed(n->state, &needed);
	image_gc_elsewhere(n->controllers, node_id, &elsewhere);
	image_gc_expendable(n->controllers, &expendable);
	o.expendable = bytes_of(&expendable);
	o.needed = bytes_of(&needed);
	o.elsewhere = bytes_of(&elsewhere);
	topics_order(n, &images_topic, node_id, session, &o);
}

static void
collect_images(struct feature_node *v, const void *orders)
{
	const struct image_orders *o = orders;

	if (o != NULL && o->disk_goal > 0)
		supply_collect(v->node, o);
}

const struct feature images_topic = {
	.name = "images",
	.report = &image_list_type,
	.orders = &image_orders_type,
	.part = &(const struct feature_part){ .report = list_images,
					      .take_report = note_images,
					      .take_orders = collect_images },
};

static void *
list_volumes(struct feature_node *v)
{
	return volumes_report(v->node);
}

static void
note_volumes(struct feature_node *v, const char *node_id, const void *report)
{
	controllers_volumes(v->controllers, node_id, report);
}

/* The controller builds the orders of all nodes in one pass. They precede the
 * tasks that need them, and may precede the ID of a new session. */
void
topics_order_volumes(struct node *n)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct node_orders_list all =
		controllers_volume_orders(n->controllers, n->now, &a);

	for (uint32_t i = 0; i < all.count; i++)
		topics_order(n, &volumes_topic, all.v[i].node_id, 0,
			     all.v[i].orders);
}

static void
take_volumes(struct feature_node *v, const void *orders)
{
	if (orders != NULL)
		volumes_take_orders(v->node, orders);
}

const struct feature volumes_topic = {
	.name = "volumes",
	.report = &volume_report_type,
	.orders = &volume_orders_type,
	.part = &(const struct feature_part){ .report = list_volumes,
					      .take_report = note_volumes,
					      .take_orders = take_volumes },
};

static void *
list_registries(struct feature_node *v, const char *node_id)
{
	const struct registry_hosts h = pull_auth_hosts(v->state, v->arena);

	(void)node_id;
	return arena_dup(v->arena, &h, sizeof(h));
}

static void
take_registries(struct feature_node *v, const void *orders)
{
	struct session *s = v->node->session;

	arena_fini(&s->registries_arena);
	s->registries =
		model_dup(&registry_hosts_type, orders, &s->registries_arena);
}

const struct feature registries_topic = {
	.name = "registries",
	.orders = &registry_hosts_type,
	.orders_follow = ON(REGISTRY),
	.part = &(const struct feature_part){ .orders_for = list_registries,
					      .take_orders = take_registries },
};
