/*
 * forward.c - forwards queries for names outside the task's networks to a DNS
 * server, over the same transport (UDP or TCP), with a random ID and port. If a
 * server is slow, the next one is asked as well; if it reports an error, the
 * next one is asked immediately. The first useful answer counts. Only "no such
 * name" waits for the servers before it in the list, which may know names that
 * the others do not.
 *
 * A pending query belongs to its peer and ends with it, or with the TCP
 * connection that it came by.
 */
#include <errno.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/dns/dns_impl.h"
#include "net/netlink/netns.h"
#include "exec/os/random.h"

#define READ_BYTES 4096

struct forward;

/* The query to one of the servers. */
struct attempt {
	struct forward *f;
	int fd; /* -1: ended, or not started */
	ev_io io;
	uint16_t id;	    /* ID of the query */
	struct buf in, out; /* for TCP */
};

struct forward {
	struct list link; /* in the peer's forwards */
	struct dns_asker from;
	struct dns_servers servers;
	struct attempt attempts[DNS_SERVERS_MAX + 1]; /* one for each server */
	/* Index of the next server to ask. */
	size_t next;
	bool inside; /* ask all servers from the task's namespace */
	bool guest;  /* ask the first server there, bypassing our own rules */
	ev_timer timer;
	uint8_t *query;
	size_t len;
	struct dns_question question;
	/* A "no such name" answer that waits for earlier servers. */
	uint8_t *no_name;
	size_t no_name_len;
};

static void ask_next(struct forward *f);

static struct dns *
dns_of(const struct forward *f)
{
	return f->from.peer->d;
}

static struct dns_query
query_of(const struct forward *f)
{
	return (struct dns_query){ .d = dns_of(f),
				   .inside = f->inside ? f->from.peer : NULL,
				   .p = f->query,
				   .len = f->len };
}

/* ---- ending a query -------------------------------------------------- */

static void
stop(struct attempt *t)
{
	ev_io_stop(dns_of(t->f)->loop, &t->io);
	if (t->fd >= 0)
		close(t->fd);
	t->fd = -1;
	buf_fini(&t->in);
	buf_fini(&t->out);
}

static void
end(struct forward *f)
{
	for (size_t i = 0; i < f->next; i++)
		stop(&f->attempts[i]);
	ev_timer_stop(dns_of(f)->loop, &f->timer);
	list_remove(&f->link);
	f->from.peer->forward_count--;
	dns_of(f)->forward_count--;
	if (f->from.conn != NULL)
		dns_tcp_release(f->from.conn);
	mem_free(f->no_name);
	mem_free(f->query);
	mem_free(f);
}

void
dns_forward_drop(struct dns_peer *peer, const struct dns_conn *conn)
{
	list_each_safe (it, tmp, &peer->forwards) {
		struct forward *f = container_of(it, struct forward, link);

		if (conn == NULL || f->from.conn == conn)
			end(f);
	}
}

static void
refuse(const struct dns_asker *to, const void *query, size_t len,
       enum dns_rcode rcode)
{
	uint8_t answer[DNS_UDP_MIN];
	size_t n = names_refuse(query, len, rcode, answer, sizeof(answer));

	if (n > 0)
		dns_say(to, answer, n);
}

/* ---- answers --------------------------------------------------------- */

static void
hand_on(struct forward *f, void *p, size_t len)
{
	size_t most = f->from.conn != NULL ? DNS_TCP_MAX : f->question.udp_size;

	len = dns_reply_fit(p, len, f->query, &f->question, most);
	dns_say(&f->from, p, len);
	end(f);
}

static void
give_up(struct forward *f)
{
	if (f->no_name != NULL) {
		hand_on(f, f->no_name, f->no_name_len);
		return;
	}
	refuse(&f->from, f->query, f->len, DNS_SERVFAIL);
	end(f);
}

/* Returns whether one of the first count servers may still answer. */
static bool
is_awaited(const struct forward *f, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (f->attempts[i].fd >= 0)
			return true;
	return false;
}

static bool
has_other_chance(const struct attempt *t)
{
	const struct forward *f = t->f;
	size_t nth = (size_t)(t - f->attempts);

	if (f->next < f->servers.count || f->no_name != NULL ||
	    is_awaited(f, nth))
		return true;
	for (size_t i = nth + 1; i < f->next; i++)
		if (f->attempts[i].fd >= 0)
			return true;
	return false;
}

/* This server will not answer. Wait for the others, or ask the next one. */
static void
lose(struct attempt *t)
{
	struct forward *f = t->f;

	stop(t);
	if (f->no_name != NULL && !is_awaited(f, f->next))
		give_up(f);
	else if (f->next < f->servers.count || !is_awaited(f, f->next))
		ask_next(f);
}

static void
keep_no_name(struct attempt *t, const void *p, size_t len)
{
	struct forward *f = t->f;

	if (f->no_name == NULL) {
		f->no_name = mem_dup(p, len);
		f->no_name_len = len;
	}
	stop(t);
}

/* Handles an answer. An error response is passed on if no other server is left.
 * Returns false if the packet does not answer our query. */
static bool
take_answer(struct attempt *t, void *p, size_t len)
{
	struct forward *f = t->f;
	const struct dns_query q = query_of(f);
	size_t nth = (size_t)(t - f->attempts);
	enum dns_reply reply =
		dns_reply_read(p, len, f->query, &f->question, t->id);

	if (reply == DNS_REPLY_STRANGE)
		return false;
	dns_trust(&q, &f->servers.v[nth]);
	if (reply == DNS_REPLY_NO_HELP && has_other_chance(t))
		lose(t);
	else if (reply == DNS_REPLY_NO_NAME && is_awaited(f, nth))
		keep_no_name(t, p, len);
	else
		hand_on(f, p, len);
	return true;
}

/* Ignores packets that do not answer the query; the real answer may follow. */
static void
on_udp(struct ev_loop *loop, ev_io *io, int revents)
{
	struct attempt *t = container_of(io, struct attempt, io);
	uint8_t answer[DNS_TCP_MAX];
	ssize_t n = recv(t->fd, answer, sizeof(answer), 0);

	(void)loop, (void)revents;
	if (n >= 0)
		(void)take_answer(t, answer, (size_t)n);
	else if (errno != EAGAIN && errno != EINTR)
		lose(t); /* the server's port is closed */
}

static bool
send_tcp(struct attempt *t)
{
	struct ev_loop *loop = dns_of(t->f)->loop;

	while (t->out.len > 0) {
		ssize_t n = send(t->fd, t->out.p, t->out.len, MSG_NOSIGNAL);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR;
		buf_drop(&t->out, (size_t)n);
	}
	ev_io_stop(loop, &t->io);
	ev_io_set(&t->io, t->fd, EV_READ);
	ev_io_start(loop, &t->io);
	return true;
}

/* Returns false if the connection has ended. A single message is expected. */
static bool
read_tcp(struct attempt *t)
{
	ssize_t n = recv(t->fd, buf_room(&t->in, READ_BYTES), READ_BYTES, 0);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR;
	t->in.len += (size_t)n;
	return n > 0;
}

static void
on_tcp(struct ev_loop *loop, ev_io *io, int revents)
{
	struct attempt *t = container_of(io, struct attempt, io);
	uint8_t *p;
	size_t len;

	(void)loop;
	if ((revents & EV_WRITE) ? !send_tcp(t) : !read_tcp(t)) {
		lose(t);
		return;
	}
	p = (uint8_t *)t->in.p;
	if (t->in.len < 2)
		return;
	len = (size_t)p[0] << 8 | p[1];
	if (t->in.len - 2 >= len && !take_answer(t, p + 2, len))
		lose(t);
}

/* ---- queries --------------------------------------------------------- */

struct opening {
	int family, type;
	uint32_t mark; /* 0: none */
	int fd;
};

static int
open_here(void *ctx, struct err *e)
{
	struct opening *o = ctx;

	o->fd = socket(o->family, o->type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (o->fd >= 0 && o->mark != 0 &&
	    setsockopt(o->fd, SOL_SOCKET, SO_MARK, &o->mark, sizeof(o->mark)) <
		    0) {
		/* Without the mark, our own rules would redirect the query to
		 * us. */
		close(o->fd);
		o->fd = -1;
	}
	return o->fd >= 0 ? 0 : err_set(e, -errno, "no socket");
}

/* Discards the reason for a failure, because no caller could use it. */
int
dns_socket(const struct dns_peer *peer, int family, int type, uint32_t mark)
{
	struct opening o = { family, type, mark, -1 };
	struct err e;
	int ns;

	if (peer == NULL) {
		(void)open_here(&o, &e);
		return o.fd;
	}
	ns = ioctl(peer->udp, SIOCGSKNS);
	if (ns < 0)
		return -1;
	(void)netns_do(ns, open_here, &o, &e);
	close(ns);
	return o.fd;
}

socklen_t
dns_address_len(const struct sockaddr_storage *server)
{
	return server->ss_family == AF_INET ? sizeof(struct sockaddr_in)
					    : sizeof(struct sockaddr_in6);
}

static bool
send_query(struct attempt *t)
{
	const struct forward *f = t->f;
	uint8_t id[2] = { (uint8_t)(t->id >> 8), (uint8_t)t->id };

	if (f->from.conn == NULL) {
		struct iovec v[] = { { id, 2 }, { f->query + 2, f->len - 2 } };
		struct msghdr m = { .msg_iov = v, .msg_iovlen = 2 };

		return sendmsg(t->fd, &m, MSG_NOSIGNAL) >= 0;
	}
	buf_putc(&t->out, (char)(f->len >> 8));
	buf_putc(&t->out, (char)f->len);
	buf_put(&t->out, id, 2);
	buf_put(&t->out, f->query + 2, f->len - 2);
	return true;
}

/* Returns whether the nth server is the foreign namespace's previous resolver.
 * It comes first and gets the full time to answer. */
static bool
is_own(const struct forward *f, size_t nth)
{
	return f->guest && nth == 0;
}

/* The connected socket accepts packets from this server only. The kernel
 * chooses its port. */
static bool
connect_to(struct attempt *t, const struct sockaddr_storage *server)
{
	const struct forward *f = t->f;
	bool own = is_own(f, (size_t)(t - f->attempts));

	t->fd = dns_socket(f->inside || own ? f->from.peer : NULL,
			   server->ss_family,
			   f->from.conn != NULL ? SOCK_STREAM : SOCK_DGRAM,
			   own ? NAMES_GUEST_MARK : 0);
	return t->fd >= 0 && (connect(t->fd, (const struct sockaddr *)server,
				      dns_address_len(server)) == 0 ||
			      errno == EINPROGRESS);
}

static bool
ask(struct attempt *t, const struct sockaddr_storage *server)
{
	bool tcp = t->f->from.conn != NULL;

	random_fill(&t->id, sizeof(t->id));
	if (!connect_to(t, server) || !send_query(t))
		return false;
	ev_io_init(&t->io, tcp ? on_tcp : on_udp, t->fd,
		   tcp ? EV_WRITE : EV_READ);
	ev_io_start(dns_of(t->f)->loop, &t->io);
	return true;
}

static void
wait_for(struct forward *f)
{
	const struct dns *d = dns_of(f);
	bool last = f->next == f->servers.count || is_own(f, f->next - 1);

	ev_timer_stop(d->loop, &f->timer);
	ev_timer_set(&f->timer, last ? d->forward_s : d->next_s, 0);
	ev_timer_start(d->loop, &f->timer);
}

static void
ask_next(struct forward *f)
{
	while (f->next < f->servers.count) {
		struct attempt *t = &f->attempts[f->next];

		t->f = f;
		t->fd = -1;
		ev_init(&t->io, on_udp);
		if (ask(t, &f->servers.v[f->next++])) {
			wait_for(f);
			return;
		}
		stop(t);
	}
	if (!is_awaited(f, f->next))
		give_up(f);
}

static void
on_timer(struct ev_loop *loop, ev_timer *timer, int revents)
{
	struct forward *f = container_of(timer, struct forward, timer);
	const struct dns_query q = query_of(f);

	(void)loop, (void)revents;
	if (f->next == f->servers.count) {
		give_up(f);
		return;
	}
	if (!is_own(f, f->next - 1))
		dns_doubt(&q, &f->servers.v[f->next - 1]);
	ask_next(f);
}

static struct forward *
new_forward(const struct dns_asker *from, const void *query, size_t len)
{
	struct forward *f = mem_new(sizeof(*f));

	f->from = *from;
	f->query = mem_dup(query, len);
	f->len = len;
	check(dns_question_read(query, len, &f->question));
	check(f->question.rcode == DNS_NOERROR);
	ev_init(&f->timer, on_timer);
	/* If both are due together, the answer counts. */
	ev_set_priority(&f->timer, EV_MINPRI);
	list_append(&from->peer->forwards, &f->link);
	from->peer->forward_count++;
	from->peer->d->forward_count++;
	if (from->conn != NULL)
		dns_tcp_hold(from->conn);
	return f;
}

void
dns_forward(const struct dns_asker *from, const struct names_reply *reply,
	    const void *query, size_t len)
{
	const struct strings *servers = &reply->nameservers;
	struct dns *d = from->peer->d;
	struct dns_query q;
	struct forward *f;

	if (d->forward_count >= DNS_FORWARDS_MAX ||
	    from->peer->forward_count >= DNS_FORWARDS_EACH) {
		refuse(from, query, len, DNS_REFUSED);
		return;
	}
	f = new_forward(from, query, len);
	f->inside = servers->count > 0;
	f->guest = reply->guest;
	if (f->inside)
		dns_servers_read(servers, &f->servers);
	else if (f->guest)
		dns_servers_guest(d, &f->servers);
	else
		dns_servers_turn(d, &f->servers);
	q = query_of(f);
	if (!f->guest)
		dns_silent_last(&q, &f->servers);
	ask_next(f);
}
