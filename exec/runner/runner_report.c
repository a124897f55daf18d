/* runner_report.c - sends the runner's reports. */
#include <stdio.h>

#include "core/base/mem.h"
#include "exec/log/files.h"
#include "exec/os/fs.h"
#include "exec/oci/order.h"
#include "core/base/str.h"
#include "exec/runner/refresh.h"
#include "exec/runner/runner_impl.h"
#include "exec/runner/prepare.h"

struct kept_report {
	struct list node;
	struct runner_report report;
	struct arena arena;
};

static void
kept_free(struct kept_report *k)
{
	arena_fini(&k->arena);
	mem_free(k);
}

/* Adds the image's configuration out of the task's order, if there is one. */
static void
add_image(const struct runner_task *t, struct arena *a,
	  struct runner_report *ret)
{
	const char *path = arena_printf(a, "%s/order", t->dir);
	struct runner_image *image;
	struct order o;
	struct err e;

	/* a directory without an order was not completed and has no
	 * container */
	if (order_read(path, a, &o, &e) < 0)
		return;
	image = arena_alloc(a, sizeof(*image));
	*image = (struct runner_image){
		.id = o.image.id,
		.repo_digest = o.image.repo_digest,
		.entrypoint = o.image.entrypoint,
		.cmd = o.image.cmd,
		.env = o.image.env,
		.user = o.image.user,
		.working_dir = o.image.working_dir,
		.stop_signal = o.image.stop_signal,
		.labels = o.image.labels,
		.exposed_ports = o.image.exposed_ports,
		.volumes = o.image.volumes,
		.healthcheck = o.image.healthcheck,
		.created = o.image.created,
	};
	ret->image = image;
	ret->image_healthcheck = o.image.healthcheck;
}

static const char *
read_path(const struct runner_task *t, const char *file, struct arena *a)
{
	owned(buf_fini) struct buf path = { 0 };
	struct err ignored;

	if (fs_read(arena_printf(a, "%s/%s", t->dir, file), PREPARE_PATH_MAX,
		    &path, &ignored) < 0)
		return NULL;
	for (size_t i = 0; i < path.len;
	     i += str_utf8_len(path.p + i, path.len - i))
		if (str_utf8_len(path.p + i, path.len - i) == 0 ||
		    path.p[i] == '\n')
			path.p[i] = '?';
	return arena_strdup(a, buf_cstr(&path));
}

static bool
is_system(const struct runner_task *t, struct arena *a)
{
	struct err ignored;
	struct order o;

	return order_read(arena_printf(a, "%s/order", t->dir), a, &o,
			  &ignored) == 0 &&
	       !str_empty(o.system);
}

static void
add_last_lines(const struct runner_task *t, const struct shim_state *s,
	       struct arena *a, struct runner_report *ret)
{
	if (s->phase == SHIM_EXITED && (s->exit_code != 0 || is_system(t, a)))
		ret->last_lines = log_files_last_lines(t->r->c.root, t->id, a);
}

void
report_state(struct runner_task *t, enum runner_event event,
	     const struct shim_state *s)
{
	struct runner_report report = {
		.event = event,
		.task_id = t->id,
		.pid = s->pid,
		.pid_born = s->pid_born,
		.started_at = s->started_at,
		.exit_code = s->exit_code,
		.finished_at = s->finished_at,
		.oom_killed = s->oom_killed != 0,
		.runs_hooks = (s->flags & SHIM_RUNS_HOOKS) != 0,
		.err = s->err[0] != '\0' ? s->err : NULL,
	};
	struct arena a;

	arena_init(&a);
	if (event == RUNNER_EXITED) /* its volumes may move next */
		runner_stop_refresher(t);
	if (event == RUNNER_PREPARED) {
		add_image(t, &a, &report);
		report.outdated = read_path(t, OUTDATED_FILE, &a);
		report.conflict = read_path(t, CONFLICT_FILE, &a);
	}
	if (event == RUNNER_EXITED)
		add_last_lines(t, s, &a, &report);
	t->r->c.report(t->r->c.ctx, &report);
	arena_fini(&a);
}

void
runner_found(struct runner_task *t, const struct shim_state *s,
	     enum runner_phase phase)
{
	struct runner_report report = {
		.event = RUNNER_FOUND,
		.task_id = t->id,
		.phase = phase,
		.has_lease = (s->flags & SHIM_HAS_LEASE) != 0,
		.cannot_extend = phase <= RUNNER_PHASE_RUNNING &&
				 (s->flags & SHIM_CAN_EXTEND) == 0,
		.pid = s->pid,
		.pid_born = s->pid_born,
		.started_at = s->started_at,
		.exit_code = s->exit_code,
		.finished_at = s->finished_at,
		.oom_killed = s->oom_killed != 0,
		.runs_hooks = (s->flags & SHIM_RUNS_HOOKS) != 0,
		.err = s->err[0] != '\0' ? s->err : NULL,
	};
	struct arena a;

	arena_init(&a);
	add_image(t, &a, &report);
	add_last_lines(t, s, &a, &report);
	record_read(t->r, &a, &report);
	t->r->c.report(t->r->c.ctx, &report);
	arena_fini(&a);
}

void
report_later(struct runner *r, const struct runner_report *report)
{
	struct kept_report *k = mem_new(sizeof(*k));

	runner_report_copy(report, &k->arena, &k->report);
	list_append(&r->reports, &k->node);
	ev_timer_start(r->c.loop, &r->later);
}

void
report_failed(struct runner *r, const char *id, const char *why)
{
	const struct runner_report report = {
		.event = RUNNER_FAILED,
		.task_id = id,
		.err = why,
	};

	report_later(r, &report);
}

/* Reports that are added meanwhile wait for the next turn. */
void
reports_flush(struct runner *r)
{
	struct list now;

	if (list_empty(&r->reports))
		return;
	now = r->reports;
	now.next->prev = &now;
	now.prev->next = &now;
	list_init(&r->reports);
	list_each_safe (it, tmp, &now) {
		struct kept_report *k =
			container_of(it, struct kept_report, node);

		list_remove(it);
		r->c.report(r->c.ctx, &k->report);
		kept_free(k);
	}
}

void
reports_drop(struct runner *r)
{
	list_each_safe (it, tmp, &r->reports) {
		list_remove(it);
		kept_free(container_of(it, struct kept_report, node));
	}
}

void
report_refreshed(struct runner_task *t, int code)
{
	owned(arena_fini) struct arena a = { 0 };
	struct runner_report report = { .event = RUNNER_REFRESHED,
					.task_id = t->id,
					.conflict = read_path(t, CONFLICT_FILE,
							      &a) };

	if (code != 0)
		report.err = str_or(read_path(t, REFRESH_ERROR_FILE, &a),
				    "the process that copies them was killed");
	report_later(t->r, &report);
}
