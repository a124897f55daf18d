/*
 * end.c - ends the relay processes of a run directory. Each holds a shared lock
 * on its directory as long as it lives, and the kernel tells the holder's PID.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "net/relay/relay_impl.h"

#define STEP_MS 5
#define WAIT_S 10

void
relay_show_self(const char *dir)
{
	struct flock l = { .l_type = F_RDLCK };
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd >= 0) /* it stays open */
		(void)fcntl(fd, F_SETLK, &l);
}

/* Returns 0 if no process is left that this PID namespace can see. */
static pid_t
some_process(int dir_fd)
{
	struct flock l = { .l_type = F_WRLCK };

	if (fcntl(dir_fd, F_GETLK, &l) < 0 || l.l_type == F_UNLCK)
		return 0;
	return l.l_pid > 1 ? l.l_pid : 0;
}

int
relay_end(const char *run, struct err *e)
{
	const struct timespec step = { 0, STEP_MS * NS_PER_MS };
	char dir[RELAY_PATH_MAX];
	int fd, tries = WAIT_S * 1000 / STEP_MS;
	pid_t pid;

	snprintf(dir, sizeof(dir), RELAY_DIR, run);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return 0; /* no port was ever published */
	while ((pid = some_process(fd)) != 0 && tries-- > 0) {
		(void)kill(pid, SIGKILL);
		(void)nanosleep(&step, NULL);
	}
	close(fd);
	if (pid == 0)
		return 0;
	return err_set(e, -ETIMEDOUT,
		       "process %d, the relay for IPv6 clients, has not ended "
		       "%d s after SIGKILL: try again later",
		       (int)pid, WAIT_S);
}
