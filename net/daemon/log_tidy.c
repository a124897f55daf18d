/* log_tidy.c - see log_tidy.h. */
#include "net/daemon/log_tidy.h"

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/disk_space.h"
#include "exec/log/kept.h"
#include "exec/os/log.h"
#include "exec/runner/kept_layer.h"
#include "net/daemon/daemon.h"

#define SOON_S 30.
#define REGULARLY_S 3600.

/* clang-format off */
#define THIS struct log_tidy_order
TYPE(log_tidy_order, "LogTidyOrder",
	STRING(root, "Root", 1, 0),
	STRINGS(ended, "Ended", 2, 0));
#undef THIS
/* clang-format on */

struct log_tidy {
	struct daemon *d;
	ev_timer timer;
	bool runs;
	/* The last run left the disk nearly full, and no task has ended or was
	 * removed since. */
	bool exhausted;
};

static void
run_within(struct log_tidy *t, double seconds)
{
	struct ev_loop *loop = t->d->loop;

	if (ev_is_active(&t->timer) &&
	    ev_timer_remaining(loop, &t->timer) <= seconds)
		return;
	ev_timer_stop(loop, &t->timer);
	ev_timer_set(&t->timer, seconds, 0.);
	ev_timer_start(loop, &t->timer);
}

static struct strings
ended_tasks(struct daemon *d, struct arena *a)
{
	struct container_uses all;
	struct strings ids = { 0 };

	node_container_uses(d->node, a, &all);
	ids.v = arena_array(a, all.count, sizeof(*ids.v));
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i].service) &&
		    str_eq(all.v[i].state, "exited"))
			ids.v[ids.count++] = all.v[i].task_id;
	return ids;
}

static void
on_ended(void *ctx, int code)
{
	struct log_tidy *t = ctx;

	t->runs = false;
	if (code == 0) /* it has freed enough, and may have more to give */
		t->exhausted = false;
	run_within(t, REGULARLY_S);
}

static void
run(struct log_tidy *t, struct strings ended)
{
	const struct log_tidy_order order = { t->d->options.root, ended };
	const struct child_config config = { .command = "log-tidy",
					     .order_type = &log_tidy_order_type,
					     .order = &order,
					     .ended = on_ended,
					     .ctx = t };
	struct err e;

	if (ended.count == 0 && !kept_any(order.root) &&
	    !kept_layers_exist(order.root))
		return;
	t->runs = child_start(&t->d->children, &config, NULL, &e) == 0;
	if (t->runs)
		return;
	log_print(LOG_WARN, "cannot delete old logs: %s", e.msg);
	run_within(t, SOON_S);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct log_tidy *t = container_of(w, struct log_tidy, timer);

	(void)loop, (void)revents;
	if (t->runs)
		run_within(t, SOON_S);
	else
		run(t, (struct strings){ 0 });
}

void
log_tidy_report(struct daemon *d, const struct runner_report *r)
{
	if (r->event == RUNNER_REMOVED)
		run_within(d->log_tidy, SOON_S);
	if (r->event == RUNNER_REMOVED || r->event == RUNNER_EXITED)
		d->log_tidy->exhausted = false;
}

void
log_tidy_measured(struct daemon *d, const struct disk_space *disk)
{
	owned(arena_fini) struct arena a = { 0 };
	struct log_tidy *t = d->log_tidy;
	bool is_short = disk_is_short(disk);

	if (!is_short)
		t->exhausted = false;
	if (!is_short || t->runs || t->exhausted)
		return;
	t->exhausted = true;
	run(t, ended_tasks(d, &a));
}

void
log_tidy_open(struct daemon *d)
{
	struct log_tidy *t = arena_alloc(&d->arena, sizeof(*t));

	t->d = d;
	d->log_tidy = t;
	ev_init(&t->timer, on_timer);
	if (kept_any(d->options.root) || kept_layers_exist(d->options.root))
		run_within(t, 0.);
}
