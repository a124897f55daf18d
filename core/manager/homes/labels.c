/*
 * labels.c - keeps the settings of a volume in the tables.
 *
 * The labels of "volume create" are in the description of the live copy. A
 * restored or emptied copy has none, so the tables remember them, and the order
 * that makes such a copy the live one brings them back.
 */
#include "core/base/str.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/model/point.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/protection.h"

static struct kvs
merge(struct kvs onto, const struct kvs *labels, struct arena *a)
{
	for (uint32_t i = 0; i < labels->count; i++)
		onto = kvs_with(
			&onto, a, arena_strdup(a, labels->v[i].key),
			arena_strdup(a, str_or(labels->v[i].value, "")));
	return onto;
}

static struct kvs
copy_for(void *object, const struct kvs *labels)
{
	return merge((struct kvs){ 0 }, labels, object_arena(object));
}

static struct kvs
settings_in(struct homes_view *v, const struct kvs *labels)
{
	return protection_merge((struct kvs){ 0 }, labels, &v->arena);
}

static bool
is_removed(const struct volume_object *o)
{
	return str_empty(o->node_id) && o->claims.count == 0;
}

static struct kvs
own_labels(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_fact *f = homes_fact(v, o);

	if (is_removed(o))
		return (struct kvs){ 0 };
	if (f == NULL)
		return o->own_labels;
	if (settings_in(v, &f->labels).count > 0)
		return f->labels;
	return merge(o->own_labels, &f->labels, &v->arena);
}

static struct kvs
with_mounts(struct homes_view *v, const struct volume_object *o, struct kvs all)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (src != NULL)
			all = protection_merge(all, &src->labels, &v->arena);
	}
	return all;
}

/* The series outlives the volume, which may be restored after its removal. */
static void
update_series(struct homes_view *v, const struct volume_object *o,
	      const struct kvs *own)
{
	const struct backup_series *s = series_of_volume(v->state, o);
	struct backup_series *to;

	if (s == NULL || homes_fact(v, o) == NULL)
		return;
	if (!volume_options_equal(own, &s->labels)) {
		to = homes_edit(v, s);
		to->labels = copy_for(to, own);
	}
	if (str_empty(o->unnamed_of) ||
	    (str_eq(s->unnamed_of, o->unnamed_of) &&
	     s->unnamed_by_mount == o->unnamed_by_mount))
		return;
	to = homes_edit(v, s);
	to->unnamed_of = arena_strdup(object_arena(to), o->unnamed_of);
	to->unnamed_at = arena_strdup(object_arena(to), o->unnamed_at);
	to->unnamed_by_mount = o->unnamed_by_mount;
}

/* The labels of the mounts go before those of "volume create". A volume keeps
 * them after its services were removed, and loses none while it is away. */
void
homes_update_labels(struct homes_view *v, const struct volume_object *o)
{
	const struct kvs own = own_labels(v, o);
	struct kvs all = settings_in(v, &own);
	struct volume_object *to;

	update_series(v, o, &own);
	if (homes_fact(v, o) == NULL || !claims_name(v, o))
		all = merge(all, &o->labels, &v->arena);
	all = with_mounts(v, o, all);
	if (volume_options_equal(&all, &o->labels) &&
	    volume_options_equal(&own, &o->own_labels))
		return;
	to = homes_edit(v, o);
	to->labels = copy_for(to, &all);
	to->own_labels = copy_for(to, &own);
}

/* The tables of 0.3.0 do not say where a setting came from. One that no mount
 * has must be the volume's own. */
void
homes_restore_labels(struct homes_view *v, struct volume_object *o,
		     const struct backup_series *s)
{
	const struct kvs mounted = with_mounts(v, o, (struct kvs){ 0 });
	struct kvs own = { 0 };

	if (s != NULL && str_eq(s->of.name, o->name) &&
	    str_empty(o->unnamed_of)) {
		o->unnamed_of = arena_strdup(object_arena(o), s->unnamed_of);
		o->unnamed_at = arena_strdup(object_arena(o), s->unnamed_at);
		o->unnamed_by_mount = s->unnamed_by_mount;
	}
	if (o->own_labels.count > 0 || o->kind != VOLUME_PLAIN)
		return;
	for (uint32_t i = 0; i < o->labels.count && claims_name(v, o); i++)
		if (kvs_get(&mounted, o->labels.v[i].key) == NULL)
			*array_push(&own, &v->arena) = o->labels.v[i];
	if (s != NULL && str_eq(s->of.name, o->name))
		own = merge(own, &s->labels, &v->arena);
	o->own_labels = copy_for(o, &own);
}

void
homes_note_preview(struct volume_object *o, const struct service *s)
{
	const char *stack = kvs_get(&s->spec.labels, STACK_LABEL);

	if (o->head.made == 0 && o->kind == VOLUME_PLAIN && stack != NULL &&
	    kvs_get(&s->spec.labels, LABEL_PREVIEW) != NULL)
		o->cloned_for = arena_strdup(object_arena(o), stack);
}
