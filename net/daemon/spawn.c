/* spawn.c - starts this program again, for work that needs a process of
 * its own, and waits for its end. */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/mem.h"

struct spawned {
	struct list link;
	struct daemon *d;
	ev_io exit; /* of its pidfd */
};

static void
spawned_free(struct spawned *s)
{
	ev_io_stop(s->d->loop, &s->exit);
	(void)close(s->exit.fd);
	list_remove(&s->link);
	mem_free(s);
}

static void
on_exit_of_child(struct ev_loop *loop, ev_io *w, int revents)
{
	struct spawned *s = container_of(w, struct spawned, exit);
	siginfo_t info;

	(void)loop, (void)revents;
	(void)waitid(P_PIDFD, (id_t)w->fd, &info, WEXITED);
	spawned_free(s);
}

static void
watch(struct daemon *d, pid_t pid)
{
	int fd = (int)syscall(SYS_pidfd_open, pid, 0);
	struct spawned *s;

	if (fd < 0)
		return; /* it stays a zombie until the daemon ends */
	s = mem_new(sizeof(*s));
	s->d = d;
	list_append(&d->spawned, &s->link);
	ev_io_init(&s->exit, on_exit_of_child, fd, EV_READ);
	ev_io_start(d->loop, &s->exit);
}

static void
place(posix_spawn_file_actions_t *actions, const int *fds, int count)
{
	for (int i = 0; i < count; i++)
		if (fds[i] >= 0)
			posix_spawn_file_actions_adddup2(actions, fds[i], i);
		else if (i != STDERR_FILENO)
			posix_spawn_file_actions_addopen(
				actions, i, "/dev/null", O_RDWR, 0);
}

int
spawn_self(struct daemon *d, const char *command, const int *fds, int count)
{
	const char *const argv[] = { "swarm", command, NULL };
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	sigset_t none;
	pid_t pid;
	int code;

	sigemptyset(&none);
	posix_spawn_file_actions_init(&actions);
	place(&actions, fds, count);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigmask(&attr, &none);
	posix_spawnattr_setflags(&attr,
				 POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSID);
	code = posix_spawn(&pid, d->self, &actions, &attr, (char *const *)argv,
			   environ);
	posix_spawnattr_destroy(&attr);
	posix_spawn_file_actions_destroy(&actions);
	if (code == 0)
		watch(d, pid);
	return -code;
}

int
spawn_order(const struct type *type, const void *order)
{
	owned(buf_fini) struct buf text = { .secret = true };
	int fd = memfd_create("order", MFD_CLOEXEC);

	model_json_write(type, order, &text);
	if (fd < 0 || (write(fd, text.p, text.len) == (ssize_t)text.len &&
		       lseek(fd, 0, SEEK_SET) == 0))
		return fd;
	(void)close(fd);
	return -1;
}

void
spawned_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->spawned)
		spawned_free(container_of(it, struct spawned, link));
}
