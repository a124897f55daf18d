/* replace.c - see replace.h. */
#include "core/manager/homes/replace.h"

#include "core/base/str.h"
#include "core/model/backup_job.h"
#include "core/model/point.h"

/* It skips the epoch that a move or a failover would take meanwhile. */
uint64_t
replace_reserve(const struct volume_object *o)
{
	return o != NULL ? volume_next_epoch(o) + 1 : 1;
}

struct copy_name
replace_name(struct replacement r)
{
	return (struct copy_name){ COPY_INCOMING, r.name, r.volume_id,
				   r.next_epoch, r.job_id };
}

const struct volume_fact *
replace_copy(const struct homes_view *v, struct replacement r)
{
	const struct volume_report *report = homes_report(v, r.node_id);
	const struct volume_fact *f =
		report != NULL ? volume_report_copy(report, COPY_INCOMING,
						    r.volume_id, r.next_epoch)
			       : NULL;

	return f != NULL && str_eq(f->move, r.job_id) ? f : NULL;
}

const struct node_object *
replace_lost_home(const struct homes_view *v, const char *volume_id,
		  const char *node_id)
{
	const struct volume_object *o =
		state_get(v->state, OBJECT_VOLUME, volume_id);
	const struct node_object *n =
		o != NULL ? homes_node(v, o->node_id) : NULL;

	return n != NULL && n->status.state == NODE_DOWN &&
			       !str_eq(n->head.id, node_id)
		       ? n
		       : NULL;
}

struct volume_object *
replace_commit(struct homes_view *v, struct replacement r, int64_t as_of)
{
	const bool is_folder = source_is_path(r.name);
	const struct volume_object *had =
		homes_get(v, OBJECT_VOLUME, r.volume_id);
	struct volume_object *o =
		had != NULL
			? homes_edit(v, had)
			: homes_new_volume(
				  v, r.volume_id, r.name,
				  is_folder ? VOLUME_FOLDER : VOLUME_PLAIN, 1);

	volume_take_filled(o, homes_node(v, r.node_id), r.next_epoch,
			   v->now.wall_ns);
	o->news.as_of = as_of;
	return o;
}

struct addressed_order
replace_order(struct replacement r, bool is_marked)
{
	const struct copy_name c = replace_name(r);

	return (struct addressed_order){ r.node_id,
					 is_marked ? order_retire(c, 0)
						   : order_retire_unmarked(c) };
}

enum arrival
replace_arrival(const struct homes_view *v, struct replacement r)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, r.volume_id);

	if (o == NULL || !str_eq(o->node_id, r.node_id) ||
	    homes_node(v, r.node_id) == NULL || homes_is_missing(v, o) ||
	    volume_report_is_invalidated(homes_report(v, r.node_id), r.job_id,
					 r.volume_id, r.next_epoch))
		return ARRIVAL_LOST;
	return o->state == VOLUME_ARRIVING ? ARRIVAL_AWAITED : ARRIVAL_DONE;
}

bool
replace_is_under_way(const struct state *s, const char *job_id)
{
	const struct backup_job *j = state_get(s, OBJECT_BACKUP_JOB, job_id);
	const struct fill *f = state_get(s, OBJECT_FILL, job_id);

	return (j != NULL && j->phase != BACKUP_ENDED) ||
	       (f != NULL &&
		f->phase < (fill_uses_up(f) ? FILL_ENDED : FILL_CLEANING));
}

void
replace_note_original(struct homes_view *v, struct volume_object *o,
		      const char *name)
{
	const struct volumes all = homes_named(v, name);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->claims.count == 0 &&
		    !str_empty(all.v[i]->copy_of))
			name = all.v[i]->copy_of;
	if (!str_eq(name, o->name))
		o->copy_of = arena_strdup(object_arena(o), name);
}
