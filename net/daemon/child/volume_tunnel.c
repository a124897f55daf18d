/*
 * volume_tunnel.c - "swarm volume-tunnel RUN" connects CHILD_OUT with the
 * volume senders of another node, until one side hangs up. It reports nothing:
 * a look that fails is followed by a sync with a connection of its own.
 */
#include <unistd.h>

#include "core/protocol/api_proxy.h"
#include "exec/os/child.h"
#include "exec/os/confine.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "net/remote/peer_client.h"
#include "net/remote/peer_server.h"
#include "net/tls/duplex.h"

static int
run(const struct api_proxy_order *o, const char *run_dir, struct err *e)
{
	const struct peer_address to = { o->node_id, o->addr,
					 PEER_SERVER_VOLUME };
	struct stream s = { -1, CHILD_OUT, PEER_CONNECT_MS, NULL };
	struct peer_client peer = { 0 };
	int r = confine_client(run_dir, e);

	if (r == 0)
		r = peer_client_open(&peer, &o->identity, &to, &s, e);
	if (r == 0)
		r = confine_calls(e);
	return r < 0 ? r : duplex_plain(&peer.tls.eng, s.fd, CHILD_OUT, e);
}

int
child_volume_tunnel(int argc, char **argv)
{
	struct api_proxy_order o;
	struct arena a = { 0 };
	struct err e;

	if (argc != 2 ||
	    message_receive(MESSAGE_FD, &api_proxy_order_type, &a, &o, &e) < 0)
		return 2;
	/* The files that exit handlers need are out of reach. */
	_exit(run(&o, argv[1], &e) < 0);
}
