/* dial_stdio.c - swarm system dial-stdio: stdin and stdout are a connection to
 * the daemon. The clients of other hosts run it by ssh. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>
#include <fcntl.h>

#include "core/base/mem.h"
#include "net/cli/rows.h"

#define PIECE_MAX 262144

/* Returns false at the end, or if one side has gone away. */
static bool
pass(int from, int to, char *piece)
{
	ssize_t len = read(from, piece, PIECE_MAX), n;

	if (len < 0)
		return errno == EINTR;
	for (ssize_t at = 0; at < len; at += n) {
		n = write(to, piece + at, (size_t)(len - at));
		if (n < 0 && errno != EINTR)
			return false;
		n = n < 0 ? 0 : n;
	}
	return len > 0;
}

static void *
send_all(void *ctx)
{
	const int *daemon_fd = ctx;
	char *piece = mem_new(PIECE_MAX);

	(void)fcntl(STDIN_FILENO, F_SETPIPE_SZ, PIECE_MAX); /* for uploads */
	while (pass(STDIN_FILENO, *daemon_fd, piece))
		;
	(void)shutdown(*daemon_fd, SHUT_WR);
	mem_free(piece);
	return NULL;
}

/* Runs until the daemon closes the connection, or stdout is closed. */
static void
receive_all(int fd)
{
	struct pollfd v[] = { { .fd = fd, .events = POLLIN },
			      { .fd = STDOUT_FILENO } };
	char *piece = mem_new(PIECE_MAX);

	while (poll(v, ARRAY_LEN(v), -1) >= 0 || errno == EINTR)
		if (v[1].revents != 0 ||
		    (v[0].revents != 0 && !pass(fd, STDOUT_FILENO, piece)))
			break;
	mem_free(piece);
}

static int
cmd_dial_stdio(struct cli *cli, const struct parsed *p)
{
	pthread_t sender;
	struct err e;
	int fd = cli_connect(cli, &e);

	(void)p;
	if (fd < 0)
		return cli_fail_err(cli, &e);
	if (pthread_create(&sender, NULL, send_all, &fd) != 0)
		return cli_fail(cli, "Cannot start a thread.");
	pthread_detach(sender);
	receive_all(fd);
	/* The other thread may wait for input, and ends with the process. */
	_exit(CLI_OK);
}

const struct command dial_stdio_commands[] = {
	{ "system dial-stdio", NULL, "",
	  "Connect stdin and stdout to the daemon, for clients that use ssh",
	  "swarm system dial-stdio", NO_FLAGS, 0, 0,
	  COMMAND_HIDDEN | COMMAND_NO_CONTEXT, cmd_dial_stdio },
	{ 0 },
};
