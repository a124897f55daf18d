/* demand.c - see demand.h. */
#include "core/backup/demand.h"

#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/manager/upgrade.h"
#include "core/model/disk_space.h"
#include "core/state/tags.h"

/* ---- the disk ------------------------------------------------------------ */

static struct node_usage
usage_of(const struct homes_view *v, const char *node_id)
{
	struct node_usage u = { 0 };

	if (v->m != NULL)
		(void)controllers_usage_of(v->m, str_or(node_id, ""),
					   &u); /* or none is known */
	return u;
}

struct disk_space
demand_disk(const struct homes_view *v, const char *node_id)
{
	const struct node_usage u = usage_of(v, node_id);

	return *disk_of_volumes(&u);
}

bool
demand_fits(const struct homes_view *v, const char *node_id,
	    uint64_t need_bytes, uint64_t freed_bytes)
{
	struct disk_space d = demand_disk(v, node_id);

	d.free_bytes += freed_bytes;
	d.free_bytes -= min_u64(need_bytes, d.free_bytes);
	return disk_bytes_to_free(&d) == 0;
}

bool
demand_takes_room(const struct homes_view *v, const char *node_id,
		  const char *name)
{
	return !usage_of(v, node_id).has_pool || source_is_path(name);
}

/* ---- sizes --------------------------------------------------------------- */

static uint64_t
last_copy_size(const struct homes_view *v, const struct volume_object *o)
{
	const struct backup_series *s = series_of_volume(v->state, o);
	const struct volume_report *r = homes_report(v, o->node_id);
	uint64_t bytes = s != NULL ? s->known.size_bytes : 0;
	int64_t at = s != NULL ? s->good_at : 0;

	state_each (struct point, p, v->state, OBJECT_POINT)
		for (uint32_t i = 0; r != NULL && i < p->snapshots.count; i++) {
			const struct snapshot *x = &p->snapshots.v[i];
			const struct volume_fact *f;

			if (x->as_of <= at || str_empty(x->id) ||
			    !str_eq(x->volume_id, o->head.id))
				continue;
			f = volume_report_copy(r, COPY_POINT, x->id, 0);
			if (f != NULL && f->size_bytes.set) {
				bytes = f->size_bytes.v;
				at = x->as_of;
			}
		}
	return bytes;
}

uint64_t
demand_of_volume(const struct homes_view *v, const char *volume_id)
{
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, volume_id);
	const struct volume_fact *f = o != NULL ? homes_fact(v, o) : NULL;

	if (f != NULL && f->size_bytes.set)
		return f->size_bytes.v;
	return o != NULL ? last_copy_size(v, o) : 0;
}

uint64_t
demand_of_point(const struct homes_view *v, const struct point *p,
		const char *node_id)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		const struct snapshot *s = &p->snapshots.v[i];

		if (str_eq(s->node_id, node_id) && str_empty(s->base_id) &&
		    demand_takes_room(v, node_id, s->name))
			bytes += demand_of_volume(v, s->volume_id);
	}
	return bytes;
}

uint64_t
demand_of_fill(const struct homes_view *v, const struct fill *f,
	       const char *node_id)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < f->items.count; i++) {
		const struct fill_item *item = &f->items.v[i];

		if (str_eq(item->from.node_id, node_id) && !item->moves &&
		    (f->is_from_backup ||
		     demand_takes_room(v, node_id, item->from.name)))
			bytes += item->from.size_bytes;
	}
	return bytes;
}

static bool
copies_volume(const struct homes_view *v, const struct backup_job *j,
	      const char *node_id)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, j->of.volume_id);

	return j->verb == BACKUP_SAVE && j->policy.mode == BACKUP_PAUSE &&
	       j->phase <= BACKUP_CAPTURE && o != NULL &&
	       str_eq(o->node_id, node_id) &&
	       demand_takes_room(v, node_id, o->name);
}

/* The snapshot of the last backup is only brought up to date. */
static uint64_t
missing_bytes(const struct homes_view *v, const struct backup_job *j,
	      const char *node_id)
{
	const struct volume_report *r = homes_report(v, node_id);
	const struct volume_fact *f =
		r != NULL
			? volume_report_copy(r, COPY_STILL, j->of.volume_id, 0)
			: NULL;
	const uint64_t bytes = demand_of_volume(v, j->of.volume_id);

	if (f == NULL || !f->complete)
		return bytes;
	return f->size_bytes.set ? bytes - min_u64(bytes, f->size_bytes.v) : 0;
}

static uint64_t
pending_of_job(const struct homes_view *v, const struct backup_job *j,
	       const char *node_id)
{
	if (j->awaits_room || (j->phase == BACKUP_QUEUED && j->room_bytes == 0))
		return 0;
	if (copies_volume(v, j, node_id))
		return missing_bytes(v, j, node_id);
	return j->verb == BACKUP_RESTORE && j->phase == BACKUP_RESTIC &&
			       str_eq(j->node_id, node_id)
		       ? j->room_bytes
		       : 0;
}

uint64_t
demand_pending(const struct homes_view *v, const char *node_id)
{
	uint64_t bytes = 0;

	state_each (struct point, p, v->state, OBJECT_POINT)
		if (p->phase == POINT_TAKING && !p->awaits_room)
			bytes += demand_of_point(v, p, node_id);
	state_each (struct fill, f, v->state, OBJECT_FILL)
		if (f->phase <= FILL_COPYING && !f->awaits_room)
			bytes += demand_of_fill(v, f, node_id);
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		bytes += pending_of_job(v, j, node_id);
	return bytes;
}

/* ---- work that waits ----------------------------------------------------- */

bool
demand_is_urgent(const struct homes_view *v, const char *node_id)
{
	state_each (struct point, p, v->state, OBJECT_POINT)
		if (p->phase == POINT_TAKING && p->awaits_room &&
		    demand_of_point(v, p, node_id) > 0)
			return true;
	state_each (struct fill, f, v->state, OBJECT_FILL)
		if (f->phase == FILL_WAITING && f->awaits_room &&
		    demand_of_fill(v, f, node_id) > 0)
			return true;
	return false;
}

bool
demand_is_unmet(const struct homes_view *v, const char *node_id)
{
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (j->phase == BACKUP_QUEUED && j->awaits_room &&
		    str_eq(j->room_node_id, node_id))
			return true;
	return demand_is_urgent(v, node_id);
}

/* The first job of a group to begin stands for the others on its node. */
static bool
lacks_room(struct job_turn *t, const char *node_id)
{
	uint64_t bytes = 0;

	state_each (struct backup_job, j, t->v->state, OBJECT_BACKUP_JOB) {
		if (!backup_jobs_share_group(j, t->j) ||
		    !copies_volume(t->v, j, node_id))
			continue;
		if (j->phase != BACKUP_QUEUED)
			return false;
		bytes += missing_bytes(t->v, j, node_id);
	}
	return bytes > 0 &&
	       !demand_fits(t->v, node_id,
			    bytes + demand_pending(t->v, node_id), 0);
}

bool
demand_holds_job(struct job_turn *t, const char *node_id)
{
	const struct backup_job *j = t->j;
	const struct fill *f = state_get(t->v->state, OBJECT_FILL, j->run);

	if (j->room_bytes == 0 && copies_volume(t->v, j, node_id) &&
	    upgrade_allows(t->v->state, RELEASE_0_8) &&
	    lacks_room(t, node_id)) {
		struct backup_job *to = jobs_edit(t);

		to->room_bytes =
			max_u64(demand_of_volume(t->v, j->of.volume_id), 1);
		to->room_node_id = jobs_copy(t, node_id);
		to->awaits_room = true;
	}
	return t->j->awaits_room || (f != NULL && f->awaits_room);
}

void
demand_forget_job(struct job_turn *t)
{
	if (t->j->verb != BACKUP_SAVE || t->j->room_bytes == 0)
		return;
	jobs_edit(t)->room_bytes = 0;
	jobs_edit(t)->room_node_id = NULL;
	jobs_edit(t)->awaits_room = false;
}

/* ---- schedules ----------------------------------------------------------- */

/* A stack's next copy is about as large as its restore point. */
static bool
is_in_the_way(const struct homes_view *v, const struct point *p)
{
	if (p->origin != POINT_BEFORE_DEPLOY &&
	    p->origin != POINT_BEFORE_RETURN)
		return false;
	for (uint32_t i = 0; p->phase <= POINT_READY && i < p->snapshots.count;
	     i++) {
		const struct snapshot *s = &p->snapshots.v[i];
		const uint64_t bytes = demand_of_point(v, p, s->node_id);

		if (str_empty(s->deleted_for) && bytes > 0 &&
		    !demand_fits(v, s->node_id,
				 p->phase == POINT_TAKING ? 2 * bytes : bytes,
				 0))
			return true;
	}
	return false;
}

int64_t
demand_defer(struct homes_view *v, const char *stack, const char *schedule,
	     int64_t due_ns)
{
	int64_t until = due_ns;

	if (stack == NULL || due_ns <= 0 || due_ns > v->now.wall_ns)
		return due_ns;
	tags_each (struct point, p, v->state, POINTS_OF_STACK, stack)
		if (p->head.created_at + DEMAND_GRACE_NS > until &&
		    is_in_the_way(v, p))
			until = p->head.created_at + DEMAND_GRACE_NS;
	return (int64_t)min_u64(
		until, due_ns + (due_late_at(schedule, due_ns) - due_ns) / 2);
}
