/* pull.c - the queue of the images that tasks wait for; see supply.h. */
#include "core/node/node_impl.h"

/* Managers store each status in their log, so progress is reported rarely. */
#define STATUS_MS 2000

void
supply_pull_report(struct node *n, struct supply_job *j,
		   const struct supply_report *r)
{
	if (r->event != SUPPLY_PROGRESS)
		supply_end(n, j, r->event == SUPPLY_DONE ? "" : r->text);
	else if (supply_note(j, r->text))
		j->due_ms = min_u64(j->due_ms, n->now.mono_ms + STATUS_MS);
}

void
supply_pull_step(struct node *n)
{
	/* Pulls begin in the order of the list, so those that run are first. */
	unsigned running = 0;

	list_each_safe (it, tmp, &n->supply.pulls) {
		struct supply_job *j =
			container_of(it, struct supply_job, link);

		if (j->waiting == 0 && !j->ordered) {
			supply_end(n, j, NULL);
			continue;
		}
		if (j->waiting == 0 && !j->cancelled) {
			j->cancelled = true;
			(void)supply_order(n, SUPPLY_CANCEL, j);
		}
		if (running++ < SUPPLY_PULLS_MAX && !j->ordered) {
			j->ordered = true;
			(void)supply_order(n, SUPPLY_PULL, j);
		}
		if (j->due_ms <= n->now.mono_ms) {
			j->due_ms = UINT64_MAX;
			supply_show(n, j);
		}
	}
}
