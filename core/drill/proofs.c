/*
 * proofs.c - the test copy of a stack starts with the cluster's definitions,
 * images and read-only files. New hosts would take them from the backups, so a
 * restore test also reads each of them from the target.
 */
#include <errno.h>

#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/drill/drills.h"
#include "core/manager/homes/stay.h"
#include "core/state/tags.h"

/* Returns the stack's volumes that have a schedule, and are not restored. */
static struct volumes
other_volumes(struct homes_view *v, const char *stack,
	      const struct snapshots *restored)
{
	const struct volumes all = homes_of_stack(v, stack);
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		bool is_other = o->state == VOLUME_THERE &&
				str_eq(claims_stack(v, o), stack) &&
				series_volume_policy(v, o).schedule != NULL;

		for (uint32_t k = 0; k < restored->count; k++)
			is_other &=
				!str_eq(restored->v[k].volume_id, o->head.id);
		if (is_other)
			*array_push(&ret, &v->arena) = o;
	}
	return ret;
}

int
proofs_check(struct homes_view *v, const char *stack,
	     const struct snapshots *restored, struct err *e)
{
	const struct volumes others = other_volumes(v, stack, restored);

	for (uint32_t i = 0; i < others.count; i++) {
		const struct volume_object *o = others.v[i];
		const struct backup_series *s = series_of_volume(v->state, o);

		if (s == NULL || s->good_at == 0)
			return err_set(e, -EBUSY,
				       "%s on %s has no backup, so the stack "
				       "would start without it: run \"swarm "
				       "backup create\"",
				       stay_word(o->name, &v->arena),
				       o->hostname);
	}
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack) {
		const struct strings gaps = coverage_service_gaps(v, s);

		if (gaps.count > 0 && coverage_is_promised(v->state))
			return err_set(e, -EBUSY,
				       "%s would not start on new hosts: %s; "
				       "see \"swarm problems\"",
				       s->spec.name,
				       coverage_gap_text(&gaps, &v->arena));
	}
	return 0;
}

struct prover {
	struct homes_view *v;
	const char *run;
	struct strings done; /* IDs of series */
};

/* What the target does not have yet is stored first. s may be NULL. */
static void
prove(struct prover *p, const struct backup_series *s, bool is_outdated)
{
	struct homes_view *v = p->v;

	if (s == NULL || strings_has(&p->done, s->head.id))
		return;
	strings_add(&p->done, &v->arena, s->head.id);
	if (is_outdated && !backups_target(v->state)->read_only)
		(void)due_add_run(v, v->m->rand_state, &s->of, p->run);
	(void)due_add_job(v, v->m->rand_state,
			  &(struct backup_job){ .verb = BACKUP_LIST,
						.of = s->of,
						.run = p->run,
						.verifies = true });
}

static void
prove_images(struct prover *p, const struct object *of)
{
	const struct series_list all = series_of_images(p->v, of);

	for (uint32_t i = 0; i < all.count; i++)
		prove(p, all.v[i], all.v[i]->good_at == 0);
}

void
proofs_begin(struct homes_view *v, const char *stack,
	     const struct snapshots *restored, const char *run)
{
	const struct volumes others = other_volumes(v, stack, restored);
	struct prover p = { v, .run = run };

	for (uint32_t i = 0; i < others.count; i++)
		prove(&p, series_of_volume(v->state, others.v[i]), false);
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		prove_images(&p, &s->head);
	prove_images(&p, &state_cluster(v->state)->head);
	prove(&p, series_get(v, &series_state), series_state_is_outdated(v));
}

const char *
proofs_outcome(struct homes_view *v, const char *run)
{
	const char *ret = "";

	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB) {
		if (!str_eq(j->run, run) || j->verb == BACKUP_RESTORE)
			continue;
		if (j->phase != BACKUP_ENDED)
			ret = NULL;
		else if (!str_empty(j->err))
			return arena_printf(
				&v->arena, "%s cannot be %s: %s",
				series_word(&j->of, &v->arena),
				j->verifies ? "restored" : "backed up", j->err);
	}
	return ret;
}
