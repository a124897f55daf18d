/* writers.c - a volume gets two writers if another copy replaces it, or its
 * services give it up, while its host still runs their tasks. So it does if its
 * service gets a second replica. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/model/backup_job.h"
#include "core/model/naming.h"

/* name is the one that the user gave, so one flag accepts the impact for the
 * whole group. standby is NULL unless a standby replaces o. */
static void
add_if_unfenced(struct assessment *w, const char *name,
		const struct volume_object *o,
		const struct node_object *standby)
{
	if (!takeover_may_leave_writer(&w->v, o, standby))
		return;
	impact_add(w, IMPACT_REFUSED, str_or(name, o->name),
		   "%s is down, so its tasks cannot be stopped: unless it is "
		   "powered off, they may still accept writes to %s, and those "
		   "writes will be lost",
		   o->hostname, o->name);
}

void
impact_of_takeover(struct assessment *w, const void *before, const void *after)
{
	const struct volume_move *m = after;

	if (w->c->r->op != OP_VOLUME_PROMOTE || before != NULL)
		return;
	for (uint32_t i = 0; i < m->items.count; i++)
		add_if_unfenced(
			w, w->c->r->params.name,
			homes_get(&w->v, OBJECT_VOLUME, m->items.v[i].id),
			homes_node(&w->v, m->to));
}

/* A previous primary copy, a volume of the same name or an empty one takes
 * over. */
void
impact_of_other_copy(struct assessment *w, const void *before,
		     const void *after)
{
	const struct volume_object *from = before, *to = after;
	const enum op op = w->c->r->op;

	if ((op == OP_VOLUME_PROMOTE || op == OP_VOLUME_UNDELETE ||
	     op == OP_VOLUME_ABANDON) &&
	    from != NULL && to != NULL && !str_empty(from->node_id) &&
	    !str_eq(from->node_id, to->node_id))
		add_if_unfenced(w, w->c->r->params.name, from, NULL);
}

/* Returns the volume that the user has named in a restore of several. */
static const char *
restored_name(const struct assessment *w)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct backup_job *j = tx->ops[i].object;

		if (j != NULL && tx->ops[i].type == OBJECT_BACKUP_JOB &&
		    !j->follows)
			return j->as;
	}
	return NULL;
}

void
impact_of_restore_elsewhere(struct assessment *w, const void *before,
			    const void *after)
{
	const struct backup_job *j = after;
	const struct volume_object *o =
		before == NULL && j->verb == BACKUP_RESTORE
			? homes_get(&w->v, OBJECT_VOLUME, j->of.volume_id)
			: NULL;

	if (o != NULL && !str_eq(o->node_id, j->node_id))
		add_if_unfenced(w, restored_name(w), o, NULL);
}

/* No fact tells a database from workers that share files, so this only
 * informs. */
void
impact_of_second_replica(struct assessment *w, const void *before,
			 const void *after)
{
	const struct service *from = before, *to = after;
	struct sources all;

	if (from == NULL || to == NULL ||
	    mode_of(&from->spec) != MODE_REPLICATED ||
	    mode_of(&to->spec) != MODE_REPLICATED ||
	    service_replicas(&from->spec) > 1 ||
	    service_replicas(&to->spec) < 2 ||
	    source_writes_shared(&to->spec.labels))
		return;
	all = sources_of(to, &to->spec.task, w->a);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct source *src = &all.v[i];
		const char *name = source_name(src, to, 1, NULL, w->a);

		if (!src->writes || src->per_slot || src->unnamed != NULL ||
		    !stay_may_tie(&w->v, to, src, name))
			continue;
		impact_add(w, IMPACT_REPORTED, to->spec.name,
			   "replicas of %s %s write to the same %s, which "
			   "corrupts "
			   "the data of a program that must be its only "
			   "writer, such as a database",
			   to->spec.name,
			   stay_is_spread(&w->v, to, src)
				   ? "that run on one host"
				   : "all",
			   stay_word(name, w->a));
	}
}
