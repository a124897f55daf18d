/*
 * guard.c - a process of the former program that watches a daemon on trial. If
 * the daemon exits, or is not installed in time, the guard records that, kills
 * it, and sees to it that the former program runs again. With autolock, it
 * unlocks either daemon. It stays for WATCH_MS after the trial: a release that
 * crashes later would take down all managers, and a rollback needs them.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/model/token.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/os/message.h"
#include "exec/os/spawn.h"
#include "net/daemon/upkeep/job.h"
#include "net/http/client.h"

#define TRIALS_MAX 3 /* the program may be what takes the host down */
#define LOOK_MS 50
#define WATCH_MS 600000
#define WATCH_LOOK_MS 1000
#define SUPERVISOR_MS 2000 /* for an unknown one to restart the daemon */
#define RETURN_MS 60000

static bool
has_ended(int pidfd, int wait_ms)
{
	return poll(&(struct pollfd){ pidfd, POLLIN, 0 }, 1, wait_ms) > 0;
}

static bool
call_daemon(const struct upkeep_work *w)
{
	const bool unlocks = w->job.unlock_key.len == UNLOCK_KEY_BYTES;
	struct buf body = { 0 }, answer = { 0 };
	char key[UNLOCK_KEY_LEN + 1];
	struct http_client *c;
	struct err e;

	if (http_client_new(arena_printf(w->a, "unix://%s", w->job.socket),
			    NULL, &c, &e) < 0)
		return false;
	if (!unlocks)
		return http_ask(c, "GET", "/_ping", NULL, 0, &answer, &e) > 0;
	unlock_key_write(w->job.unlock_key.p, key);
	buf_printf(&body, "{\"UnlockKey\":\"%s\"}", key);
	return http_ask(c, "POST", "/swarm/unlock", body.p, body.len, &answer,
			&e) > 0;
}

/* Unlocks the daemon if necessary. A child does it, as the daemon may hang. */
static bool
daemon_answers(const struct upkeep_work *w)
{
	const pid_t pid = fork();

	if (pid == 0) {
		(void)alarm(1);
		_exit(!call_daemon(w));
	}
	return pid > 0 && spawn_wait(pid) == 0;
}

static bool
await_daemon(const struct upkeep_work *w, uint64_t limit_ms)
{
	const uint64_t end_ms = clock_mono_ms() + limit_ms;

	while (!daemon_answers(w)) {
		if (clock_mono_ms() >= end_ms)
			return false;
		(void)poll(NULL, 0, LOOK_MS);
	}
	return true;
}

/* A daemon that "swarm init" has started has no supervisor. */
static void
bring_back(const struct upkeep_work *w)
{
	const struct strings *args = &w->job.args;
	const struct spawn how = { { -1, STDERR_FILENO, STDERR_FILENO },
				   .keeps_env = true,
				   .detached = true };
	const bool is_supervised =
		getenv("NOTIFY_SOCKET") != NULL || getenv("RC_SVCNAME") != NULL;
	struct err e;

	if (!is_supervised && !await_daemon(w, SUPERVISOR_MS) &&
	    spawn(arena_extend(w->a, args->v, args->count, sizeof(*args->v)),
		  &how, &e) < 0)
		log_print(LOG_ERROR, "upgrade: %s", e.msg);
	(void)await_daemon(w, RETURN_MS);
}

enum verdict {
	VERDICT_ON_TRIAL = 1,
	VERDICT_INSTALLED,
	VERDICT_OVER,
	VERDICT_FAILED
};

static void
go_back(const struct upkeep_work *w, struct upkeep_record *now, const char *why)
{
	const bool is_installed = now->report.state == UPKEEP_DONE;
	struct err e;
	int r = is_installed ? program_put_back(w, &e) : 0;

	now->report.state = UPKEEP_FAILED;
	now->report.note = arena_printf(
		w->a, "%s; %s", why,
		r < 0 ? e.msg : "the host went back to its former program");
	log_print(LOG_ERROR, "upgrade: %s", now->report.note);
	r = upkeep_record_save(w->job.dir, now, &e);
	/* Until here, a daemon that starts waits for this verdict. */
	upkeep_record_dismiss(w->job.dir, now);
	if (r < 0 || (is_installed && program_put_back_package(w, &e) < 0))
		log_print(LOG_ERROR, "upgrade: %s", e.msg);
}

/* An installation holds the lock, so it is never interrupted. */
static enum verdict
judge(const struct upkeep_work *w, int daemon, uint64_t end_ms)
{
	owned(arena_fini) struct arena a = { 0 };
	struct upkeep_record now;
	struct err e;
	own_lock int lock = upkeep_lock(w->job.dir, &e);
	const char *why;

	upkeep_record_load(w->job.dir, ROLLOUT_UPGRADE, &a, &now);
	if (now.trial != w->record.trial)
		return VERDICT_OVER;
	if (now.report.state == UPKEEP_FAILED)
		why = now.report.note;
	else if (has_ended(daemon, 0))
		why = "the new daemon exited (see the host's log)";
	else if (now.report.state == UPKEEP_DONE)
		return clock_mono_ms() < end_ms + WATCH_MS ? VERDICT_INSTALLED
							   : VERDICT_OVER;
	else if (clock_mono_ms() >= end_ms)
		why = arena_printf(
			&a,
			"the new daemon was not back in the cluster within "
			"%lld s",
			(long long)(w->job.order.spec.timeout_ns / NS_PER_S));
	else
		return VERDICT_ON_TRIAL;
	go_back(w, &now, why);
	(void)syscall(SYS_pidfd_send_signal, daemon, SIGKILL, NULL, 0);
	return VERDICT_FAILED;
}

static _Noreturn void
guard(const struct upkeep_work *w, int daemon)
{
	const uint64_t end_ms =
		clock_mono_ms() +
		(uint64_t)(w->job.order.spec.timeout_ns / NS_PER_MS);
	enum verdict v;

	/* The daemon waits for the end of the job's socket. */
	(void)dup2(STDOUT_FILENO, MESSAGE_FD);
	(void)close(w->lock_fd);
	while ((v = judge(w, daemon, end_ms)) < VERDICT_OVER)
		if (v == VERDICT_INSTALLED)
			(void)has_ended(daemon, WATCH_LOOK_MS);
		else if (!has_ended(daemon, LOOK_MS) &&
			 w->job.unlock_key.len > 0)
			(void)daemon_answers(w);
	if (v == VERDICT_FAILED && has_ended(daemon, RETURN_MS))
		bring_back(w);
	_exit(0);
}

/* The socket hangs up before the job gets another parent. */
int
guard_start(struct upkeep_work *w, struct err *e)
{
	own_fd int daemon = spawn_pidfd(getppid());
	pid_t pid;
	int r;

	if (has_ended(MESSAGE_FD, 0))
		return upkeep_conclude(w, UPKEEP_READY, NULL);
	if (w->record.trial_count++ >= TRIALS_MAX)
		return err_set(
			e, -EIO,
			"the trial of the new program was interrupted %d times",
			TRIALS_MAX);
	r = upkeep_record_guard(w->job.dir, &w->record, e);
	if (r < 0)
		return r;
	pid = daemon < 0 ? -1 : fork();
	if (pid < 0)
		return err_set(e, -errno, "cannot start the guard: %s",
			       strerror(errno));
	if (pid == 0)
		guard(w, daemon);
	return upkeep_conclude(w, UPKEEP_UNDER_WAY, NULL);
}
