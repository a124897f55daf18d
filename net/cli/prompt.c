/* prompt.c - see prompt.h. */
#include "net/cli/prompt.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "core/base/text.h"

static void
on_interrupt(int signo)
{
	/* Only interrupts read(), so that the terminal's echo is restored. */
	(void)signo;
}

/* Returns the line's length. Reads single bytes, because anything after the
 * line may be for another reader. */
static int
read_line(int fd, const char *what, char *ret, size_t cap, struct err *e)
{
	size_t len = 0;
	ssize_t n;

	while ((n = read(fd, ret + len, 1)) == 1 && ret[len] != '\n')
		if (++len == cap)
			return err_set(e, -E2BIG,
				       "the %s is longer than %zu bytes", what,
				       cap - 1);
	if (n < 0)
		return err_set(e, -errno, "read the %s: %s", what,
			       strerror(errno));
	ret[len] = '\0';
	return (int)len;
}

static int
read_silently(struct cli *cli, const char *what, char *ret, size_t cap,
	      struct err *e)
{
	struct termios was, quiet;
	struct sigaction old;
	bool silent = tcgetattr(cli->in_fd, &was) == 0;
	int rc;

	(void)sigaction(SIGINT,
			&(struct sigaction){ .sa_handler = on_interrupt },
			&old);
	if (silent) {
		quiet = was;
		quiet.c_lflag &= ~(tcflag_t)ECHO;
		(void)tcsetattr(cli->in_fd, TCSAFLUSH, &quiet);
	}
	rc = read_line(cli->in_fd, what, ret, cap, e);
	if (silent)
		(void)tcsetattr(cli->in_fd, TCSAFLUSH, &was);
	(void)sigaction(SIGINT, &old, NULL);
	fputc('\n', cli->out);
	return rc;
}

static int
ask(struct cli *cli, const struct prompt *l, char *ret, size_t cap,
    struct err *e)
{
	if (cli->in_tty) {
		fputs(l->prompt, cli->out);
		(void)fflush(cli->out);
	}
	return cli->in_tty && l->echo == PROMPT_HIDDEN
		       ? read_silently(cli, l->what, ret, cap, e)
		       : read_line(cli->in_fd, l->what, ret, cap, e);
}

int
prompt(struct cli *cli, const struct prompt *l, char *ret, size_t cap,
       struct err *e)
{
	int len = ask(cli, l, ret, cap, e);

	return len < 0 ? len : 0;
}

int
prompt_text(struct cli *cli, const struct prompt *l, size_t cap, char **ret,
	    struct err *e)
{
	char *bytes = arena_alloc(&cli->arena, cap);
	int len = ask(cli, l, bytes, cap, e);

	if (len < 0)
		return len;
	return text_decode(l->what, bytes, (size_t)len, &cli->arena, ret, e);
}
