/* idle_features.h - finds a feature that has slept through a change. */
#ifndef TEST_IDLE_FEATURES_H
#define TEST_IDLE_FEATURES_H

#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/manager/homes/standbys.h"

/* Timers may be this late while the wall clock drifts. */
#define IDLE_MARGIN_MS 1010

/* A step that draws a random number has begun a call, or made an ID. */
static bool
idle_has_work(struct controllers *m, const struct feature *f, struct now now)
{
	const uint64_t seed = *m->rand_state;
	struct tx dropped = { 0 };
	uint64_t before;
	struct plan p;
	bool ret;

	plan_init(&p, m, now);
	homes_view_init(&p.homes, m->state, m, now);
	p.homes.edits = &p.edits;
	before = *m->rand_state;
	f->step(m, &p);
	ret = plan_size(&p) > 0 || *m->rand_state != before;
	homes_view_end(&p.homes, NULL);
	plan_finish(&p, &dropped);
	tx_fini(&dropped);
	*m->rand_state = seed;
	return ret;
}

/* Stands in for a step of the controller of volumes with a wide focus. */
static void
idle_volumes_step(struct controllers *m, struct plan *p)
{
	const struct homes was = m->homes;

	arena_init(&m->homes.arena);
	map_init(&m->homes.verdicts, 0);
	(void)homes_adopt(m, p);
	homes_move(m, p);
	standbys_step(m, p);
	p->ops += m->homes.verdicts.count;
	map_fini(&m->homes.verdicts);
	arena_fini(&m->homes.arena);
	m->homes = was;
}

/* For the end of a step without a transaction. Gives each feature a step that
 * it has not asked for. Returns the name of a feature that had work, or NULL.
 */
static const char *
idle_feature_with_work(struct controllers *m, struct now now)
{
	if (m->homes.due || state_cluster(m->state) == NULL ||
	    feature_deadline(m) <= now.mono_ms + IDLE_MARGIN_MS)
		return NULL;
	if (m->homes.has_stepped && !m->homes.watches_tasks &&
	    m->homes.at_ms > now.mono_ms + IDLE_MARGIN_MS &&
	    idle_has_work(m, &(struct feature){ .step = idle_volumes_step },
			  now))
		return "volumes";
	feature_each (f, step)
		if (idle_has_work(m, *f, now))
			return (*f)->name;
	return NULL;
}

#endif
