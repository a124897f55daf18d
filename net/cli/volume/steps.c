/* steps.c - see steps.h. */
#include "net/cli/volume/steps.h"

#include <errno.h>

#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/screen.h"
#include "net/cli/service/progress.h"
#include "net/cli/tree.h"

#define STUCK_NS (3 * NS_PER_S)	  /* a step is stuck if it stays so */
#define SILENT_NS (60 * NS_PER_S) /* for the managers to elect a leader */
#define AMOUNT_NS (5 * NS_PER_S)  /* between two amounts, without a terminal */

struct watch {
	struct cli *cli;
	const struct steps *s;
	struct screen screen;
	int64_t began_ns, heard_ns, busy_ns, shown_ns;
	int exit_code;
};

static const char *
volumes_of(const json_t *move, struct arena *a)
{
	const json_t *all = tree_get(move, "Volumes");
	const char *text = json_array_size(all) > 1 ? "volumes" : "volume";

	for (size_t i = 0; i < json_array_size(all); i++)
		text = arena_printf(
			a, "%s%s %s", text, i > 0 ? "," : "",
			str_or(json_string_value(json_array_get(all, i)), ""));
	return text;
}

/* Returns whether the line has an amount, which changes all the time. */
static bool
put_move(const json_t *move, struct arena *a, struct buf *to)
{
	const char *host = tree_str(move, "To"),
		   *phase = tree_str(move, "Phase");
	int64_t total = tree_i64(move, "Total");

	buf_printf(to, "%s: ", volumes_of(move, a));
	if (str_eq(phase, "stopping"))
		buf_printf(to, "tasks stop, and the rest goes to %s\n", host);
	else if (!str_eq(phase, "copying"))
		buf_printf(to, "arriving on %s\n", host);
	else if (str_eq(tree_str(move, "Way"), "takeover"))
		buf_printf(to, "the standby on %s takes over\n", host);
	else if (total == 0 && tree_i64(move, "Done") > 0)
		buf_printf(to, "copying to %s: %s\n", host,
			   text_size(a, tree_i64(move, "Done")));
	else if (total == 0)
		buf_printf(to, "copying to %s\n", host);
	else
		buf_printf(to, "copying to %s, round %lld: %s of %s\n", host,
			   (long long)tree_i64(move, "Round") +
				   (tree_i64(move, "Done") < total),
			   text_size(a, tree_i64(move, "Done")),
			   text_size(a, total));
	return total + tree_i64(move, "Done") > 0 && str_eq(phase, "copying");
}

/* Appends the steps in this state. Returns whether a line has an amount. */
static bool
put_steps(const json_t *progress, const char *state, struct arena *a,
	  struct buf *to)
{
	const json_t *all = tree_get(progress, "Steps");
	bool amount = false;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *step = json_array_get(all, i);

		if (!str_eq(tree_str(step, "State"), state))
			continue;
		if (tree_get(step, "Move") != NULL)
			amount |= put_move(tree_get(step, "Move"), a, to);
		else
			buf_printf(to, "%s: %s\n", tree_str(step, "Name"),
				   tree_str(step, "Text"));
	}
	return amount;
}

/* Returns whether anything is busy. */
static bool
show_busy(struct watch *w, const json_t *progress, int64_t now, struct arena *a)
{
	const json_t *move = tree_get(progress, "Move");
	const char *phase = tree_str(move, "Phase");
	owned(buf_fini) struct buf text = { 0 };
	bool amount = false;

	if (move != NULL && !str_eq(phase, "done") && !str_eq(phase, "failed"))
		amount = put_move(move, a, &text);
	amount |= put_steps(progress, "busy", a, &text);
	if (w->cli->out_tty || !amount || now >= w->shown_ns + AMOUNT_NS) {
		screen_show(&w->screen, cli_clean(a, buf_cstr(&text)), a);
		w->shown_ns = amount ? now : w->shown_ns;
	}
	return text.len > 0;
}

static int
conclude(struct watch *w, const json_t *progress, const char *stuck,
	 struct arena *a)
{
	const json_t *move = tree_get(progress, "Move");
	owned(buf_fini) struct buf text = { 0 };
	const char *why = "";

	(void)put_steps(progress, "stays", a, &text);
	if (str_eq(tree_str(move, "Phase"), "failed"))
		why = arena_printf(a,
				   "cannot move %s to %s: %s; the data is on "
				   "%s as before\n",
				   volumes_of(move, a), tree_str(move, "To"),
				   tree_str(move, "Err"),
				   tree_str(move, "From"));
	else if (move != NULL)
		buf_printf(&text, "%s: moved from %s to %s\n",
			   volumes_of(move, a), tree_str(move, "From"),
			   tree_str(move, "To"));
	else if (*stuck == '\0')
		buf_printf(&text, "%s\n", w->s->done);
	cli_put(w->cli->out, buf_cstr(&text));
	(void)fflush(w->cli->out);
	cli_put(w->cli->err, why);
	if (*stuck != '\0')
		cli_put(w->cli->err,
			arena_printf(a, "%s:\n%s", w->s->failed, stuck));
	return *why == '\0' && *stuck == '\0' ? CLI_OK : CLI_FAILED;
}

static bool
judge(struct watch *w, const json_t *progress, int64_t now, struct arena *a)
{
	owned(buf_fini) struct buf stuck = { 0 };
	bool busy = show_busy(w, progress, now, a);

	(void)put_steps(progress, "stuck", a, &stuck);
	if (busy)
		w->busy_ns = now;
	if (w->s->timeout_ns > 0 && busy &&
	    now >= w->began_ns + w->s->timeout_ns) {
		cli_put(w->cli->err, buf_cstr(&stuck));
		w->exit_code = cli_fail(w->cli,
					"%s in time; the managers continue, "
					"and \"%s\" waits again",
					cli_clean(a, w->s->failed),
					cli_clean(a, w->s->again));
		return true;
	}
	if (busy || (stuck.len > 0 && now < w->busy_ns + STUCK_NS))
		return false;
	w->exit_code = conclude(w, progress, buf_cstr(&stuck), a);
	return true;
}

static bool
poll_once(void *ctx, struct arena *a)
{
	struct watch *w = ctx;
	json_t *progress = NULL;
	struct err e;
	int r = cli_get(w->cli, w->s->path, &progress, &e);
	int64_t now = w->cli->clock_ns(w->cli);
	bool over =
		r == -ENOENT || r == -EEXIST || now >= w->heard_ns + SILENT_NS;

	if (r == 0) {
		w->heard_ns = now;
		over = judge(w, progress, now, a);
	} else if (over) {
		w->exit_code = cli_fail_err(w->cli, &e);
	}
	json_decref(progress);
	return over;
}

int
steps_wait(struct cli *cli, const struct steps *s)
{
	struct watch w = { cli, s, .screen = { .cli = cli } };

	w.began_ns = w.heard_ns = w.busy_ns = cli->clock_ns(cli);
	if (!progress_poll(poll_once, &w))
		w.exit_code =
			cli_fail(cli,
				 "Stopped waiting; the managers continue, "
				 "and \"%s\" waits again.",
				 cli_clean(&cli->arena, s->again));
	screen_fini(&w.screen);
	return w.exit_code;
}
