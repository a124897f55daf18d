/*
 * port_forward.c - connects a client with a port of a container, for "swarm
 * port-forward": POST /containers/ID/forward?port=80. The process "swarm
 * forward" does it, since it has to enter the container's network.
 */
#include "net/daemon/daemon.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/protocol/exec.h"
#include "exec/os/fs.h"
#include "exec/os/mem_trim.h"
#include "net/socket/pump.h"

#define ORDER_MAX 65536
#define CLIENT STDOUT_FILENO
#define NETWORK 3 /* a descriptor of the container's namespace */

/* ---- the daemon ------------------------------------------------------ */

void
forward_start(struct daemon *d, const struct request *r, int64_t pid)
{
	owned(buf_fini) struct buf typed = { 0 };
	own_fd int network = -1, client = -1, order = -1;
	struct forward_order o = { 0 };
	char path[64];

	(void)snprintf(path, sizeof(path), "/proc/%lld/ns/net", (long long)pid);
	network = open(path, O_RDONLY | O_CLOEXEC);
	if (!str_to_u64(request_query(r, "port"), &o.port) || o.port == 0 ||
	    o.port > UINT16_MAX || !r->upgrade || network < 0) {
		answer_error(d, r->id, 400,
			     "want ?port=NUMBER, and a connection to upgrade");
		return;
	}
	client = http_take_away(d->http, r->id, &typed);
	o.typed = (struct bytes){ (const uint8_t *)typed.p, typed.len };
	order = spawn_order(&forward_order_type, &o);
	if (client >= 0 && order >= 0)
		(void)spawn_self(d, "forward",
				 (const int[]){ order, client, -1, network },
				 4);
}

/* ---- the process ----------------------------------------------------- */

static int
connect_to(uint16_t port, struct err *e)
{
	const struct sockaddr_in v4 = {
		.sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr = { htonl(INADDR_LOOPBACK) },
	};
	const struct sockaddr_in6 v6 = {
		.sin6_family = AF_INET6,
		.sin6_port = htons(port),
		.sin6_addr = IN6ADDR_LOOPBACK_INIT,
	};
	own_fd int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	own_fd int fd6 = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int why;

	if (connect(fd, (const struct sockaddr *)&v4, sizeof(v4)) == 0)
		return fs_take(&fd);
	why = errno; /* that of IPv6 is often that there is none */
	if (connect(fd6, (const struct sockaddr *)&v6, sizeof(v6)) == 0)
		return fs_take(&fd6);
	return err_set(e, -why,
		       "nothing listens on port %u of the container: %s", port,
		       strerror(why));
}

static void
answer(const char *why)
{
	owned(buf_fini) struct buf out = { 0 };
	owned(buf_fini) struct buf body = { 0 };

	if (why == NULL) {
		buf_puts(&out,
			 "HTTP/1.1 101 UPGRADED\r\n"
			 "Content-Type: application/vnd.docker.raw-stream"
			 "\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
	} else {
		buf_puts(&body, "{\"message\":");
		json_quote(&body, why);
		buf_puts(&body, "}\n");
		buf_printf(&out,
			   "HTTP/1.1 502 Bad Gateway\r\n"
			   "Content-Type: application/json\r\n"
			   "Connection: close\r\nContent-Length: %zu\r\n\r\n",
			   body.len);
		buf_put(&out, body.p, body.len);
	}
	(void)send(CLIENT, out.p, out.len, MSG_NOSIGNAL);
}

int
forward_main(int argc, char **argv)
{
	owned(buf_fini) struct buf text = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct forward_order o = { 0 };
	struct err e;
	int fd = fs_read_fd(STDIN_FILENO, ORDER_MAX, &text, &e);

	(void)argc, (void)argv;
	slim_down();
	if (fd == 0)
		fd = model_json_read(&forward_order_type, buf_cstr(&text),
				     text.len, &a, &o, &e);
	if (fd == 0 && setns(NETWORK, CLONE_NEWNET) < 0)
		fd = err_set(&e, -errno, "cannot enter its network: %s",
			     strerror(errno));
	if (fd == 0)
		fd = connect_to((uint16_t)o.port, &e);
	answer(fd < 0 ? e.msg : NULL);
	if (fd >= 0)
		pump(CLIENT, fd, o.typed.p, o.typed.len);
	exit(0); /* see mem_trim.h */
}
