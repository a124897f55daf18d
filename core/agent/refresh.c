/*
 * refresh.c - brings new project files into a running container, after the
 * leader has changed its task's spec (core/manager/update/refresh.c). A failure
 * leaves the container running, and fails the deployment.
 */
#include "core/agent/agent_impl.h"
#include "core/base/mem.h"
#include "core/base/str.h"

void
refresh_order(struct agent *a, struct local_task *lt)
{
	if (lt->task->refreshed_at == lt->r.status.refreshed_at ||
	    lt->refreshing_at != 0 || lt->is_missing_contents ||
	    life_is_unwanted(a, lt))
		return;
	lt->refreshing_at = lt->task->refreshed_at;
	out_order(a, lt, RUNNER_REFRESH, object_ref(lt->task))->task = lt->task;
}

void
refresh_report(struct local_task *lt, const struct runner_report *r)
{
	const int64_t ordered_at = lt->refreshing_at;
	const bool is_missing = r->event == RUNNER_MISSING;

	if (ordered_at == 0)
		return;
	lt->refreshing_at = 0;
	lt->is_missing_contents =
		is_missing && (r->contents.count > 0 || lt->pull_error == NULL);
	if (lt->is_missing_contents)
		return;
	lt->r.status.refreshed_at = ordered_at;
	lt->r.status.refresh_err =
		arena_strdup(&lt->arena, is_missing ? str_or(lt->pull_error,
							     "no host has them")
						    : r->err);
	lt->r.status.conflict = arena_strdup(&lt->arena, r->conflict);
	lt->row_dirty = lt->status_dirty = true;
	mem_free(lt->pull_error);
	lt->pull_error = NULL;
}
