/* spawn.c - see spawn.h. */
#include "exec/os/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <sys/auxv.h>
#include <sys/mman.h>

#include "exec/os/fs.h"
#include "exec/os/signals.h"
#include "core/base/str.h"

#define FDS 4
#define STATUS_MAX (1 << 20) /* bytes of /proc/PID/status */

#define CLEAN_PATH                                                             \
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Returns the variable with this process's time zone, or NULL. */
static const char *
time_zone(void)
{
	for (char **v = environ; v != NULL && *v != NULL; v++)
		if (str_starts(*v, "TZ="))
			return *v;
	return NULL;
}

/* Duplicates them to higher numbers first, since they may be 0 to 3
 * themselves. */
static int
place_fds(const struct spawn *how)
{
	int count = how->fourth_fd > 0 ? FDS : FDS - 1, high[FDS];

	for (int i = 0; i < count; i++) {
		int fd = i < FDS - 1 ? how->fds[i] : how->fourth_fd;

		if (fd < 0)
			fd = open("/dev/null", O_RDWR | O_CLOEXEC);
		high[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, FDS);
		if (high[i] < 0)
			return -1;
	}
	for (int i = 0; i < count; i++)
		if (dup2(high[i], i) < 0)
			return -1;
	if (how->detached) /* kernels before 5.9 keep them */
		(void)syscall(SYS_close_range, count, ~0U, 0);
	return 0;
}

/* Runs in the parent's memory: it only makes system calls. */
static _Noreturn void
become(const char *const argv[], const struct spawn *how, pid_t parent,
       volatile int *ret_errno)
{
	static const struct sigaction ignore = { .sa_handler = SIG_IGN };
	const char *const clean_env[] = { CLEAN_PATH, time_zone(), NULL };

	signals_reset();
	if (how->ignores_keys) {
		(void)sigaction(SIGINT, &ignore, NULL);
		(void)sigaction(SIGQUIT, &ignore, NULL);
	}
	if (how->death_signal != 0 &&
	    (prctl(PR_SET_PDEATHSIG, how->death_signal) < 0 ||
	     getppid() != parent))
		_exit(127);
	if ((!how->detached || setsid() > 0) && place_fds(how) == 0 &&
	    (how->dir == NULL || chdir(how->dir) == 0) &&
	    (how->files == NULL || setrlimit(RLIMIT_NOFILE, how->files) == 0))
		(void)execvpe(how->program != NULL ? how->program : argv[0],
			      (char *const *)argv,
			      how->keeps_env ? environ
					     : (char *const *)clean_env);
	*ret_errno = errno;
	_exit(127);
}

/* fork(2) would copy the daemon's page tables for each container, and
 * posix_spawn(3) has no signal for the parent's death. */
static __attribute__((noinline)) pid_t
start(const char *const argv[], const struct spawn *how,
      volatile int *ret_errno)
{
	pid_t parent = getpid();
	pid_t pid = vfork(); // NOLINT(*vfork)

	if (pid == 0)
		become(argv, how, parent, ret_errno); // NOLINT(*Vfork)
	if (pid < 0)
		*ret_errno = errno;
	return pid;
}

pid_t
spawn(const char *const argv[], const struct spawn *how, struct err *e)
{
	volatile int code = 0;
	sigset_t all, old;
	pid_t pid;

	/* No handler of this process may run in the child. */
	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &old);
	pid = start(argv, how, &code);
	(void)pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (code == 0)
		return pid;
	if (pid > 0)
		(void)spawn_wait(pid);
	return err_set(e, -code, "cannot start %s: %s", argv[0],
		       strerror(code));
}

int
spawn_replace(const char *path, const char *const argv[], struct err *e)
{
	(void)execvp(path, (char *const *)argv);
	return err_set(e, -errno, "cannot execute %s: %s", path,
		       strerror(errno));
}

void
spawn_name_self(void)
{
	if (str_eq((const char *)getauxval(AT_EXECFN), SPAWN_SELF))
		(void)prctl(PR_SET_NAME, "swarm");
}

const char *
spawn_static_self(const char *self)
{
	return str_or(getenv("SWARM_WHOAMI"), self);
}

int
spawn_code(int wait_status)
{
	if (WIFSIGNALED(wait_status))
		return 128 + WTERMSIG(wait_status);
	return WEXITSTATUS(wait_status);
}

int
spawn_wait(pid_t pid)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return 255;
	return spawn_code(status);
}

int
spawn_call(int (*fn)(void *ctx, struct err *e), void *ctx, struct err *e)
{
	struct outcome {
		int code;
		struct err e;
	} *said = mmap(NULL, sizeof(*said), PROT_READ | PROT_WRITE,
		       MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	const pid_t pid = said == MAP_FAILED ? -1 : fork();
	int r;

	if (pid == 0) {
		said->code = fn(ctx, &said->e);
		_exit(0);
	}
	if (pid < 0)
		r = err_set(e, -errno, "cannot start a process: %s",
			    strerror(errno));
	else if (spawn_wait(pid) != 0)
		r = err_set(e, -EIO, "its process was killed");
	else if ((r = said->code) < 0)
		r = err_set(e, r, "%.*s", ERR_MSG_MAX - 1, said->e.msg);
	if (said != MAP_FAILED)
		(void)munmap(said, sizeof(*said));
	return r;
}

int
spawn_pidfd(pid_t pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

static bool
is_killed(pid_t pid)
{
	static const char pending[] = "\nShdPnd:";
	owned(buf_fini) struct buf status = { 0 };
	const char *line;
	struct err ignored;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	if (fs_read(path, STATUS_MAX, &status, &ignored) < 0)
		return false;
	line = strstr(buf_cstr(&status), pending);
	return line && (strtoull(line + strlen(pending), NULL, 16) &
			1U << (SIGKILL - 1));
}

void
spawn_wait_if_killed(pid_t pid, int limit_ms)
{
	own_fd int fd = spawn_pidfd(pid);
	struct pollfd end = { .fd = fd, .events = POLLIN };

	if (fd >= 0 && is_killed(pid))
		(void)poll(&end, 1, limit_ms);
}
