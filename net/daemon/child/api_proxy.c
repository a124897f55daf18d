/*
 * api_proxy.c - "swarm api-proxy" connects a client with the API of another
 * node.
 */
#include <sys/socket.h>

#include "core/base/str.h"
#include "core/protocol/http_text.h"
#include "exec/os/lingering_close.h"
#include "net/remote/api_proxy.h"
#include "net/daemon/child/child.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

#define CLIENT_BUFFER (1 << 20) /* so that it is woken up less often */

int
child_api_proxy(int argc, char **argv)
{
	owned(buf_fini) struct buf answer = { 0 };
	owned(arena_wipe) struct arena a = { 0 };
	struct api_proxy_order o = { 0 };
	struct err e;
	int r = message_receive(MESSAGE_FD, &api_proxy_order_type, &a, &o, &e);

	(void)argc, (void)argv;
	(void)setsockopt(CHILD_OUT, SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ CLIENT_BUFFER }, sizeof(int));
	if (r == 0)
		r = api_proxy(&o, CHILD_OUT, &e);
	if (r < 0) {
		http_put_refusal(&answer, 502, HTTP_CLOSE,
				 arena_printf(&a, "cannot reach node %s: %s",
					      str_or(o.hostname, ""), e.msg));
		(void)send(CHILD_OUT, answer.p, answer.len, MSG_NOSIGNAL);
	}
	lingering_close(CHILD_OUT);
	return 0;
}
