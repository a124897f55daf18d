/* session_attach.c - connects the client with the container's main process
 * instead of a new one. The container's supervisor forwards the output. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/base.h"
#include "exec/os/fs.h"
#include "exec/session/session_impl.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/shim_proto.h"

#define TRIES_MAX 6000
#define TRY_MS 10
#define ANSWER_MS 600000 /* while the container is being prepared */

static int
not_running(struct err *e)
{
	return err_set(e, -ESRCH, "the container is not running");
}

static int
connect_to(const struct exec_order *o, struct err *e)
{
	char dir[PATH_MAX];
	int r = fs_path(dir, sizeof(dir), e, "%s/tasks/%s", o->run, o->task_id);

	if (r < 0)
		return r;
	r = fd_connect_in(dir, e);
	return r < 0 ? not_running(e) : r;
}

static int
take_answer(const struct exec_order *o, const struct shim_event *v, int fd,
	    struct exec_session_command *ret, struct err *e)
{
	ret->in = fd;
	if (fd >=
	    0) /* a pipe, or the terminal: then it does not block anyway */
		(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_NONBLOCK);
	if (!o->config.attach_stdin)
		fs_closep(&ret->in);
	return v->text_len == 0 ? 0 : err_set(e, -EBUSY, "%s", v->text);
}

/*
 * Other messages arrive as well. The first ones may have a socket, which is not
 * for this client. The supervisor of a container that has ended still listens
 * while it cleans up, and then closes the connection.
 */
static int
wait_for_answer(const struct exec_order *o, int conn, int *hold,
		struct exec_session_command *ret, struct err *e)
{
	struct pollfd p = { .fd = conn, .events = POLLIN };
	static struct shim_event v;
	bool lives = false;

	while (poll(&p, 1, ANSWER_MS) == 1) {
		size_t count;
		int fd = -1;
		ssize_t n = fd_receive(conn, &v, sizeof(v), &fd, 1, &count);
		bool valid = n > 0 && shim_event_valid(&v, (size_t)n);

		if (n == -EAGAIN || n == -EINTR)
			continue;
		fs_closep(hold); /* the request is the next thing it reads */
		if (valid && v.type == SHIM_ATTACHED)
			return take_answer(o, &v, fd, ret, e);
		if (valid && v.type == SHIM_STATE)
			lives = v.state.phase < SHIM_EXITED;
		fs_closep(&fd);
		if (n <= 0)
			break;
	}
	if (!lives)
		return not_running(e);
	return err_set(
		e, -EPIPE,
		"the container's supervisor did not respond: has the container "
		"exited, or was it started by an older version of swarm?");
}

static int
ask(int conn, enum shim_verb verb, const int *fds, size_t count)
{
	const struct shim_request q = { .magic = SHIM_MAGIC, .verb = verb };

	return fd_send(conn, &q, SHIM_REQUEST_HEAD, fds, count);
}

static int
attach_by(const struct exec_order *o, int conn, int *hold,
	  struct exec_session_command *ret, struct err *e)
{
	int out[2] = { -1, -1 }, err[2] = { -1, -1 };
	int r = 0;

	*ret = (struct exec_session_command){ .in = -1, .out = { -1, -1 } };
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, out) < 0 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, err) < 0)
		r = err_set(e, -errno, "cannot make a socket: %s",
			    strerror(errno));
	if (r == 0) {
		const int theirs[] = { out[1], err[1] };

		r = ask(conn, SHIM_ATTACH, theirs, ARRAY_LEN(theirs));
		if (r == -EPIPE || r == -ECONNRESET)
			r = not_running(e);
		else if (r < 0)
			err_set(e, r, "cannot ask the supervisor: %s",
				strerror(-r));
	}
	fs_closep(&out[1]);
	fs_closep(&err[1]);
	if (r >= 0)
		r = wait_for_answer(o, conn, hold, ret, e);
	if (r == 0) {
		ret->out[0] = fs_take(&out[0]);
		ret->out[1] = fs_take(&err[0]);
	}
	fs_closep(&out[0]);
	fs_closep(&err[0]);
	return r;
}

int
exec_session_attach(const struct exec_order *o,
		    struct exec_session_command *ret, struct err *e)
{
	own_fd int conn = connect_to(o, e);

	return conn < 0 ? conn : attach_by(o, conn, &(int){ -1 }, ret, e);
}

int
exec_session_attach_next(const struct exec_order *o, int client, int *hold,
			 struct exec_session_command *ret, struct err *e)
{
	/* Even without events, poll() reports that the client has hung up. */
	struct pollfd gone = { .fd = client };

	for (int i = 0; i < TRIES_MAX && poll(&gone, 1, TRY_MS) <= 0; i++) {
		own_fd int conn = connect_to(o, e);

		if (conn >= 0)
			return attach_by(o, conn, hold, ret, e);
	}
	return not_running(e);
}

void
exec_session_end_input(const struct exec_order *o)
{
	struct err e;
	own_fd int conn = connect_to(o, &e);
	struct exec_session_command ignored = { .in = -1 };

	if (conn >= 0 && ask(conn, SHIM_CLOSE_INPUT, NULL, 0) >= 0)
		(void)wait_for_answer(o, conn, &(int){ -1 }, &ignored, &e);
	fs_closep(&ignored.in);
}
