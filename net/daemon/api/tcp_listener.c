/* tcp_listener.c - see tcp_listener.h. */
#include "net/daemon/api/tcp_listener.h"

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
#include "exec/os/log.h"
#include "net/remote/tcp_api.h"
#include "net/socket/address.h"
#include "net/socket/door.h"
#include "net/socket/listen.h"
#include "net/daemon/api/api.h"

#define PROCESSES_MAX 256 /* of the daemon; more clients are refused */

static const struct door_rule api_rule = {
	.name = "the port of the API",
	.places = 256,
	.share = 128,
	.deadline_ms = 15000,
	.yield_ms = 2000,
};

/* The deadline also ends idle connections; Prometheus asks every 15 s. */
static const struct door_rule metrics_rule = {
	.name = "the port for metrics",
	.places = 64,
	.share = 16,
	.deadline_ms = 20000,
	.yield_ms = 1000,
};

struct listener {
	struct list link;
	struct daemon *d;
	struct api_socket socket;
	struct door door;
	struct list handshakes;
};

/* A client with TLS, until its process has accepted it or has ended. */
struct handshake {
	struct list link;
	struct listener *listener;
	struct door_caller caller;
	struct child *child;
	int client, api;
};

static void
on_metrics_client(void *ctx, int fd)
{
	struct listener *l = ctx;

	http_server_take_at(l->d->http, &l->door, fd, OP_METRICS);
}

static void
on_plain_client(void *ctx, int fd)
{
	struct listener *l = ctx;

	socket_options_patient(fd);
	http_server_take_at(l->d->http, &l->door, fd, 0);
}

/* ---- clients with TLS ---------------------------------------------------- */

static void
handshake_free(struct handshake *h)
{
	if (h->child != NULL)
		child_forget(h->child);
	door_leave(&h->caller);
	fs_closep(&h->client);
	fs_closep(&h->api);
	list_remove(&h->link);
	mem_free(h);
}

/* A refused client keeps its place while it reads the reason. */
static void
on_verdict(void *ctx, const void *report)
{
	const struct tcp_api_verdict *v = report;
	struct handshake *h = ctx;

	if (str_empty(v->refusal)) {
		http_server_take(
			h->listener->d->http, fs_take(&h->api),
			&(struct http_access){ .origin = HTTP_FROM_TCP });
		handshake_free(h);
	} else if (h->caller.source != NULL) {
		door_refuse(&h->listener->door, h->client, v->refusal);
	}
}

static void
on_ended(void *ctx, int code)
{
	struct handshake *h = ctx;

	(void)code;
	h->child = NULL;
	handshake_free(h);
}

static int
start_tls(struct handshake *h, struct err *e)
{
	struct daemon *d = h->listener->d;
	struct child_config config = {
		.command = "tcp-api",
		.order_type = &tls_files_type,
		.order = d->options.tls,
		.out_fd = h->client,
		.detached = true,
		.report_type = &tcp_api_verdict_type,
		.report = on_verdict,
		.ended = on_ended,
		.ctx = h,
	};
	int ends[2], r;

	if (d->children.count >= PROCESSES_MAX + h->listener->door.count)
		return err_set(e, -EAGAIN, "the daemon has too many processes");
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "cannot make a socket: %s",
			       strerror(errno));
	h->api = ends[0];
	config.extra_fd = ends[1];
	(void)fcntl(h->client, F_SETFL, 0); /* the process may block */
	(void)fcntl(h->api, F_SETFL, O_NONBLOCK);
	r = child_start(&d->children, &config, &h->child, e);
	(void)close(ends[1]);
	return r;
}

static void
on_tls_client(void *ctx, int fd)
{
	struct listener *l = ctx;
	struct handshake *h = mem_new(sizeof(*h));
	struct err e;

	*h = (struct handshake){ .listener = l, .client = fd, .api = -1 };
	list_append(&l->handshakes, &h->link);
	if (!door_enter(&l->door, &h->caller, fd)) {
		handshake_free(h);
	} else if (start_tls(h, &e) < 0) {
		door_refuse(&l->door, fd, e.msg);
		handshake_free(h);
	}
}

/* ---- the ports ----------------------------------------------------------- */

static void
add_listener(struct daemon *d, int fd, const struct door_rule *rule,
	     void (*accepted)(void *ctx, int fd))
{
	struct listener *l = mem_new(sizeof(*l));

	*l = (struct listener){
		.d = d,
		.socket = { .loop = d->loop, .accepted = accepted, .ctx = l },
	};
	door_init(&l->door, d->loop, rule);
	list_init(&l->handshakes);
	list_append(&d->tcp_listener, &l->link);
	api_socket_open(&l->socket, fd);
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
			       "--host %.200s: without --tlsverify, anyone who "
			       "can reach this port could control the host; it "
			       "can only be omitted for 127.0.0.1",
			       host);
	fd = listen_at(&ip, port, DOOR_BACKLOG);
	return fd >= 0 ? fd
		       : err_set(e, fd, "cannot listen on %.200s: %s", host,
				 strerror(-fd));
}

static int
open_one(struct daemon *d, const char *host, struct err *e)
{
	int fd = listen_on(d, host, e);

	if (fd < 0)
		return fd;
	add_listener(d, fd, &api_rule,
		     d->options.tls != NULL ? on_tls_client : on_plain_client);
	log_print(LOG_INFO, "also listening on %s%s", host,
		  d->options.tls != NULL
			  ? ", for clients with a certificate"
			  : ": any program on this host can control it");
	return 0;
}

static int
open_metrics(struct daemon *d, struct err *e)
{
	const char *addr = d->options.metrics_addr;
	uint16_t port;
	struct ip ip;
	int fd;

	if (str_empty(addr))
		return 0;
	if (!listen_read(addr, &ip, &port))
		return err_set(e, -EINVAL,
			       "--metrics-addr %s: want an IP address and a "
			       "port, such as 127.0.0.1:9323",
			       addr);
	fd = listen_at(&ip, port, DOOR_BACKLOG);
	if (fd < 0)
		return err_set(e, fd,
			       "cannot listen on %s for --metrics-addr: %s",
			       addr, strerror(-fd));
	add_listener(d, fd, &metrics_rule, on_metrics_client);
	log_print(LOG_INFO, "metrics are at http://%s/metrics", addr);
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
	return r < 0 ? r : open_metrics(d, e);
}

void
tcp_listener_close(struct daemon *d)
{
	list_each_safe (it, tmp, &d->tcp_listener) {
		struct listener *listener =
			container_of(it, struct listener, link);

		list_each_safe (h, next, &listener->handshakes)
			handshake_free(container_of(h, struct handshake, link));
		door_fini(&listener->door);
		api_socket_close(&listener->socket);
		list_remove(it);
		mem_free(listener);
	}
}
