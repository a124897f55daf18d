/* stream.c - passes data between the user and a container. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/cli/container/signal_queue.h"
#include "net/cli/container/container.h"
#include "core/protocol/http_text.h"

#define PIECE_MAX 65536
#define SIGNALS_MAX 3 /* then it is left alone, as by Docker */

struct talk {
	struct cli *cli;
	struct container_stream *s;
	struct termios before;
	bool raw; /* the user's terminal passes all keys on */
	/* of the frame that is being read */
	unsigned char head[OUTPUT_HEAD];
	size_t head_len, left;
	bool ended; /* the empty frame has arrived */
	/* typed, and not sent yet, from offset at */
	char typed[PIECE_MAX];
	size_t at, typed_len;
	bool typed_all;
	char piece[PIECE_MAX];
	int asked; /* how often the user wanted to end it */
};

/* ---- the user's terminal --------------------------------------------- */

void
container_stream_resize(struct cli *cli, const struct container_stream *s)
{
	struct winsize size = { 0 };
	struct buf ignored = { 0 };
	const char *path;
	struct err e;

	if (s->resize == NULL || ioctl(cli->in_fd, TIOCGWINSZ, &size) < 0)
		return;
	path = cli_path(cli, s->resize,
			&(struct params){
				.lines = { true, size.ws_row },
				.columns = { true, size.ws_col },
			});
	/* The command may have ended just now. */
	(void)cli_ask(cli, "POST", path, NULL, &ignored, &e);
	buf_fini(&ignored);
}

static void
take_terminal(struct talk *t)
{
	struct termios raw;

	if (!t->s->tty || !t->cli->in_tty ||
	    tcgetattr(t->cli->in_fd, &t->before) < 0)
		return;
	raw = t->before;
	cfmakeraw(&raw);
	t->raw = tcsetattr(t->cli->in_fd, TCSADRAIN, &raw) == 0;
	signal_queue_begin(SIGWINCH);
	container_stream_resize(t->cli, t->s);
}

static void
give_terminal_back(struct talk *t)
{
	if (t->raw)
		(void)tcsetattr(t->cli->in_fd, TCSADRAIN, &t->before);
}

/* ---- signals ---------------------------------------------------------- */

static void
catch_signals(const struct talk *t, void (*how)(int number))
{
	static const int all[] = { SIGINT,  SIGTERM, SIGHUP,
				   SIGQUIT, SIGUSR1, SIGUSR2 };

	if (t->s->kill == NULL && !t->raw)
		return;
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		how(all[i]);
}

/* A program may ignore the signals. Fails if the user has had enough. */
static int
pass_signal_on(struct talk *t, int number, struct err *e)
{
	struct buf ignored = { 0 };

	t->asked += number == SIGINT || number == SIGTERM;
	if (t->asked >= SIGNALS_MAX)
		return err_set(e, -EINTR,
			       "the container ignored the signal and is still "
			       "running: \"swarm kill %s\" stops it",
			       t->s->name);
	/* The container may have ended just now. */
	(void)cli_ask(t->cli, "POST",
		      cli_path(t->cli, t->s->kill,
			       &(struct params){
				       .signal = arena_printf(&t->cli->arena,
							      "%d", number) }),
		      NULL, &ignored, e);
	buf_fini(&ignored);
	return 0;
}

static int
take_signal(struct talk *t, int number, struct err *e)
{
	if (number == SIGWINCH) {
		container_stream_resize(t->cli, t->s);
		return 0;
	}
	if (t->s->survives_hangup && (number == SIGHUP || number == SIGTERM))
		return err_set(e, -ECONNRESET,
			       "this command received the signal %s",
			       number == SIGHUP ? "HUP" : "TERM");
	if (t->s->kill != NULL)
		return pass_signal_on(t, number, e);
	give_terminal_back(t);
	signal_queue_end(number);
	return raise(number);
}

/* ---- data ------------------------------------------------------------ */

static int
show(struct talk *t, const char *p, size_t len, struct err *e)
{
	while (len > 0 && !t->ended) {
		FILE *to =
			t->head[0] == OUTPUT_STDERR ? t->cli->err : t->cli->out;
		size_t n = min_u64(len, t->left);

		if (t->left == 0) {
			t->head[t->head_len++] = (unsigned char)*p++;
			len--;
			if (t->head_len < OUTPUT_HEAD)
				continue;
			t->head_len = 0;
			t->left = output_head_len(t->head);
			t->ended = t->left == 0;
			continue;
		}
		t->left -= n;
		(void)fwrite(p, 1, n, to);
		if (to == t->cli->err)
			(void)fflush(to);
		else if (cli_flush(t->cli, e) < 0)
			return -EIO;
		p += n;
		len -= n;
	}
	return 0;
}

static int
read_stream(struct talk *t, struct err *e)
{
	ssize_t n = recv(t->s->fd, t->piece, sizeof(t->piece), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n <= 0)
		return err_set(e, -ECONNRESET,
			       "the connection to the container broke, so its "
			       "output may be incomplete");
	return show(t, t->piece, (size_t)n, e);
}

static void
read_typed(struct talk *t)
{
	ssize_t n = read(t->cli->in_fd, t->typed, sizeof(t->typed));

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	t->at = 0;
	t->typed_len = n > 0 ? (size_t)n : 0;
	if (n > 0)
		return;
	t->typed_all = true;
	(void)shutdown(t->s->fd, SHUT_WR);
}

static void
send_typed(struct talk *t)
{
	ssize_t n = send(t->s->fd, t->typed + t->at, t->typed_len - t->at,
			 MSG_DONTWAIT | MSG_NOSIGNAL);

	if (n > 0)
		t->at += (size_t)n;
	else if (n < 0 && errno != EAGAIN && errno != EINTR)
		t->at = t->typed_len; /* nothing reads it; the end follows */
	if (t->at == t->typed_len)
		t->at = t->typed_len = 0;
}

static int
turn(struct talk *t, struct err *e)
{
	bool sends = t->typed_len > 0;
	struct pollfd v[] = {
		{ t->s->fd, (short)(POLLIN | (sends ? POLLOUT : 0)), 0 },
		{ t->typed_all || sends ? -1 : t->cli->in_fd, POLLIN, 0 },
		/* An error means that the reader of stdout has closed it, as
		 * after "| head". Input is still sent then: the command may
		 * write it to a file. */
		{ t->s->input ? -1 : fileno(t->cli->out), 0, 0 },
		{ signal_queue_fd(), POLLIN, 0 },
	};

	if (poll(v, ARRAY_LEN(v), -1) < 0)
		return errno == EINTR
			       ? 0
			       : err_set(e, -errno, "cannot wait for data: %s",
					 strerror(errno));
	if (v[3].revents != 0)
		return take_signal(t, signal_queue_next(), e);
	if ((v[2].revents & POLLERR) != 0) {
		t->cli->out_errno = EPIPE;
		return err_set(e, -EPIPE, "the output is no longer being read");
	}
	if (v[1].revents != 0)
		read_typed(t);
	if ((v[0].revents & POLLOUT) != 0)
		send_typed(t);
	return (v[0].revents & ~POLLOUT) != 0 ? read_stream(t, e) : 0;
}

int
container_stream_run(struct cli *cli, struct container_stream *s, struct err *e)
{
	struct talk *t = mem_new(sizeof(*t));
	int r;

	t->cli = cli;
	t->s = s;
	t->typed_all = !s->input;
	take_terminal(t);
	catch_signals(t, signal_queue_begin);
	r = show(t, s->first.p, s->first.len, e);
	while (r == 0 && !t->ended)
		r = turn(t, e);
	catch_signals(t, signal_queue_end);
	give_terminal_back(t);
	mem_free(t);
	return r;
}
