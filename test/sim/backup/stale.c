/* stale.c - the hosts that survive a disaster come back with disks from before
 * the last backups, of which the restored tables know nothing. */
#include "core/backup/backups.h"
#include "core/base/str.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

#define NOTICE_S 20 /* for a node to find that files have changed */

static void
save(struct world *w, const char *volume)
{
	if (w->failed || admin_leader(w) == NULL)
		return;
	(void)backup_ask(
		admin_leader(w),
		(struct question){
			OP_BACKUP_JOB_NEW,
			.body = arena_printf(
				backup_arena(w),
				"{\"Verb\":\"backup\",\"Volume\":\"%s\"}",
				volume) });
	backup_await_jobs(w);
}

/* Returns a worker's volume that a task has written to, or NULL. */
static const struct copy *
choose(struct world *w, struct host **ret)
{
	for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
		for (size_t i = 0;
		     !admin_is_manager(h) && i < h->container_count; i++) {
			const struct container *c = &h->containers[i];

			if (c->phase != RUNNER_PHASE_RUNNING ||
			    c->mount_count == 0 ||
			    c->service->habit > HABIT_SLOTS ||
			    c->mounts[0].name[0] == '/')
				continue;
			*ret = h;
			return copies_get(h, c->mounts[0].inode);
		}
	return NULL;
}

void
stale_prepare(struct world *w, struct stale *ret)
{
	struct host *h = NULL;
	const struct copy *c = choose(w, &h);
	struct copy old;

	if (c == NULL)
		return;
	old = *c;
	save(w, old.fact.name);
	save(w, "");
	c = copies_get(h, old.inode);
	if (c == NULL)
		return;
	old = *c;
	snapshots_take(h);
	mounts_write(h);
	world_run(w, w->us + NOTICE_S * US_PER_S);
	if (!lineages_is_missing_known(w, &old))
		return;
	*ret = (struct stale){ h, old.fact,
			       .after = w->backups->targets->last_serial };
	save(w, old.fact.name);
	ret->until = w->backups->targets->last_serial;
}

static bool
could_know(struct world *w, const struct state *st, const struct stale *x)
{
	const struct volume_object *o =
		state_get(st, OBJECT_VOLUME, x->copy.id);
	const struct backup_series *s =
		o != NULL ? series_of_volume(st, o) : NULL;
	const struct repository *r;

	if (s == NULL || s->good_at == 0 || o->epoch != x->copy.epoch)
		return false;
	state_each (struct backup_job, j, st, OBJECT_BACKUP_JOB)
		if (j->verb == BACKUP_LIST && !str_empty(j->err))
			return false;
	r = target_repository(target_named(w, w->backups->where),
			      s->of.repository);
	for (uint32_t i = 0; r != NULL && i < r->snapshots.count; i++) {
		const struct stored_backup *b = r->snapshots.v[i];

		if (b->is_good && b->serial > x->after &&
		    b->serial <= x->until && str_eq(b->volume_id, x->copy.id))
			return true;
	}
	return false;
}

void
stale_check(struct world *w, const struct stale *x)
{
	const struct copy *copy;

	world_run(w, w->us + NOTICE_S * US_PER_S);
	copy = copies_find(x->host, COPY_LIVE, x->copy.id, x->copy.epoch);
	if (copy == NULL || admin_leader(w) == NULL ||
	    !could_know(w, node_state(admin_leader(w)->node), x))
		return;
	for (size_t i = 0; i < x->host->container_count; i++) {
		const struct container *c = &x->host->containers[i];

		if (c->phase == RUNNER_PHASE_RUNNING && c->mount_count > 0 &&
		    c->mounts[0].inode == copy->inode)
			world_fail(w,
				   "outdated: task %.5s runs on %s, which has "
				   "less than its backup",
				   c->task_id, x->copy.name);
	}
}
