/* backups.c - see backups.h. */
#include "core/backup/backups.h"

#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/manager/homes/stay.h"
#include "core/model/secret_data.h"

static void
backups_step(struct controllers *m, struct plan *p)
{
	series_step(p);
	revoked_step(feature_state(m, &backup_feature), &p->homes);
	jobs_step(m, p);
	due_step(m, p);
}

static bool
was_lost(const struct change *c)
{
	const struct backup_series *s = c->before;

	return c->type == OBJECT_SERIES && s != NULL && s->is_lost;
}

static bool
has_open_job(const struct state *s)
{
	state_each (struct backup_job, j, s, OBJECT_BACKUP_JOB)
		if (j->phase != BACKUP_ENDED)
			return true;
	return false;
}

static bool
may_have_data(const struct task *t)
{
	return t->standalone != NULL || (t->spec.container != NULL &&
					 t->spec.container->mounts.count > 0);
}

/* Jobs and series decide on the tasks and the orders of volumes, too. */
static bool
backups_changed(struct controllers *m, const struct change *c)
{
	struct revocations *r = feature_state(m, &backup_feature);

	r->has_news |= backups_target(m->state) != NULL && revoked_by(c);
	if (c->type == OBJECT_BACKUP_JOB || was_lost(c))
		m->homes.users_changed = true;
	if (c->type == OBJECT_BACKUP_JOB || c->type == OBJECT_SERIES)
		m->homes.due = true;
	/* A job may read from another cluster's target. */
	if (c->type == OBJECT_BACKUP_JOB ||
	    (c->type == OBJECT_FILL && has_open_job(m->state)))
		return true;
	if (c->type == OBJECT_TASK)
		return has_open_job(m->state) ||
		       (backups_target(m->state) != NULL &&
			may_have_data(c->after ?: c->before));
	/* Any other object may name an image. */
	return c->type != OBJECT_RECEIPT && backups_target(m->state) != NULL;
}

/* A series is no longer lost while its new copy takes the volume's name. */
static bool
is_recovering(const struct state *state, const struct backup_series *s)
{
	state_each (struct backup_job, j, state, OBJECT_BACKUP_JOB)
		if (j->recovers && j->phase == BACKUP_ARRIVE &&
		    str_eq(j->of.volume_id, s->of.volume_id))
			return true;
	return s->is_lost;
}

/* A global service's tasks are not tied to a volume, and would start with an
 * empty one. */
static const struct why *
hold_global(const struct state *state, const struct service *s, struct arena *a)
{
	state_each (struct backup_series, x, state, OBJECT_SERIES) {
		const struct volume_object *o = state_get(
			state, OBJECT_VOLUME, str_or(x->of.volume_id, ""));
		const struct why *why = NULL;

		if (o != NULL)
			why = is_recovering(state, x)
				      ? why_new(a, REASON_OTHER,
						"waiting for the restore of %s",
						stay_word(o->name, a))
				      : series_doubt(state, x, a);
		if (why != NULL && series_is_of_global(state, s, o, a))
			return why;
	}
	return NULL;
}

/* After a failure, its tasks may try a registry. */
static bool
is_being_restored(const struct state *state, const char *image)
{
	const struct object_span all =
		state_all_named(state, OBJECT_SERIES, image);

	for (size_t i = 0; i < all.count; i++) {
		const struct backup_series *x = all.v[i];

		if (x->of.kind == BACKUP_OF_IMAGE && x->is_lost &&
		    x->failures == 0 && !x->tries_registry)
			return true;
	}
	return false;
}

static const struct why *
backups_hold_service(const struct state *state, const struct service *s,
		     struct arena *a)
{
	struct strings files = { 0 };

	if (backups_target(state) == NULL)
		return NULL;
	if (is_being_restored(state, series_image(s, a)))
		return why_other(a, "waiting for the restore of its image");
	if (s->spec.task.container != NULL)
		files = secret_data_images(s->spec.task.container, a);
	for (uint32_t i = 0; i < files.count; i++)
		if (is_being_restored(state, files.v[i]))
			return why_other(
				a, "waiting for the restore of its files");
	return mode_is_per_node(mode_of(&s->spec)) ? hold_global(state, s, a)
						   : NULL;
}

static void
backups_orders(struct homes_view *v, struct addressed_orders *to)
{
	capture_orders(v, to);
	restore_orders(v, to);
}

static void
rehearse(const struct cluster *real, struct cluster *to)
{
	if (real->backup_target == NULL)
		return;
	to->backup_target = model_dup(&backup_target_type, real->backup_target,
				      object_arena(to));
	to->backup_target->read_only = true;
}

const struct feature backup_feature = {
	.name = "backup",
	.size = sizeof(struct revocations),
	.handlers = backup_handlers,
	.problems = backup_problems,
	.promises = backup_promises,
	.checklist = backup_checklist,
	.wakes = ON_VOLUMES | ON_IMAGES | ON_SYSTEM_TASKS,
	.changed = backups_changed,
	.step = backups_step,
	.uses_focus = true,
	.volume_orders = backups_orders,
	.holds_service = backups_hold_service,
	.releases = ON(SERIES) | ON(BACKUP_JOB),
	.restore_drops = ON(BACKUP_JOB),
	.rehearse = rehearse,
};
