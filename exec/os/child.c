/* child.c - see child.h. */
#include "exec/os/child.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "exec/os/pass_fd.h"
#include "exec/os/spawn.h"

#define BUFFER_BYTES (1 << 20)
#define PIECE_MAX 65536

struct child {
	struct list link;
	struct children *all;
	struct child_config config;
	pid_t pid; /* 0: it has ended */
	int code;
	ev_io exit, socket, in, out; /* fd -1: closed */
	struct buf unwritten;	     /* input that the child has not taken */
	bool paused;		     /* child_put() returned false */
	bool input_ends;
};

static void
shut(struct child *c, ev_io *w)
{
	ev_io_stop(c->all->loop, w);
	if (w->fd >= 0)
		(void)close(w->fd);
	ev_io_set(w, -1, 0);
}

/* ---- reports and output -------------------------------------------------- */

static int
take_report(struct child *c)
{
	const struct type *t = c->config.report_type;
	owned(arena_fini) struct arena a = { 0 };
	void *report = arena_alloc(&a, t->size);
	struct err e;
	int r = message_receive(c->socket.fd, t, &a, report, &e);

	if (r == 0)
		c->config.report(c->config.ctx, report);
	return r;
}

static int
take_descriptor(struct child *c)
{
	size_t count;
	char text[CHILD_TEXT_MAX + 1] = { 0 };
	int fd;
	ssize_t n =
		fd_receive(c->socket.fd, text, CHILD_TEXT_MAX, &fd, 1, &count);

	if (count == 0)
		return n < 0 ? (int)n : -EPIPE;
	c->config.descriptor(c->config.ctx, fd, text);
	return 0;
}

/* Returns false if nothing waits. */
static bool
take_message(struct child *c)
{
	int r = c->config.report != NULL ? take_report(c) : take_descriptor(c);

	if (r < 0 && r != -EAGAIN)
		shut(c, &c->socket);
	return r == 0;
}

static void
on_message(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)loop, (void)revents;
	(void)take_message(container_of(w, struct child, socket));
}

static void
on_output(struct ev_loop *loop, ev_io *w, int revents)
{
	struct child *c = container_of(w, struct child, out);
	char piece[PIECE_MAX];
	ssize_t n = read(w->fd, piece, sizeof(piece));

	(void)revents;
	if (n > 0 && !c->config.output(c->config.ctx, piece, (size_t)n))
		ev_io_stop(loop, w);
	if (n > 0 || (n < 0 && errno == EAGAIN))
		return;
	shut(c, w);
	ev_io_start(loop, &c->exit);
}

void
child_resume(struct child *c)
{
	if (c->out.fd >= 0)
		ev_io_start(c->all->loop, &c->out);
}

/* ---- orders and input ---------------------------------------------------- */

void
child_send(struct child *c, const struct type *t, const void *record)
{
	if (c->socket.fd >= 0)
		(void)message_send(c->socket.fd, t, record);
}

/* Input is dropped if the child reads no more. */
static void
write_input(struct child *c)
{
	while (c->in.fd >= 0 && c->unwritten.len > 0) {
		ssize_t n = write(c->in.fd, c->unwritten.p, c->unwritten.len);

		if (n < 0 && errno == EAGAIN) {
			ev_io_start(c->all->loop, &c->in);
			return;
		}
		if (n < 0)
			shut(c, &c->in);
		else
			buf_drop(&c->unwritten, (size_t)n);
	}
	buf_clear(&c->unwritten);
	ev_io_stop(c->all->loop, &c->in);
	if (c->input_ends)
		shut(c, &c->in);
}

static void
on_room(struct ev_loop *loop, ev_io *w, int revents)
{
	struct child *c = container_of(w, struct child, in);

	(void)loop, (void)revents;
	write_input(c);
	if (!c->paused || c->unwritten.len > 0)
		return;
	c->paused = false;
	c->config.has_room(c->config.ctx);
}

bool
child_put(struct child *c, const void *p, size_t len)
{
	c->input_ends = p == NULL;
	if (p != NULL) { /* saves a copy; write_input() handles a failure */
		ssize_t n = c->unwritten.len == 0 ? write(c->in.fd, p, len) : 0;
		size_t done = n > 0 ? (size_t)n : 0;

		buf_put(&c->unwritten, (const char *)p + done, len - done);
	}
	write_input(c);
	c->paused = c->unwritten.len > 0;
	return !c->paused;
}

/* ---- the end ------------------------------------------------------------- */

void
child_hang_up(struct child *c)
{
	shut(c, &c->socket);
	shut(c, &c->in);
	shut(c, &c->out);
	ev_io_start(c->all->loop, &c->exit);
}

void
child_forget(struct child *c)
{
	c->config.ended = NULL;
	child_hang_up(c);
}

void
child_kill(struct child *c)
{
	if (c->pid != 0)
		(void)kill(c->pid, SIGKILL);
	child_forget(c);
}

static void
child_free(struct child *c)
{
	shut(c, &c->socket);
	shut(c, &c->in);
	shut(c, &c->out);
	shut(c, &c->exit);
	list_remove(&c->link);
	c->all->count--;
	buf_fini(&c->unwritten);
	mem_free(c);
}

static void
end(struct child *c)
{
	if (c->config.ended != NULL)
		c->config.ended(c->config.ctx, c->code);
	child_free(c);
}

/* Called again when the output has ended, too. */
static void
on_exit_of_child(struct ev_loop *loop, ev_io *w, int revents)
{
	struct child *c = container_of(w, struct child, exit);
	int status;

	(void)revents;
	if (c->pid != 0 && waitpid(c->pid, &status, 0) > 0 && WIFEXITED(status))
		c->code = WEXITSTATUS(status);
	c->pid = 0;
	while (c->socket.fd >= 0 && take_message(c))
		continue;
	ev_io_stop(loop, w);
	if (c->out.fd < 0)
		end(c);
}

void
children_init(struct children *all, struct ev_loop *loop)
{
	*all = (struct children){ .loop = loop };
	list_init(&all->all);
}

void
children_fini(struct children *all)
{
	while (all->count > 0)
		end(container_of(all->all.next, struct child, link));
}

/* ---- the start ----------------------------------------------------------- */

static struct child *
child_new(struct children *all, const struct child_config *config)
{
	struct child *c = mem_new(sizeof(*c));

	c->all = all;
	c->config = *config;
	c->code = CHILD_KILLED;
	ev_io_init(&c->exit, on_exit_of_child, -1, 0);
	ev_io_init(&c->socket, on_message, -1, 0);
	ev_io_init(&c->in, on_room, -1, 0);
	ev_io_init(&c->out, on_output, -1, 0);
	list_append(&all->all, &c->link);
	all->count++;
	return c;
}

/* Frees c if pid is an error, or cannot be watched. */
static int
watch(struct child *c, pid_t pid, struct child **ret, struct err *e)
{
	int fd = pid < 0 ? pid : spawn_pidfd(pid);

	if (fd < 0 && pid > 0) {
		fd = err_set(e, -errno, "cannot watch process %d: %s", (int)pid,
			     strerror(errno));
		(void)kill(pid, SIGKILL);
		(void)spawn_wait(pid);
	}
	if (fd < 0) {
		child_free(c);
		return fd;
	}
	c->pid = pid;
	ev_io_set(&c->exit, fd, EV_READ);
	ev_io_start(c->all->loop, &c->exit);
	if (c->config.report == NULL && c->config.descriptor == NULL)
		shut(c, &c->socket);
	else
		ev_io_start(c->all->loop, &c->socket);
	child_resume(c);
	if (ret != NULL)
		*ret = c;
	return 0;
}

int
child_watch(struct children *all, pid_t pid, const struct child_config *config,
	    struct child **ret, struct err *e)
{
	return watch(child_new(all, config), pid, ret, e);
}

/* These open our end and the child's. They return 0, or -1 and errno. If the
 * larger buffer is refused, the transfer is only slower. */
static int
open_messages(int ends[2])
{
	return socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends);
}

static int
open_output(int ends[2])
{
	if (pipe2(ends, O_CLOEXEC) < 0)
		return -1;
	(void)fcntl(ends[0], F_SETPIPE_SZ, BUFFER_BYTES);
	return 0;
}

/* A full pipe would wake the loop after each read of the child. A socket does
 * that only when most of its buffer is free. */
static int
open_input(int ends[2])
{
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -1;
	(void)shutdown(ends[0], SHUT_RD); /* cannot fail */
	(void)setsockopt(ends[0], SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ BUFFER_BYTES }, sizeof(int));
	return 0;
}

/* Gives one end to w. Returns the child's end, or -1 and errno. */
static int
connect_to(ev_io *w, int (*open_ends)(int ends[2]), int events)
{
	int ends[2];

	if (open_ends(ends) < 0)
		return -1;
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
	ev_io_set(w, ends[0], events);
	return ends[1];
}

int
child_start(struct children *all, const struct child_config *config,
	    struct child **ret, struct err *e)
{
	const char *argv[] = { "swarm", config->command, config->argument,
			       config->second_argument, NULL };
	struct child *c = child_new(all, config);
	own_fd int socket = connect_to(&c->socket, open_messages, EV_READ);
	own_fd int out = -1, in = -1;
	struct spawn how = {
		.program = SPAWN_SELF,
		.fds = { socket, config->out_fd > 0 ? config->out_fd : -1,
			 STDERR_FILENO },
		.fourth_fd = config->extra_fd,
		.keeps_env = true,
		.detached = config->detached,
	};
	int r = socket < 0 ? -errno
			   : message_send(c->socket.fd, config->order_type,
					  config->order);

	if (r == 0 && config->output != NULL) {
		how.fds[CHILD_OUT] = out =
			connect_to(&c->out, open_output, EV_READ);
		r = out < 0 ? -errno : 0;
	}
	if (r == 0 && config->has_room != NULL) {
		how.fourth_fd = in = connect_to(&c->in, open_input, EV_WRITE);
		r = in < 0 ? -errno : 0;
	}
	if (r < 0)
		(void)err_set(e, r, "cannot start swarm %s: %s",
			      config->command, strerror(-r));
	return watch(c, r < 0 ? r : spawn(argv, &how, e), ret, e);
}
