/* lapse.c - damages the backups of a cluster at rest, and lets hours pass
 * without a user. */
#include "core/base/str.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

#define HOUR_NS (3600 * NS_PER_S)
/* The next due time of RARELY, and the time that a backup may be late. */
#define LAPSE_NS (3 * HOUR_NS)

static void
pass(struct world *w, int64_t ns)
{
	world_trace(w, "%d hours pass", (int)(ns / HOUR_NS));
	w->skipped_ns += ns;
	for (int i = 0; i < w->host_count; i++)
		host_poke(&w->hosts[i], EVENT_TICK);
	backup_await_jobs(w);
}

static void
take_away(struct world *w, struct target *t)
{
	(void)w;
	t->away_until_us = UINT64_MAX;
}

static void
unmount(struct world *w, struct target *t)
{
	(void)t;
	for (int i = 0; i < w->host_count && w->backups->is_tested; i++)
		if (dice(w, 2) == 0)
			w->backups->unmounted_until_us[i] = UINT64_MAX;
}

static void
damage_all(struct world *w, struct target *t)
{
	for (uint32_t i = 0; i < t->repositories.count; i++) {
		struct stored_backup *s =
			target_last_good(t->repositories.v[i]);

		if (s != NULL && dice(w, 2) == 0)
			s->is_damaged = true;
	}
}

static void
remove_target(struct world *w, struct target *t)
{
	(void)t;
	(void)backup_ask(admin_leader(w),
			 (struct question){ .op = OP_TARGET_REMOVE });
}

/* This client knows none of the settings. */
static void
update_blindly(struct world *w, struct target *t)
{
	(void)t;
	admin_token(w);
	world_run(w, w->us + US_PER_S);
}

bool
backup_try_lapse(struct world *w)
{
	static void (*const incidents[])(struct world * w,
					 struct target * t) = {
		take_away, unmount, damage_all, remove_target, update_blindly,
	};
	const uint64_t at = dice(w, ARRAY_LEN(incidents));
	const int64_t since = backup_true_time(w);

	if (admin_leader(w) == NULL)
		return false;
	world_trace(w, "harm %d comes to the backups", (int)at);
	incidents[at](w, target_named(w, w->backups->where));
	w->backups->lapse_in = w->data->index;
	pass(w, LAPSE_NS);
	if (!w->failed)
		backup_check_lapse(w, since);
	return !w->failed;
}
