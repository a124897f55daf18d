/* tcp_listener.c - see tcp_listener.h. */
#include "net/daemon/api/tcp_listener.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/runner/api_socket.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "net/remote/tcp_api.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"
#include "net/daemon/api/api.h"

#define BACKLOG 128
#define PROCESSES_MAX 256 /* at once; more clients are refused */

struct listener {
	struct list link;
	struct daemon *d;
	struct api_socket socket;
};

static void
on_plain_client(void *ctx, int fd)
{
	const struct listener *listener = ctx;

	socket_options_patient(fd);
	http_server_take(listener->d->http, fd);
}

static void
on_tls_client(void *ctx, int fd)
{
	struct daemon *d = ((const struct listener *)ctx)->d;
	own_fd int client = fd;
	int ends[2];

	if (d->children.count >= PROCESSES_MAX ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	(void)fcntl(client, F_SETFL, 0); /* the process may block */
	(void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
	api_hand_over(d,
		      (struct child_config){ .command = "tcp-api",
					     .order_type = &tls_files_type,
					     .order = d->options.tls,
					     .extra_fd = ends[1] },
		      fs_take(&client));
	(void)close(ends[1]);
	http_server_take(d->http, ends[0]);
}

static bool
is_loopback(const struct ip *ip)
{
	struct ip_net v4, v6;

	return ip_net_parse("127.0.0.0/8", &v4) &&
	       ip_net_parse("::1/128", &v6) &&
	       (ip_net_contains(&v4, ip) || ip_net_contains(&v6, ip));
}

static int
listen_on(struct daemon *d, const char *host, struct err *e)
{
	uint16_t port;
	struct ip ip;
	int fd;

	if (!listen_read(host + strlen(TCP_API_SCHEME), &ip, &port))
		return err_set(e, -EINVAL,
			       "--host %.200s: want tcp://ADDRESS:PORT", host);
	if (d->options.tls == NULL && !is_loopback(&ip))
		return err_set(e, -EACCES,
			       "--host %.200s: without --tlsverify, everybody "
			       "who reaches this port would control the host; "
			       "only 127.0.0.1 can do without it",
			       host);
	fd = listen_at(&ip, port, BACKLOG);
	return fd >= 0 ? fd
		       : err_set(e, fd, "cannot listen on %.200s: %s", host,
				 strerror(-fd));
}

static int
open_one(struct daemon *d, const char *host, struct err *e)
{
	int fd = listen_on(d, host, e);
	struct listener *listener;

	if (fd < 0)
		return fd;
	listener = mem_new(sizeof(*listener));
	*listener = (struct listener){
		.d = d,
		.socket = { .loop = d->loop,
			    .accepted = d->options.tls != NULL
						? on_tls_client
						: on_plain_client,
			    .ctx = listener },
	};
	list_append(&d->tcp_listener, &listener->link);
	api_socket_open(&listener->socket, fd);
	log_print(LOG_INFO, "listens on %s, too%s", host,
		  d->options.tls != NULL
			  ? ", for clients with a certificate"
			  : ": every program of this host can control it");
	return 0;
}

int
tcp_listener_open(struct daemon *d, struct err *e)
{
	const struct strings *hosts = &d->options.tcp;
	int r = d->options.tls != NULL && hosts->count > 0
			? tcp_api_check(d->options.tls, e)
			: 0;

	for (uint32_t i = 0; r == 0 && i < hosts->count; i++)
		r = open_one(d, hosts->v[i], e);
	return r;
}

void
tcp_listener_close(struct daemon *d)
{
	list_each_safe (it, tmp, &d->tcp_listener) {
		struct listener *listener =
			container_of(it, struct listener, link);

		api_socket_close(&listener->socket);
		list_remove(it);
		mem_free(listener);
	}
}
