/* attach_barrier.c - see attach_barrier.h. */
#include "exec/runner/attach_barrier.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/file.h>

#include "exec/os/fs.h"

#define WAIT_MS 10000
#define TRY_MS 10

static int
open_files(const char *root, const char *task_id)
{
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/containers/%s", root, task_id) <
	    0)
		return -1;
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int
attach_barrier_enter(const char *root, const char *task_id)
{
	own_fd int fd = open_files(root, task_id);

	return fd >= 0 && flock(fd, LOCK_SH) == 0 ? fs_take(&fd) : -1;
}

void
attach_barrier_wait(const char *root, const char *task_id)
{
	own_fd int fd = open_files(root, task_id);

	for (int ms = 0; fd >= 0 && ms < WAIT_MS; ms += TRY_MS) {
		if (flock(fd, LOCK_EX | LOCK_NB) == 0)
			return;
		(void)poll(NULL, 0, TRY_MS);
	}
}
