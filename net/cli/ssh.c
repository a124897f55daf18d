/* ssh.c - see ssh.h. As Docker's client does it with "docker system
 * dial-stdio". */
#include "net/cli/ssh.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/os/spawn.h"

#define SAID_MAX 16384	 /* bytes that are kept of what ssh says */
#define ANSWER_MAX 65536 /* header of the daemon's first answer */
#define ARGS_MAX 16
#define SSH_FAILED 255
#define NO_PROGRAM 127
#define PING "HEAD /_ping HTTP/1.1\r\nHost: swarm\r\n\r\n"

/* ---- the address ----------------------------------------------------- */

static int
say_form(const char *text, const char *why, struct err *e)
{
	return err_set(e, -EINVAL,
		       "The host \"%.200s\" is invalid: %s; want "
		       "ssh://[USER@]HOST[:PORT][/PATH/TO/SOCKET].",
		       text, why);
}

/* Words that ssh or a shell could take for something else are refused. */
static bool
is_plain(const char *s)
{
	for (const char *at = s; *at != '\0'; at++)
		if (strchr(" \t\r\n'\"\\$`&;|<>(){}*?!#~", *at) != NULL ||
		    (unsigned char)*at < ' ')
			return false;
	return *s != '\0' && *s != '-';
}

static bool
is_port(const char *s)
{
	uint64_t v;

	return str_to_u64(s, &v) && v > 0 && v <= UINT16_MAX;
}

/* Splits "HOST:PORT" or "[ADDRESS]:PORT". */
static void
split_port(char *s, struct ssh_address *ret)
{
	char *end = *s == '[' ? strchr(s, ']') : NULL;
	char *colon = strchr(end != NULL ? end : s, ':');

	if (colon != NULL) {
		*colon = '\0';
		ret->port = colon + 1;
	}
	ret->host = s;
	if (end != NULL) {
		*end = '\0';
		ret->host = end[1] == '\0' ? s + 1 : "";
	}
}

int
ssh_address_read(const char *text, struct arena *a, struct ssh_address *ret,
		 struct err *e)
{
	const char *rest = text + strlen(SSH_SCHEME);
	char *host = arena_strndup(a, rest, strcspn(rest, "/"));
	char *at = strrchr(host, '@');

	*ret = (struct ssh_address){ 0 };
	rest += strlen(host);
	if (rest[0] == '/' && rest[1] != '\0')
		ret->path = arena_strdup(a, rest);
	if (at != NULL) {
		*at = '\0';
		ret->user = host;
		host = at + 1;
	}
	split_port(host, ret);
	if (ret->user != NULL && strchr(ret->user, ':') != NULL)
		return say_form(text, "ssh takes no password from there", e);
	if (!is_plain(ret->host))
		return say_form(text, "it names no host", e);
	if (ret->user != NULL && !is_plain(ret->user))
		return say_form(text, "it names no user", e);
	if (ret->port != NULL && !is_port(ret->port))
		return say_form(text, "the port is no number up to 65535", e);
	if (ret->path != NULL && !is_plain(ret->path))
		return say_form(text, "the path has special characters", e);
	return 0;
}

/* ---- the process ------------------------------------------------------ */

struct ssh {
	const char *text; /* the host, as given */
	struct ssh_address to;
	int fd;	  /* its stdin and stdout */
	int said; /* a file in memory with its stderr */
	pid_t pid;
};

static void
put_args(const struct ssh *s, struct arena *a, const char **v)
{
	*v++ = "ssh";
	*v++ = "-T";
	if (s->to.user != NULL) {
		*v++ = "-l";
		*v++ = s->to.user;
	}
	if (s->to.port != NULL) {
		*v++ = "-p";
		*v++ = s->to.port;
	}
	*v++ = "--";
	*v++ = s->to.host;
	*v++ = "swarm";
	if (s->to.path != NULL)
		*v++ = arena_printf(a, "--host=unix://%s", s->to.path);
	*v++ = "system";
	*v++ = "dial-stdio";
	*v = NULL;
}

/* It keeps the terminal, to ask for a password. A key such as Ctrl-C is for the
 * command that runs here, and ssh ends with it. */
static int
start(struct ssh *s, struct arena *a, struct err *e)
{
	const char *args[ARGS_MAX];
	int ends[2];

	put_args(s, a, args);
	s->said = memfd_create("ssh", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (s->said < 0 || ftruncate(s->said, SAID_MAX) < 0 ||
	    fcntl(s->said, F_ADD_SEALS, F_SEAL_GROW) < 0 ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "Cannot start ssh: %s.",
			       strerror(errno));
	s->fd = ends[0];
	s->pid = spawn(args,
		       &(struct spawn){ .fds = { ends[1], ends[1], s->said },
					.death_signal = SIGTERM,
					.keeps_env = true,
					.ignores_keys = true },
		       e);
	(void)close(ends[1]);
	return s->pid > 0 ? 0
			  : err_set(e, -ENOEXEC, "Cannot start ssh: %s.",
				    s->pid == -ENOENT ? "the program ssh is "
							"not installed here"
						      : strerror(-s->pid));
}

/* ---- the first answer ------------------------------------------------ */

/* The last line has the cause; before it, there may be warnings. */
static void
read_last_line(const struct ssh *s, char ret[SAID_MAX + 1])
{
	ssize_t n = pread(s->said, ret, SAID_MAX, 0);
	char *line;

	ret[n > 0 ? n : 0] = '\0'; /* behind the text are zeros */
	n = (ssize_t)strlen(ret);
	while (n > 0 && strchr("\r\n. ", ret[n - 1]) != NULL)
		ret[--n] = '\0';
	line = strrchr(ret, '\n');
	line = line != NULL ? line + 1 : ret;
	if (str_starts(line, "ssh: "))
		line += strlen("ssh: ");
	memmove(ret, line, strlen(line) + 1);
}

/* After ssh has closed its end. */
static int
explain(struct ssh *s, struct err *e)
{
	char why[SAID_MAX + 1];
	int status = 0, code;

	(void)shutdown(s->fd, SHUT_RDWR);
	code = waitpid(s->pid, &status, 0) == s->pid && WIFEXITED(status)
		       ? WEXITSTATUS(status)
		       : SSH_FAILED;
	read_last_line(s, why);
	if (code == NO_PROGRAM)
		return err_set(
			e, -EHOSTUNREACH,
			"There is no program \"swarm\" on %s: install it "
			"there, where commands that ssh runs find it.",
			s->to.host);
	if (code == SSH_FAILED)
		return err_set(e, -EHOSTUNREACH,
			       "Cannot connect to %s, says ssh: %.400s.",
			       s->text, str_or(why, "the connection ended"));
	return err_set(e, -EHOSTUNREACH, "On %s: %.400s.", s->to.host,
		       str_or(why, "swarm ended without a reason"));
}

/* So the connection has every problem now, and not within a request. */
static int
ask_first(struct ssh *s, struct err *e)
{
	owned(buf_fini) struct buf in = { 0 };

	(void)send(s->fd, PING, sizeof(PING) - 1, MSG_NOSIGNAL);
	while (in.len < ANSWER_MAX &&
	       (in.len < 4 || memcmp(in.p + in.len - 4, "\r\n\r\n", 4) != 0)) {
		ssize_t n =
			recv(s->fd, buf_room(&in, ANSWER_MAX), ANSWER_MAX, 0);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return explain(s, e);
		in.len += (size_t)n;
		if (in.len >= 5 && !str_starts(buf_cstr(&in), "HTTP/"))
			return err_set(e, -EPROTO,
				       "%s writes \"%.*s\" before swarm "
				       "answers: the start files of a shell "
				       "must be silent if ssh runs a command.",
				       s->to.host,
				       (int)min_u64(strcspn(in.p, "\r\n"), 60),
				       in.p);
	}
	return 0;
}

int
ssh_connect(const char *text, struct err *e)
{
	struct ssh s = { .text = text, .fd = -1, .said = -1 };
	struct arena a;
	int r;

	arena_init(&a);
	r = ssh_address_read(text, &a, &s.to, e);
	if (r == 0)
		r = start(&s, &a, e);
	if (r == 0)
		r = ask_first(&s, e);
	if (s.said >= 0)
		(void)close(s.said);
	if (r < 0 && s.fd >= 0)
		(void)close(s.fd);
	arena_fini(&a);
	return r < 0 ? r : s.fd;
}
