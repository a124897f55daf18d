/* apparmor.c - see apparmor.h. */
#include "exec/host/apparmor.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <signal.h>

#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define KERNEL "/sys/kernel/security/apparmor"
#define ABI "/etc/apparmor.d/abi/3.0"
#define PROFILES_BYTES_MAX (4U << 20)
#define TEXT_BYTES_MAX 65536
/* With no-new-privileges, the profile is stacked on that of the runtime, as in
 * "crun//&swarm-default". The runtime alone is no peer. */
#define TASKS "{,*//&}" APPARMOR_PROFILE "{,//&*}"

/*
 * Later rules cannot allow what a "deny" rule denies, so each pattern leaves
 * out the paths that may be written: /proc/PID, kernel.shm* (belongs to the
 * task's own IPC namespace), /sys/fs/cgroup. The kernel resolves /proc/self
 * before it compares paths.
 */
static const char rules[] =
	"profile " APPARMOR_PROFILE
	" flags=(attach_disconnected,mediate_deleted) {\n"
	"  file,\n"
	"  network,\n"
	"  capability,\n"
	"  umount,\n"
	"  ptrace peer=" TASKS ",\n"
	"  signal peer=" TASKS ",\n"
	/* the supervisor, and runtimes that have their own profiles */
	"  signal (receive) peer=unconfined,\n"
	"  signal (receive) peer=runc,\n"
	"  signal (receive) peer=crun,\n"
	"\n"
	/* seccomp cannot see the arguments of socketcall(2) */
	"  deny network alg,\n"
	"  deny mount,\n"
	"  deny /proc/* w,\n"
	"  deny /proc/[^0-9s]*/** w,\n"
	"  deny /proc/s[^y]*/** w,\n"
	"  deny /proc/sys/[^k]** w,\n"
	"  deny /proc/sys/kernel/[^s]** w,\n"
	"  deny /proc/sys/kernel/s[^h]** w,\n"
	"  deny /proc/{kcore,sysrq-trigger} rwklx,\n"
	"  deny /sys/[^f]** wklx,\n"
	"  deny /sys/f[^s]** wklx,\n"
	"  deny /sys/fs/[^c]** wklx,\n"
	"  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** "
	"r,\n"
	"}\n";

/* has_abi: the parser has "abi/3.0" (version 3.0 or later). Pins the rules to
 * it: newer ones would need further "allow" rules, for example for Unix
 * sockets. */
static void
write_profile(struct buf *out, bool has_abi)
{
	if (has_abi)
		buf_puts(out, "abi <abi/3.0>,\n");
	buf_puts(out, rules);
}

/* Reads the same two files as runc and crun. */
static bool
is_on(void)
{
	struct buf text = { 0 };
	struct err e;
	bool on = fs_exists(KERNEL) &&
		  fs_read("/sys/module/apparmor/parameters/enabled", 16, &text,
			  &e) == 0 &&
		  buf_cstr(&text)[0] == 'Y';

	buf_fini(&text);
	return on;
}

/* Checks the kernel's list, since an administrator's tools may have unloaded
 * the profile: no file in /etc mentions it. */
static bool
is_loaded(void)
{
	static const char line[] = "\n" APPARMOR_PROFILE " (";
	struct buf text = { 0 };
	struct err e;
	bool loaded;

	buf_putc(&text, '\n');
	loaded = fs_read(KERNEL "/profiles", PROFILES_BYTES_MAX, &text, &e) ==
			 0 &&
		 strstr(buf_cstr(&text), line) != NULL;
	buf_fini(&text);
	return loaded;
}

static int
run_parser(const char *path, struct err *e)
{
	const char *argv[] = { "/usr/sbin/apparmor_parser", "--replace",
			       "--skip-cache", path, NULL };
	const struct spawn io = { .fds = { -1, -1, STDERR_FILENO },
				  .death_signal = SIGKILL };
	pid_t pid;
	int code;

	if (access(argv[0], X_OK) < 0)
		argv[0] = "/sbin/apparmor_parser";
	if (access(argv[0], X_OK) < 0)
		return err_set(e, -ENOENT,
			       "there is no apparmor_parser: install the "
			       "package apparmor");
	pid = spawn(argv, &io, e);
	if (pid < 0)
		return pid;
	code = spawn_wait(pid);
	return code == 0 ? 0
			 : err_set(e, -EINVAL, "%s %s ended with code %d",
				   argv[0], path, code);
}

/* fd is the file with the text that was loaded last. It is locked, so that one
 * process loads the profile and the others wait. */
static int
load(int fd, const char *path, struct err *e)
{
	struct buf now = { 0 }, before = { 0 };
	int r = fs_read_fd(fd, TEXT_BYTES_MAX, &before, e);

	write_profile(&now, fs_exists(ABI));
	if (r == 0 && (before.len != now.len ||
		       memcmp(before.p, now.p, now.len) != 0 || !is_loaded())) {
		if (ftruncate(fd, 0) < 0 ||
		    pwrite(fd, now.p, now.len, 0) != (ssize_t)now.len)
			r = err_set(e, -EIO, "cannot write %s", path);
		else
			r = run_parser(path, e);
		if (r < 0)
			(void)!ftruncate(fd, 0);
	}
	buf_fini(&now);
	buf_fini(&before);
	return r;
}

bool
apparmor_load(const char *run, struct err *e)
{
	char path[PATH_MAX];
	own_fd int fd = -1;

	e->msg[0] = '\0';
	if (!is_on() || fs_path(path, sizeof(path), e, "%s/apparmor", run) < 0)
		return false;
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || flock(fd, LOCK_EX) < 0) {
		err_set(e, -errno, "cannot open %s: %s", path, strerror(errno));
		return false;
	}
	return load(fd, path, e) == 0;
}
