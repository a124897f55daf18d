/* volumes.c - see volumes.h. */
#include "core/node/volumes/volumes.h"

#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/reason/reason.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/protection.h"
#include "core/node/needs.h"
#include "core/protocol/volume/tracking.h"
#include "core/protocol/volume/verbs.h"

#define SETTLE_MS 20 /* after a change of the disk: others may follow */
#define SCAN_MS 60000
#define DOCKER_SCAN_MS 5000 /* no event reports Docker's volumes */
#define RETRY_MS 5000
#define ORDERS_MS 15000 /* for a new daemon to get the leader's orders */
#define PATHS_MS 60000
#define MISSING_PATHS_MS 3000
/* Measuring takes at most this share of the time. */
#define MEASURE_MS 15000
#define MEASURE_SHARE 200

struct volume_job *
volumes_job(struct node *n, enum volume_job_kind kind)
{
	struct volume_job *j = arena_alloc(&n->step.arena, sizeof(*j));

	j->kind = kind;
	j->id = ++n->volumes.last_job;
	effect_add(n, EFFECT_VOLUMES)->volume_job = j;
	return j;
}

void
volumes_cancel(struct node *n, uint64_t job)
{
	if (job != 0)
		volumes_job(n, JOB_CANCEL)->id = job;
}

static struct volume_job *
begin(struct node *n, struct volume_chore *c, enum volume_job_kind kind)
{
	struct volume_job *j = volumes_job(n, kind);

	c->job = j->id;
	c->began_ms = n->now.mono_ms;
	c->due_ms = UINT64_MAX;
	return j;
}

static void
due_in(struct node *n, struct volume_chore *c, uint64_t ms)
{
	c->due_ms = min_u64(c->due_ms, n->now.mono_ms + ms);
}

static uint64_t
due_of(const struct volume_chore *c)
{
	return c->job == 0 ? c->due_ms : UINT64_MAX;
}

/* ---- the report ---------------------------------------------------------- */

/* So that a volume that grows is not reported every time. */
static uint64_t
three_digits(uint64_t bytes)
{
	uint64_t unit = 1;

	while (bytes / unit >= 1000)
		unit *= 10;
	return (bytes + unit / 2) / unit * unit;
}

static void
add_size(const struct node_volumes *v, struct volume_fact *f)
{
	const struct volume_fact *measured = volume_report_copy(
		&v->sizes, f->role, f->role == COPY_LIVE ? f->name : f->id,
		f->role == COPY_LIVE ? 0 : f->epoch);

	if (measured != NULL && measured->size_bytes.set &&
	    (f->role != COPY_POINT || measured->complete) &&
	    (str_empty(measured->id) || str_eq(measured->id, f->id)))
		f->size_bytes = (struct opt_u64){
			true, three_digits(measured->size_bytes.v)
		};
}

static bool
is_ordered(const struct volume_orders *orders, const struct volume_work *w)
{
	for (uint32_t i = 0; i < orders->all.count; i++) {
		const struct volume_order *o = &orders->all.v[i];

		if (str_eq(str_or(o->move, ""), str_or(w->move, "")) &&
		    str_eq(str_or(o->id, o->was_id), w->what))
			return true;
	}
	return false;
}

/* An order that failed after it had its effect is never tried again. Its
 * failure ends when the leader withdraws it. */
static void
report_failures(struct node *n, struct volume_report *r)
{
	const struct volume_gate *g = &n->volumes.gate;

	r->work.v = NULL;
	r->work.count = 0;
	for (uint32_t i = 0; i < g->report.work.count; i++)
		if (is_ordered(&g->orders, &g->report.work.v[i]))
			*array_add(&r->work, &n->step.arena) =
				g->report.work.v[i];
}

struct volume_report *
volumes_report(struct node *n)
{
	const struct volume_report *own = &n->volumes.gate.report;
	struct arena *a = &n->step.arena;
	struct volume_report *r;

	if (!n->volumes.gate.known && disk_probe_fault(n) == NULL)
		return NULL;
	r = arena_dup(a, own, sizeof(*own));
	r->disk_fault = disk_probe_fault(n);
	r->cut |= !n->volumes.gate.known;
	r->facts.v = arena_extend(a, own->facts.v, own->facts.count,
				  sizeof(*own->facts.v));
	for (uint32_t i = 0; i < r->facts.count; i++)
		add_size(&n->volumes, &r->facts.v[i]);
	report_failures(n, r);
	transfers_report(n, r);
	lease_report(n, r);
	mirrors_report(n, r);
	comparisons_report(n, r);
	return r;
}

static void
tell(struct node *n)
{
	owned(buf_fini) struct buf packed = { 0 };
	const struct volume_report *r = volumes_report(n);
	const uint64_t was = n->volumes.hash;

	n->volumes.dirty = false;
	if (r != NULL) {
		model_pack(&volume_report_type, r, &packed);
		n->volumes.hash = hash_add(HASH_BEGIN, packed.p, packed.len);
	}
	if (n->volumes.hash != was)
		topics_changed(n, &volumes_topic);
}

static void
gate_changed(struct node *n)
{
	n->volumes.dirty = true;
	if (n->agent == NULL)
		return;
	agent_gate_changed(n->agent, n->now);
	work_drain(n);
}

/* ---- results ------------------------------------------------------------- */

/* Copies r into the chore's arena, replacing its last result. */
static struct volume_report
keep(struct volume_chore *c, const struct volume_report *r)
{
	struct arena old = c->arena;
	struct volume_report copy;

	arena_init(&c->arena);
	model_copy(&volume_report_type, r, &c->arena, &copy);
	volume_report_tidy(&copy);
	arena_fini(&old);
	return copy;
}

static bool
lacks_size(const struct node_volumes *v, enum copy_role role)
{
	for (uint32_t i = 0; i < v->gate.report.facts.count; i++) {
		struct volume_fact f = v->gate.report.facts.v[i];

		add_size(v, &f);
		if (f.role == (int)role && (role == COPY_LIVE || f.complete) &&
		    f.kind == VOLUME_PLAIN && !f.size_bytes.set)
			return true;
	}
	return false;
}

static void
take_facts(struct node *n, struct volume_report r)
{
	struct node_volumes *v = &n->volumes;
	struct volume_report had = v->gate.report;

	r.paths.count = 0;
	v->gate.report = keep(&v->change, &r);
	v->gate.report.paths = had.paths;
	looks_apply(n, &v->gate.report);
	lease_take_facts(n);
	if (lacks_size(v, COPY_POINT))
		due_in(n, &v->measure, 0);
	else if (lacks_size(v, COPY_LIVE))
		due_in(n, &v->measure, MEASURE_MS / 10);
}

/* A mount causes no event on the directory of the volumes. */
static bool
awaits_disk(const struct node_volumes *v)
{
	const struct volume_orders *all = &v->gate.orders;

	for (uint32_t i = 0; i < all->tracked.count; i++) {
		const struct tracked *t = &all->tracked.v[i];

		if (tracking_is_missing(t, &v->gate.report) ||
		    tracking_judge(t, &v->gate.report) >= STANDING_OUTDATED)
			return true;
	}
	return false;
}

static uint64_t
scan_pause_ms(const struct node_volumes *v)
{
	if (awaits_disk(v))
		return MISSING_PATHS_MS;
	return v->gate.report.has_docker ? DOCKER_SCAN_MS : SCAN_MS;
}

/* A failure stays in the report until its order is tried again. */
static void
changed(struct node *n, const struct volume_result *r)
{
	struct node_volumes *v = &n->volumes;
	struct volume_report facts = r->report;

	if (v->outdated) {
		v->outdated = false;
		due_in(n, &v->change, 0);
		return;
	}
	if (!str_empty(r->err)) {
		if (!r->disk_failed)
			journal_say(n, true, "cannot read the volumes: %s",
				    r->err);
		v->retry_ms = n->now.mono_ms + RETRY_MS;
		due_in(n, &v->change, RETRY_MS);
		return;
	}
	if (v->gate.busy.count == 0)
		facts.work = v->gate.report.work;
	else if (facts.work.count > 0)
		v->retry_ms = n->now.mono_ms + RETRY_MS;
	take_facts(n, facts);
	v->gate.known = true;
	v->gate.busy = (struct strings){ 0 };
	arena_fini(&v->busy_arena);
	due_in(n, &v->change, scan_pause_ms(v));
}

static void
looked(struct node *n, const struct volume_result *r)
{
	struct node_volumes *v = &n->volumes;
	bool missing = !str_empty(r->err);

	if (!missing)
		v->gate.report.paths = keep(&v->paths, &r->report).paths;
	for (uint32_t i = 0; i < v->gate.report.paths.count; i++)
		missing |= !v->gate.report.paths.v[i].exists ||
			   !str_empty(v->gate.report.paths.v[i].writer) ||
			   v->gate.report.paths.v[i].replaced_in != 0 ||
			   v->gate.report.paths.v[i].swapped_in != 0;
	due_in(n, &v->paths, missing ? MISSING_PATHS_MS : PATHS_MS);
	if (v->copy_failed_ms != 0 && v->paths.began_ms >= v->copy_failed_ms) {
		v->copy_failed_ms = 0;
		v->dirty = true;
	}
}

static void
measured(struct node *n, const struct volume_result *r)
{
	struct node_volumes *v = &n->volumes;
	uint64_t took = n->now.mono_ms - v->measure.began_ms;

	if (str_empty(r->err)) {
		lineages_take_sizes(n, &r->report);
		v->sizes = keep(&v->measure, &r->report);
	}
	if (v->gate.report.facts.count > 0)
		due_in(n, &v->measure,
		       max_u64(MEASURE_MS, took * MEASURE_SHARE));
	/* The same pass tells which volumes are no longer empty. */
	for (uint32_t i = 0; i < v->gate.report.facts.count; i++) {
		struct volume_fact *f = &v->gate.report.facts.v[i];
		const struct volume_fact *now =
			f->role == COPY_LIVE
				? volume_report_live(&v->sizes, f->name)
				: NULL;

		f->empty &= now == NULL || now->empty;
	}
}

/* The client may use the volume at once, so this does not wait for a scan. */
static void
edited(struct node *n, const struct volume_fact *f, bool created)
{
	struct volume_report r = n->volumes.gate.report;
	const struct volume_fact *had = volume_report_live(&r, f->name);
	struct volume_fact *to;

	if (had == NULL && created) {
		*array_add(&r.facts, &n->step.arena) = *f;
	} else if (had != NULL && created) {
		r.facts.v[had - r.facts.v].empty &= f->empty;
	} else if (had != NULL) {
		to = &r.facts.v[had - r.facts.v];
		to->role = str_eq(to->id, f->id) ? COPY_DELETED : 0;
		to->move = NULL;
		if (f->role == COPY_FORMER)
			*array_add(&r.facts, &n->step.arena) = *f;
	}
	take_facts(n, r);
	n->volumes.outdated = n->volumes.change.job != 0;
}

/* A scan that is running may return the lineages from before the look. */
bool
volumes_take_look(struct node *n, const struct volume_orders *of,
		  const struct volume_report *found, int64_t began_ns)
{
	struct volume_report r = n->volumes.gate.report;

	r.facts.v = arena_dup(&n->step.arena, r.facts.v,
			      r.facts.count * sizeof(*r.facts.v));
	for (uint32_t i = 0; i < of->all.count; i++)
		if (!looks_update_fact(&r, &of->all.v[i], found))
			return false;
	looks_take(n, found, began_ns);
	take_facts(n, r);
	return n->volumes.change.job == 0;
}

static bool
ends(struct volume_chore *c, const struct volume_result *r)
{
	if (r->kind != RESULT_DONE || r->job != c->job)
		return false;
	c->job = 0;
	return true;
}

void
volumes_take_result(struct node *n, const struct volume_result *r)
{
	struct node_volumes *v = &n->volumes;

	if (!v->started) {
		v->writer = hash_mix(n->rand_state);
		v->gate.awaits_orders = !v->gate.has_orders;
	}
	v->started = true;
	if (disk_probe_take_result(n, r) || write_hints_take_result(n, r))
		return;
	if (r->kind == RESULT_STALE) {
		due_in(n, &v->change, v->gate.known ? SETTLE_MS : 0);
		return;
	}
	if (r->kind == RESULT_CREATED || r->kind == RESULT_REMOVED)
		edited(n, &r->report.facts.v[0], r->kind == RESULT_CREATED);
	else if (ends(&v->change, r))
		changed(n, r);
	else if (ends(&v->paths, r))
		looked(n, r);
	else if (ends(&v->measure, r))
		measured(n, r);
	else if (!mirrors_result(n, r) && !comparisons_result(n, r))
		transfers_result(n, r);
	gate_changed(n);
}

void
volumes_doubt(struct node *n)
{
	if (n->volumes.gate.report.facts.count > 0)
		due_in(n, &n->volumes.change, SETTLE_MS);
	due_in(n, &n->volumes.paths, SETTLE_MS);
}

void
volumes_seek_folders(struct node *n)
{
	const struct volume_report *r = &n->volumes.gate.report;

	for (uint32_t i = 0; i < r->paths.count; i++)
		if (!r->paths.v[i].exists)
			due_in(n, &n->volumes.paths, 0);
}

/* ---- orders -------------------------------------------------------------- */

static bool
same_paths(const struct volume_orders *x, const struct volume_orders *y)
{
	struct volume_orders a = { .paths = x->paths },
			     b = { .paths = y->paths };

	return model_equal(&volume_orders_type, &a, &b);
}

void
volumes_take_orders(struct node *n, const struct volume_orders *orders)
{
	struct node_volumes *v = &n->volumes;
	struct arena old = v->orders_arena;

	/* An older release could start a task on a sealed or outdated copy. */
	if (orders->all.count > 0 || orders->tracked.count > 0)
		needs_raise(n, RELEASE_PREVIOUS);
	if (!same_paths(&v->gate.orders, orders))
		due_in(n, &v->paths, 0);
	arena_init(&v->orders_arena);
	model_copy(&volume_orders_type, orders, &v->orders_arena,
		   &v->gate.orders);
	arena_wipe(&old);
	v->gate.has_orders = true;
	v->gate.awaits_orders = false;
	v->retry_ms = 0;
	if (awaits_disk(v))
		due_in(n, &v->change, MISSING_PATHS_MS);
	lineages_take_orders(n);
	mirrors_take_orders(n);
	comparisons_take_orders(n);
	gate_changed(n);
}

bool
volumes_is_good(const struct node *n, const char *name)
{
	const struct volume_gate *g = &n->volumes.gate;

	return g->known &&
	       tracking_standing(&g->orders, &g->report, name) == STANDING_GOOD;
}

static bool
is_in_use(const struct node *n, const struct volume_order *o)
{
	return o->role == COPY_LIVE &&
	       (o->verb == VOLUME_RETIRE || o->verb == VOLUME_SEAL) &&
	       agent_uses_volume(n->agent, o->name);
}

/* The driver checks each order again. Orders that wait for another order on the
 * same name are therefore sent along with it, and a move needs one job less. */
static void
change(struct node *n)
{
	struct node_volumes *v = &n->volumes;
	const struct volume_orders *all = &v->gate.orders;
	struct volume_orders todo = { 0 };
	struct volume_job *j;
	struct arena *a = &n->step.arena;

	for (uint32_t i = 0; i < all->all.count && v->gate.known &&
			     n->work.scanned && v->retry_ms <= n->now.mono_ms;
	     i++) {
		const struct volume_order *o = &all->all.v[i];
		const char *name = str_or(o->name, o->was_id);

		if (verb_of(o)->class != VERB_CHANGES_DISK ||
		    !(volume_order_applies(o, &v->gate.report) ||
		      strings_has(&v->gate.busy, name)) ||
		    is_in_use(n, o))
			continue;
		model_copy(&volume_order_type, o, a, array_push(&todo.all, a));
		strings_add(&v->gate.busy, &v->busy_arena, name);
	}
	if (todo.all.count == 0 && v->change.due_ms > n->now.mono_ms)
		return;
	j = begin(n, &v->change, JOB_CHANGE);
	j->orders = todo;
	lineages_fill_job(n, j);
}

static void
look(struct node *n)
{
	struct node_volumes *v = &n->volumes;
	struct volume_orders paths = { .paths = v->gate.orders.paths };

	if (paths.paths.count > 0) {
		struct volume_job *j = begin(n, &v->paths, JOB_PATHS);

		model_copy(&volume_orders_type, &paths, &n->step.arena,
			   &j->orders);
		lineages_fill_job(n, j);
		return;
	}
	v->paths.due_ms = UINT64_MAX;
	v->dirty |= v->gate.report.paths.count > 0 || v->copy_failed_ms != 0;
	v->copy_failed_ms = 0;
	v->gate.report.paths.count = 0;
}

/* ---- the part ------------------------------------------------------------ */

static bool
is_member(const struct node *n)
{
	return work_is_in_cluster(n) && n->volumes.started &&
	       !claim_is_clone(n);
}

/* The time counts from when the node can work: a manager may be locked. */
static void
await_orders(struct node *n)
{
	struct node_volumes *v = &n->volumes;

	if (v->orders_ms == 0)
		v->orders_ms = n->now.mono_ms + ORDERS_MS;
	if (v->orders_ms > n->now.mono_ms)
		return;
	v->gate.awaits_orders = false;
	gate_changed(n);
}

void
volumes_step(struct node *n)
{
	struct node_volumes *v = &n->volumes;

	if ((!work_is_in_cluster(n) || claim_is_clone(n)) &&
	    v->gate.has_orders) {
		volumes_take_orders(n, &(struct volume_orders){ 0 });
		v->gate.has_orders = false;
	}
	transfers_step(n);
	write_hints_step(n);
	if (!is_member(n))
		return;
	if (v->gate.awaits_orders)
		await_orders(n);
	lineages_step(n);
	if (v->retry_ms <= n->now.mono_ms)
		v->retry_ms = 0;
	if (v->change.job == 0)
		change(n);
	if (due_of(&v->paths) <= n->now.mono_ms)
		look(n);
	if (due_of(&v->measure) <= n->now.mono_ms)
		(void)begin(n, &v->measure, JOB_MEASURE);
	mirrors_step(n);
	comparisons_step(n);
	disk_probe_step(n);
	lease_step(n);
	if (v->dirty)
		tell(n);
}

uint64_t
volumes_deadline(const struct node *n)
{
	const struct node_volumes *v = &n->volumes;
	uint64_t at = v->retry_ms != 0 ? v->retry_ms : UINT64_MAX;

	if (!is_member(n))
		return UINT64_MAX;
	if (v->dirty)
		return 0;
	if (v->gate.awaits_orders)
		at = min_u64(at, v->orders_ms);
	at = min_u64(at, lineages_deadline(n));
	at = min_u64(at, min_u64(due_of(&v->change), due_of(&v->paths)));
	at = min_u64(at, min_u64(mirrors_deadline(n), lease_deadline(n)));
	at = min_u64(at, disk_probe_deadline(n));
	at = min_u64(at, write_hints_deadline(n));
	at = min_u64(at, comparisons_deadline(n));
	return min_u64(at, min_u64(due_of(&v->measure), transfers_deadline(n)));
}

void
volumes_init(struct node *n)
{
	struct node_volumes *v = &n->volumes;

	list_init(&v->transfers);
	list_init(&v->mirrors);
	list_init(&v->comparers);
	v->change.due_ms = v->paths.due_ms = v->measure.due_ms = UINT64_MAX;
}

void
volumes_fini(struct node *n)
{
	struct node_volumes *v = &n->volumes;

	transfers_fini(n);
	mirrors_fini(n);
	comparisons_fini(n);
	disk_probe_fini(n);
	arena_fini(&v->leases.arena);
	arena_fini(&v->looks.arena);
	arena_wipe(&v->orders_arena);
	arena_fini(&v->busy_arena);
	arena_fini(&v->written_arena);
	arena_fini(&v->change.arena);
	arena_fini(&v->paths.arena);
	arena_fini(&v->measure.arena);
}

/* ---- for the driver ------------------------------------------------------ */

struct volume_orders
node_volume_offers(const struct node *n, const char *peer, struct arena *a)
{
	const struct volume_orders *all = &n->volumes.gate.orders;
	struct volume_orders ret = { .writer = n->volumes.writer };

	for (uint32_t i = 0; i < all->all.count; i++)
		if (all->all.v[i].verb == VOLUME_OFFER &&
		    str_eq(all->all.v[i].peer, peer) &&
		    volumes_is_good(n, all->all.v[i].name))
			*array_push(&ret.all, a) = all->all.v[i];
	return ret;
}

/* Returns 0 if the leader has ordered no copy that needs a pause. */
static uint64_t
pause_limit_ms(const struct volume_orders *all, const char *name)
{
	uint64_t ms = 0;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (str_eq(all->all.v[i].name, name))
			ms = max_u64(ms, all->all.v[i].pause_ms);
	return ms;
}

static struct volume_pause
pause_for(const struct node *n, const struct volume_orders *orders,
	  const struct volume_report *names, uint64_t needs_ms, struct arena *a)
{
	struct volume_pause p = { 0 };
	char limit[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < names->facts.count; i++) {
		const char *name = str_or(names->facts.v[i].name, "");
		uint64_t ms = pause_limit_ms(orders, name);

		if (ms == 0)
			return (struct volume_pause){
				.err = "the leader no longer asks for this copy"
			};
		if (n->agent == NULL || !n->work.scanned ||
		    n->volumes.last_sync.writers.count > 0)
			return (struct volume_pause){
				.err = VOLUME_PAUSE_BROKEN,
				.reason = REASON_PAUSE_BROKEN
			};
		p.limit_ms = max_u64(p.limit_ms, ms);
		if (!last_sync_has(n, name))
			p.hash += agent_writers(n->agent, name, a, &p.tasks);
	}
	duration_format((int64_t)p.limit_ms * NS_PER_MS, limit);
	if (p.tasks.count > 0 && needs_ms > p.limit_ms) {
		p.reason = REASON_PAUSE_TOO_SHORT;
		p.err = arena_printf(a, VOLUME_PAUSE_TOO_SHORT, limit,
				     ", so no pause was attempted");
	}
	return p;
}

struct volume_pause
node_volume_pause(const struct node *n, const struct volume_report *names,
		  uint64_t needs_ms, struct arena *a)
{
	return pause_for(n, &n->volumes.gate.orders, names, needs_ms, a);
}

/* A worker learns the cluster's settings for volumes only from its orders. */
struct volume_order
node_export_order(const struct node *n, const char *name,
		  const struct kvs *labels)
{
	const struct volume_orders *all = &n->volumes.gate.orders;
	const int64_t labeled_ns = protection_of(labels).max_pause_ns;
	struct volume_order o = order_backup_snapshot(
		(struct copy_name){ .name = name, .epoch = 1 },
		pause_limit_ms(all, name)
			?: (uint64_t)(labeled_ns / NS_PER_MS));

	for (uint32_t i = 0; i < all->all.count; i++)
		o.may_track |= all->all.v[i].may_track;
	return o;
}

struct volume_pause
node_export_pause(const struct node *n, const struct volume_order *o,
		  uint64_t needs_ms, struct arena *a)
{
	struct volume_orders orders = { 0 };
	struct volume_report names = { 0 };

	*array_push(&orders.all, a) = *o;
	array_push(&names.facts, a)->name = o->name;
	return pause_for(n, &orders, &names, needs_ms, a);
}

/* Docker's clients rely on the refusal, and do not ask for a report. */
bool
node_volume_ignores_history(const struct node *n, const struct request *r)
{
	return r->op == OP_VOLUME_REMOVE && r->params.report &&
	       !r->params.purge && n->agent != NULL &&
	       node_volume_is_protected(n, r->target) &&
	       !node_volume_is_needed(n, r->target) &&
	       agent_volume_is_history(n->agent, r->target);
}

void
node_volumes_used(const struct node *n, struct arena *a, struct kvs *ret)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	*ret = (struct kvs){ 0 };
	if (n->agent != NULL)
		agent_volumes(n->agent, a, ret);
	for (uint32_t i = 0; i < all->all.count; i++) {
		const char *name = str_or(all->all.v[i].name, "");

		if (all->all.v[i].verb == VOLUME_OFFER &&
		    !str_empty(all->all.v[i].move) &&
		    kvs_get(ret, name) == NULL)
			*ret = kvs_with(ret, a, name, "a move to another node");
	}
}

bool
node_volume_is_needed(const struct node *n, const char *name)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++)
		if (all->all.v[i].verb == VOLUME_KEEP &&
		    str_eq(all->all.v[i].name, name))
			return true;
	return n->phase != NODE_OUTSIDE &&
	       !(n->volumes.gate.has_orders && session_is_open(n));
}

bool
node_volume_is_protected(const struct node *n, const char *name)
{
	/* Any volume of a member may have standbys or backups. */
	if (!n->volumes.gate.has_orders)
		return n->phase != NODE_OUTSIDE;
	return strings_has(&n->volumes.gate.orders.protected, name);
}

bool
node_volume_is_mounted(const struct node *n, const char *name)
{
	return n->agent != NULL && agent_uses_volume(n->agent, name);
}
