/* local.c - a round of the copier between two directories of this host. */
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/copier/wire.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"

/* The sender ends when its parent does. The receiver reports failures. */
static _Noreturn void
send_all(int data, int fd)
{
	struct err e;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	_exit(confine_close_dirs(data, &e) < 0 ||
	      confine_volume_sender(data, &e) < 0 ||
	      copier_send(
		      &(struct copier_sender){ data, .stream = wire_file(&fd) },
		      &e) < 0);
}

int
copier_copy_here(int data, struct copier_receiver config, struct err *e)
{
	struct copier_result result;
	own_fd int fd = -1;
	int ends[2];
	const pid_t pid =
		socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0
			? -1
			: fork();

	if (pid < 0)
		return err_set(e, -errno, "cannot start a process: %s",
			       strerror(errno));
	fd = ends[pid == 0];
	(void)close(ends[pid != 0]);
	if (pid == 0)
		send_all(data, fd);
	config.stream = wire_file(&fd);
	return confine_close_dirs(config.dir, e)
		       ?: confine_volume_receiver(config.dir, e)
		       ?: copier_receive(&config, &result, e);
}
