/*
 * silence.c - damages a volume of a cluster at rest, without a user who repairs
 * it. Each write of a running task counts as acknowledged. If one is then
 * missing from the copy in use, or has reached no standby for long, the list of
 * problems has to name that volume.
 */
#include "core/api/problems/problems.h"
#include "core/base/str.h"
#include "core/node/request/request.h"
#include "core/protocol/volume/protection.h"
#include "test/sim/data/data.h"

#define WRITING_S 20 /* longer than a home takes to notice writes */
#define NOTICE_S 30
#define STALL_S 60 /* longer than a standby may be late */

struct victim {
	struct host *home;
	const char *name, *id;
	bool has_standby;
};

static bool
find_victim(struct world *w, struct victim *ret)
{
	const struct state *st = node_state(admin_leader(w)->node);
	struct object_span all = state_all(st, OBJECT_VOLUME);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct trail *l = rules_trail(w, o->name, 0);
		const struct service *s = rules_needed_by(w, st, l);
		struct host *h = tables_host(w, st, o->node_id);

		if (s == NULL || h == NULL || o->kind != VOLUME_PLAIN ||
		    services_find(s->spec.name)->habit > HABIT_SLOTS ||
		    !str_eq(l->volume_id, o->head.id) ||
		    !runner_running(h, l->task_id))
			continue;
		*ret = (struct victim){ h, l->name, l->volume_id,
					protection_of(&o->labels).standbys >
						0 };
		return true;
	}
	return false;
}

static bool
is_listed(struct world *w, const struct victim *v)
{
	struct control_env env =
		request_env_for_problems(admin_leader(w)->node);
	owned(arena_fini) struct arena a = { 0 };
	const struct problems all = problems_find(&env, &a);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].id, v->id))
			return true;
	return false;
}

static void
expect(struct world *w, const struct victim *v, enum copy_role role,
       struct files acknowledged)
{
	for (int i = 0; i < w->host_count; i++) {
		const struct copy *c =
			copies_find(&w->hosts[i], role, v->id, 0);

		if (c != NULL && copies_contain(w, c->files, acknowledged))
			return;
	}
	if (!w->failed && admin_leader(w) != NULL && !is_listed(w, v))
		world_fail(w,
			   "silence: the %s of %s lacks writes, and no problem "
			   "says so",
			   role == COPY_LIVE ? "live copy" : "standby",
			   v->name);
}

/* Returns what the volume's tasks have written by then. */
static struct files
write_for(struct world *w, const struct victim *v, uint64_t seconds)
{
	const struct copy *c;

	world_run(w, w->us + seconds * US_PER_S);
	c = copies_live(v->home, v->name);
	return c != NULL ? c->files : (struct files){ 0 };
}

static void
stall_syncs(struct world *w, const struct victim *v)
{
	struct files acknowledged;

	w->data->syncs_stall = true;
	acknowledged = write_for(w, v, 2);
	world_run(w, w->us + STALL_S * US_PER_S);
	expect(w, v, COPY_STANDBY, acknowledged);
	w->data->syncs_stall = false;
}

/* The snapshot may be from before the volume. */
static void
revert_disk(struct world *w, const struct victim *v)
{
	struct files acknowledged;

	snapshots_take(v->home);
	if (dice(w, 4) == 0)
		data_of(v->home)->snapshot.count = 0;
	acknowledged = write_for(w, v, WRITING_S);
	snapshots_go_back(v->home);
	world_run(w, w->us + dice(w, NOTICE_S * US_PER_S));
	host_power_on(v->home);
	world_run(w, w->us + NOTICE_S * US_PER_S);
	expect(w, v, COPY_LIVE, acknowledged);
}

bool
data_try_incident(struct world *w)
{
	struct victim v;

	if (admin_leader(w) == NULL || !find_victim(w, &v))
		return false;
	world_trace(w, "%s is harmed", v.name);
	if (v.has_standby && dice(w, 3) == 0)
		stall_syncs(w, &v);
	else
		revert_disk(w, &v);
	return !w->failed;
}
