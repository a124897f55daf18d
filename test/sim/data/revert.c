/* revert.c - after a failover, the new primary's disk is reverted to its
 * standby. It then hears the old primary before any manager. */
#include "test/sim/data/scenes.h"
#include "test/sim/models.h"

#define FAILOVER_S 30
#define ALONE_S 30 /* more than a node waits for its orders */

static void
cut_from_managers(const struct host *h)
{
	for (int i = 0; i < SCENE_MANAGERS; i++) {
		net_cut(h->w, h->index, i, true);
		net_cut(h->w, i, h->index, true);
	}
}

static void
cut_between(const struct host *x, const struct host *y, bool is_cut)
{
	net_cut(x->w, x->index, y->index, is_cut);
	net_cut(x->w, y->index, x->index, is_cut);
}

void
revert_try(struct world *w)
{
	struct host *old = &w->hosts[SCENE_MANAGERS], *new = old + 1;

	scene_place(old, new);
	if (w->failed)
		return;
	snapshots_take(new);
	cut_from_managers(old);
	cut_between(old, new, true);
	if (!user_wait(w, FAILOVER_S) || scene_server(w, 0) != new)
		world_fail(w, "revert: the standby has not taken over");
	snapshots_go_back(new);
	cut_from_managers(new);
	cut_between(old, new, false);
	host_power_on(new);
	(void)user_wait(w, ALONE_S); /* the rules notice a write */
	/* A new daemon does not know that its tasks are frozen. */
	host_crash(old);
	host_start(old);
	(void)user_wait(w, ALONE_S);
}
