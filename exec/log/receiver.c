/* receiver.c - see receiver.h. */
#include "exec/log/receiver.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "exec/log/packet.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define CONNECT_MS 5000
#define RETRY_MS 1000
#define LAST_TRIES 5 /* after the container has ended */
/* A receiver is away if it takes nothing for this long, or if its host leaves
 * this many repetitions of a packet unanswered. */
#define STALL_MS 60000
#define SILENT_TRIES 4
#define NAME_MS 30000 /* UDP: until a name is looked up again */
/* UDP has no flow control. A burst fits into half of Linux's default receive
 * buffer, in which each datagram costs more than its bytes. */
#define BURST_BYTES 100000
#define DATAGRAM_COST 1500
#define BURST_PAUSE_MS 2
#define GELF_PIECE 1420
#define GELF_PIECES_MAX 128

/* ---- connecting ---------------------------------------------------------- */

static int
open_unix(const struct log_target *t)
{
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	int type = t->way == LOG_BY_UNIX ? SOCK_STREAM : SOCK_DGRAM;
	int fd;

	if (strlen(t->path) >= sizeof(sa.sun_path))
		return -ENAMETOOLONG;
	memcpy(sa.sun_path, t->path, strlen(t->path));
	fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&sa, sizeof(sa)) < 0) {
		int code = -errno;

		(void)close(fd);
		return code;
	}
	return fd < 0 ? -errno : fd;
}

static socklen_t
fill_address(const struct ip *ip, uint16_t port, struct sockaddr_storage *ret)
{
	struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)ret;
	struct sockaddr_in *v4 = (struct sockaddr_in *)ret;

	memset(ret, 0, sizeof(*ret));
	if (ip_is_v4(ip)) {
		v4->sin_family = AF_INET;
		v4->sin_port = htons(port);
		v4->sin_addr.s_addr = htonl(ip_v4(ip));
		return sizeof(*v4);
	}
	v6->sin6_family = AF_INET6;
	v6->sin6_port = htons(port);
	memcpy(&v6->sin6_addr, ip->b, sizeof(v6->sin6_addr));
	return sizeof(*v6);
}

/* A connection that takes longer fails with -ETIMEDOUT or -EINPROGRESS. */
static int
open_inet(const struct log_target *t, const char *address)
{
	struct timeval limit = { .tv_sec = CONNECT_MS / 1000 };
	struct sockaddr_storage sa;
	socklen_t len;
	struct ip ip;
	int fd;

	if (!ip_parse(address, &ip))
		return -EINVAL;
	len = fill_address(&ip, t->port, &sa);
	fd = socket(sa.ss_family,
		    (t->way == LOG_BY_TCP ? SOCK_STREAM : SOCK_DGRAM) |
			    SOCK_CLOEXEC,
		    0);
	if (fd < 0)
		return -errno;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	if (connect(fd, (struct sockaddr *)&sa, len) < 0) {
		int code = -errno;

		(void)close(fd);
		return code;
	}
	return fd;
}

static int
open_target(struct log_receiver *s, struct err *e)
{
	const struct log_target *t = &s->target;
	const char *address = NULL;
	struct arena a;
	struct ip ip;
	int r = 0;

	if (t->path != NULL) {
		r = open_unix(t);
		return r >= 0 ? r
			      : err_set(e, r, "%s: %s", t->path, strerror(-r));
	}
	arena_init(&a);
	s->has_name = !ip_parse(t->host, &ip);
	if (!s->has_name)
		address = t->host;
	else
		r = s->net->resolve(t->host, &a, &address, e);
	if (r == 0) {
		r = open_inet(t, address);
		if (r < 0)
			err_set(e, r, "%s port %u: %s", t->host,
				(unsigned)t->port, strerror(-r));
	}
	arena_fini(&a);
	return r;
}

/* TCP accepts one more write after the receiver has closed the connection, and
 * that message would be lost. UDP never shows that a name has moved. */
void
log_receiver_check(struct log_receiver *s)
{
	struct pollfd p = { .fd = s->fd, .events = POLLRDHUP };
	struct err e;
	int fd;

	if (s->fd < 0)
		return;
	if (s->target.way != LOG_BY_UDP) {
		if (poll(&p, 1, 0) == 1)
			fs_closep(&s->fd);
		return;
	}
	if (clock_mono_ms() < s->opened_ms + NAME_MS || !s->has_name)
		return;
	fd = open_target(s, &e);
	s->opened_ms = clock_mono_ms();
	if (fd < 0)
		return;
	fs_closep(&s->fd);
	s->fd = fd;
}

/* ---- up or away ---------------------------------------------------------- */

static void
advise(const struct log_receiver *s, enum log_advice advice)
{
	/* Fails if the supervisor has ended. */
	if (s->blocking)
		(void)send(s->shim, &(char){ (char)advice }, 1,
			   MSG_DONTWAIT | MSG_NOSIGNAL);
}

static void
note_away(struct log_receiver *s, const char *why)
{
	if (s->away)
		return;
	s->away = true;
	advise(s, LOG_DROP);
	fprintf(stderr, "the output of %s does not reach its log driver: %s\n",
		s->name, why);
}

static void
note_up(struct log_receiver *s)
{
	if (s->away)
		advise(s, LOG_WAIT);
	s->away = false;
}

static bool
has_ended(const struct log_receiver *s)
{
	struct pollfd p = { .fd = s->shim };

	return poll(&p, 1, 0) == 1 && (p.revents & POLLHUP);
}

static bool
is_silent(const struct log_receiver *s)
{
	struct tcp_info t;
	socklen_t len = sizeof(t);

	return s->target.way == LOG_BY_TCP &&
	       getsockopt(s->fd, IPPROTO_TCP, TCP_INFO, &t, &len) == 0 &&
	       t.tcpi_retransmits >= SILENT_TRIES;
}

/* Returns false if it is not worth waiting any longer. */
static bool
await_room(struct log_receiver *s, uint64_t since_ms)
{
	bool stalled = clock_mono_ms() >= since_ms + STALL_MS;

	if (stalled || is_silent(s))
		note_away(s, "the receiver takes no more data");
	if (stalled && has_ended(s))
		return false;
	(void)poll(&(struct pollfd){ s->fd, POLLOUT, 0 }, 1, RETRY_MS);
	return true;
}

/* ---- sending ------------------------------------------------------------- */

/* Fails with -ECANCELED if await_room() gives up. */
static int
send_all(struct log_receiver *s, const char *p, size_t len)
{
	uint64_t since_ms = 0;

	while (len > 0) {
		ssize_t n = send(s->fd, p, len, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n >= 0) {
			p += n;
			len -= (size_t)n;
			since_ms = 0;
			note_up(s);
			continue;
		}
		if (errno != EAGAIN && errno != EINTR)
			return -errno;
		if (since_ms == 0)
			since_ms = clock_mono_ms();
		if (!await_room(s, since_ms))
			return -ECANCELED;
	}
	return 0;
}

/* An error here belongs to an earlier datagram, and means that this one was not
 * sent. */
static int
send_datagram(struct log_receiver *s, const char *p, size_t len)
{
	int r;

	s->burst_bytes += len + DATAGRAM_COST;
	if (s->burst_bytes > BURST_BYTES) {
		(void)poll(NULL, 0, BURST_PAUSE_MS);
		s->burst_bytes = len + DATAGRAM_COST;
	}
	r = send_all(s, p, len);
	return r == 0 || r == -ECANCELED ? r : send_all(s, p, len);
}

/* A message that is too long for a packet is sent in numbered pieces. */
static int
send_gelf_pieces(struct log_receiver *s, const char *p, size_t len)
{
	size_t count = (len + GELF_PIECE - 1) / GELF_PIECE;
	uint64_t id = random_u64();
	int r = count > GELF_PIECES_MAX ? -EMSGSIZE : 0;

	for (size_t i = 0; r == 0 && i < count; i++) {
		char piece[12 + GELF_PIECE] = { 0x1e, 0x0f };
		size_t n = min_u64(len - i * GELF_PIECE, GELF_PIECE);

		memcpy(piece + 2, &id, sizeof(id));
		piece[10] = (char)i;
		piece[11] = (char)count;
		memcpy(piece + 12, p + i * GELF_PIECE, n);
		r = send_datagram(s, piece, 12 + n);
	}
	return r;
}

static int
try_message(struct log_receiver *s, const struct buf *m, struct err *e)
{
	int r;

	if (s->fd < 0) {
		r = open_target(s, e);
		if (r < 0)
			return r;
		s->fd = r;
		s->opened_ms = clock_mono_ms();
	}
	if (s->target.way != LOG_BY_UDP)
		r = send_all(s, m->p, m->len);
	else if (s->kind == LOG_GELF && m->len > GELF_PIECE)
		r = send_gelf_pieces(s, m->p, m->len);
	else
		r = send_datagram(s, m->p, m->len);
	if (r == 0 || r == -EMSGSIZE) /* the latter would never succeed */
		return 0;
	fs_closep(&s->fd);
	return err_set(e, r, "cannot send: %s", strerror(-r));
}

bool
log_receiver_send(struct log_receiver *s, const struct buf *message)
{
	bool was_connected = s->fd >= 0;

	for (int tries = 0; tries < LAST_TRIES; was_connected = false) {
		struct err e;
		int r = try_message(s, message, &e);

		if (r == 0 || r == -ECANCELED)
			return r == 0;
		if (was_connected)
			continue;
		note_away(s, e.msg);
		(void)poll(NULL, 0, RETRY_MS);
		tries += has_ended(s);
	}
	return false;
}
