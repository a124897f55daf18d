/* strays.c - the changes that end a task with a database outside of volumes;
 * see core/protect/strays.h. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/model/backup_job.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"
#include "core/state/tags.h"
#include "core/manager/homes/backed_up.h"
#include "core/model/follower.h"

/* t ends; s is its service after the change. "service rm" cannot accept an
 * impact. */
static void
judge_task(struct appraisal *w, const struct service *s, const struct task *t)
{
	const char *folder = s != NULL && s->job == NULL
				     ? unnamed_stray(t, &s->spec.labels)
				     : NULL;

	if (folder == NULL || !impact_is_at_work(w, t))
		return;
	impact_add(w,
		   w->c->r->op == OP_SERVICE_REMOVE ? IMPACT_TOLD
						    : IMPACT_REFUSED,
		   s->spec.name,
		   "%s loses its database in %s, which is in no volume; %s",
		   s->spec.name, folder,
		   unnamed_mount_at(s->spec.task.container, folder) != NULL
			   ? "the new mount has only what you have copied to it"
			   : unnamed_stray_remedy(t, folder, w->a));
}

static void
judge_service(struct appraisal *w, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(w->v.state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		judge_task(w, s, all.v[i]);
}

static const struct service *
service_of(const struct appraisal *w, const struct task *t)
{
	return state_get(w->v.state, OBJECT_SERVICE, str_or(t->service_id, ""));
}

/* s may be NULL. */
static bool
uses(struct appraisal *w, const struct service *s,
     const struct volume_object *o)
{
	for (uint32_t i = 0; s != NULL && i < o->claims.count; i++)
		if (claim_current(&w->v, o, &o->claims.v[i]) == s)
			return true;
	return s != NULL && series_is_of_global(w->v.state, s, o, w->a);
}

/* Followers end with their owner. */
static void
judge_users(struct appraisal *w, const char *volume_id)
{
	const struct volume_object *o =
		homes_get(&w->v, OBJECT_VOLUME, volume_id);
	struct task_span all;

	if (o == NULL || str_empty(o->node_id))
		return;
	all = state_tasks_of_node(w->v.state, o->node_id);
	for (size_t i = 0; i < all.count; i++) {
		const struct service *s = service_of(w, all.v[i]);
		const struct service *owner = state_named(
			w->v.state, OBJECT_SERVICE,
			str_or(follower_owner(&all.v[i]->spec), ""));

		if (uses(w, s, o) || uses(w, owner, o))
			judge_task(w, s, all.v[i]);
	}
}

/* It is not known yet which replicas a smaller service keeps. */
void
impact_on_strays(struct appraisal *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;

	if (from == NULL ||
	    !protect_is_on(&(to != NULL ? to : from)->spec.labels))
		return;
	if (impact_ends_tasks(w, from, to) ||
	    (to != NULL && mode_of(&to->spec) == MODE_REPLICATED &&
	     mode_of(&from->spec) == MODE_REPLICATED &&
	     service_replicas(&to->spec) < service_replicas(&from->spec))) {
		judge_service(w, to ?: from);
		tags_each (struct service, s, w->v.state, SERVICES_FOLLOWING,
			   from->spec.name)
			judge_service(w, s);
	}
}

/* Such a fill also restarts the services that do not change. */
void
impact_of_fill_on_strays(struct appraisal *w, const void *before,
			 const void *after)
{
	const struct fill *f = after;

	if (before == NULL &&
	    (f->purpose == FILL_RETURN || f->purpose == FILL_CARRY))
		tags_each (struct service, s, w->v.state, SERVICES_OF_STACK,
			   f->stack)
			judge_service(w, s);
}

void
impact_of_drain_on_strays(struct appraisal *w, const void *before,
			  const void *after)
{
	const struct task_span all = impact_drained(w, before, after);

	for (size_t i = 0; i < all.count; i++)
		judge_task(w, service_of(w, all.v[i]), all.v[i]);
}

void
impact_of_move_on_strays(struct appraisal *w, const void *before,
			 const void *after)
{
	const struct volume_move *m = after;

	for (uint32_t i = 0;
	     before == NULL && m->way != MOVE_TAKEOVER && i < m->items.count;
	     i++)
		judge_users(w, m->items.v[i].id);
}

void
impact_of_restore_on_strays(struct appraisal *w, const void *before,
			    const void *after)
{
	const struct backup_job *j = after;

	if (before == NULL && j->verb == BACKUP_RESTORE)
		judge_users(w, j->of.volume_id);
}
