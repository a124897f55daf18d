/* image_gc.c - see image_gc.h. */
#include "core/manager/scheduler/image_gc.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/references.h"
#include "core/model/naming.h"
#include "core/model/image/load.h"
#include "core/model/image/pin.h"
#include "core/manager/update/revision.h"

/* ---- the limits ------------------------------------------------------ */

unsigned
image_gc_goal(const struct state *state, uint64_t used)
{
	const struct cluster *c = state_cluster(state);
	const char *text =
		c != NULL ? kvs_get(&c->spec.labels, LABEL_IMAGE_GC) : NULL;
	struct image_limits limits;
	struct err ignored;

	if (c == NULL || image_limits_parse(str_or(text, IMAGE_GC_DEFAULT),
					    &limits, &ignored) < 0)
		return 0;
	return limits.high != 0 && used >= limits.high ? limits.low : 0;
}

/* ---- the images ------------------------------------------------------ */

static void
sort_unique(struct buf *keys)
{
	uint64_t *v = (uint64_t *)(void *)keys->p;
	size_t count = keys->len / sizeof(*v), kept = 0;

	if (count == 0)
		return;
	qsort(v, count, sizeof(*v), sorted_cmp_u64);
	for (size_t i = 0; i < count; i++)
		if (i == 0 || v[i] != v[i - 1])
			v[kept++] = v[i];
	keys->len = kept * sizeof(*v);
}

void
image_gc_needed(const struct state *state, struct buf *ret)
{
	struct reference_walk w = { state, .needs = NEED_ANY };
	const struct reference *r;
	uint64_t key;

	while ((r = references_next(&w)) != NULL) {
		if (r->kind == REF_IMAGE && image_ref_key(r->name, &key))
			buf_put(ret, &key, sizeof(key));
		if (r->pin == NULL)
			continue;
		key = image_key(str_or(r->pin->digest, ""));
		buf_put(ret, &key, sizeof(key));
	}
	/* A pipeline is about to deploy these; otherwise they expire
	 * automatically. */
	state_each (struct load_record, l, state, OBJECT_LOAD) {
		key = image_key(l->digest);
		if (!str_empty(l->user_id) && l->state == LOAD_CURRENT &&
		    !l->was_used && l->dropped_at == 0)
			buf_put(ret, &key, sizeof(key));
	}
	sort_unique(ret);
}

/* ---- loaded images --------------------------------------------------- */

/* A host that has left and joined again is two nodes for a moment. */
static bool
is_sole_node_of_host(const struct sched_nodes *nodes,
		     const struct node_object *n)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const struct node_object *x = nodes->v[i]->object;

		if (x != NULL && x != n &&
		    (x->status.state != NODE_DOWN ||
		     x->head.made > n->head.made) &&
		    str_eq(x->description.hostname, n->description.hostname))
			return false;
	}
	return true;
}

static bool
is_kept_by_other(const struct sched_nodes *nodes, const struct sched_node *n,
		 uint64_t key)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const struct sched_node *other = nodes->v[i];

		if (strcmp(other->id, n->id) < 0 && other->object != NULL &&
		    other->object->status.state == NODE_READY &&
		    sched_node_gives(other, image_key_loaded(key)) &&
		    is_sole_node_of_host(nodes, other->object))
			return true;
	}
	return false;
}

void
image_gc_elsewhere(const struct controllers *m, const char *node_id,
		   struct buf *ret)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);

	for (size_t i = 0; n != NULL && n->object != NULL && i < n->given_count;
	     i++)
		if (sched_node_gives(n, image_key_loaded(n->given[i])) &&
		    is_kept_by_other(&m->nodes, n, n->given[i]))
			buf_put(ret, &n->given[i], sizeof(n->given[i]));
}

bool
image_gc_is_only_on(const struct controllers *m, const char *node_id,
		    const struct service *s)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, node_id);
	owned(arena_fini) struct arena a = { 0 };
	const char *image;
	uint64_t key;

	if (n == NULL || n->object == NULL)
		return false;
	image = image_pin_apply(
		spec_image(&s->spec), revision_pinned(m->state, s).pin,
		n->object->description.platform.architecture, &a);
	if (!image_ref_key(image, &key) ||
	    !sched_node_gives(n, image_key_loaded(key)))
		return false;
	for (size_t i = 0; i < m->nodes.count; i++)
		if (m->nodes.v[i] != n && m->nodes.v[i]->object != NULL &&
		    sched_node_gives(m->nodes.v[i], key))
			return false;
	return true;
}

bool
image_gc_is_nowhere(const struct controllers *m, const char *image)
{
	uint64_t key;

	if (!image_ref_key(image, &key))
		return false;
	for (size_t i = 0; i < m->nodes.count; i++) {
		const struct sched_node *n = m->nodes.v[i];

		if (n->images_known
			    ? sched_node_has_image(n, key)
			    : n->object != NULL &&
				      n->object->status.state == NODE_READY)
			return false;
	}
	return true;
}

bool
image_gc_is_listed(const struct controllers *m, const char *text)
{
	for (size_t i = 0; i < m->nodes.count; i++)
		if (sched_node_has_image(m->nodes.v[i], image_key(text)))
			return true;
	return false;
}

bool
image_gc_is_loaded(const struct controllers *m, const char *image)
{
	uint64_t key;

	if (!image_ref_key(image, &key))
		return false;
	for (size_t i = 0; i < m->nodes.count; i++)
		if (sched_node_gives(m->nodes.v[i], image_key_loaded(key)))
			return true;
	return false;
}
