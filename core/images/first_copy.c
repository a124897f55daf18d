/* first_copy.c - a backup needs an image that no node has, such as that of a
 * scheduled job that has not run yet. One node pulls it. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/images/images_impl.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/backup_job.h"
#include "core/model/disk_space.h"
#include "core/model/host/witness.h"
#include "core/model/naming.h"

#define NODES_MAX 3 /* that try, one after the other */

struct pullers {
	const struct sched_node *v[NODES_MAX];
	size_t count;
};

/* A copy on a host that does not list its images would never be found. */
static struct pullers
pullers_of(const struct controllers *m)
{
	struct pullers ret = { 0 };

	for (size_t i = 0; i < m->nodes.count && ret.count < NODES_MAX; i++) {
		const struct node_object *n = m->nodes.v[i]->object;

		if (n != NULL && n->status.state == NODE_READY &&
		    m->nodes.v[i]->images_known && !witness_is(&n->spec) &&
		    n->status.disk < DISK_NEARLY_FULL)
			ret.v[ret.count++] = m->nodes.v[i];
	}
	return ret;
}

bool
images_need_pull(const struct controllers *m, const char *image)
{
	bool is_known = false;
	uint64_t key;

	if (!image_ref_key(image, &key) || image_gc_is_loaded(m, image))
		return false;
	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (n->object == NULL || n->object->status.state == NODE_DOWN)
			continue;
		if (sched_node_has_image(n, key) || sched_node_gives(n, key))
			return false;
		is_known |= n->images_known;
	}
	return is_known;
}

static void
order_first_copy(struct controllers *m, const char *image)
{
	struct image_keeper *k = feature_state(m, &images_feature);
	const char *name = images_name_to_pull(image, NULL, &k->arena);
	const struct pullers all = pullers_of(m);

	for (size_t i = 0; name != NULL && i < all.count; i++) {
		struct load_orders *o = images_orders(m, all.v[i]->id);

		if (o->copies.count < IMAGE_ORDERS_MAX) {
			strings_add(&o->copies, &k->arena, name);
			strings_add(&o->optional, &k->arena, name);
		}
		if (image_copy_error(m, all.v[i], name) == NULL)
			return;
	}
}

void
image_first_copies_step(struct controllers *m)
{
	state_each (struct backup_job, j, m->state, OBJECT_BACKUP_JOB)
		if (j->of.kind == BACKUP_OF_IMAGE && j->verb == BACKUP_SAVE &&
		    j->phase == BACKUP_QUEUED &&
		    images_need_pull(m, j->of.name))
			order_first_copy(m, j->of.name);
}

const char *
images_pull_error(const struct controllers *m, const char *image,
		  struct arena *a)
{
	const char *name = str_or(images_name_to_pull(image, NULL, a), "");
	const struct pullers all = pullers_of(m);

	if (all.count == 0)
		return "no node has room to pull it";
	for (size_t i = 0; i < all.count; i++)
		if (image_copy_error(m, all.v[i], name) == NULL)
			return NULL;
	return arena_printf(a, "%s cannot pull it: %.300s",
			    node_name(all.v[0]->object),
			    image_copy_error(m, all.v[0], name));
}
