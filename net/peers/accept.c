/*
 * accept.c - links that other nodes open. A peer that has not proved its
 * identity has a place at the door (net/socket/door.h). Established links are
 * not affected by its limits.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <netinet/in.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/peers/peers_impl.h"
#include "net/socket/listen.h"

#define ACCEPT_MAX 64 /* per readiness event */
#define HELD_TRIES 60

static void
accept_one(struct peers *p, int fd, const struct sockaddr_storage *sa)
{
	char who[IP_TEXT_MAX];
	struct link *l;
	struct ip ip;

	if (!ip_from_socket(sa, &ip) || p->identity == NULL ||
	    p->inbound_count >= INBOUND_MAX) {
		close(fd);
		return;
	}
	socket_options(fd);
	ip_format(&ip, who);
	l = link_new(p, LINK_INBOUND | ++p->inbound_last, who);
	l->ip = ip;
	link_move(l, STATE_HANDSHAKES);
	if (door_enter(&p->door, &l->caller, fd)) {
		handshake_start(l, fd, NULL);
		return;
	}
	close(fd);
	link_discard(l);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int revents)
{
	struct listener *ls = container_of(w, struct listener, io);
	struct peers *p = container_of(ls, struct peers, listener);

	(void)revents;
	for (int i = 0; i < ACCEPT_MAX; i++) {
		struct sockaddr_storage sa;
		socklen_t len = sizeof(sa);
		int fd = accept4(ls->fd, (struct sockaddr *)&sa, &len,
				 SOCK_CLOEXEC | SOCK_NONBLOCK);

		if (fd >= 0) {
			accept_one(p, fd, &sa);
			continue;
		}
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
		    errno == ENOBUFS) {
			ev_io_stop(loop, w);
			ev_timer_again(loop, &ls->retry);
		}
		if (errno != ECONNABORTED && errno != EINTR)
			return;
	}
}

static void
on_retry(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct listener *ls = container_of(w, struct listener, retry);

	(void)revents;
	ev_timer_stop(loop, w);
	ev_io_start(loop, &ls->io);
}

void
listener_init(struct peers *p)
{
	/* The link has the deadlines, HANDSHAKE_S and ANONYMOUS_S. */
	static const struct door_rule rule = {
		.name = "the port for nodes",
		.places = UNKNOWN_MAX,
		.share = UNKNOWN_PER_ADDRESS_MAX,
		.yield_ms = (uint32_t)HANDSHAKE_S * 1000,
	};
	struct listener *ls = &p->listener;

	door_init(&p->door, p->config.loop, &rule);
	ls->fd = -1;
	ev_init(&ls->io, on_accept);
	ev_init(&ls->retry, on_retry);
	ls->retry.repeat = RETRY_S;
}

static void
stop(struct peers *p)
{
	struct listener *ls = &p->listener;

	if (ls->fd < 0)
		return;
	ev_io_stop(p->config.loop, &ls->io);
	ev_timer_stop(p->config.loop, &ls->retry);
	close(ls->fd);
	ls->fd = -1;
	mem_free(ls->addr);
	ls->addr = NULL;
}

void
listener_close(struct peers *p)
{
	stop(p);
	door_fini(&p->door);
	mem_free(p->listener.listens);
	mem_free(p->listener.failed);
	p->listener.listens = p->listener.failed = NULL;
}

/* Returns for example "10.0.0.1:2377". If port 0 was requested, this is the
 * port that the kernel chose. */
static char *
address_of(int fd)
{
	struct sockaddr_storage sa = { 0 };
	socklen_t len = sizeof(sa);
	char host[IP_TEXT_MAX];
	struct buf b = { 0 };
	struct ip ip;
	uint16_t port;

	check(getsockname(fd, (struct sockaddr *)&sa, &len) == 0);
	check(ip_from_socket(&sa, &ip));
	/* NOLINTNEXTLINE(clang-analyzer-core.*): getsockname() wrote it */
	port = sa.ss_family == AF_INET
		       ? ((struct sockaddr_in *)&sa)->sin_port
		       : ((struct sockaddr_in6 *)&sa)->sin6_port;
	ip_format(&ip, host);
	buf_printf(&b, sa.ss_family == AF_INET ? "%s:%u" : "[%s]:%u", host,
		   (unsigned)ntohs(port));
	return buf_take(&b);
}

/* Names the program that holds the port. The port is retried every second, but
 * finding its holder scans all processes, so do that only every HELD_TRIES
 * attempts. */
static const char *
holder_of(struct listener *ls, uint16_t port)
{
	if (ls->held_port == port && ++ls->held_tries % HELD_TRIES != 0)
		return ls->holder;
	ls->held_port = port;
	ls->held_tries = 0;
	if (!port_owner_find(false, port, ls->holder))
		snprintf(ls->holder, sizeof(ls->holder), "another process");
	return ls->holder;
}

static void
failed(struct peers *p, const struct addr *at, const char *addr, int code)
{
	struct buf b = { 0 };

	buf_printf(&b, "Cannot listen for other nodes at %s: ", addr);
	if (code == -EADDRINUSE)
		buf_printf(&b,
			   "the port is in use by %s; stop it, or give another "
			   "--listen-addr.",
			   holder_of(&p->listener, at->port));
	else
		buf_printf(&b, "%s; give another --listen-addr.",
			   code == -EINVAL ? "it is not IP:PORT"
					   : strerror(-code));
	p->listener.failed = buf_take(&b);
}

static void
listen_on(struct peers *p, const char *addr)
{
	struct listener *ls = &p->listener;
	struct addr a;
	struct ip ip;
	int fd;

	if (!addr_split(addr, &a) || !ip_parse(a.host, &ip)) {
		failed(p, &a, addr, -EINVAL);
		return;
	}
	fd = listen_at(&ip, a.port, DOOR_BACKLOG);
	if (fd == -EADDRINUSE && ls->fd >= 0) {
		stop(p); /* our own listener may overlap the new address */
		fd = listen_at(&ip, a.port, DOOR_BACKLOG);
	}
	if (fd < 0) {
		failed(p, &a, addr, fd);
		return;
	}
	stop(p);
	ls->fd = fd;
	ls->held_port = 0;
	ls->addr = mem_strdup(addr);
	ls->listens = address_of(fd);
	ev_io_set(&ls->io, fd, EV_READ);
	ev_io_start(p->config.loop, &ls->io);
}

void
listener_order(struct peers *p, const char *addr)
{
	struct listener *ls = &p->listener;

	mem_free(ls->listens);
	mem_free(ls->failed);
	ls->listens = ls->failed = NULL;
	if (addr == NULL) {
		stop(p);
		return;
	}
	if (ls->fd >= 0 && str_eq(addr, ls->addr))
		ls->listens = address_of(ls->fd);
	else
		listen_on(p, addr);
	peers_later(p);
}

void
listener_report(struct peers *p)
{
	struct listener *ls = &p->listener;
	char *listens = ls->listens, *why = ls->failed;
	struct link_report r = { 0 };

	ls->listens = ls->failed = NULL;
	if (listens != NULL) {
		r.event = LINK_LISTENS;
		r.addr = listens;
	} else {
		r.event = LINK_LISTEN_FAILED;
		r.err = why;
	}
	if (listens != NULL || why != NULL)
		p->config.report(p->config.ctx, &r);
	mem_free(listens);
	mem_free(why);
}
