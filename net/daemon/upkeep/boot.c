/* boot.c - reboots this host, through its init system. */
#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/daemon/upkeep/job.h"

#define USUAL_RUN "/run/swarm"
#define COMMAND_MS 60000
#define QUERY_MS 10000

/* Several nodes may share one machine, with their own directories or mounts. */
bool
boot_owns_machine(const struct upkeep_job *job)
{
	struct stat ours, inits;

	if (!str_empty(job->reboot_command))
		return true;
	if (!str_eq(job->run, USUAL_RUN))
		return false;
	return fs_exists("/run/systemd/system") ||
	       (stat(USUAL_RUN, &ours) == 0 &&
		stat("/proc/1/root" USUAL_RUN, &inits) == 0 &&
		ours.st_dev == inits.st_dev && ours.st_ino == inits.st_ino);
}

/*
 * Only since systemd 257 does a lock block root, too. That release also added
 * the first of these properties, so the query fails with earlier ones. Each
 * answer is a list such as: s "shutdown:sleep"
 */
enum inhibition
boot_inhibition(const struct upkeep_job *job)
{
	const char *const argv[] = { "busctl",
				     "get-property",
				     "org.freedesktop.login1",
				     "/org/freedesktop/login1",
				     "org.freedesktop.login1.Manager",
				     "BlockWeakInhibited",
				     "BlockInhibited",
				     NULL };
	owned(buf_fini) struct buf output = { 0 };
	struct err ignored;
	const char *blocked;

	if (job->order.kind != ROLLOUT_REBOOT ||
	    !str_empty(job->reboot_command) || !boot_owns_machine(job) ||
	    upkeep_run(argv, QUERY_MS, &output, &ignored) < 0)
		return 0;
	blocked = strrchr(buf_cstr(&output), ' ');
	return blocked != NULL && strstr(blocked, "shutdown") != NULL
		       ? INHIBITION_HELD
		       : INHIBITION_NONE;
}

/* A newer kernel that was already there at the boot has been passed over by the
 * boot loader, and another reboot would not change that. */
bool
boot_has_new_kernel(const char *dir, const char *release, int64_t booted_ns)
{
	DIR *d = opendir(dir);
	const struct dirent *x;
	bool found = false;
	struct stat st;

	while (d != NULL && !found && (x = readdir(d)) != NULL)
		found = (str_starts(x->d_name, "vmlinuz-") ||
			 str_starts(x->d_name, "Image-")) &&
			strverscmp(strchr(x->d_name, '-') + 1, release) >= 0 &&
			fstatat(dirfd(d), x->d_name, &st, 0) == 0 &&
			st.st_ctim.tv_sec > booted_ns / NS_PER_S;
	if (d != NULL)
		closedir(d);
	return found;
}

/* Only Ubuntu, and Debian with unattended-upgrades, create that file. */
bool
boot_is_required(void)
{
	struct utsname host;
	struct sysinfo system;

	return fs_exists("/run/reboot-required") ||
	       (uname(&host) == 0 && sysinfo(&system) == 0 &&
		boot_has_new_kernel("/boot", host.release,
				    clock_wall_ns() -
					    system.uptime * NS_PER_S));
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

	if (r == 0)
		r = upkeep_record_save(w->job.dir, &w->record, e);
	if (r == 0)
		r = upkeep_run(argv, COMMAND_MS, &output, e);
	if (r == 0 || r == -EINTR || r == -ETIMEDOUT)
		return 0;
	return err_wrap(e, r, "%s failed", argv[0]);
}
