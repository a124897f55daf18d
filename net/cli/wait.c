/* wait.c - see wait.h. */
#include "net/cli/wait.h"

#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"

#define PAUSE_MS 100
#define READ_BYTES_PER_MS 300 /* about one task in 5 ms */
#define DOUBLED_AT_MS 1500    /* long pauses grow faster than the answer */
#define LATE_PART 4
#define RETRY_MS_MAX 2500
#define ANSWER_MS 20000		  /* longer than a manager waits for a leader */
#define SILENCE_NS (5 * NS_PER_S) /* before a missing daemon is mentioned */
#define TIMEOUT_NS (60 * NS_PER_S)

/* Returns whether a poll has learnt nothing. A refusal (400, 404, 409) is an
 * answer. */
static bool
is_unanswered(int r)
{
	return r < 0 && r != WAIT_RUNNING && r != WAIT_FAILED && r != -EINVAL &&
	       r != -ENOENT && r != -EEXIST;
}

/* Ten times the tasks take ten times as long, so polls at a fixed rate would
 * cost a hundred times as much. The pause may grow with the answer instead. */
static int
poll_once(struct wait *w, uint64_t *ret_pause_ms, struct err *e)
{
	struct cli *cli = w->cli;
	uint64_t ms;
	int r;

	w->kept = cli->arena;
	arena_init(&cli->arena);
	cli->silence_ms = ANSWER_MS;
	r = w->poll(w, e);
	cli->silence_ms = 0;
	ms = cli->arena.total_bytes / READ_BYTES_PER_MS;
	*ret_pause_ms = ms + ms * ms / DOUBLED_AT_MS;
	arena_fini(&cli->arena);
	cli->arena = w->kept;
	(void)fflush(cli->out); /* the work does not depend on a reader */
	return r;
}

/* A pause stays a small part of the time that was slept before, and is added to
 * that. Returns false if a signal is pending. */
static bool
rest(const struct wait *w, uint64_t wanted_ms, uint64_t *slept_ms)
{
	const uint64_t ms = max_u64(w->pause_ms ?: PAUSE_MS,
				    min_u64(wanted_ms, *slept_ms / LATE_PART));
	sigset_t pending;

	(void)poll(NULL, 0, (int)ms);
	*slept_ms += ms;
	sigemptyset(&pending);
	return sigpending(&pending) < 0 || sigisemptyset(&pending);
}

struct outage {
	int64_t length_ns;
	uint64_t slept_ms;
	bool is_mentioned;
};

/* Returns false if the daemon has been away for too long. */
static bool
tolerate_outage(struct wait *w, struct outage *o, const struct err *e)
{
	if (o->length_ns >= (w->max_outage_ns ?: TIMEOUT_NS))
		return false;
	if (o->length_ns >= SILENCE_NS && !o->is_mentioned && w->see != NULL) {
		(void)cli_fail(w->cli, "Waiting for a manager: %s",
			       str_or(w->absence, e->msg));
		w->screen.lines = 0;
		o->is_mentioned = true;
	}
	return true;
}

static int
poll_all(struct wait *w, struct err *e)
{
	struct outage o = { 0 };
	uint64_t slept_ms = 0, ms;

	for (int64_t last_ns = w->began_ns;;) {
		const int r = poll_once(w, &ms, e);
		const bool is_away = is_unanswered(r);
		int64_t passed_ns;

		if (w->is_late ||
		    (is_away ? !tolerate_outage(w, &o, e) : r != WAIT_RUNNING))
			return r;
		if (is_away ? !rest(w, RETRY_MS_MAX, &o.slept_ms)
			    : !rest(w, ms, &slept_ms))
			return err_set(e, -EINTR, "interrupted");
		passed_ns = w->cli->clock_ns(w->cli) - last_ns;
		last_ns += passed_ns;
		w->is_late = w->timeout_ns != 0 &&
			     last_ns - w->began_ns >= w->timeout_ns;
		if (is_away) {
			o.length_ns += passed_ns;
		} else {
			w->now_ns += passed_ns;
			o = (struct outage){ 0 };
		}
	}
}

int
wait_until(struct wait *w, struct err *e)
{
	int r;

	w->screen.cli = w->cli;
	w->began_ns = w->now_ns = w->cli->clock_ns(w->cli);
	r = poll_all(w, e);
	screen_fini(&w->screen);
	return r;
}

static struct {
	const char *text;
	int status;
} interrupt;

/* The handler exits directly, because a request may block. */
static void
on_interrupt(int number)
{
	(void)!write(STDERR_FILENO, interrupt.text, strlen(interrupt.text));
	if (interrupt.status == WAIT_BY_SIGNAL)
		(void)raise(number); /* it returns in process 1 */
	_exit(interrupt.status < 0 ? CLI_INTERRUPTED : interrupt.status);
}

int
wait_run(struct wait *w, int interrupt_status)
{
	const struct sigaction take = { .sa_handler = on_interrupt,
					.sa_flags = SA_RESETHAND | SA_NODEFER };
	struct cli *cli = w->cli;
	struct sigaction was;
	struct err e;
	int r;

	interrupt.status = interrupt_status;
	interrupt.text =
		arena_printf(&cli->arena,
			     "Stopped waiting, so the outcome is not known. "
			     "The managers will continue; see: %s\n",
			     cli_clean(&cli->arena, w->see));
	(void)fflush(cli->out);
	(void)sigaction(SIGINT, &take, &was);
	r = wait_until(w, &e);
	(void)sigaction(SIGINT, &was, NULL);
	if (r >= 0)
		return r;
	if (r != WAIT_RUNNING)
		(void)cli_fail_err(cli, &e);
	if (r == WAIT_RUNNING || is_unanswered(r))
		fputs(interrupt.text, cli->err);
	return CLI_FAILED;
}

void
wait_block_signals(sigset_t *ret_before)
{
	sigset_t ends;

	sigemptyset(&ends);
	sigaddset(&ends, SIGINT);
	sigaddset(&ends, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &ends, ret_before);
}
