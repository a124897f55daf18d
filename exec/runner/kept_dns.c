/* kept_dns.c - see kept_dns.h. */
#include "exec/runner/kept_dns.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/shim_proto.h"

#define ANSWER_MS 500
#define EVENTS_MAX 8 /* before the answer */

/* Returns the connection, or a negative number. */
static int
ask(const char *dir, enum shim_verb verb, const int *fds, size_t count)
{
	const struct shim_request q = { .magic = SHIM_MAGIC, .verb = verb };
	struct err ignored;
	own_fd int conn = fd_connect_in(dir, &ignored);

	if (conn < 0 || fd_send(conn, &q, SHIM_REQUEST_HEAD, fds, count) < 0)
		return -1;
	return fs_take(&conn);
}

void
kept_dns_put(const char *dir, const int fds[2])
{
	own_fd int conn = ask(dir, SHIM_KEEP_DNS, fds, 2);
	char ignored;

	/* Closing with unread events would reset the connection, and the shim
	 * would lose the request. */
	if (conn >= 0 && shutdown(conn, SHUT_RD) == 0)
		while (recv(conn, &ignored, 1, 0) > 0)
			;
}

bool
kept_dns_get(const char *dir, int ret_fds[2])
{
	own_fd int conn = ask(dir, SHIM_GIVE_DNS, NULL, 0);

	for (int i = 0; conn >= 0 && i < EVENTS_MAX; i++) {
		int fds[2] = { -1, -1 };
		struct shim_event v;
		size_t count = 0;
		ssize_t n;

		if (poll(&(struct pollfd){ conn, POLLIN, 0 }, 1, ANSWER_MS) <=
		    0)
			return false;
		n = fd_receive(conn, &v, sizeof(v), fds, 2, &count);
		if (count == 2) { /* no other event has two */
			memcpy(ret_fds, fds, sizeof(fds));
			return true;
		}
		fs_closep(&fds[0]);
		if (n <= 0 || !shim_event_valid(&v, (size_t)n) ||
		    v.type == SHIM_DNS)
			return false;
	}
	return false;
}
