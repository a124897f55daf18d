/* tags.c - see tags.h. */
#include "core/state/tags.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/model/backup_job.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/model/point.h"
#include "core/model/stack_entry.h"
#include "core/model/volumes.h"
#include "core/state/state_impl.h"

typedef void tag_fn(struct tag_index *x, const char *key, const void *object);

static size_t
place_of(const struct tag_index *x, const char *key, const void *object)
{
	return sorted_place(x->count, i,
			    (strcmp(x->keys[i], key)
				     ?: index_by_id(x->objects[i], object)) <
				    0);
}

static bool
is_at(const struct tag_index *x, size_t at, const char *key, const void *object)
{
	return at < x->count && x->objects[at] == object &&
	       str_eq(x->keys[at], key);
}

/* Moves the entries that begin at from. */
static void
shift(struct tag_index *x, size_t from, size_t to)
{
	const size_t count = x->count - from;

	memmove(x->keys + to, x->keys + from, count * sizeof(*x->keys));
	memmove(x->objects + to, x->objects + from,
		count * sizeof(*x->objects));
	x->count = to + count;
}

static void
add(struct tag_index *x, const char *key, const void *object)
{
	const size_t at = place_of(x, str_or(key, ""), object);
	size_t cap = x->cap;

	if (is_at(x, at, key, object))
		return;
	x->keys = mem_grow(x->keys, x->count, &cap, sizeof(*x->keys));
	x->objects =
		mem_grow(x->objects, x->count, &x->cap, sizeof(*x->objects));
	shift(x, at, at + 1);
	x->keys[at] = str_or(key, "");
	x->objects[at] = object;
}

static void
drop(struct tag_index *x, const char *key, const void *object)
{
	const size_t at = place_of(x, str_or(key, ""), object);

	if (is_at(x, at, key, object))
		shift(x, at + 1, at);
}

static void
visit_mounts(struct tag_index *all, const struct service *s,
	     const struct container_spec *c, tag_fn *f)
{
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		f(&all[SERVICES_MOUNTING], c->mounts.v[i].source, s);
}

static void
visit_service(struct tag_index *all, const struct service *s, tag_fn *f)
{
	const struct kvs *labels = &s->spec.labels;

	f(&all[SERVICES_OF_STACK], kvs_get(labels, STACK_LABEL), s);
	visit_mounts(all, s, s->spec.task.container, f);
	if (s->fallback != NULL)
		visit_mounts(all, s, s->fallback->spec.task.container, f);
	if (s->update_status != NULL &&
	    s->update_status->state >= UPDATE_ROLLBACK_STARTED)
		f(&all[SERVICES_ROLLED_BACK], "", s);
	if (follower_owner(&s->spec.task) != NULL)
		f(&all[SERVICES_FOLLOWING], follower_owner(&s->spec.task), s);
	for (uint32_t i = 0; i < labels->count; i++)
		if (str_starts(str_or(labels->v[i].key, ""), "swarm."))
			f(&all[SERVICES_LABELED], labels->v[i].key, s);
}

static void
visit_volume(struct tag_index *all, const struct volume_object *o, tag_fn *f)
{
	for (uint32_t i = 0; i < o->claims.count; i++)
		f(&all[VOLUMES_CLAIMED_BY], o->claims.v[i].service, o);
}

static void
visit_task(struct tag_index *all, const struct task *t, tag_fn *f)
{
	if (!str_empty(t->system))
		f(&all[SYSTEM_TASKS_ON], t->node_id, t);
}

static void
visit_entry(struct tag_index *all, const struct stack_entry *e, tag_fn *f)
{
	if (e->kind == ENTRY_ROLLBACK)
		f(&all[ENTRIES_OF_ROLLBACKS], "", e);
}

static void
visit_series(struct tag_index *all, const struct backup_series *s, tag_fn *f)
{
	f(&all[SERIES_OF_VOLUME], s->of.volume_id, s);
	f(&all[SERIES_NAMED],
	  s->of.kind == BACKUP_OF_VOLUME && !s->is_lost ? s->of.name : NULL, s);
}

static void
visit(struct tag_index *all, const void *object, tag_fn *f)
{
	const enum object_type type = ((const struct object *)object)->type;

	if (type == OBJECT_SERVICE)
		visit_service(all, object, f);
	else if (type == OBJECT_VOLUME)
		visit_volume(all, object, f);
	else if (type == OBJECT_TASK)
		visit_task(all, object, f);
	else if (type == OBJECT_ENTRY)
		visit_entry(all, object, f);
	else if (type == OBJECT_POINT)
		f(&all[POINTS_OF_STACK], ((const struct point *)object)->stack,
		  object);
	else if (type == OBJECT_SERIES)
		visit_series(all, object, f);
}

void
tags_change(struct state *s, const void *before, const void *after)
{
	if (before != NULL)
		visit(s->tags, before, drop);
	if (after != NULL)
		visit(s->tags, after, add);
}

void
tags_unshare(struct state *branch)
{
	for (int i = 0; i < TAG_COUNT; i++) {
		struct tag_index *x = &branch->tags[i];

		x->keys = mem_dup(x->keys, x->count * sizeof(*x->keys));
		x->objects =
			mem_dup(x->objects, x->count * sizeof(*x->objects));
		x->cap = x->count;
	}
}

void
tags_fini(struct state *s)
{
	for (int i = 0; i < TAG_COUNT; i++) {
		mem_free(s->tags[i].keys);
		mem_free(s->tags[i].objects);
	}
}

struct object_span
tags_find(const struct state *s, enum tag tag, const char *key)
{
	static const void *const none[1];
	const struct tag_index *x = &s->tags[tag];
	const char *k = str_or(key, "");
	const size_t at = sorted_place(x->count, i, strcmp(x->keys[i], k) < 0);
	size_t end = at;

	while (end < x->count && strcmp(x->keys[end], k) == 0)
		end++;
	return (struct object_span){ at < end ? x->objects + at : none,
				     end - at };
}
