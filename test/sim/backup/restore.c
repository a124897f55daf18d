/* restore.c - restores a whole cluster, after the loss of its managers or of
 * all its hosts. */
#include <string.h>

#include "core/api/state_backup.h"
#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

#define BOOT_S 3
#define JOIN_S 8

static const struct stored_backup *
last_state(struct world *w)
{
	const struct stored_backup *good = target_last_good(target_repository(
		target_named(w, w->backups->where), series_state.repository));
	const struct stored_backup *s = restic_fetch_state(w);

	if (good == NULL || good->is_damaged || (s != NULL && s->is_damaged))
		return NULL;
	if (s != NULL && !s->is_trial && s->serial >= good->serial)
		return s;
	world_fail(w, "good backup: the last state is not the one restored");
	return NULL;
}

bool
restore_is_possible(struct world *w)
{
	return last_state(w) != NULL && admin_leader(w) != NULL;
}

static void
must(struct host *h, struct question q)
{
	const int status = backup_ask(h, q);

	if (status != 200)
		world_fail(h->w, "recovery: operation %d gets status %d", q.op,
			   status);
}

static void
upload(struct host *h, struct bytes all, size_t from, size_t to)
{
	const struct backup_data piece = { { all.p + from, to - from }, from };
	owned(buf_fini) struct buf body = { 0 };

	model_json_write(&backup_data_type, &piece, &body);
	must(h, (struct question){ OP_BACKUP_UPLOAD, .body = buf_cstr(&body) });
}

/* The log starts over, and the tables know no later write. */
static void
forget_cluster(struct world *w)
{
	raft_view_reset(w);
	w->forces = 0;
	w->started_count = 0;
	w->data->index = 0;
	w->data->stamps.count = 0;
	w->backups->cluster = ++w->backups->targets->last_cluster;
	for (uint32_t i = 0; i < w->data->trails.count; i++) {
		struct trail *l = w->data->trails.v[i];

		*l = (struct trail){ l->name, .slot = l->slot };
	}
	/* A survivor's volume may have moved there since the backup. */
	for (int i = 0; i < w->host_count; i++)
		for (uint32_t k = 0; k < w->data->hosts[i].copies.count; k++)
			rules_turns(w, w->data->hosts[i].copies.v[k].fact.name)
				->promotes++;
}

void
restore_cluster(struct host *h, bool new_identity)
{
	struct world *w = h->w;
	const struct bytes state = last_state(w)->state;
	char digest[BACKUP_DIGEST_LEN + 1];
	owned(buf_fini) struct buf all = { 0 };

	forget_cluster(w);
	if (!new_identity)
		w->backups->targets->successor = w->backups->cluster;
	buf_put(&all, state.p, state.len);
	backup_digest(&all, digest);
	world_run(w, w->us + BOOT_S * US_PER_S);
	upload(h, state, 0, state.len / 2);
	upload(h, state, state.len / 2, state.len);
	must(h,
	     (struct question){ OP_SWARM_INIT,
				.body = arena_printf(
					backup_arena(w),
					"{\"ListenAddr\":\"0.0.0.0:2377\","
					"\"AdvertiseAddr\":\"%s\",\"Restore\":"
					"\"%s\",\"NewIdentity\":%s}",
					h->ip, digest,
					new_identity ? "true" : "false") });
	must(h,
	     (struct question){ OP_TARGET_SET, .body = backup_target_body(w) });
}

void
restore_resume(struct host *h)
{
	const struct question early = { OP_BACKUP_JOB_NEW,
					.body = "{\"Verb\":\"list\"}" };

	if (backup_ask(h, early) != 409)
		world_fail(h->w, "recovery: a cluster on hold starts a job");
	must(h, (struct question){ .op = OP_HOLD_INSPECT });
	must(h, (struct question){ .op = OP_HOLD_END });
}

/* ---- the disaster -------------------------------------------------------- */

static void
burn(struct host *h)
{
	host_die(h);
	host_lose_disk(h);
	data_of(h)->snapshot.count = 0;
	h->has_image[UNPUBLISHED_IMAGE] = false;
	host_power_on(h);
}

/* Each volume of which the restored tables know a good backup is to come back,
 * unless a user gives it up. Replicas that share a name have no such rule. */
static void
expect_backups(struct world *w, const struct state *st)
{
	struct object_span all = state_all(st, OBJECT_VOLUME);
	const struct target *t = target_named(w, w->backups->where);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct backup_series *x = series_of_volume(st, o);
		const struct stored_backup *s =
			x != NULL && x->good_at != 0
				? target_last_good(target_repository(
					  t, x->of.repository))
				: NULL;

		if (s != NULL && !str_empty(o->node_id) &&
		    state_all_named(st, OBJECT_VOLUME, o->name).count == 1) {
			rules_turns(w, o->name)->awaits_restore = true;
			rules_turns(w, o->name)->by_user = 0;
		}
	}
}

static bool
is_needed(const struct state *st, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct volume_claim *c = &o->claims.v[i];
		const struct service *s =
			state_named(st, OBJECT_SERVICE, c->service);

		if (s != NULL && c->slot <= 1 &&
		    services_mounts(s, c->slot, o->name))
			return true;
	}
	return false;
}

/* Only damage in the target, or a user's return to earlier data, keeps a needed
 * volume away. Both are listed. */
static void
check_recovered(struct world *w, const struct state *st)
{
	struct object_span all = state_all(st, OBJECT_VOLUME);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct turns *t = rules_turns(w, o->name);
		const struct backup_series *s = series_of_volume(st, o);
		const char *why = s != NULL && s->is_lost ? s->err : NULL;

		if (t->awaits_restore && t->by_user == 0 && is_needed(st, o) &&
		    strstr(str_or(why, ""), "damage") == NULL &&
		    strstr(str_or(why, ""), "has undone") == NULL)
			world_fail(w, "recovery: %s has not come back: %s",
				   o->name, str_or(why, "no reason"));
	}
}

static void
rejoin(struct host *h, const struct host *manager)
{
	/* It fails if the node is newer than the backup; then admin.c acts. */
	(void)backup_ask(
		h, (struct question){
			   OP_SWARM_JOIN,
			   .body = arena_printf(
				   backup_arena(h->w),
				   "{\"RemoteAddrs\":[\"%s\"],\"Rejoin\":true}",
				   manager->ip) });
}

bool
backup_try_disaster(struct world *w)
{
	const bool is_total = dice(w, 2) == 0;
	struct host *first = admin_leader(w);
	bool survives[HOSTS_MAX] = { 0 };
	struct stale stale = { 0 };

	if (!is_total && sim_has(w, WITH_STALE)) {
		stale_prepare(w, &stale);
	} else if (first != NULL && dice(w, 2) == 0) {
		(void)backup_ask(
			first,
			(struct question){ OP_BACKUP_JOB_NEW,
					   .body = "{\"Verb\":\"backup\"}" });
		backup_await_jobs(w);
	}
	if (first == NULL || w->failed || !restore_is_possible(w))
		return false;
	world_trace(w, "disaster: all %s burn",
		    is_total ? "hosts" : "managers");
	w->is_restored = w->recovers = true;
	for (int i = 0; i < w->host_count; i++) {
		survives[i] = !is_total && !admin_is_manager(&w->hosts[i]);
		if (!survives[i])
			burn(&w->hosts[i]);
	}
	if (stale.host != NULL) {
		snapshots_go_back(stale.host);
		host_power_on(stale.host);
	}
	restore_cluster(first, false);
	if (is_total && !w->failed)
		expect_backups(w, node_state(first->node));
	for (int i = 0; i < w->host_count; i++)
		if (survives[i])
			rejoin(&w->hosts[i], first);
	world_run(w, w->us + dice(w, JOIN_S * US_PER_S));
	restore_resume(first);
	if (!w->failed && admin_leader(w) != NULL)
		backup_set_schedule(w, RARELY);
	backup_await_jobs(w);
	if (!w->failed)
		check_recovered(w, node_state(admin_leader(w)->node));
	if (stale.host != NULL && !w->failed)
		stale_check(w, &stale);
	w->recovers = false;
	return !w->failed;
}
