/* waiting.c - orders to prepare a task that wait for something: an image,
 * or secrets and configs. */
#include "net/daemon/daemon.h"

#include "core/base/mem.h"
#include "core/base/str.h"

struct waiting_order *
waiting_new(const struct runner_order *o)
{
	struct waiting_order *w = mem_new(sizeof(*w));

	list_init(&w->link);
	arena_init(&w->arena);
	model_copy(&runner_order_type, o, &w->arena, &w->order);
	w->order.task = object_ref(o->task);
	return w;
}

void
waiting_free(struct waiting_order *w)
{
	list_remove(&w->link);
	object_unref((void *)(uintptr_t)w->order.task);
	arena_wipe(&w->arena); /* may have credentials */
	mem_free(w);
}

bool
waiting_drop(struct list *orders, const char *task_id)
{
	bool dropped = false;

	list_each_safe (it, tmp, orders) {
		struct waiting_order *w =
			container_of(it, struct waiting_order, link);

		if (!str_eq(w->order.task_id, task_id))
			continue;
		waiting_free(w);
		dropped = true;
	}
	return dropped;
}

void
waiting_report(struct daemon *d, enum runner_event event, const char *task_id,
	       const char *why)
{
	const struct runner_report r = {
		.event = event,
		.task_id = task_id,
		.err = why,
	};

	inbox_add_report(&d->inbox, &r);
}
