/* session.c - passes data between a client and a command in a container. */
#include "exec/session/session.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "exec/session/detach_keys.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/session/session_impl.h"
#include "exec/runner/attach_barrier.h"
#include "exec/os/lingering_close.h"
#include "exec/oci/runtime.h"
#include "core/protocol/http_text.h"
#include "exec/os/spawn.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

#define PIECE_MAX 65536 /* at least what the daemon passes on as typed */
#define CLIENT_BUFFER (1 << 20) /* so that it is woken up less often */
#define MARGIN 16 /* for a frame's head, or keys that were held back */
_Static_assert(MARGIN >= OUTPUT_HEAD && MARGIN >= DETACH_KEYS_MAX, "margin");
/* How long to wait after the command exits, for output from processes that it
 * left behind. A slow client then still gets what the two pipes can hold. */
#define DRAIN_MS 2000
#define DRAIN_BYTES (2 << 20)
#define NESTED_SHELLS 4
#define SHELL_END_MS 500
#define HEARD_MS 5000 /* for the daemon to take the exit code */

struct piece { /* data on their way, from offset at */
	size_t at, len;
	char p[PIECE_MAX + MARGIN];
};

struct session {
	struct arena arena;
	struct exec_order order;
	struct exec_session_command command;
	int client;  /* -1: gone, or none */
	int control; /* -1: the daemon is gone */
	int pid_fd;  /* -1: the command has ended */
	int code;
	uint64_t ended_ms;
	size_t late_bytes; /* of output that was read after the end */
	bool typed_all;	   /* the client sends nothing more */
	bool accepted;	   /* attach: it has its answer */
	struct detach_keys keys;
	struct piece up, down; /* to the command, to the client */
};

/* ---- the daemon ------------------------------------------------------ */

static void
tell(struct session *s, const struct exec_message *m)
{
	if (s->control >= 0)
		(void)message_send(s->control, &exec_message_type, m);
}

/* Returns true if the daemon says that it has the exit code. */
static bool
read_control(struct session *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct exec_message m;
	struct err e;

	if (message_receive(s->control, &exec_message_type, &a, &m, &e) < 0) {
		s->control = -1;
		return false;
	}
	if (m.resizes && s->order.config.tty)
		(void)ioctl(s->command.in, TIOCSWINSZ,
			    &(struct winsize){ .ws_row = (uint16_t)m.lines,
					       .ws_col = (uint16_t)m.columns });
	return m.ended;
}

/* ---- from the client to the command ---------------------------------- */

static void
close_input(struct session *s)
{
	/* A terminal is also where the output comes from. */
	if (s->order.config.tty || s->command.in < 0)
		return;
	fs_closep(&s->command.in);
	if (s->order.stdin_once)
		exec_session_end_input(&s->order);
}

/* The shim keeps the terminal of a container open. Ctrl-U drops a half-typed
 * line, and Ctrl-D ends a shell, or a few nested ones. A migration keeps
 * running. */
static void
type_end_of_input(const struct session *s)
{
	for (int i = 0; i < NESTED_SHELLS && s->command.in >= 0 &&
			write(s->command.in, "\025\004", 2) == 2;
	     i++)
		(void)poll(NULL, 0, SHELL_END_MS);
}

/* The command keeps running, as it does in Docker when the user types the
 * detach keys. Its output is read and discarded. If the terminal should hang
 * up, the kernel signals the command, which then usually exits. */
static void
lose_client(struct session *s)
{
	fs_closep(&s->client);
	s->up.len = s->down.len = 0;
	close_input(s);
	if (s->order.attach && s->order.config.hang_up) {
		type_end_of_input(s);
	} else if (s->order.config.tty && s->order.config.hang_up) {
		s->command.in = -1; /* the same */
		fs_closep(&s->command.out[0]);
	} else if (s->order.config.hang_up && s->pid_fd >= 0 &&
		   s->command.pid > 1) {
		/* The runtime has given it a session of its own. */
		(void)kill(-s->command.pid, SIGHUP);
	}
}

/* Returns true if the user has typed the detach keys. */
static bool
read_client(struct session *s)
{
	ssize_t n = recv(s->client, s->up.p, PIECE_MAX, MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (n < 0) {
		lose_client(s);
		return false;
	}
	s->typed_all = n == 0;
	s->up.at = 0;
	s->up.len = (size_t)n;
	if (n == 0)
		close_input(s);
	else if (s->command.in < 0)
		s->up.len = 0; /* nothing reads it */
	else if (s->order.config.tty)
		return detach_keys_take(&s->keys, s->up.p, &s->up.len);
	return false;
}

static void
write_command(struct session *s)
{
	struct piece *u = &s->up;
	ssize_t n = write(s->command.in, u->p + u->at, u->len - u->at);

	if (n > 0)
		u->at += (size_t)n;
	else if (n < 0 && errno != EAGAIN && errno != EINTR) {
		/* It reads nothing more. Later input is dropped. */
		u->at = u->len;
		close_input(s);
	}
	if (u->at == u->len)
		u->at = u->len = 0;
}

/* ---- from the command to the client ---------------------------------- */

static bool
wants(const struct session *s, int stream)
{
	const struct exec_config *c = &s->order.config;

	return !s->order.attach ||
	       (stream == 0 ? c->attach_stdout : c->attach_stderr);
}

static void
read_command(struct session *s, int stream)
{
	int *fd = &s->command.out[stream];
	ssize_t n = read(*fd, s->down.p + OUTPUT_HEAD, PIECE_MAX);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) { /* a terminal ends with EIO */
		if (*fd == s->command.in)
			s->command.in = -1;
		fs_closep(fd);
		return;
	}
	if (s->pid_fd < 0)
		s->late_bytes += (size_t)n;
	if (s->client < 0 || !wants(s, stream))
		return;
	output_head_write(s->down.p, OUTPUT_STDOUT + stream, (size_t)n);
	s->down.at = exec_has_frames(&s->order.config) ? 0 : OUTPUT_HEAD;
	s->down.len = OUTPUT_HEAD + (size_t)n;
}

static void
write_client(struct session *s)
{
	struct piece *d = &s->down;
	ssize_t n = send(s->client, d->p + d->at, d->len - d->at,
			 MSG_NOSIGNAL | MSG_DONTWAIT);

	if (n > 0)
		d->at += (size_t)n;
	else if (n < 0 && errno != EAGAIN && errno != EINTR)
		lose_client(s);
	if (d->at == d->len)
		d->at = d->len = 0;
}

static void
flush_client(struct session *s)
{
	while (s->client >= 0 && s->down.len > 0) {
		(void)poll(&(struct pollfd){ s->client, POLLOUT, 0 }, 1, -1);
		write_client(s);
	}
}

/* Closes the connection of a client that has received all its output. */
static void
dismiss_client(struct session *s)
{
	if (s->order.config.marks_end) {
		flush_client(s);
		output_head_write(s->down.p, OUTPUT_STDOUT, 0);
		s->down.at = 0;
		s->down.len = OUTPUT_HEAD;
		flush_client(s);
	}
	if (s->client >= 0)
		lingering_close(s->client);
	fs_closep(&s->client);
}

static void
end(struct session *s, const char *why)
{
	struct pollfd p = { .fd = s->control, .events = POLLIN };

	tell(s, &(struct exec_message){
			.ended = true, .code = (uint64_t)s->code, .why = why });
	while (s->control >= 0 && poll(&p, 1, HEARD_MS) == 1 &&
	       !read_control(s))
		;
	dismiss_client(s);
}

/* ---- the loop -------------------------------------------------------- */

enum { CLIENT, INPUT, OUTPUT, ERRORS, PID, CONTROL, FDS };

static void
watch(const struct session *s, struct pollfd v[FDS])
{
	bool room = s->down.len == 0;

	for (int i = 0; i < FDS; i++)
		v[i] = (struct pollfd){ .fd = -1 };
	/* Even without events, poll() reports that the client has hung up. */
	v[CLIENT].fd = s->client;
	if (s->up.len == 0 && !s->typed_all)
		v[CLIENT].events |= POLLIN;
	if (!room)
		v[CLIENT].events |= POLLOUT;
	if (s->up.len > 0)
		v[INPUT] = (struct pollfd){ s->command.in, POLLOUT, 0 };
	if (room)
		v[OUTPUT] = (struct pollfd){ s->command.out[0], POLLIN, 0 };
	if (room)
		v[ERRORS] = (struct pollfd){ s->command.out[1], POLLIN, 0 };
	v[PID] = (struct pollfd){ s->pid_fd, POLLIN, 0 };
	v[CONTROL] = (struct pollfd){ s->control, POLLIN, 0 };
}

static void
handle(struct session *s, const struct pollfd v[FDS])
{
	if (v[CONTROL].revents != 0)
		(void)read_control(s);
	if (v[PID].revents != 0) {
		s->code = spawn_wait(s->command.pid);
		s->ended_ms = clock_mono_ms();
		fs_closep(&s->pid_fd);
	}
	if (v[INPUT].revents != 0)
		write_command(s);
	if (v[OUTPUT].revents != 0)
		read_command(s, 0);
	/* One piece at a time. */
	if (v[ERRORS].revents != 0 && s->down.len == 0)
		read_command(s, 1);
	if (s->client >= 0 && (v[CLIENT].revents & POLLIN) != 0 &&
	    read_client(s)) {
		s->order.config.hang_up &= !s->order.attach;
		dismiss_client(s);
		lose_client(s);
	}
	if (s->client >= 0 && (v[CLIENT].revents & POLLOUT) != 0)
		write_client(s);
	if (s->client >= 0 && (v[CLIENT].revents & (POLLHUP | POLLERR)) != 0 &&
	    (v[CLIENT].revents & POLLIN) == 0)
		lose_client(s);
}

static bool
has_output(const struct session *s)
{
	return s->client >= 0 && (s->command.out[0] >= 0 ||
				  s->command.out[1] >= 0 || s->down.len > 0);
}

/* Returns the time for which more output is awaited; -1: without limit. */
static int
timeout_ms(const struct session *s)
{
	if (s->pid_fd >= 0 || s->down.len > 0 || s->order.attach)
		return -1;
	return DRAIN_MS - (int)min_u64(clock_mono_ms() - s->ended_ms, DRAIN_MS);
}

static void
pass_data(struct session *s)
{
	struct pollfd v[FDS];

	while (s->pid_fd >= 0 || has_output(s)) {
		int ms = timeout_ms(s), n;

		if (ms == 0 && s->late_bytes > DRAIN_BYTES)
			return;
		watch(s, v);
		n = poll(v, FDS, ms);
		if (n == 0)
			return;
		if (n > 0)
			handle(s, v);
	}
}

/* Processes that the command left behind would die of SIGPIPE. They end with
 * their container at the latest. */
static void
discard_output(struct session *s)
{
	int *out = s->command.out;

	close_input(s);
	while (out[0] >= 0 || out[1] >= 0) {
		struct pollfd v[] = { { out[0], POLLIN, 0 },
				      { out[1], POLLIN, 0 } };

		(void)poll(v, ARRAY_LEN(v), -1);
		for (int i = 0; i < 2; i++)
			if (v[i].revents != 0)
				read_command(s, i);
	}
}

/* A start that failed may have left a process in the container, which cannot
 * exit until that process is reaped. Not every init would reap it. */
static void
reap_all(void)
{
	while (wait(NULL) > 0 || errno == EINTR)
		;
}

/* ---- start ----------------------------------------------------------- */

static int
read_order(struct session *s, struct err *e)
{
	int r = message_receive(s->control, &exec_order_type, &s->arena,
				&s->order, e);

	if (r == 0)
		r = detach_keys_read(s->order.config.detach_keys, &s->keys, e);
	if (r < 0 || s->order.typed.len == 0)
		return r;
	s->up.len = min_u64(s->order.typed.len, PIECE_MAX);
	memcpy(s->up.p, s->order.typed.p, s->up.len);
	return 0;
}

static int
accept_client(struct session *s, struct err *e)
{
	const char *head = s->order.head;

	s->accepted = true;
	return send(s->client, head, strlen(head), MSG_NOSIGNAL) < 0
		       ? err_set(e, -errno, "the client disconnected")
		       : 0;
}

/* The client starts the container after the answer, so this connects first, and
 * no output is missed. A container that has ended has nothing to connect to. */
static int
attach(struct session *s, struct err *e)
{
	const struct exec_order *o = &s->order;
	int r = exec_session_attach(o, &s->command, e);
	own_fd int hold = -1;

	if (r == 0)
		return accept_client(s, e);
	if (r != -ESRCH || !o->awaits_start)
		return r;
	hold = attach_barrier_enter(o->root, o->task_id);
	r = accept_client(s, e);
	return r < 0 ? r
		     : exec_session_attach_next(o, s->client, &hold,
						&s->command, e);
}

static void
refuse(struct session *s, const struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };

	http_put_refusal(&answer, 409, HTTP_CLOSE, e->msg);
	(void)send(s->client, answer.p, answer.len, MSG_NOSIGNAL);
	fs_closep(&s->client);
}

static void
explain(struct session *s, const struct err *e)
{
	const bool tty = s->order.config.tty;
	const size_t head = exec_has_frames(&s->order.config) ? OUTPUT_HEAD : 0;
	char text[OUTPUT_HEAD + ERR_MSG_MAX + 2];
	int len = snprintf(text + head, sizeof(text) - head, "%s%s\n", e->msg,
			   tty ? "\r" : "");

	if (head > 0)
		output_head_write(text, tty ? OUTPUT_STDOUT : OUTPUT_STDERR,
				  (size_t)len);
	if (s->client >= 0)
		(void)send(s->client, text, head + (size_t)len,
			   MSG_NOSIGNAL | MSG_DONTWAIT);
}

static int
start(struct session *s, struct err *e)
{
	int r = read_order(s, e);

	if (s->order.detach)
		fs_closep(&s->client);
	if (s->order.attach)
		s->control = -1; /* the daemon does not wait for it */
	if (r == 0 && s->order.attach)
		return attach(s, e);
	if (r == 0)
		r = exec_session_start(&s->order, &s->command, e);
	if (r < 0)
		return r;
	s->pid_fd = spawn_pidfd(s->command.pid);
	if (s->pid_fd < 0)
		return err_set(e, -errno, "cannot watch process %d: %s",
			       (int)s->command.pid, strerror(errno));
	tell(s, &(struct exec_message){ .pid = (uint64_t)s->command.pid });
	return 0;
}

int
exec_session_main(int argc, char **argv)
{
	struct session *s = mem_new(sizeof(*s));
	const char *why = NULL;
	struct err e;

	(void)argc, (void)argv;
	s->client = CHILD_OUT;
	(void)setsockopt(s->client, SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ CLIENT_BUFFER }, sizeof(int));
	s->control = MESSAGE_FD;
	s->pid_fd = -1;
	arena_init(&s->arena);
	/* The runtime exits, and its child is reparented to this process. */
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	if (start(s, &e) == 0) {
		pass_data(s);
	} else if (s->order.attach) {
		if (!s->accepted)
			refuse(s, &e);
	} else {
		s->code = exec_session_code_of(&e);
		why = e.msg;
		explain(s, &e);
	}
	end(s, why);
	if (why == NULL && !s->order.attach)
		discard_output(s);
	reap_all();
	arena_fini(&s->arena);
	mem_free(s);
	return 0;
}
