/* steps.c - see steps.h. */
#include "net/cli/volume/steps.h"

#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define STUCK_NS (3 * NS_PER_S)	 /* a step is stuck if it stays so */
#define AMOUNT_NS (5 * NS_PER_S) /* between two amounts, without a terminal */

struct watch {
	struct wait wait;
	const struct steps *s;
	int64_t busy_ns, shown_ns;
};

static const char *
volumes_of(const json_t *move, struct arena *a)
{
	const json_t *all =
		tree_get(move, "ShownNames") ?: tree_get(move, "Volumes");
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
		buf_printf(to,
			   "stopping the tasks, and copying the remaining "
			   "changes to %s\n",
			   host);
	else if (!str_eq(phase, "copying"))
		buf_printf(to, "finishing the move to %s\n", host);
	else if (str_eq(tree_str(move, "Way"), "takeover"))
		buf_printf(to, "switching to the standby on %s\n", host);
	else if (total == 0 && tree_i64(move, "Done") > 0)
		buf_printf(to, "copying to %s: %s\n", host,
			   text_size(a, tree_i64(move, "Done")));
	else if (total == 0)
		buf_printf(to, "copying to %s\n", host);
	else
		buf_printf(to, "copying to %s, pass %lld: %s of %s\n", host,
			   (long long)tree_i64(move, "Round") +
					   (tree_i64(move, "Done") < total)
				   ?: 1,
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
	if (w->wait.cli->out_tty || !amount || now >= w->shown_ns + AMOUNT_NS) {
		screen_show(&w->wait.screen, cli_clean(a, buf_cstr(&text)), a);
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
		why = arena_printf(
			a,
			"cannot move %s to %s: %s; the data is still on %s\n",
			volumes_of(move, a), tree_str(move, "To"),
			tree_str(move, "Err"), tree_str(move, "From"));
	else if (move != NULL)
		buf_printf(&text, "%s: moved from %s to %s\n",
			   volumes_of(move, a), tree_str(move, "From"),
			   tree_str(move, "To"));
	else if (*stuck == '\0')
		buf_printf(&text, "%s\n", w->s->done);
	cli_put(w->wait.cli->out, buf_cstr(&text));
	(void)fflush(w->wait.cli->out);
	cli_put(w->wait.cli->err, why);
	if (*stuck != '\0')
		cli_put(w->wait.cli->err,
			arena_printf(a, "%s:\n%s", w->s->failed, stuck));
	return *why == '\0' && *stuck == '\0' ? CLI_OK : CLI_FAILED;
}

static int
poll_steps(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	owned(buf_fini) struct buf stuck = { 0 };
	struct arena *a = &wait->cli->arena;
	json_auto_t *progress = NULL;
	const int r = cli_get(wait->cli, w->s->path, &progress, e);
	bool busy;

	if (r < 0)
		return r;
	busy = show_busy(w, progress, wait->now_ns, a);
	(void)put_steps(progress, "stuck", a, &stuck);
	if (busy || w->busy_ns == 0)
		w->busy_ns = wait->now_ns;
	if (busy && wait->is_late)
		return cli_fail(wait->cli,
				"%s%s in time; the managers will continue, and "
				"you can wait again with \"%s\"",
				buf_cstr(&stuck), w->s->failed, w->s->again);
	if (busy || (stuck.len > 0 && !wait->is_late &&
		     wait->now_ns < w->busy_ns + STUCK_NS))
		return WAIT_RUNNING;
	return conclude(w, progress, buf_cstr(&stuck), a);
}

int
steps_wait(struct cli *cli, const struct steps *s)
{
	struct watch w = { { cli, poll_steps, s->again,
			     .timeout_ns = s->timeout_ns },
			   .s = s };

	return wait_run(&w.wait, WAIT_BY_SIGNAL);
}
