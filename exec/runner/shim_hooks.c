/*
 * shim_hooks.c - the commands of post_start and pre_stop. They run one after
 * the other, like health checks, and their output goes to the container's log.
 * The preparation has written the process of each into a file. The stop signal
 * follows pre_stop.
 */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "exec/log/files.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"

/* The rest of the grace period is for the stop signal. */
#define PRE_STOP_PERCENT 80
/* A request with so much grace is a signal, and no stop. */
#define ONLY_SIGNAL_NS (INT64_C(365) * 86400 * NS_PER_S)
#define FAILED_GRACE_NS (10 * NS_PER_S)

/* The kernel drops a signal for which the first process has no handler, as
 * while it starts. */
static void
signal_stop(struct shim *s, int number)
{
	const bool had_handler = process_catches(s->state.pid, number);

	shim_signal(s, number);
	if (number != SIGKILL && !had_handler &&
	    !process_catches(s->state.pid, number))
		s->dropped_signal = number;
}

void
shim_hooks_repeat_signal(struct shim *s)
{
	if (s->kill_ms == 0 ||
	    !process_catches(s->state.pid, s->dropped_signal))
		return;
	shim_signal(s, s->dropped_signal);
	s->dropped_signal = 0;
}

static void
put_log(struct shim *s, const char *text, size_t len)
{
	/* As with the container's own output, errors only lose lines. */
	if (s->log != NULL && len > 0)
		(void)log_writer_put(s->log, "stderr", text, len,
				     clock_wall_ns());
	shim_attach_note(s, text, len);
}

/* A container without its setup must not be considered ready. But a failed
 * pre_stop must not keep it from stopping. */
static void
end_hooks(struct shim *s, const char *failure)
{
	const struct shim_hooks was = s->hooks;
	/* When the main process exits, the kernel kills a running hook. */
	const bool is_to_blame =
		failure != NULL && !process_is_exiting(s->state.pid);
	char line[ERR_MSG_MAX + 64];

	s->hooks = (struct shim_hooks){ 0 };
	if (is_to_blame) {
		(void)snprintf(line, sizeof(line), "%s command %u failed: %s\n",
			       was.kind, was.number, failure);
		put_log(s, line, strlen(line));
	}
	if (was.signal != 0) {
		signal_stop(s, was.signal);
	} else if (failure != NULL) {
		s->has_failed_hook = is_to_blame;
		shim_stop(s, 0, FAILED_GRACE_NS);
	} else if ((s->state.flags & SHIM_RUNS_HOOKS) != 0) {
		s->state.flags &= ~SHIM_RUNS_HOOKS;
		shim_report_state(s);
	}
}

static void
run_next(struct shim *s)
{
	struct shim_hooks *h = &s->hooks;
	const uint64_t now = clock_mono_ms();
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/%s-%u", s->dir, h->kind,
		    ++h->number) < 0 ||
	    !fs_exists(path)) {
		end_hooks(s, NULL);
		return;
	}
	if (now >= h->until_ms)
		end_hooks(s, "no time was left");
	else if (shim_probe_hook(s, path, h->until_ms, &h->pid, &e) < 0)
		end_hooks(s, e.msg);
}

static bool
has_post_start(const struct shim *s)
{
	char path[PATH_MAX];
	struct err ignored;

	return fs_path(path, sizeof(path), &ignored,
		       "%s/" HOOKS_POST_START "-1", s->dir) == 0 &&
	       fs_exists(path);
}

void
shim_hooks_post_start(struct shim *s)
{
	if (has_post_start(s))
		s->state.flags |= SHIM_RUNS_HOOKS;
	shim_report_state(s);
	if (s->stopping)
		return;
	s->hooks =
		(struct shim_hooks){ HOOKS_POST_START, .until_ms = UINT64_MAX };
	run_next(s);
}

void
shim_hooks_pre_stop(struct shim *s, int number, int64_t grace_ns)
{
	const uint64_t limit_ms =
		(uint64_t)(grace_ns / NS_PER_MS) * PRE_STOP_PERCENT / 100;

	if (grace_ns >= ONLY_SIGNAL_NS) {
		shim_signal(s, number);
		return;
	}
	if (limit_ms == 0 || s->state.phase != SHIM_RUNNING) {
		signal_stop(s, number);
		return;
	}
	if (s->hooks.signal != 0)
		return; /* they run already */
	s->hooks =
		(struct shim_hooks){ HOOKS_PRE_STOP, .signal = number,
				     .until_ms = clock_mono_ms() + limit_ms };
	run_next(s);
}

void
shim_hooks_exited(struct shim *s, const struct shim_probe *p, int code)
{
	char why[32];

	put_log(s, p->output, p->len);
	if (p->len > 0 && p->output[p->len - 1] != '\n')
		put_log(s, "\n", 1);
	if (p->pid != s->hooks.pid || s->init_pidfd < 0)
		return;
	(void)snprintf(why, sizeof(why), "exit status %d", code);
	if (code == 0)
		run_next(s);
	else
		end_hooks(s, p->timed_out ? "it took too long" : why);
}
