/*
 * guard.c - a watchdog process that runs the previous binary and monitors a
 * daemon on trial. If the daemon exits, hangs, or is not installed in time, the
 * guard records that, kills it, and makes sure that the previous binary runs
 * again. With autolock, it unlocks either daemon.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/token.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/os/message.h"
#include "exec/os/spawn.h"
#include "net/daemon/upkeep/job.h"
#include "net/http/client.h"

#define LOOK_MS 50
#define WATCH_LOOK_MS 1000
#define ANSWER_S 1
#define PATIENT_S 4	   /* for an answer after the trial */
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
answers_within(const struct upkeep_work *w, unsigned seconds)
{
	const pid_t pid = fork();

	if (pid == 0) {
		(void)alarm(seconds);
		_exit(!call_daemon(w));
	}
	return pid > 0 && spawn_wait(pid) == 0;
}

static bool
await_daemon(const struct upkeep_work *w, uint64_t limit_ms)
{
	const uint64_t end_ms = clock_mono_ms() + limit_ms;

	while (!answers_within(w, ANSWER_S)) {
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

static void
go_back(const struct upkeep_work *w, struct upkeep_record *now,
	enum trial_verdict v)
{
	const bool is_installed = v == TRIAL_REVOKED;
	struct err e;
	int r = is_installed ? program_put_back(w, &e) : 0;

	now->report.note = arena_printf(
		w->a, "%s; %s", now->report.note,
		r < 0 ? e.msg : "the host rolled back to its previous binary");
	log_print(LOG_ERROR, "upgrade: %s", now->report.note);
	r = upkeep_record_save(w->job.dir, now, &e);
	/* Until here, a daemon that starts waits for this verdict. */
	upkeep_record_dismiss(w->job.dir, now);
	if (r < 0 || (is_installed && program_put_back_package(w, &e) < 0))
		log_print(LOG_ERROR, "upgrade: %s", e.msg);
}

/* ---- after the trial ----------------------------------------------------- */

/* The kernel's state of the thread that runs the daemon's loop. */
struct thread {
	uint64_t starved_ms; /* 0 without CONFIG_SCHED_INFO */
	bool is_blocked;
};

static struct thread
read_thread(pid_t pid)
{
	owned(buf_fini) struct buf stat = { 0 }, times = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct thread t = { 0 };
	const char *at;
	struct err e;

	if (fs_read(arena_printf(&a, "/proc/%d/stat", pid), FS_FILE_MAX, &stat,
		    &e) == 0 &&
	    (at = strrchr(buf_cstr(&stat), ')')) != NULL)
		t.is_blocked = str_starts(at, ") D");
	if (fs_read(arena_printf(&a, "/proc/%d/schedstat", pid), FS_FILE_MAX,
		    &times, &e) == 0 &&
	    (at = strchr(buf_cstr(&times), ' ')) != NULL)
		t.starved_ms = strtoull(at, NULL, 10) / NS_PER_MS;
	return t;
}

/* If the daemon exits, the poll ends immediately. */
static struct trial_look
look_at(const struct upkeep_work *w, int daemon, pid_t pid)
{
	const struct upkeep_work plain = { .job.socket = w->job.socket,
					   .a = w->a }; /* it does not unlock */
	const struct thread before = read_thread(pid);
	const uint64_t began_ms = clock_mono_ms();
	struct trial_look l = { answers_within(&plain, PATIENT_S),
				.planned_ms = PATIENT_S * 1000 };
	const uint64_t asked_ms = clock_mono_ms() - began_ms;
	struct thread after;

	(void)has_ended(daemon, l.was_answered ? WATCH_LOOK_MS
					       : (int)(l.planned_ms -
						       min_u64(asked_ms,
							       l.planned_ms)));
	after = read_thread(pid);
	l.took_ms = clock_mono_ms() - began_ms;
	l.starved_ms =
		after.starved_ms - min_u64(before.starved_ms, after.starved_ms);
	l.is_blocked = before.is_blocked || after.is_blocked;
	return l;
}

/* ---- the verdict --------------------------------------------------------- */

/* An installation holds the lock, so it is never interrupted. */
static enum trial_verdict
judge(const struct upkeep_work *w, int daemon, uint64_t began_ms,
      uint64_t silent_ms)
{
	owned(arena_fini) struct arena a = { 0 };
	struct upkeep_record now;
	struct err e;
	own_lock int lock = upkeep_lock(w->job.dir, &e);
	const struct trial t = { w->record.trial,
				 w->job.order.spec.timeout_ns / NS_PER_MS,
				 clock_mono_ms() - began_ms,
				 has_ended(daemon, 0), silent_ms };
	enum trial_verdict v;

	upkeep_record_load(w->job.dir, ROLLOUT_UPGRADE, &a, &now);
	v = maintenance_judge(&t, &now, &a);
	if (v <= TRIAL_OVER)
		return v;
	go_back(w, &now, v);
	(void)syscall(SYS_pidfd_send_signal, daemon, SIGKILL, NULL, 0);
	return v;
}

static _Noreturn void
guard(const struct upkeep_work *w, int daemon, pid_t pid)
{
	const uint64_t began_ms = clock_mono_ms();
	uint64_t silent_ms = 0;
	enum trial_verdict v;

	/* The daemon waits for the end of the job's socket. */
	(void)dup2(STDOUT_FILENO, MESSAGE_FD);
	(void)close(w->lock_fd);
	while ((v = judge(w, daemon, began_ms, silent_ms)) < TRIAL_OVER)
		if (v == TRIAL_PASSED) {
			const struct trial_look l = look_at(w, daemon, pid);

			silent_ms = maintenance_silence(silent_ms, &l);
		} else if (!has_ended(daemon, LOOK_MS) &&
			   w->job.unlock_key.len > 0) {
			(void)answers_within(w, ANSWER_S);
		}
	if (v != TRIAL_OVER && has_ended(daemon, RETURN_MS))
		bring_back(w);
	_exit(0);
}

int
guard_start(struct upkeep_work *w, struct err *e)
{
	const int r = upkeep_record_guard(w->job.dir, &w->record, e);
	const pid_t daemon = getppid();
	pid_t pid;

	if (r < 0)
		return r;
	if (w->daemon_fd < 0)
		return err_set(e, -EIO, "cannot watch the daemon's process");
	pid = fork();
	if (pid < 0)
		return err_set(e, -errno, "cannot start the guard: %s",
			       strerror(errno));
	if (pid == 0)
		guard(w, w->daemon_fd, daemon);
	return 0;
}
