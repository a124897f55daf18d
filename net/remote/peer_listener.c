/* peer_listener.c - see peer_listener.h. */
#include "net/remote/peer_listener.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/socket/listen.h"
#include "exec/os/socket_fd.h"

#define BACKLOG 64
#define AGAIN_S 10. /* until the port is tried again */
#define PAUSE_S 1.  /* between two processes */

struct peer_listener {
	struct peer_listener_config c;
	uint16_t port;	/* 0: does not listen */
	int fd;		/* -1: not listening */
	unsigned tries; /* failed ones, to get the port */
	char *identity;
	ev_io accept;
	ev_timer again; /* the port was in use, or a process has just ended */
	/* the process */
	int in_fd, pid_fd; /* -1: none runs */
	ev_io exit, clients;
};

/* ---- the process ----------------------------------------------------- */

static void
watch(struct peer_listener *s)
{
	if (s->fd >= 0 && s->pid_fd < 0 && s->identity != NULL)
		ev_io_start(s->c.loop, &s->accept);
	else
		ev_io_stop(s->c.loop, &s->accept);
}

/* It ends soon, because its stdin is hung up. */
static void
let_go(struct peer_listener *s)
{
	ev_io_stop(s->c.loop, &s->clients);
	if (s->in_fd >= 0)
		(void)close(s->in_fd);
	s->in_fd = -1;
}

static void
on_exit_of_child(struct ev_loop *loop, ev_io *w, int revents)
{
	struct peer_listener *s = container_of(w, struct peer_listener, exit);
	siginfo_t info;

	(void)revents;
	(void)waitid(P_PIDFD, (id_t)s->pid_fd, &info, WEXITED);
	ev_io_stop(loop, w);
	(void)close(s->pid_fd);
	s->pid_fd = -1;
	let_go(s);
	/* If it fails at once, so may the next one. */
	ev_timer_stop(loop, &s->again);
	ev_timer_set(&s->again, PAUSE_S, 0);
	ev_timer_start(loop, &s->again);
}

static void
on_client(struct ev_loop *loop, ev_io *w, int revents)
{
	struct peer_listener *s =
		container_of(w, struct peer_listener, clients);
	int fd = -1, r = socket_receive_fd(w->fd, &fd);

	(void)revents;
	if (r == 0)
		s->c.client(s->c.ctx, fd);
	else if (r != -EAGAIN)
		ev_io_stop(loop, w);
}

/* The socket has room for the identity. */
static void
start(struct peer_listener *s)
{
	int in[2], pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, in) < 0)
		return;
	pid = s->c.start(s->c.ctx, in[0], s->fd);
	(void)close(in[0]);
	s->in_fd = in[1];
	s->pid_fd = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1;
	if (s->pid_fd < 0 ||
	    write(in[1], s->identity, strlen(s->identity)) < 0 ||
	    write(in[1], "\n", 1) < 0)
		let_go(s);
	if (s->pid_fd < 0)
		return;
	ev_io_set(&s->exit, s->pid_fd, EV_READ);
	ev_io_start(s->c.loop, &s->exit);
	if (s->in_fd < 0)
		return;
	ev_io_set(&s->clients, s->in_fd, EV_READ);
	ev_io_start(s->c.loop, &s->clients);
}

static void
on_caller(struct ev_loop *loop, ev_io *w, int revents)
{
	struct peer_listener *s = container_of(w, struct peer_listener, accept);

	(void)revents;
	start(s);
	ev_io_stop(loop, w);
	if (s->pid_fd >= 0)
		return;
	ev_timer_set(&s->again, PAUSE_S, 0);
	ev_timer_start(loop, &s->again);
}

/* ---- the port -------------------------------------------------------- */

static void
forget_trouble(struct peer_listener *s)
{
	if (s->tries >= 2)
		s->c.trouble(s->c.ctx, NULL);
	s->tries = 0;
}

static void
try_port(struct peer_listener *s)
{
	struct ip any;

	check(ip_parse("::", &any));
	s->fd = listen_at(&any, s->port, BACKLOG);
	if (s->fd >= 0) {
		ev_io_set(&s->accept, s->fd, EV_READ);
		forget_trouble(s);
		return;
	}
	/* The process of an earlier daemon has it for a moment. */
	if (++s->tries == 2)
		s->c.trouble(s->c.ctx, strerror(-s->fd));
	s->fd = -1;
	ev_timer_set(&s->again, s->tries < 2 ? PAUSE_S : AGAIN_S, 0);
	ev_timer_start(s->c.loop, &s->again);
}

static void
on_again(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct peer_listener *s = container_of(t, struct peer_listener, again);

	(void)loop, (void)revents;
	if (s->port != 0 && s->fd < 0)
		try_port(s);
	watch(s);
}

static void
stop(struct peer_listener *s)
{
	ev_io_stop(s->c.loop, &s->accept);
	ev_timer_stop(s->c.loop, &s->again);
	if (s->fd >= 0)
		(void)close(s->fd);
	s->fd = -1;
	let_go(s);
	forget_trouble(s);
}

/* ---- the interface --------------------------------------------------- */

void
peer_listener_listen(struct peer_listener *s, uint16_t port)
{
	if (port == s->port)
		return;
	stop(s);
	s->port = port;
	if (port != 0)
		try_port(s);
	watch(s);
}

static void
forget(struct peer_listener *s)
{
	if (s->identity != NULL)
		mem_wipe(s->identity, strlen(s->identity));
	mem_free(s->identity);
	s->identity = NULL;
}

void
peer_listener_identity(struct peer_listener *s, const char *json)
{
	if (str_eq(s->identity, json))
		return;
	forget(s);
	s->identity = mem_strdup(json);
	let_go(s); /* the next process has the new one */
	watch(s);
}

struct peer_listener *
peer_listener_open(const struct peer_listener_config *c)
{
	struct peer_listener *s = mem_new(sizeof(*s));

	s->c = *c;
	s->fd = s->in_fd = s->pid_fd = -1;
	ev_init(&s->accept, on_caller);
	ev_init(&s->again, on_again);
	ev_init(&s->exit, on_exit_of_child);
	ev_init(&s->clients, on_client);
	return s;
}

void
peer_listener_close(struct peer_listener *s)
{
	if (s == NULL)
		return;
	s->tries = 0; /* reports nothing more */
	stop(s);
	ev_io_stop(s->c.loop, &s->exit);
	if (s->pid_fd >= 0)
		(void)close(s->pid_fd);
	forget(s);
	mem_free(s);
}
