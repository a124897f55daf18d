/* child.c - starts processes that work on images; see child.h. */
#include "exec/os/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/os/fs.h"

#define PIPE_BYTES (1 << 20)

static int
make_pipe(int ret[2], struct err *e)
{
	if (pipe2(ret, O_CLOEXEC) < 0)
		return err_set(e, -errno, "cannot make a pipe: %s",
			       strerror(errno));
	/* Above the user's limit the pipe keeps its size: slower, but it
	 * works. */
	(void)fcntl(ret[1], F_SETPIPE_SZ, PIPE_BYTES);
	return 0;
}

/* fds become the child's stdin and stdout; exec closes all other
 * descriptors. */
static int
spawn(const char *self, const char *const argv[], const int fds[2],
      pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t set;
	int r;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fds[0], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, fds[1], STDOUT_FILENO);
	posix_spawnattr_init(&attr);
	sigfillset(&set);
	posix_spawnattr_setsigdefault(&attr, &set);
	sigemptyset(&set);
	posix_spawnattr_setsigmask(&attr, &set);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGDEF |
						POSIX_SPAWN_SETSIGMASK);
	r = posix_spawn(ret_pid, self, &actions, &attr, (char *const *)argv,
			environ);
	posix_spawnattr_destroy(&attr);
	posix_spawn_file_actions_destroy(&actions);
	return -r;
}

int
image_child_start(const char *self, const char *const argv[],
		  struct image_child *ret, struct err *e)
{
	int in[2] = { -1, -1 }, out[2] = { -1, -1 };
	int r = make_pipe(in, e);

	if (r == 0)
		r = make_pipe(out, e);
	if (r == 0) {
		r = spawn(self, argv, (int[]){ in[0], out[1] }, &ret->pid);
		if (r < 0)
			err_set(e, r, "cannot start %s %s: %s", self, argv[1],
				strerror(-r));
	}
	fs_closep(&in[0]);
	fs_closep(&out[1]);
	if (r < 0) {
		fs_closep(&in[1]);
		fs_closep(&out[0]);
		return r;
	}
	check(fcntl(in[1], F_SETFL, O_NONBLOCK) == 0);
	check(fcntl(out[0], F_SETFL, O_NONBLOCK) == 0);
	ret->in_fd = in[1];
	ret->out_fd = out[0];
	return 0;
}
