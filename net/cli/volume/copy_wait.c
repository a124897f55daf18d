/* copy_wait.c - see copy_wait.h. */
#include "net/cli/volume/copy_wait.h"

#include "core/base/str.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define AMOUNT_NS (5 * NS_PER_S) /* between two amounts, without a terminal */
#define PAUSE_MS_MAX 500

struct watch {
	struct wait wait;
	const struct copy_wait *of;
	void *ret;
	int64_t shown_ns;
};

int
copy_ask_points(struct cli *cli, const struct strings *filters,
		struct point_list *ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const char *text = NULL;
	int r = cli_filters(cli, filters, &text, e);

	if (r == 0)
		r = cli_ask(cli, "GET",
			    cli_path(cli, "/points",
				     &(struct params){ .filters = text }),
			    NULL, &body, e);
	return r
		       ?: model_json_read_list(&point_type, body.p, body.len,
					       &cli->arena, ret, e);
}

int
copy_start(struct cli *cli, const char *path, const char **ret_id,
	   struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	const int r = cli_ask(cli, "POST", path, NULL, &body, e);
	json_auto_t *tree = json_loads(buf_cstr(&body), 0, NULL);

	*ret_id = arena_strdup(&cli->arena, tree_str(tree, "ID"));
	return r;
}

/* Returns the result of the poll. */
static int
show_progress(struct watch *w, const char *what, uint64_t done, uint64_t total,
	      struct err *e)
{
	struct cli *cli = w->wait.cli;
	struct arena *a = &cli->arena;
	const char *line = what;

	w->wait.pause_ms =
		(unsigned)min_u64(2 * w->wait.pause_ms, PAUSE_MS_MAX);
	if (w->wait.is_late)
		return err_set(e, WAIT_FAILED,
			       "timed out after %s; the managers will "
			       "continue: see \"%s\"",
			       what, w->of->see);
	if (w->wait.now_ns - w->wait.began_ns < w->of->silent_ns)
		return WAIT_RUNNING;
	if (w->of->is_quiet || (done > 0 && !cli->out_tty &&
				w->wait.now_ns < w->shown_ns + AMOUNT_NS))
		return WAIT_RUNNING;
	if (done > 0)
		line = arena_printf(
			a, "%s: %s of %s", what, text_size(a, (int64_t)done),
			text_size(a, (int64_t)max_u64(done, total)));
	w->shown_ns = w->wait.now_ns;
	screen_show(&w->wait.screen,
		    cli_clean(a, arena_printf(a, "%s\n", line)), a);
	return WAIT_RUNNING;
}

static int
conclude(struct watch *w, const struct type *t, const void *object,
	 const char *why, struct err *e)
{
	screen_show(&w->wait.screen, "", &w->wait.cli->arena);
	if (!str_empty(why))
		return err_set(e, WAIT_FAILED, "%s: %s", w->of->failed, why);
	model_copy(t, object, &w->wait.kept, w->ret);
	return CLI_OK;
}

static int
poll_point(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	struct arena *a = &wait->cli->arena;
	const char *filter = arena_printf(a, "id=%s", w->of->id);
	struct point_list all = { 0 };
	const int r = copy_ask_points(wait->cli,
				      &(struct strings){ &filter, 1 }, &all, e);
	uint64_t done = 0, total = 0;

	if (r < 0)
		return r;
	if (all.count == 0 ||
	    (all.v->phase == POINT_DELETING && str_empty(all.v->err)))
		return err_set(
			e, WAIT_FAILED,
			"the restore point was deleted before it was complete: "
			"see \"%s\"",
			w->of->see);
	if (all.v->phase != POINT_TAKING)
		return conclude(w, &point_type, all.v,
				all.v->is_optional ? NULL : all.v->err, e);
	for (uint32_t i = 0; i < all.v->snapshots.count; i++) {
		done += all.v->snapshots.v[i].done_bytes;
		total += all.v->snapshots.v[i].size_bytes;
	}
	return show_progress(w,
			     arena_printf(a, "creating restore point %s",
					  point_name(all.v, a)),
			     done, total, e);
}

/* Returns the status of the first job that is still restoring. */
static const char *
restic_progress(struct cli *cli, const char *fill_id)
{
	json_auto_t *all = NULL;
	struct err ignored;

	(void)cli_get(cli,
		      cli_path(cli, "/backups/jobs",
			       &(struct params){ .backup_run = fill_id }),
		      &all, &ignored); /* it is only progress */
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *j = json_array_get(all, i);

		if (!str_eq(tree_str(j, "Phase"), "ended"))
			return arena_printf(&cli->arena, "%s: %s",
					    backup_word(cli, j),
					    backup_status(cli, j));
	}
	return "checking the restored data";
}

static int
poll_fill(struct wait *wait, struct err *e)
{
	static const char *const doing[] = {
		[0] = "waiting",
		[FILL_WAITING] = "taking snapshots",
		[FILL_COPYING] = "copying the snapshots",
		[FILL_STOPPING] = "stopping the tasks",
		[FILL_COMMITTING] = "stopping the tasks",
		[FILL_ARRIVING] = "putting the data in place",
		[FILL_CLEANING] = "deleting the copies",
	};
	struct watch *w = container_of(wait, struct watch, wait);
	struct cli *cli = wait->cli;
	owned(buf_fini) struct buf body = { 0 };
	struct fill f = { 0 };
	const int r = cli_ask(cli, "GET",
			      arena_printf(&cli->arena, "/fills/%s",
					   cli_escape(cli, w->of->id)),
			      NULL, &body, e)
			      ?: model_json_read(&fill_type, body.p, body.len,
						 &cli->arena, &f, e);

	if (r < 0)
		return r;
	if (f.phase == FILL_ENDED)
		return conclude(w, &fill_type, &f, f.err, e);
	if (f.is_from_backup && f.phase <= FILL_COPYING)
		return cli->out_tty || wait->now_ns >= w->shown_ns + AMOUNT_NS
			       ? show_progress(w,
					       restic_progress(cli, f.head.id),
					       0, 0, e)
			       : WAIT_RUNNING;
	if (!str_empty(f.waits))
		return show_progress(
			w, arena_printf(&cli->arena, "waiting for %s", f.waits),
			0, 0, e);
	return show_progress(w, doing[f.phase],
			     f.phase <= FILL_COPYING ? f.done_bytes : 0,
			     f.total_bytes, e);
}

static void
cancel_fill(struct cli *cli, const struct copy_wait *of)
{
	owned(buf_fini) struct buf body = { 0 };
	struct err e;

	if (cli_ask(cli, "DELETE",
		    arena_printf(&cli->arena, "/fills/%s",
				 cli_escape(cli, of->id)),
		    NULL, &body, &e) == 0)
		fputs("\nThe restore was cancelled, and nothing was changed.\n",
		      cli->err);
	else
		fprintf(cli->err,
			"\nThe restore could not be cancelled, and continues: "
			"see \"%s\"\n",
			of->see);
	(void)fflush(cli->err);
}

/* The signal ends the command once it is no longer blocked. */
static int
await_or_cancel(struct watch *w)
{
	sigset_t before;
	struct err e;
	int r;

	wait_block_signals(&before);
	r = wait_until(&w->wait, &e);
	if (r == -EINTR)
		cancel_fill(w->wait.cli, w->of);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return r < 0 ? cli_fail_err(w->wait.cli, &e) : r;
}

static int
await(struct cli *cli, const struct copy_wait *of,
      int (*poll)(struct wait *w, struct err *e), void *ret)
{
	struct watch w = { { cli, poll, of->see, .timeout_ns = of->timeout_ns,
			     .pause_ms = 50 },
			   of,
			   .ret = ret };

	return of->cancels ? await_or_cancel(&w)
			   : wait_run(&w.wait, WAIT_BY_SIGNAL);
}

int
copy_await_point(struct cli *cli, const struct copy_wait *w, struct point *ret)
{
	return await(cli, w, poll_point, ret);
}

int
copy_await_fill(struct cli *cli, const struct copy_wait *w, struct fill *ret)
{
	return await(cli, w, poll_fill, ret);
}
