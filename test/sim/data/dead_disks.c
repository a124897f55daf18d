/*
 * dead_disks.c - the disk of a host's volumes fails while the host stays up: it
 * turns read-only, cannot be read either, or hangs. Containers keep writing to
 * the page cache, so only their lease keeps them from being second writers.
 */
#include "core/base/str.h"
#include "core/manager/homes/view.h"
#include "core/node/node_impl.h"
#include "test/sim/data/data.h"

#define BETWEEN_S 120
#define DEAD_S 100
#define NOTICED_S 15
#define HANG_NOTICED_S 80

static void
kill_disk(struct host *h)
{
	data_of(h)->death = (enum disk_death)(1 + dice(h->w, DEATH_HANGS));
	world_trace(h->w, "%s: disk: fails in way %d", h->name,
		    data_of(h)->death);
}

static void
on_repair(struct world *w, void *ctx, uint64_t at_us)
{
	struct host *h = ctx;

	if (!w->calm && w->us < at_us) {
		world_at(w, NULL, w->us + US_PER_S, on_repair, h, at_us);
		return;
	}
	world_trace(w, "%s: disk: works again", h->name);
	data_of(h)->death = DEATH_NONE;
}

static void
on_fault(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];

	(void)ctx, (void)arg;
	if (!w->calm && data_of(h)->death == DEATH_NONE) {
		kill_disk(h);
		on_repair(w, h, w->us + dice(w, DEAD_S * US_PER_S));
	}
	dead_disks_init(w);
}

void
dead_disks_init(struct world *w)
{
	if (sim_has(w, WITH_STANDBYS))
		world_at(w, NULL, w->us + dice(w, BETWEEN_S * US_PER_S),
			 on_fault, NULL, 0);
}

bool
dead_disks_fail(const struct host *h, const struct volume_job *job)
{
	const enum disk_death death = data_of(h)->death;

	if (death == DEATH_READ_ONLY)
		return job->kind == JOB_PROBE || job->orders.all.count > 0;
	return death != DEATH_NONE && job->kind != JOB_PATHS;
}

static void
check_reports(struct world *w)
{
	const struct host *leader = admin_leader(w);
	struct homes_view v;

	if (leader == NULL)
		return;
	homes_view_init(&v, leader->node->state, leader->node->controllers,
			host_now(leader));
	for (int i = 0; i < w->host_count; i++) {
		const struct host *h = &w->hosts[i];
		const char *fault =
			h->node != NULL ? homes_disk_fault(&v, node_id(h->node))
					: NULL;

		if ((fault != NULL) != (data_of(h)->death != DEATH_NONE))
			world_fail(w,
				   "dead disk: the leader believes of %s: %s",
				   h->name, str_or(fault, "its disk works"));
	}
	homes_view_end(&v, NULL);
}

/* A disk that hangs is noticed too late for MAX_LOSS_S. */
bool
dead_disks_outage(struct host *h, uint64_t seconds)
{
	struct world *w = h->w;
	bool hangs;

	kill_disk(h);
	hangs = data_of(h)->death == DEATH_HANGS;
	seconds += hangs ? HANG_NOTICED_S : NOTICED_S;
	world_run(w, w->us + seconds * US_PER_S);
	check_reports(w);
	on_repair(w, h, 0);
	return !hangs;
}

/* ---- a planted bug ------------------------------------------------------- */

WRAP(bool, homes_is_lost, const struct homes_view *v,
     const struct node_object *n)
{
	return planted_bug == BUG_DEAD_DISK ? n->status.state == NODE_DOWN
					    : __real_homes_is_lost(v, n);
}
