/*
 * top.c - swarm top without a container: the cluster, live. A child
 * process asks the daemon, which may wait for a leader, so that keys always
 * work. Each of its answers is a line of JSON; in the other direction, it gets
 * the struct top_subject whose details are open.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/cli/command.h"
#include "net/cli/lines.h"
#include "net/cli/cluster/top_view.h"
#include "net/cli/tree.h"

#define REFRESH_MS 2000
#define DETAILS_MS 5000 /* they ask every host */
#define EVENTS_MAX 100
#define EVENTS_AGE_NS (3600 * NS_PER_S) /* of those before the start */
#define PIPE_WIDTH 1000			/* if the output is no terminal */
#define SWARM_ONLY "{\"scope\":{\"swarm\":true}}"

/* ---- the daemon's answers ---------------------------------------------- */

struct source {
	struct cli *cli;
	json_t *nodes, *services, *events;
	json_t *problems; /* NULL: unknown */
	struct top_subject open;
	json_t *details;  /* of open, or NULL */
	int64_t since_ns; /* events up to here are known */
	int64_t ahead_ns; /* of the daemon's clock */
	bool asked;	  /* ahead_ns is known */
};

static int
add_event(void *ctx, json_t *event, struct err *e)
{
	struct source *s = ctx;

	(void)e;
	s->since_ns = tree_i64(event, "timeNano") + 1;
	json_array_append(s->events, event);
	if (json_array_size(s->events) > EVENTS_MAX)
		json_array_remove(s->events, 0);
	return 0;
}

static const char *
time_param(struct cli *cli, int64_t ns)
{
	return arena_printf(&cli->arena, "%lld.%09lld",
			    (long long)(ns / NS_PER_S),
			    (long long)(ns % NS_PER_S));
}

/* The stream ends immediately, because "until" has passed on the daemon's
 * clock. */
static int
read_events(struct source *s, struct cli *cli, struct err *e)
{
	struct lines lines = { .object = add_event, .ctx = s };
	int64_t now = cli->clock_ns(cli) + s->ahead_ns;
	struct buf body = { 0 };
	int rc;

	if (s->since_ns == 0)
		s->since_ns = now - EVENTS_AGE_NS;
	if (s->since_ns >= now)
		return 0;
	rc = cli_ask(cli, "GET",
		     cli_path(cli, "/events",
			      &(struct params){
				      .since = time_param(cli, s->since_ns),
				      .until = time_param(cli, now),
				      .filters = SWARM_ONLY,
			      }),
		     NULL, &body, e);
	if (rc == 0)
		rc = lines_add(&lines, buf_cstr(&body), body.len, e);
	lines_fini(&lines);
	buf_fini(&body);
	return rc;
}

static int
read_clock(struct source *s, struct cli *cli, struct err *e)
{
	json_t *info = NULL;
	int64_t now;
	int rc = s->asked ? 0 : cli_get(cli, "/info", &info, e);

	if (rc == 0 && !s->asked) {
		now = tree_time(info, "SystemTime");
		s->ahead_ns = now > 0 ? now - cli->clock_ns(cli) : 0;
		s->asked = true;
	}
	json_decref(info);
	return rc;
}

static int
read_list(struct cli *cli, const char *path, json_t **list, struct err *e)
{
	json_t *next = NULL;
	int rc = cli_get(cli, path, &next, e);

	if (rc == 0) {
		json_decref(*list);
		*list = next;
	}
	return rc;
}

/* A lost connection is reported by the next request. */
static void
read_problems(struct source *s, struct cli *cli)
{
	struct err e;

	if (read_list(cli, "/swarm/problems", &s->problems, &e) == 0)
		return;
	json_decref(s->problems);
	s->problems = NULL;
}

/* Asks for everything. After a failure, the former lists stay. */
static int
read_all(struct source *s, struct err *e)
{
	struct cli cli = *s->cli; /* for an arena of its own */
	int rc;

	arena_init(&cli.arena);
	rc = read_clock(s, &cli, e);
	read_problems(s, &cli);
	if (rc == 0)
		rc = read_list(&cli,
			       cli_path(&cli, "/nodes",
					&(struct params){ .usage = true }),
			       &s->nodes, e);
	if (rc == 0)
		rc = read_list(&cli,
			       cli_path(&cli, "/services",
					&(struct params){ .status = true,
							  .summary = true }),
			       &s->services, e);
	if (rc == 0)
		rc = read_events(s, &cli, e);
	if (rc == 0) {
		json_decref(s->details);
		s->details = str_empty(s->open.type)
				     ? NULL
				     : top_details(&cli, &s->open, s->problems);
	}
	if (cli.http != s->cli->http)
		http_client_free(cli.http);
	arena_fini(&cli.arena);
	return rc;
}

static json_t *
as_data(const struct source *s, const char *error)
{
	return json_pack("{s:O?, s:O, s:O, s:O, s:s, s:O?}", "problems",
			 s->problems, "nodes", s->nodes, "services",
			 s->services, "events", s->events, "error", error,
			 "details", s->details);
}

static void
source_init(struct source *s, struct cli *cli)
{
	*s = (struct source){ .cli = cli,
			      .nodes = json_array(),
			      .services = json_array(),
			      .events = json_array() };
}

static void
source_fini(struct source *s)
{
	json_decref(s->problems);
	json_decref(s->details);
	json_decref(s->nodes);
	json_decref(s->services);
	json_decref(s->events);
}

/* ---- the child process -------------------------------------------------- */

static bool
write_line(int fd, json_t *data)
{
	char *text = json_dumps(data, JSON_COMPACT);
	size_t len = strlen(text), done = 0;
	ssize_t n = 1;

	text[len] = '\n'; /* instead of the NUL */
	while (done <= len && n > 0) {
		n = write(fd, text + done, len + 1 - done);
		done += n > 0 ? (size_t)n : 0;
	}
	free(text);
	return n > 0;
}

/* Another subject ends the pause. */
static void
await_round(struct source *s, int fd)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	int ms = str_empty(s->open.type) ? REFRESH_MS : DETAILS_MS;

	for (; poll(&p, 1, ms) > 0; ms = 0)
		if (recv(fd, &s->open, sizeof(s->open), MSG_WAITALL) !=
		    sizeof(s->open))
			_exit(0);
}

static _Noreturn void
ask_for_ever(struct source *s, int fd)
{
	bool continues = true;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (continues) {
		struct err e;
		json_t *data;
		int rc;

		await_round(s, fd);
		rc = read_all(s, &e);
		data = as_data(s, rc == 0 ? "" : e.msg);
		continues = write_line(fd, data);
		json_decref(data);
	}
	_exit(0);
}

/* ---- the terminal ------------------------------------------------------- */

/* Another screen without a cursor, and back. */
#define ENTER "\x1b[?1049h\x1b[?25l"
#define LEAVE "\x1b[?25h\x1b[?1049l"

static struct {
	int fd;
	struct termios before;
} terminal;
static volatile sig_atomic_t
	is_stale; /* a new size, or another program wrote */

static void take_terminal(void);

/* Only calls what POSIX allows in signal handlers. */
static void
give_terminal_back(void)
{
	ssize_t n = write(STDOUT_FILENO, LEAVE, strlen(LEAVE));

	(void)n;
	(void)tcsetattr(terminal.fd, TCSANOW, &terminal.before);
}

/* The signal has its usual effect, with the terminal as it was before. */
static void
on_end(int number)
{
	int saved = errno;

	give_terminal_back();
	(void)raise(number);
	if (number == SIGTSTP) /* continued */
		take_terminal();
	errno = saved;
}

static void
on_size(int number)
{
	(void)number;
	is_stale = 1;
}

static void
take_terminal(void)
{
	static const int ends[] = {
		SIGHUP,	 SIGINT,  SIGQUIT, SIGTERM, SIGTSTP,
		SIGABRT, SIGSEGV, SIGBUS,  SIGFPE,  SIGILL
	};
	struct sigaction end = { .sa_handler = on_end,
				 .sa_flags = (int)(SA_RESETHAND | SA_NODEFER) };
	struct termios keys = terminal.before;
	ssize_t n;

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		(void)sigaction(ends[i], &end, NULL);
	(void)sigaction(SIGWINCH, &(struct sigaction){ .sa_handler = on_size },
			NULL);
	keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
	keys.c_oflag |= OPOST | ONLCR;
	keys.c_cc[VMIN] = 1;
	keys.c_cc[VTIME] = 0;
	(void)tcsetattr(terminal.fd, TCSANOW, &keys);
	n = write(STDOUT_FILENO, ENTER, strlen(ENTER));
	(void)n;
	is_stale = 1;
}

/* ---- the screen --------------------------------------------------------- */

struct screen {
	struct cli *cli;
	struct top_view view;
	struct lines lines;
	int answers;		     /* from the child */
	struct top_subject reported; /* to the child */
};

static void
draw(struct screen *s)
{
	struct buf text = { 0 };
	struct winsize size = { 0 };
	FILE *out = s->cli->out;

	is_stale = 0;
	(void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
	s->view.width = size.ws_col > 0 ? size.ws_col : s->cli->width;
	s->view.height = size.ws_row > 0 ? size.ws_row : s->cli->height;
	top_view_draw(&s->view, &text);
	/* Each line is erased first, and the last one must not scroll. */
	fputs("\x1b[H\x1b[K", out);
	for (size_t i = 0; i + 1 < text.len; i++)
		if (text.p[i] == '\n')
			fputs("\n\x1b[K", out);
		else
			fputc(text.p[i], out);
	(void)fflush(out);
	buf_fini(&text);
}

static int
take_data(void *ctx, json_t *data, struct err *e)
{
	struct screen *s = ctx;

	(void)e;
	json_decref(s->view.data);
	s->view.data = json_incref(data);
	is_stale = 1;
	return 0;
}

/* Returns false to quit. */
static bool
take_keys(struct screen *s)
{
	char typed[256];
	ssize_t n = read(s->cli->in_fd, typed, sizeof(typed));
	int key;

	if (n < 0 && errno == EINTR)
		return true;
	if (n <= 0)
		return false;
	is_stale = 1;
	for (size_t at = 0; at < (size_t)n;) {
		at += top_key_read(typed + at, (size_t)n - at, &key);
		if (!top_view_key(&s->view, key))
			return false;
	}
	return true;
}

/* If the socket is full, the next turn tries again. */
static void
report_subject(struct screen *s)
{
	const struct top_subject *open = &s->view.open;

	if (memcmp(open, &s->reported, sizeof(*open)) != 0 &&
	    send(s->answers, open, sizeof(*open), MSG_DONTWAIT | MSG_NOSIGNAL) >
		    0)
		s->reported = *open;
}

/* Returns 1 to continue, 0 to quit, or -errno. */
static int
turn(struct screen *s, struct err *e)
{
	struct pollfd v[] = { { s->cli->in_fd, POLLIN, 0 },
			      { s->answers, POLLIN, 0 } };
	char piece[65536];
	ssize_t n;

	report_subject(s);
	if (is_stale)
		draw(s);
	if (ferror(s->cli->out))
		return 0;
	if (poll(v, ARRAY_LEN(v), -1) < 0)
		return errno == EINTR ? 1
				      : err_set(e, -errno, "poll: %s",
						strerror(errno));
	if (v[0].revents != 0 && !take_keys(s))
		return 0;
	if (v[1].revents == 0)
		return 1;
	n = read(s->answers, piece, sizeof(piece));
	if (n <= 0)
		return err_set(
			e, -EPIPE,
			"the process that queries the daemon has exited");
	return lines_add(&s->lines, piece, (size_t)n, e) < 0 ? -EINVAL : 1;
}

/* source has the first answers. */
static int
show_live(struct cli *cli, struct source *source, struct err *e)
{
	struct screen s = { .cli = cli,
			    .view = { .pane = TOP_SERVICES },
			    .lines = { .object = take_data, .ctx = &s } };
	int ends[2], rc = 1;
	pid_t child;

	terminal.fd = cli->in_fd;
	if (tcgetattr(terminal.fd, &terminal.before) < 0 ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "prepare the terminal: %s",
			       strerror(errno));
	s.view.data = as_data(source, "");
	(void)fflush(cli->out);
	child = fork();
	if (child == 0)
		ask_for_ever(source, ends[1]);
	(void)close(ends[1]);
	s.answers = ends[0];
	if (child < 0)
		rc = err_set(e, -errno, "fork: %s", strerror(errno));
	else
		take_terminal();
	while (rc > 0)
		rc = turn(&s, e);
	if (child > 0) {
		give_terminal_back();
		(void)kill(child, SIGKILL);
		(void)waitpid(child, NULL, 0);
	}
	(void)close(ends[0]);
	json_decref(s.view.data);
	lines_fini(&s.lines);
	return rc;
}

static void
show_once(struct cli *cli, const struct source *source)
{
	struct top_view view = { .width = PIPE_WIDTH,
				 .data = as_data(source, "") };
	struct buf text = { 0 };

	top_view_draw(&view, &text);
	fputs(buf_cstr(&text), cli->out);
	json_decref(view.data);
	buf_fini(&text);
}

int
cluster_top(struct cli *cli)
{
	struct source source;
	struct err e;
	int rc;

	source_init(&source, cli);
	rc = read_all(&source, &e);
	if (rc == 0 && cli->out_tty && cli->in_tty)
		rc = show_live(cli, &source, &e);
	else if (rc == 0)
		show_once(cli, &source);
	source_fini(&source);
	return rc < 0 ? cli_fail_err(cli, &e) : CLI_OK;
}
