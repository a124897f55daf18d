/* shell.c - a shell in a container, in the page. The browser sends keys as
 * data, and the size of its terminal as a text: "24 80". It gets what the shell
 * writes as data, and why it ended as a text. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/protocol/exec.h"
#include "net/cli/container/container.h"
#include "net/cli/ui/ui.h"
#include "net/ui/frame.h"

#define PIECE_MAX 16384
#define SIZE_MAX_LEN 20

struct shell {
	struct ui_visit *v;
	struct container_stream s;
	struct buf in;	  /* from the browser */
	struct buf typed; /* for the shell */
	bool over;
};

static const char *const words[] = {
	"sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"
};
static const char *const env[] = { "TERM=xterm" };
static const struct exec_config config = {
	.attach_stdin = true,
	.attach_stdout = true,
	.attach_stderr = true,
	.tty = true,
	.hang_up = true,
	.detach_keys = "ctrl-@,ctrl-@", /* shells use those of Docker */
	.env = { (const char **)env, ARRAY_LEN(env) },
	.cmd = { (const char **)words, ARRAY_LEN(words) },
};

static bool
tell(const struct shell *sh, enum frame_kind kind, const void *p, size_t len)
{
	owned(buf_fini) struct buf out = { 0 };

	frame_put(&out, kind, p, len);
	return ui_send(sh->v, &out);
}

/* "24 80" */
static void
resize(struct shell *sh, const char *text, size_t len)
{
	owned(buf_fini) struct buf ignored = { 0 };
	char size[SIZE_MAX_LEN] = { 0 };
	unsigned rows, columns;
	struct err e;

	if (len >= sizeof(size))
		return;
	memcpy(size, text, len);
	if (sscanf(size, "%4u %4u", &rows, &columns) != 2)
		return;
	/* The shell may have ended just now. */
	(void)cli_ask(sh->v->cli, "POST",
		      cli_path(sh->v->cli, sh->s.resize,
			       &(struct params){
				       .lines = { true, rows },
				       .columns = { true, columns },
			       }),
		      NULL, &ignored, &e);
}

static void
take_frames(struct shell *sh)
{
	while (!sh->over) {
		struct frame f = frame_read(sh->in.p, sh->in.len);

		if (f.kind == FRAME_MORE)
			return;
		if (f.kind == FRAME_BAD || f.kind == FRAME_CLOSE)
			sh->over = true;
		else if (f.kind == FRAME_DATA)
			buf_put(&sh->typed, f.data, f.len);
		else if (f.kind == FRAME_TEXT)
			resize(sh, f.data, f.len);
		else if (f.kind == FRAME_PING)
			sh->over = !tell(sh, FRAME_PONG, f.data, f.len);
		buf_drop(&sh->in, f.used);
	}
}

static void
read_browser(struct shell *sh)
{
	ssize_t n = recv(sh->v->fd, buf_room(&sh->in, PIECE_MAX), PIECE_MAX,
			 MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	sh->in.len += n > 0 ? (size_t)n : 0;
	sh->over = n <= 0;
	take_frames(sh);
}

static void
read_shell(struct shell *sh)
{
	char piece[PIECE_MAX];
	ssize_t n = recv(sh->s.fd, piece, sizeof(piece), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	sh->over = n <= 0 || !tell(sh, FRAME_DATA, piece, (size_t)n);
}

static void
write_shell(struct shell *sh)
{
	ssize_t n = send(sh->s.fd, sh->typed.p, sh->typed.len,
			 MSG_DONTWAIT | MSG_NOSIGNAL);

	if (n > 0)
		buf_drop(&sh->typed, (size_t)n);
	else if (n < 0 && errno != EAGAIN && errno != EINTR)
		buf_clear(&sh->typed); /* nothing reads it; the end follows */
}

/* Reads nothing from the browser while the shell has not taken what was
 * typed. */
static void
talk(struct shell *sh)
{
	while (!sh->over) {
		bool typed = sh->typed.len > 0;
		struct pollfd p[] = {
			{ sh->s.fd, (short)(POLLIN | (typed ? POLLOUT : 0)),
			  0 },
			{ typed ? -1 : sh->v->fd, POLLIN, 0 },
		};

		if (poll(p, ARRAY_LEN(p), -1) < 0 && errno != EINTR)
			return;
		if ((p[0].revents & POLLOUT) != 0)
			write_shell(sh);
		if ((p[0].revents & ~POLLOUT) != 0)
			read_shell(sh);
		if (p[1].revents != 0 && !sh->over)
			read_browser(sh);
	}
}

static void
report_end(const struct shell *sh, const char *path)
{
	char text[ERR_MSG_MAX + 64];
	int code = 0;
	struct err e;

	if (container_exec_code(sh->v->cli, path, &code, &e) < 0)
		(void)snprintf(text, sizeof(text), "%s", e.msg);
	else if (code == 126 || code == 127)
		(void)snprintf(text, sizeof(text),
			       "The image of this container has no shell.");
	else
		(void)snprintf(text, sizeof(text),
			       "The shell exited with code %d.", code);
	(void)tell(sh, FRAME_TEXT, text, strlen(text));
}

void
ui_shell(struct ui_visit *v, const char *container, const char *key)
{
	owned(buf_fini) struct buf out = { 0 };
	struct shell sh = { .v = v };
	const char *path;
	struct err e;

	frame_accept(&out, key);
	http_io_rest(&v->io, &sh.in);
	if (!ui_send(v, &out))
		return;
	if (container_exec_new(v->cli, container, &config, &path, &e) < 0 ||
	    container_exec_start(v->cli, path, &config, &sh.s, &e) < 0) {
		(void)tell(&sh, FRAME_TEXT, e.msg, strlen(e.msg));
	} else {
		(void)tell(&sh, FRAME_DATA, sh.s.first.p, sh.s.first.len);
		take_frames(&sh);
		talk(&sh);
		report_end(&sh, path);
		(void)close(sh.s.fd);
	}
	(void)tell(&sh, FRAME_CLOSE, NULL, 0);
	buf_fini(&sh.s.first);
	buf_fini(&sh.in);
	buf_fini(&sh.typed);
}
