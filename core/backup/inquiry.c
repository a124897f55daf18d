/*
 * inquiry.c - the tables of a restored cluster are older than its backups, so a
 * host that returns may have older data than the target. A job asks the target
 * for the lineage of the volume's latest backup. Once the tables have that, the
 * rules of core/manager/homes/identity.h apply to a copy that is missing the
 * backup's writes.
 */
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/model/lineage.h"

/* For so long, a target that does not answer holds up new tasks. */
#define TIMEOUT_NS (5 * MINUTE_NS)

/* With another epoch, a user or a restore has chosen the data since. */
static bool
is_open(const struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		s != NULL ? homes_get(v, OBJECT_VOLUME, s->of.volume_id) : NULL;

	return o != NULL && o->epoch == s->doubted_epoch && !s->is_lost;
}

void
inquiry_begin(struct homes_view *v, uint64_t *rand_state,
	      const struct backup_series *s)
{
	if (is_open(v, s) && series_doubt(v->state, s, &v->arena) == NULL)
		(void)due_add_job(v, rand_state,
				  &(struct backup_job){
					  .verb = BACKUP_LIST,
					  .of = s->of,
					  .run = homes_new_id(v, rand_state),
					  .inquires = true });
}

/* After a restore of the cluster with --at, later data is not wanted. */
void
inquiry_doubt(struct homes_view *v, uint64_t *rand_state,
	      const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);
	struct backup_series *to;

	if (o == NULL || str_empty(o->node_id) || s->good_at == 0 ||
	    backups_target(v->state) == NULL ||
	    backups_target(v->state)->read_only ||
	    state_cluster(v->state)->restored_to != 0)
		return;
	to = homes_edit(v, s);
	to->doubted_epoch = o->epoch;
	inquiry_begin(v, rand_state, to);
}

void
inquiry_watch(struct job_turn *t)
{
	if (plan_has_lasted(t->p, t->j->head.created_at, TIMEOUT_NS))
		jobs_fail(t, "the backup target did not respond in time; it "
			     "will be checked again before the next backup");
}

/* On a reinstalled host, a folder starts a new lineage without a new epoch,
 * even if its files have just been restored from the backup. */
static bool
has_more(const char *backup, const struct volume_object *o)
{
	if (o->kind == VOLUME_FOLDER &&
	    lineage_compare(backup, o->lineage) == LINEAGE_FOREIGN)
		return false;
	return lineage_is_valid(backup) &&
	       !lineage_continues(o->lineage, backup);
}

void
inquiry_note(struct job_turn *t, const struct backup_facts *f)
{
	const struct backup_series *s = series_get(t->v, &t->j->of);

	if (!str_empty(t->j->err) || !is_open(t->v, s))
		return;
	((struct backup_series *)homes_edit(t->v, s))->doubted_epoch = 0;
	if (t->o != NULL && has_more(f->lineage, t->o))
		volume_set_lineage(homes_edit(t->v, t->o), f->lineage);
}
