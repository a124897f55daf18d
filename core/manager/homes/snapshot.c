/* snapshot.c - see snapshot.h. */
#include "core/manager/homes/snapshot.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/write_tracking.h"

void
snapshot_order(struct homes_view *v, struct snapshot_request w,
	       struct addressed_orders *to)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, w.volume_id);
	const struct copy_name live = { COPY_LIVE, w.name, w.volume_id, w.epoch,
					w.job_id };
	struct volume_order x;
	uint64_t pause_ms;

	if (o == NULL)
		return;
	pause_ms =
		(uint64_t)(protection_of(&o->labels).max_pause_ns / NS_PER_MS);
	x = w.id != NULL ? order_point_snapshot(live, w.id, pause_ms)
			 : order_backup_snapshot(live, pause_ms);
	x.last = w.is_final;
	x.text = w.base_id;
	x.group = w.group;
	x.may_track = write_tracking_is_allowed(state_cluster(v->state));
	*array_push(&to->all, &v->arena) =
		(struct addressed_order){ w.node_id, x };
}

bool
snapshot_is_taken(const struct homes_view *v, struct snapshot_request w)
{
	const struct volume_report *r = homes_report(v, w.node_id);
	const struct volume_fact *f =
		r != NULL ? volume_report_copy(
				    r, w.id != NULL ? COPY_POINT : COPY_STILL,
				    w.id ?: w.volume_id, 0)
			  : NULL;

	return f != NULL && f->complete && str_eq(f->move, w.job_id);
}

const char *
snapshot_failure(const struct homes_view *v, struct snapshot_request w)
{
	const struct volume_report *r = homes_report(v, w.node_id);
	const struct volume_work *work =
		r != NULL ? volume_report_work(r, w.job_id, w.id ?: w.volume_id)
			  : NULL;

	return work != NULL ? str_or(work->err, NULL) : NULL;
}

void
snapshot_drop_all_but(struct homes_view *v, enum copy_role role,
		      snapshot_test *is_needed, struct addressed_orders *to)
{
	for (size_t i = 0; i < v->m->nodes.count; i++) {
		const char *node_id = v->m->nodes.v[i]->id;
		const struct volume_report *r = homes_report(v, node_id);

		for (uint32_t k = 0; r != NULL && k < r->facts.count; k++) {
			const struct volume_fact *f = &r->facts.v[k];

			if (f->role == (int)role && !is_needed(v, node_id, f))
				*array_push(&to->all, &v->arena) =
					(struct addressed_order){
						node_id,
						order_drop(copy_name_of(f))
					};
		}
	}
}
