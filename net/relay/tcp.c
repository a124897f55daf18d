/* tcp.c - forwards one TCP connection. The directions are independent, and each
 * reads no more than the other side accepts. */
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "net/relay/relay_impl.h"

#define IDLE_S 300 /* before keepalive probes start */
#define PROBE_S 30
#define PROBES 5
#define TIMEOUT_S 0.25 /* for a task that may not answer on IPv6 */

struct side {
	struct conn *c;
	int fd;
	ev_io io;
	struct buf out;	 /* not yet written to this side */
	bool ended;	 /* this side has sent its last byte */
	bool shut;	 /* writing to this side is shut down */
	bool connecting; /* connect() is in progress */
};

struct conn {
	struct list link;
	struct relay_server *r;
	struct side client, task;
	struct door_caller caller;
	struct relay_goal goal;
	uint32_t source; /* see relay_source() */
	/* with the client's address; zeros if connected over IPv4 */
	struct relay_task called;
	ev_timer timeout; /* runs while connecting with the client's address */
};

static void
drop(struct conn *c)
{
	struct side *both[] = { &c->client, &c->task };

	for (size_t i = 0; i < ARRAY_LEN(both); i++) {
		ev_io_stop(c->r->loop, &both[i]->io);
		close(both[i]->fd);
		buf_fini(&both[i]->out);
	}
	ev_timer_stop(c->r->loop, &c->timeout);
	list_remove(&c->link);
	door_leave(&c->caller);
	mem_free(c);
}

static struct side *
other(struct side *s)
{
	return s == &s->c->client ? &s->c->task : &s->c->client;
}

/* Reads from a side only while the other side has accepted everything so
 * far. */
static void
arm(struct side *s)
{
	int events = 0;

	if (!s->ended && other(s)->out.len == 0 && !other(s)->connecting)
		events |= EV_READ;
	if (s->connecting || s->out.len > 0)
		events |= EV_WRITE;
	if (events == s->io.events && ev_is_active(&s->io) == (events != 0))
		return;
	ev_io_stop(s->c->r->loop, &s->io);
	ev_io_set(&s->io, s->fd, events);
	if (events != 0)
		ev_io_start(s->c->r->loop, &s->io);
}

/* Returns false if the connection has failed. */
static bool
flush(struct side *s)
{
	while (s->out.len > 0) {
		ssize_t n = send(s->fd, s->out.p, s->out.len, MSG_NOSIGNAL);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR;
		buf_drop(&s->out, (size_t)n);
	}
	if (other(s)->ended && !s->shut && !s->connecting) {
		s->shut = true;
		(void)shutdown(s->fd, SHUT_WR);
	}
	return true;
}

static bool
receive(struct side *s)
{
	char *stage = s->c->r->stage;
	ssize_t n = recv(s->fd, stage, RELAY_STAGE, 0);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	if (n == 0)
		s->ended = true;
	else
		buf_put(&other(s)->out, stage, (size_t)n);
	return flush(other(s));
}

static void on_io(struct ev_loop *loop, ev_io *io, int revents);

/* Without keepalive, clients that vanish would use up the RELAY_TCP_MAX
 * connections. */
static void
keep_alive(int fd)
{
	const int on = 1, idle = IDLE_S, gap = PROBE_S, probes = PROBES;

	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &gap, sizeof(gap));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof(probes));
}

static void
init_side(struct conn *c, struct side *s, int fd)
{
	keep_alive(fd);
	s->c = c;
	s->fd = fd;
	ev_io_init(&s->io, on_io, fd, 0);
}

/* The task does not listen on IPv6 or is unreachable over it: use IPv4. */
static bool
call_again(struct conn *c)
{
	int fd = relay_dial(&c->goal, SOCK_STREAM, c->source);

	ev_timer_stop(c->r->loop, &c->timeout);
	if (fd < 0)
		return false;
	c->called = (struct relay_task){ 0 };
	ev_io_stop(c->r->loop, &c->task.io);
	close(c->task.fd);
	init_side(c, &c->task, fd);
	return true;
}

static void
on_timeout(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct conn *c = container_of(t, struct conn, timeout);

	(void)loop, (void)revents;
	relay_no_answer(c->r, &c->called);
	if (call_again(c))
		arm(&c->task);
	else
		drop(c);
}

/* Called when connect() has finished. Returns false if it failed and there is
 * no other way to reach the task. */
static bool
connected(struct side *s)
{
	struct conn *c = s->c;
	int code = 0;
	socklen_t len = sizeof(code);

	if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &code, &len) < 0 ||
	    code != 0)
		return ev_is_active(&c->timeout) && call_again(c);
	ev_timer_stop(c->r->loop, &c->timeout);
	s->connecting = false;
	return true;
}

static void
on_io(struct ev_loop *loop, ev_io *io, int revents)
{
	struct side *s = container_of(io, struct side, io);
	struct conn *c = s->c;
	bool alive = true;

	(void)loop;
	if (s->connecting && (revents & EV_WRITE))
		alive = connected(s);
	if (s->connecting)
		revents = 0;
	if (alive && (revents & EV_WRITE))
		alive = flush(s);
	if (alive && (revents & EV_READ))
		alive = receive(s);
	if (!alive || (c->client.shut && c->task.shut)) {
		drop(c);
		return;
	}
	arm(&c->client);
	arm(&c->task);
}

/* Connects with the client's address if possible, otherwise over IPv4. */
static bool
call_task(struct conn *c, const struct in6_addr *client)
{
	int fd = relay_dial_as(c->r, &c->goal, client, &c->called);

	ev_timer_init(&c->timeout, on_timeout, TIMEOUT_S, 0.);
	/* If both are due together, the answer counts. */
	ev_set_priority(&c->timeout, EV_MINPRI);
	if (fd >= 0) {
		ev_timer_start(c->r->loop, &c->timeout);
	} else {
		c->called = (struct relay_task){ 0 };
		fd = relay_dial(&c->goal, SOCK_STREAM, c->source);
	}
	if (fd < 0)
		return false;
	init_side(c, &c->task, fd);
	c->task.connecting = true;
	return true;
}

static uint32_t
source_of(const struct relay_port *p, int fd, const struct in6_addr *client)
{
	struct sockaddr_in6 at = { 0 };
	socklen_t len = sizeof(at);

	(void)getsockname(fd, (struct sockaddr *)&at,
			  &len); /* or it is outside */
	return relay_source(p, client, &at.sin6_addr);
}

void
relay_tcp_accept(struct relay_port *p)
{
	struct sockaddr_in6 client = { 0 };
	socklen_t len = sizeof(client);
	int fd = accept4(p->fd, (struct sockaddr *)&client, &len,
			 SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct conn *c;

	if (fd < 0) {
		/* Out of descriptors the socket would stay readable: pause to
		 * avoid a busy loop. */
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
		    errno == ENOBUFS)
			relay_pause(p);
		return;
	}
	c = mem_new(sizeof(*c));
	c->r = p->r;
	c->goal = p->goal;
	c->source = source_of(p, fd, &client.sin6_addr);
	if (!relay_allows(p, &client.sin6_addr) ||
	    !door_enter(&p->r->door, &c->caller, fd) ||
	    !call_task(c, &client.sin6_addr)) {
		door_leave(&c->caller);
		close(fd);
		mem_free(c);
		return;
	}
	init_side(c, &c->client, fd);
	list_append(&p->r->conns, &c->link);
	door_busy(&c->caller);
	arm(&c->client);
	arm(&c->task);
}

static void
reset(struct conn *c)
{
	const struct linger none = { .l_onoff = 1 };

	(void)setsockopt(c->client.fd, SOL_SOCKET, SO_LINGER, &none,
			 sizeof(none));
	drop(c);
}

static void
turn_out(struct door_caller *caller)
{
	reset(container_of(caller, struct conn, caller));
}

/* Timeouts are left to the task. One address, such as a proxy, may use all
 * slots until other clients need them. */
void
relay_tcp_init(struct relay_server *r)
{
	static const struct door_rule rule = {
		.name = "the published ports of IPv6",
		.places = RELAY_TCP_MAX,
		.share = RELAY_TCP_MAX,
		.end = turn_out,
	};

	list_init(&r->conns);
	door_init(&r->door, r->loop, &rule);
}

/* Resets connections to removed tasks. If the task has sent its last byte, the
 * rest is still delivered; a pending connect() times out as usual. */
void
relay_tcp_end_gone(struct relay_server *r)
{
	list_each_safe (it, tmp, &r->conns) {
		struct conn *c = container_of(it, struct conn, link);

		if (!c->task.ended && !c->task.connecting &&
		    relay_is_gone(r, &c->called))
			reset(c);
	}
}
