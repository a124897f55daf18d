/*
 * serve.c - the relay process: listens on the configured ports, follows changes
 * of the configuration, and exits when nothing is left to do.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/overlay/gate.h"
#include "net/relay/relay_impl.h"

#define BACKLOG 512
#define PAUSE_S 0.1
/* Retry interval for ports held by another program. */
#define RETRY_MIN_S .02
#define RETRY_MAX_S 5.

uint32_t
relay_source(const struct relay_port *p, const struct in6_addr *client,
	     const struct in6_addr *at)
{
	struct ip ip;

	if (IN6_IS_ADDR_LOOPBACK(client) || IN6_ARE_ADDR_EQUAL(client, at))
		return INADDR_ANY;
	memcpy(ip.b, client, sizeof(ip.b));
	if (ip_is_public(&ip))
		return GATE_PUBLIC_SOURCE;
	if (p->r->settings.has_host_proxy)
		return gate_private_source(p->goal.address, GATE_EGRESS_BITS);
	return INADDR_ANY;
}

/* The port is left to connect(), which can use it again for each
 * destination. */
static bool
bind_source(int fd, uint32_t source)
{
	const struct sockaddr_in from = { .sin_family = AF_INET,
					  .sin_addr = { htonl(source) } };
	const int on = 1;

	(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on,
			 sizeof(on));
	return bind(fd, (const struct sockaddr *)&from, sizeof(from)) == 0;
}

static int
dial(const struct relay_goal *g, int type, uint32_t source)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(g->target),
					.sin_addr = { htonl(g->address) } };
	int fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int code;

	if (fd < 0)
		return -errno;
	if (bind_source(fd, source) &&
	    (connect(fd, (const struct sockaddr *)&to, sizeof(to)) == 0 ||
	     errno == EINPROGRESS))
		return fd;
	code = -errno;
	close(fd);
	return code;
}

/* A bridge with another size than GATE_EGRESS_BITS has its private source
 * elsewhere. With ip_nonlocal_bind, only connect() notices that. A client from
 * the Internet is refused rather than given the host's address. */
int
relay_dial(const struct relay_goal *g, int type, uint32_t source)
{
	const int fd = dial(g, type, source);

	if (source == GATE_PUBLIC_SOURCE ||
	    (fd != -EADDRNOTAVAIL && fd != -ENETUNREACH))
		return fd;
	return dial(g, type, INADDR_ANY);
}

bool
relay_allows(const struct relay_port *p, const struct in6_addr *caller)
{
	const struct relay_settings *w = &p->r->settings;
	struct ip ip;

	if (p->goal.allow == 0 || IN6_IS_ADDR_LOOPBACK(caller))
		return true;
	memcpy(ip.b, caller, sizeof(ip.b));
	for (size_t i = 0; i < w->caller_count; i++)
		if (w->callers[i].allow == p->goal.allow &&
		    ip_net_contains(&w->callers[i].net, &ip))
			return true;
	return false;
}

/* ---- ports ----------------------------------------------------------- */

static void
on_readable(struct ev_loop *loop, ev_io *io, int revents)
{
	struct relay_port *p = container_of(io, struct relay_port, io);

	(void)loop, (void)revents;
	if (p->goal.udp)
		relay_udp_receive(p);
	else
		relay_tcp_accept(p);
}

static void
on_pause_end(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct relay_port *p = container_of(t, struct relay_port, pause);

	(void)revents;
	ev_timer_stop(loop, t);
	ev_io_start(loop, &p->io);
}

void
relay_pause(struct relay_port *p)
{
	ev_io_stop(p->r->loop, &p->io);
	ev_timer_again(p->r->loop, &p->pause);
}

static int
listen_at(const struct relay_goal *g)
{
	struct sockaddr_in6 sa = { .sin6_family = AF_INET6,
				   .sin6_port = htons(g->port) };
	const int on = 1;
	int type = g->udp ? SOCK_DGRAM : SOCK_STREAM;
	int fd = socket(AF_INET6, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	memcpy(&sa.sin6_addr, g->at.b, sizeof(sa.sin6_addr));
	/* This host may get the address later. */
	(void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
	if (g->udp)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on,
				 sizeof(on));
	else
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)&sa, sizeof(sa)) == 0 &&
	    (g->udp || listen(fd, BACKLOG) == 0))
		return fd;
	close(fd);
	return -1;
}

static void
close_port(struct relay_port *p)
{
	ev_io_stop(p->r->loop, &p->io);
	ev_timer_stop(p->r->loop, &p->pause);
	relay_udp_close_all(p);
	close(p->fd);
	list_remove(&p->link);
	mem_free(p);
}

static bool
open_port(struct relay_server *r, const struct relay_goal *g)
{
	struct relay_port *p;
	int fd = listen_at(g);

	if (fd < 0)
		return false;
	p = mem_new(sizeof(*p));
	p->r = r;
	p->goal = *g;
	p->fd = fd;
	list_init(&p->flows);
	list_append(&r->ports, &p->link);
	ev_io_init(&p->io, on_readable, fd, EV_READ);
	ev_io_start(r->loop, &p->io);
	ev_init(&p->pause, on_pause_end);
	p->pause.repeat = PAUSE_S;
	return true;
}

static bool
same_goal(const struct relay_goal *a, const struct relay_goal *b)
{
	return a->udp == b->udp && a->port == b->port &&
	       a->target == b->target && a->address == b->address &&
	       str_eq(a->task, b->task) &&
	       memcmp(&a->at, &b->at, sizeof(a->at)) == 0;
}

/* Returns false if p is not among the goals. Otherwise p gets its callers. */
static bool
renew(struct relay_port *p, const struct relay_goal *v, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!same_goal(&v[i], &p->goal))
			continue;
		p->goal.allow = v[i].allow;
		return true;
	}
	return false;
}

static bool
is_open(const struct relay_server *r, const struct relay_goal *g)
{
	list_each (it, &r->ports)
		if (same_goal(&container_of(it, struct relay_port, link)->goal,
			      g))
			return true;
	return false;
}

static void
look_later(struct relay_server *r)
{
	r->retry.repeat = r->retry.repeat < RETRY_MAX_S ? 2 * r->retry.repeat
							: RETRY_MAX_S;
	ev_timer_again(r->loop, &r->retry);
}

/* Opens and closes ports as configured. A port held by another program is
 * retried soon: an older relay process is about to release its ports. */
static void
take_goals(struct relay_server *r)
{
	const struct relay_settings *w = &r->settings;
	size_t open = 0;

	list_each_safe (it, tmp, &r->ports) {
		struct relay_port *p =
			container_of(it, struct relay_port, link);

		if (!renew(p, w->goals, w->goal_count))
			close_port(p);
	}
	for (size_t i = 0; i < w->goal_count; i++)
		open += is_open(r, &w->goals[i]) || open_port(r, &w->goals[i]);
	if (open < w->goal_count)
		look_later(r);
}

static void
end_gone(struct relay_server *r)
{
	relay_tcp_end_gone(r);
	list_each (it, &r->ports)
		relay_udp_end_gone(container_of(it, struct relay_port, link));
}

/* ---- the configuration ----------------------------------------------- */

/*
 * Reads the configuration. If another version of the program wrote it, it is
 * meant for another process, and this one only finishes its connections. If it
 * cannot be read for now (out of file descriptors, for example), nothing
 * changes yet.
 */
static void
look(struct relay_server *r)
{
	struct relay_settings w = { 0 };
	int code;

	ev_timer_stop(r->loop, &r->retry);
	if (r->lock_fd < 0)
		return;
	code = relay_settings_read(r->dir, &w);
	if (code < 0 && code != -ENOENT && code != -EPROTO) {
		look_later(r);
		return;
	}
	if (code == -EPROTO) {
		close(r->lock_fd);
		r->lock_fd = -1;
	}
	relay_settings_fini(&r->settings);
	r->settings = w;
	take_goals(r);
	if (code == 0) /* otherwise the list of tasks is unknown */
		end_gone(r);
}

static void
on_retry(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	look(container_of(t, struct relay_server, retry));
}

static void
on_change(struct ev_loop *loop, ev_io *io, int revents)
{
	struct relay_server *r = container_of(io, struct relay_server, changes);
	char events[4096];

	(void)loop, (void)revents;
	while (read(io->fd, events, sizeof(events)) > 0)
		;
	r->retry.repeat = RETRY_MIN_S;
	look(r);
}

/* Returns false while a configuration exists that could not be read yet. */
static bool
is_idle(const struct relay_server *r)
{
	return r->settings.goal_count == 0 && list_empty(&r->conns) &&
	       r->flow_count == 0 && !ev_is_active(&r->retry);
}

static void
on_turn(struct ev_loop *loop, ev_prepare *p, int revents)
{
	(void)revents;
	if (is_idle(container_of(p, struct relay_server, turn)))
		ev_break(loop, EVBREAK_ALL);
}

/* ---- start and end --------------------------------------------------- */

static bool
open_all(struct relay_server *r, const char *dir)
{
	int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);

	r->dir = dir;
	r->loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
	if (fd < 0 || r->loop == NULL ||
	    inotify_add_watch(fd, dir, IN_MOVED_TO | IN_DELETE) < 0)
		return false;
	r->stage = mem_new(RELAY_STAGE);
	list_init(&r->ports);
	relay_tcp_init(r);
	ev_io_init(&r->changes, on_change, fd, EV_READ);
	ev_io_start(r->loop, &r->changes);
	ev_init(&r->retry, on_retry);
	r->retry.repeat = RETRY_MIN_S;
	ev_prepare_init(&r->turn, on_turn);
	ev_prepare_start(r->loop, &r->turn);
	return true;
}

/* Called when no port and no connection is left. */
static void
close_all(struct relay_server *r)
{
	close(r->changes.fd);
	ev_loop_destroy(r->loop);
	mem_free(r->stage);
	relay_settings_fini(&r->settings);
}

/* No configuration is missed: the daemon checks the lock after writing it, and
 * this process checks for the file after releasing the lock. */
static void
serve(struct relay_server *r)
{
	while (r->lock_fd >= 0) {
		look(r);
		ev_run(r->loop, 0); /* returns when idle */
		if (r->lock_fd < 0)
			return;
		close(r->lock_fd);
		r->lock_fd =
			relay_has_settings(r->dir) ? relay_lock(r->dir) : -1;
	}
}

int
relay_serve(const char *dir)
{
	struct relay_server r = { .lock_fd = relay_lock(dir) };

	if (r.lock_fd < 0)
		return 0; /* another process is serving */
	if (!open_all(&r, dir))
		return 1;
	serve(&r);
	close_all(&r);
	return 0;
}
