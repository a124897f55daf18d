/* cmd_ui.c - swarm ui: listens for the user's browser; see ui.h. */
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "net/cli/rows.h"
#include "net/cli/ui/ui.h"
#include "net/socket/forking.h"
#include "net/socket/listen.h"
#include "exec/os/log.h"
#include "exec/os/random.h"
#include "exec/os/spawn.h"

#define TOKEN_BYTES 16
#define VISITS_MAX 100 /* connections; a browser has up to 6 */
#define LINGER_S 2
#define PUBLIC_PORT 8080

struct ui {
	struct cli *cli;
	int fd;
	bool is_public; /* everybody may read */
	uint16_t port;
	char token[2 * TOKEN_BYTES + 1];
	/* Every user of this computer can read the address in the arguments of
	 * the browser that we started, so only our user may come. */
	bool only_own;
};

static int
listen_here(struct ui *ui, struct err *e)
{
	struct sockaddr_in sa = { 0 };
	socklen_t len = sizeof(sa);
	/* In the client's container, a published port arrives at another
	 * address. The token is still required. */
	const char *own = str_empty(getenv("SWARM_UI_IN_CONTAINER"))
				  ? "127.0.0.1"
				  : "0.0.0.0";
	struct ip ip;

	check(ip_parse(ui->is_public ? "::" : own, &ip));
	ui->fd = listen_at(&ip, ui->port, DOOR_BACKLOG);
	if (ui->fd < 0)
		return err_set(e, ui->fd, "Cannot listen on port %u: %s.",
			       ui->port, strerror(-ui->fd));
	if (!ui->is_public &&
	    getsockname(ui->fd, (struct sockaddr *)&sa, &len) == 0)
		ui->port = ntohs(sa.sin_port);
	return 0;
}

/* ---- the browser --------------------------------------------------------- */

/* Under sudo, the desktop belongs to the invoking user, not to root. */
static bool
has_desktop(void)
{
	return (!str_empty(getenv("DISPLAY")) ||
		!str_empty(getenv("WAYLAND_DISPLAY"))) &&
	       getenv("SUDO_UID") == NULL;
}

static void
open_browser(struct ui *ui, const char *address)
{
	const char *argv[] = { "xdg-open", address, NULL };
	/* It must not write into the terminal. */
	const struct spawn how = { .fds = { -1, -1, -1 }, .keeps_env = true };
	struct err ignored;

	(void)spawn(argv, &how, &ignored); /* the address is printed, too */
	ui->only_own = true;
}

/* Returns whether another user's program has the other end, by the kernel's
 * table of connections. */
static bool
is_foreign(const struct ui *ui, int fd)
{
	struct sockaddr_in from = { 0 };
	socklen_t len = sizeof(from);
	char line[256], ends[64];
	unsigned uid = (unsigned)-1;
	FILE *f = fopen("/proc/net/tcp", "re");

	(void)getpeername(fd, (struct sockaddr *)&from, &len); /* or no match */
	(void)snprintf(ends, sizeof(ends), " %08X:%04X %08X:%04X ",
		       from.sin_addr.s_addr, ntohs(from.sin_port),
		       htonl(INADDR_LOOPBACK), ui->port);
	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		const char *at = strstr(line, ends);

		if (at != NULL &&
		    sscanf(at + strlen(ends), "%*s %*s %*s %*s %u", &uid) == 1)
			break;
	}
	if (f != NULL)
		(void)fclose(f);
	return uid != geteuid();
}

/* ---- connections --------------------------------------------------------- */

/* In the process of a connection. */
static int
visit(void *ctx, int fd, int door_fd)
{
	const struct ui *ui = ctx;
	const struct timeval linger = { .tv_sec = LINGER_S };
	struct cli own = *ui->cli;
	struct ui_visit v = { .cli = &own,
			      .fd = fd,
			      .door_fd = door_fd,
			      .token = ui->is_public ? NULL : ui->token };
	char rest[4096];

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (ui->only_own && is_foreign(ui, fd))
		return 0;
	own.http = NULL;
	arena_init(&own.arena);
	ui_visit(&v);
	/* With unread data, close() could destroy the last answer. */
	(void)shutdown(fd, SHUT_WR);
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &linger, sizeof(linger));
	while (recv(fd, rest, sizeof(rest), 0) > 0)
		;
	return 0;
}

static void
accept_all(struct ui *ui)
{
	/* Browsers open connections in advance, and leave some unused. */
	if (!ui->is_public)
		log_up_to(LOG_ERROR);
	forking_run(&(struct forking){
		.listen_fd = ui->fd,
		.stop_fd = -1,
		.rule = { .name = "the web console",
			  .places = 2 * VISITS_MAX,
			  .share = VISITS_MAX,
			  .deadline_ms = 10000,
			  .yield_ms = 1000 },
		.known_max = VISITS_MAX,
		.serve = visit,
		.ctx = ui,
	});
}

static void
invite(struct ui *ui, bool opens)
{
	struct cli *cli = ui->cli;
	const char *address;

	if (ui->is_public) {
		fprintf(cli->out,
			"Anyone can view the web console on port %u.\n",
			ui->port);
		(void)fflush(cli->out);
		return;
	}
	address = arena_printf(&cli->arena, "http://127.0.0.1:%u/%s/", ui->port,
			       ui->token);
	fprintf(cli->out, "%s\n", address);
	(void)fflush(cli->out);
	if (opens && has_desktop())
		open_browser(ui, address);
}

/* The first process of a container ends only by signals that it handles. */
static void
on_stop(int number)
{
	(void)number;
	_exit(0);
}

static int
cmd_ui(struct cli *cli, const struct parsed *p)
{
	struct ui ui = { .cli = cli, .is_public = flag_bool(p, "public") };
	uint64_t port = flag_u64(p, "port");
	struct err e;

	if (port > UINT16_MAX)
		return cli_fail(cli, "%llu is not a valid port.",
				(unsigned long long)port);
	ui.port = port == 0 && ui.is_public ? PUBLIC_PORT : (uint16_t)port;
	random_hex(ui.token, sizeof(ui.token));
	if (listen_here(&ui, &e) < 0)
		return cli_fail_err(cli, &e);
	(void)sigaction(SIGTERM, &(struct sigaction){ .sa_handler = on_stop },
			NULL);
	invite(&ui, !flag_bool(p, "no-open"));
	accept_all(&ui);
	return CLI_OK;
}

static const struct flag ui_flags[] = {
	FLAG("no-open", 0, FLAG_BOOL,
	     "Only print the address; do not open a browser"),
	FLAG("port", 'p', FLAG_U64,
	     "Listen on this port (default any free one, or 8080 with "
	     "--public)"),
	FLAG("public", 0, FLAG_BOOL,
	     "Listen on all addresses, and let anyone view hosts, services and "
	     "tasks, but nothing else"),
};

const struct command ui_commands[] = {
	{ "ui", NULL, "[OPTIONS]",
	  "Open the web console in a browser on this computer",
	  "swarm -H ssh://root@host1 ui", FLAG_ARRAY(ui_flags), 0, 0, 0,
	  cmd_ui },
	{ 0 },
};
