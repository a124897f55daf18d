/* ssh.c - see ssh.h. This works like Docker's client with "docker system
 * dial-stdio". */
#include "net/cli/ssh.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/machine/transcript.h"

#define SAID_MAX 16384	 /* bytes of ssh's error output that are kept */
#define ANSWER_MAX 65536 /* header of the daemon's first answer */
#define ARGS_MAX 24	 /* without the command */
#define LOGIN_S 25	 /* once connected, perhaps with a passphrase to type */
#define SOON_S 5	 /* to connect */
#define TIMEOUT_MAX_S 3600
#define SETTINGS_MAX 65536 /* bytes that "ssh -G" prints */
#define NO_PROGRAM 127
#define PING "HEAD /_ping HTTP/1.1\r\nHost: swarm\r\n\r\n"

/* ---- the address ----------------------------------------------------- */

static int
explain_syntax(const char *text, const char *why, struct err *e)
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

const char *
ssh_url(const char *text, struct arena *a)
{
	const char *at = strrchr(text, '@'), *host = at != NULL ? at + 1 : text;

	if (strstr(text, "://") != NULL)
		return text;
	if (*host != '[' && strchr(host, ':') != strrchr(host, ':')) /* IPv6 */
		return arena_printf(a, SSH_SCHEME "%.*s[%s]",
				    (int)(host - text), text, host);
	return arena_printf(a, SSH_SCHEME "%s", text);
}

int
ssh_address_read(const char *text, struct arena *a, struct ssh_address *ret,
		 struct err *e)
{
	const char *rest =
		str_starts(text, SSH_SCHEME) ? text + strlen(SSH_SCHEME) : "";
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
		return explain_syntax(
			text, "a password cannot be part of an ssh URL", e);
	if (!is_plain(ret->host))
		return explain_syntax(text, "it has no host name", e);
	if (ret->user != NULL && !is_plain(ret->user))
		return explain_syntax(text, "it has an empty user name", e);
	if (ret->port != NULL && !is_port(ret->port))
		return explain_syntax(
			text, "the port is not a number up to 65535", e);
	if (ret->path != NULL && !is_plain(ret->path))
		return explain_syntax(text, "the path has special characters",
				      e);
	return 0;
}

/* ---- the process ------------------------------------------------------ */

static pid_t
launch(const struct ssh_address *to, const char *const *options,
       const struct strings *command, const struct spawn *how, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char **args =
		arena_array(&a, ARGS_MAX + command->count, sizeof(*args));
	const char **v = args;
	pid_t pid;

	*v++ = "ssh";
	while (options != NULL && *options != NULL)
		*v++ = *options++;
	if (to->user != NULL) {
		*v++ = "-l";
		*v++ = to->user;
	}
	if (to->port != NULL) {
		*v++ = "-p";
		*v++ = to->port;
	}
	*v++ = "--";
	*v++ = to->host;
	for (uint32_t i = 0; i < command->count; i++)
		*v++ = command->v[i];
	pid = spawn(args, how, e);
	if (pid > 0)
		return pid;
	return err_set(e, -ENOEXEC, "Cannot start ssh: %s.",
		       pid == -ENOENT ? "the program ssh is not installed here"
				      : strerror(-pid));
}

/* ssh keeps the terminal, so that it can ask for a password. A key such as
 * Ctrl-C is meant for the local command, and ssh exits with that command. */
int
ssh_start(struct ssh *s, const char *const *options,
	  const struct strings *command, struct err *e)
{
	int ends[2];

	s->said = memfd_create("ssh", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (s->said < 0 || ftruncate(s->said, SAID_MAX) < 0 ||
	    fcntl(s->said, F_ADD_SEALS, F_SEAL_GROW) < 0 ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "Cannot start ssh: %s.",
			       strerror(errno));
	s->fd = ends[0];
	s->pid = launch(&s->to, options, command,
			&(struct spawn){ .fds = { ends[1], ends[1], s->said },
					 .death_signal = SIGTERM,
					 .keeps_env = true,
					 .ignores_keys = true },
			e);
	(void)close(ends[1]);
	return s->pid > 0 ? 0 : s->pid;
}

void
ssh_set_timeout(const struct ssh *s, int seconds)
{
	const struct timeval t = { .tv_sec = seconds };

	/* These cannot fail on a socket. */
	(void)setsockopt(s->fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof(t));
	(void)setsockopt(s->fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof(t));
}

/* The last line has the cause; before it, there may be warnings. After the
 * error of a jump host come only lines about its consequences. */
static const char *
find_cause(struct buf *text)
{
	for (;;) {
		const char *line = transcript_last_line(text);

		if (line == text->p ||
		    !(str_starts(line, "Connection closed by UNKNOWN") ||
		      str_starts(line, "kex_exchange_identification") ||
		      str_starts(line, "stdio forwarding failed")))
			return line;
		text->len = (size_t)(line - text->p);
	}
}

int
ssh_wait(struct ssh *s, struct err *ret_said)
{
	owned(buf_fini) struct buf text = { 0 };
	int status = 0, code = SSH_FAILED;
	const char *line;

	(void)shutdown(s->fd, SHUT_RDWR);
	if (s->pid > 0 && waitpid(s->pid, &status, 0) == s->pid &&
	    WIFEXITED(status))
		code = WEXITSTATUS(status);
	s->pid = 0;
	if (pread(s->said, buf_room(&text, SAID_MAX), SAID_MAX, 0) == SAID_MAX)
		text.len = strnlen(text.p, SAID_MAX);
	line = find_cause(&text);
	if (str_starts(line, "ssh: "))
		line += strlen("ssh: ");
	(void)err_set(ret_said, -ECHILD, "%s", line);
	return code;
}

void
ssh_close(struct ssh *s)
{
	if (s->fd > 0)
		(void)close(s->fd);
	if (s->said > 0)
		(void)close(s->said);
	if (s->pid > 0 && kill(s->pid, SIGTERM) == 0)
		(void)spawn_wait(s->pid);
	s->fd = s->said = s->pid = 0;
}

void
ssh_stop_sharing(const struct ssh *s)
{
	const char *const options[] = { "-O", "stop", NULL };
	const struct spawn how = { .fds = { -1, -1, -1 }, .keeps_env = true };
	struct err e;
	pid_t pid = launch(&s->to, options, &(struct strings){ 0 }, &how, &e);

	if (pid > 0)
		(void)spawn_wait(pid); /* it fails if no login is shared */
}

int
ssh_run(const struct ssh_address *to, const char *const *options,
	const struct strings *command, struct err *e)
{
	const struct spawn how = { .fds = { 0, 1, 2 },
				   .death_signal = SIGTERM,
				   .keeps_env = true };
	pid_t pid = launch(to, options, command, &how, e);

	return pid < 0 ? pid : spawn_wait(pid);
}

/* An option on the command line would override the user's own. */
int
ssh_timeout_s(const struct ssh_address *to, int usual_s)
{
	static const char key[] = "\nconnecttimeout ";
	const char *const options[] = { "-G", NULL };
	owned(ssh_close) struct ssh s = { .to = *to };
	owned(buf_fini) struct buf all = { 0 };
	const char *line;
	struct err ignored;
	ssize_t n = 1;
	long seconds;

	if (ssh_start(&s, options, &(struct strings){ 0 }, &ignored) < 0)
		return usual_s;
	ssh_set_timeout(&s, LOGIN_S);
	while (n > 0 && all.len < SETTINGS_MAX) {
		n = recv(s.fd, buf_room(&all, SETTINGS_MAX), SETTINGS_MAX, 0);
		all.len += n > 0 ? (size_t)n : 0;
	}
	line = strstr(buf_cstr(&all), key);
	seconds = line != NULL ? strtol(line + strlen(key), NULL, 10) : 0;
	return seconds > 0 ? (int)min_u64(seconds, TIMEOUT_MAX_S) : usual_s;
}

/* ---- the daemon's first answer ----------------------------------------- */

/* After ssh has closed its end. */
static int
explain(struct ssh *s, struct err *e)
{
	struct err said;
	const int code = ssh_wait(s, &said);
	const char *why = said.msg;

	if (code == NO_PROGRAM)
		return err_set(
			e, -EHOSTUNREACH,
			"\"swarm\" was not found on %s: install it there, in "
			"the PATH of non-interactive ssh commands.",
			s->to.host);
	if (code == SSH_FAILED)
		return err_set(e, -EHOSTUNREACH,
			       "Cannot connect to %s; ssh reports: %.400s.",
			       s->text, str_or(why, "the connection ended"));
	return err_set(e, -EHOSTUNREACH, "On %s: %.400s.", s->to.host,
		       str_or(why, "swarm exited without an error message"));
}

/* So the connection has every problem now, and not within a request. */
static int
ask_first(struct ssh *s, int seconds, struct err *e)
{
	owned(buf_fini) struct buf in = { 0 };

	(void)send(s->fd, PING, sizeof(PING) - 1, MSG_NOSIGNAL);
	while (in.len < ANSWER_MAX &&
	       (in.len < 4 || memcmp(in.p + in.len - 4, "\r\n\r\n", 4) != 0)) {
		ssize_t n =
			recv(s->fd, buf_room(&in, ANSWER_MAX), ANSWER_MAX, 0);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EAGAIN)
			return err_set(e, -ETIMEDOUT,
				       "%s did not respond within %d s.",
				       s->text, seconds);
		if (n <= 0)
			return explain(s, e);
		in.len += (size_t)n;
		if (in.len >= 5 && !str_starts(buf_cstr(&in), "HTTP/"))
			return err_set(
				e, -EPROTO,
				"%s printed \"%.*s\" before swarm's response: "
				"shell startup files must not print anything "
				"in non-interactive ssh sessions.",
				s->to.host,
				(int)min_u64(strcspn(in.p, "\r\n"), 60), in.p);
	}
	return 0;
}

static int
connect_with(const char *text, const char *const *options, int seconds,
	     struct err *e)
{
	owned(ssh_close) struct ssh s = { .text = text };
	owned(arena_fini) struct arena a = { 0 };
	const char *words[4] = { "swarm" };
	struct strings command = { words, 1 };
	int r = ssh_address_read(text, &a, &s.to, e);

	if (r < 0)
		return r;
	if (s.to.path != NULL)
		words[command.count++] =
			arena_printf(&a, "--host=unix://%s", s.to.path);
	words[command.count++] = "system";
	words[command.count++] = "dial-stdio";
	r = ssh_start(&s, options, &command, e);
	if (r < 0)
		return r;
	ssh_set_timeout(&s, seconds);
	r = ask_first(&s, seconds, e);
	if (r < 0)
		return r;
	ssh_set_timeout(&s, 0);
	s.pid = 0; /* it ends when the socket is closed */
	return fs_take(&s.fd);
}

int
ssh_connect(const char *text, struct err *e)
{
	const char *const options[] = { "-T", SSH_PLAIN, NULL };

	return connect_with(text, options, 0, e);
}

int
ssh_connect_soon(const char *text, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct ssh_address to;
	int s = ssh_address_read(text, &a, &to, e);

	if (s < 0)
		return s;
	s = ssh_timeout_s(&to, SOON_S);
	return connect_with(text,
			    (const char *const[]){ "-T", SSH_PLAIN,
						   SSH_TIMEOUTS(&a, s), NULL },
			    s + LOGIN_S, e);
}
