/* freed.c - see yield.h. Without this, a second copy would be deleted for room
 * that the first one is about to free. */
#include "core/base/str.h"
#include "core/model/drill.h"
#include "core/point/yield.h"

/* The time for a node to delete a copy, and to report its disk again. */
#define DELETION_NS (20 * NS_PER_S)
#define DELETED_BYTES_PER_S (100U << 20)

struct disk_history {
	uint32_t copy_count;
	uint64_t copy_bytes, free_bytes; /* at the last step */
	uint64_t expected_bytes;	 /* will be free */
	uint64_t until_ms;
	uint64_t settled_ms; /* DELETION_NS after the last deletion */
};

/* A restore test gives its volumes new IDs. */
static const char *
original_of(const struct state *s, const char *volume_id)
{
	state_each (struct drill, d, s, OBJECT_DRILL)
		for (uint32_t i = 0; i < d->volumes.count; i++)
			if (str_eq(d->volumes.v[i].volume_id, volume_id))
				return d->volumes.v[i].of.volume_id;
	return volume_id;
}

/* A copy that is being written has outgrown its last measurement. */
uint64_t
freed_size(const struct homes_view *v, const struct volume_fact *f)
{
	const bool grows = !f->complete &&
			   (f->role == COPY_INCOMING || f->role == COPY_STILL);

	if ((f->size_bytes.set && !grows) || f->kind != VOLUME_PLAIN ||
	    str_empty(f->id))
		return f->size_bytes.v;
	return demand_of_volume(v, original_of(v->state, f->id));
}

static struct disk_history *
history_of(const struct homes_view *v, const char *node_id)
{
	const struct point_memory *x = feature_state(v->m, &point_feature);

	return map_get(&x->disks, node_id);
}

uint64_t
freed_bytes(const struct homes_view *v, const char *node_id)
{
	const struct disk_history *h =
		v->m != NULL ? history_of(v, node_id) : NULL;

	if (h == NULL || v->now.mono_ms >= h->until_ms)
		return 0;
	return h->expected_bytes -
	       min_u64(h->expected_bytes, demand_disk(v, node_id).free_bytes);
}

bool
freed_is_settling(const struct homes_view *v, const char *node_id)
{
	const struct disk_history *h = history_of(v, node_id);

	return h != NULL && v->now.mono_ms < h->settled_ms;
}

static void
follow(const struct homes_view *v, const char *node_id,
       const struct volume_report *r, struct disk_history *h)
{
	const uint64_t free_bytes = demand_disk(v, node_id).free_bytes;
	uint64_t bytes = 0;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->facts.count; i++) {
		if (r->facts.v[i].role == COPY_DELETED)
			continue;
		bytes += freed_size(v, &r->facts.v[i]);
		count++;
	}
	state_each (struct point, p, v->state, OBJECT_POINT)
		for (uint32_t i = 0; i < p->snapshots.count; i++) {
			const struct snapshot *s = &p->snapshots.v[i];

			if (!str_eq(s->node_id, node_id) ||
			    !aside_takes_room(v, p, s))
				continue;
			bytes += data_size(v, s);
			count++;
		}
	if (count < h->copy_count)
		h->settled_ms = v->now.mono_ms + DELETION_NS / NS_PER_MS;
	if (count < h->copy_count && bytes < h->copy_bytes) {
		const uint64_t gone = h->copy_bytes - bytes;

		h->expected_bytes = min_u64(h->free_bytes, free_bytes) +
				    freed_bytes(v, node_id) + gone;
		h->until_ms = v->now.mono_ms + DELETION_NS / NS_PER_MS +
			      gone / DELETED_BYTES_PER_S * 1000;
	} else if (count > h->copy_count && freed_bytes(v, node_id) == 0) {
		h->until_ms = 0; /* a new copy takes that room */
	}
	h->copy_count = count;
	h->copy_bytes = bytes;
	h->free_bytes = free_bytes;
}

void
freed_step(struct controllers *m, struct plan *p)
{
	struct point_memory *x = feature_state(m, &point_feature);

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		const struct volume_report *r =
			homes_report(&p->homes, n->head.id);
		struct disk_history *h = history_of(&p->homes, n->head.id);

		if (r == NULL ||
		    (h == NULL && r->facts.count + r->paths.count == 0))
			continue;
		if (h == NULL) {
			h = arena_alloc(&x->arena, sizeof(*h));
			(void)map_put(&x->disks,
				      arena_strdup(&x->arena, n->head.id), h);
		}
		follow(&p->homes, n->head.id, r, h);
	}
}

void
freed_fini(void *state)
{
	struct point_memory *x = state;

	map_fini(&x->disks);
	arena_fini(&x->arena);
}
