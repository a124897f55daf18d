/*
 * deleted.c - a protected volume is kept for a day after its deletion. Its home
 * makes it a former copy, even if it does not know whether the volume is
 * protected.
 */
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/model/lineage.h"
#include "core/protocol/volume/protection.h"

#define DELETED_KEPT_NS (24 * 3600 * NS_PER_S)

bool
homes_is_protected(const struct homes_view *v, const struct volume_object *o)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	return o->kind == VOLUME_PLAIN &&
	       (volume_has_standby(o) ||
		(s != NULL && (s->good_at != 0 || s->scheduled_at != 0)) ||
		protection_of(&o->labels).standbys > 0);
}

void
homes_mark_deleted(const struct homes_view *v, struct volume_copy *c)
{
	c->is_deleted = c->superseded = true;
	c->left_at = v->now.wall_ns;
	c->until = c->left_at + DELETED_KEPT_NS;
}

void
homes_keep_deleted(const struct homes_view *v, struct volume_object *o)
{
	struct volume_copy *c = volume_copy_on(o, o->node_id, o->epoch);

	if (c == NULL)
		return;
	homes_mark_deleted(v, c);
	c->expired = !homes_is_protected(v, o);
}

bool
homes_deleted_outdated(const struct homes_view *v,
		       const struct volume_object *o)
{
	const struct volume_fact *f = volume_report_copy(
		homes_report(v, o->node_id), COPY_FORMER, o->head.id, o->epoch);

	return f != NULL && !lineage_continues(f->lineage, o->lineage);
}

const struct volume_copy *
homes_deleted_copy(const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->copies.count; i++)
		if (o->copies.v[i].is_deleted && !o->copies.v[i].expired)
			return &o->copies.v[i];
	return NULL;
}
