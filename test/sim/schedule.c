/*
 * schedule.c - a user with a job that is due every few seconds. No due time
 * starts two runs, none starts early, only runs make tasks, no update starts or
 * ends one, and after the faults the schedule continues.
 */
#include <stdio.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/runs/runs.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "test/sim/sim.h"
#include "core/manager/job.h"

#define JOB "tick"
#define BEHIND_MAX_S 5

static const struct service *
find(struct world *w)
{
	struct host *leader = admin_leader(w);

	return leader != NULL ? state_named(node_state(leader->node),
					    OBJECT_SERVICE, JOB)
			      : NULL;
}

/* ---- the user ------------------------------------------------------------ */

static const char *
some_labels(struct world *w, struct arena *a)
{
	const char *text =
		ANY_OF(w, "* * * * * *", "*/2 * * * * *", "@every 3s");
	const char *overlap = ANY_OF(w, "skip", "queue", "replace");
	const char *late = ANY_OF(w, "1s", "1h");
	const char *timeout = ANY_OF(w, "0s", "0s", "2s");

	return arena_printf(a,
			    "\"" LABEL_SCHEDULE
			    "\":\"%s\",\"" LABEL_SCHEDULE_OVERLAP
			    "\":\"%s\",\"" LABEL_SCHEDULE_LATE "\":\"%s\","
			    "\"" LABEL_SCHEDULE_TIMEOUT
			    "\":\"%s\",\"" LABEL_SCHEDULE_KEEP "\":\"3\"",
			    text, overlap, late, timeout);
}

static void
put(struct world *w, struct host *h, bool global, bool paused)
{
	const struct service *s = find(w);
	owned(arena_fini) struct arena a = { 0 };
	const char *labels = some_labels(w, &a);
	struct question q = { .op = OP_SERVICE_CREATE };

	if (s != NULL) {
		q = (struct question){ OP_SERVICE_UPDATE, JOB,
				       .query_count = 1 };
		q.query[0] = (struct kv){
			"version",
			arena_printf(&a, "%llu",
				     (unsigned long long)s->head.version.index)
		};
		global = mode_is_per_node(mode_of(&s->spec));
	}
	q.body = arena_printf(
		&a,
		"{\"Name\":\"" JOB "\",\"Labels\":{%s,\"" LABEL_SCHEDULE_PAUSED
		"\":\"%s\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
		"\"img:%d\"}},\"Mode\":{%s}}",
		labels, paused ? "true" : "false", (int)dice(w, 2),
		global ? "\"GlobalJob\":{}"
		       : "\"ReplicatedJob\":{\"TotalCompletions\":2,"
			 "\"MaxConcurrent\":1}");
	(void)ask(h, &q);
}

void
schedule_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->plan.managers)];
	uint64_t at = find(w) != NULL ? dice(w, 20) : 0;

	if (!host_answers(h) || w->leaving)
		return;
	if (at < 6)
		put(w, h, dice(w, 3) == 0, at == 5);
	else if (at < 9)
		(void)ask(h,
			  &(struct question){ OP_SERVICE_RUN, .target = JOB });
	else if (at == 9)
		(void)ask(h, &(struct question){ OP_SERVICE_REMOVE,
						 .target = JOB });
}

void
schedule_note_task(struct container *c, const struct task *t)
{
	if (str_eq(t->service_name, JOB))
		c->conduct = CONDUCT_COMPLETES;
}

/* ---- the rules ----------------------------------------------------------- */

/* A forced new cluster may have lost the last runs. */
static void
check_start(struct world *w, const struct service *s, const struct run *run)
{
	const struct started now = { s->head.made, w->forces, run->due_s };

	if (run->due_s == 0)
		return;
	if (run->started_at / NS_PER_S < run->due_s &&
	    w->plan.every_ms[FAULT_CLOCK] == 0)
		world_fail(w, "schedule: a run starts before it is due");
	for (size_t i = 0; i < w->started_count; i++)
		if (w->started[i].job == now.job &&
		    w->started[i].forces == now.forces &&
		    w->started[i].due_s == now.due_s)
			world_fail(w, "schedule: a time starts a second run");
	w->started = mem_grow(w->started, w->started_count, &w->started_cap,
			      sizeof(now));
	w->started[w->started_count++] = now;
}

static void
check_job(struct world *w, const struct service *x, const struct service *y)
{
	const struct run *was = runs_current(x->job->runs);
	const struct run *is = runs_current(y->job->runs);
	bool starts = x->job->iteration.index != y->job->iteration.index;

	if (x->spec_version != y->spec_version &&
	    (starts || (was == NULL) != (is == NULL)))
		world_fail(w, "schedule: an update starts or ends a run");
	if (starts && (is == NULL || is->number != y->job->iteration.index))
		world_fail(w, "schedule: a run is not in the history");
	else if (starts)
		check_start(w, y, is);
	if (starts)
		world_trace(w, "run %d of " JOB, (int)y->job->iteration.index);
}

void
schedule_check_change(struct host *h, const struct change *c)
{
	const struct task *t = c->after;
	const struct service *s = c->after;

	if (c->type == OBJECT_SERVICE && c->before != NULL && s != NULL &&
	    str_eq(s->spec.name, JOB))
		check_job(h->w, c->before, s);
	if (c->type != OBJECT_TASK || c->before != NULL ||
	    !str_eq(t->service_name, JOB))
		return;
	s = state_get(node_state(h->node), OBJECT_SERVICE, t->service_id);
	if (s != NULL && runs_current(s->job->runs) == NULL)
		world_fail(h->w, "schedule: task %.5s belongs to no run",
			   t->head.id);
}

/* Once the schedule has caught up, the user pauses it. */
const char *
schedule_rest(struct world *w)
{
	const struct service *s = find(w);
	struct host *leader = admin_leader(w);
	int64_t now_s = host_now(leader).wall_ns / NS_PER_S;
	const struct task *waits;
	struct schedule is;

	if (s == NULL || !schedule_of(&s->spec, &is))
		return NULL;
	waits = job_trouble(node_state(leader->node), s);
	if (waits != NULL && waits->status.state <= TASK_PENDING && is.paused)
		return NULL; /* all nodes may be drained */
	if (is.paused)
		return runs_current(s->job->runs) != NULL ? "a run does not end"
							  : NULL;
	if (history_taken_until(s->job->runs, now_s) >= now_s - BEHIND_MAX_S)
		put(w, leader, false, true);
	return "the schedule does not go on";
}
