/* credential_helper.c - see credential_helper.h. */
#include "net/cli/image/credential_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/spawn.h"

#define OUTPUT_MAX 65536
#define TIME_MS 120000
#define NAME_MAX_LEN 64
#define NOT_FOUND "credentials not found"

struct child {
	pid_t pid;
	int in, out;
};

static int
start(const char *program, const char *verb, struct child *ret, struct err *e)
{
	const char *argv[] = { program, verb, NULL };
	int in[2], out[2], r;

	if (pipe2(in, O_CLOEXEC) < 0)
		return err_set(e, -errno, "make a pipe: %s", strerror(errno));
	if (pipe2(out, O_CLOEXEC) < 0) {
		r = err_set(e, -errno, "make a pipe: %s", strerror(errno));
		(void)close(in[0]);
		(void)close(in[1]);
		return r;
	}
	ret->pid =
		spawn(argv,
		      &(struct spawn){ .fds = { in[0], out[1], STDERR_FILENO },
				       .keeps_env = true },
		      e);
	r = ret->pid < 0 ? -ret->pid : 0;
	(void)close(in[0]);
	(void)close(out[1]);
	ret->in = in[1];
	ret->out = out[0];
	if (r == 0)
		return 0;
	(void)close(ret->in);
	(void)close(ret->out);
	return err_set(e, -r == -ENOENT ? -ENOEXEC : -r, "cannot run %s: %s",
		       program, strerror(r));
}

/* The input is shorter than a pipe's buffer, or the helper reads it. */
static void
send_input(struct child *c, const char *input)
{
	struct sigaction ignore = { .sa_handler = SIG_IGN }, old;

	(void)sigaction(SIGPIPE, &ignore, &old);
	while (*input != '\0') {
		ssize_t n = write(c->in, input, strlen(input));

		if (n < 0)
			break; /* it has exited, and its output says why */
		input += n;
	}
	(void)close(c->in);
	(void)sigaction(SIGPIPE, &old, NULL);
}

/* Returns false if the helper writes too much or takes too long. */
static bool
read_output(struct child *c, struct buf *ret)
{
	int64_t end = clock_mono_ms() + TIME_MS;
	char piece[4096];

	for (;;) {
		struct pollfd p = { .fd = c->out, .events = POLLIN };
		int64_t left = end - clock_mono_ms();
		ssize_t n;

		if (left <= 0 || ret->len > OUTPUT_MAX)
			return false;
		if (poll(&p, 1, (int)left) <= 0)
			continue;
		n = read(c->out, piece, sizeof(piece));
		if (n <= 0)
			return n == 0;
		buf_put(ret, piece, (size_t)n);
	}
}

static int
finish(struct child *c, const char *program, const struct buf *out,
       struct err *e)
{
	const char *text = out->len > 0 ? out->p : "";
	int len = (int)strcspn(text, "\r\n");

	if (spawn_wait(c->pid) == 0)
		return 0;
	return err_set(e, str_starts(text, NOT_FOUND) ? -ENOENT : -EIO,
		       "%s failed: %.*s", program, len > 200 ? 200 : len, text);
}

int
credential_helper(const char *name, const char *verb, const char *input,
		  struct buf *ret, struct err *e)
{
	char program[sizeof("docker-credential-") + NAME_MAX_LEN];
	struct child c;
	bool fine;
	int r;

	if (strchr(name, '/') != NULL || strlen(name) > NAME_MAX_LEN)
		return err_set(e, -EINVAL,
			       "invalid name of a credential helper: %.80s",
			       name);
	snprintf(program, sizeof(program), "docker-credential-%s", name);
	r = start(program, verb, &c, e);
	if (r < 0)
		return r;
	send_input(&c, input);
	fine = read_output(&c, ret);
	(void)close(c.out);
	if (!fine)
		(void)kill(c.pid, SIGKILL);
	(void)buf_cstr(ret);
	r = finish(&c, program, ret, e);
	return fine ? r
		    : err_set(e, -ETIMEDOUT,
			      "%s writes more than %d bytes, or took longer "
			      "than %d seconds",
			      program, OUTPUT_MAX, TIME_MS / 1000);
}
