/* job_count.c - see job.h. */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/job.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/base/check.h"

static bool
is_complete(const struct task *t)
{
	return t->status.state == TASK_COMPLETE;
}

/* Sorts the task that counts first: a completed one, or else the newest. */
static int
by_weight(const void *x, const void *y)
{
	const struct task *a = *(const struct task *const *)x;
	const struct task *b = *(const struct task *const *)y;
	int r = task_cmp_place(a, b);

	if (r != 0)
		return r;
	if (is_complete(a) != is_complete(b))
		return is_complete(a) ? -1 : 1;
	if (a->head.made != b->head.made)
		return a->head.made > b->head.made ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

/* Returns the relevant task of each slot or node. The caller frees the
 * array. */
static const struct task **
counting(const struct state *state, const struct service *s, size_t *ret_count)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);
	const struct task **v = mem_new_array(tasks.count + 1, sizeof(*v));
	size_t count = 0, kept = 0;

	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_current(s, tasks.v[i]))
			v[count++] = tasks.v[i];
	qsort(v, count, sizeof(*v), by_weight);
	for (size_t i = 0; i < count; i++)
		if (kept == 0 || task_cmp_place(v[kept - 1], v[i]) != 0)
			v[kept++] = v[i];
	*ret_count = kept;
	return v;
}

enum job_run
job_run_of(const struct state *state, const struct service *s)
{
	size_t count;
	const struct task **v = counting(state, s, &count);
	bool failed = false, busy = false;

	for (size_t i = 0; i < count; i++) {
		if (is_complete(v[i]))
			continue;
		busy |= task_is_wanted(v[i]);
		failed |= v[i]->slot != 0 || v[i]->status.state >= TASK_FAILED;
	}
	mem_free(v);
	if (busy)
		return JOB_BUSY;
	return failed ? JOB_GIVEN_UP : JOB_AT_REST;
}

const struct task *
job_trouble(const struct state *state, const struct service *s)
{
	size_t count;
	const struct task **v = counting(state, s, &count), *found = NULL;

	for (size_t i = 0; i < count; i++)
		if (!is_complete(v[i]) && !str_empty(v[i]->status.err) &&
		    (found == NULL || v[i]->head.made > found->head.made))
			found = v[i];
	mem_free(v);
	return found;
}

void
job_count(const struct state *state, const struct service *s,
	  struct service_status *ret)
{
	bool per_node = mode_is_per_node(mode_of(&s->spec));
	size_t count;
	const struct task **v = counting(state, s, &count);

	*ret = (struct service_status){ 0 };
	for (size_t i = 0; i < count; i++) {
		ret->completed_tasks += is_complete(v[i]);
		ret->running_tasks += state_task_runs(state, v[i]);
		ret->desired_tasks += per_node && !is_complete(v[i]);
	}
	if (!per_node)
		ret->desired_tasks = job_concurrent(&s->spec);
	mem_free(v);
}

bool
job_is_complete(const struct state *state, const struct service *s)
{
	struct service_status n;

	job_count(state, s, &n);
	switch (mode_of(&s->spec)) {
	case MODE_REPLICATED:
		return n.completed_tasks >= service_replicas(&s->spec);
	case MODE_REPLICATED_JOB:
		return n.completed_tasks >= job_completions(&s->spec);
	case MODE_GLOBAL:
	case MODE_GLOBAL_JOB:
		return n.completed_tasks > 0 && n.desired_tasks == 0;
	}
	unreachable();
}
