/* together.c - keeps restores from mixing the instants of volumes that are
 * backed up together (due_partners()). */
#include "core/backup/backups_impl.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/stay.h"

/* Backups of 0.3.0 do not name their run. Its jobs start restic this soon. */
#define RUN_NS MINUTE_NS

static bool
is_partner(const struct backup_job *j, const struct backup_job *x)
{
	return j->is_joint && x->is_joint && str_eq(x->run, j->run) &&
	       !str_eq(x->head.id, j->head.id);
}

bool
together_follow(struct job_turn *t)
{
	state_each (struct backup_job, x, t->v->state, OBJECT_BACKUP_JOB) {
		if (!t->j->follows || !is_partner(t->j, x) || x->follows)
			continue;
		if (!str_empty(x->err))
			jobs_fail(t, "%s was not restored",
				  series_word(&x->of, t->a));
		if (!str_empty(x->err) || x->phase < BACKUP_COMMIT)
			return false;
		if (str_empty(x->made_by) && t->j->at != x->data_at + RUN_NS)
			jobs_edit(t)->at = x->data_at + RUN_NS;
		if (!str_eq(t->j->made_by, x->made_by))
			jobs_edit(t)->made_by = jobs_copy(t, x->made_by);
	}
	return true;
}

/* The first volume of a stack that comes back sets the instant for the others.
 */
static const char *
mixes_recoveries(struct job_turn *t)
{
	const struct volumes all = due_partners(t->v, t->o);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];
		const struct backup_series *s =
			series_of_volume(t->v->state, x);

		s = s != NULL ? homes_get(t->v, OBJECT_SERIES, s->head.id)
			      : NULL;
		if (s == NULL || str_empty(s->restored_run) ||
		    str_eq(s->restored_run, t->j->made_by))
			continue;
		return arena_printf(
			t->a,
			"its backup was taken at a different time than that of "
			"%s: restore the older set with \"swarm volume restore "
			"--together %s\", or mix them with --alone",
			stay_word(x->name, t->a),
			shell_word_show(t->a, x->news.as_of < t->j->data_at
						      ? x->name
						      : t->o->name));
	}
	return NULL;
}

/* All jobs of a run see the same tables in a step, so they pass together. */
const char *
together_obstacle(struct job_turn *t, bool *ret_waits)
{
	if (t->j->recovers && t->o != NULL && !str_empty(t->j->made_by) &&
	    claims_stack(t->v, t->o) != NULL)
		return mixes_recoveries(t);
	state_each (struct backup_job, x, t->v->state, OBJECT_BACKUP_JOB) {
		if (!is_partner(t->j, x) && !(t->j->is_joint && x == t->j))
			continue;
		if (!str_empty(x->err))
			return arena_printf(t->a, "%s was not restored",
					    series_word(&x->of, t->a));
		*ret_waits |= x->phase < BACKUP_COMMIT ||
			      (x->phase == BACKUP_COMMIT &&
			       (!restore_is_reported(t->v, x) ||
				jobs_awaited(t->v, x) != NULL));
	}
	return NULL;
}
