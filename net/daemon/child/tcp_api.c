/*
 * tcp_api.c - "swarm tcp-api" does TLS for one client of the API over TCP.
 * CHILD_EXTRA is its connection to the daemon.
 */
#include <unistd.h>

#include "exec/os/lingering_close.h"
#include "net/remote/tcp_api.h"
#include "net/daemon/child/child.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

#define REFUSED_S 5 /* for a client to read why it is refused */

/* Ends this process if the daemon, which has the deadline, ends first. */
#define HANDSHAKE_MAX_S 30

static void
report(const char *refusal)
{
	const struct tcp_api_verdict v = { refusal };

	/* Without the daemon, CHILD_EXTRA ends, too. */
	(void)message_send(MESSAGE_FD, &tcp_api_verdict_type, &v);
}

static void
on_accepted(void)
{
	(void)alarm(0);
	report(NULL);
}

int
child_tcp_api(int argc, char **argv)
{
	owned(arena_fini) struct arena a = { 0 };
	struct tls_files f;
	struct err e;
	int r = message_receive(MESSAGE_FD, &tls_files_type, &a, &f, &e);

	(void)argc, (void)argv;
	(void)alarm(HANDSHAKE_MAX_S);
	if (r == 0)
		r = tcp_api_answer(&f, CHILD_OUT, CHILD_EXTRA, on_accepted, &e);
	if (r < 0) {
		report(e.msg);
		(void)alarm(REFUSED_S);
	}
	lingering_close(CHILD_OUT);
	return 0;
}
