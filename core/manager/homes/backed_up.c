/* backed_up.c - see backed_up.h. */
#include "core/manager/homes/backed_up.h"

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/state/tags.h"
#include "core/model/status.h"

#define SKEW_NS (2 * NS_PER_S) /* between the leader and a node */

const struct backup_target *
backups_target(const struct state *s)
{
	const struct cluster *c = state_cluster(s);

	return c != NULL ? c->backup_target : NULL;
}

bool
backups_only_fetch(const struct state *s)
{
	const struct cluster *c = state_cluster(s);

	return c != NULL &&
	       kvs_get(&c->spec.labels, LABEL_BACKUP_FETCH) != NULL;
}

const struct backup_series *
series_of_volume(const struct state *s, const struct volume_object *o)
{
	tags_each (struct backup_series, x, s, SERIES_OF_VOLUME, o->head.id)
		if (str_cmp_nocase(str_or(x->of.name, ""), o->name) == 0)
			return x;
	return NULL;
}

bool
series_is_of_global(const struct state *state, const struct service *s,
		    const struct volume_object *o, struct arena *a)
{
	const struct node_object *home =
		state_get(state, OBJECT_NODE, str_or(o->node_id, ""));
	struct sources all;

	if (!mode_is_per_node(mode_of(&s->spec)) || o->kind != VOLUME_PLAIN)
		return false;
	all = sources_of(s, &s->spec.task, a);
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(source_name(&all.v[i], s, 0, home, a), o->name))
			return true;
	return false;
}

const struct service *
series_global_user(struct homes_view *v, const struct volume_object *o)
{
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++)
		if (series_is_of_global(v->state, v->users.v[i]->s, o,
					&v->arena))
			return v->users.v[i]->s;
	return NULL;
}

bool
series_is_configuration(struct homes_view *v, const struct volume_object *o)
{
	bool ret = false;

	for (uint32_t i = 0; o->kind == VOLUME_FOLDER && i < o->claims.count;
	     i++) {
		const struct source *src = claim_source(v, o, &o->claims.v[i]);

		if (src != NULL && src->writes)
			return false;
		ret |= src != NULL && src->in_project;
	}
	return ret;
}

bool
series_is_undone(const struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	return o != NULL && s->good_at != 0 && s->good_epoch < o->back_epoch &&
	       s->good_index > o->back_index;
}

bool
series_is_unwanted(const struct homes_view *v, const struct backup_series *s)
{
	return (s->is_passed_over && s->good_at != 0) || series_is_undone(v, s);
}

const char *
series_undone_text(const struct backup_series *s, struct arena *a)
{
	return arena_printf(
		a,
		"the latest backup of %s contains changes that a %s has "
		"undone: pick a backup from \"swarm volume backups %s\" and "
		"run \"swarm volume restore %s --at ID\"",
		stay_word(s->of.name, a),
		s->is_passed_over ? "switch to earlier data" : "rollback",
		shell_word_show(a, s->of.name), shell_word_show(a, s->of.name));
}

void
series_note_choice(struct homes_view *v, const struct volume_object *o,
		   bool passes_over_last)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	if (s != NULL && s->is_passed_over != passes_over_last)
		((struct backup_series *)homes_edit(v, s))->is_passed_over =
			passes_over_last;
}

void
series_note_return(struct homes_view *v, const struct volume_object *o,
		   uint64_t epoch)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	series_note_choice(v, o, s != NULL && epoch < s->good_epoch);
}

/* For a backup made by an earlier release, only the time is known. */
bool
series_is_of_other_data(const struct homes_view *v,
			const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	if (series_is_undone(v, s))
		return true;
	if (o != NULL && s->good_epoch != 0)
		return s->is_passed_over;
	if (o == NULL || o->news.as_of == 0 || o->news.lost_ns != 0 ||
	    o->news.at <= s->good_at || o->news.at > v->now.wall_ns)
		return false;
	if (o->news.turn == VOLUME_RESTORED)
		return o->news.as_of + SKEW_NS < s->good_at;
	return o->news.turn == VOLUME_PROMOTED &&
	       (s->good_at == 0 || o->news.as_of < s->good_at);
}

bool
series_is_unconfirmed(const struct state *state, const struct backup_series *s)
{
	const struct backup_target *target = backups_target(state);

	return target != NULL && s->known.number != 0 &&
	       s->known.set_at != target->set_at;
}

bool
series_is_new_to_target(const struct state *state,
			const struct backup_series *s)
{
	return s == NULL || series_is_unconfirmed(state, s) ||
	       s->good_at < backups_target(state)->set_at;
}

/* The clock may have been turned back since the volume was created. */
static bool
follows_beginning(const struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	return s->good_at >= s->began_at ||
	       (o != NULL && s->good_epoch != 0 && s->good_epoch == o->epoch);
}

bool
series_protects(const struct homes_view *v, const struct backup_series *s)
{
	return backups_target(v->state) != NULL && s != NULL &&
	       s->good_at != 0 && !s->known.is_damaged && !s->is_missing &&
	       follows_beginning(v, s) && !series_is_of_other_data(v, s) &&
	       !series_is_unconfirmed(v->state, s);
}

bool
series_is_ahead_of(const struct homes_view *v, const struct volume_object *o,
		   const char *lineage)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	return series_protects(v, s) && s->good_epoch == o->epoch &&
	       lineage_compare(s->good_lineage, lineage) == LINEAGE_DESCENDANT;
}

/* It is only advice, so the clocks will do. */
const char *
series_newer_text(const struct homes_view *v, const struct volume_object *o,
		  int64_t as_of, uint64_t epoch, struct arena *a)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	if (!series_protects(v, s) || s->good_epoch != epoch ||
	    s->good_at <= as_of)
		return "";
	return arena_printf(a,
			    " (its backup is newer than the standby, and "
			    "\"swarm volume restore %s\" restores it)",
			    shell_word_show(a, o->name));
}

bool
capture_is_due(const struct state *s, const struct backup_job *j)
{
	state_each (struct backup_job, x, s, OBJECT_BACKUP_JOB)
		if (x->of.kind == BACKUP_OF_VOLUME &&
		    x->phase < BACKUP_CAPTURE && backup_jobs_share_group(x, j))
			return false;
	return true;
}

bool
backups_stop_users(const struct state *s, const char *volume_id)
{
	state_each (struct backup_job, j, s, OBJECT_BACKUP_JOB)
		if (j->policy.mode == BACKUP_STOP &&
		    str_eq(j->of.volume_id, volume_id) &&
		    (j->phase == BACKUP_RESTIC ||
		     (j->phase == BACKUP_CAPTURE && capture_is_due(s, j))))
			return true;
	return false;
}

bool
backups_stopped_slot(const struct state *s, const struct task *t,
		     int64_t since_ns)
{
	state_each (struct backup_job, j, s, OBJECT_BACKUP_JOB) {
		const struct volume_object *o = state_get(
			s, OBJECT_VOLUME, str_or(j->of.volume_id, ""));

		/* An older task was missing before the backup began. */
		if (j->policy.mode == BACKUP_STOP && o != NULL &&
		    j->phase >= BACKUP_CAPTURE &&
		    (j->phase <= BACKUP_RESTIC || j->phase_at > since_ns) &&
		    t->head.made > j->head.made &&
		    claim_exists(o, t->service_name, t->slot))
			return true;
	}
	return false;
}

const struct why *
series_doubt(const struct state *state, const struct backup_series *s,
	     struct arena *a)
{
	if (s->doubted_epoch == 0)
		return NULL;
	state_each (struct backup_job, j, state, OBJECT_BACKUP_JOB)
		if (j->inquires && j->phase != BACKUP_ENDED &&
		    str_eq(j->of.volume_id, s->of.volume_id))
			return why_new(a, REASON_AWAITS_DATA,
				       "waiting until %s is compared with its "
				       "latest backup",
				       stay_word(s->of.name, a));
	return NULL;
}

const struct why *
backups_hold_volume(struct homes_view *v, const struct volume_object *o)
{
	const struct backup_series *s = series_of_volume(v->state, o);

	if (s == NULL)
		return NULL;
	if (!s->is_lost && !backups_stop_users(v->state, o->head.id))
		return series_doubt(v->state, s, &v->arena);
	return why_new(&v->arena, REASON_OTHER, "waiting for the %s of %s",
		       s->is_lost ? "restore" : "backup",
		       stay_word(o->name, &v->arena));
}
