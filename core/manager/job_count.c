/* job_count.c - see job.h. */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/job.h"
#include "core/model/naming.h"
#include "core/model/status.h"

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

void
job_count(const struct state *state, const struct service *s,
	  struct service_status *ret)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);
	bool per_node = mode_is_per_node(mode_of(&s->spec));
	const struct task **v = mem_new_array(tasks.count + 1, sizeof(*v));
	size_t count = 0;

	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_current(s, tasks.v[i]))
			v[count++] = tasks.v[i];
	qsort(v, count, sizeof(*v), by_weight);
	*ret = (struct service_status){ 0 };
	for (size_t i = 0; i < count; i++) {
		if (i > 0 && task_cmp_place(v[i - 1], v[i]) == 0)
			continue;
		ret->completed_tasks += is_complete(v[i]);
		ret->running_tasks += state_task_runs(state, v[i]);
		ret->desired_tasks += per_node && !is_complete(v[i]);
	}
	if (!per_node)
		ret->desired_tasks = job_concurrent(&s->spec);
	mem_free(v);
}
