/*
 * port_forward.c - connects a client with a port of a container, for "swarm
 * port-forward": POST /containers/ID/forward?port=80. The process "swarm
 * container-port" does it, since it has to enter the container's network.
 */
#include <fcntl.h>
#include <stdio.h>

#include "core/base/str.h"
#include "core/protocol/exec.h"
#include "exec/os/fs.h"
#include "net/daemon/api/api.h"

void
api_port_forward(struct daemon *d, const struct request *r, int64_t pid)
{
	owned(buf_fini) struct buf typed = { 0 };
	own_fd int network = -1;
	int client;
	struct forward_order o = { .port = r->params.port.v };
	char path[64];

	(void)snprintf(path, sizeof(path), "/proc/%lld/ns/net", (long long)pid);
	network = open(path, O_RDONLY | O_CLOEXEC);
	if (o.port == 0 || o.port > UINT16_MAX || !r->upgrade || network < 0) {
		api_refuse(d, r->id, 400,
			   "want ?port=NUMBER, and a connection to upgrade");
		return;
	}
	client = http_take_away(d->http, r->id, &typed);
	o.typed = (struct bytes){ (const uint8_t *)typed.p, typed.len };
	api_hand_over(d,
		      (struct child_config){ .command = "container-port",
					     .order_type = &forward_order_type,
					     .order = &o,
					     .extra_fd = network },
		      client);
}
