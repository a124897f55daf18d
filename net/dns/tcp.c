/*
 * tcp.c - DNS over TCP (RFC 7766). Messages have a length prefix, and a
 * connection may carry several queries, which are answered in any order. A
 * client that has closed its sending side still gets its answers.
 *
 * A connection is freed by its own callback, by the door or with its peer.
 */
#include <errno.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/dns/dns_impl.h"

#define READ_BYTES 4096
/* Bytes of unread answers at which no more queries are read. */
#define OUT_FULL 65536
/* Limit including forwarded answers; the connection is closed. */
#define OUT_MAX 1048576
#define ACCEPT_PAUSE_S 0.1

struct dns_conn {
	struct list link;
	struct dns_peer *peer;
	int fd;
	ev_io io;
	struct door_caller caller;
	struct buf in, out;
	size_t waits; /* number of pending forwarded queries */
	bool eof;     /* reading has ended */
	bool dying;
};

static void
drop(struct dns_conn *c)
{
	struct ev_loop *loop = c->peer->d->loop;

	dns_forward_drop(c->peer, c);
	check(c->waits == 0);
	ev_io_stop(loop, &c->io);
	door_leave(&c->caller);
	close(c->fd);
	list_remove(&c->link);
	buf_fini(&c->in);
	buf_fini(&c->out);
	mem_free(c);
}

static void
turn_out(struct door_caller *caller)
{
	drop(container_of(caller, struct dns_conn, caller));
}

void
dns_tcp_init(struct dns_peer *peer)
{
	const struct door_rule rule = {
		.name = "the DNS server of a container",
		.places = DNS_TCP_EACH,
		.share = DNS_TCP_EACH,
		.deadline_ms = (uint32_t)(peer->d->tcp_idle_s * 1000),
		.end = turn_out,
	};

	list_init(&peer->conns);
	door_init(&peer->door, peer->d->loop, &rule);
}

/* A query is complete, or the client has read answers. */
static void
progress(struct dns_conn *c)
{
	if (c->waits == 0)
		door_wait(&c->caller);
}

void
dns_tcp_close_all(struct dns_peer *peer)
{
	list_each_safe (it, tmp, &peer->conns)
		drop(container_of(it, struct dns_conn, link));
	door_fini(&peer->door);
}

/* ---- sending --------------------------------------------------------- */

void
dns_tcp_say(struct dns_conn *c, const void *p, size_t len)
{
	check(len <= UINT16_MAX);
	if (c->out.len + len > OUT_MAX) {
		c->dying = true;
		return;
	}
	buf_putc(&c->out, (char)(len >> 8));
	buf_putc(&c->out, (char)len);
	buf_put(&c->out, p, len);
}

void
dns_tcp_hold(struct dns_conn *c)
{
	c->waits++;
	door_busy(&c->caller);
}

void
dns_tcp_release(struct dns_conn *c)
{
	check(c->waits > 0);
	c->waits--;
	progress(c);
	ev_feed_event(c->peer->d->loop, &c->io, EV_WRITE);
}

static void
flush(struct dns_conn *c)
{
	while (c->out.len > 0) {
		ssize_t n = send(c->fd, c->out.p, c->out.len, MSG_NOSIGNAL);

		if (n < 0) {
			c->dying = errno != EAGAIN && errno != EINTR;
			return;
		}
		progress(c);
		buf_drop(&c->out, (size_t)n);
	}
}

/* ---- receiving ------------------------------------------------------- */

static size_t
message_len(const struct dns_conn *c, size_t at)
{
	const unsigned char *p = (const unsigned char *)c->in.p + at;

	return (size_t)p[0] << 8 | p[1];
}

static void
answer(struct dns_conn *c, const void *p, size_t len)
{
	const struct dns_asker from = { .peer = c->peer, .conn = c };
	uint8_t bytes[DNS_TCP_MAX];
	struct names_reply reply = { .p = bytes, .size = sizeof(bytes) };
	size_t n = dns_ask(&from, p, len, &reply);

	if (n > 0)
		dns_tcp_say(c, bytes, n);
}

/* Answers queries while there is room for the answers. */
static void
take_messages(struct dns_conn *c)
{
	size_t at = 0;

	while (!c->dying && c->out.len < OUT_FULL && c->in.len - at >= 2) {
		size_t len = message_len(c, at);

		/* Too long to skip, so the next message cannot be found. */
		if (len > DNS_QUERY_MOST) {
			c->eof = true;
			at = c->in.len;
			break;
		}
		if (c->in.len - at - 2 < len)
			break;
		answer(c, c->in.p + at + 2, len);
		progress(c);
		at += 2 + len;
		if (c->out.len >= OUT_FULL)
			flush(c);
	}
	buf_drop(&c->in, at);
}

/* Reads more data. READ_BYTES are enough to complete the next message. */
static void
read_some(struct dns_conn *c)
{
	ssize_t n = recv(c->fd, buf_room(&c->in, READ_BYTES), READ_BYTES, 0);

	if (n < 0) {
		c->dying = errno != EAGAIN && errno != EINTR;
		return;
	}
	c->eof = n == 0;
	c->in.len += (size_t)n;
}

/* ---- connections ----------------------------------------------------- */

static bool
is_over(const struct dns_conn *c)
{
	return c->dying || (c->eof && c->waits == 0 && c->out.len == 0);
}

/* Stops reading from a client that does not read its answers. */
static void
watch(struct dns_conn *c)
{
	struct ev_loop *loop = c->peer->d->loop;
	int events = c->out.len > 0 ? EV_WRITE : 0;

	if (!c->eof && c->out.len < OUT_FULL)
		events |= EV_READ;
	if (ev_is_active(&c->io) && c->io.events == events)
		return;
	ev_io_stop(loop, &c->io);
	ev_io_set(&c->io, c->fd, events);
	if (events != 0)
		ev_io_start(loop, &c->io);
}

static void
on_io(struct ev_loop *loop, ev_io *io, int revents)
{
	struct dns_conn *c = container_of(io, struct dns_conn, io);

	(void)loop;
	if (revents & EV_READ)
		read_some(c);
	if (!c->dying)
		flush(c);
	take_messages(c);
	if (!c->dying)
		flush(c);
	if (is_over(c))
		drop(c);
	else
		watch(c);
}

void
dns_tcp_accept(struct dns_peer *peer)
{
	struct ev_loop *loop = peer->d->loop;
	int fd = accept4(peer->tcp, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct dns_conn *c;

	if (fd < 0) {
		/* Out of descriptors the socket would stay readable: pause to
		 * avoid a busy loop. */
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM)
			dns_pause_tcp(peer, ACCEPT_PAUSE_S);
		return;
	}
	c = mem_new(sizeof(*c));
	if (!door_enter(&peer->door, &c->caller, fd)) {
		close(fd);
		mem_free(c);
		return;
	}
	c->peer = peer;
	c->fd = fd;
	list_append(&peer->conns, &c->link);
	ev_io_init(&c->io, on_io, fd, EV_READ);
	ev_io_start(loop, &c->io);
}
