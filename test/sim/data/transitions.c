/* transitions.c - checks each transaction against core/state/transitions.h, and
 * records which transitions the seeds of this process have reached. */
#include "core/state/transitions.h"

#include <stdio.h>

#include "core/model/backup_job.h"
#include "core/model/drill.h"
#include "core/model/point.h"
#include "core/model/rollout.h"
#include "core/model/volumes.h"
#include "test/sim/sim.h"

static bool reached[WORKFLOW_COUNT][WORKFLOW_PHASES_MAX][WORKFLOW_PHASES_MAX];

void
transitions_check(struct world *w, const struct changes *all)
{
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < all->count; i++) {
		const struct transitions found = transitions_of(&all->v[i], &a);

		for (uint32_t k = 0; k < found.count; k++) {
			const struct transition t = found.v[k];

			if (transition_is_allowed(t))
				reached[t.workflow][t.from][t.to] = true;
			else
				world_fail(w, "transition: %s is not declared",
					   transition_text(t, &a));
		}
	}
}

void
transitions_report(void)
{
	owned(arena_fini) struct arena a = { 0 };
	unsigned declared = 0, missed = 0;

	for (enum workflow w = 0; w < WORKFLOW_COUNT; w++)
		for (int i = 0; i < WORKFLOW_PHASES_MAX * WORKFLOW_PHASES_MAX;
		     i++) {
			const struct transition t = { w,
						      i / WORKFLOW_PHASES_MAX,
						      i % WORKFLOW_PHASES_MAX };

			if (!transition_is_allowed(t))
				continue;
			declared++;
			if (reached[w][t.from][t.to])
				continue;
			missed++;
			printf("never reached: %s\n", transition_text(t, &a));
		}
	printf("%u of %u transitions were reached\n", declared - missed,
	       declared);
}

/* ---- deliberate bugs: a job enters the wrong phase ------------------------
 */

static void
mistake(enum bug bug, int *phase, int right, int wrong)
{
	if (planted_bug == bug && *phase == right)
		*phase = wrong;
}

WRAP(void, tx_put, struct tx *tx, void *object, uint64_t expect)
{
	const enum object_type type = ((struct object *)object)->type;
	struct rollout *r = object;

	if (type == OBJECT_FILL)
		mistake(BUG_FILL_PHASE, &((struct fill *)object)->phase,
			FILL_COPYING, FILL_ARRIVING);
	else if (type == OBJECT_POINT)
		mistake(BUG_POINT_PHASE, &((struct point *)object)->phase,
			POINT_DELETING, POINT_TAKING);
	else if (type == OBJECT_DRILL)
		mistake(BUG_DRILL_PHASE, &((struct drill *)object)->phase,
			DRILL_STARTING, DRILL_CHECKING);
	else if (type == OBJECT_BACKUP_JOB)
		mistake(BUG_BACKUP_PHASE, &((struct backup_job *)object)->phase,
			BACKUP_CAPTURE, BACKUP_RESTIC);
	else if (type == OBJECT_MOVE)
		mistake(BUG_MOVE_PHASE, &((struct volume_move *)object)->phase,
			MOVE_STOPPING, MOVE_COMMITTED);
	for (uint32_t i = 0; type == OBJECT_ROLLOUT && i < r->hosts.count; i++)
		mistake(BUG_HOST_STEP, &r->hosts.v[i].step, HOST_ON_TRIAL,
			HOST_INSTALLING);
	__real_tx_put(tx, object, expect);
}
