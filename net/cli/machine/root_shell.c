/* root_shell.c - commands as root over ssh, by sudo or doas; see root_shell.h.
 */
#include "net/cli/machine/root_shell.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/embed.h"
#include "core/base/str.h"
#include "core/base/shell_word.h"
#include "exec/os/fs.h"
#include "net/cli/machine/transcript.h"

#define CONNECT_S 10
#define SILENT_MINUTES_MAX 15
#define DONE "printf " TRANSCRIPT_MARK "y"
#define FAILED "printf " TRANSCRIPT_MARK "n"
/* The mark is split because sudo quotes a command that it refuses. */
#define ROOT_SHELL "sh -c 'printf %sy " TRANSCRIPT_MARK "; exec sh'"
/* With exec, no shell is left to take a late password for a command. doas reads
 * a password only from a terminal. */
#define BECOME_ROOT                                                            \
	"exec 2>&1; if [ \"$(id -u)\" = 0 ]; then " DONE "; "                  \
	"elif doas -n sh -c : </dev/null >/dev/null 2>&1; then "               \
	"exec doas -n " ROOT_SHELL "; "                                        \
	"elif command -v sudo >/dev/null; then "                               \
	"exec sudo -S -p " TRANSCRIPT_MARK "p " ROOT_SHELL "; "                \
	"elif command -v doas >/dev/null; then "                               \
	"echo \"doas cannot be given a password: end its configuration "       \
	"with 'permit nopass $(id -un)', or log in as root\"; exit; "          \
	"else echo 'neither sudo nor doas is installed: log in as root'; "     \
	"exit; fi"

EMBED_TEXT(install_script_text, "net/cli/machine/install.sh")
EMBED_TEXT(systemd_unit_text, "etc/swarm.service")
EMBED_TEXT(openrc_script_text, "etc/swarm.openrc")

const char *
root_shell_script(struct arena *a)
{
	return arena_printf(a, "%s\nsystemd_unit=%s\nopenrc_script=%s\n",
			    install_script_text,
			    shell_word_quote(a, systemd_unit_text),
			    shell_word_quote(a, openrc_script_text));
}

static int
explain_end(struct machine *m)
{
	const char *last = transcript_last_line(&m->output);

	if (ssh_wait(&m->ssh, &m->e) != SSH_FAILED && !str_empty(last))
		return err_set(&m->e, -ECONNRESET, "%s", last);
	if (str_empty(m->e.msg))
		return err_set(&m->e, -ECONNRESET, "the connection ended");
	return err_wrap(&m->e, -ECONNRESET, "ssh");
}

/* Returns the next enum transcript_mark, or -errno. The text after a mark in
 * the same piece is the rest of sudo's prompt. */
static int
await_mark(struct machine *m)
{
	char piece[4096];
	ssize_t n;

	buf_clear(&m->output);
	while ((n = recv(m->ssh.fd, piece, sizeof(piece), 0)) > 0 ||
	       (n < 0 && errno == EINTR))
		for (ssize_t i = 0; i < n; i++) {
			enum transcript_mark mark =
				transcript_add(&m->output, piece[i]);

			if (mark != TRANSCRIPT_MORE)
				return (int)mark;
		}
	if (n < 0 && errno == EAGAIN)
		return err_set(&m->e, -ETIMEDOUT, "no answer for %d minutes",
			       SILENT_MINUTES_MAX);
	return explain_end(m);
}

static int
send_line(struct machine *m, const char *text)
{
	const char *line = arena_printf(&m->arena, "%s\n", text);

	/* If the host has stopped reading, its output says why. */
	(void)fs_write_all(m->ssh.fd, line, strlen(line));
	return await_mark(m);
}

static int
result_of(struct machine *m, int mark)
{
	if (mark < 0 || mark == TRANSCRIPT_DONE)
		return mark < 0 ? mark : 0;
	return err_set(&m->e, -ECHILD, "%s",
		       str_or(transcript_last_line(&m->output),
			      "a command failed without a message"));
}

/* option may be NULL. The login is not shared with later ones, which must get
 * the user's new group. */
static int
log_in(struct machine *m, const char *option)
{
	const int seconds = ssh_timeout_s(&m->ssh.to, CONNECT_S);
	const char *const options[] = { "-T",
					SSH_TIMEOUTS(&m->arena, seconds),
					"-oControlMaster=no",
					SSH_PLAIN,
					option,
					NULL };
	const char *shell[] = { "sh" };
	int r = ssh_start(&m->ssh, options, &(struct strings){ shell, 1 },
			  &m->e);

	if (r < 0)
		return r;
	ssh_set_timeout(&m->ssh, SILENT_MINUTES_MAX * 60);
	return result_of(m, send_line(m, DONE));
}

/* ssh asks about unknown hosts and passphrases on the terminal, where only one
 * can do so at a time. So all first try without questions. */
static int
connect_to(struct machine *m)
{
	int r = log_in(m, "-oBatchMode=yes");

	if (r == 0 || (strstr(m->e.msg, "Host key verification") == NULL &&
		       strstr(m->e.msg, "Permission denied") == NULL))
		return r;
	ssh_close(&m->ssh);
	(void)fleet_lock(m);
	r = log_in(m, NULL);
	fleet_unlock(m);
	return r;
}

int
root_shell_open(struct machine *m)
{
	int r = connect_to(m);

	if (r == 0)
		r = send_line(m, BECOME_ROOT);
	while (r == TRANSCRIPT_PASSWORD) {
		const char *password = fleet_password(m);

		r = password != NULL ? send_line(m, password) : -EACCES;
	}
	if (r == TRANSCRIPT_DONE)
		r = send_line(m, arena_printf(&m->arena, "%scd /; " DONE,
					      root_shell_script(&m->arena)));
	return result_of(m, r);
}

int
root_shell_run(struct machine *m, const char *fmt, ...)
{
	const char *command;
	va_list ap;

	va_start(ap, fmt);
	command = arena_vprintf(&m->arena, fmt, ap);
	va_end(ap);
	command = arena_printf(
		&m->arena, "(%s) </dev/null && " DONE " || " FAILED, command);
	return result_of(m, send_line(m, command));
}

int
root_shell_test(struct machine *m, const char *command)
{
	int r = root_shell_run(m, "%s", command);

	return r == 0 || r == -ECHILD ? r == 0 : r;
}

/* If head fails, as on a full disk, the shell must end: it would run the rest
 * of the file as commands. */
int
root_shell_upload(struct machine *m, const char *suffix,
		  const struct buf *content)
{
	const char *command =
		arena_printf(&m->arena,
			     "prepare_file %s; " DONE
			     "; head -c %zu >\"$file\" || exit; " DONE,
			     suffix, content->len);
	int r = result_of(m, send_line(m, command));

	if (r < 0)
		return r;
	(void)fs_write_all(m->ssh.fd, content->p, content->len); /* as above */
	return result_of(m, await_mark(m));
}
