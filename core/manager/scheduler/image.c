/*
 * image.c - which images each node has and can serve to others, as it reported
 * them (controllers.h). A node that has not reported may have any, and serves
 * none.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/manager/scheduler/node.h"
#include "core/model/naming.h"

/* Replaces a set of keys. Returns false, and makes it empty, if they are
 * malformed or too many. */
static bool
take_keys(const struct bytes *keys, uint64_t **v, size_t *ret_count)
{
	size_t count = keys->len / sizeof(uint64_t);
	bool fine =
		keys->len % sizeof(uint64_t) == 0 && count <= IMAGE_KEYS_MAX;

	*ret_count = fine ? count : 0;
	*v = mem_resize(*v, (*ret_count + 1) * sizeof(**v));
	if (*ret_count > 0) {
		memcpy(*v, keys->p, keys->len);
		qsort(*v, count, sizeof(**v), sorted_cmp_u64);
	}
	return fine;
}

static bool
has_key(const uint64_t *v, size_t count, uint64_t key)
{
	return count > 0 &&
	       bsearch(&key, v, count, sizeof(key), sorted_cmp_u64);
}

void
sched_nodes_images(struct sched_nodes *nodes, const char *node_id,
		   const struct bytes *keys)
{
	struct sched_node *n = sched_nodes_get(nodes, node_id);

	if (n == NULL)
		return;
	n->images_known = take_keys(keys, &n->images, &n->image_count);
	rules_node(nodes, n);
}

bool
sched_node_has_image(const struct sched_node *n, uint64_t key)
{
	return has_key(n->images, n->image_count, key);
}

void
sched_nodes_given(struct sched_nodes *nodes, const char *node_id,
		  const struct bytes *keys)
{
	struct sched_node *n = sched_nodes_get(nodes, node_id);

	if (n == NULL)
		return;
	n->shares = true;
	(void)take_keys(keys, &n->given, &n->given_count);
	rules_node(nodes, n);
}

bool
sched_node_gives(const struct sched_node *n, uint64_t key)
{
	return has_key(n->given, n->given_count, key);
}

bool
sched_nodes_give(const struct sched_nodes *nodes, const char *ref)
{
	uint64_t key;

	if (!image_ref_key(ref, &key))
		return false;
	for (size_t i = 0; i < nodes->count; i++)
		if (sched_node_gives(nodes->v[i], key) &&
		    nodes->v[i]->object != NULL &&
		    nodes->v[i]->object->status.state == NODE_READY)
			return true;
	return false;
}

bool
sched_node_addr(const struct sched_node *n, char ret[NODE_ADDR_MAX])
{
	return n->object != NULL && node_gossip_addr(n->object, ret);
}

static void
copy_keys(struct sched_nodes *nodes, const char *node_id, const uint64_t *v,
	  size_t count,
	  void (*put)(struct sched_nodes *nodes, const char *node_id,
		      const struct bytes *keys))
{
	put(nodes, node_id,
	    &(struct bytes){ (const uint8_t *)v, count * sizeof(*v) });
}

void
sched_nodes_copy_images(struct sched_nodes *nodes,
			const struct sched_nodes *from)
{
	for (size_t i = 0; i < from->count; i++) {
		const struct sched_node *n = from->v[i];

		if (n->images_known)
			copy_keys(nodes, n->id, n->images, n->image_count,
				  sched_nodes_images);
		if (n->shares)
			copy_keys(nodes, n->id, n->given, n->given_count,
				  sched_nodes_given);
	}
}
