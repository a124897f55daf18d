/*
 * record.c - a user whose deployments the leader owns (core/history). During
 * the faults, it deploys, queues, cancels and removes at random. The rules:
 *
 *  verdict  At rest, no entry is pending, running or waiting for its rollback.
 *  outcome  At rest, the user deploys good and bad versions. In each phase, its
 *           client hangs up and the leader is killed. The result and the
 *           version that runs afterwards depend on neither. A request that
 *           times out in the queue fails, and changes nothing.
 */
#include <limits.h>

#include "core/history/history.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "test/sim/deploy/deploy.h"
#include "test/sim/record.h"

#define STEP_MS 40
#define LIMIT_S 600

struct release_pair {
	uint64_t job, web; /* the numbers in their variables */
	enum conduct job_does, web_does;
	bool is_impatient; /* it times out as soon as it is queued */
};

/* ---- requests ------------------------------------------------------------ */

static const char *
service(struct world *w, const char *name, const char *more, uint64_t number,
	enum conduct conduct)
{
	return FORMAT(
		w,
		"{\"RollsBack\":true,\"Spec\":{\"Name\":\"" RECORD_STACK
		"_%s\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
		"\"img:0\",\"Env\":[\"N=%llu\",\"K=%d\"]}%s,\"" STACK_LABEL
		"\":\"" RECORD_STACK "\"%s}}}",
		name, (unsigned long long)number, (int)conduct, more,
		features_mode_label(w->seed));
}

static void
on_answer(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)w, (void)arg;
	*(int *)ctx = a->status;
}

void
record_send(struct world *w, struct question q, bool waits)
{
	int *status = arena_alloc(&w->arena, sizeof(*status));

	if (admin_leader(w) == NULL || w->leaving)
		return;
	q.target = RECORD_STACK;
	q.fn = on_answer;
	q.ctx = status;
	*status = INT_MAX;
	(void)ask(admin_leader(w), &q);
	while (waits && !w->failed && *status == INT_MAX)
		world_run(w, w->us + US_PER_MS);
	if (waits && *status != 200 && *status != 202)
		world_fail(w, "outcome: a request got the status %d", *status);
}

static void
deploy(struct world *w, struct release_pair v)
{
	const char *job = service(
		w, "job",
		",\"RestartPolicy\":{\"Condition\":\"none\"}},\"Mode\":{"
		"\"ReplicatedJob\":{}},\"Labels\":{\"a\":\"\"",
		v.job, v.job_does);
	const char *web = service(w, "web",
				  "},\"Labels\":{\"" STACK_DEPENDS_LABEL
				  "\":\"job:service_completed_successfully:"
				  "false\"",
				  v.web, v.web_does);

	record_send(
		w,
		(struct question){ OP_STACK_DEPLOY,
				   .query = { { "queue", "true" },
					      { "strict", "true" },
					      { "queue-timeout", "1" } },
				   .query_count = v.is_impatient ? 3 : 2,
				   .body = FORMAT(w,
						  "{\"Name\":\"" RECORD_STACK
						  "\",\"Services\":[%s,%s]}",
						  job, web) },
		w->calm);
}

static struct release_pair
good_version(struct world *w)
{
	const uint64_t n = ++w->next_rev;

	return (struct release_pair){ n, n, CONDUCT_COMPLETES, CONDUCT_WORKS,
				      false };
}

static void
deploy_good(struct world *w)
{
	deploy(w, good_version(w));
}

void
record_take_down(struct world *w, bool waits)
{
	record_send(w,
		    (struct question){ OP_STACK_REMOVE,
				       .query = { { "ordered", "true" } },
				       .query_count = 1 },
		    waits);
}

static void
cancel_or_take_down(struct world *w)
{
	if (dice(w, 2) == 0)
		record_send(w, (struct question){ .op = OP_STACK_CANCEL },
			    false);
	else
		record_take_down(w, false);
}

static void
note_task(struct host *h, struct container *c, const struct task *t)
{
	(void)h;
	if (str_starts(str_or(t->service_name, ""), RECORD_STACK "_")) {
		c->conduct = (enum conduct)deploy_variable(&t->spec, 'K');
		upgrade_note_task(c, t);
		graph_note_task(c, t);
	}
}

/* ---- verdict ------------------------------------------------------------- */

/* Returns the entry that is still at work, a pending one first; or NULL. */
static const struct stack_entry *
open_entry(struct world *w)
{
	const struct stack_entry *ret = NULL;

	state_each (struct stack_entry, e, user_tables(w), OBJECT_ENTRY)
		if (str_eq(e->stack, RECORD_STACK) &&
		    (e->result == ENTRY_RUNNING ||
		     (e->failure != NULL && e->failure->is_rollback_due)) &&
		    (ret == NULL || e->request != NULL))
			ret = e;
	return ret;
}

/* The faults may have failed a version for good, so the user removes it. */
static const char *
rest(struct world *w)
{
	if (open_entry(w) != NULL)
		return "verdict: an entry has none";
	if (user_find(w, OBJECT_SERVICE, RECORD_STACK "_web") == NULL)
		return NULL;
	record_take_down(w, false);
	return "verdict: the stack is not removed";
}

/* ---- outcome ------------------------------------------------------------- */

/* ENTRY_ENDED stands for the moment between a failure and its rollback. */
static enum entry_phase
phase_of(struct world *w, const struct stack_entry *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct node *n = admin_leader(w)->node;
	const struct control_env env = { n->state, n->controllers,
					 .now = n->now };

	return e->returns_to.set
		       ? ENTRY_ENDED
		       : progress_phase(&(struct control){ &env, .a = &a }, e);
}

static void
disturb(struct world *w, const struct stack_entry *e)
{
	struct host *leader = admin_leader(w);
	const struct question q = { OP_STACK_PROGRESS,
				    RECORD_STACK,
				    { { "record",
					FORMAT(w, "%s", e->head.id) } },
				    .query_count = 1 };

	world_trace(w, "the leader is killed in phase %d", phase_of(w, e));
	ask_hang_up(w, ask(leader, &q));
	host_crash(leader);
	host_start_later(leader, dice(w, 3000));
}

bool
record_see_through(struct world *w, unsigned phases)
{
	const uint64_t until = w->us + LIMIT_S * US_PER_S;
	uint64_t busy_us = w->us;

	while (!w->failed && w->us < busy_us + 3 * US_PER_S) {
		const struct stack_entry *e =
			admin_leader(w) != NULL ? open_entry(w) : NULL;

		if (e != NULL || admin_leader(w) == NULL)
			busy_us = w->us;
		if (e != NULL && (phases & 1U << phase_of(w, e)) != 0) {
			phases &= ~(1U << phase_of(w, e));
			disturb(w, e);
		}
		if (admin_leader(w) == NULL)
			admin_finish(w); /* it may have to be unlocked */
		if (w->us > until)
			world_fail(w, "outcome: an entry does not end");
		world_run(w, w->us + STEP_MS * US_PER_MS);
	}
	return !w->failed && admin_leader(w) != NULL;
}

const struct task *
record_running_task(struct world *w, const char *name)
{
	const struct service *s = user_find(w, OBJECT_SERVICE, name);
	const struct task_span all =
		state_tasks_of_service(user_tables(w), s ? s->head.id : "-");

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state == TASK_RUNNING)
			return all.v[i];
	return NULL;
}

/* A bad deployment is followed by its rollback. */
static bool
expect(struct world *w, enum entry_result result, uint64_t web)
{
	const struct entries all =
		history_entries(user_tables(w), RECORD_STACK, &w->arena);
	const uint32_t count = result == ENTRY_FAILED ? 2 : 1;
	const struct task *t = record_running_task(w, RECORD_STACK "_web");

	if (all.count < count ||
	    all.v[all.count - count]->result != (int)result ||
	    all.v[all.count - 1]->result != ENTRY_SUCCEEDED)
		world_fail(w, "outcome: the deployment has not %s: %s",
			   enum_name(&entry_result_names, (int)result),
			   all.count > 0 ? str_or(all.v[all.count - 1]->why, "")
					 : "no entry");
	else if (t == NULL || deploy_variable(&t->spec, 'N') != web)
		world_fail(w, "outcome: version %llu does not run",
			   (unsigned long long)web);
	return !w->failed;
}

/* The second request arrives while the migration of the first one runs. */
static void
deploy_twice(struct world *w, struct release_pair first,
	     struct release_pair second)
{
	const uint64_t until = w->us + 10 * US_PER_S;

	deploy(w, first);
	while (!w->failed && admin_leader(w) != NULL && w->us < until &&
	       record_running_task(w, RECORD_STACK "_job") == NULL)
		world_run(w, w->us + STEP_MS * US_PER_MS);
	deploy(w, second);
}

static bool
has_room(struct world *w)
{
	state_each (struct node_object, n, user_tables(w), OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    n->spec.availability <= NODE_ACTIVE)
			return true;
	return false;
}

static unsigned
some_phases(struct world *w)
{
	return dice(w, 2) == 0 ? ~0U
			       : (unsigned)dice(w, 1U << (ENTRY_ENDED + 1));
}

/* If the migration ends before the second request arrives, that request is not
 * queued, and succeeds. */
static bool
time_out_in_queue(struct world *w)
{
	const uint64_t before = history_newest(user_tables(w), RECORD_STACK);
	struct release_pair first = good_version(w), second = good_version(w);
	struct entries unnumbered;

	second.is_impatient = true;
	deploy_twice(w, first, second);
	if (!record_see_through(w, some_phases(w)))
		return false;
	if (history_newest(user_tables(w), RECORD_STACK) == before + 2)
		return expect(w, ENTRY_SUCCEEDED, second.web);
	unnumbered =
		history_unnumbered(user_tables(w), RECORD_STACK, &w->arena);
	if (unnumbered.count == 0 ||
	    unnumbered.v[unnumbered.count - 1]->result != ENTRY_FAILED)
		world_fail(
			w,
			"outcome: a request has timed out, but has not failed");
	return expect(w, ENTRY_SUCCEEDED, first.web);
}

static void
trial(struct world *w)
{
	struct release_pair good = good_version(w), bad = good_version(w);

	if (!has_room(w))
		return;
	deploy(w, good);
	if (!record_see_through(w, some_phases(w)) ||
	    !expect(w, ENTRY_SUCCEEDED, good.web))
		return;
	*(dice(w, 2) == 0 ? &bad.job_does : &bad.web_does) = CONDUCT_EXITS;
	deploy(w, bad);
	if (!record_see_through(w, some_phases(w)) ||
	    !expect(w, ENTRY_FAILED, good.web))
		return;
	good = good_version(w);
	deploy_twice(w, good_version(w), good);
	if (!record_see_through(w, some_phases(w)) ||
	    !expect(w, ENTRY_SUCCEEDED, good.web) || !time_out_in_queue(w))
		return;
	record_take_down(w, true);
	if (record_see_through(w, some_phases(w)) &&
	    user_find(w, OBJECT_SERVICE, RECORD_STACK "_web") != NULL)
		world_fail(w, "outcome: the stack is not removed");
	if (!w->failed && admin_leader(w) != NULL)
		upgrade_trial(w);
	if (!w->failed && admin_leader(w) != NULL)
		site_trial(w);
	if (!w->failed && admin_leader(w) != NULL)
		graph_trial(w);
}

static void
init(struct world *w)
{
	(void)w; /* the tables are all its state */
}

const struct model record_model = {
	WITH_RECORDS,
	init,
	(void (*const[])(struct world *w)){ deploy_good, deploy_good,
					    deploy_good, cancel_or_take_down,
					    NULL },
	.every_ms = 2000,
	.note_task = note_task,
	.rest = rest,
	.trial = trial,
};
