/*
 * aside.c - the previous files of a bind mount, which a restore has moved to
 * PATH.former-ID. They are the snapshot of the point that undoes the restore,
 * and are deleted with that point's other snapshots.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "core/point/points.h"

/* Release 0.7.0 promised to keep the files of its points. A user who mounts
 * them in a container has taken them over. */
static bool
is_owned(const struct homes_view *v, const struct point *p,
	 const struct snapshot *s)
{
	const struct volume_report *r = homes_report(v, s->node_id);

	if (!p->gives_way || str_empty(s->path) ||
	    homes_node(v, s->node_id) == NULL)
		return false;
	for (uint32_t i = 0; r != NULL && i < r->paths.count; i++) {
		const char *path =
			str_or(r->paths.v[i].leads_to, r->paths.v[i].path);

		if (strlen(path) >= strlen(s->path) &&
		    source_overlaps(path, s->path))
			return false;
	}
	return true;
}

bool
aside_takes_room(const struct homes_view *v, const struct point *p,
		 const struct snapshot *s)
{
	const struct volume_report *r = homes_report(v, s->node_id);
	const struct path_fact *f =
		r != NULL ? volume_report_path(r, s->name) : NULL;

	return f != NULL && f->is_with_volumes && is_owned(v, p, s);
}

static bool
is_doomed(const struct homes_view *v, const struct point *p,
	  const struct snapshot *s)
{
	return (p->phase == POINT_DELETING || data_is_deleted(p)) &&
	       is_owned(v, p, s);
}

bool
aside_is_left(const struct homes_view *v, const struct point *p)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		if (is_doomed(v, p, &p->snapshots.v[i]))
			return true;
	return false;
}

/* Files that the node could not delete are left to the user. */
bool
aside_forget_deleted(struct homes_view *v, const struct point *p)
{
	bool has_changed = false;

	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];
		const struct volume_report *r = homes_report(v, s->node_id);
		const struct volume_work *w;

		if (r == NULL || !is_doomed(v, p, s))
			continue;
		w = volume_report_work(r, p->head.id, s->volume_id);
		if (w == NULL || w->round != VOLUME_DROP_ASIDE)
			continue;
		((struct point *)homes_edit(v, p))->snapshots.v[i].path = NULL;
		has_changed = true;
	}
	return has_changed;
}

/* Only a node's report tells whether the files are mounted. */
void
aside_orders(struct homes_view *v, struct addressed_orders *to)
{
	state_each (struct point, p, v->state, OBJECT_POINT)
		for (uint32_t i = 0; i < p->snapshots.count; i++) {
			const struct snapshot *s = &p->snapshots.v[i];
			const struct copy_name name = { 0, s->path,
							s->volume_id, s->epoch,
							p->head.id };

			if (is_doomed(v, p, s) &&
			    homes_report(v, s->node_id) != NULL)
				*array_push(&to->all, &v->arena) =
					(struct addressed_order){
						s->node_id,
						order_drop_aside(name)
					};
		}
}
