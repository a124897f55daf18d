/*
 * tcp_listener.c - the API over TCP (swarm daemon -H tcp://ADDRESS). The daemon
 * only accepts. A process for each client, "swarm door", does TLS and passes
 * the data on: so requests can be given to other processes, which live longer
 * than the daemon. Without TLS, which is for clients of this host, there is no
 * such process.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/runner/api_socket.h"
#include "exec/os/fs.h"
#include "exec/os/lingering_close.h"
#include "exec/os/log.h"
#include "exec/os/mem_trim.h"
#include "net/remote/tcp_api.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"

#define BACKLOG 128
#define PROCESSES_MAX 256 /* at once; more clients are refused */
#define REFUSED_S 5	  /* for a client to read why it is refused */
#define ORDER_MAX 65536
#define API_FD 3

struct door {
	struct list link;
	struct daemon *d;
	struct api_socket socket;
};

/* ---- the daemon ------------------------------------------------------ */

static bool
is_busy(const struct daemon *d)
{
	int count = 0;

	list_each (it, &d->spawned)
		count++;
	return count >= PROCESSES_MAX;
}

static void
on_plain_client(void *ctx, int fd)
{
	const struct door *door = ctx;

	socket_options_patient(fd);
	http_server_take(door->d->http, fd);
}

static void
on_tls_client(void *ctx, int fd)
{
	struct daemon *d = ((const struct door *)ctx)->d;
	own_fd int client = fd, order = -1, theirs = -1;
	int ends[2];

	(void)fcntl(client, F_SETFL, 0); /* the process may block */
	if (is_busy(d) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	theirs = ends[1];
	order = spawn_order(&tls_files_type, d->options.tls);
	if (order < 0 || fcntl(ends[0], F_SETFL, O_NONBLOCK) < 0 ||
	    spawn_self(d, "door", (const int[]){ order, client, -1, theirs },
		       4) < 0)
		(void)close(ends[0]);
	else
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
	struct door *door;

	if (fd < 0)
		return fd;
	door = mem_new(sizeof(*door));
	*door = (struct door){
		.d = d,
		.socket = { .loop = d->loop,
			    .accepted = d->options.tls != NULL
						? on_tls_client
						: on_plain_client,
			    .ctx = door },
	};
	list_append(&d->doors, &door->link);
	api_socket_open(&door->socket, fd);
	log_print(LOG_INFO, "listens on %s, too%s", host,
		  d->options.tls != NULL
			  ? ", for clients with a certificate"
			  : ": every program of this host can control it");
	return 0;
}

int
doors_open(struct daemon *d, struct err *e)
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
doors_close(struct daemon *d)
{
	list_each_safe (it, tmp, &d->doors) {
		struct door *door = container_of(it, struct door, link);

		api_socket_close(&door->socket);
		list_remove(it);
		mem_free(door);
	}
}

/* ---- the process ----------------------------------------------------- */

static void
say_refused(const struct err *e)
{
	struct sockaddr_storage sa;
	socklen_t len = sizeof(sa);
	char text[IP_TEXT_MAX] = "a client by TCP";
	struct ip ip;

	if (getpeername(STDOUT_FILENO, (struct sockaddr *)&sa, &len) == 0 &&
	    ip_from_socket(&sa, &ip))
		ip_format(&ip, text);
	log_print(LOG_WARN, "%s is refused as a client: %s", text, e->msg);
}

int
door_main(int argc, char **argv)
{
	owned(buf_fini) struct buf text = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct tls_files f;
	struct err e;
	int r = fs_read_fd(STDIN_FILENO, ORDER_MAX, &text, &e);

	(void)argc, (void)argv;
	slim_down();
	if (r == 0)
		r = model_json_read(&tls_files_type, buf_cstr(&text), text.len,
				    &a, &f, &e);
	if (r == 0)
		r = tcp_api_answer(&f, STDOUT_FILENO, API_FD, &e);
	if (r < 0) {
		say_refused(&e);
		(void)alarm(REFUSED_S);
	}
	lingering_close(STDOUT_FILENO);
	exit(0); /* see mem_trim.h */
}
