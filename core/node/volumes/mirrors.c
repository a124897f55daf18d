/*
 * mirrors.c - runs the rounds for the standbys and still copies on this node:
 * one job for all volumes of a group. Groups at rest with the same home share a
 * job that only looks, since processes and TLS cost more than that look.
 */
#include "core/base/mem.h"

#include <string.h>
#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/sync_pace.h"
#include "core/model/settings.h"

#define RUNNING_MAX 8 /* concurrent syncs; half may be initial ones */
#define PROGRESS_MS 1000
#define GAP_MS 1000 /* between two rounds at least, or half their interval */
/* The source may not have its order yet, or a task is starting. */
#define AGAIN_MS 500
#define AGAINS_MAX 20
/* Other failures may have paused the tasks for nothing, so the wait doubles. */
#define RETRY_MS UINT64_C(10000)
#define RETRY_DOUBLINGS_MAX 5
#define SCAN_DELAY_MS 300 /* see join_the_idle() */
#define RESTS_MIN 3	  /* idle syncs before a job becomes a look */
#define LOOKED_MAX 32	  /* volumes of such a job */
#define LOOK_MS 1000	  /* a slower group would delay the others */
#define BEHIND_MS 300000
#define AVERAGE_MS 300000 /* over which the share of pauses is taken */
/* For a move: the first copy, a repair, and the proof of that. */
#define CHECKS_MAX 3

struct mirror {
	struct list link;
	struct arena arena;
	struct volume_orders orders; /* never empty */
	bool wanted;
	uint64_t job;  /* 0: none runs */
	bool is_stale; /* its orders have changed since it began */
	bool is_ready; /* a round has ended since */
	uint64_t began_ms, due_ms, shown_ms;
	uint64_t good_ms;  /* when the last good round began; 0: none has */
	uint64_t fresh_ms; /* when it ended, or else the first order came */
	bool is_overdue, is_late; /* as in struct standby_status */
	bool only_looks;	  /* as its job */
	unsigned rests;		  /* rounds at rest, in a row */
	unsigned failures, doublings;
	char *err;
	const char *reason; /* the code of err, while there is one */
	uint64_t done_bytes, pause_ms;
	unsigned long_pauses; /* in a row */
	uint64_t paid_ms;     /* see ration() */
	struct sync_pace pace;
	bool is_written;   /* probably, since its last sync began */
	uint64_t early_ms; /* as in struct standby_status */
	struct arena found_arena;
	struct volume_report found; /* by the last round: see volume_result */
	/* For the move of its orders: */
	unsigned checks, repairs;
	bool is_checked;
	uint64_t nonce; /* of the last mirrors_hurry() */
};

#define MIRROR(it) container_of(it, struct mirror, link)

static bool
same_group(const struct volume_order *x, const struct volume_order *y)
{
	return x->verb == y->verb &&
	       (x->verb != VOLUME_STILL || str_eq(x->move, y->move)) &&
	       str_eq(str_or(x->group, ""), str_or(y->group, ""));
}

static void
mirror_free(struct mirror *m)
{
	list_remove(&m->link);
	arena_fini(&m->arena);
	arena_fini(&m->found_arena);
	mem_free(m->err);
	mem_free(m);
}

static struct mirror *
with_job(const struct node *n, uint64_t job)
{
	list_each_of (struct mirror, m, &n->volumes.mirrors)
		if (job != 0 && m->job == job)
			return m;
	return NULL;
}

static void
cancel(struct node *n, uint64_t job)
{
	volumes_cancel(n, job);
	for (struct mirror *m; (m = with_job(n, job)) != NULL;)
		m->job = m->rests = 0;
}

/* ---- orders -------------------------------------------------------------- */

static bool
same_source(const struct volume_orders *x, const struct volume_orders *y)
{
	for (uint32_t i = 0; i < x->all.count && x->all.count == y->all.count;
	     i++)
		if (x->all.v[i].epoch != y->all.v[i].epoch ||
		    !str_eq(x->all.v[i].id, y->all.v[i].id) ||
		    !str_eq(x->all.v[i].addr, y->all.v[i].addr))
			return false;
	return x->all.count == y->all.count;
}

/* A running sync continues, and the next one follows immediately. */
static void
renew(struct mirror *m)
{
	m->is_stale = m->job != 0;
	m->is_ready = false;
	m->due_ms = m->failures = m->rests = 0;
	mem_free(m->err);
	m->err = NULL;
}

static void
take_group(struct node *n, struct mirror *m, const struct volume_orders *group)
{
	m->wanted = true;
	if (model_equal(&volume_orders_type, &m->orders, group))
		return;
	if (!same_source(&m->orders, group)) {
		cancel(n, m->job);
		m->good_ms = 0;
	}
	if (m->orders.all.count > 0 &&
	    !str_eq(m->orders.all.v[0].move, group->all.v[0].move)) {
		m->checks = m->repairs = 0;
		m->is_checked = false;
	}
	arena_fini(&m->arena);
	model_copy(&volume_orders_type, group, &m->arena, &m->orders);
	renew(m);
}

static struct mirror *
find_or_add(struct node *n, const struct volume_order *o)
{
	struct mirror *m;

	list_each (it, &n->volumes.mirrors)
		if (same_group(MIRROR(it)->orders.all.v, o))
			return MIRROR(it);
	m = mem_new(sizeof(*m));
	m->fresh_ms = n->now.mono_ms;
	list_append(&n->volumes.mirrors, &m->link);
	return m;
}

void
mirrors_take_orders(struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct volume_order *o = &all->all.v[i];
		struct mirror *m =
			o->verb == VOLUME_STANDBY || o->verb == VOLUME_STILL
				? find_or_add(n, o)
				: NULL;
		struct volume_orders group = { 0 };

		if (m == NULL || m->wanted)
			continue;
		for (uint32_t k = i; k < all->all.count; k++)
			if (same_group(o, &all->all.v[k]))
				*array_push(&group.all, &n->step.arena) =
					all->all.v[k];
		take_group(n, m, &group);
	}
	list_each_safe (it, tmp, &n->volumes.mirrors) {
		if (MIRROR(it)->wanted) {
			MIRROR(it)->wanted = false;
			continue;
		}
		cancel(n, MIRROR(it)->job);
		mirror_free(MIRROR(it));
	}
}

/* ---- rounds -------------------------------------------------------------- */

/* Returns whether the disk has what the orders ask for, or is not ready. */
static bool
is_in_the_way(const struct node *n, const struct mirror *m)
{
	const struct volume_report *r = &n->volumes.gate.report;
	bool done = true;

	for (uint32_t i = 0; i < m->orders.all.count; i++) {
		const struct volume_order *o = &m->orders.all.v[i];
		const bool is_still = o->verb == VOLUME_STILL;
		const struct volume_fact *live = volume_report_live(r, o->name);
		const struct volume_fact *f =
			volume_report_copy(r, volume_order_mirror(o), o->id, 0);
		const bool sealed = f != NULL && !str_empty(f->move);

		if (is_still &&
		    (!volumes_is_good(n, o->name) ||
		     (o->last && node_volume_is_mounted(n, o->name))))
			return true;
		if (!is_still && ((live != NULL && str_eq(live->id, o->id)) ||
				  (f != NULL && f->epoch > o->epoch) ||
				  (sealed && !str_eq(f->move, o->move))))
			return true;
		done &= sealed && str_eq(f->move, o->move);
	}
	return done || !n->volumes.gate.known;
}

static bool
has_turn(const struct node *n, const struct mirror *m)
{
	unsigned all = 0, firsts = 0;

	list_each (it, &n->volumes.mirrors) {
		all += MIRROR(it)->job != 0 && !MIRROR(it)->only_looks;
		firsts += MIRROR(it)->job != 0 && MIRROR(it)->good_ms == 0;
	}
	return all < RUNNING_MAX &&
	       (m->good_ms != 0 || firsts < RUNNING_MAX / 2);
}

/* A move gives the source up, so the whole standby is checked first, while the
 * tasks still run. */
static enum volume_check
check_of(const struct mirror *m)
{
	const struct volume_order *o = m->orders.all.v;

	if (o->verb == VOLUME_STILL || o->last || m->is_checked)
		return CHECK_NONE;
	if (str_empty(o->move))
		return CHECK_DUE;
	return m->checks < CHECKS_MAX ? CHECK_ALL : CHECK_ANEW;
}

static void
take_part(struct node *n, struct mirror *m, struct volume_job *j)
{
	struct volume_orders own;

	model_copy(&volume_orders_type, &m->orders, &n->step.arena, &own);
	for (uint32_t i = 0; i < own.all.count; i++) {
		/* To the copier, this would mean a sealed source. */
		own.all.v[i].last &= j->kind != JOB_STILL;
		*array_push(&j->orders.all, &n->step.arena) = own.all.v[i];
	}
	m->job = j->id;
	m->only_looks = j->only_looks;
	m->began_ms = m->shown_ms = n->now.mono_ms;
	m->due_ms = 0;
	m->is_stale = m->is_written = false;
}

static bool
may_join(const struct node *n, const struct mirror *m,
	 const struct volume_job *j)
{
	return j->only_looks && m->rests >= RESTS_MIN && m->job == 0 &&
	       m->due_ms <= n->now.mono_ms &&
	       str_eq(m->orders.all.v[0].peer, j->orders.all.v[0].peer) &&
	       j->orders.all.count + m->orders.all.count <= LOOKED_MAX &&
	       !is_in_the_way(n, m);
}

static void
begin(struct node *n, struct mirror *m)
{
	struct volume_job *j = volumes_job(
		n, m->orders.all.v[0].verb == VOLUME_STILL ? JOB_STILL
							   : JOB_STANDBY);

	j->orders.writer = n->volumes.writer;
	j->is_behind = m->good_ms == 0 || m->err != NULL ||
		       (m->nonce != 0 && !m->is_ready) ||
		       n->now.mono_ms - m->good_ms > BEHIND_MS;
	j->check = check_of(m);
	j->only_looks = m->rests >= RESTS_MIN && !j->is_behind;
	take_part(n, m, j);
	list_each_of (struct mirror, other, &n->volumes.mirrors)
		if (may_join(n, other, j))
			take_part(n, other, j);
}

static uint64_t
rested_ms(const struct mirror *m)
{
	return m->paid_ms > AVERAGE_MS ? m->paid_ms - AVERAGE_MS : 0;
}

static int64_t
as_ns(uint64_t ms)
{
	return (int64_t)min_u64(ms, UINT64_C(1) << 40) * NS_PER_MS;
}

static uint64_t
longest_interval_ms(const struct volume_order *o)
{
	const struct protection p = { .every_ns = as_ns(o->every_ms),
				      .fails_over = o->max_loss_ms != 0,
				      .max_loss_ns = as_ns(o->max_loss_ms),
				      .lease_ns = as_ns(o->lease_ms) };

	return (uint64_t)(protection_longest_interval_ns(p) / NS_PER_MS);
}

/* Delays the next round if the tasks were frozen too much. paid_ms is when
 * they will have run long enough for all pauses so far. Automatic failover
 * outranks that share. Early syncs have their own share, so their pauses count
 * only if they would be too long for the regular interval. */
static void
ration(const struct node *n, struct mirror *m, const struct volume_result *r)
{
	const struct volume_order *o = m->orders.all.v;
	const bool was_cut = r->reason == REASON_PAUSE_TOO_SHORT;
	uint64_t cost_ms =
		IMPLIED_PAUSE_PART * (was_cut ? o->pause_ms : r->pause_ms);

	if (o->verb != VOLUME_STANDBY || o->pause_ms == 0 ||
	    !str_empty(o->move))
		return;
	if (sync_pace_follows_writes(o) && cost_ms <= o->every_ms)
		cost_ms = 0;
	m->paid_ms = max_u64(m->paid_ms, n->now.mono_ms) + cost_ms;
	m->paid_ms = min_u64(m->paid_ms,
			     m->began_ms + longest_interval_ms(o) + AVERAGE_MS);
	m->due_ms = max_u64(m->due_ms, rested_ms(m));
}

/* Brings the next sync forward if the data has changed. A sync that has failed
 * keeps its delay. */
static void
follow_writes(struct mirror *m)
{
	if (!m->is_written || m->job != 0 || m->failures > 0 ||
	    !sync_pace_follows_writes(m->orders.all.v))
		return;
	m->rests = 0;
	m->due_ms = min_u64(m->due_ms, max_u64(m->pace.next_ms, rested_ms(m)));
}

static uint64_t
late_ms(const struct mirror *m)
{
	const uint64_t max_loss_ms = m->orders.all.v[0].max_loss_ms;

	return m->is_late || max_loss_ms == 0 ? UINT64_MAX
					      : m->fresh_ms + max_loss_ms;
}

static uint64_t
overdue_ms(const struct mirror *m)
{
	return m->is_overdue ? UINT64_MAX
			     : max_u64(m->fresh_ms, rested_ms(m)) +
				       2 * m->orders.all.v[0].every_ms +
				       STANDBY_SLACK_NS / NS_PER_MS;
}

void
mirrors_step(struct node *n)
{
	list_each (it, &n->volumes.mirrors) {
		struct mirror *m = MIRROR(it);

		if (overdue_ms(m) <= n->now.mono_ms)
			n->volumes.dirty = m->is_overdue = true;
		if (late_ms(m) <= n->now.mono_ms)
			n->volumes.dirty = m->is_late = true;
		if (disk_probe_fault(n) != NULL &&
		    m->orders.all.v[0].verb == VOLUME_STANDBY) {
			m->due_ms = m->doublings =
				0; /* for when it works again */
			continue;
		}
		if (m->job != 0 || m->due_ms > n->now.mono_ms)
			continue;
		m->due_ms = 0;
		if (has_turn(n, m) && !is_in_the_way(n, m))
			begin(n, m);
	}
}

static struct mirror *
standby_of(const struct node *n, const char *id, uint64_t epoch)
{
	list_each (it, &n->volumes.mirrors)
		for (uint32_t i = 0; i < MIRROR(it)->orders.all.count; i++) {
			const struct volume_order *o =
				&MIRROR(it)->orders.all.v[i];

			if (o->verb == VOLUME_STANDBY && o->epoch == epoch &&
			    str_eq(o->id, id))
				return MIRROR(it);
		}
	return NULL;
}

void
mirrors_take_hint(struct node *n, const char *id)
{
	list_each_of (struct mirror, m, &n->volumes.mirrors)
		for (uint32_t i = 0; i < m->orders.all.count; i++)
			if (str_eq(m->orders.all.v[i].id, id)) {
				m->is_written = true;
				follow_writes(m);
			}
}

/* A shutdown does not wait for a first copy. */
enum last_sync_word
mirrors_hurry(struct node *n, const char *id, uint64_t epoch, uint64_t nonce)
{
	const struct volume_fact *f = volume_report_copy(
		&n->volumes.gate.report, COPY_STANDBY, id, 0);
	struct mirror *m = standby_of(n, id, epoch);

	if (m == NULL || f == NULL || !f->complete || is_in_the_way(n, m) ||
	    disk_probe_fault(n) != NULL)
		return LAST_SYNC_FAILED;
	if (m->nonce != nonce)
		renew(m);
	m->nonce = nonce;
	if (m->is_ready)
		return LAST_SYNC_DONE;
	return m->err != NULL ? LAST_SYNC_FAILED : LAST_SYNC_RUNS;
}

uint64_t
mirrors_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each (it, &n->volumes.mirrors) {
		at = min_u64(at, overdue_ms(MIRROR(it)));
		at = min_u64(at, late_ms(MIRROR(it)));
		if (MIRROR(it)->job == 0 && MIRROR(it)->due_ms != 0)
			at = min_u64(at, MIRROR(it)->due_ms);
	}
	return at;
}

/* Its failure is reported together with the next look at the paths, which shows
 * the leader whether the directory still exists. */
static bool
copies_path(const struct mirror *m)
{
	for (uint32_t i = 0; i < m->orders.all.count; i++)
		if (str_starts(str_or(m->orders.all.v[i].name, ""), "/"))
			return true;
	return false;
}

static void
failed(struct node *n, struct mirror *m, const struct volume_result *r)
{
	const unsigned before = m->failures++;

	m->due_ms = n->now.mono_ms + AGAIN_MS;
	if (r->again && before < AGAINS_MAX)
		return;
	if (m->err == NULL)
		journal_say(n, true, "cannot copy %s: %s",
			    m->orders.all.v[0].name, r->err);
	if (m->err == NULL && copies_path(m)) {
		n->volumes.copy_failed_ms = max_u64(n->now.mono_ms, 1);
		n->volumes.paths.due_ms = 0;
	}
	mem_free(m->err);
	m->err = mem_strdup(r->err);
	m->reason = reason_code((enum reason)r->reason);
	m->due_ms = n->now.mono_ms +
		    (RETRY_MS << (r->again ? 0
					   : min_u64(m->doublings++,
						     RETRY_DOUBLINGS_MAX)));
	if (m->orders.all.v[0].verb == VOLUME_STILL)
		m->due_ms = UINT64_MAX;
}

static void
succeeded(struct node *n, struct mirror *m, const struct volume_result *r)
{
	const struct volume_order *o = m->orders.all.v;
	const uint64_t every_ms = o->every_ms;

	mem_free(m->err);
	m->err = NULL;
	m->failures = m->doublings = 0;
	if (r->pause_ms * 100 >
	    FROZEN_PERCENT * max_u64(m->began_ms - m->good_ms, o->every_ms))
		m->long_pauses++;
	else
		m->long_pauses = 0;
	m->good_ms = m->began_ms;
	m->fresh_ms = n->now.mono_ms;
	m->is_overdue = m->is_late = false;
	m->pause_ms = r->pause_ms;
	m->is_ready = true;
	sync_pace_count(&m->pace,
			(struct sync_times){ m->began_ms, n->now.mono_ms,
					     r->pause_ms, every_ms });
	m->due_ms = o->last ? UINT64_MAX
			    : max_u64(m->began_ms + every_ms,
				      n->now.mono_ms +
					      min_u64(GAP_MS, every_ms / 2));
	/* An earlier order to drop the copy may still hit the new one. */
	if (o->verb == VOLUME_STILL)
		m->due_ms = n->now.mono_ms + RETRY_MS;
	/* A standby that is older than a backup does not fail over. */
	for (uint32_t i = 0; i < m->orders.all.count; i++)
		if (volume_order_mirror(&o[i]) == COPY_STILL)
			write_hints_send(n, str_or(o[i].id, ""));
}

static void
take_check(struct node *n, struct mirror *m, const struct volume_result *r)
{
	m->is_checked = r->is_checked;
	if (r->was_repaired && m->repairs++ > 0) {
		failed(n, m,
		       &(struct volume_result){
			       .err = "the disk returns corrupted data" });
	} else if (r->is_checked) {
		succeeded(n, m, r);
	} else {
		m->checks++;
		m->due_ms = n->now.mono_ms + AGAIN_MS;
	}
}

static void
take_findings(struct node *n, struct mirror *m, const struct volume_result *r)
{
	if (r->was_repaired)
		journal_say(n, true,
			    "the standby of volume %s had damaged blocks: test "
			    "this host's disk",
			    m->orders.all.v[0].name);
	if (r->report.standbys.count == 0)
		return;
	arena_fini(&m->found_arena);
	model_copy(&volume_report_type, &r->report, &m->found_arena, &m->found);
}

/* Standbys of unchanged data start their syncs together, and share the scan
 * that finds their new state. This never delays a sync. */
static void
join_the_idle(struct node *n, struct mirror *m)
{
	const uint64_t at = m->due_ms - m->due_ms % m->orders.all.v[0].every_ms;

	m->due_ms = min_u64(m->due_ms, max_u64(at, n->now.mono_ms + GAP_MS));
}

static bool
was_idle(const struct mirror *m, const struct volume_result *r)
{
	const struct volume_order *o = m->orders.all.v;

	return check_of(m) == CHECK_DUE && m->is_ready && m->err == NULL &&
	       str_empty(r->err) && r->differed_bytes == 0 &&
	       r->pause_ms == 0 && o->every_ms > 2 * GAP_MS;
}

/* After a scrub, or a look that failed because of another group, one idle sync
 * is enough. */
static void
count_rest(const struct node *n, struct mirror *m,
	   const struct volume_result *r)
{
	if (!was_idle(m, r) && !m->only_looks)
		m->rests = 0;
	else if (!was_idle(m, r) || !r->is_at_rest)
		m->rests = (unsigned)min_u64(m->rests, RESTS_MIN - 1);
	else if (m->rests < RESTS_MIN && n->now.mono_ms - m->began_ms < LOOK_MS)
		m->rests++;
}

/* The mirror moves to the end of the list, so that all get their turn. */
static void
ended(struct node *n, struct mirror *m, const struct volume_result *r,
      bool needs_scan)
{
	const bool is_idle = was_idle(m, r);

	count_rest(n, m, r);
	m->job = m->done_bytes = 0;
	if (needs_scan)
		n->volumes.change.due_ms =
			min_u64(n->volumes.change.due_ms,
				is_idle ? n->now.mono_ms + SCAN_DELAY_MS : 0);
	list_remove(&m->link);
	list_append(&n->volumes.mirrors, &m->link);
	take_findings(n, m, r);
	if (m->is_stale)
		return;
	if (m->only_looks && !str_empty(r->err))
		m->due_ms = 0; /* for a round of its own */
	else if (!str_empty(r->err))
		failed(n, m, r);
	else if (check_of(m) >= CHECK_ALL)
		take_check(n, m, r);
	else
		succeeded(n, m, r);
	if (is_idle)
		join_the_idle(n, m);
	ration(n, m, r);
	m->is_written |= r->has_changed;
	follow_writes(m);
	m->early_ms = r->has_changed && m->failures == 0 &&
				      sync_pace_follows_writes(m->orders.all.v)
			      ? m->due_ms - m->began_ms
			      : 0;
}

static bool
take_look(struct node *n, const struct volume_result *r)
{
	struct volume_orders all = { 0 };
	const uint64_t took_ms = n->now.mono_ms - with_job(n, r->job)->began_ms;
	bool is_stale = false;

	list_each_of (struct mirror, m, &n->volumes.mirrors)
		for (uint32_t i = 0;
		     m->job == r->job && i < m->orders.all.count; i++) {
			*array_push(&all.all, &n->step.arena) =
				m->orders.all.v[i];
			is_stale |= m->is_stale;
		}
	return !is_stale && str_empty(r->err) &&
	       volumes_take_look(n, &all, &r->report,
				 n->now.wall_ns - as_ns(took_ms));
}

bool
mirrors_result(struct node *n, const struct volume_result *r)
{
	struct mirror *m = with_job(n, r->job);

	if (m == NULL)
		return false;
	if (r->kind == RESULT_DONE) {
		const bool needs_scan = !m->only_looks || !take_look(n, r);

		for (; m != NULL; m = with_job(n, r->job))
			ended(n, m, r, needs_scan);
	} else if (n->now.mono_ms >= m->shown_ms + PROGRESS_MS) {
		m->shown_ms = n->now.mono_ms;
		m->done_bytes = r->done_bytes;
	}
	return true;
}

static void
report(struct node *n, const struct mirror *m, const struct volume_order *o,
       struct volume_report *to)
{
	const struct standby_status *had = volume_report_standby(to, o->id);
	const struct standby_status *found =
		volume_report_standby(&m->found, o->id);
	struct standby_status *s;

	if (!str_empty(o->move))
		*array_add(&to->work, &n->step.arena) = (struct volume_work){
			o->move,
			o->id,
			m->is_ready,
			m->is_ready,
			o == m->orders.all.v ? m->done_bytes : 0,
			.err = n->volumes.copy_failed_ms != 0 && copies_path(m)
				       ? NULL
				       : m->err
		};
	if (o->verb != VOLUME_STANDBY)
		return;
	s = had != NULL ? &to->standbys.v[had - to->standbys.v]
			: array_add(&to->standbys, &n->step.arena);
	s->id = o->id;
	s->err = m->err;
	s->reason = m->err != NULL ? m->reason : NULL;
	s->is_overdue = m->is_overdue;
	s->is_late = m->is_late;
	s->early_ms = m->early_ms;
	s->freezes_much = m->long_pauses >= FROZEN_ROUNDS;
	s->pause_ms = m->pause_ms;
	s->done_bytes = m->done_bytes;
	if (found != NULL) {
		s->checked_at = found->checked_at;
		s->damage = found->damage;
		s->method = found->method;
		s->method_why = found->method_why;
	}
}

void
mirrors_report(struct node *n, struct volume_report *to)
{
	list_each (it, &n->volumes.mirrors)
		for (uint32_t i = 0; i < MIRROR(it)->orders.all.count; i++)
			report(n, MIRROR(it), &MIRROR(it)->orders.all.v[i], to);
}

void
mirrors_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->volumes.mirrors)
		mirror_free(MIRROR(it));
}
