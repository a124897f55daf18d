/* machine.c - a host's programs, jobs, guards and reboots; see rollout.h. */
#include <stdlib.h>

#include "core/node/node_impl.h"
#include "test/sim/rollout/rollout.h"

/* For a leader to notice that a manager has failed, and to withdraw an order.
 */
#define NOTICE_US (10 * US_PER_S)

/* A job, or a guard. Each outlives its daemon, but not a power cut. */
struct process {
	struct host *h;
	uint64_t boot, daemon;
	struct upkeep_order order;
	uint64_t trial, began_us;
};

static void
within(struct world *w, uint64_t ms, due_fn fn, void *ctx)
{
	world_at(w, NULL, w->us + dice(w, ms * US_PER_MS), fn, ctx, 0);
}

static bool
is_alive(const struct process *p)
{
	return p->boot == machine_of(p->h)->boots;
}

static bool
has_daemon(const struct process *p)
{
	return p->h->node != NULL && p->h->daemon == p->daemon;
}

/* ---- the majority -------------------------------------------------------- */

static bool
is_voter(const struct raft *r, const struct host *h)
{
	const struct batch_row *row =
		disk_row(&h->disk, TABLE_IDENTITY, ROW_RAFT);

	return row != NULL &&
	       raft_is_voter(r, strtoull(FORMAT(h->w, "%.*s", (int)row->len,
						(const char *)row->value),
					 NULL, 10));
}

/* Without a leader, a host may act on an order that none could withdraw. */
static bool
is_missed(const struct host *h)
{
	const struct machine *m = machine_of(h);

	return m->is_taken ||
	       (h->node == NULL && m->down_us + NOTICE_US < h->w->us &&
		admin_leader(h->w) != NULL);
}

static void
check_majority(struct host *h)
{
	const struct raft *r = h->node->raft;
	struct world *w = h->w;
	unsigned voters = 0, left = 0;

	if (r == NULL || !is_voter(r, h))
		return;
	for (const struct host *o = w->hosts; o < w->hosts + w->host_count;
	     o++) {
		voters += is_voter(r, o);
		left += is_voter(r, o) && o != h && !is_missed(o);
	}
	if (voters >= 3 && left <= voters / 2)
		world_fail(
			w,
			"majority: %s restarts, and leaves %u of %u managers",
			h->name, left, voters);
}

/* ---- a reboot ------------------------------------------------------------ */

static void
on_booted(struct world *w, void *ctx, uint64_t boot)
{
	(void)w;
	if (machine_of(ctx)->boots == boot)
		host_power_on(ctx);
}

static void
switch_off(struct host *h, uint64_t for_us)
{
	host_die(h);
	world_at(h->w, NULL, h->w->us + for_us, on_booted, h,
		 machine_of(h)->boots);
}

static void
on_halt(struct world *w, void *ctx, uint64_t arg)
{
	const struct process *p = ctx;

	(void)arg;
	if (is_alive(p))
		switch_off(p->h, dice(w, (dice(w, 3) == 0 ? 20000 : 2000) *
						 US_PER_MS));
}

/* A host loses its power in its turn, together with its neighbour. */
static void
on_outage(struct world *w, void *ctx, uint64_t arg)
{
	const struct host *first = ctx;

	(void)arg;
	for (int i = 0; i < 2 && !w->calm; i++) {
		struct host *h = &w->hosts[(first->index + i) % w->host_count];

		if (!h->off)
			switch_off(h, (i + 1) * NOTICE_US);
	}
}

static void
reboot(struct process *p)
{
	struct machine *m = machine_of(p->h);
	struct world *w = p->h->w;
	const char *command =
		FORMAT(w, "%s %d", p->order.id, (int)p->order.attempt);

	if (str_eq(m->booted_for, command) && !m->shuts_down)
		world_fail(w, "one boot: %s reboots again", p->h->name);
	m->booted_for = command;
	m->shuts_down = m->is_taken = true;
	within(w, dice(w, 3) == 0 ? 8000 : 500, on_halt, p);
}

/* ---- the guard ----------------------------------------------------------- */

static void
dismiss_guard(struct machine *m)
{
	m->records[ROLLOUT_UPGRADE].trial = 0;
	m->records[ROLLOUT_UPGRADE].report.is_guarded = false;
}

/* Returns whether the guard stays. */
static bool
judge(const struct process *p)
{
	struct machine *m = machine_of(p->h);
	struct upkeep_record *r = &m->records[ROLLOUT_UPGRADE];
	struct world *w = p->h->w;
	const struct trial t = { p->trial, p->order.spec.timeout_ns / NS_PER_MS,
				 (w->us - p->began_us) / US_PER_MS,
				 .has_exited = !has_daemon(p) &&
					       !m->starts_on_trial };
	const enum trial_verdict v = maintenance_judge(&t, r, &w->arena);

	if (v <= TRIAL_OVER)
		return v != TRIAL_OVER;
	world_trace(w, "%s: upkeep: %s", p->h->name, r->report.note);
	if (v == TRIAL_REVOKED)
		m->installed = m->former;
	dismiss_guard(m);
	m->starts_on_trial = false;
	if (has_daemon(p)) {
		host_crash(p->h);
		host_start_later(p->h, dice(w, 2000));
	}
	return false;
}

static void
on_guard(struct world *w, void *ctx, uint64_t arg)
{
	(void)arg;
	if (is_alive(ctx) && judge(ctx))
		within(w, 200, on_guard, ctx);
}

static void
start_guard(struct process *p, struct upkeep_record *r)
{
	r->trial = p->trial = p->began_us = p->h->w->us;
	machine_of(p->h)->guard = p;
	within(p->h->w, 200, on_guard, p);
}

/* ---- jobs ---------------------------------------------------------------- */

static void
stage(struct machine *m, const struct upkeep_order *o, struct upkeep_record *r)
{
	const enum build b =
		o->goes_back ? m->former
			     : (enum build)strtol(
				       rollout_digest_for(&o->spec, "x86_64"),
				       NULL, 10);

	if (b == m->running && b == m->installed) {
		r->report.state = UPKEEP_DONE;
	} else if (b == BUILD_FOREIGN) {
		r->report = maintenance_failure(o, "the program does not run");
		m->staged = BUILD_NONE;
	} else {
		m->staged = b;
		m->former = str_eq(r->old_of, o->id) ? m->former : m->running;
		r->old_of = o->id;
	}
}

static void
install(struct host *h, struct upkeep_record *r)
{
	struct machine *m = machine_of(h);

	if (m->staged == BUILD_NONE || m->staged >= BUILD_EXITS)
		world_fail(h->w, "installs: %s installs build %d", h->name,
			   m->staged);
	m->installed = m->staged;
	m->staged = BUILD_NONE;
	if (!r->report.is_guarded)
		r->trial = 0;
}

static void
carry_out(struct process *p, enum maintenance work, struct upkeep_record *r)
{
	struct machine *m = machine_of(p->h);

	switch (work) {
	case MAINTAIN_NOTHING:
		break;
	case MAINTAIN_STAGE:
		stage(m, &p->order, r);
		break;
	case MAINTAIN_GUARD:
		start_guard(p, r);
		break;
	case MAINTAIN_INSTALL:
		install(p->h, r);
		break;
	case MAINTAIN_REBOOT:
		reboot(p);
		break;
	case MAINTAIN_DISMISS:
		dismiss_guard(m);
		break;
	case MAINTAIN_FORGET:
		*r = (struct upkeep_record){ 0 };
		if (p->order.kind == ROLLOUT_UPGRADE)
			m->staged = m->former = BUILD_NONE;
		break;
	}
}

static const struct upkeep_reports *
reports_of(const struct host *h)
{
	struct arena *a = &h->w->arena;
	struct upkeep_reports *all = arena_alloc(a, sizeof(*all));

	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++)
		if (machine_of(h)->reports[kind].state != 0)
			*array_push(&all->all, a) =
				machine_of(h)->reports[kind];
	return all;
}

static void
on_answer(struct world *w, void *ctx, uint64_t arg)
{
	const struct process *p = ctx;
	struct machine *m = machine_of(p->h);
	struct event ev = { EVENT_UPKEEP, .upkeep = reports_of(p->h) };

	(void)w, (void)arg;
	if (!has_daemon(p))
		return;
	if (maintenance_starts_trial(&p->order, &m->reports[p->order.kind])) {
		m->stops_for_trial = m->is_taken = true;
		ev.type = EVENT_STOP;
	}
	host_give(p->h, &ev);
}

/* The power may fail before the record is saved. A reboot saves it first. */
static void
on_job(struct world *w, void *ctx, uint64_t arg)
{
	struct process *p = ctx;
	struct machine *m = machine_of(p->h);
	struct upkeep_record *r = &m->records[p->order.kind], before = *r;
	enum maintenance work;

	(void)arg;
	if (!is_alive(p))
		return;
	m->facts.has_daemon = has_daemon(p);
	work = maintenance_begin(r, &p->order, &m->facts, &w->arena);
	if (work > MAINTAIN_NOTHING && work < MAINTAIN_DISMISS && chance(w, 40))
		r->report = maintenance_failure(&p->order, "I/O error");
	else
		carry_out(p, work, r);
	/* Once the user has ended a reboot by force, it is like any crash. */
	m->is_taken &=
		work != MAINTAIN_FORGET || p->order.kind != ROLLOUT_REBOOT;
	world_trace(w, "%s: upkeep: kind %d, attempt %d: work %d, state %d",
		    p->h->name, p->order.kind, (int)p->order.attempt, work,
		    r->report.state);
	if (work < MAINTAIN_REBOOT && chance(w, 25)) {
		*r = before;
		on_halt(w, p, 0);
	} else if (has_daemon(p)) {
		m->reports[p->order.kind] = r->report;
		world_at(w, p->h, w->us, on_answer, p, 0);
	}
}

void
machine_take_order(struct host *h, const struct upkeep_order *o)
{
	struct machine *m = machine_of(h);
	struct world *w = h->w;
	struct process *p = arena_alloc(&w->arena, sizeof(*p));

	if (m->hangs) /* faults_stop() has woken it for a moment */
		return;
	*p = (struct process){ h, m->boots, .daemon = h->daemon };
	model_copy(&upkeep_order_type, o, &w->arena, &p->order);
	if (o->verb == UPKEEP_RESTART)
		check_majority(h);
	if (o->verb == UPKEEP_RESTART && chance(w, 12))
		within(w, 300, on_outage, h);
	m->job_us = max_u64(m->job_us, w->us) + 1 + dice(w, 300 * US_PER_MS);
	world_at(w, NULL, m->job_us, on_job, p, 0);
}

/* ---- the daemon ---------------------------------------------------------- */

/* A program that hangs does so also after the faults have ended. */
static void
on_defect(struct world *w, void *ctx, uint64_t arg)
{
	const struct process *p = ctx;

	(void)arg;
	if (!has_daemon(p))
		return;
	if (machine_of(p->h)->running == BUILD_HANGS) {
		machine_of(p->h)->hangs = true;
		host_stop(p->h, 60000);
		within(w, 20, on_defect, ctx);
	} else {
		host_crash(p->h);
		host_start_later(p->h, dice(w, 2000));
	}
}

const struct upkeep_reports *
machine_start_daemon(struct host *h)
{
	struct machine *m;

	if (h->w->machines == NULL)
		return NULL;
	m = machine_of(h);
	if (m->guard != NULL && m->records[ROLLOUT_UPGRADE].report.is_guarded)
		(void)judge(m->guard); /* the daemon waits for the verdict */
	for (int kind = 1; kind < ROLLOUT_KIND_END; kind++)
		m->reports[kind] = m->records[kind].report;
	m->running = m->starts_on_trial ? m->staged : m->installed;
	if (m->starts_on_trial) /* it is the same process */
		m->guard->daemon = h->daemon;
	else
		maintenance_resume(&m->reports[ROLLOUT_UPGRADE],
				   m->staged != BUILD_NONE);
	maintenance_resume(&m->reports[ROLLOUT_REBOOT], m->shuts_down);
	if (m->running >= BUILD_EXITS)
		within(h->w, 800, on_defect, m->guard);
	m->is_taken =
		m->shuts_down && m->records[ROLLOUT_REBOOT].report.state != 0;
	m->starts_on_trial = false;
	return reports_of(h);
}

/* The host joins again as a new node, for which its shutdown is like any crash.
 */
void
machine_left_cluster(struct host *h)
{
	if (h->w->machines != NULL)
		machine_of(h)->is_taken = false;
}

void
machine_stop_daemon(struct host *h)
{
	if (h->w->machines == NULL)
		return;
	machine_of(h)->starts_on_trial = machine_of(h)->stops_for_trial;
	if (!machine_of(h)->stops_for_trial)
		dismiss_guard(machine_of(h));
}

void
machine_daemon_died(struct host *h)
{
	machine_of(h)->stops_for_trial = machine_of(h)->hangs = false;
	machine_of(h)->down_us = h->w->us;
}

void
machine_host_died(struct host *h)
{
	struct machine *m = machine_of(h);

	m->boots++;
	m->guard = NULL;
	m->shuts_down = m->starts_on_trial = false;
}

void
machines_init(struct world *w)
{
	w->machines =
		arena_array(&w->arena, w->host_count + 1, sizeof(*w->machines));
	for (int i = 0; i <= w->host_count; i++) {
		struct machine *m = &w->machines[i];

		m->installed = BUILD_FIRST;
		m->facts.is_allowed = dice(w, 20) != 0;
		m->facts.owns_machine = dice(w, 20) != 0;
		m->facts.needs_reboot = dice(w, 2) != 0;
	}
}
