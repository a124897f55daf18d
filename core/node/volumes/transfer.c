/*
 * transfer.c - the target's side of a move: runs rounds of the copier until
 * they stop getting shorter, and the last one when the source is sealed. The
 * second round reads the copy back from its disk. The orders of a fill are
 * transfers within this node, of one round each.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/verbs.h"

#define RUNNING_MAX 4	/* concurrent transfers */
#define PROGRESS_MS 500 /* between two reports to the leader */
/* Rounds are repeated until one is this quick, or no longer much shorter than
 * the one before. */
#define QUICK_MS 500
#define ROUNDS_MAX 8
#define REFRESH_MS 10000 /* between later rounds, while the move waits */
/* The source may not have its order yet, or its daemon restarts. */
#define AGAIN_MS 200
#define FAILING_MS 10000
#define PULL_PAUSE_MAX_MS 300000

struct transfer {
	struct list link;
	struct arena arena;
	struct volume_work work; /* in arena, or in pull_error */
	char *pull_error;	 /* owned; or NULL */
	uint64_t job;		 /* 0: none runs */
	bool last;		 /* the round is, or was, the last */
	uint64_t began_ms, due_ms, shown_ms, failing_ms;
	uint64_t differed_bytes;
	bool pulls;	   /* it is an image */
	int fills;	   /* the verb of its job, if it is of a fill; or 0 */
	bool must_succeed; /* that job is repeated until it works */
	bool wanted;
};

static const char *
what_of(const struct volume_order *o)
{
	return o->verb == VOLUME_PULL ? o->name : o->id;
}

static struct transfer *
find_or_add(struct node *n, const struct volume_order *o)
{
	struct transfer *t;

	list_each (it, &n->volumes.transfers) {
		t = container_of(it, struct transfer, link);
		if (str_eq(t->work.move, o->move) &&
		    str_eq(t->work.what, what_of(o)))
			return t;
	}
	t = mem_new(sizeof(*t));
	t->work.move = arena_strdup(&t->arena, o->move);
	t->work.what = arena_strdup(&t->arena, str_or(what_of(o), ""));
	list_append(&n->volumes.transfers, &t->link);
	return t;
}

static void
transfer_free(struct transfer *t)
{
	list_remove(&t->link);
	arena_fini(&t->arena);
	mem_free(t->pull_error);
	mem_free(t);
}

static unsigned
count_running(const struct node *n)
{
	unsigned count = 0;

	list_each (it, &n->volumes.transfers)
		count += container_of(it, struct transfer, link)->job != 0;
	return count;
}

/* Returns whether no round may start: the copy is complete, or the leader has
 * yet to remove another copy of the volume. */
static bool
is_in_the_way(const struct node *n, const struct volume_order *o)
{
	const struct volume_report *r = &n->volumes.gate.report;
	const struct volume_fact *f =
		volume_report_copy(r, COPY_INCOMING, o->id, 0);

	return !n->volumes.gate.known ||
	       (f != NULL && (f->complete || !str_eq(f->move, o->move))) ||
	       volume_report_live(r, o->name) != NULL;
}

static void
receive(struct node *n, struct transfer *t, const struct volume_order *o)
{
	struct arena *a = &n->step.arena;
	struct volume_job *j;

	if (o->last && !t->last) {
		volumes_cancel(n, t->job);
		t->job = t->due_ms = 0;
		t->last = true;
	}
	if (t->job != 0 || t->due_ms > n->now.mono_ms)
		return;
	t->due_ms = 0;
	if (count_running(n) >= RUNNING_MAX || is_in_the_way(n, o))
		return;
	j = volumes_job(n, JOB_RECEIVE);
	model_copy(&volume_order_type, o, a, array_push(&j->orders.all, a));
	j->check = t->work.round == 1 && !o->last ? CHECK_ALL : CHECK_NONE;
	t->last = o->last;
	t->job = j->id;
	t->began_ms = n->now.mono_ms;
}

/* A new verb does not wait for the last one. */
static void
fill(struct node *n, struct transfer *t, const struct volume_order *o)
{
	struct arena *a = &n->step.arena;
	struct volume_job *j;

	if (t->fills != o->verb) {
		volumes_cancel(n, t->job);
		t->job = t->due_ms = 0;
		t->work.ready = false;
		t->work.err = t->work.reason = NULL;
		t->fills = o->verb;
		t->must_succeed = o->verb == VOLUME_SWAP ||
				  (o->verb == VOLUME_UNFILL && o->last);
	}
	if (t->job != 0 || t->due_ms > n->now.mono_ms)
		return;
	t->due_ms = 0;
	if (count_running(n) >= RUNNING_MAX || !n->volumes.gate.known)
		return;
	j = volumes_job(n, JOB_FILL);
	model_copy(&volume_order_type, o, a, array_push(&j->orders.all, a));
	t->job = j->id;
}

static void
filled(struct node *n, struct transfer *t, const struct volume_result *r)
{
	t->work.ready = str_empty(r->err);
	t->work.round = (uint64_t)t->fills;
	if (!str_eq(t->work.err, r->err))
		t->work.err = arena_strdup(&t->arena, r->err);
	t->work.reason =
		t->work.ready ? NULL : reason_code((enum reason)r->reason);
	t->due_ms = !t->work.ready && t->must_succeed
			    ? n->now.mono_ms + REFRESH_MS
			    : UINT64_MAX;
	volumes_doubt(n);
	n->volumes.change.due_ms = 0;
}

static void
pull(struct node *n, struct transfer *t, const struct volume_order *o)
{
	t->pulls = true;
	t->due_ms = UINT64_MAX;
	supply_prefetch(n, t->work.what, o->text);
}

void
transfers_step(struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct volume_order *o = &all->all.v[i];
		struct transfer *t;

		if (o->verb != VOLUME_RECEIVE && o->verb != VOLUME_PULL &&
		    !verb_of(o)->is_of_fill)
			continue;
		t = find_or_add(n, o);
		t->wanted = true;
		if (o->verb == VOLUME_RECEIVE)
			receive(n, t, o);
		else if (verb_of(o)->is_of_fill)
			fill(n, t, o);
		else if (t->due_ms <= n->now.mono_ms)
			pull(n, t, o);
	}
	list_each_safe (it, tmp, &n->volumes.transfers) {
		struct transfer *t = container_of(it, struct transfer, link);

		if (t->wanted) {
			t->wanted = false;
			continue;
		}
		volumes_cancel(n, t->job);
		transfer_free(t);
		n->volumes.dirty = true;
	}
}

uint64_t
transfers_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each_of (const struct transfer, t, &n->volumes.transfers)
		if (t->job == 0 && t->due_ms != 0)
			at = min_u64(at, t->due_ms);
	return at;
}

static void
failed(struct node *n, struct transfer *t, const struct volume_result *r)
{
	if (t->failing_ms == 0)
		t->failing_ms = n->now.mono_ms;
	t->due_ms = n->now.mono_ms + AGAIN_MS;
	if (r->again && n->now.mono_ms < t->failing_ms + FAILING_MS)
		return;
	t->work.err = arena_strdup(&t->arena, r->err);
	t->due_ms = UINT64_MAX;
}

static void
round_done(struct node *n, struct transfer *t, const struct volume_result *r)
{
	uint64_t took = n->now.mono_ms - t->began_ms;

	t->failing_ms = 0;
	t->work.round++;
	t->work.done_bytes = t->work.total_bytes = r->total_bytes;
	if (t->work.round > 1)
		t->work.ready |=
			took < QUICK_MS || t->work.round >= ROUNDS_MAX ||
			r->differed_bytes == 0 ||
			(t->work.round > 2 &&
			 r->differed_bytes > t->differed_bytes / 4 * 3);
	t->differed_bytes = r->differed_bytes;
	t->due_ms = t->work.ready ? n->now.mono_ms + REFRESH_MS : 0;
	if (!t->last)
		return;
	t->due_ms = UINT64_MAX;
	n->volumes.change.due_ms = 0; /* to find the copy complete */
}

void
transfers_result(struct node *n, const struct volume_result *r)
{
	list_each_of (struct transfer, t, &n->volumes.transfers) {
		if (t->job != r->job || t->job == 0)
			continue;
		if (r->kind == RESULT_DONE) {
			t->job = 0;
			if (t->fills != 0)
				filled(n, t, r);
			else if (str_empty(r->err))
				round_done(n, t, r);
			else
				failed(n, t, r);
		} else if (n->now.mono_ms >= t->shown_ms + PROGRESS_MS) {
			t->shown_ms = n->now.mono_ms;
			t->work.done_bytes = r->done_bytes;
			t->work.total_bytes = r->total_bytes;
			if (r->done_bytes > 0)
				t->failing_ms = 0;
		}
	}
}

/* A move fails at once. A standby tries again, after pauses that double, and
 * reports a failure that lasts. */
static void
pull_failed(struct node *n, struct transfer *t, const char *error)
{
	const uint64_t now_ms = n->now.mono_ms;

	t->failing_ms = t->failing_ms ?: now_ms;
	if (str_empty(t->work.move)) {
		const uint64_t lasted_ms = now_ms - t->failing_ms;

		t->due_ms = now_ms +
			    min_u64(lasted_ms + FAILING_MS, PULL_PAUSE_MAX_MS);
		if (lasted_ms < FAILING_MS)
			return;
	}
	t->work.err = t->pull_error = mem_strdup(
		arena_printf(&n->step.arena, "cannot get image %s: %s",
			     t->work.what, error));
}

void
transfers_pulled(struct node *n, const char *image, const char *error)
{
	list_each_of (struct transfer, t, &n->volumes.transfers) {
		if (!t->pulls || !str_eq(t->work.what, image))
			continue;
		t->work.ready = str_empty(error);
		mem_free(t->pull_error);
		t->work.err = t->pull_error = NULL;
		if (!t->work.ready)
			pull_failed(n, t, error);
		n->volumes.dirty = true;
	}
}

void
transfers_report(struct node *n, struct volume_report *to)
{
	list_each (it, &n->volumes.transfers)
		*array_add(&to->work, &n->step.arena) =
			container_of(it, struct transfer, link)->work;
}

void
transfers_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->volumes.transfers)
		transfer_free(container_of(it, struct transfer, link));
}
