/* size.c - the largest cluster that the manual names; see scenes.h. */
#include "core/node/node_impl.h"
#include "test/sim/data/scenes.h"
#include "test/sim/models.h"

#define CROWDED 10 /* stacks on one host */
#define HELD_MAX 5 /* standbys on a host; two would be even */
#define ARM_S 60
#define SHORT_S 25 /* until the promises are short */
#define FAILOVER_S 10

static void
await_armed(struct world *w)
{
	unsigned armed = 0;

	for (int s = 0;
	     s < ARM_S && armed < SCENE_STACKS_MAX && user_wait(w, 1); s++)
		while (armed < SCENE_STACKS_MAX && scene_is_armed(w, armed))
			armed++;
	if (armed < SCENE_STACKS_MAX)
		world_fail(w, "size: stack %u is not armed", armed);
}

static void
check_spread(struct world *w)
{
	for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
		unsigned count = 0;

		for (uint32_t i = 0; i < data_of(h)->copies.count; i++)
			count += data_of(h)->copies.v[i].fact.role ==
				 COPY_STANDBY;
		if (count > HELD_MAX)
			world_fail(w, "size: %s has %u standbys", h->name,
				   count);
	}
}

/* Its stacks return in time, and no other stack moves. */
static void
lose(struct host *victim)
{
	struct world *w = victim->w;
	const struct host *before[SCENE_STACKS_MAX];

	for (unsigned i = 0; i < SCENE_STACKS_MAX; i++)
		before[i] = scene_server(w, i);
	world_trace(w, "size: %s is lost", victim->name);
	host_die(victim);
	world_run(w, w->us + FAILOVER_S * US_PER_S);
	for (unsigned i = 0; i < SCENE_STACKS_MAX; i++)
		if (scene_server(w, i) == NULL)
			world_fail(w, "size: stack %u is not back in time", i);
		else if (before[i] != victim && scene_server(w, i) != before[i])
			world_fail(w, "size: stack %u has left a healthy host",
				   i);
	host_power_on(victim);
}

static void
deploy(struct world *w, unsigned from, unsigned to)
{
	for (unsigned i = from; i < to; i++)
		scene_deploy(w, i);
	(void)user_wait(w, FAILOVER_S);
}

static bool
settle(struct world *w)
{
	if (!w->failed)
		await_armed(w);
	return !w->failed && user_wait(w, SHORT_S);
}

void
size_try(struct world *w)
{
	struct host *crowded = &w->hosts[w->host_count - 1];

	deploy(w, CROWDED, SCENE_STACKS_MAX);
	check_spread(w);
	scene_use_only(w, crowded, NULL);
	deploy(w, 0, CROWDED);
	scene_use_only(w, NULL, NULL);
	if (!settle(w))
		return;
	lose(crowded);
	if (settle(w))
		lose(admin_leader(w));
	(void)settle(w);
}
