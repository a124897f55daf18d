/* halt.c - see halt.h. */
#include "exec/host/halt.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/host/cgroups.h"
#include "exec/os/fs.h"

#define LOCK "halt.lock"
#define TURN "halt.turn"

static const char *const names[HALT_REASON_COUNT] = {
	[HALT_USER] = "halt.user",
	[HALT_COPY] = "halt.copy",
	[HALT_LEASE] = "halt.lease",
};

static int
lock(const char *task_dir, const char *name, int how)
{
	own_fd int dir = open(task_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	own_fd int fd = openat(dir, name, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	return fd < 0 || flock(fd, how) < 0 ? -errno : fs_take(&fd);
}

int
halt_begin(const char *task_dir, enum halt_reason why, struct err *e)
{
	own_fd int dir = open(task_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	own_fd int held = lock(task_dir, LOCK, LOCK_EX);

	if (held < 0 || (mknodat(dir, names[why], S_IFREG | 0600, 0) < 0 &&
			 errno != EEXIST))
		return err_set(e, -errno, "cannot write to %s: %s", task_dir,
			       strerror(errno));
	return cgroup_freeze(task_dir, true, e);
}

int
halt_end(const char *task_dir, enum halt_reason why, struct err *e)
{
	own_fd int dir = open(task_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	own_fd int held = lock(task_dir, LOCK, LOCK_EX);

	(void)held; /* without it, no halt can begin either */
	(void)unlinkat(dir, names[why], 0);
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (faccessat(dir, names[i], F_OK, 0) == 0)
			return 0;
	return cgroup_freeze(task_dir, false, e);
}

int
halt_turn_of_command(const char *task_dir)
{
	return lock(task_dir, TURN, LOCK_SH);
}

int
halt_turn_of_copy(const char *task_dir)
{
	return lock(task_dir, TURN, LOCK_EX | LOCK_NB);
}
