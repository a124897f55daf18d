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

#define IMAGE_COPIES 2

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

static void
put_keys(const struct reference *r, struct buf *ret)
{
	uint64_t key;

	if (r->kind == REF_IMAGE && image_ref_key(r->name, &key))
		buf_put(ret, &key, sizeof(key));
	if (r->pin == NULL)
		return;
	key = image_key(str_or(r->pin->digest, ""));
	buf_put(ret, &key, sizeof(key));
}

/* skipped has the IDs of objects whose references do not count. */
static void
put_needed(const struct state *state, const struct map *skipped,
	   struct buf *ret)
{
	struct reference_walk w = { state, .needs = NEED_ANY };
	const struct reference *r;
	uint64_t key;

	while ((r = references_next(&w)) != NULL)
		if (map_get(skipped, w.object->id) != w.object)
			put_keys(r, ret);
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

void
image_gc_needed(const struct state *state, struct buf *ret)
{
	put_needed(state, &(struct map){ 0 }, ret);
}

/* ---- old revisions --------------------------------------------------- */

static bool
has_later_upload(const struct state *state, const struct load_record *l)
{
	const size_t len = (size_t)(strrchr(l->name, ':') + 1 - l->name);

	state_each (struct load_record, x, state, OBJECT_LOAD)
		if (x->head.made > l->head.made &&
		    strncmp(x->name, l->name, len) == 0 &&
		    !str_eq(x->digest, l->digest))
			return true;
	return false;
}

/* The latest upload may be about to be deployed again. Without a record, its
 * age is unknown. */
static bool
is_superseded(const struct controllers *m, const char *digest)
{
	bool has_record = false;

	state_each (struct load_record, l, m->state, OBJECT_LOAD) {
		if (!load_has_digest(l, digest))
			continue;
		if (!has_later_upload(m->state, l))
			return false;
		has_record = true;
	}
	return has_record || !image_gc_is_loaded(m, digest);
}

static bool
has_key(const struct buf *sorted, uint64_t key)
{
	return sorted->len > 0 &&
	       bsearch(&key, sorted->p, sorted->len / sizeof(key), sizeof(key),
		       sorted_cmp_u64) != NULL;
}

/* Only a digest counts, because a tag may name a newer image by now. seen has
 * the digests of newer revisions. */
static void
put_expendable(const struct controllers *m, struct references all,
	       const struct buf *needed, struct map *seen, struct buf *ret)
{
	for (uint32_t i = 0; i < all.count; i++) {
		const struct reference *r = &all.v[i];
		const char *digest = r->kind == REF_IMAGE
					     ? image_digest(r->name, r->pin)
					     : NULL;
		const uint64_t key = image_key(str_or(digest, ""));

		if (digest != NULL && map_put(seen, digest, seen) == NULL &&
		    !has_key(needed, key) && is_superseded(m, digest))
			buf_put(ret, &key, sizeof(key));
	}
}

void
image_gc_expendable(const struct controllers *m, struct buf *ret)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(map_fini) struct map skipped = { 0 }, seen = { 0 };
	owned(buf_fini) struct buf needed = { 0 }, newest_first = { 0 };
	const struct object_span old = references_expendable(m->state, &a);

	if (old.count == 0)
		return;
	for (size_t i = 0; i < old.count; i++)
		(void)map_put(&skipped, ((const struct object *)old.v[i])->id,
			      (void *)(uintptr_t)old.v[i]);
	put_needed(m->state, &skipped, &needed);
	for (size_t i = old.count; i-- > 0;)
		put_expendable(m, references_of(old.v[i], &a), &needed, &seen,
			       &newest_first);
	for (size_t end = newest_first.len; end > 0; end -= sizeof(uint64_t))
		buf_put(ret, newest_first.p + end - sizeof(uint64_t),
			sizeof(uint64_t));
}

/* ---- second copies --------------------------------------------------- */

/* *ret_last is one of the nodes that are counted. */
static size_t
count_holders(const struct sched_nodes *nodes, uint64_t key,
	      const struct sched_node **ret_last)
{
	size_t count = 0;

	for (size_t i = 0; i < nodes->count && count <= IMAGE_COPIES; i++) {
		const struct sched_node *n = nodes->v[i];

		if (n->object == NULL ||
		    n->object->status.state != NODE_READY ||
		    !sched_node_has_image(n, key))
			continue;
		*ret_last = n;
		count++;
	}
	return count;
}

const struct sched_node *
image_gc_only_holder(const struct controllers *m, uint64_t key)
{
	const struct sched_node *n = NULL;

	return count_holders(&m->nodes, key, &n) == 1 &&
			       sched_node_gives(n, key)
		       ? n
		       : NULL;
}

const struct node_object *
image_gc_only_host(const struct controllers *m, const struct service *s,
		   bool *ret_is_upload)
{
	const char *image = spec_image(&s->spec);
	const char *digest =
		image_digest(image, revision_pinned(m->state, s).pin);
	const struct sched_node *n = NULL;
	uint64_t key;

	if (image_ref_key(digest ?: image, &key))
		n = image_gc_only_holder(m, key);
	if (n == NULL)
		return NULL;
	*ret_is_upload = sched_node_gives(n, image_key_loaded(key));
	return n->object;
}

/* A single host has no failover to protect. */
void
image_gc_scarce(const struct controllers *m, struct buf *ret)
{
	struct reference_walk w = { m->state, .needs = NEED_SERVICE |
						       NEED_FEATURE |
						       NEED_RESTORE };
	const struct sched_node *ignored;
	const struct reference *r;
	uint64_t key;

	if (state_count(m->state, OBJECT_NODE) < IMAGE_COPIES)
		return;
	while ((r = references_next(&w)) != NULL)
		if (r->kind == REF_IMAGE &&
		    image_ref_key(image_digest(r->name, r->pin) ?: r->name,
				  &key) &&
		    count_holders(&m->nodes, key, &ignored) <= IMAGE_COPIES)
			buf_put(ret, &key, sizeof(key));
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
