/* boot.c - reboots this host, through its init system. */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/daemon/upkeep/job.h"

#define USUAL_RUN "/run/swarm"
#define COMMAND_MS 60000

/* Several nodes may share one machine, with their own directories or mounts. */
static bool
owns_machine(const char *run)
{
	struct stat ours, inits;

	if (!str_eq(run, USUAL_RUN))
		return false;
	return fs_exists("/run/systemd/system") ||
	       (stat(run, &ours) == 0 &&
		stat("/proc/1/root" USUAL_RUN, &inits) == 0 &&
		ours.st_dev == inits.st_dev && ours.st_ino == inits.st_ino);
}

int
boot_prepare(struct upkeep_work *w, struct err *e)
{
	(void)e;
	if (w->job.order.spec.if_required && !fs_exists("/run/reboot-required"))
		return upkeep_conclude(w, UPKEEP_DONE,
				       "no reboot was required");
	if (str_empty(w->job.reboot_command) && !owns_machine(w->job.run))
		return upkeep_conclude(
			w, UPKEEP_SKIPPED,
			"it may share its machine with other nodes: see "
			"\"swarm daemon --reboot-command\"");
	return upkeep_conclude(w, UPKEEP_READY, NULL);
}

/* The record is saved first, because the command may not return. The shutdown
 * may also end the command by a signal. */
int
boot_restart(struct upkeep_work *w, struct err *e)
{
	const char *const argv[] = { str_or(w->job.reboot_command, "reboot"),
				     NULL };
	owned(buf_fini) struct buf output = { 0 };
	int r = fs_write(upkeep_boot_mark(w->job.run, w->a), "", 0, 0600, e);

	(void)upkeep_conclude(w, UPKEEP_UNDER_WAY, NULL);
	if (r == 0)
		r = upkeep_record_save(w->job.dir, &w->record, e);
	if (r == 0)
		r = upkeep_run(argv, COMMAND_MS, &output, e);
	if (r == 0 || r == -EINTR || r == -ETIMEDOUT)
		return 0;
	return err_wrap(e, r, "%s failed", argv[0]);
}
