/*
 * view_hold.c - decides when new connections to a service are held.
 *
 * Each planned stop of a task passes through the state DRAINING: an update, a
 * rollback, a drained node, a moved volume. A crash does not. So each node
 * derives its holds from the items that it gets anyway, before it takes the
 * task out of its load balancer, and the leader stores nothing.
 *
 * A hold continues after the new task has started, because there is no way to
 * know when a program opens its ports. It delays only connections that would be
 * refused.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/overlay/view_impl.h"

static size_t
hold_place(const struct view *v, const char *service_id)
{
	return sorted_place(v->hold_count, i,
			    strcmp(v->holds[i].service_id, service_id) < 0);
}

bool
view_holds(const struct view *v, const char *service_id)
{
	const size_t at = hold_place(v, service_id);

	return at < v->hold_count &&
	       str_eq(v->holds[at].service_id, service_id);
}

/* is: the task's next item, or NULL. */
static bool
is_planned(const struct net_task *was, const struct net_task *is)
{
	if (is == NULL)
		return was->state == NET_TASK_DRAINING;
	if (was->state == is->state)
		return false;
	return is->state == NET_TASK_DRAINING ||
	       (is->state == NET_TASK_UP && is->is_awaited);
}

static void
begin(struct view *v, const char *service_id)
{
	const size_t at = hold_place(v, service_id);

	if (!view_holds(v, service_id)) {
		v->holds = mem_grow(v->holds, v->hold_count, &v->hold_cap,
				    sizeof(*v->holds));
		memmove(v->holds + at + 1, v->holds + at,
			(v->hold_count++ - at) * sizeof(*v->holds));
		snprintf(v->holds[at].service_id,
			 sizeof(v->holds[at].service_id), "%s", service_id);
		view_change_all(v);
	}
	v->holds[at].until_ms = 0;
}

void
view_hold_notice(struct view *v, const struct view_item *was,
		 const struct view_item *is)
{
	const struct view_item *service;

	/* A node that joins the network for a moved stack has seen no task
	 * drain. It may get the service's item after this one. */
	if (was == NULL && is->i.type == OBJECT_TASK &&
	    is->i.task->is_awaited && is->i.task->state == NET_TASK_THERE)
		begin(v, str_or(is->i.task->service_id, ""));
	if (was == NULL || was->i.type != OBJECT_TASK ||
	    !is_planned(was->i.task, is != NULL ? is->i.task : NULL))
		return;
	service = view_find(v, OBJECT_SERVICE, was->i.network_id,
			    was->i.task->service_id);
	if (service != NULL && service->i.service->may_hold)
		begin(v, service->i.id);
}

void
view_tick(struct view *v, uint64_t now_ms)
{
	size_t kept = 0;

	for (size_t i = 0; i < v->hold_count; i++) {
		if (v->holds[i].until_ms == 0)
			v->holds[i].until_ms = now_ms + VIEW_HOLD_MS;
		if (v->holds[i].until_ms > now_ms)
			v->holds[kept++] = v->holds[i];
	}
	if (kept < v->hold_count)
		view_change_all(v);
	v->hold_count = kept;
}

uint64_t
view_deadline(const struct view *v)
{
	uint64_t at = UINT64_MAX;

	for (size_t i = 0; i < v->hold_count; i++)
		at = min_u64(at, v->holds[i].until_ms);
	return at;
}
