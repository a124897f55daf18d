/* job.c - see job.h. */
#include "net/daemon/upkeep/job.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/codec/fields.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "exec/os/spawn.h"

#define OUTPUT_MAX 300 /* the last bytes */

/* clang-format off */
#define THIS struct upkeep_job
TYPE(upkeep_job, "UpkeepJob",
	STRUCT(order, "Order", 1, 0, upkeep_order),
	STRING(dir, "Dir", 2, 0),
	STRING(run, "Run", 3, 0),
	STRING(socket, "Socket", 4, 0),
	STRING(node_id, "NodeID", 5, 0),
	STRING(installed, "Installed", 6, 0),
	STRING(file, "File", 7, 0),
	STRING(digest, "Digest", 8, 0),
	STRING(failure, "Failure", 9, 0),
	BOOL(is_allowed, "Allowed", 10, 0),
	STRING(reboot_command, "RebootCommand", 11, 0),
	STRINGS(args, "Args", 12, 0),
	BYTES(unlock_key, "UnlockKey", 13, 0));
#undef THIS
/* clang-format on */

static void
read_tail(int fd, struct buf *ret)
{
	const off_t end = lseek(fd, 0, SEEK_END);
	char text[OUTPUT_MAX];
	ssize_t len = pread(fd, text, sizeof(text),
			    end > OUTPUT_MAX ? end - OUTPUT_MAX : 0);

	while (len > 0 && text[len - 1] == '\n')
		len--;
	for (ssize_t i = 0; i < len; i++)
		buf_putc(ret, (char)(text[i] >= ' ' && text[i] <= '~' ? text[i]
								      : ' '));
}

int
upkeep_run(const char *const argv[], int limit_ms, struct buf *ret,
	   struct err *e)
{
	own_fd int out = memfd_create("output", MFD_CLOEXEC);
	const struct spawn how = { { -1, out, out },
				   .keeps_env = true,
				   .detached = true };
	const pid_t pid = spawn(argv, &how, e);
	own_fd int fd = pid > 0 ? spawn_pidfd(pid) : -1;
	bool is_late;
	int code;

	if (pid < 0)
		return pid;
	is_late = poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, limit_ms) == 0;
	if (is_late)
		(void)kill(-pid, SIGKILL); /* it may just have ended */
	code = spawn_wait(pid);
	read_tail(out, ret);
	if (is_late)
		return err_set(e, -ETIMEDOUT, "it did not finish within %d s",
			       limit_ms / 1000);
	if (code != 0)
		return err_set(e, code > 128 ? -EINTR : -EIO,
			       "exit status %d%s%s", code,
			       ret->len > 0 ? ": " : "", buf_cstr(ret));
	return 0;
}

int
upkeep_conclude(struct upkeep_work *w, enum upkeep_state state,
		const char *note)
{
	w->record.report.state = state;
	w->record.report.is_guarded = false;
	w->record.report.note = arena_strdup(w->a, note);
	return 0;
}

bool
upkeep_has_daemon(void)
{
	return poll(&(struct pollfd){ MESSAGE_FD, POLLIN, 0 }, 1, 0) <= 0;
}

static int
forget(struct upkeep_work *w)
{
	const int kind = w->job.order.kind;

	if (kind == ROLLOUT_UPGRADE) {
		upkeep_record_dismiss(w->job.dir, &w->record);
		program_forget(w);
	}
	w->record = (struct upkeep_record){ .report.kind = kind };
	(void)unlink(arena_printf(w->a, "%s/%s", w->job.dir,
				  enum_name(&rollout_kind_names, kind)));
	return 0;
}

static int
carry_out(struct upkeep_work *w, struct err *e)
{
	const struct host_facts facts = {
		.is_allowed = w->job.is_allowed,
		.has_daemon = upkeep_has_daemon(),
		.needs_reboot = boot_is_required(),
		.owns_machine = boot_owns_machine(&w->job),
		.inhibition = boot_inhibition(&w->job),
	};

	switch (maintenance_begin(&w->record, &w->job.order, &facts, w->a)) {
	case MAINTAIN_NOTHING:
		return 0;
	case MAINTAIN_STAGE:
		return program_prepare(w, e);
	case MAINTAIN_GUARD:
		return guard_start(w, e);
	case MAINTAIN_INSTALL:
		return program_install(w, e);
	case MAINTAIN_REBOOT:
		return boot_restart(w, e);
	case MAINTAIN_DISMISS:
		upkeep_record_dismiss(w->job.dir, &w->record);
		return 0;
	case MAINTAIN_FORGET:
		return forget(w);
	}
	unreachable();
}

static int
work(struct upkeep_work *w, struct err *e)
{
	int r = fs_mkdirs(w->job.dir, 0700, e);

	if (r == 0)
		r = w->lock_fd = upkeep_lock(w->job.dir, e);
	if (r < 0)
		return r;
	upkeep_record_load(w->job.dir, w->job.order.kind, w->a, &w->record);
	if (carry_out(w, e) < 0)
		(void)upkeep_conclude(w, UPKEEP_FAILED, e->msg);
	if (w->record.report.state == 0 || w->job.order.verb == UPKEEP_DISMISS)
		return 0;
	return upkeep_record_save(w->job.dir, &w->record, e);
}

int
upkeep_job_main(int argc, char **argv)
{
	owned(arena_wipe) struct arena a = { 0 };
	/* The socket hangs up before the job gets another parent. */
	struct upkeep_work w = { .a = &a, .daemon_fd = spawn_pidfd(getppid()) };
	struct err e;

	(void)argc, (void)argv;
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0,
		    0); /* it may get the unlock key */
	if (message_receive(MESSAGE_FD, &upkeep_job_type, &a, &w.job, &e) < 0)
		return 2;
	if (work(&w, &e) < 0)
		w.record.report = maintenance_failure(&w.job.order, e.msg);
	return message_send(MESSAGE_FD, &upkeep_report_type, &w.record.report) <
	       0;
}
