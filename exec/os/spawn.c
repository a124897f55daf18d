/* spawn.c - see spawn.h. */
#include "exec/os/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "exec/os/signals.h"

static const char *const clean_env[] = {
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	NULL,
};

/* Duplicates fds to higher numbers first, since they may be 0 to 2
 * themselves. */
static int
place_fds(const int fds[3])
{
	int high[3];

	for (int i = 0; i < 3; i++) {
		int fd = fds[i];

		if (fd < 0)
			fd = open("/dev/null", O_RDWR | O_CLOEXEC);
		high[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 10);
		if (high[i] < 0)
			return -1;
	}
	for (int i = 0; i < 3; i++)
		if (dup2(high[i], i) < 0)
			return -1;
	return 0;
}

static _Noreturn void
child_main(const char *const argv[], const struct child_io *io, pid_t parent)
{
	signals_reset();
	if (io->dies_along) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		if (getppid() != parent)
			_exit(127);
	}
	if (place_fds(io->fds) < 0)
		_exit(126);
	(void)execve(argv[0], (char *const *)argv, (char *const *)clean_env);
	_exit(127);
}

pid_t
child_start(const char *const argv[], const struct child_io *io, struct err *e)
{
	pid_t parent = getpid();
	pid_t pid = fork();

	if (pid == 0)
		child_main(argv, io, parent);
	if (pid < 0)
		return err_set(e, -errno, "cannot start %s: %s", argv[0],
			       strerror(errno));
	return pid;
}

int
child_code(int wait_status)
{
	if (WIFSIGNALED(wait_status))
		return 128 + WTERMSIG(wait_status);
	return WEXITSTATUS(wait_status);
}

int
child_wait(pid_t pid)
{
	int status = 0;

	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return 255;
	return child_code(status);
}
