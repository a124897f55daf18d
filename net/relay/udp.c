/* udp.c - forwards datagrams. Each client gets its own socket towards a task,
 * until it has been idle for a while. Answers are sent from the address that
 * the client used. */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "net/relay/relay_impl.h"

#define ROUNDS 64 /* datagrams per readiness event */
/* bytes; larger first datagrams are not kept for a retry */
#define FIRST_MAX 2048
#define TIMEOUT_S 0.25

struct flow {
	struct list link;
	struct relay_port *p;
	struct sockaddr_in6 client;
	struct in6_pktinfo at; /* local address that the client sent to */
	/* The following are for a task contacted with the client's address that
	 * has not answered yet. */
	bool as_client;
	struct buf first;	  /* the first datagram, to be sent or resent */
	struct relay_task called; /* zeros if contacted over IPv4 */
	/* socket of a probe in progress (relay_probe()), or -1 */
	int probe;
	ev_io probe_io;
	ev_timer timeout;
	int fd;
	ev_io io;
	ev_timer idle;
};

static void
end_probe(struct flow *f)
{
	struct ev_loop *loop = f->p->r->loop;

	ev_timer_stop(loop, &f->timeout);
	ev_io_stop(loop, &f->probe_io);
	if (f->probe >= 0)
		close(f->probe);
	f->probe = -1;
}

static void
drop(struct flow *f)
{
	struct ev_loop *loop = f->p->r->loop;

	end_probe(f);
	ev_io_stop(loop, &f->io);
	ev_timer_stop(loop, &f->idle);
	close(f->fd);
	buf_fini(&f->first);
	list_remove(&f->link);
	f->p->r->flow_count--;
	mem_free(f);
}

void
relay_udp_close_all(struct relay_port *p)
{
	list_each_safe (it, tmp, &p->flows)
		drop(container_of(it, struct flow, link));
}

void
relay_udp_end_gone(struct relay_port *p)
{
	list_each_safe (it, tmp, &p->flows) {
		struct flow *f = container_of(it, struct flow, link);

		if (relay_is_gone(p->r, &f->called))
			drop(f);
	}
}

static void
on_idle(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	drop(container_of(t, struct flow, idle));
}

static void
answer(struct flow *f, size_t len)
{
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(struct in6_pktinfo))];
	} control = { .room = { 0 } };
	struct iovec v = { f->p->r->stage, len };
	struct msghdr m = { .msg_name = &f->client,
			    .msg_namelen = sizeof(f->client),
			    .msg_iov = &v,
			    .msg_iovlen = 1,
			    .msg_control = &control,
			    .msg_controllen = sizeof(control) };
	struct cmsghdr *c = CMSG_FIRSTHDR(&m);

	c->cmsg_level = IPPROTO_IPV6;
	c->cmsg_type = IPV6_PKTINFO;
	c->cmsg_len = CMSG_LEN(sizeof(f->at));
	memcpy(CMSG_DATA(c), &f->at, sizeof(f->at));
	(void)sendmsg(f->p->fd, &m, MSG_NOSIGNAL);
}

static void on_answer(struct ev_loop *loop, ev_io *io, int revents);

static void
send_first(struct flow *f)
{
	if (f->first.len > 0)
		(void)send(f->fd, f->first.p, f->first.len, MSG_NOSIGNAL);
}

/* The task does not listen on IPv6 or has none: use IPv4. */
static void
call_again(struct flow *f)
{
	int fd = relay_dial(
		&f->p->goal, SOCK_DGRAM,
		relay_source(f->p, &f->client.sin6_addr, &f->at.ipi6_addr));

	end_probe(f);
	f->as_client = false;
	if (fd < 0)
		return;
	f->called = (struct relay_task){ 0 };
	ev_io_stop(f->p->r->loop, &f->io);
	close(f->fd);
	f->fd = fd;
	ev_io_init(&f->io, on_answer, fd, EV_READ);
	ev_io_start(f->p->r->loop, &f->io);
	send_first(f);
	buf_fini(&f->first);
}

static void
on_probe(struct ev_loop *loop, ev_io *io, int revents)
{
	struct flow *f = container_of(io, struct flow, probe_io);
	int code = 0;
	socklen_t len = sizeof(code);

	(void)loop, (void)revents;
	(void)getsockopt(f->probe, SOL_SOCKET, SO_ERROR, &code, &len);
	if (code != 0 && code != ECONNREFUSED) {
		call_again(f);
		return;
	}
	end_probe(f);
	send_first(f);
}

static void
on_timeout(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct flow *f = container_of(t, struct flow, timeout);

	(void)loop, (void)revents;
	relay_no_answer(f->p->r, &f->called);
	call_again(f);
}

/* Datagrams to an absent address vanish without an error, so probe the task
 * first. */
static void
probe(struct flow *f)
{
	struct relay_server *r = f->p->r;

	f->probe = relay_probe(r, &f->called, &f->client.sin6_addr);
	if (f->probe < 0) {
		call_again(f);
		return;
	}
	ev_io_set(&f->probe_io, f->probe, EV_WRITE);
	ev_io_start(r->loop, &f->probe_io);
	ev_timer_start(r->loop, &f->timeout);
}

static void
on_answer(struct ev_loop *loop, ev_io *io, int revents)
{
	struct flow *f = container_of(io, struct flow, io);

	(void)revents;
	ev_timer_again(loop, &f->idle);
	for (int i = 0; i < ROUNDS; i++) {
		ssize_t n = recv(f->fd, f->p->r->stage, RELAY_STAGE, 0);

		if (n < 0 && errno == ECONNREFUSED && f->as_client)
			call_again(f);
		if (n < 0)
			return;
		f->as_client = false;
		buf_fini(&f->first);
		answer(f, (size_t)n);
	}
}

static void
pass(struct flow *f, size_t len)
{
	const char *p = f->p->r->stage;

	if (f->as_client && f->first.len == 0 && len <= FIRST_MAX)
		buf_put(&f->first, p, len);
	if (f->probe >= 0)
		return; /* the first one waits for the probe; drop this one */
	/* This call may report that an earlier datagram was refused. */
	if (send(f->fd, p, len, MSG_NOSIGNAL) < 0 && errno == ECONNREFUSED) {
		if (f->as_client)
			call_again(f);
		(void)send(f->fd, p, len, MSG_NOSIGNAL);
	}
}

static struct flow *
find(struct relay_port *p, const struct sockaddr_in6 *client)
{
	list_each_of (struct flow, f, &p->flows)
		if (f->client.sin6_port == client->sin6_port &&
		    f->client.sin6_scope_id == client->sin6_scope_id &&
		    memcmp(&f->client.sin6_addr, &client->sin6_addr,
			   sizeof(client->sin6_addr)) == 0)
			return f;
	return NULL;
}

static struct flow *
begin(struct relay_port *p, const struct sockaddr_in6 *client,
      const struct in6_pktinfo *at)
{
	struct relay_server *r = p->r;
	struct relay_task called = { 0 };
	struct flow *f;
	bool as_client;
	int fd;

	if (r->flow_count >= RELAY_UDP_MAX)
		return NULL;
	fd = relay_dial_as(r, &p->goal, &client->sin6_addr, &called);
	as_client = fd >= 0;
	if (fd < 0)
		fd = relay_dial(
			&p->goal, SOCK_DGRAM,
			relay_source(p, &client->sin6_addr, &at->ipi6_addr));
	if (fd < 0)
		return NULL;
	f = mem_new(sizeof(*f));
	f->p = p;
	f->fd = fd;
	f->client = *client;
	f->at = *at;
	f->as_client = as_client;
	f->probe = -1;
	list_append(&p->flows, &f->link);
	r->flow_count++;
	ev_io_init(&f->io, on_answer, fd, EV_READ);
	ev_io_start(r->loop, &f->io);
	ev_init(&f->idle, on_idle);
	f->idle.repeat = RELAY_UDP_IDLE_S;
	ev_init(&f->probe_io, on_probe);
	ev_timer_init(&f->timeout, on_timeout, TIMEOUT_S, 0.);
	ev_set_priority(&f->timeout, EV_MINPRI); /* as in tcp.c */
	if (as_client)
		f->called = called;
	if (f->called.vni != 0)
		/* for a task of this node, this kernel reports refusals
		 * itself */
		probe(f);
	return f;
}

static void
read_at(struct msghdr *m, struct in6_pktinfo *ret)
{
	memset(ret, 0, sizeof(*ret));
	for (struct cmsghdr *c = CMSG_FIRSTHDR(m); c != NULL;
	     c = CMSG_NXTHDR(m, c))
		if (c->cmsg_level == IPPROTO_IPV6 &&
		    c->cmsg_type == IPV6_PKTINFO)
			memcpy(ret, CMSG_DATA(c), sizeof(*ret));
}

/* Returns false if no datagram is left to read. */
static bool
pass_one(struct relay_port *p)
{
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(struct in6_pktinfo))];
	} control;
	struct sockaddr_in6 client;
	struct iovec v = { p->r->stage, RELAY_STAGE };
	struct msghdr m = { .msg_name = &client,
			    .msg_namelen = sizeof(client),
			    .msg_iov = &v,
			    .msg_iovlen = 1,
			    .msg_control = &control,
			    .msg_controllen = sizeof(control) };
	ssize_t n = recvmsg(p->fd, &m, 0);
	struct in6_pktinfo at;
	struct flow *f;

	if (n < 0)
		return false;
	if (!relay_allows(p, &client.sin6_addr))
		return true;
	f = find(p, &client);
	if (f == NULL) {
		read_at(&m, &at);
		f = begin(p, &client, &at);
	}
	if (f == NULL)
		return true;
	ev_timer_again(p->r->loop, &f->idle);
	pass(f, (size_t)n);
	return true;
}

void
relay_udp_receive(struct relay_port *p)
{
	for (int i = 0; i < ROUNDS && pass_one(p); i++)
		;
}
