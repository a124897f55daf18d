/*
 * tcp_api.c - "swarm tcp-api" does TLS for one client of the API over TCP.
 * CHILD_EXTRA is its connection to the daemon.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "exec/os/lingering_close.h"
#include "exec/os/log.h"
#include "net/remote/tcp_api.h"
#include "net/socket/address.h"
#include "net/daemon/child/child.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

#define REFUSED_S 5 /* for a client to read why it is refused */

static void
log_refusal(const struct err *e)
{
	struct sockaddr_storage sa;
	socklen_t len = sizeof(sa);
	char text[IP_TEXT_MAX] = "a client by TCP";
	struct ip ip;

	if (getpeername(CHILD_OUT, (struct sockaddr *)&sa, &len) == 0 &&
	    ip_from_socket(&sa, &ip))
		ip_format(&ip, text);
	log_print(LOG_WARN, "%s is refused as a client: %s", text, e->msg);
}

int
child_tcp_api(int argc, char **argv)
{
	owned(arena_fini) struct arena a = { 0 };
	struct tls_files f;
	struct err e;
	int r = message_receive(MESSAGE_FD, &tls_files_type, &a, &f, &e);

	(void)argc, (void)argv;
	if (r == 0)
		r = tcp_api_answer(&f, CHILD_OUT, CHILD_EXTRA, &e);
	if (r < 0) {
		log_refusal(&e);
		(void)alarm(REFUSED_S);
	}
	lingering_close(CHILD_OUT);
	return 0;
}
