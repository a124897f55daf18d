/* volume_tracker.c - "swarm volume-tracker DIR" is the node's write tracker
 * (exec/copier/tracker/tracker.h). It outlives the round that starts it, and
 * the daemon. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/copier/tracker/tracker.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/os/spawn.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"

#define LISTENER_FD 3
#define NICE (-10) /* frozen tasks wait for its answers */

static bool
find_path(const char *run, char ret[PATH_MAX])
{
	struct err ignored;

	return fs_path(ret, PATH_MAX, &ignored, "%s/tracker", run) == 0;
}

/* Senders take turns by a lock on the run directory, so only one of them starts
 * a tracker. */
static int
lock(const char *run)
{
	const int fd = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	(void)flock(fd, LOCK_EX);
	return fd;
}

/* Cleans up after a tracker that has exited or hangs. */
static int
attach(const char *path, int socket, int dir)
{
	const int r = tracker_attach(path, socket, dir);

	if (r == -ECONNREFUSED || r == -ETIMEDOUT)
		tracker_stop(path);
	return r;
}

static void
start(const char *path)
{
	const char *const argv[] = { "swarm", "volume-tracker", path, NULL };
	struct err ignored; /* the sender then finds no tracker */
	own_fd int listener = fs_mkdir_at(AT_FDCWD, path, 0700, &ignored)
				      ?: fd_listen_in(path, &ignored);

	if (listener >= 0)
		(void)spawn(argv,
			    &(struct spawn){ .fds = { -1, -1, -1 },
					     .fourth_fd = listener,
					     .program = SPAWN_SELF,
					     .detached = true,
					     .dir = "/" },
			    &ignored);
}

/* A confined sender cannot start a program. This process does that for it at
 * its first question, and reads nothing that the sender writes. */
static void
start_on_demand(const char *run, const char *path, int socket, int dir)
{
	struct pollfd asked = { socket, POLLIN, 0 };
	int turn, r;

	if (poll(&asked, 1, -1) != 1 || asked.revents != POLLIN)
		return;
	turn = lock(run);
	r = attach(path, socket, dir);
	if (r < 0 && r != -ETIMEDOUT) {
		start(path);
		r = attach(path, socket, dir);
	}
	if (r < 0)
		(void)shutdown(socket,
			       SHUT_RDWR); /* so the sender stops waiting */
	if (turn >= 0)
		close(turn);
}

/* The child keeps none of the sender's other descriptors. */
static pid_t
fork_starter(const char *run, const char *path, int socket, int dir)
{
	const pid_t pid = fork();

	if (pid != 0)
		return pid;
	if (dup2(socket, STDIN_FILENO) >= 0 && dup2(dir, STDOUT_FILENO) >= 0 &&
	    close_range(STDERR_FILENO + 1, ~0U, 0) == 0)
		start_on_demand(run, path, STDIN_FILENO, STDOUT_FILENO);
	_exit(0);
}

struct tracker_link
volume_link_tracker(const char *run, int dir, bool may_start)
{
	own_fd int ours = -1, theirs = -1, turn = -1;
	struct tracker_link link = { 0 };
	char path[PATH_MAX];
	int ends[2], r;

	if (!find_path(run, path) || (!may_start && !fs_exists(path)) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return link;
	ours = ends[0];
	theirs = ends[1];
	turn = lock(run);
	r = attach(path, theirs, dir);
	if (r == 0)
		return (struct tracker_link){ .fd = fs_take(&ours) };
	if (r == -ETIMEDOUT)
		return link; /* the next round starts another tracker */
	fs_closep(&turn);
	link.starter = may_start ? fork_starter(run, path, theirs, dir) : 0;
	link.fd = link.starter > 0 ? fs_take(&ours) : 0;
	return link;
}

void
volume_unlink_tracker(struct tracker_link link)
{
	if (link.fd > 0)
		(void)close(link.fd);
	if (link.starter > 0)
		(void)spawn_wait(link.starter);
}

void
volume_stop_tracker(const char *run)
{
	char path[PATH_MAX];

	if (find_path(run, path))
		tracker_stop(path);
}

int
child_volume_tracker(int argc, char **argv)
{
	if (argc != 2)
		return 2;
	(void)setpriority(PRIO_PROCESS, 0, NICE);
	tracker_run(&(struct tracker_config){ LISTENER_FD, .path = argv[1] });
	return 0;
}
