/* remains.c - see remains.h. */
#include "core/manager/remains.h"

#include "core/base/str.h"
#include "core/model/backup_job.h"
#include "core/model/volumes.h"

const struct stack_entry *
remains_of(const struct state *s, const char *stack)
{
	const struct object_span all = state_all_named(s, OBJECT_ENTRY, stack);

	for (size_t i = 0; i < all.count; i++) {
		const struct stack_entry *e = all.v[i];

		if (remains_is(e) && str_eq(e->stack, stack))
			return e;
	}
	return NULL;
}

static enum remains_data
data_of_volume(const struct state *s, const char *name)
{
	const struct object_span volumes =
		state_all_named(s, OBJECT_VOLUME, name);
	const struct object_span backups =
		state_all_named(s, OBJECT_SERIES, name);
	bool is_recoverable = false;

	for (size_t i = 0; i < volumes.count; i++) {
		const struct volume_object *o = volumes.v[i];

		if (!str_empty(o->node_id))
			return REMAINS_LIVE;
		is_recoverable |= o->copies.count > 0 || o->standbys.count > 0;
	}
	for (size_t i = 0; i < backups.count; i++) {
		const struct backup_series *b = backups.v[i];

		if (b->is_lost) /* it is about to be restored */
			return REMAINS_LIVE;
		is_recoverable |= b->good_at != 0;
	}
	return is_recoverable ? REMAINS_RECOVERABLE : REMAINS_NO_DATA;
}

enum remains_data
remains_data(const struct state *s, const struct stack_entry *e)
{
	enum remains_data most = REMAINS_NO_DATA;

	for (uint32_t i = 0; i < e->changes.count && most < REMAINS_LIVE; i++) {
		const struct stack_change *x = &e->changes.v[i];

		if (str_eq(x->type, object_type_name(OBJECT_VOLUME)))
			most = (enum remains_data)max_u64(
				most, data_of_volume(s, x->name));
	}
	return most;
}

bool
remains_name(const struct stack_entry *e, enum object_type type,
	     const char *name)
{
	for (uint32_t i = 0; i < e->changes.count; i++)
		if (str_eq(e->changes.v[i].name, name) &&
		    str_eq(e->changes.v[i].type, object_type_name(type)))
			return true;
	return false;
}

bool
remains_fit(const struct stack_entry *e, const struct service_spec *spec)
{
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (remains_name(e, OBJECT_VOLUME, c->mounts.v[i].source))
			return true;
	return remains_name(e, OBJECT_SERVICE, spec->name);
}

const struct content_owner *
remains_owner(const struct stack_entry *e, enum object_type type,
	      const char *name)
{
	const struct content_owners *all = stack_owners(e->state, type);

	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].spec.name, name))
			return &all->v[i];
	return NULL;
}
