/* edits.c - see edits.h. */
#include "core/state/edits.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"

struct edit {
	enum object_type type;
	const char *id;
	const struct object *base; /* committed; NULL: it is new */
	struct object *next;
	bool deleted;
};

void
edits_init(struct edits *e, const struct state *state, uint64_t hash_seed)
{
	*e = (struct edits){ .state = state };
	map_init(&e->index, hash_seed);
}

static void
emit(const struct edit *d, struct tx *tx)
{
	uint64_t expect = d->base != NULL ? d->base->version.index : TX_ABSENT;

	if (tx != NULL && !d->deleted) {
		tx_put(tx, d->next, expect);
		return;
	}
	if (tx != NULL && d->base != NULL)
		tx_delete(tx, d->type, d->id, expect);
	object_unref(d->next);
}

void
edits_end(struct edits *e, struct tx *tx)
{
	for (uint32_t i = 0; i < e->all.count; i++)
		emit(e->all.v[i], tx);
	map_fini(&e->index);
	arena_fini(&e->arena);
}

#define KEY_MAX 64

/* Objects of two types may have the same ID. */
static const char *
key_of(enum object_type type, const char *id, char ret[KEY_MAX])
{
	ret[0] = (char)('a' + type);
	ret[1] = '\0';
	return strncat(ret, id, KEY_MAX - 2);
}

static struct edit *
find(const struct edits *e, enum object_type type, const char *id)
{
	char key[KEY_MAX];

	return e->all.count > 0 ? map_get(&e->index, key_of(type, id, key))
				: NULL;
}

static struct edit *
track(struct edits *e, enum object_type type, const char *id)
{
	struct edit *d = find(e, type, id);
	char key[KEY_MAX];

	e->writes++;
	if (d != NULL)
		return d;
	d = arena_alloc(&e->arena, sizeof(*d));
	d->type = type;
	d->id = arena_strdup(&e->arena, id);
	d->base = state_get(e->state, type, id);
	*array_push(&e->all, &e->arena) = d;
	(void)map_put(&e->index, arena_strdup(&e->arena, key_of(type, id, key)),
		      d);
	return d;
}

const void *
edits_get(const struct edits *e, enum object_type type, const char *id)
{
	const struct edit *d = find(e, type, str_or(id, ""));

	if (d == NULL)
		return state_get(e->state, type, str_or(id, ""));
	return d->deleted ? NULL : d->next;
}

void *
edits_change(struct edits *e, const void *object)
{
	const struct object *o = object;
	struct edit *d = track(e, o->type, o->id);

	if (d->next == NULL)
		d->next = object_clone(d->base);
	d->deleted = false;
	return d->next;
}

void
edits_delete(struct edits *e, const void *object)
{
	const struct object *o = object;

	track(e, o->type, o->id)->deleted = true;
}

void *
edits_new(struct edits *e, enum object_type type, const char *id)
{
	struct edit *d = track(e, type, id);

	check(d->base == NULL && d->next == NULL);
	d->next = object_new(type);
	d->next->id = arena_strdup(object_arena(d->next), id);
	return d->next;
}

const void *
edits_new_at(const struct edits *e, enum object_type type, uint32_t i)
{
	const struct edit *d = e->all.v[i];

	return d->type == type && d->base == NULL ? d->next : NULL;
}

const void *
edits_changed_at(const struct edits *e, enum object_type type, uint32_t i)
{
	const struct edit *d = e->all.v[i];

	return d->type == type && d->base != NULL ? d->next : NULL;
}
